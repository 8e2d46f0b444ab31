#include "storage/state/lmdb/spill.h"

#include <stdint.h>
#include <string.h>

#include "base/check.h"

/* In bytes. LMDB estimates twice the size of a put, so this one exceeds its limit on modified pages
 * and forces a spill, even with 32 KiB pages. */
enum { OVERSIZED_PUT = INT32_MAX };

/* Forces a spill with a huge put. LMDB spills first, then rejects the put because it would replace
 * a named database. */
int vxc_lmdb_spill(MDB_txn *txn, const char *database)
{
    MDB_val key = {strlen(database), (void *)(uintptr_t)database};
    MDB_val value = {OVERSIZED_PUT, NULL};
    MDB_dbi names;
    int rc = mdb_dbi_open(txn, NULL, 0, &names);

    if (rc != 0) {
        return rc;
    }
    rc = mdb_put(txn, names, &key, &value, MDB_RESERVE);
    vxc_check(rc != 0); /* such a transaction must never commit */
    return rc == MDB_INCOMPATIBLE ? 0 : rc;
}
