/* The sites of the members according to the whole log.
 *
 * A restarted node applies nothing until it has a primary, and a failover keeps entries that are
 * not applied yet. The state alone may therefore lack sites that a failover needs. */
#include "consensus/replica/internal.h"

#include "base/planted.h"

static bool is_unapplied(const struct vxc_replica *replica,
                         const struct vxc_unapplied_member_site *site)
{
    return site->index > replica->applied_index && !VXC_PLANTED(failover_unapplied_sites) &&
           vxc_log_term(replica->options.log, site->index) == site->term;
}

const char *vxc_replica_site(const struct vxc_replica *replica, uint64_t id)
{
    const struct vxc_replica_unapplied_sites *sites = &replica->sites;

    for (uint32_t i = 0; i < sites->count; i++) {
        if (sites->logged[i].id == id && is_unapplied(replica, &sites->logged[i])) {
            return sites->logged[i].name;
        }
    }
    return vxc_fsm_member_site(replica->options.fsm, id);
}

bool vxc_replica_has_sites(const struct vxc_replica *replica)
{
    return vxc_fsm_has_operation(replica->options.fsm, VXC_OP_SITE_SET) || replica->sites.count > 0;
}

/* If the table is full, the oldest site is replaced. */
static void record_unapplied_site(struct vxc_replica_unapplied_sites *sites,
                                  const struct vxc_log_entry *entry,
                                  const struct vxc_command *command)
{
    const uint64_t id = (uint64_t)command->a;
    uint32_t oldest = 0;
    uint32_t at = 0;

    for (; at < sites->count && sites->logged[at].id != id; at++) {
        oldest = sites->logged[at].index < sites->logged[oldest].index ? at : oldest;
    }
    at = at == VXC_REPLICA_PEERS_MAX ? oldest : at;
    sites->count += at == sites->count;
    sites->logged[at] =
        (struct vxc_unapplied_member_site){.id = id, .index = entry->index, .term = entry->term};
    vxc_site_name_copy(sites->logged[at].name, command->name);
}

/* Returns the entry's size. An unreadable entry is skipped here, and stops the node when it is
 * applied. */
static uint64_t scan_entry(struct vxc_replica *replica, uint64_t index)
{
    struct vxc_error ignored = {0};
    struct vxc_log_entry entry;
    struct vxc_entry_head head;
    struct vxc_command command;
    struct vxc_slice rest, bytes;

    if (vxc_log_type(replica->options.log, index) != VXC_LOG_COMMAND ||
        vxc_log_get(replica->options.log, index, &entry, &ignored) != 0 ||
        vxc_entry_read_head(entry.payload, &head, &rest) != 0) {
        return 0;
    }
    for (uint32_t i = 0; i < head.count && vxc_entry_next(&rest, &bytes) == 0; i++) {
        if (vxc_command_decode(bytes, &command) == 0 && command.op == VXC_OP_SITE_SET &&
            vxc_site_name_is_valid(command.name)) {
            record_unapplied_site(&replica->sites, &entry, &command);
        }
    }
    return entry.payload.size;
}

bool vxc_replica_scan_log_for_sites(struct vxc_replica *replica, uint64_t bytes_max)
{
    const struct vxc_log *log = replica->options.log;
    struct vxc_replica_unapplied_sites *sites = &replica->sites;
    uint64_t bytes = 0;

    if (sites->index <= replica->applied_index || vxc_log_term(log, sites->index) != sites->term) {
        sites->index = replica->applied_index;
        sites->count = 0;
    }
    while (sites->index < vxc_log_last_index(log) && bytes < bytes_max) {
        bytes += scan_entry(replica, ++sites->index) + VXC_LOG_BLOCK_SIZE;
    }
    sites->term = vxc_log_term(log, sites->index);
    return sites->index < vxc_log_last_index(log);
}
