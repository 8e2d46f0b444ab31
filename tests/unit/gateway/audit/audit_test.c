/* The audit log: outcomes that a real node cannot be made to have on demand, and the rate limit of
 * denials by the gateway's clock. tests/cli/audit.bats has the usual lines. */
#include "unit/gateway/gateway_fixture.h"

#include "base/log/stderr.h"
#include "fsm/tenants/user.h"
#include "gateway/audit/audit.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct vxc_buffer lines; /* with newlines, and a NUL behind them */

static void collect(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    assert_true(strlen(line) < VXC_LOG_LINE_SIZE - 1); /* it was not cut */
    lines.size -= lines.size > 0;
    assert_int_equal(vxc_buffer_append(&lines, line, strlen(line)), 0);
    assert_int_equal(vxc_buffer_append(&lines, "\n", 2), 0);
}

static unsigned logged(const char *part)
{
    unsigned count = 0;

    for (const char *at = lines.size > 0 ? (const char *)lines.data : "";
         (at = strstr(at, part)) != NULL; at++) {
        count++;
    }
    return count;
}

static int setup(void **state)
{
    const int rv = world_setup(state);
    struct world *w = *state;

    w->logger = (struct vxc_logger){.level = VXC_LOG_ERROR, .sink = collect};
    return rv;
}

static int teardown(void **state)
{
    const int rv = world_teardown(state);

    vxc_buffer_free(&lines);
    lines = (struct vxc_buffer){0};
    return rv;
}

static void pass_time(struct world *w, uint64_t ms)
{
    w->now_ms += ms;
    (void)vxc_gateway_turn(w->gateway);
}

static struct vxc_message user_set(const char *name)
{
    struct vxc_message m = message_of(VXC_KIND_USER_SET);

    m.user_set.name = text(name);
    return m;
}

/* ---- operator requests ---- */

static void a_change_is_logged_with_the_address_of_a_client_that_has_left(void **state)
{
    struct world *w = *state;
    struct vxc_message requests[] = {user_set("shop"), message_of(VXC_KIND_SESSION_EXPIRE),
                                     message_of(VXC_KIND_MEMBER_ADD)};

    requests[1].session_expire.session = 77;
    requests[2].member_add.id = 5;
    requests[2].member_add.address = text("10.0.0.5:7400");
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        struct client c;

        client_open(w, &c);
        (void)client_send(&c, &requests[i]);
        client_expect_nothing(&c);
        client_close(&c);
        world_commit(w);
        world_commit(w); /* a member is added in two steps */
    }
    assert_int_equal(logged("address=local what=user_set name=shop result=ok index="), 1);
    assert_int_equal(logged("address=local what=session_expire name=77 result=ok index="), 1);
    assert_int_equal(logged("address=local what=member_add name=5 result=ok index="), 1);
    assert_int_equal(logged(" member_address=\"10.0.0.5:7400\"\n"), 1);
    assert_int_equal(logged(" audit "), 3);
}

static void requests_rejected_before_the_raft_log_are_audited(void **state)
{
    struct world *w = *state;
    const struct vxc_message set = user_set("shop");
    struct vxc_message clear = message_of(VXC_KIND_MAP_CLEAR);
    struct client c;

    w->logger = (struct vxc_logger){.level = VXC_LOG_ERROR, .sink = collect};
    client_open(w, &c);
    w->replica.propose_code = VXC_EBUSY;
    client_expect_error(&c, client_send(&c, &set), VXC_EBUSY, "busy");
    clear.map_clear.map = text("m");
    client_expect_error(&c, client_send(&c, &clear), VXC_EBUSY, "busy");
    client_close(&c);
    assert_int_equal(logged("what=user_set name=shop result=EBUSY index=0 "), 1);
    assert_int_equal(logged("what=map_clear name=m result=EBUSY namespace=\"\" index=0\n"), 1);
}

static void a_change_with_an_unknown_outcome_is_audited_as_eunknown(void **state)
{
    struct world *w = *state;
    const struct vxc_message set = user_set("shop");
    struct vxc_message transfer = message_of(VXC_KIND_MEMBER_TRANSFER);
    struct client c;

    transfer.member_transfer.id = 2;
    client_open(w, &c);
    (void)client_send(&c, &transfer);
    client_expect_nothing(&c);
    client_close(&c);
    assert_int_equal(logged("what=member_transfer name=2 result=EUNKNOWN"), 1);
    client_open(w, &c);
    (void)client_send(&c, &set);
    client_expect_nothing(&c);
    world_follow(w, 2);
    client_close(&c);
    assert_int_equal(logged("what=user_set name=shop result=EUNKNOWN"), 1);
}

