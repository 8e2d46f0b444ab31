#include "storage/state/lmdb/map.h"

#include "base/limits.h"
#include "base/order.h"
#include "storage/state/lmdb/env.h"
#include "storage/state/lmdb/usage.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* Bytes per call, during which mmap() can block in other threads. */
#define UNMAP_STEP_BYTES (16ull * VXC_MIB)

/* Finds a map with these permissions by its name or, if that is NULL, by an address in it. */
static bool find_map(const char *permissions, const char *name, uintptr_t address,
                     struct vxc_lmdb_map *map)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    char line[PATH_MAX + 200];
    bool found = false;

    if (maps == NULL) {
        return false;
    }
    while (!found && fgets(line, sizeof line, maps) != NULL) {
        const char *file = strchr(line, '/');
        char *rest;

        map->begin = strtoul(line, &rest, 16);
        if (file == NULL || *rest != '-') {
            continue;
        }
        map->end = strtoul(rest + 1, &rest, 16);
        found =
            strncmp(rest + 1, permissions, strlen(permissions)) == 0 &&
            (name != NULL ? strcmp(file, name) == 0 : map->begin <= address && address < map->end);
    }
    (void)fclose(maps); /* opened for reading */
    return found;
}

/* By name, because the device and inode can differ from those of stat() (btrfs, overlayfs). */
bool vxc_lmdb_find_lock_map(const char *path, struct vxc_lmdb_map *map)
{
    char directory[PATH_MAX];
    char name[PATH_MAX + 16];

    if (realpath(path, directory) == NULL) {
        return false;
    }
    (void)snprintf(name, sizeof name, "%s/lock.mdb\n", directory);
    return find_map("rw-s", name, 0, map);
}

/* A read transaction returns pointers into the map. NULL on failure. */
static char *address_in_map(MDB_env *env, MDB_dbi dbi)
{
    MDB_val key = {0}, value;
    MDB_cursor *cursor;
    MDB_txn *txn;
    int rc;

    if (vxc_lmdb_lock_holder(vxc_lmdb_lock_of(env), VXC_LMDB_READER_MUTEX) != 0 ||
        vxc_lmdb_begin(env, MDB_RDONLY, &txn) != 0) {
        return NULL;
    }
    rc = mdb_cursor_open(txn, dbi, &cursor);
    if (rc == 0) {
        rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return rc == 0 ? key.mv_data : NULL;
}

/* By address, because another map of the same file could be replaced by anonymous memory at any
 * time, which MADV_DONTNEED would erase. */
void vxc_lmdb_unmap_pages(MDB_env *env, MDB_dbi dbi)
{
    char *address = address_in_map(env, dbi);
    struct vxc_lmdb_map map;
    uint64_t size;

    if (address == NULL || !find_map("r--s", NULL, (uintptr_t)address, &map)) {
        return;
    }
    address -= (uintptr_t)address - map.begin;
    size = vxc_min_u64(vxc_lmdb_file_pages(env) * vxc_lmdb_page_size(env), map.end - map.begin);
    for (uint64_t at = 0; at < size; at += UNMAP_STEP_BYTES) {
        /* If it fails, closing takes longer. */
        (void)madvise(address + at, vxc_min_u64(UNMAP_STEP_BYTES, size - at), MADV_DONTNEED);
    }
}
