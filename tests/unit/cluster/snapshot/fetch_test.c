/* Fetching a snapshot over a link that loses and corrupts. */
#include "unit/storage/state_model.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/limits.h"
#include "base/minmax.h"
#include "cluster/snapshot/fetch.h"
#include "lib/environment.h"
#include "storage/snapshot/snapshot.h"
#include "storage/state/verify.h"

enum { PEER = 3, OTHER = 4, IMAGE = 77, MESSAGES_MAX = 64 };

static const uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE] = {1, 2, 3};

struct fixture {
    struct driver d;
    char image[4200];
    char incoming[4200];
    uint8_t *bytes;
    size_t size;
    struct vxc_snapshot_metadata info;
    struct vxc_fetch *fetch;
    struct vxc_clock clock;
    uint64_t now_ms;
    struct vxc_logger logger;
    struct vxc_error err;

    /* the link: what was sent and is not answered yet */
    uint64_t name; /* of the image that the peer has; 0 = none */
    int refuses;   /* what send() says; 0 = it takes everything */
    struct vxc_message sent[MESSAGES_MAX];
    int sent_count;
    bool receiving; /* a frame is arriving */
    uint64_t wants, reads, most_under_way;
    uint64_t stored;       /* the highest that a read has reported */
    uint64_t first_offset; /* of the first read since `reads` was 0 */
};

static atomic_bool disk_blocks;

__typeof__(vxc_disk_trickle_writeback) __real_vxc_disk_trickle_writeback,
    __wrap_vxc_disk_trickle_writeback;

int __wrap_vxc_disk_trickle_writeback(struct vxc_disk_writeback_progress *trickle, int fd,
                                      uint64_t size)
{
    while (disk_blocks) {
        (void)poll(NULL, 0, 1);
    }
    return __real_vxc_disk_trickle_writeback(trickle, fd, size);
}

static uint64_t monotonic_ns(void *data)
{
    return ((struct fixture *)data)->now_ms * 1000000;
}

static void drop_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static int keep_sent(void *data, uint64_t peer, const struct vxc_message *message)
{
    struct fixture *f = data;

    assert_int_equal(peer, PEER);
    if (f->refuses != 0) {
        return f->refuses;
    }
    assert_true(f->sent_count < MESSAGES_MAX);
    f->sent[f->sent_count++] = *message;
    if (message->kind == VXC_KIND_PEER_IMAGE_WANT) {
        f->wants++;
    } else {
        assert_int_equal(message->kind, VXC_KIND_PEER_IMAGE_READ);
        assert_in_range(message->peer_image_read.size, 1, VXC_PEER_SNAPSHOT_READ_SIZE);
        assert_in_range(message->peer_image_read.offset + message->peer_image_read.size,
                        message->peer_image_read.stored,
                        message->peer_image_read.stored + VXC_SNAPSHOT_BUFFER_BYTES);
        f->stored = vxc_max_u64(f->stored, message->peer_image_read.stored);
        f->first_offset = f->reads++ == 0 ? message->peer_image_read.offset : f->first_offset;
        f->most_under_way = (uint64_t)f->sent_count > f->most_under_way ? (uint64_t)f->sent_count
                                                                        : f->most_under_way;
    }
    return 0;
}

static bool is_receiving(void *data, uint64_t peer)
{
    assert_int_equal(peer, PEER);
    return ((struct fixture *)data)->receiving;
}

/* `mebibytes` of state that does not compress: so many pieces. */
static void fill_state(struct driver *d, int mebibytes)
{
    static uint8_t value[1024];

    for (int i = 0; i < mebibytes * 1024; i++) {
        struct vxc_row_key key;

        for (size_t k = 0; k < sizeof value; k++) {
            value[k] = (uint8_t)random_below(&d->random, 256);
        }
        vxc_row_key_begin(&key);
        vxc_row_key_append_u64(&key, (uint64_t)i + 1);
        both_put(d, VXC_DB_COUNTERS, vxc_row_key_slice(&key), vxc_slice(value, sizeof value));
        d->index++;
        if (i % 512 == 511) {
            driver_flush(d);
        }
    }
    driver_flush(d);
}

