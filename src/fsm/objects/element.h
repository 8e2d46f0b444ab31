/* Elements: the rows of map entries and set members, and the keys of multimaps.
 *
 *   row key  id u64 | generation u64 | [tag u8] |
 *            user key (or 440 bytes of it and 16 of its SHA-256)
 *   body     flags u8 | version u64 | [expires_at u64] | [key u32 length + bytes] | value
 *
 * The body has the full key only if the row key is hashed. Every access compares it, so a hash
 * collision is rejected.
 */
#ifndef VXC_FSM_OBJECTS_ELEMENT_H
#define VXC_FSM_OBJECTS_ELEMENT_H

#include "fsm/objects/object.h"

enum {
    VXC_ELEMENT_EXPIRES = 1,  /* the body has expires_at */
    VXC_ELEMENT_LONG_KEY = 2, /* the body has the full key */
};

/* The bytes of a body besides the key and the value. */
constexpr size_t VXC_ELEMENT_HEAD_SIZE_MAX = 1 + 8 + 8 + 4;

struct vxc_element {
    uint64_t version;       /* log index of the last write */
    uint64_t expires_at_ms; /* 0 = never */
    struct vxc_slice key;   /* user key, from the row key or the body */
    struct vxc_slice value;
};

/* The user key starts at `key_offset` in the row key. Slices borrow from key and body.
 * VXC_ECORRUPT. */
[[nodiscard]] int vxc_element_decode(struct vxc_slice row_key, size_t key_offset,
                                     struct vxc_slice body, struct vxc_element *element);

/* Writes the row, using fsm->row_head. Stores the full user key if `key` is hashed. */
void vxc_element_put(struct vxc_fsm *fsm, enum vxc_database db, const struct vxc_row_key *key,
                     const struct vxc_element *element);

/* Whether the element has expired, although its row still exists. */
bool vxc_element_is_expired(struct vxc_fsm *fsm, struct vxc_slice row_key,
                            const struct vxc_element *element);

struct vxc_element_lookup {
    /* NULL if the object does not exist; `key` and `old` are then unset */
    struct vxc_object *object;
    struct vxc_row_key key;
    bool found;
    bool expired;           /* not found, but its row still exists */
    struct vxc_element old; /* when found or expired; borrowed until the table changes */
};

/* Looks up the command's element. On a hash collision, returns false and fails *result. */
bool vxc_element_find(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                      const struct vxc_command *command, struct vxc_element_lookup *lookup,
                      struct vxc_result *result);

/* Warms the CPU cache for a lookup of the command's element. */
void vxc_element_prefetch_memory(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                 const struct vxc_command *command);

/* Reads a page of an object's elements in key order (key = cursor, b = limits). */
void vxc_element_scan(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                      const struct vxc_command *query, enum vxc_scan_mode mode,
                      struct vxc_result *result);

#endif
