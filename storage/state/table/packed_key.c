#include "storage/state/table/packed_key.h"

#include "base/check.h"

/* A number up to SHORT_MAX is one byte. A larger one is SHORT_MAX plus its size, followed by its
 * big-endian bytes, so that the order is kept. */
enum {
    SHORT_MAX = 0xf0,
    MALFORMED = 0xff, /* in place of the id: the key is neither a header's nor an element's */
};

static uint8_t *pack_number(uint8_t *at, const uint8_t *word)
{
    const uint64_t number = vxc_load_be64(word);
    unsigned size;

    if (number <= SHORT_MAX) {
        *at = (uint8_t)number;
        return at + 1;
    }
    size = 8 - (unsigned)__builtin_clzll(number) / 8;
    *at = (uint8_t)(SHORT_MAX + size);
    memcpy(at + 1, word + 8 - size, size);
    return at + 1 + size;
}

static const uint8_t *unpack_number(const uint8_t *at, uint8_t *word)
{
    const uint8_t *end = at + 1 + (*at <= SHORT_MAX ? 0 : *at - SHORT_MAX);
    uint64_t number = *at <= SHORT_MAX ? *at : 0;

    while (++at < end) {
        number = number << 8 | *at;
    }
    vxc_store_be64(word, number);
    return end;
}

struct vxc_slice vxc_key_pack(enum vxc_database db, struct vxc_slice key,
                              struct vxc_packed_key *buffer)
{
    uint8_t *at = buffer->data;
    size_t done = 0;

    vxc_check(key.size <= VXC_ROW_KEY_SIZE_MAX);
    *at++ = (uint8_t)db;
    if (vxc_database_has_objects(db)) {
        if (key.size >= VXC_ROW_ELEMENT_KEY_MIN) {
            at = pack_number(pack_number(at, key.data), key.data + VXC_ROW_OBJECT_ID_SIZE);
            done = VXC_ROW_ELEMENT_KEY_MIN;
        } else if (key.size == VXC_ROW_OBJECT_ID_SIZE) {
            at = pack_number(at, key.data);
            done = VXC_ROW_OBJECT_ID_SIZE;
        } else {
            *at++ = MALFORMED;
        }
    }
    if (key.size > done) {
        memcpy(at, key.data + done, key.size - done);
    }
    return vxc_slice(buffer->data, (size_t)(at - buffer->data) + key.size - done);
}

struct vxc_slice vxc_key_pack_bound(enum vxc_database db, struct vxc_slice from,
                                    struct vxc_packed_key *buffer)
{
    uint8_t padded[VXC_ROW_ELEMENT_KEY_MIN] = {0};

    if (!vxc_database_has_objects(db) || from.size >= sizeof padded) {
        return vxc_key_pack(db, from, buffer);
    }
    if (from.size != 0) {
        memcpy(padded, from.data, from.size);
    }
    from.size = from.size <= VXC_ROW_OBJECT_ID_SIZE ? VXC_ROW_OBJECT_ID_SIZE : sizeof padded;
    return vxc_key_pack(db, vxc_slice(padded, from.size), buffer);
}

struct vxc_slice vxc_key_unpack(struct vxc_slice packed, struct vxc_row_key *buffer)
{
    const uint8_t *at = packed.data + 1;
    const uint8_t *end = packed.data + packed.size;

    if (!vxc_database_has_objects(vxc_packed_database(packed))) {
        return vxc_slice(at, packed.size - 1);
    }
    if (*at == MALFORMED) {
        return vxc_slice(at + 1, packed.size - 2);
    }
    at = unpack_number(at, buffer->data);
    if (at == end) {
        return vxc_slice(buffer->data, VXC_ROW_OBJECT_ID_SIZE);
    }
    at = unpack_number(at, buffer->data + VXC_ROW_OBJECT_ID_SIZE);
    memcpy(buffer->data + VXC_ROW_ELEMENT_KEY_MIN, at, (size_t)(end - at));
    return vxc_slice(buffer->data, VXC_ROW_ELEMENT_KEY_MIN + (size_t)(end - at));
}
