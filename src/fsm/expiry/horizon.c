/* The expiry horizon normally equals the log entry's stamp. A map entry must not disappear before
 * its event, so if a log entry cannot send all events, the horizon stops at a deadline and the next
 * log entry continues there. The row 'x' of `cluster` stores that deadline's key.
 *
 * In format 6 this delays all maps. From format 7 on it delays only watched ones, and a busy map
 * gets its own horizon, which the common one may overtake. These map horizons share the event
 * budget equally. The row 'y' lists them in service order:
 *
 *   map id u64 | time of its last deadline that the common horizon has passed u64 |
 *   key of the first deadline that the map's horizon has not passed (u32 length + bytes)
 */
#include "fsm/expiry/horizon.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/expiry.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"
#include "fsm/objects/marked_names.h"
#include "fsm/prefetch_step.h"

/* These limits are part of state format 7. */
enum {
    /* Further busy maps share the common horizon, because every log entry rewrites the row that
     * lists the map horizons. */
    MAP_HORIZONS_MAX = 256,
    /* While expiry events lag, a map with more due deadlines than this in one log entry gets its
     * own horizon. */
    BUSY_MAP_DEADLINES = 4,
    /* Scanning this many rows of one map and millisecond costs as much as seeking past the rest. */
    ROWS_BEFORE_SEEK = 16,
};

struct map_horizon {
    uint64_t map;
    uint64_t last_ms;
    struct vxc_row_key next;
};

static size_t map_horizon_count(const struct vxc_buffer *map_horizons)
{
    return map_horizons->size / sizeof(struct map_horizon);
}

static struct map_horizon *map_horizon_at(const struct vxc_buffer *map_horizons, size_t position)
{
    return (struct map_horizon *)(void *)map_horizons->data + position;
}

static struct map_horizon *find_map_horizon(const struct vxc_buffer *map_horizons, uint64_t map)
{
    for (size_t i = 0; i < map_horizon_count(map_horizons); i++) {
        if (map_horizon_at(map_horizons, i)->map == map) {
            return map_horizon_at(map_horizons, i);
        }
    }
    return NULL;
}

/* ---- rows ---- */

static struct vxc_slice common_horizon_row_key(void)
{
    return vxc_slice_of_string("x");
}

static struct vxc_slice map_horizons_row_key(void)
{
    return vxc_slice_of_string("y");
}

static bool load_position(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_row_key *position)
{
    struct vxc_deadline deadline;

    if (key.size > sizeof position->data || !vxc_deadline_decode(key, &deadline)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_CLUSTER, "malformed expiry horizon");
        return false;
    }
    vxc_row_key_set(position, key);
    return true;
}

void vxc_expiry_horizon_load(struct vxc_fsm *fsm)
{
    struct vxc_slice body;

    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, common_horizon_row_key(), &body) == 0 &&
        load_position(fsm, body, &fsm->expiry_horizon)) {
        fsm->next_expiry_ms = vxc_load_be64(fsm->expiry_horizon.data);
    }
    if (vxc_table_get(fsm->table, VXC_DB_CLUSTER, map_horizons_row_key(), &body) != 0) {
        return;
    }
    for (struct vxc_reader reader = vxc_reader(body); vxc_reader_left(&reader) > 0;) {
        struct map_horizon own_horizon = {.map = vxc_reader_u64(&reader)};

        own_horizon.last_ms = vxc_reader_u64(&reader);
        if (!load_position(fsm, vxc_reader_bytes(&reader), &own_horizon.next)) {
            return;
        }
        vxc_must(vxc_buffer_append(&fsm->map_horizons, &own_horizon, sizeof own_horizon));
    }
}

/* An empty body removes the row. */
static void store_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                      bool existed)
{
    if (body.size != 0) {
        vxc_table_put(fsm->table, VXC_DB_CLUSTER, key, body, vxc_slice(NULL, 0));
    } else if (existed) {
        vxc_table_del(fsm->table, VXC_DB_CLUSTER, key);
    }
}

static void store_map_horizons(struct vxc_fsm *fsm, bool existed)
{
    struct vxc_buffer body = {0};

    for (size_t i = 0; i < map_horizon_count(&fsm->map_horizons); i++) {
        const struct map_horizon *own_horizon = map_horizon_at(&fsm->map_horizons, i);

        vxc_must(vxc_buffer_put_u64(&body, own_horizon->map));
        vxc_must(vxc_buffer_put_u64(&body, own_horizon->last_ms));
        vxc_must(vxc_buffer_put_bytes(&body, vxc_row_key_slice(&own_horizon->next)));
    }
    store_row(fsm, map_horizons_row_key(), vxc_buffer_slice(&body), existed);
    vxc_buffer_free(&body);
}

