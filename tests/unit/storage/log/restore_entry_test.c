/* How the log of a restored node begins: its record, its token, its first start. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/system/clock.h"
#include "storage/log/restore_entry.h"
#include "storage/log/vote.h"

enum { NODE = 7, BASE = 40, TERM = 3, TOKEN_AT = 4 };

static const uint8_t ENTRY[20] = {1, 2, 3, 4};

/* A folder with the data directories of restored nodes beside each other. */
struct place {
    char root[192];
};

static void path_of(const struct place *p, const char *data, const char *name, char out[330])
{
    (void)snprintf(out, 330, "%s/%s%s", p->root, data, name);
}

static struct vxc_log *open_log(const struct place *p, const char *data)
{
    const struct vxc_log_options options = {.io = VXC_LOG_IO_THREAD, .node_id = NODE};
    struct vxc_error err = {0};
    struct vxc_log *log;
    char path[330];

    path_of(p, data, "/log", path);
    if (vxc_log_open(path, &options, &log, &err) != 0) {
        fail_msg("%s", err.text);
    }
    return log;
}

static void vote(const struct place *p, const char *data, uint64_t term)
{
    struct vxc_vote vote;
    struct vxc_vote_file *file;
    char path[330];

    path_of(p, data, "/vote", path);
    assert_int_equal(vxc_vote_open(path, 1, NODE, &file, &vote, NULL), 0);
    vote = (struct vxc_vote){.term = term};
    assert_int_equal(vxc_vote_store(file, &vote), 0);
    vxc_vote_close(file);
}

/* As a restore does it. Returns the token. */
static uint64_t restore(const struct place *p, const char *data, uint64_t known)
{
    struct vxc_restore_entry b = {.index = BASE + 1,
                                  .term = TERM + 1,
                                  .vote_term = TERM + 2,
                                  .known_token = known,
                                  .token_offset = TOKEN_AT,
                                  .entry = vxc_slice(ENTRY, sizeof ENTRY)};
    const struct vxc_log_base base = {
        .index = BASE, .term = TERM, .configuration = vxc_slice_of_string("members")};
    struct vxc_log *log;
    char path[330];

    path_of(p, data, "", path);
    assert_int_equal(mkdir(path, 0700), 0);
    log = open_log(p, data);
    assert_int_equal(vxc_log_reset(log, &base, NULL), 0);
    assert_int_equal(vxc_restore_entry_append(path, log, &b, NULL), 0);
    vxc_log_close(log);
    vote(p, data, TERM + 2);
    assert_int_equal(vxc_restore_entry_write(path, &b, NULL), 0);
    return b.token;
}

/* The token in the log. */
static uint64_t token_of(const struct place *p, const char *data)
{
    struct vxc_log *log = open_log(p, data);
    struct vxc_log_entry entry;
    uint64_t token;

    assert_int_equal(vxc_log_last_index(log), BASE + 1);
    assert_int_equal(vxc_log_get(log, BASE + 1, &entry, NULL), 0);
    assert_int_equal(entry.term, TERM + 1);
    assert_int_equal(entry.type, VXC_LOG_COMMAND);
    assert_int_equal(entry.payload.size, sizeof ENTRY);
    assert_memory_equal(entry.payload.data, ENTRY, TOKEN_AT);
    token = vxc_load_u64(entry.payload.data + TOKEN_AT);
    vxc_log_close(log);
    return token;
}

static void start(const struct place *p, const char *data)
{
    struct vxc_error err = {0};
    char path[330];

    path_of(p, data, "", path);
    if (vxc_restore_entry_on_node_start(path, NODE, &err) != 0) {
        fail_msg("%s", err.text);
    }
}

static int set_up(void **state)
{
    static struct place p;
    const char *folder = getenv("TMPDIR");

    (void)snprintf(p.root, sizeof p.root, "%s/beginning.XXXXXX", folder == NULL ? "/tmp" : folder);
    *state = &p;
    return mkdtemp(p.root) == NULL ? -1 : 0;
}

static int tear_down(void **state)
{
    const struct place *p = *state;
    char command[230];

    (void)snprintf(command, sizeof command, "rm -rf '%s'", p->root);
    return system(command);
}

/* ---- tests ---- */

static void
the_fencing_token_after_a_restore_follows_the_clock_unless_a_known_one_is_higher(void **state)
{
    const uint64_t now = 1800000000000000;

    (void)state;
    assert_int_equal(vxc_restore_entry_first_token(now, 0), now + VXC_RESTORE_TOKENS_AHEAD);
    assert_int_equal(vxc_restore_entry_first_token(now, now), now + VXC_RESTORE_TOKENS_AHEAD);
    assert_int_equal(vxc_restore_entry_first_token(now, 2 * now),
                     2 * now + VXC_RESTORE_TOKENS_STEP + now / 1000);
    assert_int_equal(vxc_restore_entry_first_token(UINT64_MAX, now), now + VXC_RESTORE_TOKENS_STEP);
    assert_int_equal(vxc_restore_entry_first_token(UINT64_MAX - 5, 9), 9 + VXC_RESTORE_TOKENS_STEP);
}

