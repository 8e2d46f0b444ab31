/* The output stream of a client: its own bytes, interleaved with values borrowed from callers.
 *
 * Own bytes are in a buffer that is compacted occasionally. Each borrowed value (a loan) records
 * its offset among them, and is passed to the driver without a copy. If its request completes
 * before it is sent, such as by a timeout, the rest is copied, because a started frame must be
 * finished.
 */
#include "base/check.h"
#include "base/memory.h"
#include "client/core/internal.h"

/* The buffer is compacted once it starts with more sent bytes than this. */
constexpr unsigned COMPACT_THRESHOLD_BYTES = VXC_MIB;

static void free_borrowed_output(struct vxc_core *core, struct borrowed_output *loan)
{
    TAILQ_REMOVE(&core->loans, loan, link);
    if (loan->owner != NULL) {
        loan->owner->loan = NULL;
    }
    vxc_free(loan->copy);
    vxc_free(loan);
}

void vxc_core_output_clear(struct vxc_core *core)
{
    struct borrowed_output *loan;

    while ((loan = TAILQ_FIRST(&core->loans)) != NULL) {
        free_borrowed_output(core, loan);
    }
    core->out.size = core->out_sent = 0;
    core->out_offset = core->lent_bytes = core->sent_bytes = core->timed_write_end = 0;
    core->out_is_broken = false;
    core->renewals = (struct core_renewals){0};
}

/* ---- adding ---- */

[[nodiscard]] static int add_payload(struct vxc_core *core, struct pending_request *p,
                                     size_t offset)
{
    const size_t payload_at = core->out.size;
    struct borrowed_output *loan;
    int rv;

    if (vxc_buffer_append(&core->out, p->payload, p->payload_size) != 0) {
        vxc_frame_cancel(&core->out, offset);
        return VXC_ENOMEM;
    }
    if (p->lent.size == 0) {
        return vxc_frame_finish(&core->out, offset);
    }
    loan = vxc_malloc(sizeof *loan);
    if (loan == NULL) {
        vxc_frame_cancel(&core->out, offset);
        return VXC_ENOMEM;
    }
    *loan = (struct borrowed_output){
        .owner = p, .insert_offset = core->out_offset + payload_at + p->lent_at, .rest = p->lent};
    rv = vxc_frame_finish_with_borrowed_bytes(&core->out, offset, p->lent, payload_at + p->lent_at);
    if (rv != 0) {
        vxc_free(loan);
        return rv;
    }
    TAILQ_INSERT_TAIL(&core->loans, loan, link);
    core->lent_bytes += p->lent.size;
    p->loan = loan;
    return 0;
}

int vxc_core_output_add(struct vxc_core *core, struct pending_request *p, uint64_t floor)
{
    size_t offset;
    int rv;

    /* A faulty server may answer "busy" to a partly sent frame, which must still be finished. */
    vxc_core_output_copy_borrowed(core, p);
    if (p->sequence != 0) {
        offset = vxc_frame_begin_sequenced(&core->out, p->flags, p->kind, p->request_id,
                                           p->sequence, floor);
    } else {
        offset = vxc_frame_begin(&core->out, p->flags, p->kind, p->request_id);
    }
    rv = add_payload(core, p, offset);
    if (rv == 0) {
        p->end_offset = core->out_offset + core->out.size + core->lent_bytes;
    }
    return rv;
}

void vxc_core_output_copy_borrowed(struct vxc_core *core, struct pending_request *p)
{
    struct borrowed_output *loan = p->loan;

    if (loan == NULL) {
        return;
    }
    p->loan = NULL;
    loan->owner = NULL;
    loan->copy = vxc_malloc(loan->rest.size);
    if (loan->copy == NULL) {
        core->out_is_broken = true; /* stops the output; the next tick drops the connection */
        loan->rest = vxc_slice(NULL, 0);
        return;
    }
    memcpy(loan->copy, loan->rest.data, loan->rest.size);
    loan->rest.data = loan->copy;
}

/* ---- sending ---- */

bool vxc_core_has_output(const struct vxc_core *core)
{
    return core->state != VXC_CORE_DOWN && !core->out_is_broken &&
           (core->out_sent < core->out.size || !TAILQ_EMPTY(&core->loans));
}

size_t vxc_core_output(const struct vxc_core *core, struct vxc_slice *parts, size_t parts_max)
{
    size_t own = core->out_sent, count = 0;
    const struct borrowed_output *loan;

    if (!vxc_core_has_output(core)) {
        return 0;
    }
    TAILQ_FOREACH(loan, &core->loans, link)
    {
        const size_t insert_offset = (size_t)(loan->insert_offset - core->out_offset);
        if (own < insert_offset && count < parts_max) {
            parts[count++] = vxc_slice(core->out.data + own, insert_offset - own);
        }
        if (count == parts_max) {
            return count;
        }
        parts[count++] = loan->rest;
        own = insert_offset;
    }
    if (own < core->out.size && count < parts_max) {
        parts[count++] = vxc_slice(core->out.data + own, core->out.size - own);
    }
    return count;
}

/* The number of unsent bytes in `out` before the first borrowed value, or all of them if there is
 * none. */
static size_t buffered_bytes_before_borrowed(const struct vxc_core *core)
{
    const struct borrowed_output *loan = TAILQ_FIRST(&core->loans);
    return loan == NULL ? core->out.size - core->out_sent
                        : (size_t)(loan->insert_offset - core->out_offset) - core->out_sent;
}

static void consume_sent(struct vxc_core *core, size_t size)
{
    while (size > 0) {
        struct borrowed_output *loan = TAILQ_FIRST(&core->loans);
        const size_t own = buffered_bytes_before_borrowed(core);
        if (own > 0 || loan == NULL) {
            const size_t step = size < own ? size : own;
            vxc_check(step > 0);
            core->out_sent += step;
            size -= step;
            continue;
        }
        const size_t step = size < loan->rest.size ? size : loan->rest.size;
        loan->rest = vxc_slice(loan->rest.data + step, loan->rest.size - step);
        size -= step;
        if (loan->rest.size == 0) {
            free_borrowed_output(core, loan);
        }
    }
}

void vxc_core_sent(struct vxc_core *core, size_t size, uint64_t now_ms)
{
    consume_sent(core, size);
    vxc_core_note_send_time(core, now_ms);
    core->sent_bytes += size;
    if (core->timed_write_end == 0) {
        core->timed_write_end = core->sent_bytes;
        core->timed_write_ms = now_ms;
    }
    if (core->awaits_pong && core->ping_ms == 0 && core->ping_end <= core->sent_bytes) {
        core->ping_ms = now_ms;
    }
    core->sent_ms = now_ms;
    if (core->out_sent == core->out.size) {
        core->out_offset += core->out.size;
        core->out.size = core->out_sent = 0;
    } else if (core->out_sent > COMPACT_THRESHOLD_BYTES) {
        memmove(core->out.data, core->out.data + core->out_sent, core->out.size - core->out_sent);
        core->out_offset += core->out_sent;
        core->out.size -= core->out_sent;
        core->out_sent = 0;
    }
}
