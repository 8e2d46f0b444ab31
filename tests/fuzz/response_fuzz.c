/* Any bytes as the API server's HTTP response: a result does not change when more bytes arrive. */
#include "base/error.h"
#include "tools/vxc/kubernetes/response.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct vxc_http_response half = {0};
    struct vxc_http_response whole = {0};
    const int early = vxc_http_response_parse(vxc_slice(data, size / 2), false, &half);
    const int final = vxc_http_response_parse(vxc_slice(data, size), true, &whole);

    if (whole.body.size > size ||
        (early != VXC_EBUSY && (early != final || half.body.size != whole.body.size))) {
        abort();
    }
    vxc_buffer_free(&half.body);
    vxc_buffer_free(&whole.body);
    return 0;
}
