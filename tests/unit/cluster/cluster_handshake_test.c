/* Two handshakes that meet without sockets: what one says is what the other hears, on connections
 * with bytes of their own (binding), and with secrets that are being changed. */
#include "cluster/cluster_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OLD "the old secret of a cluster"
#define NEW "and the one that takes its place"

struct side {
    struct vxc_cluster *cluster;
    struct link link;
    struct peer peer; /* whom the dialer means */
    bool opened;
    int ended; /* by this code */
};

static struct side dialer;
static struct side acceptor;
static char close_reason[VXC_ERROR_TEXT_MAX];

/* What was sent, and waits for the other side. */
static struct said {
    const struct link *by;
    uint16_t kind;
    struct vxc_buffer payload;
} said;

/* ---- in the place of connections ---- */

int __wrap_vxc_link_send(struct link *link, const struct vxc_message *m, uint8_t flags);
void __wrap_vxc_peer_send_error(struct vxc_conn *conn, uint32_t request_id, int code,
                                const char *text);
void __wrap_vxc_link_close(struct link *link, int code, const char *reason, bool flush);
void __wrap_vxc_link_on_handshake_complete(struct link *link);
const char *__wrap_vxc_conn_address(const struct vxc_conn *conn);
int __wrap_vxc_cluster_check_membership(struct vxc_cluster *c, const struct peer_identity *who,
                                        bool incoming, struct vxc_error *err);

static struct side *side_of(const struct link *link)
{
    return link == &dialer.link ? &dialer : &acceptor;
}

int __wrap_vxc_link_send(struct link *link, const struct vxc_message *m, uint8_t flags)
{
    (void)flags;
    said.by = link;
    said.kind = m->kind;
    vxc_buffer_clear(&said.payload);
    return vxc_message_encode(m, &said.payload);
}

/* Only an acceptor refuses. */
void __wrap_vxc_peer_send_error(struct vxc_conn *conn, uint32_t request_id, int code,
                                const char *text)
{
    struct vxc_message m = {.kind = VXC_KIND_ERROR_REPLY};

    (void)conn;
    (void)request_id;
    m.error_reply.code = code;
    m.error_reply.message = vxc_slice_of_string(text);
    assert_int_equal(__wrap_vxc_link_send(&acceptor.link, &m, 0), 0);
}

void __wrap_vxc_link_close(struct link *link, int code, const char *reason, bool flush)
{
    (void)snprintf(close_reason, sizeof close_reason, "%s", reason);
    (void)flush;
    side_of(link)->ended = code;
}

void __wrap_vxc_link_on_handshake_complete(struct link *link)
{
    side_of(link)->opened = true;
}

const char *__wrap_vxc_conn_address(const struct vxc_conn *conn)
{
    (void)conn;
    return "127.0.0.1:1";
}

int __wrap_vxc_cluster_check_membership(struct vxc_cluster *c, const struct peer_identity *who,
                                        bool incoming, struct vxc_error *err)
{
    (void)c;
    (void)who;
    (void)incoming;
    (void)err;
    return 0;
}

/* ---- both sides ---- */

static uint64_t monotonic_ns(void *data)
{
    (void)data;
    return 1000000;
}

static void count_up(void *data, void *out, uint64_t size)
{
    static uint8_t next;

    (void)data;
    memset(out, ++next, size);
}

static void drop_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static const struct vxc_clock CLOCK = {.monotonic_ns = monotonic_ns, .random = count_up};
static const struct vxc_logger LOGGER = {.level = VXC_LOG_INFO, .sink = drop_line};

static void know(struct side *s, enum vxc_secret_slot which, const char *secret)
{
    struct vxc_buffer *bytes = &s->cluster->secrets.slots[which].bytes;

    vxc_buffer_clear(bytes);
    assert_int_equal(vxc_buffer_append(bytes, secret, strlen(secret)), 0);
}

static const uint8_t *no_cluster_id(void *data)
{
    (void)data;
    return NULL;
}

static const uint8_t *some_cluster_id(void *data)
{
    static const uint8_t id[VXC_CLUSTER_ID_SIZE] = {1};

    (void)data;
    return id;
}

static void begin_side(struct side *s, uint64_t id, uint8_t binding)
{
    *s = (struct side){.cluster = calloc(1, sizeof *s->cluster)};
    assert_non_null(s->cluster);
    s->cluster->node_id = id;
    s->cluster->incarnation = id;
    s->cluster->run_id = 1;
    s->cluster->cluster_id = no_cluster_id;
    s->cluster->clock = &CLOCK;
    s->cluster->logger = &LOGGER;
    s->link.cluster = s->cluster;
    s->link.outgoing = id == 1;
    s->link.state = id == 1 ? LINK_DIALING : LINK_PROOF;
    memset(s->link.transcript.binding, binding, VXC_BINDING_SIZE);
    know(s, VXC_SECRET_OWN, OLD);
}

static void begin(uint8_t dialers_binding, uint8_t acceptors_binding)
{
    begin_side(&dialer, 1, dialers_binding);
    begin_side(&acceptor, 2, acceptors_binding);
    dialer.peer.id = 2;
    dialer.link.peer = &dialer.peer;
}

static void end(void)
{
    vxc_secrets_free(&dialer.cluster->secrets);
    vxc_secrets_free(&acceptor.cluster->secrets);
    vxc_buffer_free(&dialer.link.transcript.bytes);
    vxc_buffer_free(&acceptor.link.transcript.bytes);
    vxc_buffer_free(&said.payload);
    free(dialer.cluster);
    free(acceptor.cluster);
}

