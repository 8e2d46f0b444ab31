/* Releasing the page buffers of a write transaction before it commits.
 *
 * LMDB holds up to 131,072 modified pages in memory. It writes them earlier ("spills") only if a
 * put might exceed that number, and has no function to request this. Spilled pages belong to no
 * committed state, so writing them early does not affect crash safety. */
#ifndef VXC_STORAGE_STATE_LMDB_SPILL_H
#define VXC_STORAGE_STATE_LMDB_SPILL_H

#include <lmdb.h>

/* Writes the modified pages to the file, without a flush, and invalidates the values that were read
 * from the transaction. `database` names any existing database. Returns LMDB codes. */
[[nodiscard]] int vxc_lmdb_spill(MDB_txn *txn, const char *database);

#endif
