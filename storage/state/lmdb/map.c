#include "storage/state/lmdb/map.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "storage/state/lmdb/usage.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* Bytes per call, during which mmap() can block in other threads. */
constexpr uint64_t UNMAP_STEP_BYTES = 16ull * VXC_MIB;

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

/* Searches by name, because the device and inode can differ from those of stat() (btrfs,
 * overlayfs). */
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

/* Searches by address, because the process may have another map of the same file. A read
 * transaction returns pointers into LMDB's map. */
struct vxc_mapped_file vxc_lmdb_find_data_map(MDB_txn *txn, MDB_dbi dbi)
{
    struct vxc_mapped_file file = {.fd = -1};
    MDB_val key = {0}, value;
    struct vxc_lmdb_map map;
    MDB_cursor *cursor;
    int rc = mdb_cursor_open(txn, dbi, &cursor);

    if (rc == 0) {
        rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST);
        mdb_cursor_close(cursor);
    }
    if (rc == 0 && find_map("r--s", NULL, (uintptr_t)key.mv_data, &map) &&
        mdb_env_get_fd(mdb_txn_env(txn), &file.fd) == 0) {
        file.map = (const uint8_t *)key.mv_data - ((uintptr_t)key.mv_data - map.begin);
        file.size = map.end - map.begin;
    }
    return file;
}

struct vxc_mapped_file vxc_lmdb_used_part_of_map(MDB_env *env, struct vxc_mapped_file file)
{
    const uint64_t size = vxc_lmdb_file_pages(env) * vxc_lmdb_page_size(env);

    file.size = file.map == NULL ? size : vxc_min_u64(size, file.size);
    return file;
}

void vxc_lmdb_unmap_pages(MDB_env *env, struct vxc_mapped_file file)
{
    const uint64_t size = file.map == NULL ? 0 : vxc_lmdb_used_part_of_map(env, file).size;

    for (uint64_t at = 0; at < size; at += UNMAP_STEP_BYTES) {
        /* If it fails, closing takes longer. */
        (void)madvise((void *)(uintptr_t)(file.map + at), vxc_min_u64(UNMAP_STEP_BYTES, size - at),
                      MADV_DONTNEED);
    }
}
