/* Paths that keep their meaning when the working directory or a symbolic link changes. */
#ifndef VXC_BASE_SYSTEM_PATH_H
#define VXC_BASE_SYSTEM_PATH_H

#include <stddef.h>

/* Allocates the absolute form of `path`; NULL without memory. Symbolic links are not resolved,
 * because their targets may be replaced later. The path stays relative if the process cannot reach
 * its working directory from the root, for example after dropping privileges. */
char *vxc_path_absolute(const char *path);

/* Writes a path to the same existing file that depends on no symbolic link; one without links is
 * copied unchanged. False, leaving `out` unchanged, if there is none of less than `size` bytes. */
bool vxc_path_resolve_links(const char *path, char *out, size_t size);

#endif
