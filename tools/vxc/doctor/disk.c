/* vxc doctor's checks of the data directory's volume: file system type, mount options and free
 * space.
 */
#include "tools/vxc/doctor/doctor.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/disk/capacity.h"
#include "storage/disk/volume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum {
    INSPECT_TIMEOUT_MS = 3000, /* a dead file server never responds */
    DAY_S = 24 * 3600,         /* data younger than a day gives no useful growth rate */
    DAYS_UNTIL_FULL_MIN = 14,  /* enough time to add disk space */
    /* free space, in Raft log segments, below which writes can be rejected at any moment */
    CRITICAL_SEGMENTS = 4,
    USUAL_SEGMENTS = 4,      /* segments in a log that retains no old entries */
    FORECAST_DAYS_MAX = 730, /* from here on, the estimate is reported as "years" */
    INODES_MIN = 100,        /* a node has about thirty files */
};

/* Bytes; less leaves no space for data on any file system. */
constexpr uint64_t FREE_BYTES_CRITICAL = 64ull * VXC_MIB;
/* Bytes; a write load that outpaces the state's commits can use this up in a minute. */
constexpr uint64_t FREE_BYTES_LOW = 1024ull * VXC_MIB;

struct volume_info {
    int error; /* errno, or 0 */
    enum vxc_volume kind;
    char type[VXC_VOLUME_TYPE_SIZE];
    char options[256]; /* mount options */
    bool read_only;
    uint64_t free_bytes;
    uint64_t segment_bytes;     /* Raft log segment size on this file system */
    uint64_t files, free_files; /* inodes; both 0 if not reported */
    uint64_t state_bytes;       /* allocated size of data.mdb */
    int64_t age_s;              /* age of the data; 0 if unknown */
};

/* ---- inspecting the volume, in a subprocess ---- */

/* Finds the device's mount options: the last field of a mountinfo line such as "36 35 98:0 / /srv
 * rw,noatime shared:1 - ext4 /dev/sdb1 rw,nobarrier". */
static void find_mount_options(dev_t device, char *options, size_t size)
{
    FILE *mounts = fopen("/proc/self/mountinfo", "re");
    char line[8192];

    while (mounts != NULL && fgets(line, sizeof line, mounts) != NULL) {
        const char *last = strrchr(line, ' ');
        unsigned device_major, device_minor;

        /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): from the kernel */
        if (last != NULL && sscanf(line, "%*u %*u %u:%u", &device_major, &device_minor) == 2 &&
            makedev(device_major, device_minor) == device) {
            (void)snprintf(options, size, ",%.*s,", (int)strcspn(last + 1, "\n"), last + 1);
        }
    }
    if (mounts != NULL) {
        (void)fclose(mounts); /* opened for reading */
    }
}

/* Returns the age of the log directory, which is created only once, or 0 if unknown. */
static int64_t data_age_s(int dir_fd)
{
    const struct vxc_clock *clock = vxc_clock_system();
    struct statx st;

    return statx(dir_fd, "log", 0, STATX_BTIME, &st) == 0 && (st.stx_mask & STATX_BTIME) != 0
               ? (int64_t)(clock->wall_us(clock->data) / 1000000) - st.stx_btime.tv_sec
               : 0;
}

/* Bytes by which the Raft log exceeds USUAL_SEGMENTS segments; the node releases them when it needs
 * the space. */
static uint64_t reclaimable_log_bytes(int dir_fd, uint64_t segment_bytes)
{
    const int fd = openat(dir_fd, "log", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    uint64_t bytes = 0;
    struct stat st;

    if (dir == NULL) {
        return 0; /* the descriptor is closed when this process exits */
    }
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        bytes += fstatat(fd, entry->d_name, &st, 0) == 0 ? (uint64_t)st.st_size : 0;
    }
    (void)closedir(dir);
    return bytes - vxc_min_u64(bytes, USUAL_SEGMENTS * segment_bytes);
}

static void inspect_volume(void *data, FILE *out)
{
    const char *path = data;
    struct volume_info s = {0};
    const int dir_fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    struct statvfs fs;
    struct stat st;

    if (dir_fd < 0 || fstatvfs(dir_fd, &fs) != 0 || fstat(dir_fd, &st) != 0) {
        s.error = errno;
    } else {
        s.kind = vxc_volume_of(dir_fd, s.type);
        find_mount_options(st.st_dev, s.options, sizeof s.options);
        s.read_only = (fs.f_flag & ST_RDONLY) != 0;
        s.free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
        s.segment_bytes = vxc_capacity_segment_bytes(
            (struct vxc_capacity){.total = (uint64_t)fs.f_blocks * fs.f_frsize});
        if (s.free_bytes >= CRITICAL_SEGMENTS * s.segment_bytes) {
            s.free_bytes += reclaimable_log_bytes(dir_fd, s.segment_bytes);
        }
        s.files = fs.f_files;
        s.free_files = fs.f_favail;
        s.state_bytes =
            fstatat(dir_fd, "state/data.mdb", &st, 0) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
        s.age_s = data_age_s(dir_fd);
    }
    (void)fwrite(&s, sizeof s, 1, out);
}

/* ---- file system ---- */

static bool has_file_system_type(const struct volume_info *s, const char *name)
{
    return strcmp(s->type, name) == 0;
}

static void advise_moving_to_local_disk(struct vxc_doctor *d)
{
    if (d->has_data) {
        vxc_doctor_advise(
            d,
            "stop the node, copy the whole data directory to a local disk, and start the "
            "node there",
            "cp -a %s /ANOTHER/DISK/", d->quoted_data_dir);
    } else {
        vxc_doctor_advise(d, "choose a local disk and check it",
                          "df -hT -x tmpfs -x overlay; vxc doctor --data /ANOTHER/DISK");
    }
}

