/* The operations of the load generator: builds their requests and checks their replies.
 *
 * Requests are copied from template frames; only key, value, request id and checksum change.
 * Replies arrive in request order, and the operation of a connection's n-th request is a function
 * of n, so checking a reply needs no stored state.
 *
 *   map-put, map-get   map `bench`, key `key:000000000042`
 *   counter-add        counter `bench/42`, plus 1
 *   lock               lock `bench-7` of connection 7: alternately acquired and released
 *
 * Values are slices of one pool of printable random bytes, so that they compress no better than
 * real data.
 */
#ifndef VXC_TOOLS_VXC_LOAD_OPS_H
#define VXC_TOOLS_VXC_LOAD_OPS_H

#include "base/bytes.h"
#include "wire/frame.h"

#include "tools/vxc/load/load.h"

/* digits of a counter's number, below VXC_LOAD_KEYS_MAX */
constexpr unsigned VXC_LOAD_DIGITS_MAX = 9;

struct vxc_load_ops {
    const struct vxc_load_options *options;     /* borrowed */
    uint64_t random;                            /* state of the generator; never 0 */
    uint8_t *pool;                              /* random bytes for values */
    struct vxc_buffer get, put, ping;           /* template frames; `put` ends before the value */
    struct vxc_buffer add[VXC_LOAD_DIGITS_MAX]; /* templates by number of digits */
};

/* `seed` must not be 0. May fail with VXC_ENOMEM; call deinit in any case. */
[[nodiscard]] int vxc_load_ops_init(struct vxc_load_ops *ops,
                                    const struct vxc_load_options *options, uint64_t seed);
void vxc_load_ops_deinit(struct vxc_load_ops *ops);

size_t vxc_load_request_size_max(const struct vxc_load_options *options);

/* Appends the `nth` request (from 0) of a connection. `out` must have enough capacity. */
void vxc_load_append_request(struct vxc_load_ops *ops, unsigned connection, uint64_t nth,
                             uint32_t request_id, struct vxc_buffer *out);

/* Appends a put of `key`, whatever the configured operation is. */
void vxc_load_append_fill_request(struct vxc_load_ops *ops, uint64_t key, uint32_t request_id,
                                  struct vxc_buffer *out);

/* Returns VXC_OK if the request succeeded and, for a get, the value has the right size. Otherwise
 * returns the server's code, VXC_ENOTFOUND, VXC_ENOTHELD, or VXC_EPROTO for an unexpected reply.
 * Reads only the first bytes of the payload. */
[[nodiscard]] int vxc_load_check_reply(const struct vxc_load_ops *ops, unsigned connection,
                                       uint64_t nth, const struct vxc_frame *reply);
/* Checks the reply to vxc_load_append_fill_request(). */
[[nodiscard]] int vxc_load_check_put_reply(const struct vxc_frame *reply);

#endif
