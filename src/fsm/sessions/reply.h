/* The reply window of a session: results of its commands until the client has acknowledged them, so
 * that a command sent again after a broken connection or a change of primary takes effect once.
 *
 * Sequences rise, with gaps; the client names a floor below which it will never ask again. In
 * memory the window is a ring of fixed slots in order of sequence, small results inside the slot:
 * in steady state a command costs no allocation and no search. In the state it is one row, written
 * when a flush finds it changed. What the row says depends on the commands alone, never on when
 * flushes happened.
 *
 * Bounds: VXC_SESSION_REPLIES_MAX results and VXC_SESSION_REPLY_BYTES_MAX bytes. The size of a
 * result is known only after its command, so the last one admitted may go over; then the window is
 * full. A full window still takes the result that directly follows the floor.
 *
 * An ordered command is never executed after one with a higher sequence. So that its retry can
 * still succeed, a full window that has refused it also refuses all later ordered commands, until
 * the client restarts with the sequence that follows the floor.
 */
#ifndef VXC_FSM_SESSIONS_REPLY_H
#define VXC_FSM_SESSIONS_REPLY_H

#include "base/bytes.h"
#include "fsm/command.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    VXC_REPLY_SMALL_SIZE = 72, /* bytes of value and cursor kept inside a slot */
    VXC_REPLY_WEIGHT = 48,     /* bytes each result counts beside its value and cursor */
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
    uint16_t op; /* of the command that this answers */
    uint8_t flags;
    union {
        uint8_t small[VXC_REPLY_SMALL_SIZE]; /* value, then cursor */
        uint8_t *block;
    } data;
};

/* Zero-initialise; free with vxc_reply_window_deinit(). */
struct vxc_reply_window {
    uint64_t floor;       /* all sequences ≤ floor are forgotten */
    uint64_t heard_index; /* log index of the last command remembered */
    uint64_t bytes;       /* what the kept results weigh against the bound */
    struct vxc_reply_slot *slots;
    uint32_t capacity; /* a power of two, 0 before the first result */
    uint32_t head;     /* position of the lowest sequence */
    uint32_t count;
    bool awaits_restart; /* an ordered command was refused */
};

void vxc_reply_window_deinit(struct vxc_reply_window *window);

/* Before a command is carried out; also forgets what `floor` allows. 0 = new, carry it out;
 * 1 = *result is the cached one, its slices borrowed until the window changes;
 * VXC_ESEQUENCE = at or below the floor, or kept for another operation than `op`; VXC_EBUSY = the
 * window is full. */
int vxc_reply_window_admit(struct vxc_reply_window *window, uint64_t sequence, uint64_t floor,
                           uint16_t op, struct vxc_result *result);

/* Continues with an ordered command for which that has returned `admitted`, and returns the final
 * decision. VXC_EBUSY: it, or an earlier one, must be retried. VXC_ECONFLICT: a later one has been
 * executed. */
int vxc_reply_window_order(struct vxc_reply_window *window, uint64_t sequence, int admitted);

bool vxc_reply_window_has(struct vxc_reply_window *window, uint64_t sequence);

/* After an admitted command was carried out at `index`. Copies the result. */
void vxc_reply_window_remember(struct vxc_reply_window *window, uint64_t sequence, uint64_t index,
                               uint16_t op, const struct vxc_result *result);

/* Replaces a result; false when that sequence is not kept (any more). */
bool vxc_reply_window_amend(struct vxc_reply_window *window, uint64_t sequence,
                            const struct vxc_result *result);

/* Nothing to say: such a window has no row. */
bool vxc_reply_window_is_blank(const struct vxc_reply_window *window);

/* Row body: floor u64 | heard index u64 | count u32 | count × (sequence u64 | op u16 | result, u32
 * length + vxc_result_encode()), then u8 1 if it awaits a restart. Encoding also frees the slots of
 * an earlier burst. */
void vxc_reply_window_encode(struct vxc_reply_window *window, struct vxc_buffer *out);
int vxc_reply_window_decode(struct vxc_slice body, struct vxc_reply_window *window);

#endif
