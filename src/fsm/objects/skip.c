#include "fsm/objects/skip.h"

#include "base/planted.h"
#include "fsm/expired.h"
#include "fsm/expiry.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"

/* A scan that waits asks in every turn. After this many calls for others, its client has left. */
enum { ABANDONED_CALLS = 16384 };

struct vxc_skips {
    uint64_t calls;
    struct vxc_skip all[VXC_SKIPS_MAX];
};

static int compare(const struct vxc_row_key *a, const struct vxc_row_key *b)
{
    return vxc_slice_compare(vxc_row_key_slice(a), vxc_row_key_slice(b));
}

struct vxc_skip *vxc_skips_find(struct vxc_skips *skips, const struct vxc_skip_start *start)
{
    for (size_t i = 0; skips != NULL && i < VXC_SKIPS_MAX; i++) {
        struct vxc_skip *skip = &skips->all[i];

        if (skip->start.after == start->after && compare(&skip->start.key, &start->key) == 0) {
            return skip;
        }
    }
    return NULL;
}

bool vxc_skips_concern(const struct vxc_skips *skips, const struct vxc_row_key *row)
{
    for (size_t i = 0; skips != NULL && i < VXC_SKIPS_MAX; i++) {
        if (memcmp(skips->all[i].start.key.data, row->data, VXC_ROW_ELEMENT_KEY_MIN) == 0) {
            return true;
        }
    }
    return false;
}

struct vxc_skip *vxc_skips_claim(struct vxc_skips **skips, const struct vxc_skip_start *start)
{
    struct vxc_skip *skip = vxc_skips_find(*skips, start);

    if (*skips == NULL) {
        *skips = vxc_must_calloc(1, sizeof **skips);
    }
    (*skips)->calls++;
    for (size_t i = 0; skip == NULL && i < VXC_SKIPS_MAX; i++) {
        skip = (*skips)->all[i].reserved_until < (*skips)->calls ? &(*skips)->all[i] : NULL;
    }
    return skip;
}

void vxc_skips_reserve(const struct vxc_skips *skips, struct vxc_skip *skip, bool reserved)
{
    skip->reserved_until = reserved ? skips->calls + ABANDONED_CALLS : 0;
}

/* ---- expired entries ---- */

struct vxc_table_scan *vxc_skip_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                     const struct vxc_row_key *prefix, struct vxc_slice cursor,
                                     struct vxc_result *result)
{
    struct vxc_skip_start start = {.after = cursor.data != NULL};
    const struct vxc_skip *skip = fsm->skips != NULL && vxc_page_start(prefix, cursor, &start.key)
                                      ? vxc_skips_find(fsm->skips, &start)
                                      : NULL;

    return skip == NULL ? vxc_page_scan(fsm, db, prefix, cursor, result)
                        : vxc_table_scan_open(fsm->table, db, vxc_row_key_slice(prefix),
                                              vxc_row_key_slice(&skip->end), false);
}

void vxc_skips_note_put(struct vxc_fsm *fsm, const struct vxc_row_key *key)
{
    if (!vxc_fsm_scans_may_wait(fsm)) {
        vxc_free(fsm->skips);
        fsm->skips = NULL;
        return;
    }
    for (struct vxc_skip *skip = fsm->skips->all; skip < fsm->skips->all + VXC_SKIPS_MAX; skip++) {
        if (compare(key, &skip->end) < 0 &&
            compare(key, &skip->start.key) >= (skip->start.after ? 1 : 0) &&
            !VXC_PLANTED(expired_range_hides_put)) {
            skip->end = *key;
        }
    }
}

/* Reads up to `rows` entries and closes the scan. True if all that it read have expired; *last is
 * the last expired one. */
static bool pass_expired(const struct vxc_fsm *fsm, struct vxc_table_scan *scan, uint32_t rows,
                         struct vxc_row_key *last)
{
    const uint64_t end_us = vxc_fsm_stalled_us(fsm) + VXC_STALL_US_PER_STEP;
    struct vxc_element element;
    struct vxc_slice key, body;

    while (rows > 0 && vxc_table_scan_next(scan, &key, &body) &&
           vxc_element_decode(key, VXC_ROW_ELEMENT_KEY_MIN, body, &element) == 0 &&
           vxc_element_is_expired(fsm, key, &element)) {
        /* The first one may be the last of the previous call. */
        rows = last->size != 0 && vxc_fsm_stalled_us(fsm) >= end_us ? 0 : rows - 1;
        vxc_row_key_set(last, key);
    }
    vxc_table_scan_close(scan);
    return rows == 0;
}

bool vxc_fsm_scans_may_wait(const struct vxc_fsm *fsm)
{
    return !vxc_expired_is_counted(fsm) ||
           vxc_fsm_expiry_stats(fsm).backlog_rows >=
               VXC_EXPIRY_SKIP_ROWS / (vxc_fsm_is_cold(fsm) ? VXC_EXPIRY_SLOW_DIVISOR : 1);
}

bool vxc_fsm_scan_must_wait(struct vxc_fsm *fsm, const struct vxc_command *query)
{
    struct vxc_skip_start start = {.after = query->key.data != NULL};
    struct vxc_row_key prefix, last = {0};
    struct vxc_result unused;
    struct vxc_object *map;
    struct vxc_skip *skip;
    bool waits;

    if (vxc_object_find(fsm, VXC_WATCH_MAP, query->namespace_id, query->name, &map) != 0 ||
        map == NULL) {
        return false;
    }
    vxc_object_row_key(map, &prefix);
    if (!vxc_page_start(&prefix, query->key, &start.key)) {
        return false;
    }
    skip = vxc_skips_claim(&fsm->skips, &start);
    waits = pass_expired(fsm, vxc_skip_scan(fsm, VXC_DB_MAPS, &prefix, query->key, &unused),
                         skip != NULL ? VXC_EXPIRY_SKIP_ROWS : 1, &last);
    if (skip != NULL && waits) { /* the query itself passes the last few, as its own work */
        skip->start = start;
        skip->end = last;
    }
    if (skip != NULL) {
        vxc_skips_reserve(fsm->skips, skip, waits);
    }
    return waits;
}
