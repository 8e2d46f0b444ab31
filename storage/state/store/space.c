/* Disk space of the state: the reserve, and the free pages that a commit can reuse.
 *
 * LMDB copies every page that it changes, so a delete needs space before it frees any. The reserve
 * is allocated past the end of data.mdb (FALLOC_FL_KEEP_SIZE), where no other program can take it
 * and the next commit finds it without having to release anything. It is topped up after commits. A
 * small state needs only a part of it, because a commit copies no more pages than there are.
 *
 * This file only measures. src/consensus/policy/space.h decides what is admitted.
 */
#include "storage/state/store/internal.h"

#include "base/minmax.h"
#include "storage/disk/capacity.h"
#include "storage/disk/disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    ALLOCATE_STEP = VXC_MIB, /* bytes; also the shortfall that triggers a top-up */
    /* A commit writes 8 bytes per page that it frees, and the free list is copied once more. */
    FREE_LIST_DIVISOR = 256,
};

/* ---- the reserve ---- */

/* A commit holds whole entries, and each operation of an entry can copy a page. Only with pages
 * larger than 4 KiB does that exceed the configured reserve. */
static uint64_t reserve_bytes(const struct vxc_store *store, uint64_t live)
{
    const uint64_t entry_pages = VXC_ENTRY_OPS_TARGET + VXC_REAP_ROWS_PER_ENTRY;

    return vxc_max_u64(store->options.reserve_bytes,
                       vxc_min_u64(live, entry_pages * store->page_size));
}

static uint64_t preallocation_goal(const struct vxc_store *store)
{
    return atomic_load(&store->wants_full_reserve) ? reserve_bytes(store, store->writer.live_bytes)
                                                   : store->options.first_reserve_bytes;
}

void vxc_store_detect_full_reserve(struct vxc_store *store)
{
    const uint64_t first = store->options.first_reserve_bytes;
    const uint64_t on_disk = vxc_store_file_bytes(store) + vxc_store_reserve_on_disk(store);

    atomic_store(&store->wants_full_reserve, first == 0 || on_disk >= store->options.reserve_bytes);
}

void vxc_store_grow_reserve(struct vxc_store *store)
{
    if (atomic_exchange(&store->wants_full_reserve, true)) {
        return;
    }
    (void)pthread_mutex_lock(&store->mutex);
    if (store->options.synchronous) {
        store->allocated_bytes = vxc_store_top_up_reserve(store, store->allocated_bytes);
    } else {
        store->reserve_due = true;
        (void)pthread_cond_signal(&store->work);
    }
    (void)pthread_mutex_unlock(&store->mutex);
}

static bool allocate(int fd, uint64_t from, uint64_t to)
{
    return fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)from, (off_t)(to - from)) == 0;
}

/* Disk space that the state leaves free: for the Raft log's next segment, and the safety margins of
 * src/consensus/policy/space.c. */
static uint64_t default_keep_free_bytes(struct vxc_capacity disk)
{
    return vxc_capacity_segment_bytes(disk) * 3 / 2 + VXC_DISK_FLOOR_BYTES;
}

/* The reserve must not take the space that is kept free for the Raft log, or the state would grow
 * into that space unnoticed. */
static uint64_t free_bytes_usable_for_reserve(const struct vxc_store *store)
{
    const struct vxc_capacity disk = vxc_capacity_of_file_system(store->path);

    return disk.free - vxc_min_u64(disk.free, default_keep_free_bytes(disk));
}

void vxc_store_set_keep_free_bytes(struct vxc_store *store, uint64_t bytes)
{
    atomic_store(&store->keep_free_bytes, bytes);
}

uint64_t vxc_store_free_space_shortfall(const struct vxc_store *store)
{
    const struct vxc_capacity disk = vxc_capacity_of_file_system(store->path);
    const uint64_t set = atomic_load(&store->keep_free_bytes);
    const uint64_t claimed = set != UINT64_MAX ? set : default_keep_free_bytes(disk);

    return disk.total == 0 ? 0 : claimed - vxc_min_u64(claimed, disk.free);
}

/* With `may_use_all_free_space`, it also takes the space that is normally kept free for the Raft
 * log. */
