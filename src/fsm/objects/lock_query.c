/* Lock queries. lock.c documents their result formats. */
#include "fsm/memory.h"
#include "fsm/objects/lock_row.h"

static void append_session_identity(struct vxc_fsm *fsm, uint64_t id, struct vxc_buffer *out)
{
    const struct vxc_session *session = id == 0 ? NULL : vxc_session_find(fsm, id);
    struct vxc_slice none = {NULL, 0};

    vxc_must(vxc_buffer_put_bytes(out, session == NULL ? none : vxc_session_node_id(session)));
    vxc_must(vxc_buffer_put_bytes(out, session == NULL ? none : vxc_session_client_name(session)));
    vxc_must(
        vxc_buffer_put_bytes(out, session == NULL ? none : vxc_session_client_process(session)));
}

static void encode_lock_record(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                               struct vxc_buffer *out)
{
    vxc_buffer_clear(out);
    vxc_must(vxc_buffer_put_u64(out, lock->holder));
    vxc_must(vxc_buffer_put_u64(out, lock->token));
    vxc_must(vxc_buffer_put_u64(out, lock->ticket));
    vxc_must(vxc_buffer_put_u64(out, lock->since_ms));
    vxc_must(vxc_buffer_put_u32(out, lock->waiter_count));
    append_session_identity(fsm, lock->holder, out);
}

static void encode_waiter_record(struct vxc_fsm *fsm, const struct vxc_waiter *waiter,
                                 struct vxc_buffer *out)
{
    vxc_buffer_clear(out);
    vxc_must(vxc_buffer_put_u64(out, waiter->ref.session));
    vxc_must(vxc_buffer_put_u64(out, waiter->ticket));
    vxc_must(vxc_buffer_put_u64(out, waiter->since_ms));
    vxc_must(vxc_buffer_put_u64(out, waiter->due_ms));
    append_session_identity(fsm, waiter->ref.session, out);
}

/* Finds a page's first waiter: the one after the cursor (1, session, ticket). */
static bool seek_queue_cursor(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                              struct vxc_slice cursor, struct vxc_waiter_ref *next,
                              struct vxc_result *result)
{
    struct vxc_waiter waiter;
    struct vxc_waiter_ref ref;

    if (cursor.data == NULL) {
        *next = lock->first;
        return true;
    }
    if (cursor.size != 1 + 16 || cursor.data[0] != 1) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return false;
    }
    ref = (struct vxc_waiter_ref){vxc_load_be64(cursor.data + 1), vxc_load_be64(cursor.data + 9)};
    if (!vxc_waiter_load(fsm, lock->id, ref, &waiter)) {
        vxc_result_fail(
            result, VXC_ENOTFOUND,
            "the lock's wait queue changed during the listing; restart from the first page");
        return false;
    }
    *next = waiter.next;
    return true;
}

static void query_info(struct vxc_fsm *fsm, const struct vxc_command *query,
                       const struct vxc_lock *lock, struct vxc_result *result)
{
    struct vxc_buffer record = {0};
    struct vxc_waiter_ref next;
    struct vxc_waiter waiter;
    struct vxc_page page;
    uint8_t tail[16] = {0};
    bool more = false;

    if (lock->id == 0 || !seek_queue_cursor(fsm, lock, query->key, &next, result)) {
        return;
    }
    vxc_page_begin(fsm, &page, query->b);
    if (query->key.data == NULL) {
        encode_lock_record(fsm, lock, &record);
        vxc_list_add(&page.list, vxc_buffer_slice(&record));
    }
    while (!more && next.session != 0 && vxc_waiter_load_linked(fsm, lock, next, &waiter)) {
        encode_waiter_record(fsm, &waiter, &record);
        more = !vxc_page_has_space(&page, record.size);
        if (!more) {
            vxc_store_be64(tail, waiter.ref.session);
            vxc_store_be64(tail + 8, waiter.ref.ticket);
            vxc_page_add(&page, vxc_slice(tail, sizeof tail), vxc_buffer_slice(&record), NULL);
            next = waiter.next;
        }
    }
    vxc_page_end(&page, more, result);
    result->found = true;
    result->number = lock->waiter_count;
    result->token = lock->token;
    vxc_buffer_free(&record);
}

