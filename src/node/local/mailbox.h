/* The mailbox: what other threads want of the thread that drives a node.
 *
 * A letter is posted from any thread, wakes the loop, and is opened by the driver at the beginning
 * of its next turn, in the order of posting. It is the sender's memory and may be posted again once
 * it is being opened. The mailbox is counted: connections keep it for as long as their owners do,
 * which may be longer than the node lives.
 *
 * Who drives is known here: begin and end of a run are told. While nobody runs the node, the one
 * thread that has it is the driver, as in a loop of the embedder's.
 */
#ifndef VXC_NODE_LOCAL_MAILBOX_H
#define VXC_NODE_LOCAL_MAILBOX_H

#include "base/error.h"
#include "net/loop.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_mailbox;

struct vxc_letter {
    void (*open)(struct vxc_letter *letter); /* on the driver */
    struct vxc_letter *next;
    bool posted;
};

/* Work for the driver that other threads wait for. Set `work` and `data`, and zero the rest. A call
 * can still be pending when its callers have given up, so keep it until the mailbox is closed. */
struct vxc_mailbox_call {
    struct vxc_letter letter; /* first; private */
    void (*work)(void *data);
    void *data;
    uint64_t posted_us; /* by vxc_clock_now_us(); `work` may read it */
    /* private, under the mailbox's lock: */
    struct vxc_mailbox *mailbox;
    uint64_t posted_total, done_total;
    bool is_canceled;
};

/* NULL without memory. The loop is borrowed until close. */
struct vxc_mailbox *vxc_mailbox_create(struct vxc_loop *loop);
struct vxc_mailbox *vxc_mailbox_keep(struct vxc_mailbox *mailbox);
void vxc_mailbox_release(struct vxc_mailbox *mailbox); /* NULL is fine */

/* Posts a letter; one that is posted already keeps its place. False: the mailbox is closed. Any
 * thread may call. */
bool vxc_mailbox_post(struct vxc_mailbox *mailbox, struct vxc_letter *letter);

/* Runs `work` on the driver and waits for its end. Any thread may call. On the driver, or when
 * nobody runs the node, it runs right here. */
void vxc_mailbox_call(struct vxc_mailbox *mailbox, void (*work)(void *data), void *data);

/* Posts the call, unless it is pending already, and waits until the driver has done it. The timeout
 * (UINT64_MAX = none) counts from the posting, so once it has expired, all callers fail immediately
 * until the loop responds. VXC_ETIMEOUT; VXC_ECLOSED: the mailbox is closed or the call canceled.
 * Any thread but the driver may call. */
int vxc_mailbox_await(struct vxc_mailbox *mailbox, struct vxc_mailbox_call *call,
                      uint64_t timeout_ms, struct vxc_error *err);
/* Fails all current and future waits for the call. Its work still runs if it is pending. */
void vxc_mailbox_cancel(struct vxc_mailbox *mailbox, struct vxc_mailbox_call *call);

/* Notes that some thread begins to run the node: this one, or one about to be created. False:
 * another one runs it already. */
bool vxc_mailbox_begin_run(struct vxc_mailbox *mailbox);
/* Notes that this thread is the driver. */
void vxc_mailbox_drive(struct vxc_mailbox *mailbox);
void vxc_mailbox_end_run(struct vxc_mailbox *mailbox);
/* Does any thread run the node, this one included? */
bool vxc_mailbox_is_run(struct vxc_mailbox *mailbox);
/* Is this thread the driver? */
bool vxc_mailbox_is_driver(struct vxc_mailbox *mailbox);

/* Opens the letters that were posted; part of each turn. */
void vxc_mailbox_open(struct vxc_mailbox *mailbox);
/* Opens the letters that were posted, and takes no more. The loop is not touched again. */
void vxc_mailbox_close(struct vxc_mailbox *mailbox);

#endif
