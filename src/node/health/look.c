/* The look: what a running node has to show for the judgement of health.c. */
#include "node/health/health.h"

#include "base/limits.h"
#include "base/memory.h"
#include "node/node_internal.h"
#include "node/site.h"
#include "storage/disk/volume.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

uint64_t vxc_health_free_bytes(const char *path)
{
    struct statvfs fs;

    return statvfs(path, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

/* ---- who is looked at ---- */

/* The nodes of this process: several may be embedded, each with a thread of its own. */
struct watched {
    const struct vxc_node *node;
    struct vxc_health *health;
    bool is_local; /* its disk: the question for room can be asked without waiting for others */
    struct watched *next;
};

static struct watched *all_watched;
static pthread_mutex_t all_watched_mutex = PTHREAD_MUTEX_INITIALIZER;

/* It ends on the thread that asks, so it is there for as long as that needs it. */
static const struct watched *find(const struct vxc_node *node)
{
    const struct watched *w;

    (void)pthread_mutex_lock(&all_watched_mutex);
    for (w = all_watched; w != NULL && w->node != node; w = w->next) {
    }
    (void)pthread_mutex_unlock(&all_watched_mutex);
    return w;
}

struct vxc_health *vxc_health_of(const struct vxc_node *node)
{
    const struct watched *w = find(node);

    return w == NULL ? NULL : w->health;
}

static int add(const struct vxc_node *node, const struct vxc_logger *logger, bool is_local)
{
    struct watched *w = vxc_malloc(sizeof *w);
    struct vxc_health *health = vxc_health_create(logger);

    if (w == NULL || health == NULL) {
        vxc_free(w);
        vxc_health_free(health);
        return VXC_ENOMEM;
    }
    (void)pthread_mutex_lock(&all_watched_mutex);
    *w =
        (struct watched){.node = node, .health = health, .is_local = is_local, .next = all_watched};
    all_watched = w;
    (void)pthread_mutex_unlock(&all_watched_mutex);
    return 0;
}

void vxc_health_end(struct vxc_node *n)
{
    struct watched **link = &all_watched;
    struct watched *w;

    (void)pthread_mutex_lock(&all_watched_mutex);
    while (*link != NULL && (*link)->node != n) {
        link = &(*link)->next;
    }
    w = *link;
    if (w != NULL) {
        *link = w->next;
    }
    (void)pthread_mutex_unlock(&all_watched_mutex);
    if (w != NULL) {
        vxc_health_free(w->health);
        vxc_free(w);
    }
}

/* ---- what there is to see ---- */

static void look_at_log(const struct vxc_node *n, struct vxc_health_sight *s)
{
    struct vxc_log_stats log;

    vxc_log_stats(n->log, &log);
    s->flush_us = log.flush_us_recent;
    s->no_space = log.no_space;
    s->lacks_total = log.lacks_total;
    s->lack = log.lack != 0 ? log.lack : VXC_ENOSPC;
}

static void look_at_state(const struct vxc_node *n, const struct vxc_health *health,
                          uint64_t now_ms, struct vxc_health_sight *s)
{
    struct vxc_store_condition store;

    vxc_store_condition(n->store, &store);
    s->no_space = s->no_space || store.no_space;
    s->lacks_total += store.lacks_total;
    s->reader_pid = store.reader.pid;
    s->reader_state = store.reader.txnid;
    if (vxc_health_wants_pinned(health, s->reader_pid, s->reader_state, now_ms)) {
        struct vxc_store_stats stats;

        vxc_store_stats(n->store, &stats);
        s->pinned_bytes = stats.pinned_by_pid == s->reader_pid ? stats.pinned_bytes : 0;
    }
}

static void look_at_volume(const struct vxc_node *n, struct vxc_health_sight *s)
{
    struct statvfs fs;

    if (statvfs(n->identity.path, &fs) == 0) {
        s->free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
        s->volume_bytes = (uint64_t)fs.f_blocks * fs.f_frsize;
    }
}

/* Those of the status at whose end something is refused. Others are full as soon as there is work,
 * for they make it wait. */
static void look_at_bounds(const struct vxc_node *n, const struct vxc_replica_status *replica,
                           struct vxc_health_sight *s)
{
    struct vxc_fsm_stats state;

    vxc_fsm_stats(n->fsm, &state);
    s->bounds[0] = (struct vxc_health_bound){"connections", vxc_listener_count(n->listener),
                                             n->options.connections_max};
    s->bounds[1] = (struct vxc_health_bound){"sessions", state.sessions, VXC_SESSIONS_MAX};
    s->bounds[2] = (struct vxc_health_bound){"quota", state.quota_bytes_used,
                                             n->options.state_quota_mib * VXC_MIB};
    s->bounds[3] =
        (struct vxc_health_bound){"unsynced_log", replica->unsynced_log_bytes, n->budget.log};
}

static void look_at_sites(const struct vxc_node *n, const struct vxc_replica_member *members,
                          uint32_t member_count, struct vxc_health_sight *s)
{
    struct vxc_site_summary sites[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_node_sites(n, members, member_count, sites);

    for (uint32_t i = 0; i < count; i++) {
        if (sites[i].voters == 0) {
            s->sites[s->site_count++] = (struct vxc_health_site){sites[i].name, sites[i].lag_ms};
        }
    }
}

/* A primary is answered by every member. Others hear each other only by being connected. */
static void look_at_members(const struct vxc_node *n, struct vxc_health_sight *s)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(n->replica, members);
    const bool primary = vxc_replica_is_primary(n->replica);

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id != n->options.node_id) {
            s->members[s->member_count++] = (struct vxc_health_member){
                .id = members[i].id,
                .match_index = members[i].match_index,
                .site = vxc_cluster_site(n->cluster, members[i].id),
                .absent = !vxc_cluster_is_connected(n->cluster, members[i].id) ||
                          (primary && members[i].heard_ms > n->options.election_timeout_ms)};
        }
    }
    if (primary) {
        look_at_sites(n, members, count, s);
    }
}

