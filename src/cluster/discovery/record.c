/* Encodes and decodes the list of founders and the formation record. */
#include "cluster/discovery/formation.h"

#include "base/crc.h"
#include "base/memory.h"

#include <openssl/sha.h>
#include <string.h>

enum { FORMAT = 1, FOUNDER_SIZE = 16, CRC_SIZE = 4 };
static const char magic[8] = {'v', 'x', 'c', ' ', 'd', 'i', 's', 'c'};

static size_t write_founders(const struct vxc_founders *founders,
                             uint8_t out[VXC_CONFIGURATION_MEMBERS_MAX * FOUNDER_SIZE])
{
    for (size_t i = 0; i < founders->count; i++) {
        vxc_store_u64(out + i * FOUNDER_SIZE, founders->list[i].incarnation);
        vxc_store_u64(out + i * FOUNDER_SIZE + 8, founders->list[i].attempt);
    }
    return (size_t)founders->count * FOUNDER_SIZE;
}

void vxc_founders_cluster_id(const struct vxc_founders *founders, uint8_t id[VXC_CLUSTER_ID_SIZE])
{
    uint8_t bytes[VXC_CONFIGURATION_MEMBERS_MAX * FOUNDER_SIZE] = {0};
    uint8_t digest[SHA256_DIGEST_LENGTH];
    const bool hashed = SHA256(bytes, write_founders(founders, bytes), digest) != NULL;

    vxc_exit_unless_allocated(hashed, "the cluster id");
    memcpy(id, digest, VXC_CLUSTER_ID_SIZE);
}

int vxc_founders_encode(const struct vxc_founders *founders, struct vxc_buffer *out)
{
    uint8_t bytes[VXC_CONFIGURATION_MEMBERS_MAX * FOUNDER_SIZE] = {0};

    return vxc_buffer_append(out, bytes, write_founders(founders, bytes));
}

int vxc_founders_decode(struct vxc_slice bytes, struct vxc_founders *founders)
{
    if (bytes.size % FOUNDER_SIZE != 0 ||
        bytes.size / FOUNDER_SIZE > VXC_CONFIGURATION_MEMBERS_MAX) {
        return VXC_EPROTO;
    }
    *founders = (struct vxc_founders){.count = (uint32_t)(bytes.size / FOUNDER_SIZE)};
    for (size_t i = 0; i < founders->count; i++) {
        founders->list[i].incarnation = vxc_load_u64(bytes.data + i * FOUNDER_SIZE);
        founders->list[i].attempt = vxc_load_u64(bytes.data + i * FOUNDER_SIZE + 8);
    }
    return 0;
}

int vxc_formation_record_encode(const struct vxc_formation_record *record, struct vxc_buffer *out)
{
    const size_t start = out->size;
    int rv = vxc_buffer_append(out, magic, sizeof magic);

    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, FORMAT);
    rv = rv != 0 ? rv : vxc_buffer_put_u64(out, record->incarnation);
    rv = rv != 0 ? rv : vxc_buffer_put_u64(out, record->attempt);
    rv = rv != 0 ? rv : vxc_buffer_put_u64(out, record->node_id);
    rv = rv != 0 ? rv : vxc_buffer_append(out, record->cluster_id, sizeof record->cluster_id);
    rv = rv != 0 ? rv : vxc_buffer_put_u32(out, record->promised.count * FOUNDER_SIZE);
    rv = rv != 0 ? rv : vxc_founders_encode(&record->promised, out);
    for (uint32_t i = 0; rv == 0 && i < record->promised.count; i++) {
        rv = vxc_buffer_put_bytes(out, vxc_slice_of_string(record->addresses.members[i].address));
    }
    return rv != 0 ? rv
                   : vxc_buffer_put_u32(out, vxc_crc32(0, out->data + start, out->size - start));
}

static bool read_address(struct vxc_reader *reader, char address[VXC_ADDRESS_TEXT_MAX])
{
    const struct vxc_slice text = vxc_reader_bytes(reader);

    if (text.size == 0 || text.size >= VXC_ADDRESS_TEXT_MAX ||
        memchr(text.data, '\0', text.size) != NULL) {
        return false;
    }
    memcpy(address, text.data, text.size);
    address[text.size] = '\0';
    return true;
}

/* The agreed founder list must contain this node in its current attempt, at the position of its
 * id. */
static bool is_formation_record_consistent(const struct vxc_formation_record *record)
{
    for (uint32_t i = 0; i < record->promised.count; i++) {
        if (record->promised.list[i].incarnation == record->incarnation) {
            return record->promised.list[i].attempt == record->attempt &&
                   (record->node_id == 0 || record->node_id == i + 1);
        }
    }
    return record->promised.count == 0;
}

static bool read_record(struct vxc_reader *reader, struct vxc_formation_record *record)
{
    struct vxc_slice cluster_id;

    record->incarnation = vxc_reader_u64(reader);
    record->attempt = vxc_reader_u64(reader);
    record->node_id = vxc_reader_u64(reader);
    cluster_id = vxc_reader_raw(reader, sizeof record->cluster_id);
    if (vxc_founders_decode(vxc_reader_bytes(reader), &record->promised) != 0 ||
        !vxc_reader_ok(reader)) {
        return false;
    }
    memcpy(record->cluster_id, cluster_id.data, sizeof record->cluster_id);
    record->addresses.count = record->promised.count;
    for (uint32_t i = 0; i < record->promised.count; i++) {
        record->addresses.members[i].id = i + 1;
        if (!read_address(reader, record->addresses.members[i].address)) {
            return false;
        }
    }
    return vxc_reader_at_end(reader) && record->incarnation != 0 &&
           is_formation_record_consistent(record);
}

int vxc_formation_record_decode(struct vxc_slice bytes, struct vxc_formation_record *record)
{
    struct vxc_formation_record decoded = {0};
    struct vxc_reader reader;
    uint32_t format;

    if (bytes.size < sizeof magic + CRC_SIZE || memcmp(bytes.data, magic, sizeof magic) != 0 ||
        vxc_load_u32(bytes.data + bytes.size - CRC_SIZE) !=
            vxc_crc32(0, bytes.data, bytes.size - CRC_SIZE)) {
        return VXC_ECORRUPT;
    }
    reader = vxc_reader(vxc_slice(bytes.data + sizeof magic, bytes.size - sizeof magic - CRC_SIZE));
    format = vxc_reader_u32(&reader);
    if (format > FORMAT) {
        return VXC_EVERSION;
    }
    if (format != FORMAT || !read_record(&reader, &decoded)) {
        return VXC_ECORRUPT;
    }
    *record = decoded;
    return 0;
}
