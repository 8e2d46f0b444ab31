#include "sites.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

void commit(struct cluster *c, struct vxc_command command)
{
    struct write write = {.proposal = {.data = &write}};

    assert_int_equal(vxc_replica_propose(c->worlds[primary(c)].replica, &command, &write.proposal),
                     0);
    wait_for(c, &write, 0);
}

void create(struct cluster *c, const char *sites)
{
    cluster_create_of(c, 1);
    for (size_t i = 0; sites[i] != '\0'; i++) {
        const uint64_t id = i == 0 ? 1 : join_node(c);
        struct write write = {.proposal = {.data = &write}};

        world_stop(&c->worlds[id]);
        c->worlds[id].options.sites = true;
        start_node(c, id);
        if (id != 1) {
            assert_int_equal(
                vxc_replica_add_standby(c->worlds[1].replica, id, &write.proposal, NULL), 0);
            wait_for(c, &write, 0);
        }
        commit(c, (struct vxc_command){
                      .op = VXC_OP_SITE_SET, .a = (int64_t)id, .name = vxc_slice(&sites[i], 1)});
    }
    settle(c); /* catching up takes more turns on a busy machine */
    turns(c, SECOND);
}

struct vxc_replica_status status_of(struct cluster *c, uint64_t id)
{
    struct vxc_replica_status status;

    vxc_replica_status(c->worlds[id].replica, &status);
    return status;
}

int take_step(struct cluster *c, const char *site, struct vxc_switchover_step *step)
{
    return vxc_replica_switchover(c->worlds[primary(c)].replica, site, NULL, step, NULL);
}

void switch_over(struct cluster *c, const char *site)
{
    struct vxc_switchover_step step;

    for (int i = 0; i < TURNS_MAX; i++) {
        const int rv = take_step(c, site, &step);

        if (rv == 0 && step.kind == VXC_SWITCHOVER_DONE) {
            return;
        }
        cluster_turn(c);
    }
    fail_msg("the switchover to %s does not complete", site);
}
