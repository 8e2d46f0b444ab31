/* A node and a client in one program that talk TLS, also when memory runs out meanwhile. */
#include "unit/tls/folder.h"

#include "lib/environment.h"
#include "lib/failing_heap.h"
#include "vxc/client.h"
#include "vxc/node.h"

enum { TIMEOUT_MS = 2000, BIG = 300000 };

struct world {
    struct folder folder;
    char data[208];
    char certificates[208];
    char own[208];
};

static struct world world;

static int make(void **state)
{
    (void)state;
    folder_make(&world.folder);
    (void)snprintf(world.data, sizeof world.data, "%s/data", world.folder.path);
    (void)snprintf(world.certificates, sizeof world.certificates, "%s/node", world.folder.path);
    (void)snprintf(world.own, sizeof world.own, "%s/client", world.folder.path);
    return 0;
}

static int clean(void **state)
{
    const int rv = failing_heap_give_up(state);

    folder_remove(world.folder.path);
    return rv;
}

static void drop_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static int start(struct vxc_node **node, struct vxc_error *err)
{
    struct vxc_node_options options = vxc_node_options();
    int rv;

    options.data = world.data;
    options.on_log = drop_line;
    rv = vxc_node_create_tls(&options, world.certificates, node, err);
    rv = rv != 0 ? rv : vxc_node_start(*node, err);
    return rv != 0 ? rv : vxc_node_spawn(*node, err);
}

static int connect_to(const struct vxc_node *node, const char *folder, const char *name,
                      uint64_t timeout_ms, struct vxc_client **client)
{
    struct vxc_client_options options = vxc_client_options();
    int rv;

    options.endpoints = vxc_node_address(node);
    options.timeout_ms = timeout_ms;
    rv = vxc_client_create(&options, client);
    return rv != 0 ? rv : vxc_client_use_tls(*client, folder, name);
}

/* A value of several records there and back. */
static int put_and_get(struct vxc_client *client)
{
    static char big[BIG];
    struct vxc_reply reply = {0};
    int rv;

    memset(big, 'x', sizeof big);
    rv = vxc_map_put(client, "m", vxc_text("k"), vxc_bytes(big, sizeof big));
    if (rv == 0) {
        rv = vxc_map_get(client, "m", vxc_text("k"), &reply);
        if (rv == 0) {
            assert_int_equal(reply.value.size, sizeof big);
            assert_memory_equal(reply.value.data, big, sizeof big);
        }
        vxc_reply_free(&reply);
    }
    return rv;
}

static void a_client_and_an_embedded_node_use_tls_in_one_process(void **state)
{
    struct vxc_client *client = NULL;
    struct vxc_node *node = NULL;
    struct vxc_error err = {0};

    (void)state;
    assert_int_equal(start(&node, &err), 0);
    assert_int_equal(connect_to(node, world.own, NULL, TEST_HANG_MS, &client), 0);
    assert_int_equal(put_and_get(client), 0);
    assert_true(vxc_node_reload(node));
    assert_int_equal(put_and_get(client), 0);
    vxc_client_free(client);

    assert_int_equal(connect_to(node, world.own, "shop", TIMEOUT_MS, &client), 0);
    int rv = 0;
    for (const time_t start_s = test_now_s();
         strstr(vxc_client_message(client), "is not valid for shop") == NULL;
         test_check_hang(start_s)) {
        rv = put_and_get(client); /* can time out before the handshake fails */
        assert_int_not_equal(rv, 0);
    }
    assert_int_equal(rv, VXC_ECLOSED);
    vxc_client_free(client);

    assert_int_equal(connect_to(node, world.data, NULL, TEST_HANG_MS, &client), VXC_EINVAL);
    assert_non_null(strstr(vxc_client_message(client), "ca.crt"));
    vxc_client_free(client);
    vxc_node_free(node);
}

static void a_tls_directory_without_certificates_is_rejected(void **state)
{
    struct vxc_node_options options = vxc_node_options();
    struct vxc_node *node = NULL;
    struct vxc_error err = {0};

    (void)state;
    options.data = world.data;
    assert_int_equal(vxc_node_create_tls(&options, world.data, &node, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "data/ca.crt: No such file"));
    assert_null(node);
    assert_int_equal(vxc_node_create_tls(&options, "", &node, &err), 0);
    assert_false(vxc_node_reload(node));
    vxc_node_free(node);
}

static void the_tls_environment_variable_is_honored_by_both_node_create_functions(void **state)
{
    struct vxc_node_options options = vxc_node_options();
    struct vxc_client *client = NULL;
    struct vxc_node *node = NULL;
    struct vxc_error err = {0};

    (void)state;
    setenv("VERTX_CLUSTER_TLS", world.data, 1);
    assert_int_equal(vxc_node_options_environment(&options, &err), 0);
    options.data = world.data;
    options.on_log = drop_line;
    assert_int_equal(vxc_node_create_tls(&options, NULL, &node, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "data/ca.crt: No such file"));

    setenv("VERTX_CLUSTER_TLS", world.certificates, 1);
    assert_int_equal(vxc_node_create(&options, &node, &err), 0);
    unsetenv("VERTX_CLUSTER_TLS");
    assert_int_equal(vxc_node_start(node, &err), 0);
    assert_int_equal(vxc_node_spawn(node, &err), 0);
    assert_int_equal(connect_to(node, world.own, NULL, TEST_HANG_MS, &client), 0);
    assert_int_equal(put_and_get(client), 0);
    vxc_client_free(client);
    vxc_node_free(node);
}

static int live(void *data)
{
    struct vxc_client *client = NULL;
    struct vxc_node *node = NULL;
    struct vxc_error err = {0};
    int rv = start(&node, &err);

    (void)data;
    rv = rv != 0 ? rv : connect_to(node, world.own, NULL, TIMEOUT_MS, &client);
    rv = rv != 0 ? rv : put_and_get(client);
    /* The timeout is short because many runs wait for it. Retry if no allocation has failed. */
    while (client != NULL && failing_heap_failures() == 0 &&
           (rv == VXC_ETIMEOUT || rv == VXC_EUNKNOWN || rv == VXC_ECLOSED)) {
        rv = put_and_get(client);
    }
    vxc_client_free(client);
    vxc_node_free(node);
    return rv;
}

static void remove_data(void *data)
{
    (void)data;
    if (access(world.data, F_OK) == 0) {
        folder_remove(world.data);
    }
}

static void a_tls_node_and_client_handle_every_allocation_failure(void **state)
{
    static const int codes[] = {VXC_ECLOSED, VXC_ETIMEOUT, VXC_EUNKNOWN, VXC_EIO, 0};
    const struct failing_heap_story story = {
        .prepare = remove_data, .run = live, .may_end = true, .codes = codes};

    (void)state;
    failing_heap_sweep(&story);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make, clean)
    const struct CMUnitTest tests[] = {
        TEST(a_client_and_an_embedded_node_use_tls_in_one_process),
        TEST(a_tls_directory_without_certificates_is_rejected),
        TEST(the_tls_environment_variable_is_honored_by_both_node_create_functions),
        TEST(a_tls_node_and_client_handle_every_allocation_failure),
    };
#undef TEST

    return cmocka_run_group_tests(tests, NULL, NULL);
}
