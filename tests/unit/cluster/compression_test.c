/* Compressed appends: what is gained, and what a receiver rejects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/cluster_internal.h"
#include "cluster/compression.h"

enum { BEFORE = 5 }; /* bytes of earlier output in the connection's buffer */

struct fixture {
    struct vxc_buffer plain, out, scratch, raw;
    struct vxc_frame frame; /* in `out` */
};

static void compress(struct fixture *f, size_t size, bool random)
{
    uint8_t *bytes = calloc(1, size + 1);
    const struct vxc_engine_entry entry = {
        .term = 3, .type = VXC_LOG_COMMAND, .payload = vxc_slice(bytes, size)};
    const struct vxc_peer_message message = {.type = VXC_PEER_ENGINE,
                                             .engine = {.type = VXC_ENGINE_APPEND,
                                                        .term = 3,
                                                        .append = {.count = 1, .entries = &entry}}};
    uint64_t x = 1;
    uint32_t need;

    for (size_t i = 0; random && i < size; i++) {
        x = x * 6364136223846793005u + 1442695040888963407u;
        bytes[i] = (uint8_t)(x >> 56);
    }
    memset(f, 0, sizeof *f);
    assert_int_equal(vxc_buffer_append(&f->out, "first", BEFORE), 0);
    assert_int_equal(vxc_peer_message_encode(&message, &f->plain), 0);
    assert_int_equal(vxc_peer_message_encode(&message, &f->out), 0);
    vxc_append_compress(&f->out, BEFORE, &f->scratch);
    assert_memory_equal(f->out.data, "first", BEFORE);
    assert_int_equal(vxc_frame_decode(vxc_slice(f->out.data + BEFORE, f->out.size - BEFORE),
                                      VXC_PEER_FRAME_SIZE_MAX, &f->frame, &need),
                     0);
    assert_int_equal(f->frame.size, f->out.size - BEFORE);
    free(bytes);
}

static void release(struct fixture *f)
{
    vxc_buffer_free(&f->plain);
    vxc_buffer_free(&f->out);
    vxc_buffer_free(&f->scratch);
    vxc_buffer_free(&f->raw);
}

static void entries_up_to_the_largest_are_restored_exactly(void **state)
{
    static const size_t sizes[] = {200, 70000, VXC_ENTRY_SIZE_MAX};
    struct fixture f;

    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        compress(&f, sizes[i], false);
        assert_int_equal(f.frame.kind, VXC_KIND_PEER_APPEND_LZ4);
        assert_true(f.frame.size < f.plain.size / 2);
        assert_int_equal(vxc_append_decompress(f.frame.payload, &f.raw), 0);
        assert_int_equal(f.raw.size, f.plain.size - VXC_FRAME_HEADER_SIZE);
        assert_memory_equal(f.raw.data, f.plain.data + VXC_FRAME_HEADER_SIZE, f.raw.size);
        release(&f);
    }
}

static void a_frame_that_would_not_shrink_is_unchanged(void **state)
{
    static const size_t sizes[] = {0, 70000, VXC_ENTRY_SIZE_MAX};
    struct fixture f;

    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        compress(&f, sizes[i], true);
        assert_int_equal(f.frame.size, f.plain.size);
        assert_memory_equal(f.out.data + BEFORE, f.plain.data, f.plain.size);
        release(&f);
    }
}

static void a_wrong_size_or_a_truncated_block_is_rejected(void **state)
{
    struct fixture f;
    uint8_t *payload;
    uint32_t size;

    (void)state;
    compress(&f, 5000, false);
    payload = f.out.data + BEFORE + VXC_FRAME_HEADER_SIZE;
    size = vxc_load_u32(payload);
    const uint32_t wrong[] = {UINT32_MAX, VXC_PEER_FRAME_SIZE_MAX, VXC_MIB, 0, size - 1, size + 1};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        vxc_store_u32(payload, wrong[i]);
        assert_int_equal(vxc_append_decompress(f.frame.payload, &f.raw), VXC_EPROTO);
        assert_true(f.raw.capacity < VXC_MIB);
    }
    vxc_store_u32(payload, size);
    for (uint32_t block = 0; block < f.frame.payload.size - 8; block++) {
        vxc_store_u32(payload + 4, block);
        assert_int_equal(vxc_append_decompress(vxc_slice(payload, 8 + block), &f.raw), VXC_EPROTO);
    }
    release(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_up_to_the_largest_are_restored_exactly),
        cmocka_unit_test(a_frame_that_would_not_shrink_is_unchanged),
        cmocka_unit_test(a_wrong_size_or_a_truncated_block_is_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
