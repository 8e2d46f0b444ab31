/* The choice of a snapshot's source, for a site whose members act in any order. */
#include "cluster/snapshot/source.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PRIMARY = 9, MEMBERS = 4, ORDERS = 20000, STEPS_MAX = 2000 };

enum phase { NOT_OFFERED, NEEDS_SNAPSHOT, CURRENT };

struct site {
    enum phase phases[MEMBERS + 1]; /* by id */
    struct vxc_fetch_source_selector sources[MEMBERS + 1];
    unsigned wan_transfers, current;
};

static void ask_next(struct site *site, uint64_t id)
{
    uint64_t neighbors[MEMBERS];
    uint32_t count = 0;

    for (uint64_t other = MEMBERS; other >= 1; other--) {
        if (other != id) {
            neighbors[count++] = other;
        }
    }
    site->wan_transfers +=
        vxc_fetch_source_next(&site->sources[id], neighbors, count, true) == PRIMARY;
}

/* The transfer over the WAN is slow: it completes only if `may_finish`. */
static void step(struct site *site, uint64_t id, bool may_finish)
{
    const uint64_t asked = site->sources[id].current;

    if (site->phases[id] == NOT_OFFERED) {
        site->phases[id] = NEEDS_SNAPSHOT;
        vxc_fetch_source_init(&site->sources[id], id, PRIMARY);
        ask_next(site, id);
    } else if (site->phases[id] == CURRENT || (asked == PRIMARY && !may_finish)) {
        return;
    } else if (asked == PRIMARY || site->phases[asked] == CURRENT) {
        site->phases[id] = CURRENT;
        site->current++;
    } else if (site->phases[asked] == NOT_OFFERED ||
               !vxc_fetch_source_should_peer_wait(&site->sources[asked], id)) {
        ask_next(site, id);
    }
}

static void a_site_needs_one_wan_transfer_under_any_interleaving(void **state)
{
    uint64_t x = 1;

    (void)state;
    for (int order = 0; order < ORDERS; order++) {
        struct site site = {0};

        for (int i = 0; site.current < MEMBERS; i++) {
            assert_true(i < STEPS_MAX);
            x = x * 6364136223846793005u + 1442695040888963407u;
            step(&site, (x >> 40) % MEMBERS + 1, i > 200);
        }
        assert_int_equal(site.wan_transfers, 1);
    }
}

static void
a_snapshot_is_fetched_from_the_primary_after_all_same_site_peers_have_failed(void **state)
{
    const uint64_t neighbors[] = {6, 4};
    struct vxc_fetch_source_selector source;

    (void)state;
    vxc_fetch_source_init(&source, 5, PRIMARY);
    assert_int_equal(vxc_fetch_source_next(&source, neighbors, 1, false), 6);
    assert_int_equal(vxc_fetch_source_next(&source, neighbors, 1, false), 0);
    assert_int_equal(vxc_fetch_source_next(&source, neighbors, 2, false), 4);
    assert_int_equal(vxc_fetch_source_next(&source, neighbors, 2, true), PRIMARY);
    assert_true(vxc_fetch_source_should_peer_wait(&source, 4));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_site_needs_one_wan_transfer_under_any_interleaving),
        cmocka_unit_test(
            a_snapshot_is_fetched_from_the_primary_after_all_same_site_peers_have_failed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
