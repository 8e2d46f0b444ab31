/* Row keys as the table stores them: the database in one byte, then the key. In a database of
 * objects, the id and the generation are shortened from 16 bytes to usually two, which saves a
 * ninth of the memory of a small entry.
 *
 * Different keys have different packed keys. Those of valid rows sort by memcmp in the order of the
 * store: by database, then by key. */
#ifndef VXC_STORAGE_STATE_TABLE_PACKED_KEY_H
#define VXC_STORAGE_STATE_TABLE_PACKED_KEY_H

#include "storage/state/row.h"

/* The database, and a size byte each for the id and the generation. */
enum { VXC_PACKED_KEY_SIZE_MAX = 3 + VXC_ROW_KEY_SIZE_MAX };

struct vxc_packed_key {
    uint8_t data[VXC_PACKED_KEY_SIZE_MAX];
};

/* The result is in `buffer`. */
struct vxc_slice vxc_key_pack(enum vxc_database db, struct vxc_slice key,
                              struct vxc_packed_key *buffer);
/* Packs a lower bound for a search; `from` may end within the id or the generation. A valid row is
 * at or after the result exactly if its key is at or after `from`. */
struct vxc_slice vxc_key_pack_bound(enum vxc_database db, struct vxc_slice from,
                                    struct vxc_packed_key *buffer);
/* The result is in `buffer` or part of `packed`. */
struct vxc_slice vxc_key_unpack(struct vxc_slice packed, struct vxc_row_key *buffer);

static inline enum vxc_database vxc_packed_database(struct vxc_slice packed)
{
    return (enum vxc_database)packed.data[0];
}

#endif
