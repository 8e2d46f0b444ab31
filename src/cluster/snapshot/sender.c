#include "cluster/snapshot/sender.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/backoff.h"
#include "cluster/snapshot/throttle.h"
#include "consensus/replica/sites/remote.h"

#include <inttypes.h>
#include <string.h>

enum {
    POLL_MS = 50,    /* between checks of a transfer */
    OFFER_MS = 1000, /* between offers to a peer, and between retries after a failure */
    PEERS_MAX = VXC_CONFIGURATION_MEMBERS_MAX,
    PENDING_READS_MAX = 2 * VXC_PEER_SNAPSHOT_INFLIGHT,
    /* a peer with at most this much log left to receive counts as caught up */
    REPLAY_BYTES_MAX = 16 * 1024 * 1024,
};

#define TEXT_LOW_ON_SPACE "the primary is low on disk space"

struct read_request {
    uint64_t offset;
    uint32_t size;
};

/* A peer that needs a snapshot. */
struct receiving_peer {
    uint64_t peer; /* 0 = the slot is free */
    uint64_t active_ms;
    uint64_t held_index; /* the log after this entry is held for it; 0 = none */

    /* The offer to the peer's Raft engine. */
    bool needs_offer;
    uint64_t offered_ms;
    uint64_t match_index;      /* the peer's, at the last check */
    struct vxc_log_base offer; /* index 0 = none yet */
    struct vxc_buffer configuration;

    /* The transfer. */
    bool is_waiting; /* the request `want` has not been answered with a snapshot id yet */
    struct vxc_msg_peer_image_want want;
    uint64_t id;                         /* of its snapshot job; 0 = none */
    uint64_t state_bytes;                /* size of the state when the job began */
    struct vxc_snapshot_job_status view; /* `metadata` is valid only within a turn */
    uint64_t snapshot_index;             /* the snapshot's last entry; 0 = not known yet */
    uint64_t sent_ms;                    /* when the last piece was sent */
    uint32_t read_count;
    struct read_request reads[PENDING_READS_MAX]; /* oldest first */
};

struct vxc_snapshot_sender {
    struct vxc_snapshot_sender_options options;
    struct vxc_snapshot_jobs *snapshots;
    struct vxc_replica *replica; /* replica, fsm, store and log are all set or all NULL */
    struct vxc_fsm *fsm;
    struct vxc_store *store;
    struct vxc_log *log;

    uint64_t wire_id_salt;    /* random, so that wire ids do not repeat after a restart */
    bool is_active;           /* some peer may need a snapshot */
    bool has_failed;          /* a transfer was abandoned, and no peer has caught up since */
    uint64_t held_index;      /* the lowest held_index of all receiving peers; UINT64_MAX = none */
    uint64_t retry_ms;        /* earliest start of a snapshot, after a failure */
    uint64_t remote_retry_ms; /* earliest offer or snapshot for a remote standby */
    uint64_t remote_delay_ms; /* backoff for remote_retry_ms; 0 = the last transfer succeeded */
    struct receiving_peer consumers[PEERS_MAX];
    uint32_t first; /* the slot that is served first in the next turn */
    struct vxc_buffer piece;
};

static uint64_t now_ms(const struct vxc_snapshot_sender *s)
{
    return vxc_clock_ms(s->options.clock);
}

/* The snapshot's id in messages. Never 0, which means none. */
static uint64_t wire_id(const struct vxc_snapshot_sender *s, const struct receiving_peer *c)
{
    return (s->wire_id_salt << 16 ^ c->id) | 1ull << 63;
}

static bool is_remote(const struct vxc_snapshot_sender *s, const struct receiving_peer *c)
{
    return vxc_replica_is_primary(s->replica) && vxc_replica_is_remote_standby(s->replica, c->peer);
}

static void send_status_code(struct vxc_snapshot_sender *s, uint64_t peer, uint64_t snapshot_id,
                             uint64_t offset, int code)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_BYTES};

    m.peer_image_bytes.image = snapshot_id;
    m.peer_image_bytes.offset = offset;
    m.peer_image_bytes.code = code;
    (void)s->options.send(s->options.data, peer, &m); /* if it is lost, the peer retries */
}

/* ---- receiving peers ---- */

