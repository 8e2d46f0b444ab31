/* The mailbox: a queue through which other threads run work on the thread that drives a node.
 *
 * Any thread can post a message, which wakes the loop. The driver thread handles messages in order
 * at the start of its next turn. The sender owns a message, and may post it again once its handler
 * has started. The mailbox is reference counted, because connections can outlive the node.
 *
 * The mailbox also tracks which thread runs the node. If none does, as with an embedder's own event
 * loop, the thread that uses the node is the driver.
 */
#ifndef VXC_NODE_LOCAL_MAILBOX_H
#define VXC_NODE_LOCAL_MAILBOX_H

#include "base/error.h"
#include "net/loop.h"

#include <stdint.h>

struct vxc_mailbox;

struct vxc_mailbox_message {
    void (*handler)(struct vxc_mailbox_message *message); /* runs on the driver thread */
    struct vxc_mailbox_message *next;
    bool posted;
};

/* Work for the driver that other threads wait for. Set `work` and `data`, and zero the rest. A call
 * can still be pending when its callers have given up, so it must stay valid until the mailbox is
 * closed. */
struct vxc_mailbox_call {
    struct vxc_mailbox_message message; /* must be first; private */
    void (*work)(void *data);
    void *data;
    uint64_t posted_us; /* from vxc_clock_now_us(); `work` may read it */
    /* private, under the mailbox's lock: */
    struct vxc_mailbox *mailbox;
    uint64_t posted_total, done_total;
    bool is_canceled;
};

/* Returns NULL if out of memory. `loop` is borrowed until vxc_mailbox_close(). */
struct vxc_mailbox *vxc_mailbox_create(struct vxc_loop *loop);
struct vxc_mailbox *vxc_mailbox_retain(struct vxc_mailbox *mailbox);
void vxc_mailbox_release(struct vxc_mailbox *mailbox); /* accepts NULL */

/* Posts a message from any thread. One that is already queued keeps its position. False: the
 * mailbox is closed. */
bool vxc_mailbox_post(struct vxc_mailbox *mailbox, struct vxc_mailbox_message *message);

/* From any thread, runs `work` on the driver and waits for it. Runs it inline if the caller is the
 * driver, or if no thread runs the node. */
void vxc_mailbox_call(struct vxc_mailbox *mailbox, void (*work)(void *data), void *data);

/* Posts the call, unless it is pending already, and waits until the driver has run it. The timeout
 * (UINT64_MAX = none) counts from the posting, so once it has expired, all callers fail immediately
 * until the loop responds. VXC_ETIMEOUT; VXC_ECLOSED: the mailbox is closed or the call canceled.
 * Any thread but the driver may call. */
[[nodiscard]] int vxc_mailbox_await(struct vxc_mailbox *mailbox, struct vxc_mailbox_call *call,
                                    uint64_t timeout_ms, struct vxc_error *err);
/* Fails all current and future waits for the call. Its work still runs if it is pending. */
void vxc_mailbox_cancel(struct vxc_mailbox *mailbox, struct vxc_mailbox_call *call);

/* Records that the calling thread, or one about to be created, starts to run the node. False:
 * another thread already runs it. */
bool vxc_mailbox_begin_run(struct vxc_mailbox *mailbox);
/* Records the calling thread as the driver. */
void vxc_mailbox_set_driver(struct vxc_mailbox *mailbox);
void vxc_mailbox_end_run(struct vxc_mailbox *mailbox);
/* Whether any thread runs the node, including the caller. */
bool vxc_mailbox_has_driver(struct vxc_mailbox *mailbox);
/* Whether the calling thread is the driver. */
bool vxc_mailbox_is_driver(struct vxc_mailbox *mailbox);

/* Handles the queued messages. Called in each turn. */
void vxc_mailbox_dispatch(struct vxc_mailbox *mailbox);
/* Handles the queued messages and rejects further ones. The loop is not accessed again. */
void vxc_mailbox_close(struct vxc_mailbox *mailbox);

#endif
