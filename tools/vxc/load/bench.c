/* vxc bench: parses the options, decides whether to fill the map, and prints progress and results.
 * load.c generates the load.
 */
#include "base/error.h"
#include "base/limits.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/connection/credentials.h"
#include "tools/vxc/load/load.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <stdio.h>

static const char *const op_names[] = {
#define X(ID, name) name,
    VXC_LOAD_OP_MAP(X)
#undef X
};

constexpr unsigned SECONDS_MAX = 86400; /* one day */
#define OPS_COUNT (sizeof op_names / sizeof op_names[0])

[[nodiscard]] static int find_op(struct vxc_cli *cli, struct vxc_load_options *options)
{
    const char *text = cli->value[VXC_OPTION_OP] == NULL ? "map-put" : cli->value[VXC_OPTION_OP];
    const char *suggestion;

    for (size_t i = 0; i < OPS_COUNT; i++) {
        if (strcmp(op_names[i], text) == 0) {
            options->op = (enum vxc_load_op)i;
            return 0;
        }
    }
    suggestion = vxc_text_suggest_spelling(text, op_names, OPS_COUNT);
    return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                        "--op \"%s\": expected map-put, map-get, counter-add, lock, mixed or "
                        "ping%s%s%s",
                        text, suggestion == NULL ? "" : "; did you mean \"",
                        suggestion == NULL ? "" : suggestion, suggestion == NULL ? "" : "\"?");
}

/* Accepts a bare number of seconds, or a duration with units. */
[[nodiscard]] static int read_seconds(struct vxc_cli *cli, uint64_t *seconds)
{
    const char *text = cli->value[VXC_OPTION_SECONDS];
    uint64_t ms;

    if (text == NULL || vxc_text_duration(text, &ms) != VXC_OK) {
        return vxc_cli_parse_count(cli, VXC_OPTION_SECONDS, 1, SECONDS_MAX, 5, seconds);
    }
    *seconds = ms / 1000;
    if (ms % 1000 != 0 || *seconds == 0 || *seconds > SECONDS_MAX) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--seconds \"%s\": expected whole seconds, up to 1d", text);
    }
    return 0;
}

[[nodiscard]] static int read_options(struct vxc_cli *cli, struct vxc_load_options *options)
{
    uint64_t connections, pipeline, value_size, seconds;
    int rv = find_op(cli, options);

    rv = rv != 0 ? rv
                 : vxc_cli_parse_count(cli, VXC_OPTION_CONNECTIONS, 1, VXC_CONNECTIONS_MAX, 1,
                                       &connections);
    rv = rv != 0 ? rv
                 : vxc_cli_parse_count(cli, VXC_OPTION_PIPELINE, 1, VXC_LOAD_PIPELINE_MAX, 64,
                                       &pipeline);
    rv = rv != 0 ? rv
                 : vxc_cli_parse_count(cli, VXC_OPTION_COUNT, 1, UINT64_MAX, 0, &options->count);
    rv = rv != 0 ? rv : read_seconds(cli, &seconds);
    rv = rv != 0 ? rv
                 : vxc_cli_parse_count(cli, VXC_OPTION_KEYS, 1, VXC_LOAD_KEYS_MAX, 100000,
                                       &options->keys);
    rv = rv != 0 ? rv
                 : vxc_cli_parse_count(cli, VXC_OPTION_VALUE_SIZE, 0, VXC_VALUE_SIZE_MAX, 64,
                                       &value_size);
    if (rv != 0) {
        return rv;
    }
    options->connections = (unsigned)connections;
    options->pipeline = (unsigned)pipeline;
    options->value_size = (uint32_t)value_size;
    options->seconds =
        options->count != 0 && !vxc_cli_has(cli, VXC_OPTION_SECONDS) ? 0 : (unsigned)seconds;
    options->timeout_ms = cli->timeout_ms;
    options->namespace_name = cli->value[VXC_OPTION_NAMESPACE];
    return 0;
}

/* ---- filling ---- */

/* Checks whether the key has a value of the requested size. */
[[nodiscard]] static int check_key_value_size(struct vxc_cli *cli,
                                              const struct vxc_load_options *options, uint64_t key,
                                              bool *matches)
{
    struct vxc_request request = vxc_request(VXC_CALL_MAP_GET);
    struct vxc_reply reply;
    char name[VXC_LOAD_KEY_SIZE + 1];
    int rv;

    vxc_load_key(name, key);
    request.name = vxc_text("bench");
    request.key = vxc_bytes(name, VXC_LOAD_KEY_SIZE);
    rv = vxc_cli_call(cli, &request, &reply);
    *matches = rv == 0 && reply.found && reply.value.size == options->value_size;
    return rv;
}

