/* Converts a legacy state sync (kind 73), which lists another server's changes, into one command.
 *
 * Its map, set, counter and multimap operations, and the creation and destruction of locks, become
 * equivalent commands in one log entry, applied atomically and once per sync id. A counter is set
 * by destroying it and adding the value. Lock ownership and node membership belong to sessions, and
 * change only by a node's own Join or LockAcquire. So lock_acquired only creates the lock, and
 * lock_released, node_joined, node_left and the two connection operations are ignored.
 */
#include "gateway/internal.h"
#include "wire/operations.h"

#include <string.h>

/* An operation becomes at most two commands. */
struct sync_commands {
    struct vxc_command commands[2];
    uint32_t count;
};

static void add_command(struct sync_commands *s, uint16_t op, struct vxc_slice name,
                        struct vxc_slice key, struct vxc_slice value)
{
    s->commands[s->count++] =
        (struct vxc_command){.op = op, .name = name, .key = key, .value = value};
}

static void set_counter(struct sync_commands *s, struct vxc_slice name, int64_t value)
{
    const struct vxc_slice none = {0};

    add_command(s, VXC_OP_COUNTER_DESTROY, name, none, none);
    add_command(s, VXC_OP_COUNTER_ADD, name, none, none);
    s->commands[1].a = value;
}

static void route_operation(const struct vxc_sync_operation *o, struct sync_commands *s)
{
    const struct vxc_slice none = {0};

    switch (o->tag) {
    case VXC_SYNC_MAP_CREATED:
        add_command(s, VXC_OP_MAP_CREATE, o->map_created.map_name, none, none);
        break;
    case VXC_SYNC_MAP_UPDATED:
        if (o->map_updated.value.present) {
            add_command(s, VXC_OP_MAP_PUT, o->map_updated.map_name, o->map_updated.key,
                        o->map_updated.value.bytes);
        } else {
            add_command(s, VXC_OP_MAP_REMOVE, o->map_updated.map_name, o->map_updated.key, none);
        }
        break;
    case VXC_SYNC_MAP_DELETED:
        add_command(s, VXC_OP_MAP_DESTROY, o->map_deleted.map_name, none, none);
        break;
    case VXC_SYNC_SET_CREATED:
        add_command(s, VXC_OP_SET_CREATE, o->set_created.set_name, none, none);
        break;
    case VXC_SYNC_SET_UPDATED:
        add_command(s, o->set_updated.added ? VXC_OP_SET_ADD : VXC_OP_SET_REMOVE,
                    o->set_updated.set_name, o->set_updated.value, none);
        break;
    case VXC_SYNC_SET_DELETED:
        add_command(s, VXC_OP_SET_DESTROY, o->set_deleted.set_name, none, none);
        break;
    case VXC_SYNC_COUNTER_CREATED:
        add_command(s, VXC_OP_COUNTER_CREATE, o->counter_created.counter_name, none, none);
        break;
    case VXC_SYNC_COUNTER_UPDATED:
        set_counter(s, o->counter_updated.counter_name, o->counter_updated.value);
        break;
    case VXC_SYNC_COUNTER_DELETED:
        add_command(s, VXC_OP_COUNTER_DESTROY, o->counter_deleted.counter_name, none, none);
        break;
    case VXC_SYNC_MULTIMAP_CREATED:
        add_command(s, VXC_OP_MULTIMAP_CREATE, o->multimap_created.multimap_name, none, none);
        break;
    case VXC_SYNC_MULTIMAP_UPDATED:
        add_command(s, o->multimap_updated.added ? VXC_OP_MULTIMAP_PUT : VXC_OP_MULTIMAP_REMOVE,
                    o->multimap_updated.multimap_name, o->multimap_updated.key,
                    o->multimap_updated.value);
        break;
    case VXC_SYNC_MULTIMAP_KEY_CLEARED:
        add_command(s, VXC_OP_MULTIMAP_REMOVE_KEY, o->multimap_key_cleared.multimap_name,
                    o->multimap_key_cleared.key, none);
        break;
    case VXC_SYNC_MULTIMAP_DELETED:
        add_command(s, VXC_OP_MULTIMAP_DESTROY, o->multimap_deleted.multimap_name, none, none);
        break;
    case VXC_SYNC_LOCK_CREATED:
        add_command(s, VXC_OP_LOCK_CREATE, o->lock_created.lock_name, none, none);
        break;
    case VXC_SYNC_LOCK_ACQUIRED:
        add_command(s, VXC_OP_LOCK_CREATE, o->lock_acquired.lock_name, none, none);
        break;
    case VXC_SYNC_LOCK_DELETED:
        add_command(s, VXC_OP_LOCK_DESTROY, o->lock_deleted.lock_name, none, none);
        break;
    default: /* operations on session state are ignored */
        break;
    }
}

int vxc_state_sync_to_command(struct vxc_gateway *g, const struct vxc_msg_state_sync *sync,
                              struct vxc_command *command, const char **text)
{
    struct vxc_list list = sync->operations;
    struct vxc_buffer encoded = {0};
    struct vxc_sync_operation operation;
    uint32_t count = 0;
    int rv;

    vxc_buffer_clear(&g->scratch);
    rv = vxc_buffer_put_u32(&g->scratch, 0);
    while (rv == 0 && vxc_list_next_sync(&list, &operation)) {
        struct sync_commands s = {.count = 0};

        route_operation(&operation, &s);
        for (uint32_t i = 0; rv == 0 && i < s.count; i++) {
            vxc_buffer_clear(&encoded);
            rv = vxc_command_encode(&s.commands[i], &encoded);
            rv = rv != 0 ? rv : vxc_buffer_put_bytes(&g->scratch, vxc_buffer_slice(&encoded));
        }
        count += s.count;
    }
    vxc_buffer_free(&encoded);
    if (rv != 0) {
        *text = rv == VXC_ETOOBIG ? "state sync: a name, key or value is too long" : NULL;
        return rv;
    }
    vxc_store_u32(g->scratch.data, count);
    *command = (struct vxc_command){.op = VXC_OP_STATE_SYNC,
                                    .a = (int64_t)sync->sync_id,
                                    .value = vxc_buffer_slice(&g->scratch)};
    return 0;
}
