#include "fsm/objects/skip_cache.h"

#include "base/planted.h"
#include "fsm/expiry/expired_backlog.h"
#include "fsm/expiry/expiry.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"
#include "fsm/objects/marked_names.h"
#include "fsm/registry/address.h"

/* A waiting scan claims its slot again every turn. After this many claims by other scans, the slot
 * counts as abandoned. */
enum { ABANDONED_CALLS = 16384 };

enum { NAME_OFFSET = 1 + 8 }; /* offset of the name in a `names` key */

struct vxc_skip_cache {
    uint64_t calls;
    struct vxc_skip_range all[VXC_SKIP_RANGES_MAX];
};

static int compare_keys(const struct vxc_row_key *a, const struct vxc_row_key *b)
{
    return vxc_slice_compare(vxc_row_key_slice(a), vxc_row_key_slice(b));
}

struct vxc_skip_range *vxc_skip_cache_find(struct vxc_skip_cache *skips,
                                           const struct vxc_scan_start *start)
{
    for (size_t i = 0; skips != NULL && i < VXC_SKIP_RANGES_MAX; i++) {
        struct vxc_skip_range *skip = &skips->all[i];

        if (skip->start.after == start->after && compare_keys(&skip->start.key, &start->key) == 0) {
            return skip;
        }
    }
    return NULL;
}

bool vxc_skip_cache_has_range_in_object(const struct vxc_skip_cache *skips,
                                        const struct vxc_row_key *row)
{
    for (size_t i = 0; skips != NULL && i < VXC_SKIP_RANGES_MAX; i++) {
        if (memcmp(skips->all[i].start.key.data, row->data, VXC_ROW_ELEMENT_KEY_MIN) == 0) {
            return true;
        }
    }
    return false;
}

struct vxc_skip_range *vxc_skip_cache_claim_slot(struct vxc_skip_cache **skips,
                                                 const struct vxc_scan_start *start)
{
    struct vxc_skip_range *skip = vxc_skip_cache_find(*skips, start);

    if (*skips == NULL) {
        *skips = vxc_must_calloc(1, sizeof **skips);
    }
    (*skips)->calls++;
    for (size_t i = 0; skip == NULL && i < VXC_SKIP_RANGES_MAX; i++) {
        skip = (*skips)->all[i].reserved_until < (*skips)->calls ? &(*skips)->all[i] : NULL;
    }
    return skip;
}

void vxc_skip_cache_set_slot_reserved(const struct vxc_skip_cache *skips,
                                      struct vxc_skip_range *skip, bool reserved)
{
    skip->reserved_until = reserved ? skips->calls + ABANDONED_CALLS : 0;
}

/* ---- absent rows ---- */

bool vxc_row_is_expired_or_marked(struct vxc_fsm *fsm, enum vxc_database db, struct vxc_slice key,
                                  struct vxc_slice body)
{
    struct vxc_element element;

    switch (db) {
    case VXC_DB_MAPS:
        return vxc_element_decode(key, VXC_ROW_ELEMENT_KEY_MIN, body, &element) == 0 &&
               vxc_element_is_expired(fsm, key, &element);
    case VXC_DB_NAMES:
        return key.size >= NAME_OFFSET && body.size == sizeof(uint64_t) &&
               vxc_object_is_marked(fsm, vxc_load_be64(key.data + 1),
                                    vxc_slice(key.data + NAME_OFFSET, key.size - NAME_OFFSET),
                                    vxc_load_u64(body.data));
    case VXC_DB_COUNTERS:
        return vxc_counter_row_is_marked(fsm, key, body);
    case VXC_DB_MULTIMAPS:
        return vxc_multimap_row_is_marked(fsm, key, body);
    case VXC_DB_LOCKS:
        return vxc_lock_row_is_marked(fsm, body);
    case VXC_DB_REGISTRATIONS:
        return vxc_address_row_is_marked(fsm, key, body);
    default:
        return false;
    }
}

struct vxc_table_scan *vxc_skip_cache_open_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                                struct vxc_slice prefix,
                                                const struct vxc_scan_start *start)
{
    const struct vxc_skip_range *skip = vxc_skip_cache_find(fsm->skip_cache, start);

    return vxc_table_scan_open(fsm->table, db, prefix,
                               vxc_row_key_slice(skip != NULL ? &skip->end : &start->key),
                               skip == NULL && start->after);
}

static bool has_marks(const struct vxc_fsm *fsm)
{
    return HASH_CNT(by_key, fsm->marks->by_key) > fsm->marks->counts[VXC_MARK_DEADLINES];
}

void vxc_skip_cache_end_ranges_at_key(struct vxc_fsm *fsm, const struct vxc_row_key *key)
{
    if (!vxc_fsm_scan_may_need_more_turns(fsm, VXC_OP_MAP_SCAN) && !has_marks(fsm)) {
        vxc_free(fsm->skip_cache);
        fsm->skip_cache = NULL;
        return;
    }
    for (struct vxc_skip_range *skip = fsm->skip_cache->all;
         skip < fsm->skip_cache->all + VXC_SKIP_RANGES_MAX; skip++) {
        if (compare_keys(key, &skip->end) < 0 &&
            compare_keys(key, &skip->start.key) >= (skip->start.after ? 1 : 0) &&
            !VXC_PLANTED(expired_range_hides_put)) {
            skip->end = *key;
        }
    }
}

