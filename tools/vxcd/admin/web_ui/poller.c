#include "poller.h"

#include "base/system/clock.h"
#include "base/system/thread.h"
#include "records.h"
#include "stats.h"
#include "text.h"
#include "tools/inspect/status_poll.h"
#include "tools/vxcd/admin/credentials.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

/* The thread holds the lock except while it waits for I/O. The `data` of each row of the poller is
 * a JSON object with the member's lists. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t polled;
    pthread_t thread;
    bool has_thread; /* `thread` must be joined */
    bool is_running, must_stop;
    int wake; /* eventfd; -1 = none */
    char tls[PATH_MAX];
    /* the member list from the latest viewer; NULL once the thread has polled them */
    json_t *members;
    uint64_t own_id;
    uint64_t viewed_ms;
    char token[CREDENTIALS_SIZE]; /* "" = none */
    uint64_t token_ms;            /* when a viewer last presented it */
    bool is_token_new;
    int token_fd; /* a file in memory, because a client reads its token from a file; -1 = none */
    struct vxc_status_poll *poller; /* exists while the thread runs */
} state = {.lock = PTHREAD_MUTEX_INITIALIZER,
           .polled = PTHREAD_COND_INITIALIZER,
           .wake = -1,
           .token_fd = -1};

static struct vxc_status_poll_row *find_row(const json_t *member)
{
    for (size_t i = 0; state.poller != NULL && i < state.poller->count; i++) {
        if (state.poller->rows[i].id == vxc_status_number(member, "id")) {
            return &state.poller->rows[i];
        }
    }
    return NULL;
}

/* ---- on the thread ---- */

static int configure_client(struct vxc_client *client)
{
    const int rv = vxc_client_use_tls(client, state.tls, getenv("VERTX_CLUSTER_TLS_NAME"));
    char path[32];

    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", state.token_fd);
    return rv != 0 || state.token_fd < 0 ? rv : vxc_client_use_token(client, path);
}

/* Closes all connections, so that new ones authenticate with the current token. */
static void apply_token(void)
{
    vxc_status_poll_free(state.poller);
    if (state.token_fd >= 0) {
        (void)close(state.token_fd);
    }
    state.token_fd = state.token[0] != '\0' ? memfd_create("token", MFD_CLOEXEC) : -1;
    if (state.token_fd >= 0) { /* after a failure, the rows report that access is denied */
        (void)!write(state.token_fd, state.token, strlen(state.token));
    }
    state.is_token_new = false;
}

static void on_sessions(struct vxc_status_poll_row *row, const struct vxc_reply *reply)
{
    (void)json_object_del(row->data, "sessions");
    if (reply->code == 0) {
        web_ui_json_set(row->data, "sessions", web_ui_sessions_to_json(reply));
    } else if (reply->code == VXC_EDENIED) {
        web_ui_json_set(row->data, "sessions", json_null());
    }
}

static void on_clients_by_requests(struct vxc_status_poll_row *row, const struct vxc_reply *reply)
{
    web_ui_set_clients(row->data, reply);
}

static void on_clients_by_bytes(struct vxc_status_poll_row *row, const struct vxc_reply *reply)
{
    web_ui_merge_clients(row->data, reply);
}

/* Requests the session and client lists before the status, so that a viewer that waits for the
 * status gets them too. A list that was refused is not requested again on that connection, because
 * each denial is audited. */
static void poll_member(struct vxc_status_poll_row *row, bool is_primary)
{
    struct vxc_status_poll *poller = state.poller;

    if (row->data == NULL || row->status == NULL) {
        json_decref(row->data);
        row->data = json_object();
    }
    if (!is_primary) {
        (void)json_object_del(row->data, "sessions");
    } else if (!json_is_null(json_object_get(row->data, "sessions"))) {
        (void)vxc_status_poll_submit(poller, row, web_ui_sessions_request(), on_sessions);
    }
    if (!web_ui_client_list_was_refused(row->data)) {
        (void)vxc_status_poll_submit(poller, row, web_ui_clients_request(false),
                                     on_clients_by_requests);
        (void)vxc_status_poll_submit(poller, row, web_ui_clients_request(true),
                                     on_clients_by_bytes);
    }
    (void)vxc_status_poll_request(poller, row); /* the row records a failure */
}