static void check_file_system(struct vxc_doctor *d, const struct volume_info *s)
{
    if (s->kind == VXC_VOLUME_REMOTE) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "file system",
            "%s is on a network file system (%s), which lacks the guarantees that a node needs",
            d->data_dir, s->type);
    } else if (has_file_system_type(s, "tmpfs") || has_file_system_type(s, "ramfs")) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "file system",
                               "%s is in memory (%s): the data is lost when the host restarts",
                               d->data_dir, s->type);
    } else if (has_file_system_type(s, "overlay") || has_file_system_type(s, "aufs") ||
               has_file_system_type(s, "fuse.fuse-overlayfs")) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "file system",
            "%s is in a container's writable layer (%s): the data is deleted with the "
            "container; mount a volume there",
            d->data_dir, s->type);
    } else if (s->kind == VXC_VOLUME_DOUBTFUL) {
        vxc_doctor_add_finding(d, VXC_WARNING, "file system",
                               "%s is on %s, which may lose data even after fsync", d->data_dir,
                               s->type);
    } else {
        vxc_doctor_add_passed(d, "file system", "%s", s->type[0] != '\0' ? s->type : "local");
        return;
    }
    advise_moving_to_local_disk(d);
}

static void check_mount(struct vxc_doctor *d, const struct volume_info *s)
{
    if (s->read_only) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "file system",
                               "%s is mounted read-only, possibly because of disk errors",
                               d->data_dir);
        vxc_doctor_advise(d, "check the kernel log",
                          "dmesg | grep -i -e error -e remount | tail -n 30");
    }
    if (strstr(s->options, ",nobarrier,") != NULL || strstr(s->options, ",barrier=0,") != NULL) {
        vxc_doctor_add_finding(
            d, VXC_CRITICAL, "file system",
            "the volume of %s is mounted without write barriers: a power failure can "
            "lose acknowledged writes",
            d->data_dir);
        vxc_doctor_advise(d, "remount it with barriers, and update /etc/fstab",
                          "mount -o remount,barrier=1 \"$(findmnt -no TARGET -T %s)\"",
                          d->quoted_data_dir);
    }
}

/* ---- free space ---- */

/* Days until the state fills the volume at its average growth rate; -1 if the rate is unknown or
 * 0. */
static int64_t days_until_full(const struct volume_info *s)
{
    const uint64_t bytes_per_day =
        s->age_s < DAY_S ? 0 : s->state_bytes / (uint64_t)(s->age_s / DAY_S);

    return bytes_per_day == 0 ? -1 : (int64_t)(s->free_bytes / bytes_per_day);
}

static void check_free_space(struct vxc_doctor *d, const struct volume_info *s)
{
    const struct vxc_doctor_size_text free_space = vxc_doctor_size_text(s->free_bytes);
    char forecast[64] = "";
    const int64_t days = days_until_full(s);

    if (days >= FORECAST_DAYS_MAX) {
        (void)snprintf(forecast, sizeof forecast, "; enough for years at the average growth rate");
    } else if (days >= 0) {
        (void)snprintf(forecast, sizeof forecast,
                       "; enough for %lld days at the average growth rate", (long long)days);
    }
    if (s->free_bytes < FREE_BYTES_CRITICAL ||
        s->free_bytes < CRITICAL_SEGMENTS * s->segment_bytes) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "room",
                               "%s free for %s: the node has little or no space for new data%s",
                               free_space.text, d->data_dir, forecast);
    } else if (s->files > 0 && s->free_files < INODES_MIN) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "room",
                               "the volume of %s has only %llu free inodes", d->data_dir,
                               (unsigned long long)s->free_files);
    } else if (s->free_bytes < FREE_BYTES_LOW || (days >= 0 && days < DAYS_UNTIL_FULL_MIN)) {
        vxc_doctor_add_finding(d, VXC_WARNING, "room", "only %s free for %s%s", free_space.text,
                               d->data_dir, forecast);
    } else {
        vxc_doctor_add_passed(d, "room", "%s free%s", free_space.text, forecast);
        return;
    }
    vxc_doctor_advise(d, "find out what uses the disk space",
                      "du -xh \"$(findmnt -no TARGET -T %s)\" 2>/dev/null | sort -h | tail -n 20",
                      d->quoted_data_dir);
}

void vxc_doctor_check_disk(struct vxc_doctor *d)
{
    struct vxc_buffer output = {0};
    struct volume_info s = {.error = EIO};
    const enum vxc_subprocess_result result =
        vxc_subprocess_run(inspect_volume, d->data_dir, INSPECT_TIMEOUT_MS, &output);

    if (result == VXC_SUBPROCESS_DONE && output.size == sizeof s) {
        memcpy(&s, output.data, sizeof s);
    }
    vxc_buffer_free(&output);
    if (result == VXC_SUBPROCESS_TIMED_OUT) {
        vxc_doctor_add_finding(d, VXC_CRITICAL, "file system",
                               "the volume of %s did not respond within %d s", d->data_dir,
                               INSPECT_TIMEOUT_MS / 1000);
        vxc_doctor_advise(d, "check the kernel log", "dmesg | tail -n 30");
    } else if (s.error != 0) {
        vxc_doctor_add_inconclusive(d, "file system",
                                    "%s: %s; run as root or as the user that runs vxcd",
                                    d->data_dir, strerror(s.error));
    } else {
        check_file_system(d, &s);
        check_mount(d, &s);
        check_free_space(d, &s);
    }
}
