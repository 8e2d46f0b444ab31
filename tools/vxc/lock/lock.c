/* The vxc lock commands. `lock run` is implemented in run.c. */
#include "base/error.h"
#include "base/minmax.h"

#include "client/payload/payload.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/lock/wait.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/view/view.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* ---- list, info ---- */

/* Piped output has only these stable columns; JSON adds the age and the holder's process. */
#define LOCK_COLUMNS  "name", "held", "session", "owner", "token", "waiting"
#define EXTRA_COLUMNS "held_ms", "program", "host", "pid"

static uint64_t age_of(uint64_t since_ms, uint64_t now_ms)
{
    return now_ms - vxc_min_u64(since_ms, now_ms);
}

[[nodiscard]] static int read_cluster_time_if_json(struct vxc_cli *cli, uint64_t *now_ms)
{
    *now_ms = 0;
    return vxc_out_is_json(&cli->out) ? vxc_cli_status_number(cli, "cluster_time_ms", now_ms) : 0;
}

static void put_lock(struct vxc_out *out, struct vxc_bytes name, const struct vxc_msg_lock_info *l)
{
    vxc_out_bytes(out, vxc_slice_of(name));
    vxc_out_bool(out, l->held);
    if (l->held) {
        vxc_out_u64(out, l->session);
        vxc_out_bytes(out, l->owner);
        vxc_out_u64(out, l->token);
    } else {
        vxc_out_null(out);
        vxc_out_null(out);
        vxc_out_null(out);
    }
    vxc_out_u64(out, l->waiting);
}

static void end_lock_row(struct vxc_out *out, const struct vxc_msg_lock_info *l, uint64_t now_ms)
{
    if (vxc_out_is_json(out) && l->held) {
        vxc_out_u64(out, age_of(l->since_ms, now_ms));
        vxc_out_bytes(out, l->program);
        vxc_out_bytes(out, l->host);
        vxc_out_u64(out, l->pid);
    }
    while (out->columns[out->column] != NULL) {
        vxc_out_null(out);
    }
    vxc_out_end_row(out);
}

static bool on_lock(struct vxc_cli *cli, void *now_ms, struct vxc_bytes first,
                    struct vxc_bytes second)
{
    struct vxc_message m;

    if (!vxc_view_matches_prefix(cli, vxc_slice_of(first))) {
        return false;
    }
    if (vxc_message_decode(VXC_KIND_LOCK_INFO, vxc_slice_of(second), &m) != VXC_OK) {
        vxc_cli_print_message(cli, "skipped a lock record that this version cannot read");
        return false;
    }
    put_lock(&cli->out, first, &m.lock_info);
    end_lock_row(&cli->out, &m.lock_info, *(const uint64_t *)now_ms);
    return true;
}

