/* The commands that list and expire sessions. */
#include "base/error.h"
#include "base/minmax.h"

#include "client/payload/payload.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/view/view.h"

#include <inttypes.h>

/* These limits fit the preview of `session expire` on one screen. */
enum { PREVIEW_LOCKS_MAX = 10, PREVIEW_NAME_COLUMNS = 200 };

#define SESSION_COLUMNS                                                                            \
    "name", "namespace", "timeout_ms", "idle_ms", "connected", "locks_held", "waiting",            \
        "registrations", "watches", "node", "kind", "address", "user"

/* Scripts depend on the columns of piped output. */
static const char *const *session_columns(const struct vxc_out *out)
{
    static const char *const piped[] = {"session", SESSION_COLUMNS, NULL};
    static const char *const interactive[] = {"session", "process", SESSION_COLUMNS, NULL};
    static const char *const json[] = {"session", SESSION_COLUMNS, "program", "host", "pid", NULL};

    return vxc_out_is_json(out) ? json : vxc_out_is_interactive(out) ? interactive : piped;
}

/* A NULL filter matches all. Only operators need one: the server filters for other users. */
static bool matches_filter(const struct vxc_msg_session_info *s, const char *filter)
{
    return filter == NULL || vxc_slice_equal(s->namespace_name, vxc_slice_of_string(filter));
}

static void show_session(struct vxc_out *out, const struct vxc_msg_session_info *s)
{
    vxc_out_u64(out, s->session);
    if (vxc_out_is_interactive(out)) {
        vxc_view_put_process(out, VXC_PROCESS_OF_FIELDS(s), vxc_slice(NULL, 0));
    }
    vxc_out_bytes(out, s->name);
    vxc_out_bytes(out, s->namespace_name);
    vxc_out_u64(out, s->timeout_ms);
    vxc_out_u64(out, s->idle_ms);
    vxc_out_bool(out, s->connected);
    vxc_out_u64(out, s->locks_held);
    vxc_out_u64(out, s->locks_waiting);
    vxc_out_u64(out, s->registrations);
    vxc_out_u64(out, s->watches);
    vxc_out_bytes(out, s->node_id);
    vxc_out_text(out, s->legacy ? "legacy" : "managed");
    vxc_out_bytes(out, s->address);
    vxc_out_bytes(out, s->user);
    if (vxc_out_is_json(out)) {
        vxc_out_bytes(out, s->program);
        vxc_out_bytes(out, s->host);
        vxc_out_u64(out, s->pid);
    }
    vxc_out_end_row(out);
}

struct session_listing {
    const char *filter;
    uint64_t hidden; /* sessions of other namespaces */
};

static bool on_session(struct vxc_cli *cli, void *data, struct vxc_bytes first,
                       struct vxc_bytes second)
{
    struct session_listing *listing = data;
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_slice_of(second.size > 0 ? second : first),
                           &m) != VXC_OK) {
        vxc_cli_print_message(cli, "skipped a session record that this version cannot read");
        return false;
    }
    if (!matches_filter(&m.session_info, listing->filter)) {
        listing->hidden++;
        return false;
    }
    show_session(&cli->out, &m.session_info);
    return true;
}

static int run_session_list(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_SESSION_LIST);
    struct session_listing listing = {.filter = cli->value[VXC_OPTION_NAMESPACE]};
    int rv;

    vxc_out_begin(&cli->out, session_columns(&cli->out));
    rv = vxc_cli_select_rows(cli, &request, &listing, on_session);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    if (listing.hidden > 0 && vxc_cli_explicit_option(cli, VXC_OPTION_NAMESPACE) == NULL) {
        vxc_cli_print_message(cli,
                              "sessions of other namespaces are not shown; show all with -n '*'");
    } else if (rv == 0 && cli->out.rows == 0 && vxc_out_is_interactive(&cli->out)) {
        vxc_cli_print_message(cli, "no sessions%s; vxc top also shows clients without a session",
                              listing.filter != NULL ? " in this namespace" : "");
    }
    return rv;
}

/* Fetches the session named by the argument, valid until the next call. Returns VXC_EXIT_FALSE if
 * absent. */
[[nodiscard]] static int find_session(struct vxc_cli *cli, struct vxc_message *m)
{
    struct vxc_request request = vxc_request(VXC_CALL_SESSION_GET);
    struct vxc_reply reply;
    const char *filter = cli->value[VXC_OPTION_NAMESPACE];
    int rv;

    if (vxc_text_u64(cli->argv[0], &request.id) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "\"%s\" is not a valid session id (see vxc session list)",
                            cli->argv[0]);
    }
    rv = vxc_cli_call(cli, &request, &reply);
    if (rv == 0 && !reply.found && vxc_out_is_interactive(&cli->out)) {
        vxc_cli_print_message(cli, "no such session (see vxc session list)");
    }
    if (rv != 0 || !reply.found) {
        return rv != 0 ? rv : VXC_EXIT_FALSE;
    }
    if (vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_slice_of(reply.value), m) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY, "this version cannot read the session record");
    }
    return matches_filter(&m->session_info, filter)
               ? 0
               : vxc_cli_fail(cli, VXC_EXIT_FALSE,
                              "the session belongs to another namespace; select that "
                              "one with -n, or all with -n '*'");
}

