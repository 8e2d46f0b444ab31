/* The terminal views of locks: holders, hold times and waiters. */
#include "tools/vxc/view/view.h"

#include "base/minmax.h"
#include "client/payload/payload.h"
#include "tools/vxc/text/text.h"

/* Most waiters named in a row of the list; a terminal shows fewer. */
enum { LISTED_WAITERS_MAX = 16 };

static void put_age(struct vxc_view *view, uint64_t since_ms)
{
    const uint64_t now_ms = view->now_ms;
    char text[VXC_DURATION_TEXT_SIZE];

    vxc_out_text(&view->cli->out, vxc_duration_text(now_ms - vxc_min_u64(since_ms, now_ms), text));
}

/* Prints the columns lock, holder, session and held_for. */
static void put_holder(struct vxc_view *view, struct vxc_slice name,
                       const struct vxc_msg_lock_info *lock)
{
    struct vxc_out *out = &view->cli->out;

    vxc_out_bytes(out, name);
    if (!lock->held) {
        vxc_out_text(out, "(free)");
        vxc_out_null(out);
        vxc_out_null(out);
        return;
    }
    vxc_view_put_process(out, VXC_PROCESS_OF_FIELDS(lock), lock->owner);
    vxc_out_u64(out, lock->session);
    put_age(view, lock->since_ms);
}

static bool next_waiter(struct vxc_list *waiters, struct vxc_message *m)
{
    struct vxc_slice record;

    return vxc_list_next_item(waiters, &record) &&
           vxc_message_decode(VXC_KIND_LOCK_WAITER, record, m) == 0;
}

/* Reads a lock with its queue into *m, which borrows from the reply. VXC_VIEW_STOP if absent. */
[[nodiscard]] static int read_lock(struct vxc_view *view, struct vxc_slice name,
                                   struct vxc_reply *reply, struct vxc_message *m)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_GET);

    request.name = vxc_bytes(name.data, name.size);
    const int rv = vxc_view_call(view, request, reply);

    return rv != 0 ? rv
           : reply->found &&
                   vxc_message_decode(VXC_KIND_LOCK_INFO, vxc_slice_of(reply->value), m) == 0
               ? 0
               : VXC_VIEW_STOP;
}

/* ---- the list ---- */

static int put_lock(struct vxc_view *view, struct vxc_slice name, struct vxc_slice record)
{
    struct vxc_buffer waiters = {0};
    struct vxc_reply reply = {0};
    struct vxc_message m, waiter;
    int rv = vxc_view_matches_prefix(view->cli, name) &&
                     vxc_message_decode(VXC_KIND_LOCK_INFO, record, &m) == 0
                 ? 0
                 : VXC_VIEW_STOP;

    if (rv == 0 && m.lock_info.waiting > 0) {
        rv = read_lock(view, name, &reply, &m);
    }
    if (rv != 0) {
        vxc_reply_free(&reply);
        return rv < 0 ? rv : 0;
    }
    for (int i = 0; i < LISTED_WAITERS_MAX && next_waiter(&m.lock_info.waiters, &waiter); i++) {
        vxc_view_add_process(&waiters, VXC_PROCESS_OF_FIELDS(&waiter.lock_waiter),
                             waiter.lock_waiter.owner);
    }
    vxc_view_begin_row(view);
    put_holder(view, name, &m.lock_info);
    vxc_out_u64(&view->cli->out, m.lock_info.waiting);
    vxc_out_bytes(&view->cli->out, vxc_buffer_slice(&waiters));
    vxc_buffer_free(&waiters);
    vxc_reply_free(&reply);
    return vxc_view_end_row(view);
}

static int visit_locks(struct vxc_view *view)
{
    return vxc_view_for_each_row(view, vxc_view_list_request(view->cli, VXC_CALL_LOCK_LIST),
                                 put_lock);
}

int vxc_view_locks(struct vxc_view *view)
{
    static const char *const columns[] = {"namespace", "lock",    "holder",  "session",
                                          "held_for",  "waiting", "waiters", NULL};
    const int rv = vxc_cli_status_number(view->cli, "cluster_time_ms", &view->now_ms);

    return rv != 0 ? rv : vxc_view_show(view, VXC_OBJECT_LOCK, columns, visit_locks);
}

/* ---- one lock ---- */

static void put_queue(struct vxc_view *view, struct vxc_list waiters)
{
    static const char *const columns[] = {"position",    "waiter",  "session",
                                          "waiting_for", "timeout", NULL};
    struct vxc_out *out = &view->cli->out;
    char text[VXC_DURATION_TEXT_SIZE];
    struct vxc_message m;

    vxc_out_plain(out, vxc_slice_of_string("\n"));
    vxc_out_begin(out, columns);
    while (next_waiter(&waiters, &m)) {
        const struct vxc_msg_lock_waiter *w = &m.lock_waiter;

        vxc_out_u64(out, out->rows + 1);
        vxc_view_put_process(out, VXC_PROCESS_OF_FIELDS(w), w->owner);
        vxc_out_u64(out, w->session);
        put_age(view, w->since_ms);
        vxc_out_text(out, w->wait_ms < 0 ? "none" : vxc_duration_text((uint64_t)w->wait_ms, text));
        vxc_out_end_row(out);
    }
    vxc_out_end(out);
}

int vxc_view_lock(struct vxc_view *view)
{
    static const char *const columns[] = {"lock",  "holder",  "session", "held_for",
                                          "token", "waiting", NULL};
    const struct vxc_slice name = vxc_slice_of_string(view->cli->argv[0]);
    struct vxc_out *out = &view->cli->out;
    struct vxc_reply reply;
    struct vxc_message m;
    int rv = vxc_cli_status_number(view->cli, "cluster_time_ms", &view->now_ms);

    if (rv != 0) {
        return rv;
    }
    rv = read_lock(view, name, &reply, &m);
    if (rv == 0) {
        vxc_out_begin_single(out, columns);
        put_holder(view, name, &m.lock_info);
        vxc_out_u64(out, m.lock_info.token);
        vxc_out_u64(out, m.lock_info.waiting);
        vxc_out_end_row(out);
        vxc_out_end(out);
        if (m.lock_info.waiting > 0) {
            put_queue(view, m.lock_info.waiters);
        }
    }
    vxc_reply_free(&reply);
    return rv == VXC_VIEW_STOP ? VXC_EXIT_FALSE : vxc_view_exit_status(view, rv);
}
