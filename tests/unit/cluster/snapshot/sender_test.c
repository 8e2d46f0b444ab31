/* Supplying images: a running node, and peers that fetch from it over a link of the test's. */
#include "unit/node/embedded_fixture.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "cluster/snapshot/fetch.h"
#include "cluster/snapshot/sender.h"
#include "cluster/snapshot/throttle.h"
#include "consensus/disk/write_behind.h"
#include "lib/environment.h"
#include "lib/test_clock.h"
#include "node/node_internal.h"
#include "storage/state/verify.h"

enum { PEERS = 2, QUEUE_MAX = 64, FIRST_PEER = 2, RETENTION = 200 * 1024 * 1024 };

/* What is under way from the supply to a peer. */
struct parcel {
    struct vxc_message message;
    struct vxc_buffer bytes;
};

struct world {
    struct place place;
    struct end end;
    struct vxc_clock clock;
    uint64_t ahead_ms; /* of the machine's clock */
    struct vxc_snapshot_sender *supply;
    struct vxc_fetch *fetch[PEERS];
    char incoming[PEERS][230];
    struct vxc_message questions[PEERS][QUEUE_MAX];
    int question_count[PEERS];
    struct parcel parcels[PEERS][QUEUE_MAX];
    int parcel_count[PEERS];
    bool full;   /* the connection takes no pieces */
    bool remote; /* the peers are standbys in another site */
    bool low_on_space;
    bool is_redundant;    /* the cluster can do without the peers */
    uint64_t match_index; /* of the first peer; 0 = it is not a member */
    bool has_clients;     /* imaginary ones */
    uint64_t work;        /* that they have caused */
    uint64_t pieces, named, wasted, sent_bytes;
    struct vxc_error err;
};

static uint64_t monotonic_ns(void *data)
{
    const struct world *w = data;

    return test_clock_ns(NULL) + w->ahead_ms * 1000000;
}

static uint64_t wall_us(void *data)
{
    (void)data;
    return 1700000000000000;
}

static void draw(void *data, void *out, uint64_t size)
{
    (void)data;
    memset(out, 7, size);
}

static int written_count; /* of snapshots */

static void count_written(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    written_count += strstr(line, "snapshot_ready") != NULL;
}

static int to_peer(void *data, uint64_t peer, const struct vxc_message *message)
{
    struct world *w = data;
    size_t i = (size_t)(peer - FIRST_PEER);
    struct parcel *p;

    assert_true(i < PEERS && w->parcel_count[i] < QUEUE_MAX);
    if (message->kind == VXC_KIND_PEER_IMAGE_BYTES && message->peer_image_bytes.code == 0) {
        if (w->full) {
            w->wasted++;
            return VXC_EBUSY;
        }
        w->pieces++;
        w->sent_bytes += message->peer_image_bytes.bytes.size;
    }
    if (message->kind == VXC_KIND_PEER_IMAGE) {
        assert_int_equal(message->peer_image.file_bytes, 0);
        w->named++;
    }
    p = &w->parcels[i][w->parcel_count[i]++];
    *p = (struct parcel){.message = *message};
    if (message->kind == VXC_KIND_PEER_IMAGE_BYTES) {
        struct vxc_slice *bytes = &p->message.peer_image_bytes.bytes;

        assert_int_equal(vxc_buffer_append(&p->bytes, bytes->data, bytes->size), 0);
        *bytes = vxc_buffer_slice(&p->bytes);
    }
    return 0;
}

static bool is_full(void *data, uint64_t peer)
{
    (void)peer;
    return ((struct world *)data)->full;
}

static int to_supply(struct world *w, size_t i, const struct vxc_message *message)
{
    assert_true(w->question_count[i] < QUEUE_MAX);
    w->questions[i][w->question_count[i]] = *message;
    w->question_count[i]++;
    return 0;
}

static int from_first(void *data, uint64_t peer, const struct vxc_message *message)
{
    assert_int_equal(peer, 1);
    return to_supply(data, 0, message);
}

static int from_second(void *data, uint64_t peer, const struct vxc_message *message)
{
    assert_int_equal(peer, 1);
    return to_supply(data, 1, message);
}

