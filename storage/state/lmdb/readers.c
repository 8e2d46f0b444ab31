#include "storage/state/lmdb/readers.h"

#include <stdlib.h>

#include "base/minmax.h"

struct reader_table_scan {
    int own_pid;
    struct vxc_lmdb_readers readers;
};

/* A slot is "PID THREAD TXNID", with "-" for a reset transaction. No other line starts with a
 * number. */
static int parse_reader_line(const char *line, void *data)
{
    struct reader_table_scan *search = data;
    struct vxc_lmdb_readers *readers = &search->readers;
    char *at;
    char *end;
    const long pid = strtol(line, &at, 10);
    uint64_t txnid;

    if (pid <= 0) {
        return 0;
    }
    (void)strtoull(at, &at, 16); /* the thread */
    txnid = strtoull(at, &end, 10);
    if (end == at) {
        txnid = VXC_LMDB_NO_TXN;
    }
    if (pid == search->own_pid) {
        readers->own_slots++;
        readers->own_txnid = vxc_min_u64(readers->own_txnid, txnid);
    } else if (txnid < readers->other_txnid) {
        readers->other_txnid = txnid;
        readers->other_pid = (int)pid;
    }
    return 0;
}

struct vxc_lmdb_readers vxc_lmdb_readers(MDB_env *env, int own_pid)
{
    struct reader_table_scan search = {
        own_pid, {.own_txnid = VXC_LMDB_NO_TXN, .other_txnid = VXC_LMDB_NO_TXN}};

    (void)mdb_reader_list(env, parse_reader_line, &search); /* fails only if the callback does */
    return search.readers;
}
