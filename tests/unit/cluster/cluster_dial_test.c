/* Outbound peer connections: the handshake, refusals, and a peer that stops reading. */
#include "cluster_fixture.h"

#include <poll.h>

/* ---- whom a node believes ---- */

/* A node dials the third one: its hello, on an accepted connection. */
static void be_dialed_by(uint64_t node, struct caller *c, struct vxc_message *hello)
{
    uint32_t id;

    memset(c, 0, sizeof *c);
    c->fd = -1;
    do { /* one that another member has begun is not looked at */
        caller_hang_up(c);
        accept_caller(c);
        assert_true(caller_next(c, hello, &id));
        assert_int_equal(hello->kind, VXC_KIND_PEER_HELLO);
    } while (hello->peer_hello.node_id != node);
    assert_int_equal(hello->peer_hello.target_id, THIRD);
    assert_int_equal(hello->peer_hello.life >> 32, 1);
    assert_int_not_equal(hello->peer_hello.incarnation, 0);
}

static void be_dialed(struct caller *c, struct vxc_message *hello)
{
    be_dialed_by(1, c, hello);
}

static struct vxc_message challenge_of(struct person *p, const char *secret,
                                       const struct vxc_message *hello, uint8_t proof[32])
{
    struct vxc_message m = caller_message(VXC_KIND_PEER_CHALLENGE);

    m.peer_challenge.version = PEER_VERSION;
    m.peer_challenge.node_id = THIRD;
    m.peer_challenge.incarnation = INCARNATION;
    m.peer_challenge.life = LIFE;
    m.peer_challenge.nonce = vxc_slice(p->nonce, sizeof p->nonce);
    hmac_2(secret, false, hello, &m, vxc_slice(NULL, 0), "", proof);
    m.peer_challenge.proof = vxc_slice(proof, 32);
    return m;
}

static void only_a_refusal_by_an_authenticated_member_stops_a_node(void **state)
{
    struct person p = third_person(0);
    struct vxc_message refusal = for_ever_refused();
    struct vxc_message m, challenge;
    struct vxc_error err = {0};
    struct caller c;
    uint8_t proof[32];
    uint32_t id;
    (void)state;
    make_world(SECRET, 1);

    be_dialed(&c, &m); /* before anything was proved */
    send_message(&c, &refusal);
    assert_false(caller_next(&c, &m, &id));
    caller_hang_up(&c);

    be_dialed(&c, &m); /* with a secret of its own */
    challenge = challenge_of(&p, "another secret of enough bytes", &m, proof);
    send_message(&c, &challenge);
    send_message(&c, &refusal);
    assert_false(caller_next(&c, &m, &id)); /* and gets no proof to learn from */
    caller_hang_up(&c);
    assert_int_equal(vxc_node_ended(world.members[0].node, &err), 0);

    be_dialed(&c, &m);
    challenge = challenge_of(&p, SECRET, &m, proof);
    send_message(&c, &challenge);
    assert_true(caller_next(&c, &m, &id));
    assert_int_equal(m.kind, VXC_KIND_PEER_PROOF);
    send_message(&c, &refusal);
    until(has_ended);
    assert_int_equal(vxc_node_ended(world.members[0].node, &err), VXC_EFOREIGN);
    assert_non_null(strstr(err.text, "you lost your disk"));
    caller_hang_up(&c);
    end_world();
}

static void a_transient_refusal_is_retried(void **state)
{
    struct person p = third_person(0);
    struct vxc_message refusal = for_ever_refused();
    struct vxc_message m, challenge;
    struct caller c;
    uint8_t proof[32];
    uint32_t id;
    (void)state;
    make_world(SECRET, 1);
    refusal.error_reply.code = VXC_ENOTFOUND;
    for (int i = 0; i < 3; i++) {
        be_dialed(&c, &m);
        challenge = challenge_of(&p, SECRET, &m, proof);
        send_message(&c, &challenge);
        assert_true(caller_next(&c, &m, &id));
        send_message(&c, &refusal);
        assert_false(caller_next(&c, &m, &id));
        caller_hang_up(&c);
    }
    assert_int_equal(vxc_node_ended(world.members[0].node, NULL), 0);
    end_world();
}

