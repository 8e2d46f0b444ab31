/* Alternative spellings of option names, and suggestions for misspelled ones. */
#include "node/config/internal.h"

#include "base/text/edit_distance.h"
#include "node/config/inspect.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define PREFIX "VERTX_CLUSTER_"

enum { GUESS_DISTANCE_MAX = 3 }; /* largest edit distance for a suggestion */

/* Variables that clients, vxc and the Vert.x cluster managers read, or that `vxc lock run` passes
 * to its command. */
static const char *const client_variables[] = {
    "ENDPOINTS",  "CLIENT_TLS", "TLS_NAME",   "CONTEXT",       "TOKEN_FILE", "NAMESPACE",
    "NEAR_CACHE", "EPHEMERAL",  "STANDALONE", "FENCING_TOKEN", "DIRECTORY",  "PORTABLE"};
enum { VXC_VARIABLES = 6 }; /* the first ones, which vxc reads */

/* ---- suggestions ---- */

/* A name in upper case, without separators and without a last word that only says that
 * it is a path. */
struct folded_name {
    char text[VXC_EDIT_WORD_SIZE_MAX + 1];
};

static struct folded_name fold_name(const char *name)
{
    static const char *const path_words[] = {"DIR", "DIRECTORY", "PATH", "FILE"};
    const char *separator = strrchr(name, strchr(name, '_') != NULL ? '_' : '-');
    const char *end = name + strlen(name);
    struct folded_name folded = {""};
    size_t size = 0;

    for (size_t i = 0; separator != NULL && i < sizeof path_words / sizeof path_words[0]; i++) {
        end = strcasecmp(separator + 1, path_words[i]) == 0 ? separator : end;
    }
    for (; name < end && size < sizeof folded.text - 1; name++) {
        if (isalnum((unsigned char)*name)) {
            folded.text[size++] = (char)toupper((unsigned char)*name);
        }
    }
    return folded;
}

struct name_suggestion {
    const char *word;
    const char *best; /* NULL = no candidate is close enough */
    size_t distance;
};

static struct name_suggestion begin_name_suggestion(const char *word)
{
    return (struct name_suggestion){.word = word, .distance = GUESS_DISTANCE_MAX + 1};
}

static void consider_name_candidate(struct name_suggestion *guess, const char *candidate)
{
    const size_t d = vxc_edit_distance(fold_name(guess->word).text, fold_name(candidate).text);

    if (d < guess->distance) {
        guess->distance = d;
        guess->best = candidate;
    }
}

int vxc_option_report_unknown(const char *where, const char *name, struct vxc_error *err)
{
    static const char *const others[] = {"config", "help", "version"};
    struct name_suggestion guess = begin_name_suggestion(name);

    for (size_t i = 0; i < vxc_option_count; i++) {
        consider_name_candidate(&guess, vxc_option_table[i].name);
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        consider_name_candidate(&guess, others[i]);
    }
    if (guess.best == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "%s: unknown option \"%.100s\"; see vxcd --help",
                             where, name);
    }
    return vxc_error_set(err, VXC_EINVAL, "%s: unknown option \"%.100s\"; did you mean \"%s\"?",
                         where, name, guess.best);
}

/* ---- in files ---- */

const struct vxc_option *vxc_option_find_any_spelling(const char *name)
{
    static const char prefix[] = "vertx-cluster-";
    char plain[64];
    size_t size = 0;

    for (; name[size] != '\0' && size < sizeof plain - 1; size++) {
        plain[size] = name[size] == '_' ? '-' : (char)tolower((unsigned char)name[size]);
    }
    plain[size] = '\0';
    return strncmp(plain, prefix, sizeof prefix - 1) == 0
               ? vxc_option_find(plain + sizeof prefix - 1, size - (sizeof prefix - 1))
               : vxc_option_find(plain, size);
}

/* ---- in the environment ---- */

