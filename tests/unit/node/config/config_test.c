#include "node/config/config.h"

#include "base/limits.h"
#include "cluster/cluster.h"
#include "cluster/secret.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/environment.h"

#define LOAD(...) load((const char *[]){"vxcd", __VA_ARGS__, NULL})

static struct vxc_config config;
static struct vxc_error err;

static int load(const char **words)
{
    char *argv[32];
    int argc = 0;

    while (words[argc] != NULL) {
        argv[argc] = strdup(words[argc]);
        argc++;
    }
    memset(&err, 0, sizeof err);
    int rv = vxc_config_load(argc, argv, &config, &err);
    for (int i = 0; i < argc; i++) {
        free(argv[i]);
    }
    return rv;
}

static void expect_refusal(int rv, const char *text)
{
    assert_int_equal(rv, VXC_EINVAL);
    if (strstr(err.text, text) == NULL) {
        fail_msg("\"%s\" does not say \"%s\"", err.text, text);
    }
}

static int clean_environment(void **state)
{
    (void)state;
    unsetenv("VERTX_CLUSTER_PORT");
    unsetenv("VERTX_CLUSTER_TIMEOUT");
    unsetenv("VERTX_CLUSTER_HOST");
    unsetenv("VERTX_CLUSTER_ADVERTISE");
    return 0;
}

static void file_with(const char *text, char path[32])
{
    strcpy(path, "/tmp/vxc-config-XXXXXX");
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
}

static void defaults_are_loopback_and_a_random_port(void **state)
{
    (void)state;
    assert_int_equal(LOAD("--node-id", "1"), 0);
    assert_string_equal(config.host, "127.0.0.1");
    assert_int_equal(config.port, 0);
    assert_int_equal(config.timeout_ms, 20000);
    assert_int_equal(config.ping_interval_ms, 20000);
    assert_string_equal(config.data, "./vxc-data");
    assert_false(vxc_config_is_plaintext(&config));
}

static void a_flag_beats_environment_beats_file_beats_default(void **state)
{
    char path[32];
    (void)state;
    file_with("[listen]\nport = 1001\ntimeout = 1500\n", path);
    assert_int_equal(LOAD("--config", path), 0);
    assert_int_equal(config.port, 1001);
    assert_int_equal(config.timeout_ms, 1500);
    setenv("VERTX_CLUSTER_PORT", "1002", 1);
    assert_int_equal(LOAD("--config", path), 0);
    assert_int_equal(config.port, 1002);
    assert_int_equal(LOAD("--config", path, "--port=1003"), 0);
    assert_int_equal(config.port, 1003);
    assert_int_equal(config.timeout_ms, 1500);
    unlink(path);
}

static void an_unknown_flag_is_rejected_with_a_suggestion(void **state)
{
    (void)state;
    assert_int_equal(LOAD("--prot", "1"), VXC_EINVAL);
    assert_non_null(strstr(err.text, "did you mean \"port\""));
    assert_int_equal(LOAD("--backup-dir", "b"), VXC_EINVAL);
    assert_non_null(strstr(err.text, "did you mean \"backup\""));
    assert_int_equal(LOAD("--entirely-different", "1"), VXC_EINVAL);
    assert_null(strstr(err.text, "did you mean"));
    assert_int_equal(LOAD("stray"), VXC_EINVAL);
    assert_int_equal(LOAD("--port"), VXC_EINVAL);
}

static void values_out_of_range_name_source_value_and_range(void **state)
{
    static const char *const bad[] = {"65536", "-1", "", "7x", "99999999999999999999", " 7"};
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        setenv("VERTX_CLUSTER_PORT", bad[i], 1);
        assert_int_equal(LOAD("--node-id", "1"), VXC_EINVAL);
        assert_non_null(strstr(err.text, "VERTX_CLUSTER_PORT"));
        assert_non_null(strstr(err.text, "from 0 to 65535"));
    }
    unsetenv("VERTX_CLUSTER_PORT");
    assert_int_equal(LOAD("--apply", "maybe"), VXC_EINVAL);
    assert_int_equal(LOAD("--log-level", "loud"), VXC_EINVAL);
}