static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct vxc_lock lock;

    (void)key;
    if (vxc_lock_decode(body, &lock) != 0) {
        return false;
    }
    vxc_lock_hide_marked_holder(fsm, &lock);
    encode_lock_record(fsm, &lock, work);
    *row = (struct vxc_page_row){lock.name, vxc_buffer_slice(work), true};
    return true;
}

static void query_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    struct vxc_page_source source = {.db = VXC_DB_LOCKS,
                                     .match = query->value,
                                     .corruption_text = "malformed lock",
                                     .read = read_row};

    vxc_row_key_begin(&source.prefix);
    vxc_row_key_append_u8(&source.prefix, 'l');
    vxc_row_key_append_u64(&source.prefix, query->namespace_id);
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}

/* ---- searches, which can span namespaces ---- */

/* Appends the namespace name, and a LOCK_INFO list with the first waiters. */
static void describe_match(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                           struct vxc_slice namespace_name, struct vxc_buffer *out)
{
    struct vxc_waiter_ref next = lock->first;
    struct vxc_buffer record = {0};
    struct vxc_waiter waiter;
    uint32_t count = 1;

    vxc_must(vxc_buffer_put_bytes(out, namespace_name));
    const size_t count_offset = out->size;

    vxc_must(vxc_buffer_put_u32(out, 0));
    encode_lock_record(fsm, lock, &record);
    vxc_must(vxc_buffer_put_bytes(out, vxc_buffer_slice(&record)));
    for (; count <= VXC_SEARCH_WAITERS_MAX && next.session != 0 &&
           vxc_waiter_load_linked(fsm, lock, next, &waiter);
         count++) {
        encode_waiter_record(fsm, &waiter, &record);
        vxc_must(vxc_buffer_put_bytes(out, vxc_buffer_slice(&record)));
        next = waiter.next;
    }
    vxc_store_u32(out->data + count_offset, count);
    vxc_buffer_free(&record);
}

static bool matches_search(const struct vxc_command *query, const struct vxc_lock *lock)
{
    return lock->holder != 0 && (query->session == 0 || lock->holder == query->session) &&
           ((query->flags & VXC_COMMAND_ALL_NAMESPACES) != 0 ||
            lock->namespace_id == query->namespace_id) &&
           vxc_slice_has_prefix(lock->name, query->value);
}

/* Adds the row's lock to the page, or skips it. True if the page is complete. */
static bool visit_lock(struct vxc_page *page, const struct vxc_command *query, struct vxc_slice key,
                       struct vxc_slice body, struct vxc_slice tail)
{
    struct vxc_fsm *fsm = page->list.fsm;
    struct vxc_buffer match = {0};
    struct vxc_slice namespace_name;
    struct vxc_lock lock;

    if (key.size < 1 + 8 || vxc_lock_decode(body, &lock) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS, "malformed lock");
        return true;
    }
    lock.namespace_id = vxc_load_be64(key.data + 1);
    vxc_lock_hide_marked_holder(fsm, &lock);
    if (!matches_search(query, &lock) ||
        !vxc_fsm_namespace_name(fsm, lock.namespace_id, &namespace_name)) {
        return vxc_page_skip_filtered(page, tail);
    }
    describe_match(fsm, &lock, namespace_name, &match);
    const struct vxc_slice second = vxc_buffer_slice(&match);
    const bool fits = vxc_page_has_space(page, 4 + lock.name.size + 4 + second.size);

    if (fits) {
        vxc_page_add(page, tail, lock.name, &second);
    }
    vxc_buffer_free(&match);
    return !fits;
}

/* In a search of one namespace, cursors omit the namespace id, so they cannot lead into another. */
static void search_held_locks(struct vxc_fsm *fsm, const struct vxc_command *query,
                              struct vxc_result *result)
{
    struct vxc_slice match = {0}, key, body;
    struct vxc_row_key prefix;
    struct vxc_page page;
    bool more = false;

