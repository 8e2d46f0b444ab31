/* Site names, and the epoch that a Raft term belongs to.
 *
 * Each failover starts a new epoch. The epoch is part of the term, so votes, log entries, snapshots
 * and peer messages all carry it, and no number of elections takes an old site into a new epoch:
 *
 *   term = (epoch - 1) << 44 | tag << 28 | elections
 *
 * The tag is a hash of the epoch's first voters. It distinguishes two failovers that chose the same
 * number on both sides of a partition. Epoch 1 has no tag, and terms stay below 2^53, which JSON
 * readers can represent, for 511 failovers. */
#ifndef VXC_BASE_SITE_H
#define VXC_BASE_SITE_H

#include "base/bytes.h"

#include <stdint.h>

#define VXC_SITE_DEFAULT "default" /* site of a member that has none configured */
#define VXC_SITE_NAME_RULES                                                                        \
    "1 to 63 letters, digits, '-', '_' and '.', starting with a letter or digit"

enum {
    VXC_SITE_NAME_MAX = 63, /* bytes: a DNS or Kubernetes label, which cloud zone names fit */
    VXC_SITE_TEXT_SIZE = VXC_SITE_NAME_MAX + 1,
    VXC_EPOCH_SHIFT = 44,
    VXC_EPOCH_TAG_SHIFT = 28,
};

/* Flags of a failover request. */
enum {
    VXC_FAILOVER_DRY_RUN = 1,          /* only check and report */
    VXC_FAILOVER_IGNORE_ACTIVE = 2,    /* even if the active site is reachable */
    VXC_FAILOVER_WITHOUT_MAJORITY = 4, /* even without a majority of the site's members */
    VXC_FAILOVER_FLAGS = 7,
};

bool vxc_site_name_is_valid(struct vxc_slice name);

/* An invalid name becomes "". */
void vxc_site_name_copy(char to[VXC_SITE_TEXT_SIZE], struct vxc_slice from);

static inline uint64_t vxc_term_epoch(uint64_t term)
{
    return (term >> VXC_EPOCH_SHIFT) + 1;
}

/* The term that precedes the first election of an epoch. */
static inline uint64_t vxc_epoch_first_term(uint64_t epoch, uint16_t tag)
{
    return (epoch - 1) << VXC_EPOCH_SHIFT | (uint64_t)tag << VXC_EPOCH_TAG_SHIFT;
}

/* Whether two terms have the same epoch number and the same tag (the hash of its first voters). */
static inline bool vxc_terms_share_epoch(uint64_t a, uint64_t b)
{
    return (a | b) >> VXC_EPOCH_SHIFT == 0 || a >> VXC_EPOCH_TAG_SHIFT == b >> VXC_EPOCH_TAG_SHIFT;
}

#endif
