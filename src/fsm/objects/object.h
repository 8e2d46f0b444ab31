/* Objects: the headers of maps, sets and multimaps.
 *
 * An object has an id that is never reused and a generation; its elements are rows under id and
 * generation. Clearing increments the generation and destroying drops the header. Both are O(1);
 * the store deletes the old rows later. The header counts elements and bytes, so that sizes and
 * quota need no scan.
 *
 * Headers are cached by (kind, namespace, name): at most VXC_OBJECTS_RESIDENT_MAX, plus the dirty
 * ones until vxc_objects_flush() writes them back.
 *
 * An object pointer is valid until the next lookup.
 */
#ifndef VXC_FSM_OBJECTS_OBJECT_H
#define VXC_FSM_OBJECTS_OBJECT_H

#include "fsm/state.h"
#include "fsm/tenants/usage.h"

/* Headers kept in memory: about 200 bytes each with their names. */
constexpr unsigned VXC_OBJECTS_RESIDENT_MAX = 65536;

/* Error messages. */
#define VXC_TEXT_QUOTA "the state quota is exhausted: delete data first"
#define VXC_TEXT_NAME_COLLISION                                                                    \
    "hash collision with another name that has the same first 440 bytes; use a different name"
#define VXC_TEXT_KEY_COLLISION                                                                     \
    "hash collision with another key that has the same first 440 bytes; use a different key"

/* Stored in the kind byte, from format 7 on. */
enum vxc_object_flags : uint8_t {
    VXC_OBJECT_HAS_TTLS = 0x40,  /* an entry of this generation has had a TTL */
    VXC_OBJECT_TRANSIENT = 0x80, /* destroyed with its last element */
    VXC_OBJECT_FLAGS = VXC_OBJECT_HAS_TTLS | VXC_OBJECT_TRANSIENT,
};

struct vxc_object_header {
    uint64_t generation;
    enum vxc_watch_kind kind; /* MAP, SET or MULTIMAP */
    uint8_t flags;
    uint64_t namespace_id;
    uint64_t count; /* elements */
    uint64_t bytes; /* total size of keys and values */
    uint64_t created_index;
    struct vxc_slice name;
};

struct vxc_object {
    uint64_t id;
    struct vxc_object_header header; /* its name is owned by the object */

    /* private to object.c */
    uint64_t hash;
    struct vxc_object *next_in_bucket;
    struct vxc_object *next_dirty, *previous_dirty;
    struct vxc_object *next_in_ring, *previous_in_ring; /* ring of cached objects, for eviction */
    bool dirty;
    bool used; /* accessed since the eviction hand passed */
};

[[nodiscard]] int vxc_objects_create(struct vxc_fsm *fsm);
void vxc_objects_free(struct vxc_fsm *fsm);
/* Writes changed headers as rows. */
void vxc_objects_flush(struct vxc_fsm *fsm);

enum vxc_database vxc_object_database(enum vxc_watch_kind kind);

/* Sets *object, to NULL if it is missing or marked. Returns 0, or VXC_ECONFLICT if another name has
 * the same first 440 bytes and 128-bit hash. */
[[nodiscard]] int vxc_object_find(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                  uint64_t namespace_id, struct vxc_slice name,
                                  struct vxc_object **object);
/* Searches only the cache, ignoring marks. NULL if not cached. */
const struct vxc_object *vxc_object_find_cached(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                                uint64_t namespace_id, struct vxc_slice name);
/* Returns NULL if the object does not exist. It may be marked. */
struct vxc_object *vxc_object_find_by_id(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                         uint64_t id);
/* Copies the current header without invalidating pointers. False if the object does not exist. */
bool vxc_object_peek(struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t id,
                     struct vxc_object_header *header);
/* Returns the header with expired entries subtracted from count and bytes. */
struct vxc_object_header vxc_object_visible_header(struct vxc_fsm *fsm, uint64_t id,
                                                   const struct vxc_object_header *header);
/* Creates the object that a write names. It must not exist. */
struct vxc_object *vxc_object_create(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                     const struct vxc_command *command);

static inline bool vxc_object_may_have_ttls(const struct vxc_fsm *fsm, uint64_t id,
                                            const struct vxc_object_header *header)
{
    return header->kind == VXC_WATCH_MAP &&
           ((header->flags & VXC_OBJECT_HAS_TTLS) != 0 || id < fsm->first_flagged_id);
}

