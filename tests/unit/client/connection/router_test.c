/* Where a client goes when a place fails, refuses, names another, or is learned. */
#include "client/connection/router.h"

#include "base/minmax.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct vxc_router make(const char *endpoints)
{
    struct vxc_router r;
    assert_int_equal(vxc_router_init(&r, endpoints, false, 7, NULL), 0);
    return r;
}

static const char *port(const struct vxc_router *r)
{
    return vxc_router_endpoint(r)->port;
}

static void learn(struct vxc_router *r, const char *const *texts)
{
    struct vxc_slice addresses[64];
    size_t count = 0;
    for (; texts[count] != NULL; count++) {
        addresses[count] = vxc_slice_of_string(texts[count]);
    }
    vxc_router_replace_learned_endpoints(r, addresses, count);
}

static void all_endpoints_are_tried_without_delay_before_backing_off(void **state)
{
    struct vxc_router r = make("h:1,h:2,h:3");

    (void)state;
    assert_string_equal(port(&r), "1");
    vxc_router_on_attempt_failed(&r, 1000, false);
    assert_string_equal(port(&r), "2");
    assert_true(vxc_router_due_ms(&r) <= 1000);
    vxc_router_on_attempt_failed(&r, 1001, false);
    assert_string_equal(port(&r), "3");
    assert_true(vxc_router_due_ms(&r) <= 1001);
    vxc_router_on_attempt_failed(&r, 1002, false);
    assert_true(vxc_router_due_ms(&r) >= 1010); /* a pause at last … */
    assert_true(vxc_router_due_ms(&r) <= 1022); /* … and a short one */
    for (size_t i = 0; i < 3; i++) {
        assert_true(r.endpoints[i].due_ms >= vxc_router_due_ms(&r));
    }
}

static void a_single_endpoint_is_retried_with_growing_backoff(void **state)
{
    struct vxc_router r = make("h:1");
    uint64_t now_ms = 1000, longest_ms = 0;

    (void)state;
    assert_false(vxc_router_has_other_endpoints(&r));
    for (int i = 0; i < 40; i++) {
        vxc_router_on_attempt_failed(&r, now_ms, i % 2 == 0);
        const uint64_t delay_ms = vxc_router_due_ms(&r) - now_ms;
        assert_true(delay_ms >= VXC_CLIENT_RECONNECT_MS_MIN / 2);
        assert_true(delay_ms <= VXC_CLIENT_RECONNECT_MS_MAX);
        assert_true(i > 0 || delay_ms <= VXC_CLIENT_RECONNECT_MS_MIN);
        longest_ms = delay_ms > longest_ms ? delay_ms : longest_ms;
        now_ms += delay_ms;
    }
    assert_true(longest_ms > VXC_CLIENT_RECONNECT_MS_MAX / 2);
    vxc_router_on_node_usable(&r);
    assert_int_equal(vxc_router_due_ms(&r), 0);
    vxc_router_on_attempt_failed(&r, now_ms, false);
    assert_true(vxc_router_due_ms(&r) <= now_ms + VXC_CLIENT_RECONNECT_MS_MIN);
}

static void a_redirect_is_followed_immediately_even_to_an_unknown_address(void **state)
{
    struct vxc_router r = make("h:1,h:2,h:3");

    (void)state;
    vxc_router_on_not_primary(&r, 1000, "h:3");
    assert_string_equal(port(&r), "3");
    assert_true(vxc_router_due_ms(&r) <= 1000);
    vxc_router_on_not_primary(&r, 1001, "[::1]:9");
    assert_string_equal(vxc_router_endpoint(&r)->host, "::1");
    assert_int_equal(r.count, 4);
    vxc_router_on_attempt_failed(&r, 1002, false); /* back to the list */
    assert_string_equal(port(&r), "2");
    vxc_router_on_not_primary(&r, 1003, "what is this");
    assert_int_equal(r.count, 4);
}

