/* session, namespace, registration: what clients hold. */
#include "base/error.h"

#include "client/payload.h"
#include "fsm/command.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/namespace.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/transfer.h"

/* ---- sessions ---- */

static const char *const session_columns[] = {
    "session",   "name",       "namespace", "timeout_ms",    "idle_ms",
    "connected", "locks_held", "waiting",   "registrations", "watches",
    "node",      "kind",       "address",   "user",          NULL};

/* The namespace to which the command is limited; NULL = none. The server limits all users but
 * operators, and an earlier release does not report a session's namespace. */
static int find_filter(struct vxc_cli *cli, const char **filter)
{
    uint64_t format = 0;
    int rv;

    *filter = cli->value[VXC_OPTION_NAMESPACE];
    if (*filter == NULL) {
        return 0;
    }
    rv = vxc_cli_state_format(cli, &format);
    if (rv == 0 && format < VXC_FORMAT_ACCESS) {
        vxc_cli_say(cli, "until all members are upgraded, --namespace does not hide the sessions "
                         "of other namespaces from an operator");
        *filter = NULL;
    }
    return rv;
}

static bool is_in(const struct vxc_session_record *s, const char *filter)
{
    return filter == NULL ||
           vxc_slice_equal(vxc_slice_of(s->namespace_name), vxc_slice_of_string(filter));
}

/* The public struct vxc_session_record cannot grow, so the user is read from the record itself. */
static struct vxc_slice user_of(struct vxc_bytes record)
{
    struct vxc_message m;

    return vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_slice_of(record), &m) == 0
               ? m.session_info.user
               : vxc_slice(NULL, 0);
}

static void show_session(struct vxc_cli *cli, const struct vxc_session_record *s,
                         struct vxc_bytes record)
{
    vxc_out_u64(&cli->out, s->session);
    vxc_out_bytes(&cli->out, vxc_slice_of(s->name));
    vxc_out_bytes(&cli->out, vxc_slice_of(s->namespace_name));
    vxc_out_u64(&cli->out, s->timeout_ms);
    vxc_out_u64(&cli->out, s->idle_ms);
    vxc_out_bool(&cli->out, s->connected);
    vxc_out_u64(&cli->out, s->locks_held);
    vxc_out_u64(&cli->out, s->locks_waiting);
    vxc_out_u64(&cli->out, s->registrations);
    vxc_out_u64(&cli->out, s->watches);
    vxc_out_bytes(&cli->out, vxc_slice_of(s->node_id));
    vxc_out_text(&cli->out, s->legacy ? "legacy" : "managed");
    vxc_out_bytes(&cli->out, vxc_slice_of(s->address));
    vxc_out_bytes(&cli->out, user_of(record));
    vxc_out_end_row(&cli->out);
}

struct listing {
    const char *filter;
    uint64_t hidden; /* sessions of other namespaces */
};

static bool on_session(struct vxc_cli *cli, void *data, struct vxc_bytes first,
                       struct vxc_bytes second)
{
    struct listing *listing = data;
    struct vxc_session_record s;

    if (vxc_session_record_read(second.size > 0 ? second : first, &s) != VXC_OK) {
        vxc_cli_say(cli, "skipped a session record that this version cannot read");
        return false;
    }
    if (!is_in(&s, listing->filter)) {
        listing->hidden++;
        return false;
    }
    show_session(cli, &s, second.size > 0 ? second : first);
    return true;
}

static int run_session_list(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_SESSION_LIST);
    struct listing listing = {.hidden = 0};
    int rv = find_filter(cli, &listing.filter);

    if (rv != 0) {
        return rv;
    }
    vxc_out_begin(&cli->out, session_columns);
    rv = vxc_cli_select_rows(cli, &request, &listing, on_session);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    if (listing.hidden > 0 && vxc_cli_explicit(cli, VXC_OPTION_NAMESPACE) == NULL) {
        vxc_cli_say(cli, "sessions of other namespaces are not shown; show all with -n '*'");
    }
    return rv;
}

