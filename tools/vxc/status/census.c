#include "tools/vxc/status/census.h"

#include "base/clock.h"
#include "base/endpoint.h"
#include "base/error.h"

#include <poll.h>
#include <stdlib.h>

/* What is said of each member, in this order: numbers, then texts. */
static const char *const fields[] = {
    "term",         "commit_index",     "applied_index", "last_index",   "lmdb_applied_index",
    "digest_index", "checkpoint_index", "uptime_ms",     "state_digest", "checkpoint_digest",
    "version",      "cluster_id"};

#define FIELDS_COUNT (sizeof fields / sizeof fields[0])

uint64_t vxc_census_number(const json_t *status, const char *name)
{
    const json_t *value = json_object_get(status, name);
    return json_is_integer(value) ? (uint64_t)json_integer_value(value) : 0;
}

/* ---- whom to ask ---- */

static void add_row(struct vxc_census *census, uint64_t id, const char *address)
{
    for (size_t i = 0; i < census->count; i++) {
        if (address[0] != '\0' && strcmp(census->rows[i].address, address) == 0) {
            return;
        }
    }
    if (census->count < VXC_CENSUS_MAX) {
        struct vxc_census_row *row = &census->rows[census->count++];
        *row = (struct vxc_census_row){.id = id};
        (void)snprintf(row->address, sizeof row->address, "%s", address);
    }
}

static void add_endpoints(struct vxc_census *census, const char *list)
{
    const char *word;
    size_t size;

    while (vxc_text_list_next(&list, &word, &size)) {
        char address[VXC_MEMBER_ADDRESS_SIZE];
        if (size > 0 && size < sizeof address) {
            memcpy(address, word, size);
            address[size] = '\0';
            add_row(census, 0, address);
        }
    }
}