/* ---- maps ---- */

struct map_watch_state {
    uint64_t id;
    bool is_watched;
    uint64_t since_ms; /* entries due by then expired before the map was watched */
    struct vxc_object_header header;
};

/* Loads *map unless it already holds `id`; a map's deadlines are often adjacent. */
static void load_map_watch_state(struct vxc_fsm *fsm, struct map_watch_state *map, uint64_t id)
{
    const struct vxc_object_header *header = &map->header;

    if (map->id != id) {
        map->id = id;
        map->is_watched =
            vxc_object_peek(fsm, VXC_WATCH_MAP, id, &map->header) &&
            vxc_map_watched_since(fsm, header->namespace_id, header->name, &map->since_ms) &&
            !vxc_object_is_marked(fsm, header->namespace_id, header->name, id);
    }
}

static bool expires_only_with_horizon(struct vxc_fsm *fsm, struct map_watch_state *map,
                                      const struct vxc_deadline *deadline)
{
    load_map_watch_state(fsm, map, vxc_load_be64(deadline->row.data));
    return map->is_watched && deadline->due_ms > map->since_ms &&
           map->header.generation == vxc_load_be64(deadline->row.data + VXC_ROW_OBJECT_ID_SIZE);
}

/* Assumes true for a long key, which the row key truncates. */
static bool expiry_sends_event(const struct vxc_fsm *fsm, const struct map_watch_state *map,
                               struct vxc_slice row)
{
    const struct vxc_slice key =
        vxc_slice(row.data + VXC_ROW_ELEMENT_KEY_MIN, row.size - VXC_ROW_ELEMENT_KEY_MIN);

    return fsm->format < VXC_FORMAT_MARKS || key.size > VXC_ROW_KEY_PLAIN_MAX ||
           VXC_PLANTED(unwatched_key_costs_event) ||
           vxc_map_key_watched(fsm, map->header.namespace_id, map->header.name, key);
}

bool vxc_expiry_horizon_of_map(struct vxc_fsm *fsm, uint64_t id, struct vxc_deadline *horizon)
{
    const struct map_horizon *own_horizon = find_map_horizon(&fsm->map_horizons, id);
    const struct vxc_row_key *position =
        own_horizon != NULL ? &own_horizon->next : &fsm->expiry_horizon;
    struct map_watch_state map = {0};

    if (position->size == 0 || !vxc_deadline_decode(vxc_row_key_slice(position), horizon)) {
        return false;
    }
    if (fsm->format < VXC_FORMAT_MARKS || VXC_PLANTED(horizon_delays_all_maps)) {
        return true;
    }
    load_map_watch_state(fsm, &map, id);
    if (map.is_watched && horizon->due_ms <= map.since_ms && !VXC_PLANTED(watch_revives_entries)) {
        *horizon = (struct vxc_deadline){.due_ms = map.since_ms + 1, .kind = horizon->kind};
    }
    return map.is_watched;
}

bool vxc_expiry_horizon_has_passed(struct vxc_fsm *fsm, uint64_t due_ms, struct vxc_slice row)
{
    struct vxc_deadline stop;

    if (due_ms > fsm->stamp_ms || !vxc_expiry_horizon_of_map(fsm, vxc_load_be64(row.data), &stop)) {
        return due_ms <= fsm->stamp_ms;
    }
    return due_ms != stop.due_ms ? due_ms < stop.due_ms : vxc_slice_compare(row, stop.row) < 0;
}

uint64_t vxc_expiry_horizon_next_due_ms(const struct vxc_fsm *fsm)
{
    uint64_t next_ms = fsm->next_expiry_ms;

    for (size_t i = 0; i < map_horizon_count(&fsm->map_horizons); i++) {
        next_ms =
            vxc_min_u64(next_ms, vxc_load_be64(map_horizon_at(&fsm->map_horizons, i)->next.data));
    }
    return next_ms;
}

bool vxc_fsm_expiry_is_behind(const struct vxc_fsm *fsm)
{
    return vxc_expiry_horizon_lags(fsm) || (!fsm->entry.paused && fsm->entry.prefetch.done > 0);
}

