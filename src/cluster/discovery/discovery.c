#include "cluster/discovery/discovery.h"

#include "base/memory.h"
#include "base/system/lookup.h"
#include "base/timing/backoff.h"
#include "cluster/cluster_internal.h"
#include "cluster/discovery/channel.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

enum {
    /* the --discover names, the primary, and the extra addresses */
    NAMES_MAX = 2 * VXC_CONFIGURATION_MEMBERS_MAX + 1,
    LOOKUP_POLL_MS = 10,
};

/* A host name or address that the current round resolves and queries. */
struct name_lookup {
    char text[VXC_ADDRESS_TEXT_MAX];
    struct vxc_endpoint endpoint;
    struct vxc_lookup lookup;
    bool is_pending;
};

/* One dialed connection, until its on_close. */
struct discovery_query {
    struct vxc_discovery *discovery; /* NULL once the answer is complete */
    size_t index;                    /* in discovery->answers */
    struct vxc_discovery_channel channel;
    struct vxc_conn_hooks hooks;
};

struct vxc_discovery {
    struct vxc_discovery_options options;
    struct vxc_secrets secrets;
    struct name_lookup names[NAMES_MAX];
    uint32_t given_count; /* names from --discover; the primary's slot is next */
    uint32_t name_count;

    bool is_in_round;
    uint64_t due_ms; /* the end of this round, or the start of the next */
    size_t count;
    struct vxc_discovery_query_result *answers; /* NULL if this node only responds */
    struct discovery_query *probes[VXC_DISCOVERY_ADDRESSES_MAX]; /* by answer; NULL if complete */
    size_t previous_count;
    struct vxc_discovery_query_result *previous; /* the answers of the last round */
};

/* Errors and changes are ignored here, because vxc_cluster_reload_secrets() logs them. */
static void reload_secrets(struct vxc_discovery *d)
{
    for (enum vxc_secret_slot i = 0; i < VXC_SECRET_COUNT; i++) {
        struct vxc_error err;
        bool changed;

        (void)vxc_secrets_reload(&d->secrets, i, &changed, &err);
    }
}

/* ---- responding ---- */

void vxc_discovery_accept(struct vxc_discovery *d, struct vxc_conn *conn,
                          const struct vxc_frame *frame)
{
    static const struct vxc_conn_hooks no_hooks = {
        0}; /* a closed connection without user data calls no hooks */
    struct vxc_discovery_channel channel = {
        .conn = conn, .secrets = &d->secrets, .refuses_anonymous = d->options.refuses_anonymous};
    struct vxc_discovery_request request;
    struct vxc_discovery_response response = {0};
    struct vxc_error err = {0};
    int rv;

    vxc_conn_set_owner(conn, &no_hooks, NULL);
    reload_secrets(d);
    rv = vxc_discovery_read_request(&channel, frame, &request, &err);
    if (rv == 0) {
        d->options.respond(d->options.data, &request, &response);
        rv = vxc_discovery_send_response(&channel, &response, &err);
    }
    if (rv != 0) {
        vxc_peer_send_error(conn, 0, rv, err.text);
    }
    vxc_buffer_free(&channel.transcript.bytes);
    vxc_conn_disconnect(conn, VXC_ECLOSED, "the discovery request is answered", true);
}

/* ---- querying one address ---- */

static void complete_query(struct discovery_query *probe)
{
    probe->discovery->probes[probe->index] = NULL;
    probe->discovery = NULL;
}

static void complete_and_close(struct discovery_query *probe)
{
    complete_query(probe);
    vxc_conn_disconnect(probe->channel.conn, VXC_ECANCELED, "the discovery exchange is over",
                        false);
}

static void *on_open(void *data, struct vxc_conn *conn)
{
    struct discovery_query *probe = data;
    struct vxc_discovery *d = probe->discovery;
    struct vxc_discovery_request request = {0};

    (void)conn;
    if (d == NULL) {
        return NULL;
    }
    d->options.request(d->options.data, &request);
    if (vxc_discovery_send_request(&probe->channel, d->options.clock, &request,
                                   &d->answers[probe->index].error) != 0) {
        complete_and_close(probe);
    }
    return probe;
}

static void on_frame(void *data, struct vxc_conn *conn, const struct vxc_frame *frame)
{
    struct discovery_query *probe = data;
    struct vxc_discovery_query_result *answer;

    (void)conn;
    if (probe->discovery == NULL) {
        return;
    }
    answer = &probe->discovery->answers[probe->index];
    answer->error.code =
        vxc_discovery_read_response(&probe->channel, frame, &answer->response, &answer->error);
    complete_and_close(probe);
}

