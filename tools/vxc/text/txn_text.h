/* Parses the JSON text of a transaction, as described in data/txn.c, into a request.
 *
 * No member is ignored: unknown ones are rejected, and if a condition has several comparisons, all
 * must hold.
 */
#ifndef VXC_TOOLS_TEXT_TXN_TEXT_H
#define VXC_TOOLS_TEXT_TXN_TEXT_H

#include "base/limits.h"
#include "tools/vxc/cli.h"

#include <jansson.h>

/* Owns everything that the request borrows, so it must live until the request is sent. */
struct vxc_txn {
    struct vxc_cli *cli;
    struct vxc_slice text;       /* UTF-8 */
    struct vxc_buffer converted; /* owns the text when the file had another encoding */
    json_t *root;
    struct vxc_buffer *decoded; /* the values of base64 members */
    size_t decoded_count;
    struct vxc_condition_on compares[VXC_TRANSACTION_OPS_MAX];
    struct vxc_request calls[2][VXC_TRANSACTION_OPS_MAX]; /* then, else */
    size_t counts[2];
    size_t compares_count;
};

/* Reads the file at `path`, or standard input ("-"). Returns 0, or an exit status after printing
 * the error. Free `txn` in any case. */
[[nodiscard]] int vxc_txn_load(struct vxc_txn *txn, struct vxc_cli *cli, const char *path);
void vxc_txn_free(struct vxc_txn *txn);

#endif
