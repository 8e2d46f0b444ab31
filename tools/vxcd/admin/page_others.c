#include "page_others.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/thread.h"
#include "credentials.h"
#include "page_figures.h"
#include "page_sessions.h"
#include "vxc/client.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

/* One member. The thread alone has its client; all else is for who has the lock. */
struct other {
    json_int_t id; /* 0 = nobody */
    char address[VXC_MEMBER_ADDRESS_SIZE_MAX + 1];
    bool wanted; /* by the last look */
    bool is_primary;
    struct vxc_client *client;
    char client_address[VXC_MEMBER_ADDRESS_SIZE_MAX + 1]; /* where that one goes */
    int token_fd;             /* the token file of that client, in memory; -1 = none */
    bool may_not_list;        /* that client was denied the sessions, and does not ask again */
    uint64_t asked_ms;        /* 0 = never */
    bool is_asked;            /* and has not answered yet */
    json_t *status;           /* what it answered last; owned */
    struct vxc_status parsed; /* the same, for the health rules */
    uint64_t sampled_ms;      /* when that was requested */
    json_t *sessions; /* the same, of the primary; NULL = it was not asked, or does not tell us */
    uint64_t answered_ms;
    char why[VXC_ERROR_TEXT_MAX];
};

static struct {
    pthread_mutex_t lock;
    pthread_cond_t answered; /* by the monotonic clock */
    pthread_t thread;
    bool has_thread; /* to be joined */
    bool runs, ends;
    int wake; /* eventfd, -1 = none */
    uint64_t looked_ms;
    char tls[4096];
    char token[CREDENTIALS_SIZE]; /* "" = none; erased when the thread ends */
    struct other others[PAGE_OTHERS_MAX];
} all = {.lock = PTHREAD_MUTEX_INITIALIZER, .answered = PTHREAD_COND_INITIALIZER, .wake = -1};

/* ---- one member, on the thread ---- */

/* Time was over: what the client could not do until then says more. */
static const char *why_of(const struct other *o, const struct vxc_reply *reply)
{
    const char *trouble =
        reply->code == VXC_ETIMEOUT && o->client != NULL ? vxc_client_message(o->client) : "";

    return trouble[0] != '\0' ? trouble : reply->message;
}

static void on_status(void *data, const struct vxc_reply *reply)
{
    struct other *o = data;
    json_t *status = reply->code != 0
                         ? NULL
                         : json_loadb(reply->value.data, reply->value.size, JSON_ALLOW_NUL, NULL);

    (void)pthread_mutex_lock(&all.lock);
    o->is_asked = false;
    if (status != NULL) {
        json_decref(o->status);
        o->status = status;
        vxc_status_parse(vxc_slice(reply->value.data, reply->value.size), &o->parsed);
        o->sampled_ms = o->asked_ms;
        o->answered_ms = vxc_clock_now_ms();
        o->why[0] = '\0';
    } else {
        (void)snprintf(o->why, sizeof o->why, "%s", why_of(o, reply));
    }
    (void)pthread_cond_broadcast(&all.answered);
    (void)pthread_mutex_unlock(&all.lock);
}

static void on_sessions(void *data, const struct vxc_reply *reply)
{
    struct other *o = data;

    o->may_not_list = reply->code == VXC_EDENIED;
    (void)pthread_mutex_lock(&all.lock);
    json_decref(o->sessions);
    o->sessions = reply->code == 0 ? page_sessions(reply) : NULL;
    (void)pthread_mutex_unlock(&all.lock);
}

static void forget_client(struct other *o)
{
    struct vxc_client *client = o->client;

    o->client = NULL;
    vxc_client_free(client); /* on_status says that the request is over */
    if (o->token_fd >= 0) {
        (void)close(o->token_fd); /* it is in memory */
        o->token_fd = -1;
    }
    o->may_not_list = false;
}

/* A client reads its token from a file. It sends it in clear text to loopback only. */
static int use_token(struct other *o)
{
    char path[32];
    size_t size;
    bool is_written;

    (void)pthread_mutex_lock(&all.lock);
    size = strlen(all.token);
    o->token_fd = size > 0 ? memfd_create("token", MFD_CLOEXEC) : -1;
    is_written = o->token_fd >= 0 && write(o->token_fd, all.token, size) == (ssize_t)size;
    (void)pthread_mutex_unlock(&all.lock);
    if (!is_written) {
        return size == 0 ? 0 : VXC_ENOMEM;
    }
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", o->token_fd);
    return vxc_client_use_token(o->client, path);
}