static void put_much(struct world *w, int count)
{
    char value[8192];
    char name[20];

    for (int i = 0; i < count; i++) {
        for (size_t k = 0; k < sizeof value - 1; k++) {
            value[k] = (char)('a' + (k * 7 + (size_t)i * 31 + k * k % 11) % 26);
        }
        value[sizeof value - 1] = '\0';
        (void)snprintf(name, sizeof name, "key-%d", i);
        put(&w->end, name, value);
    }
}

/* So much log that the store is synced behind entry `index`, which is when the log's base may move.
 * One sync may be under way and end before that entry; then another one follows. */
static void write_until_synced_behind(struct world *w, uint64_t index)
{
    static char value[512 * 1024];
    struct vxc_node *n = w->place.node;
    struct vxc_replica_status status = {0};

    memset(value, 'v', sizeof value - 1);
    for (int i = 0; i <= (int)(VXC_SYNC_LOG_BYTES / sizeof value); i++) {
        put(&w->end, "large", value);
    }
    vxc_replica_commit_and_wait(n->replica);
    for (int i = 0; i < 10 && status.synced_index <= index; i++) {
        assert_true(vxc_node_dispatch(n));
        vxc_store_wait(n->store);
        vxc_replica_status(n->replica, &status);
    }
    assert_true(status.synced_index > index);
}

static void make_world(struct world *w)
{
    static int (*const senders[PEERS])(void *, uint64_t,
                                       const struct vxc_message *) = {from_first, from_second};
    static struct vxc_logger logger = {.sink = count_written, .level = VXC_LOG_INFO};
    char path[230];
    struct vxc_snapshot_sender_options supply = {.directory = path,
                                                 .logger = &logger,
                                                 .node_id = 1,
                                                 .data = w,
                                                 .send = to_peer,
                                                 .retention_bytes = RETENTION,
                                                 .is_full = is_full};

    memset(w, 0, sizeof *w);
    test_clock_resume();
    make_place(&w->place);
    start(&w->place);
    dial(&w->end, w->place.node, true);
    w->clock = (struct vxc_clock){
        .data = w, .monotonic_ns = monotonic_ns, .wall_us = wall_us, .random = draw};
    supply.clock = &w->clock;
    (void)snprintf(path, sizeof path, "%s/outgoing", w->place.data);
    assert_int_equal(vxc_snapshot_sender_create(&supply, &w->supply, &w->err), 0);
    for (size_t i = 0; i < PEERS; i++) {
        struct vxc_fetch_options fetch = {
            .directory = w->incoming[i], .clock = &w->clock, .data = w, .send = senders[i]};

        (void)snprintf(w->incoming[i], sizeof w->incoming[i], "%s/incoming-%zu", w->place.root, i);
        assert_int_equal(vxc_fetch_create(&fetch, &w->fetch[i], &w->err), 0);
    }
}

static void attach(struct world *w)
{
    struct vxc_node *n = w->place.node;

    vxc_snapshot_sender_set_replica(w->supply, n->replica, n->fsm, n->store, n->log);
}

static void unmake_world(struct world *w)
{
    vxc_snapshot_sender_set_replica(w->supply, NULL, NULL, NULL, NULL);
    vxc_snapshot_sender_free(w->supply);
    for (size_t i = 0; i < PEERS; i++) {
        vxc_fetch_free(w->fetch[i]);
        for (int k = 0; k < w->parcel_count[i]; k++) {
            vxc_buffer_free(&w->parcels[i][k].bytes);
        }
    }
    hang_up(&w->end);
    remove_place(&w->place);
}

/* One turn of everything. */
static void turn(struct world *w)
{
    struct pollfd fd = {.fd = vxc_node_fd(w->place.node), .events = POLLIN};

    (void)poll(&fd, 1, 1);
    assert_true(vxc_node_dispatch(w->place.node));
    for (size_t i = 0; i < PEERS; i++) {
        for (int k = 0; k < w->question_count[i]; k++) {
            vxc_snapshot_sender_on_message(w->supply, FIRST_PEER + i, &w->questions[i][k]);
        }
        w->question_count[i] = 0;
    }
    (void)vxc_snapshot_sender_turn(w->supply);
    for (size_t i = 0; i < PEERS; i++) {
        struct parcel parcels[QUEUE_MAX];
        int count = w->parcel_count[i];

        memcpy(parcels, w->parcels[i], sizeof parcels);
        w->parcel_count[i] = 0;
        for (int k = 0; k < count; k++) {
            vxc_fetch_on_message(w->fetch[i], 1, &parcels[k].message);
            vxc_buffer_free(&parcels[k].bytes);
        }
        (void)vxc_fetch_turn(w->fetch[i]);
    }
}

