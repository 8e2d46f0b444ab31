#include "tools/vxc/site/topology.h"

#include "base/minmax.h"

uint64_t vxc_status_election_ms(const json_t *status)
{
    return vxc_max_u64(vxc_status_number(status, "election_timeout_ms"),
                       VXC_ELECTION_TIMEOUT_MS_DEFAULT);
}

void vxc_topology_of_members(const struct vxc_members *members, struct vxc_topology *topology)
{
    *topology = (struct vxc_topology){.count = 0};
    for (const struct vxc_member *m = members->list; m < members->list + members->count; m++) {
        vxc_topology_add(topology, m->site, m->id, m->rank != VXC_RANK_STANDBY);
    }
}

const struct vxc_site *vxc_topology_find(const struct vxc_topology *topology, const char *name)
{
    for (size_t i = 0; i < topology->count; i++) {
        if (strcmp(topology->sites[i].name, name) == 0) {
            return &topology->sites[i];
        }
    }
    return NULL;
}

bool vxc_topology_has_sites(const struct vxc_topology *topology)
{
    return topology->count > (vxc_topology_find(topology, VXC_SITE_DEFAULT) != NULL ? 1u : 0u);
}

const char *vxc_topology_site_of(const struct vxc_topology *topology,
                                 const struct vxc_status_poll_row *row)
{
    const struct vxc_status_member *member = vxc_status_member(topology->source, row->id);

    return row->parsed != NULL ? row->parsed->site : member != NULL ? member->site : "";
}

void vxc_topology_names(const struct vxc_topology *topology, char text[VXC_SITE_LIST_SIZE])
{
    size_t used = 0;

    text[0] = '\0';
    for (size_t i = 0; i < topology->count; i++) {
        used += (size_t)snprintf(text + used, VXC_SITE_LIST_SIZE - used, "%s%s", i == 0 ? "" : ", ",
                                 topology->sites[i].name);
    }
}

const char *vxc_site_role(const struct vxc_topology *topology, const struct vxc_site *site)
{
    if (site->voters == 0) {
        return "standby";
    }
    return site->voters == topology->voters ? "active" : "voting";
}