static void a_missing_file_unknown_key_or_invalid_line_is_rejected(void **state)
{
    char path[32];
    (void)state;
    file_with("prt = 1\n", path);
    assert_int_equal(LOAD("--config", path), VXC_EINVAL);
    assert_non_null(strstr(err.text, path));
    assert_non_null(strstr(err.text, "did you mean \"port\""));
    unlink(path);
    file_with("this is not a setting\n", path);
    assert_int_equal(LOAD("--config", path), VXC_EINVAL);
    unlink(path);
    assert_int_equal(LOAD("--config", "/nowhere/at/all"), VXC_EINVAL);
}

static void durations_may_have_units(void **state)
{
    (void)state;
    assert_int_equal(LOAD("--timeout", "1m30s", "--ping-interval", "500ms"), 0);
    assert_int_equal(config.timeout_ms, 90000);
    assert_int_equal(config.ping_interval_ms, 500);
    expect_refusal(LOAD("--timeout", "2h"), "\"2h\" is not a number from 100 to 3600000");
    expect_refusal(LOAD("--timeout", "20 x"), "\"20 x\"");
    expect_refusal(LOAD("--port", "7s"), "\"7s\"");
}

/* ---- ranks ---- */

static void an_overridden_value_is_not_validated(void **state)
{
    char path[32];
    (void)state;
    file_with("port = none\ntimeout = 1\nhost = example\n", path);
    setenv("VERTX_CLUSTER_PORT", "seven", 1);
    setenv("VERTX_CLUSTER_TIMEOUT", "1500", 1);
    assert_int_equal(LOAD("--config", path, "--port", "7400", "--host", "::1"), 0);
    assert_int_equal(config.port, 7400);
    assert_int_equal(config.timeout_ms, 1500);
    assert_string_equal(config.host, "::1");
    expect_refusal(LOAD("--config", path, "--host", "::1"), "VERTX_CLUSTER_PORT: \"seven\"");
    expect_refusal(LOAD("--config", path, "--port", "7400"), ":3: host: \"example\"");
    unlink(path);
}

static void a_boolean_ignores_letter_case(void **state)
{
    char path[32];
    (void)state;

    file_with("require-auth = True\ntrust-wall-clock = YES\n", path);
    assert_int_equal(LOAD("--config", path), 0);
    assert_true(config.require_auth);
    assert_true(config.trust_wall_clock);
    setenv("VERTX_CLUSTER_REQUIRE_AUTH", "False", 1);
    assert_int_equal(LOAD("--config", path, "--trust-wall-clock=Off"), 0);
    assert_false(config.require_auth);
    assert_false(config.trust_wall_clock);
    expect_refusal(LOAD("--require-auth=Truth"), "\"Truth\" is neither");
    unlink(path);
}

static void a_kubernetes_url_in_the_port_variable_is_an_error_unless_overridden(void **state)
{
    char path[32];
    (void)state;
    file_with("port = 1001\n", path);
    setenv("VERTX_CLUSTER_PORT", "tcp://10.0.0.1:7400", 1);
    assert_int_equal(LOAD("--port", "7400"), 0);
    assert_int_equal(config.port, 7400);
    assert_int_equal(LOAD("--config", path), 0);
    assert_int_equal(config.port, 1001);
    unlink(path);
    expect_refusal(LOAD("--node-id", "1"), "VERTX_CLUSTER_PORT: \"tcp://10.0.0.1:7400\"");
    expect_refusal(LOAD("--node-id", "1"), "Kubernetes sets this variable");
    expect_refusal(LOAD("--node-id", "1"), "enableServiceLinks: false");
}

static void a_trailing_newline_in_a_variable_is_ignored(void **state)
{
    (void)state;
    setenv("VERTX_CLUSTER_PORT", "7400\n", 1);
    setenv("VERTX_CLUSTER_HOST", "::1\r\n", 1);
    setenv("VERTX_CLUSTER_ADVERTISE", "node-a.example\n", 1);
    assert_int_equal(LOAD("--node-id", "1"), 0);
    assert_int_equal(config.port, 7400);
    assert_string_equal(config.host, "::1");
    assert_string_equal(config.advertise, "node-a.example");
}

