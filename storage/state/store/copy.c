#include "storage/state/store/copy.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "storage/disk/cache_advice.h"
#include "storage/disk/disk.h"
#include "storage/disk/page_queue.h"
#include "storage/state/store/internal.h"

#include <errno.h>
#include <string.h>

[[nodiscard]] static int copy_error(const struct vxc_store_copy *copy, int rc,
                                    struct vxc_error *err)
{
    return vxc_store_set_error(copy->store, err, rc, "copy the state");
}

[[nodiscard]] static int pin_commit(struct vxc_store_copy *copy, struct vxc_pages_progress progress,
                                    struct vxc_error *err)
{
    struct vxc_pages_meta meta;
    int rc = vxc_lmdb_begin(copy->store->env, MDB_RDONLY, &copy->txn);
    int rv;

    atomic_fetch_add(&copy->store->copies, copy->txn != NULL);
    rc = rc != 0 ? rc : mdb_env_get_fd(copy->store->env, &copy->file.fd);
    if (rc != 0) {
        return copy_error(copy, rc, err);
    }
    rv = vxc_pages_read_meta(copy->file.fd, copy->path, &meta, err);
    if (rv == 0 && meta.txnid != mdb_txn_id(copy->txn)) {
        rv = vxc_error_set(err, VXC_EBUSY, "%s: another process is writing the file; stop it",
                           copy->path);
    }
    return rv != 0 ? rv : vxc_pages_copy_init(&copy->pages, copy->path, &meta, progress, err);
}

int vxc_store_copy_begin(struct vxc_store_copy *copy, struct vxc_store *store,
                         struct vxc_pages_progress progress, struct vxc_error *err)
{
    int rv;

    *copy = (struct vxc_store_copy){.store = store,
                                    .path = vxc_format("%s/data.mdb", store->path),
                                    .file = store->file,
                                    .buffer = vxc_malloc(2 * (size_t)store->page_size)};
    rv = copy->path == NULL || copy->buffer == NULL
             ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
             : pin_commit(copy, progress, err);
    if (rv != 0) {
        vxc_store_copy_end(copy);
    }
    return rv;
}

[[nodiscard]] static int verify_before_copy(struct vxc_store_copy *copy, struct vxc_error *err)
{
    struct vxc_error cause = {0};
    const int rv = vxc_verify_for_copy(copy->file, &copy->pages, &cause);

    if (rv != 0) {
        return vxc_error_set(err, rv, "%s", cause.text);
    }
    copy->is_verified = true;
    copy->file.size = copy->pages.end_page * copy->store->page_size;
    vxc_cache_window_open(&copy->window, copy->file, vxc_page_cache_measure());
    return 0;
}

/* ---- reading the file ---- */

/* The run of copied pages from `first` on that one request should read; empty after the last. */
static struct vxc_lmdb_page_run next_run_to_read(const struct vxc_store_copy *copy, uint64_t first)
{
    const uint64_t page_size = copy->store->page_size;
    const uint64_t start = vxc_pages_copy_next_live_page(&copy->pages, first, copy->pages.end_page);
    const uint64_t limit = start + VXC_CACHE_ADVICE_BYTES_MAX / page_size;
    uint64_t end = start;

    for (;;) {
        const uint64_t reach =
            vxc_min_u64(end + VXC_PAGE_QUEUE_GAP_BYTES_MAX / page_size + 1, limit);
        const uint64_t next = vxc_pages_copy_next_live_page(&copy->pages, end, reach);

        if (next == reach) {
            return (struct vxc_lmdb_page_run){start, end - start};
        }
        end = next + 1;
    }
}

static bool range_has_live_page(void *data, uint64_t from, uint64_t to)
{
    const struct vxc_store_copy *copy = data;
    const uint64_t page_size = copy->store->page_size;
    const uint64_t end = (to + page_size - 1) / page_size;

    return vxc_pages_copy_next_live_page(&copy->pages, from / page_size, end) < end;
}

static void prefetch_next_run(struct vxc_store_copy *copy)
{
    const uint64_t page_size = copy->store->page_size;
    const struct vxc_lmdb_page_run run = next_run_to_read(copy, copy->requested_end);

    (void)vxc_cache_window_prefetch_sparse(&copy->window, copy->file.map + run.first * page_size,
                                           (size_t)(run.count * page_size), range_has_live_page,
                                           copy);
    copy->requested_end = run.first + run.count;
}

/* Moves on to the next request, and keeps a few in flight. */
static void advance_window(struct vxc_store_copy *copy)
{
    const uint64_t page_size = copy->store->page_size;
    const struct vxc_lmdb_page_run run = next_run_to_read(copy, copy->used_end);

    for (int i = copy->used_end == 0 ? VXC_PAGE_QUEUE_REQUESTS_MAX : 1; i > 0; i--) {
        prefetch_next_run(copy);
    }
    vxc_cache_window_record_use(&copy->window, copy->file.map + run.first * page_size,
                                (size_t)(run.count * page_size));
    copy->used_end = run.first + run.count;
}

[[nodiscard]] static int copy_next_page(struct vxc_store_copy *copy, uint8_t *to,
                                        struct vxc_error *err)
{
    const size_t page_size = (size_t)copy->store->page_size;
    const uint64_t number =
        vxc_pages_copy_next_live_page(&copy->pages, copy->next_page, copy->pages.end_page);
    const uint64_t offset = number * page_size;
    const uint8_t *from = copy->buffer + page_size;

    if (copy->file.map != NULL) {
        if (number >= copy->used_end) {
            advance_window(copy);
        }
        from = copy->file.map + offset;
    } else if (vxc_disk_read(copy->file.fd, offset, copy->buffer + page_size, page_size) != 0) {
        return copy_error(copy, errno, err);
    }
    copy->next_page = number + 1;
    return vxc_pages_copy_page(&copy->pages, number, from, to, err);
}

int vxc_store_copy_read(struct vxc_store_copy *copy, void *data, size_t size, size_t *got,
                        struct vxc_error *err)
{
    const size_t page_size = (size_t)copy->store->page_size;
    uint8_t *to = data;
    size_t done = 0;
    int rv = copy->is_verified ? 0 : verify_before_copy(copy, err);

    while (rv == 0 && done < size) {
        if (copy->pending_bytes > 0) {
            const size_t part = (size_t)vxc_min_u64(copy->pending_bytes, size - done);

            memcpy(to + done, copy->buffer + page_size - copy->pending_bytes, part);
            copy->pending_bytes -= part;
            done += part;
        } else if (copy->next_page == copy->pages.end_page) {
            break;
        } else if (size - done >= page_size) {
            rv = copy_next_page(copy, to + done, err);
            done += page_size;
        } else {
            rv = copy_next_page(copy, copy->buffer, err);
            copy->pending_bytes = page_size;
        }
    }
    if (rv == 0) {
        *got = done;
    }
    return rv;
}

void vxc_store_copy_end(struct vxc_store_copy *copy)
{
    vxc_cache_window_close(&copy->window); /* first, because the transaction keeps the map */
    if (copy->txn != NULL) {
        mdb_txn_abort(copy->txn);
        atomic_fetch_sub(&copy->store->copies, 1);
    }
    vxc_pages_copy_deinit(&copy->pages);
    vxc_free(copy->buffer);
    vxc_free(copy->path);
    *copy = (struct vxc_store_copy){0};
}
