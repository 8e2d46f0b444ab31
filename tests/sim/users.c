#include "users.h"

#include "base/check.h"
#include "fsm/tenants/limit.h"
#include "witness.h"
#include "world.h"

enum { BETWEEN_MS = 200 }; /* two changes, on average */

static const char *const names[] = {"u1", "u2", "u3", "u4", "u5", "u6"};

/* Sets or removes a limit. It is never reached, but the usage is in the digest: each node must
 * measure and maintain the same, whether it was restarted, paused or rebuilt from an image. */
static void change_limit(struct node *primary, struct stream *s)
{
    const bool of_user = sim_chance(s, 250);
    const struct vxc_command c = {.op = VXC_OP_LIMIT_SET,
                                  .a = of_user ? VXC_RESOURCE_USER_SESSIONS
                                               : VXC_RESOURCE_NAMESPACE_BYTES,
                                  .name = vxc_slice_of_string(of_user ? names[sim_draw(s, 6)] : ""),
                                  .b = sim_chance(s, 250) ? 0 : INT64_MAX};

    (void)vxc_replica_propose(primary->replica, &c, NULL); /* busy, or no space: another time */
}

static void encode_list_of(struct vxc_slice item, struct vxc_buffer *list)
{
    vxc_check(vxc_buffer_put_u32(list, 1) == 0 && vxc_buffer_put_bytes(list, item) == 0);
}

void users_encode(const struct vxc_grant *grant, struct vxc_slice token_hash,
                  struct vxc_buffer *value)
{
    struct vxc_buffer item = {0}, grants = {0}, tokens = {0};

    vxc_check(vxc_grant_encode(grant, &item) == 0);
    encode_list_of(vxc_buffer_slice(&item), &grants);
    if (token_hash.size > 0) {
        encode_list_of(token_hash, &tokens);
    }
    vxc_check(vxc_user_lists_encode(&(struct vxc_user_lists){.grants = vxc_buffer_slice(&grants),
                                                             .tokens = vxc_buffer_slice(&tokens)},
                                    value) == 0);
    vxc_buffer_free(&item);
    vxc_buffer_free(&grants);
    vxc_buffer_free(&tokens);
}

/* One of a few names, each with one of a few grants, so that changes meet. */
static void change(struct node *primary, void *data)
{
    static const int64_t flags[] = {0, VXC_USER_MUST_BE_NEW, VXC_USER_MUST_EXIST};
    struct stream *s = data;
    const struct vxc_grant grant = {sim_chance(s, 500) ? VXC_LEVEL_READ : VXC_LEVEL_WRITE,
                                    vxc_slice_of_string("shop"),
                                    {NULL, 0}};
    struct vxc_command c = {.op = sim_chance(s, 250) ? VXC_OP_USER_REMOVE : VXC_OP_USER_SET,
                            .name = vxc_slice_of_string(names[sim_draw(s, 6)])};
    struct vxc_buffer value = {0};

    users_encode(&grant, vxc_slice(NULL, 0), &value);
    if (c.op == VXC_OP_USER_SET) {
        c.a = flags[sim_draw(s, 3)];
        c.value = vxc_buffer_slice(&value);
    }
    (void)vxc_replica_propose(primary->replica, &c, NULL); /* busy, or no space: another time */
    /* A long command closes the open entry at once, which a paused node cannot do. */
    if (sim_chance(s, 500) && primary->paused_until_ns <= primary->world->now_ns) {
        change_limit(primary, s);
    }
    vxc_buffer_free(&value);
}

static void on_change(struct world *world, void *subject, uint64_t number)
{
    struct node *primary = node_primary(world);

    (void)subject, (void)number;
    if (primary != NULL && node_run(primary, change, &world->users)) {
        witness_look(world, primary); /* dates a closed entry before a pause can delay the turn */
        node_wake(primary, NODE_WAKE_TIME);
    }
    users_begin(world);
}

void users_begin(struct world *world)
{
    if (!world->healed) {
        sim_after(world, sim_draw(&world->users, 2 * BETWEEN_MS) * SIM_MS, on_change, NULL, 0);
    }
}
