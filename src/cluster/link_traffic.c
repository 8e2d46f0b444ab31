/* Traffic on open links: replica messages and snapshot transfers. */
#include "cluster/cluster_internal.h"

#include "cluster/compression.h"

#include <stdio.h>

enum {
    PROGRESS_CHECK_MS = 100, /* between checks of a link's progress, which cost a system call */
};

[[nodiscard]] static int send_frame(struct vxc_conn *conn, const struct vxc_message *message,
                                    uint8_t flags, uint32_t request_id)
{
    struct vxc_buffer *out = vxc_conn_out(conn);
    int rv;

    if (out == NULL) {
        return VXC_ECLOSED;
    }
    rv = vxc_message_frame(message, flags, request_id, out);
    if (rv == 0) {
        vxc_conn_mark_dirty(conn);
    }
    return rv;
}

int vxc_peer_send(struct vxc_conn *conn, const struct vxc_message *message, uint8_t flags)
{
    return send_frame(conn, message, flags, 0);
}

int vxc_link_send(struct link *link, const struct vxc_message *message, uint8_t flags)
{
    return send_frame(link->conn, message, flags, 0);
}

void vxc_peer_send_error(struct vxc_conn *conn, uint32_t request_id, int code, const char *text)
{
    struct vxc_message m = {.kind = VXC_KIND_ERROR_REPLY};

    m.error_reply.code = code;
    m.error_reply.message = vxc_slice_of_string(text);
    /* if this fails, the peer sees only the close */
    (void)send_frame(conn, &m, VXC_FRAME_RESPONSE, request_id);
}

/* Passes a snapshot message to on_snapshot_message. Returns true if it is consumed; a snapshot
 * announcement also goes to the engine. */
static bool dispatch_snapshot_message(struct link *link, const struct vxc_frame *frame)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;

    if (frame->kind < VXC_KIND_PEER_IMAGE || frame->kind > VXC_KIND_PEER_IMAGE_BYTES) {
        return false;
    }
    if (vxc_message_decode(frame->kind, frame->payload, &m) != 0) {
        return false; /* the caller rejects it as malformed */
    }
    if (c->on_snapshot_message != NULL) {
        c->on_snapshot_message(c->data, link->peer->id, &m);
    }
    /* A peer_image with term 0 is a response to peer_image_want, not an announcement. */
    return frame->kind != VXC_KIND_PEER_IMAGE || m.peer_image.term == 0;
}

void vxc_peer_redial_if_stalled(struct peer *peer, int code)
{
    struct link *out = peer->out;

    if (out != NULL && out->state != LINK_DIALING && !vxc_conn_is_stalled(out->conn)) {
        return;
    }
    if (out != NULL) {
        vxc_link_close(out, code, "the peer is reachable again; replacing the stalled connection",
                       false);
    }
    peer->delay_ms = 0;
    peer->dial_ms = 0;
}

static void record_received_data(struct link *link)
{
    const uint64_t now_ms = vxc_cluster_now_ms(link->cluster);
    const uint64_t before_ms = link->received_ms;

    link->received_ms = now_ms;
    if (now_ms - before_ms > link->cluster->ack_timeout_ms / 2) {
        vxc_peer_redial_if_stalled(link->peer, VXC_ETIMEOUT);
    }
}

static void free_buffer_if_oversized(struct vxc_buffer *scratch)
{
    if (scratch->capacity > 4 * VXC_ENTRY_SIZE_TARGET) {
        vxc_buffer_free(scratch);
    }
}

[[nodiscard]] static int decode_peer_frame(struct link *link, const struct vxc_frame *frame,
                                           struct vxc_peer_message *message)
{
    struct vxc_cluster *c = link->cluster;
    int rv;

    if (frame->kind != VXC_KIND_PEER_APPEND_LZ4) {
        return vxc_peer_message_decode(frame->kind, frame->payload, link->peer->id, c->entries,
                                       message);
    }
    free_buffer_if_oversized(&c->decompressed);
    rv = vxc_append_decompress(frame->payload, &c->decompressed);
    return rv != 0
               ? rv
               : vxc_peer_message_decode(VXC_KIND_PEER_APPEND, vxc_buffer_slice(&c->decompressed),
                                         link->peer->id, c->entries, message);
}

static void on_peer_message(struct link *link, const struct vxc_frame *frame)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_peer_message message;
    int rv;

    if (frame->kind == VXC_KIND_PEER_MEMBERS) {
        vxc_link_on_members(link, frame->payload);
        return;
    }
    if (frame->kind == VXC_KIND_PEER_FENCE) {
        vxc_link_on_failover_removal(link, frame->payload);
        return;
    }
    if (dispatch_snapshot_message(link, frame) || link->state != LINK_OPEN) {
        return;
    }
    rv = decode_peer_frame(link, frame, &message);
    if (rv == VXC_EKIND && frame->kind > VXC_KIND_PEER_WELCOME &&
        frame->kind <= VXC_KIND_PEER_LAST) {
        return; /* from a later release; safe to ignore, since any message may be lost */
    }
    if (rv == 0 && vxc_cluster_has_replica(c) &&
        !vxc_link_must_drop_vote_message(link, frame->kind)) {
        rv = vxc_link_handle_epoch_error(link, vxc_replica_receive(c->replica, &message));
    }
    if (rv != 0 && link->state == LINK_OPEN) {
        char reason[96];

        (void)snprintf(reason, sizeof reason, "message of kind %u: %s", frame->kind,
                       vxc_strerror(rv));
        vxc_cluster_log_refusal(c, link->peer, VXC_LOGGED_PEER_CONNECTION_ENDED, rv,
                                vxc_conn_address(link->conn), reason);
        vxc_link_close(link, rv, reason, false);
    }
}

