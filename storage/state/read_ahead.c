#include "storage/state/read_ahead.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "storage/disk/cache_advice.h"
#include "storage/state/lmdb/map.h"
#include "storage/state/lmdb/pages.h"
#include "storage/state/lmdb/usage.h"
#include "storage/state/table/stall.h"

enum {
    REGION_BYTES = 256 * 1024, /* one I/O operation on common cloud volumes */
    REGIONS_MAX = 65536,       /* limits the table to 1 MiB */
    VISITS_MIN = 3,            /* fewer visits to a region are often a coincidence */
    START_PAGES = 8,           /* a shorter pass needs no read-ahead */
    CONFIGURE_PAGES = 65536,   /* pages between checks of the file size and memory limit */
    MEMORY_DIVISOR = 8,        /* the share of memory that unused regions may occupy */
};

struct vxc_read_ahead_region {
    uintptr_t number;
    /* low 32 bits of vxc_read_ahead.pages when the region was first visited */
    uint32_t first_visit;
    uint16_t visits; /* pages visited */
    bool requested;
};

void vxc_read_ahead_init(struct vxc_read_ahead *ahead, MDB_env *env,
                         const struct vxc_mapped_file *file)
{
    *ahead = (struct vxc_read_ahead){.env = env,
                                     .file = file,
                                     .page_size = vxc_lmdb_page_size(env),
                                     .configure_at_pages = START_PAGES};
}

void vxc_read_ahead_deinit(struct vxc_read_ahead *ahead)
{
    vxc_free(ahead->regions);
    ahead->regions = NULL;
    vxc_cache_window_close(&ahead->window);
}

static size_t region_bytes(const struct vxc_read_ahead *ahead)
{
    return ahead->fits ? VXC_CACHE_ADVICE_BYTES_MAX : REGION_BYTES;
}

/* Sizes the table of visited regions to about as many as can stay cached. */
static void adapt_to_available_memory(struct vxc_read_ahead *ahead)
{
    const struct vxc_page_cache cache = vxc_page_cache_measure();
    const uint64_t memory = cache.memory_bytes;
    size_t count;

    if (ahead->file == NULL) {
        ahead->fits = vxc_lmdb_file_pages(ahead->env) * ahead->page_size <= cache.capacity_bytes;
    } else if (ahead->pages == START_PAGES) {
        vxc_cache_window_open(&ahead->window, vxc_lmdb_used_part_of_map(ahead->env, *ahead->file),
                              cache);
        ahead->fits = ahead->window.fits;
        ahead->faults = vxc_stall_major_fault_count();
    }
    ahead->configure_at_pages = ahead->pages + CONFIGURE_PAGES;
    ahead->credit_bytes_max = memory / MEMORY_DIVISOR;
    count = (size_t)vxc_min_u64(memory / VXC_CACHE_ADVICE_BYTES_MAX + 2, REGIONS_MAX);
    if (ahead->regions == NULL || count != ahead->region_count) {
        vxc_free(ahead->regions);
        ahead->regions = vxc_calloc(count, sizeof *ahead->regions);
        ahead->region_count = count;
        ahead->credit_bytes = ahead->credit_bytes_max;
    }
}

static bool is_older_than_cache_window(const struct vxc_read_ahead *ahead,
                                       const struct vxc_read_ahead_region *region)
{
    const uint32_t age = (uint32_t)ahead->pages - region->first_visit;

    return ahead->window.size_bytes != 0 && age * ahead->page_size > ahead->window.size_bytes;
}

/* Returns the table entry for a region. Resets it if it belongs to another region, has left the
 * window, or was fully visited, which indicates a new pass. */
static struct vxc_read_ahead_region *find_region(struct vxc_read_ahead *ahead, uintptr_t number)
{
    struct vxc_read_ahead_region *region = &ahead->regions[number % ahead->region_count];

    if (region->number != number || region->visits * ahead->page_size >= region_bytes(ahead) ||
        is_older_than_cache_window(ahead, region)) {
        *region =
            (struct vxc_read_ahead_region){.number = number, .first_visit = (uint32_t)ahead->pages};
    }
    return region;
}

