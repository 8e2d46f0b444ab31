#include "tools/vxc/top/poll.h"

#include "base/error.h"
#include "base/permission.h"
#include "base/system/clock.h"
#include "client/auth/levels.h"

#include <stdlib.h>

/* ---- history ---- */

static void forget_statuses(struct vxc_top_status_history *h)
{
    json_decref(h->latest);
    json_decref(h->previous);
    json_decref(h->window_start);
    json_decref(h->window_middle);
    h->latest = h->previous = h->window_start = h->window_middle = NULL;
}

static void free_history(void *data)
{
    struct vxc_top_status_history *h = data;

    if (h != NULL) {
        forget_statuses(h);
        vxc_buffer_free(&h->connections);
        free(h);
    }
}

/* The window advances in halves, so it covers between half and all of VXC_TOP_WINDOW_MS. */
static void advance_flush_latency_window(struct vxc_top_status_history *h, uint64_t now_ms)
{
    if (h->window_start == NULL) {
        h->window_start = json_incref(h->latest);
        h->window_middle = json_incref(h->latest);
        h->window_middle_ms = now_ms;
    } else if (now_ms - h->window_middle_ms >= VXC_TOP_WINDOW_MS / 2) {
        json_decref(h->window_start);
        h->window_start = h->window_middle;
        h->window_middle = json_incref(h->latest);
        h->window_middle_ms = now_ms;
    }
}

/* Returns whether the member has a new status. */
static bool record_status(const struct vxc_top_monitor *monitor, struct vxc_status_poll_row *m)
{
    if (m->data == NULL) {
        m->data = calloc(1, sizeof(struct vxc_top_status_history));
    }
    struct vxc_top_status_history *h = m->data;
    if (h == NULL || m->status == NULL || m->status == h->latest) {
        return false;
    }
    if (vxc_status_number(m->status, "uptime_ms") < vxc_status_number(h->latest, "uptime_ms") ||
        m->parsed->node_id != vxc_status_number(h->latest, "node_id")) {
        forget_statuses(h); /* it has restarted, or a load balancer now leads to another node */
    }
    json_decref(h->previous);
    h->previous = h->latest;
    h->latest = json_incref(m->status);
    /* Count the responses to vxc top's own requests, to subtract them from the rates. A status does
     * not yet count the response that carries it. */
    h->own_at_previous = h->own_at_latest;
    h->own_at_latest = h->own_responses + (m->parsed->is_primary ? monitor->list_responses : 0);
    h->own_responses = m->responses;
    advance_flush_latency_window(h, vxc_clock_now_ms());
    return true;
}

/* ---- membership ---- */

/* If another row has the same node id, removes one of the two, keeping the one that responds. */
static void remove_duplicate(struct vxc_status_poll *status_poll, size_t at)
{
    const struct vxc_status_poll_row *m = &status_poll->rows[at];

    for (size_t i = 0; m->id != 0 && i < status_poll->count; i++) {
        if (i != at && status_poll->rows[i].id == m->id &&
            !vxc_statuses_show_split_brain(m->parsed, status_poll->rows[i].parsed)) {
            vxc_status_poll_remove(
                status_poll, m->status != NULL && status_poll->rows[i].status == NULL ? i : at);
            return;
        }
    }
}

/* NULL if no node responds. */
static const struct vxc_status_poll_row *
row_with_newest_member_list(const struct vxc_top_monitor *monitor)
{
    for (size_t i = 0; i < monitor->status_poll.count; i++) {
        const struct vxc_status_poll_row *m = &monitor->status_poll.rows[i];
        if (m->parsed != NULL && m->parsed == monitor->diagnosis.topology.source) {
            return m;
        }
    }
    return NULL;
}

const struct vxc_status_poll_row *vxc_top_primary(const struct vxc_top_monitor *monitor)
{
    const struct vxc_status_poll_row *source = row_with_newest_member_list(monitor);

    return source != NULL && source->parsed->is_primary ? source : NULL;
}

/* A node of another cluster or of an old epoch does not count as removed, so that its findings are
 * shown. */
static bool was_removed_from_cluster(const struct vxc_status_poll_row *m,
                                     const struct vxc_status *best)
{
    return m->id != 0 && m->parsed != best && vxc_status_member(best, m->id) == NULL &&
           !vxc_statuses_show_split_brain(m->parsed, best) &&
           (m->parsed == NULL || m->parsed->epoch == best->epoch);
}

static struct vxc_status_poll_row *find_row(struct vxc_status_poll *status_poll, uint64_t id,
                                            const char *address)
{
    for (struct vxc_status_poll_row *m = status_poll->rows;
         m < status_poll->rows + status_poll->count; m++) {
        if (m->id == id || (m->id == 0 && strcmp(m->address, address) == 0)) {
            return m;
        }
    }
    return NULL;
}

