/* Sessions whose client ended, against a real server: that of a process which was killed ends soon,
 * with its locks and its places in queues; that of a client which was freed, or gave its handle
 * away, lives for its whole lease. */
#include "vxc/client.h"

#include "lib/daemon.h"
#include "lib/environment.h"
#include "lib/packet_loss.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* Children of a fork start threads here, which the sanitizer for threads refuses unless it is
 * told. */
const char *__tsan_default_options(void); /* NOLINT: its name is the sanitizer's */
const char *__tsan_default_options(void)  /* NOLINT */
{
    return "die_after_fork=0";
}

enum { LEASE_MS = 3600000 }; /* longer than any test waits */

static struct vxc_client *client_with_session(void)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;

    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("grace")), 0);
    return client;
}

static bool acquire(struct vxc_client *client, const char *name, int64_t wait_ms)
{
    struct vxc_request r = vxc_request(VXC_CALL_LOCK_ACQUIRE);
    struct vxc_reply reply;
    bool found;

    r.name = vxc_text(name);
    r.number = wait_ms;
    assert_int_equal(vxc_client_call(client, &r, &reply), 0);
    found = reply.found;
    vxc_reply_free(&reply);
    return found;
}

/* How many wait for the lock. */
static uint64_t waiting(struct vxc_client *client, const char *name)
{
    struct vxc_request r = vxc_request(VXC_CALL_LOCK_GET);
    struct vxc_lock_record record = {0};
    struct vxc_reply reply;

    r.name = vxc_text(name);
    assert_int_equal(vxc_client_call(client, &r, &reply), 0);
    assert_true(!reply.found || vxc_lock_record_read(reply.value, &record) == 0);
    vxc_reply_free(&reply);
    return record.waiting;
}

/* A process that acquires a lock, says so, and waits for its end. */
static pid_t start_process(const char *name, bool says_when_acquired)
{
    char said;
    int ends[2];
    pid_t child;

    assert_int_equal(pipe(ends), 0);
    child = fork();
    if (child == 0) {
        struct vxc_client *client = client_with_session();
        if (!says_when_acquired) {
            assert_int_equal(write(ends[1], "", 1), 1);
        }
        if (acquire(client, name, -1)) {
            assert_int_equal(write(ends[1], "", 1), 1);
        }
        for (;;) {
            (void)vxc_client_wait(client, 1000);
        }
    }
    assert_true(child > 0);
    assert_int_equal(read(ends[0], &said, 1), 1);
    (void)close(ends[0]);
    (void)close(ends[1]);
    return child;
}

static void kill_process(pid_t child)
{
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, NULL, 0), child);
}

