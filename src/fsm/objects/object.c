#include "fsm/objects/object.h"

#include <xxhash.h>

#include "base/check.h"
#include "base/memory.h"
#include "fsm/expiry/expired_backlog.h"
#include "fsm/memory.h"
#include "fsm/objects/emptied_transient.h"
#include "fsm/objects/marked_names.h"
#include "fsm/objects/skip_cache.h"

enum {
    BUCKET_COUNT = 65536,
    EVICTION_STEPS = 64, /* candidates examined per insertion; limits lookup time */
    HEADER_SIZE_FIXED = VXC_ROW_HEADER_SIZE_MIN + 1 + 4 * 8,
};

struct vxc_object_cache {
    size_t count;
    struct vxc_object *dirty; /* changed since the last flush */
    struct vxc_object *hand;  /* clock eviction hand; NULL when empty */
    struct vxc_object *last;  /* result of the last lookup, which usually repeats */
    struct vxc_object *buckets[BUCKET_COUNT];
};

int vxc_objects_create(struct vxc_fsm *fsm)
{
    fsm->objects = vxc_calloc(1, sizeof *fsm->objects);
    return fsm->objects == NULL ? VXC_ENOMEM : 0;
}

void vxc_objects_free(struct vxc_fsm *fsm)
{
    if (fsm->objects == NULL) {
        return;
    }
    for (size_t i = 0; i < BUCKET_COUNT; i++) {
        struct vxc_object *object = fsm->objects->buckets[i];
        while (object != NULL) {
            struct vxc_object *next = object->next_in_bucket;
            vxc_free(object);
            object = next;
        }
    }
    vxc_free(fsm->objects);
    fsm->objects = NULL;
}

enum vxc_database vxc_object_database(enum vxc_watch_kind kind)
{
    vxc_check(kind == VXC_WATCH_MAP || kind == VXC_WATCH_SET || kind == VXC_WATCH_MULTIMAP);
    return kind == VXC_WATCH_MAP   ? VXC_DB_MAPS
           : kind == VXC_WATCH_SET ? VXC_DB_SETS
                                   : VXC_DB_MULTIMAPS;
}

/* ---- header rows ---- */

int vxc_object_header_decode(struct vxc_slice body, struct vxc_object_header *header)
{
    struct vxc_reader reader = vxc_reader(body);
    struct vxc_object_header read = {.generation = vxc_reader_u64(&reader)};

    (void)vxc_reader_u64(&reader); /* skip the digest field, which only the storage layer uses */
    read.kind = vxc_reader_u8(&reader);
    read.flags = (uint8_t)read.kind & VXC_OBJECT_FLAGS;
    read.kind -= read.flags;
    read.namespace_id = vxc_reader_u64(&reader);
    read.count = vxc_reader_u64(&reader);
    read.bytes = vxc_reader_u64(&reader);
    read.created_index = vxc_reader_u64(&reader);
    read.name = vxc_slice(reader.cursor, vxc_reader_left(&reader));
    if (!vxc_reader_ok(&reader)) {
        return VXC_ECORRUPT;
    }
    *header = read;
    return 0;
}

static void write_header(struct vxc_fsm *fsm, const struct vxc_object *object)
{
    const struct vxc_object_header *header = &object->header;
    uint8_t body[HEADER_SIZE_FIXED];
    struct vxc_row_key key;

    vxc_row_key_begin(&key);
    vxc_row_key_append_u64(&key, object->id);
    vxc_store_u64(body, header->generation);
    vxc_store_u64(body + VXC_ROW_DIGEST_OFFSET, 0);
    body[16] = header->kind | header->flags;
    vxc_store_u64(body + 17, header->namespace_id);
    vxc_store_u64(body + 25, header->count);
    vxc_store_u64(body + 33, header->bytes);
    vxc_store_u64(body + 41, header->created_index);
    vxc_table_put(fsm->table, vxc_object_database(header->kind), vxc_row_key_slice(&key),
                  vxc_slice(body, sizeof body), header->name);
}