static bool uses_map(const struct vxc_load_options *options)
{
    return options->op == VXC_LOAD_MAP_PUT || options->op == VXC_LOAD_MAP_GET ||
           options->op == VXC_LOAD_MIXED;
}

/* Skips the fill if an earlier run used the same key count and value size. The map's size is
 * requested for every workload, because that connects the client to the primary. */
[[nodiscard]] static int decide_whether_to_fill_map(struct vxc_cli *cli,
                                                    struct vxc_load_options *options)
{
    const uint64_t keys = options->keys;
    const uint64_t samples[] = {0, keys / 3, keys / 2, keys - 1};
    struct vxc_request request = vxc_request(VXC_CALL_MAP_SIZE);
    struct vxc_reply reply;
    bool matches;
    int rv;

    request.name = vxc_text("bench");
    rv = vxc_cli_call(cli, &request, &reply);
    if (rv != 0 || vxc_cli_has(cli, VXC_OPTION_NO_FILL) || !uses_map(options)) {
        return rv;
    }
    matches = reply.number >= 0 && (uint64_t)reply.number == keys;
    for (size_t i = 0; rv == 0 && matches && i < sizeof samples / sizeof samples[0]; i++) {
        rv = check_key_value_size(cli, options, samples[i], &matches);
    }
    options->fill = rv == 0 && !matches;
    if (options->fill) {
        vxc_cli_print_message(
            cli, "filling map bench with %" PRIu64 " keys of %" PRIu32 " bytes (not timed)", keys,
            options->value_size);
    }
    return rv;
}

/* ---- progress, report ---- */

static void on_second(void *data, uint64_t second, uint64_t successes)
{
    vxc_cli_print_message(data, "second %" PRIu64 ": %" PRIu64 " operations", second, successes);
}

static void put_double(struct vxc_cli *cli, double number, int digits)
{
    char text[48];
    (void)snprintf(text, sizeof text, "%.*f", digits, number);
    vxc_out_json(&cli->out, vxc_slice_of_string(text));
}

static void put_us(struct vxc_cli *cli, uint64_t ns)
{
    put_double(cli, (double)ns / 1000, 1);
}

/* Prints the error counts by error text: {"busy":3}. */
static void put_error_counts(struct vxc_cli *cli, const struct vxc_load_report *r)
{
    char text[VXC_LOAD_ERROR_KINDS_MAX * 128] = "{";
    size_t size = 1;

    for (unsigned i = 0; i < r->error_kinds_count; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "%s\"%.80s\":%" PRIu64,
                                 i == 0 ? "" : ",", vxc_strerror(r->error_kinds[i].code),
                                 r->error_kinds[i].count);
    }
    text[size] = '}';
    vxc_out_json(&cli->out, vxc_slice(text, size + 1));
}

static void put_per_second(struct vxc_cli *cli, const struct vxc_load_report *r)
{
    struct vxc_buffer text = {0};
    char number[24];
    int rv = vxc_buffer_put_u8(&text, '[');

    for (size_t i = 0; rv == VXC_OK && i < r->per_second_count; i++) {
        const int size =
            snprintf(number, sizeof number, "%s%" PRIu64, i == 0 ? "" : ",", r->per_second[i]);
        rv = vxc_buffer_append(&text, number, (size_t)size);
    }
    rv = rv == VXC_OK ? vxc_buffer_put_u8(&text, ']') : rv;
    vxc_out_json(&cli->out, rv == VXC_OK ? vxc_buffer_slice(&text) : vxc_slice_of_string("null"));
    vxc_buffer_free(&text);
}

