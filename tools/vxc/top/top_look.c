#include "tools/vxc/top/top_look.h"

#include "base/clock.h"
#include "base/endpoint.h"
#include "base/error.h"

#include <stdlib.h>

/* ---- the members and their clients ---- */

static struct vxc_top_member *add_member(struct vxc_top_look *look, uint64_t id,
                                         const char *address)
{
    struct vxc_top_member *m;

    if (look->count == VXC_CENSUS_MAX) {
        return NULL;
    }
    m = calloc(1, sizeof *m);
    if (m == NULL) {
        return NULL;
    }
    look->members[look->count++] = m;
    m->look = look;
    m->id = id;
    (void)snprintf(m->address, sizeof m->address, "%s", address);
    return m;
}

static void forget_statuses(struct vxc_top_member *m)
{
    json_decref(m->now);
    json_decref(m->before);
    json_decref(m->window);
    json_decref(m->middle);
    m->now = m->before = m->window = m->middle = NULL;
}

static void hang_up(struct vxc_top_member *m)
{
    vxc_client_free(m->client); /* ends what is under way: on_status once more */
    m->client = NULL;
    m->asking = m->broken = false;
}

static void remove_member(struct vxc_top_look *look, size_t at)
{
    struct vxc_top_member *m = look->members[at];

    hang_up(m);
    forget_statuses(m);
    free(m);
    look->count--;
    memmove(&look->members[at], &look->members[at + 1],
            (look->count - at) * sizeof look->members[0]);
}

static bool knows_address(const struct vxc_top_look *look, const char *address)
{
    for (size_t i = 0; i < look->count; i++) {
        if (strcmp(look->members[i]->address, address) == 0) {
            return true;
        }
    }
    return false;
}

void vxc_top_look_begin(struct vxc_top_look *look, const char *endpoints)
{
    const char *word;
    size_t size;

    *look = (struct vxc_top_look){.endpoints = endpoints};
    while (vxc_text_list_next(&endpoints, &word, &size)) {
        char address[VXC_MEMBER_ADDRESS_SIZE];
        if (size > 0 && size < sizeof address) {
            memcpy(address, word, size);
            address[size] = '\0';
            if (!knows_address(look, address)) {
                (void)add_member(look, 0, address);
            }
        }
    }
}

void vxc_top_look_end(struct vxc_top_look *look)
{
    while (look->count > 0) {
        remove_member(look, look->count - 1);
    }
}

/* ---- asking ---- */

/* The window moves by halves: what is judged is between half of it and all of it old. */
static void move_window(struct vxc_top_member *m, uint64_t now_ms)
{
    if (m->window == NULL) {
        m->window = json_incref(m->now);
        m->middle = json_incref(m->now);
        m->middle_ms = now_ms;
    } else if (now_ms - m->middle_ms >= VXC_TOP_WINDOW_MS / 2) {
        json_decref(m->window);
        m->window = m->middle;
        m->middle = json_incref(m->now);
        m->middle_ms = now_ms;
    }
}

/* What we ask for ourselves is no load. An answer is counted behind the status that it carries. */
static void count_own(struct vxc_top_member *m)
{
    const char *role = json_string_value(json_object_get(m->now, "role"));

    m->own_before = m->own_now;
    m->own_now = m->own + (role != NULL && strcmp(role, "primary") == 0 ? m->look->others : 0);
    m->own += m->greeted ? 2 : 1;
    m->greeted = false;
}

static void take_status(struct vxc_top_member *m, json_t *status)
{
    if (m->now != NULL &&
        vxc_census_number(status, "uptime_ms") < vxc_census_number(m->now, "uptime_ms")) {
        forget_statuses(m); /* it was restarted, and counts from 0 */
    }
    json_decref(m->before);
    m->before = m->now;
    m->now = status;
    m->answers = true;
    m->why[0] = '\0';
    count_own(m);
    move_window(m, vxc_clock_now_ms());
}

static void fail(struct vxc_top_member *m, const char *why)
{
    m->answers = false;
    if (why[0] != '\0') {
        (void)snprintf(m->why, sizeof m->why, "%s", why);
    }
}

