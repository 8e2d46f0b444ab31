/* Tracks usage against the tenant limits (limit.h), for the state machine's modules.
 *
 * The usage of a namespace is the sum of vxc_usage_cost() over its items. It is tracked only while
 * the namespace has a limit: setting one measures the existing rows, and from then on each module
 * calls vxc_usage_check_growth() before it adds anything and vxc_usage_adjust() after every change.
 *
 *   item                     bytes given to vxc_usage_cost()
 *   map, set, multimap       name
 *   entry or set member      key, value
 *   counter                  name, 8
 *   lock, and each waiter    name of the lock
 *   registration             address, node id, data
 *   node entry               node id, info
 *   watch                    name, key
 *
 * These costs decide the results of commands, so changing one needs a new state format.
 */
#ifndef VXC_FSM_TENANTS_USAGE_H
#define VXC_FSM_TENANTS_USAGE_H

#include "fsm/old_formats/deadlines.h"
#include "fsm/state.h"
#include "fsm/tenants/limit.h"

static inline int64_t vxc_usage_cost(uint64_t size)
{
    return (int64_t)size + VXC_USAGE_ITEM_BYTES;
}

/* ---- limit.c ---- */

/* call before vxc_sessions_create() */
[[nodiscard]] int vxc_limits_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_limits_free(struct vxc_fsm *fsm);
void vxc_limits_flush(struct vxc_fsm *fsm); /* writes changed usage back */
void vxc_limit_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result);
void vxc_limit_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                     struct vxc_result *result);
void vxc_limits_drop_namespace(struct vxc_fsm *fsm, uint64_t namespace_id);
void vxc_limits_drop_user(struct vxc_fsm *fsm, struct vxc_slice user);

/* Records that a session of this user was opened or loaded (1), or has ended (-1). */
void vxc_limit_count_session(struct vxc_fsm *fsm, struct vxc_slice user, int change);

/* Whether commands of `size` bytes could take the namespace past its limit. */
bool vxc_usage_may_exceed_limit(struct vxc_fsm *fsm, uint64_t namespace_id, uint64_t size);

/* Whether the growth would fit if the namespace, which has a limit, were empty. */
bool vxc_limit_fits_when_empty(struct vxc_fsm *fsm, struct vxc_usage_growth growth);
/* Call when the state has been migrated to VXC_FORMAT_HEADROOM. */
void vxc_limits_enable_headroom(struct vxc_fsm *fsm);

/* Slow paths of the inline vxc_usage functions below. */
bool vxc_limit_has_space(struct vxc_fsm *fsm, struct vxc_usage_growth growth);
void vxc_limit_adjust_usage(struct vxc_fsm *fsm, uint64_t namespace_id, int64_t bytes);

/* Before format 7: counts a new TTL in the namespace's limit row. Returns the count, or 0 if the
 * namespace has no limit. */
uint64_t vxc_limit_count_ttl_write(struct vxc_fsm *fsm, uint64_t namespace_id);

static inline struct vxc_usage_growth vxc_data_growth(uint64_t namespace_id, int64_t bytes)
{
    return (struct vxc_usage_growth){namespace_id, bytes, VXC_USAGE_DATA};
}

static inline struct vxc_usage_growth vxc_session_growth(uint64_t namespace_id, int64_t bytes)
{
    return (struct vxc_usage_growth){namespace_id, bytes, VXC_USAGE_SESSION};
}

/* A change that does not grow always fits, even above the limit. */
static inline bool vxc_usage_fits(struct vxc_fsm *fsm, struct vxc_usage_growth growth)
{
    return fsm->limited_namespaces == 0 || growth.bytes <= 0 || fsm->usage_admitted ||
           vxc_limit_has_space(fsm, growth);
}

/* Like vxc_usage_fits(), but fails *result if the growth does not fit. The command may then be
 * executed again (shortfall.h). */
static inline bool vxc_usage_check_growth(struct vxc_fsm *fsm, struct vxc_usage_growth growth,
                                          struct vxc_result *result)
{
    if (vxc_usage_fits(fsm, growth)) {
        return true;
    }
    *result = (struct vxc_result){0};
    result->code = vxc_shortfall_refuse(fsm, growth, &result->text);
    return false;
}

static inline void vxc_usage_adjust(struct vxc_fsm *fsm, uint64_t namespace_id, int64_t bytes)
{
    if (fsm->limited_namespaces != 0 && bytes != 0) {
        vxc_limit_adjust_usage(fsm, namespace_id, bytes);
    }
}

/* Call after a map entry gets a TTL. Invalidates object pointers. */
static inline void vxc_usage_on_ttl_added(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    if (fsm->limited_namespaces != 0 && fsm->format < VXC_FORMAT_MARKS) {
        vxc_deadlines_sweep_after_ttl_write(fsm, namespace_id);
    }
}

/* ---- usage.c: measures a namespace in steps, between which the table must not change ---- */

struct vxc_usage_scan {
    uint64_t namespace_id;
    uint64_t bytes; /* usage measured so far */

    /* private; initialize to zero */
    unsigned source;
    struct vxc_row_key last;
};

/* Reads a bounded number of rows. True when scan->bytes is complete. */
bool vxc_usage_scan_step(struct vxc_fsm *fsm, struct vxc_usage_scan *scan);

/* Returns a row's share of the namespace usage, or -1 if it is malformed. */
typedef int64_t vxc_row_usage_cb(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                                 struct vxc_slice body);
vxc_row_usage_cb vxc_object_row_usage; /* a row of `names`, with all elements */
vxc_row_usage_cb vxc_counter_row_usage;
vxc_row_usage_cb vxc_lock_row_usage;    /* includes its waiters */
vxc_row_usage_cb vxc_address_row_usage; /* an address header includes all its registrations */
vxc_row_usage_cb vxc_node_row_usage;
vxc_row_usage_cb vxc_watch_row_usage;

#endif
