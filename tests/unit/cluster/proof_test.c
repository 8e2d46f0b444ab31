/* What a proof covers, and golden proofs: other programs than ours can make the same. */
#include "cluster/proof.h"

#include "base/error.h"
#include "wire/message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SECRET "0123456789abcdef, and some more"
#define ID     "\0\1\2\3\4\5\6\7\10\11\12\13\14\15\16\17"

static const uint8_t BLANK[VXC_PROOF_SIZE];

static struct vxc_buffer payload_of(const struct vxc_message *m)
{
    struct vxc_buffer out = {0};

    assert_int_equal(vxc_message_encode(m, &out), 0);
    return out;
}

static struct vxc_buffer hello(void)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_HELLO};

    m.peer_hello.version_min = 1;
    m.peer_hello.version_max = 2;
    m.peer_hello.cluster_id = vxc_slice(ID, 16);
    m.peer_hello.node_id = 1;
    m.peer_hello.target_id = 2;
    m.peer_hello.incarnation = 77;
    m.peer_hello.life = 3;
    m.peer_hello.last_index = 1000;
    m.peer_hello.address = vxc_slice_of_string("10.0.0.1:7400");
    m.peer_hello.nonce = vxc_slice(ID, 16);
    return payload_of(&m);
}

static struct vxc_buffer challenge(void)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_CHALLENGE};

    m.peer_challenge.version = 2;
    m.peer_challenge.cluster_id = vxc_slice(ID, 16);
    m.peer_challenge.node_id = 2;
    m.peer_challenge.incarnation = 78;
    m.peer_challenge.life = 1;
    m.peer_challenge.nonce = vxc_slice(ID, 16);
    m.peer_challenge.proof = vxc_slice(BLANK, sizeof BLANK);
    return payload_of(&m);
}

static struct vxc_buffer proof_message(void)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_PROOF};

    m.peer_proof.proof = vxc_slice(BLANK, sizeof BLANK);
    return payload_of(&m);
}

/* What both sides say in their handshake. */
struct talk {
    struct vxc_buffer said[VXC_PROOF_MESSAGES];
    uint8_t binding; /* each byte of it */
};

static struct talk talk(void)
{
    return (struct talk){{hello(), challenge(), proof_message()}, 0};
}

static void end_talk(struct talk *t)
{
    for (int i = 0; i < VXC_PROOF_MESSAGES; i++) {
        vxc_buffer_free(&t->said[i]);
    }
}

/* The proof in the message `count`. */
static void prove(const struct talk *t, int count, const char *secret,
                  uint8_t proof[VXC_PROOF_SIZE])
{
    static const uint16_t kinds[] = {VXC_KIND_PEER_HELLO, VXC_KIND_PEER_CHALLENGE,
                                     VXC_KIND_PEER_PROOF};
    struct vxc_handshake_transcript transcript = {0};

    memset(transcript.binding, t->binding, sizeof transcript.binding);
    for (int i = 0; i < count; i++) {
        assert_int_equal(vxc_transcript_add(&transcript, kinds[i], vxc_buffer_slice(&t->said[i])),
                         0);
    }
    assert_int_equal(vxc_transcript_compute_proof(
                         &transcript, count == 2 ? VXC_PROVER_ACCEPTOR : VXC_PROVER_DIALER,
                         vxc_slice_of_string(secret), proof),
                     0);
    vxc_buffer_free(&transcript.bytes);
}

static void expect(const struct talk *t, int count, const char *hex)
{
    uint8_t proof[VXC_PROOF_SIZE];
    char text[2 * VXC_PROOF_SIZE + 1];

    prove(t, count, SECRET, proof);
    for (size_t i = 0; i < sizeof proof; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", proof[i]);
    }
    assert_string_equal(text, hex);
}

static void proofs_match_their_golden_values(void **state)
{
    struct talk t = talk();
    (void)state;
    t.said[2].size -= 13; /* the golden message has no field after the proof */
    expect(&t, 2, "969bc466caaee49029e7b2cbb3a0eadd21d071263d649b437fe11c03ae00119d");
    expect(&t, 3, "3ed4b00a4605f0cb557a4d91af97f5e6bcc8afbac62a803f9fdf4fa04135f1c7");
    t.binding = 0xb1;
    expect(&t, 2, "1c187e1ae4541ee64ae79076a9995468a0e1f990db28b4ce75511657660c1de1");
    expect(&t, 3, "646d5d08a6d54aa47dba949735cfc176abbbe31d4233240971edfbb5b7c1e4a0");
    end_talk(&t);
}