/* Turns until the fetch of peer `i` is there. */
static void turn_until(struct world *w, size_t i, enum vxc_fetch_state state)
{
    for (int turns = 0; vxc_fetch_state(w->fetch[i]) != state; turns++) {
        if (turns > TEST_HANG_MS) {
            fail_msg("state %d, \"%s\"", (int)vxc_fetch_state(w->fetch[i]),
                     vxc_fetch_error(w->fetch[i])->text);
        }
        turn(w);
    }
}

static uint64_t applied(const struct world *w)
{
    return vxc_fsm_applied_index(w->place.node->fsm);
}

static void fetch(struct world *w, size_t i, uint64_t index)
{
    vxc_fetch_begin(w->fetch[i], 1, index, 0, vxc_fsm_cluster_id(w->place.node->fsm));
}

static void check_state(struct world *w, size_t i, uint64_t index)
{
    struct vxc_verify_report report;
    char path[250];

    (void)snprintf(path, sizeof path, "%s/state", w->incoming[i]);
    assert_int_equal(vxc_verify_state(path, &report, &w->err), 0);
    assert_true(report.applied_index >= index);
    assert_int_equal(vxc_fetch_metadata(w->fetch[i])->node_id, 1);
}

static void put_random(struct world *w, int count)
{
    char value[8192] = {0};
    char name[20];
    uint64_t random = 1;

    for (int i = 0; i < count; i++) {
        for (size_t k = 0; k < sizeof value - 1; k++) {
            random = random * 6364136223846793005u + 1;
            value[k] = (char)('0' + (random >> 58));
        }
        (void)snprintf(name, sizeof name, "key-%d", i);
        put(&w->end, name, value);
    }
}

static void snapshots_are_streamed_under_load_without_a_file(void **state)
{
    struct world w;
    char path[230];
    uint64_t index;

    (void)state;
    make_world(&w);
    attach(&w);
    put_random(&w, 2500); /* more than twice the buffer */
    index = applied(&w);
    fetch(&w, 0, index);
    fetch(&w, 1, 1);
    turn_until(&w, 0, VXC_FETCH_RECEIVING);
    put_much(&w, 50);
    turn_until(&w, 0, VXC_FETCH_READY);
    w.ahead_ms += VXC_SNAPSHOT_EXCLUSIVE_MS;
    turn_until(&w, 1, VXC_FETCH_READY);
    check_state(&w, 0, index);
    check_state(&w, 1, index);
    (void)snprintf(path, sizeof path, "%s/outgoing", w.place.data);
    assert_int_not_equal(access(path, F_OK), 0);
    unmake_world(&w);
}

static void
a_restarted_receiver_resumes_its_snapshot_only_if_it_kept_the_partial_download(void **state)
{
    (void)state;
    for (int keeps_files = 0; keeps_files < 2; keeps_files++) {
        struct world w;
        const struct vxc_fetch_options options = {
            .directory = w.incoming[0], .clock = &w.clock, .data = &w, .send = from_first};
        uint64_t index;

        make_world(&w);
        attach(&w);
        put_random(&w, 3500);
        fetch(&w, 0, 1);
        for (const time_t start_s = test_now_s(); w.sent_bytes <= VXC_SNAPSHOT_BUFFER_BYTES;
             test_check_hang(start_s)) {
            turn(&w);
        }
        index = vxc_snapshot_sender_newest_index(w.supply);
        put_much(&w, 1);
        if (!keeps_files) {
            vxc_fetch_end(w.fetch[0]);
        }
        vxc_fetch_free(w.fetch[0]);
        assert_int_equal(vxc_fetch_create(&options, &w.fetch[0], &w.err), 0);
        fetch(&w, 0, 1);
        turn_until(&w, 0, VXC_FETCH_READY);
        assert_int_equal(vxc_fetch_metadata(w.fetch[0])->applied_index == index, keeps_files);
        unmake_world(&w);
    }
}

