/* Options of a node by name: flag > environment > file > default, for every option alike.
 *
 * The options are defined in options.def. Only the highest-ranking value of an option is parsed. An
 * unknown flag or key, or a value out of range, is an error that names the source, the value and
 * the range.
 */
#ifndef VXC_NODE_CONFIG_CONFIG_H
#define VXC_NODE_CONFIG_CONFIG_H

#include "base/error.h"
#include "vxc/node.h"

#include <stdint.h>
#include <stdio.h>

/* longest string value, with its NUL; fits the member list of the largest cluster */
constexpr int VXC_CONFIG_TEXT_MAX = 8192;
/* rows of the option table: sizes the arrays that have one element per option */
constexpr int VXC_OPTIONS_MAX = 64;

/* The type of a field, by the kind of its option. */
typedef const char *vxc_option_TEXT, *vxc_option_ADDRESS, *vxc_option_CHOICE;
typedef uint64_t vxc_option_NUMBER, vxc_option_SIZE;
typedef bool vxc_option_SWITCH, vxc_option_APPLY;
typedef enum vxc_log_level vxc_option_LEVEL;

/* The complete configuration of a node, with one field for each row of options.def; opaque in the
 * public header. The node reads it from its own copy, node->options.
 *
 * Strings are never NULL, except that a NULL host means that the node does not listen; "" = not
 * given. They point into `texts` or at constants, so a copy by assignment only borrows them:
 * vxc_config_assign() makes an independent one.
 */
struct vxc_config {
#define X(section, field, name, value, KIND, ...) vxc_option_##KIND field;
#include "node/config/options.def"
#undef X

    /* The remaining fields are not user options. */
    char *texts;                       /* owned: one allocation with all string values */
    uint8_t given_by[VXC_OPTIONS_MAX]; /* enum vxc_option_source of each row of the table */
    /* Set by vxcd, which serves `admin`, handles --help and --version, owns the format of stderr
     * and never changes its working directory. */
    bool is_vxcd;
    const char *peers_refusal; /* why this node must be the only member; NULL = it need not be */
    bool help;
    bool version;
    void *data_of_log;
    void (*on_log)(void *data_of_log, enum vxc_log_level level, const char *line);
};

/* The defaults. They own no memory. */
struct vxc_config vxc_config_defaults(void);

/* Replaces *to with a copy of *from that owns its strings. The strings of *from may point into *to.
 * VXC_ENOMEM leaves *to unchanged. */
[[nodiscard]] int vxc_config_assign(struct vxc_config *to, const struct vxc_config *from,
                                    struct vxc_error *err);
/* Frees the strings. */
void vxc_config_release(struct vxc_config *config);

/* Initializes a logger for messages about this node that come from outside it. */
struct vxc_logger;
void vxc_config_init_logger(const struct vxc_config *config, enum vxc_log_level level,
                            struct vxc_logger *logger);

/* Makes one path option absolute, or all of them, so that the host program may change its working
 * directory. vxcd keeps its paths as they were given. VXC_ENOMEM. */
[[nodiscard]] int vxc_config_resolve_path(struct vxc_config *config, const char *name,
                                          struct vxc_error *err);
[[nodiscard]] int vxc_config_resolve_paths(struct vxc_config *config, struct vxc_error *err);

/* Replaces *config, which is zeroed or was loaded before, with the validated configuration of vxcd.
 * VXC_EINVAL names the bad value and its source. */
[[nodiscard]] int vxc_config_load(int argc, char **argv, struct vxc_config *config,
                                  struct vxc_error *err);

/* Validates the options against each other, and fills in *spec as
 * vxc_config_parse_cluster_members() does. VXC_EINVAL. */
struct vxc_cluster_address_list;
[[nodiscard]] int vxc_config_check(const struct vxc_config *config,
                                   struct vxc_cluster_address_list *spec, struct vxc_error *err);

/* VXC_EINVAL if `backup` exists and is not a directory, or is inside `data`. May block. */
[[nodiscard]] int vxc_config_check_backup_directory(const char *backup, const char *data,
                                                    struct vxc_error *err);

/* Prints the options with defaults and environment variables. */
void vxc_config_help(FILE *out);

/* ---- check.c: validation ---- */

/* Parses initial_cluster or join. With neither, count is 0: the node is alone or has stored its
 * members. VXC_EINVAL: malformed, both given, this node is not listed, or a network is exposed
 * without a secret. */
[[nodiscard]] int vxc_config_parse_cluster_members(const struct vxc_config *config,
                                                   struct vxc_cluster_address_list *spec,
                                                   struct vxc_error *err);

/* Parses the discover option; count 0 = not given. VXC_EINVAL. */
[[nodiscard]] int vxc_config_parse_discover_option(const struct vxc_config *config,
                                                   struct vxc_cluster_address_list *names,
                                                   struct vxc_error *err);

/* Checks that the node listens where initial_cluster expects it, unless it advertises another
 * address. VXC_EINVAL. */
[[nodiscard]] int vxc_config_check_own_address(const struct vxc_config *config,
                                               const struct vxc_cluster_address_list *spec,
                                               struct vxc_error *err);

/* Validates the HOST:PORT of --admin, which needs TLS except on loopback. VXC_EINVAL. */
[[nodiscard]] int vxc_config_check_admin(const char *address, bool has_tls, struct vxc_error *err);

/* Lowers the default heartbeat to fit a short election timeout. */
void vxc_config_lower_default_heartbeat(struct vxc_config *config);

/* Whether the node accepts plaintext on a non-loopback address. */
bool vxc_config_is_plaintext(const struct vxc_config *config);

#endif
