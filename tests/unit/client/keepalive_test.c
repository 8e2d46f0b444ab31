/* A session lives while the program does other things, against a real server; and nothing of the
 * program's runs on a thread that is not its own. */
#include "vxc/client.h"

#include "lib/daemon.h"
#include "lib/environment.h"

#include <poll.h>
#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LEASE_MS = 5000 }; /* renewed after a third: survives a stall of three seconds */

/* What was told, and whether it was on the thread that drives. */
struct told {
    pthread_t driver;
    int replies, puts, connected, disconnected, elsewhere;
    bool lost;
};

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct told *told = data;

    told->elsewhere += !pthread_equal(pthread_self(), told->driver);
    told->puts += notice->type == VXC_NOTICE_PUT;
    told->connected += notice->type == VXC_NOTICE_CONNECTED;
    told->disconnected += notice->type == VXC_NOTICE_DISCONNECTED;
    told->lost = told->lost || notice->type == VXC_NOTICE_SESSION_EXPIRED;
}

static void on_reply(void *data, const struct vxc_reply *reply)
{
    struct told *told = data;

    assert_int_equal(reply->code, 0);
    told->elsewhere += !pthread_equal(pthread_self(), told->driver);
    told->replies++;
}

static struct vxc_client *client_with_session(struct told *told, uint32_t lease_ms)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;

    *told = (struct told){.driver = pthread_self()};
    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    options.data = told;
    options.on_notice = on_notice;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    assert_int_equal(vxc_client_session_open(client, lease_ms, vxc_text("keeper")), 0);
    return client;
}

/* For several leases nobody calls anything: by the server's judgement, who ends another session
 * that is as old and that nobody keeps. */
static void work(void)
{
    struct told told;
    struct vxc_client *looped = client_with_session(&told, LEASE_MS);
    struct vxc_client *judge = client_with_session(&told, 3600000);
    struct vxc_request get = vxc_request(VXC_CALL_SESSION_GET);
    struct vxc_reply reply;
    bool found = true;

    (void)vxc_client_fd(looped); /* it is to be driven in a loop, and is not */
    get.id = vxc_client_session(looped);
    while (found) {
        assert_int_equal(vxc_client_call(judge, &get, &reply), 0);
        found = reply.found;
        vxc_reply_free(&reply);
        (void)poll(NULL, 0, 50);
    }
    vxc_client_free(looped);
    assert_int_equal(vxc_client_session_close(judge), 0);
    vxc_client_free(judge);
}

static void a_session_stays_alive_while_the_program_makes_no_calls(void **state)
{
    struct told told;
    struct vxc_client *client = client_with_session(&told, LEASE_MS);
    struct vxc_request acquire = vxc_request(VXC_CALL_LOCK_ACQUIRE);
    struct vxc_request release = vxc_request(VXC_CALL_LOCK_RELEASE);
    struct vxc_reply reply;

    (void)state;
    acquire.name = release.name = vxc_text("deploy");
    assert_int_equal(vxc_client_call(client, &acquire, &reply), 0);
    assert_true(reply.found);
    vxc_reply_free(&reply);
    work();
    assert_int_equal(vxc_client_call(client, &release, &reply), 0);
    assert_true(reply.found);
    vxc_reply_free(&reply);
    assert_false(told.lost);
    assert_int_equal(told.elsewhere, 0);
    assert_int_equal(vxc_client_session_close(client), 0);
    vxc_client_free(client);
}

static void callbacks_never_run_on_the_keepalive_thread(void **state)
{
    struct told told;
    struct vxc_client *client = client_with_session(&told, LEASE_MS);
    struct vxc_request watch = vxc_request(VXC_CALL_WATCH_ADD);
    struct vxc_request put = vxc_request(VXC_CALL_MAP_PUT);

    (void)state;
    watch.what = VXC_WATCHED_MAP;
    watch.name = put.name = vxc_text("watched");
    put.key = put.value = vxc_text("x");
    assert_int_equal(vxc_client_call(client, &watch, NULL), 0);
    assert_int_equal(vxc_client_submit(client, &put, &told, on_reply), 0);
    work();
    assert_int_equal(told.replies + told.puts, 0);
    assert_int_equal(vxc_client_pending(client), 1);
    while (vxc_client_pending(client) > 0 || told.puts == 0) {
        assert_true(vxc_client_wait(client, 1000) >= 0);
    }
    assert_int_equal(told.replies, 1);
    assert_int_equal(told.elsewhere, 0);
    /* The same in a loop of the program's that begins only now. */
    assert_int_equal(vxc_client_submit(client, &put, &told, on_reply), 0);
    work();
    while (told.replies < 2 || told.puts < 2) {
        struct pollfd fd = {.fd = vxc_client_fd(client), .events = vxc_client_poll_events(client)};
        (void)poll(&fd, 1, (int)vxc_client_timeout_ms(client));
        assert_true(vxc_client_dispatch(client) >= 0);
    }
    assert_false(told.lost);
    assert_int_equal(told.elsewhere, 0);
    vxc_client_free(client);
}

