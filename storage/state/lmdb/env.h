/* An LMDB environment that other programs may have open at the same time.
 *
 * Functions that can fail return the codes of LMDB, errno or lock.h. */
#ifndef VXC_STORAGE_STATE_LMDB_ENV_H
#define VXC_STORAGE_STATE_LMDB_ENV_H

#include <lmdb.h>
#include <stdint.h>

#include "storage/state/lmdb/lock.h"

/* Opens the environment in the directory `path`, with a map of at most `map_size` bytes. *pid is
 * the process id under which it appears in the reader table. */
[[nodiscard]] int vxc_lmdb_open(const char *path, unsigned flags, uint64_t map_size, MDB_env **env,
                                int *pid);
void vxc_lmdb_close(MDB_env *env, int pid);

/* Returns NULL if the environment was opened with MDB_NOLOCK. */
const struct vxc_lmdb_lock *vxc_lmdb_lock_of(MDB_env *env);
/* The latest commit in data.mdb. */
uint64_t vxc_lmdb_last_txnid(MDB_env *env);

/* mdb_txn_begin() that returns VXC_LMDB_LOCK_HELD rather than wait indefinitely. */
[[nodiscard]] int vxc_lmdb_begin(MDB_env *env, unsigned flags, MDB_txn **txn);
/* Frees the reader slots of dead processes, unless the table is locked. */
void vxc_lmdb_clear_dead_readers(MDB_env *env);

const char *vxc_lmdb_strerror(int rc);

#endif
