/* The row's key in the meta database is "fsm"; the store has its own rows there. */
#include "fsm/meta.h"

#include "base/planted.h"

enum {
    META_WORD_COUNT = 21,
    WORDS_BEFORE_FORMAT_7 = 17,
    META_BODY_SIZE = 1 + 1 + 4 + 4 + 16 + META_WORD_COUNT * 8,
};

static struct vxc_slice row_key(void)
{
    return vxc_slice_of_string("fsm");
}

/* Lists the row's 64-bit fields in storage order. */
static void list_stored_fields(struct vxc_fsm *fsm, uint64_t *words[META_WORD_COUNT])
{
    uint64_t *const all[META_WORD_COUNT] = {
        &fsm->applied_index,
        &fsm->applied_term,
        &fsm->stamp_ms,
        &fsm->time_ms,
        &fsm->next_id,
        &fsm->next_token,
        &fsm->quota_bytes,
        &fsm->quota_bytes_used,
        &fsm->deadline_count,
        &fsm->stats.objects,
        &fsm->stats.counters,
        &fsm->stats.locks,
        &fsm->stats.locks_held,
        &fsm->stats.locks_waiting,
        &fsm->stats.nodes,
        &fsm->stats.registrations,
        &fsm->stats.expired_rows_total,
        &fsm->version_min,
        &fsm->removed_items,
        &fsm->namespaces_removed,
        &fsm->first_flagged_id,
    };

    memcpy(words, all, sizeof all);
}

static int stored_field_count(const struct vxc_fsm *fsm)
{
    return fsm->format >= VXC_FORMAT_MARKS ? META_WORD_COUNT : WORDS_BEFORE_FORMAT_7;
}

int vxc_meta_read_format(struct vxc_store *store, unsigned *format, struct vxc_error *err)
{
    struct vxc_table *table;
    struct vxc_slice body;
    int rv = vxc_table_create(store, VXC_CLEAN_BYTES_DEFAULT, &table);

    if (rv != 0) {
        return vxc_error_set(err, rv, "out of memory");
    }
    *format = vxc_table_get(table, VXC_DB_META, row_key(), &body) == 0 && body.size > 0
                  ? body.data[0]
                  : VXC_FORMAT_LISTS;
    rv = vxc_table_error(table, err);
    vxc_table_free(table);
    return rv;
}

void vxc_meta_init(struct vxc_fsm *fsm)
{
    fsm->format = VXC_FORMAT_LISTS;
    fsm->next_id = 1; /* 0 is the default namespace, and "none" elsewhere */
    fsm->next_token = 1;
    fsm->first_flagged_id = UINT64_MAX;
    fsm->removal_items_max = VXC_REMOVAL_ITEMS_PER_ENTRY;
    fsm->quota_bytes = VXC_QUOTA_BYTES_DEFAULT;
    fsm->next_due_ms = fsm->next_expiry_ms = fsm->uncounted_ms = UINT64_MAX;
}

int vxc_meta_load(struct vxc_fsm *fsm, struct vxc_error *err)
{
    uint64_t *words[META_WORD_COUNT];
    struct vxc_reader reader;
    struct vxc_slice body, cluster_id;

    if (vxc_table_get(fsm->table, VXC_DB_META, row_key(), &body) != 0) {
        return vxc_table_error(fsm->table, err);
    }
    reader = vxc_reader(body);
    fsm->format = vxc_reader_u8(&reader);
    if (fsm->format > VXC_FORMAT_LATEST) {
        return vxc_error_set(err, VXC_EVERSION,
                             "row \"fsm\" in database meta was written by a newer version");
    }
    fsm->bootstrapped = vxc_reader_u8(&reader) != 0;
    fsm->applied_position = vxc_reader_u32(&reader);
    fsm->ordinal = vxc_reader_u32(&reader);
    cluster_id = vxc_reader_raw(&reader, sizeof fsm->cluster_id);
    list_stored_fields(fsm, words);
    for (int i = 0; i < stored_field_count(fsm); i++) {
        *words[i] = vxc_reader_u64(&reader);
    }
    if (!vxc_reader_at_end(&reader)) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "row \"fsm\" in database meta has %zu bytes, expected %d", body.size,
                             META_BODY_SIZE - 8 * (META_WORD_COUNT - stored_field_count(fsm)));
    }
    memcpy(fsm->cluster_id, cluster_id.data, sizeof fsm->cluster_id);
    fsm->flushed_index = fsm->applied_index;
    fsm->flushed_position = fsm->applied_position;
    if (VXC_PLANTED(fence_from_each_node)) {
        fsm->next_token = 1;
    }
    return 0;
}

void vxc_meta_flush(struct vxc_fsm *fsm)
{
    uint64_t *words[META_WORD_COUNT];
    uint8_t body[META_BODY_SIZE];
    uint8_t *at = body;

    if (!fsm->meta_dirty && fsm->flushed_index == fsm->applied_index &&
        fsm->flushed_position == fsm->applied_position) {
        return;
    }
    *at++ = fsm->format;
    *at++ = fsm->bootstrapped;
    vxc_store_u32(at, fsm->applied_position);
    vxc_store_u32(at + 4, fsm->ordinal);
    memcpy(at + 8, fsm->cluster_id, sizeof fsm->cluster_id);
    at += 8 + sizeof fsm->cluster_id;
    list_stored_fields(fsm, words);
    for (int i = 0; i < stored_field_count(fsm); i++) {
        vxc_store_u64(at, *words[i]);
        at += 8;
    }
    vxc_table_put(fsm->table, VXC_DB_META, row_key(), vxc_slice(body, (size_t)(at - body)),
                  vxc_slice(NULL, 0));
    fsm->meta_dirty = false;
    fsm->flushed_index = fsm->applied_index;
    fsm->flushed_position = fsm->applied_position;
}
