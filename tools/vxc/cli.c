/* Helpers for all commands: messages, option values, the connection and input. */
#include "base/error.h"
#include "base/limits.h"
#include "base/text/size.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/connection/credentials.h"
#include "tools/vxc/connection/installed.h"
#include "tools/vxc/connection/local.h"
#include "tools/vxc/context/context.h"
#include "tools/vxc/status/poll_once.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- messages ---- */

static void print_line(const char *format, va_list args) __attribute__((format(printf, 1, 0)));

static void print_line(const char *format, va_list args)
{
    vxc_out_flush_stdout();
    (void)fputs("vxc: ", stderr);
    (void)vfprintf(stderr, format, args);
    (void)fputc('\n', stderr);
}

void vxc_cli_print_message(const struct vxc_cli *cli, const char *format, ...)
{
    va_list args;
    if (!cli->quiet) {
        va_start(args, format);
        print_line(format, args);
        va_end(args);
    }
}

void vxc_cli_print_verbose(const struct vxc_cli *cli, const char *format, ...)
{
    va_list args;
    if (cli->verbose) {
        va_start(args, format);
        print_line(format, args);
        va_end(args);
    }
}

void vxc_cli_warn(const char *format, ...)
{
    va_list args;

    vxc_out_flush_stdout();
    (void)fputs("vxc: warning: ", stderr);
    va_start(args, format);
    (void)vfprintf(stderr, format, args);
    va_end(args);
    (void)fputc('\n', stderr);
}

int vxc_cli_fail(const struct vxc_cli *cli, int status, const char *format, ...)
{
    va_list args;
    vxc_out_flush_stdout();
    (void)fprintf(stderr, "vxc: %s: ", cli->label);
    va_start(args, format);
    (void)vfprintf(stderr, format, args);
    va_end(args);
    (void)fputc('\n', stderr);
    return status;
}

int vxc_cli_exit_status(const struct vxc_cli *cli, int code)
{
    switch (code) {
    case VXC_OK:
        return VXC_EXIT_DONE;
    case VXC_ENOTFOUND:
    case VXC_ENOTHELD:
        return VXC_EXIT_FALSE;
    case VXC_EINVAL:
    case VXC_EADDRESS:
    case VXC_ETOOBIG:
        return VXC_EXIT_USAGE;
    case VXC_ECLOSED:
    case VXC_ENOTPRIMARY:
    case VXC_ENOQUORUM:
        return VXC_EXIT_UNREACHABLE;
    case VXC_ECONFLICT:
    case VXC_EEXISTS:
        return VXC_EXIT_CONFLICT;
    case VXC_EPROTO:
    case VXC_EVERSION:
    case VXC_EKIND:
    case VXC_ECRC:
    case VXC_ECORRUPT:
    case VXC_EFOREIGN:
        return VXC_EXIT_INTEGRITY;
    case VXC_ETIMEOUT:
        return cli->client != NULL && !vxc_client_reached(cli->client) ? VXC_EXIT_UNREACHABLE
                                                                       : VXC_EXIT_TIMEOUT;
    case VXC_EUNKNOWN:
        return VXC_EXIT_TIMEOUT;
    default: /* no space, busy, limits, sessions, read-only, secrets */
        return VXC_EXIT_REFUSED;
    }
}

static const char *connection_advice(const struct vxc_cli *cli, int code,
                                     enum vxc_failure_cause cause)
{
    if (cause == VXC_FAILURE_CERTIFICATE) {
        return "check --tls and --tls-name; vxc cert show DIR prints the names and the CA of a "
               "certificate";
    }
    if (cause != VXC_FAILURE_OTHER) {
        return NULL;
    }
    if (code != VXC_ECLOSED && code != VXC_ETIMEOUT) { /* a node responded */
        return "start the members that are down, or see docs/operators/recovery.md, No primary";
    }
    if (vxc_installed_is_in_use()) {
        return "the local node is not responding; start it: service vertx-cluster start";
    }
    if (vxc_context_sets_endpoints(cli)) {
        return "is vxcd running there? the endpoints come from a context: vxc context list";
    }
    return "is vxcd running there? set other endpoints with -e HOST:PORT or "
           "VERTX_CLUSTER_ENDPOINTS";
}

