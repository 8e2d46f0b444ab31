#include "tools/vxc/data/namespace.h"

#include "base/error.h"
#include "tools/vxc/text/cmdline.h"
#include "tools/vxc/text/text.h"
#include "wire/message.h"

#include <stdlib.h>

constexpr unsigned SUGGESTION_CANDIDATES_MAX = 64; /* names considered for a spelling suggestion */
constexpr unsigned CURSOR_SIZE_MAX = 4096;         /* bytes */

bool vxc_namespace_must_not_create(const struct vxc_cli *cli)
{
    const struct vxc_cli_command *c = cli->command;

    return c->only_reads || vxc_op_has_effect(vxc_message_op((uint16_t)c->operation),
                                              VXC_EFFECTS_READ | VXC_EFFECTS_DELETE |
                                                  VXC_EFFECTS_REPLACE | VXC_EFFECT_TOUCH);
}

int vxc_namespace_check_removal(const struct vxc_cli *cli, int operation)
{
    const char *variable = getenv(VXC_NAMESPACE_VARIABLE);
    const bool removes_in_bulk = vxc_cli_has(cli, VXC_OPTION_REPLACE) ||
                                 vxc_op_has_effect(vxc_message_op((uint16_t)operation),
                                                   VXC_EFFECT_CLEAR | VXC_EFFECT_DESTROY);
    struct vxc_buffer word = {0};

    if (!removes_in_bulk || cli->family->scope != VXC_SCOPE_DATA || variable == NULL ||
        variable[0] == '\0' || vxc_cli_has(cli, VXC_OPTION_NAMESPACE)) {
        return 0;
    }
    /* truncated if out of memory */
    (void)vxc_cmdline_put_word(&word, cli->value[VXC_OPTION_NAMESPACE]);
    (void)vxc_cli_fail(cli, VXC_EXIT_USAGE,
                       VXC_NAMESPACE_VARIABLE
                       " is set, so a command that removes data in bulk "
                       "must name its namespace: add -n %.*s, or -n '' for the default one",
                       (int)word.size, word.size > 0 ? (const char *)word.data : "");
    vxc_buffer_free(&word);
    return VXC_EXIT_USAGE;
}

/* ---- existence check ---- */

struct namespace_names {
    char *list[SUGGESTION_CANDIDATES_MAX];
    size_t count;
    /* the list includes the default namespace; otherwise the server has filtered it by the user's
     * grants */
    bool is_complete;
};

static void add_name(struct namespace_names *names, struct vxc_bytes name)
{
    names->is_complete |= name.size == 0;
    if (names->count < SUGGESTION_CANDIDATES_MAX && name.size > 0 &&
        vxc_text_is_printable(vxc_slice(name.data, name.size))) {
        names->list[names->count] = strndup(name.data, name.size);
        names->count += names->list[names->count] != NULL;
    }
}

[[nodiscard]] static int find_namespace(struct vxc_cli *cli, struct vxc_slice wanted,
                                        struct namespace_names *names, bool *found)
{
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_LIST);
    uint8_t cursor[CURSOR_SIZE_MAX];
    struct vxc_bytes name, number;
    struct vxc_reply reply;

    for (;;) {
        const int rv = vxc_cli_call(cli, &request, &reply);
        if (rv != 0) {
            return rv;
        }
        while (!*found && vxc_rows_next(&reply.rows, &name, &number)) {
            *found = vxc_slice_equal(vxc_slice(name.data, name.size), wanted);
            add_name(names, name);
        }
        if (*found || reply.next.data == NULL) {
            return 0;
        }
        if (reply.next.size > sizeof cursor) {
            return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY,
                                "invalid response: the page cursor is too long (%zu bytes)",
                                reply.next.size);
        }
        memcpy(cursor, reply.next.data, reply.next.size);
        request.cursor = vxc_bytes(cursor, reply.next.size);
    }
}

static void report_missing(const struct vxc_cli *cli, const char *name,
                           const struct namespace_names *names)
{
    const char *suggestion =
        vxc_text_suggest_spelling(name, (const char *const *)names->list, names->count);
    struct vxc_buffer shown = {0};

    if (vxc_text_escape(&shown, vxc_slice_of_string(name)) == VXC_OK) {
        vxc_cli_print_message(
            cli, "namespace \"%.*s\" does not exist%s%s%s", (int)shown.size,
            (const char *)shown.data, suggestion != NULL ? "; did you mean \"" : "",
            suggestion != NULL ? suggestion : "", suggestion != NULL ? "\"?" : "");
    }
    vxc_buffer_free(&shown);
}

static bool has_namespace_name(const struct vxc_cli *cli)
{
    const char *name = cli->value[VXC_OPTION_NAMESPACE];
    return name != NULL && name[0] != '\0';
}

