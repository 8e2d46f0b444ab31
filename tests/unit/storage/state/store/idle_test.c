/* The storage thread of a store that gets no call after it is opened. */
#include "unit/storage/state_model.h"

#include <lmdb.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>

#include "lib/environment.h"

int __real_mdb_reader_check(MDB_env *env, int *dead);
int __wrap_mdb_reader_check(MDB_env *env, int *dead);
bool __wrap_vxc_disk_may_copy_on_write(const char *path);

static pthread_t main_thread;
static sem_t checked;
static bool is_copy_on_write;
static atomic_bool blocks_sigbus, blocks_sigterm; /* the storage thread */

bool __wrap_vxc_disk_may_copy_on_write(const char *path)
{
    (void)path;
    return is_copy_on_write;
}

int __wrap_mdb_reader_check(MDB_env *env, int *dead)
{
    if (!pthread_equal(pthread_self(), main_thread)) {
        sigset_t blocked;

        (void)pthread_sigmask(SIG_BLOCK, NULL, &blocked);
        blocks_sigbus = sigismember(&blocked, SIGBUS) == 1;
        blocks_sigterm = sigismember(&blocked, SIGTERM) == 1;
        (void)sem_post(&checked);
    }
    return __real_mdb_reader_check(env, dead);
}

/* Any call would lock the store's mutex and so hide from TSan a race between the end of
 * vxc_store_open() and the first idle timeout. */
static void await_reader_check(void)
{
    const struct vxc_store_options options = {0};
    char *directory = make_folder();
    struct vxc_error err = {0, ""};
    struct vxc_store *store;
    struct timespec deadline;
    char path[4200];

    main_thread = pthread_self();
    assert_int_equal(sem_init(&checked, 0, 0), 0);
    (void)snprintf(path, sizeof path, "%s/state", directory);
    assert_int_equal(vxc_store_open(path, &options, &store, &err), 0);
    (void)clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += TEST_HANG_S;
    assert_int_equal(sem_timedwait(&checked, &deadline), 0);
    vxc_store_close(store);
    (void)sem_destroy(&checked);
    remove_folder_of_test(directory);
}

static void an_unused_store_checks_for_dead_readers(void **state)
{
    (void)state;
    await_reader_check();
    assert_true(blocks_sigbus);
}

/* The check writes to lock.mdb, which raises SIGBUS if such a file system is full. */
static void
the_dead_reader_check_runs_with_sigbus_unblocked_on_a_copy_on_write_file_system(void **state)
{
    (void)state;
    is_copy_on_write = true;
    await_reader_check();
    assert_false(blocks_sigbus);
    assert_true(blocks_sigterm);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unused_store_checks_for_dead_readers),
        cmocka_unit_test(
            the_dead_reader_check_runs_with_sigbus_unblocked_on_a_copy_on_write_file_system),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
