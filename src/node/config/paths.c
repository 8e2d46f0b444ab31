/* Checks of the directories that options name, shared by the node and `vxc config check`. */
#include "node/config/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static bool is_within(const char *path, const char *directory)
{
    size_t size = strlen(directory);

    while (size > 1 && directory[size - 1] == '/') {
        size--;
    }
    return strncmp(path, directory, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

int vxc_config_check_backup_path(const char *backup, const char *data, struct vxc_error *err)
{
    if (backup[0] == '\0' || strstr(backup, "..") != NULL || !is_within(backup, data)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "--backup: %s is inside the data directory and would be lost with it; "
                         "choose another directory, preferably on another disk",
                         backup);
}

int vxc_config_check_backup_directory(const char *backup, const char *data, struct vxc_error *err)
{
    char *real_backup = realpath(backup, NULL);
    char *real_data = realpath(data, NULL);
    struct stat status;
    int rv = 0;

    if (stat(backup, &status) == 0 && !S_ISDIR(status.st_mode)) {
        rv = vxc_error_set(err, VXC_EINVAL, "--backup: %s is not a directory", backup);
    } else if (real_backup != NULL && real_data != NULL) {
        rv = vxc_config_check_backup_path(real_backup, real_data, err);
    }
    free(real_backup);
    free(real_data);
    return rv;
}