static void on_close(void *data, struct vxc_conn *conn, int code, const char *reason)
{
    struct discovery_query *probe = data;

    (void)conn;
    if (probe->discovery != NULL) {
        (void)vxc_error_set(&probe->discovery->answers[probe->index].error,
                            code != 0 ? code : VXC_ECLOSED, "%s", reason);
        complete_query(probe);
    }
    vxc_buffer_free(&probe->channel.transcript.bytes);
    vxc_free(probe);
}

static void dial(struct vxc_discovery *d, struct vxc_discovery_query_result *answer)
{
    struct discovery_query *probe;

    if (d->secrets.slots[VXC_SECRET_OWN].bytes.size == 0 &&
        !vxc_address_is_loopback(answer->address)) {
        (void)vxc_error_set(&answer->error, VXC_ESECRET,
                            "not on loopback: give all nodes the same --secret-file");
        return;
    }
    probe = vxc_calloc(1, sizeof *probe);
    if (probe == NULL) {
        (void)vxc_error_set(&answer->error, VXC_ENOMEM, "out of memory");
        return;
    }
    *probe = (struct discovery_query){
        .discovery = d,
        .index = (size_t)(answer - d->answers),
        .channel = {.secrets = &d->secrets, .refuses_anonymous = d->options.refuses_anonymous},
        .hooks = {.data = probe,
                  .on_open = on_open,
                  .on_frame = on_frame,
                  .on_close = on_close,
                  .frame_size_max = VXC_PEER_HANDSHAKE_FRAME_SIZE_MAX},
    };
    if (vxc_listener_dial(d->options.listener, answer->address, 0, &probe->hooks,
                          &probe->channel.conn, &answer->error) != 0) {
        vxc_free(probe);
        return;
    }
    d->probes[probe->index] = probe;
}

static void query_address(struct vxc_discovery *d, struct vxc_discovery_query_result *answer)
{
    for (size_t i = 0; d->options.is_current != NULL && i < d->previous_count; i++) {
        const struct vxc_discovery_query_result *previous = &d->previous[i];

        if (strcmp(previous->address, answer->address) == 0 &&
            d->options.is_current(d->options.data, previous)) {
            answer->queried_ms = previous->queried_ms;
            answer->error = previous->error;
            answer->response = previous->response;
            return;
        }
    }
    answer->queried_ms = vxc_clock_ms(d->options.clock);
    dial(d, answer);
}

/* ---- rounds ---- */

/* Adds an answer that has no response yet. Returns NULL if the address already has one, or if there
 * are too many. The last slot then holds an error, so that the round cannot appear complete. */
static struct vxc_discovery_query_result *
add_pending_answer(struct vxc_discovery *d, const struct name_lookup *name, const char *address)
{
    struct vxc_discovery_query_result *answer;

    for (size_t i = 0; i < d->count; i++) {
        if (strcmp(d->answers[i].address, address) == 0) {
            return NULL;
        }
    }
    if (d->count == VXC_DISCOVERY_ADDRESSES_MAX) {
        return NULL;
    }
    answer = &d->answers[d->count++];
    memset(answer, 0, sizeof *answer);
    (void)snprintf(answer->address, sizeof answer->address, "%s", address);
    answer->position = (uint32_t)(name - d->names);
    answer->is_referral = answer->position >= d->given_count;
    if (d->count == VXC_DISCOVERY_ADDRESSES_MAX) {
        (void)vxc_error_set(&answer->error, VXC_ELIMIT,
                            "--discover has %u or more addresses; name fewer",
                            VXC_DISCOVERY_ADDRESSES_MAX);
        return NULL;
    }
    (void)vxc_error_set(&answer->error, VXC_ETIMEOUT, "no response");
    return answer;
}

static void record_name_lookup_failure(struct vxc_discovery *d, const struct name_lookup *name,
                                       const struct vxc_error *err)
{
    struct vxc_discovery_query_result *answer = add_pending_answer(d, name, name->text);

    if (answer != NULL) {
        answer->error = *err;
    }
}