/* The session of the argument, valid until the next call. VXC_EXIT_FALSE: there is none. */
static int find_session(struct vxc_cli *cli, struct vxc_session_record *s, struct vxc_bytes *record)
{
    struct vxc_request request = vxc_request(VXC_CALL_SESSION_GET);
    struct vxc_reply reply;
    const char *filter;
    int rv;

    if (vxc_text_u64(cli->argv[0], &request.id) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "\"%s\" is not a valid session id (see vxc session list)",
                            cli->argv[0]);
    }
    rv = find_filter(cli, &filter);
    rv = rv != 0 ? rv : vxc_cli_call(cli, &request, &reply);
    if (rv != 0 || !reply.found) {
        return rv != 0 ? rv : VXC_EXIT_FALSE;
    }
    *record = reply.value;
    if (vxc_session_record_read(reply.value, s) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY, "this version cannot read the session record");
    }
    return is_in(s, filter) ? 0
                            : vxc_cli_fail(cli, VXC_EXIT_FALSE,
                                           "the session belongs to another namespace; select that "
                                           "one with -n, or all with -n '*'");
}

static int run_session_get(struct vxc_cli *cli)
{
    struct vxc_session_record s = {0};
    struct vxc_bytes record = {0};
    const int rv = find_session(cli, &s, &record);

    if (rv == 0) {
        vxc_out_begin_single(&cli->out, session_columns);
        show_session(cli, &s, record);
        vxc_out_end(&cli->out);
    }
    return rv;
}

static int run_session_expire(struct vxc_cli *cli)
{
    struct vxc_session_record s;
    struct vxc_bytes record;
    const int rv = cli->value[VXC_OPTION_NAMESPACE] != NULL ? find_session(cli, &s, &record) : 0;

    return rv != 0 ? rv : vxc_cli_run_simple(cli);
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
                "application node. Exits 1 if the session does not exist.",
     .example = "vxc session expire 42 --yes",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_SESSION_EXPIRE,
     .fields = "i",
     .show = VXC_SHOW_DONE,
     .destructive = true,
     .run = run_session_expire},
    {0},
};

/* ---- namespaces ---- */

static void on_namespace(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    (void)second;
    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    vxc_out_end_row(&cli->out);
}

static int run_namespace_list(struct vxc_cli *cli)
{
    static const char *const columns[] = {"name", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_LIST);
    vxc_out_begin(&cli->out, columns);
    const int rv = vxc_cli_pages(cli, &request, on_namespace);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

static int run_namespace_export(struct vxc_cli *cli)
{
    return vxc_run_export(cli, VXC_ENTRY_OF_NAMESPACE);
}

static int run_namespace_import(struct vxc_cli *cli)
{
    return vxc_run_import(cli, VXC_ENTRY_OF_NAMESPACE);
}

/* Each request examines a bounded number of objects, so other writes proceed in between. */
static int prune_all(struct vxc_cli *cli, int64_t *destroyed)
{
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_PRUNE);
    struct vxc_buffer cursor = {0};
    struct vxc_reply reply;
    int rv;

    while ((rv = vxc_cli_call(cli, &request, &reply)) == 0) {
        *destroyed += reply.number;
        if (reply.next.data == NULL) {
            break;
        }
        vxc_buffer_clear(&cursor);
        if (vxc_buffer_append(&cursor, reply.next.data, reply.next.size) != 0) {
            rv = vxc_cli_fail_code(cli, VXC_ENOMEM, vxc_strerror(VXC_ENOMEM));
            break;
        }
        request.cursor = vxc_bytes(cursor.data, cursor.size);
    }
    vxc_buffer_free(&cursor);
    return rv;
}

static int run_namespace_prune(struct vxc_cli *cli)
{
    int64_t destroyed = 0;
    bool nowhere = false;
    int rv = vxc_namespace_take_argument(cli);

    rv = rv != 0 ? rv : vxc_namespace_require(cli, &nowhere);
    if (rv != 0 || nowhere) {
        return rv != 0 ? rv : VXC_EXIT_FALSE;
    }
    rv = prune_all(cli, &destroyed);
    if (rv == 0) {
        vxc_cli_show_number(cli, "destroyed", destroyed);
    } else if (destroyed > 0) {
        vxc_cli_say(cli, "at least %lld objects were destroyed; repeat the command for the rest",
                    (long long)destroyed);
    }
    return rv;
}

/* The request is sent from the default namespace, because a hello would create the named one. As a
 * command with a function, it also makes a shell close the connections that it keeps (keep.h). */
