/* Any bytes as the record of how a restored node begins: refused, or what encoding it again gives.
 * Read twice: as they are, and with the checksum put right, so that what lies behind it is
 * reached. */
#include "base/crc.h"
#include "storage/log/restore_entry.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_record(const uint8_t *data, size_t size)
{
    struct vxc_buffer again = {0};
    struct vxc_restore_entry beginning;
    struct vxc_restore_entry copy;

    if (vxc_restore_entry_decode(vxc_slice(data, size), &beginning) != 0) {
        return;
    }
    if (vxc_restore_entry_encode(&beginning, &again) != 0 ||
        vxc_restore_entry_decode(vxc_buffer_slice(&again), &copy) != 0 ||
        copy.index != beginning.index || copy.term != beginning.term ||
        copy.token != beginning.token || copy.token_offset != beginning.token_offset ||
        copy.started != beginning.started || !vxc_slice_equal(copy.entry, beginning.entry)) {
        abort();
    }
    vxc_buffer_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t fixed[VXC_RESTORE_ENTRY_SIZE_MAX];

    read_record(data, size);
    if (size >= VXC_RESTORE_ENTRY_HEAD_SIZE && size <= sizeof fixed) {
        memcpy(fixed, data, size);
        vxc_store_u32(fixed + 8, vxc_crc32(0, fixed + 12, size - 12));
        read_record(fixed, size);
    }
    return 0;
}
