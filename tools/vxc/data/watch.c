/* vxc watch: prints each event as a JSON line. */
#include "base/error.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "base/system/clock.h"

#include "client/payload/payload.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/typed/show.h"

#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

struct watcher {
    struct vxc_cli *cli;
    uint64_t seen;
    uint64_t count_max;
    bool is_session_lost;
    uint64_t disconnected_since_ms;             /* 0 while connected */
    char disconnect_reason[VXC_ERROR_TEXT_MAX]; /* cause of the disconnection */
    bool is_outage_reported;
    struct vxc_buffer output;
    size_t written; /* bytes of `output` already written */
};

enum {
    OUTAGE_REPORT_MS = 2000, /* longer than a normal election */
    OUTPUT_WAIT_MS = 20,     /* wait for stdout between polls of the client */
};

static const struct {
    const char *name;
    int watched;
    int contains; /* the operation that finds a key of a collection; 0 for the other kinds */
    int args_min, args_max; /* arguments after the kind */
} kinds[] = {
    {"map", VXC_WATCHED_MAP, VXC_CALL_MAP_CONTAINS, 1, 2},
    {"set", VXC_WATCHED_SET, VXC_CALL_SET_CONTAINS, 1, 2},
    {"multimap", VXC_WATCHED_MULTIMAP, VXC_CALL_MULTIMAP_CONTAINS_KEY, 1, 2},
    {"counter", VXC_WATCHED_COUNTER, 0, 1, 1},
    {"lock", VXC_WATCHED_LOCK, 0, 1, 1},
    {"members", VXC_WATCHED_MEMBERS, 0, 0, 0},
    {"registrations", VXC_WATCHED_REGISTRATIONS, 0, 0, 1},
};

#define KINDS_COUNT (sizeof kinds / sizeof kinds[0])

static const char *event_name(int type)
{
    switch (type) {
    case VXC_NOTICE_PUT:
        return "put";
    case VXC_NOTICE_REMOVE:
        return "remove";
    case VXC_NOTICE_EXPIRE:
        return "expire";
    case VXC_NOTICE_CLEAR:
        return "clear";
    case VXC_NOTICE_DESTROY:
        return "destroy";
    case VXC_NOTICE_LOCKED:
        return "locked";
    case VXC_NOTICE_UNLOCKED:
        return "unlocked";
    case VXC_NOTICE_NODE_JOINED:
        return "joined";
    case VXC_NOTICE_NODE_LEFT:
        return "left";
    case VXC_NOTICE_NODE_INFO:
        return "info";
    case VXC_NOTICE_REGISTRATIONS:
        return "registrations";
    case VXC_NOTICE_RESYNC:
        return "resync";
    default:
        return "unknown";
    }
}

/* ---- formatting an event ---- */

/* Ignores allocation failures, which drop the text. */
static void put(struct watcher *w, const char *text)
{
    (void)vxc_buffer_append(&w->output, text, strlen(text));
}

static void put_bytes(struct watcher *w, const char *name, struct vxc_bytes bytes)
{
    if (bytes.data != NULL) {
        put(w, ",");
        (void)vxc_text_json_member(&w->output, name, vxc_slice_of(bytes));
    }
}

/* Appends a key or value. A terminal also gets a readable form of serialized objects. */
static void put_key_or_value(struct watcher *w, const char *name, struct vxc_bytes bytes)
{
    if (bytes.data != NULL && (vxc_cli_has(w->cli, VXC_OPTION_TYPE) ||
                               (vxc_out_is_interactive(&w->cli->out) &&
                                vxc_typed_is_serialized_object(vxc_slice_of(bytes))))) {
        put(w, ",");
        vxc_typed_append_json_fields(&w->output, name, vxc_slice_of(bytes));
    } else {
        put_bytes(w, name, bytes);
    }
}

static void put_number(struct watcher *w, const char *name, int64_t number)
{
    char text[64];
    (void)snprintf(text, sizeof text, ",\"%s\":%" PRId64, name, number);
    put(w, text);
}