/* Finds or adds the peer, and records its activity. Returns NULL if there is no state or no free
 * slot. */
static struct receiving_peer *find_or_add_receiving_peer(struct vxc_snapshot_sender *s,
                                                         uint64_t peer)
{
    struct receiving_peer *found = NULL;

    for (struct receiving_peer *c = s->consumers;
         s->replica != NULL && c < s->consumers + PEERS_MAX; c++) {
        if (c->peer == peer || (c->peer == 0 && found == NULL)) {
            found = c;
        }
    }
    if (found != NULL) {
        found->peer = peer;
        found->active_ms = now_ms(s);
        s->is_active = true;
    }
    return found;
}

/* The peer receives VXC_ENOTFOUND for its next request. */
static void drop_snapshot(struct vxc_snapshot_sender *s, struct receiving_peer *c, const char *why)
{
    if (c->id != 0) {
        vxc_snapshot_jobs_drop_for_owner(s->snapshots, c);
        vxc_logger_event(s->options.logger, VXC_LOGGED_PEER_IMAGE_DROPPED,
                         "index=%" PRIu64 " why=\"%s\"", c->snapshot_index, why);
    }
    c->id = c->snapshot_index = c->read_count = 0;
    c->view = (struct vxc_snapshot_job_status){0};
}

/* Drops the peer's snapshot and releases the log kept for it. */
static void remove_receiving_peer(struct vxc_snapshot_sender *s, struct receiving_peer *c,
                                  const char *why)
{
    drop_snapshot(s, c, why);
    vxc_buffer_free(&c->configuration);
    *c = (struct receiving_peer){0};
}

static void back_off_remote_transfers(struct vxc_snapshot_sender *s, const char *why)
{
    s->remote_delay_ms = vxc_backoff_next(VXC_REMOTE_SNAPSHOT_DELAY_MS_MIN,
                                          VXC_REMOTE_SNAPSHOT_DELAY_MS_MAX, s->remote_delay_ms);
    s->remote_retry_ms = now_ms(s) + s->remote_delay_ms;
    vxc_logger_event(s->options.logger, VXC_LOGGED_REMOTE_SNAPSHOT_ABANDONED,
                     "retry_ms=%" PRIu64 " why=\"%s\"", s->remote_delay_ms, why);
}

/* Gives up a transfer whose failure may repeat, and backs off if the peer is remote. */
static void abandon_transfer(struct vxc_snapshot_sender *s, struct receiving_peer *c,
                             const char *why)
{
    if (c->is_waiting && c->offer.index == 0) {
        send_status_code(s, c->peer, 0, 0, VXC_ENOTFOUND); /* so that it tries another member */
    }
    if (is_remote(s, c) && now_ms(s) >= s->remote_retry_ms) {
        back_off_remote_transfers(s, why);
    }
    s->has_failed = true;
    remove_receiving_peer(s, c, why);
}

static bool is_remote_transfer_postponed(struct vxc_snapshot_sender *s,
                                         const struct receiving_peer *c)
{
    if (!is_remote(s, c)) {
        return false;
    }
    if (now_ms(s) >= s->remote_retry_ms && vxc_replica_is_low_on_space(s->replica)) {
        back_off_remote_transfers(s, TEXT_LOW_ON_SPACE);
    }
    return now_ms(s) < s->remote_retry_ms;
}

/* ---- the Raft log kept for a transfer ---- */

/* The peer's match index; 0 unless this node is the primary. */
static uint64_t match_index(const struct vxc_snapshot_sender *s, uint64_t peer)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count = vxc_replica_members(s->replica, members);

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id == peer) {
            return members[i].match_index;
        }
    }
    return 0;
}

/* The limit on the log kept for one peer. On a full disk it is small, because deletes need the
 * segments. */
static uint64_t retained_log_bytes_max(const struct vxc_snapshot_sender *s,
                                       const struct receiving_peer *c)
{
    struct vxc_log_stats log;

    vxc_log_stats(s->log, &log);
    if (log.no_space) {
        return log.segment_size / 2;
    }
    if (s->options.retention_bytes == 0) {
        return VXC_LOG_HELD_BYTES_MAX;
    }
    return vxc_max_u64(s->options.retention_bytes,
                       is_remote(s, c) ? log.segment_size : VXC_LOG_HELD_BYTES_MAX);
}