static void read_file(const char *path, uint8_t **bytes, size_t *size)
{
    FILE *file = fopen(path, "rb");

    assert_non_null(file);
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    *size = (size_t)ftell(file);
    rewind(file);
    *bytes = malloc(*size + 1);
    assert_int_equal(fread(*bytes, 1, *size, file), *size);
    (void)fclose(file);
}

static void create(struct fixture *f)
{
    const struct vxc_fetch_options options = {.directory = f->incoming,
                                              .clock = &f->clock,
                                              .logger = &f->logger,
                                              .data = f,
                                              .send = keep_sent,
                                              .is_receiving = is_receiving};

    assert_int_equal(vxc_fetch_create(&options, &f->fetch, &f->err), 0);
}

static void init(struct fixture *f, int mebibytes)
{
    struct vxc_snapshot_write_options write = {.compression = VXC_SNAPSHOT_CODEC_LZ4,
                                               .node_id = PEER};

    memset(f, 0, sizeof *f);
    memcpy(write.cluster_id, cluster_id, sizeof cluster_id);
    driver_init(&f->d, 5, true);
    (void)snprintf(f->image, sizeof f->image, "%s/image", f->d.folder);
    (void)snprintf(f->incoming, sizeof f->incoming, "%s/incoming", f->d.folder);
    fill_state(&f->d, mebibytes);
    assert_int_equal(vxc_snapshot_write(f->d.store, f->image, &write, NULL, &f->info, &f->err), 0);
    read_file(f->image, &f->bytes, &f->size);
    f->clock = (struct vxc_clock){.data = f, .monotonic_ns = monotonic_ns};
    f->now_ms = 1000000;
    f->logger = (struct vxc_logger){.sink = drop_line};
    f->name = IMAGE;
    create(f);
}

static void deinit(struct fixture *f)
{
    vxc_fetch_free(f->fetch);
    assert_int_not_equal(access(f->incoming, F_OK), 0); /* nothing is left of it */
    free(f->bytes);
    (void)remove(f->image);
    driver_deinit(&f->d);
}

static void begin(struct fixture *f)
{
    vxc_fetch_begin(f->fetch, PEER, f->info.applied_index, 0, cluster_id);
}

static void give_name(struct fixture *f, uint64_t name)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE};

    m.peer_image.image = name;
    m.peer_image.state_bytes = f->info.raw_bytes;
    m.peer_image.index = f->info.applied_index;
    m.peer_image.index_term = f->info.applied_term;
    vxc_fetch_on_message(f->fetch, PEER, &m);
}

static void give_bytes(struct fixture *f, uint64_t name, uint64_t offset, int code,
                       const uint8_t *bytes, size_t size)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_BYTES};

    m.peer_image_bytes.image = name;
    m.peer_image_bytes.offset = offset;
    m.peer_image_bytes.code = code;
    m.peer_image_bytes.bytes = vxc_slice(bytes, size);
    vxc_fetch_on_message(f->fetch, PEER, &m);
}

static struct vxc_message take_sent(struct fixture *f)
{
    struct vxc_message m = f->sent[0];

    f->sent_count--;
    memmove(f->sent, f->sent + 1, (size_t)f->sent_count * sizeof m);
    return m;
}

/* Answers the oldest question as a peer does. */
static void answer(struct fixture *f, const struct vxc_message *m)
{
    const struct vxc_msg_peer_image_read *r = &m->peer_image_read;

    if (m->kind == VXC_KIND_PEER_IMAGE_WANT) {
        if (f->name != 0) {
            give_name(f, f->name);
        } else {
            give_bytes(f, 0, 0, VXC_EBUSY, NULL, 0);
        }
    } else if (r->image != f->name) {
        give_bytes(f, r->image, r->offset, VXC_ENOTFOUND, NULL, 0);
    } else if (r->offset + r->size <= f->size) {
        give_bytes(f, r->image, r->offset, 0, f->bytes + r->offset, r->size);
    } else {
        if (r->offset < f->size) {
            give_bytes(f, r->image, r->offset, 0, f->bytes + r->offset, f->size - r->offset);
        }
        give_bytes(f, r->image, vxc_max_u64(r->offset, f->size), 0, NULL, 0);
    }
}

static void pass_time(struct fixture *f, uint64_t ms)
{
    f->now_ms += ms;
    (void)vxc_fetch_turn(f->fetch);
}