static void the_lock_of_a_killed_holder_is_free_soon(void **state)
{
    const pid_t holder = start_process("holder", true);
    struct vxc_client *client = client_with_session();

    (void)state;
    assert_false(acquire(client, "holder", 0));
    kill_process(holder);
    assert_true(acquire(client, "holder", 60000));
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static void a_killed_waiter_does_not_keep_the_lock(void **state)
{
    struct vxc_client *holder = client_with_session(), *next = client_with_session();
    pid_t waiter;

    (void)state;
    assert_true(acquire(holder, "waiter", 0));
    waiter = start_process("waiter", false);
    while (waiting(holder, "waiter") == 0) {
        (void)poll(NULL, 0, 1);
    }
    kill_process(waiter);
    assert_int_equal(vxc_client_session_close(holder), 0);
    assert_true(acquire(next, "waiter", 60000));
    assert_int_equal(vxc_client_session_close(next), 0);
    vxc_client_free(holder);
    vxc_client_free(next);
}

static void on_canceled(void *data, const struct vxc_reply *reply)
{
    assert_int_equal(reply->code, VXC_ECANCELED);
    ++*(int *)data;
}

/* Its session is left to its lease, but nobody would hear that the lock is there. */
static void a_freed_client_leaves_the_lock_queue(void **state)
{
    struct vxc_client *holder = client_with_session(), *waiter = client_with_session();
    struct vxc_request r = vxc_request(VXC_CALL_LOCK_ACQUIRE);
    int canceled = 0;

    (void)state;
    assert_true(acquire(holder, "queue", 0));
    r.name = vxc_text("queue");
    r.number = -1;
    assert_int_equal(vxc_client_submit(waiter, &r, &canceled, on_canceled), 0);
    while (waiting(holder, "queue") == 0) {
        assert_true(vxc_client_wait(waiter, 1) >= 0);
    }
    vxc_client_free(waiter);
    assert_int_equal(canceled, 1);
    /* vxc_client_free() does not wait for a slow commit. */
    for (const time_t start_s = test_now_s(); waiting(holder, "queue") != 0;
         test_check_hang(start_s)) {
        (void)poll(NULL, 0, 1);
    }
    assert_int_equal(vxc_client_session_close(holder), 0);
    vxc_client_free(holder);
}

/* By then the grace of all that ended before is over, too. */
static void outlast_a_grace(void)
{
    const pid_t holder = start_process("outlasted", true);
    struct vxc_client *client = client_with_session();

    kill_process(holder);
    assert_true(acquire(client, "outlasted", 60000));
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

/* As a proxy does that is started anew. */
static void reconnecting_within_the_grace_period_keeps_session_and_lock(void **state)
{
    struct vxc_client *holder = client_with_session(), *other = client_with_session();
    const uint64_t session = vxc_client_session(holder);

    (void)state;
    assert_true(acquire(holder, "broken", 0));
    assert_int_equal(vxc_client_start(holder), 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(vxc_client_connect(holder, NULL), 0);
        (void)shutdown(vxc_client_fd(holder), SHUT_RDWR); /* it may be on its way back */
    }
    outlast_a_grace();
    assert_false(acquire(other, "broken", 0));
    assert_int_equal(vxc_client_session(holder), session);
    assert_int_equal(vxc_client_session_close(holder), 0);
    assert_true(acquire(other, "broken", 0));
    assert_int_equal(vxc_client_session_close(other), 0);
    vxc_client_free(holder);
    vxc_client_free(other);
}

static void a_freed_or_handed_over_session_keeps_its_full_lease(void **state)
{
    struct vxc_client *freed = client_with_session(), *client = client_with_session();
    struct vxc_session_handle handle;
    pid_t giver;
    int ends[2];

    (void)state;
    assert_true(acquire(freed, "freed", 0));
    vxc_client_free(freed);
    /* And one that gives its handle away and is killed then. */
    assert_int_equal(pipe(ends), 0);
    giver = fork();
    if (giver == 0) {
        struct vxc_client *own = client_with_session();
        assert_true(acquire(own, "given", 0));
        vxc_client_session_handle(own, &handle);
        (void)waiting(own, "given"); /* the server has read what came before it */
        assert_int_equal(write(ends[1], &handle, sizeof handle), sizeof handle);
        for (;;) {
            (void)vxc_client_wait(own, 1000);
        }
    }
    assert_int_equal(read(ends[0], &handle, sizeof handle), sizeof handle);
    kill_process(giver);
    outlast_a_grace();
    assert_false(acquire(client, "freed", 0));
    assert_false(acquire(client, "given", 0));
    assert_int_equal(vxc_client_session_close(client), 0);
    assert_int_equal(vxc_client_session_resume(client, &handle), 0);
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    *(int *)data = notice->type;
}

/* Whoever cannot come back learns in time that others may have the locks: not after an hour of
 * lease. */
static void a_disconnected_session_is_reported_in_doubt_without_waiting_for_its_lease(void **state)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;
    int notice = 0;

    (void)state;
    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    options.data = &notice;
    options.on_notice = on_notice;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("grace")), 0);
    daemon_kill(&server);
    while (notice != VXC_NOTICE_SESSION_DOUBTFUL) {
        assert_true(vxc_client_wait(client, 1000) >= 0);
    }
    daemon_start(&server);
    while (notice != VXC_NOTICE_CONNECTED) {
        assert_true(vxc_client_wait(client, 1000) >= 0);
    }
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static void on_notice_of_doubt(void *data, const struct vxc_notice *notice)
{
    *(int *)data += notice->type == VXC_NOTICE_SESSION_DOUBTFUL;
}

/* A program that was stopped, or did other things, counts from when the connection was closed. */
static void the_grace_period_starts_at_the_close_even_if_noticed_late(void **state)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;
    struct pollfd closed = {.events = POLLRDHUP};
    int doubts = 0;
    int told = 0;

    (void)state;
    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    options.data = &doubts;
    options.on_notice = on_notice_of_doubt;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    vxc_client_close_grace(client, 500);
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("late")), 0);
    assert_true(vxc_client_dispatch(client) >= 0); /* from here on nobody else drives */
    closed.fd = vxc_client_fd(client);
    daemon_kill(&server);
    assert_int_equal(poll(&closed, 1, 60000), 1); /* the system may take its time to close it */
    (void)poll(NULL, 0, 600);                     /* longer than the grace */
    assert_int_equal(doubts, 0);
    while (told == 0) {
        told = vxc_client_dispatch(client); /* what the server said before its end comes first */
    }
    assert_true(told > 0);
    assert_int_equal(doubts, 1);
    daemon_start(&server);
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static struct vxc_client *holder_with_grace(const char *lock, uint32_t grace_ms, int *notice)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;

    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    options.ping_interval_ms = 500;
    options.data = notice;
    options.on_notice = on_notice;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    vxc_client_close_grace(client, grace_ms);
    assert_int_equal(vxc_client_session_open(client, LEASE_MS, vxc_text("grace")), 0);
    assert_true(acquire(client, lock, 0));
    return client;
}