static int list_rows(struct vxc_cli *cli)
{
    static const char *const columns[] = {LOCK_COLUMNS, NULL};
    static const char *const json_columns[] = {LOCK_COLUMNS, EXTRA_COLUMNS, NULL};
    struct vxc_request request = vxc_view_list_request(cli, VXC_CALL_LOCK_LIST);
    uint64_t now_ms;
    int rv = read_cluster_time_if_json(cli, &now_ms);

    vxc_out_begin(&cli->out, vxc_out_is_json(&cli->out) ? json_columns : columns);
    rv = rv != 0 ? rv : vxc_cli_select_rows(cli, &request, &now_ms, on_lock);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

static int run_list(struct vxc_cli *cli)
{
    return vxc_view_run(cli, vxc_view_locks, list_rows);
}

[[nodiscard]] static int put_text(struct vxc_buffer *out, const char *text)
{
    return vxc_buffer_append(out, text, strlen(text));
}

[[nodiscard]] static int put_waiter(const struct vxc_msg_lock_waiter *w, bool has_extras,
                                    uint64_t now_ms, struct vxc_buffer *out)
{
    char text[96];

    (void)snprintf(text, sizeof text, "{\"session\":%" PRIu64 ",", w->session);
    int rv = put_text(out, text);

    rv = rv != 0 ? rv : vxc_text_json_member(out, "owner", w->owner);
    (void)snprintf(text, sizeof text, ",\"wait_ms\":%" PRId64, w->wait_ms);
    rv = rv != 0 ? rv : put_text(out, text);
    if (has_extras) {
        (void)snprintf(text, sizeof text, ",\"waited_ms\":%" PRIu64 ",\"pid\":%" PRIu32 ",",
                       age_of(w->since_ms, now_ms), w->pid);
        rv = rv != 0 ? rv : put_text(out, text);
        rv = rv != 0 ? rv : vxc_text_json_member(out, "program", w->program);
        rv = rv != 0 ? rv : put_text(out, ",");
        rv = rv != 0 ? rv : vxc_text_json_member(out, "host", w->host);
    }
    return rv != 0 ? rv : put_text(out, "}");
}

/* Formats the wait queue as a JSON array, in queue order. */
[[nodiscard]] static int queue_json(struct vxc_list waiters, bool has_extras, uint64_t now_ms,
                                    struct vxc_buffer *out)
{
    struct vxc_slice record;
    struct vxc_message m;
    int rv = put_text(out, "[");

    while (rv == VXC_OK && vxc_list_next_item(&waiters, &record)) {
        rv = vxc_message_decode(VXC_KIND_LOCK_WAITER, record, &m);
        rv = rv != 0 || out->size == 1 ? rv : put_text(out, ",");
        rv = rv != 0 ? rv : put_waiter(&m.lock_waiter, has_extras, now_ms, out);
    }
    return rv != 0 ? rv : put_text(out, "]");
}

static int show_lock_info_row(struct vxc_cli *cli)
{
    static const char *const columns[] = {LOCK_COLUMNS, "queue", NULL};
    static const char *const json_columns[] = {LOCK_COLUMNS, "queue", EXTRA_COLUMNS, NULL};
    const bool is_json = vxc_out_is_json(&cli->out);
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_GET);
    struct vxc_buffer queue = {0};
    struct vxc_reply reply;
    struct vxc_message m;
    uint64_t now_ms;
    int rv = read_cluster_time_if_json(cli, &now_ms);

    request.name = vxc_text(cli->argv[0]);
    rv = rv != 0 ? rv : vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        return VXC_EXIT_FALSE;
    }
    if (vxc_message_decode(VXC_KIND_LOCK_INFO, vxc_slice_of(reply.value), &m) != VXC_OK ||
        queue_json(m.lock_info.waiters, is_json, now_ms, &queue) != VXC_OK) {
        vxc_buffer_free(&queue);
        return vxc_cli_fail_code(cli, VXC_EPROTO, "cannot decode the lock record in the response");
    }
    vxc_out_begin_single(&cli->out, is_json ? json_columns : columns);
    put_lock(&cli->out, request.name, &m.lock_info);
    vxc_out_json(&cli->out, vxc_buffer_slice(&queue));
    end_lock_row(&cli->out, &m.lock_info, now_ms);
    vxc_out_end(&cli->out);
    vxc_buffer_free(&queue);
    return VXC_EXIT_DONE;
}

static int run_info(struct vxc_cli *cli)
{
    return vxc_view_run(cli, vxc_view_lock, show_lock_info_row);
}

/* ---- acquire, release: a lock that outlives the command ---- */

constexpr unsigned SECRET_SIZE = 16; /* bytes of a session secret */