void vxc_link_on_frame(void *data, struct vxc_conn *conn, const struct vxc_frame *frame)
{
    struct link *link = data;

    (void)conn;
    if (link->state == LINK_CLOSING) {
        return;
    }
    if (link->state != LINK_OPEN) {
        vxc_link_on_handshake(link, frame);
    } else if (!link->outgoing) {
        record_received_data(link);
        on_peer_message(link, frame);
    } else if (frame->kind == VXC_KIND_PEER_PROBE || frame->kind == VXC_KIND_PEER_TIMEOUT_NOW) {
        on_peer_message(link, frame);
    } else if (frame->kind != VXC_KIND_ERROR_REPLY) { /* an error reply precedes a close */
        vxc_link_close(link, VXC_EPROTO, "the peer sent data on a send-only connection", false);
    }
}

void vxc_link_on_partial_frame(void *data, struct vxc_conn *conn)
{
    struct link *link = data;

    (void)conn;
    if (link->state == LINK_OPEN && !link->outgoing && vxc_cluster_has_replica(link->cluster)) {
        record_received_data(link);
        vxc_replica_on_partial_message(link->cluster->replica, link->peer->id);
    }
}

size_t vxc_link_send_space(const struct link *link)
{
    uint64_t waiting = vxc_conn_outbound_bytes(link->conn);
    const uint64_t limit =
        link->is_asynchronous ? VXC_REMOTE_OUTBOUND_BYTES_MAX : VXC_PEER_OUTBOUND_BYTES_MAX;

    return waiting < limit ? (size_t)(limit - waiting) : 0;
}

static void compress_append(struct vxc_cluster *c, struct vxc_buffer *out, size_t at)
{
    c->wan.append_raw_bytes_total += out->size - at;
    vxc_append_compress(out, at, &c->compressed);
    c->wan.append_sent_bytes_total += out->size - at;
    free_buffer_if_oversized(&c->compressed);
}

[[nodiscard]] static int send_peer_message(struct link *link,
                                           const struct vxc_peer_message *message)
{
    struct vxc_buffer *out = vxc_conn_out(link->conn);
    size_t at;
    int rv;

    if (out == NULL) {
        return VXC_ECLOSED;
    }
    at = out->size;
    rv = vxc_peer_message_encode(message, out);
    if (rv == 0 && link->is_remote && message->type == VXC_PEER_ENGINE &&
        message->engine.type == VXC_ENGINE_APPEND) {
        compress_append(link->cluster, out, at);
    }
    if (rv == 0) {
        vxc_conn_mark_dirty(link->conn); /* may flush and clear `out`, so it comes last */
    }
    return rv;
}

void vxc_link_send_queued_messages(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_peer_message message;

    while (link->state == LINK_OPEN && vxc_link_send_space(link) > 0) {
        size_t bytes_max = vxc_link_send_space(link) < VXC_PEER_FRAME_SIZE_TARGET
                               ? vxc_link_send_space(link)
                               : VXC_PEER_FRAME_SIZE_TARGET;
        int rv;

        if (!vxc_replica_next_message(c->replica, link->peer->id, bytes_max, &message)) {
            return;
        }
        rv = send_peer_message(link, &message);
        if (rv != 0) { /* close the link, because later messages must not follow a dropped one */
            vxc_link_close(link, rv, vxc_strerror(rv), false);
        }
    }
}

void vxc_link_send_urgent(struct link *link)
{
    struct vxc_peer_message message;

    if (vxc_conn_outbound_bytes(link->conn) == 0 &&
        vxc_replica_next_urgent_message(link->cluster->replica, link->peer->id, &message)) {
        (void)send_peer_message(link, &message); /* the replica repeats it */
    }
}

void vxc_link_close_if_peer_not_reading(struct link *link, uint64_t now_ms)
{
    const uint64_t silence_ms =
        link->is_asynchronous ? vxc_link_ack_timeout_ms(link) : VXC_PEER_SILENCE_MS;
    uint64_t acked;

    vxc_conn_skip_bbr_probe_rtt(link->conn);
    if (vxc_conn_outbound_bytes(link->conn) == 0) {
        link->progress_ms = now_ms;
        return;
    }
    if (now_ms < link->progress_check_ms) {
        return;
    }
    link->progress_check_ms = now_ms + PROGRESS_CHECK_MS;
    acked = vxc_conn_acknowledged_bytes(link->conn);
    if (acked != link->acked_bytes) {
        link->acked_bytes = acked;
        link->progress_ms = now_ms;
    } else if (now_ms - link->progress_ms > silence_ms) {
        vxc_link_close(link, VXC_ETIMEOUT, "the peer has stopped reading from the connection",
                       false);
    }
}
