/* Determines the id of a starting node, and runs VXC_STATE_DISCOVERING; see discover.h. */
#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "cluster/discovery/formation.h"
#include "node/lifecycle/discover.h"
#include "node/node_internal.h"
#include "wire/message.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RECORD_FILE "discovery"

enum { RECORD_SIZE_MAX = 8192 }; /* bytes; 16 founders with the longest addresses take 5.2 KiB */

struct vxc_candidate {
    struct vxc_node *node;
    struct vxc_formation formation;
    uint8_t pinned_id[VXC_CLUSTER_ID_SIZE];
    /* set if saving the record failed; discovery requests are then rejected */
    struct vxc_error failure;
    uint64_t began_ms;
    uint64_t listen_ms; /* how long after began_ms the node must not found a cluster */
    uint64_t pause_ms;
    char logged[VXC_ERROR_TEXT_MAX]; /* the reason that was logged last */
    uint64_t logged_ms;
};

/* ---- DATA/discovery ---- */

/* Leaves *record zeroed if the file does not exist. */
[[nodiscard]] static int load_discovery_record(const struct vxc_node *n,
                                               struct vxc_formation_record *record,
                                               struct vxc_error *err)
{
    uint8_t bytes[RECORD_SIZE_MAX];
    size_t size = sizeof bytes;
    int rv = vxc_identity_read_file(&n->identity, RECORD_FILE, bytes, &size, err);

    if (rv != 0) {
        return rv == VXC_ENOTFOUND ? 0 : rv;
    }
    rv = vxc_formation_record_decode(vxc_slice(bytes, size), record);
    return rv == 0 ? 0
                   : vxc_error_set(err, rv,
                                   "%s/" RECORD_FILE " %s: restart the node with an empty data "
                                   "directory",
                                   n->options.data,
                                   rv == VXC_EVERSION ? "was written by a newer version"
                                                      : "is corrupt");
}

[[nodiscard]] static int save_discovery_record(const struct vxc_candidate *c, struct vxc_error *err)
{
    struct vxc_buffer bytes = {0};
    const int rv = vxc_formation_record_encode(&c->formation.record, &bytes) != 0
                       ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                       : vxc_identity_write_file(&c->node->identity, RECORD_FILE,
                                                 vxc_buffer_slice(&bytes), err);

    vxc_buffer_free(&bytes);
    return rv;
}

void vxc_node_delete_discovery_file(struct vxc_node *n)
{
    char path[1200];

    vxc_identity_path(&n->identity, RECORD_FILE, path);
    (void)unlink(path); /* on failure, the next start retries */
}

/* ---- connections ---- */

static void *on_open(void *data, struct vxc_conn *conn)
{
    (void)conn;
    return data;
}

/* Only the server log has the reason for waiting, because this client is not authenticated. */
static void on_frame(void *data, struct vxc_conn *conn, const struct vxc_frame *frame)
{
    static const char text[] = "this node has an empty data directory and has not joined a cluster "
                               "yet; see 'discovery waiting' in its server log";
    struct vxc_candidate *c = data;

    if (frame->kind == VXC_KIND_PEER_HELLO && c->listen_ms != 0) {
        /* this peer hello is unauthenticated, so it may only delay founding a cluster */
        c->listen_ms = VXC_DISCOVERY_LISTEN_MS_MAX;
    }
    if (frame->kind == VXC_KIND_PEER_DISCOVER && c->failure.code == 0) {
        vxc_discovery_accept(c->node->discovery, conn, frame);
        return;
    }
    /* Clients retry the same endpoint after VXC_EBUSY, and the next one after VXC_ENOTPRIMARY. */
    vxc_peer_send_error(conn, frame->request_id,
                        frame->kind < VXC_KIND_PEER_HELLO ? VXC_ENOTPRIMARY : VXC_EBUSY, text);
    vxc_conn_disconnect(conn, VXC_EBUSY, text, true);
}

static void on_close(void *data, struct vxc_conn *conn, int code, const char *reason)
{
    (void)data, (void)conn, (void)code, (void)reason;
}

static void fill_request(void *data, struct vxc_discovery_request *out)
{
    vxc_formation_fill_request(&((const struct vxc_candidate *)data)->formation, out);
}

static void respond(void *data, const struct vxc_discovery_request *request,
                    struct vxc_discovery_response *out)
{
    struct vxc_candidate *c = data;

    vxc_formation_on_request(&c->formation, request);
    vxc_formation_fill_response(&c->formation, out);
}

