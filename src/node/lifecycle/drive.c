/* The event loop of a node: its turns, and the threads that drive it. */
#include "base/check.h"
#include "base/minmax.h"
#include "base/system/thread.h"
#include "node/data/state_format.h"
#include "node/lifecycle/discover.h"
#include "node/lifecycle/install.h"
#include "node/node_internal.h"

#include <errno.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

/* ---- one turn of the loop ---- */

void vxc_node_enter_state(struct vxc_node *n, enum vxc_lifecycle_state state)
{
    vxc_check(vxc_lifecycle_transition_is_allowed(n->state, state));
    vxc_logger_event(&n->logger, VXC_LOGGED_STATE_ENTERED, "state=%s",
                     vxc_lifecycle_state_name(state));
    vxc_status_probe_set_startup_wait(&n->probe, NULL, NULL);
    n->state = state;
}

/* Sets n->failure if the node cannot continue. A node that its cluster rejects may have lost its
 * stored vote, so it stops before it can vote again. */
static bool has_failed(struct vxc_node *n)
{
    const struct vxc_error *refused = vxc_cluster_own_refusal_error(n->cluster);
    struct vxc_error err = {0};

    vxc_node_record_failover_removal(n);
    if (n->is_displaced) {
        (void)vxc_error_set(&err, VXC_ENOTFOUND,
                            "the data directory %.250s was moved or deleted while the node was "
                            "running; stop a node first, and restart it with its new --data",
                            n->identity.path);
    } else if (refused != NULL && n->discover_names.count > 0) {
        (void)vxc_error_set(&err, refused->code,
                            "%.380s (with --discover, keep the options: the node joins again once "
                            "its data directory is empty)",
                            refused->text);
    } else if (refused != NULL) {
        err = *refused;
    } else if (!n->vote_bound && vxc_node_has_replica(n) &&
               vxc_node_bind_vote_to_cluster_id(n, &err) == VXC_ENOSPC) {
        return false; /* retried in the next turn */
    }
    if (err.code != 0) {
        n->failure = err;
        vxc_logger_event(&n->logger, VXC_LOGGED_NODE_ENDS, "code=%s reason=\"%s\"",
                         vxc_error_name(err.code), err.text);
    }
    return err.code != 0;
}

/* The part of a turn that needs the state. */
static uint64_t run_replica_turn(struct vxc_node *n)
{
    uint64_t wait_ms;

    vxc_rollback_turn(n);
    wait_ms = vxc_snapshot_jobs_turn(n->snapshots, 0);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_turn(n->replica));
    vxc_growth_turn(n);
    vxc_node_warn_about_auth(n);
    vxc_node_log_failover(n);
    vxc_node_log_format_migration(n);
    return vxc_min_u64(wait_ms, vxc_node_manage_memory(n));
}

/* Submits, applies and responds to the requests that were read in this turn. */
static uint64_t run_turn_of_started_node(struct vxc_node *n)
{
    uint64_t wait_ms;

    vxc_mailbox_dispatch(n->mailbox);
    wait_ms = vxc_gateway_turn(n->gateway);
    if (vxc_node_has_replica(n)) {
        wait_ms = vxc_min_u64(wait_ms, run_replica_turn(n));
    }
    wait_ms = vxc_min_u64(wait_ms, vxc_node_maintain_endpoint_file(n));
    wait_ms = vxc_min_u64(wait_ms, vxc_node_advance_snapshot_transfers(n));
    wait_ms = vxc_min_u64(wait_ms, vxc_discovery_turn(n->discovery));
    wait_ms = vxc_min_u64(wait_ms, vxc_cluster_turn(n->cluster));
    vxc_listener_set_reading(n->listener, vxc_node_accepts_requests(n) &&
                                              !vxc_gateway_exceeds_inflight_budget(n->gateway));
    wait_ms = vxc_min_u64(wait_ms, vxc_gateway_end_turn(n->gateway));
    vxc_listener_flush(n->listener);
    vxc_node_reload_tls_if_due(n);
    vxc_backups_on_turn(n->backups);
    if (has_failed(n) || vxc_node_advance_shutdown(n, &wait_ms)) {
        vxc_node_enter_state(n, VXC_STATE_STOPPED);
        vxc_backups_cancel(n->backups);
        vxc_loop_stop(n->loop);
    }
    return wait_ms;
}

uint64_t vxc_node_on_turn(void *data)
{
    struct vxc_node *n = data;
    const uint64_t wait_ms =
        vxc_node_is_started(n) ? run_turn_of_started_node(n) : vxc_node_advance_startup(n);

    if (VXC_INVARIANTS) {
        vxc_node_invariant(n);
    }
    return wait_ms;
}

/* ---- running on a thread ---- */

bool vxc_node_is_in_forked_child(const struct vxc_node *n)
{
    return n->pid != 0 && n->pid != getpid();
}

void vxc_sigpipe_guard_begin(struct vxc_sigpipe_guard *guard)
{
    sigset_t pending;
    sigset_t pipe;

    (void)sigpending(&pending); /* none of these can fail */
    guard->pending = sigismember(&pending, SIGPIPE) == 1;
    (void)sigemptyset(&pipe);
    (void)sigaddset(&pipe, SIGPIPE);
    (void)pthread_sigmask(SIG_BLOCK, &pipe, &guard->before);
}

void vxc_sigpipe_guard_end(const struct vxc_sigpipe_guard *guard)
{
    const struct timespec now = {0};
    sigset_t pipe;

    (void)sigemptyset(&pipe);
    (void)sigaddset(&pipe, SIGPIPE);
    while (!guard->pending && sigtimedwait(&pipe, NULL, &now) < 0 && errno == EINTR) {
        /* interrupted by another signal */
    }
    (void)pthread_sigmask(SIG_SETMASK, &guard->before, NULL);
}

