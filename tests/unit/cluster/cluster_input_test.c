/* Unauthenticated, malformed and unknown peer messages do not change a node's state. */
#include "cluster_fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

/* What nothing that comes from outside may change. */
struct facts {
    uint64_t term, last_index;
    const char *role;
    uint8_t vote[4096];
    size_t vote_size;
};

static struct facts facts_of(int i)
{
    struct vxc_node_stats stats = stats_of(&world.members[i]);
    struct facts f = {.term = stats.term, .last_index = stats.last_index, .role = stats.role};
    char path[256];
    struct dirent *entry;
    DIR *folder;

    (void)snprintf(path, sizeof path, "%s/vote", world.members[i].data);
    folder = opendir(path);
    assert_non_null(folder);
    while ((entry = readdir(folder)) != NULL) {
        char file[530];
        int fd;
        ssize_t size;

        (void)snprintf(file, sizeof file, "%s/%s", path, entry->d_name);
        fd = entry->d_name[0] == '.' ? -1 : open(file, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) {
            size = read(fd, f.vote + f.vote_size, sizeof f.vote - f.vote_size);
            assert_true(size >= 0);
            f.vote_size += (size_t)size;
            (void)close(fd);
        }
    }
    (void)closedir(folder);
    assert_true(f.vote_size > 0);
    return f;
}

static void expect_same(int i, const struct facts *before)
{
    struct facts now = facts_of(i);

    assert_int_equal(now.term, before->term);
    assert_int_equal(now.last_index, before->last_index);
    assert_string_equal(now.role, before->role);
    assert_int_equal(now.vote_size, before->vote_size);
    assert_memory_equal(now.vote, before->vote, now.vote_size);
}

static void put_frame(struct vxc_buffer *out, uint16_t kind, const void *payload, size_t size)
{
    size_t at = vxc_frame_begin(out, VXC_FRAME_EVENT, kind, 0);

    assert_int_equal(vxc_buffer_append(out, payload, size), 0);
    assert_int_equal(vxc_frame_finish(out, at), 0);
}

/* The nine cases by which a stranger gets at an engine that trusts its peers (and one more), in our
 * framing. */
static struct vxc_buffer stranger_bytes(int which)
{
    struct vxc_buffer out = {0};
    uint8_t raw[256] = {0};

    switch (which) {
    case 0: /* a hello whose address has 4 GiB */
    case 1: /* 1 GiB */
        raw[0] = raw[1] = 1;
        vxc_store_u64(raw + 6, THIRD);
        vxc_store_u64(raw + 22, INCARNATION);
        vxc_store_u64(raw + 30, LIFE);
        vxc_store_u32(raw + 46, which == 0 ? UINT32_MAX : 1u << 30);
        put_frame(&out, VXC_KIND_PEER_HELLO, raw, 70);
        break;
    case 2: /* a request for a vote of 8 bytes */
        vxc_store_u64(raw, 1000);
        put_frame(&out, VXC_KIND_PEER_VOTE, raw, 8);
        break;
    case 3: /* entries without end, and none of them there */
        vxc_store_u64(raw, 1000);
        vxc_store_u32(raw + 32, UINT32_MAX);
        put_frame(&out, VXC_KIND_PEER_APPEND, raw, 40);
        break;
    case 4: /* one entry, of which half the head is there */
        vxc_store_u64(raw, 1000);
        vxc_store_u32(raw + 32, 1);
        vxc_store_u32(raw + 36, 7);
        put_frame(&out, VXC_KIND_PEER_APPEND, raw, 47);
        break;
    case 5: /* an image whose configuration has 4 GiB */
    case 6: /* none */
        vxc_store_u64(raw, 1000);
        vxc_store_u64(raw + 24, 1000000);
        vxc_store_u64(raw + 32, 999);
        vxc_store_u32(raw + 48, which == 5 ? UINT32_MAX : 0);
        put_frame(&out, VXC_KIND_PEER_IMAGE, raw, 52);
        break;
    case 7: /* a frame of 3 GiB */
        put_frame(&out, VXC_KIND_PEER_APPEND, raw, 40);
        vxc_store_u32(out.data + 4, 3u << 30);
        break;
    case 8: /* a sound append of term 1000 */
        vxc_store_u64(raw, 1000);
        vxc_store_u64(raw + 8, 1);
        vxc_store_u64(raw + 16, 1);
        put_frame(&out, VXC_KIND_PEER_APPEND, raw, 40);
        break;
    default: /* a sound request for a vote in term 1000, by somebody who knows everything */
        vxc_store_u64(raw, 1000);
        vxc_store_u64(raw + 8, 1000000);
        vxc_store_u64(raw + 16, 999);
        raw[24] = 1;
        put_frame(&out, VXC_KIND_PEER_VOTE, raw, 26);
        break;
    }
    return out;
}

