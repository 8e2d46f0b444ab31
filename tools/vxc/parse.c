/* Parses the command line and runs the command. */
#include "tools/vxc/cli.h"
#include "tools/vxc/connection/credentials.h"
#include "tools/vxc/context/context.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/user/user.h"
#include "tools/vxc/view/view.h"
#include "wire/message.h"

#include <ctype.h>
#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <stdlib.h>

const struct vxc_option vxc_options[VXC_OPTIONS_COUNT] = {
#define X(ID, name, letter, argument, global, help) {name, letter, argument, global, help},
    VXC_OPTION_MAP(X)
#undef X
};

static_assert(VXC_OPTIONS_COUNT - VXC_OPTION_FIRST_NONGLOBAL <= 64, "a set of options fits a word");
#define X(ID, name, letter, argument, global, help)                                                \
    static_assert((VXC_OPTION_##ID < VXC_OPTION_FIRST_NONGLOBAL) == (global),                      \
                  "global options come first");
VXC_OPTION_MAP(X)
#undef X

const struct vxc_command_family vxc_families[] = {
    {"map", "read and write key-value maps", vxc_map_commands, VXC_SCOPE_DATA, VXC_GROUP_DATA},
    {"set", "read and write sets", vxc_set_commands, VXC_SCOPE_DATA, VXC_GROUP_DATA},
    {"multimap", "read and write maps with several values per key", vxc_multimap_commands,
     VXC_SCOPE_DATA, VXC_GROUP_DATA},
    {"counter", "read and update atomic 64-bit counters", vxc_counter_commands, VXC_SCOPE_DATA,
     VXC_GROUP_DATA},
    {"lock", "acquire and inspect fair locks with fencing tokens", vxc_lock_commands,
     VXC_SCOPE_DATA, VXC_GROUP_DATA},
    {"txn", "run several operations as one atomic transaction", vxc_txn_commands, VXC_SCOPE_DATA,
     VXC_GROUP_DATA},
    {"watch", "stream changes as JSON lines", vxc_watch_commands, VXC_SCOPE_DATA, VXC_GROUP_DATA},
    {"namespace", "list, export, import, prune and remove namespaces", vxc_namespace_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_DATA},
    {"session", "list and expire client sessions", vxc_session_commands, VXC_SCOPE_FILTER,
     VXC_GROUP_CLIENTS},
    {"node", "list application nodes, or register as one", vxc_node_commands, VXC_SCOPE_DATA,
     VXC_GROUP_CLIENTS},
    {"registration", "list event bus registrations", vxc_registration_commands, VXC_SCOPE_DATA,
     VXC_GROUP_CLIENTS},
    {"status", "show the status of the cluster and its members", vxc_status_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_CLUSTER},
    {"member", "list, add and remove cluster members", vxc_member_commands, VXC_SCOPE_CLUSTER,
     VXC_GROUP_CLUSTER},
    {"site", "show sites, and switch over or fail over between them", vxc_site_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_CLUSTER},
    {"snapshot", "save, inspect and restore snapshots", vxc_snapshot_commands, VXC_SCOPE_CLUSTER,
     VXC_GROUP_CLUSTER},
    {"config", "show and validate the configuration of a node", vxc_config_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_CLUSTER},
    {"user", "manage users, grants and tokens", vxc_user_commands, VXC_SCOPE_CLUSTER,
     VXC_GROUP_SECURITY},
    {"limit", "manage the limits of namespaces and users", vxc_limit_commands, VXC_SCOPE_FORWARD,
     VXC_GROUP_SECURITY},
    {"cert", "create, inspect and revoke TLS certificates", vxc_cert_commands, VXC_SCOPE_CLUSTER,
     VXC_GROUP_SECURITY},
    {"ping", "check that a server responds", vxc_ping_commands, VXC_SCOPE_CLUSTER,
     VXC_GROUP_DIAGNOSTICS},
    {"check", "run health checks for monitoring systems and containers", vxc_check_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_DIAGNOSTICS},
    {"top", "show live statistics of all members", vxc_top_commands, VXC_SCOPE_FORWARD,
     VXC_GROUP_DIAGNOSTICS},
    {"doctor", "diagnose problems of this machine and the cluster", vxc_doctor_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_DIAGNOSTICS},
    {"explain", "explain an error, log event or exit status", vxc_explain_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_DIAGNOSTICS},
    {"debug", "collect a diagnostic archive for a bug report", vxc_debug_commands,
     VXC_SCOPE_CLUSTER, VXC_GROUP_DIAGNOSTICS},
    {"dump", "print the whole state or the Raft log as JSON lines", vxc_dump_commands,
     VXC_SCOPE_FORWARD, VXC_GROUP_DIAGNOSTICS},
    {"bench", "measure throughput and latency", vxc_bench_commands, VXC_SCOPE_DATA,
     VXC_GROUP_DIAGNOSTICS},
    {"context", "manage named connection settings", vxc_context_commands, VXC_SCOPE_FORWARD,
     VXC_GROUP_TOOL},
    {"shell", "run commands interactively or from a script", vxc_shell_commands, VXC_SCOPE_FORWARD,
     VXC_GROUP_TOOL},
    {"completion", "print shell completion for bash, zsh or fish", vxc_completion_commands,
     VXC_SCOPE_FORWARD, VXC_GROUP_TOOL},
    {"version", "print the version of vxc", vxc_version_commands, VXC_SCOPE_CLUSTER,
     VXC_GROUP_TOOL},
    {"help", "show help for a command", vxc_help_commands, VXC_SCOPE_CLUSTER, VXC_GROUP_TOOL},
    {0},
};

constexpr unsigned WORDS_MAX = 64;

/* ---- command lookup and suggestions ---- */

const struct vxc_command_family *vxc_family_find(const char *name)
{
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        if (strcmp(f->name, name) == 0) {
            return f;
        }
    }
    return NULL;
}

