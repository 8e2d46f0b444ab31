/* Liveness messages between the primary and its followers, which never wait for entries or the
 * disk.
 *
 * The engine responds to entries only when they are durable, and its heartbeats queue behind them.
 * A follower therefore counts the bytes of an incomplete message as a heartbeat, and responds to
 * any message with its report, which the primary counts as a response. Overdue probes take a second
 * path that carries no entries.
 */
#include "consensus/replica/internal.h"

#include "base/planted.h"

static void send_health_report_if_due(struct vxc_replica *replica)
{
    struct vxc_replica_report_times *contact = &replica->contact;
    const uint64_t now_ms = vxc_replica_now_ms(replica);
    struct vxc_peer_message message;

    if (contact->term == replica->term &&
        now_ms - contact->reported_ms < replica->options.heartbeat_ms / 2) {
        return;
    }
    message = (struct vxc_peer_message){.type = VXC_PEER_REPORT,
                                        .report = vxc_replica_build_health_report(replica)};
    message.report.is_padded = now_ms - contact->padded_ms >= VXC_PEER_PADDING_MS;
    contact->padded_ms = message.report.is_padded ? now_ms : contact->padded_ms;
    contact->reported_ms = now_ms;
    contact->term = replica->term;
    vxc_replica_push_message(replica, replica->leader, message);
}

static bool is_following(const struct vxc_replica *replica, uint64_t id)
{
    return !replica->restart_engine && !replica->stopping && id == replica->leader &&
           id == vxc_engine_leader(replica->engine);
}

void vxc_replica_on_append(struct vxc_replica *replica, uint64_t id)
{
    if (is_following(replica, id) && vxc_engine_is_voter(replica->engine)) {
        send_health_report_if_due(replica);
    }
}

void vxc_replica_on_partial_message(struct vxc_replica *replica, uint64_t id)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

    if (peer == NULL || !is_following(replica, id) || VXC_PLANTED(limited_bytes_are_no_contact)) {
        return;
    }
    peer->last_contact_ms = vxc_replica_now_ms(replica);
    vxc_engine_reset_election_timer(replica->engine, peer->last_contact_ms);
    send_health_report_if_due(replica);
}

void vxc_replica_on_health_report(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                                  const struct vxc_peer_health_report *report)
{
    if (replica->role != VXC_ENGINE_LEADER || report->term != replica->term) {
        return;
    }
    peer->report = *report;
    if (peer->report.impairment == VXC_IMPAIRED_LOG) {
        peer->slow_log_ms = vxc_replica_now_ms(replica);
    }
    if (!VXC_PLANTED(report_is_no_contact)) {
        vxc_engine_record_peer_contact(replica->engine, vxc_replica_now_ms(replica), peer->id);
    }
}

bool vxc_replica_next_urgent_message(struct vxc_replica *replica, uint64_t id,
                                     struct vxc_peer_message *message)
{
    const struct vxc_replica_handover *handover = &replica->handover;
    const bool is_transferee = handover->transferee == id && replica->role != VXC_ENGINE_LEADER;
    const uint64_t interval_ms = replica->options.heartbeat_ms / 2;
    const uint64_t now_ms = replica->fitness.updated_ms;
    struct vxc_replica_peer *peer;

    if (!is_transferee &&
        (!vxc_read_index_has_overdue_round(&replica->reads, now_ms, interval_ms) ||
         VXC_PLANTED(probes_wait_for_entries))) {
        return false;
    }
    peer = vxc_replica_peer(replica, id);
    if (peer == NULL || now_ms - peer->urgent_ms <= interval_ms ||
        (!is_transferee && peer->probes_unanswered == 0)) {
        return false;
    }
    peer->urgent_ms = now_ms;
    *message = (struct vxc_peer_message){.type = VXC_PEER_PROBE, .peer = id};
    if (is_transferee) {
        message->type = VXC_PEER_ENGINE;
        message->engine = (struct vxc_engine_message){
            .type = VXC_ENGINE_TIMEOUT_NOW, .peer = id, .term = handover->term};
    } else {
        message->probe.round = replica->reads.next_round - 1;
        message->probe.term = replica->term;
    }
    return true;
}
