/* Scheduled backups of embedded nodes. */
#include "unit/node/embedded_fixture.h"

#include <glob.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/environment.h"
#include "node/backup/backup.h"
#include "storage/snapshot/snapshot.h"

struct host {
    struct place place;
    pthread_t logger; /* the thread that logged the last backup */
    atomic_int saved;
};

static void on_log(void *data, enum vxc_log_level level, const char *line)
{
    struct host *h = data;

    (void)level;
    if (strstr(line, "backup_saved") != NULL) {
        h->logger = pthread_self();
        atomic_fetch_add(&h->saved, 1);
    }
}

/* Creates the node, which keeps one backup. */
static void create(struct host *h, const char *directory)
{
    struct vxc_config *config;

    atomic_init(&h->saved, 0);
    assert_int_equal(vxc_config_create(&config, NULL), 0);
    assert_int_equal(vxc_config_set(config, "data", h->place.data, NULL), 0);
    assert_int_equal(vxc_config_set(config, "host", NULL, NULL), 0);
    assert_int_equal(vxc_config_set(config, "backup", directory, NULL), 0);
    assert_int_equal(vxc_config_set(config, "backup-every", "1s", NULL), 0);
    assert_int_equal(vxc_config_set(config, "backup-keep", "1", NULL), 0);
    vxc_config_set_log(config, h, on_log);
    assert_int_equal(vxc_node_create_from_config(config, &h->place.node, NULL), 0);
    vxc_config_free(config);
}

static void *run(void *node)
{
    (void)vxc_node_run(node);
    return NULL;
}

/* `driven`: the node that this thread has to drive meanwhile, or NULL. */
static void await_backups(struct host *h, int count, struct vxc_node *driven)
{
    const time_t start_s = test_now_s();

    while (atomic_load(&h->saved) < count) {
        test_check_hang(start_s);
        if (driven != NULL) {
            drive(driven);
        } else {
            (void)poll(NULL, 0, 5);
        }
    }
}

/* Verifies the backups of a cluster and returns their number. */
static size_t verify_backups(const char *directory, const uint8_t cluster_id[16])
{
    static struct vxc_snapshot_metadata info;
    char pattern[256];
    glob_t found;
    size_t count;

    (void)snprintf(pattern, sizeof pattern, "%s/vxc-*-cluster-%02x%02x%02x%02x-*.snap", directory,
                   cluster_id[0], cluster_id[1], cluster_id[2], cluster_id[3]);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    count = found.gl_pathc;
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(vxc_snapshot_verify(found.gl_pathv[i], directory, NULL, &info, NULL), 0);
    }
    globfree(&found);
    return count;
}

static void spawned_run_and_dispatched_nodes_all_make_backups(void **state)
{
    enum { SPAWNED, RUN, DISPATCHED, HOSTS, BACKUPS = 3 };
    struct host hosts[HOSTS];
    struct vxc_node_stats stats[HOSTS];
    char shared[192];
    pthread_t thread;

    (void)state;
    test_directory(shared, sizeof shared, "backups");
    for (int i = 0; i < HOSTS; i++) {
        make_place(&hosts[i].place);
        create(&hosts[i], shared);
        assert_int_equal(vxc_node_start(hosts[i].place.node, NULL), 0);
        stats[i] = stats_of(hosts[i].place.node);
    }
    assert_int_equal(vxc_node_spawn(hosts[SPAWNED].place.node, NULL), 0);
    assert_int_equal(pthread_create(&thread, NULL, run, hosts[RUN].place.node), 0);
    for (int i = 0; i < HOSTS; i++) {
        struct vxc_backup_status status;

        await_backups(&hosts[i], BACKUPS, hosts[DISPATCHED].place.node);
        vxc_node_backup_status(hosts[i].place.node, &status);
        assert_true(status.made_total >= BACKUPS && status.last_bytes > 0);
        assert_string_equal(status.last_error, "");
    }
    assert_true(pthread_equal(hosts[DISPATCHED].logger, pthread_self()));
    vxc_node_stop(hosts[RUN].place.node);
    assert_int_equal(pthread_join(thread, NULL), 0);
    for (int i = 0; i < HOSTS; i++) {
        remove_place(&hosts[i].place);
        /* The stop may have come between a backup and the removal of its predecessor. */
        assert_in_range(verify_backups(shared, stats[i].cluster_id), 1, 2);
    }
    remove_folder(shared);
}

static void a_relative_directory_survives_chdir(void **state)
{
    struct vxc_node_stats stats;
    char directory[256];
    struct host h;

    (void)state;
    make_place(&h.place);
    (void)snprintf(directory, sizeof directory, "%s/backups", h.place.root);
    assert_int_equal(mkdir(directory, 0700), 0);
    assert_int_equal(chdir(h.place.root), 0);
    create(&h, "backups");
    assert_int_equal(vxc_node_start(h.place.node, NULL), 0);
    assert_int_equal(chdir("/"), 0);
    stats = stats_of(h.place.node);
    await_backups(&h, 1, h.place.node);
    vxc_node_free(h.place.node);
    assert_true(verify_backups(directory, stats.cluster_id) > 0);
    remove_folder(h.place.root);
}

static void the_data_directory_is_rejected_as_the_backup_directory(void **state)
{
    struct vxc_error err = {0};
    struct host h;
    char alias[sizeof h.place.root + sizeof "/alias"]; /* the same path would fail even earlier */

    (void)state;
    make_place(&h.place);
    (void)snprintf(alias, sizeof alias, "%s/alias", h.place.root);
    assert_int_equal(symlink(h.place.data, alias), 0);
    create(&h, alias);
    assert_int_equal(vxc_node_start(h.place.node, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "is inside the data directory"));
    remove_place(&h.place);
}

static void a_node_that_was_never_driven_can_be_freed(void **state)
{
    struct host h;

    (void)state;
    make_place(&h.place);
    create(&h, h.place.root);
    assert_int_equal(vxc_node_start(h.place.node, NULL), 0);
    remove_place(&h.place);
    assert_int_equal(atomic_load(&h.saved), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spawned_run_and_dispatched_nodes_all_make_backups),
        cmocka_unit_test(a_relative_directory_survives_chdir),
        cmocka_unit_test(the_data_directory_is_rejected_as_the_backup_directory),
        cmocka_unit_test(a_node_that_was_never_driven_can_be_freed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