const struct vxc_cli_command *vxc_command_find(const struct vxc_command_family *family,
                                               const char *name)
{
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        if (strcmp(c->name, name) == 0) {
            return c;
        }
    }
    return NULL;
}

static bool has_no_subcommands(const struct vxc_command_family *family)
{
    return family->commands[0].name[0] == '\0';
}

static void print_suggestion(const char *word, const char *const *words, size_t count,
                             const char *prefix)
{
    const char *suggestion = vxc_text_suggest_spelling(word, words, count);
    if (suggestion != NULL) {
        (void)fprintf(stderr, "  did you mean \"%s%s\"?\n", prefix, suggestion);
    }
}

/* Verbs from Redis, etcdctl and the shell, with their vxc equivalents. */
static const struct {
    const char *words, *commands; /* each name is enclosed in spaces */
} synonyms[] = {
    {" set put add ", " put add set "},
    {" delete del rm remove ", " remove "},
    {" delete del rm remove drop ", " destroy expire "},
    {" ls ", " list keys "},
    {" show ttl ", " get info "},
};

/* Topics that users may type, and the command to suggest. */
static const struct {
    const char *words, *command;
} topics[] = {
    {" health ", "status"},
    {" app apps application applications ", "node list"},
    {" singleton singletons ", "lock list"},
    {" address addresses consumer consumers eventbus ", "registration list"},
    {" client clients connections ", "top"},
    {" du usage ", "namespace list"},
};

static bool word_list_contains(const char *names, const char *name)
{
    char enclosed[32];

    return strchr(name, ' ') == NULL &&
           snprintf(enclosed, sizeof enclosed, " %s ", name) < (int)sizeof enclosed &&
           strstr(names, enclosed) != NULL;
}

/* Suggests the commands of the first row that matches the word and the family. Returns false if
 * none does. */
static bool suggest_synonyms(const struct vxc_command_family *family, const char *word)
{
    size_t count = 0;

    for (size_t i = 0; count == 0 && i < sizeof synonyms / sizeof synonyms[0]; i++) {
        for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
            if (word_list_contains(synonyms[i].words, word) &&
                word_list_contains(synonyms[i].commands, c->name)) {
                (void)fprintf(stderr, "%s \"vxc %s %s\"", count++ == 0 ? "  did you mean" : " or",
                              family->name, c->name);
            }
        }
    }
    if (count > 0) {
        (void)fputs("?\n", stderr);
    }
    return count > 0;
}

