/* Which version of the protocol between nodes counts as that of all members. */
#include "cluster/cluster_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

static void member(struct vxc_cluster *c, uint64_t id, uint8_t version)
{
    c->log_summary.members.members[c->log_summary.members.count++].id = id;
    if (version != 0) {
        struct peer *peer = vxc_cluster_add_peer(c, id);

        assert_non_null(peer);
        peer->identity = (struct peer_identity){.id = id, .incarnation = 1, .version = version};
    }
}

static void the_cluster_version_is_the_lowest_member_version(void **state)
{
    static const struct {
        uint8_t of_2, of_3; /* 0: not heard yet */
        uint8_t all;
    } cases[] = {{3, 3, 3}, {3, 2, 2}, {1, 2, 1}, {2, 1, 1}, {0, 2, 1}, {2, 0, 1}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct vxc_cluster *c = calloc(1, sizeof *c);

        assert_non_null(c);
        c->node_id = 1;
        member(c, 1, 0);
        assert_int_equal(vxc_cluster_common_protocol_version(c), VXC_PEER_VERSION_MAX); /* alone */
        member(c, 2, cases[i].of_2);
        member(c, 3, cases[i].of_3);
        assert_int_equal(vxc_cluster_common_protocol_version(c), cases[i].all);
        free(c);
    }
}

/* Who is no member, or none any more, is not asked. */
static void non_members_do_not_lower_the_cluster_version(void **state)
{
    struct vxc_cluster *c = calloc(1, sizeof *c);
    (void)state;
    assert_non_null(c);
    c->node_id = 1;
    member(c, 1, 0);
    member(c, 2, 1);
    c->log_summary.members.count--;
    assert_int_equal(vxc_cluster_common_protocol_version(c), VXC_PEER_VERSION_MAX);
    free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cluster_version_is_the_lowest_member_version),
        cmocka_unit_test(non_members_do_not_lower_the_cluster_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
