#include "tools/vxc/top/poll.h"

#include "base/error.h"
#include "base/permission.h"
#include "base/system/clock.h"
#include "client/auth/levels.h"

#include <stdlib.h>

/* ---- history ---- */

static void forget_statuses(struct vxc_top_history *h)
{
    json_decref(h->now);
    json_decref(h->before);
    json_decref(h->window);
    json_decref(h->middle);
    h->now = h->before = h->window = h->middle = NULL;
}

static void free_history(void *data)
{
    struct vxc_top_history *h = data;

    if (h != NULL) {
        forget_statuses(h);
        vxc_buffer_free(&h->connections);
        free(h);
    }
}

/* The window advances in halves, so it covers between half and all of VXC_TOP_WINDOW_MS. */
static void move_window(struct vxc_top_history *h, uint64_t now_ms)
{
    if (h->window == NULL) {
        h->window = json_incref(h->now);
        h->middle = json_incref(h->now);
        h->middle_ms = now_ms;
    } else if (now_ms - h->middle_ms >= VXC_TOP_WINDOW_MS / 2) {
        json_decref(h->window);
        h->window = h->middle;
        h->middle = json_incref(h->now);
        h->middle_ms = now_ms;
    }
}

/* Returns whether the member has a new status. */
static bool record_status(const struct vxc_top_look *look, struct vxc_status_poll_row *m)
{
    if (m->data == NULL) {
        m->data = calloc(1, sizeof(struct vxc_top_history));
    }
    struct vxc_top_history *h = m->data;
    if (h == NULL || m->status == NULL || m->status == h->now) {
        return false;
    }
    if (vxc_status_number(m->status, "uptime_ms") < vxc_status_number(h->now, "uptime_ms") ||
        m->parsed->node_id != vxc_status_number(h->now, "node_id")) {
        forget_statuses(h); /* it has restarted, or a load balancer now leads to another node */
    }
    json_decref(h->before);
    h->before = h->now;
    h->now = json_incref(m->status);
    /* Our own requests are not load. A node counts a response after building the status in it. */
    h->own_before = h->own_now;
    h->own_now = h->own + (m->parsed->is_primary ? look->others : 0);
    h->own = m->responses;
    move_window(h, vxc_clock_now_ms());
    return true;
}

/* ---- membership ---- */

/* If another row has the same node id, removes one of the two, keeping the one that responds. */
static void merge(struct vxc_status_poll *census, size_t at)
{
    const struct vxc_status_poll_row *m = &census->rows[at];

    for (size_t i = 0; m->id != 0 && i < census->count; i++) {
        if (i != at && census->rows[i].id == m->id &&
            !vxc_statuses_are_split(m->parsed, census->rows[i].parsed)) {
            vxc_status_poll_remove(census,
                                   m->status != NULL && census->rows[i].status == NULL ? i : at);
            return;
        }
    }
}

/* The row with the most current member list; NULL if no node responds. */
static const struct vxc_status_poll_row *source_row(const struct vxc_top_look *look)
{
    for (size_t i = 0; i < look->census.count; i++) {
        const struct vxc_status_poll_row *m = &look->census.rows[i];
        if (m->parsed != NULL && m->parsed == look->diagnosis.topology.source) {
            return m;
        }
    }
    return NULL;
}

const struct vxc_status_poll_row *vxc_top_primary(const struct vxc_top_look *look)
{
    const struct vxc_status_poll_row *source = source_row(look);

    return source != NULL && source->parsed->is_primary ? source : NULL;
}

/* A node of another cluster or of an old epoch stays, so that its findings are shown. */
static bool was_removed(const struct vxc_status_poll_row *m, const struct vxc_status *best)
{
    return m->id != 0 && m->parsed != best && vxc_status_member(best, m->id) == NULL &&
           !vxc_statuses_are_split(m->parsed, best) &&
           (m->parsed == NULL || m->parsed->epoch == best->epoch);
}

static struct vxc_status_poll_row *find(struct vxc_status_poll *census, uint64_t id,
                                        const char *address)
{
    for (struct vxc_status_poll_row *m = census->rows; m < census->rows + census->count; m++) {
        if (m->id == id || (m->id == 0 && strcmp(m->address, address) == 0)) {
            return m;
        }
    }
    return NULL;
}