static void memory_sizes_accept_units_and_default_to_mib(void **state)
{
    static const char *const sizes[] = {"512", "512M", "512mib", "4g", "4GiB", "1T"};
    static const uint64_t mib[] = {512, 512, 512, 4096, 4096, 1048576};

    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        assert_int_equal(LOAD("--memory", sizes[i]), 0);
        assert_int_equal(config.memory_mib, mib[i]);
    }
    assert_int_equal(LOAD("--node-id", "1"), 0);
    assert_int_equal(config.memory_mib, 0);
    assert_int_equal(LOAD("--memory", "1.5G", "--clean-cache-mib", "1Gi"), 0);
    assert_int_equal(config.memory_mib, 1536);
    assert_int_equal(config.clean_cache_mib, 1024);
    expect_refusal(LOAD("--memory", "512K"), "is not a size");
    expect_refusal(LOAD("--memory", "lots"), "--memory: \"lots\" is not a size");
    expect_refusal(LOAD("--memory", "4 X"), "is not a size");
    expect_refusal(LOAD("--memory", "-4G"), "is not a size");
    expect_refusal(LOAD("--memory", "17592186044417T"), "is not a size");
}

/* ---- files, as people write them ---- */

static void a_file_may_have_a_bom_comments_quotes_and_mixed_line_endings(void **state)
{
    static const char head[] =
        "\xef\xbb\xbf# a byte order mark, and a comment of 5000 characters: ";
    static const char settings[] = "\r\n[node]  ; the first\r\n"
                                   "  data = \"/srv/d #1; x\"  # on the large disk\r\n"
                                   "\tport=7400 ; of clients\r\n"
                                   "   \r\n"
                                   "timeout: '1500'#ms\r"
                                   "ping-interval\xc2\xa0=\xc2\xa0"
                                   "777\xc2\xa0\n"
                                   "secret-file = a#b;c d\n"
                                   "node-id = 7";
    char text[6000];
    char path[32];
    (void)state;
    memcpy(text, head, sizeof head - 1);
    memset(text + sizeof head - 1, '=', 5000);
    memcpy(text + sizeof head - 1 + 5000, settings, sizeof settings);
    file_with(text, path);
    assert_int_equal(LOAD("--config", path), 0);
    assert_string_equal(config.data, "/srv/d #1; x");
    assert_int_equal(config.port, 7400);
    assert_int_equal(config.timeout_ms, 1500);
    assert_int_equal(config.ping_interval_ms, 777);
    assert_string_equal(config.secret_file, "a#b;c d");
    assert_int_equal(config.node_id, 7);
    unlink(path);
}

static void file_keys_may_be_spelled_like_environment_variables(void **state)
{
    char path[32];
    (void)state;
    file_with("export VERTX_CLUSTER_PORT=7400\nnode_id = 7\nTimeout = 1500\n", path);
    assert_int_equal(LOAD("--config", path), 0);
    assert_int_equal(config.port, 7400);
    assert_int_equal(config.node_id, 7);
    assert_int_equal(config.timeout_ms, 1500);
    unlink(path);
}

static void a_malformed_or_unreadable_file_is_rejected_with_the_cause(void **state)
{
    static const struct {
        const char *text;
        const char *says;
    } bad[] = {
        {"port = 1\n\ndata = \"d\n", ":3: missing closing quote"},
        {"data = \"d\" e\n", ":1: unexpected text after the closing quote"},
        {"\n[node\n", ":2: missing ] after the section name"},
        {"port = 1\r\n= 2\r\n", ":2: expected name = value or [section]"},
        {"port =\n", ":1: port: \"\" is not a number from 0 to 65535"},
        {"port = # none\n", ":1: port: \"\" is not a number"},
        {"data =\n", ":1: data: "},
    };
    char path[32];
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        file_with(bad[i].text, path);
        expect_refusal(LOAD("--config", path), bad[i].says);
        unlink(path);
    }
    expect_refusal(LOAD("--config", "/tmp"), "/tmp: Is a directory");
    expect_refusal(LOAD("--config", "/dev/zero"), "is too large for a configuration file");
}

