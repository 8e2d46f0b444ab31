/* Revocation and renewal of a token against a real server, in every way to drive a client. */
#include "vxc/client.h"

#include "lib/daemon.h"

#include <poll.h>
#include <stdatomic.h>

enum mode { BY_WAITING, BY_THREAD, BY_LOOP, BY_KEEPER };
enum { LEASE_MS = 3600000 }; /* longer than any test waits */

static char token[256];
static struct vxc_client *client;
static enum mode mode;
static atomic_int notices[VXC_NOTICE_DISCONNECTED + 1];
static char loss[512]; /* why a lock was lost */

/* Runs a shell command in the server's directory; `vxc` is the local operator. */
static void run(const char *command)
{
    char line[1024];

    (void)snprintf(line, sizeof line,
                   "cd '%s' && vxc() { '%s' -q --yes --timeout %ds -e %s \"$@\"; } && %s",
                   server.root, VXC_TESTS_VXC, TEST_HANG_S, server.endpoint, command);
    assert_int_equal(system(line), 0);
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    (void)data;
    if (notice->type == VXC_NOTICE_LOCK_LOST) {
        (void)snprintf(loss, sizeof loss, "%s", notice->text);
    }
    notices[notice->type]++;
}

static int set_up(void **state)
{
    struct vxc_client_options options = vxc_client_options();

    mode = *state == NULL ? BY_WAITING : *(const enum mode *)*state;
    for (size_t i = 0; i < sizeof notices / sizeof notices[0]; i++) {
        notices[i] = 0;
    }
    run("rm -f token new && vxc user add shop --grant write: --token-file token");
    (void)snprintf(token, sizeof token, "%s/token", server.root);
    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    options.on_notice = on_notice;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    return vxc_client_use_token(client, token);
}

static int tear_down(void **state)
{
    (void)state;
    (void)vxc_client_session_close(client); /* some tests end denied */
    vxc_client_free(client);
    run("vxc user remove shop");
    return 0;
}

/* The program's part of driving, for a moment. */
static void drive(void)
{
    if (mode == BY_LOOP) {
        struct pollfd poller = {.fd = vxc_client_fd(client),
                                .events = vxc_client_poll_events(client)};
        const int64_t timeout_ms = vxc_client_timeout_ms(client);

        assert_in_range(timeout_ms, 0, TEST_HANG_MS);
        (void)poll(&poller, 1, (int)timeout_ms);
        assert_true(vxc_client_dispatch(client) >= 0);
    } else if (mode == BY_THREAD) {
        (void)poll(NULL, 0, 1);
    } else {
        assert_true(vxc_client_wait(client, 100) >= 0);
    }
}

static void await_notices(int type, int count)
{
    for (const time_t start_s = test_now_s(); notices[type] < count; test_check_hang(start_s)) {
        drive();
    }
}

/* Waits without driving until the session is served again, which ends the silence. */
static void await_keeper(void)
{
    int64_t before_ms = 0, silence_ms;

    for (const time_t start_s = test_now_s();
         (silence_ms = vxc_client_silence_ms(client)) >= before_ms; test_check_hang(start_s)) {
        before_ms = silence_ms;
        (void)poll(NULL, 0, 1);
    }
}

static int put(void)
{
    return vxc_map_put(client, "m", vxc_text("k"), vxc_text("v"));
}

static void expect_denied(int code, const char *reason)
{
    assert_int_equal(code, VXC_EDENIED);
    assert_non_null(strstr(vxc_client_message(client), reason));
}

static void revoke_token(void)
{
    run("vxc user set shop --token-file new --revoke");
    await_notices(VXC_NOTICE_DISCONNECTED, 2); /* by the server, then for the refusal */
}

static void an_unusable_token_file_opens_no_connection(void **state)
{
    (void)state;
    run("mv token new");
    expect_denied(vxc_client_connect(client, NULL), token);
    run(": >token");
    expect_denied(put(), "the token file is empty");
    expect_denied(vxc_client_session_open(client, LEASE_MS, vxc_text("")), token);
    expect_denied(vxc_client_connect(client, NULL), token);
    assert_false(vxc_client_reached(client));
    run("printf '\\357\\273\\277%s \\r\\n' \"$(cat new)\" >token");
    assert_int_equal(put(), 0);
}

static void session_lock_and_watch_survive_a_token_renewal(void **state)
{
    struct vxc_request watch = vxc_request(VXC_CALL_WATCH_ADD);
    uint64_t session;

    (void)state;
    if (mode == BY_THREAD) {
        assert_int_equal(vxc_client_start(client), 0);
    } else if (mode == BY_LOOP) {
        (void)vxc_client_fd(client);
    }
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("")), 0);
    session = vxc_client_session(client);
    watch.what = VXC_WATCHED_MAP;
    watch.name = vxc_text("watched");
    assert_int_equal(vxc_client_call(client, &watch, NULL), 0);
    assert_int_equal(vxc_lock(client, "l", 0, NULL), 0);

    revoke_token();
    expect_denied(put(), "token");
    run(": >token");
    expect_denied(put(), "the token file is empty");
    run("mv new token");
    if (mode == BY_KEEPER) {
        await_keeper();
    }
    await_notices(VXC_NOTICE_CONNECTED, 2);
    run("vxc map put watched k v");
    await_notices(VXC_NOTICE_PUT, 1);
    assert_int_equal(vxc_client_session(client), session);
    assert_true(vxc_lock_is_held(client, "l"));
    assert_int_equal(vxc_unlock(client, "l"), 0);
}