static int run_namespace_remove(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_REMOVE);
    struct vxc_reply reply;
    int rv;

    if (vxc_cli_explicit(cli, VXC_OPTION_NAMESPACE) != NULL) {
        vxc_cli_say(cli, "--namespace is ignored: the argument names the namespace to remove");
    }
    request.name = vxc_text(cli->argv[0]);
    if (request.name.size == 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "the default namespace cannot be removed; destroy its objects instead");
    }
    rv = vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        return vxc_cli_fail(cli, VXC_EXIT_FALSE, "no such namespace (see vxc namespace list)");
    }
    vxc_cli_show_done(cli, &reply);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_namespace_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the namespaces",
     .details = "The default namespace has an empty name.",
     .example = "vxc namespace list",
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_namespace_list},
    {.name = "export",
     .arguments = "NAMESPACE",
     .help = "print all data as JSON lines",
     .details = "Exports the maps, sets, multimaps and counters of a namespace, but not its locks, "
                "sessions or registrations. '' is the default namespace.",
     .example = "vxc namespace export shop >shop.jsonl\n"
                "vxc namespace export shop --snapshot backup.snap",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(SNAPSHOT),
     .only_reads = true,
     .run = run_namespace_export},
    {.name = "import",
     .arguments = "NAMESPACE FILE|-",
     .help = "write data from namespace export",
     .details = "Exits 6 if the input is truncated.\n" VXC_IMPORT_DETAILS,
     .example = "vxc namespace import shop shop.jsonl --replace --yes\n"
                "vxc namespace export shop | vxc namespace import staging -",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_PIPELINE, VXC_IMPORT_PIPELINE_HELP},
         {VXC_OPTION_REPLACE, "first destroy all maps, sets, multimaps and counters in the "
                              "namespace; asks for confirmation, so piped input needs --yes"}),
     .args_min = 2,
     .args_max = 2,
     .options = VXC_OPTION_BIT(PIPELINE) | VXC_OPTION_BIT(REPLACE),
     .run = run_namespace_import},
    {.name = "prune",
     .arguments = "NAMESPACE",
     .help = "destroy the empty maps, sets and multimaps",
     .details = "Prints their number. Each object is checked and destroyed atomically, so "
                "concurrent writes are never lost. Counters are kept. '' is the default "
                "namespace.\n"
                "Needs the admin permission. Exits 1 if the namespace does not exist.",
     .example = "vxc namespace prune shop",
     .args_min = 1,
     .args_max = 1,
     .run = run_namespace_prune},
    {.name = "remove",
     .arguments = "NAMESPACE",
     .help = "remove a namespace with all its data",
     .details = "Also removes its limit. Grants remain, so a client with write permission creates "
                "the namespace again when it connects.\n"
                "Exits 1 if the namespace does not exist, and 4 while it has a session or a "
                "connection to the primary.",
     .example = "vxc namespace remove staging --yes",
     .args_min = 1,
     .args_max = 1,
     .destructive = true,
     .run = run_namespace_remove},
    {0},
};

/* ---- registrations ---- */

static void on_registration(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    struct vxc_registration_record r;

    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    if (vxc_registration_record_read(second, &r) == VXC_OK) {
        vxc_out_u64(&cli->out, r.seq);
        vxc_out_bytes(&cli->out, vxc_slice_of(r.data));
    } else {
        vxc_out_null(&cli->out);
        vxc_out_bytes(&cli->out, vxc_slice_of(second));
    }
    vxc_out_end_row(&cli->out);
}

static int run_registration_get(struct vxc_cli *cli)
{
    static const char *const columns[] = {"node", "seq", "data", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_REGISTRATION_GET);
    request.name = vxc_text(cli->argv[0]);
    vxc_out_begin(&cli->out, columns);
    cli->out.cuts_text = true;
    const int rv = vxc_cli_pages(cli, &request, on_registration);
    if (rv != 0) {
        return rv;
    }
    if (cli->out.rows == 0) {
        return VXC_EXIT_FALSE;
    }
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

/* The second of a row is the address's whole list of pairs (node, record): their count comes
 * first. */
static uint32_t count_of(struct vxc_bytes list)
{
    return list.size >= 4 ? vxc_load_u32(list.data) : 0;
}

static void on_address(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    vxc_out_u64(&cli->out, count_of(second));
    vxc_out_end_row(&cli->out);
}

static int run_registration_list(struct vxc_cli *cli)
{
    static const char *const columns[] = {"address", "registrations", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_REGISTRATION_LIST);
    vxc_out_begin(&cli->out, columns);
    const int rv = vxc_cli_pages(cli, &request, on_address);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

const struct vxc_cli_command vxc_registration_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the registered addresses",
     .details = "Prints each event bus address with its number of registrations.",
     .example = "vxc registration list",
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_registration_list},
    {.name = "get",
     .arguments = "ADDRESS",
     .help = "list the registrations of an address",
     .details = "Exits 1 if the address has no registrations.",
     .example = "vxc registration get orders.created",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_registration_get},
    {0},
};
