/* Any bytes at the beginning of a connection: what is taken for a hello of TLS is no frame, and
 * what is a frame is taken for one. */
#include "tls/hello.h"
#include "wire/frame.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct vxc_slice bytes = vxc_slice(data, size);
    const enum vxc_tls_detection beginning = vxc_tls_detect_client_hello(bytes);
    struct vxc_frame frame;
    uint32_t need;

    if (vxc_frame_decode(bytes, VXC_FRAME_SIZE_MAX, &frame, &need) == 0 &&
        beginning != VXC_TLS_IS_PLAINTEXT) {
        abort();
    }
    if ((beginning == VXC_TLS_IS_UNDECIDED) && size >= VXC_TLS_HELLO_HEAD_SIZE) {
        abort();
    }
    if (vxc_tls_complete_records_size(bytes) > size) {
        abort();
    }
    return 0;
}
