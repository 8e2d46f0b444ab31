#include "storage/state/table/key_sort.h"

#include "base/memory.h"

#include <string.h>

enum {
    WORD_BYTES = 7,         /* key bytes per word; the eighth byte counts them */
    WORD_MORE = 8,          /* value of the count byte if the key continues */
    INSERTION_MAX = 16,     /* insertion sort is faster up to this many items */
    RADIX_MIN = 1024,       /* radix sort is faster from this many items */
    RADIX = 256,            /* values of a byte */
    PREFETCH_DISTANCE = 16, /* prefetch distance, in keys */
    STACK_DEPTH_MAX = 256   /* deferred ranges; see quick_sort() */
};

struct items_to_sort {
    struct vxc_key_sort_item *items;
    size_t count;
    uint32_t depth; /* bytes that all keys of the range share */
};

/* Returns seven key bytes in the high part and their count in the low byte, so a shorter key sorts
 * first. */
static uint64_t key_word_at_depth(const struct vxc_key_sort_item *item, uint32_t depth)
{
    uint32_t left = item->size > depth ? item->size - depth : 0;
    uint64_t word = 0;

    if (left > WORD_BYTES) {
        const uint8_t *p = item->key + depth;
        uint64_t raw;

        memcpy(&raw, p, sizeof raw); /* the key has at least eight more bytes */
        return (__builtin_bswap64(raw) & ~(uint64_t)0xff) | WORD_MORE;
    }
    for (uint32_t i = 0; i < left; i++) {
        word |= (uint64_t)item->key[depth + i] << (56 - 8 * i);
    }
    return word | left;
}

static void load_key_words(const struct items_to_sort *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (i + PREFETCH_DISTANCE < r->count) {
            __builtin_prefetch(r->items[i + PREFETCH_DISTANCE].key + r->depth);
        }
        r->items[i].word = key_word_at_depth(&r->items[i], r->depth);
    }
}

static int compare_items(const struct vxc_key_sort_item *a, const struct vxc_key_sort_item *b,
                         uint32_t depth)
{
    uint32_t shared = a->size < b->size ? a->size : b->size;
    int order;

    if (a->word != b->word) {
        return a->word < b->word ? -1 : 1;
    }
    order = shared > depth ? memcmp(a->key + depth, b->key + depth, shared - depth) : 0;
    if (order != 0) {
        return order;
    }
    return (a->size > b->size) - (a->size < b->size);
}

static void insertion_sort(const struct items_to_sort *r)
{
    for (size_t i = 1; i < r->count; i++) {
        struct vxc_key_sort_item moving = r->items[i];
        size_t at = i;

        while (at > 0 && compare_items(&moving, &r->items[at - 1], r->depth) < 0) {
            r->items[at] = r->items[at - 1];
            at--;
        }
        r->items[at] = moving;
    }
}

static uint64_t median(uint64_t a, uint64_t b, uint64_t c)
{
    if (a < b) {
        return b < c ? b : (a < c ? c : a);
    }
    return a < c ? a : (b < c ? c : b);
}

static uint64_t pivot_of(const struct items_to_sort *r)
{
    const struct vxc_key_sort_item *p = r->items;
    size_t n = r->count;
    size_t step = n / 8;

    if (n < 64) {
        return median(p[0].word, p[n / 2].word, p[n - 1].word);
    }
    return median(median(p[0].word, p[step].word, p[2 * step].word),
                  median(p[3 * step].word, p[4 * step].word, p[5 * step].word),
                  median(p[6 * step].word, p[7 * step].word, p[n - 1].word));
}

static void swap_items(struct vxc_key_sort_item *a, struct vxc_key_sort_item *b)
{
    struct vxc_key_sort_item t = *a;

    *a = *b;
    *b = t;
}

/* Splits into words below, equal to and above the pivot (Dutch national flag). */
static void partition(const struct items_to_sort *r, uint64_t pivot, size_t *below_end,
                      size_t *equal_end)
{
    size_t low = 0;
    size_t at = 0;
    size_t high = r->count;

    while (at < high) {
        if (r->items[at].word < pivot) {
            swap_items(&r->items[low++], &r->items[at++]);
        } else if (r->items[at].word > pivot) {
            swap_items(&r->items[at], &r->items[--high]);
        } else {
            at++;
        }
    }
    *below_end = low;
    *equal_end = high;
}

/* Continues with the smallest part and defers the two larger ones. The stack therefore holds at
 * most two ranges per halving, or 128 for any count. */