static bool suggest_topic(const char *word)
{
    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        if (word_list_contains(topics[i].words, word)) {
            (void)fprintf(stderr, "  did you mean \"vxc %s\"?\n", topics[i].command);
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int unknown_family(const char *word)
{
    const char *words[WORDS_MAX];
    size_t count = 0;

    for (const struct vxc_command_family *f = vxc_families; f->name != NULL && count < WORDS_MAX;
         f++) {
        words[count++] = f->name;
    }
    (void)fprintf(stderr, "vxc: unknown command \"%s\"\n", word);
    if (vxc_command_find(vxc_family_find("map"), word) != NULL) {
        /* a map command without "map", as in `etcdctl get` */
        (void)fprintf(stderr, "  did you mean \"vxc map %s\"?\n", word);
    } else if (!suggest_topic(word) && !suggest_synonyms(vxc_family_find("map"), word)) {
        print_suggestion(word, words, count, "vxc ");
    }
    (void)fprintf(stderr, "  to list the commands, run: vxc help\n");
    return VXC_EXIT_USAGE;
}

[[nodiscard]] static int unknown_command(const struct vxc_command_family *family, const char *word)
{
    const char *words[WORDS_MAX];
    char prefix[64];
    size_t count = 0;

    for (const struct vxc_cli_command *c = family->commands; c->name != NULL && count < WORDS_MAX;
         c++) {
        words[count++] = c->name;
    }
    (void)snprintf(prefix, sizeof prefix, "vxc %s ", family->name);
    (void)fprintf(stderr, "vxc: unknown command \"%s %s\"\n", family->name, word);
    if (!suggest_synonyms(family, word)) {
        print_suggestion(word, words, count, prefix);
    }
    (void)fprintf(stderr, "  to list the commands, run: vxc help %s\n", family->name);
    return VXC_EXIT_USAGE;
}

[[nodiscard]] static int unknown_option(const struct vxc_cli *cli, const char *word)
{
    const char *words[WORDS_MAX];
    const char *name = word + strspn(word, "-");
    char bare[64];
    size_t count = 0;

    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        if (vxc_command_accepts(cli->command, i)) {
            words[count++] = vxc_options[i].name;
        }
    }
    (void)snprintf(bare, sizeof bare, "%.*s", (int)strcspn(name, "="), name);
    if (cli->command != NULL) {
        (void)fprintf(stderr, "vxc: %s%s%s has no option \"%s\"\n", cli->family->name,
                      cli->command->name[0] != '\0' ? " " : "", cli->command->name, word);
    } else {
        (void)fprintf(stderr, "vxc: unknown option \"%s\"\n", word);
    }
    print_suggestion(bare, words, count, "--");
    if (cli->command != NULL && cli->argc < cli->command->args_min) {
        (void)fputs("  if it is an argument, put \"--\" before it and after all options\n", stderr);
    }
    if (cli->command != NULL) {
        (void)fprintf(stderr, "  to list its options, run: vxc help %s%s%s\n", cli->family->name,
                      cli->command->name[0] != '\0' ? " " : "", cli->command->name);
    } else {
        (void)fprintf(stderr, "  to list the global options, run: vxc help\n");
    }
    return VXC_EXIT_USAGE;
}

/* ---- options ---- */

static enum vxc_option_origin next_option_origin(const struct vxc_cli *cli)
{
    if (cli->cache != NULL && cli->given_count < cli->cache->inherited_count) {
        return VXC_ORIGIN_SHELL;
    }
    return cli->command == NULL ? VXC_ORIGIN_BEFORE_COMMAND : VXC_ORIGIN_AFTER_COMMAND;
}

[[nodiscard]] static int parse_option_value(struct vxc_cli *cli, size_t id, const char *word,
                                            const char *attached, char **words, int count, int *at)
{
    if (vxc_options[id].argument == NULL) {
        if (attached != NULL) {
            (void)fprintf(stderr, "vxc: option %s takes no value\n", word);
            return VXC_EXIT_USAGE;
        }
    } else if (attached != NULL) {
        cli->value[id] = attached;
    } else if (*at + 1 < count) {
        cli->value[id] = words[++*at];
    } else {
        (void)fprintf(stderr, "vxc: option %s needs a value: %s\n", word, vxc_options[id].argument);
        return VXC_EXIT_USAGE;
    }
    cli->given[id] = true;
    if (vxc_options[id].argument != NULL) {
        cli->given_options[cli->given_count] =
            (struct vxc_given_option){.id = (enum vxc_option_id)id,
                                      .value = cli->value[id],
                                      .origin = next_option_origin(cli)};
        cli->given_count++;
    }
    return 0;
}

[[nodiscard]] static int parse_long_option(struct vxc_cli *cli, char **words, int count, int *at)
{
    const char *word = words[*at];
    const char *name = word + 2;
    const size_t size = strcspn(name, "=");

    for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
        if (strlen(vxc_options[id].name) == size &&
            strncmp(vxc_options[id].name, name, size) == 0 &&
            vxc_command_accepts(cli->command, id)) {
            return parse_option_value(cli, id, word, name[size] == '=' ? name + size + 1 : NULL,
                                      words, count, at);
        }
    }
    return unknown_option(cli, word);
}

