/* The rows of an event bus address in state format 2: a header, followed by one row per
 * registration. A change writes a constant number of rows, regardless of the list's size.
 *
 *   'r' namespace(8) address                    next order u64 | count u32 | list size u32 |
 *                                               address
 *   'r' namespace(8) address 1 seq(8) node id   order u64 | session u64 | seq u64 | node id
 *                                               (u32 length + bytes) | data
 *
 * In keys, an address of at most 400 bytes without a zero byte is followed by 0 0. Any other
 * address is cut to the prefix that qualifies, followed by 0 1 and 16 bytes of its SHA-256. So no
 * header key is a prefix of another. A node id of 64 bytes or more is cut to 48 bytes and 16 of its
 * hash.
 *
 * Registrations are listed by `order`, which is assigned when they are first added. The session
 * owns the row of each of its registrations.
 */
#ifndef VXC_FSM_REGISTRY_ADDRESS_H
#define VXC_FSM_REGISTRY_ADDRESS_H

#include "base/limits.h"
#include "fsm/state.h"

/* Limit on the encoded list of one address. It must fit in a reply, and twice in a delta event. */
constexpr unsigned VXC_ADDRESS_LIST_SIZE_MAX = 4u * VXC_MIB;

static_assert(3 * VXC_ADDRESS_LIST_SIZE_MAX + VXC_NAME_SIZE_MAX < VXC_VALUE_SIZE_MAX,
              "a registration event fits a frame");

enum { VXC_ADDRESS_TAG = 'r', VXC_ADDRESS_PREFIX_SIZE = 1 + 8 };

struct vxc_address_registration {
    uint64_t order;
    uint64_t session;
    uint64_t seq;
    struct vxc_slice node_id;
    struct vxc_slice data;
    uint64_t previous_owner; /* format 1: the owning session before this command, or 0 */
};

/* Bytes that a registration adds to an encoded list. */
static inline size_t vxc_registration_encoded_size(struct vxc_slice node_id, struct vxc_slice data)
{
    return 4 + 4 + 8 + node_id.size + data.size;
}

/* ---- keys ---- */

void vxc_address_key(struct vxc_row_key *key, uint64_t namespace_id, struct vxc_slice name);
/* The common key prefix of all addresses that begin with `name`. */
void vxc_address_key_prefix(struct vxc_row_key *key, uint64_t namespace_id, struct vxc_slice name);
/* The header key that a row key starts with; size 0 when it is malformed. */
struct vxc_slice vxc_address_header_key_of_row(struct vxc_slice row_key);
/* Advances *key, a header key, past all rows of its address. */
void vxc_address_key_advance_past_rows(struct vxc_row_key *key);

/* ---- a whole list in memory, of either format ---- */

struct vxc_address {
    struct vxc_row_key key;
    uint64_t namespace_id;
    bool exists;
    bool hash_collision;   /* the row belongs to another long address with the same hash */
    struct vxc_buffer row; /* owned; `name` and `items` point into it */
    struct vxc_slice name;
    struct vxc_address_registration *items; /* owned */
    size_t count;
    size_t capacity;
};

/* The item is borrowed until the next push. */
struct vxc_address_registration *
vxc_address_append_registration(struct vxc_address *address, struct vxc_address_registration item);
void vxc_address_deinit(struct vxc_address *address);
/* Writes the list to `out` as pairs (node id, seq + data). */
struct vxc_slice vxc_address_encode(const struct vxc_address *address, struct vxc_buffer *out);

/* Adds the next row of a scan to `rows`, which is empty before a header. Returns 0 once the address
 * is complete, VXC_ENOTFOUND while rows are missing, VXC_ECORRUPT or VXC_ENOMEM. */
[[nodiscard]] int vxc_address_collect_row(struct vxc_buffer *rows, struct vxc_slice key,
                                          struct vxc_slice body);
/* Points `name` and `items` into the collected `rows`. May return VXC_ECORRUPT. */
[[nodiscard]] int vxc_address_decode(struct vxc_slice rows, struct vxc_address *address);
/* Reads the next address of a scan: its key and name into `address`, which is zeroed or was read
 * before, and the encoded list of its unmarked registrations into `list`. False, with an empty
 * list, at the end or on corruption (vxc_fsm_report_corruption). */
bool vxc_address_read(struct vxc_fsm *fsm, struct vxc_table_scan *scan, struct vxc_address *address,
                      struct vxc_buffer *list);

/* ---- changing an address ---- */

/* A change to the registrations of one address, in fsm->address. One address is edited at a time,
 * and a task may pause meanwhile. All changes between begin and finish become one event. */
struct vxc_address_edit {
    struct vxc_row_key key; /* the header's key; size 0 if no address is being edited */
    struct vxc_buffer name;
    uint64_t next_order;
    uint32_t count;
    uint32_t view_size;
    bool hash_collision; /* the header belongs to another address with the same hash */
    bool changed;        /* readers would see a change */
    bool watched;
    /* encoded lists of the removed and added registrations, for the event */
    struct vxc_buffer removed;
    struct vxc_buffer added;
    struct vxc_buffer head; /* start of the row being written */
    uint64_t version;       /* counts the edits that changed something */
};

struct vxc_address_edit *vxc_address_edit_begin(struct vxc_fsm *fsm, uint64_t namespace_id,
                                                struct vxc_slice name);
/* Begins editing the address of a registration's row, after finishing the edit of any other
 * address. */
struct vxc_address_edit *vxc_address_edit_begin_at_row(struct vxc_fsm *fsm,
                                                       struct vxc_slice row_key);
/* Writes the header and notifies the watchers, if something changed. No-op if no address is being
 * edited. */
void vxc_address_edit_finish(struct vxc_fsm *fsm);
/* True while the rows of this address are partly changed. */
bool vxc_address_is_being_edited(const struct vxc_fsm *fsm, uint64_t namespace_id,
                                 struct vxc_slice name);

/* The namespace usage charged for a registration at the address being edited. */
int64_t vxc_address_registration_cost(const struct vxc_fsm *fsm,
                                      const struct vxc_address_registration *item);
/* The row key of a registration at the address being edited. */
void vxc_address_registration_key(const struct vxc_fsm *fsm, struct vxc_row_key *key,
                                  struct vxc_slice node_id, uint64_t seq);
/* The slices borrow from the table until its next change. False when there is no such row. */
bool vxc_address_get_registration(struct vxc_fsm *fsm, struct vxc_slice row_key,
                                  struct vxc_address_registration *item);
/* Adds a registration, or updates and takes over `old`, just returned by
 * vxc_address_get_registration(). The caller has checked the limits. `item` must not borrow from
 * the table. */
void vxc_address_put_registration(struct vxc_fsm *fsm, struct vxc_slice row_key,
                                  struct vxc_address_registration item,
                                  const struct vxc_address_registration *old);
/* Removes `item`, just returned by vxc_address_get_registration(). */
void vxc_address_remove_registration(struct vxc_fsm *fsm, struct vxc_slice row_key,
                                     const struct vxc_address_registration *item);

#endif
