/* What both sides of a handshake say, as frames may bring it: count (u8), then count times kind
 * (u16), size (u16) and payload. Whatever is taken can be proved, and a proof covers where each
 * message ends. */
#include "base/check.h"
#include "base/error.h"
#include "cluster/proof.h"
#include "wire/message.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct said {
    uint16_t kind;
    struct vxc_slice payload;
};

/* Adds all; false when one of them is no message of a handshake. */
static bool take(const struct said *said, int count, struct vxc_handshake_transcript *t)
{
    *t = (struct vxc_handshake_transcript){0};
    for (int i = 0; i < count; i++) {
        if (vxc_transcript_add(t, said[i].kind, said[i].payload) != 0) {
            return false;
        }
    }
    return true;
}

static void prove(const struct vxc_handshake_transcript *t, uint8_t proof[VXC_PROOF_SIZE])
{
    vxc_check(vxc_transcript_compute_proof(t, VXC_PROVER_DIALER, vxc_slice_of_string("a secret"),
                                           proof) == 0);
}

/* One byte less at the end of a message, and one more at the beginning of the next. */
static void check_ends(const struct vxc_handshake_transcript *t,
                       const uint8_t proof[VXC_PROOF_SIZE])
{
    struct vxc_handshake_transcript moved = *t;
    uint8_t other[VXC_PROOF_SIZE];

    for (int i = 0; i + 1 < VXC_PROOF_MESSAGES; i++) {
        if (moved.sizes[i] > 0) {
            moved.sizes[i]--;
            moved.sizes[i + 1]++;
            prove(&moved, other);
            vxc_check(memcmp(proof, other, sizeof other) != 0);
            moved = *t;
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct vxc_reader r = vxc_reader(vxc_slice(data, size));
    const int count = vxc_reader_u8(&r) % (VXC_PROOF_MESSAGES + 2);
    struct said said[VXC_PROOF_MESSAGES + 1];
    struct vxc_handshake_transcript t = {0};
    uint8_t proof[VXC_PROOF_SIZE];
    size_t sum = 0;

    for (int i = 0; i < count; i++) {
        said[i].kind = vxc_reader_u16(&r);
        said[i].payload = vxc_reader_raw(&r, vxc_reader_u16(&r));
        sum += said[i].payload.size;
    }
    if (vxc_reader_ok(&r) && take(said, count, &t)) {
        vxc_check(count <= VXC_PROOF_MESSAGES);
        vxc_check(t.bytes.size == sum);
        prove(&t, proof);
        check_ends(&t, proof);
    }
    vxc_buffer_free(&t.bytes);
    return 0;
}
