/* Encodes and decodes the replicas' lag and failover messages, kinds 331 to 337. */
#include "cluster/cluster_internal.h"

static uint64_t value_or_max(vxc_field_OPT_U64 optional)
{
    return optional.present ? optional.number : UINT64_MAX;
}

static void failover_poll_result_to_wire(const struct vxc_peer_failover_poll_result *r,
                                         struct vxc_message *out)
{
    out->kind = VXC_KIND_PEER_SURVEY_RESULT;
    out->peer_survey_result = (struct vxc_msg_peer_survey_result){
        .attempt = r->attempt,
        .term = r->term,
        .coordinator = r->coordinator,
        .last_index = r->last_index,
        .last_term = r->last_term,
        .lag_ms = vxc_optional_number(r->lag_ms),
        .silent_ms = vxc_optional_number(r->silent_ms),
        .site_members = r->site_members,
        .flags = r->flags,
    };
}

int vxc_site_message_encode(const struct vxc_peer_message *message, struct vxc_buffer *out)
{
    const struct vxc_peer_lag_request *lag = &message->lag;
    const struct vxc_peer_lag_result *result = &message->lag_result;
    const struct vxc_peer_failover_poll *survey = &message->failover_poll;
    const struct vxc_peer_failover *failover = &message->failover;
    uint8_t voters[VXC_CONFIGURATION_MEMBERS_MAX * 4];
    struct vxc_message m = {0};

    if (message->type == VXC_PEER_LAG) {
        m.kind = VXC_KIND_PEER_LAG;
        m.peer_lag = (struct vxc_msg_peer_lag){
            .term = lag->term,
            .nonce = lag->nonce,
            .asked_ms = lag->asked_ms,
            .confirmed_ms = vxc_optional_number(lag->confirmed_ms),
            .round_trip_ms = lag->round_trip_ms,
        };
    } else if (message->type == VXC_PEER_LAG_RESULT) {
        m.kind = VXC_KIND_PEER_LAG_RESULT;
        m.peer_lag_result = (struct vxc_msg_peer_lag_result){
            .term = result->term,
            .nonce = result->nonce,
            .asked_ms = result->asked_ms,
            .received_ms = result->received_ms,
            .held_ms = result->held_ms,
            .commit_index = result->commit_index,
            .retain_index = result->retain_index,
        };
    } else if (message->type == VXC_PEER_FAILOVER_POLL) {
        m.kind = VXC_KIND_PEER_SURVEY;
        m.peer_survey = (struct vxc_msg_peer_survey){
            .attempt = survey->attempt,
            .promise_term = survey->promise_term,
            .dry_run = survey->dry_run,
        };
    } else if (message->type == VXC_PEER_FAILOVER_POLL_RESULT) {
        failover_poll_result_to_wire(&message->failover_poll_result, &m);
    } else if (message->type == VXC_PEER_LOG_WANT) {
        m.kind = VXC_KIND_PEER_LOG_WANT;
        m.peer_log_want.prev_index = message->log_want.prev_index;
    } else {
        for (size_t i = 0; i < failover->voter_count; i++) {
            vxc_store_u32(voters + 4 * i, failover->voters[i]);
        }
        m.kind = VXC_KIND_PEER_FAILOVER;
        m.peer_failover = (struct vxc_msg_peer_failover){
            .term = failover->term,
            .unix_ms = failover->unix_ms,
            .lag_ms = vxc_optional_number(failover->lag_ms),
            .silent_ms = vxc_optional_number(failover->silent_ms),
            .voters = vxc_slice(voters, (size_t)4 * failover->voter_count),
        };
    }
    return vxc_message_frame(&m, VXC_FRAME_EVENT, 0, out);
}

[[nodiscard]] static int decode_failover(const struct vxc_msg_peer_failover *m,
                                         struct vxc_peer_failover *out)
{
    if (m->voters.size % 4 != 0 || m->voters.size > sizeof out->voters) {
        return VXC_EPROTO;
    }
    *out = (struct vxc_peer_failover){.term = m->term,
                                      .unix_ms = m->unix_ms,
                                      .lag_ms = value_or_max(m->lag_ms),
                                      .silent_ms = value_or_max(m->silent_ms),
                                      .voter_count = (uint32_t)(m->voters.size / 4)};
    for (size_t i = 0; i < out->voter_count; i++) {
        out->voters[i] = vxc_load_u32(m->voters.data + 4 * i);
    }
    return 0;
}

int vxc_site_message_decode(const struct vxc_message *m, struct vxc_peer_message *out)
{
    const struct vxc_msg_peer_lag *lag = &m->peer_lag;
    const struct vxc_msg_peer_lag_result *result = &m->peer_lag_result;
    const struct vxc_msg_peer_survey *survey = &m->peer_survey;
    const struct vxc_msg_peer_survey_result *r = &m->peer_survey_result;

    switch (m->kind) {
    case VXC_KIND_PEER_LAG:
        out->type = VXC_PEER_LAG;
        out->lag = (struct vxc_peer_lag_request){
            .term = lag->term,
            .nonce = lag->nonce,
            .asked_ms = lag->asked_ms,
            .confirmed_ms = value_or_max(lag->confirmed_ms),
            .round_trip_ms = lag->round_trip_ms,
        };
        return 0;
    case VXC_KIND_PEER_LAG_RESULT:
        out->type = VXC_PEER_LAG_RESULT;
        out->lag_result = (struct vxc_peer_lag_result){
            .term = result->term,
            .nonce = result->nonce,
            .asked_ms = result->asked_ms,
            .received_ms = result->received_ms,
            .commit_index = result->commit_index,
            .retain_index = result->retain_index,
            .held_ms = result->held_ms,
        };
        return 0;
    case VXC_KIND_PEER_SURVEY:
        out->type = VXC_PEER_FAILOVER_POLL;
        out->failover_poll = (struct vxc_peer_failover_poll){
            .attempt = survey->attempt,
            .promise_term = survey->promise_term,
            .dry_run = survey->dry_run,
        };
        return survey->promise_term == 0 || vxc_term_epoch(survey->promise_term) > 1 ? 0
                                                                                     : VXC_EPROTO;
    case VXC_KIND_PEER_SURVEY_RESULT:
        out->type = VXC_PEER_FAILOVER_POLL_RESULT;
        out->failover_poll_result = (struct vxc_peer_failover_poll_result){
            .attempt = r->attempt,
            .term = r->term,
            .coordinator = r->coordinator,
            .last_index = r->last_index,
            .last_term = r->last_term,
            .lag_ms = value_or_max(r->lag_ms),
            .silent_ms = value_or_max(r->silent_ms),
            .site_members = r->site_members,
            .flags = r->flags,
        };
        return 0;
    case VXC_KIND_PEER_FAILOVER:
        out->type = VXC_PEER_FAILOVER;
        return vxc_term_epoch(m->peer_failover.term) > 1
                   ? decode_failover(&m->peer_failover, &out->failover)
                   : VXC_EPROTO;
    case VXC_KIND_PEER_LOG_WANT:
        out->type = VXC_PEER_LOG_WANT;
        out->log_want.prev_index = m->peer_log_want.prev_index;
        return 0;
    default:
        return VXC_EKIND;
    }
}
