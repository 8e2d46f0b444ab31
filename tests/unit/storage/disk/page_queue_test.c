/* When a page queue is full. The tests of the LMDB walk cover its reads. */
#include "storage/disk/page_queue.h"

#include "base/limits.h"
#include "base/system/memory_usage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { AVAILABLE_BYTES = 6 * 32 * VXC_MIB };

/* Queues scattered pages until the queue is full, and returns the size of their notes. */
static size_t fill_queue(uint64_t budget)
{
    static const uint8_t note[500];
    struct vxc_page_queue_source file = {.memory_bytes = AVAILABLE_BYTES};
    struct vxc_page_queue queue = {.file = &file};
    size_t bytes;

    vxc_process_set_memory_budget(budget);
    for (uint64_t page = UINT32_MAX; !vxc_page_queue_is_full(&queue); page--) {
        assert_int_equal(vxc_page_queue_add(&queue, page, 1, queue.notes.size), 0);
        assert_int_equal(vxc_buffer_append(&queue.notes, note, sizeof note), 0);
    }
    bytes = queue.notes.size;
    vxc_page_queue_deinit(&queue);
    return bytes;
}

static void a_queue_takes_about_half_of_the_headroom(void **state)
{
    (void)state;
    /* The lower bound allows for a sanitizer's overhead. */
    assert_in_range(fill_queue(vxc_process_anonymous_bytes() + 24 * VXC_MIB), VXC_MIB,
                    14 * VXC_MIB);
}

static void a_process_above_its_budget_still_queues_hundreds_of_pages(void **state)
{
    (void)state;
    assert_in_range(fill_queue(1), 200 * VXC_KIB, 300 * VXC_KIB);
}

static void without_a_budget_a_queue_takes_a_sixth_of_the_available_memory(void **state)
{
    (void)state;
    assert_in_range(fill_queue(UINT64_MAX), 30 * VXC_MIB, 32 * VXC_MIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_queue_takes_about_half_of_the_headroom),
        cmocka_unit_test(a_process_above_its_budget_still_queues_hundreds_of_pages),
        cmocka_unit_test(without_a_budget_a_queue_takes_a_sixth_of_the_available_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