/* It may have been cut off. One of comments alone is somebody's will. */
static void a_zero_length_config_file_is_rejected(void **state)
{
    char path[32];

    (void)state;
    file_with("", path);
    expect_refusal(LOAD("--config", path), "the file is empty");
    unlink(path);
    file_with("# port = 7400\n", path);
    assert_int_equal(LOAD("--config", path), 0);
    unlink(path);
    assert_int_equal(LOAD("--config", "/dev/null"), 0);
}

static void text_in_utf16_is_read(void **state)
{
    static const char text[] =
        "# \xf0\x9f\x98\x80 \xc3\xa9\r\ndata = \xc3\xa9\xe2\x82\xac\nport = 7400\n";
    static const char *const encodings[] = {"UTF-16LE", "UTF-16BE"};
    (void)state;
    for (int big = 0; big < 2; big++) {
        char from[32];
        char path[32];
        char command[160];

        file_with(text, from);
        file_with(big ? "\xfe\xff" : "\xff\xfe", path);
        (void)snprintf(command, sizeof command, "iconv -f UTF-8 -t %s %s >>%s", encodings[big],
                       from, path);
        assert_int_equal(system(command), 0);
        assert_int_equal(LOAD("--config", path), 0);
        assert_string_equal(config.data, "\xc3\xa9\xe2\x82\xac");
        assert_int_equal(config.port, 7400);
        unlink(from);
        unlink(path);
    }
}

/* ---- what has to fit together ---- */

static void the_heartbeat_must_be_at_most_half_the_election_timeout(void **state)
{
    (void)state;
    expect_refusal(LOAD("--heartbeat", "500", "--election-timeout", "100"),
                   "--heartbeat 500 is more than half of --election-timeout 100");
    expect_refusal(LOAD("--heartbeat", "500", "--election-timeout", "100"), "use --heartbeat 20");
    expect_refusal(LOAD("--heartbeat", "300"), "--election-timeout 500");
    expect_refusal(LOAD("--heartbeat", "100", "--election-timeout", "100"), "is more than half of");
    assert_int_equal(LOAD("--heartbeat", "250"), 0);
    assert_int_equal(LOAD("--election-timeout", "100"), 0); /* the other one was nobody's choice */
    assert_int_equal(config.heartbeat_ms, 20);
    assert_int_equal(LOAD("--election-timeout", "2000"), 0);
    assert_int_equal(config.heartbeat_ms, 100);
}

static void plaintext_on_a_non_loopback_host_needs_an_opt_in_flag_naming_that_host(void **state)
{
    (void)state;
    assert_int_equal(LOAD("--host", "0.0.0.0"), VXC_EINVAL);
    assert_non_null(strstr(err.text, "--i-accept-plaintext-on 0.0.0.0"));
    assert_int_equal(LOAD("--host", "10.1.2.3", "--i-accept-plaintext-on", "10.1.2.4"), VXC_EINVAL);
    assert_int_equal(LOAD("--host", "10.1.2.3", "--i-accept-plaintext-on", "10.1.2.3"), 0);
    assert_true(vxc_config_is_plaintext(&config));
    assert_int_equal(LOAD("--host", "127.9.9.9"), 0);
    assert_int_equal(LOAD("--host", "::1"), 0);
    assert_false(vxc_config_is_plaintext(&config));
    assert_int_equal(LOAD("--host", "localhost"), 0);
    assert_string_equal(config.host, "127.0.0.1");
    assert_int_equal(LOAD("--host", "example.org"), VXC_EINVAL);
}