static void add_extra_addresses(void *data, struct vxc_cluster_address_list *extra)
{
    const struct vxc_candidate *c = data;

    memcpy(extra->members[extra->count++].address, c->formation.contact.address,
           VXC_ADDRESS_TEXT_MAX);
}

/* ---- rounds ---- */

/* A node that listens on all interfaces prefers the address at which --discover reached it. */
static void find_own_address(struct vxc_candidate *c,
                             const struct vxc_discovery_query_result *answers, size_t count)
{
    bool spans_machines = false;

    for (size_t i = 0; i < count; i++) {
        spans_machines = spans_machines || !vxc_address_is_loopback(answers[i].address);
    }
    for (size_t i = count; c->node->advertised_is_guess && i > 0; i--) {
        if (answers[i - 1].error.code == 0 &&
            answers[i - 1].response.run_id == c->formation.run_id &&
            !(spans_machines && vxc_address_is_loopback(answers[i - 1].name))) {
            memcpy(c->formation.address, answers[i - 1].name, sizeof c->formation.address);
        }
    }
    if (c->formation.address[0] == '\0') {
        memcpy(c->formation.address, c->node->advertised, sizeof c->formation.address);
    }
}

/* Logs why discovery is waiting. Rate-limited, because the reason changes quickly during a normal
 * start. */
static void log_discovery_wait_reason(struct vxc_candidate *c, uint64_t now_ms)
{
    const bool is_new = strcmp(c->logged, c->formation.reason) != 0;

    if (now_ms - c->logged_ms >= (is_new ? VXC_DISCOVERY_LOG_MS : VXC_DISCOVERY_LOG_REPEAT_MS)) {
        memcpy(c->logged, c->formation.reason, sizeof c->logged);
        c->logged_ms = now_ms;
        vxc_logger_event(&c->node->logger, VXC_LOGGED_DISCOVERY_WAITING, "reason=\"%s\"",
                         c->logged);
    }
}

static uint64_t on_discovery_round(void *data, const struct vxc_discovery_query_result *answers,
                                   size_t count)
{
    struct vxc_candidate *c = data;
    char before[sizeof c->formation.reason];

    if (c->failure.code != 0 || c->formation.record.node_id != 0) {
        return VXC_DISCOVERY_PAUSE_MS_MAX; /* discovery ends in this turn */
    }
    memcpy(before, c->formation.reason, sizeof before);
    find_own_address(c, answers, count);
    c->formation.is_listening = vxc_clock_ms(c->node->clock) < c->began_ms + c->listen_ms;
    if (vxc_formation_decide(&c->formation, answers, count) == VXC_FORMATION_WAIT) {
        vxc_status_probe_set_startup_wait(&c->node->probe, "discovery: ", c->formation.reason);
        log_discovery_wait_reason(c, vxc_clock_ms(c->node->clock));
    } else {
        (void)save_discovery_record(c, &c->failure); /* vxc_node_discover() checks c->failure */
    }
    c->pause_ms = strcmp(before, c->formation.reason) != 0
                      ? VXC_DISCOVERY_PAUSE_MS_MIN
                      : vxc_min_u64(c->pause_ms + c->pause_ms / 4, VXC_DISCOVERY_PAUSE_MS_MAX);
    return c->pause_ms;
}

[[nodiscard]] static int start_discovery_rounds(struct vxc_candidate *c, struct vxc_error *err)
{
    struct vxc_node *n = c->node;
    struct vxc_formation *f = &c->formation;
    const struct vxc_conn_hooks conn_hooks = {.data = c,
                                              .on_open = on_open,
                                              .on_frame = on_frame,
                                              .on_close = on_close,
                                              .frame_size_max = VXC_PEER_HANDSHAKE_FRAME_SIZE_MAX};
    const struct vxc_discovery_options hooks = {.data = c,
                                                .request = fill_request,
                                                .respond = respond,
                                                .add_addresses = add_extra_addresses,
                                                .on_round = on_discovery_round};
    int rv = 0;

    f->expect = (uint32_t)n->options.expect;
    f->pinned_id =
        vxc_founding_configured_cluster_id(&n->founding, c->pinned_id) ? c->pinned_id : NULL;
    vxc_site_name_copy(f->site, vxc_slice_of_string(n->options.site));
    c->began_ms = c->logged_ms = vxc_clock_ms(n->clock);
    c->listen_ms = n->secret.size > 0 ? VXC_DISCOVERY_LISTEN_MS : 0;
    while (f->run_id == 0) {
        n->clock->random(n->clock->data, &f->run_id, sizeof f->run_id);
    }
    if (f->record.incarnation == 0) {
        f->record.incarnation = vxc_identity_new_incarnation();
        rv = save_discovery_record(c, err);
    }
    rv = rv != 0 ? rv : vxc_node_listen(n, &conn_hooks, err);
    rv = rv != 0 ? rv : vxc_node_open_discovery(n, &hooks, err);
    if (rv != 0) {
        return rv;
    }
    if (!n->advertised_is_guess) {
        /* a guessed address is used only as a last resort, after the first discovery round */
        find_own_address(c, NULL, 0);
    }
    vxc_node_enter_state(n, VXC_STATE_DISCOVERING);
    vxc_status_probe_set_startup_wait(&n->probe, "discovery: resolving and contacting ",
                                      n->options.discover);
    return 0;
}

