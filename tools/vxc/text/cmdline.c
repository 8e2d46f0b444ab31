#include "tools/vxc/text/cmdline.h"

#include "base/error.h"
#include "base/text/endpoint.h"
#include "tools/vxc/cli.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define UNQUOTED_CHARACTERS                                                                        \
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"                               \
    "_-+=.,:/@%"

/* ---- words ---- */

[[nodiscard]] static int put_text(struct vxc_buffer *out, const char *text)
{
    return vxc_buffer_append(out, text, strlen(text));
}

/* Escapes the brackets of an IPv6 address, which a shell would treat as a glob. */
[[nodiscard]] static int put_escaping_brackets(struct vxc_buffer *out, const char *word)
{
    int rv = 0;

    for (const char *at = word; rv == 0 && *at != '\0'; at++) {
        rv = *at == '[' || *at == ']' ? vxc_buffer_put_u8(out, '\\') : 0;
        rv = rv != 0 ? rv : vxc_buffer_put_u8(out, (uint8_t)*at);
    }
    return rv;
}

int vxc_cmdline_put_word(struct vxc_buffer *out, const char *word)
{
    int rv;

    if (*word != '\0' && word[strspn(word, UNQUOTED_CHARACTERS "[]")] == '\0') {
        return put_escaping_brackets(out, word);
    }
    rv = put_text(out, "'");
    for (const char *at = word; rv == 0 && *at != '\0'; at++) {
        rv = *at == '\'' ? put_text(out, "'\\''") : vxc_buffer_put_u8(out, (uint8_t)*at);
    }
    return rv != 0 ? rv : put_text(out, "'");
}

int vxc_cmdline_put_option(struct vxc_buffer *out, const char *name, const char *value)
{
    int rv = 0;

    if (name != NULL) {
        rv = put_text(out, " --");
        rv = rv != 0 ? rv : put_text(out, name);
    }
    if (rv == 0 && value != NULL) {
        rv = put_text(out, " ");
        rv = rv != 0 ? rv : vxc_cmdline_put_word(out, value);
    }
    return rv;
}

/* ---- the listen address ---- */

/* Parses the next id and address of an already validated member list. Returns false at the end. */
static bool next_member(const char **at, uint64_t *id, struct vxc_endpoint *endpoint)
{
    size_t size;
    char *end;

    if (**at == '\0') {
        return false;
    }
    *id = strtoull(*at, &end, 10);
    end += strcspn(end, "=,");
    end += *end == '=' ? 1 : 0;
    end += strspn(end, " \t");
    size = strcspn(end, ",");
    *at = end + size + (end[size] == ',' ? 1 : 0);
    while (size > 0 && strchr(" \t", end[size - 1]) != NULL) {
        size--;
    }
    if (vxc_endpoint_parse(end, size, endpoint) != 0) {
        *endpoint = (struct vxc_endpoint){0};
    }
    return true;
}

/* The address to listen on. A host name may later resolve differently, so it maps to all
 * interfaces. */
static const char *listen_host_of(const struct vxc_endpoint *endpoint)
{
    return vxc_host_is_numeric(endpoint->host)    ? endpoint->host
           : vxc_host_is_loopback(endpoint->host) ? "127.0.0.1"
                                                  : "0.0.0.0";
}

/* ---- the vxcd command ---- */

static const char *getenv_nonempty(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && *value != '\0' ? value : NULL;
}

/* Returns VERTX_CLUSTER_TLS, else the directory from `vxc cert init certs` if it exists, else
 * NULL. */
static const char *tls_directory(void)
{
    const char *named = getenv_nonempty("VERTX_CLUSTER_TLS");

    return named != NULL ? named : access("certs/node/tls.crt", F_OK) == 0 ? "certs/node" : NULL;
}

struct listen_info {
    struct vxc_endpoint own;
    bool is_exposed; /* a member is not on loopback */
};

static struct listen_info listen_info_of(uint64_t id, const char *list)
{
    struct listen_info info = {0};
    struct vxc_endpoint endpoint;
    uint64_t member;

    while (list != NULL && next_member(&list, &member, &endpoint)) {
        info.is_exposed = info.is_exposed || !vxc_host_is_loopback(endpoint.host);
        if (member == id) {
            info.own = endpoint;
        }
    }
    return info;
}