static uint64_t preallocate_reserve(const struct vxc_store *store, uint64_t allocated,
                                    bool may_use_all_free_space)
{
    const uint64_t used = vxc_store_file_bytes(store);
    const uint64_t goal = used + preallocation_goal(store);
    uint64_t on_disk;
    uint64_t limit;
    struct stat st;
    int fd;

    if (store->options.reserve_bytes == 0 || allocated + ALLOCATE_STEP > goal ||
        mdb_env_get_fd(store->env, &fd) != 0 || fstat(fd, &st) != 0) {
        return allocated;
    }
    /* A failed commit leaves pages past the last used one, and an earlier run leaves its
     * reserve. */
    allocated = vxc_max_u64(vxc_max_u64(allocated, used), (uint64_t)st.st_size);
    on_disk = vxc_max_u64(allocated, (uint64_t)st.st_blocks * S_BLKSIZE);
    limit = may_use_all_free_space
                ? goal
                : vxc_min_u64(goal, on_disk + free_bytes_usable_for_reserve(store));
    /* An existing reserve may have been sized for a larger state. */
    limit = vxc_max_u64(limit, vxc_min_u64(on_disk, used + reserve_bytes(store, UINT64_MAX)));
    if (allocated + ALLOCATE_STEP <= limit && allocate(fd, allocated, limit)) {
        return limit;
    }
    while (allocated + ALLOCATE_STEP <= limit &&
           allocate(fd, allocated, allocated + ALLOCATE_STEP)) {
        allocated += ALLOCATE_STEP;
    }
    return allocated;
}

uint64_t vxc_store_top_up_reserve(const struct vxc_store *store, uint64_t allocated)
{
    return preallocate_reserve(store, allocated, false);
}

uint64_t vxc_store_reserve_on_disk(const struct vxc_store *store)
{
    const uint64_t used = vxc_store_file_bytes(store);
    struct stat st;
    int fd;

    if (mdb_env_get_fd(store->env, &fd) != 0 || fstat(fd, &st) != 0) {
        return 0;
    }
    return vxc_max_u64((uint64_t)st.st_blocks * S_BLKSIZE, used) - used;
}

bool vxc_store_release_reserve_for_copy(struct vxc_store *store)
{
    int fd;

    atomic_store(&store->reserve_released, true);
    return mdb_env_get_fd(store->env, &fd) == 0 &&
           ftruncate(fd, (off_t)vxc_store_file_bytes(store)) == 0;
}

void vxc_store_restore_released_reserve(struct vxc_store *store)
{
    if (atomic_load(&store->reserve_released)) {
        const uint64_t allocated = preallocate_reserve(store, 0, true);

        (void)pthread_mutex_lock(&store->mutex);
        store->allocated_bytes = allocated;
        (void)pthread_mutex_unlock(&store->mutex);
        atomic_store(&store->reserve_released, false);
    }
}

/* ---- free pages ---- */

/* The transaction id of the oldest reader in any process. */
static uint64_t oldest_reader_txnid(const struct vxc_store *store)
{
    const struct vxc_lmdb_readers readers = vxc_lmdb_readers(store->env, store->env_pid);

    return vxc_min_u64(readers.own_txnid, readers.other_txnid);
}

/* While a reader pins the free pages, every commit extends the file and uses up the reserve. Half
 * of it must remain: after the reader has ended, the commit of the accumulated deletes needs
 * consecutive pages to list the pages that it frees, and only the end of the file is sure to have
 * them. */
bool vxc_store_must_wait_for_reader(struct vxc_store *store)
{
    const uint64_t used = vxc_store_file_bytes(store);
    const uint64_t half = vxc_min_u64(preallocation_goal(store), store->options.reserve_bytes) / 2;
    struct vxc_capacity disk;
    MDB_envinfo info;
    uint64_t left;

    (void)pthread_mutex_lock(&store->mutex);
    left = store->allocated_bytes - vxc_min_u64(store->allocated_bytes, used);
    (void)pthread_mutex_unlock(&store->mutex);
    if (left < half && used > store->writer.file_bytes) {
        disk = vxc_capacity_of_file_system(store->path);
        (void)mdb_env_info(store->env, &info); /* cannot fail on an open environment */
        if (disk.total != 0 && left + disk.free < half &&
            oldest_reader_txnid(store) < info.me_last_txnid - 1) {
            return true;
        }
    }
    store->writer.file_bytes = used;
    return false;
}

/* Pages freed after the state that the oldest reader sees are pinned. Those of the last commit are
 * not counted as pinned: the next commit makes them reusable. */