[[nodiscard]] static int parse_short_options(struct vxc_cli *cli, char **words, int count, int *at)
{
    const char *word = words[*at];

    for (const char *letter = word + 1; *letter != '\0'; letter++) {
        size_t id = 0;
        while (id < VXC_OPTIONS_COUNT &&
               !(vxc_options[id].letter == *letter && vxc_command_accepts(cli->command, id))) {
            id++;
        }
        if (id == VXC_OPTIONS_COUNT) {
            return unknown_option(cli, word);
        }
        const bool takes = vxc_options[id].argument != NULL;
        const int rv = parse_option_value(
            cli, id, word, takes && letter[1] != '\0' ? letter + 1 : NULL, words, count, at);
        if (rv != 0 || takes) {
            return rv;
        }
    }
    return 0;
}

/* "-" is stdin and "-5" a number; both are arguments. */
static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && !isdigit((unsigned char)word[1]);
}

/* ---- words ---- */

/* Positional words are the family, then the command, then its arguments. */
[[nodiscard]] static int parse_positional(struct vxc_cli *cli, char *word)
{
    if (cli->family == NULL) {
        cli->family = vxc_family_find(word);
        if (cli->family == NULL) {
            return unknown_family(word);
        }
        if (has_no_subcommands(cli->family)) {
            cli->command = &cli->family->commands[0];
        }
        return 0;
    }
    if (cli->command == NULL) {
        cli->command = vxc_command_find(cli->family, word);
        return cli->command == NULL ? unknown_command(cli->family, word) : 0;
    }
    cli->argv[cli->argc++] = word;
    return 0;
}

[[nodiscard]] static int parse_words(struct vxc_cli *cli, int count, char **words)
{
    bool options_end = false;

    for (int at = 1; at < count; at++) {
        int rv;
        const bool stopped = cli->command != NULL && cli->command->stop_after > 0 &&
                             cli->argc >= cli->command->stop_after;
        if (options_end || stopped || !is_option(words[at])) {
            rv = parse_positional(cli, words[at]);
        } else if (strcmp(words[at], "--") == 0) {
            options_end = true;
            rv = 0;
        } else if (strcmp(words[at], "--version") == 0 && cli->family == NULL) {
            rv = parse_positional(cli, words[at] + 2);
        } else if (words[at][1] == '-') {
            rv = parse_long_option(cli, words, count, &at);
        } else {
            rv = parse_short_options(cli, words, count, &at);
        }
        if (rv != 0) {
            return rv;
        }
    }
    return 0;
}

[[nodiscard]] static int check_arguments(const struct vxc_cli *cli)
{
    const struct vxc_cli_command *c = cli->command;
    const char *space = c->name[0] != '\0' ? " " : "";

    if (cli->argc >= c->args_min && (c->args_max < 0 || cli->argc <= c->args_max)) {
        return 0;
    }
    (void)fprintf(stderr, "vxc: %s%s%s: %s\n  usage: vxc %s%s%s %s\n", cli->family->name, space,
                  c->name, cli->argc < c->args_min ? "missing argument" : "too many arguments",
                  cli->family->name, space, c->name, c->arguments);
    return VXC_EXIT_USAGE;
}

