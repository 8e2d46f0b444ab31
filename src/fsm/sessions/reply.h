/* The reply window of a session caches command results until the client acknowledges them, so that
 * a command retried after a lost connection or a change of primary takes effect once.
 *
 * Sequences increase, with gaps; the client sends a floor, up to which it will never retry. In
 * memory the window is a ring of fixed-size slots in sequence order, with small results inline, so
 * a command normally costs no allocation or search. In the state it is one row, written by a flush
 * if it changed. The row's content depends only on the commands, never on when flushes happened.
 *
 * Limits: VXC_SESSION_REPLIES_MAX results and VXC_SESSION_REPLY_BYTES_MAX bytes. A result's size is
 * known only after its command, so the last one admitted may exceed the limit. A full window still
 * accepts the sequence that directly follows the floor.
 *
 * An ordered command is never executed after one with a higher sequence. So that its retry can
 * still succeed, a full window that has refused it also refuses all later ordered commands, until
 * the client restarts with the sequence that follows the floor.
 */
#ifndef VXC_FSM_SESSIONS_REPLY_H
#define VXC_FSM_SESSIONS_REPLY_H

#include "base/bytes.h"
#include "fsm/command.h"

#include <stdint.h>

enum {
    VXC_REPLY_INLINE_SIZE = 72, /* bytes of value and cursor kept inside a slot */
    VXC_REPLY_OVERHEAD_BYTES =
        48, /* bytes charged per result, in addition to its value and cursor */
};

struct vxc_reply_slot {
    uint64_t sequence;
    uint64_t index;
    uint64_t token;
    int64_t number;
    const char *text;
    int32_t code;
    uint32_t value_size;
    uint32_t next_size;
    uint16_t op; /* the command's operation */
    uint8_t flags;
    union {
        uint8_t small[VXC_REPLY_INLINE_SIZE]; /* inline storage: value, then cursor */
        uint8_t *block;
    } data;
};

/* Zero-initialize; free with vxc_reply_window_deinit(). */
struct vxc_reply_window {
    uint64_t floor;              /* all sequences <= floor are forgotten */
    uint64_t last_command_index; /* log index of the last remembered command */
    uint64_t bytes;              /* size of the results, for the byte limit */
    struct vxc_reply_slot *slots;
    uint32_t capacity; /* a power of two, 0 before the first result */
    uint32_t head;     /* position of the lowest sequence */
    uint32_t count;
    /* an ordered command was refused; so are later ones, until the client resends from floor + 1 */
    bool awaits_restart;
};

void vxc_reply_window_deinit(struct vxc_reply_window *window);

/* Call before executing a command; also drops results up to `floor`. Returns 0: execute it; 1:
 * *result is cached, and borrowed until the window changes; VXC_ESEQUENCE: at or below the floor,
 * or cached for another `op`; VXC_EBUSY: the window is full. */
[[nodiscard]] int vxc_reply_window_admit(struct vxc_reply_window *window, uint64_t sequence,
                                         uint64_t floor, uint16_t op, struct vxc_result *result);

/* Final decision on an ordered command, given the result of vxc_reply_window_admit(). VXC_EBUSY:
 * this or an earlier command must be retried. VXC_ECONFLICT: a later one was executed. */
[[nodiscard]] int vxc_reply_window_enforce_order(struct vxc_reply_window *window, uint64_t sequence,
                                                 int admitted);

bool vxc_reply_window_has(struct vxc_reply_window *window, uint64_t sequence);

/* Caches a copy of the result of an admitted command, executed at `index`. */
void vxc_reply_window_remember(struct vxc_reply_window *window, uint64_t sequence, uint64_t index,
                               uint16_t op, const struct vxc_result *result);

/* Replaces a cached result; false if there is none for `sequence`. */
bool vxc_reply_window_replace_result(struct vxc_reply_window *window, uint64_t sequence,
                                     const struct vxc_result *result);

/* Whether the window is unused, and so has no row. */
bool vxc_reply_window_is_unused(const struct vxc_reply_window *window);

/* Row body: floor u64 | last command index u64 | count u32 | count x (sequence u64 | op u16 |
 * result, u32 length + vxc_result_encode()), then u8 1 if awaits_restart is set. Encoding also
 * frees the slots of an earlier burst. */
void vxc_reply_window_encode(struct vxc_reply_window *window, struct vxc_buffer *out);
[[nodiscard]] int vxc_reply_window_decode(struct vxc_slice body, struct vxc_reply_window *window);

#endif
