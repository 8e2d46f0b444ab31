#include "tools/vxc/completion/candidates.h"

#include "tools/vxc/completion/live_names.h"
#include "tools/vxc/connection/credentials.h"
#include "tools/vxc/context/file.h"
#include "tools/vxc/help.h"
#include "tools/vxc/load/load.h"

#include <ctype.h>
#include <stdlib.h>

enum {
    ARGUMENTS_MAX = 8, /* preceding arguments that are remembered */
};

/* The parsed command line up to the word being completed. */
struct completion {
    struct vxc_cli *cli;
    const char *partial_word;
    const struct vxc_command_family *family;
    const struct vxc_cli_command *command;
    const char *argv[ARGUMENTS_MAX];
    int argc;                      /* may exceed ARGUMENTS_MAX */
    int pending_option;            /* the option that awaits its value; -1 = none */
    bool options_ended;            /* "--" has been seen */
    vxc_candidate_cb on_candidate; /* NULL = nothing to complete */
    void *data;
};

static void offer_if_prefix_matches(const struct completion *p, const char *word, const char *help)
{
    if (strncmp(word, p->partial_word, strlen(p->partial_word)) == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_WORD, word, help);
    }
}

/* ---- parsing the preceding words ---- */

static void parse_long_option(struct completion *p, const char *name)
{
    const size_t size = strcspn(name, "=");

    for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
        if (strlen(vxc_options[id].name) != size ||
            strncmp(vxc_options[id].name, name, size) != 0) {
            continue;
        }
        if (name[size] == '=') {
            p->cli->value[id] = name + size + 1;
        } else if (vxc_options[id].argument != NULL) {
            p->pending_option = (int)id;
        }
    }
}

static void parse_short_options(struct completion *p, const char *letters)
{
    for (; *letters != '\0'; letters++) {
        for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
            if (vxc_options[id].letter != *letters || vxc_options[id].argument == NULL) {
                continue;
            }
            if (letters[1] != '\0') {
                p->cli->value[id] = letters + 1;
            } else {
                p->pending_option = (int)id;
            }
            return;
        }
    }
}

static void parse_argument(struct completion *p, const char *word)
{
    if (p->family == NULL) {
        p->family = vxc_family_find(word);
        if (p->family == NULL) {
            p->on_candidate = NULL; /* unknown command */
        } else if (p->family->commands[0].name[0] == '\0') {
            p->command = &p->family->commands[0];
        }
    } else if (p->command == NULL) {
        p->command = vxc_command_find(p->family, word);
        p->on_candidate = p->command == NULL ? NULL : p->on_candidate;
    } else {
        if (p->argc < ARGUMENTS_MAX) {
            p->argv[p->argc] = word;
        }
        p->argc++;
    }
}

static bool options_still_allowed(const struct completion *p)
{
    return !p->options_ended &&
           !(p->command != NULL && p->command->stop_after > 0 && p->argc >= p->command->stop_after);
}

static void parse_word(struct completion *p, const char *word)
{
    if (p->pending_option >= 0) {
        p->cli->value[p->pending_option] = word;
        p->pending_option = -1;
    } else if (!options_still_allowed(p) || word[0] != '-' || word[1] == '\0' ||
               isdigit((unsigned char)word[1])) {
        parse_argument(p, word);
    } else if (strcmp(word, "--") == 0) {
        p->options_ended = true;
    } else if (word[1] == '-') {
        parse_long_option(p, word + 2);
    } else {
        parse_short_options(p, word + 1);
    }
}

/* ---- names from the cluster ---- */

/* Maps each placeholder in a command's arguments to the operation that lists its names. */
static const struct source {
    const char *subject; /* the family, or the first word after "watch" */
    const char *placeholder;
    int operation;
} sources[] = {
    {"map", "MAP", VXC_CALL_MAP_LIST},
    {"map", "KEY", VXC_CALL_MAP_SCAN},
    {"set", "SET", VXC_CALL_SET_LIST},
    {"multimap", "MULTIMAP", VXC_CALL_MULTIMAP_LIST},
    {"multimap", "KEY", VXC_CALL_MULTIMAP_SCAN},
    {"counter", "COUNTER", VXC_CALL_COUNTER_LIST},
    {"lock", "LOCK", VXC_CALL_LOCK_LIST},
    {"node", "NODE", VXC_CALL_NODE_LIST},
    {"member", "ID", VXC_CALL_MEMBER_LIST},
    {"session", "ID", VXC_CALL_SESSION_LIST},
    {"user", "NAME", VXC_CALL_USER_LIST},
    {"registration", "ADDRESS", VXC_CALL_REGISTRATION_LIST},
    {"namespace", "NAMESPACE", VXC_CALL_NAMESPACE_LIST},
};

