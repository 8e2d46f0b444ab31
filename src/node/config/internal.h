/* Declarations private to the configuration code. */
#ifndef VXC_NODE_CONFIG_INTERNAL_H
#define VXC_NODE_CONFIG_INTERNAL_H

#include "base/bytes.h"
#include "node/config/config.h"

#include <stddef.h>

/* ---- config.c: the option table ---- */

enum vxc_option_kind {
    KIND_TEXT,
    KIND_ADDRESS,
    KIND_NUMBER,
    KIND_SIZE, /* a number of MiB, with or without a unit */
    KIND_APPLY,
    KIND_LEVEL,
    KIND_CHOICE, /* one of the words in `value` */
    KIND_SWITCH, /* true or false; its flag needs no value */
};

enum vxc_option_trait {
    PLAIN = 0,
    PATH = 1 << 0,      /* names a file or directory */
    SECRET = 1 << 1,    /* vxc debug omits the value */
    RELOADED = 1 << 2,  /* SIGHUP applies it (tools/vxcd/reload.c); others need a restart */
    VXCD_ONLY = 1 << 3, /* an embedded node rejects it */
    /* Cannot be set in the environment: the option exposes the node to a network, and containers
     * and shells leak variables to unrelated programs. */
    NO_VARIABLE = 1 << 4,
};

struct vxc_option {
    const char *name;  /* --name; key in the file; VERTX_CLUSTER_NAME */
    const char *value; /* placeholder for the value in the help */
    enum vxc_option_kind kind;
    unsigned traits;    /* enum vxc_option_trait */
    size_t offset;      /* in struct vxc_config */
    uint64_t low, high; /* range of a number or size */
    const char *default_value;
    const char *help;
    const char *section; /* only groups options for display */
};

extern const struct vxc_option vxc_option_table[];
extern const size_t vxc_option_count;

/* Finds the option named by the first `size` bytes of `name`; NULL if there is none. */
const struct vxc_option *vxc_option_find(const char *name, size_t size);
/* Finds an option by either spelling that a file allows: node-id or VERTX_CLUSTER_NODE_ID. */
const struct vxc_option *vxc_option_find_any_spelling(const char *name);
/* Reports an unknown option and suggests a similar name. Returns VXC_EINVAL. */
[[nodiscard]] int vxc_option_report_unknown(const char *where, const char *name,
                                            struct vxc_error *err);
/* Writes the name of the option's environment variable. */
void vxc_option_env_variable_name(const struct vxc_option *o, char name[64]);
/* The field that holds the option's value. */
const void *vxc_option_field(const struct vxc_config *config, const struct vxc_option *o);
/* Whether the option's value is a string. */
bool vxc_option_is_text(const struct vxc_option *o);
/* Parses and sets one option; *config borrows `value`. VXC_EINVAL names `where`, the value and its
 * range. */
[[nodiscard]] int vxc_option_set(struct vxc_config *config, const struct vxc_option *o,
                                 const char *where, const char *value, struct vxc_error *err);
/* Whether the option's value equals the default, even if it was given. */
bool vxc_option_has_default(const struct vxc_config *config, const struct vxc_option *o);
/* VXC_EINVAL if an option is set that only vxcd implements, and this is not vxcd. */
[[nodiscard]] int vxc_config_check_supported(const struct vxc_config *config,
                                             struct vxc_error *err);
/* Formats the option's value in a form that it accepts. `buffer` is used unless the value is a
 * string. */
const char *vxc_option_text(const struct vxc_config *config, const struct vxc_option *o,
                            char buffer[64]);

/* ---- check.c: validation ---- */

/* vxcd stops at the first error. `vxc config check` runs the same code with a collector, which
 * receives every error and lets the code continue. */
struct vxc_config_error_collector {
    void *data;
    /* `options`: the possible causes, ending with NULL. NULL if the text names its source. */
    void (*on_error)(void *data, const char *const *options, const char *text);
};

/* Returns rv; or, if there is a collector, passes the error to it and returns 0. */
[[nodiscard]] int vxc_config_collect_error(const struct vxc_config_error_collector *collector,
                                           const char *const *options, int rv,
                                           const struct vxc_error *err);

/* Runs every check that vxcd makes before creating a node. The collector may be NULL.
 * VXC_EINVAL. */