/* The remedy; NULL if the message already has one. */
static const char *error_advice(const struct vxc_cli *cli, int code, int status)
{
    const enum vxc_failure_cause cause = vxc_client_failure_cause(cli->client, code);

    if (code == VXC_EDENIED) {
        return vxc_credentials_advice(cli, cause);
    }
    if (code == VXC_ENOSPC) {
        return "for details, run: vxc explain ENOSPC";
    }
    if (status == VXC_EXIT_UNREACHABLE) {
        return connection_advice(cli, code, cause);
    }
    if (status != VXC_EXIT_TIMEOUT || cause == VXC_FAILURE_CREDENTIALS) {
        return NULL;
    }
    if (cli->client != NULL && vxc_client_silence_ms(cli->client) < 0) {
        return "nothing has responded there: check that it is the client port of vxcd (--port), "
               "that the node is not stalled, and that any load balancer has a healthy backend "
               "(see docs/operators/load-balancers.md)";
    }
    return "increase --timeout, and check the cluster with: vxc status";
}

int vxc_cli_fail_code(const struct vxc_cli *cli, int code, const char *text)
{
    const int status = vxc_cli_exit_status(cli, code);
    const char *remedy = cli->quiet ? NULL : error_advice(cli, code, status);

    (void)vxc_cli_fail(cli, status, "%s", text[0] != '\0' ? text : vxc_strerror(code));
    if (remedy != NULL) {
        (void)fprintf(stderr, "  %s\n", remedy);
    }
    if (status == VXC_EXIT_UNREACHABLE && !cli->quiet) {
        vxc_local_suggest_embedded(cli);
    }
    return status;
}

/* ---- options of commands ---- */

const char *vxc_cli_explicit_option(const struct vxc_cli *cli, enum vxc_option_id id)
{
    for (int i = cli->given_count - 1; i >= 0 && cli->given_options[i].origin != VXC_ORIGIN_SHELL;
         i--) {
        if (cli->given_options[i].id == id) {
            return cli->given_options[i].value;
        }
    }
    return NULL;
}

int vxc_cli_parse_count(const struct vxc_cli *cli, enum vxc_option_id id, uint64_t min,
                        uint64_t max, uint64_t fallback, uint64_t *count)
{
    const char *text = cli->value[id];

    *count = fallback;
    if (text == NULL) {
        return 0;
    }
    const int rv = strcmp(vxc_options[id].argument, "BYTES") == 0 ? vxc_size_read(text, 1, count)
                                                                  : vxc_text_u64(text, count);
    if (rv != VXC_OK || *count < min || *count > max) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--%s \"%s\": expected a number from %llu to %llu",
                            vxc_options[id].name, text, (unsigned long long)min,
                            (unsigned long long)max);
    }
    return 0;
}

int vxc_cli_parse_duration(const struct vxc_cli *cli, enum vxc_option_id id, uint64_t fallback,
                           uint64_t *ms)
{
    const char *text = cli->value[id];

    *ms = fallback;
    if (text != NULL && vxc_text_duration(text, ms) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--%s \"%s\": expected a duration such as 500ms, 2s or 1m",
                            vxc_options[id].name, text);
    }
    return 0;
}

int vxc_cli_parse_lease(const struct vxc_cli *cli, uint32_t *lease_ms)
{
    uint64_t ms;
    const int rv =
        vxc_cli_parse_duration(cli, VXC_OPTION_LEASE, VXC_SESSION_TIMEOUT_MS_DEFAULT, &ms);

    if (rv != 0) {
        return rv;
    }
    if (ms < VXC_SESSION_TIMEOUT_MS_MIN || ms > VXC_SESSION_TIMEOUT_MS_MAX) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--lease \"%s\": expected %ums to %us",
                            cli->value[VXC_OPTION_LEASE], VXC_SESSION_TIMEOUT_MS_MIN,
                            VXC_SESSION_TIMEOUT_MS_MAX / 1000);
    }
    *lease_ms = (uint32_t)ms;
    return 0;
}

/* ---- the connection ---- */

