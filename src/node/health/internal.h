/* Declarations private to the health monitor. */
#ifndef VXC_NODE_HEALTH_INTERNAL_H
#define VXC_NODE_HEALTH_INTERNAL_H

#include "base/site.h"
#include "base/timing/debounced_condition.h"
#include "node/diagnosis/thresholds.h"
#include "node/health/health.h"

struct vxc_health {
    const struct vxc_logger *logger;
    bool is_disk_local; /* free space can be queried without waiting for a network */
    bool has_sample;
    uint64_t no_space_total;
    uint64_t flush_us;         /* from the last sample */
    uint64_t state_stalled_ms; /* from the last sample */
    struct vxc_debounced_condition full, slow, low;
    struct vxc_debounced_condition leaderless;
    struct vxc_debounced_condition limits[VXC_HEALTH_LIMITS_MAX];
    struct vxc_health_usage fullest_limit; /* from the last sample */
    int64_t wall_offset_ms;                /* wall clock minus monotonic clock */
    struct {
        struct vxc_debounced_condition condition;
        int pid;
        uint64_t txnid;
        int process;
    } reader;
    struct {
        struct vxc_debounced_condition condition;
        struct vxc_health_paging sample; /* taken at sampled_ms */
        uint64_t sampled_ms;
        uint64_t until_ms; /* when the paging condition ends, unless there are more disk reads */
    } paging;
    struct vxc_debounced_condition write_delay;
    uint64_t commit_index; /* from the last sample */
    uint32_t member_count;
    struct vxc_health_peer {
        uint64_t id;
        struct vxc_debounced_condition silence, lag;
    } members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t site_count;
    struct {
        char name[VXC_SITE_TEXT_SIZE];
        struct vxc_debounced_condition lag;
    } sites[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* members.c */
void vxc_health_check_members(struct vxc_health *health, const struct vxc_health_sample *sample,
                              uint64_t now_ms);
/* sites.c */
void vxc_health_check_sites(struct vxc_health *health, const struct vxc_health_sample *sample,
                            uint64_t now_ms);
/* True between the log events site_behind and site_caught_up. `site` may be NULL. */
bool vxc_health_site_is_behind(const struct vxc_health *health, const char *site);
/* paging.c */
void vxc_health_check_paging(struct vxc_health *health, const struct vxc_health_paging *now,
                             uint64_t now_ms);
/* capacity.c */
void vxc_health_check_capacity(struct vxc_health *health, const struct vxc_health_sample *sample,
                               uint64_t now_ms);

#endif
