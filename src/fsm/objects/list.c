/* Builds the lists in results, and the pages of scans. */
#include "base/check.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/memory.h"
#include "fsm/objects/skip_cache.h"

enum { CURSOR_FORMAT = 1 };

static void append(struct vxc_fsm *fsm, const void *data, size_t size)
{
    if (vxc_buffer_append(&fsm->scratch, data, size) != 0) {
        vxc_fatal("out of memory for a result of %zu bytes", fsm->scratch.size + size);
    }
}

void vxc_list_begin(struct vxc_fsm *fsm, struct vxc_list_writer *list)
{
    static const uint8_t no_count[4];

    *list = (struct vxc_list_writer){.fsm = fsm, .start = fsm->scratch.size};
    append(fsm, no_count, sizeof no_count);
}

void vxc_list_add(struct vxc_list_writer *list, struct vxc_slice item)
{
    uint8_t size[4];

    vxc_check(item.size <= UINT32_MAX);
    vxc_store_u32(size, (uint32_t)item.size);
    append(list->fsm, size, sizeof size);
    append(list->fsm, item.data, item.size);
    list->count++;
}

struct vxc_slice vxc_list_end(struct vxc_list_writer *list)
{
    struct vxc_buffer *scratch = &list->fsm->scratch;

    vxc_store_u32(scratch->data + list->start, list->count);
    return vxc_slice(scratch->data + list->start, scratch->size - list->start);
}

/* Disk stalls have their own, longer limit. */
static uint64_t work_without_stalls(const struct vxc_fsm *fsm)
{
    return vxc_fsm_work_done(fsm) - vxc_fsm_disk_stall_us(fsm) * VXC_WORK_PER_STALLED_US;
}

void vxc_page_begin(struct vxc_fsm *fsm, struct vxc_page *page, uint64_t limits)
{
    uint32_t rows = (uint32_t)(limits >> 32);
    uint32_t size = (uint32_t)limits;

    page->row_count = page->skipped_count = 0;
    page->row_count_max =
        rows == 0 || rows > VXC_SCAN_PAGE_ROWS_MAX ? VXC_SCAN_PAGE_ROWS_MAX : rows;
    page->size_max = size == 0 ? VXC_SCAN_PAGE_BYTES_DEFAULT : size;
    if (page->size_max > VXC_SCAN_PAGE_BYTES_MAX) {
        page->size_max = VXC_SCAN_PAGE_BYTES_MAX;
    }
    page->last.size = 0;
    page->end_us = fsm->may_shorten_page && !VXC_PLANTED(cold_page_is_filled)
                       ? vxc_fsm_disk_stall_us(fsm) + VXC_STALL_US_PER_PAGE
                       : UINT64_MAX;
    page->work_end = work_without_stalls(fsm) + VXC_WORK_PER_STEP;
    vxc_list_begin(fsm, &page->list);
}

/* The first unit of each row is free, because the number of rows has its own limits. */
bool vxc_page_is_out_of_work(const struct vxc_page *page)
{
    const struct vxc_fsm *fsm = page->list.fsm;

    return vxc_fsm_disk_stall_us(fsm) >= page->end_us ||
           (fsm->may_shorten_page && !VXC_PLANTED(page_ignores_its_work) &&
            work_without_stalls(fsm) >= page->work_end + page->row_count + page->skipped_count);
}

bool vxc_page_has_space(const struct vxc_page *page, size_t size)
{
    size_t used = page->list.fsm->scratch.size - page->list.start;

    if (page->row_count == 0) {
        return true;
    }
    return page->row_count < page->row_count_max && size <= page->size_max &&
           used <= page->size_max - size && !vxc_page_is_out_of_work(page);
}

void vxc_page_add(struct vxc_page *page, struct vxc_slice tail, struct vxc_slice first,
                  const struct vxc_slice *second)
{
    vxc_list_add(&page->list, first);
    if (second != NULL) {
        vxc_list_add(&page->list, *second);
    }
    vxc_page_set_cursor(page, tail);
    page->row_count++;
}

void vxc_page_set_cursor(struct vxc_page *page, struct vxc_slice tail)
{
    vxc_check(tail.size < VXC_CURSOR_SIZE_MAX);
    page->last.data[0] = CURSOR_FORMAT;
    if (tail.size != 0) {
        memcpy(page->last.data + 1, tail.data, tail.size);
    }
    page->last.size = 1 + tail.size;
}

bool vxc_page_skip_filtered(struct vxc_page *page, struct vxc_slice tail)
{
    vxc_page_set_cursor(page, tail);
    return ++page->skipped_count >= VXC_SCAN_PAGE_ROWS_MAX || vxc_page_is_out_of_work(page);
}

bool vxc_page_skip_absent(struct vxc_page *page, struct vxc_slice tail)
{
    return vxc_page_skip_filtered(page, tail) && page->row_count > 0;
}

