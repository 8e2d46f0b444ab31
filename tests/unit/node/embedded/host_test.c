/* A host program that forks or changes its working directory while it has a node or a client. */
#include "unit/node/embedded_fixture.h"

#include "node/node_internal.h"
#include "storage/log/log_pending.h"
#include "storage/state/compact_copy.h"
#include "unit/tls/folder.h"
#include "vxc/client.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>

static struct place place;
static int lifeline[2]; /* workers exit when the test closes its end */

static int set_up(void **state)
{
    (void)state;
    make_place(&place);
    place.options.host = "127.0.0.1";
    return pipe(lifeline);
}

static int tear_down(void **state)
{
    (void)state;
    (void)close(lifeline[0]);
    (void)close(lifeline[1]);
    while (wait(NULL) > 0) {
    }
    remove_place(&place);
    return chdir("/");
}

/* A child that uses nothing of its parent and never calls exec. */
static pid_t fork_worker(void)
{
    const pid_t pid = fork();
    char byte;

    if (pid == 0) {
        (void)close(lifeline[1]);
        _exit((int)read(lifeline[0], &byte, 1));
    }
    assert_true(pid > 0);
    return pid;
}

static uint16_t port_of(const struct vxc_node *node)
{
    return (uint16_t)strtoul(strrchr(vxc_node_address(node), ':') + 1, NULL, 10);
}

static struct vxc_client *client_of(uint16_t port)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client;
    char address[32];

    (void)snprintf(address, sizeof address, "127.0.0.1:%u", port);
    options.endpoints = address;
    options.timeout_ms = TEST_HANG_MS;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    return client;
}

static void write_something(struct vxc_client *client)
{
    assert_int_equal(vxc_map_put(client, "m", vxc_text("k"), vxc_text("v")), 0);
}

