/* The CPU priority of background threads. */
#include "base/system/thread.h"

#include <sys/resource.h>
#include <unistd.h>

#include "lib/environment.h"

static int own_niceness(void)
{
    return getpriority(PRIO_PROCESS, (id_t)gettid());
}

static void *run_in_background(void *niceness)
{
    vxc_thread_lower_priority();
    *(int *)niceness = own_niceness();
    return NULL;
}

static void background_threads_have_low_priority_except_under_sanitizers(void **state)
{
    const int before = own_niceness();
    int background = 0;
    pthread_t thread;

    (void)state;
    assert_int_equal(vxc_thread_create(&thread, run_in_background, &background), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(own_niceness(), before);
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    assert_int_equal(background, before);
#else
    assert_in_range(background, 10, 19); /* above 10 if the test itself runs at such a priority */
#endif
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(background_threads_have_low_priority_except_under_sanitizers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
