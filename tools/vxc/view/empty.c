/* Explains an empty result or a newly created object, which often means that the application uses
 * another namespace.
 */
#include "tools/vxc/view/view.h"

#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/cmdline.h"
#include "tools/vxc/text/text.h"

#include <stdlib.h>

enum {
    HINT_NAMESPACES_MAX = 5, /* namespaces in a hint; more do not fit on a line */
    SEARCH_MS = 1000,        /* a hint is not worth a longer wait */
};

static const struct subject {
    const char *family, *noun, *plural;
    int kind, list;
} subjects[] = {
    {"map", "map", "maps", VXC_OBJECT_MAP, VXC_CALL_MAP_LIST},
    {"set", "set", "sets", VXC_OBJECT_SET, VXC_CALL_SET_LIST},
    {"multimap", "multimap", "multimaps", VXC_OBJECT_MULTIMAP, VXC_CALL_MULTIMAP_LIST},
    {"counter", "counter", "counters", VXC_OBJECT_COUNTER, VXC_CALL_COUNTER_LIST},
    {"lock", "lock", "locks", VXC_OBJECT_LOCK, VXC_CALL_LOCK_LIST},
    {"node", "application node", "application nodes", VXC_OBJECT_NODE, VXC_CALL_NODE_LIST},
    {"registration", "address", "addresses", VXC_OBJECT_REGISTRATION, VXC_CALL_REGISTRATION_LIST},
};

struct namespace_search {
    const struct subject *subject;
    struct vxc_bytes name; /* NULL data for a listing, which any object matches */
    struct vxc_slice own;  /* the namespace of the command */
    bool is_in_own;
    bool is_new;   /* the command has created the object */
    bool is_found; /* the visited namespace has a match */
    uint64_t deadline_ms;
    unsigned count;
    struct vxc_buffer options; /* "-n shop or -n bank" */
};

static int match_row(struct vxc_view *view, struct vxc_slice name, struct vxc_slice record)
{
    struct namespace_search *s = view->data;

    (void)record;
    s->is_found = s->name.data == NULL || vxc_slice_equal(name, vxc_slice_of(s->name));
    /* Stop once past the name, except for application nodes, which are listed in join order. Lists
     * start at the prefix. */
    return s->is_found || (s->subject->kind != VXC_OBJECT_NODE &&
                           vxc_slice_compare(name, vxc_slice_of(s->name)) > 0)
               ? VXC_VIEW_STOP
               : 0;
}

[[nodiscard]] static int search_current_namespace(struct vxc_view *view)
{
    struct namespace_search *s = view->data;
    struct vxc_request request = vxc_request(s->subject->list);

    request.flags = VXC_REQUEST_PREFIX;
    request.key = s->name;
    request.limit_rows = 16;
    s->is_found = false;
    return vxc_view_for_each_row(view, request, match_row) < 0 ? VXC_VIEW_STOP : 0;
}

static int search_other_namespace(struct vxc_view *view)
{
    struct namespace_search *s = view->data;
    const struct vxc_slice name = view->namespace_name;

    if (vxc_slice_equal(name, s->own)) {
        return 0;
    }
    if (s->count == HINT_NAMESPACES_MAX || vxc_clock_now_ms() >= s->deadline_ms ||
        search_current_namespace(view) != 0) {
        return VXC_VIEW_STOP;
    }
    char *word =
        s->is_found ? strndup(name.size > 0 ? (const char *)name.data : "", name.size) : NULL;

    if (word != NULL) { /* omitted if out of memory */
        const char *option = s->count++ > 0 ? " or -n " : "-n ";

        (void)vxc_buffer_append(&s->options, option, strlen(option));
        (void)vxc_cmdline_put_word(&s->options, word);
    }
    free(word);
    return 0;
}

