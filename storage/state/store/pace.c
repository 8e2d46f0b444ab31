/* Spreading the writes of a commit over time.
 *
 * Random keys modify pages all over the file. Flushed together, they fill the disk's queue with
 * thousands of requests, and each write to the Raft log waits behind a full queue. A paced commit
 * writes one slice of the file at a time and then pauses. Pages that are not scattered fall into
 * few slices, but those need only a few large requests. */
#include "storage/state/store/internal.h"

#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    PAGES_MIN = 64,  /* fewer pages delay at most one Raft log write */
    SLICE_PAGES = 4, /* modified pages per slice on average; more if SLICES_MAX applies */
    SLICE_US = 1000, /* from one slice to the next, unless writing it takes longer */
    /* 3/4: some slices take longer */
    SLICES_MAX = VXC_COMMIT_PACE_MS_MAX * 1000 / SLICE_US * 3 / 4,
};

void vxc_store_set_commit_pacing(struct vxc_store *store, bool paced)
{
    atomic_store(&store->paced_until_us, paced && !store->options.synchronous
                                             ? vxc_clock_now_us() + VXC_COMMIT_PACE_MS_MAX * 1000ull
                                             : 0);
}

bool vxc_store_is_paced(const struct vxc_store *store, uint64_t pages)
{
    return pages >= PAGES_MIN && vxc_clock_now_us() < atomic_load(&store->paced_until_us);
}

static void pause_until(struct vxc_store *store, uint64_t until_us)
{
    const uint64_t now_us = vxc_clock_now_us();

    if (now_us < until_us) {
        (void)usleep((useconds_t)(until_us - now_us)); /* a shorter pause is harmless */
        store->writer.paused_us += vxc_clock_now_us() - now_us;
    }
}

int vxc_store_write_back_paced(struct vxc_store *store, int fd, uint64_t pages)
{
    const uint64_t slices = vxc_min_u64(pages / SLICE_PAGES + 1, SLICES_MAX);
    struct stat file;
    uint64_t size, slice;

    if (fstat(fd, &file) != 0) {
        return errno;
    }
    size = (uint64_t)file.st_size;
    slice = vxc_max_u64(vxc_disk_round_up_to_block(size / slices), SLICE_PAGES * store->page_size);
    for (uint64_t at = 0; at < size; at += slice) {
        const uint64_t next_us = vxc_clock_now_us() + SLICE_US;

        if (!vxc_store_is_paced(store, pages)) {
            return vxc_disk_write_back_file(fd) == 0 ? 0 : errno;
        }
        if (vxc_disk_write_back_range(fd, at, slice) != 0) {
            return errno;
        }
        pause_until(store, next_us);
    }
    return 0;
}
