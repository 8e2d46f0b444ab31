#include "storage/state/read_ahead.h"

#include "base/machine.h"
#include "base/memory.h"
#include "base/order.h"
#include "storage/disk/prefetch.h"
#include "storage/state/lmdb/pages.h"
#include "storage/state/lmdb/usage.h"

enum {
    REGION_BYTES = 256 * 1024, /* one I/O operation on common cloud volumes */
    REGIONS_MAX = 65536,       /* limits the table to 1 MiB */
    VISITS_MIN = 3,            /* fewer in one region are often a coincidence */
    START_PAGES = 8,           /* a shorter pass needs no read-ahead */
    CONFIGURE_PAGES = 65536,   /* between checks of the file size and the memory limit */
    MEMORY_DIVISOR = 8,        /* the share of memory that unused regions may occupy */
};

struct vxc_read_ahead_region {
    uintptr_t number;
    uint16_t visits; /* pages */
    bool requested;
};

void vxc_read_ahead_init(struct vxc_read_ahead *ahead, MDB_env *env)
{
    *ahead = (struct vxc_read_ahead){
        .env = env, .page_size = vxc_lmdb_page_size(env), .configure_at_pages = START_PAGES};
}

void vxc_read_ahead_deinit(struct vxc_read_ahead *ahead)
{
    vxc_free(ahead->regions);
    ahead->regions = NULL;
}

static size_t region_bytes(const struct vxc_read_ahead *ahead)
{
    return ahead->fits ? VXC_PREFETCH_REQUEST_BYTES_MAX : REGION_BYTES;
}

/* The table remembers about as many regions as can stay cached. */
static void configure(struct vxc_read_ahead *ahead)
{
    const uint64_t memory = vxc_machine_memory();
    const uint64_t file = vxc_lmdb_file_pages(ahead->env) * ahead->page_size;
    size_t count;

    ahead->configure_at_pages = ahead->pages + CONFIGURE_PAGES;
    ahead->fits = vxc_prefetch_fits(file, memory);
    ahead->credit_bytes_max = memory / MEMORY_DIVISOR;
    count = (size_t)vxc_min_u64(memory / VXC_PREFETCH_REQUEST_BYTES_MAX + 2, REGIONS_MAX);
    if (ahead->regions == NULL || count != ahead->region_count) {
        vxc_free(ahead->regions);
        ahead->regions = vxc_calloc(count, sizeof *ahead->regions);
        ahead->region_count = count;
        ahead->credit_bytes = ahead->credit_bytes_max;
    }
}

/* If all pages of a region have been visited, this is another pass. */
static struct vxc_read_ahead_region *find_region(struct vxc_read_ahead *ahead, uintptr_t number)
{
    struct vxc_read_ahead_region *region = &ahead->regions[number % ahead->region_count];

    if (region->number != number || region->visits * ahead->page_size >= region_bytes(ahead)) {
        *region = (struct vxc_read_ahead_region){.number = number};
    }
    return region;
}

/* A region may extend beyond LMDB's map, where the advice is harmless. */
static void request(struct vxc_read_ahead *ahead, struct vxc_read_ahead_region *region)
{
    const size_t size = region_bytes(ahead);
    const uint64_t cost = ahead->fits ? 0 : size - region->visits * ahead->page_size;

    if (!region->requested && cost <= ahead->credit_bytes) {
        region->requested = true;
        ahead->credit_bytes -= cost;
        vxc_prefetch((const void *)(region->number * size), size);
    }
}

static void visit(struct vxc_read_ahead *ahead, uintptr_t address)
{
    struct vxc_read_ahead_region *region;
    uint64_t earned;

    if (++ahead->pages >= ahead->configure_at_pages) {
        configure(ahead);
    }
    if (ahead->regions == NULL) {
        return;
    }
    region = find_region(ahead, address / region_bytes(ahead));
    region->visits++;
    earned = ahead->page_size / 2 + (region->requested ? ahead->page_size : 0);
    ahead->credit_bytes = vxc_min_u64(ahead->credit_bytes + earned, ahead->credit_bytes_max);
    if (ahead->fits || region->visits >= VISITS_MIN) {
        request(ahead, region);
    }
    if (region->visits * ahead->page_size == region_bytes(ahead) / 2) {
        request(ahead, find_region(ahead, region->number + 1));
    }
}

static uintptr_t page_of(const struct vxc_read_ahead *ahead, const void *address)
{
    return (uintptr_t)address & ~(uintptr_t)(ahead->page_size - 1);
}

void vxc_read_ahead_step(struct vxc_read_ahead *ahead, const void **leaf, MDB_val key,
                         MDB_val value)
{
    const uintptr_t page = page_of(ahead, key.mv_data);
    const uintptr_t first = page_of(ahead, value.mv_data);

    if (page != page_of(ahead, *leaf)) {
        visit(ahead, page);
    }
    *leaf = key.mv_data;
    if (first != page && value.mv_size != 0) {
        const uint64_t count = vxc_pages_for_value(ahead->page_size, value.mv_size);

        for (uint64_t i = 0; i < count; i++) {
            visit(ahead, first + (uintptr_t)(i * ahead->page_size));
        }
    }
}