static void the_log_after_a_snapshot_is_retained_until_the_snapshot_is_idle(void **state)
{
    struct world w;
    uint64_t index;

    (void)state;
    make_world(&w);
    attach(&w);
    put_much(&w, 100);
    fetch(&w, 0, 1);
    turn_until(&w, 0, VXC_FETCH_READY);
    index = vxc_snapshot_sender_newest_index(w.supply);
    assert_true(index > 0);
    write_until_synced_behind(&w, index);
    for (int i = 0; i < 200; i++) {
        turn(&w);
        assert_true(vxc_replica_base_index(w.place.node->replica) <= index);
    }
    w.ahead_ms += VXC_SNAPSHOT_IDLE_MS + 1;
    turn(&w);
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
    put_much(&w, 1); /* the base moves with the next turns */
    for (const time_t start_s = test_now_s();
         vxc_replica_base_index(w.place.node->replica) <= index; test_check_hang(start_s)) {
        turn(&w);
    }
    assert_true(vxc_replica_base_index(w.place.node->replica) > index);
    unmake_world(&w);
}

/* A log as long as the test says: this program is linked with --wrap=vxc_log_bytes_after. */
static uint64_t bytes_after; /* 0 = as many as there are */

uint64_t __real_vxc_log_bytes_after(const struct vxc_log *log, uint64_t index);
uint64_t __wrap_vxc_log_bytes_after(const struct vxc_log *log, uint64_t index);

uint64_t __wrap_vxc_log_bytes_after(const struct vxc_log *log, uint64_t index)
{
    return bytes_after != 0 ? bytes_after : __real_vxc_log_bytes_after(log, index);
}

static void the_log_retained_after_a_snapshot_is_bounded(void **state)
{
    struct world w;
    uint64_t index;

    (void)state;
    make_world(&w);
    attach(&w);
    put_much(&w, 600);
    fetch(&w, 0, 1);
    turn_until(&w, 0, VXC_FETCH_RECEIVING);
    index = vxc_snapshot_sender_newest_index(w.supply);
    write_until_synced_behind(&w, index);
    w.full = true; /* a connection that brings the image too slowly */
    bytes_after = VXC_LOG_HELD_BYTES_MAX;
    for (int i = 0; i < 100; i++) {
        turn(&w);
    }
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), index);
    assert_true(vxc_replica_base_index(w.place.node->replica) <= index);
    bytes_after = VXC_LOG_HELD_BYTES_MAX + 1;
    turn(&w);
    bytes_after = 0;
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
    w.full = false; /* who still fetches is told */
    w.ahead_ms += VXC_PEER_SNAPSHOT_RETRY_MS;
    turn_until(&w, 0, VXC_FETCH_FAILED);
    assert_int_equal(vxc_fetch_error(w.fetch[0])->code, VXC_ENOTFOUND);
    put_much(&w, 1); /* the base moves with the next turns */
    for (const time_t start_s = test_now_s();
         vxc_replica_base_index(w.place.node->replica) <= index; test_check_hang(start_s)) {
        turn(&w);
    }
    assert_true(vxc_replica_base_index(w.place.node->replica) > index);
    fetch(&w, 0, 1); /* and gets another one */
    turn_until(&w, 0, VXC_FETCH_READY);
    check_state(&w, 0, index + 1);
    unmake_world(&w);
}

static void a_transfer_continues_after_connection_backpressure(void **state)
{
    struct world w;

    (void)state;
    make_world(&w);
    attach(&w);
    put_much(&w, 600);
    fetch(&w, 0, 1);
    turn_until(&w, 0, VXC_FETCH_RECEIVING);
    w.full = true;
    for (int i = 0; i < 100; i++) {
        turn(&w);
    }
    assert_int_equal(vxc_fetch_state(w.fetch[0]), VXC_FETCH_RECEIVING);
    assert_int_equal(w.wasted, 0);
    w.full = false;
    turn_until(&w, 0, VXC_FETCH_READY);
    check_state(&w, 0, 1);
    unmake_world(&w);
}