static void on_status(void *data, const struct vxc_reply *reply)
{
    struct vxc_top_member *m = data;
    json_t *status;

    m->asking = false;
    m->is_denied = reply->code == VXC_EDENIED;
    if (reply->code != VXC_OK) {
        fail(m, reply->message);
        m->broken = true;
        return;
    }
    status = json_loadb(reply->value.data, reply->value.size, JSON_ALLOW_NUL, NULL);
    if (json_is_object(status)) {
        take_status(m, status);
    } else {
        json_decref(status);
        fail(m, "its status is not JSON");
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_top_member *m = data;

    if (notice->type == VXC_NOTICE_CONNECTED) {
        m->greeted = true;
    } else if (notice->type == VXC_NOTICE_DISCONNECTED) {
        fail(m, notice->text);
        m->broken = true; /* a new client asks at once; this one would wait longer each time */
    }
}

static int dial(struct vxc_top_member *m)
{
    struct vxc_client_options options = vxc_client_options();
    int rv;

    options.endpoints = m->address;
    options.client_name = "vxc top";
    options.data = m;
    options.on_notice = on_notice;
    rv = vxc_client_create(&options, &m->client);
    if (rv == VXC_OK) {
        vxc_client_stay(m->client);
        vxc_client_heed_refusals(m->client);
        if (!vxc_census_is_endpoint(m->look->endpoints, m->address)) {
            vxc_client_pin(m->client, &m->look->cluster);
        }
    }
    return rv;
}

static void ask(struct vxc_top_member *m, uint64_t now_ms)
{
    struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    int rv;

    if (m->asking && !m->broken) {
        return;
    }
    if (m->broken) {
        char why[VXC_TOP_WHY_SIZE];
        memcpy(why, m->why, sizeof why);
        hang_up(m);
        memcpy(m->why, why, sizeof why); /* what ended is better known than that it did */
    }
    rv = m->client == NULL ? dial(m) : VXC_OK;
    if (rv == VXC_OK) {
        request.timeout_ms = VXC_TOP_PATIENCE_MS;
        m->asking = true;
        m->asked_ms = now_ms;
        rv = vxc_client_submit(m->client, &request, m, on_status);
    }
    if (rv != VXC_OK) {
        m->asking = false;
        fail(m, rv == VXC_EADDRESS ? "its address is not known" : vxc_strerror(rv));
    }
}

void vxc_top_look_ask(struct vxc_top_look *look)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    for (size_t i = 0; i < look->count; i++) {
        ask(look->members[i], now_ms);
    }
}

/* ---- who they are ---- */

/* A node that is known by two addresses is one member: the one that answers stays. */
static void merge(struct vxc_top_look *look, size_t at)
{
    const struct vxc_top_member *m = look->members[at];

    for (size_t i = 0; m->id != 0 && i < look->count; i++) {
        if (i != at && look->members[i]->id == m->id) {
            const bool other_goes = m->answers && !look->members[i]->answers;
            remove_member(look, other_goes ? i : at);
            return;
        }
    }
}

