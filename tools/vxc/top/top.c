/* vxc top: a live view of all members. This file has the refresh loop and the keys. */
#include "base/error.h"
#include "base/minmax.h"
#include "base/system/clock.h"

#include "fsm/command.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/top/screen.h"
#include "tools/vxc/top/view.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    EVERY_MS = 1000,
    EVERY_MS_MIN = 100, /* faster would be unreadable */
    EVERY_MS_MAX = 3600000,
    ONCE_MS = 500,          /* between the two samples that --once needs for rates */
    DRAW_DEADLINE_MS = 300, /* after this, late members are drawn with their last status */
    FDS_MAX = VXC_STATUS_POLL_MAX + 3, /* plus the lists, signals and keys */
};

struct top {
    struct vxc_cli *cli;
    struct vxc_top_monitor monitor;
    struct vxc_top_lists *lists;
    struct vxc_top_frame frame;
    uint64_t every_ms;
    enum vxc_top_session_order order;
    enum vxc_top_client_order client_order;
    struct vxc_buffer clients; /* array of struct vxc_top_client */
    bool paused, on_screen;
    uint64_t refreshed_ms;
};

/* The view is valid until the next dispatch(). */
static struct vxc_top_view view_of(struct top *t)
{
    const char *namespace_filter = vxc_namespace_filter(t->cli);

    vxc_buffer_clear(&t->clients);
    vxc_top_clients_add(&t->clients, vxc_top_lists_connections(t->lists), namespace_filter);
    for (size_t i = 0; i < t->monitor.status_poll.count; i++) {
        const struct vxc_status_poll_row *m = &t->monitor.status_poll.rows[i];
        const struct vxc_top_status_history *history = m->data;

        if (m->status != NULL && history != NULL) {
            vxc_top_clients_add(&t->clients, &history->connections, namespace_filter);
        }
    }
    const size_t count = vxc_top_clients_merge_and_sort(&t->clients, t->client_order);

    return (struct vxc_top_view){.monitor = &t->monitor,
                                 .lists = t->lists,
                                 .order = t->order,
                                 .clients = (const void *)t->clients.data,
                                 .client_count = vxc_min_u64(count, VXC_TOP_ROWS_MAX),
                                 .client_order = t->client_order,
                                 .is_interactive = t->cli->out.terminal,
                                 .paused = t->paused};
}

/* ---- polling ---- */

static void start_refresh(struct top *t)
{
    t->refreshed_ms = vxc_clock_now_ms();
    vxc_top_monitor_refresh(&t->monitor, t->client_order);
    vxc_top_lists_refresh(t->lists, t->order, t->client_order);
}

/* Handles received responses. Returns true if none is outstanding. */
static bool dispatch(struct top *t)
{
    const bool lists = vxc_top_lists_dispatch(t->lists);

    t->monitor.list_responses = vxc_top_lists_response_count(t->lists);
    return vxc_top_monitor_dispatch(&t->monitor) && lists;
}

/* Waits for a response, the timeout or, in full-screen mode, a signal or key. */
static void wait_for_events(const struct top *t, uint64_t timeout_ms, bool *signal, bool *key)
{
    struct pollfd fds[FDS_MAX];
    int64_t wait_ms = (int64_t)timeout_ms;
    nfds_t count = 2;

    fds[0] =
        (struct pollfd){.fd = t->on_screen ? vxc_top_screen_signal_fd() : -1, .events = POLLIN};
    fds[1] = (struct pollfd){.fd = t->on_screen ? vxc_top_screen_key_fd() : -1, .events = POLLIN};
    count += vxc_status_poll_fds(&t->monitor.status_poll, fds + count, &wait_ms);
    fds[count++] = vxc_top_lists_poll(t->lists, &wait_ms);
    const bool any = poll(fds, count, (int)wait_ms) > 0;
    *signal = any && fds[0].revents != 0;
    *key = any && fds[1].revents != 0;
}

/* Refreshes, and waits until all members have responded or the poll times out. */
static void refresh_and_wait(struct top *t)
{
    bool signal, key;

    start_refresh(t);
    while (!dispatch(t) && vxc_clock_now_ms() - t->refreshed_ms < VXC_STATUS_POLL_MS) {
        wait_for_events(t, 100, &signal, &key);
    }
}

/* ---- output ---- */

