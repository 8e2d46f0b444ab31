/* With --config the values are those that `vxcd --config FILE` would use in this environment. A
 * flag may supply a value that the configuration leaves at its default. It may not override one,
 * because vxcd would then start with values that do not match the restored directory.
 */
#include "tools/vxc/snapshot/restore_target.h"

#include "base/log/async_output.h"
#include "cluster/cluster.h"
#include "node/config/inspect.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>

/* ---- comparing a flag with the configuration ---- */

/* Resolves a path whose last component need not exist. Returns false if its parent is missing. */
static bool resolve(const char *path, char resolved[PATH_MAX])
{
    char parent[PATH_MAX], name[PATH_MAX], base[PATH_MAX];

    if (realpath(path, resolved) != NULL) {
        return true;
    }
    (void)snprintf(parent, sizeof parent, "%s", path);
    (void)snprintf(name, sizeof name, "%s", path);
    return realpath(dirname(parent), base) != NULL &&
           snprintf(resolved, PATH_MAX, "%s/%s", base, basename(name)) < PATH_MAX;
}

static bool is_same_directory(const char *a, const char *b)
{
    char left[PATH_MAX], right[PATH_MAX];

    return strcmp(a, b) == 0 || (resolve(a, left) && resolve(b, right) && strcmp(left, right) == 0);
}

static bool is_same_number(const char *a, const char *b)
{
    uint64_t left, right;

    return vxc_text_u64(a, &left) == VXC_OK && vxc_text_u64(b, &right) == VXC_OK && left == right;
}

static bool is_same_list(const char *a, const char *b)
{
    struct vxc_cluster_address_list left, right;
    struct vxc_error err = {0};
    uint32_t matches = 0;

    if (vxc_cluster_parse_initial(a, &left, &err) != 0 ||
        vxc_cluster_parse_initial(b, &right, &err) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < left.count; i++) {
        for (uint32_t k = 0; k < right.count; k++) {
            matches += left.members[i].id == right.members[k].id &&
                       strcasecmp(left.members[i].address, right.members[k].address) == 0;
        }
    }
    return matches == left.count && matches == right.count;
}

/* The options that restore shares with vxcd. */
static const struct {
    enum vxc_option_id id;
    const char *flag;
    bool (*is_same)(const char *a, const char *b);
} shared_options[] = {
    {VXC_OPTION_DATA, "--data", is_same_directory},
    {VXC_OPTION_NODE_ID, "--node-id", is_same_number},
    {VXC_OPTION_INITIAL_CLUSTER, "--initial-cluster", is_same_list},
};

enum { SHARED_COUNT = sizeof shared_options / sizeof shared_options[0] };

/* ---- the configuration ---- */

struct config_reader {
    struct vxc_cli *cli;
    struct vxc_restore_target *target;
    int status;
};

static void ignore_problem(void *data, bool is_fatal, const char *text)
{
    (void)data, (void)is_fatal, (void)text; /* the second pass reports it */
}

static void check_config_conflicts(void *data, const struct vxc_config_value *value)
{
    struct config_reader *r = data;

    if (r->status != 0 || value->text[0] == '\0' || strcmp(value->origin, "default") == 0) {
        return;
    }
    if (strcmp(value->name, "join") == 0) {
        r->status = vxc_cli_fail(
            r->cli, VXC_EXIT_USAGE,
            "%s: this node is configured to join a running cluster, but a restore creates a new "
            "one: replace join with the initial-cluster of the restored members",
            value->origin);
    }
    for (size_t i = 0; i < SHARED_COUNT; i++) {
        const char *given = r->cli->value[shared_options[i].id];

        if (given != NULL && strcmp(value->name, vxc_options[shared_options[i].id].name) == 0 &&
            !shared_options[i].is_same(given, value->text)) {
            r->status = vxc_cli_fail(
                r->cli, VXC_EXIT_USAGE,
                "%s %s contradicts %s = %s (%s): omit the flag or change the configuration",
                shared_options[i].flag, given, value->name, value->text, value->origin);
        }
    }
}

static void report_problem(void *data, bool is_fatal, const char *text)
{
    const struct config_reader *r = data;
    char line[2 * VXC_ERROR_TEXT_MAX];

    (void)snprintf(line, sizeof line, "%s", text);
    vxc_async_output_sanitize(line); /* may contain text from the file */
    if (is_fatal) {
        (void)vxc_cli_fail(r->cli, VXC_EXIT_USAGE, "%s", line);
    } else {
        vxc_cli_print_message(r->cli, "warning: %s", line);
    }
}

