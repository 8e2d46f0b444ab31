/* Survives the SIGBUS that a write to LMDB's mapping of lock.mdb can raise on a full disk.
 *
 * LMDB records each reader in that shared mapping. On a copy-on-write file system (btrfs, ZFS, XFS
 * after a reflink) this needs space, and the kernel raises SIGBUS if there is none. The page is
 * unchanged, so the handler retries the instruction until there is space. Newer kernels find some
 * immediately; with others, the thread blocks while the disk is completely full.
 *
 * A stopping node does not wait, but replaces the mapping with a private copy. That is safe:
 * existing readers are in the copy, and no new one can register without space.
 *
 * The handler is installed only for a state on such a file system. It passes faults outside the
 * lock files to the previous handler.
 */
#ifndef VXC_STORAGE_STATE_LMDB_LOCK_GUARD_H
#define VXC_STORAGE_STATE_LMDB_LOCK_GUARD_H

/* `path` is the directory of an open environment. */
void vxc_store_add_sigbus_guard(const char *path);
void vxc_store_remove_sigbus_guard(const char *path);

#endif