[[nodiscard]] static int check_globals(struct vxc_cli *cli)
{
    enum vxc_out_mode mode = VXC_OUT_AUTO;
    const char *output = cli->value[VXC_OPTION_OUTPUT];
    const char *timeout = cli->value[VXC_OPTION_TIMEOUT];

    if (output != NULL && vxc_out_mode_parse(output, &mode) != VXC_OK) {
        (void)fprintf(stderr, "vxc: --output \"%s\": expected table, json, jsonl or raw\n", output);
        return VXC_EXIT_USAGE;
    }
    cli->timeout_ms = 5000;
    if (timeout != NULL && vxc_text_duration(timeout, &cli->timeout_ms) != VXC_OK) {
        (void)fprintf(stderr,
                      "vxc: --timeout \"%s\": expected a duration such as 500ms, 2s or 1m30s\n",
                      timeout);
        return VXC_EXIT_USAGE;
    }
    cli->quiet = vxc_cli_has(cli, VXC_OPTION_QUIET);
    cli->verbose = vxc_cli_has(cli, VXC_OPTION_VERBOSE) && !cli->quiet;
    const char *no_color = getenv("NO_COLOR");
    vxc_out_init(&cli->out, stdout, mode,
                 !vxc_cli_has(cli, VXC_OPTION_NO_COLOR) && (no_color == NULL || *no_color == '\0'));
    return 0;
}

/* Requested help goes to stdout; an incomplete command is a usage error. */
[[nodiscard]] static int show_help(const struct vxc_cli *cli)
{
    const bool is_requested = vxc_cli_has(cli, VXC_OPTION_HELP);
    FILE *file = is_requested ? stdout : stderr;

    if (cli->family == NULL) {
        vxc_help_program(file);
    } else if (cli->command == NULL) {
        vxc_help_family(file, cli->family);
    } else {
        vxc_help_command(file, cli->family, cli->command);
    }
    return is_requested ? VXC_EXIT_DONE : VXC_EXIT_USAGE;
}

static void set_message_label(struct vxc_cli *cli)
{
    struct vxc_buffer escaped = {0};
    const char *space = cli->command->name[0] != '\0' ? " " : "";

    if (cli->argc > 0 && vxc_text_escape(&escaped, vxc_slice_of_string(cli->argv[0])) == VXC_OK) {
        (void)snprintf(cli->label, sizeof cli->label, "%s%s%s %.*s", cli->family->name, space,
                       cli->command->name, escaped.size < 100 ? (int)escaped.size : 100,
                       (const char *)escaped.data);
    } else {
        (void)snprintf(cli->label, sizeof cli->label, "%s%s%s", cli->family->name, space,
                       cli->command->name);
    }
    vxc_buffer_free(&escaped);
}

[[nodiscard]] static int finish_output(struct vxc_cli *cli, int status)
{
    const int failed = vxc_out_finish(&cli->out);

    if (failed == EPIPE) {
        return VXC_EXIT_SIGNAL + 13; /* the reader closed the pipe: exit as if by SIGPIPE */
    }
    if (failed != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "standard output: %s", strerror(failed));
    }
    return status;
}

