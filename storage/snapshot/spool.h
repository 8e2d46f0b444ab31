/* The bounded buffer through which a snapshot streams from one thread to another.
 *
 * The writer appends. The reader reads any range that it has not released, so it can repeat a lost
 * piece. The unreleased bytes are in a ring of VXC_SNAPSHOT_BUFFER_BYTES, and the writer waits
 * while that is full. After vxc_spool_spill_to_file(), further bytes go to a file and the writer
 * never waits for the reader.
 */
#ifndef VXC_STORAGE_SNAPSHOT_SPOOL_H
#define VXC_STORAGE_SNAPSHOT_SPOOL_H

#include "base/error.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct vxc_spool;

/* Offsets in the stream. */
struct vxc_spool_range {
    uint64_t begin, end;    /* the readable range */
    uint64_t spilled_bytes; /* in the file */
    bool is_spilling, is_closed;
};

/* Creates a spool whose stream starts at `offset`. Returns NULL if out of memory. */
struct vxc_spool *vxc_spool_create(uint64_t offset);
/* Frees the spool. A large file's blocks are freed in steps, by vxc_disk_close_gradually(). Accepts
 * NULL. */
void vxc_spool_free(struct vxc_spool *spool, const atomic_bool *is_throttled);

struct vxc_spool_range vxc_spool_range(struct vxc_spool *spool);
/* Redirects further bytes to an unnamed file in `directory`. Call it at most once. */
[[nodiscard]] int vxc_spool_spill_to_file(struct vxc_spool *spool, const char *directory,
                                          struct vxc_error *err);
/* Ends the stream, and wakes both threads. */
void vxc_spool_close(struct vxc_spool *spool);

/* Appends bytes, waiting while the ring is full. VXC_ECANCELED: the spool is closed. VXC_ENOSPC,
 * VXC_EIO. */
[[nodiscard]] int vxc_spool_put(struct vxc_spool *spool, const void *bytes, size_t size,
                                struct vxc_error *err);

/* Waits until the stream reaches `end` or is closed, and returns its current end. */
uint64_t vxc_spool_wait_for_offset(struct vxc_spool *spool, uint64_t end);
/* Copies bytes, which must be within the readable range. VXC_EIO. */
[[nodiscard]] int vxc_spool_get(struct vxc_spool *spool, uint64_t offset, void *out, size_t size,
                                struct vxc_error *err);
/* Discards the bytes before `offset`. */
void vxc_spool_discard_before(struct vxc_spool *spool, uint64_t offset);

#endif
