/* Any bytes as an image file: read to the end or refused with a code, never a crash, never more
 * memory than a header vouches for. Read twice: as they are, and with all checksums put right, so
 * that what lies behind them is reached. And as a stream, which must end like the file. */
#define _GNU_SOURCE /* memfd_create */
#include "base/bytes.h"
#include "base/crc.h"
#include "storage/snapshot/read.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct stream {
    const uint8_t *data;
    size_t left, piece;
};

static size_t read_piece(void *data, void *out, size_t size)
{
    struct stream *s = data;

    size = size < s->piece ? size : s->piece;
    size = size < s->left ? size : s->left;
    if (size > 0) {
        memcpy(out, s->data, size);
        s->data += size;
        s->left -= size;
    }
    return size;
}

static int read_to_end(struct vxc_snapshot_reader *reader)
{
    struct vxc_error err;
    struct vxc_slice raw;
    int rv;

    while ((rv = vxc_snapshot_reader_next(reader, &raw, &err)) == 0) {
        if (raw.size == 0 || raw.size > reader->info.chunk_size) {
            abort();
        }
    }
    vxc_snapshot_reader_close(reader);
    return rv;
}

static void read_image(const uint8_t *data, size_t size)
{
    struct stream stream = {data, size, size == 0 ? 1 : (size_t)data[0] * 7 + 1};
    const struct vxc_snapshot_reader_input input = {&stream, read_piece};
    struct vxc_snapshot_reader reader;
    struct vxc_error err;
    int of_file, of_stream;
    int fd = memfd_create("image", MFD_CLOEXEC);

    if (fd < 0 || write(fd, data, size) != (ssize_t)size) {
        abort();
    }
    of_file = vxc_snapshot_reader_open_fd(fd, "fuzz", &reader, &err);
    of_file = of_file != 0 ? of_file : read_to_end(&reader);
    of_stream = vxc_snapshot_reader_open_callback(&input, NULL, 0, &reader, &err);
    if (of_file != (of_stream != 0 ? of_stream : read_to_end(&reader))) {
        abort();
    }
}

/* Header and chunks as far as their sizes lead; what follows counts as the trailer. */
static void put_checksums_right(uint8_t *bytes, size_t size)
{
    size_t at;
    uint32_t header;

    if (size < VXC_SNAPSHOT_PREFIX_SIZE) {
        return;
    }
    memcpy(bytes, "VXCIMAGE", 8);
    header = vxc_load_u32(bytes + 12);
    if (header < VXC_SNAPSHOT_PREFIX_SIZE || header > size) {
        return;
    }
    vxc_store_u32(bytes + 8, vxc_crc32(0, bytes + 12, header - 12));
    at = header;
    while (size - at >= VXC_SNAPSHOT_CHUNK_HEAD_SIZE && memcmp(bytes + at, "CHNK", 4) == 0) {
        uint32_t stored = vxc_load_u32(bytes + at + 16);

        if (stored > size - at - VXC_SNAPSHOT_CHUNK_HEAD_SIZE) {
            return;
        }
        vxc_store_u32(bytes + at + 4,
                      vxc_crc32(0, bytes + at + 8, VXC_SNAPSHOT_CHUNK_HEAD_SIZE - 8 + stored));
        at += VXC_SNAPSHOT_CHUNK_HEAD_SIZE + stored;
    }
    if (size - at > VXC_SNAPSHOT_TRAILER_HEAD_SIZE) {
        uint32_t trailer = vxc_load_u32(bytes + at + 4);

        if (trailer >= 12 && trailer <= size - at) {
            vxc_store_u32(bytes + at + trailer - 4, vxc_crc32(0, bytes + at + 4, trailer - 8));
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *fixed = malloc(size + 1);

    if (fixed == NULL) {
        abort();
    }
    read_image(data, size);
    if (size > 0) {
        memcpy(fixed, data, size);
    }
    put_checksums_right(fixed, size);
    read_image(fixed, size);
    free(fixed);
    return 0;
}
