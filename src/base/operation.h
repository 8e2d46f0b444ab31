/* The properties of an operation, which operation.def lists. Every layer from the client to the
 * state machine looks them up here, and none keeps its own list of operations. */
#ifndef VXC_BASE_OPERATION_H
#define VXC_BASE_OPERATION_H

#include "base/permission.h"

#include <stddef.h>
#include <stdint.h>

enum vxc_op : uint16_t {
#define X(NAME, number, ...) VXC_OP_##NAME = (number),
#include "base/operation.def"
#undef X
};

enum vxc_op_object {
    VXC_OBJECT_GATEWAY, /* no object in the state machine */
    /* Objects with a name. The numbers are stored and sent, as enum vxc_watch_kind. */
    VXC_OBJECT_MAP = 1,
    VXC_OBJECT_SET = 2,
    VXC_OBJECT_MULTIMAP = 3,
    VXC_OBJECT_COUNTER = 4,
    VXC_OBJECT_LOCK = 5,
    VXC_OBJECT_TRANSACTION,
    VXC_OBJECT_SYNC,
    VXC_OBJECT_SESSION,
    VXC_OBJECT_NODE,
    VXC_OBJECT_REGISTRATION,
    VXC_OBJECT_WATCH,
    VXC_OBJECT_NAMESPACE,
    VXC_OBJECT_USER,
    VXC_OBJECT_LIMIT,
    VXC_OBJECT_CLUSTER,
    VXC_OBJECT_FORMAT,
    VXC_OBJECT_MEMBER,
    VXC_OBJECT_SITE,
    VXC_OBJECT_TOPOLOGY,
    VXC_OBJECTS,
};

enum vxc_op_permission {
    VXC_PERMISSION_NONE = 0,
#define X(NAME, number, text) VXC_PERMISSION_##NAME = VXC_LEVEL_BIT(number),
    VXC_LEVEL_MAP(X)
#undef X
};

/* An operation has one effect. Each is a bit, so that one AND tests for a group. */
enum vxc_op_effect {
    VXC_EFFECT_GET = 1 << 0,  /* reads one item */
    VXC_EFFECT_SIZE = 1 << 1, /* reads the object's header */
    VXC_EFFECT_SCAN = 1 << 2, /* reads any number of rows */
    VXC_EFFECT_CREATE = 1 << 3,
    VXC_EFFECT_CLEAR = 1 << 4,
    VXC_EFFECT_DESTROY = 1 << 5,
    /* Writes of one item. A MAYBE effect is conditional on the item's current value. */
    VXC_EFFECT_PUT = 1 << 6,
    VXC_EFFECT_PUT_IF_ABSENT = 1 << 7,
    VXC_EFFECT_MAYBE_PUT = 1 << 8,
    VXC_EFFECT_REPLACE = 1 << 9,
    VXC_EFFECT_MAYBE_REPLACE = 1 << 10,
    VXC_EFFECT_REMOVE = 1 << 11,
    VXC_EFFECT_MAYBE_REMOVE = 1 << 12,
    VXC_EFFECT_TOUCH = 1 << 13,      /* changes only the expiry time of an existing item */
    VXC_EFFECT_REMOVE_KEY = 1 << 14, /* removes all items with one key */
    VXC_EFFECT_OTHER = 1 << 15,      /* a write whose growth only its module can compute */

    VXC_EFFECTS_READ = VXC_EFFECT_GET | VXC_EFFECT_SIZE | VXC_EFFECT_SCAN,
    VXC_EFFECTS_OBJECT = VXC_EFFECT_CREATE | VXC_EFFECT_CLEAR | VXC_EFFECT_DESTROY,
    VXC_EFFECTS_PUT = VXC_EFFECT_PUT | VXC_EFFECT_PUT_IF_ABSENT | VXC_EFFECT_MAYBE_PUT,
    VXC_EFFECTS_REPLACE = VXC_EFFECT_REPLACE | VXC_EFFECT_MAYBE_REPLACE,
    VXC_EFFECTS_STORE = VXC_EFFECTS_PUT | VXC_EFFECTS_REPLACE,
    VXC_EFFECTS_ITEM =
        VXC_EFFECTS_STORE | VXC_EFFECT_REMOVE | VXC_EFFECT_MAYBE_REMOVE | VXC_EFFECT_TOUCH,
    VXC_EFFECTS_DELETE = VXC_EFFECT_CLEAR | VXC_EFFECT_DESTROY | VXC_EFFECT_REMOVE |
                         VXC_EFFECT_MAYBE_REMOVE | VXC_EFFECT_REMOVE_KEY,
};