static int connect_to(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void await_connections(uint64_t count)
{
    for (const time_t start_s = test_now_s(); stats_of(place.node).connections != count;
         test_check_hang(start_s)) {
        (void)poll(NULL, 0, 1);
    }
}

static void stop_when_waiting(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    if (strstr(line, "log_write_awaited") != NULL) {
        vxc_node_stop(place.node);
    }
}

static void the_wait_for_a_pending_write_can_be_canceled(void **state)
{
    int pending;

    (void)state;
    spawn(&place);
    vxc_node_free(place.node);
    assert_int_equal(chdir(place.data), 0);
    assert_int_equal(vxc_log_open_for_device(AT_FDCWD, "log/spare", O_CREAT, &pending), 0);
    place.options.log_level = VXC_LOG_WARN;
    place.options.on_log = stop_when_waiting;
    assert_int_equal(vxc_node_create(&place.options, &place.node, NULL), 0);
    assert_int_equal(vxc_node_start(place.node, NULL), VXC_ECANCELED);
    assert_int_equal(close(pending), 0);
}

/* ---- fork ---- */

static void a_node_restarts_on_its_port_while_a_forked_child_is_running(void **state)
{
    (void)state;
    spawn(&place);
    place.options.port = port_of(place.node);
    for (int i = 0; i < 3; i++) {
        (void)fork_worker();
        vxc_node_free(place.node);
        spawn(&place);
    }
}

/* The host gets no chance to release anything. */
static void a_forked_child_of_a_killed_process_holds_no_lock_port_or_connection(void **state)
{
    struct pollfd connection = {.events = POLLIN};
    uint16_t port;
    int report[2];
    pid_t host;
    char byte;

    (void)state;
    assert_int_equal(pipe(report), 0);
    host = fork();
    if (host == 0) {
        spawn(&place);
        port = port_of(place.node);
        (void)!write(report[1], &port, sizeof port);
        await_connections(1);
        if (fork() == 0) {
            (void)kill(getppid(), SIGKILL);
        }
        (void)close(lifeline[1]);
        _exit((int)read(lifeline[0], &byte, 1));
    }
    (void)close(report[1]);
    assert_int_equal(read(report[0], &port, sizeof port), sizeof port);
    connection.fd = connect_to(port);
    assert_int_equal(waitpid(host, NULL, 0), host);
    assert_int_equal(poll(&connection, 1, TEST_HANG_MS), 1);
    assert_true(read(connection.fd, &byte, 1) <= 0);
    place.options.port = port;
    start(&place);
    (void)close(connection.fd);
    (void)close(report[0]);
}

static void a_forked_child_does_not_keep_a_client_connection_open(void **state)
{
    struct vxc_client *client;

    (void)state;
    spawn(&place);
    client = client_of(port_of(place.node));
    write_something(client);
    (void)fork_worker();
    vxc_client_free(client);
    await_connections(0);
}

/* A compaction reads this copy to its end. Two megabytes of rows keep the pipe open until then. */
static void a_forked_child_does_not_keep_the_compaction_pipe_open(void **state)
{
    static char bytes[1 << 20];
    struct vxc_compact_copy copy;
    struct vxc_client *client;
    size_t got;

    (void)state;
    place.options.apply_each = true;
    spawn(&place);
    client = client_of(port_of(place.node));
    for (const char *key = "abcd"; *key != '\0'; key++) {
        assert_int_equal(
            vxc_map_put(client, "m", vxc_bytes(key, 1), vxc_bytes(bytes, sizeof bytes / 2)), 0);
    }
    vxc_client_free(client);
    vxc_node_free(place.node);
    start(&place);
    assert_int_equal(vxc_compact_copy_begin(&copy, place.node->store, NULL), 0);
    (void)fork_worker();
    (void)alarm(TEST_HANG_S);
    do {
        assert_int_equal(vxc_compact_copy_read(&copy, bytes, sizeof bytes, &got, NULL), 0);
    } while (got == sizeof bytes);
    vxc_compact_copy_end(&copy);
    (void)alarm(0);
}

static void the_exit_handlers_of_a_child_do_not_affect_the_parent(void **state)
{
    struct vxc_client *client;
    char endpoint[256];
    uint64_t token;
    int status;
    pid_t child;

    (void)state;
    spawn(&place);
    client = client_of(port_of(place.node));
    assert_int_equal(vxc_client_start(client), 0);
    assert_int_equal(vxc_client_session_open(client, 3600000, vxc_text("host")), 0);
    assert_int_equal(vxc_lock(client, "l", 0, &token), 0);
    child = fork();
    if (child == 0) {
        const bool rejected =
            !vxc_node_dispatch(place.node) && vxc_node_run(place.node) == VXC_EINVAL;

        (void)alarm(TEST_HANG_S);
        vxc_client_free(client);
        vxc_node_stop(place.node);
        vxc_node_join(place.node);
        vxc_node_free(place.node);
        _exit(rejected ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    write_something(client);
    assert_true(vxc_lock_is_held(client, "l"));
    (void)snprintf(endpoint, sizeof endpoint, "%s/endpoint", place.data);
    assert_int_equal(access(endpoint, F_OK), 0);
    vxc_client_free(client);
}

static void sigterm_for_a_forked_child_stops_only_the_child(void **state)
{
    struct vxc_client *client;
    int status;
    pid_t worker;

    (void)state;
    start(&place);
    assert_int_equal(vxc_node_handle_signals(place.node), 0);
    assert_int_equal(vxc_node_spawn(place.node, NULL), 0);
    worker = fork_worker();
    assert_int_equal(kill(worker, SIGTERM), 0);
    (void)alarm(TEST_HANG_S);
    assert_int_equal(waitpid(worker, &status, 0), worker);
    (void)alarm(0);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM);
    client = client_of(port_of(place.node));
    write_something(client);
    vxc_client_free(client);
}

/* ---- chdir ---- */

static atomic_int reloads, saves;

static void count_reloads(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    atomic_fetch_add(&reloads, strstr(line, "tls_files_read") != NULL);
}

static void on_saved(void *data, int code, const struct vxc_snapshot_info *info,
                     const char *message)
{
    (void)data;
    (void)info;
    (void)message;
    atomic_store(&saves, code == 0 ? 1 : code);
}

static void relative_paths_of_a_node_survive_chdir(void **state)
{
    struct vxc_error err = {0};

    (void)state;
    assert_int_equal(chdir(place.root), 0);
    assert_int_equal(vxc_tls_authority_create(place.root, 365, &err), 0);
    assert_int_equal(mkdir("elsewhere", 0700), 0);
    place.options.data = "./d";
    place.options.on_log = count_reloads;
    assert_int_equal(vxc_node_create_tls(&place.options, "node", &place.node, &err), 0);
    assert_int_equal(vxc_node_start(place.node, &err), 0);
    assert_int_equal(
        vxc_node_snapshot_begin(place.node, "s.snap", VXC_SNAPSHOT_LZ4, NULL, on_saved, &err), 0);

    assert_int_equal(chdir("elsewhere"), 0);
    assert_int_equal(utimensat(AT_FDCWD, "../node/tls.crt", (struct timespec[2]){0}, 0), 0);
    assert_true(vxc_node_reload(place.node));
    for (const time_t start_s = test_now_s(); reloads == 0 || saves == 0;
         test_check_hang(start_s)) {
        drive(place.node);
    }
    assert_int_equal(saves, 1);
    vxc_node_free(place.node);
    place.node = NULL;
    assert_int_equal(access("../s.snap", F_OK), 0);
    assert_int_equal(access("../d/clean", F_OK), 0);
}

static void relative_paths_of_a_client_survive_chdir(void **state)
{
    struct vxc_client *client;
    struct folder old;
    FILE *token;

    (void)state;
    folder_make(&old); /* an authority that the node does not use */
    assert_int_equal(vxc_tls_authority_create(place.root, 365, NULL), 0);
    assert_int_equal(chdir(place.root), 0);
    assert_int_equal(vxc_node_create_tls(&place.options, "node", &place.node, NULL), 0);
    assert_int_equal(vxc_node_start(place.node, NULL), 0);
    assert_int_equal(vxc_node_spawn(place.node, NULL), 0);
    assert_int_equal(rename(folder_at(&old, "client"), "own"), 0);
    token = fopen("token", "w"); /* filled below */
    assert_non_null(token);
    client = client_of(port_of(place.node));
    assert_int_equal(vxc_client_use_tls(client, "own", NULL), 0);
    assert_int_equal(vxc_client_use_token(client, "token"), 0);

    assert_int_equal(rename("own", "outdated"), 0);
    assert_int_equal(rename("client", "own"), 0);
    assert_true(fputs("nobody.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\n", token) >= 0);
    assert_int_equal(fclose(token), 0);
    assert_int_equal(chdir("/"), 0);
    /* Only the node rejects a token, so the client has read it and the new certificates. */
    assert_int_equal(vxc_map_put(client, "m", vxc_text("k"), vxc_text("v")), VXC_EDENIED);
    vxc_client_free(client);
    folder_remove(old.path);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_forked_child_of_a_killed_process_holds_no_lock_port_or_connection),
        TEST(a_node_restarts_on_its_port_while_a_forked_child_is_running),
        TEST(a_forked_child_does_not_keep_a_client_connection_open),
        TEST(a_forked_child_does_not_keep_the_compaction_pipe_open),
        TEST(the_exit_handlers_of_a_child_do_not_affect_the_parent),
        TEST(sigterm_for_a_forked_child_stops_only_the_child),
        TEST(the_wait_for_a_pending_write_can_be_canceled),
        TEST(relative_paths_of_a_node_survive_chdir),
        TEST(relative_paths_of_a_client_survive_chdir),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
