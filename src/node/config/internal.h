/* What the files config*.c share; nobody else includes this. */
#ifndef VXC_NODE_CONFIG_INTERNAL_H
#define VXC_NODE_CONFIG_INTERNAL_H

#include "node/config/config.h"

#include <stddef.h>

/* ---- config.c: each option once ---- */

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
    /* It exposes the node to a network, and containers and shells pass variables on to programs
     * for which they were not intended. */
    NO_VARIABLE = 1 << 4,
};

struct vxc_option {
    const char *name;  /* --name; key in the file; VERTX_CLUSTER_NAME */
    const char *value; /* what stands for the value in the help */
    enum vxc_option_kind kind;
    unsigned traits;    /* enum vxc_option_trait */
    size_t offset;      /* in struct vxc_config */
    uint64_t low, high; /* of numbers */
    const char *initial;
    const char *help;
    const char *section; /* for the reader's eyes */
};

extern const struct vxc_option vxc_option_table[];
extern const size_t vxc_option_count;

/* The option that is called by the first `size` bytes of `name`; NULL = none is. */
const struct vxc_option *vxc_option_find(const char *name, size_t size);
/* The same for a name as it stands in a file: like a flag's or a variable's, node-id or
 * VERTX_CLUSTER_NODE_ID. */
const struct vxc_option *vxc_option_find_written(const char *name);
/* VXC_EINVAL: there is no option of this name, but perhaps one like it. */
int vxc_option_unknown(const char *where, const char *name, struct vxc_error *err);
/* Its variable of the environment. */
void vxc_option_variable(const struct vxc_option *o, char name[64]);
/* The field that holds its value. */
const void *vxc_option_field(const struct vxc_config *config, const struct vxc_option *o);
/* Is its value a text, of any kind? */
bool vxc_option_is_text(const struct vxc_option *o);
/* Sets one option from a text, which is borrowed for as long as the options are. VXC_EINVAL names
 * `where`, the value and its range. */
int vxc_option_set(struct vxc_config *config, const struct vxc_option *o, const char *where,
                   const char *value, struct vxc_error *err);
/* Whether its value equals the default, even if it was given. */
bool vxc_option_has_default(const struct vxc_config *config, const struct vxc_option *o);
/* VXC_EINVAL if an option is set that only vxcd implements, and this is not vxcd. */
int vxc_config_check_supported(const struct vxc_config *config, struct vxc_error *err);
/* Its value in a form that the option accepts; `buffer` is used unless the value is a text. */
const char *vxc_option_text(const struct vxc_config *config, const struct vxc_option *o,
                            char buffer[64]);

/* ---- check.c: validation ---- */

/* vxcd stops at the first error. `vxc config check` runs the same code with a collector, which
 * receives every error and lets the code continue. */
struct vxc_config_collector {
    void *data;
    /* `options`: the possible causes, ending with NULL. NULL if the text names its source. */
    void (*on_error)(void *data, const char *const *options, const char *text);
};

/* Returns rv; or, if there is a collector, passes the error to it and returns 0. */
int vxc_config_collect(const struct vxc_config_collector *collector, const char *const *options,
                       int rv, const struct vxc_error *err);

/* All that vxcd validates before it creates a node. The collector may be NULL. VXC_EINVAL. */
int vxc_config_check_all(const struct vxc_config *config,
                         const struct vxc_config_collector *collector, struct vxc_error *err);

/* ---- paths.c ---- */

/* Whether `path` is `directory` or below it, by their spelling alone. */
bool vxc_config_path_is_within(const char *path, const char *directory);

/* ---- sources.c: what is given, and by whom ---- */

enum vxc_given_rank { NOWHERE, BY_SERVICE_LINK, BY_FILE, BY_ENVIRONMENT, BY_FLAG, BY_PROGRAM };

/* Of each option the value of the highest rank; of several of one rank the last. */
struct vxc_given {
    struct {
        enum vxc_given_rank rank;
        const char *value;    /* borrowed */
        const char *variable; /* of the environment; NULL = the option's usual one */
        unsigned line;        /* of the file */
        char *copy;           /* the value, when the environment has it in another form; owned */
    } of[VXC_OPTIONS_MAX];
    const char *path;                             /* of the file */
    const struct vxc_config_collector *collector; /* may be NULL */
};

void vxc_given_note(struct vxc_given *given, const struct vxc_option *o, enum vxc_given_rank rank,
                    const char *value);
void vxc_given_note_line(struct vxc_given *given, const struct vxc_option *o, unsigned line,
                         const char *value);
/* embedded: for a program that embeds a node. Its texts point into the environment and stay as they
 * are, and it may use short names. */
void vxc_given_note_environment(struct vxc_given *given, bool embedded);
/* Walks the arguments of vxcd; sets help and version of *config. VXC_EINVAL. */
int vxc_given_note_flags(struct vxc_given *given, int argc, char **argv, struct vxc_config *config,
                         struct vxc_error *err);
/* "default", "--port", "VERTX_CLUSTER_PORT", "vxcd.conf:3". */
void vxc_given_origin(const struct vxc_given *given, const struct vxc_option *o,
                      char text[VXC_ERROR_TEXT_MAX]);
/* Sets one option to what was given for it. */
int vxc_given_apply(const struct vxc_given *given, const struct vxc_option *o,
                    struct vxc_config *config, struct vxc_error *err);
/* Sets all options that were given, over the values that *config has. It borrows the texts. */
int vxc_given_apply_all(struct vxc_given *given, struct vxc_config *config, struct vxc_error *err);
void vxc_given_free(struct vxc_given *given);

enum vxc_given_rank vxc_given_rank_of(const struct vxc_given *given, const char *name);
/* The same once the value is applied. */
enum vxc_given_rank vxc_config_source(const struct vxc_config *config, const char *name);

#endif
