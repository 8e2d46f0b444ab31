/* The order of a session's requests, as the application sees it. It holds for every client that
 * runs on the real core, in every workload.
 *
 *   - Writes take effect in submission order, or not at all. That includes writes that timed out
 *     or whose outcome is unknown. A write takes effect when a state machine executes its committed
 *     command successfully; a replay or a refusal does not count.
 *   - A read succeeds only after every earlier write has succeeded or failed, and observes those
 *     that succeeded unless it is a stale read. A queued acquire has taken effect. */
#ifndef VXC_TESTS_SIM_ORDERING_H
#define VXC_TESTS_SIM_ORDERING_H

#include "client.h"

/* A submitted request. */
struct submission {
    struct ordered_session *session; /* NULL = the client had none */
    size_t earlier_writes;           /* of that session */
    bool is_read;
    bool is_stale;
};

/* The client has opened a session. */
void ordering_on_session(struct client *client);
/* Submits the request to the client's core. `submission` must live until the reply. */
int ordering_submit(struct client *client, const struct vxc_request *request, uint64_t timeout_ms,
                    struct submission *submission, void *data, vxc_reply_cb on_reply,
                    struct vxc_error *err);
void ordering_on_reply(struct client *client, const struct submission *submission,
                       const struct vxc_reply *reply);

/* A gateway receives this frame of the client. */
void ordering_on_frame(struct client *client, const struct vxc_frame *frame);

#endif