/* Sends the bytes and waits until the node has ended the connection. */
static void throw_at(struct caller *c, const struct vxc_buffer *bytes)
{
    struct vxc_message m;
    uint32_t id;

    (void)caller_send(c, bytes->data, bytes->size);
    while (caller_next(c, &m, &id)) {
        assert_int_not_equal(m.kind, VXC_KIND_PEER_WELCOME);
    }
    assert_false(c->timed_out);
    caller_hang_up(c);
}

static void frames_from_an_unauthenticated_peer_change_no_state(void **state)
{
    struct person p;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(0);
    until(is_calm);
    for (int to = 0; to < NODES; to++) {
        const struct facts before = facts_of(to);

        for (int which = 0; which < 10; which++) {
            struct vxc_buffer bytes = stranger_bytes(which);
            struct vxc_message m;
            struct caller c;

            assert_true(caller_dial(&c, world.ports[to], PATIENCE_S)); /* as the first words */
            throw_at(&c, &bytes);
            assert_true(caller_dial(&c, world.ports[to], PATIENCE_S)); /* instead of a proof */
            assert_true(caller_post(&c, hello_of(&p), false) > 0);
            assert_int_equal(answer(&c, VXC_KIND_PEER_CHALLENGE, &m, &p), 0);
            throw_at(&c, &bytes);
            vxc_buffer_free(&bytes);
        }
        expect_same(to, &before);
    }
    end_world();
}

/* What a member sends is looked at no less: it loses its connection, and no more. */
static void an_invalid_frame_from_a_member_only_closes_its_connection(void **state)
{
    (void)state;
    make_world(SECRET, NODES);
    until(is_calm);
    for (int to = 0; to < NODES; to++) {
        const struct facts before = facts_of(to);

        for (int which = 0; which < 8; which++) {
            struct vxc_buffer bytes = stranger_bytes(which);
            struct person p = third_person(0);
            struct caller c;

            assert_int_equal(enter(&c, to, &p), 0);
            throw_at(&c, &bytes);
            vxc_buffer_free(&bytes);
        }
        assert_int_equal(facts_of(to).term, before.term);
        assert_string_equal(facts_of(to).role, before.role);
    }
    end_world();
}

static bool has_term_1000(void)
{
    return facts_of(0).term >= 1000;
}

/* A newer release may say what this one does not know: what comes behind it counts. */
static void an_unknown_peer_message_kind_is_skipped(void **state)
{
    struct vxc_buffer bytes = {0};
    struct person p;
    struct vxc_buffer vote = stranger_bytes(9);
    struct caller c;

    (void)state;
    make_world(SECRET, NODES);
    until(is_calm);
    p = third_person(0);
    assert_int_equal(enter(&c, 0, &p), 0);
    put_frame(&bytes, VXC_KIND_PEER_LAST, "whatever", 8);
    assert_int_equal(vxc_buffer_append(&bytes, vote.data, vote.size), 0);
    assert_true(caller_send(&c, bytes.data, bytes.size));
    until(has_term_1000);
    caller_hang_up(&c);
    vxc_buffer_free(&vote);
    vxc_buffer_free(&bytes);
    end_world();
}

static void truncated_frames_change_no_state(void **state)
{
    struct vxc_buffer bytes = {0};
    struct person p;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(0);
    until(is_calm);
    assert_int_equal(vxc_message_frame(hello_of(&p), VXC_FRAME_REQUEST, 1, &bytes), 0);
    const struct facts before = facts_of(0);
    for (size_t size = 0; size < bytes.size; size++) {
        struct caller c;

        assert_true(caller_dial(&c, world.ports[0], PATIENCE_S));
        assert_true(caller_send(&c, bytes.data, size));
        caller_hang_up(&c);
    }
    expect_same(0, &before);

    struct vxc_buffer vote = stranger_bytes(9);
    for (size_t size = 0; size < vote.size; size++) {
        struct caller c;

        p = third_person(0);
        assert_int_equal(enter(&c, 0, &p), 0);
        assert_true(caller_send(&c, vote.data, size));
        caller_hang_up(&c);
    }
    assert_int_equal(facts_of(0).term, before.term);
    p = third_person(0);
    assert_int_equal(knock(0, &p), 0); /* it is alive and welcomes as ever */
    vxc_buffer_free(&vote);
    vxc_buffer_free(&bytes);
    end_world();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames_from_an_unauthenticated_peer_change_no_state),
        cmocka_unit_test(an_invalid_frame_from_a_member_only_closes_its_connection),
        cmocka_unit_test(an_unknown_peer_message_kind_is_skipped),
        cmocka_unit_test(truncated_frames_change_no_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
