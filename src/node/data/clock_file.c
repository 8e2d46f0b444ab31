#define _GNU_SOURCE /* pthread_setname_np */
#include "node/data/clock_file.h"

#include "base/bytes.h"
#include "base/crc.h"
#include "base/memory.h"
#include "base/system/fork.h"
#include "base/system/thread.h"
#include "net/loop.h"
#include "storage/disk/disk.h"
#include "storage/snapshot/snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum {
    FORMAT = 1,
    AT_FORMAT = 8,
    AT_INCARNATION = 12,
    AT_LIFE = 20,
    AT_BOOT_ID = 28,
    AT_BOOT_NS = 44,
    AT_WALL_US = 52,
    AT_TIME_MS = 60,
    AT_INDEX = 68,
    AT_TERM = 76,
    AT_STAMP_MS = 84,
    AT_PRIMARY_TERM = 92,
    AT_COMPACTED = 100,
    AT_PRECEDING_INDEX = 104,
    AT_PRECEDING_TERM = 112,
    AT_CRC = 120,
    FILE_SIZE = 124,
};
static const char magic[8] = {'v', 'x', 'c', ' ', 't', 'i', 'm', 'e'};

struct vxc_clock_file {
    struct vxc_loop *loop;
    int fd; /* -1 = the file could not be opened */
    uint64_t incarnation, life;
    uint8_t boot_id[VXC_BOOT_ID_SIZE];
    struct vxc_time_record record; /* the latest record; constant while `pending` */

    pthread_t thread; /* started by the first asynchronous write */
    bool has_thread;
    pthread_mutex_t lock; /* protects the following fields */
    pthread_cond_t changed;
    bool pending;
    bool closing;
};

/* ---- the boot id ---- */

/* Returns the number of bytes, or -1 with errno. */
static ssize_t read_proc(const char *path, uint8_t *bytes, size_t capacity)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size;

    if (fd < 0) {
        return -1;
    }
    size = read(fd, bytes, capacity);
    (void)close(fd); /* read-only */
    return size;
}

/* A time namespace shifts the boot clock, so its offsets are part of the clock's identity. */
static void read_boot_id(uint8_t id[VXC_BOOT_ID_SIZE])
{
    uint8_t text[256];
    uint8_t hash[32];
    const ssize_t boot = read_proc("/proc/sys/kernel/random/boot_id", text, sizeof text / 2);
    ssize_t offsets;

    if (boot <= 0) {
        return;
    }
    offsets = read_proc("/proc/self/timens_offsets", text + boot, sizeof text / 2);
    if (offsets < 0 && errno != ENOENT) { /* ENOENT: the kernel has no time namespaces */
        return;
    }
    vxc_sha256(vxc_slice(text, (size_t)(boot + (offsets < 0 ? 0 : offsets))), hash);
    memcpy(id, hash, VXC_BOOT_ID_SIZE);
}

/* ---- the file ---- */

static bool read_record(int fd, uint64_t incarnation, uint64_t life, struct vxc_time_record *record)
{
    uint8_t raw[FILE_SIZE];

    if (vxc_disk_read(fd, 0, raw, sizeof raw) != 0 ||
        vxc_load_u32(raw + AT_CRC) != vxc_crc32(0, raw, AT_CRC) ||
        memcmp(raw, magic, sizeof magic) != 0 || vxc_load_u32(raw + AT_FORMAT) != FORMAT ||
        vxc_load_u64(raw + AT_INCARNATION) != incarnation || vxc_load_u64(raw + AT_LIFE) != life) {
        return false;
    }
    memcpy(record->reading.boot_id, raw + AT_BOOT_ID, VXC_BOOT_ID_SIZE);
    record->reading.boot_ns = vxc_load_u64(raw + AT_BOOT_NS);
    record->reading.wall_us = vxc_load_u64(raw + AT_WALL_US);
    record->time_ms = vxc_load_u64(raw + AT_TIME_MS);
    record->entry.index = vxc_load_u64(raw + AT_INDEX);
    record->entry.term = vxc_load_u64(raw + AT_TERM);
    record->entry.stamp_ms = vxc_load_u64(raw + AT_STAMP_MS);
    record->entry.compacted = vxc_load_u32(raw + AT_COMPACTED) != 0;
    record->primary_term = vxc_load_u64(raw + AT_PRIMARY_TERM);
    record->preceding.index = vxc_load_u64(raw + AT_PRECEDING_INDEX);
    record->preceding.term = vxc_load_u64(raw + AT_PRECEDING_TERM);
    return true;
}

bool vxc_clock_file_read(int directory, uint64_t incarnation, uint64_t life,
                         struct vxc_time_record *record)
{
    const int fd = openat(directory, "clock", O_RDONLY | O_CLOEXEC);
    const bool is_valid = fd >= 0 && read_record(fd, incarnation, life, record);

    if (fd >= 0) {
        (void)close(fd); /* read-only */
    }
    return is_valid && record->entry.term != 0;
}