static void names_row_key(enum vxc_watch_kind kind, uint64_t namespace_id, struct vxc_slice name,
                          struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, (uint8_t)kind);
    vxc_row_key_append_u64(key, namespace_id);
    vxc_row_key_append_user_key(key, name);
}

void vxc_objects_flush(struct vxc_fsm *fsm)
{
    struct vxc_object *object = fsm->objects->dirty;

    while (object != NULL) {
        struct vxc_object *next = object->next_dirty;
        write_header(fsm, object);
        object->dirty = false;
        object = next;
    }
    fsm->objects->dirty = NULL;
}

/* ---- cache ---- */

static uint64_t hash_of(enum vxc_watch_kind kind, uint64_t namespace_id, struct vxc_slice name)
{
    return XXH3_64bits_withSeed(name.data, name.size, namespace_id * 8 + (uint64_t)kind);
}

static struct vxc_object **bucket_of(struct vxc_object_cache *cache, uint64_t hash)
{
    return &cache->buckets[hash % BUCKET_COUNT];
}

static bool object_matches_name(const struct vxc_object *object, enum vxc_watch_kind kind,
                                uint64_t namespace_id, struct vxc_slice name)
{
    return object->header.kind == kind && object->header.namespace_id == namespace_id &&
           vxc_slice_equal(object->header.name, name);
}

static struct vxc_object *cache_find(struct vxc_object_cache *cache, enum vxc_watch_kind kind,
                                     uint64_t namespace_id, struct vxc_slice name)
{
    struct vxc_object *object = cache->last;

    if (object != NULL && object_matches_name(object, kind, namespace_id, name)) {
        return object;
    }
    object = *bucket_of(cache, hash_of(kind, namespace_id, name));
    while (object != NULL && !object_matches_name(object, kind, namespace_id, name)) {
        object = object->next_in_bucket;
    }
    if (object != NULL) {
        cache->last = object;
    }
    return object;
}

const struct vxc_object *vxc_object_find_cached(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                                uint64_t namespace_id, struct vxc_slice name)
{
    return cache_find(fsm->objects, kind, namespace_id, name);
}

/* Removes an object from the cache and frees it. It must not be dirty. */
static void cache_remove(struct vxc_object_cache *cache, struct vxc_object *object)
{
    struct vxc_object **link = bucket_of(cache, object->hash);

    vxc_check(!object->dirty);
    while (*link != object) {
        link = &(*link)->next_in_bucket;
    }
    *link = object->next_in_bucket;
    if (cache->last == object) {
        cache->last = NULL;
    }
    if (cache->hand == object) {
        cache->hand = object->next_in_ring == object ? NULL : object->next_in_ring;
    }
    object->previous_in_ring->next_in_ring = object->next_in_ring;
    object->next_in_ring->previous_in_ring = object->previous_in_ring;
    cache->count--;
    vxc_free(object);
}

/* Clock eviction: objects used since the hand last passed get a second chance. */
static void evict_if_full(struct vxc_object_cache *cache)
{
    for (int step = 0; step < EVICTION_STEPS && cache->count >= VXC_OBJECTS_RESIDENT_MAX; step++) {
        struct vxc_object *object = cache->hand;
        cache->hand = object->next_in_ring;
        if (object->used) {
            object->used = false;
        } else if (!object->dirty) {
            cache_remove(cache, object);
        }
    }
}

static struct vxc_object *cache_insert(struct vxc_object_cache *cache, uint64_t id,
                                       const struct vxc_object_header *header)
{
    size_t name_size = header->name.size;
    struct vxc_object *object;
    uint8_t *name;

    evict_if_full(cache);
    object = vxc_malloc(sizeof *object + name_size);
    if (object == NULL) {
        vxc_fatal("out of memory for an object header");
    }
    name = (uint8_t *)(object + 1);
    if (name_size != 0) {
        memcpy(name, header->name.data, name_size);
    }
    *object = (struct vxc_object){.id = id, .header = *header};
    object->header.name = vxc_slice(name, name_size);
    object->hash = hash_of(header->kind, header->namespace_id, header->name);
    object->next_in_bucket = *bucket_of(cache, object->hash);
    *bucket_of(cache, object->hash) = object;
    if (cache->hand == NULL) {
        object->next_in_ring = object->previous_in_ring = object;
        cache->hand = object;
    } else { /* insert just behind the hand, to be examined last */
        object->next_in_ring = cache->hand;
        object->previous_in_ring = cache->hand->previous_in_ring;
        object->previous_in_ring->next_in_ring = object;
        cache->hand->previous_in_ring = object;
    }
    cache->count++;
    return object;
}