/* A variable opens no node to a network, whatever the file accepts. */
static void a_file_can_allow_plaintext_off_loopback_but_a_variable_cannot(void **state)
{
    char path[32];

    (void)state;
    file_with("host = 10.1.2.3\ni-accept-plaintext-on = 10.1.2.3\n", path);
    assert_int_equal(LOAD("--config", path), 0);
    assert_true(vxc_config_is_plaintext(&config));
    setenv("VERTX_CLUSTER_HOST", "10.1.2.4", 1);
    expect_refusal(LOAD("--config", path), "refusing to listen on 10.1.2.4");
    unlink(path);
    file_with("i-accept-plaintext-on = 10.1.2.4\n", path);
    expect_refusal(LOAD("--config", path), "must not come from an environment variable");
    assert_int_equal(LOAD("--config", path, "--host", "10.1.2.4"), 0);
    setenv("VERTX_CLUSTER_HOST", "127.0.0.1", 1);
    assert_int_equal(LOAD("--config", path), 0);
    assert_false(vxc_config_is_plaintext(&config));
    unsetenv("VERTX_CLUSTER_HOST");
    unlink(path);
    setenv("VERTX_CLUSTER_I_ACCEPT_PLAINTEXT_ON", "10.1.2.4", 1);
    expect_refusal(LOAD("--host", "10.1.2.4"), "unset it, and pass --i-accept-plaintext-on");
    unsetenv("VERTX_CLUSTER_I_ACCEPT_PLAINTEXT_ON");
}

/* ---- names in the environment ---- */

static void only_misspelled_environment_variables_are_rejected(void **state)
{
    static const char *const good[][2] = {
        {"VERTX_CLUSTER_ENDPOINTS", "127.0.0.1:1"},
        {"VERTX_CLUSTER_CONTEXT", "production"},
        {"VERTX_CLUSTER_FENCING_TOKEN", "7"},
        {"VERTX_CLUSTER_PORT_7400_TCP", "tcp://10.0.0.1:7400"},
        {"VERTX_CLUSTER_PORT_7400_TCP_ADDR", "10.0.0.1"},
        {"VERTX_CLUSTER_SERVICE_HOST", "10.0.0.1"},
        {"VERTX_CLUSTER_SERVICE_PORT_CLIENTS", "7400"},
        {"VERTX_CLUSTER_PEERS_PORT", "tcp://10.0.0.1:7400"},
        {"VERTX_CLUSTER_PEERS_PORT_7400_TCP_PORT", "7400"},
        {"VERTX_CLUSTERS", "3"},
        {"VERTX_CLUSTER_", "x"},
        {"VERTX_CLUSTER_DIRECTORY", "d"},
        {"VERTX_CLUSTER_PORTABLE", "true"},
        {"VERTX_CLUSTER_PUBLIC_HOST", "10.0.0.1"},
        {"VERTX_CLUSTER_ENDPOINT", "127.0.0.1:1"},
        {"VERTX_CLUSTER_NAME", "shop"},
        {"VERTX_CLUSTER_SIZE", "3"},
    };
    static const char *const bad[][2] = {
        {"VERTX_CLUSTER_INITAL_CLUSTER", "did you mean VERTX_CLUSTER_INITIAL_CLUSTER?"},
        {"VERTX_CLUSTER_REQUIREAUTH", "did you mean VERTX_CLUSTER_REQUIRE_AUTH?"},
        {"vertx_cluster_require_auth", "did you mean VERTX_CLUSTER_REQUIRE_AUTH?"},
        {"VERTX_CLUSTER_TSL", "did you mean VERTX_CLUSTER_TLS?"},
        {"VERTX_CLUSTER_BACKUPS", "did you mean VERTX_CLUSTER_BACKUP?"},
        {"VERTX_CLUSTER_DATA_DIR", "did you mean VERTX_CLUSTER_DATA?"},
        {"VERTX_CLUSTER_SECRET", "did you mean VERTX_CLUSTER_SECRET_FILE?"},
        {"VERTX_CLUSTER_CONFIG_FILE", "pass --config FILE"},
    };
    const size_t count = sizeof good / sizeof good[0];

    (void)state;
    for (size_t i = 0; i < count; i++) {
        setenv(good[i][0], good[i][1], 1);
    }
    assert_int_equal(LOAD("--port", "0"), 0);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        setenv(bad[i][0], "x", 1);
        expect_refusal(LOAD("--port", "0"), bad[i][1]);
        assert_int_equal(LOAD("--help"), 0);
        unsetenv(bad[i][0]);
    }
    for (size_t i = 0; i < count; i++) {
        unsetenv(good[i][0]);
    }
}

