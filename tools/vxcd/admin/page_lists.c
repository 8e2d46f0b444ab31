#include "page_lists.h"

#include "base/clock.h"
#include "node/local/local_client.h"
#include "page_lock.h"
#include "page_search.h"
#include "page_sessions.h"

/* ---- locks ---- */

/* A lock whose queue was asked for. The names lie in the replies. */
struct asked {
    size_t place; /* in the list */
    int question;
    struct vxc_bytes namespace_name, name;
};

struct locks {
    struct vxc_local_client *talk;
    uint64_t until_ms;
    json_t *list;
    struct asked queues[PAGE_QUEUES_MAX];
    int queues_count;
};

static int ask_locks(struct vxc_local_client *talk)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_LIST);

    request.limit_rows = PAGE_LOCKS_MAX;
    return vxc_local_client_request(talk, &request);
}

/* The connection has to be in the lock's namespace. */
static void ask_queue(struct locks *l, struct vxc_bytes namespace_name, struct vxc_bytes name)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_GET);

    request.name = name;
    if (l->queues_count < PAGE_QUEUES_MAX) {
        l->queues[l->queues_count++] =
            (struct asked){.place = json_array_size(l->list),
                           .question = vxc_local_client_request(l->talk, &request),
                           .namespace_name = namespace_name,
                           .name = name};
    }
}

/* Takes the locks of one namespace, and asks for their queues. */
static void take_locks(struct locks *l, struct vxc_bytes namespace_name,
                       const struct vxc_reply *reply)
{
    struct vxc_rows rows = reply->rows;
    struct vxc_lock_record lock;
    struct vxc_bytes name, record;
    bool entered = false;

    while (json_array_size(l->list) < PAGE_LOCKS_MAX && vxc_rows_next(&rows, &name, &record)) {
        if (vxc_lock_record_read(record, &lock) != 0) {
            continue;
        }
        if (lock.waiting > 0) {
            if (!entered) {
                (void)vxc_local_client_hello(l->talk, vxc_text(""), namespace_name);
                entered = true;
            }
            ask_queue(l, namespace_name, name);
        }
        (void)json_array_append_new(l->list, page_lock(namespace_name, name, &lock));
    }
}

/* Applications in namespaces of their own have locks there. */
static void take_other_namespaces(struct locks *l, const struct vxc_reply *namespaces)
{
    struct vxc_bytes names[PAGE_NAMESPACES_MAX], name, none;
    struct vxc_rows rows = namespaces->rows;
    int questions[PAGE_NAMESPACES_MAX];
    int count = 0;

    while (count < PAGE_NAMESPACES_MAX && vxc_rows_next(&rows, &name, &none)) {
        if (name.size > 0) {
            (void)vxc_local_client_hello(l->talk, vxc_text(""), name);
            names[count] = name;
            questions[count++] = ask_locks(l->talk);
        }
    }
    (void)vxc_local_client_wait(l->talk, l->until_ms);
    for (int i = 0; i < count; i++) {
        const struct vxc_reply *reply = vxc_local_client_reply(l->talk, questions[i]);
        if (reply->code == 0) {
            take_locks(l, names[i], reply);
        }
    }
}

/* A lock may have changed hands since the list was made: what comes with the queue counts. */
static void take_queues(struct locks *l)
{
    if (l->queues_count > 0) {
        (void)vxc_local_client_wait(l->talk, l->until_ms);
    }
    for (int i = 0; i < l->queues_count; i++) {
        const struct asked *q = &l->queues[i];
        const struct vxc_reply *reply = vxc_local_client_reply(l->talk, q->question);
        struct vxc_lock_record lock;

        if (reply->found && vxc_lock_record_read(reply->value, &lock) == 0) {
            (void)json_array_set_new(l->list, q->place,
                                     page_lock(q->namespace_name, q->name, &lock));
        }
    }
}

/* `first` has the locks of the default namespace. */
static json_t *locks_json(struct locks *l, const json_t *status, const struct vxc_reply *first,
                          const struct vxc_reply *namespaces)
{
    const json_int_t total = json_integer_value(json_object_get(status, "locks"));
    const json_int_t waiting = json_integer_value(json_object_get(status, "locks_waiting"));

    l->list = json_array();
    take_locks(l, vxc_bytes("", 0), first);
    if (namespaces->code == 0 && (json_int_t)json_array_size(l->list) < total) {
        take_other_namespaces(l, namespaces);
    }
    take_queues(l);
    page_search_take(l->talk, first, (uint64_t)waiting, l->list);
    return l->list;
}

/* ---- all of it ---- */

void page_lists_add(struct vxc_node *node, const json_t *status, json_t *out)
{
    /* What has to be looked at is of most interest when clients have taken all connections. */
    const struct vxc_connection_who who = {.takes_no_place = true};
    struct vxc_request namespaces = vxc_request(VXC_CALL_NAMESPACE_LIST);
    const struct vxc_request sessions = page_sessions_request();
    struct locks l = {.until_ms = vxc_clock_now_ms() + PAGE_LISTS_MS};
    const struct vxc_reply *reply;
    int first, second, third;

    l.talk = vxc_local_client_open(node, &who, NULL);
    if (l.talk == NULL) {
        return;
    }
    namespaces.limit_rows = PAGE_NAMESPACES_MAX + 1; /* the default one is among them */
    first = vxc_local_client_request(l.talk, &sessions);
    second = ask_locks(l.talk);
    third = vxc_local_client_request(l.talk, &namespaces);
    page_search_ask(l.talk);
    (void)vxc_local_client_wait(l.talk, l.until_ms);
    reply = vxc_local_client_reply(l.talk, first);
    if (reply->code == 0) {
        (void)json_object_set_new(out, "sessions", page_sessions(reply));
    }
    reply = vxc_local_client_reply(l.talk, second);
    if (reply->code == 0) {
        (void)json_object_set_new(
            out, "locks", locks_json(&l, status, reply, vxc_local_client_reply(l.talk, third)));
    }
    vxc_local_client_close(l.talk);
}