/* The handle has everything needed to resume the session: id, next sequence, token, secret. */
[[nodiscard]] static int show_token_and_session_handle(struct vxc_cli *cli, uint64_t token)
{
    static const char *const columns[] = {"token", "handle", NULL};
    struct vxc_session_handle session;
    char handle[256];
    int size;

    vxc_client_session_handle(cli->client, &session);
    size = snprintf(handle, sizeof handle, "%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".", session.session,
                    session.next_sequence, token);
    for (size_t i = 0; i < session.secret_size && size + 2 < (int)sizeof handle; i++) {
        size += snprintf(handle + size, sizeof handle - (size_t)size, "%02x", session.secret[i]);
    }
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_u64(&cli->out, token);
    vxc_out_text(&cli->out, handle);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

static int run_acquire(struct vxc_cli *cli)
{
    struct vxc_lock_wait wait;
    int signals;
    int rv = vxc_lock_wait_options(cli, &wait);

    if (rv == 0) {
        rv = vxc_cli_open_signal_fd(cli, 0, &signals);
    }
    if (rv == 0) {
        rv = vxc_cli_ensure_client(cli);
    }
    if (rv == 0) {
        vxc_client_close_grace(cli->client, 0); /* the lock is meant to outlive this command */
        rv = vxc_cli_open_session(cli, wait.lease_ms);
    }
    if (rv == 0) {
        rv = vxc_lock_wait_acquire(cli, &wait, cli->argv[0], signals);
        if (rv != 0 && cli->client != NULL) {
            /* if closing fails, the session expires anyway */
            (void)vxc_client_session_close(cli->client);
        }
    }
    if (rv != 0) {
        return rv;
    }
    vxc_cli_print_message(
        cli, "acquired the lock; it expires in %u ms unless it is released earlier", wait.lease_ms);
    return show_token_and_session_handle(cli, wait.token);
}

/* Parses the three numbers of a handle, and advances *handle to the secret. */
static bool parse_handle_numbers(const char **handle, uint64_t numbers[3])
{
    for (int i = 0; i < 3; i++) {
        const size_t size = strcspn(*handle, ".");
        char text[24];
        if ((*handle)[size] != '.' || size >= sizeof text) {
            return false;
        }
        memcpy(text, *handle, size);
        text[size] = '\0';
        if (vxc_text_u64(text, &numbers[i]) != VXC_OK) {
            return false;
        }
        *handle += size + 1;
    }
    return true;
}

static int run_release(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_RELEASE);
    const char *handle = cli->argv[1];
    uint64_t numbers[3]; /* session, next sequence, token */
    struct vxc_reply reply;
    struct vxc_session_handle session = {.secret_size = SECRET_SIZE};
    int rv;

    if (!parse_handle_numbers(&handle, numbers) ||
        vxc_text_hex_decode(handle, session.secret, SECRET_SIZE) != VXC_OK) {
        /* A damaged handle may still contain the secret, so it is not shown. */
        return vxc_cli_fail(
            cli, VXC_EXIT_USAGE,
            "invalid lock handle: expected the handle that vxc lock acquire printed");
    }
    rv = vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    session.session = numbers[0];
    session.next_sequence = numbers[1];
    rv = vxc_client_session_resume(cli->client, &session);
    if (rv == VXC_ESESSION) {
        vxc_cli_print_message(
            cli, "the lock is no longer held: its lease has expired or it was already released");
        return VXC_EXIT_FALSE;
    }
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    request.name = vxc_text(cli->argv[0]);
    request.id = numbers[2];
    rv = vxc_cli_call(cli, &request, &reply);
    (void)vxc_client_session_close(cli->client); /* the session existed only for this lock */
    return rv != 0 ? rv : reply.found ? VXC_EXIT_DONE : VXC_EXIT_FALSE;
}

#define WAIT_HELP    "exit 4 if the lock is not acquired within TIME; default: wait indefinitely"
#define NO_WAIT_HELP "exit 4 immediately if the lock is held"
#define WAIT_OPTIONS (VXC_OPTION_BIT(WAIT) | VXC_OPTION_BIT(NO_WAIT) | VXC_OPTION_BIT(LEASE))

