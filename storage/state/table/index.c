/* The hash index of the rows in memory.
 *
 * A bucket is one cache line with seven rows and a byte of each row's hash, so a lookup normally
 * reads one bucket and only the row that it wants. A row whose bucket is full goes to the next one.
 *
 * The index has a fixed number of shards, which are resized separately and in small steps. This
 * keeps buckets about three quarters full, and no insertion moves more than one shard. */
#include "storage/state/table/internal.h"

#include "base/memory.h"
#include "base/minmax.h"

#include <sys/random.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

enum {
    SLOTS = VXC_INDEX_SLOTS,
    SHARD_BITS = 12,
    FULL_PERCENT = 82,   /* a shard grows above this load */
    SPARSE_PERCENT = 20, /* a shard shrinks at this load */
    TARGET_PERCENT = 70, /* load after shrinking or reserving */
    PREFETCH_BUCKETS = 3,
};

static_assert(VXC_INDEX_SHARDS == 1 << SHARD_BITS, "the low bits of a hash select the shard");

static_assert(sizeof(struct vxc_index_bucket) <= VXC_CACHE_LINE_SIZE, "a lookup reads one line");

/* ---- buckets ---- */

static uint8_t tag_of(uint64_t hash)
{
    const uint8_t tag = (uint8_t)(hash >> SHARD_BITS);

    return tag == 0 ? 1 : tag;
}

static uint32_t home_bucket(const struct vxc_index_shard *shard, uint64_t hash)
{
    return (uint32_t)((hash >> 32) * shard->bucket_count >> 32);
}

static uint32_t next_bucket(const struct vxc_index_shard *shard, uint32_t at)
{
    return at + 1 == shard->bucket_count ? 0 : at + 1;
}

/* The highest bit of byte n is set if slot n has this tag. */
static uint64_t slots_with_tag(const struct vxc_index_bucket *bucket, uint8_t tag)
{
    const uint64_t low = 0x7f7f7f7f7f7f7f7fu;
    const uint64_t x = vxc_load_u64((const uint8_t *)bucket) ^ tag * 0x0101010101010101u;

    return ~(((x & low) + low) | x | low) & UINT64_MAX >> 8;
}

static unsigned first_slot(uint64_t slots)
{
    return (unsigned)__builtin_ctzll(slots) / 8;
}

/* ---- shards ---- */

static void insert_into_shard(struct vxc_index_shard *shard, struct vxc_row *row, uint64_t hash)
{
    for (uint32_t at = home_bucket(shard, hash);; at = next_bucket(shard, at)) {
        struct vxc_index_bucket *bucket = &shard->buckets[at];
        const uint64_t vacant = slots_with_tag(bucket, 0);

        if (vacant != 0) {
            bucket->tags[first_slot(vacant)] = tag_of(hash);
            bucket->rows[first_slot(vacant)] = row;
            return;
        }
        if (bucket->overflow_count < UINT8_MAX) {
            bucket->overflow_count++;
        }
    }
}

static uint64_t hash_of_row(const struct vxc_index *index, const struct vxc_row *row)
{
    return vxc_index_hash_packed(index, vxc_row_key_of(row));
}

/* Prefetches rows for a walk over a shard's buckets that has reached `at`. */
static void prefetch_rows_ahead(const struct vxc_index_shard *shard, uint32_t at)
{
    for (unsigned slot = 0; at + PREFETCH_BUCKETS < shard->bucket_count && slot < SLOTS; slot++) {
        __builtin_prefetch(shard->buckets[at + PREFETCH_BUCKETS].rows[slot]);
    }
}

static void resize(const struct vxc_index *index, struct vxc_index_shard *shard, uint64_t buckets)
{
    const struct vxc_index_shard old = *shard;
    const size_t size = (size_t)buckets * sizeof *shard->buckets;

    shard->buckets = buckets > UINT32_MAX ? NULL : vxc_aligned_malloc(VXC_CACHE_LINE_SIZE, size);
    vxc_exit_unless_allocated(shard->buckets != NULL, "the in-memory table");
    memset(shard->buckets, 0, size);
    shard->bucket_count = (uint32_t)buckets;
    for (uint32_t at = 0; at < old.bucket_count; at++) {
        prefetch_rows_ahead(&old, at);
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            struct vxc_row *row = old.buckets[at].rows[slot];

            if (row != NULL) {
                insert_into_shard(shard, row, hash_of_row(index, row));
            }
        }
    }
    vxc_aligned_free(old.buckets);
}