/* The other side hears what was said last. */
static void pass_on(void)
{
    struct side *to = said.by == &dialer.link ? &acceptor : &dialer;
    struct vxc_buffer payload = said.payload;
    const struct vxc_frame frame = {.kind = said.kind, .payload = vxc_buffer_slice(&payload)};

    said = (struct said){0};
    if (frame.kind == VXC_KIND_PEER_HELLO) {
        vxc_link_on_hello(&to->link, &frame);
    } else if (to->ended == 0) {
        vxc_link_on_handshake(&to->link, &frame);
    }
    vxc_buffer_free(&payload);
}

static bool meet(void)
{
    vxc_link_send_hello(&dialer.link);
    while (said.by != NULL) {
        pass_on();
    }
    assert_int_equal(dialer.opened, acceptor.opened);
    return dialer.opened;
}

/* ---- the tests ---- */

static void the_handshake_succeeds_with_matching_channel_bindings(void **state)
{
    (void)state;
    for (unsigned binding = 0; binding < 3; binding++) {
        begin((uint8_t)binding, (uint8_t)binding);
        assert_true(meet());
        assert_int_equal(dialer.link.other.version, VXC_PEER_VERSION_MAX);
        assert_int_equal(acceptor.link.other.version, VXC_PEER_VERSION_MAX);
        end();
    }
}

/* Somebody has a connection with each of them and passes on all that they say. */
static void proofs_relayed_from_another_connection_are_rejected(void **state)
{
    static const uint8_t cases[][2] = {{1, 2}, {0, 1}, {1, 0}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(cases[i][0], cases[i][1]);
        assert_false(meet());
        assert_int_equal(dialer.ended, VXC_ESECRET);
        end();
    }
}

/* Somebody in between changes a byte of what was said last. */
static void change(size_t at, uint8_t byte)
{
    said.payload.data[at] = byte;
}

/* The hello begins with the lowest and the highest version, and the challenge with the chosen
 * one. */
static void a_peer_before_protocol_8_is_refused_with_the_remedy_on_both_sides(void **state)
{
    (void)state;
    for (uint8_t version = 1; version < 8; version++) {
        begin(0, 0);
        vxc_link_send_hello(&dialer.link);
        change(0, 1);
        change(1, version);
        pass_on();
        assert_int_equal(acceptor.ended, VXC_EVERSION);
        assert_non_null(strstr(close_reason, "stop all members"));
        close_reason[0] = '\0';
        __wrap_vxc_peer_send_error(NULL, 0, VXC_EVERSION, "the text of an earlier release");
        pass_on();
        assert_int_equal(dialer.ended, VXC_EVERSION);
        assert_non_null(strstr(close_reason, "stop all members"));
        end();

        begin(0, 0);
        vxc_link_send_hello(&dialer.link);
        pass_on();
        change(0, version);
        pass_on();
        assert_int_equal(dialer.ended, VXC_EVERSION);
        end();
    }
}

static void a_change_of_the_offered_versions_fails_the_proof(void **state)
{
    (void)state;
    begin(0, 0);
    vxc_link_send_hello(&dialer.link);
    change(1, VXC_PEER_VERSION_MAX + 1);
    pass_on();
    pass_on();
    assert_int_equal(dialer.ended, VXC_ESECRET);
    end();
}

/* The steps of a change: nodes that are one step apart open connections in both directions. */
static void nodes_one_step_apart_in_a_secret_rotation_can_connect(void **state)
{
    static const char *const steps[][VXC_SECRET_COUNT] = {
        {OLD, ""}, {OLD, NEW}, {NEW, OLD}, {NEW, ""}};
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        for (size_t k = 0; k < 4; k++) {
            begin(0, 0);
            for (enum vxc_secret_slot which = 0; which < VXC_SECRET_COUNT; which++) {
                know(&dialer, which, steps[i][which]);
                know(&acceptor, which, steps[k][which]);
            }
            if (i <= k + 1 && k <= i + 1) {
                assert_true(meet());
            } else if (i + k == 3) { /* the first and the last have no secret in common */
                assert_false(meet());
            }
            end();
        }
    }
}

static void a_byte_order_mark_and_white_space_are_not_part_of_the_secret(void **state)
{
    (void)state;
    begin(0, 0);
    know(&dialer, VXC_SECRET_OWN, "\xef\xbb\xbf" OLD);
    know(&acceptor, VXC_SECRET_OWN, " " OLD " \t");
    assert_true(meet());
    end();
}

static void an_unauthenticated_refusal_raises_no_cluster_conflict(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_ERROR_REPLY, .error_reply.code = VXC_EFOREIGN};
    const char *reason;

    (void)state;
    begin(0, 0);
    dialer.cluster->cluster_id = some_cluster_id;
    vxc_link_send_hello(&dialer.link);
    assert_int_equal(__wrap_vxc_link_send(&acceptor.link, &m, 0), 0);
    pass_on();
    assert_int_equal(dialer.ended, VXC_EFOREIGN);
    assert_int_equal(vxc_cluster_conflicting_peer_count(dialer.cluster, &reason), 0);
    assert_null(vxc_cluster_own_refusal_error(dialer.cluster));
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_handshake_succeeds_with_matching_channel_bindings),
        cmocka_unit_test(proofs_relayed_from_another_connection_are_rejected),
        cmocka_unit_test(a_peer_before_protocol_8_is_refused_with_the_remedy_on_both_sides),
        cmocka_unit_test(a_change_of_the_offered_versions_fails_the_proof),
        cmocka_unit_test(nodes_one_step_apart_in_a_secret_rotation_can_connect),
        cmocka_unit_test(a_byte_order_mark_and_white_space_are_not_part_of_the_secret),
        cmocka_unit_test(an_unauthenticated_refusal_raises_no_cluster_conflict),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
