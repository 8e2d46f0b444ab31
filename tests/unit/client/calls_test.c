/* The short calls against a real server, and what a client says that could not be made. */
#include "vxc/client.h"

#include "lib/daemon.h"
#include "lib/environment.h"

#include <stdbool.h>

static struct vxc_client *connected(void)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;

    options.endpoints = server.endpoint;
    options.timeout_ms = TEST_HANG_MS;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    assert_int_equal(vxc_client_connect(client, NULL), 0);
    return client;
}

static void map_calls_put_get_replace_remove_and_expire_entries(void **state)
{
    struct vxc_client *client = connected();
    const struct vxc_bytes key = vxc_bytes("\0k", 2);
    struct vxc_reply reply;
    int64_t size = -1;
    bool done = false;

    (void)state;
    assert_int_equal(vxc_map_put(client, "m", key, vxc_text("one")), 0);
    assert_int_equal(vxc_map_get(client, "m", key, &reply), 0);
    assert_true(reply.found);
    assert_int_equal(reply.value.size, 3);
    assert_string_equal(reply.value.data, "one"); /* a zero follows */
    vxc_reply_free(&reply);
    assert_int_equal(vxc_map_touch(client, "m", vxc_text("missing"), 1, &done), 0);
    assert_false(done);
    assert_int_equal(vxc_map_touch(client, "m", key, 0, &done), 0);
    assert_true(done);
    assert_int_equal(vxc_map_put_if_absent(client, "m", key, vxc_text("two"), &done), 0);
    assert_false(done);
    assert_int_equal(vxc_map_put_if_absent(client, "m", vxc_text("l"), vxc_text(""), &done), 0);
    assert_true(done);
    assert_int_equal(vxc_map_size(client, "m", &size), 0);
    assert_int_equal(size, 2);
    assert_int_equal(vxc_map_replace(client, "m", key, vxc_text("two"), vxc_text("three"), &done),
                     0);
    assert_false(done);
    assert_int_equal(vxc_map_replace(client, "m", key, vxc_text("one"), vxc_text("three"), NULL),
                     0);
    assert_int_equal(vxc_map_get(client, "m", key, &reply), 0);
    assert_string_equal(reply.value.data, "three");
    vxc_reply_free(&reply);
    assert_int_equal(vxc_map_remove(client, "m", key, &done), 0);
    assert_true(done);
    assert_int_equal(vxc_map_remove(client, "m", key, &done), 0);
    assert_false(done);
    assert_int_equal(vxc_map_get(client, "m", key, &reply), 0);
    assert_false(reply.found);
    assert_null(reply.value.data);
    vxc_reply_free(&reply);
    assert_int_equal(vxc_map_put_for(client, "m", key, vxc_text("short"), 1), 0);
    do {
        assert_int_equal(vxc_map_get(client, "m", key, &reply), 0);
        done = reply.found;
        vxc_reply_free(&reply);
    } while (done);
    vxc_client_free(client);
}

static void set_and_counter_calls_update_and_return_their_values(void **state)
{
    struct vxc_client *client = connected();
    int64_t value = -1;
    bool done = false;

    (void)state;
    assert_int_equal(vxc_set_add(client, "s", vxc_text("a"), &done), 0);
    assert_true(done);
    assert_int_equal(vxc_set_add(client, "s", vxc_text("a"), &done), 0);
    assert_false(done);
    assert_int_equal(vxc_set_contains(client, "s", vxc_text("a"), &done), 0);
    assert_true(done);
    assert_int_equal(vxc_set_remove(client, "s", vxc_text("a"), NULL), 0);
    assert_int_equal(vxc_set_contains(client, "s", vxc_text("a"), &done), 0);
    assert_false(done);
    assert_int_equal(vxc_counter_get(client, "c", &value), 0);
    assert_int_equal(value, 0);
    assert_int_equal(vxc_counter_add(client, "c", 5, &value), 0);
    assert_int_equal(value, 5);
    assert_int_equal(vxc_counter_add(client, "c", -2, NULL), 0);
    assert_int_equal(vxc_counter_replace(client, "c", 5, 9, &done), 0);
    assert_false(done);
    assert_int_equal(vxc_counter_replace(client, "c", 3, 9, &done), 0);
    assert_true(done);
    assert_int_equal(vxc_counter_get(client, "c", &value), 0);
    assert_int_equal(value, 9);
    vxc_client_free(client);
}