/* Quota bytes of an empty object with this name. */
static inline uint64_t vxc_object_cost(struct vxc_slice name)
{
    return name.size;
}

/* Quota bytes of a counter with this name. */
static inline uint64_t vxc_counter_cost(struct vxc_slice name)
{
    return name.size + sizeof(int64_t);
}

/* Namespace usage of the object's elements. */
static inline int64_t vxc_object_elements_cost(const struct vxc_object_header *header)
{
    return (int64_t)(header->bytes + header->count * VXC_USAGE_ITEM_BYTES);
}
/* Checks the namespace limit for a write that adds `growth` to `object` (NULL if the write creates
 * it). If false, *result is the error. */
static inline bool vxc_object_check_namespace_limit(struct vxc_fsm *fsm,
                                                    const struct vxc_command *command,
                                                    const struct vxc_object *object, int64_t growth,
                                                    struct vxc_result *result)
{
    if (fsm->limited_namespaces == 0) {
        return true;
    }
    const int64_t bytes = growth + (object == NULL ? vxc_usage_cost(command->name.size) : 0);

    return vxc_usage_check_growth(fsm,
                                  vxc_command_puts_ha_entry(command)
                                      ? vxc_session_growth(command->namespace_id, bytes)
                                      : vxc_data_growth(command->namespace_id, bytes),
                                  result);
}

/* Call after every element change. Adjusts count, bytes, quota and usage, and marks the header
 * dirty. */
void vxc_object_adjust_totals(struct vxc_fsm *fsm, struct vxc_object *object, int64_t count,
                              int64_t bytes);
/* Call after removing elements. Destroys an empty transient object without an event, invalidating
 * the pointer. Accepts NULL. */
void vxc_object_drop_empty_transient(struct vxc_fsm *fsm, struct vxc_object *object);
/* Removes the object and its elements, invalidating the pointer. */
void vxc_object_destroy(struct vxc_fsm *fsm, struct vxc_object *object);

/* True when `growth` more bytes fit the replicated quota. From format 2 on, a default quota counts
 * as the maximum, so that in practice the primary's --state-quota is the limit. */
static inline bool vxc_quota_has_space(const struct vxc_fsm *fsm, uint64_t growth)
{
    const uint64_t quota =
        fsm->format >= VXC_FORMAT_DELTAS && fsm->quota_bytes == VXC_QUOTA_BYTES_DEFAULT
            ? VXC_QUOTA_BYTES_MAX
            : fsm->quota_bytes;

    return growth <= quota && fsm->quota_bytes_used <= quota - growth;
}
/* Adds `bytes`, which may be negative, to the used quota. */
void vxc_quota_adjust(struct vxc_fsm *fsm, int64_t bytes);

/* Begins the row key of an element: id and generation. */
static inline void vxc_object_row_key(const struct vxc_object *object, struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, object->id);
    vxc_row_key_append_u64(key, object->header.generation);
}

/* The name borrows from `body`. Returns 0 or VXC_ECORRUPT. */
[[nodiscard]] int vxc_object_header_decode(struct vxc_slice body, struct vxc_object_header *header);

/* ---- shared by maps, sets and multimaps ---- */

/* Operations on an object as a whole. */
void vxc_object_apply_create(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                             const struct vxc_command *command, struct vxc_result *result);
void vxc_object_apply_clear(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                            const struct vxc_command *command, struct vxc_result *result);
void vxc_object_apply_destroy(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                              const struct vxc_command *command, struct vxc_result *result);
void vxc_object_query_size(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                           const struct vxc_command *query, struct vxc_result *result);
/* Reads the header for a row of `names`, with the sizes that clients see. False if malformed. */
bool vxc_object_read_visible_header(struct vxc_fsm *fsm, struct vxc_slice key,
                                    struct vxc_slice body, struct vxc_object_header *header);
/* Lists pairs (name, count u64 | bytes u64), sorted by name. */
void vxc_object_query_list(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                           const struct vxc_command *query, struct vxc_result *result);

/* Sends an event to the object's watches, if any. */
void vxc_object_notify(struct vxc_fsm *fsm, enum vxc_event_type type, enum vxc_watch_kind kind,
                       const struct vxc_command *command, struct vxc_slice key,
                       struct vxc_slice value);

#endif