/* A user with per-namespace grants cannot distinguish a missing namespace from a forbidden one. */
[[nodiscard]] static int fail_missing_or_forbidden(const struct vxc_cli *cli, const char *name)
{
    struct vxc_buffer shown = {0};

    (void)vxc_text_escape(&shown, vxc_slice_of_string(name)); /* truncated if out of memory */
    (void)vxc_cli_fail(cli, VXC_EXIT_REFUSED,
                       "namespace \"%.*s\" does not exist, or this user has no permission for it "
                       "(see vxc namespace list)",
                       (int)shown.size, shown.size > 0 ? (const char *)shown.data : "");
    vxc_buffer_free(&shown);
    return VXC_EXIT_REFUSED;
}

[[nodiscard]] static int check_exists(struct vxc_cli *cli, bool must_be_visible,
                                      bool *namespace_missing)
{
    const char *name = cli->value[VXC_OPTION_NAMESPACE];
    struct namespace_names names = {.count = 0};
    bool found = false;
    int rv;

    *namespace_missing = false;
    if (!has_namespace_name(cli)) {
        return 0;
    }
    cli->value[VXC_OPTION_NAMESPACE] = NULL; /* list from the default namespace */
    rv = find_namespace(cli, vxc_slice_of_string(name), &names, &found);
    /* a list filtered by grants does not prove that the namespace is missing */
    if (rv == 0 && !found && names.is_complete) {
        report_missing(cli, name, &names);
        *namespace_missing = true;
    } else if (rv == 0 && !found && must_be_visible) {
        rv = fail_missing_or_forbidden(cli, name);
    }
    for (size_t i = 0; i < names.count; i++) {
        free(names.list[i]);
    }
    cli->value[VXC_OPTION_NAMESPACE] = name;
    vxc_reply_free(&cli->last_reply);
    vxc_cli_release_client(cli); /* so that the command reconnects, this time to the namespace */
    return rv;
}

int vxc_namespace_check_exists(struct vxc_cli *cli, bool *namespace_missing)
{
    return check_exists(cli, false, namespace_missing);
}

int vxc_namespace_require_visible(struct vxc_cli *cli, bool *namespace_missing)
{
    return check_exists(cli, true, namespace_missing);
}

const char *vxc_namespace_filter(const struct vxc_cli *cli)
{
    const char *name = cli->value[VXC_OPTION_NAMESPACE];

    return name != NULL && strcmp(name, "*") == 0 ? NULL : name;
}

int vxc_namespace_reject_option(struct vxc_cli *cli, const char *why)
{
    cli->value[VXC_OPTION_NAMESPACE] = NULL;
    return vxc_cli_explicit_option(cli, VXC_OPTION_NAMESPACE) == NULL
               ? 0
               : vxc_cli_fail(cli, VXC_EXIT_USAGE, "--namespace has no effect: %s; omit the option",
                              why);
}

[[nodiscard]] static int leave_namespace(struct vxc_cli *cli)
{
    const bool is_argument = strncmp(cli->command->arguments, "NAMESPACE", 9) == 0;

    if (!is_argument && cli->family->group != VXC_GROUP_TOOL) {
        return vxc_namespace_reject_option(cli, "this command is not limited to a namespace");
    }
    const int rv = is_argument ? vxc_namespace_set_from_argument(cli) : 0;

    cli->value[VXC_OPTION_NAMESPACE] = NULL;
    return rv;
}

int vxc_namespace_apply_option(struct vxc_cli *cli, bool *namespace_missing)
{
    *namespace_missing = false;
    switch (cli->family->scope) {
    case VXC_SCOPE_CLUSTER:
        return cli->command->uses_namespace ? 0 : leave_namespace(cli);
    case VXC_SCOPE_DATA:
        return vxc_namespace_must_not_create(cli) && !vxc_cli_has(cli, VXC_OPTION_SNAPSHOT)
                   ? vxc_namespace_check_exists(cli, namespace_missing)
                   : 0;
    case VXC_SCOPE_FILTER:
        cli->value[VXC_OPTION_NAMESPACE] = vxc_namespace_filter(cli);
        return vxc_namespace_require_visible(cli, namespace_missing);
    default:
        return 0;
    }
}

int vxc_namespace_set_from_argument(struct vxc_cli *cli)
{
    const char *name = vxc_cli_explicit_option(cli, VXC_OPTION_NAMESPACE);

    if (name != NULL && strcmp(name, cli->argv[0]) != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--namespace conflicts with the NAMESPACE argument: omit the option");
    }
    cli->value[VXC_OPTION_NAMESPACE] = cli->argv[0];
    return 0;
}

/* ---- empty results ---- */

int vxc_namespace_show_empty_result(struct vxc_cli *cli)
{
    static const char *const columns[] = {"name", NULL};

    if (cli->command->run == NULL) {
        return vxc_simple_show_empty_result(cli);
    }
    if (strcmp(cli->command->name, "list") == 0) {
        vxc_out_begin(&cli->out, columns);
        vxc_out_end(&cli->out);
        return VXC_EXIT_DONE;
    }
    return strcmp(cli->command->name, "export") == 0 ? VXC_EXIT_DONE : VXC_EXIT_FALSE;
}