[[nodiscard]] static int show_view(struct top *t)
{
    const enum vxc_out_mode mode = t->cli->out.mode;
    const struct vxc_top_view view = view_of(t);

    if (mode == VXC_OUT_JSON || mode == VXC_OUT_JSONL) {
        return vxc_print_json(t->cli, vxc_top_json(&view));
    }
    t->frame.lines = SIZE_MAX;
    t->frame.columns = t->cli->out.terminal ? (size_t)vxc_terminal_columns(stdout) : SIZE_MAX;
    if (t->on_screen) {
        vxc_top_screen_size(&t->frame.columns, &t->frame.lines);
    }
    vxc_top_draw(&view, &t->frame);
    if (t->on_screen) {
        vxc_top_screen_show(vxc_buffer_slice(&t->frame.text));
    } else {
        vxc_out_plain(&t->cli->out, vxc_buffer_slice(&t->frame.text));
    }
    return VXC_EXIT_DONE;
}

/* ---- main loop ---- */

/* Returns true to quit. */
static bool handle_keys(struct top *t)
{
    char keys[64];
    const ssize_t count = read(STDIN_FILENO, keys, sizeof keys);

    for (ssize_t i = 0; i < count; i++) {
        switch (keys[i]) {
        case 'q':
        case 'Q':
        case 4: /* Ctrl-D */
            return true;
        case ' ':
            t->paused = !t->paused;
            break;
        case 's':
            t->order = (t->order + 1) % VXC_TOP_ORDERS_COUNT;
            t->refreshed_ms = 0; /* refresh now, in the new order */
            break;
        case 'c':
            t->client_order = (t->client_order + 1) % VXC_TOP_CLIENT_ORDERS_COUNT;
            t->refreshed_ms = 0;
            break;
        case 27: /* ignore the rest of an escape sequence */
            return false;
        default:
            break;
        }
    }
    return count <= 0;
}

/* Runs until q or a signal, and returns the exit status. */
[[nodiscard]] static int run_live(struct top *t)
{
    bool drawn = false, signal, key;

    for (;;) {
        if (!t->paused && vxc_clock_now_ms() - t->refreshed_ms >= t->every_ms) {
            start_refresh(t);
            drawn = false;
        }
        const bool all_responded = dispatch(t);
        uint64_t since_ms = vxc_clock_now_ms() - t->refreshed_ms;
        if (!drawn && (all_responded || since_ms >= DRAW_DEADLINE_MS)) {
            const int rv = show_view(t);
            drawn = true;
            if (rv != 0 || (!t->on_screen && (fflush(stdout) != 0 || ferror(stdout)))) {
                return rv; /* vxc_out_finish() reports write errors */
            }
        }
        const uint64_t next_ms = t->paused ? EVERY_MS_MAX : drawn ? t->every_ms : DRAW_DEADLINE_MS;
        since_ms = t->paused ? 0 : since_ms;
        wait_for_events(t, next_ms > since_ms ? next_ms - since_ms : 0, &signal, &key);
        const int number = signal ? vxc_top_screen_handle_signals() : 0;
        if (number != 0) {
            return VXC_EXIT_SIGNAL + number;
        }
        if (key && handle_keys(t)) {
            return VXC_EXIT_DONE;
        }
        drawn = drawn && !signal && !key;
    }
}

[[nodiscard]] static int run_full_screen(struct top *t)
{
    const int error = vxc_top_screen_open();
    int rv;

    if (error != 0) {
        return vxc_cli_fail(t->cli, VXC_EXIT_REFUSED, "cannot set up the terminal: %s",
                            strerror(error));
    }
    t->on_screen = t->frame.screen = true;
    t->frame.color = t->cli->out.color;
    rv = run_live(t);
    vxc_top_screen_close();
    return rv;
}

/* ---- the command ---- */

[[nodiscard]] static int read_options(struct top *t)
{
    struct vxc_cli *cli = t->cli;
    const bool once = vxc_cli_has(cli, VXC_OPTION_ONCE);
    int rv = vxc_cli_parse_duration(cli, VXC_OPTION_EVERY, once ? ONCE_MS : EVERY_MS, &t->every_ms);

    if (rv == 0 && (t->every_ms < EVERY_MS_MIN || t->every_ms > EVERY_MS_MAX)) {
        rv = vxc_cli_fail(cli, VXC_EXIT_USAGE, "--every \"%s\": expected 100ms to 1h",
                          cli->value[VXC_OPTION_EVERY]);
    }
    return rv;
}

