/* Locates LMDB's memory maps, whose addresses only the kernel reports. */
#ifndef VXC_STORAGE_STATE_LMDB_MAP_H
#define VXC_STORAGE_STATE_LMDB_MAP_H

#include "storage/disk/page_cache.h"

#include <lmdb.h>
#include <stdint.h>

struct vxc_lmdb_map {
    uintptr_t begin, end;
};

/* Finds the map of the lock file in the directory `path`. */
bool vxc_lmdb_find_lock_map(const char *path, struct vxc_lmdb_map *map);

/* Finds the whole map of the data file, which is valid until the environment is closed. `txn` is
 * read-only, and `dbi` is any database with a row. Without /proc, the map is unknown. */
struct vxc_mapped_file vxc_lmdb_find_data_map(MDB_txn *txn, MDB_dbi dbi);

/* Limits the size to the pages of the latest commit. */
struct vxc_mapped_file vxc_lmdb_used_part_of_map(MDB_env *env, struct vxc_mapped_file file);

/* Removes the data file's pages from the page tables, which otherwise takes most of the time of
 * mdb_env_close(). They stay in the page cache, and concurrent readers map them again. */
void vxc_lmdb_unmap_pages(MDB_env *env, struct vxc_mapped_file file);

#endif