static void put_node_list(struct watcher *w, const char *name, struct vxc_rows view, bool pairs)
{
    struct vxc_bytes first, second;
    bool comma = false;

    put(w, ",\"");
    put(w, name);
    put(w, "\":[");
    while (vxc_rows_next(&view, &first, &second)) {
        put(w, comma ? ",{" : "{");
        (void)vxc_text_json_member(&w->output, "node", vxc_slice_of(first));
        if (pairs) {
            put_bytes(w, "data", second);
        }
        put(w, "}");
        comma = true;
    }
    put(w, "]");
}

static void put_event(struct watcher *w, const struct vxc_notice *n)
{
    put(w, "{\"event\":\"");
    put(w, event_name(n->type));
    put(w, "\"");
    switch (n->watched) {
    case VXC_WATCHED_MEMBERS:
        put_bytes(w, "node", n->key);
        put_bytes(w, "info", n->value);
        put_number(w, "epoch", n->number);
        put_node_list(w, "members", n->view, false);
        break;
    case VXC_WATCHED_REGISTRATIONS:
        put_bytes(w, "address", n->name);
        put_node_list(w, "registrations", n->view, true);
        break;
    case VXC_WATCHED_COUNTER:
        put_bytes(w, "name", n->name);
        put_number(w, "value", n->number);
        break;
    case VXC_WATCHED_LOCK:
        put_bytes(w, "name", n->name);
        put_number(w, "token", (int64_t)n->token);
        break;
    case 0: /* resync */
        break;
    default:
        put_bytes(w, "name", n->name);
        put_key_or_value(w, "key", n->key);
        put_key_or_value(w, "value", n->value);
        break;
    }
    put_number(w, "index", (int64_t)n->index);
    put(w, "}\n");
}

static void track_connection_state(struct watcher *w, const struct vxc_notice *notice)
{
    if (notice->type == VXC_NOTICE_DISCONNECTED) {
        (void)snprintf(w->disconnect_reason, sizeof w->disconnect_reason, "%s", notice->text);
        w->disconnected_since_ms =
            w->disconnected_since_ms != 0 ? w->disconnected_since_ms : vxc_clock_now_ms();
    } else if (notice->type == VXC_NOTICE_CONNECTED) {
        if (w->is_outage_reported) {
            vxc_cli_print_message(w->cli, "reconnected to the cluster");
        }
        w->disconnected_since_ms = 0;
        w->is_outage_reported = false;
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct watcher *w = data;

    track_connection_state(w, notice);
    if (notice->type == VXC_NOTICE_SESSION_EXPIRED || notice->type == VXC_NOTICE_SESSION_CLOSED) {
        w->is_session_lost = true;
        return;
    }
    if ((notice->watched == 0 && notice->type != VXC_NOTICE_RESYNC) || w->seen == w->count_max) {
        return;
    }
    put_event(w, notice);
    w->seen += notice->type != VXC_NOTICE_RESYNC;
}

/* ---- standard output ---- */

static size_t unwritten_size(const struct watcher *w)
{
    return w->output.size - w->written;
}

static void write_output(struct watcher *w, size_t size)
{
    if (size == 0) {
        return;
    }
    vxc_out_plain(&w->cli->out, vxc_slice(w->output.data + w->written, size));
    vxc_out_flush_stdout();
    w->written += size;
    if (w->written >= unwritten_size(w)) {
        memmove(w->output.data, w->output.data + w->written, unwritten_size(w));
        w->output.size -= w->written;
        w->written = 0;
    }
}

/* A blocked write would stop session renewals, so output for a slow reader is queued. Above the
 * limit the write blocks, which applies backpressure to the server. */
static void drain_output(struct watcher *w)
{
    struct pollfd out = {.fd = STDOUT_FILENO, .events = POLLOUT};
    const uint64_t until_ms = vxc_clock_now_ms() + OUTPUT_WAIT_MS;

    while (unwritten_size(w) > VXC_WATCH_OUTPUT_BYTES_MAX ||
           (unwritten_size(w) > 0 && vxc_clock_now_ms() <= until_ms &&
            poll(&out, 1, OUTPUT_WAIT_MS) > 0)) {
        write_output(w, vxc_min_u64(unwritten_size(w), PIPE_BUF));
    }
}

/* After a signal, writes only the rest of the current line. */
static void finish_line(struct watcher *w)
{
    size_t size = 0;

    while (size < unwritten_size(w) && w->output.data[w->written + size++] != '\n') {
    }
    write_output(w, size);
}

/* ---- the command ---- */

[[nodiscard]] static int parse_watch_kind(struct vxc_cli *cli, size_t *kind)
{
    const char *words[KINDS_COUNT];

    for (*kind = 0; *kind < KINDS_COUNT; (*kind)++) {
        words[*kind] = kinds[*kind].name;
        if (strcmp(cli->argv[0], kinds[*kind].name) == 0) {
            const int more = cli->argc - 1;
            if (more >= kinds[*kind].args_min && more <= kinds[*kind].args_max) {
                return 0;
            }
            return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s",
                                more < kinds[*kind].args_min
                                    ? "missing the name of the object to watch"
                                    : "too many arguments");
        }
    }
    const char *suggestion = vxc_text_suggest_spelling(cli->argv[0], words, KINDS_COUNT);
    return vxc_cli_fail(
        cli, VXC_EXIT_USAGE,
        "expected map, set, multimap, counter, lock, members or registrations%s%s%s",
        suggestion != NULL ? "; did you mean \"" : "", suggestion != NULL ? suggestion : "",
        suggestion != NULL ? "\"?" : "");
}

