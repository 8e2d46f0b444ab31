/* Parses LMDB's reader table, which the library exposes only as text. */
#ifndef VXC_STORAGE_STATE_LMDB_READERS_H
#define VXC_STORAGE_STATE_LMDB_READERS_H

#include <lmdb.h>
#include <stdint.h>

constexpr uint64_t VXC_LMDB_NO_TXN = UINT64_MAX;

/* The table as seen by one process. A transaction id is VXC_LMDB_NO_TXN if there is no reader. */
struct vxc_lmdb_readers {
    unsigned own_slots;   /* including those of reset transactions */
    uint64_t own_txnid;   /* the oldest transaction that this process reads */
    uint64_t other_txnid; /* the oldest transaction that another process reads */
    int other_pid;        /* the reader of other_txnid, in its own PID namespace; 0 = none */
};

/* Takes no lock. Any thread. */
struct vxc_lmdb_readers vxc_lmdb_readers(MDB_env *env, int own_pid);

#endif
