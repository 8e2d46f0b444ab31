#include "storage/state/inspection.h"

#include "base/memory.h"
#include "storage/state/lmdb/pages.h"
#include "storage/state/store/internal.h"
#include "storage/state/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct vxc_inspection {
    char *path, *data_path, *lock_path;
    int fd; /* of data.mdb; opened before the environment, to detect a replacement in between */
    MDB_env *env;
    int env_pid;
    MDB_txn *txn;
    int lock_error;
    bool invalid;
};

/* ---- validity ---- */

enum file_identity { SAME, MISSING, REPLACED };

static enum file_identity compare_file_identity(const char *path, int fd)
{
    struct stat named, opened;

    if (stat(path, &named) != 0) {
        return MISSING;
    }
    return fstat(fd, &opened) == 0 && named.st_dev == opened.st_dev && named.st_ino == opened.st_ino
               ? SAME
               : REPLACED;
}

/* Whether every writer so far has used our lock file. Such a writer records each commit there,
 * immediately after it has written the meta page. */
static bool writers_share_our_lock_file(const struct vxc_inspection *i, uint64_t last_txnid)
{
    const struct vxc_lmdb_lock *lock = vxc_lmdb_lock_of(i->env);

    if (lock == NULL) {
        return false;
    }
    const enum file_identity lock_file =
        compare_file_identity(i->lock_path, vxc_lmdb_lock_fd(lock));

    if (lock_file == SAME) {
        return last_txnid <= vxc_lmdb_lock_txnid(lock) + 1;
    }
    /* lock.mdb was deleted or replaced. A writer with a new one overwrites pages before its first
     * commit is visible, unless data.mdb was replaced too (by a compaction or a snapshot): the old
     * file is then never written again. */
    return last_txnid <= vxc_lmdb_lock_txnid(lock) &&
           (lock_file == MISSING || compare_file_identity(i->data_path, i->fd) != SAME);
}

bool vxc_inspection_is_valid(struct vxc_inspection *i)
{
    const uint64_t last_txnid = vxc_lmdb_last_txnid(i->env);

    /* LMDB preserves the last two commits even without a reader. */
    if (last_txnid > mdb_txn_id(i->txn) + 1 && !writers_share_our_lock_file(i, last_txnid)) {
        i->invalid = true;
    }
    return !i->invalid;
}

/* ---- opening ---- */

[[nodiscard]] static int open_env_and_begin_read(struct vxc_inspection *i)
{
    const unsigned flags = MDB_RDONLY | MDB_NOTLS | MDB_NORDAHEAD;
    int rc = vxc_lmdb_open(i->path, flags, 0, &i->env, &i->env_pid);

    if (rc == EROFS || rc == EACCES || rc == EPERM) {
        i->lock_error = rc;
        rc = vxc_lmdb_open(i->path, flags | MDB_NOLOCK, 0, &i->env, &i->env_pid);
    }
    return rc != 0 ? rc : vxc_lmdb_begin(i->env, MDB_RDONLY, &i->txn);
}

[[nodiscard]] static int open_files(struct vxc_inspection *i, struct vxc_error *err)
{
    struct vxc_pages_meta meta;
    int rv = vxc_verify_state_exists(i->path, err);

    if (rv != 0) {
        return rv;
    }
    i->fd = open(i->data_path, O_RDONLY | O_CLOEXEC);
    if (i->fd < 0) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", i->data_path,
                             strerror(errno));
    }
    rv = vxc_pages_read_meta(i->fd, i->data_path, &meta, err);
    if (rv != 0) {
        return rv;
    }
    const int rc = open_env_and_begin_read(i);

    if (rc == 0) {
        return 0;
    }
    /* A corrupt page count can exceed the address space. */
    if (meta.last_page > meta.file_size) {
        rv = vxc_inspection_verify(i, err);
    }
    return rv != 0 ? rv
                   : vxc_store_set_error(&(struct vxc_store){.path = i->path}, err, rc, "open");
}

static bool was_replaced(const struct vxc_inspection *i, int directory)
{
    const struct vxc_lmdb_lock *lock = i->env != NULL ? vxc_lmdb_lock_of(i->env) : NULL;

    return (directory >= 0 && compare_file_identity(i->path, directory) != SAME) ||
           (i->fd >= 0 && compare_file_identity(i->data_path, i->fd) != SAME) ||
           (lock != NULL && compare_file_identity(i->lock_path, vxc_lmdb_lock_fd(lock)) != SAME);
}

[[nodiscard]] static int open_and_detect_replacement(struct vxc_inspection *i,
                                                     struct vxc_error *err)
{
    const int directory = open(i->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = open_files(i, err);

    if (was_replaced(i, directory)) {
        rv = vxc_error_set(err, VXC_EBUSY,
                           "%s: the running node replaced the state while it was being opened; "
                           "retry",
                           i->path);
    }
    if (directory >= 0) {
        (void)close(directory); /* read-only */
    }
    return rv;
}

int vxc_inspection_open(const char *path, struct vxc_inspection **inspection, struct vxc_error *err)
{
    struct vxc_inspection *i = vxc_malloc(sizeof *i);
    int rv;

    if (i == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    *i = (struct vxc_inspection){.path = vxc_strdup(path),
                                 .data_path = vxc_format("%s/data.mdb", path),
                                 .lock_path = vxc_format("%s/lock.mdb", path),
                                 .fd = -1};
    rv = i->path == NULL || i->data_path == NULL || i->lock_path == NULL
             ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
             : vxc_store_check_lmdb_version(err);
    rv = rv != 0 ? rv : open_and_detect_replacement(i, err);
    if (rv != 0) {
        vxc_inspection_close(i);
        return rv;
    }
    *inspection = i;
    return 0;
}

void vxc_inspection_close(struct vxc_inspection *i)
{
    if (i == NULL) {
        return;
    }
    if (i->txn != NULL) {
        mdb_txn_abort(i->txn);
    }
    if (i->env != NULL) {
        vxc_lmdb_close(i->env, i->env_pid);
    }
    if (i->fd >= 0) {
        (void)close(i->fd); /* read-only */
    }
    vxc_free(i->path);
    vxc_free(i->data_path);
    vxc_free(i->lock_path);
    vxc_free(i);
}

/* ---- reading ---- */

int vxc_inspection_lock_file_errno(const struct vxc_inspection *i)
{
    return i->lock_error;
}

int vxc_inspection_verify(const struct vxc_inspection *i, struct vxc_error *err)
{
    struct vxc_verify_report report;

    return vxc_verify_file_in_child(i->fd, i->data_path, NULL, &report, err);
}

struct MDB_env *vxc_inspection_env(const struct vxc_inspection *i)
{
    return i->env;
}