void vxc_node_close_candidate(struct vxc_node *n)
{
    if (n->candidate == NULL) {
        return;
    }
    vxc_discovery_free(n->discovery);
    n->discovery = NULL;
    if (n->listener != NULL) { /* later on_close calls do not use the candidate */
        vxc_listener_close(n->listener);
        n->listener = NULL;
    }
    n->address[0] = '\0';
    n->advertised_is_guess = false;
    vxc_free(n->candidate);
    n->candidate = NULL;
}

/* ---- the identity ---- */

[[nodiscard]] static int claim_directory(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_formation_record *record = &n->candidate->formation.record;
    int rv;

    if (record->node_id != 0 && n->identity.fresh) {
        n->identity.node_id = record->node_id;
        n->identity.incarnation = record->incarnation;
    }
    if (record->node_id != 0 && record->incarnation == n->identity.incarnation) {
        n->founding.is_discovered = true;
        memcpy(n->founding.discovered_id, record->cluster_id, sizeof record->cluster_id);
        n->founding.spec = record->addresses;
    }
    if (n->options.discover[0] != '\0') {
        n->options.node_id = n->identity.node_id;
        n->logger.node_id = n->identity.node_id;
    }
    vxc_node_close_candidate(n);
    rv = vxc_identity_register_start(&n->identity, n->options.node_id, err);
    if (rv == 0) {
        vxc_node_enter_state(n, VXC_STATE_RECOVERING);
    }
    return rv;
}

int vxc_node_determine_id(struct vxc_node *n, struct vxc_error *err)
{
    const bool discovers = n->options.discover[0] != '\0';
    struct vxc_candidate *c = n->candidate = vxc_calloc(1, sizeof *c);
    int rv;

    if (c == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    c->node = n;
    if (discovers && n->options.port == 0) {
        const uint16_t recorded = vxc_identity_read_port(&n->identity);

        n->options.port = recorded != 0 ? recorded : VXC_DISCOVERY_PORT;
    }
    rv = load_discovery_record(n, &c->formation.record, err);
    rv = rv != 0 ? rv : vxc_config_parse_discover_option(&n->options, &n->discover_names, err);
    if (rv != 0) {
        return rv;
    }
    return discovers && n->identity.fresh && c->formation.record.node_id == 0
               ? start_discovery_rounds(c, err)
               : claim_directory(n, err);
}

int vxc_node_discover(struct vxc_node *n, uint64_t *wait_ms, struct vxc_error *err)
{
    const struct vxc_candidate *c = n->candidate;
    const struct vxc_formation_record *record = &c->formation.record;
    char id[VXC_CLUSTER_ID_TEXT_SIZE];

    *wait_ms = vxc_discovery_turn(n->discovery);
    vxc_listener_flush(n->listener);
    vxc_node_reload_tls_if_due(n);
    if (c->failure.code != 0) {
        return vxc_error_set(err, c->failure.code, "%s", c->failure.text);
    }
    if (record->node_id == 0) {
        return atomic_load(&n->stops_requested) == 0
                   ? 0
                   : vxc_error_set(err, VXC_ECANCELED,
                                   "the node was stopped before it found a cluster");
    }
    vxc_cluster_id_text(record->cluster_id, id);
    n->logger.node_id = record->node_id;
    vxc_logger_event(&n->logger, VXC_LOGGED_DISCOVERY_FINISHED, "cluster_id=%s founder=%s", id,
                     record->promised.count > 0 ? "true" : "false");
    return claim_directory(n, err);
}
