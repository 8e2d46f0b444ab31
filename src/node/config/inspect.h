/* Describes the options for display, and evaluates flags, environment and file as vxcd would, but
 * reports every problem instead of only the first.
 */
#ifndef VXC_NODE_CONFIG_INSPECT_H
#define VXC_NODE_CONFIG_INSPECT_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

struct vxc_config_value {
    const char *name;
    const char *text; /* in a form that the option accepts, such as 1m30s */
    bool is_number;
    uint64_t number;    /* ms or MiB, where the option has a unit */
    const char *origin; /* "default", "--port", "VERTX_CLUSTER_PORT", "vxcd.conf:3" */
};

/* Callback arguments are valid only during the call. */
struct vxc_config_inspect_callbacks {
    void *data;
    /* Called for each option, in table order. */
    void (*on_value)(void *data, const struct vxc_config_value *value);
    /* Reports a problem and its location. It is not fatal if a node would start anyway, or if it
     * may exist only on this machine. */
    void (*on_problem)(void *data, bool is_fatal, const char *text);
};

/* Evaluates vxcd's arguments, including --config, and the environment. Returns false if vxcd would
 * reject them. Problems are reported before values. */
bool vxc_config_inspect(int argc, char **argv, const struct vxc_config_inspect_callbacks *viewer);

/* One row of the option table. */
struct vxc_config_description {
    const char *name;
    const char *value; /* placeholder for the value: "MS", "HOST:PORT" */
    bool is_switch;    /* its flag takes no value */
    bool is_secret;    /* a bug report omits its value */
    const char *help;
    const char *section;
    char variable[64];
    char default_value[64]; /* in a form that the option accepts; "" = none */
    char range[64];         /* "100ms to 1h"; "" = any text */
};

/* Returns false if `index` is past the last option. */
bool vxc_config_describe(size_t index, struct vxc_config_description *description);

/* Whether clients or vxc read this environment variable. */
bool vxc_config_is_client_variable(const char *variable);
/* VXC_EINVAL if a variable that vxc reads is misspelled. */
[[nodiscard]] int vxc_config_check_vxc_variables(struct vxc_error *err);

#endif