    vxc_row_key_begin(&prefix);
    vxc_row_key_append_u8(&prefix, 'l');
    if ((query->flags & VXC_COMMAND_ALL_NAMESPACES) == 0) {
        vxc_row_key_append_u64(&prefix, query->namespace_id);
        match = query->value;
    }
    struct vxc_table_scan *scan =
        vxc_page_open_scan(fsm, VXC_DB_LOCKS, &prefix, match, query->key, result);

    if (scan == NULL) {
        return;
    }
    vxc_page_begin(fsm, &page, query->b);
    while (!more && vxc_table_scan_next(scan, &key, &body)) {
        more = visit_lock(&page, query, key, body,
                          vxc_slice(key.data + prefix.size, key.size - prefix.size));
    }
    vxc_table_scan_close(scan);
    vxc_page_end(&page, more, result);
}

/* Reads any waiter of the next lock after `id` that has one. */
static bool find_waiter_of_next_lock(struct vxc_fsm *fsm, uint64_t id, struct vxc_waiter *waiter)
{
    struct vxc_slice key, body;
    struct vxc_row_key from;

    vxc_waiter_key(&from, id, (struct vxc_waiter_ref){UINT64_MAX, UINT64_MAX});
    struct vxc_table_scan *scan = vxc_table_scan_open(
        fsm->table, VXC_DB_LOCKS, vxc_slice(from.data, 1), vxc_row_key_slice(&from), true);
    bool found = vxc_table_scan_next(scan, &key, &body);

    if (found && vxc_waiter_decode(key, body, waiter) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS, "malformed lock waiter");
        found = false;
    }
    vxc_table_scan_close(scan);
    return found;
}

/* Visits only the locks that have a queue, in the order of their ids. A cursor holds an id. */
static void search_locks_with_waiters(struct vxc_fsm *fsm, const struct vxc_command *query,
                                      struct vxc_result *result)
{
    const struct vxc_row_key none = {0};
    struct vxc_waiter waiter = {0};
    struct vxc_row_key cursor;
    struct vxc_page page;
    bool more = false;

    if (!vxc_page_start_key(&none, query->key, &cursor) ||
        cursor.size != (query->key.data != NULL ? sizeof waiter.lock_id : 0)) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return;
    }
    waiter.lock_id = cursor.size > 0 ? vxc_load_be64(cursor.data) : 0;
    vxc_page_begin(fsm, &page, query->b);
    while (!more && find_waiter_of_next_lock(fsm, waiter.lock_id, &waiter)) {
        const struct vxc_slice key = vxc_row_key_slice(&waiter.lock_key);
        struct vxc_slice body = {0};
        uint8_t tail[sizeof waiter.lock_id];

        vxc_store_be64(tail, waiter.lock_id);
        /* a missing row is reported as malformed */
        (void)vxc_table_get(fsm->table, VXC_DB_LOCKS, key, &body);
        more = visit_lock(&page, query, key, body, vxc_slice(tail, sizeof tail));
    }
    vxc_page_end(&page, more, result);
}

void vxc_lock_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result)
{
    struct vxc_lock lock;

    if (query->op == VXC_OP_LOCK_LIST) {
        query_list(fsm, query, result);
        return;
    }
    if (query->op == VXC_OP_LOCK_SEARCH) {
        (query->a == VXC_SEARCH_AWAITED ? search_locks_with_waiters : search_held_locks)(fsm, query,
                                                                                         result);
        return;
    }
    (void)vxc_lock_load(fsm, query->namespace_id, query->name,
                        &lock); /* id is 0 if the lock does not exist */
    if (vxc_lock_fail_if_name_collides(&lock, result)) {
        return;
    }
    vxc_lock_hide_marked_holder(fsm, &lock);
    if (query->op == VXC_OP_LOCK_INFO) {
        query_info(fsm, query, &lock, result);
    } else if (query->op == VXC_OP_LOCK_HELD) {
        result->found = query->session != 0 && lock.holder == query->session;
        result->token = result->found ? lock.token : 0;
    } else {
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown lock query");
    }
}
