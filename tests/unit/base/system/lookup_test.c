/* Names are looked up beside their askers: shared, bounded, kept for who comes back, harmless to
 * who is gone, and begun anew in the child of a fork. */
#include "base/system/lookup.h"

#include "lib/environment.h"
#include "lib/names.h"

#include "base/limits.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

/* A child of a fork starts a thread here, which the sanitizer for threads refuses unless it is
 * told. */
const char *__tsan_default_options(void); /* NOLINT: its name is the sanitizer's */
const char *__tsan_default_options(void)  /* NOLINT */
{
    return "die_after_fork=0";
}

static void begin(struct vxc_lookup *lookup, const char *host)
{
    struct vxc_error err = {0};
    assert_int_equal(vxc_lookup_begin(lookup, host, &err), 0);
}

/* Waits as a program with a loop of its own does. */
static int finish(struct vxc_lookup *lookup, struct vxc_addresses *found)
{
    struct pollfd poller = {.fd = lookup->fd, .events = POLLIN};
    struct vxc_error err = {0};
    int rc;

    if (lookup->fd >= 0) {
        assert_int_equal(poll(&poller, 1, TEST_HANG_MS), 1);
    }
    assert_true(vxc_lookup_is_done(lookup));
    rc = vxc_lookup_end(lookup, found, &err);
    assert_int_equal(err.text[0] != '\0', rc != 0);
    return rc;
}

/* All threads have ended with their answers: only then nothing of one test is found by the next. */
static int settle(void **state)
{
    (void)state;
    atomic_store(&names_are_known, true);
    names_await(&names_answered, atomic_load(&names_asked));
    return 0;
}

static void a_numeric_address_resolves_without_a_dns_query(void **state)
{
    const unsigned asked = atomic_load(&names_asked);
    struct vxc_addresses found;
    struct vxc_lookup lookup;

    (void)state;
    begin(&lookup, "127.0.0.9");
    assert_int_equal(lookup.fd, -1);
    assert_int_equal(finish(&lookup, &found), 0);
    assert_int_equal(found.count, 1);
    assert_int_equal(vxc_address_set_port(&found.list[0], "7400"), sizeof found.list[0].ipv4);
    assert_int_equal(ntohs(found.list[0].ipv4.sin_port), 7400);
    assert_int_equal(atomic_load(&names_asked), asked);
}

static void all_addresses_of_a_name_are_returned_in_resolver_order(void **state)
{
    struct vxc_addresses found;
    struct vxc_lookup lookup;

    (void)state;
    atomic_store(&names_are_known, true);
    begin(&lookup, "two.order");
    assert_int_equal(finish(&lookup, &found), 0);
    assert_int_equal(found.count, 2);
    assert_int_equal(ntohl(found.list[0].ipv4.sin_addr.s_addr), 0x7f000002);
    assert_int_equal(ntohl(found.list[1].ipv4.sin_addr.s_addr), 0x7f000001);
    begin(&lookup, "none.order");
    assert_int_equal(finish(&lookup, &found), VXC_EADDRESS);
}

static void concurrent_lookups_of_a_name_share_one_dns_query(void **state)
{
    const unsigned asked = atomic_load(&names_asked);
    struct vxc_lookup lookups[8];

    (void)state;
    atomic_store(&names_are_known, false);
    for (size_t i = 0; i < 8; i++) {
        begin(&lookups[i], "shared");
        assert_false(vxc_lookup_is_done(&lookups[i]));
    }
    assert_int_equal(vxc_lookup_end(&lookups[3], NULL, NULL), VXC_EADDRESS); /* goes away */
    atomic_store(&names_are_known, true);
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(i == 3 ? 0 : finish(&lookups[i], NULL), 0);
    }
    assert_int_equal(atomic_load(&names_asked), asked + 1);
}