static bool measure_free_pages(struct vxc_store *store, uint64_t oldest)
{
    struct vxc_store_free_pages *pages = &store->free_pages;
    const bool was_reading = store->reading;
    struct vxc_lmdb_free_set set;
    struct vxc_lmdb_page_run run = {0};
    const bool measured = vxc_store_begin_read(store, NULL) == 0 &&
                          vxc_lmdb_free_set_read(store->reader, oldest, &set) == 0;

    if (measured) {
        pages->txnid = mdb_txn_id(store->reader);
        pages->oldest = oldest;
        pages->reusable = set.count * store->page_size;
        pages->contiguous = 0;
        while (vxc_lmdb_free_set_next(&set, &run)) {
            pages->contiguous = vxc_max_u64(pages->contiguous, run.count * store->page_size);
        }
        vxc_lmdb_free_set_deinit(&set);
    }
    if (!was_reading) {
        vxc_store_end_reads(store);
    }
    return measured;
}

/* Beginning a read writes to the lock file, which blocks on a full copy-on-write disk
 * (lmdb/lock_guard.c). A commit that has just succeeded shows that it will not block. */
static bool can_begin_read_without_blocking(const struct vxc_store *store,
                                            const struct vxc_store_space *space, bool committed)
{
    return committed || space->disk_free >= VXC_DISK_FLOOR_BYTES ||
           !vxc_disk_may_copy_on_write(store->path);
}

static void count_free_pages(struct vxc_store *store, struct vxc_store_space *space)
{
    const struct vxc_store_free_pages *pages = &store->free_pages;
    const uint64_t file = vxc_store_file_bytes(store);
    const uint64_t unused = file - vxc_min_u64(file, space->live);
    struct vxc_lmdb_readers readers;
    MDB_envinfo info;
    uint64_t oldest;
    bool has_copies;
    bool committed;

    (void)mdb_env_info(store->env, &info); /* cannot fail on an open environment */
    committed = store->free_pages.seen_txnid != info.me_last_txnid;
    oldest = store->free_pages.seen_txnid = info.me_last_txnid;
    space->map_free = vxc_max_u64(info.me_mapsize - (info.me_last_pgno + 1) * store->page_size, 1);
    if (vxc_min_u64(space->disk_free, space->map_free) >= VXC_DISK_PLENTY_BYTES + space->reserve) {
        return;
    }
    /* read first, so that a finishing copy still counts */
    has_copies = atomic_load(&store->copies) > 0;
    readers = vxc_lmdb_readers(store->env, store->env_pid);
    oldest = vxc_min_u64(oldest, vxc_min_u64(readers.own_txnid, readers.other_txnid));
    if ((pages->txnid == info.me_last_txnid && pages->oldest == oldest) ||
        (can_begin_read_without_blocking(store, space, committed) &&
         measure_free_pages(store, oldest))) {
        space->reusable = pages->reusable;
        space->contiguous = pages->contiguous;
    } else {
        space->reusable = oldest < info.me_last_txnid ? 0 : unused;
    }
    if (has_copies && oldest < vxc_min_u64(readers.other_txnid, info.me_last_txnid)) {
        space->pinned = unused - vxc_min_u64(unused, space->reusable);
    }
}

bool vxc_store_space(struct vxc_store *store, struct vxc_store_space *space)
{
    struct vxc_capacity disk;
    uint64_t allocated;
    bool is_allocating;

    if (store->options.reserve_bytes == 0) {
        return false;
    }
    /* The compaction is brief and ends with more space, so no write should be rejected for it. */
    if (atomic_load(&store->reserve_released) && store->last_space.page_size != 0) {
        *space = store->last_space;
        space->compacting = true;
        return true;
    }
    disk = vxc_capacity_of_file_system(store->path);
    if (disk.total == 0) {
        return false;
    }
    (void)pthread_mutex_lock(&store->mutex);
    allocated = store->allocated_bytes;
    is_allocating = store->reserve_due && store->env_in_use;
    *space = (struct vxc_store_space){.page_size = store->page_size,
                                      .disk_free = disk.free,
                                      .live = store->stats.live_bytes,
                                      .has_garbage = store->stats.garbage_left,
                                      .compacting = store->compacting};
    (void)pthread_mutex_unlock(&store->mutex);
    /* Blocks that are being allocated would count neither as free nor as preallocated. */
    if (is_allocating && store->last_space.page_size != 0) {
        *space = store->last_space;
        return true;
    }
    space->preallocated = allocated - vxc_min_u64(allocated, vxc_store_file_bytes(store));
    space->reserve = reserve_bytes(store, space->live) + space->live / FREE_LIST_DIVISOR;
    count_free_pages(store, space);
    store->last_space = *space;
    return true;
}