/* Adds or updates a member's row. A member that has moved is polled at its new address, unless it
 * still responds at the old one. A forwarded port is kept if no advertised address is known to be
 * reachable. */
static void meet(struct vxc_top_look *look, uint64_t id, const char *address)
{
    struct vxc_status_poll *census = &look->census;
    struct vxc_status_poll_row *m = find(census, id, address);

    if (m == NULL) {
        m = vxc_status_poll_add(census, id, address);
        if (m != NULL) {
            (void)vxc_status_poll_request(census,
                                          m); /* the row records a failure, here and below */
        }
        return;
    }
    m->id = id;
    if (m->status == NULL && address[0] != '\0' && strcmp(m->address, address) != 0 &&
        (!m->is_indirect || look->diagnosis.is_direct)) {
        vxc_status_poll_disconnect(m);
        (void)snprintf(m->address, sizeof m->address, "%s", address);
        (void)vxc_status_poll_request(census, m);
    }
}

/* Updates the rows from new statuses: node ids, duplicates, and added or removed members. */
static void settle(struct vxc_top_look *look)
{
    struct vxc_status_poll *census = &look->census;
    const json_t *member;
    size_t at;

    for (struct vxc_status_poll_row *m = census->rows; m < census->rows + census->count; m++) {
        if (m->status != NULL) {
            m->id = m->parsed->node_id;
            vxc_status_poll_learn_cluster(census, m);
        }
    }
    for (size_t i = census->count; i > 0; i--) {
        if (i <= census->count) {
            merge(census, i - 1);
        }
    }
    vxc_poll_once_diagnose(census, &look->diagnosis);
    const struct vxc_status_poll_row *row = source_row(look);
    /* stays valid when rows move */
    const struct vxc_status *best = row == NULL ? NULL : row->parsed;
    const json_t *list = row == NULL ? NULL : json_object_get(row->status, "members");
    json_array_foreach(list, at, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        meet(look, vxc_status_number(member, "id"), address == NULL ? "" : address);
    }
    for (size_t i = census->count; best != NULL && i > 0; i--) {
        if (was_removed(&census->rows[i - 1], best)) {
            vxc_status_poll_remove(census, i - 1);
        }
    }
    vxc_status_poll_sort(census);
}

/* ---- polling ---- */

void vxc_top_look_begin(struct vxc_top_look *look, const char *endpoints)
{
    *look = (struct vxc_top_look){.census = {.endpoints = endpoints,
                                             .client_name = "vxc top",
                                             .timeout_ms = VXC_STATUS_POLL_MS,
                                             .is_continuous = true,
                                             .free_data = free_history}};
    vxc_status_poll_add_endpoints(&look->census);
}

static void on_connections(struct vxc_status_poll_row *m, const struct vxc_reply *reply)
{
    struct vxc_top_history *h = m->data;

    vxc_top_clients_keep(&h->connections, reply);
}

/* Whether to request the member's connections. Permission is checked first, because a denial would
 * be audited. Older releases reject the request, and list nothing. */
static bool lists_connections(const struct vxc_status_poll_row *m)
{
    return m->data != NULL && m->client != NULL && m->submitted == 0 &&
           (vxc_client_levels(m->client) & VXC_LEVEL_BIT(VXC_LEVEL_READ)) != 0;
}

void vxc_top_look_ask(struct vxc_top_look *look, enum vxc_top_client_order order)
{
    for (size_t i = 0; i < look->census.count; i++) {
        struct vxc_status_poll_row *m = &look->census.rows[i];

        if (lists_connections(m)) {
            (void)vxc_status_poll_submit(&look->census, m, vxc_top_clients_request(order),
                                         on_connections);
        }
        (void)vxc_status_poll_request(&look->census, m);
    }
}

bool vxc_top_look_turn(struct vxc_top_look *look)
{
    bool has_news = false;

    vxc_status_poll_dispatch(&look->census);
    for (size_t i = 0; i < look->census.count; i++) {
        has_news = record_status(look, &look->census.rows[i]) || has_news;
    }
    if (has_news) {
        settle(look);
    }
    vxc_poll_once_diagnose(&look->census, &look->diagnosis);
    return !vxc_status_poll_is_waiting(&look->census);
}
