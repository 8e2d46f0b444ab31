/* Nothing is both a frame and a hello of TLS. */
#include "tls/hello.h"

#include "base/limits.h"
#include "wire/frame.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static enum vxc_tls_detection look(const void *bytes, size_t size)
{
    return vxc_tls_detect_client_hello(vxc_slice(bytes, size));
}

/* The last column of a line: the whole frame as hex. */
static size_t read_frame(const char *line, uint8_t *frame, size_t room)
{
    const char *hex = strrchr(line, ' ');
    size_t size = 0;
    unsigned byte;

    while (hex != NULL && size < room && sscanf(hex + 1 + 2 * size, "%2x", &byte) == 1) {
        frame[size++] = (uint8_t)byte;
    }
    return size;
}

static void golden_frames_are_not_mistaken_for_tls(void **state)
{
    FILE *file = fopen(VECTORS_FOLDER "/v1.txt", "re");
    char *line = NULL;
    size_t capacity = 0;
    unsigned frames = 0;

    (void)state;
    assert_non_null(file);
    while (getline(&line, &capacity, file) > 0) {
        uint8_t frame[4096];
        const size_t size = line[0] == '#' ? 0 : read_frame(line, frame, sizeof frame);

        if (size >= VXC_FRAME_HEADER_SIZE) {
            assert_int_equal(look(frame, size), VXC_TLS_IS_PLAINTEXT);
            frames++;
        }
    }
    free(line);
    assert_int_equal(fclose(file), 0);
    assert_true(frames > 50);
}

/* Those whose checksum and size look most like a record. */
static void frames_that_resemble_a_tls_record_are_not_mistaken_for_tls(void **state)
{
    uint8_t payload[256] = {0};

    (void)state;
    for (size_t size = 256; size < 512; size++) {
        struct vxc_buffer frame = {0};
        const size_t at = vxc_frame_begin(&frame, VXC_FRAME_REQUEST, 1, 1);

        assert_int_equal(vxc_buffer_append(&frame, payload,
                                           size - VXC_FRAME_HEADER_SIZE < 256
                                               ? size - VXC_FRAME_HEADER_SIZE
                                               : 256),
                         0);
        assert_int_equal(vxc_frame_finish(&frame, at), 0);
        vxc_store_u32(frame.data + 4, (uint32_t)size);
        memcpy(frame.data, "\x16\x03\x01", 3);
        assert_int_equal(look(frame.data, frame.size), VXC_TLS_IS_PLAINTEXT);
        vxc_buffer_free(&frame);
    }
}

static void a_client_hello_is_detected_and_does_not_decode_as_a_frame(void **state)
{
    static const uint8_t heads[][16] = {
        {0x16, 0x03, 0x01, 0x01, 0x2a, 0x01, 0x00, 0x01, 0x26, 0x03, 0x03}, /* OpenSSL 3.0 */
        {0x16, 0x03, 0x03, 0x01, 0xb5, 0x01, 0x00, 0x01, 0xb1, 0x03, 0x03}, /* Java 17 */
        {0x16, 0x03, 0x03, 0x00, 0x55, 0x01, 0x00, 0x00, 0x51, 0x03, 0x03}, /* a short one */
        {0x16, 0x03, 0x01, 0x06, 0x05, 0x01, 0x00, 0x06, 0x01, 0x03, 0x03}, /* ends in 1 */
    };

    (void)state;
    for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++) {
        struct vxc_frame frame;
        uint32_t need;

        assert_int_equal(look(heads[i], VXC_TLS_HELLO_HEAD_SIZE), VXC_TLS_IS_HELLO);
        assert_int_not_equal(
            vxc_frame_decode(vxc_slice(heads[i], 16), VXC_FRAME_SIZE_MAX, &frame, &need), 0);
        for (size_t size = 0; size < VXC_TLS_HELLO_HEAD_SIZE; size++) {
            assert_int_equal(look(heads[i], size), VXC_TLS_IS_UNDECIDED);
        }
    }
}

static void only_bytes_of_complete_tls_records_are_counted(void **state)
{
    static const uint8_t bytes[] = {0x16, 3, 3, 0, 2, 1, 2, 0x14, 3, 3, 0, 1, 1, 0x17, 3};
    static const size_t whole[sizeof bytes + 1] = {0, 0, 0, 0, 0, 0,  0,  7,
                                                   7, 7, 7, 7, 7, 13, 13, 13};

    (void)state;
    for (size_t size = 0; size <= sizeof bytes; size++) {
        assert_int_equal(vxc_tls_complete_records_size(vxc_slice(bytes, size)), whole[size]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(golden_frames_are_not_mistaken_for_tls),
        cmocka_unit_test(frames_that_resemble_a_tls_record_are_not_mistaken_for_tls),
        cmocka_unit_test(a_client_hello_is_detected_and_does_not_decode_as_a_frame),
        cmocka_unit_test(only_bytes_of_complete_tls_records_are_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
