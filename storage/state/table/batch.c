/* A batch: the rows that changed between two freezes. */
#include "storage/state/table/internal.h"

#include "base/memory.h"

enum { INITIAL_CAPACITY = 16 };

void vxc_rows_append(struct vxc_row ***rows, size_t *count, size_t *capacity, struct vxc_row *row)
{
    if (*count == *capacity) {
        *capacity = *capacity == 0 ? INITIAL_CAPACITY : *capacity * 2;
        *rows = vxc_realloc(*rows, *capacity * sizeof(struct vxc_row *));
        vxc_exit_unless_allocated(*rows != NULL, "modified rows");
    }
    (*rows)[(*count)++] = row;
}

struct vxc_batch *vxc_batch_create(uint32_t epoch)
{
    struct vxc_batch *batch = vxc_calloc(1, sizeof *batch);

    vxc_exit_unless_allocated(batch != NULL, "modified rows");
    batch->epoch = epoch;
    return batch;
}

void vxc_batch_drop_views(struct vxc_batch *batch)
{
    for (int db = 0; db < VXC_DB_COUNT; db++) {
        vxc_table_sorted_view_clear(&batch->views[db]);
    }
    vxc_free(batch->sorted);
    batch->sorted = NULL;
}

void vxc_batch_free(struct vxc_batch *batch)
{
    if (batch != NULL) {
        vxc_batch_drop_views(batch);
        vxc_buffer_free(&batch->configuration);
        vxc_free(batch->rows);
        vxc_free(batch);
    }
}

size_t vxc_batch_add(struct vxc_batch *batch, struct vxc_row *row)
{
    vxc_rows_append(&batch->rows, &batch->count, &batch->capacity, row);
    row->epoch = batch->epoch;
    return vxc_table_sorted_view_add(&batch->views[vxc_packed_database(vxc_row_key_of(row))], row);
}