static void a_discarded_snapshot_fails_the_fetch_and_a_retry_gets_a_new_one(void **state)
{
    struct world w;

    (void)state;
    make_world(&w);
    attach(&w);
    put_much(&w, 600);
    fetch(&w, 0, 1);
    turn_until(&w, 0, VXC_FETCH_RECEIVING);
    w.full = true;
    turn(&w);
    attach(&w); /* as when the node itself installs an image */
    w.full = false;
    turn_until(&w, 0, VXC_FETCH_FAILED);
    assert_int_equal(vxc_fetch_error(w.fetch[0])->code, VXC_ENOTFOUND);
    fetch(&w, 0, 1);
    turn_until(&w, 0, VXC_FETCH_READY);
    unmake_world(&w);
}

static void a_request_without_a_state_or_beyond_the_applied_index_is_refused(void **state)
{
    struct world w;

    (void)state;
    make_world(&w);
    fetch(&w, 0, 1); /* no state at present */
    turn_until(&w, 0, VXC_FETCH_FAILED);
    assert_int_equal(vxc_fetch_error(w.fetch[0])->code, VXC_ENOTFOUND);
    attach(&w);
    fetch(&w, 0, applied(&w) + 1000);
    turn_until(&w, 0, VXC_FETCH_FAILED);
    assert_int_equal(vxc_fetch_error(w.fetch[0])->code, VXC_ENOTFOUND);
    unmake_world(&w);
}

/* Questions that make no sense get an answer or none, and harm nobody. */
static void invalid_read_requests_do_not_disturb_a_transfer(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_READ};
    struct world w;

    (void)state;
    make_world(&w);
    attach(&w);
    put_much(&w, 20);
    m.peer_image_read.size = 1 << 20;
    vxc_snapshot_sender_on_message(w.supply, FIRST_PEER,
                                   &m); /* there is no image, and none of name 0 */
    fetch(&w, 0, 1);
    /* The check runs on another thread and can finish within the turn that starts it. */
    for (const time_t start_s = test_now_s(); vxc_fetch_state(w.fetch[0]) != VXC_FETCH_VERIFYING &&
                                              vxc_fetch_state(w.fetch[0]) != VXC_FETCH_READY;
         test_check_hang(start_s)) {
        turn(&w);
    }
    m.peer_image_read.image = 12345;
    vxc_snapshot_sender_on_message(w.supply, FIRST_PEER, &m);
    for (int i = 0; i < 100; i++) { /* more than it keeps */
        m.peer_image_read.offset = UINT64_MAX - (uint64_t)i;
        m.peer_image_read.size = i % 2 == 0 ? 0 : UINT32_MAX;
        vxc_snapshot_sender_on_message(w.supply, FIRST_PEER + 1, &m);
        turn(&w);
    }
    m.kind = VXC_KIND_PEER_IMAGE_BYTES;
    vxc_snapshot_sender_on_message(w.supply, FIRST_PEER, &m);
    turn_until(&w, 0, VXC_FETCH_READY);
    unmake_world(&w);
}

/* The node has no members, so these two are wrapped as well. */
static const struct world *remote_world;

bool __wrap_vxc_replica_is_remote_standby(const struct vxc_replica *replica, uint64_t id);
bool __wrap_vxc_replica_is_low_on_space(const struct vxc_replica *replica);

bool __wrap_vxc_replica_is_remote_standby(const struct vxc_replica *replica, uint64_t id)
{
    (void)replica;
    return remote_world != NULL && remote_world->remote && id >= FIRST_PEER;
}

bool __wrap_vxc_replica_is_low_on_space(const struct vxc_replica *replica)
{
    (void)replica;
    return remote_world != NULL && remote_world->low_on_space;
}