void vxc_page_end(struct vxc_page *page, bool more, struct vxc_result *result)
{
    struct vxc_fsm *fsm = page->list.fsm;

    result->number = page->row_count;
    result->found = page->row_count != 0;
    result->value = vxc_list_end(&page->list);
    if (more) {
        fsm->cursor = page->last;
        result->next = vxc_slice(fsm->cursor.data, fsm->cursor.size);
    }
}

void vxc_page_encode_cursor(struct vxc_buffer *cursor, struct vxc_slice tail)
{
    vxc_must(vxc_buffer_put_u8(cursor, CURSOR_FORMAT));
    vxc_must(vxc_buffer_append(cursor, tail.data, tail.size));
}

bool vxc_page_start_key(const struct vxc_row_key *prefix, struct vxc_slice cursor,
                        struct vxc_row_key *from)
{
    *from = *prefix;
    if (cursor.data == NULL) {
        return true;
    }
    if (cursor.size < 1 || cursor.data[0] != CURSOR_FORMAT ||
        cursor.size - 1 > (size_t)VXC_ROW_KEY_SIZE_MAX - prefix->size) {
        return false;
    }
    memcpy(from->data + from->size, cursor.data + 1, cursor.size - 1);
    from->size = (uint16_t)(from->size + cursor.size - 1);
    return true;
}

bool vxc_page_compute_scan_start(struct vxc_row_key *prefix, struct vxc_slice match,
                                 struct vxc_slice cursor, struct vxc_scan_start *start)
{
    start->after = cursor.data != NULL;
    if (!vxc_page_start_key(prefix, cursor, &start->key)) {
        return false;
    }
    match.size = (size_t)vxc_min_u64(match.size, VXC_ROW_KEY_PLAIN_MAX);
    vxc_row_key_append_user_key(prefix, match);
    if (vxc_slice_compare(vxc_row_key_slice(&start->key), vxc_row_key_slice(prefix)) < 0) {
        *start = (struct vxc_scan_start){.key = *prefix};
    }
    return true;
}

struct vxc_table_scan *vxc_page_open_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                          const struct vxc_row_key *prefix, struct vxc_slice match,
                                          struct vxc_slice cursor, struct vxc_result *result)
{
    struct vxc_row_key narrowed = *prefix;
    struct vxc_scan_start start;

    if (!vxc_page_compute_scan_start(&narrowed, match, cursor, &start)) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return NULL;
    }
    return vxc_skip_cache_open_scan(fsm, db, vxc_row_key_slice(&narrowed), &start);
}

static bool add_row(struct vxc_page *page, struct vxc_slice tail, const struct vxc_page_row *row)
{
    const size_t size = 4 + row->first.size + (row->is_pair ? 4 + row->second.size : 0);

    if (!vxc_page_has_space(page, size)) {
        return false;
    }
    vxc_page_add(page, tail, row->first, row->is_pair ? &row->second : NULL);
    return true;
}

void vxc_page_read_rows(struct vxc_fsm *fsm, const struct vxc_page_source *source,
                        struct vxc_slice cursor, uint64_t limits, const struct vxc_page_row *head,
                        struct vxc_result *result)
{
    const size_t prefix_size = source->prefix.size;
    const bool filters = source->matches != NULL && source->match.size > 0;
    struct vxc_table_scan *scan =
        vxc_page_open_scan(fsm, source->db, &source->prefix,
                           filters ? vxc_slice(NULL, 0) : source->match, cursor, result);
    struct vxc_buffer work = {0};
    struct vxc_slice key, body;
    struct vxc_page page;
    bool more = false;

    if (scan == NULL) {
        return;
    }
    vxc_page_begin(fsm, &page, limits);
    if (head != NULL && cursor.data == NULL) {
        (void)add_row(&page, vxc_slice(NULL, 0), head); /* the first row always fits */
    }
    while (!more && vxc_table_scan_next(scan, &key, &body)) {
        const struct vxc_slice tail = vxc_slice(key.data + prefix_size, key.size - prefix_size);
        struct vxc_page_row row = {0};

        if (filters && !source->matches(body, source->match)) {
            more = vxc_page_skip_filtered(&page, tail);
            continue;
        }
        if (vxc_row_is_expired_or_marked(fsm, source->db, key, body)) {
            /* The skip cache does not reach absent rows behind a filtered one. */
            more =
                filters ? vxc_page_skip_filtered(&page, tail) : vxc_page_skip_absent(&page, tail);
            continue;
        }
        vxc_buffer_clear(&work);
        if (!source->read(fsm, key, body, &work, &row)) {
            vxc_fsm_report_corruption(fsm, source->db, source->corruption_text);
            break;
        }
        more = !add_row(&page, tail, &row);
    }
    vxc_table_scan_close(scan);
    vxc_page_end(&page, more, result);
    vxc_buffer_free(&work);
}