/* Answers all, until it is ready or has failed, or `answers` were given. */
static enum vxc_fetch_state go_on(struct fixture *f, int answers)
{
    enum vxc_fetch_state state;

    while ((state = vxc_fetch_state(f->fetch)) != VXC_FETCH_READY && state != VXC_FETCH_FAILED) {
        if (state == VXC_FETCH_VERIFYING) {
            (void)vxc_fetch_turn(f->fetch);
            (void)poll(NULL, 0, 1);
        } else if (f->sent_count == 0) {
            (void)poll(NULL, 0, 1); /* for the thread */
            pass_time(f, VXC_PEER_SNAPSHOT_RETRY_MS / 10);
        } else if (answers-- > 0) {
            struct vxc_message m = take_sent(f);

            answers += m.kind == VXC_KIND_PEER_IMAGE_WANT && state == VXC_FETCH_RECEIVING;
            answer(f, &m);
        } else {
            break;
        }
    }
    return state;
}

static void await_state(struct fixture *f, enum vxc_fetch_state state)
{
    for (const time_t start_s = test_now_s(); vxc_fetch_state(f->fetch) != state;
         test_check_hang(start_s)) {
        (void)vxc_fetch_turn(f->fetch);
        (void)poll(NULL, 0, 1);
    }
}

static const char *part_of(const struct fixture *f)
{
    static char path[4300];

    (void)snprintf(path, sizeof path, "%s/image.part", f->incoming);
    return path;
}

/* Returns when the thread has unpacked most of these pieces. */
static void receive_pieces(struct fixture *f, int pieces)
{
    struct stat status;

    assert_int_equal(go_on(f, 1 + pieces), VXC_FETCH_RECEIVING);
    for (const time_t start_s = test_now_s();
         stat(part_of(f), &status) != 0 ||
         status.st_size < pieces * (off_t)VXC_MIB - (off_t)VXC_MIB / 4;
         test_check_hang(start_s)) {
        (void)poll(NULL, 0, 1);
    }
}

/* The state lies there, whole. */
static void check_ready(struct fixture *f)
{
    struct vxc_verify_report report;
    char path[4300];

    if (vxc_fetch_state(f->fetch) != VXC_FETCH_READY) {
        fail_msg("%s", vxc_fetch_error(f->fetch)->text);
    }
    (void)snprintf(path, sizeof path, "%s/state", f->incoming);
    assert_int_equal(vxc_verify_state(path, &report, &f->err), 0);
    assert_int_equal(report.applied_index, f->info.applied_index);
    assert_int_equal(report.digest, f->info.digest);
    assert_int_equal(vxc_fetch_metadata(f->fetch)->applied_index, f->info.applied_index);
    assert_int_equal(vxc_fetch_metadata(f->fetch)->applied_term, f->info.applied_term);
}

static void check_failed(struct fixture *f, int code, const char *text)
{
    assert_int_equal(vxc_fetch_state(f->fetch), VXC_FETCH_FAILED);
    assert_int_equal(vxc_fetch_error(f->fetch)->code, code);
    if (strstr(vxc_fetch_error(f->fetch)->text, text) == NULL) {
        fail_msg("\"%s\" without \"%s\"", vxc_fetch_error(f->fetch)->text, text);
    }
    assert_int_not_equal(access(f->incoming, F_OK), 0);
}

static void a_snapshot_is_fetched_with_a_limited_number_of_chunks_in_flight(void **state)
{
    struct fixture f;
    uint64_t done;
    uint64_t total;

    (void)state;
    init(&f, 9);
    begin(&f);
    assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_REQUESTING);
    receive_pieces(&f, 3);
    vxc_fetch_progress(f.fetch, &done, &total);
    assert_in_range(done, 1, total - 1);
    assert_int_equal(total, f.info.raw_bytes);
    (void)go_on(&f, 1000);
    check_ready(&f);
    assert_int_equal(f.most_under_way, VXC_PEER_SNAPSHOT_INFLIGHT);
    assert_in_range(f.reads - f.size / VXC_PEER_SNAPSHOT_READ_SIZE, 1,
                    1 + VXC_PEER_SNAPSHOT_INFLIGHT);
    deinit(&f);
}