static void low_disk_space_drops_a_cross_site_snapshot_with_retry_backoff(void **state)
{
    struct world w;

    (void)state;
    make_world(&w);
    attach(&w);
    remote_world = &w;
    put_much(&w, 20);
    test_clock_pause();
    for (uint64_t delay_ms = 1000; delay_ms <= 4000; delay_ms *= 2) {
        fetch(&w, 0, 1);
        turn_until(&w, 0, VXC_FETCH_READY);
        w.remote = false;
        w.low_on_space = true;
        turn(&w);
        assert_true(vxc_snapshot_sender_newest_index(w.supply) >
                    0); /* a local member still gets it */
        w.remote = true;
        turn(&w);
        assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
        w.low_on_space = false;
        w.ahead_ms += delay_ms - 1;
        fetch(&w, 0, 1);
        for (int i = 0; i < 100; i++) {
            turn(&w);
        }
        assert_int_equal(vxc_fetch_state(w.fetch[0]), VXC_FETCH_REQUESTING);
        w.ahead_ms++;
    }
    remote_world = NULL;
    unmake_world(&w);
}

static void the_log_held_for_a_cross_site_snapshot_is_bounded_by_the_retention(void **state)
{
    struct world w;

    (void)state;
    make_world(&w);
    attach(&w);
    remote_world = &w;
    w.remote = true;
    put_much(&w, 20);
    fetch(&w, 0, 1);
    turn_until(&w, 0, VXC_FETCH_READY);
    bytes_after = RETENTION;
    turn(&w);
    assert_true(vxc_snapshot_sender_newest_index(w.supply) > 0);
    bytes_after = RETENTION + 1;
    turn(&w);
    bytes_after = 0;
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
    remote_world = NULL;
    unmake_world(&w);
}

/* ---- replay and pacing ---- */

__typeof__(vxc_replica_members) __real_vxc_replica_members, __wrap_vxc_replica_members;
__typeof__(vxc_replica_member_is_redundant) __wrap_vxc_replica_member_is_redundant;
__typeof__(vxc_replica_offer_snapshot) __wrap_vxc_replica_offer_snapshot;
__typeof__(vxc_fsm_work_done) __real_vxc_fsm_work_done, __wrap_vxc_fsm_work_done;

uint32_t __wrap_vxc_replica_members(const struct vxc_replica *replica,
                                    struct vxc_replica_member *members)
{
    uint32_t count = __real_vxc_replica_members(replica, members);

    if (remote_world != NULL && remote_world->match_index != 0) {
        members[count++] =
            (struct vxc_replica_member){.id = FIRST_PEER, .match_index = remote_world->match_index};
    }
    return count;
}

static uint64_t offered_index;

void __wrap_vxc_replica_offer_snapshot(struct vxc_replica *replica, uint64_t peer,
                                       const struct vxc_log_base *image)
{
    assert_int_equal(peer, FIRST_PEER);
    assert_true(image->index >= vxc_replica_base_index(replica));
    offered_index = image->index;
}

bool __wrap_vxc_replica_member_is_redundant(const struct vxc_replica *replica, uint64_t id)
{
    (void)replica;
    (void)id;
    return remote_world != NULL && remote_world->is_redundant;
}

uint64_t __wrap_vxc_fsm_work_done(const struct vxc_fsm *fsm)
{
    return __real_vxc_fsm_work_done(fsm) + (remote_world != NULL ? remote_world->work : 0);
}

/* The first peer has installed an image, and the node has committed later entries. Returns the
 * index of the image. */
static uint64_t install_behind(struct world *w)
{
    make_world(w);
    attach(w);
    remote_world = w;
    put_much(w, 20);
    vxc_snapshot_sender_on_peer_behind(w->supply, FIRST_PEER);
    turn(w);
    assert_int_equal(vxc_snapshot_sender_newest_index(w->supply),
                     0); /* an offer makes no snapshot */
    fetch(w, 0, offered_index);
    turn_until(w, 0, VXC_FETCH_READY);
    put_much(w, 20);
    vxc_replica_commit_and_wait(w->place.node->replica);
    w->match_index = vxc_snapshot_sender_newest_index(w->supply);
    turn(w);
    return w->match_index;
}

/* A restarted peer requests at least the offered index, so a later one would restart its transfer.
 */
