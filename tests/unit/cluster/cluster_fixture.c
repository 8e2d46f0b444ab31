#include "cluster_fixture.h"

#include "lib/port.h"
#include "lib/test_clock.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

struct world world;

atomic_int silences;

void drop_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    if (strstr(line, "the peer has stopped reading from the connection") != NULL) {
        atomic_fetch_add(&silences, 1);
    }
    if (getenv("VXC_TEST_LOG") != NULL) {
        (void)fprintf(stderr, "%s\n", line);
    }
}

/* A socket that listens on a free port of loopback. */
static int listen_somewhere(uint16_t *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    const int one = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one), 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(fd, 64), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    *port = ntohs(address.sin_port);
    return fd;
}

uint64_t connections_max, election_timeout_ms;

int start(struct member *m, struct vxc_error *err)
{
    int rv = vxc_node_create(&m->options, &m->node, err);

    assert_int_equal(rv, 0);
    m->node->clock = test_clock();
    rv = vxc_node_start(m->node, err);
    if (rv == 0) {
        assert_int_equal(vxc_node_spawn(m->node, err), 0);
    } else {
        vxc_node_free(m->node);
        m->node = NULL;
    }
    return rv;
}

static void choose_ports(void)
{
    for (int i = 0; i < NODES; i++) {
        world.reservations[i] = port_reserve(&world.ports[i]);
    }
    (void)snprintf(world.initial, sizeof world.initial,
                   "1=127.0.0.1:%u,2=127.0.0.1:%u,3=127.0.0.1:%u", world.ports[0], world.ports[1],
                   world.ports[2]);
}

static void start_members(int count)
{
    choose_ports();
    for (int i = 0; i < count; i++) {
        struct member *m = &world.members[i];
        struct vxc_error err = {0};

        (void)snprintf(m->data, sizeof m->data, "%s/%d", world.root, i + 1);
        m->options = vxc_node_options();
        m->options.data = m->data;
        m->options.node_id = (uint64_t)i + 1;
        m->options.initial_cluster = world.initial;
        m->options.secret_file = world.secret_file[0] != '\0' ? world.secret_file : NULL;
        m->options.on_log = drop_line;
        if (connections_max != 0) {
            m->options.connections_max = connections_max;
        }
        if (election_timeout_ms != 0) {
            m->options.election_timeout_ms = election_timeout_ms;
        }
        if (start(m, &err) != 0) {
            fail_msg("the node does not start: %s", err.text);
        }
    }
}

/* A cluster is created only while all its founders are connected and empty. */
static void attend_founding(void)
{
    struct caller callers[NODES];

    for (int i = 0; i < NODES; i++) {
        struct person p = third_person((uint64_t)i + 1);

        p.hello.peer_hello.last_index = 1;
        p.hello.peer_hello.life = LIFE_OF(1);
        assert_int_equal(enter(&callers[i], i, &p), 0);
    }
    for (const time_t start_s = test_now_s(); !has_primary(); test_check_hang(start_s)) {
        advance_clock(election_timeout_ms / 200); /* shortens the wait for a slow first election */
        (void)poll(NULL, 0, 10);
    }
    for (int i = 0; i < NODES; i++) {
        caller_hang_up(&callers[i]);
    }
}