/* Returns whether the log kept for the peer can be released. Installing the snapshot is not enough:
 * if the later entries were compacted before the peer received them, it would need another one. It
 * is enough for a remote standby, which has log retention, and when disk space is low. */
static bool has_caught_up_after_snapshot(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    const uint64_t match = match_index(s, c->peer);
    const bool has_advanced = match != c->match_index;

    c->match_index = match;
    if (c->offer.index == 0 || match < c->offer.index) {
        return false;
    }
    if (has_advanced) {
        c->active_ms = now_ms(s);
        c->needs_offer = false;
    } else if (c->needs_offer) { /* it installed the offered snapshot, but needs another */
        drop_snapshot(s, c, "the peer needs a newer snapshot");
        c->offer.index = c->held_index = 0;
        return false;
    }
    if (is_remote(s, c) || vxc_replica_is_low_on_space(s->replica) ||
        VXC_PLANTED(log_released_at_install)) {
        return true;
    }
    return match >= vxc_store_meta(s->store)->applied_index &&
           vxc_log_bytes_after(s->log, match) <= REPLAY_BYTES_MAX;
}

static void end_transfer_if_done_or_failed(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    if (has_caught_up_after_snapshot(s, c)) {
        s->remote_delay_ms = is_remote(s, c) ? 0 : s->remote_delay_ms;
        s->has_failed = false;
        remove_receiving_peer(s, c, "the peer has caught up");
    } else if (now_ms(s) - c->active_ms > VXC_SNAPSHOT_IDLE_MS) {
        remove_receiving_peer(s, c, "no peer needs the snapshot");
    } else if (c->held_index == 0) {
        return;
    } else if (vxc_log_bytes_after(s->log, c->held_index) > retained_log_bytes_max(s, c)) {
        abandon_transfer(s, c, "too much Raft log has accumulated since the snapshot");
    } else if (c->held_index < vxc_replica_base_index(s->replica)) {
        abandon_transfer(s, c,
                         "the Raft log was truncated past the snapshot, because the disk is full");
    } else if (vxc_replica_is_low_on_space(s->replica) && is_remote(s, c)) {
        abandon_transfer(s, c, TEXT_LOW_ON_SPACE);
    }
}

/* Whether to stop throttling, which must neither prolong a loss of redundancy nor make a transfer
 * fail. */
static bool must_send_unthrottled(const struct vxc_snapshot_sender *s,
                                  const struct receiving_peer *c)
{
    return is_remote(s, c) || !vxc_replica_member_is_redundant(s->replica, c->peer) ||
           s->has_failed ||
           vxc_log_bytes_after(s->log, c->held_index) > retained_log_bytes_max(s, c) / 4 ||
           vxc_replica_is_low_on_space(s->replica);
}

/* ---- the offer ---- */

/* What to offer: the snapshot in transfer, which a restarted peer can resume only if it is not
 * offered a later one; otherwise the last commit. The configuration is borrowed for this turn. */
static struct vxc_log_base choose_offer(const struct vxc_snapshot_sender *s,
                                        const struct receiving_peer *c)
{
    const struct vxc_snapshot_metadata *info = c->view.metadata;
    const struct vxc_store_meta *meta = vxc_store_meta(s->store);

    if (info != NULL && info->applied_index >= vxc_replica_base_index(s->replica) &&
        !VXC_PLANTED(offer_passes_snapshot_in_transfer)) {
        return (struct vxc_log_base){.index = info->applied_index,
                                     .term = info->applied_term,
                                     .configuration_index = info->configuration_index,
                                     .configuration =
                                         vxc_slice(info->configuration, info->configuration_size)};
    }
    return (struct vxc_log_base){.index = meta->applied_index,
                                 .term = meta->applied_term,
                                 .configuration_index = meta->configuration_index,
                                 .configuration = meta->configuration};
}

/* Offers a snapshot to the peer's engine. It is made only when the peer requests it, possibly from
 * another member, and ends at the offered entry or later. */