static void a_repeated_offer_names_the_snapshot_in_transfer_after_a_compaction(void **state)
{
    struct world w;
    uint64_t first_offer, index;

    (void)state;
    make_world(&w);
    attach(&w);
    put_much(&w, 20);
    vxc_replica_commit_and_wait(w.place.node->replica);
    first_offer = applied(&w);
    vxc_snapshot_sender_on_peer_behind(w.supply, FIRST_PEER);
    w.ahead_ms += VXC_PEER_SNAPSHOT_RETRY_MS;
    turn(&w);
    assert_int_equal(offered_index, first_offer);
    write_until_synced_behind(&w, first_offer);
    fetch(&w, 0, first_offer);
    turn_until(&w, 0, VXC_FETCH_READY);
    index = vxc_snapshot_sender_newest_index(w.supply);
    put_much(&w, 20);
    vxc_replica_commit_and_wait(w.place.node->replica);
    for (const time_t start_s = test_now_s();
         vxc_replica_base_index(w.place.node->replica) <= first_offer; test_check_hang(start_s)) {
        turn(&w);
    }

    vxc_snapshot_sender_on_peer_behind(w.supply, FIRST_PEER);
    w.ahead_ms += VXC_PEER_SNAPSHOT_RETRY_MS;
    turn(&w);
    assert_int_equal(offered_index, index);
    offered_index = 0;
    unmake_world(&w);
}

static void the_log_is_held_until_the_peer_has_replayed_it(void **state)
{
    struct world w;
    const uint64_t index = install_behind(&w);

    (void)state;
    for (int i = 0; i < 3; i++) { /* for as long as it makes progress */
        w.ahead_ms += VXC_SNAPSHOT_IDLE_MS / 2;
        w.match_index++;
        turn(&w);
        assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), index);
    }
    w.match_index = applied(&w);
    bytes_after = VXC_SYNC_LOG_BYTES; /* the next commit would let these be compacted */
    turn(&w);
    bytes_after = 0;
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), index);
    turn(&w);
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
    remote_world = NULL;
    unmake_world(&w);
}

static void low_disk_space_releases_the_log_held_for_a_peer_that_installed_a_snapshot(void **state)
{
    struct world w;

    (void)state;
    (void)install_behind(&w);
    w.low_on_space = true;
    turn(&w);
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
    remote_world = NULL;
    unmake_world(&w);
}

static void
a_peer_stuck_after_an_install_gets_a_newer_snapshot_and_its_log_hold_expires(void **state)
{
    struct world w;
    const uint64_t index = install_behind(&w);

    (void)state;
    vxc_snapshot_sender_on_peer_behind(w.supply, FIRST_PEER);
    w.ahead_ms += VXC_PEER_SNAPSHOT_RETRY_MS;
    turn(&w);
    assert_true(offered_index > index);
    fetch(&w, 0, offered_index);
    turn_until(&w, 0, VXC_FETCH_READY);
    w.ahead_ms += VXC_SNAPSHOT_IDLE_MS + 1;
    turn(&w);
    assert_int_equal(vxc_snapshot_sender_newest_index(w.supply), 0);
    remote_world = NULL;
    unmake_world(&w);
}

/* The number of bytes that the first peer receives in one turn, `ms` after the previous one. */
static uint64_t received_after(struct world *w, uint64_t ms)
{
    const uint64_t before = w->sent_bytes;

    w->ahead_ms += ms;
    w->work += w->has_clients ? ms : 0;
    turn(w);
    return w->sent_bytes - before;
}

/* The snapshot is written, and its first piece is sent. */
static void begin_under_load(struct world *w)
{
    const int before = written_count;

    w->full = true;
    fetch(w, 0, 1);
    turn_until(w, 0, VXC_FETCH_RECEIVING);
    for (const time_t start_s = test_now_s(); written_count == before; test_check_hang(start_s)) {
        turn(w);
    }
    w->full = false;
    assert_int_equal(received_after(w, VXC_SNAPSHOT_THROTTLE_UPDATE_MS),
                     VXC_PEER_SNAPSHOT_READ_SIZE);
}

static void make_busy_world(struct world *w)
{
    make_world(w);
    attach(w);
    remote_world = w;
    w->is_redundant = w->has_clients = true;
    put_random(w, 600); /* 5 MB */
    test_clock_pause();
    begin_under_load(w);
    assert_int_equal(received_after(w, VXC_SNAPSHOT_THROTTLE_SEND_MS - 1), 0);
}