/* Adds the type tag to the watched key: with --type, or on a terminal for a Vert.x collection. */
[[nodiscard]] static int resolve_key(struct vxc_typed *typed, size_t kind,
                                     struct vxc_request *watch)
{
    struct vxc_request read = vxc_request(kinds[kind].contains);
    struct vxc_bytes *key = read.operation == VXC_CALL_SET_CONTAINS ? &read.value : &read.key;
    struct vxc_buffer shown = {0};
    int rv = 0;

    read.name = watch->name;
    *key = watch->key;
    typed->accepts_untagged = true;
    typed->value_tag = typed->key_tag; /* in set requests, the watched key is passed as the value */
    if (typed->encodes) {
        rv = vxc_typed_encode(typed, &read, "");
    } else if (!vxc_out_is_interactive(&typed->cli->out) ||
               !vxc_typed_sample(typed, &read)->is_tagged ||
               !vxc_typed_resolve_stored_form(typed, &read)) {
        return 0;
    } else if (!vxc_bytes_equal(*key, watch->key)) {
        vxc_typed_append_key(&shown, vxc_slice_of(*key), "--key64");
        vxc_cli_print_message(typed->cli, "using the key %.*s", (int)shown.size,
                              (const char *)shown.data);
        vxc_buffer_free(&shown);
    }
    watch->key = *key;
    return rv;
}

[[nodiscard]] static int add_watch(struct vxc_typed *typed, size_t kind)
{
    struct vxc_cli *cli = typed->cli;
    struct vxc_request request = vxc_request(VXC_CALL_WATCH_ADD);
    struct vxc_reply reply;
    int rv = 0;

    request.what = kinds[kind].watched;
    request.name = vxc_text("");
    if (cli->argc > 1) {
        rv = vxc_cli_argument_bytes(cli, cli->argv[1], vxc_cli_has(cli, VXC_OPTION_NAME64), false,
                                    &request.name);
    }
    if (rv == 0 && cli->argc > 2) {
        rv = vxc_cli_argument_bytes(cli, cli->argv[2], vxc_cli_has(cli, VXC_OPTION_KEY64), false,
                                    &request.key);
        rv = rv != 0 ? rv : resolve_key(typed, kind, &request);
    }
    return rv != 0 ? rv : vxc_cli_call(cli, &request, &reply);
}

/* Reports a lasting disconnection once. Returns the ms until the next check, or -1 if none is
 * due. */
static int64_t report_outage(struct watcher *w)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    if (w->disconnected_since_ms == 0 || w->is_outage_reported) {
        return -1;
    }
    if (now_ms - w->disconnected_since_ms < OUTAGE_REPORT_MS) {
        return (int64_t)(w->disconnected_since_ms + OUTAGE_REPORT_MS - now_ms);
    }
    vxc_cli_print_message(w->cli,
                          "no server is reachable; the watch resumes after reconnecting: %s",
                          w->disconnect_reason);
    w->is_outage_reported = true;
    return -1;
}