static void a_redirect_to_an_endpoint_that_just_failed_is_delayed(void **state)
{
    struct vxc_router r = make("h:1,h:2,h:3");

    (void)state;
    vxc_router_on_attempt_failed(&r, 1000, false); /* the primary was killed … */
    assert_string_equal(port(&r), "2");
    vxc_router_on_not_primary(&r, 1001, "h:1"); /* … and the backups do not know yet */
    assert_string_equal(port(&r), "3");
    vxc_router_on_not_primary(&r, 1002, "h:1");
    assert_true(vxc_router_due_ms(&r) > 1002);
}

static void a_redirect_cycle_neither_spins_nor_starves_other_endpoints(void **state)
{
    static const char *const names[] = {"", "h:2", "h:1", ""};
    struct vxc_router r = make("h:1,h:2,h:3");
    uint64_t now_ms = 1000;
    int visits[4] = {0};

    (void)state;
    while (now_ms < 2000) {
        const int at = atoi(port(&r));
        now_ms = vxc_router_due_ms(&r) > now_ms ? vxc_router_due_ms(&r) : now_ms;
        visits[at]++;
        vxc_router_on_not_primary(&r, now_ms, names[at]);
    }
    for (int i = 1; i <= 3; i++) {
        assert_true(visits[i] >= 5);   /* the third one gets its turn … */
        assert_true(visits[i] <= 102); /* … and nobody is asked more than every 10 ms */
    }
}

static void polling_slows_down_while_the_cluster_has_no_primary(void **state)
{
    struct vxc_router r = make("h:1");
    uint64_t now_ms = 1000, longest_ms = 0;

    (void)state;
    while (now_ms < 1000 + VXC_CLIENT_SEARCH_EAGER_MS) {
        vxc_router_on_not_primary(&r, now_ms, "");
        assert_true(vxc_router_due_ms(&r) >= now_ms + VXC_CLIENT_SEARCH_MS_MIN);
        assert_true(vxc_router_due_ms(&r) <= now_ms + VXC_CLIENT_SEARCH_MS_MAX);
        now_ms = vxc_router_due_ms(&r);
    }
    for (int i = 0; i < 20; i++) {
        vxc_router_on_not_primary(&r, now_ms, "");
        const uint64_t delay_ms = vxc_router_due_ms(&r) - now_ms;
        assert_true(delay_ms <= VXC_CLIENT_SEARCH_SLOWDOWN_FACTOR * VXC_CLIENT_SEARCH_MS_MAX);
        longest_ms = delay_ms > longest_ms ? delay_ms : longest_ms;
        now_ms += delay_ms;
    }
    assert_true(longest_ms > VXC_CLIENT_SEARCH_MS_MAX);
    vxc_router_on_node_usable(&r);
    vxc_router_on_not_primary(&r, now_ms, "");
    assert_true(vxc_router_due_ms(&r) <= now_ms + VXC_CLIENT_SEARCH_MS_MAX);
}

static void the_connect_timeout_is_short_only_with_alternative_endpoints(void **state)
{
    struct vxc_router alone = make("h:1"), r = make("h:1,h:2");

    (void)state;
    assert_int_equal(vxc_router_connect_timeout_ms(&alone, true), VXC_CLIENT_CONNECT_MS_MAX);
    assert_int_equal(vxc_router_connect_timeout_ms(&r, true), VXC_CLIENT_CONNECT_MS);
    for (int i = 0; i < 20; i++) { /* a place that is far away gets its time in the end */
        vxc_router_on_attempt_failed(&r, 1000, true);
        assert_true(vxc_router_connect_timeout_ms(&r, true) <= VXC_CLIENT_CONNECT_MS_MAX);
    }
    assert_int_equal(vxc_router_connect_timeout_ms(&r, true), VXC_CLIENT_CONNECT_MS_MAX);
    assert_int_equal(vxc_router_hello_timeout_ms(&r, true), VXC_CLIENT_CONNECT_MS_MAX);
}