/* These families forward their options to other commands, or manage the contexts themselves. */
static bool forwards_options(const struct vxc_cli *cli)
{
    static const char *const names[] = {"shell", "completion", "context", NULL};

    for (size_t i = 0; names[i] != NULL; i++) {
        if (strcmp(cli->family->name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_cluster_read_command(const struct vxc_cli *cli)
{
    const struct vxc_cli_command *c = cli->command;

    return (c->run == NULL ? vxc_message_is_read((uint16_t)c->operation) : c->only_reads) &&
           !vxc_cli_has(cli, VXC_OPTION_SNAPSHOT) && !vxc_cli_has(cli, VXC_OPTION_DATA);
}

/* When given to `vxc shell`, --max-staleness applies only to its read commands. */
[[nodiscard]] static int parse_max_staleness(struct vxc_cli *cli)
{
    uint64_t ms;
    const int rv = vxc_cli_parse_duration(cli, VXC_OPTION_MAX_STALENESS, 0, &ms);

    if (rv != 0 || ms == 0) {
        return rv;
    }
    if (ms > UINT32_MAX) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--max-staleness \"%s\": expected at most 49d",
                            cli->value[VXC_OPTION_MAX_STALENESS]);
    }
    if (is_cluster_read_command(cli)) {
        cli->max_staleness_ms = (uint32_t)ms;
    } else if (cli->command != vxc_shell_commands &&
               vxc_cli_explicit_option(cli, VXC_OPTION_MAX_STALENESS) != NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--max-staleness applies only to commands that read data from a "
                            "running cluster, such as map get: omit the option");
    }
    return 0;
}

[[nodiscard]] static int apply_credentials_and_context(struct vxc_cli *cli)
{
    if ((cli->command->options & VXC_OPTION_BIT(TOKEN_OUT)) != 0) {
        vxc_user_resolve_token_options(cli);
    }
    int rv = vxc_credentials_export(cli);

    if (rv != 0 || forwards_options(cli)) {
        return rv;
    }
    rv = vxc_context_enter(cli);
    return rv != 0 ? rv : vxc_credentials_reject_unused(cli);
}

[[nodiscard]] static int run_command(struct vxc_cli *cli)
{
    bool namespace_missing;
    int rv;

    vxc_client_cache_begin_command(cli);
    rv = vxc_namespace_apply_option(cli, &namespace_missing);

    if (rv != 0) {
        return rv;
    }
    if (namespace_missing) {
        return vxc_namespace_show_empty_result(cli);
    }
    rv = cli->command->run != NULL ? cli->command->run(cli) : vxc_cli_run_single_request(cli);
    if (rv <= VXC_EXIT_FALSE && !forwards_options(cli)) {
        vxc_view_explain_empty_result(cli, rv);
    }
    return rv;
}

static bool shows_help(const struct vxc_cli *cli)
{
    return cli->command == NULL || vxc_cli_has(cli, VXC_OPTION_HELP);
}

int vxc_cli_parse(struct vxc_cli *cli, int argc, char **argv)
{
    int rv = parse_words(cli, argc, argv);

    if (rv == 0) {
        rv = check_globals(cli);
    }
    return rv != 0 || shows_help(cli) ? rv : check_arguments(cli);
}

[[nodiscard]] static int run(struct vxc_cli *cli, int argc, char **argv)
{
    int rv = vxc_cli_parse(cli, argc, argv);

    if (rv != 0) {
        return rv;
    }
    if (shows_help(cli)) {
        return show_help(cli);
    }
    set_message_label(cli);
    rv = parse_max_staleness(cli);
    rv = rv != 0 ? rv : apply_credentials_and_context(cli);
    rv = rv != 0 ? rv : vxc_namespace_check_removal(cli, cli->command->operation);
    if (rv == 0 && cli->command->destructive) {
        rv = vxc_cli_confirm(cli);
    }
    if (rv == 0) {
        rv = finish_output(cli, run_command(cli));
    }
    return rv;
}

int vxc_cli_run(struct vxc_client_cache *cache, int argc, char **argv)
{
    struct vxc_cli cli = {.cache = cache};
    int status;

    cli.argv = calloc((size_t)argc + 1, sizeof *cli.argv);
    cli.given_options = calloc((size_t)argc + 1, sizeof *cli.given_options);
    if (cli.argv == NULL || cli.given_options == NULL) {
        (void)fprintf(stderr, "vxc: out of memory\n");
        return VXC_EXIT_REFUSED;
    }
    status = run(&cli, argc, argv);
    vxc_cli_release_client(&cli);
    vxc_context_leave(&cli);
    vxc_reply_free(&cli.last_reply);
    for (size_t i = 0; i < cli.inputs_count; i++) {
        vxc_buffer_free(&cli.inputs[i]);
    }
    free(cli.given_options);
    free(cli.argv);
    return status;
}

static void on_file_size_limit(int number)
{
    (void)number;
}

/* Makes a write beyond `ulimit -f` fail with EFBIG, so that normal cleanup runs. Unlike SIG_IGN, a
 * handler is not inherited by the commands that vxc runs. */
static void survive_file_size_limit(void)
{
    if (!vxc_cli_signal_is_ignored(SIGXFSZ)) {
        (void)signal(SIGXFSZ, on_file_size_limit);
    }
}

int vxc_cli_main(int argc, char **argv)
{
    (void)setlocale(LC_CTYPE, "C.UTF-8"); /* for character widths in tables */
    vxc_terminal_init();
    survive_file_size_limit();
    return vxc_cli_run(NULL, argc, argv);
}
