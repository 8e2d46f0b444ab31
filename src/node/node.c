/* Creates and frees a node. lifecycle/start.c starts it. */
#include "base/memory.h"
#include "cluster/secret.h"
#include "node/health/health.h"
#include "node/lifecycle/discover.h"
#include "node/lifecycle/install.h"
#include "node/local/connection.h"
#include "node/node_internal.h"

#include <string.h>

static void free_unstarted_node(struct vxc_node *n)
{
    vxc_mailbox_release(n->mailbox);
    vxc_status_probe_deinit(&n->probe);
    vxc_config_release(&n->options);
    vxc_node_close_tls(n);
    vxc_free(n);
}

[[nodiscard]] static int init_unstarted_node(struct vxc_node *n, const struct vxc_config *config,
                                             struct vxc_error *err)
{
    int rv = vxc_config_check(config, &n->founding.spec, err);

    rv = rv != 0 ? rv : vxc_config_assign(&n->options, config, err);
    rv = rv != 0 ? rv : vxc_node_open_tls(n, err);
    rv = rv != 0 ? rv : vxc_config_resolve_path(&n->options, "tls", err);
    rv = rv != 0 ? rv : vxc_loop_create(&n->loop, err);
    if (rv == 0 && (n->mailbox = vxc_mailbox_create(n->loop)) == NULL) {
        vxc_loop_free(n->loop);
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    return rv;
}

int vxc_node_create_from_config(const struct vxc_config *config, struct vxc_node **out,
                                struct vxc_error *err)
{
    struct vxc_node *n;
    int rv;

    if (config == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the configuration is NULL: call vxc_config_create()");
    }
    n = vxc_calloc(1, sizeof *n);
    if (n == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    vxc_config_init_logger(config, config->log_level, &n->logger);
    n->logger.json = !config->is_vxcd && strcmp(config->log_format, "json") == 0;
    if (config->on_log != NULL) {
        n->logger.data = config->data_of_log;
        n->logger.sink = config->on_log;
    }
    n->clock = vxc_clock_system();
    n->identity.lock_descriptor = -1;
    n->founding.options = &n->options;
    vxc_status_probe_init(&n->probe, n);
    rv = init_unstarted_node(n, config, err);
    if (rv != 0) {
        free_unstarted_node(n);
        return rv;
    }
    *out = n;
    return 0;
}

int vxc_node_ended(const struct vxc_node *n, struct vxc_error *err)
{
    if (n->state != VXC_STATE_STOPPED || n->failure.code == 0) {
        return 0;
    }
    return vxc_error_set(err, n->failure.code, "%s", n->failure.text);
}

const char *vxc_node_address(const struct vxc_node *n)
{
    return n->address;
}

int vxc_node_connect(struct vxc_node *n, const struct vxc_connection_options *options,
                     struct vxc_connection **connection, struct vxc_error *err)
{
    return vxc_node_connect_as(n, options, NULL, connection, err);
}

int vxc_node_connect_as(struct vxc_node *n, const struct vxc_connection_options *options,
                        const char *user, struct vxc_connection **connection, struct vxc_error *err)
{
    const struct vxc_connection_principal principal = {.user = user};

    return vxc_node_connect_for(n, options, &principal, connection, err);
}

int vxc_node_connect_for(struct vxc_node *n, const struct vxc_connection_options *options,
                         const struct vxc_connection_principal *principal,
                         struct vxc_connection **connection, struct vxc_error *err)
{
    if (!vxc_node_is_started(n)) {
        return vxc_error_set(err, VXC_EINVAL, "the node is not started");
    }
    return vxc_connection_open(n->mailbox, n->listener, options, principal, connection, err);
}

void vxc_node_free(struct vxc_node *n)
{
    struct vxc_sigpipe_guard guard;
    bool clean;

    if (n == NULL || vxc_node_is_in_forked_child(n)) { /* an exit handler may run in a child */
        return;
    }
    if (n->spawned) {
        vxc_node_stop(n);
        vxc_node_join(n);
    }
    vxc_sigpipe_guard_begin(&guard);
    vxc_mailbox_close(n->mailbox); /* calls that are already posted still run */
    vxc_backups_free(n->backups);
    vxc_snapshot_jobs_cancel_save(n->snapshots);
    vxc_node_close_snapshot_transfers(n); /* the snapshot sender holds the replica's log */
    vxc_health_stop(n);
    if (vxc_node_has_replica(n)) {
        vxc_node_stop_replica(n);
        vxc_gateway_forget_replica(n->gateway);
    }
    /* Not a clean shutdown if a full disk kept the last rows out of LMDB, although the log has
     * them. */
    clean = vxc_node_is_started(n) && n->store != NULL &&
            vxc_store_meta(n->store)->applied_index == vxc_fsm_applied_index(n->fsm);
    if (n->listener != NULL) {
        if (vxc_node_is_started(n)) {
            (void)vxc_gateway_end_turn(n->gateway); /* there is no next turn */
            vxc_listener_flush(n->listener);
        }
        vxc_listener_close(n->listener);
    }
    vxc_clock_file_close(n->clock_file); /* its thread wakes the loop */
    vxc_discovery_free(n->discovery);
    vxc_cluster_free(n->cluster); /* the close callbacks of its connections need the loop */
    vxc_loop_free(n->loop);       /* runs the connections' close callbacks */
    vxc_sigpipe_guard_end(&guard);
    if (n->address[0] != '\0') {
        vxc_identity_remove_endpoint(&n->identity);
    }
    vxc_gateway_free(n->gateway);
    vxc_snapshot_jobs_free(n->snapshots); /* its thread reads the store */
    vxc_node_close_storage(n);
    vxc_identity_close(&n->identity, clean);
    vxc_secret_free(&n->secret);
    free_unstarted_node(n);
}