static void the_addresses_of_one_host_count_as_alternatives_and_rotate(void **state)
{
    struct vxc_router alone = make("h:1");

    (void)state;
    assert_int_equal(vxc_router_connect_timeout_ms(&alone, false), VXC_CLIENT_CONNECT_MS);
    assert_int_equal(vxc_router_hello_timeout_ms(&alone, false), VXC_CLIENT_HELLO_MS);
    assert_true(vxc_router_hello_timeout_ms(&alone, true) > VXC_CLIENT_SILENCE_MS_MAX);
    assert_int_equal(vxc_router_first_address(&alone, 3), 0);
    vxc_router_on_attempt_failed(&alone, 1000, false);
    assert_int_equal(vxc_router_first_address(&alone, 3), 1);
    vxc_router_on_not_primary(&alone, 2000, "");
    assert_int_equal(vxc_router_first_address(&alone, 3), 2);
    vxc_router_on_node_usable(&alone); /* it stays with the one that serves */
    assert_int_equal(vxc_router_first_address(&alone, 3), 2);
}

static void the_lookup_timeout_is_shorter_while_dns_is_unresponsive(void **state)
{
    struct vxc_router alone = make("h:1"), r = make("h:1,h:2");

    (void)state;
    assert_int_equal(vxc_router_lookup_timeout_ms(&r, false), VXC_CLIENT_LOOKUP_MS);
    assert_int_equal(vxc_router_lookup_timeout_ms(&r, true), VXC_CLIENT_LOOKUP_MS_SILENT);
    assert_int_equal(vxc_router_lookup_timeout_ms(&alone, true), VXC_CLIENT_CONNECT_MS_MAX);
}

static void
a_rejection_is_final_only_if_the_last_attempt_at_every_endpoint_was_rejected(void **state)
{
    struct vxc_router r = make("h:1,h:2");

    (void)state;
    for (int i = 0; i < 3; i++) { /* again and again, while the other one was not asked */
        vxc_router_begin_attempt(&r);
        assert_false(vxc_router_note_config_rejected(&r));
    }
    vxc_router_on_attempt_failed(&r, 1000, false);
    vxc_router_begin_attempt(&r);
    assert_true(vxc_router_note_config_rejected(&r));
    vxc_router_on_attempt_failed(&r, 1001, false);
    vxc_router_begin_attempt(&r);
    vxc_router_on_attempt_failed(&r, 1020, false); /* that one has ended, and may be started anew */
    vxc_router_begin_attempt(&r);
    assert_false(vxc_router_note_config_rejected(&r));
}

static void an_unresponsive_endpoint_is_tried_after_responsive_ones(void **state)
{
    struct vxc_router r = make("h:1,h:2");

    (void)state;
    vxc_router_on_attempt_failed(&r, 1000, true);
    for (uint64_t now_ms = 1000; now_ms < 1400; now_ms = vxc_router_due_ms(&r)) {
        assert_string_equal(port(&r), "2");
        vxc_router_on_not_primary(&r, now_ms, "h:1");
    }
}

static void member_list_updates_keep_the_current_endpoint(void **state)
{
    static const char *const three[] = {"h:1", "h:2", "h:3", "nonsense", "", NULL};
    static const char *const other[] = {"h:1", "h:4", NULL};
    struct vxc_router r = make("h:1");

    (void)state;
    learn(&r, three);
    assert_int_equal(r.count, 3);
    assert_true(vxc_router_has_other_endpoints(&r));
    vxc_router_on_not_primary(&r, 1000, "h:3");
    assert_string_equal(port(&r), "3");
    learn(&r, other); /* 2 and 3 were removed, but there is a connection to 3 */
    assert_int_equal(r.count, 3);
    assert_string_equal(port(&r), "3");
    vxc_router_on_attempt_failed(&r, 1001, false);
    assert_string_not_equal(port(&r), "3");
    learn(&r, other);
    assert_int_equal(r.count, 2);
}