static const struct source *find_placeholder_source(const char *subject, const char *word,
                                                    size_t size)
{
    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        const struct source *s = &sources[i];

        /* `subject` may be a plural, as in "watch registrations". The placeholder NAME, as in
         * "watch map NAME", matches any source of that subject. */
        if (strncmp(subject, s->subject, strlen(s->subject)) == 0 &&
            ((strlen(s->placeholder) == size && memcmp(s->placeholder, word, size) == 0) ||
             (size == 4 && memcmp(word, "NAME", 4) == 0))) {
            return s;
        }
    }
    return NULL;
}

static void on_name(void *data, const char *name)
{
    offer_if_prefix_matches(data, name, "");
}

static void offer_names(const struct completion *p, const struct source *source, const char *object)
{
    struct completion copy = *p;

    vxc_live_names_fetch(p->cli, source->operation, object, p->partial_word, on_name, &copy);
}

static void offer_sites(const struct completion *p)
{
    struct completion copy = *p;

    vxc_live_names_fetch_sites(p->cli, on_name, &copy);
}

static void offer_contexts(const struct completion *p)
{
    struct vxc_contexts contexts;

    if (vxc_contexts_read(&contexts, NULL) == 0) {
        for (size_t i = 0; i < contexts.count; i++) {
            offer_if_prefix_matches(p, contexts.list[i].name,
                                    contexts.list[i].value[VXC_CONTEXT_ENDPOINTS]);
        }
    }
    vxc_contexts_free(&contexts);
}

/* ---- arguments ---- */

/* Offers the candidates for one alternative for an argument: a literal ("map") or a placeholder
 * ("MAP"). `names` are the preceding arguments that are not literals. */
static void offer_argument_alternative(const struct completion *p, const char *subject,
                                       const char *const *names, const char *form, size_t size)
{
    const struct source *source = find_placeholder_source(subject, form, size);
    char text[64];

    if (source != NULL) {
        const bool is_key = strcmp(source->placeholder, "KEY") == 0;

        offer_names(p, source, is_key ? names[0] : "");
    } else if (strncmp(form, "CONTEXT", 7) == 0) {
        offer_contexts(p);
    } else if (strncmp(form, "SITE", 4) == 0) {
        offer_sites(p);
    } else if (strncmp(form, "FILE", 4) == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_FILES, "", "");
    } else if (strncmp(form, "DIR", 3) == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_DIRECTORIES, "", "");
    } else if (strncmp(form, "COMMAND", 7) == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_COMMANDS, "", "");
    } else if (strncmp(form, "ARGUMENT", 8) == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_FILES, "", "");
    } else if (size < sizeof text && (islower((unsigned char)form[0]) || form[0] == '-')) {
        (void)snprintf(text, sizeof text, "%.*s", (int)size, form);
        if (strcmp(text, "-") != 0) {
            offer_if_prefix_matches(p, text, "");
        }
    }
}

static bool has_alternative(const char *token, size_t size, const char *word)
{
    const char *const end = token + size;

    for (const char *form = token; form < end; form += strcspn(form, "|") + 1) {
        const size_t length = strcspn(form, "| ");
        if (strlen(word) == length && memcmp(form, word, length) == 0) {
            return true;
        }
    }
    return false;
}

/* Completes from one synopsis of a command's arguments: "map|set|multimap NAME [KEY]". */
static void offer_from_synopsis(const struct completion *p, const char *synopsis,
                                size_t synopsis_size)
{
    const char *const end = synopsis + synopsis_size;
    const char *subject = p->family->name;
    const char *const *names = p->argv;
    const char *token = synopsis;
    int at = 0;

    while (token < end) {
        const size_t size = strcspn(token, " ") < (size_t)(end - token) ? strcspn(token, " ")
                                                                        : (size_t)(end - token);
        const size_t begin = token[0] == '[' ? 1 : 0;
        const char *form = token + begin;
        const bool is_separator = size == 2 && memcmp(token, "--", 2) == 0;

        if (strncmp(form, "--", 2) == 0 && !is_separator) {
            return; /* offer_options() handles options */
        }
        if (is_separator && p->options_ended) {
            token += size + 1;
            continue;
        }
        /* A final "[ARGUMENT…]" matches all remaining arguments. */
        if (at == p->argc || (at < p->argc && token + size == end && size > 4 &&
                              memcmp(token + size - 4, "…]", 4) == 0)) {
            while (form < token + size && *form != ']') {
                const size_t length = strcspn(form, "| ]");
                offer_argument_alternative(p, subject, names, form, length);
                form += length + (form[length] == '|' ? 1 : 0);
                if (length == 0) {
                    break;
                }
            }
            return;
        }
        if (islower((unsigned char)form[0]) && at < ARGUMENTS_MAX) {
            if (!has_alternative(form, size - begin, p->argv[at])) {
                return;
            }
            subject = p->argv[at];
            names++;
        }
        at++;
        token += size + 1;
    }
}

