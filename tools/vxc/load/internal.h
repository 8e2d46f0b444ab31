/* Private declarations of the load generator, shared by load.c, conn.c and tls.c. */
#ifndef VXC_TOOLS_VXC_LOAD_INTERNAL_H
#define VXC_TOOLS_VXC_LOAD_INTERNAL_H

#include "base/bytes.h"
#include "base/limits.h"
#include "base/system/clock.h"
#include "client/auth/token_file.h"
#include "client/connection/endpoint.h"
#include "tls/stream.h"

#include "tools/vxc/load/load.h"
#include "tools/vxc/load/ops.h"

constexpr unsigned VXC_LOAD_READ_SIZE = 256u * VXC_KIB; /* bytes per read; fits the L2 cache */
constexpr unsigned VXC_LOAD_PARTIAL_MAX = 4u * VXC_KIB; /* larger partial frames are streamed */
constexpr unsigned VXC_LOAD_HEAD_SIZE = 64; /* bytes kept of a streamed frame, for checking */

enum connection_stage {
    STAGE_CONNECTING,
    STAGE_TLS_HANDSHAKE,
    STAGE_HELLO,
    STAGE_SESSION,
    STAGE_RUNNING,
    STAGE_DONE
};
enum load_phase { PHASE_CONNECT, PHASE_FILL, PHASE_MEASURE };

/* Requests that were sent together and share a timestamp. */
struct request_batch {
    uint64_t sent_ns;
    uint64_t left; /* requests without a response yet */
};

/* A large frame that is checksummed as it arrives, without being buffered. */
struct streamed_frame {
    uint8_t head[VXC_LOAD_HEAD_SIZE];
    uint32_t left; /* bytes still to come; 0 = no frame */
    uint32_t crc;  /* of the bytes so far */
};

struct load_conn {
    int fd;
    enum connection_stage stage;
    unsigned index;
    uint32_t request_id;             /* of the last request */
    uint64_t sent, answered;         /* requests after the handshake */
    struct request_batch *batches;   /* requests in flight; a ring of `window_max` batches */
    uint64_t first, end;             /* ring positions, taken modulo `window_max` */
    struct vxc_buffer partial_frame; /* the start of an incomplete frame */
    struct streamed_frame streamed_frame;
    struct vxc_buffer out;
    struct vxc_tls_stream *tls; /* NULL = plaintext */
    struct vxc_buffer sealed;   /* with TLS: the encrypted output */
    size_t out_sent;            /* bytes sent of `sealed`, or without TLS of `out` */
    bool wants_write;
};

struct load {
    const struct vxc_load_options *options;
    struct vxc_load_report *report;
    const struct vxc_clock *clock;
    struct vxc_endpoint endpoint;
    struct vxc_token_file token; /* size 0 = none */
    struct vxc_load_ops ops;
    int epoll;
    struct load_conn *conns;
    unsigned begun;   /* connections started */
    unsigned running; /* connections past the handshake */
    unsigned done;
    enum load_phase phase;
    /* requests in flight per connection: in this phase, and at most in any phase */
    unsigned window, window_max;
    uint64_t issued, answered; /* requests in this phase */
    uint64_t began_ns, end_ns; /* of the measurement; UINT64_MAX = no time limit */
    uint64_t now_ns;           /* when serving the current connection began */
    uint64_t last_receive_ns;
    uint64_t last_success_ns; /* time of the last turn with a successful operation */
    uint64_t second_end_ns;   /* end of the second being counted */
    uint64_t second_successes;
    size_t per_second_capacity;
    uint8_t *input;              /* VXC_LOAD_PARTIAL_MAX + VXC_LOAD_READ_SIZE bytes */
    struct vxc_tls_context *tls; /* NULL = plaintext */
    uint8_t *sealed;             /* VXC_LOAD_READ_SIZE bytes of encrypted input */
    struct vxc_error *err;
};

/* Starts the next connection. Errors: VXC_EADDRESS, VXC_ECLOSED. */
[[nodiscard]] int vxc_load_conn_begin(struct load *l);
/* Serves one connection: reads responses according to the epoll `events` (may be 0), then sends
 * more requests. Errors, such as VXC_ECLOSED or VXC_EPROTO, are described in l->err. */
[[nodiscard]] int vxc_load_conn_serve(struct load *l, struct load_conn *c, uint32_t events);
[[nodiscard]] int vxc_load_out_of_memory(struct load *l);

/* ---- tls.c ---- */

[[nodiscard]] int vxc_load_tls_open(struct load *l); /* VXC_EINVAL, VXC_ENOMEM */
void vxc_load_tls_close(struct load *l);
[[nodiscard]] int vxc_load_tls_begin(struct load *l, struct load_conn *c); /* VXC_ENOMEM */
/* Returns 0 when the handshake is complete, or VXC_EBUSY if it needs more input. */
[[nodiscard]] int vxc_load_tls_handshake(struct load *l, struct load_conn *c);
/* Encrypts the pending output, unless 1 MiB is still unsent. Does nothing without TLS. */
[[nodiscard]] int vxc_load_tls_encrypt_output(struct load *l, struct load_conn *c);

#endif
