/* struct vxc_node_options and the setters that complement it, as adapters to struct vxc_config. */
#include "base/limits.h"
#include "fsm/tenants/user.h"
#include "node/config/internal.h"
#include "node/node_internal.h"

#include <inttypes.h>
#include <string.h>

/* The struct is returned by value, so it cannot grow. vxc_node_options_environment() sets this bit
 * of struct_size when the environment has an option that the struct lacks, and create then reads
 * those options. struct_size is the only field that programs copy but never assign. */
#define READS_ENVIRONMENT (~(SIZE_MAX >> 1))

#define MEMORY_MIB_MAX (UINT64_MAX >> 20)

#define FIELD(name)                                                                                \
    {offsetof(struct vxc_node_options, name), offsetof(struct vxc_config, name),                   \
     sizeof((struct vxc_config *)NULL)->name}

static const struct {
    size_t in_struct, in_config, size;
} fields[] = {
    FIELD(data),
    FIELD(host),
    FIELD(port),
    FIELD(node_id),
    FIELD(timeout_ms),
    FIELD(ping_interval_ms),
    FIELD(election_timeout_ms),
    FIELD(heartbeat_ms),
    FIELD(clean_cache_mib),
    FIELD(connections_max),
    FIELD(apply_each),
    FIELD(log_level),
    FIELD(accept_plaintext_on),
    FIELD(data_of_log),
    FIELD(on_log),
    FIELD(initial_cluster),
    FIELD(join),
    FIELD(secret_file),
};

enum { FIELD_COUNT = sizeof fields / sizeof fields[0] };

static bool is_in_node_options_struct(const struct vxc_option *o)
{
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        if (fields[i].in_config == o->offset) {
            return true;
        }
    }
    return false;
}

/* A program that was compiled with an earlier header has fewer fields. */
static bool caller_struct_has_field(const struct vxc_node_options *options, size_t i)
{
    return fields[i].in_struct + fields[i].size <= (options->struct_size & ~READS_ENVIRONMENT);
}

static void to_struct(const struct vxc_config *config, struct vxc_node_options *options)
{
    for (size_t i = 0; i < FIELD_COUNT && caller_struct_has_field(options, i); i++) {
        memcpy((char *)options + fields[i].in_struct, (const char *)config + fields[i].in_config,
               fields[i].size);
    }
}

/* Overwrites the fields of *config that the struct has. The strings are borrowed. */
[[nodiscard]] static int from_struct(const struct vxc_node_options *options,
                                     struct vxc_config *config, struct vxc_error *err)
{
    if (options == NULL || options->struct_size < sizeof options->struct_size) {
        (void)vxc_error_set(err, VXC_EINVAL,
                            "the options are not initialized: call vxc_node_options() first");
        return VXC_EINVAL;
    }
    for (size_t i = 0; i < FIELD_COUNT && caller_struct_has_field(options, i); i++) {
        memcpy((char *)config + fields[i].in_config, (const char *)options + fields[i].in_struct,
               fields[i].size);
    }
    return 0;
}

struct vxc_node_options vxc_node_options(void)
{
    const struct vxc_config defaults = vxc_config_defaults();
    struct vxc_node_options options = {.struct_size = sizeof options};

    to_struct(&defaults, &options);
    return options;
}

int vxc_node_options_environment(struct vxc_node_options *options, struct vxc_error *err)
{
    struct vxc_config config = vxc_config_defaults();
    struct vxc_raw_options given = {0};
    size_t mark = 0;
    int rv = from_struct(options, &config, err);

    rv = rv != 0 ? rv : vxc_config_check_variables(NULL, err);
    vxc_raw_options_record_environment(&given, true);
    for (size_t i = 0; rv == 0 && i < vxc_option_count; i++) {
        rv = vxc_raw_options_apply(&given, &vxc_option_table[i], &config, err);
        if (given.options[i].rank != NOT_GIVEN &&
            !is_in_node_options_struct(&vxc_option_table[i])) {
            mark = READS_ENVIRONMENT;
        }
    }
    rv = rv != 0 ? rv : vxc_config_check_supported(&config, err);
    if (rv == 0) {
        to_struct(&config, options);
        options->struct_size |= mark;
    }
    return rv;
}