[[nodiscard]] static int copy_text(struct vxc_cli *cli, const char *text, char **copy)
{
    *copy = text == NULL ? NULL : strdup(text);
    return text != NULL && *copy == NULL ? vxc_cli_fail_code(cli, VXC_ENOMEM, "") : 0;
}

static void store_value(void *data, const struct vxc_config_value *value)
{
    struct config_reader *r = data;
    struct vxc_restore_target *t = r->target;
    const struct {
        const char *name;
        char **field;
    } texts[] = {{"data", &t->data},
                 {"initial-cluster", &t->members},
                 {"secret-file", &t->secret_file},
                 {"cluster-id", &t->cluster_id},
                 {"discover", &t->discover},
                 {"tls", &t->tls}};

    check_config_conflicts(data, value);
    if (strcmp(value->name, "node-id") == 0) {
        t->node_id = value->number;
    }
    for (size_t i = 0; r->status == 0 && i < sizeof texts / sizeof texts[0]; i++) {
        if (strcmp(value->name, texts[i].name) == 0 && value->text[0] != '\0') {
            r->status = copy_text(r->cli, value->text, texts[i].field);
        }
    }
}

[[nodiscard]] static int read_configuration(struct vxc_cli *cli, struct vxc_restore_target *target)
{
    const char *path = cli->value[VXC_OPTION_CONFIG];
    const char *words[3 + 2 * SHARED_COUNT + 1] = {"vxcd", "--config", path};
    char *argv[sizeof words / sizeof words[0]];
    struct config_reader r = {.cli = cli, .target = target};
    struct stat status;
    int argc = 3;

    for (size_t i = 0; i < SHARED_COUNT; i++) {
        if (vxc_cli_has(cli, shared_options[i].id)) {
            words[argc++] = shared_options[i].flag;
            words[argc++] = cli->value[shared_options[i].id];
        }
    }
    memcpy(argv, words, sizeof argv); /* argv is not const, but it is only read */
    if (argc > 3) {
        if (stat(path, &status) == 0 && S_ISFIFO(status.st_mode)) {
            /* a pipe cannot be read twice */
            return vxc_cli_fail(
                cli, VXC_EXIT_USAGE,
                "--config %s is a pipe: move %s into the configuration, or use a regular file",
                path, words[3]);
        }
        (void)vxc_config_inspect(
            3, argv,
            &(struct vxc_config_inspect_callbacks){&r, check_config_conflicts, ignore_problem});
    }
    if (r.status == 0 &&
        !vxc_config_inspect(
            argc, argv, &(struct vxc_config_inspect_callbacks){&r, store_value, report_problem})) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "vxcd would reject this configuration: correct it first");
    }
    return r.status;
}

/* ---- flags alone ---- */

/* As vxcd does: --node-id, else VERTX_CLUSTER_NODE_ID, else 1. */
[[nodiscard]] static int read_node_id(struct vxc_cli *cli, uint64_t *id)
{
    const char *text = getenv("VERTX_CLUSTER_NODE_ID");

    if (vxc_cli_has(cli, VXC_OPTION_NODE_ID)) {
        return vxc_cli_parse_count(cli, VXC_OPTION_NODE_ID, 1, UINT32_MAX, 1, id);
    }
    *id = 1;
    if (text != NULL && *text != '\0' &&
        (vxc_text_u64(text, id) != VXC_OK || *id == 0 || *id > UINT32_MAX)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "VERTX_CLUSTER_NODE_ID \"%s\": expected a number from 1 to %" PRIu32,
                            text, UINT32_MAX);
    }
    return 0;
}

[[nodiscard]] static int read_flags(struct vxc_cli *cli, struct vxc_restore_target *target)
{
    int rv = read_node_id(cli, &target->node_id);

    rv = rv != 0 ? rv : copy_text(cli, cli->value[VXC_OPTION_DATA], &target->data);
    return rv != 0 ? rv : copy_text(cli, cli->value[VXC_OPTION_INITIAL_CLUSTER], &target->members);
}

int vxc_restore_target_read(struct vxc_cli *cli, struct vxc_restore_target *target)
{
    int rv;

    *target = (struct vxc_restore_target){.node_id = 1};
    rv = vxc_cli_has(cli, VXC_OPTION_CONFIG) ? read_configuration(cli, target)
                                             : read_flags(cli, target);
    if (rv == 0 && target->data == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "specify the node's configuration with --config FILE, or the new data "
                            "directory with --data DIR");
    }
    return rv != 0 ? rv : vxc_restore_choose_owner(cli, target);
}

void vxc_restore_target_free(struct vxc_restore_target *target)
{
    free(target->data);
    free(target->members);
    free(target->secret_file);
    free(target->tls);
    free(target->cluster_id);
    free(target->discover);
}