static void a_long_grant_list_is_split_across_audit_lines(void **state)
{
    enum { GRANTS = 12, NAME_SIZE = 160 };
    struct world *w = *state;
    char user[VXC_USER_NAME_SIZE_MAX + 1] = "";
    uint8_t name[NAME_SIZE];
    struct vxc_buffer grants = {0}, item = {0};
    const struct vxc_grant grant = {VXC_LEVEL_WRITE, {name, NAME_SIZE}, {name, NAME_SIZE}};
    struct vxc_message m;
    struct client c;

    memset(user, 'u', VXC_USER_NAME_SIZE_MAX);
    memset(name, '"', sizeof name); /* each byte is escaped */
    assert_int_equal(vxc_grant_encode(&grant, &item), 0);
    for (int i = 0; i < GRANTS; i++) {
        assert_int_equal(vxc_buffer_put_bytes(&grants, vxc_buffer_slice(&item)), 0);
    }
    m = user_set(user);
    m.user_set.grants = (struct vxc_list){GRANTS, vxc_buffer_slice(&grants)};
    client_open(w, &c);
    for (int json = 0; json < 2; json++) {
        w->logger.json = json;
        (void)client_send(&c, &m);
        client_expect_nothing(&c);
        world_commit(w);
        assert_true(client_next(&c, &(struct vxc_message){0}));
        assert_int_equal(logged("write:"), GRANTS);
        assert_int_equal(logged(user), GRANTS);
        assert_int_equal(logged(json ? "\"part\":12," : " part=12 "), 1);
        assert_int_equal(logged("certificates"), 1);
        assert_int_equal(logged("\"cut\""), 0);
        vxc_buffer_clear(&lines);
    }
    client_close(&c);
    vxc_buffer_free(&grants);
    vxc_buffer_free(&item);
}

static void a_dump_request_cannot_avoid_the_audit_log_by_passing_a_cursor(void **state)
{
    struct world *w = *state;
    struct vxc_message dump = message_of(VXC_KIND_DUMP);
    struct client c;

    dump.dump.cursor.present = true;
    client_open(w, &c);
    (void)client_send(&c, &dump);
    assert_true(client_next(&c, &(struct vxc_message){0}));
    client_close(&c);
    assert_int_equal(logged("what=dump name=- "), 1);
}

/* Returns the next cursor, which is borrowed from the client. */
static struct vxc_slice prune(struct client *c, struct vxc_slice cursor)
{
    struct vxc_message m = message_of(VXC_KIND_NAMESPACE_PRUNE);
    uint32_t id;

    m.namespace_prune.cursor.present = cursor.data != NULL;
    m.namespace_prune.cursor.bytes = cursor;
    id = client_send(c, &m);
    world_commit(c->world);
    client_expect(c, id, VXC_KIND_PRUNE_REPLY, &m);
    return m.prune_reply.next.bytes;
}

/* Appends a valid cursor, which needs more maps than one step examines. */
static void get_prune_cursor(struct world *w, struct vxc_buffer *cursor)
{
    struct vxc_slice next;
    struct client c;
    char name[16];

    for (unsigned i = 0; i <= 1000; i++) {
        (void)snprintf(name, sizeof name, "m%u", i);
        (void)fixture_run(&w->state,
                          &(struct vxc_command){.op = VXC_OP_MAP_CREATE, .name = text(name)});
    }
    client_open(w, &c);
    next = prune(&c, vxc_slice(NULL, 0));
    assert_int_equal(vxc_buffer_append(cursor, next.data, next.size), 0);
    client_close(&c);
    vxc_buffer_clear(&lines);
}

static void a_paged_namespace_prune_is_audited_once_even_if_it_starts_with_a_cursor(void **state)
{
    struct vxc_message m = message_of(VXC_KIND_USE_NAMESPACE);
    struct vxc_buffer cursor = {0};
    struct client c;
    uint32_t id;

    get_prune_cursor(*state, &cursor);
    client_open(*state, &c);
    (void)prune(&c, vxc_buffer_slice(&cursor));
    (void)prune(&c, vxc_buffer_slice(&cursor));
    assert_int_equal(logged("what=namespace_prune name=- result=ok namespace=\"\""), 1);

    m.use_namespace.namespace_name = text("shop");
    id = client_send(&c, &m);
    world_commit(*state);
    client_expect(&c, id, VXC_KIND_DONE_REPLY, &m);
    (void)prune(&c, vxc_buffer_slice(&cursor));
    (void)prune(&c, vxc_slice(NULL, 0));
    assert_int_equal(logged("what=namespace_prune name=- result=ok namespace=\"shop\""), 2);
    client_close(&c);
    vxc_buffer_free(&cursor);
}

/* ---- refusals ---- */