static void the_download_becomes_the_state_file_without_a_copy(void **state)
{
    struct stat part, unpacked;
    struct fixture f;
    char path[4300];

    (void)state;
    init(&f, 9);
    begin(&f);
    receive_pieces(&f, 5);
    assert_int_equal(stat(part_of(&f), &part), 0);
    (void)snprintf(path, sizeof path, "%s/state", f.incoming);
    assert_int_not_equal(access(path, F_OK), 0);
    (void)go_on(&f, 1000);
    check_ready(&f);
    (void)snprintf(path, sizeof path, "%s/state/data.mdb", f.incoming);
    assert_int_equal(stat(path, &unpacked), 0);
    assert_int_equal(unpacked.st_ino, part.st_ino);
    deinit(&f);
}

static void a_slow_disk_throttles_the_transfer_without_a_timeout(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 12);
    disk_blocks = true;
    begin(&f);
    while (f.sent_count > 0) {
        const struct vxc_message m = take_sent(&f);

        answer(&f, &m);
    }
    pass_time(&f, 2 * VXC_PEER_SNAPSHOT_SILENCE_MS);
    disk_blocks = false;
    assert_int_equal(f.reads, VXC_SNAPSHOT_BUFFER_BYTES / VXC_PEER_SNAPSHOT_READ_SIZE);
    assert_int_equal(f.sent[0].peer_image_want.image, IMAGE); /* the peer keeps it */
    (void)go_on(&f, 1000);
    check_ready(&f);
    deinit(&f);
}

static int hang_fd = -1; /* a new child process writes to this before and after it hangs */

static void hang_in_child(void)
{
    enum { HANG_MS = 30000 };

    if (hang_fd >= 0 && write(hang_fd, "<", 1) == 1 && poll(NULL, 0, HANG_MS) == 0 &&
        write(hang_fd, ">", 1) == 1) {
        _exit(1);
    }
}

/* Members of the same site wait for this one as long as its activity changes. */
static void a_hung_verification_reports_no_progress_and_can_be_canceled(void **state)
{
    struct fixture f;
    uint64_t before, soon;
    int ends[2];
    char byte;

    (void)state;
    init(&f, 1);
    assert_int_equal(pipe(ends), 0);
    hang_fd = ends[1];
    begin(&f);
    while (f.sent_count > 0) {
        const struct vxc_message m = take_sent(&f);

        answer(&f, &m);
    }
    assert_int_equal(read(ends[0], &byte, 1), 1);
    before = vxc_fetch_progress_counter(f.fetch);
    pass_time(&f, 100);
    soon = vxc_fetch_progress_counter(f.fetch);
    pass_time(&f, VXC_SITE_SNAPSHOT_STALL_MS);
    assert_true(before < soon && soon == vxc_fetch_progress_counter(f.fetch));
    vxc_fetch_end(f.fetch);
    hang_fd = -1;
    assert_int_equal(close(ends[1]), 0);
    assert_int_equal(read(ends[0], &byte, 1), 0);
    assert_int_equal(close(ends[0]), 0);
    assert_int_not_equal(access(f.incoming, F_OK), 0);
    deinit(&f);
}

static void an_unpack_error_fails_the_fetch_early(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 9);
    assert_int_equal(close(creat(f.incoming, 0600)), 0); /* in the way of the directory */
    begin(&f);
    assert_int_equal(go_on(&f, 4), VXC_FETCH_RECEIVING);
    await_state(&f, VXC_FETCH_FAILED);
    assert_int_equal(unlink(f.incoming), 0);
    check_failed(&f, VXC_EIO, "cannot create a file");
    deinit(&f);
}

static void a_fetch_resumes_after_a_disconnect_at_any_chunk(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 6);
    for (int pieces = 0; pieces < 7; pieces++) {
        f.sent_count = 0;
        begin(&f);
        assert_int_equal(go_on(&f, 1 + pieces), VXC_FETCH_RECEIVING);
        f.sent_count = 0; /* the connection is gone, and all that was under way */
        f.refuses = VXC_ECLOSED;
        for (int i = 0; i < 10; i++) {
            pass_time(&f, VXC_PEER_SNAPSHOT_RETRY_MS);
        }
        assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_RECEIVING);
        f.refuses = 0;
        f.reads = 0;
        (void)go_on(&f, 1000);
        check_ready(&f);
        /* nothing came twice */
        assert_int_equal(f.first_offset, (uint64_t)pieces * VXC_PEER_SNAPSHOT_READ_SIZE);
    }
    deinit(&f);
}

