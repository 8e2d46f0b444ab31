/* Another program holds lock.mdb or has left it unusable: the store proceeds or reports it. */
#include "unit/storage/lmdb_fixture.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>

#include "storage/state/compact_copy.h"

enum { FORMAT_AT = 4, READER_MUTEX_AT = 8, MAPPED_SIZE = 256 };

enum behavior {
    READS = 1,
    HOLDS_FILE = 2,
    HOLDS_READER_MUTEX = 4,
    HOLDS_WRITER_MUTEX = 8,
    USES_MUSL = 16,
    USES_LMDB_1 = 32,
    TRUNCATES = 64,
    DESTROYS_MUTEX = 128,
};

static struct {
    char *directory;
    char path[PATH_SIZE];
    char lock[PATH_SIZE];
    struct vxc_store *store;
    struct vxc_error err;
    pid_t exiting_tool; /* killed at the store's next pause; 0 = none */
    char locks[256];    /* replaces /proc/locks unless it is empty */
    bool hides_mounts;
} f;

static void kill_tool(pid_t pid)
{
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

__typeof__(poll) __wrap_poll, __real_poll;

/* Shortens the store's waits, which count their pauses. */
int __wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    if (count == 0 && f.exiting_tool != 0) {
        kill_tool(f.exiting_tool);
        f.exiting_tool = 0;
    }
    return count == 0 ? usleep(100) : __real_poll(fds, count, timeout_ms);
}

__typeof__(fopen) __wrap_fopen, __wrap_fopen64, __real_fopen;

FILE *__wrap_fopen(const char *path, const char *mode)
{
    if (f.hides_mounts && strcmp(path, "/proc/self/mountinfo") == 0) {
        return NULL;
    }
    return f.locks[0] != '\0' && strcmp(path, "/proc/locks") == 0
               ? fmemopen(f.locks, strlen(f.locks), "r")
               : __real_fopen(path, mode);
}

FILE *__wrap_fopen64(const char *path, const char *mode)
{
    return __wrap_fopen(path, mode);
}

/* ---- the other program ---- */

