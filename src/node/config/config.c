/* The table of all options: names, bounds, defaults and help, each once. */
#include "base/duration.h"
#include "base/endpoint.h"
#include "base/limits.h"
#include "base/logger.h"
#include "base/memory.h"
#include "base/path.h"
#include "base/size.h"
#include "consensus/configuration.h"
#include "fsm/command.h"
#include "node/config/internal.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define AT(field) offsetof(struct vxc_config, field)
#define IN(name)  .section = #name

/* In the order in which help, the file of `vxc config default` and docs/configuration.md have
 * them. */
const struct vxc_option vxc_option_table[] = {
    {"data", "DIR", KIND_TEXT, ANYWHERE, AT(data), 0, 0, "./vxc-data",
     "data directory of this node", IN(node)},
    {"node-id", "ID", KIND_NUMBER, ANYWHERE, AT(node_id), 1, UINT32_MAX, "1",
     "id of this node; it cannot be changed once the data directory exists", IN(node)},
    {"memory", "SIZE", KIND_SIZE, ANYWHERE, AT(memory_mib), 0, 16777216, "0",
     "memory limit of the node, such as 512M or 4G; 0 = half of the machine's or container's "
     "memory",
     IN(node)},
    {"clean-cache-mib", "MIB", KIND_NUMBER, ANYWHERE, AT(clean_cache_mib), 0, 1048576, "0",
     "size of the cache of unmodified rows; 0 = half of --memory", IN(node)},
    {"state-quota", "SIZE", KIND_SIZE, ANYWHERE, AT(state_quota_mib), 1,
     VXC_QUOTA_BYTES_MAX / VXC_MIB, "64G",
     "limit on the total size of keys, values and names; above it, the primary rejects writes that "
     "add data",
     IN(node)},
    {"state-format", "N", KIND_NUMBER, ANYWHERE, AT(state_format), 0, VXC_FORMAT_LATEST, "0",
     "highest state format that the cluster may migrate to, so that an upgrade can be rolled back; "
     "0 = the latest",
     IN(node)},
    {"apply", "each|fast", KIND_APPLY, ANYWHERE, AT(apply_each), 0, 0, "fast",
     "how writes are applied to LMDB; each = one commit per message, a slow reference mode",
     IN(node)},
    {"owner-lock", "FILE", KIND_TEXT, ANYWHERE, AT(owner_lock), 0, 0, "",
     "stop when no other process holds a POSIX lock on this file; for programs that start vxcd",
     IN(node)},
    {"trust-wall-clock", "true|false", KIND_SWITCH, ANYWHERE, AT(trust_wall_clock), 0, 0, "false",
     "count downtime across a reboot toward TTLs, by the wall clock; if that is ahead, entries "
     "expire early",
     IN(node)},

    {"host", "ADDRESS", KIND_ADDRESS, ANYWHERE, AT(host), 0, 0, "127.0.0.1",
     "numeric address to listen on, or localhost", IN(listen)},
    {"port", "PORT", KIND_NUMBER, ANYWHERE, AT(port), 0, 65535, "0",
     "port for clients and peers; 0 = this member's recorded port, or else any free port, which is "
     "printed and written to DIR/endpoint",
     IN(listen)},
    {"address-wait", "MS", KIND_NUMBER, ANYWHERE, AT(address_wait_ms), 0, 86400000, "0",
     "how long startup waits for the addresses of host and admin to be assigned; 0 = fail "
     "immediately",
     IN(listen)},
    {"advertise", "HOST[:PORT]", KIND_TEXT, ANYWHERE, AT(advertise), 0, 0, "",
     "address that other members and clients use to reach this node, if it listens on all "
     "interfaces or is behind NAT",
     IN(listen)},
    {"i-accept-plaintext-on", "ADDRESS", KIND_TEXT, NO_VARIABLE, AT(accept_plaintext_on), 0, 0, "",
     "allow plaintext connections on exactly this address, if it is not loopback or if TLS is also "
     "enabled",
     IN(listen)},
    {"admin", "HOST:PORT", KIND_TEXT, ANYWHERE, AT(admin), 0, 0, "",
     "serve health checks, metrics, status and the web UI over HTTP on this address; a "
     "non-loopback address requires TLS",
     IN(listen)},

    {"tls", "DIR", KIND_TEXT, ANYWHERE, AT(tls), 0, 0, "",
     "enable TLS with ca.crt, tls.crt and tls.key from this directory (see vxc cert)", IN(tls)},
    {"admin-name", "NAME", KIND_TEXT, ANYWHERE, AT(admin_name), 0, 0, "admin.vxc.internal",
     "name in the administrator's certificate, which has all permissions", IN(tls)},
    {"require-auth", "true|false", KIND_SWITCH, ANYWHERE, AT(require_auth), 0, 0, "false",
     "require a token or certificate on loopback too, and give client.vxc.internal no implicit "
     "permissions",
     IN(tls)},

    {"discover", "HOST[:PORT],...", KIND_TEXT, ANYWHERE, AT(discover), 0, 0, "",
     "DNS name or list of the nodes, the same on every machine; an empty node creates a cluster "
     "with "
     "them or joins theirs",
     IN(cluster)},
    {"expect", "N", KIND_NUMBER, ANYWHERE, AT(expect), 0, VXC_CONFIGURATION_MEMBERS_MAX, "0",
     "number of voters of a cluster that is formed with --discover, usually 3 or 5", IN(cluster)},
    {"initial-cluster", "ID=ADDRESS,...", KIND_TEXT, ANYWHERE, AT(initial_cluster), 0, 0, "",
     "all members of a new cluster, including this node, as 1=host:port,2=host:port,3=host:port",
     IN(cluster)},
    {"join", "ADDRESS,...", KIND_TEXT, ANYWHERE, AT(join), 0, 0, "",
     "addresses of members of an existing cluster to join (see vxc member add)", IN(cluster)},
    {"cluster-id", "ID", KIND_TEXT, ANYWHERE, AT(cluster_id), 0, 0, "",
     "expected cluster_id, as shown by vxc status; the node never creates a new cluster, and "
     "rejects the data and nodes of other clusters",
     IN(cluster)},
    {"site", "NAME", KIND_TEXT, ANYWHERE, AT(site), 0, 0, "",
     "datacenter of this node; if not set, the site that the cluster has recorded for it, or "
     "\"default\"",
     IN(cluster)},
    {"log-retention", "SIZE", KIND_SIZE, ANYWHERE, AT(log_retention_mib), 0,
     VXC_LOG_RETENTION_MAX / VXC_MIB, "4G",
     "Raft log to keep for a standby in another site that is behind or unreachable, so that it "
     "needs no snapshot; 0 = none",
     IN(cluster)},
    {"secret-file", "FILE", KIND_TEXT, ANYWHERE, AT(secret_file), 0, 0, "",
     "file with the cluster secret, which all members share; 16 to 4096 bytes, mode 0600",
     IN(cluster)},
    {"election-timeout", "MS", KIND_NUMBER, ANYWHERE, AT(election_timeout_ms), 50, 60000, "500",
     "time without contact from the primary after which followers start a leader election",
     IN(cluster)},
    {"heartbeat", "MS", KIND_NUMBER, ANYWHERE, AT(heartbeat_ms), 10, 10000, "100",
     "interval between the primary's heartbeats; at most half of the election timeout, and lowered "
     "to fit it unless set",
     IN(cluster)},

    {"timeout", "MS", KIND_NUMBER, ANYWHERE, AT(timeout_ms), VXC_SESSION_TIMEOUT_MS_MIN,
     VXC_SESSION_TIMEOUT_MS_MAX, "20000", "default session timeout; clients can override it",
     IN(clients)},
    {"ping-interval", "MS", KIND_NUMBER, ANYWHERE, AT(ping_interval_ms), 10, 3600000, "20000",
     "ping interval of legacy protocol clients; added to their session timeout", IN(clients)},
    {"connections-max", "N", KIND_NUMBER, ANYWHERE, AT(connections_max), 1, VXC_CONNECTIONS_MAX,
     "16384", "maximum number of client connections; a few more are reserved for members and vxc",
     IN(clients)},

    {"log-level", "LEVEL", KIND_LEVEL, ANYWHERE, AT(log_level), 0, 0, "info",
     "minimum severity to log: error, warn, info or debug", IN(log)},
    {"log-format", "text|json", KIND_CHOICE, ANYWHERE, AT(log_format), 0, 0, "text",
     "format of the server log on stderr", IN(log)},
    {"slow-request", "MS", KIND_NUMBER, ANYWHERE, AT(slow_request_ms), 0, 3600000, "1000",
     "log requests that take longer than this; 0 = disabled", IN(log)},

    {"backup", "DIR", KIND_TEXT, ANYWHERE, AT(backup), 0, 0, "",
     "write scheduled backups to this directory", IN(backup)},
    {"backup-every", "MS", KIND_NUMBER, ANYWHERE, AT(backup_every_ms), 1000,
     31ull * 24 * 3600 * 1000, "3600000", "interval between backups, such as 1h", IN(backup)},
    {"backup-keep", "N", KIND_NUMBER, ANYWHERE, AT(backup_keep), 1, 100000, "24",
     "number of recent backups to keep; older ones are deleted", IN(backup)},
    {"backup-keep-daily", "N", KIND_NUMBER, ANYWHERE, AT(backup_keep_daily), 0, 3660, "0",
     "also keep the last backup of each of N days", IN(backup)},
    {"backup-keep-weekly", "N", KIND_NUMBER, ANYWHERE, AT(backup_keep_weekly), 0, 530, "0",
     "also keep the last backup of each of N weeks", IN(backup)},
};

