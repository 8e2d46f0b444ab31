/* The bounded buffer between the writer and the reader of a snapshot. */
#include "storage/snapshot/spool.h"

#include "base/limits.h"
#include "lib/environment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <pthread.h>
#include <unistd.h>

enum { START = 12345, PIECE = 70001, PIECES = 400, RING = VXC_SNAPSHOT_BUFFER_BYTES };

static const uint64_t END = START + (uint64_t)PIECE * PIECES;
static struct vxc_spool *spool;
static pthread_t writer;
static int writer_rv;

static uint8_t byte_at(uint64_t offset)
{
    return (uint8_t)(offset * 0x9e3779b97f4a7c15u >> 56);
}

static void *write_all(void *data)
{
    static uint8_t piece[PIECE];

    writer_rv = 0;
    for (uint64_t at = START; writer_rv == 0 && at < END; at += PIECE) {
        for (size_t i = 0; i < PIECE; i++) {
            piece[i] = byte_at(at + i);
        }
        writer_rv = vxc_spool_put(spool, piece, PIECE, NULL);
    }
    return data;
}

/* Returns when the writer has filled the ring. */
static int setup(void **state)
{
    (void)state;
    spool = vxc_spool_create(START);
    assert_int_equal(pthread_create(&writer, NULL, write_all, NULL), 0);
    assert_int_equal(vxc_spool_wait_for_offset(spool, START + RING), START + RING);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    vxc_spool_free(spool, NULL);
    return 0;
}

static void read_range(uint64_t from, uint64_t to, bool releases)
{
    static uint8_t piece[99991];

    for (uint64_t at = from; at < to; at += sizeof piece) {
        const size_t size = to - at < sizeof piece ? (size_t)(to - at) : sizeof piece;
        size_t equal = 0;

        assert_true(vxc_spool_wait_for_offset(spool, at + size) >= at + size);
        assert_int_equal(vxc_spool_get(spool, at, piece, size, NULL), 0);
        while (equal < size && piece[equal] == byte_at(at + equal)) {
            equal++;
        }
        assert_int_equal(equal, size);
        if (releases) {
            assert_true(vxc_spool_range(spool).end <= at + RING);
            vxc_spool_discard_before(spool, at + size);
        }
    }
}

static void the_writer_stays_at_most_one_ring_buffer_ahead_of_the_reader(void **state)
{
    (void)state;
    read_range(START, START + RING, false);
    read_range(START, END, true);
    assert_int_equal(pthread_join(writer, NULL), 0);
    assert_int_equal(writer_rv, 0);
}

static void after_spilling_to_a_file_the_writer_no_longer_waits_for_the_reader(void **state)
{
    char directory[200];

    (void)state;
    test_directory(directory, sizeof directory, "spool");
    read_range(START, START + 1000, true);
    assert_int_equal(vxc_spool_wait_for_offset(spool, START + 1000 + RING), START + 1000 + RING);
    assert_int_equal(vxc_spool_spill_to_file(spool, directory, NULL), 0);
    assert_int_equal(pthread_join(writer, NULL), 0);
    assert_int_equal(writer_rv, 0);
    assert_int_equal(vxc_spool_range(spool).spilled_bytes, END - START - 1000 - RING);
    read_range(START + 1000, END, false);
    assert_int_equal(rmdir(directory), 0); /* the file has no name */
}

static void closing_cancels_a_blocked_writer_and_keeps_buffered_bytes_readable(void **state)
{
    (void)state;
    vxc_spool_close(spool);
    assert_int_equal(pthread_join(writer, NULL), 0);
    assert_int_equal(writer_rv, VXC_ECANCELED);
    assert_int_equal(vxc_spool_wait_for_offset(spool, UINT64_MAX), START + RING);
    read_range(START, START + RING, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            the_writer_stays_at_most_one_ring_buffer_ahead_of_the_reader, setup, teardown),
        cmocka_unit_test_setup_teardown(
            after_spilling_to_a_file_the_writer_no_longer_waits_for_the_reader, setup, teardown),
        cmocka_unit_test_setup_teardown(
            closing_cancels_a_blocked_writer_and_keeps_buffered_bytes_readable, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
