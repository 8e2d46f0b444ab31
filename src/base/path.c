#include "path.h"

#include "memory.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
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