const size_t vxc_option_count = sizeof vxc_option_table / sizeof vxc_option_table[0];
static_assert(sizeof vxc_option_table / sizeof vxc_option_table[0] <= VXC_OPTIONS_MAX,
              "raise VXC_OPTIONS_MAX");

void vxc_config_logger(const struct vxc_config *config, enum vxc_log_level level,
                       struct vxc_logger *logger)
{
    vxc_logger_init(logger, level);
    logger->node_id = config->discover[0] != '\0' ? 0 : config->node_id; /* 0 = not known yet */
}

const struct vxc_option *vxc_option_find(const char *name, size_t size)
{
    for (size_t i = 0; i < vxc_option_count; i++) {
        if (strlen(vxc_option_table[i].name) == size &&
            memcmp(vxc_option_table[i].name, name, size) == 0) {
            return &vxc_option_table[i];
        }
    }
    return NULL;
}

/* Rounds down to MiB, but not to 0, which selects a default. */
static bool read_mib(const struct vxc_option *o, const char *value, uint64_t *out)
{
    uint64_t bytes;

    if (vxc_size_read(value, VXC_MIB, &bytes) != 0 || (bytes > 0 && bytes < VXC_MIB) ||
        bytes / VXC_MIB < o->low || bytes / VXC_MIB > o->high) {
        return false;
    }
    *out = bytes / VXC_MIB;
    return true;
}

