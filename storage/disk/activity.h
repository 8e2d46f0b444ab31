/* Signs that a slow job advances, for jobs that cannot report their own progress.
 *
 * LMDB writes and flushes a whole transaction in one call, which can take minutes on a slow disk.
 * Another thread can tell that from a hang: bytes are read or written, CPU time is used, or the
 * kernel writes back a part of the file. A sign that the system does not report counts as no
 * progress.
 */
#ifndef VXC_STORAGE_DISK_ACTIVITY_H
#define VXC_STORAGE_DISK_ACTIVITY_H

#include <stdatomic.h>
#include <stdint.h>
#include <time.h>

/* Totals of a thread or a process. */
struct vxc_activity {
    uint64_t io_bytes; /* written, or read from the disk */
    uint64_t cpu_ms;
};

/* `io_path` is its file `io` in /proc, and `cpu_clock` may be NULL. Never waits for a disk. */
struct vxc_activity vxc_activity_measure(const char *io_path, const clockid_t *cpu_clock);
/* Whether there was progress between two measurements that are about a second apart. */
bool vxc_activity_has_advanced(struct vxc_activity before, struct vxc_activity after);

/* Follows a running flush through the file, and increments *count whenever a part of it completes.
 * Starts no I/O, but blocks for as long as the disk hangs. `cancel` may be NULL. */
void vxc_activity_follow_writeback(const char *path, const atomic_bool *cancel,
                                   atomic_uint_least64_t *count);

#endif