static uint64_t buckets_for(uint64_t rows)
{
    return rows * 100 / (SLOTS * TARGET_PERCENT) + 1;
}

static bool is_load_above(const struct vxc_index_shard *shard, unsigned percent)
{
    return shard->row_count * 100ull > (uint64_t)shard->bucket_count * SLOTS * percent;
}

/* ---- the index ---- */

void vxc_index_init(struct vxc_index *index)
{
    memset(index, 0, sizeof *index);
    if (getrandom(&index->seed, sizeof index->seed, GRND_NONBLOCK) != (ssize_t)sizeof index->seed) {
        index->seed = (uint64_t)(uintptr_t)index; /* early at boot: rely on ASLR */
    }
}

void vxc_index_deinit(struct vxc_index *index)
{
    for (unsigned i = 0; i < VXC_INDEX_SHARDS; i++) {
        const struct vxc_index_shard *shard = &index->shards[i];

        for (size_t at = 0; at < (size_t)shard->bucket_count * SLOTS; at++) {
            struct vxc_row *row = shard->buckets[at / SLOTS].rows[at % SLOTS];

            if (row != NULL) {
                vxc_row_free(row);
            }
        }
        vxc_aligned_free(shard->buckets);
    }
}

__attribute__((flatten)) uint64_t vxc_index_hash(const struct vxc_index *index,
                                                 enum vxc_database db, struct vxc_slice key)
{
    return XXH3_64bits_withSeed(key.data, key.size, index->seed + (uint64_t)db);
}

uint64_t vxc_index_hash_packed(const struct vxc_index *index, struct vxc_slice packed)
{
    VXC_UNINITIALIZED struct vxc_row_key buffer;

    return vxc_index_hash(index, vxc_packed_database(packed), vxc_key_unpack(packed, &buffer));
}

void vxc_index_prefetch_shard(const struct vxc_index *index, uint64_t hash)
{
    __builtin_prefetch(&index->shards[hash % VXC_INDEX_SHARDS]);
}

void vxc_index_prefetch_bucket(const struct vxc_index *index, uint64_t hash)
{
    const struct vxc_index_shard *shard = &index->shards[hash % VXC_INDEX_SHARDS];

    if (shard->bucket_count > 0) {
        __builtin_prefetch(&shard->buckets[home_bucket(shard, hash)]);
        __builtin_prefetch(&shard->buckets[home_bucket(shard, hash) + 1]);
    }
}

void vxc_index_prefetch_row(const struct vxc_index *index, uint64_t hash)
{
    const struct vxc_index_shard *shard = &index->shards[hash % VXC_INDEX_SHARDS];
    const struct vxc_index_bucket *bucket;
    uint64_t slots;

    if (shard->bucket_count == 0) {
        return;
    }
    bucket = &shard->buckets[home_bucket(shard, hash)];
    slots = slots_with_tag(bucket, tag_of(hash));
    if (slots == 0 && bucket->overflow_count > 0) {
        bucket = &shard->buckets[next_bucket(shard, home_bucket(shard, hash))];
        slots = slots_with_tag(bucket, tag_of(hash));
    }
    if (slots != 0) {
        vxc_row_prefetch(bucket->rows[first_slot(slots)]);
    }
}

struct bucket_slot {
    struct vxc_index_bucket *bucket; /* NULL = not found */
    unsigned slot;
};

static inline struct bucket_slot find_slot_by_key(const struct vxc_index *index,
                                                  struct vxc_slice key, uint64_t hash)
{
    const struct vxc_index_shard *shard = &index->shards[hash % VXC_INDEX_SHARDS];
    uint32_t at = home_bucket(shard, hash);

    for (uint32_t left = shard->bucket_count; left > 0; left--, at = next_bucket(shard, at)) {
        struct vxc_index_bucket *bucket = &shard->buckets[at];

        for (uint64_t slots = slots_with_tag(bucket, tag_of(hash)); slots != 0;
             slots &= slots - 1) {
            const struct vxc_row *row = bucket->rows[first_slot(slots)];

            if (row->key_size == key.size && memcmp(row->data, key.data, key.size) == 0) {
                return (struct bucket_slot){bucket, first_slot(slots)};
            }
        }
        if (bucket->overflow_count == 0) {
            break;
        }
    }
    return (struct bucket_slot){0};
}