static bool is_in_latest_member_list(const struct vxc_status_poll_row *row)
{
    const json_t *member;
    size_t i;

    json_array_foreach(state.members, i, member)
    {
        if (vxc_status_number(member, "id") == row->id) {
            return strcmp(web_ui_json_get_string(member, "address"), row->address) == 0;
        }
    }
    return false;
}

static void poll_members(void)
{
    struct vxc_status_poll *poller = state.poller;
    const json_t *member;
    size_t i;

    for (i = poller->count; i > 0; i--) {
        if (!is_in_latest_member_list(&poller->rows[i - 1])) {
            vxc_status_poll_remove(poller, i - 1);
        }
    }
    json_array_foreach(state.members, i, member)
    {
        const uint64_t id = vxc_status_number(member, "id");
        struct vxc_status_poll_row *row = find_row(member);

        if (row == NULL && id != state.own_id) {
            row = vxc_status_poll_add(poller, id, web_ui_json_get_string(member, "address"));
        }
        if (row != NULL && state.viewed_ms >= row->requested_ms + WEB_UI_POLLER_INTERVAL_MS) {
            poll_member(row, strcmp(web_ui_json_get_string(member, "role"), "primary") == 0);
        }
    }
    json_decref(state.members);
    state.members = NULL;
}

static void wait_for_io(void)
{
    struct pollfd fds[VXC_STATUS_POLL_MAX + 1] = {{.fd = state.wake, .events = POLLIN}};
    int64_t timeout_ms = WEB_UI_POLLER_IDLE_MS;
    const nfds_t count = vxc_status_poll_fds(state.poller, fds + 1, &timeout_ms);
    uint64_t wakes;

    (void)pthread_mutex_unlock(&state.lock);
    if (poll(fds, count + 1, (int)timeout_ms) > 0 && fds[0].revents != 0) {
        (void)!read(state.wake, &wakes, sizeof wakes); /* cannot fail: it is readable */
    }
    (void)pthread_mutex_lock(&state.lock);
}

static void free_lists(void *lists)
{
    json_decref(lists);
}

static void *poller_thread(void *unused)
{
    struct vxc_status_poll poller = {.endpoints = "",
                                     /* this name is accepted above the connection limit */
                                     .client_name = "vxc status",
                                     .timeout_ms = WEB_UI_POLLER_TIMEOUT_MS,
                                     .is_continuous = true,
                                     .free_data = free_lists,
                                     .configure = configure_client};

    (void)pthread_mutex_lock(&state.lock);
    state.poller = &poller;
    while (!state.must_stop && vxc_clock_now_ms() - state.viewed_ms < WEB_UI_POLLER_IDLE_MS) {
        if (state.is_token_new) {
            apply_token();
        }
        if (state.members != NULL) {
            poll_members();
        }
        vxc_status_poll_dispatch(&poller);
        (void)pthread_cond_broadcast(&state.polled);
        wait_for_io();
    }
    explicit_bzero(state.token, sizeof state.token);
    apply_token();
    state.poller = NULL;
    state.is_running = false;
    (void)pthread_mutex_unlock(&state.lock);
    return unused;
}

/* ---- on the viewer's thread, with the lock ---- */

static void wake(void)
{
    const uint64_t one = 1;

    (void)!write(state.wake, &one, sizeof one); /* fails only if a wakeup is pending */
}

/* The poller keeps its token while any viewer presents it, so that viewers with different tokens
 * cause no reconnects. */