/* A region may extend beyond LMDB's map, where the advice is harmless. */
static void prefetch_region(struct vxc_read_ahead *ahead, struct vxc_read_ahead_region *region)
{
    const size_t size = region_bytes(ahead);
    const uint64_t cost = ahead->fits ? 0 : size - region->visits * ahead->page_size;

    if (!region->requested && cost <= ahead->credit_bytes) {
        region->requested = true;
        ahead->credit_bytes -= cost;
        vxc_cache_window_prefetch(&ahead->window, (const void *)(region->number * size), size,
                                  VXC_CACHE_MAY_USE);
    }
}

static void visit_page(struct vxc_read_ahead *ahead, uintptr_t address)
{
    struct vxc_read_ahead_region *region;
    uint64_t earned;

    if (++ahead->pages >= ahead->configure_at_pages) {
        adapt_to_available_memory(ahead);
    }
    if (ahead->regions == NULL) {
        return;
    }
    region = find_region(ahead, address / region_bytes(ahead));
    region->visits++;
    earned = ahead->page_size / 2 + (region->requested ? ahead->page_size : 0);
    ahead->credit_bytes = vxc_min_u64(ahead->credit_bytes + earned, ahead->credit_bytes_max);
    if (ahead->fits || region->visits >= VISITS_MIN) {
        prefetch_region(ahead, region);
    }
    if (region->visits * ahead->page_size == region_bytes(ahead) / 2) {
        prefetch_region(ahead, find_region(ahead, region->number + 1));
    }
}

static uintptr_t page_of(const struct vxc_read_ahead *ahead, const void *address)
{
    return (uintptr_t)address & ~(uintptr_t)(ahead->page_size - 1);
}

/* The address of a leaf page is known only after the cursor has read it. A major page fault shows
 * that it was not cached before. */
static void record_leaf_use(struct vxc_read_ahead *ahead, const void *leaf)
{
    const uint64_t faults = vxc_stall_major_fault_count();

    if (faults != ahead->faults) {
        ahead->faults = faults;
        vxc_cache_window_add_faulted(&ahead->window, leaf, (size_t)ahead->page_size);
    }
    vxc_cache_window_record_use(&ahead->window, leaf, (size_t)ahead->page_size);
}

/* Faults the value in now, so that its faults are not attributed to the next leaf. */
static void load_and_record_value(struct vxc_read_ahead *ahead, MDB_val value)
{
    const volatile uint8_t *bytes = value.mv_data;
    const size_t size = (size_t)value.mv_size;

    vxc_cache_window_prefetch(&ahead->window, value.mv_data, size, VXC_CACHE_WILL_USE);
    for (size_t at = 0; at < size; at += (size_t)ahead->page_size) {
        (void)bytes[at];
    }
    (void)bytes[size - 1];
    vxc_cache_window_record_use(&ahead->window, value.mv_data, size);
    ahead->faults = vxc_stall_major_fault_count();
}

void vxc_read_ahead_on_row(struct vxc_read_ahead *ahead, const void **leaf, MDB_val key,
                           MDB_val value)
{
    const uintptr_t page = page_of(ahead, key.mv_data);
    const uintptr_t first = page_of(ahead, value.mv_data);
    const bool has_window = ahead->window.size_bytes != 0;

    if (page != page_of(ahead, *leaf)) {
        if (has_window) {
            record_leaf_use(ahead, (const void *)page);
        }
        visit_page(ahead, page);
    }
    *leaf = key.mv_data;
    if (first != page && value.mv_size != 0) {
        const uint64_t count = vxc_pages_overflow_count(ahead->page_size, value.mv_size);

        for (uint64_t i = 0; i < count; i++) {
            visit_page(ahead, first + (uintptr_t)(i * ahead->page_size));
        }
        if (has_window) {
            load_and_record_value(ahead, value);
        }
    }
}
