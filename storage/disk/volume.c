#include "storage/disk/volume.h"

#include <linux/magic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

/* The kernel's headers have these since Linux 5.17. */
#ifndef CIFS_SUPER_MAGIC
#define CIFS_SUPER_MAGIC 0xFF534D42
#endif
#ifndef SMB2_SUPER_MAGIC
#define SMB2_SUPER_MAGIC 0xFE534D42
#endif

/* Prefixes of type names, so "nfs" also matches nfs4. */
static const char *const remote[] = {
    "nfs",         "cifs",          "smb",           "afs",        "coda",
    "ncp",         "davfs",         "fuse.sshfs",    "fuse.s3",    "fuse.gcsfuse",
    "fuse.goofys", "fuse.rclone",   "fuse.curl",     "fuse.davfs", "fuse.smb",
    "fuse.nfs",    "fuse.blobfuse", "fuse.mount-s3", "fuse.s3fs",  "fuse.geesefs"};
static const char *const doubtful[] = {"fuse.",  "9p",     "virtiofs", "ceph",   "vboxsf",
                                       "vmhgfs", "prl_fs", "lustre",   "beegfs", "gpfs"};
/* FUSE file systems that are local. */
static const char *const local[] = {"fuse.fuse-overlayfs", "fuseblk"};

static bool has_any_prefix(const char *type, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strncmp(type, names[i], strlen(names[i])) == 0) {
            return true;
        }
    }
    return false;
}

enum vxc_volume vxc_volume_classify(const char *type)
{
    if (has_any_prefix(type, local, sizeof local / sizeof local[0])) {
        return VXC_VOLUME_LOCAL;
    }
    if (has_any_prefix(type, remote, sizeof remote / sizeof remote[0])) {
        return VXC_VOLUME_REMOTE;
    }
    return strcmp(type, "fuse") == 0 ||
                   has_any_prefix(type, doubtful, sizeof doubtful / sizeof doubtful[0])
               ? VXC_VOLUME_DOUBTFUL
               : VXC_VOLUME_LOCAL;
}

/* Fallback without /proc: recognizes the most important types by their magic numbers. */
static const char *type_name_from_magic(int fd)
{
    struct statfs fs;

    if (fstatfs(fd, &fs) != 0) {
        return "";
    }
    switch ((uint32_t)fs.f_type) {
    case NFS_SUPER_MAGIC:
        return "nfs";
    case SMB_SUPER_MAGIC:
    case SMB2_SUPER_MAGIC:
    case CIFS_SUPER_MAGIC:
        return "cifs";
    case V9FS_MAGIC:
        return "9p";
    default:
        return "";
    }
}

/* A line is "36 35 98:0 /root /mount options fields… - type source options". */
static bool find_type_in_mountinfo(FILE *mounts, dev_t device, char type[VXC_VOLUME_TYPE_SIZE])
{
    char line[8192];
    bool found = false;

    while (fgets(line, sizeof line, mounts) != NULL) {
        const char *end = strstr(line, " - ");
        unsigned device_major;
        unsigned device_minor;

        /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): from the kernel */
        if (end != NULL && sscanf(line, "%*u %*u %u:%u", &device_major, &device_minor) == 2 &&
            makedev(device_major, device_minor) == device && sscanf(end, " - %63s", type) == 1) {
            found = true;
        }
    }
    return found;
}

enum vxc_volume vxc_volume_of(int fd, char type[VXC_VOLUME_TYPE_SIZE])
{
    FILE *mounts = fopen("/proc/self/mountinfo", "re");
    struct stat st;
    bool found = false;

    type[0] = '\0';
    if (mounts != NULL) {
        found = fstat(fd, &st) == 0 && find_type_in_mountinfo(mounts, st.st_dev, type);
        (void)fclose(mounts); /* opened for reading */
    }
    if (!found) {
        (void)snprintf(type, VXC_VOLUME_TYPE_SIZE, "%s", type_name_from_magic(fd));
    }
    return vxc_volume_classify(type);
}

int vxc_volume_check(int fd, const char *path, struct vxc_error *err)
{
    char type[VXC_VOLUME_TYPE_SIZE];

    if (vxc_volume_of(fd, type) != VXC_VOLUME_REMOTE) {
        return 0;
    }
    return vxc_error_set(
        err, VXC_EUNSUPPORTED,
        "%s: network file systems (%s) do not provide the guarantees that a node requires: use a "
        "directory on a local disk or a block device (iSCSI, cloud volume)",
        path, type);
}
