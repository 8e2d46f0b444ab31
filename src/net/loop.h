/* The event loop: one thread that waits for sockets, descriptors, signals and timers.
 *
 * Each iteration (a turn) runs the callbacks of everything that became ready, and then the turn
 * hook once. The hook does the batched work: submit, flush, apply, and one write per connection.
 * Everything here runs on the loop's thread, except vxc_loop_wake(). The loop polls the sockets
 * right before every turn, even after the process was paused, so a turn can rely on a socket's
 * silence.
 */
#ifndef VXC_NET_LOOP_H
#define VXC_NET_LOOP_H

#include "base/error.h"

#include <stdint.h>

struct vxc_loop;

[[nodiscard]] int vxc_loop_create(struct vxc_loop **loop, struct vxc_error *err);
void vxc_loop_free(struct vxc_loop *loop); /* close everything on it first; accepts NULL */

/* Returns the longest delay in ms until the next turn; 0 = immediately, UINT64_MAX = only on
 * events. */
typedef uint64_t (*vxc_loop_turn_cb)(void *data);
void vxc_loop_on_turn(struct vxc_loop *loop, vxc_loop_turn_cb cb, void *data);

/* Calls back whenever the descriptor is readable. The caller still owns the descriptor. */
[[nodiscard]] int vxc_loop_watch(struct vxc_loop *loop, int descriptor, void (*cb)(void *data),
                                 void *data);
/* Stops watching the descriptor, if it is watched. It may be closed immediately. */
void vxc_loop_unwatch(struct vxc_loop *loop, int descriptor);
/* Calls back on the signal instead of its default action. */
[[nodiscard]] int vxc_loop_signal(struct vxc_loop *loop, int signal_number, void (*cb)(void *data),
                                  void *data);
/* Calls back every interval_ms. */
[[nodiscard]] int vxc_loop_every(struct vxc_loop *loop, uint64_t interval_ms,
                                 void (*cb)(void *data), void *data);

/* Runs until vxc_loop_stop(), which may be called from any callback. */
void vxc_loop_run(struct vxc_loop *loop);
/* For an external event loop: call vxc_loop_dispatch(), which does not block, when the descriptor
 * is readable or the timeout (-1 = none) has passed. */
int vxc_loop_fd(const struct vxc_loop *loop);
int vxc_loop_timeout_ms(struct vxc_loop *loop);
void vxc_loop_dispatch(struct vxc_loop *loop);
void vxc_loop_stop(struct vxc_loop *loop);
/* Requests another turn, from any thread. */
void vxc_loop_wake(struct vxc_loop *loop);

/* Milliseconds of the loop's own clock, updated once per turn. */
uint64_t vxc_loop_now_ms(const struct vxc_loop *loop);

/* The underlying uv_loop_t, for src/net only. */
void *vxc_loop_handle(struct vxc_loop *loop);

#endif