static void offer_snapshot_to_peer(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    if (c->offer.index == 0 || c->offer.index < vxc_replica_base_index(s->replica)) {
        const struct vxc_log_base offer = choose_offer(s, c);

        vxc_buffer_clear(&c->configuration);
        if (offer.configuration.size == 0 || is_remote_transfer_postponed(s, c) ||
            vxc_buffer_append(&c->configuration, offer.configuration.data,
                              offer.configuration.size) != 0) {
            return;
        }
        c->offer = offer;
        c->offer.configuration = vxc_buffer_slice(&c->configuration);
        c->held_index = c->held_index != 0 ? c->held_index : c->offer.index;
    }
    c->needs_offer = false;
    c->offered_ms = now_ms(s);
    vxc_replica_offer_snapshot(s->replica, c->peer, &c->offer);
}

/* ---- the snapshot ---- */

static void begin_snapshot(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    const struct vxc_snapshot_job_request request = {
        .owner = c, .compression = VXC_SNAPSHOT_CODEC_LZ4, .is_streamed = true};
    const uint64_t applied = vxc_fsm_applied_index(s->fsm);
    struct vxc_error err = {0};

    if (c->want.index > applied) {
        send_status_code(s, c->peer, 0, 0, VXC_ENOTFOUND); /* another member may be further ahead */
        c->is_waiting = false;
    } else if (now_ms(s) >= s->retry_ms && !is_remote_transfer_postponed(s, c) &&
               vxc_snapshot_jobs_begin(s->snapshots, &request, &c->id, &err) == 0) {
        c->state_bytes = vxc_store_size(s->store);
        c->held_index = applied;
    }
}

static void poll_snapshot(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    struct vxc_error err = {0};
    const int rv = vxc_snapshot_jobs_poll(s->snapshots, c, c->id, &c->view, &err);

    if (rv == VXC_ENOTFOUND) {
        drop_snapshot(s, c, "another peer needs a snapshot");
    } else if (rv != 0) {
        s->retry_ms = now_ms(s) + OFFER_MS;
        abandon_transfer(s, c, err.text);
    } else if (c->view.metadata != NULL) {
        c->snapshot_index = c->view.metadata->applied_index;
    }
}

static void announce_snapshot(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    const struct vxc_snapshot_metadata *info = c->view.metadata;
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE};

    m.peer_image.image = wire_id(s, c);
    m.peer_image.index = info->applied_index;
    m.peer_image.index_term = info->applied_term;
    m.peer_image.configuration_index = info->configuration_index;
    m.peer_image.configuration = vxc_slice(info->configuration, info->configuration_size);
    m.peer_image.state_bytes = c->state_bytes;
    (void)s->options.send(s->options.data, c->peer, &m); /* if it is lost, the peer retries */
    c->is_waiting = false;
}

/* Whether the snapshot already made for this peer can serve its new request. Not if the peer starts
 * over and the state has halved since: a peer that lacked space may have enough for a new one. */
static bool can_reuse_snapshot_for_request(struct vxc_snapshot_sender *s,
                                           const struct receiving_peer *c)
{
    const uint64_t offset = c->want.image == wire_id(s, c) ? c->want.offset : 0;
    const bool has_shrunk =
        c->state_bytes >= VXC_DISK_FLOOR_BYTES && vxc_store_size(s->store) < c->state_bytes / 2;

    return c->snapshot_index == 0 ||
           (c->snapshot_index >= c->want.index && offset >= c->view.first_offset &&
            (offset != 0 || !has_shrunk));
}

/* ---- pieces ---- */

/* Sends the next piece of the oldest request, and returns its size. Longer turns send larger
 * pieces, so the throttled rate does not depend on the load. */
static uint64_t send_piece(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    const uint64_t elapsed_ms = now_ms(s) - c->sent_ms;
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_BYTES};
    struct vxc_msg_peer_image_bytes *piece = &m.peer_image_bytes;
    struct read_request *q = &c->reads[0];
    const bool is_past_end = q->offset >= c->view.file_bytes;
    struct vxc_error err = {0};

    if ((is_past_end && !c->view.is_ready) ||
        (c->view.is_throttled && elapsed_ms < VXC_SNAPSHOT_THROTTLE_SEND_MS)) {
        return 0;
    }
    piece->image = wire_id(s, c);
    piece->offset = q->offset;
    if (!is_past_end) {
        const uint64_t size_max =
            c->view.is_throttled ? elapsed_ms * VXC_SNAPSHOT_THROTTLE_SEND_BYTES_PER_MS : q->size;

        piece->code =
            vxc_snapshot_jobs_read(s->snapshots, c, c->id, q->offset,
                                   (uint32_t)vxc_min_u64(q->size, size_max), &s->piece, &err);
        piece->bytes = piece->code == 0 ? vxc_buffer_slice(&s->piece) : piece->bytes;
    }
    if (s->options.send(s->options.data, c->peer, &m) == VXC_EBUSY) {
        return 0;
    }
    c->sent_ms = now_ms(s);
    q->offset += piece->bytes.size;
    q->size -= (uint32_t)piece->bytes.size;
    if (q->size == 0 || piece->bytes.size == 0) {
        memmove(c->reads, c->reads + 1, --c->read_count * sizeof *c->reads);
    }
    return piece->bytes.size;
}

