#include "storage/log/vote.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc.h"
#include "base/memory.h"
#include "storage/disk/disk.h"
#include "storage/disk/file_pair.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

/* Layout of one copy (little-endian; docs/reference/format.md). The CRC covers all that follows it
 * and has the same offset in every version, so that it can be checked before the version is
 * trusted. */
enum {
    AT_MAGIC = 0,       /* 8 bytes */
    AT_CRC = 8,         /* u32 over bytes 12-63 */
    AT_VERSION = 12,    /* u16 */
    AT_RESERVED = 14,   /* u16, zero */
    AT_NODE_ID = 16,    /* u64 */
    AT_CLUSTER_LO = 24, /* u64; 0, 0 = not bound to a cluster yet */
    AT_CLUSTER_HI = 32, /* u64 */
    AT_SEQUENCE = 40,   /* u64; incremented by each store */
    AT_TERM = 48,       /* u64 */
    AT_VOTED_FOR = 56,  /* u64 */
    VOTE_SIZE = 64,
    VOTE_VERSION = 1,
};

static const uint8_t MAGIC[8] VXC_NONSTRING = "VXCVOTE\n";

struct vote_record {
    uint64_t node_id;
    uint64_t cluster_id_lo, cluster_id_hi;
    uint64_t sequence;
    struct vxc_vote vote;
};

struct vxc_vote_file {
    struct vxc_file_pair pair;
    struct vote_record record; /* as last stored */
};

static void record_encode(const struct vote_record *r, uint8_t out[VOTE_SIZE])
{
    memset(out, 0, VOTE_SIZE);
    memcpy(out + AT_MAGIC, MAGIC, sizeof MAGIC);
    vxc_store_u16(out + AT_VERSION, VOTE_VERSION);
    vxc_store_u64(out + AT_NODE_ID, r->node_id);
    vxc_store_u64(out + AT_CLUSTER_LO, r->cluster_id_lo);
    vxc_store_u64(out + AT_CLUSTER_HI, r->cluster_id_hi);
    vxc_store_u64(out + AT_SEQUENCE, r->sequence);
    vxc_store_u64(out + AT_TERM, r->vote.term);
    vxc_store_u64(out + AT_VOTED_FOR, r->vote.voted_for);
    vxc_store_u32(out + AT_CRC, vxc_crc32(0, out + AT_VERSION, VOTE_SIZE - AT_VERSION));
}

[[nodiscard]] static int record_decode(const uint8_t *bytes, uint64_t size, struct vote_record *r,
                                       struct vxc_error *err)
{
    if (size != VOTE_SIZE) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "offset %" PRIu64 ": wrong size for a vote file, expected %d bytes",
                             size, VOTE_SIZE);
    }
    if (memcmp(bytes + AT_MAGIC, MAGIC, sizeof MAGIC) != 0) {
        return vxc_error_set(err, VXC_ECORRUPT, "offset %d: not a vote file", AT_MAGIC);
    }
    if (vxc_load_u32(bytes + AT_CRC) != vxc_crc32(0, bytes + AT_VERSION, VOTE_SIZE - AT_VERSION)) {
        return vxc_error_set(err, VXC_ECORRUPT, "offset %d: checksum mismatch", AT_CRC);
    }
    if (vxc_load_u16(bytes + AT_VERSION) != VOTE_VERSION) {
        return vxc_error_set(err, VXC_EVERSION,
                             "offset %d: format version %u; this release supports version %d",
                             AT_VERSION, vxc_load_u16(bytes + AT_VERSION), VOTE_VERSION);
    }
    r->node_id = vxc_load_u64(bytes + AT_NODE_ID);
    r->cluster_id_lo = vxc_load_u64(bytes + AT_CLUSTER_LO);
    r->cluster_id_hi = vxc_load_u64(bytes + AT_CLUSTER_HI);
    r->sequence = vxc_load_u64(bytes + AT_SEQUENCE);
    r->vote.term = vxc_load_u64(bytes + AT_TERM);
    r->vote.voted_for = vxc_load_u64(bytes + AT_VOTED_FOR);
    return 0;
}

int vxc_vote_decode(const void *bytes, uint64_t size, struct vxc_vote *vote, uint64_t *sequence,
                    uint64_t *node_id, struct vxc_error *err)
{
    struct vote_record r;
    int rv = record_decode(bytes, size, &r, err);

    if (rv != 0) {
        return rv;
    }
    *vote = r.vote;
    *sequence = r.sequence;
    *node_id = r.node_id;
    return 0;
}

/* Validates one copy. Another node's copy fails the open (VXC_EFOREIGN), because a repair must
 * never change the owner. */
