/* The snapshot writer: the header, the chunks as they come out of the copy, and the trailer. */
#include "storage/snapshot/snapshot.h"

#include "base/check.h"
#include "base/memory.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/snapshot/read.h"
#include "storage/snapshot/source.h"

#include <string.h>

struct writer {
    struct vxc_store *store; /* borrowed */
    const struct vxc_snapshot_progress *progress;
    struct vxc_snapshot_sink sink;
    struct vxc_snapshot_source source;
    struct vxc_snapshot_metadata *info; /* borrowed */
    EVP_MD_CTX *sha;
    uint8_t *raw;
    uint8_t *stored;
};

/* ---- streaming ---- */

/* Adds bytes to the file and to its SHA-256. */
[[nodiscard]] static int put_and_hash(struct writer *w, const void *bytes, size_t size,
                                      struct vxc_error *err)
{
    if (EVP_DigestUpdate(w->sha, bytes, size) != 1) {
        return vxc_error_set(err, VXC_ENOMEM, "SHA-256 failed");
    }
    w->info->file_bytes += size;
    return w->sink.put(w->sink.data, bytes, size, err);
}

[[nodiscard]] static int put_header(struct writer *w, struct vxc_error *err)
{
    struct vxc_buffer bytes = {0};
    int rv = vxc_snapshot_header_encode(w->info, &bytes);

    rv = rv != 0 ? vxc_error_set(err, rv, "out of memory")
                 : put_and_hash(w, bytes.data, bytes.size, err);
    vxc_buffer_free(&bytes);
    return rv;
}

[[nodiscard]] static int put_chunk(struct writer *w, uint32_t raw_size, struct vxc_error *err)
{
    struct vxc_snapshot_chunk chunk = {.number = (uint32_t)w->info->chunks, .raw_size = raw_size};
    uint8_t *stored = w->stored + VXC_SNAPSHOT_CHUNK_HEAD_SIZE;

    chunk.is_compressed =
        vxc_snapshot_chunk_compress(w->info->compression, w->raw, raw_size, stored,
                                    vxc_snapshot_stored_size_max(w->info), &chunk.stored_size);
    if (!chunk.is_compressed) {
        chunk.stored_size = raw_size;
        memcpy(stored, w->raw, raw_size);
    }
    vxc_snapshot_chunk_encode(&chunk, stored, w->stored);
    w->info->chunks++;
    w->info->raw_bytes += raw_size;
    return put_and_hash(w, w->stored, VXC_SNAPSHOT_CHUNK_HEAD_SIZE + chunk.stored_size, err);
}

[[nodiscard]] static int report_written(struct writer *w, uint64_t expected, struct vxc_error *err)
{
    const uint64_t done = w->info->raw_bytes;

    return vxc_snapshot_report_progress(w->progress, VXC_SNAPSHOT_WRITING, done,
                                        done < expected ? expected : done, err);
}

[[nodiscard]] static int put_chunks(struct writer *w, struct vxc_error *err)
{
    size_t size = w->info->chunk_size;
    int rv = 0;

    while (rv == 0 && size == w->info->chunk_size) {
        if (w->info->chunks > UINT32_MAX) {
            return vxc_error_set(err, VXC_ETOOBIG, "the state is too large for a snapshot");
        }
        rv = vxc_store_copy_read(&w->source.copy, w->raw, w->info->chunk_size, &size, err);
        if (rv == 0 && size > 0) {
            rv = put_chunk(w, (uint32_t)size, err);
            rv = rv != 0 ? rv : report_written(w, w->source.size, err);
        }
    }
    return rv != 0 ? rv : report_written(w, 0, err); /* the total is now exact */
}

[[nodiscard]] static int put_trailer(struct writer *w, struct vxc_error *err)
{
    struct vxc_buffer bytes = {0};
    int rv = vxc_snapshot_trailer_begin(w->info, &bytes);

    if (rv == 0 && (EVP_DigestUpdate(w->sha, bytes.data, bytes.size) != 1 ||
                    EVP_DigestFinal_ex(w->sha, w->info->sha256, NULL) != 1)) {
        rv = VXC_ENOMEM;
    }
    rv = rv != 0 ? rv : vxc_snapshot_trailer_append_checksums(w->info->sha256, &bytes);
    if (rv != 0) {
        (void)vxc_error_set(err, rv, "out of memory");
    } else {
        w->info->file_bytes += bytes.size;
        rv = w->sink.put(w->sink.data, bytes.data, bytes.size, err);
    }
    vxc_buffer_free(&bytes);
    return rv;
}