static void the_client_closes_a_silent_connection_only_after_resuming_on_a_new_one(void **state)
{
    int notice = 0;
    struct vxc_client *client = holder_with_grace("parked", 1, &notice);
    const int fd = vxc_client_fd(client);

    (void)state;
    assert_true(drop_incoming_packets(fd));
    while (vxc_client_fd(client) == fd) {
        assert_true(vxc_client_wait(client, 10) >= 0);
    }
    outlast_a_grace();
    assert_int_equal(waiting(client, "parked"), 0);
    assert_true(vxc_lock_is_held(client, "parked"));
    assert_int_equal(fcntl(fd, F_GETFD), -1);
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static void lock_is_held_detects_a_closed_socket_without_running_the_event_loop(void **state)
{
    int notice = 0;
    struct vxc_client *paused = holder_with_grace("unseen", 100, &notice);
    struct vxc_client *next = client_with_session();

    (void)state;
    assert_int_equal(shutdown(vxc_client_fd(paused), SHUT_RDWR), 0);
    assert_true(acquire(next, "unseen", TEST_HANG_MS));
    assert_false(vxc_lock_is_held(paused, "unseen"));
    assert_int_equal(vxc_client_session_close(next), 0);
    vxc_client_free(next);
    vxc_client_free(paused);
}

static void a_lock_stays_held_across_a_graceful_server_restart(void **state)
{
    int notice = 0;
    struct vxc_client *client = holder_with_grace("restart", 1, &notice);

    (void)state;
    assert_true(vxc_client_dispatch(client) >= 0); /* from here on nobody else drives */
    assert_int_equal(kill(server.pid, SIGTERM), 0);
    assert_int_equal(waitpid(server.pid, NULL, 0), server.pid);
    (void)vxc_lock_is_held(client, "restart"); /* it sees the close before the announcement */
    daemon_start(&server);
    for (notice = 0; notice != VXC_NOTICE_CONNECTED;) {
        assert_true(vxc_client_wait(client, 10) >= 0);
        assert_true(vxc_lock_is_held(client, "restart"));
    }
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static void queued_acquires_block_no_other_call(void **state)
{
    enum { WAITERS = 20000, BATCH = 2000 };
    struct vxc_client *client = client_with_session();
    struct vxc_request r = vxc_request(VXC_CALL_LOCK_ACQUIRE);
    int canceled = 0;

    (void)state;
    assert_true(acquire(client, "many", 0));
    r.name = vxc_text("many");
    r.number = -1;
    for (int i = 1; i <= WAITERS; i++) {
        assert_int_equal(vxc_client_submit(client, &r, &canceled, on_canceled), 0);
        if (i % BATCH == 0) {
            assert_int_equal(waiting(client, "many"), i);
        }
    }
    daemon_kill(&server);
    daemon_start(&server);
    assert_true(acquire(client, "another", 0));
    assert_int_equal(waiting(client, "many"), WAITERS);
    vxc_client_free(client);
    assert_int_equal(canceled, WAITERS);
}

/* A reset counts from the last check, so the interval is lost from the grace period. */
static void a_holder_checks_its_connection_twenty_times_per_grace_period(void **state)
{
    struct vxc_client *client = client_with_session();

    (void)state;
    assert_true(acquire(client, "checked", 0));
    assert_in_range(vxc_client_timeout_ms(client), 0, 3000 / 20);
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_holder_checks_its_connection_twenty_times_per_grace_period),
        cmocka_unit_test(the_client_closes_a_silent_connection_only_after_resuming_on_a_new_one),
        cmocka_unit_test(lock_is_held_detects_a_closed_socket_without_running_the_event_loop),
        cmocka_unit_test(the_lock_of_a_killed_holder_is_free_soon),
        cmocka_unit_test(a_killed_waiter_does_not_keep_the_lock),
        cmocka_unit_test(a_freed_client_leaves_the_lock_queue),
        cmocka_unit_test(reconnecting_within_the_grace_period_keeps_session_and_lock),
        cmocka_unit_test(a_freed_or_handed_over_session_keeps_its_full_lease),
        cmocka_unit_test(a_disconnected_session_is_reported_in_doubt_without_waiting_for_its_lease),
        cmocka_unit_test(the_grace_period_starts_at_the_close_even_if_noticed_late),
        cmocka_unit_test(a_lock_stays_held_across_a_graceful_server_restart),
        cmocka_unit_test(queued_acquires_block_no_other_call),
    };
    return cmocka_run_group_tests(tests, make_server, unmake_server);
}
