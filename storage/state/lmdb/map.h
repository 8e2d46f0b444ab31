/* LMDB's memory maps, whose addresses only the kernel reports. */
#ifndef VXC_STORAGE_STATE_LMDB_MAP_H
#define VXC_STORAGE_STATE_LMDB_MAP_H

#include <lmdb.h>
#include <stdbool.h>
#include <stdint.h>

struct vxc_lmdb_map {
    uintptr_t begin, end;
};

/* Finds the map of the lock file in the directory `path`. */
bool vxc_lmdb_find_lock_map(const char *path, struct vxc_lmdb_map *map);

/* Removes the data file's pages from the page tables, which otherwise takes most of the time of
 * mdb_env_close(). They stay in the page cache, and concurrent readers map them again. `dbi` is any
 * database with a row. Does nothing without /proc. */
void vxc_lmdb_unmap_pages(MDB_env *env, MDB_dbi dbi);

#endif
