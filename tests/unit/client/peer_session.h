/* A core with a session, and the server that a test makes for it. */
#ifndef VXC_TESTS_CLIENT_PEER_SESSION_H
#define VXC_TESTS_CLIENT_PEER_SESSION_H

#include "peer.h"

struct session_done {
    int count;
    int code;
};

static inline void on_session_done(void *data, int code, const char *text)
{
    struct session_done *done = data;
    assert_non_null(text);
    done->count++;
    done->code = code;
}

/* Connected, with session 42 open. */
static inline void open_session(struct peer *p, struct session_done *done)
{
    struct vxc_frame frame;
    struct vxc_message m;

    *done = (struct session_done){0};
    assert_int_equal(vxc_core_establish_session(p->core, 0, vxc_slice(NULL, 0), 1, 9000,
                                                vxc_slice_of_string("test"), done, on_session_done),
                     0);
    peer_hello(p);
    assert_true(peer_next(p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_SESSION_OPEN);
    assert_int_equal(m.session_open.timeout_ms, 9000);
    assert_int_equal(done->count, 0);
    peer_grant_session(p, frame.request_id, 42, false, false);
    assert_int_equal(done->count, 1);
    assert_int_equal(done->code, 0);
    assert_int_equal(vxc_core_session(p->core, NULL), 42);
}

/* The connection breaks; the session is resumed on the next one. */
static inline void resume_session(struct peer *p, uint64_t *last_event_index)
{
    struct vxc_frame frame;
    struct vxc_message m;

    vxc_core_on_disconnected(p->core, "cable");
    peer_hello(p);
    assert_true(peer_next(p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_SESSION_RESUME);
    assert_int_equal(m.session_resume.session, 42);
    assert_memory_equal(m.session_resume.secret.data, "0123456789abcdef", 16);
    if (last_event_index != NULL) {
        *last_event_index = m.session_resume.last_event_index;
    }
    peer_grant_session(p, frame.request_id, 42, true, false);
}

#endif