static void print_report(struct vxc_cli *cli, const struct vxc_load_options *options,
                         const struct vxc_load_report *r)
{
    static const char *const columns[] = {
        "op",       "connections",    "pipeline",       "keys",   "value_size", "operations",
        "seconds",  "ops_per_second", "p50_us",         "p99_us", "p999_us",    "max_us",
        "stall_us", "errors",         "errors_by_kind", NULL};
    static const char *const columns_json[] = {
        "op",       "connections",    "pipeline",       "keys",       "value_size", "operations",
        "seconds",  "ops_per_second", "p50_us",         "p99_us",     "p999_us",    "max_us",
        "stall_us", "errors",         "errors_by_kind", "per_second", NULL};
    const bool json = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL;
    const uint64_t successes = r->operations - r->errors;

    vxc_out_begin_single(&cli->out, json ? columns_json : columns);
    vxc_out_text(&cli->out, op_names[options->op]);
    vxc_out_u64(&cli->out, options->connections);
    vxc_out_u64(&cli->out, options->pipeline);
    vxc_out_u64(&cli->out, options->keys);
    vxc_out_u64(&cli->out, options->value_size);
    vxc_out_u64(&cli->out, r->operations);
    put_double(cli, r->seconds, 3);
    put_double(cli, r->seconds > 0 ? (double)successes / r->seconds : 0, 0);
    put_us(cli, vxc_histogram_percentile(&r->latency_ns, 50));
    put_us(cli, vxc_histogram_percentile(&r->latency_ns, 99));
    put_us(cli, vxc_histogram_percentile(&r->latency_ns, 99.9));
    put_us(cli, r->latency_ns.max);
    put_us(cli, r->stall_ns);
    vxc_out_u64(&cli->out, r->errors);
    put_error_counts(cli, r);
    if (json) {
        put_per_second(cli, r);
    }
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
}

/* Fails the benchmark after a change of primary. A request makes the client find the new one. */
[[nodiscard]] static int fail_primary_changed(struct vxc_cli *cli, const char *before)
{
    struct vxc_request request = vxc_request(VXC_CALL_MAP_SIZE);
    struct vxc_reply reply;
    int rv;

    request.name = vxc_text("bench");
    rv = vxc_cli_call(cli, &request, &reply);
    return rv != 0 ? rv
                   : vxc_cli_fail(cli, VXC_EXIT_UNREACHABLE,
                                  "the primary changed from %s to %s; run the benchmark again",
                                  before, vxc_client_endpoint(cli->client));
}

[[nodiscard]] static int run_load(struct vxc_cli *cli, struct vxc_load_options *options,
                                  struct vxc_load_report *result)
{
    struct vxc_error err = {0};
    /* a copy, because a reconnect changes the client's endpoint */
    char endpoint[VXC_ERROR_TEXT_MAX];
    int rv;

    (void)snprintf(endpoint, sizeof endpoint, "%s", options->endpoint);
    options->endpoint = endpoint;
    rv = vxc_load_run(options, result, &err);
    if (rv == VXC_ENOTPRIMARY) {
        return fail_primary_changed(cli, endpoint);
    }
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, err.text);
    }
    print_report(cli, options, result);
    if (result->errors > 0) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED,
                            "%" PRIu64 " of %" PRIu64 " operations failed: %s", result->errors,
                            result->operations, vxc_strerror(result->error_kinds[0].code));
    }
    return VXC_EXIT_DONE;
}

static int run_bench(struct vxc_cli *cli)
{
    struct vxc_load_options options = {0};
    static struct vxc_load_report result; /* static because of its 32 KiB histogram */
    int rv = read_options(cli, &options);

    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_client_connect(cli->client, NULL);
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    rv = decide_whether_to_fill_map(cli, &options);
    if (rv != 0) {
        return rv;
    }
    options.endpoint = vxc_client_endpoint(cli->client);
    options.token_file = vxc_credentials_token_file();
    options.data = cli;
    options.on_second = options.seconds == 0 ? NULL : on_second;
    rv = run_load(cli, &options, &result);
    vxc_load_report_free(&result);
    return rv;
}

const struct vxc_cli_command vxc_bench_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "measure throughput and latency",
     .details = "Sends pipelined requests to the primary from one thread and validates every "
                "response. It writes to the map \"bench\" and the counters \"bench/N\", and leaves "
                "that data in place. Exits with 5 if any operation fails.",
     .example = "vxc bench\n"
                "vxc bench --op mixed --connections 50 --pipeline 16 --seconds 30",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_PIPELINE, "requests in flight per connection; default 64"},
         {VXC_OPTION_COUNT, "stop after N operations"},
         {VXC_OPTION_SECONDS, "duration of the run; default 5, or unlimited with --count"}),
     .options = VXC_OPTION_BIT(OP) | VXC_OPTION_BIT(CONNECTIONS) | VXC_OPTION_BIT(PIPELINE) |
                VXC_OPTION_BIT(COUNT) | VXC_OPTION_BIT(SECONDS) | VXC_OPTION_BIT(KEYS) |
                VXC_OPTION_BIT(VALUE_SIZE) | VXC_OPTION_BIT(NO_FILL),
     .run = run_bench},
    {0},
};