/* The program of a process that can be seen from here. */
static void name_program(int pid, char *name, int size)
{
    char path[64];
    FILE *file;

    (void)snprintf(name, (size_t)size, "%s", pid == 0 ? "in another container" : "");
    (void)snprintf(path, sizeof path, "/proc/%d/comm", pid);
    file = fopen(path, "re");
    if (file != NULL) {
        if (fgets(name, size, file) != NULL) {
            name[strcspn(name, "\n\"")] = '\0';
        }
        (void)fclose(file); /* opened for reading */
    }
}

static void look(void *data)
{
    const struct vxc_node *n = data;
    struct vxc_health *health = vxc_health_of(n);
    struct vxc_health_sight sight = {.data = n->options.data, .reader_name = ""};
    const uint64_t now_ms = vxc_clock_ms(n->clock);
    char program[32];

    if (health == NULL || !vxc_node_is_started(n)) {
        return; /* it is starting, or being freed */
    }
    look_at_log(n, &sight);
    if (n->store != NULL) {
        look_at_state(n, health, now_ms, &sight);
    }
    if (n->replica != NULL) {
        struct vxc_replica_status replica;

        vxc_replica_status(n->replica, &replica);
        look_at_members(n, &sight);
        look_at_bounds(n, &replica, &sight);
        sight.no_space = sight.no_space || replica.no_space;
        sight.lacks_total += replica.lacks_total;
        sight.state_stalled_ms = replica.state_stalled_ms;
        sight.primary_id = replica.primary_id;
        sight.leaderless = sight.member_count > 0 && replica.primary_id == 0;
        sight.commit_index = vxc_replica_is_primary(n->replica) ? replica.commit_index : 0;
    }
    sight.wall_ahead_ms = (int64_t)(n->clock->wall_us(n->clock->data) / 1000 - now_ms);
    if (sight.pinned_bytes > 0) {
        sight.reader_process = vxc_store_reader_process(n->store, sight.reader_pid);
        name_program(sight.reader_process, program, sizeof program);
        sight.reader_name = program;
    }
    if (find(n)->is_local) {
        look_at_volume(n, &sight);
    } else if (sight.no_space || vxc_health_full_ms(health, now_ms) > 0) {
        sight.free_bytes = vxc_health_free_bytes(n->identity.path);
    }
    vxc_health_judge(health, &sight, now_ms);
}

/* Once: it does not change while the node runs. True: it is a disk of this machine. */
static bool judge_volume(const struct vxc_node *n)
{
    char type[VXC_VOLUME_TYPE_SIZE];
    const int folder = open(n->identity.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_local;

    if (folder < 0) {
        return false;
    }
    is_local = vxc_volume_of(folder, type) == VXC_VOLUME_LOCAL;
    if (!is_local) {
        vxc_logger_event(&n->logger, VXC_LOGGED_DISK_NOT_LOCAL,
                         "data=\"%s\" type=%s; this type of file system can lose writes or hang: "
                         "use a local disk",
                         n->options.data, type);
    }
    (void)close(folder); /* opened for reading */
    return is_local;
}

int vxc_health_begin(struct vxc_node *n, struct vxc_error *err)
{
    int rv = add(n, &n->logger, judge_volume(n));

    rv = rv != 0 ? rv : vxc_loop_every(n->loop, VXC_HEALTH_LOOK_MS, look, n);
    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "cannot start the disk monitor: %s", vxc_strerror(rv));
}