static void a_transfer_is_throttled_while_clients_are_active(void **state)
{
    struct world w;

    (void)state;
    make_busy_world(&w);
    assert_int_equal(received_after(&w, 1),
                     VXC_SNAPSHOT_THROTTLE_SEND_MS * VXC_SNAPSHOT_THROTTLE_SEND_BYTES_PER_MS);
    assert_int_equal(received_after(&w, 10), 10 * VXC_SNAPSHOT_THROTTLE_SEND_BYTES_PER_MS);
    w.has_clients = false;
    (void)received_after(&w, VXC_SNAPSHOT_THROTTLE_UPDATE_MS);
    assert_int_equal(received_after(&w, 0), VXC_PEER_SNAPSHOT_READ_SIZE);
    w.has_clients = true;
    (void)received_after(&w, VXC_SNAPSHOT_THROTTLE_UPDATE_MS);
    assert_int_equal(received_after(&w, 0), 0);
    while (vxc_fetch_state(w.fetch[0]) == VXC_FETCH_RECEIVING) {
        assert_in_range(received_after(&w, 3), 0, 3 * VXC_SNAPSHOT_THROTTLE_SEND_BYTES_PER_MS);
    }
    turn_until(&w, 0, VXC_FETCH_READY);
    check_state(&w, 0, 1);
    remote_world = NULL;
    unmake_world(&w);
}

static void an_urgent_transfer_is_not_throttled(void **state)
{
    enum { NO_REDUNDANCY, REMOTE, LOW_ON_SPACE, LONG_LOG, SECOND_ATTEMPT, REASONS };

    (void)state;
    for (int reason = 0; reason < REASONS; reason++) {
        struct world w;

        make_busy_world(&w);
        w.is_redundant = reason != NO_REDUNDANCY;
        w.remote = reason == REMOTE;
        w.low_on_space = reason == LOW_ON_SPACE;
        bytes_after = reason == LONG_LOG ? VXC_LOG_HELD_BYTES_MAX / 4 + 1 : 0;
        if (reason == SECOND_ATTEMPT) {
            bytes_after = VXC_LOG_HELD_BYTES_MAX + 1;
            turn(&w);
            bytes_after = 0;
            begin_under_load(&w);
        }
        assert_int_equal(received_after(&w, 0), VXC_PEER_SNAPSHOT_READ_SIZE);
        bytes_after = 0;
        remote_world = NULL;
        unmake_world(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(snapshots_are_streamed_under_load_without_a_file),
        cmocka_unit_test(
            a_restarted_receiver_resumes_its_snapshot_only_if_it_kept_the_partial_download),
        cmocka_unit_test(the_log_after_a_snapshot_is_retained_until_the_snapshot_is_idle),
        cmocka_unit_test(the_log_retained_after_a_snapshot_is_bounded),
        cmocka_unit_test(a_transfer_continues_after_connection_backpressure),
        cmocka_unit_test(a_discarded_snapshot_fails_the_fetch_and_a_retry_gets_a_new_one),
        cmocka_unit_test(a_request_without_a_state_or_beyond_the_applied_index_is_refused),
        cmocka_unit_test(invalid_read_requests_do_not_disturb_a_transfer),
        cmocka_unit_test(low_disk_space_drops_a_cross_site_snapshot_with_retry_backoff),
        cmocka_unit_test(the_log_held_for_a_cross_site_snapshot_is_bounded_by_the_retention),
        cmocka_unit_test(a_repeated_offer_names_the_snapshot_in_transfer_after_a_compaction),
        cmocka_unit_test(the_log_is_held_until_the_peer_has_replayed_it),
        cmocka_unit_test(low_disk_space_releases_the_log_held_for_a_peer_that_installed_a_snapshot),
        cmocka_unit_test(
            a_peer_stuck_after_an_install_gets_a_newer_snapshot_and_its_log_hold_expires),
        cmocka_unit_test(a_transfer_is_throttled_while_clients_are_active),
        cmocka_unit_test(an_urgent_transfer_is_not_throttled),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
