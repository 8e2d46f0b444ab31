/* Files that have become smaller: by opening, by an idle store, beside readers, killed at each
 * step. */
#include "unit/storage/state_model.h"

#include "storage/state/store/copy.h"
#include "storage/state/store/internal.h"
#include "storage/state/verify.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "lib/environment.h"

#define BEGIN_WITH_MADE "rm -rf $STATE && cp -r $MADE $STATE"

enum {
    MANY = 100000,   /* entries that come and go */
    FEW = 1000,      /* that stay */
    BATCH = 10000,   /* in one commit */
    SIZE = 900,      /* of a value, in bytes: four fill a page */
    SPARSE = 30000,  /* values of … */
    ONE_PAGE = 2100, /* … so many bytes, each of which gets a page of its own */
    LARGE = 9000,    /* bytes of a value of three pages */
};

struct fixture {
    char *folder;
    char path[4200];
    struct vxc_store_options options;
    struct vxc_store *store;
    struct vxc_error err;
    uint64_t index;
    uint64_t digest; /* of what stays */
    struct vxc_store_compaction news;
    unsigned told;
};

static void on_compact(void *data, const struct vxc_store_compaction *news)
{
    struct fixture *f = data;

    f->news = *news;
    f->told += news->finished;
}

static void open_store(struct fixture *f)
{
    f->options.on_compact = on_compact;
    f->options.on_compact_data = f;
    if (vxc_store_open(f->path, &f->options, &f->store, &f->err) != 0) {
        fail_msg("open: %s", f->err.text);
    }
}

/* One commit of `count` counters from number `from` on. */
static void commit(struct fixture *f, uint64_t from, size_t count, bool deleted)
{
    static uint8_t keys[MANY][8];
    static struct vxc_store_change changes[MANY];
    static const uint8_t text[SIZE] = "a value";
    const struct vxc_store_meta meta = {.applied_index = ++f->index, .applied_term = 1};

    for (size_t i = 0; i < count; i++) {
        const struct vxc_slice value = vxc_slice(text, from < MANY ? SIZE : 8);

        vxc_store_be64(keys[i], from + i);
        changes[i] = (struct vxc_store_change){.db = VXC_DB_COUNTERS,
                                               .key = vxc_slice(keys[i], 8),
                                               .value = value,
                                               .deleted = deleted};
    }
    commit_array(f->store, changes, count, &meta);
    vxc_store_wait(f->store);
    assert_true(vxc_store_collect_finished_commit(f->store));
}

static void run(const struct fixture *f, const char *command)
{
    assert_int_equal(setenv("STATE", f->path, 1), 0);
    assert_int_equal(system(command), 0);
}

/* A state whose file is many times as large as what it holds. Each test begins with a copy. */
static struct fixture made;

static int make_state(void **state)
{
    struct fixture *f = &made;

    (void)state;
    f->folder = make_folder();
    (void)snprintf(f->path, sizeof f->path, "%s/state", f->folder);
    f->options.synchronous = true;
    open_store(f);
    commit(f, MANY, FEW, false);
    f->digest = vxc_store_digest(f->store);
    for (uint64_t from = 0; from < MANY; from += BATCH) {
        commit(f, from, BATCH, false);
    }
    for (uint64_t from = 0; from < MANY; from += BATCH) {
        commit(f, from, BATCH, true);
    }
    vxc_store_sync(f->store);
    vxc_store_close(f->store);
    f->options.synchronous = false;
    return setenv("MADE", f->path, 1);
}

static int remove_made_state(void **state)
{
    (void)state;
    remove_folder_of_test(made.folder);
    return 0;
}

static void init(struct fixture *f)
{
    *f = made;
    f->folder = make_folder();
    (void)snprintf(f->path, sizeof f->path, "%s/state", f->folder);
    run(f, BEGIN_WITH_MADE);
}

static void deinit(struct fixture *f)
{
    vxc_store_close(f->store);
    remove_folder_of_test(f->folder);
}

static uint64_t size_of_file(const struct fixture *f)
{
    char path[4300];
    struct stat status;

    (void)snprintf(path, sizeof path, "%s/data.mdb", f->path);
    assert_int_equal(stat(path, &status), 0);
    return (uint64_t)status.st_size;
}

static void expect_all(struct fixture *f)
{
    struct vxc_verify_report report;

    if (vxc_verify_state(f->path, &report, &f->err) != 0) {
        fail_msg("%s", f->err.text);
    }
    assert_int_equal(report.digest, f->digest);
    assert_int_equal(report.applied_index, f->index);
}

