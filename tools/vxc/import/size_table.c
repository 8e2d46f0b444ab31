#include "tools/vxc/import/size_table.h"

#include "base/limits.h"
#include "storage/snapshot/unnamed.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    CAPACITY_MIN = 1024,
    MEMORY_BYTES_MAX = 8 * VXC_MIB, /* a table up to this size needs no temporary directory */
};

struct vxc_size_slot {
    uint64_t fingerprint;
    uint64_t size; /* 0 = the slot is empty */
};

static uint64_t mix(uint64_t hash, uint64_t word)
{
    hash = (hash ^ word) * 0x9e3779b97f4a7c15u;
    return hash ^ (hash >> 32);
}

uint64_t vxc_fingerprint(uint64_t seed, struct vxc_slice field)
{
    uint64_t hash = mix(mix(seed, 0), field.size + 1);

    for (size_t i = 0; i < field.size; i++) {
        hash = mix(hash, field.data[i]);
    }
    return hash;
}

static struct vxc_size_slot *find(const struct vxc_size_table *t, uint64_t fingerprint)
{
    uint64_t at = fingerprint & (t->capacity - 1);

    while (t->slots[at].size != 0 && t->slots[at].fingerprint != fingerprint) {
        at = (at + 1) & (t->capacity - 1);
    }
    return &t->slots[at];
}

/* The blocks are allocated first: a write to a hole on a full disk would raise SIGBUS. */
[[nodiscard]] static int mmap_slots(struct vxc_size_table *t)
{
    const size_t size = t->capacity * sizeof *t->slots;
    int fd = -1;
    int error = 0;

    if (size > MEMORY_BYTES_MAX) {
        fd = vxc_unnamed_file_open_in_tmpdir();
        error = fd < 0 ? errno : posix_fallocate(fd, 0, (off_t)size);
    }
    if (error == 0) {
        t->slots = mmap(NULL, size, PROT_READ | PROT_WRITE,
                        fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED, fd, 0);
        error = t->slots == MAP_FAILED ? errno : 0;
    }
    if (fd >= 0) {
        (void)close(fd); /* the mapping keeps the file */
    }
    return error;
}

[[nodiscard]] static int grow(struct vxc_size_table *t)
{
    struct vxc_size_table larger = {.capacity = t->capacity == 0 ? CAPACITY_MIN : 2 * t->capacity,
                                    .count = t->count};
    const int error = mmap_slots(&larger);

    if (error != 0) {
        return error;
    }
    for (uint64_t i = 0; i < t->capacity; i++) {
        if (t->slots[i].size != 0) {
            *find(&larger, t->slots[i].fingerprint) = t->slots[i];
        }
    }
    vxc_size_table_free(t);
    *t = larger;
    return 0;
}

int vxc_size_table_swap(struct vxc_size_table *t, uint64_t fingerprint, uint64_t size,
                        uint64_t *previous)
{
    const int error = 4 * t->count >= 3 * t->capacity ? grow(t) : 0;
    struct vxc_size_slot *slot;

    if (error != 0) {
        return error;
    }
    slot = find(t, fingerprint);
    *previous = slot->size;
    t->count += slot->size == 0;
    *slot = (struct vxc_size_slot){.fingerprint = fingerprint, .size = size};
    return 0;
}

void vxc_size_table_free(struct vxc_size_table *t)
{
    if (t->slots != NULL) {
        /* cannot fail for a whole mapping */
        (void)munmap(t->slots, t->capacity * sizeof *t->slots);
    }
    *t = (struct vxc_size_table){0};
}