static void the_number_of_learned_members_is_limited(void **state)
{
    char texts[40][16];
    const char *list[41] = {NULL};
    struct vxc_router r = make("g:1,g:2");

    (void)state;
    for (int i = 0; i < 40; i++) {
        (void)snprintf(texts[i], sizeof texts[i], "h:%d", i + 1);
        list[i] = texts[i];
    }
    learn(&r, list);
    assert_int_equal(r.count, 2 + VXC_CLIENT_LEARNED_MAX);
    vxc_router_on_not_primary(&r, 1000, "i:1");
    assert_int_equal(r.count, 2 + VXC_CLIENT_LEARNED_MAX);
    assert_string_equal(port(&r), "2"); /* no room for it: on in the list */
}

static void a_fixed_router_uses_only_the_configured_endpoints(void **state)
{
    static const char *const members[] = {"h:1", "h:2", "h:3", NULL};
    struct vxc_router r;

    (void)state;
    assert_int_equal(vxc_router_init(&r, "h:1,h:2", true, 7, NULL), 0);
    learn(&r, members);
    assert_int_equal(r.count, 2);
    vxc_router_on_not_primary(&r, 1000, "h:3");
    assert_string_equal(port(&r), "2");
    assert_int_equal(vxc_router_init(&r, "h", true, 7, NULL), VXC_EADDRESS);
}

static void only_a_configured_endpoint_can_change_the_cluster_id(void **state)
{
    static const uint8_t none[16], first[16] = {1}, second[16] = {2};
    struct vxc_router r = make("h:1");

    (void)state;
    assert_int_equal(vxc_router_verify_cluster_id(&r, none, NULL), 0);
    vxc_router_on_not_primary(&r, 1000, "h:2");
    assert_int_equal(vxc_router_verify_cluster_id(&r, first, NULL),
                     VXC_EFOREIGN); /* nothing to compare */
    vxc_router_on_attempt_failed(&r, 2000, false);
    assert_int_equal(vxc_router_verify_cluster_id(&r, first, NULL), 0);
    vxc_router_on_not_primary(&r, 4000, "h:2");
    assert_string_equal(port(&r), "2");
    assert_int_equal(vxc_router_verify_cluster_id(&r, first, NULL), 0);
    assert_int_equal(vxc_router_verify_cluster_id(&r, second, NULL), VXC_EFOREIGN);
    assert_int_equal(vxc_router_verify_cluster_id(&r, none, NULL), VXC_EFOREIGN);

    vxc_router_on_attempt_failed(&r, 5000, false);
    assert_int_equal(vxc_router_verify_cluster_id(&r, none, NULL), 0);
    assert_true(vxc_router_has_other_endpoints(&r));
    assert_int_equal(vxc_router_verify_cluster_id(&r, second, NULL), 0);
    assert_false(vxc_router_has_other_endpoints(&r));
    vxc_router_on_not_primary(&r, 6000, "h:3"); /* a follower of the new cluster */
    assert_int_equal(vxc_router_verify_cluster_id(&r, first, NULL), VXC_EFOREIGN);
    assert_int_equal(vxc_router_verify_cluster_id(&r, second, NULL), 0);
}

static void
the_error_names_an_unreachable_primary_only_while_a_follower_redirects_to_it(void **state)
{
    struct vxc_router r = make("h:1");
    char text[VXC_ERROR_TEXT_MAX];

    (void)state;
    vxc_router_on_not_primary(&r, 1000, "h:2");
    vxc_redirect_describe(&r.redirect, text, sizeof text);
    assert_string_equal(text, "");
    vxc_router_note_failure(&r, VXC_ECLOSED, "no route");
    vxc_router_on_disconnect(&r, 2000, VXC_ECLOSED, "");
    vxc_redirect_describe(&r.redirect, text, sizeof text);
    assert_non_null(strstr(text, "the primary at h:2 is unreachable (no route), but h:1"));
    vxc_router_on_not_primary(&r, 2001, "");
    vxc_redirect_describe(&r.redirect, text, sizeof text);
    assert_string_equal(text, "");
}