static void collect_until_smaller(struct fixture *f)
{
    struct pollfd ready = {.fd = vxc_store_completion_fd(f->store), .events = POLLIN};
    struct vxc_store_stats stats = {0};

    for (const time_t start_s = test_now_s(); stats.compactions_total == 0;
         test_check_hang(start_s)) {
        (void)poll(&ready, 1, 20);
        (void)vxc_store_collect_finished_commit(f->store);
        vxc_store_stats(f->store, &stats);
    }
    assert_int_equal(stats.compactions_total, 1);
}

/* ---- tests ---- */

static void compaction_at_open_shrinks_the_file_and_loses_nothing(void **state)
{
    struct fixture f;
    struct vxc_store_stats stats;
    uint64_t before;

    (void)state;
    init(&f);
    before = size_of_file(&f);
    open_store(&f); /* a tool, or a node that only looks */
    vxc_store_stats(f.store, &stats);
    assert_true(stats.free_bytes > 60ull * VXC_MIB);
    assert_true(stats.free_bytes > stats.file_bytes / 10 * 9);
    assert_int_equal(stats.file_bytes, before);
    vxc_store_close(f.store);
    assert_int_equal(size_of_file(&f), before);

    f.options.compact_at_open = true;
    open_store(&f);
    assert_int_equal(f.told, 1);
    assert_int_equal(f.news.before_bytes, before);
    assert_int_equal(f.news.after_bytes, size_of_file(&f));
    assert_true(size_of_file(&f) < VXC_MIB);
    assert_int_equal(vxc_store_digest(f.store), f.digest);
    commit(&f, MANY, 1, false); /* the same value again */
    vxc_store_close(f.store);
    expect_all(&f);
    open_store(&f);
    assert_int_equal(f.told, 1); /* there is nothing left to do */
    deinit(&f);
}

static void an_idle_store_makes_its_file_smaller(void **state)
{
    struct fixture f;
    struct vxc_store_stats stats;

    (void)state;
    init(&f);
    open_store(&f);
    collect_until_smaller(&f);
    assert_int_equal(f.told, 1);
    assert_true(size_of_file(&f) < VXC_MIB);
    commit(&f, 0, 10, false);
    commit(&f, 0, 10, true);
    vxc_store_sync(f.store);
    vxc_store_wait(f.store);
    vxc_store_stats(f.store, &stats);
    assert_true(stats.file_bytes < VXC_MIB && stats.free_bytes < stats.file_bytes);
    vxc_store_close(f.store);
    expect_all(&f);
    open_store(&f);
    deinit(&f);
}

/* A process that has the state open, and reads of it when it is told to. */
struct reader {
    pid_t pid;
    int go;
};

static _Noreturn void be_reader(struct fixture *f, const char *path, int ready, int go)
{
    const struct vxc_store_options options = {.read_only = true};
    struct vxc_store *store;
    struct vxc_slice body;
    uint8_t key[8];
    char byte = 0;

    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* when the test fails */
    vxc_store_be64(key, MANY + 7);
    if (vxc_store_open(path, &options, &store, &f->err) != 0 || write(ready, &byte, 1) != 1 ||
        read(go, &byte, 1) != 1) {
        _exit(1);
    }
    _exit(vxc_store_get(store, VXC_DB_COUNTERS, vxc_slice(key, 8), &body, &f->err) == 0 ? 0 : 2);
}

static struct reader start_reader(struct fixture *f, const char *path)
{
    struct reader reader;
    char byte = 0;
    int ready[2];
    int go[2];

    assert_int_equal(pipe(ready), 0);
    assert_int_equal(pipe(go), 0);
    reader = (struct reader){.pid = fork(), .go = go[1]};
    if (reader.pid == 0) {
        be_reader(f, path, ready[1], go[0]);
    }
    (void)close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    (void)close(ready[0]);
    (void)close(go[0]);
    return reader;
}

static void expect_it_reads(struct reader reader)
{
    int status;

    assert_int_equal(write(reader.go, "", 1), 1);
    assert_int_equal(waitpid(reader.pid, &status, 0), reader.pid);
    assert_int_equal(status, 0);
    (void)close(reader.go);
}

static void a_file_with_an_active_reader_is_not_compacted(void **state)
{
    struct reader reader;
    struct fixture f;

    (void)state;
    init(&f);
    reader = start_reader(&f, f.path);
    f.options.compact_at_open = true;
    open_store(&f);
    assert_int_equal(f.told, 0);
    for (int i = 0; i < 10; i++) {
        commit(&f, 0, 1000, i % 2 != 0);
    }
    expect_it_reads(reader);
    vxc_store_close(f.store);
    expect_all(&f);
    open_store(&f);
    assert_int_equal(f.told, 1);
    deinit(&f);
}