static int validate_vote_file(void *data, const void *bytes, size_t size, uint64_t *sequence,
                              struct vxc_error *err)
{
    const uint64_t *node_id = data;
    struct vote_record r;
    int rv = record_decode(bytes, size, &r, err);

    if (rv != 0) {
        return rv;
    }
    if (r.node_id != *node_id) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "the vote file belongs to node %" PRIu64 ", but this is node %" PRIu64,
                             r.node_id, *node_id);
    }
    *sequence = r.sequence;
    return 0;
}

int vxc_vote_open(const char *path, int create, uint64_t node_id, struct vxc_vote_file **file,
                  struct vxc_vote *vote, struct vxc_error *err)
{
    uint8_t bytes[VOTE_SIZE];
    struct vxc_vote_file *f = vxc_calloc(1, sizeof *f);
    int dir_fd;
    int rv;

    if (f == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "%s: out of memory", path);
    }
    rv = vxc_disk_open_directory(path, create != 0, &dir_fd);
    if (rv != 0) {
        (void)vxc_error_set(err, rv, "%s: %s", path, strerror(errno));
        goto free_file;
    }
    rv = vxc_file_pair_open(&f->pair, dir_fd, "vote", bytes, sizeof bytes, false,
                            validate_vote_file, &node_id, err);
    if (rv == VXC_ENOTFOUND && create) {
        f->record = (struct vote_record){.node_id = node_id, .sequence = 1};
        record_encode(&f->record, bytes);
        rv = vxc_file_pair_create(&f->pair, dir_fd, "vote", bytes, sizeof bytes, err);
    } else if (rv == VXC_ENOTFOUND) {
        (void)vxc_error_set(err, rv, "vote-a and vote-b are missing");
    }
    (void)close(dir_fd); /* read-only */
    if (rv != 0) {
        (void)vxc_error_prefix(err, "%s", path);
        goto free_file;
    }
    rv = record_decode(bytes, sizeof bytes, &f->record, err);
    vxc_check(rv == 0); /* just validated or encoded */
    *vote = f->record.vote;
    *file = f;
    return 0;

free_file:
    vxc_free(f);
    return rv;
}

[[nodiscard]] static int store_record(struct vxc_vote_file *file, struct vote_record record)
{
    uint8_t bytes[VOTE_SIZE];
    int rv;

    /* A failed store also uses up its sequence number, because it may leave a copy on disk. */
    record.sequence = ++file->record.sequence;
    record_encode(&record, bytes);
    rv = vxc_file_pair_store(&file->pair, bytes);
    if (rv == 0) {
        file->record = record;
    }
    return rv;
}

int vxc_vote_bind_cluster_id(struct vxc_vote_file *file, uint64_t cluster_id_lo,
                             uint64_t cluster_id_hi, struct vxc_error *err)
{
    struct vote_record record = file->record;
    const struct vote_record *r = &file->record;
    int rv;

    if (r->cluster_id_lo == cluster_id_lo && r->cluster_id_hi == cluster_id_hi) {
        return 0;
    }
    if (r->cluster_id_lo != 0 || r->cluster_id_hi != 0) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "the vote file belongs to cluster %016" PRIx64 "%016" PRIx64,
                             r->cluster_id_hi, r->cluster_id_lo);
    }
    record.cluster_id_lo = cluster_id_lo;
    record.cluster_id_hi = cluster_id_hi;
    rv = store_record(file, record);
    return rv == 0
               ? 0
               : vxc_error_set(err, rv,
                               "cannot store the vote: %s; free disk space and restart the node",
                               vxc_strerror(rv));
}

bool vxc_vote_was_repaired(const struct vxc_vote_file *file)
{
    return file->pair.repaired;
}

void vxc_vote_cluster_id(const struct vxc_vote_file *file, uint64_t *cluster_id_lo,
                         uint64_t *cluster_id_hi)
{
    *cluster_id_lo = file->record.cluster_id_lo;
    *cluster_id_hi = file->record.cluster_id_hi;
}

int vxc_vote_store(struct vxc_vote_file *file, const struct vxc_vote *vote)
{
    struct vote_record record = file->record;

    /* The term never decreases, and a vote never changes within a term. */
    vxc_check(vote->term >= file->record.vote.term);
    vxc_check(vote->term > file->record.vote.term || file->record.vote.voted_for == 0 ||
              vote->voted_for == file->record.vote.voted_for);
    record.vote = *vote;
    return store_record(file, record);
}

void vxc_vote_close(struct vxc_vote_file *file)
{
    if (file != NULL) {
        vxc_file_pair_close(&file->pair);
        vxc_free(file);
    }
}