/* Nine members drop the client's packets. Each election lasts for six seconds. */
static void the_load_balancer_is_retried_between_attempts_to_reach_unreachable_members(void **state)
{
    struct vxc_router r = make("h:10");
    uint64_t now_ms = 1000;

    (void)state;
    learn(&r,
          (const char *[]){"m:1", "m:2", "m:3", "m:4", "m:5", "m:6", "m:7", "m:8", "m:9", NULL});
    for (int election = 0; election < 10; election++, now_ms += 60000) {
        const uint64_t end_ms = now_ms + 6000;
        unsigned tried = 0;

        while (now_ms < end_ms) {
            const uint64_t left_ms = now_ms;

            vxc_router_on_not_primary(&r, now_ms, "");
            while (vxc_router_endpoint_is_learned(&r)) {
                tried |= 1u << (port(&r)[0] - '1');
                now_ms += vxc_router_connect_timeout_ms(&r, true);
                vxc_router_on_attempt_failed(&r, now_ms, true);
            }
            now_ms = vxc_max_u64(now_ms, vxc_router_due_ms(&r));
            assert_in_range(now_ms - left_ms, 0, 2 * VXC_CLIENT_CONNECT_MS);
        }
        assert_int_equal(tried, 0x1ff);
        vxc_router_on_node_usable(&r);
    }
}

static void a_connection_with_a_timed_out_handshake_is_pooled_only_for_a_known_member(void **state)
{
    struct vxc_router r = make("h:1");

    (void)state;
    vxc_router_on_not_primary(&r, 1000, "");
    assert_true(vxc_router_may_pool_connection(&r, "", 4000, 6000));
    assert_false(vxc_router_may_pool_connection(&r, NULL, 4000, 6000));
    learn(&r, (const char *[]){"h:1", "h:2", NULL});
    assert_true(vxc_router_may_pool_connection(&r, NULL, 4000, 6000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_endpoints_are_tried_without_delay_before_backing_off),
        cmocka_unit_test(a_single_endpoint_is_retried_with_growing_backoff),
        cmocka_unit_test(a_redirect_is_followed_immediately_even_to_an_unknown_address),
        cmocka_unit_test(a_redirect_to_an_endpoint_that_just_failed_is_delayed),
        cmocka_unit_test(a_redirect_cycle_neither_spins_nor_starves_other_endpoints),
        cmocka_unit_test(polling_slows_down_while_the_cluster_has_no_primary),
        cmocka_unit_test(the_connect_timeout_is_short_only_with_alternative_endpoints),
        cmocka_unit_test(the_addresses_of_one_host_count_as_alternatives_and_rotate),
        cmocka_unit_test(the_lookup_timeout_is_shorter_while_dns_is_unresponsive),
        cmocka_unit_test(
            a_rejection_is_final_only_if_the_last_attempt_at_every_endpoint_was_rejected),
        cmocka_unit_test(an_unresponsive_endpoint_is_tried_after_responsive_ones),
        cmocka_unit_test(member_list_updates_keep_the_current_endpoint),
        cmocka_unit_test(the_number_of_learned_members_is_limited),
        cmocka_unit_test(
            the_load_balancer_is_retried_between_attempts_to_reach_unreachable_members),
        cmocka_unit_test(a_connection_with_a_timed_out_handshake_is_pooled_only_for_a_known_member),
        cmocka_unit_test(a_fixed_router_uses_only_the_configured_endpoints),
        cmocka_unit_test(only_a_configured_endpoint_can_change_the_cluster_id),
        cmocka_unit_test(
            the_error_names_an_unreachable_primary_only_while_a_follower_redirects_to_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