#define LIST "1=127.0.0.1:7401,2=127.0.0.1:7402,3=localhost:7403"
#define FAR  "1=10.0.0.1:7401,2=10.0.0.2:7402"

static void the_member_list_is_read_from_a_flag_file_or_variable(void **state)
{
    struct vxc_cluster_address_list spec;
    char path[32];
    (void)state;
    assert_int_equal(LOAD("--initial-cluster", LIST), 0);
    assert_int_equal(vxc_config_parse_cluster_members(&config, &spec, &err), 0);
    assert_int_equal(spec.count, 3);
    assert_string_equal(vxc_cluster_address_list_find(&spec, 3), "localhost:7403");
    assert_null(vxc_cluster_address_list_find(&spec, 4));
    file_with("initial-cluster = " LIST "\nsecret-file = /there\n", path);
    assert_int_equal(LOAD("--config", path), 0);
    assert_string_equal(config.initial_cluster, LIST);
    assert_string_equal(config.secret_file, "/there");
    unlink(path);
    setenv("VERTX_CLUSTER_JOIN", "127.0.0.1:7401,[::1]:7402", 1);
    assert_int_equal(LOAD("--node-id", "4"), 0);
    assert_int_equal(vxc_config_parse_cluster_members(&config, &spec, &err), 0);
    assert_int_equal(spec.count, 2);
    assert_int_equal(spec.members[1].id, 0);
    unsetenv("VERTX_CLUSTER_JOIN");
    assert_int_equal(LOAD("--node-id", "4"), 0);
    assert_int_equal(vxc_config_parse_cluster_members(&config, &spec, &err), 0);
    assert_int_equal(spec.count, 0);
}

static void a_cluster_that_this_node_is_not_in_is_refused(void **state)
{
    (void)state;
    expect_refusal(LOAD("--initial-cluster", "1=nonsense"), "--initial-cluster: item 1");
    expect_refusal(LOAD("--join", "nonsense"), "--join: item 1");
    expect_refusal(LOAD("--initial-cluster", LIST, "--join", "127.0.0.1:1"),
                   "specify only one of them");
    expect_refusal(LOAD("--initial-cluster", LIST, "--node-id", "4"),
                   "does not list this node (--node-id 4)");
    expect_refusal(LOAD("--initial-cluster", LIST, "--port", "7402"), "lists node 1 at");
    expect_refusal(LOAD("--initial-cluster", LIST, "--host", "127.0.0.2"), "lists node 1 at");
    assert_int_equal(LOAD("--initial-cluster", LIST, "--port", "7401"), 0);
    assert_int_equal(LOAD("--initial-cluster", LIST, "--node-id", "3", "--host", "::1"), 0);
}

static void source_precedence_decides_between_initial_cluster_and_join(void **state)
{
    (void)state;
    setenv("VERTX_CLUSTER_JOIN", "127.0.0.1:7409", 1);
    assert_int_equal(LOAD("--initial-cluster", LIST), 0);
    assert_string_equal(config.join, "");
    assert_int_equal(LOAD("--initial-cluster", ""), 0);
    assert_string_equal(config.join, "127.0.0.1:7409");
    setenv("VERTX_CLUSTER_INITIAL_CLUSTER", LIST, 1);
    expect_refusal(LOAD("--node-id", "1"), "specify only one of them");
    unsetenv("VERTX_CLUSTER_INITIAL_CLUSTER");
    unsetenv("VERTX_CLUSTER_JOIN");
}

