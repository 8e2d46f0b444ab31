/* Measures the usage of a namespace from its rows. Elements are not read: object headers count
 * them. */
#include "fsm/tenants/usage.h"

#include "fsm/registry/address.h"

enum {
    ROWS_PER_STEP = 256, /* amortizes opening a scan */
    NO_TAG = -1,         /* keys start with the namespace id */
    ALL_ROWS = -2,       /* keys contain no namespace id */
};

static const struct source {
    enum vxc_database db;
    int tag; /* the byte before the namespace id */
    vxc_row_usage_cb *usage;
} sources[] = {
    {VXC_DB_NAMES, VXC_WATCH_MAP, vxc_object_row_usage},
    {VXC_DB_NAMES, VXC_WATCH_SET, vxc_object_row_usage},
    {VXC_DB_NAMES, VXC_WATCH_MULTIMAP, vxc_object_row_usage},
    {VXC_DB_COUNTERS, NO_TAG, vxc_counter_row_usage},
    {VXC_DB_LOCKS, 'l', vxc_lock_row_usage},
    {VXC_DB_REGISTRATIONS, VXC_ADDRESS_TAG, vxc_address_row_usage},
    {VXC_DB_NODES, NO_TAG, vxc_node_row_usage},
    {VXC_DB_WATCHES, ALL_ROWS, vxc_watch_row_usage},
};

static struct vxc_table_scan *open_scan_of_current_source(struct vxc_fsm *fsm,
                                                          const struct vxc_usage_scan *scan,
                                                          struct vxc_row_key *prefix)
{
    const struct source *source = &sources[scan->source];
    const bool resumes = scan->last.size != 0;

    vxc_row_key_begin(prefix);
    if (source->tag >= 0) {
        vxc_row_key_append_u8(prefix, (uint8_t)source->tag);
    }
    if (source->tag != ALL_ROWS) {
        vxc_row_key_append_u64(prefix, scan->namespace_id);
    }
    return vxc_table_scan_open(fsm->table, source->db, vxc_row_key_slice(prefix),
                               vxc_row_key_slice(resumes ? &scan->last : prefix), resumes);
}

bool vxc_usage_scan_step(struct vxc_fsm *fsm, struct vxc_usage_scan *scan)
{
    const struct source *source = &sources[scan->source];
    struct vxc_row_key prefix;
    struct vxc_row_key last = {0};
    struct vxc_table_scan *rows = open_scan_of_current_source(fsm, scan, &prefix);
    struct vxc_slice key, body;
    unsigned count = 0;

    for (; count < ROWS_PER_STEP && vxc_table_scan_next(rows, &key, &body); count++) {
        const int64_t bytes = source->usage(fsm, scan->namespace_id, key, body);

        if (bytes < 0) {
            vxc_fsm_report_corruption(fsm, source->db, "cannot determine the size of the row");
            break;
        }
        scan->bytes += (uint64_t)bytes;
        vxc_row_key_set(&last, key);
    }
    vxc_table_scan_close(rows);
    scan->last = last;
    if (count < ROWS_PER_STEP) {
        scan->source++;
        scan->last.size = 0;
    }
    return scan->source == sizeof sources / sizeof sources[0];
}
