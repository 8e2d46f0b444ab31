/* Survives the SIGBUS that a write to LMDB's mapping of lock.mdb can raise on a full disk. */
#ifndef VXC_STORAGE_STATE_LMDB_LOCK_GUARD_H
#define VXC_STORAGE_STATE_LMDB_LOCK_GUARD_H

/* For the directory of an open environment. */
void vxc_store_guard_lock(const char *path);
void vxc_store_unguard_lock(const char *path);
/* On each thread that reads or writes. */
void vxc_store_heed_guard(void);

#endif