[[nodiscard]] int vxc_config_check_all(const struct vxc_config *config,
                                       const struct vxc_config_error_collector *collector,
                                       struct vxc_error *err);

/* ---- mistakes.c: these return 0, or VXC_EINVAL with the remedy ---- */

/* Rejects a URL, and a path that only a shell would expand. */
[[nodiscard]] int vxc_option_check_path(const char *where, const char *path, struct vxc_error *err);
/* Rejects a duration without a unit that was probably meant as seconds. */
[[nodiscard]] int vxc_option_check_unit(const struct vxc_option *o, const char *where,
                                        const char *value, struct vxc_error *err);
/* Rejects an option that was given without the one it depends on. An empty value of that one turns
 * both off deliberately. */
[[nodiscard]] int vxc_option_check_effect(const struct vxc_option *o,
                                          const struct vxc_config *config, struct vxc_error *err);

/* ---- names.c ---- */

/* Rejects the misspelled variables of a node. The collector may be NULL. VXC_EINVAL. */
[[nodiscard]] int vxc_config_check_variables(const struct vxc_config_error_collector *collector,
                                             struct vxc_error *err);

/* ---- paths.c ---- */

/* VXC_EINVAL if the backup directory is the data directory or below it, compared as strings. */
[[nodiscard]] int vxc_config_check_backup_path(const char *backup, const char *data,
                                               struct vxc_error *err);

/* ---- sources.c: option values and their sources ---- */

enum vxc_option_source { NOT_GIVEN, BY_SERVICE_LINK, BY_FILE, BY_ENVIRONMENT, BY_FLAG, BY_PROGRAM };

/* For each option, the unparsed value from the source with the highest precedence. Of a
 * repeated flag, the last value wins. */
struct vxc_raw_options {
    struct {
        enum vxc_option_source rank;
        const char *value;    /* borrowed */
        const char *variable; /* environment variable; NULL = the option's usual one */
        unsigned line;        /* in the configuration file; 0 = not in it */
        const char *in_file;  /* borrowed: the value on that line, which may be overridden */
        char *copy;           /* owned: the value, if converted from its form in the environment */
    } options[VXC_OPTIONS_MAX];
    const char *path;                                   /* the configuration file */
    const struct vxc_config_error_collector *collector; /* may be NULL */
};

void vxc_raw_options_record(struct vxc_raw_options *given, const struct vxc_option *o,
                            enum vxc_option_source rank, const char *value);
/* VXC_EINVAL if an earlier line has another value. */
[[nodiscard]] int vxc_raw_options_record_file_line(struct vxc_raw_options *given,
                                                   const struct vxc_option *o, unsigned line,
                                                   const char *value, struct vxc_error *err);
/* VXC_EINVAL if the file is empty. `text` is its contents, with a NUL. */
[[nodiscard]] int vxc_raw_options_check_file(const struct vxc_raw_options *given,
                                             const struct vxc_buffer *text, struct vxc_error *err);
/* Records the options in the environment. With `embedded`, short variable names also count, and
 * values point into the environment unconverted. */
void vxc_raw_options_record_environment(struct vxc_raw_options *given, bool embedded);
/* Records the options in argv, and sets config->help and config->version. VXC_EINVAL. */
[[nodiscard]] int vxc_raw_options_record_flags(struct vxc_raw_options *given, int argc, char **argv,
                                               struct vxc_config *config, struct vxc_error *err);
/* Describes a value's source: "default", "--port", "VERTX_CLUSTER_PORT", "vxcd.conf:3". */
void vxc_raw_options_describe_source(const struct vxc_raw_options *given,
                                     const struct vxc_option *o, char text[VXC_ERROR_TEXT_MAX]);
/* Sets one option to its given value. */
[[nodiscard]] int vxc_raw_options_apply(const struct vxc_raw_options *given,
                                        const struct vxc_option *o, struct vxc_config *config,
                                        struct vxc_error *err);
/* Overwrites all given options in *config, which borrows the strings. */
[[nodiscard]] int vxc_raw_options_apply_all(struct vxc_raw_options *given,
                                            struct vxc_config *config, struct vxc_error *err);
void vxc_raw_options_free(struct vxc_raw_options *given);

enum vxc_option_source vxc_raw_options_source_of(const struct vxc_raw_options *given,
                                                 const char *name);
/* The source of an option's applied value. */
enum vxc_option_source vxc_config_source(const struct vxc_config *config, const char *name);

#endif