bool vxc_fsm_query_sees_overdue_entry(struct vxc_fsm *fsm, const struct vxc_command *query,
                                      uint64_t time_ms)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;
    struct vxc_deadline horizon;
    struct vxc_result unused;

    if (query->op == VXC_OP_MAP_GET || query->op == VXC_OP_MAP_CONTAINS) {
        return vxc_element_find(fsm, VXC_WATCH_MAP, query, &lookup, &unused) && lookup.found &&
               lookup.old.expires_at_ms != 0 && lookup.old.expires_at_ms <= time_ms;
    }
    return (query->op == VXC_OP_MAP_SIZE || query->op == VXC_OP_MAP_SCAN) &&
           vxc_object_find(fsm, VXC_WATCH_MAP, query->namespace_id, query->name, &lookup.object) ==
               0 &&
           lookup.object != NULL &&
           vxc_object_may_have_ttls(fsm, lookup.object->id, &lookup.object->header) &&
           vxc_expiry_horizon_of_map(fsm, lookup.object->id, &horizon) && horizon.due_ms <= time_ms;
}

/* ---- computing the new horizons; changes only struct expiry_scan and fsm->work ---- */

struct expiry_budget {
    uint32_t rows, events;
};

struct expiry_scan {
    struct vxc_fsm *fsm;
    struct vxc_prefetch_step *step; /* prefetch step, or NULL to collect event rows in fsm->work */
    uint64_t stamp_ms;
    struct vxc_row_key horizon;
    uint64_t next_ms; /* time of the first deadline that the common horizon has not passed */
    struct vxc_buffer map_horizons;

    struct vxc_table_scan *scan;
    struct vxc_slice key; /* key of the current deadline */
    struct vxc_deadline deadline;
    struct map_watch_state map;
    struct {
        uint64_t due_ms, map;
        uint32_t rows;
    } skipped; /* the latest consecutive skipped deadlines of one map and millisecond */
};

static void open_scan(struct expiry_scan *p, const struct vxc_row_key *from)
{
    p->scan = vxc_table_scan_open(p->fsm->table, VXC_DB_DEADLINES, vxc_slice(NULL, 0),
                                  vxc_row_key_slice(from), false);
    p->skipped.rows = 0;
}

static bool read_next_deadline(struct expiry_scan *p)
{
    struct vxc_slice body;

    return (p->step == NULL || !p->step->is_stopped) &&
           vxc_table_scan_next(p->scan, &p->key, &body) &&
           vxc_deadline_read(p->fsm, p->key, &p->deadline);
}

/* Advances past the current deadline of a watched map, collecting its event if it has one. */
static void expire_deadline(struct expiry_scan *p, struct expiry_budget *budget)
{
    const bool sends = expiry_sends_event(p->fsm, &p->map, p->deadline.row);

    budget->events -= sends;
    if (p->step != NULL) {
        vxc_prefetch_deadline(p->step, &p->deadline, sends);
    } else if (sends) {
        vxc_must(vxc_buffer_put_bytes(&p->fsm->work, p->deadline.row));
    }
}

/* Advances past the current deadline without an event. After enough of one map and millisecond,
 * seeks past the rest of that generation. */
static void skip_deadline(struct expiry_scan *p)
{
    const uint64_t map = vxc_load_be64(p->deadline.row.data);
    struct vxc_row_key after;

    if (p->step != NULL) {
        vxc_prefetch_deadline(p->step, &p->deadline, false);
    }
    if (p->skipped.due_ms != p->deadline.due_ms || p->skipped.map != map) {
        p->skipped.due_ms = p->deadline.due_ms;
        p->skipped.map = map;
        p->skipped.rows = 0;
    }
    if (++p->skipped.rows == ROWS_BEFORE_SEEK && p->fsm->format >= VXC_FORMAT_MARKS) {
        vxc_row_key_begin(&after);
        vxc_row_key_append_u64(&after, p->deadline.due_ms);
        vxc_row_key_append_u8(&after, VXC_DEADLINE_MAP_ENTRY);
        vxc_row_key_append_u64(&after, map);
        vxc_row_key_append_u64(&after,
                               vxc_load_be64(p->deadline.row.data + VXC_ROW_OBJECT_ID_SIZE) + 1);
        vxc_table_scan_close(p->scan);
        open_scan(p, &after);
    }
}

/* `seen` has the map id of each watched deadline that this scan has expired. */
static bool map_has_many_due_deadlines(const struct vxc_buffer *seen, uint64_t map)
{
    unsigned count = 0;

    for (size_t at = 0; at < seen->size; at += sizeof map) {
        count += vxc_load_u64(seen->data + at) == map;
    }
    return count >= BUSY_MAP_DEADLINES;
}

