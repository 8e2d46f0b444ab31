/* The options of a node for people: each with its meaning, and what vxcd would make of flags,
 * environment and file, and all that is wrong with them, not only the first. */
#ifndef VXC_NODE_CONFIG_VIEW_H
#define VXC_NODE_CONFIG_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct vxc_config_value {
    const char *name;
    const char *text; /* in a form that the option takes, such as 1m30s */
    bool is_number;
    uint64_t number;    /* ms or MiB, where the option has a unit */
    const char *origin; /* "default", "--port", "VERTX_CLUSTER_PORT", "vxcd.conf:3" */
};

/* What it shows lives as long as the call. */
struct vxc_config_viewer {
    void *data;
    /* Each option, in the order of the table. */
    void (*on_value)(void *data, const struct vxc_config_value *value);
    /* What is wrong, with its place. Not fatal: a node starts all the same, or it may be so on this
     * machine only. */
    void (*on_trouble)(void *data, bool is_fatal, const char *text);
};

/* Looks at the arguments of vxcd, --config among them, and at the environment. False: vxcd would
 * refuse them. The troubles come before the values. */
bool vxc_config_view(int argc, char **argv, const struct vxc_config_viewer *viewer);

/* One row of the table. */
struct vxc_config_description {
    const char *name;
    const char *value; /* what stands for the value: "MS", "HOST:PORT" */
    bool is_switch;    /* its flag takes no value */
    bool is_secret;    /* a bug report omits its value */
    const char *help;
    const char *section;
    char variable[64];
    char initial[64]; /* the default, in a form that the option takes; "" = none */
    char bounds[64];  /* "100ms to 1h"; "" = any text */
};

/* False: there are not so many. */
bool vxc_config_describe(size_t at, struct vxc_config_description *description);

/* Whether clients or vxc read this environment variable. */
bool vxc_config_is_client_variable(const char *variable);

#endif