static int make_client(struct other *o, const char *address)
{
    struct vxc_client_options options = vxc_client_options();
    int rv;

    options.endpoints = address;
    options.client_name = "vxc status"; /* which is served when all connections are taken */
    options.timeout_ms = PAGE_OTHERS_PATIENCE_MS;
    rv = vxc_client_create(&options, &o->client);
    if (rv == 0) {
        (void)snprintf(o->client_address, sizeof o->client_address, "%s", address);
        vxc_client_stay(o->client);
        rv = vxc_client_use_tls(o->client, all.tls, getenv("VERTX_CLUSTER_TLS_NAME"));
    }
    return rv != 0 ? rv : use_token(o);
}

/* Without the lock: a client calls back while it is driven or freed. */
static void ask(struct other *o, const char *address, bool is_primary, bool anew)
{
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    const struct vxc_request sessions = page_sessions_request();
    int rv = 0;

    if (o->client != NULL && (anew || strcmp(o->client_address, address) != 0)) {
        forget_client(o);
    }
    if (o->client == NULL) {
        rv = make_client(o, address);
    }
    if (rv == 0 && is_primary &&
        !o->may_not_list) { /* before the status: who waits for that has both */
        (void)vxc_client_submit(o->client, &sessions, o, on_sessions);
    }
    rv = rv != 0 ? rv : vxc_client_submit(o->client, &request, o, on_status);
    if (rv != 0) {
        const struct vxc_reply reply = {.code = rv, .message = vxc_client_message(o->client)};
        on_status(o, &reply);
        forget_client(o);
    }
}

/* ---- the thread ---- */

/* With the lock. Whom the last look wanted, and who was not asked just now. */
static bool is_due(const struct other *o)
{
    return o->wanted && !o->is_asked && all.looked_ms >= o->asked_ms + PAGE_OTHERS_PACE_MS;
}

static void ask_who_is_due(void)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        struct other *o = &all.others[i];
        char address[sizeof o->address];
        bool due, is_primary, anew;

        (void)pthread_mutex_lock(&all.lock);
        due = is_due(o);
        is_primary = o->is_primary;
        anew = o->why[0] != '\0'; /* who was refused may be known by now */
        if (due) {
            o->is_asked = true;
            o->asked_ms = now_ms;
            (void)snprintf(address, sizeof address, "%s", o->address);
        }
        (void)pthread_mutex_unlock(&all.lock);
        if (due) {
            ask(o, address, is_primary, anew);
        }
    }
}

/* One turn of all clients. */
static void drive(void)
{
    struct pollfd fds[PAGE_OTHERS_MAX + 1] = {{.fd = all.wake, .events = POLLIN}};
    int64_t timeout_ms = PAGE_OTHERS_IDLE_MS;
    uint64_t woken;
    nfds_t count = 1;

    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        struct vxc_client *client = all.others[i].client;
        if (client != NULL) {
            (void)vxc_client_dispatch(client);
            const int64_t own_ms = vxc_client_timeout_ms(client);
            timeout_ms = own_ms >= 0 && own_ms < timeout_ms ? own_ms : timeout_ms;
            fds[count++] = (struct pollfd){.fd = vxc_client_fd(client),
                                           .events = vxc_client_poll_events(client)};
        }
    }
    if (poll(fds, count, (int)timeout_ms) > 0 && (fds[0].revents & POLLIN) != 0) {
        (void)!read(all.wake, &woken, sizeof woken); /* it cannot fail: it is ready */
    }
}

/* Does anybody still look? After a no the thread is as good as gone. */
static bool goes_on(void)
{
    bool runs;

    (void)pthread_mutex_lock(&all.lock);
    runs = !all.ends && vxc_clock_now_ms() - all.looked_ms < PAGE_OTHERS_IDLE_MS;
    all.runs = runs;
    if (!runs) {
        explicit_bzero(all.token, sizeof all.token);
    }
    (void)pthread_mutex_unlock(&all.lock);
    return runs;
}

static void *run(void *data)
{
    (void)data;
    while (goes_on()) {
        ask_who_is_due();
        drive();
    }
    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        forget_client(&all.others[i]);
    }
    return NULL;
}

static void wake(void)
{
    const uint64_t one = 1;

    (void)!write(all.wake, &one, sizeof one); /* full: it is awake */
}

/* ---- looking, on one thread at a time ---- */

/* With the lock. NULL: there are more than a cluster has. */
static struct other *find(json_int_t id)
{
    struct other *spare = NULL;

    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        struct other *o = &all.others[i];
        if (o->id == id) {
            return o;
        }
        if (spare == NULL && !o->wanted && !o->is_asked) {
            spare = o; /* of one that has left */
        }
    }
    if (spare != NULL) {
        spare->id = id;
        spare->address[0] = '\0';
        json_decref(spare->status);
        json_decref(spare->sessions);
        spare->status = spare->sessions = NULL;
        spare->why[0] = '\0';
    }
    return spare;
}