static void every_truncation_and_bit_flip_of_the_record_is_detected(void **state)
{
    const struct vxc_restore_entry b = {.index = 5,
                                        .term = 4,
                                        .vote_term = 6,
                                        .known_token = 100,
                                        .token = 200,
                                        .started = true,
                                        .token_offset = 12,
                                        .entry = vxc_slice(ENTRY, sizeof ENTRY)};
    struct vxc_buffer bytes = {0};
    struct vxc_restore_entry read;

    (void)state;
    assert_int_equal(vxc_restore_entry_encode(&b, &bytes), 0);
    assert_int_equal(vxc_restore_entry_decode(vxc_buffer_slice(&bytes), &read), 0);
    assert_int_equal(read.index, 5);
    assert_int_equal(read.vote_term, 6);
    assert_int_equal(read.token, 200);
    assert_int_equal(read.token_offset, 12);
    assert_true(read.started);
    assert_true(vxc_slice_equal(read.entry, b.entry));
    for (size_t size = 0; size < bytes.size; size++) {
        assert_int_equal(vxc_restore_entry_decode(vxc_slice(bytes.data, size), &read),
                         VXC_ECORRUPT);
    }
    for (size_t bit = 0; bit < bytes.size * 8; bit++) {
        bytes.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_int_equal(vxc_restore_entry_decode(vxc_buffer_slice(&bytes), &read), VXC_ECORRUPT);
        bytes.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    vxc_buffer_free(&bytes);
}

static void encode_rejects_a_token_offset_outside_the_entry(void **state)
{
    struct vxc_restore_entry b = {.token_offset = 13, .entry = vxc_slice(ENTRY, sizeof ENTRY)};
    struct vxc_buffer bytes = {0};

    (void)state;
    assert_int_equal(vxc_restore_entry_encode(&b, &bytes), VXC_EINVAL);
    b = (struct vxc_restore_entry){.entry = vxc_slice(ENTRY, 7)};
    assert_int_equal(vxc_restore_entry_encode(&b, &bytes), VXC_EINVAL);
    assert_int_equal(bytes.size, 0);
}

static void only_the_first_start_after_a_restore_raises_the_next_fencing_token(void **state)
{
    const struct place *p = *state;
    const uint64_t restored = restore(p, "a", 0);
    uint64_t started;

    assert_int_equal(token_of(p, "a"), restored);
    start(p, "a");
    started = token_of(p, "a");
    assert_true(started > restored);
    start(p, "a");
    assert_int_equal(token_of(p, "a"), started);
}

static void
the_next_fencing_token_exceeds_those_of_the_snapshot_and_of_sibling_restores(void **state)
{
    const struct place *p = *state;
    const uint64_t far = 1ull << 60;
    uint64_t before, after;

    assert_true(restore(p, "a", 0) < far);
    before = restore(p, "b", far);
    assert_true(before > far + VXC_RESTORE_TOKENS_STEP);
    after = restore(p, "c", 0);
    assert_true(after > before + VXC_RESTORE_TOKENS_STEP);
    start(p, "a");
    assert_true(token_of(p, "a") > after + VXC_RESTORE_TOKENS_STEP);
}

/* A node of a release that knows nothing of the record has been primary here, or may have. */
static void the_entry_is_not_rewritten_if_it_may_have_been_replicated(void **state)
{
    const struct place *p = *state;
    const uint64_t first = restore(p, "a", 0);
    const uint64_t second = restore(p, "b", 0);
    struct vxc_log *log;

    vote(p, "a", TERM + 3);
    start(p, "a");
    assert_int_equal(token_of(p, "a"), first);
    log = open_log(p, "b");
    assert_int_equal(vxc_log_append(log, BASE + 2, TERM + 1, VXC_LOG_COMMAND, vxc_slice("x", 1)),
                     0);
    vxc_log_sync(log);
    vxc_log_close(log);
    start(p, "b");
    log = open_log(p, "b");
    assert_int_equal(vxc_log_last_index(log), BASE + 2);
    assert_int_equal(vxc_log_truncate(log, BASE + 2, NULL), 0);
    vxc_log_close(log);
    assert_int_equal(token_of(p, "b"), second);
}

/* The first start ended between removing the entry and writing the new one. */
static void a_missing_restore_entry_is_rewritten_at_start(void **state)
{
    const struct place *p = *state;
    const uint64_t restored = restore(p, "a", 0);
    struct vxc_log *log = open_log(p, "a");

    assert_int_equal(vxc_log_truncate(log, BASE + 1, NULL), 0);
    vxc_log_close(log);
    start(p, "a");
    assert_true(token_of(p, "a") > restored);
}

static void a_corrupt_record_is_ignored(void **state)
{
    const struct place *p = *state;
    const uint64_t restored = restore(p, "a", 0);
    char path[330];
    int fd;

    path_of(p, "a", "/" VXC_RESTORE_ENTRY_FILE, path);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, "?", 1, 30), 1);
    assert_int_equal(close(fd), 0);
    start(p, "a");
    assert_int_equal(token_of(p, "a"), restored);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_fencing_token_after_a_restore_follows_the_clock_unless_a_known_one_is_higher),
        TEST(every_truncation_and_bit_flip_of_the_record_is_detected),
        TEST(encode_rejects_a_token_offset_outside_the_entry),
        TEST(only_the_first_start_after_a_restore_raises_the_next_fencing_token),
        TEST(the_next_fencing_token_exceeds_those_of_the_snapshot_and_of_sibling_restores),
        TEST(the_entry_is_not_rewritten_if_it_may_have_been_replicated),
        TEST(a_missing_restore_entry_is_rewritten_at_start),
        TEST(a_corrupt_record_is_ignored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
