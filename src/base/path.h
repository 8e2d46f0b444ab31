/* Paths that keep their meaning when the host program changes its working directory. */
#ifndef VXC_BASE_PATH_H
#define VXC_BASE_PATH_H

/* Allocates the absolute form of `path`; NULL without memory. Symbolic links are not resolved,
 * because their targets may be replaced later. The path stays relative if the process cannot reach
 * its working directory from the root, for example after dropping privileges. */
char *vxc_path_absolute(const char *path);

#endif
