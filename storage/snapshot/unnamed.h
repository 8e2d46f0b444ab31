/* Files without a name: the kernel removes them however the process ends. Mode 0600, open for
 * reading and writing. On failure these functions return -1 with errno set. */
#ifndef VXC_STORAGE_SNAPSHOT_UNNAMED_H
#define VXC_STORAGE_SNAPSHOT_UNNAMED_H

/* $TMPDIR, or /tmp. */
const char *vxc_temporary_directory(void);

/* Creates a file in `directory` that vxc_unnamed_file_link() can name later. EOPNOTSUPP: the file
 * system has no O_TMPFILE (NFS), or /proc is not mounted. */
[[nodiscard]] int vxc_unnamed_file_open(const char *directory);
/* Gives the file a name, which must not exist; `directory` is as in linkat(2). Returns 0. */
[[nodiscard]] int vxc_unnamed_file_link(int fd, int directory, const char *path);

/* Creates a file in the temporary directory that never gets a name. Works on every file system. */
[[nodiscard]] int vxc_unnamed_file_open_in_tmpdir(void);

#endif