/* Sends one piece to each peer, round-robin, up to the limit per turn. Returns true if requests
 * remain. */
static bool send_pieces(struct vxc_snapshot_sender *s)
{
    uint64_t sent = 0;
    bool has_more = false;

    for (uint32_t i = 0; i < PEERS_MAX; i++) {
        struct receiving_peer *c = &s->consumers[(s->first + i) % PEERS_MAX];

        if (c->read_count == 0 ||
            (s->options.is_full != NULL && s->options.is_full(s->options.data, c->peer))) {
            continue;
        }
        sent += sent < VXC_PEER_SNAPSHOT_TURN_BYTES ? send_piece(s, c) : 0;
        has_more = has_more || c->read_count != 0;
    }
    s->first = (s->first + 1) % PEERS_MAX;
    return has_more;
}

/* ---- input ---- */

void vxc_snapshot_sender_on_peer_behind(struct vxc_snapshot_sender *s, uint64_t peer)
{
    struct receiving_peer *c = find_or_add_receiving_peer(s, peer);

    if (c != NULL) {
        c->needs_offer = true;
    }
}

static void on_snapshot_request(struct vxc_snapshot_sender *s, uint64_t peer,
                                const struct vxc_msg_peer_image_want *want)
{
    struct receiving_peer *c = find_or_add_receiving_peer(s, peer);

    if (c == NULL) {
        send_status_code(s, peer, 0, 0, s->replica == NULL ? VXC_ENOTFOUND : VXC_EBUSY);
        return;
    }
    c->is_waiting = true;
    c->want = *want;
    c->read_count = 0;
    if (c->snapshot_index == 0) {
        /* not ready: respond with a value in `offset` that changes while the snapshot or its commit
         * advances */
        send_status_code(s, peer, 0,
                         c->view.step + c->view.done +
                             (c->view.file_bytes != 0 ? c->view.file_bytes
                                                      : vxc_store_progress_counter(s->store)),
                         VXC_EBUSY);
    }
}

static void on_read(struct vxc_snapshot_sender *s, uint64_t peer,
                    const struct vxc_msg_peer_image_read *read)
{
    struct receiving_peer *c = find_or_add_receiving_peer(s, peer);

    if (c == NULL || c->snapshot_index == 0 || read->image != wire_id(s, c)) {
        send_status_code(s, peer, read->image, read->offset, VXC_ENOTFOUND);
        return;
    }
    vxc_snapshot_jobs_discard_bytes_before(s->snapshots, c, read->stored);
    if (c->read_count != 0 && read->offset <= c->reads[c->read_count - 1].offset) {
        c->read_count = 0; /* The peer is retrying. Respond, so that it does not time out. */
        send_status_code(s, peer, read->image, read->offset, VXC_EBUSY);
    }
    if (c->read_count < PENDING_READS_MAX) {
        c->reads[c->read_count++] = (struct read_request){read->offset, read->size};
    }
}

void vxc_snapshot_sender_on_message(struct vxc_snapshot_sender *s, uint64_t peer,
                                    const struct vxc_message *message)
{
    if (peer != 0 && message->kind == VXC_KIND_PEER_IMAGE_WANT) {
        on_snapshot_request(s, peer, &message->peer_image_want);
    } else if (peer != 0 && message->kind == VXC_KIND_PEER_IMAGE_READ &&
               message->peer_image_read.image != 0) {
        on_read(s, peer, &message->peer_image_read);
    }
}

/* ---- turns ---- */

