/* lock.mdb, which every program that opens the state shares.
 *
 * LMDB waits without a timeout for three things in it: the file lock of the program that
 * initializes it, the mutex of the reader table, and the mutex of write transactions. A suspended
 * program may hold any of them, and mutexes from another C library never appear free. So each is
 * examined before the LMDB call that would wait for it.
 *
 * A program that takes a mutex after that check, and is then suspended, still blocks the call.
 * vxc_lmdb_lock_holder() reports it then.
 */
#ifndef VXC_STORAGE_STATE_LMDB_LOCK_H
#define VXC_STORAGE_STATE_LMDB_LOCK_H

#include <stdint.h>

/* Codes in addition to those of LMDB and errno. */
enum {
    VXC_LMDB_LOCK_HELD = -2,
    VXC_LMDB_LOCK_INCOMPATIBLE = -3,
};

enum vxc_lmdb_mutex { VXC_LMDB_READER_MUTEX, VXC_LMDB_WRITER_MUTEX };

struct vxc_lmdb_lock;

/* Makes sure that mdb_env_open() can use the lock file in the directory `path` without blocking.
 * A writer replaces a file that is unusable, unless another program may be writing. */
[[nodiscard]] int vxc_lmdb_lock_open(const char *path, bool read_only, struct vxc_lmdb_lock **lock);
/* Call before mdb_env_close(), to keep it from getting the exclusive file lock. With that lock,
 * LMDB 0.9.31 destroys the mutexes, which a waiting program then uses (ITS#10095). `lock` may be
 * NULL. */
void vxc_lmdb_lock_preserve_mutexes(const struct vxc_lmdb_lock *lock);
/* Call only after closing the environment, because this releases LMDB's file locks. */
void vxc_lmdb_lock_close(struct vxc_lmdb_lock *lock);

/* Returns a borrowed descriptor. Closing any descriptor of the file would release LMDB's file
 * locks. */
int vxc_lmdb_lock_fd(const struct vxc_lmdb_lock *lock);
/* The latest commit recorded in the lock file. The environment must be open. */
uint64_t vxc_lmdb_lock_txnid(const struct vxc_lmdb_lock *lock);

/* Returns the id of the thread that holds the mutex, in its own PID namespace; 0 if it is free or
 * `lock` is NULL. Thread-safe. The environment must be open. */
int vxc_lmdb_lock_holder(const struct vxc_lmdb_lock *lock, enum vxc_lmdb_mutex mutex);
/* Waits up to two seconds for the mutex to be free. Returns 0 or VXC_LMDB_LOCK_HELD. */
[[nodiscard]] int vxc_lmdb_lock_await_mutex(const struct vxc_lmdb_lock *lock,
                                            enum vxc_lmdb_mutex mutex);

/* Translates a process id from the reader table to this PID namespace; 0 = not visible. */
int vxc_lmdb_lock_translate_reader_pid(const char *path, int pid);

#endif