static void write_record(const struct vxc_clock_file *file)
{
    const struct vxc_time_record *record = &file->record;
    uint8_t raw[FILE_SIZE];

    memcpy(raw, magic, sizeof magic);
    vxc_store_u32(raw + AT_FORMAT, FORMAT);
    vxc_store_u64(raw + AT_INCARNATION, file->incarnation);
    vxc_store_u64(raw + AT_LIFE, file->life);
    memcpy(raw + AT_BOOT_ID, record->reading.boot_id, VXC_BOOT_ID_SIZE);
    vxc_store_u64(raw + AT_BOOT_NS, record->reading.boot_ns);
    vxc_store_u64(raw + AT_WALL_US, record->reading.wall_us);
    vxc_store_u64(raw + AT_TIME_MS, record->time_ms);
    vxc_store_u64(raw + AT_INDEX, record->entry.index);
    vxc_store_u64(raw + AT_TERM, record->entry.term);
    vxc_store_u64(raw + AT_STAMP_MS, record->entry.stamp_ms);
    vxc_store_u64(raw + AT_PRIMARY_TERM, record->primary_term);
    vxc_store_u32(raw + AT_COMPACTED, record->entry.compacted);
    vxc_store_u64(raw + AT_PRECEDING_INDEX, record->preceding.index);
    vxc_store_u64(raw + AT_PRECEDING_TERM, record->preceding.term);
    vxc_store_u32(raw + AT_CRC, vxc_crc32(0, raw, AT_CRC));
    if (file->fd >= 0 && vxc_disk_write(file->fd, 0, raw, sizeof raw) != 0) {
        /* The old record must not remain. If this fails too, the disk accepts no log entries
         * either. */
        (void)vxc_disk_truncate_to_zero(file->fd);
    }
}

static void *run_writer(void *data)
{
    struct vxc_clock_file *file = data;

    (void)pthread_setname_np(pthread_self(), "vxc-clock"); /* only for diagnostics */
    (void)pthread_mutex_lock(&file->lock);
    while (file->pending || !file->closing) {
        if (!file->pending) {
            (void)pthread_cond_wait(&file->changed, &file->lock);
            continue;
        }
        (void)pthread_mutex_unlock(&file->lock);
        write_record(file);
        (void)pthread_mutex_lock(&file->lock);
        file->pending = false;
        (void)pthread_cond_broadcast(&file->changed);
        vxc_loop_wake(file->loop);
    }
    (void)pthread_mutex_unlock(&file->lock);
    return NULL;
}

static bool store_record(void *data, const struct vxc_time_record *record, bool wait)
{
    struct vxc_clock_file *file = data;
    bool accepted;

    if (!wait && !file->has_thread) {
        file->has_thread = vxc_thread_create(&file->thread, run_writer, file) == 0;
    }
    (void)pthread_mutex_lock(&file->lock);
    while (wait && file->pending) {
        (void)pthread_cond_wait(&file->changed, &file->lock);
    }
    accepted = !file->pending;
    if (accepted) {
        file->record = *record;
        if (wait || !file->has_thread) {
            write_record(file);
        } else {
            file->pending = true;
            (void)pthread_cond_broadcast(&file->changed);
        }
    }
    (void)pthread_mutex_unlock(&file->lock);
    return accepted;
}

static bool is_storing(void *data)
{
    struct vxc_clock_file *file = data;
    bool pending;

    (void)pthread_mutex_lock(&file->lock);
    pending = file->pending;
    (void)pthread_mutex_unlock(&file->lock);
    return pending;
}

int vxc_clock_file_open(const struct vxc_identity *identity, struct vxc_loop *loop,
                        struct vxc_clock_file **file, struct vxc_error *err)
{
    struct vxc_clock_file *opened = vxc_calloc(1, sizeof *opened);
    char path[1200];

    if (opened == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_init(&opened->lock, NULL); /* neither can fail without attributes */
    (void)pthread_cond_init(&opened->changed, NULL);
    opened->loop = loop;
    opened->incarnation = identity->incarnation;
    opened->life = identity->life;
    read_boot_id(opened->boot_id);
    vxc_identity_path(identity, "clock", path);
    opened->fd = vxc_fork_safe_open(AT_FDCWD, path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK);
    if (opened->fd >= 0) {
        (void)read_record(opened->fd, opened->incarnation, opened->life - 1, &opened->record);
        /* rewrite the record under this start's number, so that the next start accepts it even if
         * this one fails */
        write_record(opened);
    }
    *file = opened;
    return 0;
}

void vxc_clock_file_close(struct vxc_clock_file *file)
{
    if (file == NULL) {
        return;
    }
    if (file->has_thread) {
        (void)pthread_mutex_lock(&file->lock);
        file->closing = true;
        (void)pthread_cond_broadcast(&file->changed);
        (void)pthread_mutex_unlock(&file->lock);
        (void)pthread_join(file->thread, NULL);
    }
    if (file->fd >= 0) {
        (void)close(file->fd); /* nothing was flushed, so there is no error to report */
    }
    (void)pthread_cond_destroy(&file->changed);
    (void)pthread_mutex_destroy(&file->lock);
    vxc_free(file);
}

struct vxc_time_options vxc_clock_file_options(struct vxc_clock_file *file, bool trust_wall_clock)
{
    struct vxc_time_options options = {.record = file->record,
                                       .trust_wall_clock = trust_wall_clock,
                                       .data = file,
                                       .store = store_record,
                                       .is_storing = is_storing};

    memcpy(options.boot_id, file->boot_id, sizeof options.boot_id);
    return options;
}
