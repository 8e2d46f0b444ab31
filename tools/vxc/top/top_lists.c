#include "tools/vxc/top/top_lists.h"

#include "base/error.h"
#include "client/payload.h"

#include <stdio.h>
#include <stdlib.h>

enum { PATIENCE_MS = 2000, PAGE_ROWS = 1000, NAMES_MAX = 256 };

enum step {
    STEP_NONE,
    STEP_FIND,       /* the only namespace, which entering would create */
    STEP_SESSIONS,   /* of all namespaces; they say whether anybody waits for a lock */
    STEP_NAMESPACES, /* their names */
    STEP_LOCKS,      /* of places[place] */
};

/* A namespace whose locks are listed. They are listed in the one that a client says hello with, so
 * each has a client of its own. */
struct place {
    struct vxc_top_name name;
    struct vxc_client *client;
    bool waits; /* somebody did there at the last look */
};

struct vxc_top_lists {
    char *endpoints;
    const char *only; /* the one namespace to show, which is places[0] once found; NULL = all */
    bool is_found;
    bool is_upgraded;
    struct vxc_client *client; /* asks for sessions and namespaces */
    uint64_t answers;

    enum step step;
    enum vxc_top_order order;
    bool anybody_waits;
    struct vxc_top_name names[NAMES_MAX];
    size_t names_count, names_from; /* where the next look goes on, when there are many */
    struct place places[VXC_TOP_PLACES_MAX];
    size_t places_count, place;
    size_t read; /* rows of this step */
    bool replied;
    int code;
    char why[160];
    struct vxc_top_page next, shown;
};

/* ---- names ---- */

static void take_name(struct vxc_top_name *name, struct vxc_bytes bytes)
{
    name->cut = bytes.size > sizeof name->data;
    name->size = name->cut ? sizeof name->data : bytes.size;
    if (name->size > 0) {
        memcpy(name->data, bytes.data, name->size);
    }
}

static int compare_names(const struct vxc_top_name *a, const struct vxc_top_name *b)
{
    const size_t size = a->size < b->size ? a->size : b->size;
    const int order = memcmp(a->data, b->data, size);

    return order != 0 ? order : (a->size > b->size) - (a->size < b->size);
}

/* ---- the first ones of a list ---- */

static int falling(uint64_t a, uint64_t b)
{
    return (a < b) - (a > b);
}

static int compare_sessions(const struct vxc_top_session *a, const struct vxc_top_session *b,
                            enum vxc_top_order order)
{
    int rv = 0;

    if (order == VXC_TOP_BY_NAME) {
        rv = compare_names(&a->name, &b->name);
    } else if (order == VXC_TOP_BY_IDLE) {
        rv = falling(a->idle_ms, b->idle_ms);
    } else {
        rv = falling(a->locks_waiting, b->locks_waiting);
        rv = rv != 0 ? rv : falling(a->locks_held, b->locks_held);
    }
    return rv != 0 ? rv : (a->id > b->id) - (a->id < b->id);
}

static void keep_session(struct vxc_top_page *page, const struct vxc_top_session *s,
                         enum vxc_top_order order)
{
    size_t at = page->sessions_count;

    page->is_part = page->is_part || at == VXC_TOP_ROWS_MAX;
    while (at > 0 && compare_sessions(s, &page->sessions[at - 1], order) < 0) {
        at--;
    }
    if (at == VXC_TOP_ROWS_MAX) {
        return;
    }
    page->sessions_count += page->sessions_count < VXC_TOP_ROWS_MAX;
    memmove(&page->sessions[at + 1], &page->sessions[at],
            (page->sessions_count - at - 1) * sizeof page->sessions[0]);
    page->sessions[at] = *s;
}