static void a_dialing_node_sends_a_valid_proof(void **state)
{
    const struct vxc_configuration three = {
        3, {{1, VXC_MEMBER_VOTER}, {2, VXC_MEMBER_VOTER}, {3, VXC_MEMBER_VOTER}}};
    struct vxc_buffer founders = {0};
    struct person p = third_person(0);
    struct vxc_message hello, m;
    struct vxc_message challenge = caller_message(VXC_KIND_PEER_CHALLENGE);
    struct caller c;
    uint8_t proof[32];
    uint8_t expected[32];
    uint32_t id;
    (void)state;
    make_world(SECRET, 1);
    be_dialed(&c, &hello);
    challenge.peer_challenge.version = PEER_VERSION;
    challenge.peer_challenge.node_id = THIRD;
    challenge.peer_challenge.incarnation = INCARNATION;
    challenge.peer_challenge.life = LIFE;
    challenge.peer_challenge.nonce = vxc_slice(p.nonce, sizeof p.nonce);
    hmac_2(SECRET, false, &hello, &challenge, vxc_slice(NULL, 0), "", proof);
    assert_int_equal(vxc_configuration_encode(&three, &founders), 0);
    hmac_2(SECRET, true, &hello, &challenge, vxc_buffer_slice(&founders), "", expected);
    challenge.peer_challenge.proof = vxc_slice(proof, sizeof proof);
    send_message(&c, &challenge);
    assert_true(caller_next(&c, &m, &id));
    assert_int_equal(m.kind, VXC_KIND_PEER_PROOF);
    assert_true(vxc_slice_equal(m.peer_proof.founders, vxc_buffer_slice(&founders)));
    vxc_buffer_free(&founders);
    assert_true(vxc_slice_equal(m.peer_proof.proof, vxc_slice(expected, 32)));
    caller_hang_up(&c);
    end_world();
}

/* ---- who stands still ---- */

static bool somebody_was_left(void)
{
    return atomic_load(&silences) > 0;
}

/* Welcomes the node that dials, which sends from now on. */
static void welcome(uint64_t node, struct caller *c)
{
    struct vxc_message greeting = caller_message(VXC_KIND_PEER_WELCOME);
    struct person p = third_person(0);
    struct vxc_message m, challenge;
    uint8_t proof[32];
    uint32_t id;

    for (const time_t start_s = test_now_s();; test_check_hang(start_s)) {
        be_dialed_by(node, c, &m);
        challenge = challenge_of(&p, SECRET, &m, proof);
        send_message(c, &challenge);
        if (caller_next(c, &m, &id)) {
            break;
        }
        caller_hang_up(c); /* this handshake timed out in the listen queue */
    }
    assert_int_equal(m.kind, VXC_KIND_PEER_PROOF);
    send_message(c, &greeting);
}

/* Its machine takes what fits its buffers, and no more: nobody reads there. */
static void a_member_that_stops_reading_is_disconnected_and_redialed(void **state)
{
    enum { PUTS = 24, VALUE = 512 * 1024 };
    static uint8_t value[VALUE];
    struct vxc_message put = caller_message(VXC_KIND_MAP_PUT);
    struct vxc_message m;
    struct caller client, deaf, again;
    uint64_t node;
    uint32_t id;
    int tries = 0;

    (void)state;
    election_timeout_ms = 20000; /* so that it is not TCP whose patience ends first */
    atomic_store(&silences, 0);
    make_world(SECRET, NODES);
    node = (uint64_t)primary() + 1;
    welcome(node, &deaf);
    assert_true(caller_dial(&client, world.ports[node - 1], PATIENCE_S));
    put.map_put.map = vxc_slice_of_string("m");
    put.map_put.key = vxc_slice_of_string("k");
    put.map_put.value = vxc_slice(value, sizeof value);
    do { /* a primary is not ready at once */
        assert_true(tries++ < TEST_HANG_MS / 5);
        (void)poll(NULL, 0, 5);
        assert_true(caller_answer(&client, caller_post(&client, &put, false), &m));
    } while (m.kind != VXC_KIND_VALUE_REPLY);
    for (int i = 0; i < PUTS; i++) { /* the other two go on without it */
        assert_true(caller_answer(&client, caller_post(&client, &put, false), &m));
        assert_int_equal(m.kind, VXC_KIND_VALUE_REPLY);
    }
    until(somebody_was_left);
    welcome(node, &again);
    assert_true(caller_next(&again, &m, &id)); /* and is told what there is */
    caller_hang_up(&again);
    caller_hang_up(&deaf);
    caller_hang_up(&client);
    end_world();
    election_timeout_ms = 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_refusal_by_an_authenticated_member_stops_a_node),
        cmocka_unit_test(a_transient_refusal_is_retried),
        cmocka_unit_test(a_dialing_node_sends_a_valid_proof),
        cmocka_unit_test(a_member_that_stops_reading_is_disconnected_and_redialed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