/* With the lock. */
static void want(json_t *members, json_int_t own)
{
    json_t *m;
    size_t i;

    for (i = 0; i < PAGE_OTHERS_MAX; i++) {
        all.others[i].wanted = false;
    }
    json_array_foreach(members, i, m)
    {
        const json_int_t id = json_integer_value(json_object_get(m, "id"));
        const char *address = json_string_value(json_object_get(m, "address"));
        const char *role = json_string_value(json_object_get(m, "role"));
        struct other *o = id == own ? NULL : find(id);

        if (o != NULL && address != NULL && address[0] != '\0' && role != NULL) {
            (void)snprintf(o->address, sizeof o->address, "%s", address);
            o->wanted = true;
            o->is_primary = strcmp(role, "primary") == 0;
        }
    }
    all.looked_ms = vxc_clock_now_ms();
}

/* With the lock. Members that answered the last time do so at once. */
static bool is_expected(void)
{
    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        const struct other *o = &all.others[i];
        if ((o->is_asked || is_due(o)) && o->why[0] == '\0') {
            return true;
        }
    }
    return false;
}

static void wait_for_answers(void)
{
    const uint64_t until_ms = all.looked_ms + PAGE_OTHERS_ANSWER_MS;
    bool is_in_time = true;

    while (is_in_time && is_expected()) {
        is_in_time = vxc_thread_wait(&all.answered, &all.lock, until_ms);
    }
}

static bool start(void)
{
    bool runs;

    (void)pthread_mutex_lock(&all.lock);
    runs = all.runs;
    all.runs = true;
    (void)pthread_mutex_unlock(&all.lock);
    if (runs) {
        return true;
    }
    if (all.has_thread) {
        (void)pthread_join(all.thread, NULL); /* it has ended for want of looks */
    }
    all.has_thread = vxc_thread_create(&all.thread, run, NULL) == 0;
    if (!all.has_thread) {
        (void)pthread_mutex_lock(&all.lock);
        all.runs = false; /* the next look tries again */
        (void)pthread_mutex_unlock(&all.lock);
    }
    return all.has_thread;
}

static void add(json_t *member, const struct other *o, struct vxc_status *status,
                struct vxc_observation *node)
{
    const uint64_t age_ms = vxc_clock_now_ms() - o->answered_ms;

    if (o->status != NULL && age_ms < PAGE_OTHERS_FRESH_MS && o->why[0] == '\0') {
        *status = o->parsed;
        node->status = status;
        node->age_ms = vxc_clock_now_ms() - o->sampled_ms;
        (void)json_object_set_new(member, "figures", page_figures(o->status, status));
        if (o->is_primary && o->sessions != NULL) {
            (void)json_object_set(member, "sessions", o->sessions);
        }
    } else {
        (void)json_object_set_new(member, "why",
                                  json_string(o->why[0] != '\0' ? o->why : "no response yet"));
    }
}

void page_others_look(json_t *members, json_int_t own, const char *token,
                      struct vxc_status *statuses, struct vxc_observation *nodes)
{
    json_t *m;
    size_t i;

    if (json_array_size(members) < 2) {
        return;
    }
    (void)pthread_mutex_lock(&all.lock);
    if (all.tls[0] == '\0' && token[0] != '\0') {
        (void)snprintf(all.token, sizeof all.token, "%s", token);
    }
    want(members, own);
    (void)pthread_mutex_unlock(&all.lock);
    if (!start()) {
        return;
    }
    wake();
    (void)pthread_mutex_lock(&all.lock);
    wait_for_answers();
    json_array_foreach(members, i, m)
    {
        const json_int_t id = json_integer_value(json_object_get(m, "id"));
        const struct other *o = id == own ? NULL : find(id);

        if (o != NULL) {
            add(m, o, &statuses[i], &nodes[i]);
        }
    }
    (void)pthread_mutex_unlock(&all.lock);
}

/* ---- birth and death ---- */

void page_others_begin(const char *tls)
{
    (void)snprintf(all.tls, sizeof all.tls, "%s", tls);
    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        all.others[i].token_fd = -1;
    }
    all.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
}

void page_others_end(void)
{
    if (all.wake < 0) {
        return; /* it did not begin */
    }
    (void)pthread_mutex_lock(&all.lock);
    all.ends = true;
    (void)pthread_mutex_unlock(&all.lock);
    wake();
    if (all.has_thread) {
        (void)pthread_join(all.thread, NULL);
    }
    for (int i = 0; i < PAGE_OTHERS_MAX; i++) {
        json_decref(all.others[i].status);
        json_decref(all.others[i].sessions);
    }
    (void)close(all.wake);
}