/* Which disk reserves a write may use: the column SPACE of operation.def. */
enum vxc_write_class {
    /* Uses no reserve. */
    VXC_WRITE_GROWTH,
    /* Adds state that ends with its session, which an application needs in order to start. It may
     * use a bounded part of the state's reserve. */
    VXC_WRITE_SESSION,
    /* Adds a bounded amount, and is needed in order to delete. It may use the state's reserve. */
    VXC_WRITE_HOUSEKEEPING,
    /* Like VXC_WRITE_HOUSEKEEPING, but it needs an LMDB commit, so it is rejected while commits
     * fail. */
    VXC_WRITE_CHECKPOINT,
    /* Removes or releases. It may also use the log's reserve. */
    VXC_WRITE_REMOVAL,
    VXC_WRITE_CLASSES,
};

enum vxc_op_audit_mode {
    VXC_AUDIT_NO,
    VXC_AUDIT_REQUEST, /* the request, whatever its outcome */
    VXC_AUDIT_OBJECT,  /* the object's name, also if the command is in a list */
};

enum vxc_op_allowed_nesting {
    VXC_NEST_NO,
    VXC_NEST_SYNC, /* may be nested in a state_sync request, which is a batch of writes */
    VXC_NEST_ANY,  /* may be nested in a transaction and, if a write, in a state_sync request */
};

enum vxc_op_trait {
    VXC_TRAIT_LOCAL = 1 << 0,  /* a node in any role serves it */
    VXC_TRAIT_BLOCKS = 1 << 1, /* later requests of the connection wait for it */
    VXC_TRAIT_GUEST = 1 << 2,  /* allowed for the vxc tool above the node's connection limit */
    /* Served even above the user's connection limit: a client needs it to find the primary, or an
     * operator to remove a limit on itself. */
    VXC_TRAIT_UNLIMITED = 1 << 3,
    VXC_TRAIT_REPEATABLE = 1 << 4, /* a write that a client may retry like a read */
    /* Changes the cluster's membership. It has no sequence number, and a client does not retry it
     * after VXC_EBUSY. Implies BLOCKS and GUEST. */
    VXC_TRAIT_MEMBERSHIP = 1 << 5,
    VXC_TRAIT_INTERNAL = 1 << 6, /* it changes nothing that belongs to a client */
    VXC_TRAIT_STATEFUL = 1 << 7, /* it needs a session or connection that outlives the request */
};

struct vxc_op_info {
    const char *name;    /* "map put" */
    uint16_t effect;     /* enum vxc_op_effect */
    uint8_t object;      /* enum vxc_op_object */
    uint8_t write_class; /* enum vxc_write_class */
    uint8_t audit;       /* enum vxc_op_audit_mode */
    uint8_t nest;        /* enum vxc_op_allowed_nesting */
    uint8_t format;
    uint8_t traits; /* enum vxc_op_trait */
};

enum { VXC_OP_NUMBERS = 448 }; /* above the highest number in the table */

extern const struct vxc_op_info vxc_op_table[VXC_OP_NUMBERS];

/* All fields are zero for an unknown number. */
static inline const struct vxc_op_info *vxc_op_info(uint16_t op)
{
    return &vxc_op_table[op < VXC_OP_NUMBERS ? op : 0];
}

/* Returns NULL for an operation that the state machine does not have. */
static inline const char *vxc_op_name(uint16_t op)
{
    return vxc_op_info(op)->object != VXC_OBJECT_GATEWAY ? vxc_op_info(op)->name : NULL;
}

/* Whether the operation has any of `effects`. */
static inline bool vxc_op_has_effect(uint16_t op, unsigned effects)
{
    return (vxc_op_info(op)->effect & effects) != 0;
}

static inline bool vxc_op_is_query(uint16_t op)
{
    return vxc_op_has_effect(op, VXC_EFFECTS_READ);
}

/* Whether the command's field `a` is the TTL of a map entry. */
static inline bool vxc_op_has_ttl(uint16_t op)
{
    return vxc_op_info(op)->object == VXC_OBJECT_MAP &&
           vxc_op_has_effect(op, VXC_EFFECTS_STORE | VXC_EFFECT_TOUCH);
}

/* Whether the operation stores the command's value as a map entry. */
static inline bool vxc_op_stores_map_entry(uint16_t op)
{
    return vxc_op_info(op)->object == VXC_OBJECT_MAP && vxc_op_has_effect(op, VXC_EFFECTS_STORE);
}

/* Whether the operation works on maps, sets, multimaps or counters. */
static inline bool vxc_op_is_on_collection_or_counter(uint16_t op)
{
    const enum vxc_op_object object = vxc_op_info(op)->object;

    return object == VXC_OBJECT_MAP || object == VXC_OBJECT_SET || object == VXC_OBJECT_MULTIMAP ||
           object == VXC_OBJECT_COUNTER;
}

#endif