/* The copy would take disk space and time, and could not replace the file. */
static void compaction_is_skipped_while_a_snapshot_reads_the_file(void **state)
{
    struct vxc_store_copy copy;
    struct fixture f;

    (void)state;
    init(&f);
    f.options.synchronous = true;
    open_store(&f);
    assert_int_equal(vxc_store_copy_begin(&copy, f.store, (struct vxc_pages_progress){0}, &f.err),
                     0);
    commit(&f, MANY, 1, false);
    commit(&f, MANY, 1, false);
    assert_int_equal(vxc_store_compact_at_open(f.store, &f.err), 0);
    assert_int_equal(f.told, 0);
    vxc_store_copy_end(&copy);
    assert_int_equal(vxc_store_compact_at_open(f.store, &f.err), 0);
    assert_int_equal(f.told, 1);
    deinit(&f);
}

/* Another process made a lock file for the old file just before the new one took its place. LMDB
 * takes one of two pages for the newest by whether the number of commits is even. */
static void expect_no_belief(bool one_more)
{
    struct reader reader;
    struct fixture f;
    char old[4300];

    init(&f);
    if (one_more) {
        open_store(&f);
        commit(&f, MANY, 1, false);
        vxc_store_close(f.store);
    }
    run(&f, "cp -r $STATE $STATE.old");
    (void)snprintf(old, sizeof old, "%s.old", f.path);
    f.options.compact_at_open = true;
    open_store(&f);
    vxc_store_close(f.store);
    reader = start_reader(&f, old);
    run(&f, "ln -f $STATE.old/lock.mdb $STATE/lock.mdb");
    open_store(&f);
    assert_int_equal(vxc_store_meta(f.store)->applied_index, f.index);
    commit(&f, 0, 1, false);
    commit(&f, 0, 1, true);
    expect_it_reads(reader);
    vxc_store_close(f.store);
    expect_all(&f);
    run(&f, "rm -rf $STATE.old");
    open_store(&f);
    deinit(&f);
}

static void a_lock_file_left_from_the_uncompacted_file_is_not_trusted(void **state)
{
    (void)state;
    expect_no_belief(false);
    expect_no_belief(true);
}

static int steps_left;

static void kill_at_step(const char *name)
{
    (void)name;
    if (steps_left-- == 0) {
        (void)kill(getpid(), SIGKILL);
    }
}

static _Noreturn void compact_until_killed(struct fixture *f, int steps, bool at_open)
{
    steps_left = steps;
    vxc_store_compact_test_hook = kill_at_step;
    f->options.compact_at_open = at_open;
    open_store(f);
    if (!at_open) {
        collect_until_smaller(f);
    }
    _exit(0);
}