static void a_corrupt_chunk_is_rejected_and_requested_again(void **state)
{
    struct fixture f;
    uint8_t *spoiled = malloc(VXC_PEER_SNAPSHOT_READ_SIZE);

    (void)state;
    init(&f, 4);
    for (size_t at = 0; at < VXC_PEER_SNAPSHOT_READ_SIZE; at += 99991) {
        begin(&f);
        assert_int_equal(go_on(&f, 2), VXC_FETCH_RECEIVING);
        for (int piece = 0; piece < 2; piece++) {
            struct vxc_message m = take_sent(&f);
            const struct vxc_msg_peer_image_read *r = &m.peer_image_read;

            memcpy(spoiled, f.bytes + r->offset, r->size);
            spoiled[at] ^= 1;
            give_bytes(&f, IMAGE, r->offset, 0, spoiled, r->size);
        }
        f.sent_count = 0;
        f.reads = 0;
        await_state(&f, VXC_FETCH_REQUESTING);
        assert_in_range(f.sent[0].peer_image_want.offset, VXC_MIB + at - 2 * 65536, VXC_MIB + at);
        (void)go_on(&f, 1000);
        check_ready(&f);
        assert_true(f.first_offset > VXC_MIB / 2);
        f.sent_count = 0;
    }
    free(spoiled);
    deinit(&f);
}

/* A piece of another size, another place, another image, another peer. */
static void unrequested_chunks_are_ignored(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_BYTES};
    struct fixture f;

    (void)state;
    init(&f, 4);
    begin(&f);
    assert_int_equal(go_on(&f, 1), VXC_FETCH_RECEIVING);
    give_bytes(&f, IMAGE + 1, 0, 0, f.bytes, 1000);
    give_bytes(&f, IMAGE, 1, 0, f.bytes, 1000);
    give_bytes(&f, IMAGE, 1 << 20, 0, f.bytes + (1 << 20), 1 << 20);
    give_bytes(&f, IMAGE, 1, 0, f.bytes, 0);
    give_bytes(&f, IMAGE, 0, VXC_EBUSY, f.bytes, 1000);
    m.peer_image_bytes.image = IMAGE;
    m.peer_image_bytes.bytes = vxc_slice(f.bytes, 1000);
    vxc_fetch_on_message(f.fetch, OTHER, &m);
    give_bytes(&f, IMAGE, 0, 0, f.bytes, 100); /* less than was asked for is fine */
    give_bytes(&f, IMAGE, 0, 0, f.bytes, 100); /* and twice does no harm */
    f.sent_count = 0;
    (void)go_on(&f, 1000);
    check_ready(&f);
    deinit(&f);
}

static void repeated_corruption_fails_the_fetch(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 3);
    f.bytes[f.size / 2] ^= 1;
    begin(&f);
    (void)go_on(&f, 1000);
    check_failed(&f, VXC_ECORRUPT, "checksum mismatch in a chunk");
    f.bytes[f.size / 2] ^= 1;
    f.sent_count = 0;
    begin(&f);
    (void)go_on(&f, 1000);
    check_ready(&f);
    deinit(&f);
}

static void a_fetch_restarts_if_the_snapshot_changes_and_fails_if_it_is_gone(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 5);
    begin(&f);
    assert_int_equal(go_on(&f, 3), VXC_FETCH_RECEIVING);
    f.name = IMAGE + 1; /* the peer was restarted, say */
    give_name(&f, f.name);
    f.sent_count = 0;
    (void)go_on(&f, 1000);
    check_ready(&f);
    f.sent_count = 0;
    begin(&f);
    assert_int_equal(go_on(&f, 3), VXC_FETCH_RECEIVING);
    f.name = 0; /* it has none any more, and says so */
    (void)go_on(&f, 1000);
    check_failed(&f, VXC_ENOTFOUND, "no longer available");
    deinit(&f);
}