/* Is the proof in message `count` another one when this byte of this message is? */
static bool covers(struct talk *t, int count, int message, size_t at)
{
    uint8_t before[VXC_PROOF_SIZE];
    uint8_t after[VXC_PROOF_SIZE];

    prove(t, count, SECRET, before);
    t->said[message].data[at] ^= 1;
    prove(t, count, SECRET, after);
    t->said[message].data[at] ^= 1;
    return memcmp(before, after, sizeof after) != 0;
}

/* Their first bytes, the last ones before a proof, and fields that only a later release knows. */
static void a_proof_covers_whole_messages(void **state)
{
    struct talk t = talk();
    const size_t before_proof = t.said[1].size - VXC_PROOF_SIZE - 4 - 1;
    (void)state;
    for (int i = 0; i < VXC_PROOF_MESSAGES; i++) {
        assert_int_equal(vxc_buffer_append(&t.said[i], "new", 3), 0);
    }
    for (int count = 2; count <= VXC_PROOF_MESSAGES; count++) {
        assert_true(covers(&t, count, 0, 0));
        assert_true(covers(&t, count, 1, 0));
        assert_true(covers(&t, count, 1, before_proof));
        for (int i = 0; i < count; i++) {
            for (size_t behind = 1; behind <= 3; behind++) {
                assert_true(covers(&t, count, i, t.said[i].size - behind));
            }
        }
    }
    end_talk(&t);
}

/* The end of one message cannot become the beginning of the next. */
static void a_proof_covers_message_boundaries(void **state)
{
    uint8_t one[VXC_PROOF_SIZE];
    uint8_t other[VXC_PROOF_SIZE];
    struct talk t = talk();
    const uint8_t first = t.said[1].data[0];
    (void)state;
    prove(&t, 2, SECRET, one);
    assert_int_equal(vxc_buffer_put_u8(&t.said[0], first), 0);
    prove(&t, 2, SECRET, other);
    assert_memory_not_equal(one, other, sizeof one);
    end_talk(&t);
}

static void a_proof_depends_on_the_secret_and_the_channel_binding(void **state)
{
    uint8_t proofs[3][VXC_PROOF_SIZE];
    struct talk t = talk();
    (void)state;
    prove(&t, 2, SECRET, proofs[0]);
    prove(&t, 2, "another secret of enough bytes", proofs[1]);
    t.binding = 1;
    prove(&t, 2, SECRET, proofs[2]);
    for (int i = 0; i < 3; i++) {
        for (int k = 0; k < i; k++) {
            assert_memory_not_equal(proofs[i], proofs[k], VXC_PROOF_SIZE);
        }
    }
    end_talk(&t);
}

static void a_transcript_rejects_foreign_malformed_and_excess_messages(void **state)
{
    struct vxc_handshake_transcript t = {0};
    struct vxc_buffer said = hello();
    (void)state;
    assert_int_equal(vxc_transcript_add(&t, VXC_KIND_PEER_WELCOME, vxc_slice(NULL, 0)), VXC_EPROTO);
    assert_int_equal(vxc_transcript_add(&t, VXC_KIND_PEER_HELLO, vxc_slice("\1\1\377", 3)),
                     VXC_EPROTO);
    for (int i = 0; i < VXC_PROOF_MESSAGES; i++) {
        assert_int_equal(vxc_transcript_add(&t, VXC_KIND_PEER_HELLO, vxc_buffer_slice(&said)), 0);
    }
    assert_int_equal(vxc_transcript_add(&t, VXC_KIND_PEER_HELLO, vxc_buffer_slice(&said)),
                     VXC_EPROTO);
    vxc_buffer_free(&t.bytes);
    vxc_buffer_free(&said);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(proofs_match_their_golden_values),
        cmocka_unit_test(a_proof_covers_whole_messages),
        cmocka_unit_test(a_proof_covers_message_boundaries),
        cmocka_unit_test(a_proof_depends_on_the_secret_and_the_channel_binding),
        cmocka_unit_test(a_transcript_rejects_foreign_malformed_and_excess_messages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