/* The rows of a query's page. */
struct scan_range {
    enum vxc_database db;
    struct vxc_row_key prefix;
    struct vxc_scan_start start;
};

/* Sets the database and the prefix. False if the query cannot meet expired or marked rows. */
static bool find_query_row_prefix(struct vxc_fsm *fsm, const struct vxc_command *query,
                                  struct scan_range *range)
{
    const uint8_t kind = vxc_op_info(query->op)->object;
    struct vxc_object *map;

    vxc_row_key_begin(&range->prefix);
    switch (query->op) {
    case VXC_OP_MAP_SCAN:
        if (vxc_object_find(fsm, VXC_WATCH_MAP, query->namespace_id, query->name, &map) != 0 ||
            map == NULL) {
            return false;
        }
        range->db = VXC_DB_MAPS;
        vxc_object_row_key(map, &range->prefix);
        return true;
    case VXC_OP_MULTIMAP_GET:
    case VXC_OP_MULTIMAP_SCAN:
        range->db = VXC_DB_MULTIMAPS;
        return vxc_multimap_get_row_prefix(fsm, query, &range->prefix) != 0;
    case VXC_OP_MAP_LIST:
    case VXC_OP_SET_LIST:
    case VXC_OP_MULTIMAP_LIST:
        range->db = VXC_DB_NAMES;
        vxc_row_key_append_u8(&range->prefix, kind);
        break;
    case VXC_OP_COUNTER_LIST:
        range->db = VXC_DB_COUNTERS;
        break;
    case VXC_OP_LOCK_LIST:
        range->db = VXC_DB_LOCKS;
        vxc_row_key_append_u8(&range->prefix, 'l');
        break;
    case VXC_OP_REGISTRATION_LIST:
        range->db = VXC_DB_REGISTRATIONS;
        vxc_row_key_append_u8(&range->prefix, VXC_ADDRESS_TAG);
        break;
    default:
        return false;
    }
    vxc_row_key_append_u64(&range->prefix, query->namespace_id);
    return true;
}

static bool find_query_scan_range(struct vxc_fsm *fsm, const struct vxc_command *query,
                                  struct scan_range *range)
{
    const struct vxc_slice cursor = query->op == VXC_OP_MULTIMAP_GET ? query->expect : query->key;

    if (!find_query_row_prefix(fsm, query, range)) {
        return false;
    }
    if (query->op == VXC_OP_REGISTRATION_LIST) {
        range->start.after = false;
        return vxc_registration_list_scan_start(query, &range->prefix, &range->start.key);
    }
    const bool is_filtered = query->op == VXC_OP_MULTIMAP_SCAN && query->a != VXC_SCAN_KEYS;

    return vxc_page_compute_scan_start(
        &range->prefix, is_filtered ? vxc_slice(NULL, 0) : query->value, cursor, &range->start);
}

/* Skips up to `rows` expired or marked rows; *last is the last one. True if it stopped at the row
 * or work limit, so that more may follow. */
static bool skip_absent_rows(struct vxc_fsm *fsm, const struct scan_range *range, uint32_t rows,
                             struct vxc_row_key *last)
{
    struct vxc_table_scan *scan =
        vxc_skip_cache_open_scan(fsm, range->db, vxc_row_key_slice(&range->prefix), &range->start);
    const uint64_t work_end = vxc_fsm_work_done(fsm) + VXC_WORK_PER_STEP;
    struct vxc_slice key, body;

    while (rows > 0 && vxc_table_scan_next(scan, &key, &body) &&
           vxc_row_is_expired_or_marked(fsm, range->db, key, body)) {
        /* Read at least two rows: the first may repeat the previous call's last. */
        rows = last->size != 0 && vxc_fsm_work_done(fsm) >= work_end ? 0 : rows - 1;
        vxc_row_key_set(last, key);
    }
    vxc_table_scan_close(scan);
    return rows == 0;
}

bool vxc_fsm_scan_may_need_more_turns(const struct vxc_fsm *fsm, uint16_t op)
{
    if (op != VXC_OP_MAP_SCAN) {
        return has_marks(fsm) && vxc_op_has_effect(op, VXC_EFFECT_SCAN);
    }
    return !vxc_expired_backlog_is_counted(fsm) ||
           (vxc_expired_backlog_bytes(fsm) >= VXC_BYTES_PER_STEP &&
            !VXC_PLANTED(large_expired_rows_take_one_turn)) ||
           vxc_fsm_expired_rows(fsm) >=
               VXC_EXPIRY_SKIP_ROWS /
                   (vxc_fsm_has_stalled_recently(fsm) ? VXC_EXPIRY_SLOW_DIVISOR : 1);
}

bool vxc_fsm_scan_needs_more_turns(struct vxc_fsm *fsm, const struct vxc_command *query)
{
    VXC_UNINITIALIZED struct scan_range range;
    struct vxc_row_key last = {0};
    struct vxc_skip_range *skip;
    bool waits;

    if (!find_query_scan_range(fsm, query, &range)) {
        return false;
    }
    skip = vxc_skip_cache_claim_slot(&fsm->skip_cache, &range.start);
    waits = skip_absent_rows(fsm, &range, skip != NULL ? VXC_EXPIRY_SKIP_ROWS : 1, &last);
    if (skip != NULL && waits) { /* the query itself skips the last few rows */
        skip->start = range.start;
        skip->end = last;
    }
    if (skip != NULL) {
        vxc_skip_cache_set_slot_reserved(fsm->skip_cache, skip, waits);
    }
    return waits;
}