bool vxc_config_is_client_variable(const char *variable)
{
    for (size_t i = 0; i < sizeof client_variables / sizeof client_variables[0]; i++) {
        if (strncmp(variable, PREFIX, sizeof PREFIX - 1) == 0 &&
            strcmp(variable + sizeof PREFIX - 1, client_variables[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Matches the port variables of a Kubernetes service: "PORT_7400_TCP", "..._PORT_7400_TCP_ADDR". */
static bool is_kubernetes_port_variable(const char *name)
{
    for (const char *at = strstr(name, "PORT_"); at != NULL; at = strstr(at + 1, "PORT_")) {
        const char *after_digits = at + 5 + strspn(at + 5, "0123456789");

        if ((at == name || at[-1] == '_') && after_digits != at + 5 &&
            (strncmp(after_digits, "_TCP", 4) == 0 || strncmp(after_digits, "_UDP", 4) == 0 ||
             strncmp(after_digits, "_SCTP", 5) == 0)) {
            return true;
        }
    }
    return false;
}

/* Kubernetes sets such variables for each service in the namespace, including those whose names
 * begin with vertx-cluster. */
static bool is_kubernetes_service_variable(const char *name, const char *value)
{
    return strstr(name, "SERVICE_HOST") != NULL || strstr(name, "SERVICE_PORT") != NULL ||
           is_kubernetes_port_variable(name) || strncmp(value, "tcp://", 6) == 0 ||
           strncmp(value, "udp://", 6) == 0;
}

/* Other programs use the prefix too, so only a near match is a misspelling. Among short words,
 * another letter makes another word: SIZE is not SITE. Neither name has the prefix. */
static bool is_misspelling(const char *word, const char *known)
{
    enum { SHORT_SIZE_MAX = 4, LONG_SIZE_MIN = 8 }; /* letters */
    const struct folded_name a = fold_name(word), b = fold_name(known);
    const size_t size = strlen(b.text);

    if (size <= SHORT_SIZE_MAX && strlen(a.text) == size && strspn(a.text, b.text) < size) {
        return false;
    }
    return vxc_edit_distance(a.text, b.text) <= (size >= LONG_SIZE_MIN ? 2u : 1u);
}

/* The variable that `name` is a misspelling of, for vxc or for a node. Neither has the prefix. */
static bool find_intended_variable(const char *name, bool is_for_vxc, char intended[64])
{
    struct name_suggestion guess = {.word = name, .distance = SIZE_MAX};
    char names[VXC_OPTIONS_MAX][64];

    for (size_t i = 0; is_for_vxc && i < VXC_VARIABLES; i++) {
        if (is_misspelling(name, client_variables[i])) {
            consider_name_candidate(&guess, client_variables[i]);
        }
    }
    for (size_t i = 0; !is_for_vxc && i < vxc_option_count; i++) {
        vxc_option_env_variable_name(&vxc_option_table[i], names[i]);
        if (is_misspelling(name, names[i] + sizeof PREFIX - 1)) {
            consider_name_candidate(&guess, names[i] + sizeof PREFIX - 1);
        }
    }
    (void)snprintf(intended, 64, "%s", guess.best != NULL ? guess.best : "");
    return guess.best != NULL;
}

static bool is_option_variable(const char *variable)
{
    const struct vxc_option *o = vxc_option_find_any_spelling(variable);
    char name[64];

    if (o == NULL) {
        return false;
    }
    vxc_option_env_variable_name(o, name);
    return strcmp(variable, name) == 0;
}

[[nodiscard]] static int check_variable(const char *variable, const char *value, bool is_for_vxc,
                                        struct vxc_error *err)
{
    const struct vxc_option *o = vxc_option_find_any_spelling(variable);
    const char *name = variable + sizeof PREFIX - 1;
    char intended[64];

    if (!is_for_vxc && o != NULL && (o->traits & NO_VARIABLE) != 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s: this option cannot be set by an environment variable; unset it, "
                             "and pass --%s, or set it in the --config file",
                             variable, o->name);
    }
    if (is_option_variable(variable) || vxc_config_is_client_variable(variable) ||
        is_kubernetes_service_variable(name, value)) {
        return 0;
    }
    if (!is_for_vxc && strcmp(fold_name(name).text, "CONFIG") == 0) {
        return vxc_error_set(err, VXC_EINVAL, "%s is not read; unset it, and pass --config FILE",
                             variable);
    }
    return find_intended_variable(name, is_for_vxc, intended)
               ? vxc_error_set(err, VXC_EINVAL,
                               "%s: unknown variable; did you mean " PREFIX
                               "%s? Rename or unset it",
                               variable, intended)
               : 0;
}

[[nodiscard]] static int check_variables(bool is_for_vxc,
                                         const struct vxc_config_error_collector *collector,
                                         struct vxc_error *err)
{
    int rv = 0;

    for (char **at = environ; rv == 0 && at != NULL && *at != NULL; at++) {
        const char *equals = strchr(*at, '=');
        char variable[128];

        if (strncasecmp(*at, PREFIX, sizeof PREFIX - 1) == 0 && equals != NULL) {
            (void)snprintf(variable, sizeof variable, "%.*s", (int)(equals - *at), *at);
            rv = vxc_config_collect_error(
                collector, NULL, check_variable(variable, equals + 1, is_for_vxc, err), err);
        }
    }
    return rv;
}

int vxc_config_check_variables(const struct vxc_config_error_collector *collector,
                               struct vxc_error *err)
{
    return check_variables(false, collector, err);
}

int vxc_config_check_vxc_variables(struct vxc_error *err)
{
    return check_variables(true, NULL, err);
}