/* Reports the error with the row's client in place of the command's, because the remedy depends on
 * it. */
[[nodiscard]] static int fail_unreachable(const struct vxc_cli *cli,
                                          const struct vxc_status_poll_row *row)
{
    struct vxc_cli failed = *cli;

    failed.client = row->client;
    return vxc_cli_fail_code(&failed, row->err.code == VXC_EDENIED ? VXC_EDENIED : VXC_ECLOSED,
                             row->err.text);
}

[[nodiscard]] static int connect_to_members(struct top *t)
{
    int rv = vxc_cli_ensure_client(t->cli); /* only to find the endpoints */

    if (rv != 0) {
        return rv;
    }
    t->lists = vxc_top_lists_new(t->cli->endpoints, vxc_namespace_filter(t->cli));
    if (t->lists == NULL) {
        return vxc_cli_fail_code(t->cli, VXC_ENOMEM, "");
    }
    vxc_top_monitor_init(&t->monitor, t->cli->endpoints);
    refresh_and_wait(t);
    if (vxc_top_responding_count(&t->monitor) == 0) {
        return fail_unreachable(t->cli, &t->monitor.status_poll.rows[0]);
    }
    refresh_and_wait(t); /* baseline for rates, excluding the load of connecting */
    if (vxc_namespace_filter(t->cli) != NULL && vxc_top_lists_error(t->lists)[0] != '\0') {
        vxc_cli_print_message(t->cli, "cannot list sessions and locks: %s",
                              vxc_top_lists_error(t->lists));
    }
    return 0;
}

[[nodiscard]] static int show_once(struct top *t)
{
    bool signal, key;
    int rv;

    for (uint64_t now_ms = vxc_clock_now_ms(), began_ms = now_ms; now_ms - began_ms < t->every_ms;
         now_ms = vxc_clock_now_ms()) {
        wait_for_events(t, t->every_ms - (now_ms - began_ms), &signal, &key);
        (void)dispatch(t);
    }
    refresh_and_wait(t);
    rv = show_view(t);
    if (rv == 0 && !t->monitor.diagnosis.has_primary) {
        rv = vxc_cli_fail(t->cli, VXC_EXIT_UNREACHABLE,
                          "the cluster has no primary: reads and writes are rejected");
    }
    return rv;
}

static int run(struct vxc_cli *cli)
{
    static struct top top; /* too large for the stack */
    struct top *t = &top;
    int rv;

    *t = (struct top){.cli = cli};
    rv = read_options(t);
    if (rv == 0) {
        rv = connect_to_members(t);
    }
    if (rv == 0) {
        const bool json = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL;
        rv = vxc_cli_has(cli, VXC_OPTION_ONCE)        ? show_once(t)
             : !json && vxc_top_screen_is_supported() ? run_full_screen(t)
                                                      : run_live(t);
    }
    vxc_status_poll_free(&t->monitor.status_poll);
    vxc_top_lists_free(t->lists);
    vxc_buffer_free(&t->frame.text);
    vxc_buffer_free(&t->clients);
    return rv;
}

const struct vxc_cli_command vxc_top_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "show a live view of members, clients, contended locks and sessions",
     .details = "Shows the role, replication lag, fsync latency and request rates of every member. "
                "An unresponsive member does not delay the others. A terminal and JSON also show "
                "the busiest client processes, from the 1,000 busiest connections of each member.\n"
                "Keys: q quits, space pauses, c changes the order of the clients and s that of the "
                "sessions. With -o json, "
                "prints one object per refresh.",
     .example = "vxc top\n"
                "vxc top --once -o json | jq '.members[].lag_entries'",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_ONCE, "print one sample and exit; exit 3 if there is no primary"},
         {VXC_OPTION_EVERY,
          "refresh interval, 100ms to 1h; default 1s (with --once: sampling time, default 500ms)"},
         {VXC_OPTION_NAMESPACE, "show only the clients, sessions and locks of this namespace"}),
     .options = VXC_OPTION_BIT(ONCE) | VXC_OPTION_BIT(EVERY),
     .run = run},
    {0},
};