static void mark_dirty(struct vxc_object_cache *cache, struct vxc_object *object)
{
    if (!object->dirty) {
        object->dirty = true;
        object->previous_dirty = NULL;
        object->next_dirty = cache->dirty;
        if (cache->dirty != NULL) {
            cache->dirty->previous_dirty = object;
        }
        cache->dirty = object;
    }
}

static void unmark_dirty(struct vxc_object_cache *cache, struct vxc_object *object)
{
    if (!object->dirty) {
        return;
    }
    if (object->previous_dirty == NULL) {
        cache->dirty = object->next_dirty;
    } else {
        object->previous_dirty->next_dirty = object->next_dirty;
    }
    if (object->next_dirty != NULL) {
        object->next_dirty->previous_dirty = object->previous_dirty;
    }
    object->dirty = false;
}

/* Reads the header row of `id`. Reports corruption and returns false if it is missing or
 * malformed. */
static bool read_header(struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t id,
                        struct vxc_object_header *header)
{
    enum vxc_database db = vxc_object_database(kind);
    struct vxc_row_key key;
    struct vxc_slice body;

    vxc_row_key_begin(&key);
    vxc_row_key_append_u64(&key, id);
    if (vxc_table_get(fsm->table, db, vxc_row_key_slice(&key), &body) != 0 ||
        vxc_object_header_decode(body, header) != 0 || header->kind != kind) {
        vxc_fsm_report_corruption(fsm, db, "missing or malformed object header");
        return false;
    }
    return true;
}

/* ---- lookup, creation and destruction ---- */

/* Loads an object that is not cached. */
[[nodiscard]] static int find_stored(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                     uint64_t namespace_id, struct vxc_slice name,
                                     struct vxc_object **object)
{
    struct vxc_object_header header;
    struct vxc_row_key key;
    struct vxc_slice body;
    uint64_t id;

    *object = NULL;
    names_row_key(kind, namespace_id, name, &key);
    if (vxc_table_get(fsm->table, VXC_DB_NAMES, vxc_row_key_slice(&key), &body) != 0) {
        return 0;
    }
    if (body.size != 8) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NAMES, "malformed object id");
        return 0;
    }
    id = vxc_load_u64(body.data);
    if (!read_header(fsm, kind, id, &header)) {
        return 0;
    }
    if (!vxc_slice_equal(header.name, name)) {
        return VXC_ECONFLICT;
    }
    *object = cache_insert(fsm->objects, id, &header);
    return 0;
}

/* Like vxc_object_find(), but ignores marks. */
[[nodiscard]] static inline int find_ignoring_marks(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                                    uint64_t namespace_id, struct vxc_slice name,
                                                    struct vxc_object **object)
{
    struct vxc_object *found = cache_find(fsm->objects, kind, namespace_id, name);

    if (found == NULL) {
        return find_stored(fsm, kind, namespace_id, name, object);
    }
    found->used = true;
    *object = found;
    return 0;
}

int vxc_object_find(struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t namespace_id,
                    struct vxc_slice name, struct vxc_object **object)
{
    const int rv = find_ignoring_marks(fsm, kind, namespace_id, name, object);

    if (*object != NULL && vxc_object_is_marked(fsm, namespace_id, name, (*object)->id)) {
        *object = NULL;
    }
    return rv;
}

/* Prefers the cached header, which may be newer than its row. */
static const struct vxc_object_header *latest_header(struct vxc_fsm *fsm,
                                                     const struct vxc_object_header *header)
{
    const struct vxc_object *object =
        vxc_object_find_cached(fsm, header->kind, header->namespace_id, header->name);

    return object != NULL ? &object->header : header;
}