/* Whose list of members counts: the primary's, else that of the node that knows most. */
static json_t *best_list(const struct vxc_top_look *look)
{
    const struct vxc_top_member *best = vxc_top_primary(look);

    for (size_t i = 0; best == NULL && i < look->count; i++) {
        if (look->members[i]->answers) {
            best = look->members[i];
        }
    }
    for (size_t i = 0; vxc_top_primary(look) == NULL && i < look->count; i++) {
        const struct vxc_top_member *m = look->members[i];
        if (m->answers && vxc_census_number(m->now, "commit_index") >
                              vxc_census_number(best->now, "commit_index")) {
            best = m;
        }
    }
    return best == NULL ? NULL : json_object_get(best->now, "members");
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

static struct vxc_top_member *find(struct vxc_top_look *look, uint64_t id, const char *address)
{
    for (size_t i = 0; i < look->count; i++) {
        struct vxc_top_member *m = look->members[i];
        if (m->id == id || (m->id == 0 && strcmp(m->address, address) == 0)) {
            return m;
        }
    }
    return NULL;
}

/* A member that has moved is asked where it is now, unless it still answers at the old place. */
static void meet(struct vxc_top_look *look, uint64_t id, const char *address)
{
    struct vxc_top_member *m = find(look, id, address);

    if (m == NULL) {
        m = add_member(look, id, address);
        if (m != NULL) {
            ask(m, vxc_clock_now_ms());
        }
        return;
    }
    m->id = id;
    if (!m->answers && address[0] != '\0' && strcmp(m->address, address) != 0) {
        hang_up(m);
        (void)snprintf(m->address, sizeof m->address, "%s", address);
        ask(m, vxc_clock_now_ms());
    }
}

static int by_id(const void *a, const void *b)
{
    /* the nameless last */
    const uint64_t x = (*(struct vxc_top_member *const *)a)->id - 1;
    const uint64_t y = (*(struct vxc_top_member *const *)b)->id - 1;

    return (x > y) - (x < y);
}

static void note_cluster(struct vxc_top_look *look, struct vxc_top_member *m)
{
    struct vxc_cluster_pin cluster;

    if (m->client == NULL || !vxc_census_is_endpoint(look->endpoints, m->address)) {
        return;
    }
    vxc_client_cluster_id(m->client, &cluster);
    if (vxc_cluster_id_is_set(cluster.id)) {
        look->cluster = cluster;
    } else {
        m->broken = true; /* it had no cluster id yet: the next connection asks again */
    }
}

/* After answers have come: who they are, and who else is a member now. */
static void settle(struct vxc_top_look *look)
{
    json_t *list;
    const json_t *member;
    size_t at;

    for (size_t i = 0; i < look->count; i++) {
        struct vxc_top_member *m = look->members[i];
        if (m->answers) {
            m->id = vxc_census_number(m->now, "node_id");
            note_cluster(look, m);
        }
    }
    for (size_t i = look->count; i > 0; i--) {
        if (i <= look->count) {
            merge(look, i - 1);
        }
    }
    list = json_incref(best_list(look)); /* its owner may go meanwhile */
    json_array_foreach(list, at, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));
        meet(look, vxc_census_number(member, "id"), address == NULL ? "" : address);
    }
    for (size_t i = look->count; list != NULL && i > 0; i--) {
        const struct vxc_top_member *m = look->members[i - 1];
        if (m->id != 0 && listed(list, m->id) == NULL) {
            remove_member(look, i - 1); /* it was removed from the cluster */
        }
    }
    json_decref(list);
    qsort(look->members, look->count, sizeof look->members[0], by_id);
}

/* A place where nobody listens is not waited for. */
static void give_up(struct vxc_top_member *m, uint64_t now_ms)
{
    const char *why = m->client == NULL ? "" : vxc_client_message(m->client);

    if (!m->asking || m->broken) {
        return;
    }
    if (!vxc_client_reached(m->client) && why[0] != '\0') {
        fail(m, why);
        m->broken = true;
    } else if (now_ms - m->asked_ms >= VXC_TOP_PATIENCE_MS) {
        fail(m, "no answer"); /* it goes on to be asked: a node that hangs may come back */
    }
}

bool vxc_top_look_turn(struct vxc_top_look *look)
{
    const uint64_t now_ms = vxc_clock_now_ms();
    bool news = false, all = true;

    for (size_t i = 0; i < look->count; i++) {
        struct vxc_top_member *m = look->members[i];
        const json_t *before = m->now;
        if (m->client != NULL && !m->broken) {
            (void)vxc_client_dispatch(m->client);
            give_up(m, now_ms);
        }
        news = news || m->now != before;
    }
    if (news) {
        settle(look);
    }
    for (size_t i = 0; i < look->count; i++) {
        const struct vxc_top_member *m = look->members[i];
        all = all && (!m->asking || m->broken);
    }
    return all;
}

nfds_t vxc_top_look_poll(const struct vxc_top_look *look, struct pollfd *fds, int64_t *timeout_ms)
{
    nfds_t count = 0;

    for (size_t i = 0; i < look->count; i++) {
        const struct vxc_top_member *m = look->members[i];
        if (m->client == NULL || m->broken) {
            continue;
        }
        const int64_t own_ms = vxc_client_timeout_ms(m->client);
        *timeout_ms =
            own_ms >= 0 && (*timeout_ms < 0 || own_ms < *timeout_ms) ? own_ms : *timeout_ms;
        fds[count++] = (struct pollfd){.fd = vxc_client_fd(m->client),
                                       .events = vxc_client_poll_events(m->client)};
    }
    return count;
}