static void adopt_viewer_token_if_free(const char *token)
{
    const bool is_vacant =
        state.token[0] == '\0' || state.viewed_ms - state.token_ms >= WEB_UI_POLLER_IDLE_MS;

    if (is_vacant && strcmp(state.token, token) != 0) {
        explicit_bzero(state.token, sizeof state.token);
        (void)snprintf(state.token, sizeof state.token, "%s", token);
        state.is_token_new = true;
    }
    if (strcmp(state.token, token) == 0) {
        state.token_ms = state.viewed_ms;
    }
}

/* After a failure, the next viewer retries. */
static void start_thread(void)
{
    if (state.has_thread) {
        (void)pthread_join(state.thread, NULL); /* safe: the old thread is done with the lock */
    }
    state.has_thread = state.is_running =
        vxc_thread_create(&state.thread, poller_thread, NULL) == 0;
}

/* Members whose last request failed are not awaited. */
static bool has_outstanding_poll(void)
{
    for (size_t i = 0; state.poller != NULL && i < state.poller->count; i++) {
        const struct vxc_status_poll_row *row = &state.poller->rows[i];

        if (row->err.code == 0 && row->sampled_ms != row->requested_ms) {
            return true;
        }
    }
    return state.members != NULL;
}

static void add_member(json_t *member, const struct web_ui_viewer *viewer,
                       struct vxc_status *status, struct vxc_polled_node *node)
{
    const struct vxc_status_poll_row *row = find_row(member);
    const uint64_t age_ms = row != NULL ? vxc_clock_now_ms() - row->sampled_ms : 0;

    if (row == NULL || row->status == NULL || age_ms >= WEB_UI_POLLER_AGE_MS_MAX) {
        web_ui_json_set(member, "why",
                        web_ui_log_line_to_json(
                            row != NULL && row->err.code != 0 ? row->err.text : "no response yet"));
        return;
    }
    *status = *row->parsed;
    node->status = status;
    node->age_ms = age_ms;
    json_t *figures = web_ui_member_stats(row->status, status), *lists = json_deep_copy(row->data);

    /* Copies, because the thread changes reference counts and lists after the lock is released. */
    web_ui_json_set(member, "figures", json_deep_copy(figures));
    json_decref(figures);
    /* A viewer without access must not benefit from another viewer's token. */
    if (json_is_null(json_object_get(lists, "sessions")) ||
        (!viewer->may_read_data && state.token_fd >= 0)) {
        (void)json_object_del(lists, "sessions");
    }
    (void)json_object_update(member, lists);
    json_decref(lists);
}

void web_ui_poller_add_results(json_t *members, uint64_t own_id, const struct web_ui_viewer *viewer,
                               struct vxc_status *statuses, struct vxc_polled_node *nodes)
{
    json_t *member;
    size_t i;

    if (json_array_size(members) < 2) {
        return;
    }
    (void)pthread_mutex_lock(&state.lock);
    json_decref(state.members);
    state.members = json_deep_copy(members);
    state.own_id = own_id;
    state.viewed_ms = vxc_clock_now_ms();
    adopt_viewer_token_if_free(viewer->token);
    if (!state.is_running) {
        start_thread();
    }
    wake();
    while (has_outstanding_poll() &&
           vxc_thread_wait(&state.polled, &state.lock, state.viewed_ms + WEB_UI_POLLER_WAIT_MS)) {
    }
    json_array_foreach(members, i, member)
    {
        if (vxc_status_number(member, "id") != own_id) {
            add_member(member, viewer, &statuses[i], &nodes[i]);
        }
    }
    (void)pthread_mutex_unlock(&state.lock);
}

/* ---- setup and teardown ---- */

void web_ui_poller_init(const char *tls)
{
    (void)snprintf(state.tls, sizeof state.tls, "%s", tls);
    state.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
}

void web_ui_poller_deinit(void)
{
    (void)pthread_mutex_lock(&state.lock);
    state.must_stop = true;
    wake();
    (void)pthread_mutex_unlock(&state.lock);
    if (state.has_thread) {
        (void)pthread_join(state.thread, NULL);
    }
    json_decref(state.members);
    (void)close(state.wake);
}
