/* Low-level file operations: direct I/O, preallocation, whole-range reads and writes, writeback and
 * flushing.
 *
 * Functions that can fail return 0 or a VXC_E... code and leave the cause in errno, so that the
 * caller can write the message. Reads and writes retry after EINTR and partial transfers. A
 * descriptor from vxc_disk_open_direct() may use O_DIRECT, so its offsets, sizes and buffers must
 * be aligned to VXC_LOG_BLOCK_SIZE.
 */
#ifndef VXC_STORAGE_DISK_DISK_H
#define VXC_STORAGE_DISK_DISK_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* Opens a file in the directory, with O_DIRECT if the file system supports it. `flags` are those of
 * openat(2); a new file gets mode 0600. A forked child does not inherit the descriptor. */
[[nodiscard]] int vxc_disk_open_direct(int directory, const char *name, int flags, int *fd);

/* Reads exactly `size` bytes. Returns VXC_EIO if the file is too short. */
[[nodiscard]] int vxc_disk_read(int fd, uint64_t offset, void *data, size_t size);
[[nodiscard]] int vxc_disk_write(int fd, uint64_t offset, const void *data, size_t size);

/* Starts writeback of a range, so that the next flush has little to do. Neither waits nor fails. */
void vxc_disk_start_writeback(int fd, uint64_t offset, size_t size);

/* Truncates a file to 0 bytes, unless it is already empty: after such a truncation, ext4 writes the
 * file to disk when it is closed, even if it is temporary. */
[[nodiscard]] int vxc_disk_truncate_to_zero(int fd);

/* Closes a writable file that nothing else uses. A deleted file is first truncated in steps,
 * because discarding all its blocks at once stalls the disk for up to a second per gigabyte. While
 * `*is_throttled`, pauses limit the steps to a quarter of the time. That pointer may be NULL. */
void vxc_disk_close_gradually(int fd, const atomic_bool *is_throttled);

/* Incremental writeback of a large, growing file. The final flush has little to do, and a Raft log
 * write never queues behind more than two small steps. */
struct vxc_disk_writeback_progress {
    uint64_t step_start; /* start offset of the last step, which may still be in flight */
    uint64_t step_end;   /* end offset of the last step */
};
/* Initial state for a file that is never flushed. Its first bytes are left to the kernel, so a
 * small file is usually deleted before it reaches the disk. */
struct vxc_disk_writeback_progress vxc_disk_writeback_for_temp_file(void);
/* Starts writeback of the new part of a file that has grown to `size`. May wait for the previous
 * step. The caller must handle an error, because a later flush will not report it again. */
[[nodiscard]] int vxc_disk_trickle_writeback(struct vxc_disk_writeback_progress *trickle, int fd,
                                             uint64_t size);
/* Writes back all modified pages of an existing file, in small steps. */
[[nodiscard]] int vxc_disk_write_back_file(int fd);
/* Writes the modified pages of a range and waits for them. `size` must not be 0. */
[[nodiscard]] int vxc_disk_write_back_range(int fd, uint64_t offset, uint64_t size);

/* A sequential reader or writer has advanced from `before` to `after`. Drops clean pages far behind
 * it, so that a file which is used once occupies at most 1/16 of the memory. */
void vxc_disk_drop_cache_behind(int fd, uint64_t before, uint64_t after);

/* Preallocates the file to `size` bytes. If the file system cannot do that, only the size is set
 * and *reserved is false, so writes may still run out of space. */
[[nodiscard]] int vxc_disk_allocate(int fd, uint64_t size, bool *reserved);

/* Writes zeros to [from, to), both aligned to blocks. Does not flush. */
[[nodiscard]] int vxc_disk_zero(int fd, uint64_t from, uint64_t to);

/* Offset of the first byte at or after `from` that may be data; `size` if there is none. */
uint64_t vxc_disk_next_data(int fd, uint64_t from, uint64_t size);

/* Offset of the first byte at or after `from` that may be in a hole; `size` if there is none. */
uint64_t vxc_disk_next_hole(int fd, uint64_t from, uint64_t size);
/* Whether at least `size` bytes of disk blocks are allocated to the file. */
bool vxc_disk_is_fully_allocated(int fd, uint64_t size);

bool vxc_disk_is_zero(const void *data, size_t size);

/* Allocates a block-aligned buffer, for descriptors from vxc_disk_open_direct(). */
void *vxc_disk_buffer_alloc(size_t size);
void vxc_disk_buffer_free(void *memory);

/* `size` rounded up to whole blocks. */
uint64_t vxc_disk_round_up_to_block(uint64_t size);

/* Disables copy-on-write (btrfs) for new files in the directory, so that allocated blocks can be
 * overwritten on a full disk. Our own checksums replace those of the file system. */
void vxc_disk_disable_cow(int directory);

/* Whether the file system of `path` may copy on write, always or after a reflink. An overwrite can
 * then run out of space. */
bool vxc_disk_may_copy_on_write(const char *path);

/* Makes the entries of a directory durable. */
[[nodiscard]] int vxc_disk_sync_directory(int directory);

/* Opens the directory `path`. With `create`, a missing one is created durably with mode 0700, and
 * removed again on failure. */
[[nodiscard]] int vxc_disk_open_directory(const char *path, bool create, int *directory);

#endif