__attribute__((noinline)) static void quick_sort(struct items_to_sort r)
{
    struct items_to_sort stack[STACK_DEPTH_MAX];
    size_t depth = 0;

    for (;;) {
        if (r.count <= INSERTION_MAX) {
            insertion_sort(&r);
            if (depth == 0) {
                return;
            }
            r = stack[--depth];
            continue;
        }
        size_t below_end;
        size_t equal_end;
        uint64_t pivot = pivot_of(&r);

        partition(&r, pivot, &below_end, &equal_end);
        struct items_to_sort parts[3] = {
            {r.items, below_end, r.depth},
            {r.items + below_end, equal_end - below_end, r.depth},
            {r.items + equal_end, r.count - equal_end, r.depth},
        };
        if ((pivot & 0xff) == WORD_MORE) {
            parts[1].depth = r.depth + WORD_BYTES;
            load_key_words(&parts[1]);
        } else {
            parts[1].count = parts[1].count > 0 ? 1 : 0; /* equal keys: nothing left to order */
        }
        for (int i = 0; i < 2; i++) { /* largest first, smallest last */
            for (int j = 0; j < 2 - i; j++) {
                if (parts[j].count < parts[j + 1].count) {
                    struct items_to_sort t = parts[j];
                    parts[j] = parts[j + 1];
                    parts[j + 1] = t;
                }
            }
        }
        stack[depth++] = parts[0];
        stack[depth++] = parts[1];
        r = parts[2];
    }
}

/* ---- radix sort ---- */

/* One stable radix pass: distributes the items into `to` by one byte of their words. */
static void scatter_by_byte(const struct vxc_key_sort_item *from, struct vxc_key_sort_item *to,
                            size_t count, unsigned shift, const size_t counts[RADIX])
{
    size_t starts[RADIX];
    size_t start = 0;

    for (int i = 0; i < RADIX; i++) {
        starts[i] = start;
        start += counts[i];
    }
    for (size_t i = 0; i < count; i++) {
        to[starts[from[i].word >> shift & 0xff]++] = from[i];
    }
}

/* Sorts a range by its words alone (LSD radix sort). Skips bytes that are equal in all words. */
__attribute__((noinline)) static void sort_words(const struct items_to_sort *r,
                                                 struct vxc_key_sort_item *scratch)
{
    size_t counts[8][RADIX];
    struct vxc_key_sort_item *from = r->items;
    struct vxc_key_sort_item *to = scratch;

    memset(counts, 0, sizeof counts);
    for (size_t i = 0; i < r->count; i++) {
        for (unsigned byte = 0; byte < 8; byte++) {
            counts[byte][from[i].word >> (8 * byte) & 0xff]++;
        }
    }
    for (unsigned byte = 0; byte < 8; byte++) {
        if (counts[byte][from[0].word >> (8 * byte) & 0xff] != r->count) {
            struct vxc_key_sort_item *t = to;

            scatter_by_byte(from, to, r->count, 8 * byte, counts[byte]);
            to = from;
            from = t;
        }
    }
    if (from != r->items) {
        memcpy(r->items, from, r->count * sizeof *from);
    }
}

/* Sorts by words, and recurses into runs of equal words: once per seven key bytes, at most 73
 * levels. The two sorts are not inlined, to keep this stack frame small. */
static void sort_range(struct items_to_sort r, struct vxc_key_sort_item *scratch)
{
    if (r.count < RADIX_MIN || scratch == NULL) {
        quick_sort(r);
        return;
    }
    sort_words(&r, scratch);
    for (size_t begin = 0, end; begin < r.count; begin = end) {
        uint64_t word = r.items[begin].word;

        end = begin + 1;
        while (end < r.count && r.items[end].word == word) {
            end++;
        }
        if (end - begin > 1 && (word & 0xff) == WORD_MORE) {
            struct items_to_sort run = {r.items + begin, end - begin, r.depth + WORD_BYTES};

            load_key_words(&run);
            if (run.count <= INSERTION_MAX) { /* the usual case: avoids the large stack frames */
                insertion_sort(&run);
            } else {
                sort_range(run, scratch);
            }
        }
    }
}

void vxc_key_sort(struct vxc_key_sort_item *items, size_t count)
{
    struct vxc_key_sort_item *scratch =
        count < RADIX_MIN ? NULL : vxc_malloc(count * sizeof *scratch);
    struct items_to_sort r = {items, count, 0};

    load_key_words(&r);
    sort_range(r, scratch); /* without scratch memory it is only slower */
    vxc_free(scratch);
}