static void a_lock_opens_the_session_that_it_needs(void **state)
{
    struct vxc_client *one = connected(), *other = connected();
    struct vxc_request expire = vxc_request(VXC_CALL_SESSION_EXPIRE);
    uint64_t first = 0, second = 0;

    (void)state;
    assert_int_equal(vxc_lock(one, "l", 0, &first), 0);
    assert_int_not_equal(vxc_client_session(one), 0);
    assert_int_equal(vxc_lock(other, "l", 0, &second), VXC_ETIMEOUT);
    assert_non_null(
        strstr(vxc_client_message(other), "lock l: the lock is held by another session"));
    assert_int_equal(vxc_unlock(other, "l"), VXC_ENOTHELD);
    assert_true(vxc_lock_is_held(one, "l"));
    assert_int_equal(vxc_unlock(one, "l"), 0);
    assert_false(vxc_lock_is_held(one, "l"));
    assert_int_equal(vxc_unlock(one, "l"), VXC_ENOTHELD);
    assert_int_equal(vxc_lock(other, "l", -1, &second), 0);
    assert_true(second > first);
    /* A session that was lost is not replaced behind the program's back. */
    expire.id = vxc_client_session(other);
    assert_int_equal(vxc_client_call(one, &expire, NULL), 0);
    while (vxc_client_session(other) != 0) {
        assert_true(vxc_client_wait(other, 10) >= 0);
    }
    assert_int_equal(vxc_lock(other, "l", 0, NULL), VXC_ESESSION);
    assert_int_equal(vxc_client_session_open(other, TEST_HANG_MS, vxc_text("again")), 0);
    assert_int_equal(vxc_lock(other, "l", 0, NULL), 0);
    assert_int_equal(vxc_client_session_close(other), 0);
    assert_int_equal(vxc_client_session_close(one), 0);
    vxc_client_free(one);
    vxc_client_free(other);
}

static void null_arguments_are_rejected_with_einval(void **state)
{
    struct vxc_client *client = connected();
    struct vxc_reply reply;

    (void)state;
    assert_int_equal(vxc_map_put(client, NULL, vxc_text("k"), vxc_text("v")), VXC_EINVAL);
    assert_string_equal(vxc_client_message(client), "the object name must not be NULL");
    assert_int_equal(vxc_map_get(NULL, "m", vxc_text("k"), &reply), VXC_EINVAL);
    assert_int_equal(reply.code, VXC_EINVAL);
    vxc_reply_free(&reply);
    assert_int_equal(vxc_lock(NULL, "l", 0, NULL), VXC_EINVAL);
    assert_int_equal(vxc_unlock(client, NULL), VXC_EINVAL);
    assert_int_equal(vxc_client_call(client, NULL, &reply), VXC_EINVAL);
    vxc_reply_free(&reply);
    assert_int_equal(vxc_client_submit(client, NULL, NULL, NULL), VXC_EINVAL);
    assert_int_equal(vxc_client_session_resume(client, NULL), VXC_EINVAL);
    vxc_reply_free(NULL);
    vxc_client_free(client);
}

static void a_request_without_a_callback_still_takes_effect(void **state)
{
    struct vxc_client *client = connected();
    struct vxc_request add = vxc_request(VXC_CALL_COUNTER_ADD);
    int64_t value = 0;

    (void)state;
    add.name = vxc_text("unheard");
    add.number = 1;
    assert_int_equal(vxc_client_submit(client, &add, NULL, NULL), 0);
    while (vxc_client_pending(client) > 0) {
        assert_true(vxc_client_wait(client, 1000) >= 0);
    }
    assert_int_equal(vxc_counter_get(client, "unheard", &value), 0);
    assert_int_equal(value, 1);
    vxc_client_free(client);
}

/* ---- birth ---- */

static void endpoints_default_to_the_environment_variable(void **state)
{
    struct vxc_client *client = NULL;

    (void)state;
    assert_int_equal(setenv("VERTX_CLUSTER_ENDPOINTS", server.endpoint, 1), 0);
    assert_int_equal(vxc_client_create(NULL, &client), 0);
    assert_int_equal(vxc_client_connect(client, NULL), 0);
    vxc_client_free(client);
    assert_int_equal(vxc_connect(NULL, &client), 0);
    vxc_client_free(client);
    assert_int_equal(unsetenv("VERTX_CLUSTER_ENDPOINTS"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(map_calls_put_get_replace_remove_and_expire_entries),
        cmocka_unit_test(set_and_counter_calls_update_and_return_their_values),
        cmocka_unit_test(a_lock_opens_the_session_that_it_needs),
        cmocka_unit_test(null_arguments_are_rejected_with_einval),
        cmocka_unit_test(a_request_without_a_callback_still_takes_effect),
        cmocka_unit_test(endpoints_default_to_the_environment_variable),
    };
    return cmocka_run_group_tests(tests, make_server, unmake_server);
}
