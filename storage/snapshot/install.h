/* Replaces a node's state with a received snapshot, so that a crash at any point is recoverable.
 *
 *   DATA/incoming/state   the new state: unpacked, verified, flushed
 *   DATA/install          the intent: the new state's last entry, and whether the log is kept
 *
 * Once the new state is durable, vxc_install_write_intent() writes the intent atomically. The
 * caller closes the log, vote and state, and then vxc_install_finish():
 *
 * - moves the old state away and the new one into place;
 * - resets the log to start after the new state, unless the intent keeps it;
 * - raises the vote's term to the state's if it is lower, with no vote cast;
 * - removes the intent, and then the rest of DATA/incoming.
 *
 * Each step is idempotent, so vxc_install_finish() resumes after a crash. Without an intent it only
 * removes leftovers. Every start calls it before anything else touches the data directory. The vote
 * file is kept, so the node cannot vote twice in a term. On the first start of a restored
 * directory, it also chooses the first fencing token (storage/log/restore_entry.h).
 *
 * Call on the loop thread, or before it starts.
 */
#ifndef VXC_STORAGE_SNAPSHOT_INSTALL_H
#define VXC_STORAGE_SNAPSHOT_INSTALL_H

#include "base/error.h"
#include "storage/log/log.h"

#include <stdint.h>

constexpr unsigned VXC_INSTALL_CLUSTER_ID_SIZE = 16;

enum {
    VXC_INSTALL_HEAD_SIZE = 64,
    VXC_INSTALL_CONFIGURATION_MAX = 4096, /* bytes; the same as in a snapshot */
    VXC_INSTALL_SIZE_MAX = VXC_INSTALL_HEAD_SIZE + VXC_INSTALL_CONFIGURATION_MAX,
};

struct vxc_install_intent {
    uint8_t cluster_id[VXC_INSTALL_CLUSTER_ID_SIZE];
    struct vxc_log_base base; /* the new state's last entry; its configuration is borrowed */
    bool keep_log;            /* the log continues from the new state */
};

/* Appends the intent. VXC_EINVAL if the configuration is too large or absent; VXC_ENOMEM. */
[[nodiscard]] int vxc_install_intent_encode(const struct vxc_install_intent *install,
                                            struct vxc_buffer *out);
/* VXC_ECORRUPT, VXC_EVERSION. The configuration points into `bytes`. */
[[nodiscard]] int vxc_install_intent_decode(struct vxc_slice bytes,
                                            struct vxc_install_intent *install,
                                            struct vxc_error *err);

/* Test hook, called before and after each step that changes a file. Pass NULL for none. */
struct vxc_install_observer {
    void *data;
    void (*on_step)(void *data, const char *step);
};

/* Whether the log can be kept after installing a snapshot that ends at `base`, because it contains
 * that entry or starts right after it. Otherwise all its entries are in the snapshot or were never
 * committed. There must be no gap between `base` and the log's first entry. */
bool vxc_install_can_keep_log(const struct vxc_log *log, const struct vxc_log_base *base);

/* Writes the intent durably. The new state must be durable in DATA/incoming/state; VXC_ENOTFOUND if
 * it is missing. A failure leaves no intent. */
[[nodiscard]] int vxc_install_write_intent(const char *data_dir,
                                           const struct vxc_install_intent *install,
                                           const struct vxc_install_observer *observer,
                                           struct vxc_error *err);

/* Executes the intent if there is one (*installed), and empties DATA/incoming. Without an intent, a
 * partial download is kept (cluster/snapshot/fetch.h). After a failure, the next call resumes.
 * VXC_ECORRUPT, VXC_EFOREIGN, VXC_ENOSPC, VXC_EIO. */
[[nodiscard]] int vxc_install_finish(const char *data_dir, uint64_t node_id,
                                     const struct vxc_install_observer *observer, bool *installed,
                                     struct vxc_error *err);

#endif
