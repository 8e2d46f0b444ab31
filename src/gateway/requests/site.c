/* Switchover and failover requests, and the epoch of a connection. */
#include "base/check.h"
#include "gateway/internal.h"

#include <inttypes.h>

const char *vxc_site_of(const struct vxc_gateway *g, uint64_t id)
{
    if (g->options.site_of != NULL) {
        return g->options.site_of(g->options.data, id);
    }
    return vxc_gateway_has_state(g) ? vxc_fsm_member_site(g->options.fsm, id) : VXC_SITE_DEFAULT;
}

/* A primary's writes take effect in the epoch of its term, even if they wait for it to be ready. */
void vxc_site_update_epoch(struct vxc_gateway *g)
{
    if (vxc_gateway_has_replica(g)) {
        g->epoch = vxc_replica_epoch(g->options.replica);
    }
}

void vxc_site_refuse_old_epoch(struct vxc_caller *caller, const struct vxc_frame *frame)
{
    vxc_pending_refuse_frame(caller, frame, VXC_ENOTPRIMARY, NULL);
    vxc_caller_close_when_idle(caller, VXC_ENOTPRIMARY,
                               "a site failover has started a new epoch; reconnect");
}

[[nodiscard]] static int read_site_name(struct vxc_slice name, char site[VXC_SITE_TEXT_SIZE],
                                        struct vxc_error *err)
{
    vxc_site_name_copy(site, name);
    return site[0] != '\0' ? 0
                           : vxc_error_set(err, VXC_EINVAL, "invalid site name: expected %s",
                                           VXC_SITE_NAME_RULES);
}

/* A switchover uses the sites recorded in the state, which briefly lag the members' options. */
[[nodiscard]] static int check_sites_recorded(const struct vxc_gateway *g, struct vxc_error *err)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(g->options.replica, members);

    for (uint32_t i = 0; i < count; i++) {
        const uint64_t id = members[i].id;

        if (strcmp(vxc_site_of(g, id), vxc_fsm_member_site(g->options.fsm, id)) != 0) {
            return vxc_error_set(err, VXC_EBUSY,
                                 "the sites of the members are not recorded yet; retry later");
        }
    }
    return 0;
}

int vxc_site_switchover(struct vxc_pending_request *r, struct vxc_slice name,
                        struct vxc_switchover_step *step, struct vxc_error *err)
{
    const struct vxc_gateway *g = r->caller->gateway;
    char site[VXC_SITE_TEXT_SIZE];
    int rv = read_site_name(name, site, err);

    rv = rv != 0 ? rv : check_sites_recorded(g, err);
    return rv != 0 ? rv : vxc_replica_switchover(g->options.replica, site, &r->proposal, step, err);
}

int vxc_site_failover(struct vxc_pending_request *r, const struct vxc_msg_site_failover *request,
                      struct vxc_error *err)
{
    struct vxc_gateway *g = r->caller->gateway;
    char site[VXC_SITE_TEXT_SIZE];
    int rv;

    if (!vxc_gateway_has_replica(g) || g->closed) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "this node is stopping or repairing its state: send the failover to "
                             "another node of the site");
    }
    if ((request->flags & ~(uint64_t)VXC_FAILOVER_FLAGS) != 0) {
        return vxc_error_set(err, VXC_EINVAL, "unknown failover flags");
    }
    rv = read_site_name(request->site, site, err);
    rv = rv != 0 ? rv
                 : vxc_replica_failover(g->options.replica, site, (uint32_t)request->flags, err);
    if (rv == 0) {
        g->failover = r;
        r->state = VXC_PENDING_HELD;
    }
    return rv;
}

static void answer_failover(const struct vxc_pending_request *r, const struct vxc_failover *f)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_message info = vxc_message_of(VXC_KIND_FAILOVER_INFO);
    struct vxc_message reply = vxc_message_of(VXC_KIND_VALUE_REPLY);

    info.failover_info = (struct vxc_msg_failover_info){
        .epoch = f->epoch,
        .site = vxc_slice_of_string(f->site),
        .index = f->index,
        .term = f->term,
        .unix_ms = f->unix_ms,
        .lag_ms = vxc_optional_number(f->lag_ms),
        .silent_ms = vxc_optional_number(f->silent_ms),
        .voters = f->voters,
        .removed = f->removed_count,
    };
    vxc_buffer_clear(&g->scratch);
    if (vxc_message_encode(&info, &g->scratch) != 0) {
        vxc_reply_error(r->caller, r->kind, r->request_id, VXC_EUNKNOWN,
                        "out of memory for the response; see vxc site status");
        return;
    }
    reply.value_reply.index = vxc_gateway_applied_index(g);
    reply.value_reply.value.present = true;
    reply.value_reply.value.bytes = vxc_buffer_slice(&g->scratch);
    vxc_reply_message(r->caller, r->request_id, 0, &reply);
}

void vxc_gateway_on_failover(void *data, const struct vxc_error *err,
                             const struct vxc_failover *failover)
{
    struct vxc_gateway *g = data;
    struct vxc_pending_request *r = g->failover;

    if (r == NULL) {
        return; /* its connection has closed */
    }
    g->failover = NULL;
    if (err != NULL) {
        vxc_reply_error(r->caller, r->kind, r->request_id, err->code, err->text);
    } else {
        answer_failover(r, failover);
    }
    vxc_audit_result(r, &(struct vxc_result){.code = err != NULL ? err->code : 0,
                                             .index = err != NULL ? 0 : failover->index + 1});
    r->state = VXC_PENDING_ANSWERED;
    vxc_caller_drain(r->caller);
}
