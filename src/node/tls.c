/* A node's TLS contexts. Their files are checked for changes every minute and on request. */
#include "base/limits.h"
#include "base/text/endpoint.h"
#include "node/diagnosis/thresholds.h"
#include "node/node_internal.h"
#include "tls/context.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { DAY_S = 24 * 3600 };

struct tls_context_pair {
    struct vxc_tls_context *server;
    struct vxc_tls_context *client;
};

static void free_contexts(struct tls_context_pair *c)
{
    vxc_tls_context_free(c->server);
    vxc_tls_context_free(c->client);
}

bool vxc_node_uses_tls(const struct vxc_node *n)
{
    return n->tls.enabled;
}

int vxc_node_open_tls(struct vxc_node *n, struct vxc_error *err)
{
    struct tls_context_pair c = {0};
    int rv;

    if (n->options.tls[0] == '\0') {
        return 0;
    }
    rv = vxc_tls_context_create(n->options.tls, VXC_TLS_SERVER, &c.server, err);
    rv = rv != 0 ? rv : vxc_tls_context_create_dialer(c.server, &c.client, err);
    if (rv != 0) {
        free_contexts(&c);
        return rv;
    }
    n->tls.server = c.server;
    n->tls.client = c.client;
    n->tls.enabled = true;
    return 0;
}

void vxc_node_close_tls(struct vxc_node *n)
{
    struct tls_context_pair c = {n->tls.server, n->tls.client};

    free_contexts(&c);
}

void vxc_node_certificate_expiry(const struct vxc_node *n, char text[VXC_UTC_TEXT_SIZE])
{
    vxc_utc_text(vxc_tls_context_expiry_unix_s(n->tls.server), text);
}

/* Runs once a day, and whenever the files are loaded. */
static void log_certificate_warnings(struct vxc_node *n)
{
    const struct vxc_tls_expiry *expiry = vxc_tls_context_expiry(n->tls.server);
    const int64_t left_s = expiry->until_s - (int64_t)time(NULL);
    struct vxc_error err = {0};

    if (left_s < (int64_t)VXC_HEALTH_CERTIFICATE_LOG_DAYS * DAY_S) {
        vxc_logger_event(&n->logger, VXC_LOGGED_CERTIFICATE_ENDS,
                         "days=%" PRId64 " file=%s/%s certificate=\"%s\" do=\"%s\"", left_s / DAY_S,
                         n->options.tls, expiry->file, expiry->name,
                         expiry->is_authority ? "renew or replace this CA certificate"
                                              : "issue a new certificate with vxc cert issue");
    }
    if (vxc_tls_context_check_own_certificate(n->tls.server, &err) != 0) {
        vxc_logger_event(&n->logger, VXC_LOGGED_CERTIFICATE_INVALID, "why=\"%s\"", err.text);
    }
}

int vxc_node_enable_listener_tls(struct vxc_node *n, struct vxc_error *err)
{
    const char *plaintext_host = n->options.accept_plaintext_on;
    const struct vxc_listener_tls tls = {
        .server = n->tls.server,
        .client = n->tls.client,
        .allows_plaintext = n->options.host != NULL && strcmp(n->options.host, plaintext_host) == 0,
    };

    if (!vxc_node_uses_tls(n)) {
        return 0;
    }
    n->tls.checked_ms = n->tls.warned_ms = vxc_clock_ms(n->clock);
    log_certificate_warnings(n);
    return vxc_listener_enable_tls(n->listener, &tls, err);
}

/* Logs a repeated error only once. */
static void log_reload_error(struct vxc_node *n, const struct vxc_error *err)
{
    if (strcmp(n->tls.last_error, err->text) != 0) {
        (void)snprintf(n->tls.last_error, sizeof n->tls.last_error, "%s", err->text);
        vxc_logger_event(&n->logger, VXC_LOGGED_TLS_FILES_REFUSED,
                         "why=\"%s\" go_on=\"with the previous files\"", err->text);
    }
}

static void reload_contexts(struct vxc_node *n)
{
    struct tls_context_pair old = {n->tls.server, n->tls.client};
    struct tls_context_pair c = {0};
    struct vxc_error err = {0};
    const int rv = vxc_tls_context_reload(old.server, &c.server, &err);

    if (rv == 0 && c.server == NULL) {
        return;
    }
    if (rv != 0 || vxc_tls_context_create_dialer(c.server, &c.client, &err) != 0) {
        log_reload_error(n, &err);
        free_contexts(&c);
        return;
    }
    n->tls.server = c.server;
    n->tls.client = c.client;
    if (n->tls.on_reload != NULL) {
        n->tls.on_reload(n->tls.on_reload_data);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_TLS_FILES_READ, "folder=%s", n->options.tls);
    (void)vxc_node_enable_listener_tls(n, &err); /* cannot fail: the handshake worker exists */
    n->tls.last_error[0] = '\0';
    free_contexts(&old);
}

void vxc_node_reload_tls_if_due(struct vxc_node *n)
{
    uint64_t now_ms;

    if (!vxc_node_uses_tls(n)) {
        return;
    }
    now_ms = vxc_clock_ms(n->clock);
    if (!atomic_exchange(&n->tls.reload_requested, false) &&
        now_ms - n->tls.checked_ms < VXC_TLS_RELOAD_MS &&
        !vxc_tls_context_reload_is_due(n->tls.server)) {
        return;
    }
    n->tls.checked_ms = now_ms;
    reload_contexts(n);
    if (now_ms - n->tls.warned_ms >= (uint64_t)DAY_S * 1000) {
        n->tls.warned_ms = now_ms;
        log_certificate_warnings(n);
    }
}

bool vxc_node_reload(struct vxc_node *n)
{
    if (vxc_node_uses_tls(n)) {
        /* no wakeup is needed: the listener's periodic timeout check wakes the loop */
        atomic_store(&n->tls.reload_requested, true);
    }
    return vxc_node_uses_tls(n);
}
