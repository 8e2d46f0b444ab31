#include "path.h"

#include "base/memory.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

char *vxc_path_absolute(const char *path)
{
    char directory[PATH_MAX];

    if (path[0] == '/' || path[0] == '\0' || getcwd(directory, sizeof directory) == NULL ||
        faccessat(AT_FDCWD, directory, X_OK, AT_EACCESS) != 0) {
        return vxc_strdup(path);
    }
    if (strncmp(path, "./", 2) == 0) {
        path += 2;
    }
    return vxc_format("%s/%s", strcmp(directory, "/") == 0 ? "" : directory, path);
}

static bool contains_link(const char *path)
{
    char prefix[PATH_MAX];
    struct stat status;

    (void)snprintf(prefix, sizeof prefix, "%s", path);
    for (char *end = prefix + strlen(prefix); end != NULL; end = strrchr(prefix, '/')) {
        *end = '\0';
        if (lstat(prefix, &status) == 0 && S_ISLNK(status.st_mode)) {
            return true;
        }
    }
    return false;
}

bool vxc_path_resolve_links(const char *path, char *out, size_t size)
{
    char real[PATH_MAX];
    const char *resolved = contains_link(path) ? realpath(path, real) : path;
    struct stat given, found;

    /* The text of a link in /proc can name another file than the one it leads to. */
    if (resolved == NULL || strlen(resolved) >= size || stat(path, &given) != 0 ||
        stat(resolved, &found) != 0 || given.st_dev != found.st_dev ||
        given.st_ino != found.st_ino) {
        return false;
    }
    memcpy(out, resolved, strlen(resolved) + 1);
    return true;
}