static int set_number(uint64_t *out, const struct vxc_option *o, const char *where,
                      const char *value, struct vxc_error *err)
{
    char *end;
    unsigned long long number;
    uint64_t ms;

    if (strcmp(o->value, "MS") == 0 && vxc_duration_read(value, &ms) == 0 && ms >= o->low &&
        ms <= o->high) {
        *out = ms; /* with its unit, such as 20s */
        return 0;
    }
    if (strcmp(o->value, "MIB") == 0 && read_mib(o, value, out)) {
        return 0;
    }
    errno = 0;
    number = strtoull(value, &end, 10);
    if (value[0] < '0' || value[0] > '9' || *end != '\0' || errno != 0 || number < o->low ||
        number > o->high) {
        return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is not a number from %llu to %llu; %s",
                             where, value, (unsigned long long)o->low, (unsigned long long)o->high,
                             o->help);
    }
    *out = number;
    return 0;
}

static int set_size(uint64_t *out, const struct vxc_option *o, const char *where, const char *value,
                    struct vxc_error *err)
{
    if (read_mib(o, value, out)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is not a size from %llu to %llu MiB; %s",
                         where, value, (unsigned long long)o->low, (unsigned long long)o->high,
                         o->help);
}

const void *vxc_option_field(const struct vxc_config *config, const struct vxc_option *o)
{
    return (const char *)config + o->offset;
}

/* What people call the loopback address; it needs no look-up. */
static const char *numeric(const char *host)
{
    return strcmp(host, "localhost") == 0 ? "127.0.0.1" : host;
}

bool vxc_option_is_text(const struct vxc_option *o)
{
    return o->kind == KIND_TEXT || o->kind == KIND_ADDRESS || o->kind == KIND_CHOICE;
}

/* Is the word one of "this|that"? */
static bool is_choice(const char *words, const char *word,
                      int (*compare)(const char *, const char *, size_t))
{
    const size_t size = strlen(word);

    for (const char *at = words;; at++) {
        const size_t next = strcspn(at, "|");

        if (next == size && compare(at, word, size) == 0) {
            return true;
        }
        at += next;
        if (*at == '\0') {
            return false;
        }
    }
}

