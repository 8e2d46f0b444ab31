/* The storage thread of a store that gets no call after it is opened. */
#include "unit/storage/state_model.h"

#include <lmdb.h>
#include <pthread.h>
#include <semaphore.h>

#include "lib/environment.h"

int __real_mdb_reader_check(MDB_env *env, int *dead);
int __wrap_mdb_reader_check(MDB_env *env, int *dead);

static pthread_t main_thread;
static sem_t checked;

int __wrap_mdb_reader_check(MDB_env *env, int *dead)
{
    if (!pthread_equal(pthread_self(), main_thread)) {
        (void)sem_post(&checked);
    }
    return __real_mdb_reader_check(env, dead);
}

/* Any call would lock the store's mutex and so hide from TSan a race between the end of
 * vxc_store_open() and the first idle timeout. */
static void an_unused_store_checks_for_dead_readers(void **state)
{
    const struct vxc_store_options options = {0};
    char *directory = make_folder();
    struct vxc_error err = {0, ""};
    struct vxc_store *store;
    struct timespec deadline;
    char path[4200];

    (void)state;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unused_store_checks_for_dead_readers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
