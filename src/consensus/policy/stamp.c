#include "consensus/policy/stamp.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/planted.h"

#include <string.h>

enum { NS_PER_MS = 1000000, NS_PER_US = 1000, US_PER_MS = 1000 };

uint64_t vxc_time_anchor_cluster_ms(const struct vxc_time_anchor *stamp, uint64_t boot_ns)
{
    return stamp->time_ms + vxc_sub_saturating(boot_ns, stamp->boot_ns) / NS_PER_MS;
}

static bool is_same_boot(const struct vxc_clock_reading *a, const struct vxc_clock_reading *b)
{
    static const uint8_t unknown[VXC_BOOT_ID_SIZE];

    return memcmp(a->boot_id, b->boot_id, sizeof unknown) == 0 &&
           memcmp(a->boot_id, unknown, sizeof unknown) != 0;
}

static uint64_t elapsed_ms(const struct vxc_clock_reading *then,
                           const struct vxc_clock_reading *now, bool trust_wall_clock)
{
    const uint64_t wall_ms = vxc_sub_saturating(now->wall_us, then->wall_us) / US_PER_MS;

    if (!is_same_boot(then, now)) {
        return (trust_wall_clock || VXC_PLANTED(time_wall_clock_always_trusted)) &&
                       wall_ms <= VXC_REBOOT_DOWNTIME_MS_MAX
                   ? wall_ms
                   : 0;
    }
    /* Clones of a running virtual machine share a boot id, but not a boot clock. */
    return vxc_min_u64(wall_ms, vxc_sub_saturating(now->boot_ns, then->boot_ns) / NS_PER_MS);
}

/* Whether the record was written before this entry, and applies to it. */
static bool is_entry_shortly_after_record(const struct vxc_time_record *record,
                                          const struct vxc_stamped_entry *entry)
{
    return entry->term == record->entry.term && entry->index > record->entry.index &&
           !entry->compacted && !record->entry.compacted &&
           entry->stamp_ms <= record->entry.stamp_ms + VXC_TIME_RECORD_SPAN_MS;
}

static bool record_covers_entry_exactly(const struct vxc_time_record *record,
                                        const struct vxc_stamped_entry *entry)
{
    return entry->term == record->primary_term ||
           (entry->term == record->entry.term && entry->index <= record->entry.index) ||
           (entry->term == record->preceding.term && entry->index <= record->preceding.index &&
            !VXC_PLANTED(time_record_forgets_last_term));
}

bool vxc_time_record_is_valid_for(const struct vxc_time_record *record,
                                  const struct vxc_stamped_entry *last)
{
    return record_covers_entry_exactly(record, last) || is_entry_shortly_after_record(record, last);
}

uint64_t vxc_time_record_resumed_time_ms(const struct vxc_time_record *record,
                                         const struct vxc_stamped_entry *last,
                                         const struct vxc_clock_reading *now, bool trust_wall_clock)
{
    const uint64_t time_ms = record->time_ms + elapsed_ms(&record->reading, now, trust_wall_clock);
    uint64_t proved_ms = 0;

    if (last->term == 0) {
        return last->stamp_ms;
    }
    if (record_covers_entry_exactly(record, last) ||
        (VXC_PLANTED(time_record_applies_to_any_log) && record->entry.term != 0)) {
        proved_ms = time_ms;
    } else if (is_entry_shortly_after_record(record, last)) {
        proved_ms = vxc_sub_saturating(time_ms, VXC_TIME_RECORD_SLACK_MS);
    }
    return vxc_max_u64(last->stamp_ms, proved_ms);
}

bool vxc_time_record_conflicts_with(const struct vxc_time_record *record,
                                    const struct vxc_stamped_entry *entry, uint64_t boot_ns)
{
    const struct vxc_time_anchor stamp = {record->time_ms, record->reading.boot_ns};

    return is_entry_shortly_after_record(record, entry) &&
           vxc_time_anchor_cluster_ms(&stamp, boot_ns) >=
               entry->stamp_ms + VXC_TIME_RECORD_SLACK_MS;
}

bool vxc_time_record_needs_refresh(const struct vxc_time_record *record,
                                   const struct vxc_stamped_entry *last,
                                   const struct vxc_clock_reading *now)
{
    const uint64_t expected_us =
        record->reading.wall_us +
        vxc_sub_saturating(now->boot_ns, record->reading.boot_ns) / NS_PER_US;
    const uint64_t step_us = vxc_sub_saturating(expected_us, now->wall_us) +
                             vxc_sub_saturating(now->wall_us, expected_us);

    return last->term != record->entry.term || last->compacted != record->entry.compacted ||
           last->stamp_ms > record->entry.stamp_ms + VXC_TIME_RECORD_SPAN_MS / 2 ||
           step_us / US_PER_MS > VXC_TIME_RECORD_SLACK_MS;
}