static void keep_lock(struct vxc_top_page *page, const struct vxc_top_lock *l)
{
    size_t at = page->locks_count;

    page->is_part = page->is_part || at == VXC_TOP_ROWS_MAX;
    while (at > 0 && l->waiting > page->locks[at - 1].waiting) {
        at--;
    }
    if (at == VXC_TOP_ROWS_MAX) {
        return;
    }
    page->locks_count += page->locks_count < VXC_TOP_ROWS_MAX;
    memmove(&page->locks[at + 1], &page->locks[at],
            (page->locks_count - at - 1) * sizeof page->locks[0]);
    page->locks[at] = *l;
}

/* ---- rows ---- */

static bool is_only(const struct vxc_top_lists *l, struct vxc_bytes name)
{
    return vxc_slice_equal(vxc_slice_of(name), vxc_slice_of_string(l->only));
}

static void take_session(struct vxc_top_lists *l, struct vxc_bytes record)
{
    struct vxc_session_record r;
    struct vxc_top_session s;

    if (vxc_session_record_read(record, &r) != VXC_OK) {
        return; /* of a release that says more than this one knows */
    }
    if (l->only != NULL && l->is_upgraded && !is_only(l, r.namespace_name)) {
        return;
    }
    s = (struct vxc_top_session){.id = r.session,
                                 .idle_ms = r.idle_ms,
                                 .locks_held = r.locks_held,
                                 .locks_waiting = r.locks_waiting,
                                 .connected = r.connected};
    take_name(&s.name, r.name.size > 0 ? r.name : r.node_id);
    take_name(&s.address, r.address);
    keep_session(&l->next, &s, l->order);
    l->anybody_waits = l->anybody_waits || s.locks_waiting > 0;
}

static void take_namespace(struct vxc_top_lists *l, struct vxc_bytes name)
{
    if (l->names_count == NAMES_MAX || name.size > VXC_TOP_NAME_SIZE) {
        l->next.is_part = true;
    } else {
        take_name(&l->names[l->names_count++], name);
    }
}

static void take_lock(struct vxc_top_lists *l, struct vxc_bytes name, struct vxc_bytes record)
{
    struct place *place = &l->places[l->place];
    struct vxc_lock_record r;
    struct vxc_top_lock lock;

    if (vxc_lock_record_read(record, &r) != VXC_OK || r.waiting == 0) {
        return;
    }
    lock = (struct vxc_top_lock){.session = r.session,
                                 .token = r.token,
                                 .waiting = r.waiting,
                                 .held = r.held,
                                 .place = place->name};
    take_name(&lock.name, name);
    take_name(&lock.owner, r.held ? r.owner : vxc_text(""));
    keep_lock(&l->next, &lock);
    place->waits = true;
}

/* ---- asking ---- */

static void on_page(void *data, const struct vxc_reply *reply);

static void submit(struct vxc_top_lists *l, struct vxc_bytes cursor)
{
    static const int operations[] = {[STEP_FIND] = VXC_CALL_NAMESPACE_LIST,
                                     [STEP_SESSIONS] = VXC_CALL_SESSION_LIST,
                                     [STEP_NAMESPACES] = VXC_CALL_NAMESPACE_LIST,
                                     [STEP_LOCKS] = VXC_CALL_LOCK_LIST};
    struct vxc_request request = vxc_request(operations[l->step]);
    const bool is_in_place = l->step == STEP_LOCKS || (l->step == STEP_SESSIONS && l->only != NULL);
    struct vxc_client *client = is_in_place ? l->places[l->place].client : l->client;

    request.cursor = cursor;
    request.limit_rows = PAGE_ROWS;
    request.timeout_ms = PATIENCE_MS;
    l->replied = false;
    l->code = vxc_client_submit(client, &request, l, on_page);
    if (l->code != VXC_OK) {
        (void)snprintf(l->why, sizeof l->why, "%s", vxc_strerror(l->code));
        l->replied = true;
    }
}

