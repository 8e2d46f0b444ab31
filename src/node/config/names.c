/* Alternative spellings of option names, and suggestions for misspelled ones. */
#include "node/config/internal.h"

#include "base/text/edit_distance.h"
#include "node/config/inspect.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "VERTX_CLUSTER_"

enum { GUESS_DISTANCE_MAX = 3 }; /* largest edit distance for a suggestion */

/* Variables that clients and vxc read, or that `vxc lock run` passes to its command. */
static const char *const client_variables[] = {
    "ENDPOINTS", "CLIENT_TLS", "TLS_NAME",  "CONTEXT",    "TOKEN_FILE",
    "NAMESPACE", "NEAR_CACHE", "EPHEMERAL", "STANDALONE", "FENCING_TOKEN"};

/* ---- suggestions ---- */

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
    const size_t d = vxc_edit_distance(guess->word, candidate);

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
           is_kubernetes_port_variable(name) || strstr(value, "://") != NULL;
}

/* Returns true and writes a warning if the variable is unknown or ignored. `name` excludes the
 * prefix. */
static bool is_unknown_variable(const char *name, const char *value, char text[VXC_ERROR_TEXT_MAX])
{
    const struct vxc_option *o = vxc_option_find_any_spelling(name);
    char names[VXC_OPTIONS_MAX][64];
    struct name_suggestion guess = begin_name_suggestion(name);

    if (o != NULL && (o->traits & NO_VARIABLE) != 0) {
        (void)snprintf(text, VXC_ERROR_TEXT_MAX,
                       PREFIX "%s is ignored: plaintext cannot be allowed by an environment "
                              "variable; pass --%s, or set it in the --config file",
                       name, o->name);
        return true;
    }
    for (size_t i = 0; i < sizeof client_variables / sizeof client_variables[0]; i++) {
        consider_name_candidate(&guess, client_variables[i]);
    }
    for (size_t i = 0; i < vxc_option_count; i++) {
        if ((vxc_option_table[i].traits & NO_VARIABLE) == 0) {
            vxc_option_env_variable_name(&vxc_option_table[i], names[i]);
            consider_name_candidate(&guess, names[i] + sizeof PREFIX - 1);
        }
    }
    if (guess.distance == 0 || is_kubernetes_service_variable(name, value)) {
        return false;
    }
    (void)snprintf(text, VXC_ERROR_TEXT_MAX, PREFIX "%.100s is not a vxcd variable%s%s%s", name,
                   guess.best == NULL ? " and is ignored" : "; did you mean " PREFIX,
                   guess.best == NULL ? "" : guess.best, guess.best == NULL ? "" : "?");
    return true;
}

void vxc_config_report_unknown_variables(void *data,
                                         void (*on_unknown)(void *data, const char *text))
{
    for (char **at = environ; at != NULL && *at != NULL; at++) {
        const char *equals = strchr(*at, '=');
        char name[256];
        char text[VXC_ERROR_TEXT_MAX];

        if (strncmp(*at, PREFIX, sizeof PREFIX - 1) == 0 && equals != NULL) {
            const char *rest = *at + sizeof PREFIX - 1;

            (void)snprintf(name, sizeof name, "%.*s", (int)(equals - rest), rest);
            if (is_unknown_variable(name, equals + 1, text)) {
                on_unknown(data, text);
            }
        }
    }
}