/* Leaves the current deadline to its map's own horizon, creating one for a busy map. False if the
 * map has none. */
static bool defer_to_map_horizon(struct expiry_scan *p, struct vxc_buffer *seen)
{
    struct map_horizon *own_horizon = find_map_horizon(&p->map_horizons, p->map.id);

    if (own_horizon != NULL) {
        own_horizon->last_ms = p->deadline.due_ms;
        return true;
    }
    if (map_horizon_count(&p->map_horizons) < MAP_HORIZONS_MAX &&
        map_has_many_due_deadlines(seen, p->map.id)) {
        struct map_horizon added = {.map = p->map.id, .last_ms = p->deadline.due_ms};

        vxc_row_key_set(&added.next, p->key);
        vxc_must(vxc_buffer_append(&p->map_horizons, &added, sizeof added));
        return true;
    }
    if (seen->size < VXC_REAP_ROWS_PER_ENTRY * sizeof(uint64_t)) {
        /* limits the cost of map_has_many_due_deadlines() */
        vxc_must(vxc_buffer_put_u64(seen, p->map.id));
    }
    return false;
}

static void advance_common_horizon(struct expiry_scan *p, struct expiry_budget *budget,
                                   bool has_map_horizons)
{
    struct vxc_buffer seen = {0};

    p->next_ms = UINT64_MAX;
    p->horizon.size = 0;
    while (read_next_deadline(p)) {
        if (p->deadline.due_ms > p->stamp_ms || budget->rows-- == 0 || budget->events == 0) {
            p->next_ms = p->deadline.due_ms;
            if (p->deadline.due_ms <= p->stamp_ms) {
                vxc_row_key_set(&p->horizon, p->key);
            }
            break;
        }
        if (expires_only_with_horizon(p->fsm, &p->map, &p->deadline) &&
            !(has_map_horizons && defer_to_map_horizon(p, &seen))) {
            expire_deadline(p, budget);
        } else {
            skip_deadline(p);
        }
    }
    vxc_table_scan_close(p->scan);
    vxc_buffer_free(&seen);
}

/* Returns false once the map's horizon has caught up with the common one and can be dropped. */
static bool advance_map_horizon(struct expiry_scan *p, struct map_horizon *own_horizon,
                                struct expiry_budget *budget)
{
    bool lags = false;

    load_map_watch_state(p->fsm, &p->map, own_horizon->map);
    if (!p->map.is_watched) {
        return false;
    }
    open_scan(p, &own_horizon->next);
    while (
        !lags && read_next_deadline(p) && p->deadline.due_ms <= own_horizon->last_ms &&
        (p->horizon.size == 0 || vxc_slice_compare(p->key, vxc_row_key_slice(&p->horizon)) < 0)) {
        lags = budget->rows == 0 || budget->events == 0;
        budget->rows -= !lags;
        if (lags) {
            vxc_row_key_set(&own_horizon->next, p->key);
        } else if (vxc_load_be64(p->deadline.row.data) == own_horizon->map &&
                   expires_only_with_horizon(p->fsm, &p->map, &p->deadline)) {
            expire_deadline(p, budget);
        } else {
            skip_deadline(p);
        }
    }
    vxc_table_scan_close(p->scan);
    return lags;
}

/* Gives the map horizons equal shares of the budget. Those advanced move to the back. */
static void advance_map_horizons(struct expiry_scan *p, struct expiry_budget left)
{
    const size_t count = map_horizon_count(&p->map_horizons);
    size_t served = 0;

    for (; served < count && left.rows > 0 && left.events > 0; served++) {
        const uint32_t waiting = (uint32_t)(count - served);
        const struct expiry_budget share = {
            (uint32_t)vxc_min_u64(left.rows, left.rows / waiting + ROWS_BEFORE_SEEK),
            (left.events + waiting - 1) / waiting};
        struct expiry_budget rest = share;
        struct map_horizon own_horizon = *map_horizon_at(&p->map_horizons, served);

        if (advance_map_horizon(p, &own_horizon, &rest)) {
            vxc_must(vxc_buffer_append(&p->map_horizons, &own_horizon, sizeof own_horizon));
        }
        left.rows -= share.rows - rest.rows;
        left.events -= share.events - rest.events;
    }
    if (served > 0) {
        p->map_horizons.size -= served * sizeof(struct map_horizon);
        memmove(p->map_horizons.data, map_horizon_at(&p->map_horizons, served),
                p->map_horizons.size);
    }
}