bool vxc_object_peek(struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t id,
                     struct vxc_object_header *header)
{
    struct vxc_object_header stored;
    struct vxc_row_key key;
    struct vxc_slice body;

    vxc_row_key_begin(&key);
    vxc_row_key_append_u64(&key, id);
    if (vxc_table_get(fsm->table, vxc_object_database(kind), vxc_row_key_slice(&key), &body) != 0 ||
        vxc_object_header_decode(body, &stored) != 0) {
        return false;
    }
    *header = *latest_header(fsm, &stored);
    return true;
}

struct vxc_object *vxc_object_find_by_id(struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t id)
{
    struct vxc_object_header header;
    struct vxc_object *object;

    if (!vxc_object_peek(fsm, kind, id, &header) ||
        find_ignoring_marks(fsm, kind, header.namespace_id, header.name, &object) != 0) {
        return NULL;
    }
    return object != NULL && object->id == id ? object : NULL;
}

struct vxc_object_header vxc_object_visible_header(struct vxc_fsm *fsm, uint64_t id,
                                                   const struct vxc_object_header *header)
{
    struct vxc_object_header visible = *header;
    const struct vxc_expired_totals expired = vxc_expired_backlog_totals_of_map(fsm, id, header);

    visible.count -= expired.rows;
    visible.bytes -= expired.bytes;
    return visible;
}

struct vxc_object *vxc_object_create(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                     const struct vxc_command *command)
{
    const uint64_t namespace_id = command->namespace_id;
    const struct vxc_slice name = command->name;
    const bool is_transient =
        (command->flags & VXC_COMMAND_TRANSIENT) != 0 && fsm->format >= VXC_FORMAT_TRANSIENT;
    struct vxc_object_header header = {
        .generation = 1,
        .kind = (uint8_t)kind,
        .flags = is_transient ? VXC_OBJECT_TRANSIENT : 0,
        .namespace_id = namespace_id,
        .created_index = fsm->index,
        .name = name,
    };
    struct vxc_object *object = NULL;
    struct vxc_row_key key;
    uint8_t body[8];

    if (vxc_marks_exist(fsm, VXC_MARK_NAMES) &&
        find_ignoring_marks(fsm, kind, namespace_id, name, &object) == 0 && object != NULL) {
        vxc_object_destroy(fsm, object);
    }
    object = cache_insert(fsm->objects, vxc_fsm_allocate_id(fsm), &header);
    names_row_key(kind, namespace_id, name, &key);
    vxc_skip_cache_on_put(fsm, &key);
    vxc_store_u64(body, object->id);
    vxc_table_put(fsm->table, VXC_DB_NAMES, vxc_row_key_slice(&key), vxc_slice(body, sizeof body),
                  vxc_slice(NULL, 0));
    write_header(fsm, object); /* a name must always have a header row */
    vxc_quota_adjust(fsm, (int64_t)vxc_object_cost(name));
    vxc_usage_adjust(fsm, namespace_id, vxc_usage_cost(name.size));
    fsm->stats.objects++;
    return object;
}

void vxc_quota_adjust(struct vxc_fsm *fsm, int64_t bytes)
{
    vxc_check(bytes >= 0 || fsm->quota_bytes_used >= (uint64_t)-bytes);
    fsm->quota_bytes_used += (uint64_t)bytes;
    fsm->meta_dirty = true;
}

void vxc_object_adjust_totals(struct vxc_fsm *fsm, struct vxc_object *object, int64_t count,
                              int64_t bytes)
{
    vxc_check(count >= 0 || object->header.count >= (uint64_t)-count);
    vxc_check(bytes >= 0 || object->header.bytes >= (uint64_t)-bytes);
    object->header.count += (uint64_t)count;
    object->header.bytes += (uint64_t)bytes;
    vxc_quota_adjust(fsm, bytes);
    vxc_usage_adjust(fsm, object->header.namespace_id, bytes + count * VXC_USAGE_ITEM_BYTES);
    mark_dirty(fsm->objects, object);
}