static int run_tool(const char *path, unsigned long behavior)
{
    static const uint8_t musl_mutex[40] = {132};
    MDB_env *env = open_lmdb(path, 0);
    uint8_t *map;
    int fd;

    join_path(f.lock, path, "lock.mdb");
    fd = open(f.lock, O_RDWR | O_CLOEXEC);
    map = mmap(NULL, MAPPED_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (behavior & READS) {
        (void)begin_lmdb(env, MDB_RDONLY);
    }
    if (behavior & HOLDS_FILE) {
        assert_int_equal(lockf(fd, F_TLOCK, 1), 0);
    }
    if (behavior & HOLDS_READER_MUTEX) {
        assert_int_equal(pthread_mutex_lock((void *)(map + READER_MUTEX_AT)), 0);
    }
    if (behavior & HOLDS_WRITER_MUTEX) {
        (void)begin_lmdb(env, 0);
    }
    if (behavior & USES_MUSL) {
        memcpy(map + READER_MUTEX_AT, musl_mutex, sizeof musl_mutex);
    }
    if (behavior & USES_LMDB_1) {
        map[FORMAT_AT]++;
    }
    if (behavior & TRUNCATES) {
        assert_int_equal(ftruncate(fd, 0), 0);
    }
    if (behavior & DESTROYS_MUTEX) {
        assert_int_equal(pthread_mutex_destroy((void *)(map + READER_MUTEX_AT)), 0);
    }
    return raise(SIGSTOP);
}

/* Returns once it is suspended. */
static pid_t start_tool(unsigned behavior)
{
    char argument[16];
    int status;
    pid_t pid;

    (void)snprintf(argument, sizeof argument, "%u", behavior);
    pid = fork();
    if (pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        (void)execl("/proc/self/exe", "tool", f.path, argument, (char *)NULL);
        _exit(1);
    }
    assert_true(pid > 0);
    assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
    assert_true(WIFSTOPPED(status));
    return pid;
}

/* ---- the store ---- */

static int setup(void **state)
{
    (void)state;
    (void)alarm(TEST_HANG_S);
    f.directory = make_folder();
    create_state(f.path, f.directory, 4096);
    return 0;
}

static int try_open(bool read_only)
{
    return vxc_store_open(f.path, &(struct vxc_store_options){.read_only = read_only}, &f.store,
                          &f.err);
}

static void close_store(void)
{
    vxc_store_close(f.store);
    f.store = NULL;
}

static int teardown(void **state)
{
    struct vxc_verify_report report;

    (void)state;
    close_store();
    assert_int_equal(vxc_verify_state(f.path, &report, NULL), 0);
    remove_folder_of_test(f.directory);
    return 0;
}

static void expect_locked(int rv)
{
    assert_true(rv == VXC_ELOCKED || rv == VXC_EIO);
    assert_non_null(strstr(f.err.text, "lock.mdb"));
}

static pid_t block_a_commit(void)
{
    struct vxc_store_stats stats = {0};
    pid_t tool;

    assert_int_equal(try_open(false), 0);
    tool = start_tool(HOLDS_WRITER_MUTEX);
    commit_array(f.store, NULL, 0, &(struct vxc_store_meta){.applied_index = 1});
    while (!stats.locked_out) {
        (void)usleep(1000);
        vxc_store_stats(f.store, &stats);
    }
    assert_false(stats.no_space);
    assert_int_equal(vxc_store_lock_holder(f.store), tool);
    return tool;
}

/* ---- tests ---- */

static void an_unusable_lock_file_fails_a_reader_and_is_replaced_by_a_writer(void **state)
{
    static const unsigned behaviors[] = {USES_MUSL, HOLDS_FILE, HOLDS_READER_MUTEX, USES_LMDB_1,
                                         TRUNCATES};

    (void)state;
    for (size_t i = 0; i < sizeof behaviors / sizeof behaviors[0]; i++) {
        const pid_t tool = start_tool(behaviors[i]);

        expect_locked(try_open(true));
        assert_int_equal(try_open(false), 0);
        commit_value(f.store, i, 1);
        close_store();
        kill_tool(tool);
    }
}

/* A program that waits for the file lock meanwhile does not initialize the file again. */
static void the_last_close_leaves_the_mutexes_usable(void **state)
{
    (void)state;
    join_path(f.lock, f.path, "lock.mdb");
    for (int read_only = 0; read_only <= 1; read_only++) {
        assert_int_equal(try_open(read_only), 0);
        close_store();

        const int fd = open(f.lock, O_RDWR | O_CLOEXEC);
        uint8_t *map = mmap(NULL, MAPPED_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

        assert_true(map != MAP_FAILED);
        assert_int_equal(lockf(fd, F_TLOCK, 1), 0);
        assert_int_equal(pthread_mutex_trylock((void *)(map + READER_MUTEX_AT)), 0);
        assert_int_equal(pthread_mutex_unlock((void *)(map + READER_MUTEX_AT)), 0);
        assert_int_equal(munmap(map, MAPPED_SIZE), 0);
        assert_int_equal(close(fd), 0);
    }
}

static void
a_read_only_open_succeeds_after_an_exiting_process_destroyed_the_lmdb_mutexes(void **state)
{
    (void)state;
    f.exiting_tool = start_tool(DESTROYS_MUTEX);
    assert_int_equal(try_open(true), 0);
}

static void the_lock_file_is_kept_while_an_ordinary_reader_uses_it(void **state)
{
    const pid_t tool = start_tool(READS);
    struct vxc_store_health condition;

    (void)state;
    assert_int_equal(try_open(false), 0);
    vxc_store_health(f.store, &condition);
    assert_int_equal(condition.reader.pid, tool);
    assert_int_equal(vxc_store_lock_holder(f.store), 0);
    kill_tool(tool);
}

static void
a_lock_file_with_an_outdated_transaction_id_is_replaced_and_no_commit_is_lost(void **state)
{
    uint64_t digest;
    pid_t tool;

    (void)state;
    assert_int_equal(try_open(false), 0);
    join_path(f.lock, f.path, "lock.mdb");
    assert_int_equal(unlink(f.lock), 0);
    tool = start_tool(READS);
    for (uint64_t i = 0; i < 3; i++) {
        commit_value(f.store, i, 1);
    }
    digest = vxc_store_digest(f.store);
    close_store();
    assert_int_equal(try_open(false), 0);
    assert_int_equal(vxc_store_digest(f.store), digest);
    commit_value(f.store, 3, 1);
    kill_tool(tool);
}

static void the_lock_file_of_another_writer_is_never_replaced(void **state)
{
    const pid_t writer = start_tool(HOLDS_WRITER_MUTEX);
    pid_t reader;

    (void)state;
    expect_locked(try_open(false));
    assert_int_equal(try_open(true), 0);
    close_store();
    reader = start_tool(HOLDS_READER_MUTEX);
    expect_locked(try_open(false));
    kill_tool(writer);
    assert_int_equal(try_open(false), 0);
    kill_tool(reader);
}

static void a_blocked_commit_continues_when_the_process_holding_the_writer_mutex_dies(void **state)
{
    (void)state;
    kill_tool(block_a_commit());
    vxc_store_wait(f.store);
    assert_true(vxc_store_collect_finished_commit(f.store));
    assert_int_equal(vxc_store_meta(f.store)->applied_index, 1);
}

static void a_blocked_commit_does_not_prevent_a_sync(void **state)
{
    struct vxc_store_stats stats = {0};

    (void)state;
    kill_tool(block_a_commit());
    vxc_store_wait(f.store);
    assert_true(vxc_store_collect_finished_commit(f.store));

    const pid_t next = start_tool(HOLDS_WRITER_MUTEX);
    commit_array(f.store, NULL, 0, &(struct vxc_store_meta){.applied_index = 2});
    vxc_store_sync(f.store);
    for (int ms = 0; ms < 60000 && stats.synced_index == 0; ms++) {
        (void)usleep(1000);
        vxc_store_stats(f.store, &stats);
    }
    kill_tool(next);
    assert_int_equal(stats.synced_index, 1);
}

static void a_blocked_commit_does_not_prevent_closing(void **state)
{
    const pid_t tool = block_a_commit();

    (void)state;
    close_store();
    kill_tool(tool);
}

static void a_held_reader_mutex_fails_copies_but_not_commits_or_reads(void **state)
{
    const uint8_t key[8] = {0};
    struct vxc_compact_copy copy;
    struct vxc_slice body;
    uint8_t byte;
    size_t size;
    pid_t tool;

    (void)state;
    assert_int_equal(try_open(false), 0);
    kill_tool(start_tool(READS)); /* freeing its slot needs the mutex */
    tool = start_tool(HOLDS_READER_MUTEX);
    commit_value(f.store, 0, 1);
    assert_int_equal(vxc_store_get(f.store, VXC_DB_COUNTERS, vxc_slice(key, 8), &body, NULL), 0);
    expect_locked(vxc_compact_copy_begin(&copy, f.store, &f.err));
    kill_tool(tool);
    assert_int_equal(vxc_compact_copy_begin(&copy, f.store, &f.err), 0);
    assert_int_equal(vxc_compact_copy_read(&copy, &byte, 1, &size, &f.err), 0);
    vxc_compact_copy_end(&copy);
}

static void add_reader_lock(int holder, dev_t device, ino_t inode)
{
    const size_t used = strlen(f.locks);

    (void)snprintf(f.locks + used, sizeof f.locks - used,
                   "1: POSIX  ADVISORY  WRITE %d %02x:%02x:%ju 17 17\n", holder, major(device),
                   minor(device), (uintmax_t)inode);
}

static void
the_reader_pid_lookup_prefers_a_file_lock_on_the_same_device_as_the_lock_file(void **state)
{
    struct stat st;

    (void)state;
    assert_int_equal(try_open(false), 0);
    join_path(f.lock, f.path, "lock.mdb");
    assert_int_equal(stat(f.lock, &st), 0);
    add_reader_lock(100, makedev(4000, 1), st.st_ino);
    assert_int_equal(vxc_store_translate_reader_pid(f.store, 17), 0);
    f.hides_mounts = true;
    assert_int_equal(vxc_store_translate_reader_pid(f.store, 17), 100); /* as on btrfs */
    add_reader_lock(200, st.st_dev, st.st_ino);
    add_reader_lock(300, makedev(4000, 2), st.st_ino);
    assert_int_equal(vxc_store_translate_reader_pid(f.store, 17), 200);
    f.hides_mounts = false;
    f.locks[0] = '\0';
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        CASE(an_unusable_lock_file_fails_a_reader_and_is_replaced_by_a_writer),
        CASE(the_last_close_leaves_the_mutexes_usable),
        CASE(a_read_only_open_succeeds_after_an_exiting_process_destroyed_the_lmdb_mutexes),
        CASE(the_lock_file_is_kept_while_an_ordinary_reader_uses_it),
        CASE(a_lock_file_with_an_outdated_transaction_id_is_replaced_and_no_commit_is_lost),
        CASE(the_lock_file_of_another_writer_is_never_replaced),
        CASE(a_blocked_commit_continues_when_the_process_holding_the_writer_mutex_dies),
        CASE(a_blocked_commit_does_not_prevent_a_sync),
        CASE(a_blocked_commit_does_not_prevent_closing),
        CASE(a_held_reader_mutex_fails_copies_but_not_commits_or_reads),
        CASE(the_reader_pid_lookup_prefers_a_file_lock_on_the_same_device_as_the_lock_file),
    };

    return argc == 3 ? run_tool(argv[1], strtoul(argv[2], NULL, 10))
                     : cmocka_run_group_tests(tests, NULL, NULL);
}