static void drive(struct vxc_node *n)
{
    struct vxc_sigpipe_guard guard;

    vxc_sigpipe_guard_begin(&guard);
    vxc_mailbox_set_driver(n->mailbox);
    vxc_status_probe_set_driver_thread(&n->probe);
    if (n->state != VXC_STATE_STOPPED) {
        vxc_loop_run(n->loop);
    }
    vxc_snapshot_jobs_cancel_save(
        n->snapshots); /* release snapshot waiters now, not when the node is freed */
    vxc_mailbox_end_run(n->mailbox);
    vxc_sigpipe_guard_end(&guard);
}

int vxc_node_run(struct vxc_node *n)
{
    if (!vxc_node_is_started(n) || vxc_node_is_in_forked_child(n) || n->dispatching ||
        !vxc_mailbox_begin_run(n->mailbox)) {
        return VXC_EINVAL;
    }
    drive(n);
    return 0;
}

static void *thread_main(void *data)
{
    struct vxc_node *n = data;

    (void)pthread_setname_np(pthread_self(), "vxc-node"); /* only for debugging */
    drive(n);
    return NULL;
}

int vxc_node_spawn(struct vxc_node *n, struct vxc_error *err)
{
    int rv;

    if (vxc_node_is_in_forked_child(n)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the node belongs to the parent process; start it after the fork");
    }
    if (!vxc_node_is_started(n) || n->dispatching || n->spawned ||
        !vxc_mailbox_begin_run(n->mailbox)) {
        return vxc_error_set(err, VXC_EINVAL,
                             vxc_node_is_started(n) ? "the node is already driven by a thread"
                                                    : "the node is not started");
    }
    rv = vxc_thread_create(&n->thread, thread_main, n);
    if (rv != 0) {
        vxc_mailbox_end_run(n->mailbox);
        return vxc_error_set(err, vxc_error_from_errno(rv), "cannot start a thread for the node");
    }
    n->spawned = true;
    return 0;
}

void vxc_node_join(struct vxc_node *n)
{
    if (n->spawned && !vxc_node_is_in_forked_child(n)) {
        (void)pthread_join(n->thread, NULL); /* cannot fail for our own thread */
        n->spawned = false;
    }
}

/* ---- running in the application's event loop ---- */

int vxc_node_fd(const struct vxc_node *n)
{
    return vxc_loop_fd(n->loop);
}

int vxc_node_timeout_ms(struct vxc_node *n)
{
    return vxc_loop_timeout_ms(n->loop);
}

bool vxc_node_dispatch(struct vxc_node *n)
{
    struct vxc_sigpipe_guard guard;

    if (vxc_node_is_in_forked_child(n)) {
        return false;
    }
    vxc_check(!n->dispatching); /* not from a callback */
    if (!vxc_node_is_started(n) || n->state == VXC_STATE_STOPPED) {
        return false;
    }
    vxc_status_probe_set_driver_thread(&n->probe);
    n->dispatching = true;
    vxc_sigpipe_guard_begin(&guard);
    vxc_loop_dispatch(n->loop);
    vxc_sigpipe_guard_end(&guard);
    n->dispatching = false;
    if (n->state == VXC_STATE_STOPPED) {
        vxc_snapshot_jobs_cancel_save(n->snapshots);
        return false;
    }
    return true;
}

/* ---- stopping ---- */

void vxc_node_stop(struct vxc_node *n)
{
    char path[1200];

    if (atomic_load(&n->has_path)) {
        /* vxc_node_start() on another thread may not have set identity.path yet */
        vxc_identity_path(&n->identity, "state", path);
        vxc_store_cancel_space_waits(path);
    }
    atomic_fetch_add(&n->stops_requested, 1);
    vxc_loop_wake(n->loop);
}

static void on_stop_signal(void *data)
{
    vxc_node_stop(data);
}

int vxc_node_handle_signals(struct vxc_node *n)
{
    int rv = vxc_loop_signal(n->loop, SIGTERM, on_stop_signal, n);

    return rv != 0 ? rv : vxc_loop_signal(n->loop, SIGINT, on_stop_signal, n);
}

/* ---- timeouts ---- */

struct timeout_sweep {
    struct vxc_node *node;
    uint64_t expired;
};

static void sweep_timeouts(void *data)
{
    struct timeout_sweep *sweep = data;
    struct vxc_node *n = sweep->node;
    struct vxc_gateway_stats stats;
    uint64_t silent;

    if (n->state != VXC_STATE_STOPPED) {
        /* a stopped node receives nothing, so every client would seem silent */
        vxc_listener_sweep(n->listener);
        vxc_gateway_check_leases(n->gateway);
        vxc_loop_wake(n->loop); /* the next turn sends the proposals */
    }
    vxc_gateway_stats(n->gateway, &stats);
    silent = vxc_listener_timed_out_total(n->listener) + stats.sessions_silent_total;
    sweep->expired = silent - n->timeouts_reported;
    n->timeouts_reported = silent;
}

uint64_t vxc_node_process_timeouts(struct vxc_node *n)
{
    struct timeout_sweep sweep = {.node = n};

    if (!vxc_node_is_started(n)) {
        return 0;
    }
    /* Read the sockets first. A running loop has just done so; an application's loop has not. */
    if (!vxc_mailbox_has_driver(n->mailbox)) {
        (void)vxc_node_dispatch(n);
    }
    vxc_mailbox_call(n->mailbox, sweep_timeouts, &sweep);
    return sweep.expired;
}