/* Records that the deadlines of the object's entries become obsolete. */
static void discard_deadlines(struct vxc_fsm *fsm, const struct vxc_object *object)
{
    if (object->header.count > 0 && vxc_object_may_have_ttls(fsm, object->id, &object->header)) {
        vxc_expired_backlog_on_map_cleared(fsm, object->id, object->header.generation);
        vxc_deadlines_mark_obsolete(fsm, object->header.count);
    }
}

static void clear(struct vxc_fsm *fsm, struct vxc_object *object)
{
    struct vxc_object_header *header = &object->header;

    if (header->count == 0 && header->bytes == 0) {
        /* marked multimap values count in `bytes` but not `count` */
        return;
    }
    discard_deadlines(fsm, object);
    vxc_object_adjust_totals(fsm, object, -(int64_t)header->count, -(int64_t)header->bytes);
    header->generation++;
    header->flags &= (uint8_t)~VXC_OBJECT_HAS_TTLS;
}

void vxc_object_drop_empty_transient(struct vxc_fsm *fsm, struct vxc_object *object)
{
    if (object != NULL && object->header.count == 0 &&
        (object->header.flags & VXC_OBJECT_TRANSIENT) != 0) {
        vxc_emptied_transient_record(fsm, object->header.kind, object->header.namespace_id,
                                     object->header.name);
        vxc_object_destroy(fsm, object);
    }
}

void vxc_object_destroy(struct vxc_fsm *fsm, struct vxc_object *object)
{
    const struct vxc_object_header *header = &object->header;
    struct vxc_row_key key;

    discard_deadlines(fsm, object);
    names_row_key(header->kind, header->namespace_id, header->name, &key);
    vxc_table_del(fsm->table, VXC_DB_NAMES, vxc_row_key_slice(&key));
    vxc_row_key_begin(&key);
    vxc_row_key_append_u64(&key, object->id);
    vxc_table_del(fsm->table, vxc_object_database(header->kind), vxc_row_key_slice(&key));
    vxc_quota_adjust(fsm, -(int64_t)(header->bytes + vxc_object_cost(header->name)));
    vxc_usage_adjust(fsm, header->namespace_id,
                     -(vxc_object_elements_cost(header) + vxc_usage_cost(header->name.size)));
    fsm->stats.objects--;
    unmark_dirty(fsm->objects, object);
    cache_remove(fsm->objects, object);
}

/* ---- operations on an object as a whole ---- */

void vxc_object_notify(struct vxc_fsm *fsm, enum vxc_event_type type, enum vxc_watch_kind kind,
                       const struct vxc_command *command, struct vxc_slice key,
                       struct vxc_slice value)
{
    if (vxc_is_watched(fsm, kind, command->namespace_id, command->name)) {
        struct vxc_event event = {
            .type = type,
            .kind = kind,
            .name = command->name,
            .key = key,
            .value = value,
        };
        vxc_watch_notify(fsm, command->namespace_id, &event);
    }
}

/* Finds the command's object. On a hash collision, returns false and fails *result. */
static bool find_or_fail(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                         const struct vxc_command *command, struct vxc_result *result,
                         struct vxc_object **object)
{
    if (vxc_object_find(fsm, kind, command->namespace_id, command->name, object) == 0) {
        return true;
    }
    vxc_result_fail(result, VXC_ECONFLICT, VXC_TEXT_NAME_COLLISION);
    return false;
}

void vxc_object_apply_create(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                             const struct vxc_command *command, struct vxc_result *result)
{
    struct vxc_object *object;

    if (!find_or_fail(fsm, kind, command, result, &object) ||
        (object == NULL && !vxc_object_check_namespace_limit(fsm, command, NULL, 0, result))) {
        return;
    }
    if (object == NULL && !vxc_quota_has_space(fsm, vxc_object_cost(command->name))) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    result->found = object == NULL;
    object = object != NULL ? object : vxc_object_create(fsm, kind, command);
    if ((object->header.flags & VXC_OBJECT_TRANSIENT) != 0) {
        /* an explicit create makes it permanent */
        object->header.flags -= VXC_OBJECT_TRANSIENT;
        mark_dirty(fsm->objects, object);
    }
}