/* Runs until --count is reached, a signal arrives or the session ends. Returns the exit status. */
[[nodiscard]] static int watch(struct watcher *w, int signals)
{
    struct signalfd_siginfo info;

    while ((w->seen < w->count_max && !w->is_session_lost) || unwritten_size(w) > 0) {
        const int64_t wait_ms = report_outage(w);
        const bool has_signal = vxc_cli_poll(w->cli, signals, unwritten_size(w) > 0 ? 0 : wait_ms);

        drain_output(w);
        if (ferror(stdout)) {
            return VXC_EXIT_DONE; /* finish_output() reports the error */
        }
        if (has_signal && read(signals, &info, sizeof info) > 0) {
            finish_line(w);
            return VXC_EXIT_SIGNAL + (int)info.ssi_signo;
        }
    }
    return w->seen < w->count_max
               ? vxc_cli_fail_code(w->cli, VXC_ESESSION,
                                   "the session has expired or was closed, so later events are "
                                   "not delivered; restart the watch")
               : VXC_EXIT_DONE;
}

static int run_watch(struct vxc_cli *cli)
{
    struct watcher w = {.cli = cli};
    uint32_t lease_ms;
    size_t kind;
    int signals = -1;
    bool is_new = false;
    struct vxc_typed typed;
    int rv = vxc_typed_init(&typed, cli, cli->argc > 2, false);

    rv = rv != 0 ? rv : parse_watch_kind(cli, &kind);
    if (rv == 0 && typed.encodes && kinds[kind].contains == 0) {
        rv = vxc_cli_fail(cli, VXC_EXIT_USAGE, "--type applies only to a map, set or multimap");
    }
    if (rv == 0) {
        rv = vxc_cli_parse_count(cli, VXC_OPTION_COUNT, 1, UINT64_MAX, UINT64_MAX, &w.count_max);
    }
    if (rv == 0) {
        rv = vxc_cli_parse_lease(cli, &lease_ms);
    }
    if (rv == 0) {
        rv = vxc_namespace_check_exists(cli, &is_new);
    }
    if (rv == 0 && is_new) {
        /* a watch needs a session, so it creates a namespace that does not exist yet */
        vxc_cli_print_message(
            cli, "creating the namespace for this watch; it remains after the watch exits");
    }
    if (rv == 0) {
        rv = vxc_cli_open_signal_fd(cli, 0, &signals);
    }
    if (rv == 0) {
        rv = vxc_cli_open_session(cli, lease_ms);
    }
    if (rv == 0) {
        cli->data = &w;
        cli->on_notice = on_notice;
        rv = add_watch(&typed, kind);
    }
    if (rv == 0) {
        vxc_cli_print_message(cli, "watching %s", cli->argc > 1 ? cli->argv[1] : cli->argv[0]);
        rv = watch(&w, signals);
        cli->on_notice = NULL;
        /* if closing fails, the session expires anyway */
        (void)vxc_client_session_close(cli->client);
    }
    vxc_typed_deinit(&typed);
    vxc_buffer_free(&w.output);
    return rv;
}

const struct vxc_cli_command vxc_watch_commands[] = {
    {.name = "",
     .arguments =
         "map|set|multimap NAME [KEY] | counter|lock NAME | members | registrations [ADDRESS]",
     .help = "stream changes as JSON lines",
     .details = "Prints one JSON object per event, regardless of -o, until it is interrupted. "
                "\"watching\" on standard error confirms that the watch is active. The event "
                "\"resync\" means that events were missed: read the object again.\n"
                "\"members\" watches the application nodes that vxc node list shows.",
     .example = "vxc watch map config\n"
                "vxc watch map config color --count 1\n"
                "vxc watch members",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_COUNT, "exit after N events; default: no limit"},
                         {VXC_OPTION_NAME64, "NAME or ADDRESS is base64-encoded"},
                         {VXC_OPTION_LEASE, "how long the watch survives without contact with the "
                                            "cluster, from 100ms to 1h; default 20s"}),
     .args_min = 1,
     .args_max = 3,
     .options = VXC_OPTION_BIT(COUNT) | VXC_OPTION_BIT(LEASE) | VXC_OPTION_BIT(KEY64) |
                VXC_OPTION_BIT(NAME64) | VXC_OPTION_BIT(TYPE),
     .run = run_watch},
    {0},
};
