#include "records.h"

#include "client/payload/payload.h"
#include "query.h"
#include "text.h"

static void add_slice(json_t *object, const char *name, struct vxc_slice value)
{
    web_ui_json_add_text(object, name, vxc_bytes_of(value));
}

/* The process is optional in the protocol, and a stored session may have none. */
static void add_process(json_t *object, struct vxc_slice program, struct vxc_slice host,
                        uint32_t pid)
{
    if (program.size > 0 || host.size > 0 || pid != 0) {
        json_t *process = json_object();

        add_slice(process, "program", program);
        add_slice(process, "host", host);
        web_ui_json_add_number(process, "pid", pid);
        web_ui_json_set(object, "process", process);
    }
}

/* ---- locks ---- */

static json_t *queue_json(struct vxc_list waiters)
{
    json_t *queue = json_array();
    struct vxc_slice item;
    struct vxc_message m;

    while (json_array_size(queue) < WEB_UI_WAITERS_MAX && vxc_list_next_item(&waiters, &item) &&
           vxc_message_decode(VXC_KIND_LOCK_WAITER, item, &m) == 0) {
        json_t *waiter = json_object();

        web_ui_json_add_number(waiter, "session", m.lock_waiter.session);
        add_slice(waiter, "owner", m.lock_waiter.owner);
        web_ui_json_add_number(waiter, "since_ms", m.lock_waiter.since_ms);
        add_process(waiter, m.lock_waiter.program, m.lock_waiter.host, m.lock_waiter.pid);
        (void)json_array_append_new(queue, waiter);
    }
    return queue;
}

json_t *web_ui_lock_to_json(const struct vxc_msg_lock_info *lock)
{
    json_t *out = json_object();

    add_slice(out, "name", lock->name);
    add_slice(out, "namespace", lock->namespace_name);
    web_ui_json_add_number(out, "held", lock->held);
    web_ui_json_add_number(out, "session", lock->session);
    add_slice(out, "owner", lock->owner);
    add_process(out, lock->program, lock->host, lock->pid);
    web_ui_json_add_number(out, "token", lock->token);
    web_ui_json_add_number(out, "since_ms", lock->since_ms);
    web_ui_json_add_number(out, "waiting", lock->waiting);
    if (lock->waiters.count > 0) {
        web_ui_json_set(out, "queue", queue_json(lock->waiters));
    }
    return out;
}

/* ---- sessions ---- */

json_t *web_ui_session_to_json(const struct vxc_msg_session_info *s)
{
    json_t *out = json_object();

    web_ui_json_add_number(out, "id", s->session);
    add_slice(out, "name", s->name);
    add_slice(out, "namespace", s->namespace_name);
    add_slice(out, "node", s->node_id);
    add_slice(out, "address", s->address);
    add_process(out, s->program, s->host, s->pid);
    web_ui_json_add_number(out, "lease_ms", s->timeout_ms);
    web_ui_json_add_number(out, "idle_ms", s->idle_ms);
    web_ui_json_add_number(out, "connected", s->connected);
    web_ui_json_add_number(out, "locks", s->locks_held);
    web_ui_json_add_number(out, "waiting", s->locks_waiting);
    web_ui_json_add_number(out, "registrations", s->registrations);
    web_ui_json_add_number(out, "watches", s->watches);
    return out;
}

struct vxc_request web_ui_sessions_request(void)
{
    struct vxc_request request = vxc_request(VXC_CALL_SESSION_LIST);

    request.limit_rows = WEB_UI_ROWS_MAX;
    return request;
}

json_t *web_ui_sessions_to_json(const struct vxc_reply *reply)
{
    struct vxc_rows rows = reply->rows;
    struct vxc_bytes id, record;
    struct vxc_message m;
    json_t *list = json_array();

    while (vxc_rows_next(&rows, &id, &record) &&
           vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_slice_of(record), &m) == 0) {
        (void)json_array_append_new(list, web_ui_session_to_json(&m.session_info));
    }
    return list;
}

/* ---- connections ---- */

static json_t *client_json(const struct vxc_msg_connection_info *c)
{
    json_t *out = json_object();

    web_ui_json_add_number(out, "id", c->connection_id);
    add_slice(out, "name", c->client_name);
    add_slice(out, "address", c->address);
    add_slice(out, "user", c->user);
    add_slice(out, "namespace", c->namespace_name);
    add_process(out, c->program, c->host, c->pid);
    web_ui_json_add_number(out, "session", c->session);
    web_ui_json_add_number(out, "age_ms", c->age_ms);
    web_ui_json_add_number(out, "requests", c->requests);
    web_ui_json_add_number(out, "requests_per_second", c->requests_per_second);
    web_ui_json_add_number(out, "bytes_per_second", c->bytes_per_second);
    return out;
}

struct vxc_request web_ui_clients_request(bool by_bytes)
{
    struct vxc_request request = vxc_request(VXC_CALL_CONNECTION_LIST);

    request.what = by_bytes ? VXC_CONNECTIONS_BY_BYTES : VXC_CONNECTIONS_BY_REQUESTS;
    request.limit_rows = WEB_UI_CLIENTS_MAX;
    return request;
}

static bool has_client(const json_t *clients, uint64_t id)
{
    const json_t *client;
    size_t i;

    json_array_foreach(clients, i, client)
    {
        if ((uint64_t)json_integer_value(json_object_get(client, "id")) == id) {
            return true;
        }
    }
    return false;
}

void web_ui_merge_clients(json_t *member, const struct vxc_reply *reply)
{
    json_t *clients = json_object_get(member, "clients");
    struct vxc_rows rows = reply->rows;
    struct vxc_bytes id, record;
    struct vxc_message m;

    while (reply->code == 0 && vxc_rows_next(&rows, &id, &record) &&
           vxc_message_decode(VXC_KIND_CONNECTION_INFO, vxc_slice_of(record), &m) == 0) {
        const struct vxc_msg_connection_info *c = &m.connection_info;

        /* In vxcd, only the web UI and scheduled backups connect without a socket. */
        if (!vxc_slice_equal(c->address, vxc_slice_of_string("local")) &&
            !has_client(clients, c->connection_id)) {
            (void)json_array_append_new(clients, client_json(c));
        }
    }
}

void web_ui_set_clients(json_t *member, const struct vxc_reply *reply)
{
    (void)json_object_del(member, "clients");
    (void)json_object_del(member, "clients_error");
    if (reply->code == 0) {
        web_ui_json_set(member, "clients", json_array());
        web_ui_merge_clients(member, reply);
    } else {
        web_ui_json_set(member, "clients_error",
                        json_string(reply->code == VXC_EDENIED ? "denied" : "failed"));
    }
}

bool web_ui_client_list_was_refused(const json_t *member)
{
    return strcmp(web_ui_json_get_string(member, "clients_error"), "denied") == 0;
}