/* Before a clear or destroy: adds expired elements to the statistics, and returns the visible
 * count. */
static uint64_t count_visible_and_record_expired(struct vxc_fsm *fsm,
                                                 const struct vxc_object *object)
{
    const struct vxc_object_header *header = &object->header;
    const uint64_t visible = vxc_object_visible_header(fsm, object->id, header).count;

    fsm->stats.expired_rows_total += header->count - visible;
    return visible;
}

void vxc_object_apply_clear(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                            const struct vxc_command *command, struct vxc_result *result)
{
    struct vxc_object *object;

    if (!find_or_fail(fsm, kind, command, result, &object) || object == NULL) {
        return;
    }
    result->found = true;
    result->number = (int64_t)count_visible_and_record_expired(fsm, object);
    clear(fsm, object);
    vxc_object_drop_empty_transient(fsm, object);
    if (result->number != 0) {
        vxc_object_notify(fsm, VXC_EVENT_CLEAR, kind, command, vxc_slice(NULL, 0),
                          vxc_slice(NULL, 0));
    }
}

void vxc_object_apply_destroy(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                              const struct vxc_command *command, struct vxc_result *result)
{
    struct vxc_object *object;

    if (!find_or_fail(fsm, kind, command, result, &object)) {
        return;
    }
    const bool has_vanished =
        vxc_is_watched(fsm, kind, command->namespace_id, command->name) &&
        vxc_emptied_transient_forget(fsm, kind, command->namespace_id, command->name);

    if (object != NULL) {
        result->found = true;
        result->number = (int64_t)count_visible_and_record_expired(fsm, object);
        vxc_object_destroy(fsm, object);
    }
    if (result->found || has_vanished) {
        vxc_object_notify(fsm, VXC_EVENT_DESTROY, kind, command, vxc_slice(NULL, 0),
                          vxc_slice(NULL, 0));
    }
}

void vxc_object_query_size(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                           const struct vxc_command *query, struct vxc_result *result)
{
    struct vxc_object *object;

    if (find_or_fail(fsm, kind, query, result, &object) && object != NULL) {
        result->found = true;
        result->number = (int64_t)vxc_object_visible_header(fsm, object->id, &object->header).count;
    }
}

int64_t vxc_object_row_usage(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                             struct vxc_slice body)
{
    struct vxc_object_header header;

    (void)namespace_id;
    if (body.size != 8 || !read_header(fsm, key.data[0], vxc_load_u64(body.data), &header)) {
        return -1;
    }
    return vxc_usage_cost(header.name.size) + vxc_object_elements_cost(latest_header(fsm, &header));
}

bool vxc_object_read_visible_header(struct vxc_fsm *fsm, struct vxc_slice key,
                                    struct vxc_slice body, struct vxc_object_header *header)
{
    if (body.size != 8 || !read_header(fsm, key.data[0], vxc_load_u64(body.data), header)) {
        return false;
    }
    *header = vxc_object_visible_header(fsm, vxc_load_u64(body.data), latest_header(fsm, header));
    return true;
}

static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct vxc_object_header header;

    if (!vxc_object_read_visible_header(fsm, key, body, &header)) {
        return false;
    }
    vxc_must(vxc_buffer_put_u64(work, header.count));
    vxc_must(vxc_buffer_put_u64(work, header.bytes));
    *row = (struct vxc_page_row){header.name, vxc_buffer_slice(work), true};
    return true;
}

void vxc_object_query_list(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                           const struct vxc_command *query, struct vxc_result *result)
{
    struct vxc_page_source source = {.db = VXC_DB_NAMES,
                                     .match = query->value,
                                     .corruption_text = "malformed name",
                                     .read = read_row};

    names_row_key(kind, query->namespace_id, vxc_slice(NULL, 0), &source.prefix);
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}
