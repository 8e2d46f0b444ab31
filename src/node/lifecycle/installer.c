#include "node/lifecycle/installer.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "base/site.h"
#include "storage/snapshot/install.h"

/* ---- repair ---- */

bool vxc_installer_can_repair(const struct vxc_configuration *members, uint64_t self)
{
    if (VXC_PLANTED(repair_needs_membership) && vxc_configuration_find(members, self) < 0) {
        return false;
    }
    return vxc_configuration_voters(members) > 0 && !vxc_configuration_sole_voter(members, self);
}

bool vxc_installer_start_repair(struct vxc_installer *i, uint64_t self,
                                const struct vxc_storage_summary *stored)
{
    if (!vxc_installer_can_repair(&stored->members, self)) {
        return false;
    }
    *i = (struct vxc_installer){
        .phase = VXC_INSTALLER_REPAIRING,
        .index = VXC_PLANTED(repair_below_log) ? 1 : vxc_max_u64(stored->first_index - 1, 1)};
    return true;
}

/* Round robin by id, including members that the log does not list yet. 0 = none. */
static uint64_t next_peer(const struct vxc_installer_inputs *v, uint64_t previous)
{
    uint64_t next = 0;

    for (uint32_t i = 0; i < v->peer_count; i++) {
        if (next == 0 || v->peers[i] - previous - 1 < next - previous - 1) { /* wraps around */
            next = v->peers[i];
        }
    }
    return next;
}

static enum vxc_installer_action continue_repair(struct vxc_installer *i,
                                                 const struct vxc_installer_inputs *v)
{
    if (v->fetch == VXC_FETCH_READY) {
        return VXC_INSTALLER_INSTALL;
    }
    if (v->fetch == VXC_FETCH_FAILED) {
        return VXC_INSTALLER_CANCEL;
    }
    if (v->fetch != VXC_FETCH_NONE || v->now_ms < i->due_ms || v->peer_count == 0) {
        return VXC_INSTALLER_WAIT;
    }
    i->due_ms = v->now_ms + VXC_INSTALLER_RETRY_MS;
    i->source.current = next_peer(v, i->source.current);
    return VXC_INSTALLER_FETCH;
}

/* ---- installation ---- */

void vxc_installer_on_snapshot_offered(struct vxc_installer *i, uint64_t self, uint64_t primary,
                                       const struct vxc_log_base *base)
{
    *i = (struct vxc_installer){
        .phase = VXC_INSTALLER_PENDING, .index = base->index, .term = base->term};
    vxc_fetch_source_init(&i->source, self, primary);
}

static enum vxc_installer_action continue_fetch(struct vxc_installer *i,
                                                const struct vxc_installer_inputs *v)
{
    const uint64_t elapsed_ms = v->now_ms - i->begun_ms;

    switch (v->fetch) {
    case VXC_FETCH_NONE:
        return vxc_fetch_source_next(&i->source, v->peers, v->peer_count,
                                     !v->expects_peers || elapsed_ms >= VXC_SITE_CONNECT_WAIT_MS) !=
                       0
                   ? VXC_INSTALLER_FETCH
                   : VXC_INSTALLER_WAIT;
    case VXC_FETCH_READY:
        return VXC_INSTALLER_INSTALL;
    case VXC_FETCH_FAILED:
        if (!vxc_is_resource_error(v->fetch_error)) {
            return i->source.current == i->source.primary ? VXC_INSTALLER_RESTART
                                                          : VXC_INSTALLER_CANCEL;
        }
        /* A fetch that fails late has cost the peer much work, so wait as long as the attempt took
         * before retrying. */
        i->phase = VXC_INSTALLER_PENDING;
        i->due_ms = v->now_ms + vxc_max_u64(elapsed_ms, VXC_INSTALLER_RETRY_MS);
        return VXC_INSTALLER_DEFER;
    default:
        return VXC_INSTALLER_WAIT;
    }
}

enum vxc_installer_action vxc_installer_next(struct vxc_installer *i,
                                             const struct vxc_installer_inputs *v)
{
    if (i->phase == VXC_INSTALLER_REPAIRING) {
        return continue_repair(i, v);
    }
    /* A restarted Raft engine catches up from the log, and may overtake the offered snapshot. */
    if (!v->awaits_snapshot && !VXC_PLANTED(obsolete_image)) {
        i->phase = VXC_INSTALLER_IDLE;
    }
    if (i->phase == VXC_INSTALLER_FETCHING) {
        return continue_fetch(i, v);
    }
    if (v->fetch != VXC_FETCH_NONE) {
        return VXC_INSTALLER_CANCEL;
    }
    if (i->phase == VXC_INSTALLER_IDLE || v->now_ms < i->due_ms) {
        return VXC_INSTALLER_WAIT;
    }
    i->phase = VXC_INSTALLER_FETCHING;
    i->begun_ms = v->now_ms;
    vxc_fetch_source_init(&i->source, i->source.self, i->source.primary);
    return continue_fetch(i, v);
}

bool vxc_installer_discards_state(const struct vxc_installer_disk_usage *s)
{
    const uint64_t needed = s->needed_bytes + s->needed_bytes / 16 + VXC_DISK_FLOOR_BYTES;

    return !s->is_remote && !s->has_diverged && s->needed_bytes != 0 && s->free_bytes < needed &&
           s->free_bytes + s->state_bytes >= needed;
}

enum vxc_lifecycle_state vxc_installer_required_node_state(const struct vxc_installer *i)
{
    return i->phase == VXC_INSTALLER_IDLE        ? VXC_STATE_SERVING
           : i->phase == VXC_INSTALLER_REPAIRING ? VXC_STATE_REPAIRING
                                                 : VXC_STATE_INSTALLING;
}

int vxc_installer_keeps_log(const struct vxc_log *log, bool has_diverged,
                            const struct vxc_log_base *base, bool *keeps, struct vxc_error *err)
{
    if (!has_diverged &&
        vxc_term_epoch(base->term) < vxc_term_epoch(vxc_log_term(log, vxc_log_last_index(log))) &&
        vxc_log_term(log, base->index) != base->term) {
        return vxc_error_set(err, VXC_ECONFLICT,
                             "the snapshot has entries that a site failover did not keep");
    }
    *keeps = !has_diverged && vxc_install_can_keep_log(log, base);
    return 0;
}