static void advertise_allows_a_listen_port_other_than_the_listed_one(void **state)
{
    (void)state;
    assert_int_equal(LOAD("--port", "1"), 0);
    assert_string_equal(config.advertise, "");
    assert_int_equal(
        LOAD("--initial-cluster", LIST, "--port", "7999", "--advertise", "127.0.0.1:7401"), 0);
    assert_string_equal(config.advertise, "127.0.0.1:7401");
    setenv("VERTX_CLUSTER_ADVERTISE", "node-a.example", 1);
    assert_int_equal(LOAD("--port", "1"), 0);
    assert_string_equal(config.advertise, "node-a.example");
}

static void peers_off_loopback_need_a_secret_and_the_plaintext_flag(void **state)
{
    (void)state;
    expect_refusal(
        LOAD("--initial-cluster", FAR, "--host", "10.0.0.1", "--i-accept-plaintext-on", "10.0.0.1"),
        "--secret-file");
    expect_refusal(LOAD("--join", "node-a.example:7400", "--secret-file", "s"),
                   "--i-accept-plaintext-on");
    assert_int_equal(LOAD("--initial-cluster", FAR, "--host", "10.0.0.1", "--i-accept-plaintext-on",
                          "10.0.0.1", "--secret-file", "s"),
                     0);
    assert_int_equal(LOAD("--initial-cluster", FAR, "--host", "0.0.0.0", "--i-accept-plaintext-on",
                          "0.0.0.0", "--secret-file", "s"),
                     0);
}

/* ---- the secret ---- */

static int read_secret(const char *path, size_t *size)
{
    struct vxc_buffer secret = {0};
    int rv = vxc_secret_read(path, &secret, &err);

    *size = secret.size;
    vxc_secret_free(&secret);
    return rv;
}

static void a_secret_of_another_user_may_be_group_readable(void **state)
{
    char path[32];
    size_t size;

    (void)state;
    file_with("0123456789abcdef\n", path);
    assert_int_equal(chown(path, 65534, 65534), 0);
    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(read_secret(path, &size), 0); /* somebody else's */
    assert_int_equal(chmod(path, 0644), 0);
    expect_refusal(read_secret(path, &size), "chmod 600");
    unlink(path);
}

static void a_secret_on_a_volume_with_an_fsgroup_is_accepted(void **state)
{
    char volume[] = "/tmp/vxc-volume-XXXXXX";
    char created[32];
    char path[64];
    size_t size;
    (void)state;
    assert_non_null(mkdtemp(volume));
    (void)snprintf(path, sizeof path, "%s/secret", volume);
    file_with("0123456789abcdef\n", created);
    assert_int_equal(rename(created, path), 0);
    assert_int_equal(chmod(path, 0660), 0);
    expect_refusal(read_secret(path, &size), "chmod 600");
    assert_int_equal(chmod(volume, 02770), 0);
    assert_int_equal(read_secret(path, &size), 0);
    assert_int_equal(chmod(path, 0664), 0);
    expect_refusal(read_secret(path, &size), "chmod 600");
    unlink(path);
    rmdir(volume);
}

static void a_secret_file_must_be_private_and_of_valid_length(void **state)
{
    char text[VXC_PEER_SECRET_SIZE_MAX + 2];
    char path[32];
    size_t size;
    (void)state;
    file_with("0123456789abcdef\r\n\n", path); /* made with mode 0600 */
    assert_int_equal(read_secret(path, &size), 0);
    assert_int_equal(size, 16);
    assert_int_equal(chmod(path, 0440), 0); /* as in a pod with an fsGroup */
    assert_int_equal(read_secret(path, &size), 0);
    for (unsigned mode = 1; mode <= 040; mode <<= 1) {
        assert_int_equal(chmod(path, 0600 | mode), 0);
        expect_refusal(read_secret(path, &size), "chmod 600");
    }
    unlink(path);
    file_with("0123456789abcde\n", path);
    expect_refusal(read_secret(path, &size), "fewer than 16 bytes");
    unlink(path);
    expect_refusal(read_secret(path, &size), "No such file");
    expect_refusal(read_secret("/tmp", &size), "not a regular file");
    memset(text, 'x', sizeof text);
    text[VXC_PEER_SECRET_SIZE_MAX] = '\0';
    file_with(text, path);
    assert_int_equal(read_secret(path, &size), 0);
    assert_int_equal(size, VXC_PEER_SECRET_SIZE_MAX);
    unlink(path);
    text[VXC_PEER_SECRET_SIZE_MAX] = 'x';
    text[VXC_PEER_SECRET_SIZE_MAX + 1] = '\0';
    file_with(text, path);
    expect_refusal(read_secret(path, &size), "more than 4096 bytes");
    unlink(path);
}