/* Validates a value that the program assigned, by parsing it like any other. */
[[nodiscard]] static int check_field(struct vxc_config *config, const struct vxc_option *o,
                                     struct vxc_error *err)
{
    const void *field = vxc_option_field(config, o);
    const char *value = NULL;
    char number[32];
    char where[80];

    (void)snprintf(where, sizeof where, "option %s", o->name);
    if (vxc_option_is_text(o)) {
        value = *(const char *const *)field;
        value = value == NULL && o->kind != KIND_ADDRESS ? "" : value;
    } else if (o->kind == KIND_NUMBER) {
        (void)snprintf(number, sizeof number, "%" PRIu64, *(const uint64_t *)field);
        value = number;
    } else if (o->kind == KIND_LEVEL && (unsigned)config->log_level > VXC_LOG_DEBUG) {
        return vxc_error_set(err, VXC_EINVAL, "%s: %d is not a valid log level", where,
                             (int)config->log_level);
    }
    return value == NULL ? 0 : vxc_option_set(config, o, where, value, err);
}

int vxc_node_create_tls(const struct vxc_node_options *options, const char *tls,
                        struct vxc_node **node, struct vxc_error *err)
{
    struct vxc_config config = vxc_config_defaults();
    struct vxc_raw_options given = {0};
    int rv = from_struct(options, &config, err);

    if (rv != 0) {
        return rv;
    }
    if (config.data == NULL || config.data[0] == '\0') {
        return vxc_error_set(err, VXC_EINVAL, "option data: a data directory is required");
    }
    if ((options->struct_size & READS_ENVIRONMENT) != 0) {
        vxc_raw_options_record_environment(&given, true);
    }
    if (tls != NULL && tls[0] != '\0') {
        vxc_raw_options_record(&given, vxc_option_find("tls", sizeof "tls" - 1), BY_PROGRAM, tls);
    }
    if (config.heartbeat_ms == VXC_HEARTBEAT_MS_DEFAULT) {
        vxc_config_lower_default_heartbeat(&config);
    }
    for (size_t i = 0; rv == 0 && i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];

        rv = is_in_node_options_struct(o) ? check_field(&config, o, err)
                                          : vxc_raw_options_apply(&given, o, &config, err);
    }
    return rv != 0 ? rv : vxc_node_create_from_config(&config, node, err);
}

int vxc_node_create(const struct vxc_node_options *options, struct vxc_node **node,
                    struct vxc_error *err)
{
    return vxc_node_create_tls(options, NULL, node, err);
}

/* ---- setters, between create and start ---- */

int vxc_node_name_admin(struct vxc_node *n, const char *name, struct vxc_error *err)
{
    struct vxc_config next = n->options;

    if (n->state != VXC_STATE_CREATED) {
        return vxc_error_set(err, VXC_EINVAL,
                             "cannot set the administrator's name: the node is already started");
    }
    next.admin_name = name == NULL ? "" : name;
    if (!vxc_user_name_is_valid(vxc_slice_of_string(next.admin_name))) {
        return vxc_error_set(err, VXC_EINVAL,
                             "\"%.100s\" is not a valid certificate name for the administrator: "
                             "expected 1 to 253 letters, digits and -_.@:/",
                             next.admin_name);
    }
    return vxc_config_assign(&n->options, &next, err);
}

int vxc_node_advertise(struct vxc_node *n, const char *address, struct vxc_error *err)
{
    struct vxc_config next = n->options;
    char host[VXC_ADDRESS_TEXT_MAX];
    uint16_t port;
    int rv = 0;

    if (n->state != VXC_STATE_CREATED) {
        return vxc_error_set(err, VXC_EEXISTS,
                             "cannot set the advertised address: the node is already started");
    }
    next.advertise = address == NULL ? "" : address;
    if (next.advertise[0] != '\0') {
        rv = vxc_cluster_parse_advertised(address, host, &port, err);
    }
    return rv != 0 ? rv : vxc_config_assign(&n->options, &next, err);
}

int vxc_node_limit_memory(struct vxc_node *n, uint64_t mib, struct vxc_error *err)
{
    if (n->state != VXC_STATE_CREATED) {
        return vxc_error_set(err, VXC_EEXISTS,
                             "cannot set the memory limit: the node is already started");
    }
    if (mib > MEMORY_MIB_MAX) {
        return vxc_error_set(err, VXC_EINVAL, "the memory limit of %" PRIu64 " MiB is too large",
                             mib);
    }
    n->options.memory_mib = mib;
    return 0;
}
