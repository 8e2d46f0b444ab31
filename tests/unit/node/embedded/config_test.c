/* The opaque configuration, and the options that struct vxc_node_options has no field for. */
#include "unit/node/embedded_fixture.h"

#include "node/config/inspect.h"
#include "node/node_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct place place;
static struct vxc_config *config;
static struct vxc_error err;

static int set_up(void **state)
{
    (void)state;
    make_place(&place);
    return vxc_config_create(&config, &err);
}

static int tear_down(void **state)
{
    struct vxc_config_description option;

    (void)state;
    for (size_t i = 0; vxc_config_describe(i, &option); i++) {
        (void)unsetenv(option.variable);
    }
    vxc_config_free(config);
    remove_place(&place);
    return 0;
}

static const char *value_in(const struct vxc_config *of, const char *name)
{
    static char value[256];

    assert_int_equal(vxc_config_get(of, name, value, sizeof value, &err), 0);
    return value;
}

static void set(const char *name, const char *value)
{
    assert_int_equal(vxc_config_set(config, name, value, &err), 0);
}

static void expect_invalid(int rv, const char *text)
{
    assert_int_equal(rv, VXC_EINVAL);
    if (strstr(err.text, text) == NULL) {
        fail_msg("\"%s\" does not contain \"%s\"", err.text, text);
    }
}

static char *write_file(const char *text)
{
    static char path[256];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/vxcd.conf", place.root);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
    return path;
}

static void every_option_has_its_default_and_can_be_set_by_name(void **state)
{
    struct vxc_config_description option;
    size_t count = 0;

    (void)state;
    for (; vxc_config_describe(count, &option); count++) {
        assert_string_equal(value_in(config, option.name), option.default_value);
        set(option.name, option.default_value);
        assert_string_equal(value_in(config, option.name), option.default_value);
    }
    assert_true(count >= 26);
}

static void option_values_are_copied_when_set_and_need_a_large_enough_buffer_when_read(void **state)
{
    char value[] = "here";

    (void)state;
    set("data", value);
    value[0] = 'w';
    set("tls", "certs");
    assert_string_equal(value_in(config, "data"), "here");
    assert_int_equal(vxc_config_get(config, "data", value, 5, &err), 0);
    assert_int_equal(vxc_config_get(config, "data", value, 4, &err), VXC_ELIMIT);
}

static void a_failed_call_names_the_cause_and_changes_nothing(void **state)
{
    (void)state;
    expect_invalid(vxc_config_set(config, "memroy", "1G", &err), "did you mean \"memory\"");
    expect_invalid(vxc_config_set(config, NULL, "1G", &err), "unknown option");
    expect_invalid(vxc_config_set(config, "port", "70000", &err), "option port: \"70000\"");
    expect_invalid(vxc_config_set(config, "data", NULL, &err), "option data");
    expect_invalid(vxc_config_read_file(config, NULL, &err), "NULL");
    expect_invalid(vxc_config_read_file(config, write_file("data = x\nport = y\n"), &err),
                   "vxcd.conf:2");
    expect_invalid(
        vxc_config_read_arguments(config, 2, (char *[]){(char[]){"x"}, (char[]){"--help"}}, &err),
        "--help");
    expect_invalid(vxc_node_create_from_config(NULL, &place.node, &err), "vxc_config_create()");
    assert_string_equal(value_in(config, "data"), "./vxc-data");
}

static void later_calls_override_earlier_ones(void **state)
{
    char *path = write_file("node-id = 3\nport = 3\nconnections-max = 3\n");

    (void)state;
    set("node-id", "2");
    set("timeout", "2s");
    setenv("VERTX_CLUSTER_PORT", "4", 1);
    setenv("VERTX_CLUSTER_CONNECTIONS_MAX", "4", 1);
    assert_int_equal(
        vxc_config_read_arguments(
            config, 4, (char *[]){path, (char[]){"--port=5"}, (char[]){"--config"}, path}, &err),
        0);
    assert_string_equal(value_in(config, "timeout"), "2s");
    assert_string_equal(value_in(config, "node-id"), "3");
    assert_string_equal(value_in(config, "connections-max"), "4");
    assert_string_equal(value_in(config, "port"), "5");
    assert_int_equal(vxc_config_read_environment(config, &err), 0);
    assert_string_equal(value_in(config, "port"), "4");
    assert_int_equal(vxc_config_read_file(config, path, &err), 0);
    assert_string_equal(value_in(config, "port"), "3");
}

static void the_heartbeat_follows_the_election_timeout_unless_it_is_set(void **state)
{
    (void)state;
    set("election-timeout", "100");
    assert_string_equal(value_in(config, "heartbeat"), "20ms");
    set("election-timeout", "1s");
    assert_string_equal(value_in(config, "heartbeat"), "100ms");
    set("heartbeat", "100");
    set("election-timeout", "100");
    expect_invalid(vxc_node_create_from_config(config, &place.node, &err), "is more than half of");
}

static void an_environment_variable_cannot_make_a_plaintext_node_listen_off_loopback(void **state)
{
    (void)state;
    assert_int_equal(
        vxc_config_read_file(config, write_file("i-accept-plaintext-on = 0.0.0.0\n"), &err), 0);
    setenv("VERTX_CLUSTER_HOST", "0.0.0.0", 1);
    expect_invalid(vxc_config_read_environment(config, &err), "VERTX_CLUSTER_HOST: refusing");
}