static void print_namespace_hint(const struct vxc_cli *cli, const struct namespace_search *s,
                                 bool is_complete)
{
    const bool is_list = s->name.data == NULL;
    char what[96], where[128], advice[96] = "";

    if (s->is_new && s->count == 0) {
        return;
    }
    if (s->is_new) {
        (void)snprintf(what, sizeof what, "created this %s", s->subject->noun);
    } else if (is_list) {
        (void)snprintf(what, sizeof what, "no %s%s", s->is_in_own ? "matching " : "",
                       s->subject->plural);
    } else {
        (void)snprintf(what, sizeof what, s->is_in_own ? "no match in this %s" : "no such %s",
                       s->subject->noun);
    }
    (void)snprintf(where, sizeof where,
                   s->own.size > 0 ? "namespace \"%.100s\"" : "the default namespace",
                   cli->value[VXC_OPTION_NAMESPACE]);
    if (s->count > 0) {
        (void)snprintf(advice, sizeof advice, "; to find %s, use ",
                       is_list        ? "others"
                       : s->is_in_own ? "another one of that name"
                                      : "it");
    }
    vxc_cli_print_message(
        cli, "%s: %s in %s%s%.*s%s", cli->label, what, where, advice, (int)s->options.size,
        s->count > 0 ? (const char *)s->options.data : "",
        is_complete ? "" : " (not all namespaces were searched; see vxc namespace list)");
}

static bool has_found_nothing(const struct vxc_cli *cli, int status)
{
    const struct vxc_cli_command *command = cli->command;

    if (status != VXC_EXIT_DONE) {
        return status == VXC_EXIT_FALSE && command->operation != VXC_CALL_LOCK_RELEASE;
    }
    if (command->only_reads || command->show >= VXC_SHOW_KEYS) {
        return cli->out.rows == 0 && cli->out.columns != NULL &&
               !vxc_cli_has(cli, VXC_OPTION_LIMIT);
    }
    /* A missing object has size 0, and a missing counter has value 0. */
    return (command->show == VXC_SHOW_NUMBER || command->show == VXC_SHOW_COUNTER) &&
           !cli->last_reply.found && cli->last_reply.number == 0;
}

static void hint_at_other_namespaces(struct vxc_cli *cli, bool is_new)
{
    struct namespace_search s = {.is_new = is_new, .deadline_ms = vxc_clock_now_ms() + SEARCH_MS};
    const bool is_encoded = vxc_cli_has(cli, VXC_OPTION_NAME64);
    struct vxc_view view;
    bool is_available;

    for (size_t i = 0; i < sizeof subjects / sizeof subjects[0]; i++) {
        s.subject = strcmp(subjects[i].family, cli->family->name) == 0 ? &subjects[i] : s.subject;
    }
    if (s.subject == NULL || cli->quiet || !vxc_out_is_interactive(&cli->out) ||
        cli->client == NULL) {
        return;
    }
    if (cli->spans_namespaces) {
        vxc_cli_print_message(cli, "%s: no %s%s in any namespace that this user may read",
                              cli->label, vxc_cli_has(cli, VXC_OPTION_PREFIX) ? "matching " : "",
                              s.subject->plural);
        return;
    }
    if (vxc_view_init(&view, cli, &is_available) == 0 &&
        (cli->argc == 0 ||
         vxc_cli_argument_bytes(cli, cli->argv[0], is_encoded, false, &s.name) == 0)) {
        view.data = &s;
        view.spans_namespaces = true;
        s.own = view.namespace_name;
        /* A user whose grants cover only some names cannot list objects; then assume that the
         * object is in the command's namespace. */
        s.is_in_own = !is_available || (search_current_namespace(&view) == 0 && s.is_found);
        print_namespace_hint(
            cli, &s,
            vxc_view_visit_namespaces(&view, s.subject->kind, search_other_namespace) == 0);
    }
    vxc_view_deinit(&view);
    vxc_buffer_free(&s.options);
}

void vxc_view_explain_empty_result(struct vxc_cli *cli, int status)
{
    if (vxc_namespace_must_not_create(cli) && has_found_nothing(cli, status)) {
        hint_at_other_namespaces(cli, false);
    }
}

void vxc_view_hint_after_create(struct vxc_cli *cli)
{
    hint_at_other_namespaces(cli, true);
}