static void a_fetch_waits_while_the_peer_creates_the_snapshot(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 2);
    f.name = 0;
    begin(&f);
    assert_int_equal(go_on(&f, 100), VXC_FETCH_REQUESTING); /* busy a hundred times */
    f.name = IMAGE;
    (void)go_on(&f, 1000);
    check_ready(&f);
    f.sent_count = 0;
    begin(&f);
    give_bytes(&f, 0, 0, VXC_ENOTFOUND, NULL, 0);
    check_failed(&f, VXC_ENOTFOUND, "no snapshot");
    deinit(&f);
}

static void a_fetch_times_out_if_the_peer_does_not_respond(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 3);
    for (int answers = 0; answers < 3; answers++) {
        f.sent_count = 0;
        begin(&f);
        (void)go_on(&f, answers);
        f.refuses = VXC_ECLOSED;
        for (uint64_t ms = 0; ms < VXC_PEER_SNAPSHOT_SILENCE_MS; ms += 500) {
            assert_int_not_equal(vxc_fetch_state(f.fetch), VXC_FETCH_FAILED);
            pass_time(&f, 500);
        }
        check_failed(&f, VXC_ETIMEOUT, "did not respond");
        f.refuses = 0;
    }
    deinit(&f);
}

static void a_foreign_or_outdated_snapshot_is_rejected_by_its_header(void **state)
{
    static const uint8_t foreign[VXC_SNAPSHOT_CLUSTER_ID_SIZE] = {9};
    struct fixture f;

    (void)state;
    init(&f, 3);
    vxc_fetch_begin(f.fetch, PEER, 1, 0, foreign);
    (void)go_on(&f, 2);
    await_state(&f, VXC_FETCH_FAILED);
    check_failed(&f, VXC_EFOREIGN, "a different cluster");
    f.sent_count = 0;
    vxc_fetch_begin(f.fetch, PEER, 1, 0, NULL); /* a new member belongs to none yet */
    (void)go_on(&f, 1000);
    check_ready(&f);
    f.sent_count = 0;
    f.info.applied_index++; /* what the peer claims of it */
    begin(&f);
    (void)go_on(&f, 1000);
    check_failed(&f, VXC_ECORRUPT, "or later");
    deinit(&f);
}

/* A header, an index or a trailer that an announcement to the engine has is not for the fetch. */
static void raft_announcements_and_invalid_offers_do_not_start_a_download(void **state)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE};
    struct fixture f;

    (void)state;
    init(&f, 1);
    begin(&f);
    m.peer_image.term = 4;
    m.peer_image.image = IMAGE;
    m.peer_image.index = f.info.applied_index;
    vxc_fetch_on_message(f.fetch, PEER, &m);
    assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_REQUESTING);
    m.peer_image.term = 0;
    m.peer_image.index--; /* ends too early */
    vxc_fetch_on_message(f.fetch, PEER, &m);
    assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_REQUESTING);
    m.peer_image.index++;
    vxc_fetch_on_message(f.fetch, PEER, &m);
    assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_RECEIVING);
    give_bytes(&f, IMAGE, 0, 0, f.bytes, 3); /* no snapshot is so small */
    give_bytes(&f, IMAGE, 3, 0, NULL, 0);
    await_state(&f, VXC_FETCH_REQUESTING); /* the header is incomplete */
    deinit(&f);
}

static void a_fetch_can_be_canceled_at_any_point_and_leaves_no_files(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 3);
    for (int answers = 0; answers < 6; answers++) {
        f.sent_count = 0;
        begin(&f);
        for (int i = 0; i < answers && f.sent_count > 0; i++) {
            struct vxc_message m = take_sent(&f);

            answer(&f, &m);
        }
        vxc_fetch_end(f.fetch);
        assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_NONE);
        assert_int_not_equal(access(f.incoming, F_OK), 0);
    }
    deinit(&f);
}

/* Its node ends, and starts again. */
static void restart(struct fixture *f)
{
    vxc_fetch_free(f->fetch);
    f->sent_count = 0;
    f->wants = f->reads = 0;
    create(f);
}