static bool is_loopback(const union vxc_address *address)
{
    return address->any.sa_family == AF_INET6
               ? IN6_IS_ADDR_LOOPBACK(&address->ipv6.sin6_addr)
               : ntohl(address->ipv4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

/* Prefers non-loopback addresses, because /etc/hosts often maps a host's own name to loopback, and
 * then the preferred IP version, because a node usually listens on only one. */
static int address_preference_rank(const struct vxc_discovery *d, const union vxc_address *address)
{
    return 2 * !is_loopback(address) +
           ((address->any.sa_family == AF_INET6) == d->options.prefers_ipv6);
}

static void keep_most_preferred_addresses(const struct vxc_discovery *d,
                                          struct vxc_addresses *found)
{
    int best = 0;
    size_t count = 0;

    for (size_t i = 0; i < found->count; i++) {
        best = address_preference_rank(d, &found->list[i]) > best
                   ? address_preference_rank(d, &found->list[i])
                   : best;
    }
    for (size_t i = 0; i < found->count; i++) {
        if (address_preference_rank(d, &found->list[i]) == best) {
            found->list[count++] = found->list[i];
        }
    }
    found->count = count;
}

static void query_addresses(struct vxc_discovery *d, const struct name_lookup *name,
                            struct vxc_addresses *found)
{
    keep_most_preferred_addresses(d, found);
    for (size_t i = 0; i < found->count; i++) {
        const socklen_t size = vxc_address_set_port(&found->list[i], name->endpoint.port);
        char ip_address[INET6_ADDRSTRLEN + 16] = ""; /* with space for an IPv6 scope */
        const char *host = ip_address;
        char address[VXC_ADDRESS_TEXT_MAX];
        struct vxc_discovery_query_result *answer;

        /* On failure the host stays empty, and the dial fails. */
        (void)getnameinfo(&found->list[i].any, size, ip_address, sizeof ip_address, NULL, 0,
                          NI_NUMERICHOST);
        if (d->options.network_host != NULL && is_loopback(&found->list[i]) &&
            !vxc_host_is_loopback(name->endpoint.host)) {
            host = d->options.network_host;
        }
        (void)snprintf(address, sizeof address,
                       strchr(host, ':') != NULL ? "[%.100s]:%s" : "%.100s:%s", host,
                       name->endpoint.port);
        answer = add_pending_answer(d, name, address);
        if (answer != NULL) {
            /* Keep the host name only if it identifies one node. A sole --discover name denotes all
             * nodes, even while it has one address. */
            (void)snprintf(answer->name, sizeof answer->name, "%s",
                           found->count == 1 && d->given_count > 1 ? name->text : address);
            query_address(d, answer);
        }
    }
}

static void end_lookup(struct vxc_discovery *d, struct name_lookup *name)
{
    struct vxc_addresses found;
    struct vxc_error err = {0};

    name->is_pending = false;
    if (vxc_lookup_end(&name->lookup, &found, &err) == 0) {
        query_addresses(d, name, &found);
    } else {
        record_name_lookup_failure(d, name, &err);
    }
}

static void begin_round(struct vxc_discovery *d, uint64_t now_ms)
{
    struct vxc_discovery_query_result *unused = d->previous;
    struct vxc_cluster_address_list extra = {0};

    d->options.add_addresses(d->options.data, &extra);
    d->name_count = d->given_count + 1;
    for (uint32_t i = 0; i < extra.count; i++) {
        memcpy(d->names[d->name_count++].text, extra.members[i].address, VXC_ADDRESS_TEXT_MAX);
    }
    d->is_in_round = true;
    d->due_ms = now_ms + VXC_DISCOVERY_ROUND_MS;
    d->previous = d->answers;
    d->previous_count = d->count;
    d->answers = unused;
    d->count = 0;
    reload_secrets(d);
    for (struct name_lookup *name = d->names; name < d->names + d->name_count; name++) {
        struct vxc_error err = {0};

        if (vxc_endpoint_parse(name->text, strlen(name->text), &name->endpoint) != 0) {
            continue; /* the slot for the primary's address is empty */
        }
        name->is_pending = vxc_lookup_begin(&name->lookup, name->endpoint.host, &err) == 0;
        if (!name->is_pending) {
            record_name_lookup_failure(d, name, &err);
        }
    }
}

static void cancel_pending_queries(struct vxc_discovery *d)
{
    static const struct vxc_error timeout_error = {.code = VXC_ETIMEOUT,
                                                   .text = "the DNS lookup timed out"};

    for (struct name_lookup *name = d->names; name < d->names + d->name_count; name++) {
        if (name->is_pending) {
            name->is_pending = false;
            (void)vxc_lookup_end(&name->lookup, NULL,
                                 NULL); /* a lookup that completes late is used by the next round */
            record_name_lookup_failure(d, name, &timeout_error);
        }
    }
    for (size_t i = 0; i < d->count; i++) {
        if (d->probes[i] != NULL) {
            complete_and_close(d->probes[i]);
        }
    }
    d->is_in_round = false;
}

/* Chooses the primary's address to query next round. It is kept while it responds as the
 * primary. */
static void choose_primary_address_to_query(struct vxc_discovery *d)
{
    char *referral = d->names[d->given_count].text;
    const char *named = "";

    for (size_t i = 0; i < d->count; i++) {
        const struct vxc_discovery_query_result *answer = &d->answers[i];

        if (answer->error.code == 0 && answer->response.is_primary) {
            if (answer->position == d->given_count) {
                return;
            }
            named = "";
            break;
        }
        if (answer->error.code == 0 && answer->response.primary[0] != '\0') {
            named = answer->response.primary;
        }
    }
    (void)snprintf(referral, VXC_ADDRESS_TEXT_MAX, "%s", named);
}

static void end_round(struct vxc_discovery *d, uint64_t now_ms)
{
    const struct vxc_clock *clock = d->options.clock;
    uint64_t pause_ms;
    uint32_t random;

    cancel_pending_queries(d);
    if (d->count == VXC_DISCOVERY_ADDRESSES_MAX) {
        /* move the overflow error first, so that it is logged */
        const struct vxc_discovery_query_result overflow = d->answers[d->count - 1];

        d->answers[d->count - 1] = d->answers[0];
        d->answers[0] = overflow;
    }
    choose_primary_address_to_query(d);
    pause_ms = d->options.on_round(d->options.data, d->answers, d->count);
    clock->random(clock->data, &random, sizeof random);
    d->due_ms = now_ms + vxc_backoff_jitter(pause_ms, random);
}

uint64_t vxc_discovery_turn(struct vxc_discovery *d)
{
    bool is_resolving = false;
    bool is_querying = false;
    uint64_t now_ms;

    if (d->given_count == 0) {
        return UINT64_MAX;
    }
    now_ms = vxc_clock_ms(d->options.clock);
    if (!d->is_in_round) {
        if (now_ms < d->due_ms) {
            return d->due_ms - now_ms;
        }
        begin_round(d, now_ms);
    }
    for (struct name_lookup *name = d->names; name < d->names + d->name_count; name++) {
        if (name->is_pending && vxc_lookup_is_done(&name->lookup)) {
            end_lookup(d, name);
        }
        is_resolving = is_resolving || name->is_pending;
    }
    for (size_t i = 0; i < d->count; i++) {
        is_querying = is_querying || d->probes[i] != NULL;
    }
    if (now_ms >= d->due_ms || !(is_resolving || is_querying)) {
        end_round(d, now_ms);
        return 0; /* the owner may have proposed or decided something */
    }
    return is_resolving ? LOOKUP_POLL_MS : d->due_ms - now_ms;
}

/* ---- creation and teardown ---- */

int vxc_discovery_create(const struct vxc_discovery_options *options, struct vxc_discovery **out,
                         struct vxc_error *err)
{
    struct vxc_discovery *d = vxc_calloc(1, sizeof *d);
    const uint32_t count = options->names->count;

    if (d != NULL && count > 0) {
        d->answers = vxc_calloc(VXC_DISCOVERY_ADDRESSES_MAX, sizeof *d->answers);
        d->previous = vxc_calloc(VXC_DISCOVERY_ADDRESSES_MAX, sizeof *d->previous);
    }
    if (d == NULL || (count > 0 && (d->answers == NULL || d->previous == NULL)) ||
        vxc_buffer_append(&d->secrets.slots[VXC_SECRET_OWN].bytes, options->secret.data,
                          options->secret.size) != 0) {
        vxc_discovery_free(d);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    d->options = *options;
    d->secrets.path = options->secret.size > 0 ? options->secret_file : NULL;
    d->given_count = count;
    for (uint32_t i = 0; i < count; i++) {
        memcpy(d->names[i].text, options->names->members[i].address, VXC_ADDRESS_TEXT_MAX);
    }
    *out = d;
    return 0;
}

void vxc_discovery_free(struct vxc_discovery *d)
{
    if (d == NULL) {
        return;
    }
    cancel_pending_queries(d);
    vxc_secrets_free(&d->secrets);
    vxc_free(d->answers);
    vxc_free(d->previous);
    vxc_free(d);
}
