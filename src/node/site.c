#include "node/site.h"

#include "node/node_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FENCE_FILE "fenced"

const char *vxc_node_site_of(void *data, uint64_t node_id)
{
    const struct vxc_node *n = data;

    return n->cluster != NULL ? vxc_cluster_site(n->cluster, node_id) : VXC_SITE_DEFAULT;
}

static int by_number(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a;
    const uint64_t y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct vxc_site_summary *)a)->name,
                  ((const struct vxc_site_summary *)b)->name);
}

static void summarize_site(const struct vxc_node *n, const struct vxc_replica_member *members,
                           uint32_t count, struct vxc_site_summary *site)
{
    uint64_t lags[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint64_t primary_id = vxc_cluster_primary(n->cluster);
    uint32_t voters = 0;
    bool has_primary = false;

    for (uint32_t i = 0; i < count; i++) {
        voters += members[i].role == VXC_MEMBER_VOTER;
        if (strcmp(vxc_cluster_site(n->cluster, members[i].id), site->name) == 0) {
            lags[site->members++] = members[i].lag_ms;
            site->voters += members[i].role == VXC_MEMBER_VOTER;
            has_primary = has_primary || members[i].id == primary_id;
        }
    }
    qsort(lags, site->members, sizeof lags[0], by_number);
    site->lag_ms = has_primary ? 0 : lags[site->members / 2];
    site->role = site->voters == 0 ? "standby" : site->voters == voters ? "active" : "voting";
}

uint32_t vxc_node_sites(const struct vxc_node *n, const struct vxc_replica_member *members,
                        uint32_t count, struct vxc_site_summary *sites)
{
    uint32_t found = 0;

    for (uint32_t i = 0; i < count; i++) {
        const char *name = vxc_cluster_site(n->cluster, members[i].id);
        uint32_t at = 0;

        while (at < found && strcmp(sites[at].name, name) != 0) {
            at++;
        }
        if (at == found) {
            sites[found++] = (struct vxc_site_summary){.name = name};
            summarize_site(n, members, count, &sites[at]);
        }
    }
    qsort(sites, found, sizeof sites[0], by_name);
    return found;
}

void vxc_node_log_failover(struct vxc_node *n)
{
    const struct vxc_failover *f;

    if (vxc_fsm_epoch(n->fsm) == n->logged.epoch) {
        return;
    }
    f = vxc_fsm_last_failover(n->fsm);
    if (f != NULL && n->logged.epoch != 0) {
        vxc_logger_event(&n->logger, VXC_LOGGED_FAILOVER,
                         "epoch=%" PRIu64 " site=%s index=%" PRIu64 " removed=%" PRIu32, f->epoch,
                         f->site, f->index, f->removed_count);
    }
    n->logged.epoch = vxc_fsm_epoch(n->fsm);
}

void vxc_node_record_failover_removal(const struct vxc_node *n)
{
    const struct vxc_failover_removal *fence = vxc_cluster_failover_removal(n->cluster);
    char line[256];

    if (fence != NULL) {
        (void)snprintf(line, sizeof line,
                       "epoch=%" PRIu64 " site=%s index=%" PRIu64 " term=%" PRIu64 "\n",
                       fence->epoch, fence->site, fence->index, fence->term);
        /* if the disk is full, the node learns of its removal again at the next contact with a
         * peer */
        (void)vxc_identity_write_file(&n->identity, FENCE_FILE, vxc_slice_of_string(line), NULL);
    }
}

int vxc_fence_read(const char *data, struct vxc_failover_removal *fence, struct vxc_error *err)
{
    struct vxc_identity directory = {.lock_descriptor = -1};
    char line[256];
    char words[3][24];
    size_t size = sizeof line - 1;
    int rv;

    (void)snprintf(directory.path, sizeof directory.path, "%s", data);
    rv = vxc_identity_read_file(&directory, FENCE_FILE, (uint8_t *)line, &size, err);
    if (rv != 0) {
        return rv;
    }
    line[size] = '\0';
    if (sscanf(line, "epoch=%20[0-9] site=%63s index=%20[0-9] term=%20[0-9]", words[0], fence->site,
               words[1], words[2]) != 4 ||
        !vxc_site_name_is_valid(vxc_slice_of_string(fence->site))) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s/" FENCE_FILE " is corrupt; it marks a node that a site failover "
                             "has removed (docs/operators/sites.md)",
                             data);
    }
    fence->epoch = strtoull(words[0], NULL, 10);
    fence->index = strtoull(words[1], NULL, 10);
    fence->term = strtoull(words[2], NULL, 10);
    return 0;
}

int vxc_node_check_failover_removal(const struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_failover_removal fence;
    const int rv = vxc_fence_read(n->identity.path, &fence, err);

    return rv == VXC_ENOTFOUND ? 0 : rv != 0 ? rv : vxc_failover_removal_to_error(&fence, err);
}