static void on_page(void *data, const struct vxc_reply *reply)
{
    struct vxc_top_lists *l = data;
    struct vxc_rows rows = reply->rows;
    struct vxc_bytes first, second;

    l->replied = true;
    l->answers++;
    l->code = reply->code;
    if (reply->code != VXC_OK) {
        (void)snprintf(l->why, sizeof l->why, "%s", reply->message);
        return;
    }
    while (vxc_rows_next(&rows, &first, &second)) {
        l->read++;
        if (l->step == STEP_FIND) {
            l->is_found = l->is_found || is_only(l, first);
        } else if (l->step == STEP_SESSIONS) {
            take_session(l, second.size > 0 ? second : first);
        } else if (l->step == STEP_NAMESPACES) {
            take_namespace(l, first);
        } else {
            take_lock(l, first, second);
        }
    }
    if (reply->next.data != NULL) {
        if (l->read < VXC_TOP_READ_MAX || l->step == STEP_FIND) {
            submit(l, reply->next);
        } else {
            l->next.is_part = true;
        }
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_top_lists *l = data;

    l->answers += notice->type == VXC_NOTICE_CONNECTED ? 2 : 0; /* to the hello, and who is where */
}

static int dial(struct vxc_top_lists *l, struct vxc_bytes name, struct vxc_client **client)
{
    struct vxc_client_options options = vxc_client_options();

    options.endpoints = l->endpoints;
    options.client_name = "vxc top";
    options.timeout_ms = PATIENCE_MS;
    options.data = l;
    options.on_notice = on_notice;
    options.namespace_name = name;
    return vxc_client_create(&options, client);
}

/* ---- which namespaces ---- */

static void leave_place(struct vxc_top_lists *l, size_t at)
{
    vxc_client_free(l->places[at].client);
    l->places[at] = l->places[--l->places_count];
}

static bool is_visited(const struct vxc_top_lists *l, const struct vxc_top_name *name)
{
    for (size_t i = 0; i < l->places_count; i++) {
        if (compare_names(&l->places[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* All of them, as a rule. Where there are more, those where somebody waits stay, and the others
 * take turns from look to look. All exist: saying hello with another name would make a namespace.
 */
static void choose_places(struct vxc_top_lists *l)
{
    const bool many = l->names_count > VXC_TOP_PLACES_MAX;
    size_t at = l->names_from;

    for (size_t i = l->places_count; many && i > 0; i--) {
        if (!l->places[i - 1].waits) {
            leave_place(l, i - 1);
        }
    }
    for (size_t i = 0; i < l->names_count && l->places_count < VXC_TOP_PLACES_MAX; i++, at++) {
        const struct vxc_top_name *name = &l->names[at % l->names_count];
        struct place *place = &l->places[l->places_count];
        if (!is_visited(l, name)) {
            *place = (struct place){.name = *name};
            l->places_count += dial(l, vxc_bytes(name->data, name->size), &place->client) == VXC_OK;
        }
    }
    l->names_from = many ? at % l->names_count : 0;
    l->next.is_part = l->next.is_part || many;
}

/* ---- step by step ---- */

static void finish(struct vxc_top_lists *l)
{
    l->step = STEP_NONE;
    if (l->code == VXC_OK) {
        l->why[0] = '\0';
        l->shown = l->next;
    }
}

/* Who may not look into a namespace sees the others all the same. */
static void forgive_refusal(struct vxc_top_lists *l)
{
    if (l->step > STEP_SESSIONS && l->code == VXC_EDENIED) {
        l->code = VXC_OK;
        l->next.is_part = true;
    }
}

static void enter_only(struct vxc_top_lists *l)
{
    take_name(&l->places[0].name, vxc_text(l->only));
    l->code = l->is_found ? dial(l, vxc_text(l->only), &l->places[0].client) : VXC_ENOTFOUND;
    l->places_count = l->code == VXC_OK ? 1 : 0;
    (void)snprintf(l->why, sizeof l->why, "%s",
                   l->code == VXC_OK ? ""
                   : l->is_found
                       ? vxc_strerror(l->code)
                       : "the namespace does not exist, or this user has no permission for it");
}

/* What comes next when a list is whole. */
static void step_on(struct vxc_top_lists *l)
{
    forgive_refusal(l);
    l->read = 0;
    if (l->step == STEP_FIND && l->code == VXC_OK) {
        enter_only(l);
    }
    if (l->code != VXC_OK || (l->step == STEP_SESSIONS && !l->anybody_waits)) {
        finish(l);
        return;
    }
    if (l->step == STEP_FIND) {
        l->step = STEP_SESSIONS;
    } else if (l->step == STEP_SESSIONS) {
        l->step = l->only != NULL ? STEP_LOCKS : STEP_NAMESPACES;
        l->names_count = 0;
    } else if (l->step == STEP_NAMESPACES) {
        choose_places(l);
        l->step = STEP_LOCKS;
        l->place = 0;
    } else {
        l->place++;
    }
    if (l->step == STEP_LOCKS && l->place == l->places_count) {
        finish(l);
        return;
    }
    if (l->step == STEP_LOCKS) {
        l->places[l->place].waits = false;
    }
    submit(l, vxc_bytes(NULL, 0));
}

/* ---- the interface ---- */

struct vxc_top_lists *vxc_top_lists_new(const char *endpoints, const char *only)
{
    struct vxc_top_lists *l = calloc(1, sizeof *l);

    if (l != NULL) {
        l->only = only;
        l->endpoints = strdup(endpoints);
        if (l->endpoints == NULL || dial(l, vxc_text(""), &l->client) != VXC_OK) {
            vxc_top_lists_free(l);
            l = NULL;
        }
    }
    return l;
}

void vxc_top_lists_free(struct vxc_top_lists *l)
{
    if (l != NULL) {
        vxc_client_free(l->client); /* what is under way ends: on_page once more */
        while (l->places_count > 0) {
            leave_place(l, l->places_count - 1);
        }
        free(l->endpoints);
        free(l);
    }
}

void vxc_top_lists_ask(struct vxc_top_lists *l, enum vxc_top_order order, bool is_upgraded)
{
    if (l->step != STEP_NONE) {
        return;
    }
    memset(&l->next, 0, sizeof l->next);
    l->order = order;
    l->read = 0;
    l->anybody_waits = false;
    l->is_upgraded = is_upgraded;
    l->place = 0;
    l->step = l->only != NULL && l->places_count == 0 ? STEP_FIND : STEP_SESSIONS;
    submit(l, vxc_bytes(NULL, 0));
}

bool vxc_top_lists_turn(struct vxc_top_lists *l)
{
    (void)vxc_client_dispatch(l->client);
    for (size_t i = 0; i < l->places_count; i++) {
        (void)vxc_client_dispatch(l->places[i].client);
    }
    while (l->step != STEP_NONE && l->replied) {
        step_on(l);
    }
    return l->step == STEP_NONE;
}

nfds_t vxc_top_lists_poll(const struct vxc_top_lists *l, struct pollfd *fds, int64_t *timeout_ms)
{
    for (size_t i = 0; i <= l->places_count; i++) {
        struct vxc_client *client = i == 0 ? l->client : l->places[i - 1].client;
        const int64_t own_ms = vxc_client_timeout_ms(client);
        *timeout_ms =
            own_ms >= 0 && (*timeout_ms < 0 || own_ms < *timeout_ms) ? own_ms : *timeout_ms;
        fds[i] =
            (struct pollfd){.fd = vxc_client_fd(client), .events = vxc_client_poll_events(client)};
    }
    return (nfds_t)l->places_count + 1;
}

uint64_t vxc_top_lists_answers(const struct vxc_top_lists *l)
{
    return l->answers;
}

const struct vxc_top_page *vxc_top_lists_page(const struct vxc_top_lists *l)
{
    return &l->shown;
}

const char *vxc_top_lists_why(const struct vxc_top_lists *l)
{
    return l->why;
}
