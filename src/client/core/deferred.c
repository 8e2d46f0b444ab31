/* Defers callbacks while the keepalive thread (client/keepalive.c) drives, and runs them later on
 * an application thread.
 */
#include "base/memory.h"
#include "client/core/internal.h"

struct deferred_notice {
    struct deferred_callback held; /* must be the first field */
    struct vxc_notice notice;
    uint8_t bytes[];
};

/* A deep copy of a reply. */
struct deferred_reply {
    struct vxc_reply reply;
    uint8_t bytes[];
};

static size_t total_size_of_parts(struct vxc_bytes *const *parts, size_t count, const char *text)
{
    size_t size = strlen(text) + 1;

    for (size_t i = 0; i < count; i++) {
        size += parts[i]->size;
    }
    return size;
}

/* Copies the text and the parts into `bytes`, and redirects the parts there. Returns the copied
 * text. */
static const char *copy_parts(uint8_t *bytes, struct vxc_bytes *const *parts, size_t count,
                              const char *text)
{
    const size_t text_size = strlen(text) + 1;

    memcpy(bytes, text, text_size);
    text = (const char *)bytes;
    bytes += text_size;
    for (size_t i = 0; i < count; i++) {
        if (parts[i]->data == NULL) {
            continue;
        }
        if (parts[i]->size > 0) {
            memcpy(bytes, parts[i]->data, parts[i]->size);
        }
        parts[i]->data = bytes; /* an empty part stays non-NULL */
        bytes += parts[i]->size;
    }
    return text;
}

/* ---- deferring ---- */

bool vxc_core_defer_reply_callback(struct vxc_core *core, struct pending_request *p,
                                   const struct vxc_reply *reply)
{
    struct vxc_reply own = *reply;
    struct vxc_bytes *const parts[] = {&own.value, &own.next, &own.rows.rest};
    const size_t count = sizeof parts / sizeof parts[0];
    struct deferred_reply *copy;

    if (!core->holding || p->on_reply == core->options.on_blocking_reply) {
        return false;
    }
    copy = vxc_malloc(sizeof *copy + total_size_of_parts(parts, count, reply->message));
    if (copy != NULL) {
        own.message = copy_parts(copy->bytes, parts, count, reply->message);
        copy->reply = own;
    }
    p->held = (struct deferred_callback){
        .request = p,
        .reply = copy,
        .token = p->kind == VXC_KIND_LOCK_ACQUIRE && reply->found ? reply->token : 0};
    TAILQ_INSERT_TAIL(&core->held, &p->held, link);
    core->held_replies++;
    return true;
}

static bool is_connection_notice(int type)
{
    return type == VXC_NOTICE_CONNECTED || type == VXC_NOTICE_DISCONNECTED ||
           type == VXC_NOTICE_SESSION_DOUBTFUL;
}

/* Frees space by dropping watch events, which a resync replaces, and all but the last connection
 * notice. Replies and other notices are kept. */
static void drop_replaceable_notices(struct vxc_core *core)
{
    bool keeps_connection_notice = true;
    struct deferred_callback *held, *before;

    for (held = TAILQ_LAST(&core->held, held_list); held != NULL; held = before) {
        const struct deferred_notice *n = (const struct deferred_notice *)(const void *)held;

        before = TAILQ_PREV(held, held_list, link);
        if (held->request != NULL) {
            continue;
        }
        if (is_connection_notice(n->notice.type) && keeps_connection_notice) {
            keeps_connection_notice = false;
        } else if (n->notice.watched != 0 || is_connection_notice(n->notice.type)) {
            TAILQ_REMOVE(&core->held, held, link);
            core->held_bytes -= held->size;
            vxc_free(held);
        }
    }
    core->needs_resync = true;
}

bool vxc_core_defer_notice_callback(struct vxc_core *core, const struct vxc_notice *notice)
{
    struct vxc_notice own = *notice;
    struct vxc_bytes *const parts[] = {&own.name, &own.key, &own.value, &own.view.rest};
    const size_t count = sizeof parts / sizeof parts[0];
    struct deferred_notice *copy;
    size_t size;

    if (!core->holding) {
        return false;
    }
    size = sizeof *copy + total_size_of_parts(parts, count, notice->text);
    if (core->held_bytes + size > VXC_CLIENT_HELD_BYTES_MAX) {
        drop_replaceable_notices(core);
    }
    copy = vxc_malloc(size);
    if (copy == NULL) {
        core->needs_resync = true;
        return true;
    }
    own.text = copy_parts(copy->bytes, parts, count, notice->text);
    copy->notice = own;
    copy->held = (struct deferred_callback){.size = size};
    TAILQ_INSERT_TAIL(&core->held, &copy->held, link);
    core->held_bytes += size;
    return true;
}

/* ---- running ---- */

void vxc_core_defer_callbacks(struct vxc_core *core, bool hold)
{
    core->holding = hold;
}

bool vxc_core_has_deferred_callbacks(const struct vxc_core *core)
{
    return core->needs_resync || !TAILQ_EMPTY(&core->held);
}

static void run_deferred_reply_callback(struct vxc_core *core, struct pending_request *p)
{
    const struct vxc_reply no_memory = p->held.token != 0
                                           ? (struct vxc_reply){.message = "",
                                                                .found = true,
                                                                .token = p->held.token,
                                                                .sequence = p->sequence}
                                           : vxc_reply_without_memory(p->kind);
    struct deferred_reply *copy = p->held.reply;

    core->held_replies--;
    core->callback_count++;
    vxc_core_before_callback(core);
    p->on_reply(p->data, copy == NULL ? &no_memory : &copy->reply);
    vxc_core_after_callback(core);
    vxc_free(copy);
    vxc_free(p);
}

void vxc_core_run_deferred_callbacks(struct vxc_core *core)
{
    struct deferred_callback *held;

    if (core->needs_resync) {
        core->needs_resync = false;
        vxc_core_notify(core, VXC_NOTICE_RESYNC, 0, 0, "events were missed");
    }
    while ((held = TAILQ_FIRST(&core->held)) != NULL) {
        TAILQ_REMOVE(&core->held, held, link);
        if (held->request != NULL) {
            run_deferred_reply_callback(core, held->request);
        } else {
            core->held_bytes -= held->size;
            vxc_core_deliver_notice(core, &((struct deferred_notice *)(void *)held)->notice);
            vxc_free(held);
        }
    }
}
