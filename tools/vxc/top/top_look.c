#include "tools/vxc/top/top_look.h"

#include "base/clock.h"
#include "base/error.h"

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
    if (data != NULL) {
        forget_statuses(data);
        free(data);
    }
}

/* The window moves by halves: what is judged is between half of it and all of it old. */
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
static bool record_status(const struct vxc_top_look *look, struct vxc_census_row *m)
{
    const char *role = json_string_value(json_object_get(m->status, "role"));

    if (m->data == NULL) {
        m->data = calloc(1, sizeof(struct vxc_top_history));
    }
    struct vxc_top_history *h = m->data;
    if (h == NULL || m->status == NULL || m->status == h->now) {
        return false;
    }
    if (vxc_census_number(m->status, "uptime_ms") < vxc_census_number(h->now, "uptime_ms")) {
        forget_statuses(h); /* it was restarted, and counts from 0 */
    }
    json_decref(h->before);
    h->before = h->now;
    h->now = json_incref(m->status);
    /* Our own requests are not load. A node counts a response after building the status in it. */
    h->own_before = h->own_now;
    h->own_now = h->own + (role != NULL && strcmp(role, "primary") == 0 ? look->others : 0);
    h->own = m->responses;
    move_window(h, vxc_clock_now_ms());
    return true;
}

/* ---- membership ---- */

/* A node that is known by two addresses is one member: the one that answers stays. */
static void merge(struct vxc_census *census, size_t at)
{
    const struct vxc_census_row *m = &census->rows[at];

    for (size_t i = 0; m->id != 0 && i < census->count; i++) {
        if (i != at && census->rows[i].id == m->id) {
            vxc_census_remove(census, m->status != NULL && census->rows[i].status == NULL ? i : at);
            return;
        }
    }
}

/* Whose list of members counts: the primary's, else that of the node that knows most. */
static json_t *best_list(const struct vxc_top_look *look)
{
    const struct vxc_census_row *primary = vxc_top_primary(look);
    const json_t *best = primary == NULL ? NULL : primary->status;

    for (size_t i = 0; primary == NULL && i < look->census.count; i++) {
        const json_t *status = look->census.rows[i].status;
        if (best == NULL ||
            vxc_census_number(status, "commit_index") > vxc_census_number(best, "commit_index")) {
            best = status;
        }
    }
    return json_object_get(best, "members");
}

static const json_t *listed(const json_t *list, uint64_t id)
{
    const json_t *member;
    size_t at;

    json_array_foreach(list, at, member)
    {
        if (vxc_census_number(member, "id") == id) {
            return member;
        }
    }
    return NULL;
}

static struct vxc_census_row *find(struct vxc_census *census, uint64_t id, const char *address)
{
    for (struct vxc_census_row *m = census->rows; m < census->rows + census->count; m++) {
        if (m->id == id || (m->id == 0 && strcmp(m->address, address) == 0)) {
            return m;
        }
    }
    return NULL;
}

/* A member that has moved is asked where it is now, unless it still answers at the old place. */
static void meet(struct vxc_census *census, uint64_t id, const char *address)
{
    struct vxc_census_row *m = find(census, id, address);

    if (m == NULL) {
        m = vxc_census_add(census, id, address);
        if (m != NULL) {
            (void)vxc_census_request(census, m); /* the row records a failure, here and below */
        }
        return;
    }
    m->id = id;
    if (m->status == NULL && address[0] != '\0' && strcmp(m->address, address) != 0) {
        vxc_census_disconnect(m);
        (void)snprintf(m->address, sizeof m->address, "%s", address);
        (void)vxc_census_request(census, m);
    }
}

/* After answers have come: who they are, and who else is a member now. */
static void settle(struct vxc_top_look *look)
{
    struct vxc_census *census = &look->census;
    json_t *list;
    const json_t *member;
    size_t at;

    for (struct vxc_census_row *m = census->rows; m < census->rows + census->count; m++) {
        if (m->status != NULL) {
            m->id = vxc_census_number(m->status, "node_id");
            vxc_census_learn_cluster(census, m);
        }
    }
    for (size_t i = census->count; i > 0; i--) {
        if (i <= census->count) {
            merge(census, i - 1);
        }
    }
    list = json_incref(best_list(look)); /* its owner may go meanwhile */
    json_array_foreach(list, at, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        meet(census, vxc_census_number(member, "id"), address == NULL ? "" : address);
    }
    for (size_t i = census->count; list != NULL && i > 0; i--) {
        if (census->rows[i - 1].id != 0 && listed(list, census->rows[i - 1].id) == NULL) {
            vxc_census_remove(census, i - 1); /* it was removed from the cluster */
        }
    }
    json_decref(list);
    vxc_census_sort(census);
}

/* ---- polling ---- */

void vxc_top_look_begin(struct vxc_top_look *look, const char *endpoints)
{
    *look = (struct vxc_top_look){.census = {.endpoints = endpoints,
                                             .client_name = "vxc top",
                                             .timeout_ms = VXC_CENSUS_MS,
                                             .is_continuous = true,
                                             .free_data = free_history}};
    vxc_census_add_endpoints(&look->census);
}

void vxc_top_look_ask(struct vxc_top_look *look)
{
    for (size_t i = 0; i < look->census.count; i++) {
        (void)vxc_census_request(&look->census, &look->census.rows[i]);
    }
}

bool vxc_top_look_turn(struct vxc_top_look *look)
{
    bool has_news = false;

    vxc_census_dispatch(&look->census);
    for (size_t i = 0; i < look->census.count; i++) {
        has_news = record_status(look, &look->census.rows[i]) || has_news;
    }
    if (has_news) {
        settle(look);
    }
    return !vxc_census_is_waiting(&look->census);
}