struct vxc_row *vxc_index_find(const struct vxc_index *index, struct vxc_slice key, uint64_t hash)
{
    const struct bucket_slot found = find_slot_by_key(index, key, hash);

    return found.bucket == NULL ? NULL : found.bucket->rows[found.slot];
}

void vxc_index_reserve(struct vxc_index *index, size_t rows)
{
    const uint64_t buckets = buckets_for(rows / VXC_INDEX_SHARDS);

    for (unsigned i = 0; buckets > 1 && i < VXC_INDEX_SHARDS; i++) {
        if (index->shards[i].bucket_count < buckets) {
            resize(index, &index->shards[i], buckets);
        }
    }
}

void vxc_index_insert(struct vxc_index *index, struct vxc_row *row, uint64_t hash)
{
    struct vxc_index_shard *shard = &index->shards[hash % VXC_INDEX_SHARDS];

    index->row_count++;
    shard->row_count++;
    if (is_load_above(shard, FULL_PERCENT)) {
        /* Grows by 19 to 42 %, depending on the shard, so that the shards do not all grow at
         * once. */
        const uint64_t growth = shard->bucket_count * (12 + hash % 16) / 64;

        resize(index, shard, shard->bucket_count + growth + 1);
    }
    insert_into_shard(shard, row, hash);
}

static struct bucket_slot find_slot_of_row(const struct vxc_index *index, const struct vxc_row *row,
                                           uint64_t hash)
{
    const struct bucket_slot found = find_slot_by_key(index, vxc_row_key_of(row), hash);

    vxc_check(found.bucket != NULL && found.bucket->rows[found.slot] == row);
    return found;
}

void vxc_index_replace(struct vxc_index *index, const struct vxc_row *old, struct vxc_row *row,
                       uint64_t hash)
{
    const struct bucket_slot found = find_slot_of_row(index, old, hash);

    found.bucket->rows[found.slot] = row;
}

/* Returns the row's shard. */
static struct vxc_index_shard *unlink_row(struct vxc_index *index, const struct vxc_row *row)
{
    const uint64_t hash = hash_of_row(index, row);
    const struct bucket_slot found = find_slot_of_row(index, row, hash);
    struct vxc_index_shard *shard = &index->shards[hash % VXC_INDEX_SHARDS];

    found.bucket->tags[found.slot] = 0;
    found.bucket->rows[found.slot] = NULL;
    for (uint32_t at = home_bucket(shard, hash); &shard->buckets[at] != found.bucket;
         at = next_bucket(shard, at)) {
        if (shard->buckets[at].overflow_count < UINT8_MAX) {
            shard->buckets[at].overflow_count--;
        }
    }
    index->row_count--;
    shard->row_count--;
    return shard;
}

static void shrink_if_sparse(const struct vxc_index *index, struct vxc_index_shard *shard)
{
    if (shard->bucket_count > 1 && !is_load_above(shard, SPARSE_PERCENT)) {
        resize(index, shard, buckets_for(shard->row_count));
    }
}

void vxc_index_remove(struct vxc_index *index, const struct vxc_row *row)
{
    shrink_if_sparse(index, unlink_row(index, row));
}

unsigned vxc_index_evict_from_next_bucket(struct vxc_index *index,
                                          bool (*should_evict)(void *data, struct vxc_row *row),
                                          void *data)
{
    struct vxc_index_shard *shard = &index->shards[index->hand.shard];
    unsigned visited = 0;

    prefetch_rows_ahead(shard, index->hand.bucket);
    for (unsigned slot = 0; index->hand.bucket < shard->bucket_count && slot < SLOTS; slot++) {
        struct vxc_row *row = shard->buckets[index->hand.bucket].rows[slot];

        visited += row != NULL;
        if (row != NULL && should_evict(data, row)) {
            (void)unlink_row(index, row);
            vxc_row_free(row);
        }
    }
    if (++index->hand.bucket >= shard->bucket_count) {
        shrink_if_sparse(index, shard);
        index->hand.shard = (index->hand.shard + 1) % VXC_INDEX_SHARDS;
        index->hand.bucket = 0;
    }
    return visited;
}