static int run_session_get(struct vxc_cli *cli)
{
    struct vxc_message m = {0};
    const int rv = find_session(cli, &m);

    if (rv == 0) {
        vxc_out_begin_single(&cli->out, session_columns(&cli->out));
        show_session(&cli->out, &m.session_info);
        vxc_out_end(&cli->out);
    }
    return rv;
}

static void print_labeled_name(const char *label, struct vxc_slice name)
{
    struct vxc_buffer text = {0};

    if (vxc_text_escape(&text, vxc_text_fit(name, PREVIEW_NAME_COLUMNS)) == VXC_OK) {
        (void)fprintf(stderr, "%s%.*s\n", label, (int)text.size,
                      text.size > 0 ? (const char *)text.data : "");
    }
    vxc_buffer_free(&text);
}

/* Prints the session's first locks. This is only informational, so errors just truncate the
 * list. */
static void preview_locks(struct vxc_cli *cli, uint64_t session, uint64_t held)
{
    struct vxc_request request = vxc_request(VXC_CALL_LOCK_SEARCH);
    struct vxc_reply previous = {0}, reply;
    struct vxc_bytes name, record;
    uint64_t shown = 0;

    request.what = VXC_LOCKS_HELD;
    request.id = session;
    request.limit_rows = PREVIEW_LOCKS_MAX;
    do {
        const int rv = vxc_client_call(cli->client, &request, &reply);

        vxc_reply_free(&previous);
        previous = reply;
        request.cursor = rv == 0 ? reply.next : vxc_bytes(NULL, 0);
        for (; rv == 0 && shown < PREVIEW_LOCKS_MAX && vxc_rows_next(&reply.rows, &name, &record);
             shown++) {
            print_labeled_name("  lock ", vxc_slice_of(name));
        }
    } while (request.cursor.data != NULL && shown < vxc_min_u64(held, PREVIEW_LOCKS_MAX));
    vxc_reply_free(&previous);
}

static int preview_expiry(struct vxc_cli *cli)
{
    const struct vxc_msg_session_info *s;
    struct vxc_process_text text;
    struct vxc_message m = {0};
    bool namespace_missing;
    int rv = vxc_namespace_apply_option(cli, &namespace_missing);

    rv = rv != 0 ? rv : namespace_missing ? VXC_EXIT_FALSE : find_session(cli, &m);
    if (rv != 0) {
        return rv;
    }
    s = &m.session_info;
    print_labeled_name("The session belongs to ",
                       vxc_process_format(VXC_PROCESS_OF_FIELDS(s), s->name, &text));
    (void)fprintf(stderr,
                  "It loses its locks (%" PRIu64 "), queued lock requests (%" PRIu64
                  "), registrations (%" PRIu64 ") and watches (%" PRIu64 ").\n",
                  s->locks_held, s->locks_waiting, s->registrations, s->watches);
    if (s->locks_held > 0) {
        preview_locks(cli, s->session, s->locks_held);
    }
    if (s->node_id.size > 0) {
        (void)fputs("Its application node leaves the cluster until it rejoins. Its singletons, and "
                    "possibly its HA verticles, move to other nodes.\n",
                    stderr);
    }
    vxc_cli_release_client(cli);
    return 0;
}

static int run_session_expire(struct vxc_cli *cli)
{
    struct vxc_message m;
    const int rv = cli->value[VXC_OPTION_NAMESPACE] != NULL ? find_session(cli, &m) : 0;

    return rv != 0 ? rv : vxc_cli_run_single_request(cli);
}

const struct vxc_cli_command vxc_session_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list client sessions",
     .example = "vxc session list\n"
                "vxc session list -n shop",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_NAMESPACE, "list only the sessions of this namespace; default, or '*': all"}),
     .options = VXC_OPTION_BIT(LIMIT),
     .run = run_session_list},
    {.name = "get",
     .arguments = "ID",
     .help = "print one session",
     .details = "Exits 1 if the session does not exist or belongs to another namespace than -n.",
     .example = "vxc session get 42",
     .args_min = 1,
     .args_max = 1,
     .run = run_session_get},
    {.name = "expire",
     .arguments = "ID",
     .help = "expire a session immediately",
     .details = "Releases the locks of the session, and removes its registrations, watches and "
                "application node. The node's singletons move to other nodes. Exits 1 if the "
                "session does not exist.",
     .example = "vxc session expire 42 --yes",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_SESSION_EXPIRE,
     .fields = "i",
     .show = VXC_SHOW_CHANGED,
     .destructive = true,
     .run = run_session_expire,
     .preview = preview_expiry},
    {0},
};
