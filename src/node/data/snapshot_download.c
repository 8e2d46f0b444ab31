#include "node/data/snapshot_download.h"

#include "base/error.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <string.h>

enum {
    POLL_MS = 5, /* shorter than the node needs to fill its buffer */
    /* Small reads keep the node's turns short, and suffice for a throttled snapshot. Large reads
     * are used once the download lags by BACKLOG_BYTES. */
    SMALL_READ_BYTES = 64 * 1024,
    LARGE_READ_BYTES = 512 * 1024,
    BACKLOG_BYTES = 2 * 1024 * 1024,
    /* the trailing SHA-256 and CRC, which are not hashed */
    TAIL_BYTES = VXC_SNAPSHOT_SHA256_SIZE + 4,
};

/* The size is not known in advance, so the last TAIL_BYTES received are held back from the hash. */
struct stream_hash {
    EVP_MD_CTX *context;
    uint8_t tail[TAIL_BYTES];
    size_t tail_size;
};

[[nodiscard]] static int update_hash(struct stream_hash *h, const uint8_t *bytes, size_t size,
                                     struct vxc_error *err)
{
    const size_t hashed =
        h->tail_size + size - (size_t)vxc_min_u64(h->tail_size + size, TAIL_BYTES);
    const size_t from_tail = (size_t)vxc_min_u64(hashed, h->tail_size);
    const size_t from_input = hashed - from_tail;

    if (EVP_DigestUpdate(h->context, h->tail, from_tail) != 1 ||
        EVP_DigestUpdate(h->context, bytes, from_input) != 1) {
        return vxc_error_set(err, VXC_ENOMEM, "SHA-256 failed");
    }
    h->tail_size -= from_tail;
    memmove(h->tail, h->tail + from_tail, h->tail_size);
    memcpy(h->tail + h->tail_size, bytes + from_input, size - from_input);
    h->tail_size += size - from_input;
    return 0;
}

[[nodiscard]] static int check_hash(const struct vxc_snapshot_download *d,
                                    const struct stream_hash *h, struct vxc_error *err)
{
    uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE];

    if (EVP_DigestFinal_ex(h->context, sha256, NULL) != 1) {
        return vxc_error_set(err, VXC_ENOMEM, "SHA-256 failed");
    }
    if (memcmp(sha256, d->sha256, sizeof sha256) != 0 ||
        memcmp(h->tail, sha256, sizeof sha256) != 0) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "checksum mismatch: the output differs from the node's snapshot; "
                             "discard it and save again");
    }
    return 0;
}

[[nodiscard]] static int request_status(struct vxc_snapshot_download *d,
                                        const struct vxc_request *request, struct vxc_error *err)
{
    struct vxc_snapshot_record record;
    struct vxc_bytes value;
    const int rv = d->call(d->data, request, &value, err);

    if (rv != 0) {
        return rv;
    }
    if (vxc_snapshot_record_read(value, &record) != 0 || record.file_bytes < d->offset ||
        (record.ready && record.sha256.size != sizeof d->sha256)) {
        return vxc_error_set(err, VXC_EPROTO,
                             "the node sent an invalid response to the snapshot request");
    }
    if (record.ready) {
        memcpy(d->sha256, record.sha256.data, sizeof d->sha256);
    }
    record.sha256 = (struct vxc_bytes){0};
    d->snapshot = record;
    return 0;
}

int vxc_snapshot_download_poll_status(struct vxc_snapshot_download *d, struct vxc_error *err)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_GET);

    request.id = d->snapshot.id;
    return request_status(d, &request, err);
}

/* Reads what the node has reported as written. */
[[nodiscard]] static int read_available_bytes(struct vxc_snapshot_download *d,
                                              struct stream_hash *h, struct vxc_error *err)
{
    const uint64_t end = d->snapshot.file_bytes;
    const uint32_t size_max = end - d->offset > BACKLOG_BYTES ? LARGE_READ_BYTES : SMALL_READ_BYTES;
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_READ);
    int rv = 0;

    request.id = d->snapshot.id;
    while (rv == 0 && d->offset < end) {
        struct vxc_bytes bytes;

        request.number = (int64_t)d->offset;
        request.limit_bytes = (uint32_t)vxc_min_u64(end - d->offset, size_max);
        rv = d->call(d->data, &request, &bytes, err);
        if (rv == 0 && bytes.size != request.limit_bytes) {
            rv = vxc_error_set(err, VXC_EPROTO,
                               "the node sent %zu bytes of the snapshot instead of %" PRIu32,
                               bytes.size, request.limit_bytes);
        }
        rv = rv != 0 ? rv : update_hash(h, bytes.data, bytes.size, err);
        rv = rv != 0 ? rv : d->put(d->data, bytes.data, bytes.size, err);
        d->offset += rv == 0 ? bytes.size : 0;
        rv = rv != 0 ? rv : d->pause(d->data, 0, err);
    }
    return rv;
}

int vxc_snapshot_download_run(struct vxc_snapshot_download *d, enum vxc_snapshot_codec compression,
                              struct vxc_error *err)
{
    struct vxc_request request = vxc_request(VXC_CALL_SNAPSHOT_BEGIN);
    struct stream_hash h = {.context = EVP_MD_CTX_new()};
    int rv;

    d->offset = 0;
    request.what = (int)compression;
    request.flags = VXC_REQUEST_STREAM;
    rv = h.context == NULL || EVP_DigestInit_ex(h.context, EVP_sha256(), NULL) != 1
             ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
             : request_status(d, &request, err);
    while (rv == 0 && (!d->snapshot.ready || d->offset < d->snapshot.file_bytes)) {
        rv = d->offset < d->snapshot.file_bytes ? read_available_bytes(d, &h, err)
                                                : d->pause(d->data, POLL_MS, err);
        rv = rv != 0 || d->snapshot.ready ? rv : vxc_snapshot_download_poll_status(d, err);
    }
    rv = rv != 0 ? rv : check_hash(d, &h, err);
    EVP_MD_CTX_free(h.context);
    if (rv == 0) {
        /* release the snapshot, so that the next one need not wait for our verification */
        struct vxc_error ignored;
        struct vxc_bytes value;

        request = vxc_request(VXC_CALL_SNAPSHOT_END);
        request.id = d->snapshot.id;
        /* on failure, disconnecting releases it */
        (void)d->call(d->data, &request, &value, &ignored);
    }
    return rv;
}