static void offer_arguments(const struct completion *p)
{
    const char *synopsis = p->command->arguments;

    for (;;) {
        const char *next = strstr(synopsis, " | ");

        offer_from_synopsis(p, synopsis,
                            next == NULL ? strlen(synopsis) : (size_t)(next - synopsis));
        if (next == NULL) {
            return;
        }
        synopsis = next + 3;
    }
}

/* Offers the commands of `family`, or all families if it is NULL. */
static void offer_commands(const struct completion *p, const struct vxc_command_family *family)
{
    if (family == NULL) {
        for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
            offer_if_prefix_matches(p, f->name, f->help);
        }
        return;
    }
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        if (c->name[0] != '\0') {
            offer_if_prefix_matches(p, c->name, c->help);
        }
    }
}

static void offer_help(const struct completion *p)
{
    const struct vxc_command_family *family = p->argc > 0 ? vxc_family_find(p->argv[0]) : NULL;

    if (p->argc == 0 || (p->argc == 1 && family != NULL)) {
        offer_commands(p, family);
    }
}

/* ---- options ---- */

static void offer_options(const struct completion *p)
{
    char word[64];

    for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
        if (vxc_command_accepts(p->command, id)) {
            (void)snprintf(word, sizeof word, "--%s", vxc_options[id].name);
            offer_if_prefix_matches(p, word,
                                    vxc_help_of_option(p->command, (enum vxc_option_id)id));
        }
    }
}

/* The words that an option accepts, ending with NULL; NULL if it accepts any text. */
static const char *const *option_choices(size_t id)
{
    static const char *const formats[] = {"table", "json", "jsonl", "raw", NULL};
    static const char *const compressions[] = {"lz4", "zlib", "none", NULL};
    static const char *const grants[] = {"read:", "write:", "admin:", "monitor", "operator", NULL};
    static const char *const operations[] = {
#define X(ID, name) name,
        VXC_LOAD_OP_MAP(X)
#undef X
            NULL};

    switch (id) {
    case VXC_OPTION_OUTPUT:
        return formats;
    case VXC_OPTION_COMPRESSION:
        return compressions;
    case VXC_OPTION_OP:
        return operations;
    case VXC_OPTION_GRANT:
    case VXC_OPTION_ADD_GRANT:
    case VXC_OPTION_REMOVE_GRANT:
        return grants;
    default:
        return NULL;
    }
}

static void offer_option_value(const struct completion *p)
{
    const struct vxc_option *option = &vxc_options[p->pending_option];

    if (p->pending_option == VXC_OPTION_NAMESPACE) {
        offer_names(p, find_placeholder_source("namespace", "NAME", 4), "");
    } else if (p->pending_option == VXC_OPTION_CONTEXT) {
        offer_contexts(p);
    } else if (p->pending_option == VXC_OPTION_SITE) {
        offer_sites(p);
    } else if (strcmp(option->argument, "FILE") == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_FILES, "", "");
    } else if (strcmp(option->argument, "DIR") == 0) {
        p->on_candidate(p->data, VXC_CANDIDATE_DIRECTORIES, "", "");
    } else {
        for (const char *const *word = option_choices((size_t)p->pending_option);
             word != NULL && *word != NULL; word++) {
            offer_if_prefix_matches(p, *word, "");
        }
    }
}

/* ---- entry point ---- */

void vxc_candidates_for_each(struct vxc_cli *cli, char *const *words, int count,
                             vxc_candidate_cb on_candidate, void *data)
{
    struct completion p = {.cli = cli,
                           .pending_option = -1,
                           .on_candidate = on_candidate,
                           .data = data,
                           .partial_word = ""};

    for (int i = 0; i < count - 1 && p.on_candidate != NULL; i++) {
        parse_word(&p, words[i]);
    }
    if (p.on_candidate == NULL) {
        return;
    }
    p.partial_word = count > 0 ? words[count - 1] : "";
    if (vxc_credentials_export(cli) != 0) {
        return;
    }
    if (p.pending_option >= 0) {
        offer_option_value(&p);
    } else if (p.partial_word[0] == '-' && options_still_allowed(&p)) {
        offer_options(&p);
    } else if (p.family == NULL || p.command == NULL) {
        offer_commands(&p, p.family);
    } else if (p.command->run == vxc_help_commands[0].run) {
        offer_help(&p);
    } else {
        offer_arguments(&p);
    }
}