static void the_keepalive_thread_reconnects_and_resumes_the_session(void **state)
{
    struct told told;
    struct vxc_client *client = client_with_session(&told, 3600000);
    const uint64_t session = vxc_client_session(client);
    struct vxc_request get = vxc_request(VXC_CALL_SESSION_GET);
    struct vxc_session_record record = {0};
    struct vxc_client *judge;
    struct told other;
    struct vxc_reply reply;

    (void)state;
    told.connected = 0;
    daemon_kill(&server);
    daemon_start(&server);
    judge = client_with_session(&other, 3600000);
    get.id = session;
    while (!record.connected) {
        assert_int_equal(vxc_client_call(judge, &get, &reply), 0);
        assert_true(reply.found);
        assert_int_equal(vxc_session_record_read(reply.value, &record), 0);
        vxc_reply_free(&reply);
        (void)poll(NULL, 0, 10);
    }
    assert_int_equal(told.connected, 0);
    assert_int_equal(vxc_client_connect(client, NULL), 0);
    assert_int_equal(vxc_client_wait(client, 0) >= 0, 1);
    assert_int_equal(told.connected, 1);
    assert_int_equal(vxc_client_session(client), session);
    assert_int_equal(vxc_client_session_close(client), 0);
    assert_int_equal(vxc_client_session_close(judge), 0);
    vxc_client_free(client);
    vxc_client_free(judge);
}

/* Whoever gave its session away and does nothing does not take it back. */
static void the_keepalive_thread_does_not_reclaim_a_handed_over_session(void **state)
{
    struct told told, other;
    struct vxc_client *giver = client_with_session(&told, LEASE_MS);
    struct vxc_client *taker = client_with_session(&other, LEASE_MS);
    struct vxc_session_handle handle;

    (void)state;
    work(); /* it is kept until somebody takes it */
    vxc_client_session_handle(giver, &handle);
    work();
    assert_int_equal(vxc_client_session_close(taker), 0);
    assert_int_equal(vxc_client_session_resume(taker, &handle), 0);
    other.disconnected = 0;
    work();
    assert_int_equal(vxc_client_connect(taker, NULL), 0);
    assert_true(vxc_client_wait(taker, 0) >= 0);
    assert_int_equal(other.disconnected, 0);
    assert_int_equal(vxc_client_session(taker), handle.session);
    assert_int_equal(vxc_client_session_close(taker), 0);
    vxc_client_free(taker);
    vxc_client_free(giver);
}

#ifndef __SANITIZE_THREAD__ /* whose own threads do not outlive a fork */
/* As daemon(3) does it: the parent ends without a word, and the child goes on with all that it
 * had. */
static void a_forked_child_can_take_over_the_client(void **state)
{
    char closed = 0;
    int ends[2];
    pid_t parent, parent_of_child;

    (void)state;
    assert_int_equal(pipe(ends), 0);
    parent = fork();
    if (parent == 0) {
        struct told told;
        struct vxc_client *client = client_with_session(&told, 3600000);
        (void)poll(NULL, 0, 500); /* by now the library's thread drives */
        parent_of_child = getpid();
        if (fork() != 0) {
            _exit(0); /* or its thread would read the child's answers */
        }
        while (getppid() == parent_of_child) {
            (void)poll(NULL, 0, 1);
        }
        closed = vxc_client_session_close(client) == 0 ? 'y' : 'n';
        vxc_client_free(client);
        (void)!write(ends[1], &closed, 1);
        _exit(0);
    }
    assert_true(parent > 0);
    (void)close(ends[1]);
    assert_int_equal(waitpid(parent, NULL, 0), parent);
    assert_int_equal(read(ends[0], &closed, 1), 1);
    (void)close(ends[0]);
    assert_int_equal(closed, 'y');
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_session_stays_alive_while_the_program_makes_no_calls),
        cmocka_unit_test(callbacks_never_run_on_the_keepalive_thread),
        cmocka_unit_test(the_keepalive_thread_reconnects_and_resumes_the_session),
        cmocka_unit_test(the_keepalive_thread_does_not_reclaim_a_handed_over_session),
#ifndef __SANITIZE_THREAD__
        cmocka_unit_test(a_forked_child_can_take_over_the_client),
#endif
    };
    return cmocka_run_group_tests(tests, make_server, unmake_server);
}