void make_world(const char *secret, int count)
{
    memset(&world, 0, sizeof world);
    test_directory(world.root, sizeof world.root, "cluster");
    if (secret != NULL) {
        int fd;

        (void)snprintf(world.secret_file, sizeof world.secret_file, "%s/secret", world.root);
        fd = open(world.secret_file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        assert_int_equal(write(fd, secret, strlen(secret)), (ssize_t)strlen(secret));
        (void)close(fd);
    }
    world.third_fd = listen_somewhere(&world.ports[2]);
    start_members(count);
    if (count == NODES) {
        attend_founding();
    }
}

void end_world(void)
{
    char command[256];

    test_clock_resume();
    for (int i = 0; i < NODES; i++) {
        vxc_node_free(world.members[i].node);
        (void)close(world.reservations[i]);
    }
    (void)close(world.third_fd);
    (void)snprintf(command, sizeof command, "rm -rf '%s'", world.root);
    assert_int_equal(system(command), 0);
}

void advance_clock(uint64_t ms)
{
    test_clock_advance(ms);
}

void resume_clock(void)
{
    test_clock_resume();
}

struct vxc_node_stats stats_of(const struct member *m)
{
    struct vxc_node_stats stats;

    assert_int_equal(vxc_node_stats(m->node, &stats, sizeof stats), 0);
    return stats;
}

void until(bool (*holds)(void))
{
    for (int i = 0; i < PATIENCE_S * 200; i++) {
        if (holds()) {
            return;
        }
        (void)poll(NULL, 0, 5);
    }
    fail_msg("it did not come about");
}

int primary(void)
{
    for (int i = 0; i < NODES; i++) {
        if (world.members[i].node != NULL &&
            strcmp(stats_of(&world.members[i]).role, "primary") == 0) {
            return i;
        }
    }
    return -1;
}

bool has_primary(void)
{
    return primary() >= 0;
}

/* Both nodes have the term and log of `expected`, and the primary has applied all of it. */
static bool nodes_agree_with(const struct vxc_node_stats *expected)
{
    static const uint8_t none[16];
    bool applied = false;

    for (int i = 0; i < NODES; i++) {
        const struct vxc_node_stats stats = stats_of(&world.members[i]);

        if (stats.term != expected->term || stats.last_index != expected->last_index ||
            memcmp(stats.cluster_id, none, sizeof none) == 0 ||
            strcmp(stats.role, "candidate") == 0) {
            return false;
        }
        applied = applied ||
                  (strcmp(stats.role, "primary") == 0 && stats.applied_index == stats.last_index);
    }
    return applied;
}

bool is_calm(void)
{
    const struct vxc_node_stats before = stats_of(&world.members[0]);

    if (!nodes_agree_with(&before)) {
        return false;
    }
    (void)poll(NULL, 0, 300); /* longer than anything that the primary does by itself */
    test_clock_pause();
    for (int turn = 0; turn < 3; turn++) { /* timers that were already due fire in these turns */
        if (!nodes_agree_with(&before)) {
            test_clock_resume();
            return false;
        }
    }
    return true;
}

void cluster_id(uint8_t id[16])
{
    until(is_calm);
    const struct vxc_node_stats stats = stats_of(&world.members[0]);
    memcpy(id, stats.cluster_id, 16);
}

/* ---- the third one ---- */

struct person third_person(uint64_t target)
{
    struct person p = {.hello = caller_message(VXC_KIND_PEER_HELLO)};

    p.secret = world.secret_file[0] != '\0' ? SECRET : NULL;
    p.hello.peer_hello.version_min = PEER_VERSION;
    p.hello.peer_hello.version_max = PEER_VERSION;
    p.hello.peer_hello.node_id = THIRD;
    p.hello.peer_hello.target_id = target;
    p.hello.peer_hello.incarnation = INCARNATION;
    p.hello.peer_hello.life = LIFE;
    p.hello.peer_hello.last_index = 1u << 30; /* it never has less than it said */
    return p;
}

const struct vxc_message *hello_of(struct person *p)
{
    p->hello.peer_hello.nonce = vxc_slice(p->nonce, sizeof p->nonce);
    if (p->hello.peer_hello.cluster_id.size > 0) {
        p->hello.peer_hello.cluster_id.data = p->cluster;
    }
    return &p->hello;
}

static void hmac(const char *secret, const char *word, const struct vxc_buffer *transcript,
                 uint8_t proof[32])
{
    struct vxc_buffer all = {0};
    unsigned size = 0;

    assert_int_equal(vxc_buffer_append(&all, word, strlen(word) + 1), 0);
    assert_int_equal(vxc_buffer_append(&all, transcript->data, transcript->size), 0);
    assert_non_null(
        HMAC(EVP_sha256(), secret, (int)strlen(secret), all.data, all.size, proof, &size));
    assert_int_equal(size, 32);
    vxc_buffer_free(&all);
}

void hmac_2(const char *secret, bool dialed, const struct vxc_message *hello,
            const struct vxc_message *challenge, struct vxc_slice founders, const char *later,
            uint8_t proof[32])
{
    static const uint8_t blank[32];
    struct vxc_message messages[] = {*hello, *challenge, caller_message(VXC_KIND_PEER_PROOF)};
    struct vxc_buffer head = {0};
    struct vxc_buffer body = {0};

    messages[1].peer_challenge.proof = vxc_slice(blank, sizeof blank);
    messages[2].peer_proof.proof = vxc_slice(blank, sizeof blank);
    messages[2].peer_proof.founders = founders;
    assert_int_equal(vxc_buffer_append(&head, blank, sizeof blank), 0); /* it is in the clear */
    for (int i = 0; i < 3; i++) {
        const size_t before = body.size;

        if (i < 2 || dialed) {
            assert_int_equal(vxc_message_encode(&messages[i], &body), 0);
        }
        if (i == 2 && dialed) {
            assert_int_equal(vxc_buffer_append(&body, later, strlen(later)), 0);
        }
        assert_int_equal(vxc_buffer_put_u32(&head, (uint32_t)(body.size - before)), 0);
    }
    assert_int_equal(vxc_buffer_append(&head, body.data, body.size), 0);
    hmac(secret, dialed ? "vxc peer 2: the one that dialed" : "vxc peer 2: the one that was dialed",
         &head, proof);
    vxc_buffer_free(&head);
    vxc_buffer_free(&body);
}

int answer(struct caller *c, uint16_t kind, struct vxc_message *m, struct person *p)
{
    uint32_t id;

    if (!caller_next(c, m, &id)) {
        assert_false(c->timed_out);
        return VXC_ECLOSED;
    }
    if (m->kind == VXC_KIND_ERROR_REPLY) {
        (void)snprintf(p->text, sizeof p->text, "%.*s", (int)m->error_reply.message.size,
                       (const char *)m->error_reply.message.data);
        return (int)m->error_reply.code;
    }
    assert_int_equal(m->kind, kind);
    return 0;
}

int enter(struct caller *c, int to, struct person *p)
{
    struct vxc_message proof = caller_message(VXC_KIND_PEER_PROOF);
    struct vxc_message m;
    uint8_t expected[32];
    int rv;

    assert_true(caller_dial(c, world.ports[to], PATIENCE_S));
    assert_true(caller_post(c, hello_of(p), false) > 0);
    rv = answer(c, VXC_KIND_PEER_CHALLENGE, &m, p);
    if (rv != 0) {
        return rv;
    }
    assert_int_equal(m.peer_challenge.version, PEER_VERSION);
    assert_int_equal(m.peer_challenge.node_id, to + 1);
    if (world.secret_file[0] != '\0') {
        hmac_2(SECRET, false, &p->hello, &m, vxc_slice(NULL, 0), "", expected);
        assert_true(vxc_slice_equal(m.peer_challenge.proof, vxc_slice(expected, 32)));
    } else {
        assert_int_equal(m.peer_challenge.proof.size, 0);
    }
    if (p->secret != NULL) {
        hmac_2(p->secret, true, &p->hello, &m, vxc_slice(NULL, 0), "", expected);
        proof.peer_proof.proof = vxc_slice(expected, 32);
    }
    assert_true(caller_post(c, &proof, false) > 0);
    return answer(c, VXC_KIND_PEER_WELCOME, &m, p);
}

int knock(int to, struct person *p)
{
    struct caller c;
    int rv = enter(&c, to, p);

    caller_hang_up(&c);
    return rv;
}

void expect_refusal(int to, struct person p, int code, const char *text)
{
    int rv = knock(to, &p);

    if (rv != code || strstr(p.text, text) == NULL) {
        fail_msg("expected %s with \"%s\", got %s: %s", vxc_error_name(code), text,
                 rv == 0 ? "a welcome" : vxc_error_name(rv), p.text);
    }
}

/* ---- connections that a node opens to the third member ---- */

void accept_caller(struct caller *c)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};

    memset(c, 0, sizeof *c);
    do {
        c->fd = accept4(world.third_fd, NULL, NULL, SOCK_CLOEXEC);
    } while (c->fd < 0 && errno == EINTR); /* io_uring of a node in this process can do that */
    assert_true(c->fd >= 0);
    assert_int_equal(setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
}

void send_message(struct caller *c, const struct vxc_message *m)
{
    struct vxc_buffer out = {0};

    assert_int_equal(vxc_message_frame(m, VXC_FRAME_RESPONSE, 0, &out), 0);
    (void)caller_send(c, out.data, out.size);
    vxc_buffer_free(&out);
}

struct vxc_message for_ever_refused(void)
{
    struct vxc_message m = caller_message(VXC_KIND_ERROR_REPLY);

    m.error_reply.code = VXC_EFOREIGN;
    m.error_reply.message = vxc_slice_of_string("you lost your disk");
    return m;
}

bool has_ended(void)
{
    return vxc_node_ended(world.members[0].node, NULL) != 0;
}