bool vxc_census_is_endpoint(const char *endpoints, const char *address)
{
    const char *word;
    size_t size;

    while (vxc_text_list_next(&endpoints, &word, &size)) {
        if (size == strlen(address) && memcmp(word, address, size) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- asking ---- */

/* One node that is being asked. */
struct question {
    struct vxc_client *client; /* NULL = nobody to ask */
    bool done;
    json_t *status;
    struct vxc_error err; /* why there is no status */
};

static void on_status(void *data, const struct vxc_reply *reply)
{
    struct question *q = data;

    q->done = true;
    if (reply->code == VXC_OK) {
        q->status = json_loadb(reply->value.data, reply->value.size, JSON_ALLOW_NUL, NULL);
    } else {
        (void)vxc_error_set(&q->err, reply->code, "%s", reply->message);
    }
}

/* pin: the cluster that the node must belong to; NULL = any. */
static int ask(struct vxc_cli *cli, const char *address, const struct vxc_cluster_pin *pin,
               uint64_t timeout_ms, struct question *q)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    int rv;

    options.endpoints = address;
    options.client_name = "vxc status";
    request.timeout_ms = (int64_t)timeout_ms;
    *q = (struct question){.done = true};
    rv = vxc_client_create(&options, &q->client);
    if (rv == VXC_EADDRESS) {
        return 0; /* a member whose address is not known */
    }
    if (rv == VXC_OK) {
        if (pin != NULL) {
            vxc_client_pin(q->client, pin);
        }
        vxc_client_stay(q->client);
        vxc_client_heed_refusals(q->client);
        q->done = false;
        rv = vxc_client_submit(q->client, &request, q, on_status);
    }
    return rv == VXC_OK ? 0 : vxc_cli_fail_code(cli, rv, "");
}

/* A place where nobody listens is not asked a second time. */
static bool is_over(const struct question *q)
{
    return q->done || (!vxc_client_reached(q->client) && vxc_client_message(q->client)[0] != '\0');
}

/* A turn of all; false when nothing is left to wait for. */
static bool wait_for_answers(struct question *questions, size_t count)
{
    struct pollfd fds[VXC_CENSUS_MAX];
    int64_t timeout_ms = -1;
    nfds_t open = 0;

    for (size_t i = 0; i < count; i++) {
        struct question *q = &questions[i];
        if (q->done) {
            continue;
        }
        (void)vxc_client_dispatch(q->client);
        if (is_over(q)) {
            q->done = true;
            continue;
        }
        const int64_t own_ms = vxc_client_timeout_ms(q->client);
        timeout_ms = own_ms >= 0 && (timeout_ms < 0 || own_ms < timeout_ms) ? own_ms : timeout_ms;
        fds[open++] = (struct pollfd){.fd = vxc_client_fd(q->client),
                                      .events = vxc_client_poll_events(q->client)};
    }
    if (open > 0) {
        (void)poll(fds, open, (int)timeout_ms); /* each has its deadline */
    }
    return open > 0;
}

/* False if either status lacks the field, or has zeros in it: a node without a cluster id yet. */
static bool differ_in(const json_t *a, const json_t *b, const char *name)
{
    const char *x = json_string_value(json_object_get(a, name));
    const char *y = json_string_value(json_object_get(b, name));

    return x != NULL && y != NULL && x[strspn(x, "0")] != '\0' && y[strspn(y, "0")] != '\0' &&
           strcmp(x, y) != 0;
}

/* Copies of one data directory have the same cluster id and node id, but not the same start. */
static bool are_split(const struct vxc_census_row *a, const struct vxc_census_row *b)
{
    return differ_in(a->status, b->status, "cluster_id") ||
           (a->id == b->id && differ_in(a->status, b->status, "start_id"));
}

bool vxc_census_find_split(const struct vxc_census *census, char *text, size_t size)
{
    for (const struct vxc_census_row *b = census->rows; b < census->rows + census->count; b++) {
        if (b->is_other_cluster) {
            (void)snprintf(text, size,
                           "%.100s, the address of member %llu, leads to a different cluster",
                           b->address, (unsigned long long)b->id);
            return true;
        }
        for (const struct vxc_census_row *a = census->rows; a < b; a++) {
            if (differ_in(a->status, b->status, "cluster_id")) {
                (void)snprintf(
                    text, size,
                    "the endpoints belong to different clusters: %.60s to %.32s, %.60s to %.32s",
                    a->address, json_string_value(json_object_get(a->status, "cluster_id")),
                    b->address, json_string_value(json_object_get(b->status, "cluster_id")));
                return true;
            }
            if (are_split(a, b)) {
                (void)snprintf(
                    text, size,
                    "%.60s and %.60s are different nodes with the id %llu: a data directory "
                    "was copied or restored twice",
                    a->address, b->address, (unsigned long long)b->id);
                return true;
            }
        }
    }
    return false;
}

/* What one node is known by twice becomes one row; its own name for itself counts. */
static void settle(struct vxc_census *census)
{
    size_t kept = 0;

    for (size_t i = 0; i < census->count; i++) {
        struct vxc_census_row *row = &census->rows[i];
        bool known = false;
        if (row->status != NULL) {
            row->id = vxc_census_number(row->status, "node_id");
        }
        for (size_t k = 0; row->id != 0 && k < kept; k++) {
            struct vxc_census_row *other = &census->rows[k];
            if (other->id == row->id && !are_split(other, row)) {
                known = true;
                if (other->status == NULL) { /* it answers under the other name only */
                    other->status = row->status;
                    row->status = NULL;
                }
                break;
            }
        }
        if (known) {
            json_decref(row->status);
        } else {
            census->rows[kept++] = *row;
        }
    }
    census->count = kept;
}

static int by_id(const void *a, const void *b)
{
    /* the nameless last */
    const uint64_t x = ((const struct vxc_census_row *)a)->id - 1;
    const uint64_t y = ((const struct vxc_census_row *)b)->id - 1;

    return (x > y) - (x < y);
}

int vxc_census_take(struct vxc_cli *cli, const struct vxc_members *members,
                    struct vxc_census *census)
{
    const uint64_t timeout_ms = cli->timeout_ms < VXC_CENSUS_MS ? cli->timeout_ms : VXC_CENSUS_MS;
    struct question questions[VXC_CENSUS_MAX];
    struct vxc_cluster_pin pin = {0};
    size_t asked = 0, answers = 0;
    int rv = 0;

    if (cli->client != NULL) {
        vxc_client_cluster_id(cli->client, &pin);
    }
    census->count = 0;
    for (size_t i = 0; i < members->count; i++) {
        add_row(census, members->list[i].id, members->list[i].address);
    }
    add_endpoints(census, cli->endpoints);
    for (; rv == 0 && asked < census->count; asked++) {
        const char *address = census->rows[asked].address;
        rv = ask(cli, address, vxc_census_is_endpoint(cli->endpoints, address) ? NULL : &pin,
                 timeout_ms, &questions[asked]);
    }
    while (rv == 0 && wait_for_answers(questions, asked)) {
    }
    for (size_t i = 0; i < asked; i++) {
        answers += questions[i].status != NULL;
    }
    for (size_t i = 0; i < asked; i++) {
        if (questions[i].client != NULL && vxc_client_found_other_cluster(questions[i].client)) {
            census->rows[i].is_other_cluster = true;
            vxc_cli_say(cli, "%s, the address of member %llu, leads to a different cluster",
                        census->rows[i].address, (unsigned long long)census->rows[i].id);
        }
        if (questions[i].err.code == VXC_EDENIED && answers > 0) {
            vxc_cli_say(cli, "%s denies access: %s", census->rows[i].address,
                        questions[i].err.text);
        }
        vxc_client_free(questions[i].client); /* ends what is under way: on_status once more */
        census->rows[i].status = questions[i].status;
    }
    settle(census);
    qsort(census->rows, census->count, sizeof census->rows[0], by_id);
    return rv;
}

json_t *vxc_census_ask(struct vxc_cli *cli, const char *address, uint64_t timeout_ms,
                       struct vxc_error *denial)
{
    struct question q;

    if (ask(cli, address, NULL, timeout_ms, &q) == 0) {
        while (wait_for_answers(&q, 1)) {
        }
    }
    if (denial != NULL && q.err.code == VXC_EDENIED) {
        *denial = q.err;
    }
    vxc_client_free(q.client); /* ends what is under way: on_status once more */
    return q.status;
}

void vxc_census_free(struct vxc_census *census)
{
    for (size_t i = 0; i < census->count; i++) {
        json_decref(census->rows[i].status);
    }
    census->count = 0;
}

/* ---- showing ---- */

static const char *role_of(const struct vxc_census_row *row)
{
    const char *role = json_string_value(json_object_get(row->status, "role"));
    return role == NULL ? "unreachable" : role;
}

json_t *vxc_census_json(const struct vxc_census *census)
{
    json_t *list = json_array();

    for (size_t i = 0; i < census->count; i++) {
        const struct vxc_census_row *row = &census->rows[i];
        json_t *member = json_object();
        (void)json_object_set_new(member, "id",
                                  row->id == 0 ? json_null() : json_integer((json_int_t)row->id));
        (void)json_object_set_new(member, "address", json_string(row->address));
        (void)json_object_set_new(member, "role", json_string(role_of(row)));
        for (size_t f = 0; f < FIELDS_COUNT; f++) {
            json_t *value = json_object_get(row->status, fields[f]);
            if (value != NULL || row->status == NULL) {
                (void)json_object_set_new(member, fields[f],
                                          value == NULL ? json_null() : json_incref(value));
            }
        }
        (void)json_array_append_new(list, member); /* out of memory shortens a status */
    }
    return list;
}
