/* Files of the log and the vote at the level of blocks: open past the page cache, reserve, zero,
 * read and write whole ranges, make durable.
 *
 * Every function returns 0 or a VXC_E… code and leaves errno as the system set it, so that the
 * caller, who knows what the file means, can write the message. Reads and writes go on over EINTR
 * and partial transfers. With a descriptor of vxc_disk_open_block() offset, size and memory must be
 * aligned to VXC_LOG_BLOCK_SIZE, for it may be O_DIRECT.
 */
#ifndef VXC_STORAGE_DISK_DISK_H
#define VXC_STORAGE_DISK_DISK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Opens a file of blocks in the open folder, O_DIRECT where the file system allows it; `flags` as
 * of openat(2), created files have mode 0600. A forked child does not inherit the descriptor. */
int vxc_disk_open_block(int folder, const char *name, int flags, int *fd);

/* Reads exactly `size` bytes; VXC_EIO when the file ends before. */
int vxc_disk_read(int fd, uint64_t offset, void *data, size_t size);
int vxc_disk_write(int fd, uint64_t offset, const void *data, size_t size);

/* Lets the system begin to write these bytes, so that the next flush finds little left. A hint: it
 * neither waits nor fails. */
void vxc_disk_begin_flush(int fd, uint64_t offset, size_t size);

/* Cuts a file down to nothing. One that holds nothing is left alone, because ext4 writes a file
 * that was ever cut to 0 to the disk when it is closed, be it needed there or not. */
int vxc_disk_empty(int fd);

/* Closes a writable file that nobody else needs. If it has been deleted, frees its blocks in steps:
 * a file system that discards them all at once blocks the disk for up to a second per gigabyte.
 * While `*is_paced`, the steps take a quarter of the time. That pointer may be NULL. */
void vxc_disk_release(int fd, const atomic_bool *is_paced);

/* Writing a large file out while it grows, in small steps: the flush that is to come finds little
 * left, and at no time has the disk more than two steps of it before it gets to somebody's log. */
struct vxc_disk_trickle {
    uint64_t step_at; /* where the last step begins, which may still be under way */
    uint64_t begun;   /* and ends */
};
/* For a file that is never flushed. Its first bytes are left to the kernel, so a small one is
 * usually deleted before it reaches the disk. */
struct vxc_disk_trickle vxc_disk_trickle_temporary(void);
/* Tells that the file has grown to this size, and writes the new part out. May wait for the step
 * before. A failure concerns the file; a later flush will not report it again. */
int vxc_disk_trickle(struct vxc_disk_trickle *trickle, int fd, uint64_t size);
/* The same for a file that is there: writes all of it out, step by step. */
int vxc_disk_write_out(int fd);
/* Writes the modified pages of a range and waits for them. `size` must not be 0. */
int vxc_disk_write_out_range(int fd, uint64_t offset, uint64_t size);

/* A sequential reader or writer has advanced from `before` to `after`. Drops clean pages far behind
 * it, so that a file which is used once occupies at most 1/16 of the memory. */
void vxc_disk_drop_behind(int fd, uint64_t before, uint64_t after);

/* Makes the file `size` bytes long and reserves them. *reserved says whether the file system could
 * reserve; if not, only writing tells whether there is room. */
int vxc_disk_allocate(int fd, uint64_t size, bool *reserved);

/* Writes zeros to [from, to), both aligned to blocks; not yet durable. */
int vxc_disk_zero(int fd, uint64_t from, uint64_t to);

/* Next byte at or after `from` that may be other than a hole; `size` when there is none. */
uint64_t vxc_disk_next_data(int fd, uint64_t from, uint64_t size);

/* Next byte at or after `from` that lies in a hole (never written), or may; `size` when there is
 * none. */
uint64_t vxc_disk_next_hole(int fd, uint64_t from, uint64_t size);
/* Whether a file of this size has all of its blocks. */
bool vxc_disk_is_filled(int fd, uint64_t size);

bool vxc_disk_is_zero(const void *data, size_t size);

/* Memory aligned to a block, for descriptors of vxc_disk_open_block. */
void *vxc_disk_memory(size_t size);
void vxc_disk_memory_free(void *memory);

/* `size` rounded up to whole blocks. */
uint64_t vxc_disk_round_up(uint64_t size);

/* Makes new files in this folder be overwritten in place, where the file system would otherwise
 * write the new bytes elsewhere (btrfs). So what was reserved or written once needs no space to be
 * written again, also on a full disk. Our own checksums replace those of the file system. */
void vxc_disk_write_in_place(int folder);

/* Does the file system below `path` write overwritten bytes elsewhere, always or after a copy by
 * reference? Then it may find no space for them. */
bool vxc_disk_writes_elsewhere(const char *path);

/* Makes the names in a folder durable. */
int vxc_disk_sync_directory(int folder);

/* Opens the folder `path`. With `create` an absent one is made: mode 0700, durable in its parent.
 * On failure a new folder is removed again. */
int vxc_disk_open_directory(const char *path, bool create, int *folder);

#endif
