/* Consistency checks for the client core's request lists, send window, output and session. */
#include "base/check.h"
#include "client/core/internal.h"

/* ---- requests ---- */

/* The requests of a forgotten session remain until the next tick, with a deadline of 0. */
static bool has_current_sequence(const struct pending_request *p)
{
    return p->sequence != 0 && p->deadline_ms != 0;
}

/* Checks what the pending list and the waiters have in common. Returns the length of the list. */
static size_t check_list(const struct vxc_core *core, const struct pending_list *list,
                         size_t *was_queued)
{
    const struct pending_request *p;
    uint64_t order_min = 0, sequence = 0;
    size_t length = 0;

    TAILQ_FOREACH(p, list, link)
    {
        vxc_check((p->state == PENDING_QUEUED) == (list == &core->waiters.list));
        vxc_check(order_min <= p->order);
        vxc_check(core->next_due_ms <= p->deadline_ms);
        vxc_check(p->loan == NULL || p->loan->owner == p);
        if (has_current_sequence(p)) {
            vxc_check(sequence < p->sequence);
            vxc_check(p->sequence < core->session.next_sequence);
            /* The server drops the cached responses up to the floor, and a retry needs its own. */
            vxc_check(core->session.floor < p->sequence || p->was_queued);
            vxc_check(!p->was_queued || vxc_core_find_acquire(core, p->sequence) == p);
            sequence = p->sequence;
        }
        if (p->state == PENDING_QUEUED) {
            vxc_check(p->was_queued);
            vxc_check(core->waiters.due_ms <= p->deadline_ms);
        }
        order_min = p->order + 1;
        *was_queued += p->was_queued;
        length++;
    }
    vxc_check(order_min <= core->next_order);
    return length;
}

static void check_requests(const struct vxc_core *core)
{
    size_t was_queued = 0;
    const size_t pending = check_list(core, &core->pending, &was_queued);
    const size_t waiters = check_list(core, &core->waiters.list, &was_queued);

    vxc_check(pending + waiters == core->pending_count);
    vxc_check(was_queued == core->waiters.count);
}

/* ---- the send queue and the window ---- */

static bool is_same_request_totals(const struct request_totals *a, const struct request_totals *b)
{
    return a->bytes == b->bytes && a->data_reads == b->data_reads && a->writes == b->writes;
}

static void check_send_queue(const struct vxc_core *core)
{
    struct core_send_window all = {0}, sent = {0};
    const struct pending_request *p;
    bool has_reached_next = false;
    size_t sent_count = 0;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        has_reached_next |= p == core->send.next;
        vxc_window_add_pending(&all, p);
        if (p->state == PENDING_SENT) {
            vxc_check(p->end_offset <= core->out_offset + core->out.size + core->lent_bytes);
            vxc_window_add_pending(&sent, p);
            sent_count++;
        } else {
            /* An unsent request before `next` needs a pending retry, unless it is a queued acquire
             * that was moved back here to time out. */
            vxc_check(has_reached_next || core->send.retry_ms != 0 || p->was_queued);
        }
    }
    vxc_check(has_reached_next || core->send.next == NULL);
    vxc_check(sent_count == core->sent_count);
    vxc_check(is_same_request_totals(&all.pending, &core->window.pending));
    vxc_check(is_same_request_totals(&sent.pending, &core->window.sent));
}

static void check_limits(const struct vxc_core *core)
{
    vxc_check(core->sent_count <= VXC_CLIENT_PENDING_MAX);

    /* Each of these would stop the queue forever. */
    vxc_check(core->window.bytes_max >= VXC_CLIENT_WINDOW_BYTES_MIN);
    vxc_check(core->window.overdue_count > 0 || core->window.overdue_bytes == 0);
    vxc_check(!core->send.is_stopped || core->send.retry_ms != 0);
    vxc_check(!core->send.discards_reads || core->send.is_stopped);
}

/* ---- output and callbacks ---- */

/* Leases and the outcomes of writes are derived from offsets in the stream, so each byte must count
 * as either sent or unsent. */
static void check_output(const struct vxc_core *core)
{
    const uint64_t own_end = core->out_offset + core->out.size;
    uint64_t own_at = core->out_offset + core->out_sent;
    uint64_t unsent = own_end - own_at;
    const struct borrowed_output *loan;

    TAILQ_FOREACH(loan, &core->loans, link)
    {
        vxc_check(own_at <= loan->insert_offset);
        /* The caller's memory is valid only until its request completes. */
        vxc_check(loan->owner != NULL ? loan->owner->loan == loan
                                      : loan->copy != NULL || core->out_is_broken);
        own_at = loan->insert_offset;
        unsent += loan->rest.size;
    }
    vxc_check(own_at <= own_end);
    vxc_check(core->sent_bytes + unsent == own_end + core->lent_bytes || core->out_is_broken);
}

static void check_deferred_callbacks(const struct vxc_core *core)
{
    const struct deferred_callback *held;
    size_t replies = 0, bytes = 0;

    TAILQ_FOREACH(held, &core->held, link)
    {
        replies += held->request != NULL;
        bytes += held->size;
    }
    vxc_check(replies == core->held_replies);
    vxc_check(bytes == core->held_bytes);
}

/* ---- the connection and the session ---- */

static void check_state(const struct vxc_core *core)
{
    const struct core_session *s = &core->session;

    if (core->state == VXC_CORE_DOWN) {
        vxc_check(core->sent_count == 0);
        vxc_check(TAILQ_EMPTY(&core->waiters.list));
        vxc_check(core->window.overdue_count == 0);
        vxc_check(!s->is_attached);
    }
    vxc_check(s->id == 0 || s->wanted);
    vxc_check(!s->lost || !s->wanted);
    vxc_check(s->id != 0 || TAILQ_EMPTY(&s->locks));
}

void vxc_core_invariant(const struct vxc_core *core, uint64_t step)
{
    /* A deferred notice has at least the size of its structure. */
    const uint64_t items = vxc_core_pending(core) + core->held_bytes / sizeof(struct vxc_notice);

    check_state(core);
    check_limits(core);
    if (vxc_invariant_scan_is_due(step, items)) {
        check_requests(core);
        check_send_queue(core);
        check_output(core);
        check_deferred_callbacks(core);
    }
}