/* In the order of the steps, until one is not killed any more. */
static void kill_at_each_step(bool at_open)
{
    struct fixture f;
    bool killed = true;
    int steps = 0;

    init(&f);
    while (killed) {
        int status;
        pid_t child;

        run(&f, BEGIN_WITH_MADE);
        child = fork();
        if (child == 0) {
            compact_until_killed(&f, steps, at_open);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        killed = WIFSIGNALED(status);
        assert_true(killed || status == 0);
        expect_all(&f);
        steps += killed;
    }
    assert_int_equal(steps, 6);
    f.options.compact_at_open = true;
    open_store(&f);
    assert_true(size_of_file(&f) < VXC_MIB);
    deinit(&f);
}

/* Writes every step-th of `count` rows with keys from `from` on. Size 0 deletes them. */
static void commit_sized(struct fixture *f, uint64_t from, size_t count, size_t step, size_t size)
{
    static uint8_t keys[SPARSE][8];
    static struct vxc_store_change changes[SPARSE];
    static const uint8_t text[LARGE];
    const struct vxc_store_meta meta = {.applied_index = ++f->index, .applied_term = 1};
    struct pollfd ready = {.fd = vxc_store_completion_fd(f->store), .events = POLLIN};

    for (size_t i = 0; i < count / step; i++) {
        vxc_store_be64(keys[i], from + i * step);
        changes[i] = (struct vxc_store_change){.db = VXC_DB_COUNTERS,
                                               .key = vxc_slice(keys[i], 8),
                                               .value = vxc_slice(text, size),
                                               .deleted = size == 0};
    }
    commit_array(f->store, changes, count / step, &meta);
    for (const time_t start_s = test_now_s(); !vxc_store_collect_finished_commit(f->store);
         test_check_hang(start_s)) {
        (void)poll(&ready, 1, 20);
    }
}

/* The number of compactions when large values follow the removal of every step-th small one. */
static unsigned compactions_after_removing(size_t count, size_t step)
{
    struct fixture f = {.folder = make_folder()};

    (void)snprintf(f.path, sizeof f.path, "%s/state", f.folder);
    open_store(&f);
    commit_sized(&f, 0, SPARSE, 1, ONE_PAGE);
    commit_sized(&f, 0, count, step, 0);
    commit_sized(&f, SPARSE, 10, 1, LARGE);
    assert_int_equal(f.told, 0); /* a few searches cost less than a copy */
    commit_sized(&f, SPARSE, 3000, 1, LARGE);
    f.digest = vxc_store_digest(f.store);
    vxc_store_close(f.store);
    expect_all(&f);
    remove_folder_of_test(f.folder);
    return f.told;
}

static void rewriting_every_row_doubles_the_file_and_needs_no_compaction(void **state)
{
    struct fixture f = {.folder = make_folder(),
                        .options = {.synchronous = true, .compact_at_open = true}};
    struct vxc_store_stats stats;

    (void)state;
    (void)snprintf(f.path, sizeof f.path, "%s/state", f.folder);
    open_store(&f);
    for (int round = 0; round < 4; round++) {
        commit(&f, 0, MANY, false);
        if (round >= 2) {
            vxc_store_close(f.store);
            open_store(&f);
        }
    }
    vxc_store_stats(f.store, &stats);
    assert_int_equal(f.told, 0);
    assert_in_range(stats.file_bytes * 100 / stats.live_bytes, 195, 205);
    deinit(&f);
}

static void holes_too_small_for_large_values_are_compacted_away(void **state)
{
    (void)state;
    assert_int_equal(compactions_after_removing(SPARSE, 3), 1);
    assert_int_equal(compactions_after_removing(SPARSE / 3, 1), 0); /* as many pages, in one run */
}

static void a_kill_at_any_step_of_a_compaction_at_open_loses_nothing(void **state)
{
    (void)state;
    kill_at_each_step(true);
}

static void a_kill_at_any_step_of_an_idle_compaction_loses_nothing(void **state)
{
    (void)state;
    kill_at_each_step(false);
}

/* The part of the state file that is in the page tables of this process. */
static uint64_t mapped_bytes(const struct fixture *f)
{
    FILE *maps = fopen("/proc/self/smaps", "re");
    const char *name = strrchr(f->folder, '/');
    bool is_state = false;
    uint64_t kib = 0;
    char line[4400];

    assert_non_null(maps);
    while (fgets(line, sizeof line, maps) != NULL) {
        is_state = is_state || (strstr(line, name) != NULL && strstr(line, "/data.mdb") != NULL);
        if (is_state && strncmp(line, "Rss:", 4) == 0) {
            kib += strtoull(line + 4, NULL, 10);
            is_state = false;
        }
    }
    (void)fclose(maps);
    return kib * 1024;
}

static bool is_renewal_due(struct vxc_store *store)
{
    bool due;

    (void)pthread_mutex_lock(&store->mutex);
    due = store->reopen_due;
    (void)pthread_mutex_unlock(&store->mutex);
    return due;
}

/* The loop thread closes LMDB, which takes time for each page that is still mapped. */
static void expect_unmapped_before_renewal(struct fixture *f)
{
    for (const time_t start_s = test_now_s(); !is_renewal_due(f->store); test_check_hang(start_s)) {
        (void)poll(NULL, 0, 5);
    }
    assert_in_range(mapped_bytes(f), 0, 8 * VXC_MIB);
}

static void the_storage_thread_unmaps_the_state_before_it_is_reopened(void **state)
{
    (void)state;
    for (int compacts = 0; compacts < 2; compacts++) {
        struct fixture f;

        init(&f);
        open_store(&f);
        vxc_store_expect_large_commit(f.store, true);
        commit(&f, 0, MANY, false);
        commit(&f, 0, MANY / 2, false); /* reads the old rows */
        assert_true(mapped_bytes(&f) > 16 * VXC_MIB);
        if (compacts) {
            commit(&f, 0, MANY, true);
        } else {
            vxc_store_expect_large_commit(f.store, false);
        }
        expect_unmapped_before_renewal(&f);
        deinit(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(compaction_at_open_shrinks_the_file_and_loses_nothing),
        cmocka_unit_test(an_idle_store_makes_its_file_smaller),
        cmocka_unit_test(rewriting_every_row_doubles_the_file_and_needs_no_compaction),
        cmocka_unit_test(holes_too_small_for_large_values_are_compacted_away),
        cmocka_unit_test(the_storage_thread_unmaps_the_state_before_it_is_reopened),
        cmocka_unit_test(a_file_with_an_active_reader_is_not_compacted),
        cmocka_unit_test(compaction_is_skipped_while_a_snapshot_reads_the_file),
        cmocka_unit_test(a_lock_file_left_from_the_uncompacted_file_is_not_trusted),
        cmocka_unit_test(a_kill_at_any_step_of_a_compaction_at_open_loses_nothing),
        cmocka_unit_test(a_kill_at_any_step_of_an_idle_compaction_loses_nothing),
    };
    return cmocka_run_group_tests(tests, make_state, remove_made_state);
}