static void keep_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)level;
    (void)snprintf(data, 512, "%s", line);
}

static void a_node_outlives_its_configuration_and_logs_json(void **state)
{
    static char line[512];

    (void)state;
    set("data", place.data);
    set("host", NULL);
    set("log-format", "json");
    vxc_config_set_log(config, line, keep_line);
    assert_int_equal(vxc_node_create_from_config(config, &place.node, &err), 0);
    vxc_config_free(config);
    config = NULL;
    assert_int_equal(vxc_node_start(place.node, &err), 0);
    assert_string_equal(vxc_node_address(place.node), "");
    vxc_logger_event(&place.node->logger, VXC_LOGGED_ROLE, "term=%d", 7);
    assert_int_equal(line[0], '{');
    assert_non_null(strstr(line, "\"node\":1,\"term\":7}"));
}

static void an_embedded_node_rejects_mistaken_settings(void **state)
{
    (void)state;
    expect_invalid(vxc_config_set(config, "backup", "s3://bucket", &err), "URLs are not supported");
    expect_invalid(vxc_config_set(config, "backup-every", "3600", &err), "needs a unit");
    set("backup-every", "1h");
    expect_invalid(vxc_node_create_from_config(config, &place.node, &err), "without --backup");
    setenv("VERTX_CLUSTER_REQUIREAUTH", "true", 1);
    expect_invalid(vxc_config_read_environment(config, &err), "VERTX_CLUSTER_REQUIRE_AUTH");
    expect_invalid(vxc_node_options_environment(&place.options, &err),
                   "VERTX_CLUSTER_REQUIRE_AUTH");
    unsetenv("VERTX_CLUSTER_REQUIREAUTH");
    place.options.data = "~/data";
    expect_invalid(vxc_node_create(&place.options, &place.node, &err), "~ is not expanded");
}

static void only_vxcd_has_an_admin_port(void **state)
{
    (void)state;
    setenv("VERTX_CLUSTER_ADMIN", "127.0.0.1:7402", 1);
    expect_invalid(vxc_node_options_environment(&place.options, &err), "VERTX_CLUSTER_ADMIN");
    assert_int_equal(vxc_config_read_environment(config, &err), 0);
    expect_invalid(vxc_node_create_from_config(config, &place.node, &err), "only vxcd");
    set("admin", "");
    assert_int_equal(vxc_node_create_from_config(config, &place.node, &err), 0);
}

static void
environment_variables_apply_even_if_the_options_struct_has_no_field_for_them(void **state)
{
    static const char *const cases[][3] = {
        {"VERTX_CLUSTER_MEMORY", "memory", "256M"},
        {"VERTX_CLUSTER_ADVERTISE", "advertise", "localhost:7400"},
        {"VERTX_CLUSTER_ADMIN_NAME", "admin-name", "root"},
        {"VERTX_CLUSTER_CLUSTER_ID", "cluster-id", "000102030405060708090a0b0c0d0e0f"},
        {"VERTX_CLUSTER_LOG_FORMAT", "log-format", "json"},
        {"VERTX_CLUSTER_SLOW_REQUEST", "slow-request", "5ms"},
        {"VERTX_CLUSTER_BACKUP", "backup", "/backups"},
        {"VERTX_CLUSTER_BACKUP_EVERY", "backup-every", "2h"},
        {"VERTX_CLUSTER_BACKUP_KEEP", "backup-keep", "3"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct vxc_node_options options = place.options;
        struct vxc_node *node;

        setenv("VERTX_CLUSTER_TLS", "", 1); /* other options need these two */
        setenv("VERTX_CLUSTER_BACKUP", "", 1);
        setenv(cases[i][0], cases[i][2], 1);
        assert_int_equal(vxc_node_options_environment(&options, &err), 0);
        assert_int_equal(vxc_node_create(&options, &node, &err), 0);
        assert_string_equal(value_in(&node->options, cases[i][1]), cases[i][2]);
        vxc_node_free(node);
        /* These options were not taken from the environment. */
        assert_int_equal(vxc_node_create(&place.options, &node, &err), 0);
        assert_string_not_equal(value_in(&node->options, cases[i][1]), cases[i][2]);
        vxc_node_free(node);
        unsetenv(cases[i][0]);
    }
    unsetenv("VERTX_CLUSTER_TLS");
    unsetenv("VERTX_CLUSTER_BACKUP");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(every_option_has_its_default_and_can_be_set_by_name),
        TEST(option_values_are_copied_when_set_and_need_a_large_enough_buffer_when_read),
        TEST(a_failed_call_names_the_cause_and_changes_nothing),
        TEST(later_calls_override_earlier_ones),
        TEST(the_heartbeat_follows_the_election_timeout_unless_it_is_set),
        TEST(an_environment_variable_cannot_make_a_plaintext_node_listen_off_loopback),
        TEST(a_node_outlives_its_configuration_and_logs_json),
        TEST(an_embedded_node_rejects_mistaken_settings),
        TEST(only_vxcd_has_an_admin_port),
        TEST(environment_variables_apply_even_if_the_options_struct_has_no_field_for_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
