/* Chooses the owner of the restored files: the account that will run the node. No vxcd option names
 * it, so root infers it from files that only this account can use. docs/operators/backup.md lists
 * the rules in the same order.
 */
#include "tools/vxc/snapshot/restore_target.h"

#include "tools/vxc/text/text.h"

#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The account and paths of the packaged service. */
#define SERVICE_USER   "vertx-cluster"
#define SERVICE_DATA   "/var/lib/vertx-cluster"
#define SERVICE_CONFIG "/etc/vertx-cluster"

static bool read_id(const char *text, uint32_t *id)
{
    uint64_t number;

    if (vxc_text_u64(text, &number) != VXC_OK || number >= UINT32_MAX) {
        return false;
    }
    *id = (uint32_t)number;
    return true;
}

/* USER[:GROUP], by name or number. */
[[nodiscard]] static int parse_owner(struct vxc_cli *cli, struct vxc_restore_target *t)
{
    const char *text = cli->value[VXC_OPTION_OWNER];
    const size_t size = strcspn(text, ":");
    const char *group_name = text + size + (text[size] == ':');
    const struct passwd *user;
    char name[LOGIN_NAME_MAX];

    (void)snprintf(name, sizeof name, "%.*s", (int)size, text);
    user = getpwnam(name);
    if (user != NULL) {
        t->user = user->pw_uid;
    } else if (read_id(name, &t->user)) {
        user = getpwuid(t->user);
    } else {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--owner %s: no such user", text);
    }
    t->group = user != NULL ? user->pw_gid : t->user;
    if (*group_name != '\0') {
        const struct group *group = getgrnam(group_name);

        if (group != NULL) {
            t->group = group->gr_gid;
        } else if (!read_id(group_name, &t->group)) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--owner %s: no such group", text);
        }
    }
    if (geteuid() != 0 && t->user != geteuid()) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--owner %s: only root can create files for another user", text);
    }
    t->owner_source = "--owner";
    return 0;
}

static bool infer_owner_from_file(struct vxc_restore_target *t, const char *path,
                                  const char *source)
{
    struct stat status;

    if (path == NULL || stat(path, &status) != 0 || status.st_uid == 0) {
        return false;
    }
    t->user = status.st_uid;
    t->group = status.st_gid;
    t->owner_source = source;
    return true;
}

static bool is_within(const char *path, const char *directory)
{
    const size_t size = strlen(directory);
    char resolved[PATH_MAX];

    if (path == NULL) {
        return false;
    }
    path = path[0] != '/' && realpath(path, resolved) != NULL ? resolved : path;
    return strncmp(path, directory, size) == 0 && (path[size] == '\0' || path[size] == '/');
}

static bool infer_service_account_owner(struct vxc_restore_target *t, const char *config)
{
    const struct passwd *user =
        is_within(t->data, SERVICE_DATA) || is_within(config, SERVICE_CONFIG)
            ? getpwnam(SERVICE_USER)
            : NULL;

    if (user == NULL) {
        return false;
    }
    t->user = user->pw_uid;
    t->group = user->pw_gid;
    t->owner_source = "the service account";
    return true;
}

static void infer_owner(struct vxc_restore_target *t, const char *config)
{
    char key[PATH_MAX], parent[PATH_MAX];

    (void)snprintf(key, sizeof key, "%s/tls.key", t->tls != NULL ? t->tls : "");
    (void)snprintf(parent, sizeof parent, "%s", t->data);
    (void)(infer_owner_from_file(t, t->data, "the owner of the directory") ||
           infer_service_account_owner(t, config) ||
           infer_owner_from_file(t, t->secret_file, "the owner of the secret file") ||
           infer_owner_from_file(t, t->tls != NULL ? key : NULL, "the owner of the TLS key") ||
           infer_owner_from_file(t, dirname(parent), "the owner of the parent directory") ||
           infer_owner_from_file(t, config, "the owner of the configuration file"));
}

static void format_owner(struct vxc_restore_target *t)
{
    const struct passwd *user = getpwuid(t->user);
    const struct group *group = getgrgid(t->group);
    char user_id[16], group_id[16];

    (void)snprintf(user_id, sizeof user_id, "%u", (unsigned)t->user);
    (void)snprintf(group_id, sizeof group_id, "%u", (unsigned)t->group);
    (void)snprintf(t->owner, sizeof t->owner, "%.32s:%.32s", user != NULL ? user->pw_name : user_id,
                   group != NULL ? group->gr_name : group_id);
}

int vxc_restore_choose_owner(struct vxc_cli *cli, struct vxc_restore_target *t)
{
    int rv = 0;

    t->user = geteuid();
    t->group = getegid();
    if (vxc_cli_has(cli, VXC_OPTION_OWNER)) {
        rv = parse_owner(cli, t);
    } else if (t->user == 0) {
        infer_owner(t, cli->value[VXC_OPTION_CONFIG]);
    }
    format_owner(t);
    return rv;
}