static void a_resume_with_a_wrong_secret_is_audited_with_the_session_id_but_no_secret(void **state)
{
    struct world *w = *state;
    struct vxc_message resume = message_of(VXC_KIND_SESSION_RESUME);
    struct client owner, c;
    char line[96];
    uint32_t id;

    client_open(w, &owner);
    resume.session_resume.session = client_open_session(&owner).session;
    resume.session_resume.secret = text("0123456789abcdef");
    client_open(w, &c);
    id = client_send(&c, &resume);
    client_expect_nothing(&c);
    world_commit(w);
    client_expect_error(&c, id, VXC_ESECRET, "");
    (void)snprintf(line, sizeof line, "what=session_resume name=%llu result=ESECRET left_out=0 ",
                   (unsigned long long)resume.session_resume.session);
    assert_int_equal(logged(line), 1);
    assert_int_equal(logged("0123456789abcdef"), 0);
    client_close(&c);
    client_close(&owner);
}

static void deny(struct world *w, const char *user, unsigned host, unsigned port, const char *path)
{
    char address[32];

    (void)snprintf(address, sizeof address, "10.0.%u.%u:%u", host / 256, host % 256, port);
    vxc_gateway_audit_http(w->gateway, &(struct vxc_http_denial){user, address, path, ""});
}

/* Sends a hello without a token, and disconnects. */
static void greet_anonymously(struct world *w, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);
    struct client c;

    m.hello = (struct vxc_msg_hello){.version_min = 1, .version_max = 1, .features = features};
    client_open(w, &c);
    client_expect(&c, client_send(&c, &m), VXC_KIND_HELLO_REPLY, &m);
    assert_true(m.hello_reply.refusal.size > 0);
    client_close(&c);
}

static void a_cluster_id_probe_is_not_audited_as_a_denial(void **state)
{
    enum { PROBE = 16 };
    struct world *w = *state;

    w->certificate = "stranger.example";
    greet_anonymously(w, PROBE);
    world_follow(w, 2);
    greet_anonymously(w, 0);
    assert_int_equal(logged("result=EDENIED"), 0);
    world_lead(w);
    greet_anonymously(w, 0);
    assert_int_equal(logged("what=hello name=- result=EDENIED"), 1);
}

static void denials_are_rate_limited_per_client_and_the_omitted_count_is_logged(void **state)
{
    struct world *w = *state;

    for (unsigned port = 1; port <= 100; port++) {
        deny(w, "noisy", 1, port, port == 100 ? "/last" : "/");
    }
    deny(w, "quiet", 1, 1, "/");
    deny(w, "noisy", 2, 1, "/");
    deny(w, NULL, 1, 1, "/");
    pass_time(w, VXC_LOGGER_RATE_LIMIT_MS - 1);
    assert_int_equal(logged(" audit "), 4);
    pass_time(w, 1);
    assert_int_equal(logged("10.0.0.1:100 what=http_get name=/last result=EDENIED left_out=98 "),
                     1);
    pass_time(w, VXC_LOGGER_RATE_LIMIT_MS);
    assert_int_equal(logged(" audit "), 5);
    deny(w, "noisy", 1, 1, "/");
    deny(w, "noisy", 1, 1, "/at-the-end");
    vxc_audit_flush(w->gateway);
    assert_int_equal(logged("name=/at-the-end result=EDENIED left_out=0 "), 1);
}

static void rate_limit_counters_are_bounded_and_one_user_cannot_exhaust_them(void **state)
{
    struct world *w = *state;

    for (unsigned host = 0; host < 1000; host++) {
        deny(w, "fleet", host, 1, "/");
        deny(w, NULL, host, 1, "/");
    }
    deny(w, "other", 1, 1, "/");
    assert_int_equal(logged("user=fleet "), VXC_AUDIT_VARIANTS_MAX + 1);
    assert_int_equal(logged("user=? "), VXC_AUDIT_CLIENTS_MAX + 1);
    assert_int_equal(logged("user=other "), 1);
    pass_time(w, VXC_LOGGER_RATE_LIMIT_MS);
    assert_int_equal(logged("left_out=990 "), 1); /* of 1000: ten lines */
    assert_int_equal(logged("left_out=742 "), 1); /* of 1000: 258 lines */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_cluster_id_probe_is_not_audited_as_a_denial),
        TEST(a_change_is_logged_with_the_address_of_a_client_that_has_left),
        TEST(requests_rejected_before_the_raft_log_are_audited),
        TEST(a_change_with_an_unknown_outcome_is_audited_as_eunknown),
        TEST(a_long_grant_list_is_split_across_audit_lines),
        TEST(a_dump_request_cannot_avoid_the_audit_log_by_passing_a_cursor),
        TEST(a_paged_namespace_prune_is_audited_once_even_if_it_starts_with_a_cursor),
        TEST(a_resume_with_a_wrong_secret_is_audited_with_the_session_id_but_no_secret),
        TEST(denials_are_rate_limited_per_client_and_the_omitted_count_is_logged),
        TEST(rate_limit_counters_are_bounded_and_one_user_cannot_exhaust_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