/* Adds or updates a member's row. A member that has moved is polled at its new address, unless it
 * still responds at the old one. A member reached through a forwarded port keeps that address if no
 * advertised address is known to be reachable. */
static void track_member(struct vxc_top_monitor *monitor, uint64_t id, const char *address)
{
    struct vxc_status_poll *status_poll = &monitor->status_poll;
    struct vxc_status_poll_row *m = find_row(status_poll, id, address);

    if (m == NULL) {
        m = vxc_status_poll_add(status_poll, id, address);
        if (m != NULL) {
            (void)vxc_status_poll_request(status_poll, m); /* errors are recorded in the row */
        }
        return;
    }
    m->id = id;
    if (m->status == NULL && address[0] != '\0' && strcmp(m->address, address) != 0 &&
        (!m->is_indirect || monitor->diagnosis.is_direct)) {
        vxc_status_poll_disconnect(m);
        (void)snprintf(m->address, sizeof m->address, "%s", address);
        (void)vxc_status_poll_request(status_poll, m);
    }
}

/* Updates the rows from new statuses: node ids, duplicates, and added or removed members. */
static void update_membership(struct vxc_top_monitor *monitor)
{
    struct vxc_status_poll *status_poll = &monitor->status_poll;
    const json_t *member;
    size_t at;

    for (struct vxc_status_poll_row *m = status_poll->rows;
         m < status_poll->rows + status_poll->count; m++) {
        if (m->status != NULL) {
            m->id = m->parsed->node_id;
            vxc_status_poll_learn_cluster_id(status_poll, m);
        }
    }
    for (size_t i = status_poll->count; i > 0; i--) {
        if (i <= status_poll->count) {
            remove_duplicate(status_poll, i - 1);
        }
    }
    vxc_poll_once_diagnose(status_poll, &monitor->diagnosis);
    const struct vxc_status_poll_row *row = row_with_newest_member_list(monitor);
    /* stays valid when rows move */
    const struct vxc_status *best = row == NULL ? NULL : row->parsed;
    const json_t *list = row == NULL ? NULL : json_object_get(row->status, "members");
    json_array_foreach(list, at, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        track_member(monitor, vxc_status_number(member, "id"), address == NULL ? "" : address);
    }
    for (size_t i = status_poll->count; best != NULL && i > 0; i--) {
        if (was_removed_from_cluster(&status_poll->rows[i - 1], best)) {
            vxc_status_poll_remove(status_poll, i - 1);
        }
    }
    vxc_status_poll_sort(status_poll);
}

/* ---- polling ---- */

void vxc_top_monitor_init(struct vxc_top_monitor *monitor, const char *endpoints)
{
    *monitor = (struct vxc_top_monitor){.status_poll = {.endpoints = endpoints,
                                                        .client_name = "vxc top",
                                                        .timeout_ms = VXC_STATUS_POLL_MS,
                                                        .is_continuous = true,
                                                        .free_data = free_history}};
    vxc_status_poll_add_endpoints(&monitor->status_poll);
}

static void on_connections(struct vxc_status_poll_row *m, const struct vxc_reply *reply)
{
    struct vxc_top_status_history *h = m->data;

    vxc_top_clients_store(&h->connections, reply);
}

/* Whether to request the member's connections. Permission is checked first, because a denial would
 * be audited. */
static bool may_list_connections(const struct vxc_status_poll_row *m)
{
    return m->data != NULL && m->client != NULL && m->submitted == 0 &&
           (vxc_client_levels(m->client) & VXC_LEVEL_BIT(VXC_LEVEL_READ)) != 0;
}

void vxc_top_monitor_refresh(struct vxc_top_monitor *monitor, enum vxc_top_client_order order)
{
    for (size_t i = 0; i < monitor->status_poll.count; i++) {
        struct vxc_status_poll_row *m = &monitor->status_poll.rows[i];

        if (may_list_connections(m)) {
            (void)vxc_status_poll_submit(&monitor->status_poll, m, vxc_top_clients_request(order),
                                         on_connections);
        }
        (void)vxc_status_poll_request(&monitor->status_poll, m);
    }
}

bool vxc_top_monitor_dispatch(struct vxc_top_monitor *monitor)
{
    bool has_new_status = false;

    vxc_status_poll_dispatch(&monitor->status_poll);
    for (size_t i = 0; i < monitor->status_poll.count; i++) {
        has_new_status = record_status(monitor, &monitor->status_poll.rows[i]) || has_new_status;
    }
    if (has_new_status) {
        update_membership(monitor);
    }
    vxc_poll_once_diagnose(&monitor->status_poll, &monitor->diagnosis);
    return !vxc_status_poll_is_waiting(&monitor->status_poll);
}