static void a_fetch_resumes_after_a_restart_from_its_stored_offset(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 9);
    for (int pieces = 1; pieces < 9; pieces++) {
        uint64_t stored;

        f.stored = 0;
        begin(&f);
        receive_pieces(&f, pieces);
        restart(&f);
        stored = vxc_max_u64(f.stored, (uint64_t)pieces * VXC_MIB / 3);
        begin(&f);
        assert_int_equal(f.sent[0].peer_image_want.image, IMAGE);
        assert_true(f.sent[0].peer_image_want.offset >= stored);
        (void)go_on(&f, 1000);
        check_ready(&f);
        assert_true(f.first_offset >= stored);
        f.sent_count = 0;
    }
    deinit(&f);
}

static void a_different_snapshot_after_a_restart_is_fetched_from_the_start(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 5);
    begin(&f);
    receive_pieces(&f, 3);
    f.name = IMAGE + 1;
    restart(&f);
    begin(&f);
    (void)go_on(&f, 1000);
    check_ready(&f);
    assert_int_equal(f.first_offset, 0);
    deinit(&f);
}

static void a_download_corrupted_by_a_power_failure_starts_over(void **state)
{
    enum { BYTES, TAIL, STATE, RECORD, LOSSES };
    struct fixture f;
    char record[4300];

    (void)state;
    init(&f, 6);
    (void)snprintf(record, sizeof record, "%s/image.source", f.incoming);
    for (int loss = 0; loss < LOSSES; loss++) {
        int fd;

        begin(&f);
        receive_pieces(&f, 4);
        restart(&f);
        fd = open(loss == RECORD ? record : part_of(&f), O_WRONLY | O_CLOEXEC);
        assert_int_equal(loss == TAIL    ? ftruncate(fd, VXC_MIB)
                         : loss == STATE ? unlink(part_of(&f))
                                         : pwrite(fd, "lost", 4, loss == RECORD ? 33 : 6000) - 4,
                         0);
        assert_int_equal(close(fd), 0);
        begin(&f);
        if (loss != RECORD) {
            (void)go_on(&f, 1);
            f.sent_count = 0;
            await_state(&f, VXC_FETCH_REQUESTING);
        }
        assert_int_equal(f.sent[0].peer_image_want.offset, 0);
        (void)go_on(&f, 1000);
        check_ready(&f);
        f.sent_count = 0;
    }
    deinit(&f);
}

static void an_unused_partial_download_is_deleted_after_the_idle_timeout(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 5);
    begin(&f);
    receive_pieces(&f, 3);
    restart(&f);
    pass_time(&f, VXC_SNAPSHOT_IDLE_MS - 1);
    assert_int_equal(access(f.incoming, F_OK), 0);
    pass_time(&f, 1);
    assert_int_not_equal(access(f.incoming, F_OK), 0);
    deinit(&f);
}

static void a_chunk_that_arrives_slowly_is_not_requested_again(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 2);
    begin(&f);
    assert_int_equal(go_on(&f, 1), VXC_FETCH_RECEIVING);
    f.receiving = true;
    for (int i = 0; i < 3; i++) {
        pass_time(&f, VXC_PEER_SNAPSHOT_SILENCE_MS / 2);
    }
    assert_int_equal(f.reads, VXC_PEER_SNAPSHOT_INFLIGHT);
    f.receiving = false;
    (void)go_on(&f, 1000);
    check_ready(&f);
    deinit(&f);
}

static void
a_snapshot_from_a_same_site_peer_must_have_the_term_that_the_primary_announced(void **state)
{
    struct fixture f;
    uint64_t term;

    (void)state;
    init(&f, 1);
    term = f.info.applied_term;
    for (int header_only = 0; header_only < 2; header_only++) {
        f.info.applied_term = term + (uint64_t)header_only; /* what the peer claims */
        vxc_fetch_begin(f.fetch, PEER, f.info.applied_index, term + 1, cluster_id);
        (void)go_on(&f, 1000);
        check_failed(&f, VXC_ENOTFOUND, "the primary announced term");
        f.sent_count = 0;
    }
    f.info.applied_term = term + (1ull << 44); /* of another epoch */
    vxc_fetch_begin(f.fetch, PEER, f.info.applied_index, term, cluster_id);
    (void)go_on(&f, 1000);
    check_failed(&f, VXC_ENOTFOUND, "the primary announced term");
    f.info.applied_term = term;
    vxc_fetch_begin(f.fetch, PEER, f.info.applied_index, term, cluster_id);
    (void)go_on(&f, 1000);
    check_ready(&f);
    deinit(&f);
}

