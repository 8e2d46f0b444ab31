/* A backup directory with real snapshot files, saved from an empty state. */
#ifndef VXC_TESTS_UNIT_NODE_BACKUP_FIXTURE_H
#define VXC_TESTS_UNIT_NODE_BACKUP_FIXTURE_H

#include "lib/environment.h"
#include "node/backup/directory.h"

#define HOUR   UINT64_C(3600000)
#define DAY    (24 * HOUR)
#define MONDAY UINT64_C(1893974400000) /* 2030-01-07T00:00:00Z */

enum { NODE_ID = 7, INCARNATION = 0x1234 };

struct fixture {
    char path[192];
    struct vxc_store *store;
    struct vxc_backup_history history; /* with one member: NODE_ID, INCARNATION */
    struct vxc_backup_dir dir;
    struct vxc_snapshot_write_options writer; /* that member, unless a test changes it */
    struct vxc_error err;
};

void init(struct fixture *f);
void deinit(struct fixture *f);

void save(struct fixture *f, uint64_t unix_ms, uint64_t index, char name[VXC_BACKUP_NAME_MAX]);
void truncate_backup(const struct fixture *f, const char *name);
/* Changes one byte between header and trailer. */
void corrupt_backup(const struct fixture *f, const char *name);

#endif