static void the_result_of_an_abandoned_lookup_is_reused_once(void **state)
{
    const unsigned asked = atomic_load(&names_asked);
    struct vxc_lookup lookup;

    (void)state;
    atomic_store(&names_are_known, false);
    begin(&lookup, "late");
    assert_int_equal(vxc_lookup_end(&lookup, NULL, NULL), VXC_EADDRESS);
    names_await(&names_asked, asked + 1);
    atomic_store(&names_are_known, true);
    names_await(&names_answered, atomic_load(&names_asked));
    /* It is kept a moment after it was given; who comes before that hears it by the descriptor. */
    begin(&lookup, "late");
    assert_int_equal(finish(&lookup, NULL), 0);
    assert_int_equal(atomic_load(&names_asked), asked + 1);
    begin(&lookup, "late");
    assert_int_equal(finish(&lookup, NULL), 0);
    assert_int_equal(atomic_load(&names_asked), asked + 2);
}

static void the_lookup_limit_rejects_new_names_but_not_numeric_addresses(void **state)
{
    struct vxc_lookup lookups[VXC_CLIENT_LOOKUPS_MAX], more;
    struct vxc_error err = {0};
    char host[32];

    (void)state;
    atomic_store(&names_are_known, false);
    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        (void)snprintf(host, sizeof host, "many-%zu", i);
        begin(&lookups[i], host);
    }
    assert_int_equal(vxc_lookup_begin(&more, "one-more", &err), VXC_EBUSY);
    assert_non_null(strstr(err.text, "one-more"));
    begin(&more, "many-7"); /* shares */
    assert_int_equal(vxc_lookup_end(&more, NULL, NULL), VXC_EADDRESS);
    begin(&more, "127.0.0.1");
    assert_int_equal(finish(&more, NULL), 0);
    atomic_store(&names_are_known, true);
    for (size_t i = 0; i < VXC_CLIENT_LOOKUPS_MAX; i++) {
        assert_int_equal(finish(&lookups[i], NULL), 0);
    }
    begin(&more, "one-more");
    assert_int_equal(finish(&more, NULL), 0);
}

/* In the child: what was under way has failed, and can be asked for again. */
static int ask_in_child(struct vxc_lookup *lookup)
{
    struct vxc_error err = {0};

    if (!vxc_lookup_is_done(lookup) || vxc_lookup_end(lookup, NULL, &err) != VXC_EADDRESS) {
        return 1;
    }
    atomic_store(&names_are_known, true); /* the child's own */
    if (vxc_lookup_begin(lookup, "forked", &err) != 0) {
        return 2;
    }
    for (int i = 0; i < TEST_HANG_MS && !vxc_lookup_is_done(lookup); i++) {
        (void)poll(NULL, 0, 1);
    }
    return vxc_lookup_end(lookup, NULL, &err) == 0 ? 0 : 3;
}

static void a_forked_child_starts_its_own_lookup(void **state)
{
    struct vxc_lookup lookup;
    int status;
    pid_t child;

    (void)state;
    atomic_store(&names_are_known, false);
    begin(&lookup, "forked");
    child = fork();
    if (child == 0) {
        _exit(ask_in_child(&lookup));
    }
    assert_true(child > 0);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    assert_false(vxc_lookup_is_done(&lookup)); /* the parent's goes on */
    atomic_store(&names_are_known, true);
    assert_int_equal(finish(&lookup, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_numeric_address_resolves_without_a_dns_query),
        cmocka_unit_test(all_addresses_of_a_name_are_returned_in_resolver_order),
        cmocka_unit_test_teardown(concurrent_lookups_of_a_name_share_one_dns_query, settle),
        cmocka_unit_test_teardown(the_result_of_an_abandoned_lookup_is_reused_once, settle),
        cmocka_unit_test_teardown(the_lookup_limit_rejects_new_names_but_not_numeric_addresses,
                                  settle),
        cmocka_unit_test_teardown(a_forked_child_starts_its_own_lookup, settle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