static void help_and_version_are_seen_among_other_flags(void **state)
{
    (void)state;
    assert_int_equal(LOAD("--help"), 0);
    assert_true(config.help);
    assert_int_equal(LOAD("--port", "1", "--version"), 0);
    assert_true(config.version);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(defaults_are_loopback_and_a_random_port, clean_environment),
        cmocka_unit_test_setup(a_flag_beats_environment_beats_file_beats_default,
                               clean_environment),
        cmocka_unit_test_setup(an_unknown_flag_is_rejected_with_a_suggestion, clean_environment),
        cmocka_unit_test_setup(values_out_of_range_name_source_value_and_range, clean_environment),
        cmocka_unit_test_setup(a_missing_file_unknown_key_or_invalid_line_is_rejected,
                               clean_environment),
        cmocka_unit_test_setup(durations_may_have_units, clean_environment),
        cmocka_unit_test_setup(an_overridden_value_is_not_validated, clean_environment),
        cmocka_unit_test_setup(a_kubernetes_url_in_the_port_variable_is_an_error_unless_overridden,
                               clean_environment),
        cmocka_unit_test_setup(memory_sizes_accept_units_and_default_to_mib, clean_environment),
        cmocka_unit_test_setup(a_file_may_have_a_bom_comments_quotes_and_mixed_line_endings,
                               clean_environment),
        cmocka_unit_test_setup(a_trailing_newline_in_a_variable_is_ignored, clean_environment),
        cmocka_unit_test_setup(file_keys_may_be_spelled_like_environment_variables,
                               clean_environment),
        cmocka_unit_test_setup(a_malformed_or_unreadable_file_is_rejected_with_the_cause,
                               clean_environment),
        cmocka_unit_test_setup(a_zero_length_config_file_is_rejected, clean_environment),
        cmocka_unit_test_setup(text_in_utf16_is_read, clean_environment),
        cmocka_unit_test_setup(the_heartbeat_must_be_at_most_half_the_election_timeout,
                               clean_environment),
        cmocka_unit_test_setup(source_precedence_decides_between_initial_cluster_and_join,
                               clean_environment),
        cmocka_unit_test_setup(advertise_allows_a_listen_port_other_than_the_listed_one,
                               clean_environment),
        cmocka_unit_test_setup(
            plaintext_on_a_non_loopback_host_needs_an_opt_in_flag_naming_that_host,
            clean_environment),
        cmocka_unit_test_setup(a_file_can_allow_plaintext_off_loopback_but_a_variable_cannot,
                               clean_environment),
        cmocka_unit_test_setup(a_boolean_ignores_letter_case, clean_environment),
        cmocka_unit_test_setup(only_misspelled_environment_variables_are_rejected,
                               clean_environment),
        cmocka_unit_test_setup(the_member_list_is_read_from_a_flag_file_or_variable,
                               clean_environment),
        cmocka_unit_test_setup(a_cluster_that_this_node_is_not_in_is_refused, clean_environment),
        cmocka_unit_test_setup(peers_off_loopback_need_a_secret_and_the_plaintext_flag,
                               clean_environment),
        cmocka_unit_test(a_secret_on_a_volume_with_an_fsgroup_is_accepted),
        cmocka_unit_test(a_secret_file_must_be_private_and_of_valid_length),
        cmocka_unit_test_setup(help_and_version_are_seen_among_other_flags, clean_environment),
    };
    const struct CMUnitTest system_tests[] = {
        cmocka_unit_test(a_secret_of_another_user_may_be_group_readable),
    };

    if (test_is_system(argc, argv)) {
        return cmocka_run_group_tests(system_tests, NULL, NULL);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