[[nodiscard]] static int write_all(struct writer *w, struct vxc_error *err)
{
    int rv;

    w->raw = vxc_malloc(w->info->chunk_size);
    w->stored = vxc_malloc(VXC_SNAPSHOT_CHUNK_HEAD_SIZE + vxc_snapshot_stored_size_max(w->info));
    w->sha = EVP_MD_CTX_new();
    if (w->raw == NULL || w->stored == NULL || w->sha == NULL ||
        EVP_DigestInit_ex(w->sha, EVP_sha256(), NULL) != 1) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = vxc_snapshot_source_open(&w->source, w->store, w->progress, w->info, err);
    if (rv != 0) {
        return rv;
    }
    rv = put_header(w, err);
    rv = rv != 0 ? rv : put_chunks(w, err);
    vxc_store_copy_end(&w->source.copy);
    return rv != 0 ? rv : put_trailer(w, err);
}

int vxc_snapshot_stream(struct vxc_store *store, struct vxc_snapshot_sink sink,
                        const struct vxc_snapshot_write_options *options,
                        const struct vxc_snapshot_progress *progress,
                        struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct writer w = {.store = store, .sink = sink, .progress = progress, .info = info};
    int rv;

    *info = (struct vxc_snapshot_metadata){
        .version = VXC_SNAPSHOT_VERSION,
        .compression = options->compression,
        .chunk_size = options->chunk_size == 0 ? VXC_SNAPSHOT_CHUNK_SIZE : options->chunk_size,
        .node_id = options->node_id,
        .origin = options->origin,
        .saved_at_us = options->saved_at_us};
    memcpy(info->cluster_id, options->cluster_id, sizeof info->cluster_id);
    vxc_check((unsigned)info->compression < VXC_SNAPSHOT_CODEC_COUNT);
    vxc_check(info->chunk_size >= VXC_SNAPSHOT_CHUNK_SIZE_MIN);
    vxc_check(info->chunk_size <= VXC_SNAPSHOT_CHUNK_SIZE_MAX);
    rv = write_all(&w, err);
    EVP_MD_CTX_free(w.sha);
    vxc_free(w.stored);
    vxc_free(w.raw);
    return rv;
}

/* ---- writing to a file ---- */

int vxc_snapshot_verify_and_publish(struct vxc_atomic_file *file,
                                    const uint8_t sha256[VXC_SNAPSHOT_SHA256_SIZE],
                                    const struct vxc_snapshot_progress *progress,
                                    struct vxc_error *err)
{
    struct vxc_snapshot_metadata info;
    int rv = vxc_atomic_file_flush(file, err);

    rv = rv != 0 ? rv : vxc_snapshot_inspect_unpublished(file, progress, &info, err);
    if (rv == 0 && memcmp(info.sha256, sha256, sizeof info.sha256) != 0) {
        rv = vxc_error_set(err, VXC_ECORRUPT,
                           "%s: checksum mismatch: the file differs from the node's snapshot",
                           file->path);
    }
    return rv != 0 ? rv : vxc_atomic_file_publish(file, err);
}

static int write_to_file(void *data, const void *bytes, size_t size, struct vxc_error *err)
{
    return vxc_atomic_file_write(data, bytes, size, err);
}

int vxc_snapshot_write(struct vxc_store *store, const char *path,
                       const struct vxc_snapshot_write_options *options,
                       const struct vxc_snapshot_progress *progress,
                       struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct vxc_atomic_file file;
    const struct vxc_snapshot_sink sink = {&file, write_to_file};
    struct vxc_snapshot_metadata written;
    int rv = vxc_atomic_file_open_destination(&file, path, err);

    rv = rv != 0 ? rv : vxc_snapshot_stream(store, sink, options, progress, &written, err);
    rv = rv != 0 ? rv : vxc_snapshot_verify_and_publish(&file, written.sha256, progress, err);
    vxc_atomic_file_close(&file);
    if (rv == 0 && info != NULL) {
        *info = written;
    }
    return rv;
}