static void a_fetch_from_a_same_site_peer_times_out_if_the_peer_stalls_or_is_silent(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 1);
    vxc_fetch_begin(f.fetch, PEER, f.info.applied_index, 1, cluster_id);
    for (uint64_t ms = 0; ms < 3 * VXC_SITE_SNAPSHOT_STALL_MS; ms += 1000) {
        assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_REQUESTING);
        f.sent_count = 0;
        give_bytes(&f, 0, ms < 2 * VXC_SITE_SNAPSHOT_STALL_MS ? ms : 1, VXC_EBUSY, NULL, 0);
        pass_time(&f, 1000);
    }
    check_failed(&f, VXC_ETIMEOUT, "no progress");
    vxc_fetch_begin(f.fetch, PEER, f.info.applied_index, 1, cluster_id);
    pass_time(&f, VXC_SITE_SNAPSHOT_SILENCE_MS);
    check_failed(&f, VXC_ETIMEOUT, "did not respond");
    deinit(&f);
}

static void a_partial_download_is_kept_if_a_same_site_peer_refuses_the_fetch(void **state)
{
    struct fixture f;

    (void)state;
    init(&f, 6);
    begin(&f);
    receive_pieces(&f, 4);
    vxc_fetch_free(f.fetch);
    create(&f);
    vxc_fetch_begin(f.fetch, PEER, f.info.applied_index, 1, cluster_id);
    give_bytes(&f, 0, 0, VXC_ENOTFOUND, NULL, 0);
    assert_int_equal(vxc_fetch_state(f.fetch), VXC_FETCH_FAILED);
    f.sent_count = 0;
    f.reads = 0;
    begin(&f);
    (void)go_on(&f, 1000);
    check_ready(&f);
    assert_true(f.first_offset > 2 * VXC_MIB);
    deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_chunk_that_arrives_slowly_is_not_requested_again),
        cmocka_unit_test(
            a_snapshot_from_a_same_site_peer_must_have_the_term_that_the_primary_announced),
        cmocka_unit_test(a_fetch_from_a_same_site_peer_times_out_if_the_peer_stalls_or_is_silent),
        cmocka_unit_test(a_partial_download_is_kept_if_a_same_site_peer_refuses_the_fetch),
        cmocka_unit_test(a_snapshot_is_fetched_with_a_limited_number_of_chunks_in_flight),
        cmocka_unit_test(the_download_becomes_the_state_file_without_a_copy),
        cmocka_unit_test(a_slow_disk_throttles_the_transfer_without_a_timeout),
        cmocka_unit_test(an_unpack_error_fails_the_fetch_early),
        cmocka_unit_test(a_fetch_resumes_after_a_disconnect_at_any_chunk),
        cmocka_unit_test(a_corrupt_chunk_is_rejected_and_requested_again),
        cmocka_unit_test(unrequested_chunks_are_ignored),
        cmocka_unit_test(repeated_corruption_fails_the_fetch),
        cmocka_unit_test(a_fetch_restarts_if_the_snapshot_changes_and_fails_if_it_is_gone),
        cmocka_unit_test(a_fetch_waits_while_the_peer_creates_the_snapshot),
        cmocka_unit_test(a_fetch_times_out_if_the_peer_does_not_respond),
        cmocka_unit_test(a_foreign_or_outdated_snapshot_is_rejected_by_its_header),
        cmocka_unit_test(raft_announcements_and_invalid_offers_do_not_start_a_download),
        cmocka_unit_test(a_fetch_can_be_canceled_at_any_point_and_leaves_no_files),
        cmocka_unit_test(a_hung_verification_reports_no_progress_and_can_be_canceled),
        cmocka_unit_test(a_fetch_resumes_after_a_restart_from_its_stored_offset),
        cmocka_unit_test(a_different_snapshot_after_a_restart_is_fetched_from_the_start),
        cmocka_unit_test(a_download_corrupted_by_a_power_failure_starts_over),
        cmocka_unit_test(an_unused_partial_download_is_deleted_after_the_idle_timeout),
    };

    return pthread_atfork(NULL, NULL, hang_in_child) + cmocka_run_group_tests(tests, NULL, NULL);
}
