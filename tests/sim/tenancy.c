#include "tenancy.h"

#include "base/check.h"
#include "fsm/tenants/limit.h"
#include "fsm/tenants/user.h"
#include "pipeline.h"
#include "storage/state/row.h"
#include "users.h"
#include "witness.h"
#include "world.h"

static const char user_name[] = "pipeline";
static const char token[] = "pipeline.0123456789012345678901234567890123456789012";

bool tenancy_applies(const struct world *world)
{
    return world->options.workload == SIM_WORKLOAD_DATA &&
           (world->seed % 5 == 2 || world->seed % 5 == 3);
}

static void create_user(struct node *primary, void *data)
{
    const struct vxc_grant grant = {VXC_LEVEL_WRITE, vxc_slice_of_string(PIPELINE_NAMESPACE),
                                    vxc_slice_of_string(TENANCY_PREFIX)};
    struct vxc_buffer value = {0};
    uint8_t hash[VXC_USER_HASH_SIZE];

    (void)data;
    vxc_sha256(vxc_slice_of_string(token + sizeof user_name), hash);
    users_encode(&grant, vxc_slice(hash, sizeof hash), &value);
    (void)vxc_replica_propose(primary->replica,
                              &(struct vxc_command){.op = VXC_OP_USER_SET,
                                                    .name = vxc_slice_of_string(user_name),
                                                    .a = VXC_USER_MUST_BE_NEW,
                                                    .value = vxc_buffer_slice(&value)},
                              NULL); /* busy, or no space: another time */
    vxc_buffer_free(&value);
}

static void change_limit(struct node *primary, void *data)
{
    /* none; below the usual usage; about that; with the multimap filled; with the large values */
    static const uint64_t limits[] = {0, 500, 500, 2000, 8000, 16000, 16000, 60000, 100000};
    const struct vxc_command c = {.op = VXC_OP_LIMIT_SET,
                                  .a = VXC_RESOURCE_NAMESPACE_BYTES,
                                  .name = vxc_slice_of_string(PIPELINE_NAMESPACE),
                                  .b = limits[sim_draw(data, sizeof limits / sizeof limits[0])]};

    (void)vxc_replica_propose(primary->replica, &c, NULL);
}

static void run_on_primary(struct world *world, void (*action)(struct node *, void *))
{
    struct node *primary = node_primary(world);

    if (primary != NULL && primary->paused_until_ns <= world->now_ns &&
        node_run(primary, action, &world->pipelined)) {
        witness_look(world, primary);
        node_wake(primary, NODE_WAKE_TIME);
    }
}

/* Only then would an operator have the token. */
static bool primary_has_user(struct world *world)
{
    const struct node *primary = node_primary(world);
    struct vxc_user_view view;

    return primary != NULL &&
           vxc_fsm_user(primary->fsm, vxc_slice_of_string(user_name), &view) == 0;
}

bool tenancy_step(struct client *client)
{
    struct world *world = client->world;
    const bool is_user = vxc_core_token(client->core).size != 0;

    if (!is_user && !primary_has_user(world)) {
        run_on_primary(world, create_user);
    } else if (!is_user && vxc_core_state(client->core) == VXC_CORE_READY) {
        vxc_check(vxc_core_set_token(client->core, vxc_slice_of_string(token)) == 0);
        vxc_core_on_credentials_changed(client->core, client_now_ms(client));
    } else if (!world->healed && sim_chance(&world->pipelined, 500)) {
        run_on_primary(world, change_limit);
    }
    return is_user;
}