int vxc_option_set(struct vxc_config *config, const struct vxc_option *o, const char *where,
                   const char *value, struct vxc_error *err)
{
    void *at = (char *)config + o->offset;

    switch (o->kind) {
    case KIND_ADDRESS:
        value = numeric(value);
        if (!vxc_host_is_numeric(value)) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: \"%s\" is not a numeric IPv4 or IPv6 address, such as "
                                 "127.0.0.1",
                                 where, value);
        }
        /* fall through */
    case KIND_TEXT:
        if (value[0] == '\0' && o->initial[0] != '\0') {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: the value is empty; specify a value or omit the option",
                                 where);
        }
        if (strlen(value) >= VXC_CONFIG_TEXT_MAX) {
            return vxc_error_set(err, VXC_EINVAL, "%s: the value is longer than %d bytes", where,
                                 VXC_CONFIG_TEXT_MAX - 1);
        }
        *(const char **)at = value;
        return 0;
    case KIND_CHOICE:
        if (!is_choice(o->value, value, strncmp)) {
            return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is not one of %s", where, value,
                                 o->value);
        }
        *(const char **)at = value;
        return 0;
    case KIND_NUMBER:
        return set_number(at, o, where, value, err);
    case KIND_SIZE:
        return set_size(at, o, where, value, err);
    case KIND_APPLY:
        if (strcmp(value, "each") != 0 && strcmp(value, "fast") != 0) {
            return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is neither \"each\" nor \"fast\"",
                                 where, value);
        }
        *(bool *)at = strcmp(value, "each") == 0;
        return 0;
    case KIND_SWITCH:
        if (!is_choice("true|yes|on|1|false|no|off|0", value, strncasecmp)) {
            return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is neither \"true\" nor \"false\"",
                                 where, value);
        }
        *(bool *)at = is_choice("true|yes|on|1", value, strncasecmp);
        return 0;
    case KIND_LEVEL:
        if (vxc_logger_level_parse(value, at) != 0) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: \"%s\" is not one of error, warn, info, debug", where, value);
        }
        return 0;
    }
    return VXC_EINVAL;
}

void vxc_option_variable(const struct vxc_option *o, char name[64])
{
    size_t i = sizeof "VERTX_CLUSTER_" - 1;

    memcpy(name, "VERTX_CLUSTER_", i);
    for (const char *c = o->name; *c != '\0'; c++) {
        name[i++] = *c == '-' ? '_' : (char)(*c >= 'a' && *c <= 'z' ? *c - 'a' + 'A' : *c);
    }
    name[i] = '\0';
}

struct vxc_config vxc_config_defaults(void)
{
    struct vxc_config config = {0};

    for (size_t i = 0; i < vxc_option_count; i++) {
        (void)vxc_option_set(&config, &vxc_option_table[i], "default", vxc_option_table[i].initial,
                             NULL); /* all are good */
    }
    return config;
}

/* NULL if the option is not a text or has no value. */
static const char **text_field(struct vxc_config *config, const struct vxc_option *o)
{
    const char **text = (void *)((char *)config + o->offset);

    return vxc_option_is_text(o) && *text != NULL ? text : NULL;
}

int vxc_config_assign(struct vxc_config *to, const struct vxc_config *from, struct vxc_error *err)
{
    struct vxc_config copy = *from;
    size_t size = 1;
    char *next;

    for (size_t i = 0; i < vxc_option_count; i++) {
        const char **text = text_field(&copy, &vxc_option_table[i]);

        size += text == NULL ? 0 : strlen(*text) + 1;
    }
    next = copy.texts = vxc_malloc(size);
    if (next == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    for (size_t i = 0; i < vxc_option_count; i++) {
        const char **text = text_field(&copy, &vxc_option_table[i]);

        if (text != NULL) {
            size = strlen(*text) + 1;
            *text = memcpy(next, *text, size);
            next += size;
        }
    }
    vxc_config_release(to);
    *to = copy;
    return 0;
}

void vxc_config_release(struct vxc_config *config)
{
    vxc_free(config->texts);
    config->texts = NULL;
}

int vxc_config_resolve_path(struct vxc_config *config, const char *name, struct vxc_error *err)
{
    struct vxc_config next = *config;
    const char **text = text_field(&next, vxc_option_find(name, strlen(name)));
    char *absolute;
    int rv;

    if (config->is_vxcd || text == NULL || (*text)[0] == '\0' || (*text)[0] == '/') {
        return 0;
    }
    *text = absolute = vxc_path_absolute(*text);
    rv = absolute == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                          : vxc_config_assign(config, &next, err);
    vxc_free(absolute);
    return rv;
}

int vxc_config_resolve_paths(struct vxc_config *config, struct vxc_error *err)
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];

        if (strcmp(o->value, "DIR") == 0 || strcmp(o->value, "FILE") == 0) {
            rv = vxc_config_resolve_path(config, o->name, err);
        }
    }
    return rv;
}
