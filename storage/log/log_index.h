/* The in-memory index of the Raft log: terms and types as runs, and a disk location every
 * VXC_LOG_INDEX_STRIDE bytes from which to scan for an entry.
 *
 * Terms and types rarely change, so millions of entries are a few runs. The number of locations
 * depends on the bytes on disk (24 KiB of memory per 64 MiB), not on the entry count. Both lists
 * are sorted by index, and locations also by position. Scanning from a location, the first unit
 * that holds an index must be the live one, so a truncation forces a new location.
 */
#ifndef VXC_STORAGE_LOG_LOG_INDEX_H
#define VXC_STORAGE_LOG_LOG_INDEX_H

#include <stddef.h>
#include <stdint.h>

constexpr unsigned VXC_LOG_INDEX_STRIDE = 64u * 1024u; /* bytes of log between two locations */

struct vxc_log_term_run {
    uint64_t first_index; /* the run extends to the next run, or to the last index */
    uint64_t term;
    uint16_t type;
};

struct vxc_log_location {
    uint64_t index;   /* first entry of the unit */
    uint64_t segment; /* segment number */
    uint64_t offset;  /* byte offset of the unit */
};

struct vxc_log_index {
    struct vxc_log_term_run *runs;
    size_t run_count, run_capacity;
    struct vxc_log_location *locations;
    size_t location_count, location_capacity;
    /* record the next unit's location even if the previous one is less than VXC_LOG_INDEX_STRIDE
     * away */
    bool needs_location;
};

void vxc_log_index_deinit(struct vxc_log_index *ix);

/* Adds the next entry. VXC_ENOMEM leaves the index unchanged. */
[[nodiscard]] int vxc_log_index_add(struct vxc_log_index *ix, uint64_t index, uint64_t term,
                                    uint16_t type);

/* Reserves memory for `count` more locations; without its location, an entry cannot be read. */
[[nodiscard]] int vxc_log_index_reserve_locations(struct vxc_log_index *ix, size_t count);

/* Records the location of a unit with entries, if one is due. Its memory must be reserved. */
void vxc_log_index_add_location(struct vxc_log_index *ix, uint64_t index, uint64_t segment,
                                uint64_t offset);

/* Removes the entries from `index` on. */
void vxc_log_index_truncate(struct vxc_log_index *ix, uint64_t index);

/* Removes the entries below `index`, and the locations in segments below `segment`. */
void vxc_log_index_drop_prefix(struct vxc_log_index *ix, uint64_t index, uint64_t segment);

/* The run that contains `index`, or NULL if it precedes the first run. */
const struct vxc_log_term_run *vxc_log_index_find_term_run(const struct vxc_log_index *ix,
                                                           uint64_t index);

/* The last location at or before `index`, or NULL. */
const struct vxc_log_location *vxc_log_index_find_location(const struct vxc_log_index *ix,
                                                           uint64_t index);

#endif