[[nodiscard]] static int find_endpoints(struct vxc_cli *cli)
{
    const char *text = cli->value[VXC_OPTION_ENDPOINTS];
    const int rv = vxc_context_check(cli);

    if (rv != 0) {
        return rv;
    }
    if (text == NULL) {
        text = vxc_context_endpoints(cli);
    }
    if (text == NULL) {
        text = getenv("VERTX_CLUSTER_ENDPOINTS");
        if (text != NULL && text[0] == '\0') {
            text = NULL;
        }
    }
    if (text != NULL) {
        if (strlen(text) >= sizeof cli->endpoints) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE, "the list of endpoints is too long");
        }
        (void)snprintf(cli->endpoints, sizeof cli->endpoints, "%s", text);
        return 0;
    }
    return vxc_local_find_endpoint(cli);
}

void vxc_cli_on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_cli *cli = data;

    if (notice->type == VXC_NOTICE_DISCONNECTED) {
        vxc_cli_print_verbose(cli, "the connection was lost: %s", notice->text);
    } else if (notice->type == VXC_NOTICE_SESSION_EXPIRED) {
        vxc_cli_print_verbose(cli, "the session has expired: %s", notice->text);
    }
    if (cli->on_notice != NULL) {
        cli->on_notice(cli->data, notice);
    }
}

int vxc_cli_ensure_client(struct vxc_cli *cli)
{
    struct vxc_client_options options = vxc_client_options();
    int rv;

    if (cli->client != NULL) {
        return 0;
    }
    rv = find_endpoints(cli);
    rv = rv != 0 ? rv : vxc_credentials_check(cli);
    if (rv != 0) {
        return rv;
    }
    options.endpoints = cli->endpoints;
    options.client_name = "vxc";
    options.timeout_ms = cli->timeout_ms;
    options.data = cli;
    options.on_notice = vxc_cli_on_notice;
    if (cli->value[VXC_OPTION_NAMESPACE] != NULL) {
        options.namespace_name = vxc_text(cli->value[VXC_OPTION_NAMESPACE]);
    }
    if (!vxc_client_cache_acquire(cli, &options, &rv)) {
        rv = vxc_client_create(&options, &cli->client);
    }
    if (rv == VXC_EADDRESS) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "\"%s\" is not a valid endpoint list; expected comma-separated "
                            "HOST:PORT, such as 127.0.0.1:7400",
                            cli->endpoints);
    }
    if (rv != VXC_OK) {
        return vxc_credentials_fail_client(cli, rv);
    }
    vxc_client_heed_refusals(cli->client);
    vxc_client_max_staleness(cli->client, cli->max_staleness_ms);
    return 0;
}

unsigned vxc_cli_read_flags(const struct vxc_cli *cli)
{
    return cli->max_staleness_ms > 0 ? VXC_REQUEST_STALE : 0;
}

int vxc_cli_call(struct vxc_cli *cli, const struct vxc_request *request, struct vxc_reply *reply)
{
    struct vxc_request sent = *request;
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0) {
        return rv;
    }
    sent.flags |= vxc_cli_read_flags(cli);
    vxc_reply_free(&cli->last_reply);
    rv = vxc_client_call(cli->client, &sent, &cli->last_reply);
    *reply = cli->last_reply;
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, reply->message);
    }
    vxc_cli_print_verbose(cli, "%s responded at index %llu", vxc_client_endpoint(cli->client),
                          (unsigned long long)reply->index);
    return 0;
}

int vxc_cli_status_number(struct vxc_cli *cli, const char *name, uint64_t *number)
{
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    struct vxc_reply reply;
    const int rv = vxc_cli_call(cli, &request, &reply);

    if (rv == 0) {
        json_t *status = json_loadb(reply.value.data, reply.value.size, JSON_ALLOW_NUL, NULL);

        *number = vxc_status_number(status, name);
        json_decref(status);
    }
    return rv;
}

int vxc_cli_open_session(struct vxc_cli *cli, uint32_t timeout_ms)
{
    char name[96];
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0) {
        return rv;
    }
    (void)snprintf(name, sizeof name, "vxc %.40s pid %ld", cli->family->name, (long)getpid());
    rv = vxc_client_session_open(cli->client, timeout_ms, vxc_text(name));
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    vxc_cli_print_verbose(cli, "session %llu", (unsigned long long)vxc_client_session(cli->client));
    return 0;
}