static void advance_transfer(struct vxc_snapshot_sender *s, struct receiving_peer *c)
{
    if (c->id != 0 && must_send_unthrottled(s, c)) {
        vxc_snapshot_jobs_unthrottle(s->snapshots);
    }
    if (c->id != 0) {
        poll_snapshot(s, c);
    }
    if (c->needs_offer && now_ms(s) - c->offered_ms >= OFFER_MS) {
        offer_snapshot_to_peer(s, c);
    }
    if (c->is_waiting && !can_reuse_snapshot_for_request(s, c)) {
        drop_snapshot(s, c, "the peer needs a new snapshot");
    }
    if (c->is_waiting && c->id == 0) {
        begin_snapshot(s, c);
    } else if (c->is_waiting && c->snapshot_index != 0) {
        announce_snapshot(s, c);
    }
}

uint64_t vxc_snapshot_sender_turn(struct vxc_snapshot_sender *s)
{
    const uint64_t wait_ms = vxc_snapshot_jobs_turn(
        s->snapshots, s->held_index == UINT64_MAX ? 0 : vxc_log_bytes_after(s->log, s->held_index));

    if (!s->is_active) {
        return wait_ms;
    }
    s->is_active = false;
    s->held_index = UINT64_MAX;
    for (struct receiving_peer *c = s->consumers; c < s->consumers + PEERS_MAX; c++) {
        if (c->peer != 0) {
            end_transfer_if_done_or_failed(s, c);
        }
        if (c->peer != 0) {
            advance_transfer(s, c);
            s->is_active = true;
        }
        s->held_index =
            c->held_index != 0 ? vxc_min_u64(s->held_index, c->held_index) : s->held_index;
    }
    vxc_replica_keep_log_after(s->replica, s->held_index);
    return send_pieces(s) ? 1 : vxc_min_u64(wait_ms, POLL_MS);
}

uint64_t vxc_snapshot_sender_newest_index(const struct vxc_snapshot_sender *s)
{
    uint64_t index = 0;

    for (const struct receiving_peer *c = s->consumers; c < s->consumers + PEERS_MAX; c++) {
        index = vxc_max_u64(index, c->snapshot_index);
    }
    return index;
}

/* ---- creation and teardown ---- */

int vxc_snapshot_sender_create(const struct vxc_snapshot_sender_options *options,
                               struct vxc_snapshot_sender **sender, struct vxc_error *err)
{
    const struct vxc_snapshot_jobs_options snapshots = {.directory = options->directory,
                                                        .clock = options->clock,
                                                        .logger = options->logger,
                                                        .node_id = options->node_id};
    struct vxc_snapshot_sender *s = vxc_calloc(1, sizeof *s);
    int rv;

    if (s == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    s->options = *options;
    s->held_index = UINT64_MAX;
    options->clock->random(options->clock->data, &s->wire_id_salt, sizeof s->wire_id_salt);
    rv = vxc_snapshot_jobs_create(&snapshots, &s->snapshots, err);
    if (rv != 0) {
        vxc_free(s);
        return rv;
    }
    *sender = s;
    return 0;
}

void vxc_snapshot_sender_set_replica(struct vxc_snapshot_sender *s, struct vxc_replica *replica,
                                     struct vxc_fsm *fsm, struct vxc_store *store,
                                     struct vxc_log *log)
{
    for (struct receiving_peer *c = s->consumers; c < s->consumers + PEERS_MAX; c++) {
        remove_receiving_peer(s, c, "the state was replaced");
    }
    if (s->held_index != UINT64_MAX) {
        vxc_replica_keep_log_after(s->replica, UINT64_MAX);
    }
    vxc_snapshot_jobs_set_state(s->snapshots, replica, fsm, store);
    s->is_active = false;
    s->held_index = UINT64_MAX;
    s->replica = replica;
    s->fsm = fsm;
    s->store = store;
    s->log = log;
}

void vxc_snapshot_sender_free(struct vxc_snapshot_sender *s)
{
    if (s != NULL) {
        vxc_snapshot_sender_set_replica(s, NULL, NULL, NULL, NULL);
        vxc_snapshot_jobs_free(s->snapshots);
        vxc_buffer_free(&s->piece);
        vxc_free(s);
    }
}