static void
a_call_succeeds_if_a_revoked_token_is_replaced_during_the_connection_attempt(void **state)
{
    (void)state;
    mode = BY_LOOP;
    (void)vxc_client_fd(client);
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("")), 0);
    revoke_token();

    /* The stopped server delays its refusal of the old token until the file has been replaced. */
    assert_int_equal(kill(server.pid, SIGSTOP), 0);
    assert_int_equal(waitpid(server.pid, NULL, WUNTRACED), server.pid);
    for (const time_t start_s = test_now_s(); vxc_client_fd(client) < 0; test_check_hang(start_s)) {
        drive();
    }
    run("mv new token");
    assert_int_equal(kill(server.pid, SIGCONT), 0);
    assert_int_equal(put(), 0);
}

static void
a_token_denied_for_a_whole_lease_expires_the_session_and_reports_the_reason(void **state)
{
    (void)state;
    assert_int_equal(vxc_client_session_open(client, 2000, vxc_text("")), 0);
    assert_int_equal(vxc_lock(client, "lost", 0, NULL), 0);
    revoke_token();
    await_notices(VXC_NOTICE_SESSION_EXPIRED, 1);
    assert_non_null(strstr(loss, "access was denied"));
    assert_non_null(strstr(loss, "token"));
}

static void a_narrowed_grant_ends_the_session_with_the_reason(void **state)
{
    (void)state;
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("")), 0);
    assert_int_equal(vxc_lock(client, "narrowed", 0, NULL), 0);
    run("vxc user set shop --grant read:");
    await_notices(VXC_NOTICE_SESSION_EXPIRED, 1);
    assert_int_equal(notices[VXC_NOTICE_LOCK_LOST], 1);
    assert_int_equal(vxc_lock(client, "narrowed", 0, NULL), VXC_ESESSION);
    assert_non_null(strstr(loss, "permi"));
    assert_non_null(strstr(vxc_client_message(client), loss));
}

static void calls_of_a_denied_client_do_not_each_connect(void **state)
{
    int calls = 0;

    (void)state;
    assert_int_equal(put(), 0);
    revoke_token();
    for (const time_t start_s = test_now_s(); calls < 1000; calls++) {
        expect_denied(put(), "token");
        /* The shortest delay allows 20 attempts per second. */
        assert_true(notices[VXC_NOTICE_DISCONNECTED] <= 3 + 20 * (test_now_s() - start_s + 1));
    }
}

static void a_missing_permission_reconnects_only_for_a_new_token(void **state)
{
    (void)state;
    run("vxc user set shop --grant read: && vxc user add writer --grant write: --token-file new");
    for (int i = 0; i < 20; i++) {
        expect_denied(put(), "shop");
    }
    run(": >token");
    expect_denied(put(), "shop");
    assert_int_equal(notices[VXC_NOTICE_DISCONNECTED], 0);
    run("mv new token");
    expect_denied(put(), "shop");
    assert_int_equal(put(), 0);
    assert_int_equal(notices[VXC_NOTICE_DISCONNECTED], 1);
}

static void a_token_from_a_pipe_serves_later_connections(void **state)
{
    char command[300], path[32];
    FILE *pipe;

    (void)state;
    (void)snprintf(command, sizeof command, "cat '%s'", token);
    pipe = popen(command, "r");
    assert_non_null(pipe);
    (void)snprintf(path, sizeof path, "/dev/fd/%d", fileno(pipe));
    assert_int_equal(vxc_client_use_token(client, path), 0);
    assert_int_equal(put(), 0);
    run("vxc user set shop --grant read:");
    await_notices(VXC_NOTICE_CONNECTED, 2);
    expect_denied(put(), "shop");
    assert_int_equal(pclose(pipe), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define RENEWAL(way)                                                                               \
    {                                                                                              \
        "renewal " #way, session_lock_and_watch_survive_a_token_renewal, set_up, tear_down,        \
            &(enum mode)                                                                           \
        {                                                                                          \
            way                                                                                    \
        }                                                                                          \
    }
    const struct CMUnitTest tests[] = {
        TEST(an_unusable_token_file_opens_no_connection),
        RENEWAL(BY_WAITING),
        RENEWAL(BY_THREAD),
        RENEWAL(BY_LOOP),
        RENEWAL(BY_KEEPER),
        TEST(a_call_succeeds_if_a_revoked_token_is_replaced_during_the_connection_attempt),
        TEST(a_token_denied_for_a_whole_lease_expires_the_session_and_reports_the_reason),
        TEST(a_narrowed_grant_ends_the_session_with_the_reason),
        TEST(calls_of_a_denied_client_do_not_each_connect),
        TEST(a_missing_permission_reconnects_only_for_a_new_token),
        TEST(a_token_from_a_pipe_serves_later_connections),
    };

    return cmocka_run_group_tests(tests, make_server, unmake_server);
}