const struct vxc_cli_command vxc_lock_commands[] = {
    {.name = "run",
     .arguments = "LOCK -- COMMAND [ARGUMENT…]",
     .help = "run a command while holding a lock",
     .details = "Waits for the lock, runs the command with the fencing token in "
                "VERTX_CLUSTER_FENCING_TOKEN, and releases the lock when the command exits. No "
                "process that the command started outlives the lock: if the lock is lost or the "
                "command exits, the remaining processes get SIGTERM and then SIGKILL.\n"
                "Exits with 4 if the lock was lost, and otherwise with the status of the command: "
                "128 + N if signal N killed it, 126 if it cannot be executed, and 127 if it is not "
                "found.",
     .example = "vxc lock run deploy -- ./deploy.sh\n"
                "vxc lock run deploy --wait 30s -- ./deploy.sh production",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_WAIT, WAIT_HELP}, {VXC_OPTION_NO_WAIT, NO_WAIT_HELP},
                         {VXC_OPTION_LEASE, "how long the lock is kept after vxc loses contact "
                                            "with the cluster, from 100ms to 1h; default 20s"}),
     .args_min = 2,
     .args_max = -1,
     .options = WAIT_OPTIONS | VXC_OPTION_BIT(KILL_AFTER),
     .stop_after = 2,
     .run = vxc_run_lock_run},
    {.name = "list",
     .arguments = "",
     .help = "list the locks and singleton leaders",
     .details = "Prints the holder, fencing token and number of waiters of each lock. A singleton "
                "verticle runs on the holder of the lock with its name.\n"
                "On a terminal, it shows the processes that hold and await each lock, and covers "
                "all namespaces unless -n is given.",
     .example = "vxc lock list",
     .options = VXC_OPTION_BIT(LIMIT) | VXC_OPTION_BIT(PREFIX),
     .only_reads = true,
     .run = run_list},
    {.name = "info",
     .arguments = "LOCK",
     .help = "print a lock's holder and wait queue",
     .details =
         "Exits 1 if the lock does not exist. A lock exists only while it is held or has "
         "waiters, unless a client created it explicitly.\n"
         "In JSON, held_ms and waited_ms are the times so far, and wait_ms is a waiter's timeout.",
     .example = "vxc lock info deploy",
     .args_min = 1,
     .args_max = 1,
     .only_reads = true,
     .run = run_info},
    {.name = "acquire",
     .arguments = "LOCK",
     .help = "acquire a lock for a fixed time",
     .details = "Prints the fencing token and a handle for lock release. The lock stays held after "
                "vxc exits, until it is released or its lease expires. The lease is not renewed.",
     .example = "vxc lock acquire migration --lease 10m --no-wait",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_WAIT, WAIT_HELP}, {VXC_OPTION_NO_WAIT, NO_WAIT_HELP},
         {VXC_OPTION_LEASE, "how long to hold the lock, from 100ms to 1h; default 20s"}),
     .args_min = 1,
     .args_max = 1,
     .options = WAIT_OPTIONS,
     .run = run_acquire},
    {.name = "release",
     .arguments = "LOCK HANDLE",
     .help = "release a lock from lock acquire",
     .details = "Exits 1 if the handle no longer holds the lock.",
     .example = "handle=$(vxc lock acquire deploy -o json | jq -r .handle)\n"
                "vxc lock release deploy \"$handle\"",
     .args_min = 2,
     .args_max = 2,
     .operation = VXC_CALL_LOCK_RELEASE,
     .run = run_release},
    {.name = "destroy",
     .arguments = "LOCK",
     .help = "remove a lock that is not held",
     .details =
         "Only locks that a client created explicitly need this; others are removed when they "
         "become free. Exits 1 if the lock does not exist, and 5 if it is held or has waiters.",
     .example = "vxc lock destroy deploy --yes",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_LOCK_DESTROY,
     .fields = "n",
     .show = VXC_SHOW_CHANGED,
     .destructive = true},
    {0},
};