static uint32_t throttled_limit(uint32_t limit, uint8_t entry_flags)
{
    if ((entry_flags & VXC_ENTRY_HOLDS_EXPIRY) != 0) {
        return 0;
    }
    return (entry_flags & VXC_ENTRY_SLOWS_EXPIRY) != 0 ? limit / VXC_EXPIRY_SLOW_DIVISOR : limit;
}

/* Advances the common horizon, then the map horizons, within the log entry's budget. The caller
 * frees p->map_horizons. */
static void compute_new_horizons(struct expiry_scan *p, uint8_t entry_flags)
{
    struct vxc_fsm *fsm = p->fsm;
    const bool has_map_horizons = fsm->format >= VXC_FORMAT_MARKS && vxc_expiry_horizon_lags(fsm) &&
                                  !VXC_PLANTED(busy_map_gets_no_lane);
    struct expiry_budget map_budget = {throttled_limit(VXC_EXPIRY_SCAN_ROWS_PER_ENTRY, entry_flags),
                                       throttled_limit(VXC_REAP_ROWS_PER_ENTRY, entry_flags)};
    struct expiry_budget common = {
        map_budget.rows, fsm->map_horizons.size != 0 ? map_budget.events / 2 : map_budget.events};

    if (fsm->stats.watches == 0) {
        p->scan = vxc_deadlines_scan(fsm, p->stamp_ms + 1);
        advance_common_horizon(p, &common, false);
        return;
    }
    vxc_must(vxc_buffer_append(&p->map_horizons, fsm->map_horizons.data, fsm->map_horizons.size));
    if (fsm->expiry_horizon.size != 0) {
        open_scan(p, &fsm->expiry_horizon);
    } else {
        p->scan = vxc_deadlines_scan(fsm, fsm->next_expiry_ms);
    }
    map_budget.events -= common.events;
    advance_common_horizon(p, &common, has_map_horizons);
    map_budget.events += common.events;
    advance_map_horizons(p, map_budget);
}

/* ---- log entries ---- */

static void store_horizons_and_notify(struct vxc_fsm *fsm, const struct expiry_scan *p)
{
    const bool had_stopped = fsm->expiry_horizon.size != 0;
    const bool had_map_horizons = fsm->map_horizons.size != 0;
    struct vxc_slice rows = vxc_buffer_slice(&fsm->work);
    struct vxc_slice row;

    fsm->next_expiry_ms = p->next_ms;
    fsm->expiry_horizon = p->horizon;
    fsm->is_counted_to_horizon = false;
    vxc_buffer_free(&fsm->map_horizons);
    fsm->map_horizons = p->map_horizons;
    while (vxc_list_next(&rows, &row) == 0) {
        vxc_map_entry_notify_expiry(fsm, row);
    }
    store_row(fsm, common_horizon_row_key(), vxc_row_key_slice(&fsm->expiry_horizon), had_stopped);
    store_map_horizons(fsm, had_map_horizons);
}

void vxc_expiry_horizon_create(struct vxc_fsm *fsm)
{
    struct expiry_scan p = {
        .fsm = fsm, .stamp_ms = fsm->stamp_ms, .scan = vxc_deadlines_scan(fsm, 0)};

    vxc_buffer_clear(&fsm->work);
    advance_common_horizon(&p, &(struct expiry_budget){0}, false);
    store_horizons_and_notify(fsm, &p);
}

static bool must_advance_horizon(const struct vxc_fsm *fsm, uint64_t stamp_ms)
{
    return vxc_expiry_horizon_lags(fsm) ||
           (stamp_ms >= fsm->next_expiry_ms && fsm->next_expiry_ms != UINT64_MAX);
}

void vxc_expiry_horizon_advance(struct vxc_fsm *fsm, uint8_t entry_flags)
{
    if (must_advance_horizon(fsm, fsm->stamp_ms)) {
        struct expiry_scan p = {.fsm = fsm, .stamp_ms = fsm->stamp_ms};

        vxc_buffer_clear(&fsm->work);
        compute_new_horizons(&p, entry_flags);
        store_horizons_and_notify(fsm, &p);
    }
}

void vxc_expiry_horizon_prefetch(struct vxc_prefetch_step *step, const struct vxc_entry_head *head)
{
    if (step->fsm->stats.watches != 0 && must_advance_horizon(step->fsm, head->stamp_ms)) {
        struct expiry_scan p = {.fsm = step->fsm, .step = step, .stamp_ms = head->stamp_ms};

        compute_new_horizons(&p, head->flags);
        vxc_buffer_free(&p.map_horizons);
    }
}
