#include "tools/vxc/text/start_line.h"

#include "base/error.h"
#include "base/text/endpoint.h"
#include "tools/vxc/cli.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PLAIN                                                                                      \
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"                               \
    "_-+=.,:/@%"

/* ---- words ---- */

static int put(struct vxc_buffer *out, const char *text)
{
    return vxc_buffer_append(out, text, strlen(text));
}

/* Escapes the brackets of an IPv6 address, which a shell would treat as a glob. */
static int put_escaped(struct vxc_buffer *out, const char *word)
{
    int rv = 0;

    for (const char *at = word; rv == 0 && *at != '\0'; at++) {
        rv = *at == '[' || *at == ']' ? vxc_buffer_put_u8(out, '\\') : 0;
        rv = rv != 0 ? rv : vxc_buffer_put_u8(out, (uint8_t)*at);
    }
    return rv;
}

int vxc_start_put_word(struct vxc_buffer *out, const char *word)
{
    int rv;

    if (*word != '\0' && word[strspn(word, PLAIN "[]")] == '\0') {
        return put_escaped(out, word);
    }
    rv = put(out, "'");
    for (const char *at = word; rv == 0 && *at != '\0'; at++) {
        rv = *at == '\'' ? put(out, "'\\''") : vxc_buffer_put_u8(out, (uint8_t)*at);
    }
    return rv != 0 ? rv : put(out, "'");
}

int vxc_start_put_option(struct vxc_buffer *out, const char *name, const char *value)
{
    int rv = 0;

    if (name != NULL) {
        rv = put(out, " --");
        rv = rv != 0 ? rv : put(out, name);
    }
    if (rv == 0 && value != NULL) {
        rv = put(out, " ");
        rv = rv != 0 ? rv : vxc_start_put_word(out, value);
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
static const char *host_of(const struct vxc_endpoint *endpoint)
{
    return vxc_host_is_numeric(endpoint->host)    ? endpoint->host
           : vxc_host_is_loopback(endpoint->host) ? "127.0.0.1"
                                                  : "0.0.0.0";
}

/* ---- the vxcd command ---- */

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && *value != '\0' ? value : NULL;
}

/* Returns VERTX_CLUSTER_TLS, else the directory from `vxc cert init certs` if it exists, else
 * NULL. */
static const char *tls_directory(void)
{
    const char *named = variable("VERTX_CLUSTER_TLS");

    return named != NULL ? named : access("certs/node/tls.crt", F_OK) == 0 ? "certs/node" : NULL;
}

struct placement {
    struct vxc_endpoint own;
    bool is_exposed; /* a member is not on loopback */
};

static struct placement place_of(uint64_t id, const char *list)
{
    struct placement place = {0};
    struct vxc_endpoint endpoint;
    uint64_t member;

    while (list != NULL && next_member(&list, &member, &endpoint)) {
        place.is_exposed = place.is_exposed || !vxc_host_is_loopback(endpoint.host);
        if (member == id) {
            place.own = endpoint;
        }
    }
    return place;
}

static int put_security(struct vxc_buffer *out, const struct placement *place, bool has_peers,
                        bool require_auth, bool *secret_is_new)
{
    const char *secret = variable("VERTX_CLUSTER_SECRET_FILE");
    const char *admin_name = variable("VERTX_CLUSTER_ADMIN_NAME");
    const bool is_protected = place->is_exposed || require_auth;
    const char *tls = is_protected ? tls_directory() : variable("VERTX_CLUSTER_TLS");
    int rv = 0;

    if (tls != NULL) {
        rv = vxc_start_put_option(out, "tls", tls);
    } else if (place->is_exposed) {
        rv = vxc_start_put_option(out, "i-accept-plaintext-on", host_of(&place->own));
    }
    if (secret == NULL && has_peers && is_protected) {
        secret = "secret";
        *secret_is_new = access(secret, F_OK) != 0;
    }
    rv = rv != 0 || secret == NULL ? rv : vxc_start_put_option(out, "secret-file", secret);
    rv = rv != 0 || admin_name == NULL ? rv : vxc_start_put_option(out, "admin-name", admin_name);
    return rv != 0 || !require_auth ? rv : vxc_start_put_option(out, "require-auth", NULL);
}

int vxc_start_line(struct vxc_buffer *out, const char *data, uint64_t id, const char *list,
                   bool require_auth, bool *secret_is_new)
{
    const struct placement place = place_of(id, list);
    char number[24];
    int rv = put(out, "vxcd");

    *secret_is_new = false;
    (void)snprintf(number, sizeof number, "%" PRIu64, id);
    rv = rv != 0 ? rv : vxc_start_put_option(out, "data", data);
    rv = rv != 0 ? rv : vxc_start_put_option(out, "node-id", number);
    if (list != NULL) {
        rv = rv != 0 ? rv : vxc_start_put_option(out, "host", host_of(&place.own));
        rv = rv != 0 ? rv : vxc_start_put_option(out, "port", place.own.port);
        rv = rv != 0 ? rv : vxc_start_put_option(out, "initial-cluster", list);
    }
    rv = rv != 0 ? rv
                 : put_security(out, &place,
                                list != NULL && (place.is_exposed || strchr(list, ',') != NULL),
                                require_auth, secret_is_new);
    return rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
}

/* ---- the running command ---- */

static int put_own_options(struct vxc_buffer *out, const struct vxc_cli *cli)
{
    int rv = 0;

    for (int id = 0; rv == 0 && id < VXC_OPTIONS_COUNT; id++) {
        if (vxc_options[id].argument == NULL && cli->given[id]) {
            rv = vxc_start_put_option(out, vxc_options[id].name, NULL);
        }
    }
    for (int i = 0; rv == 0 && i < cli->all_count; i++) {
        const struct vxc_given *given = &cli->all[i];

        if (vxc_options[given->id].argument != NULL) {
            rv = vxc_start_put_option(out, vxc_options[given->id].name, given->value);
        }
    }
    return rv;
}

int vxc_start_put_own_command(struct vxc_buffer *out, const struct vxc_cli *cli, const char *input)
{
    const int kept = cli->argc - (input != NULL && cli->argc > 0);
    bool needs_separator = false; /* "--", which all options must precede */
    int rv = put(out, "vxc");

    for (int i = 0; i < kept; i++) {
        needs_separator = needs_separator || (cli->argv[i][0] == '-' && cli->argv[i][1] != '\0');
    }
    rv = rv != 0 ? rv : vxc_start_put_option(out, NULL, cli->family->name);
    if (rv == 0 && cli->command->name[0] != '\0') {
        rv = vxc_start_put_option(out, NULL, cli->command->name);
    }
    if (rv == 0 && needs_separator) {
        rv = put_own_options(out, cli);
        rv = rv != 0 ? rv : put(out, " --");
    }
    for (int i = 0; rv == 0 && i < kept; i++) {
        rv = vxc_start_put_option(out, NULL, cli->argv[i]);
    }
    rv = rv != 0 ? rv : vxc_start_put_option(out, NULL, input);
    rv = rv != 0 || needs_separator ? rv : put_own_options(out, cli);
    return rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
}