bool vxc_cli_can_prompt(void)
{
    return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
}

int vxc_cli_prompt(const struct vxc_cli *cli, const char *question)
{
    char answer[16] = "";

    (void)fprintf(stderr, "vxc: %s: %s%s [y/N] ", cli->label, vxc_context_title(cli), question);
    if (fgets(answer, sizeof answer, stdin) != NULL &&
        (strcmp(answer, "y\n") == 0 || strcmp(answer, "yes\n") == 0)) {
        return 0;
    }
    return vxc_cli_fail(cli, VXC_EXIT_UNSAFE, "canceled");
}

int vxc_cli_confirm(struct vxc_cli *cli)
{
    int rv;

    if (vxc_cli_has(cli, VXC_OPTION_YES)) {
        return 0;
    }
    if (!vxc_cli_can_prompt()) {
        return vxc_cli_fail(
            cli, VXC_EXIT_UNSAFE,
            "this cannot be undone, and there is no terminal to confirm on; add --yes");
    }
    /* fail before the prompt if the selected context is missing or invalid */
    rv = vxc_context_check(cli);
    if (rv == 0 && cli->command->preview != NULL) {
        rv = cli->command->preview(cli);
    }
    return rv != 0 ? rv : vxc_cli_prompt(cli, "this cannot be undone. Continue?");
}

/* ---- input ---- */

[[nodiscard]] static int reserve_input_buffer(struct vxc_cli *cli, struct vxc_buffer **input)
{
    if (cli->inputs_count == sizeof cli->inputs / sizeof cli->inputs[0]) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "too many values read from files");
    }
    *input = &cli->inputs[cli->inputs_count++];
    return 0;
}

static struct vxc_bytes bytes_of(const struct vxc_buffer *input)
{
    return vxc_bytes(input->data == NULL ? "" : (const void *)input->data, input->size);
}

[[nodiscard]] static int read_stream(struct vxc_cli *cli, FILE *file, const char *name,
                                     struct vxc_bytes *bytes)
{
    struct vxc_buffer *input = NULL;
    const int rv = reserve_input_buffer(cli, &input);
    size_t got;

    if (rv != 0) {
        return rv;
    }
    do {
        if (vxc_buffer_reserve(input, 64u * VXC_KIB) != VXC_OK) {
            return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
        }
        got = fread(input->data + input->size, 1, 64u * VXC_KIB, file);
        input->size += got;
        if (input->size > VXC_VALUE_SIZE_MAX) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s exceeds the value size limit of %u bytes",
                                name, VXC_VALUE_SIZE_MAX);
        }
    } while (!feof(file) && !ferror(file)); /* a terminal can be read past EOF */
    if (ferror(file)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s: %s", name, strerror(errno));
    }
    *bytes = bytes_of(input);
    return 0;
}

int vxc_cli_read_file(struct vxc_cli *cli, const char *path, struct vxc_bytes *bytes)
{
    FILE *file;
    int rv;

    if (strcmp(path, "-") == 0) {
        return read_stream(cli, stdin, "standard input", bytes);
    }
    file = fopen(path, "re");
    if (file == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s: %s", path, strerror(errno));
    }
    rv = read_stream(cli, file, path, bytes);
    (void)fclose(file);
    return rv;
}

int vxc_cli_argument_bytes(struct vxc_cli *cli, const char *argument, bool base64, bool allow_stdin,
                           struct vxc_bytes *bytes)
{
    struct vxc_buffer *input = NULL;
    int rv;

    if (allow_stdin && strcmp(argument, "-") == 0) {
        return vxc_cli_read_file(cli, argument, bytes);
    }
    if (!base64) {
        *bytes = vxc_text(argument);
        return 0;
    }
    rv = reserve_input_buffer(cli, &input);
    if (rv != 0) {
        return rv;
    }
    if (vxc_base64_decode(vxc_slice_of_string(argument), input) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "\"%s\" is not valid base64", argument);
    }
    *bytes = bytes_of(input);
    return 0;
}