[[nodiscard]] static int put_security_options(struct vxc_buffer *out,
                                              const struct listen_info *info, bool has_peers,
                                              bool require_auth, bool *secret_is_new)
{
    const char *secret = getenv_nonempty("VERTX_CLUSTER_SECRET_FILE");
    const char *admin_name = getenv_nonempty("VERTX_CLUSTER_ADMIN_NAME");
    const bool is_protected = info->is_exposed || require_auth;
    const char *tls = is_protected ? tls_directory() : getenv_nonempty("VERTX_CLUSTER_TLS");
    int rv = 0;

    if (tls != NULL) {
        rv = vxc_cmdline_put_option(out, "tls", tls);
    } else if (info->is_exposed) {
        rv = vxc_cmdline_put_option(out, "i-accept-plaintext-on", listen_host_of(&info->own));
    }
    if (secret == NULL && has_peers && is_protected) {
        secret = "secret";
        *secret_is_new = access(secret, F_OK) != 0;
    }
    rv = rv != 0 || secret == NULL ? rv : vxc_cmdline_put_option(out, "secret-file", secret);
    rv = rv != 0 || admin_name == NULL ? rv : vxc_cmdline_put_option(out, "admin-name", admin_name);
    return rv != 0 || !require_auth ? rv : vxc_cmdline_put_option(out, "require-auth", NULL);
}

int vxc_cmdline_put_vxcd_start(struct vxc_buffer *out, const char *data, uint64_t id,
                               const char *list, bool require_auth, bool *secret_is_new)
{
    const struct listen_info info = listen_info_of(id, list);
    char number[24];
    int rv = put_text(out, "vxcd");

    *secret_is_new = false;
    (void)snprintf(number, sizeof number, "%" PRIu64, id);
    rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "data", data);
    rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "node-id", number);
    if (list != NULL) {
        rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "host", listen_host_of(&info.own));
        rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "port", info.own.port);
        rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "initial-cluster", list);
    }
    rv = rv != 0
             ? rv
             : put_security_options(out, &info,
                                    list != NULL && (info.is_exposed || strchr(list, ',') != NULL),
                                    require_auth, secret_is_new);
    return rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
}

/* ---- the running command ---- */

[[nodiscard]] static int put_own_options(struct vxc_buffer *out, const struct vxc_cli *cli)
{
    int rv = 0;

    for (int id = 0; rv == 0 && id < VXC_OPTIONS_COUNT; id++) {
        if (vxc_options[id].argument == NULL && cli->given[id]) {
            rv = vxc_cmdline_put_option(out, vxc_options[id].name, NULL);
        }
    }
    for (int i = 0; rv == 0 && i < cli->given_count; i++) {
        const struct vxc_given_option *given = &cli->given_options[i];

        if (vxc_options[given->id].argument != NULL) {
            rv = vxc_cmdline_put_option(out, vxc_options[given->id].name, given->value);
        }
    }
    return rv;
}

int vxc_cmdline_put_current_command(struct vxc_buffer *out, const struct vxc_cli *cli,
                                    const char *input)
{
    const int kept = cli->argc - (input != NULL && cli->argc > 0);
    bool needs_separator = false; /* "--" is needed if an argument looks like an option */
    int rv = put_text(out, "vxc");

    for (int i = 0; i < kept; i++) {
        needs_separator = needs_separator || (cli->argv[i][0] == '-' && cli->argv[i][1] != '\0');
    }
    rv = rv != 0 ? rv : vxc_cmdline_put_option(out, NULL, cli->family->name);
    if (rv == 0 && cli->command->name[0] != '\0') {
        rv = vxc_cmdline_put_option(out, NULL, cli->command->name);
    }
    if (rv == 0 && needs_separator) {
        rv = put_own_options(out, cli);
        rv = rv != 0 ? rv : put_text(out, " --");
    }
    for (int i = 0; rv == 0 && i < kept; i++) {
        rv = vxc_cmdline_put_option(out, NULL, cli->argv[i]);
    }
    rv = rv != 0 ? rv : vxc_cmdline_put_option(out, NULL, input);
    rv = rv != 0 || needs_separator ? rv : put_own_options(out, cli);
    return rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
}
