#define _GNU_SOURCE /* memmem */
#include "tls/hello.h"

#include <string.h>

static const uint8_t version_alert[] = {0x15, 0x03, 0x03, 0, 2, /* fatal: */ 2, /* version: */ 70};

const struct vxc_slice vxc_tls_version_alert = {version_alert, sizeof version_alert};

enum vxc_tls_detection vxc_tls_detect_client_hello(struct vxc_slice bytes)
{
    static const struct {
        uint8_t at, value;
    } fixed[] = {{0, 0x16}, {1, 0x03}, {5, 0x01}, {6, 0x00}};

    for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++) {
        if (bytes.size <= fixed[i].at) {
            return VXC_TLS_IS_UNDECIDED;
        }
        if (bytes.data[fixed[i].at] != fixed[i].value) {
            return VXC_TLS_IS_PLAINTEXT;
        }
    }
    if (bytes.size < VXC_TLS_HELLO_HEAD_SIZE) {
        return VXC_TLS_IS_UNDECIDED;
    }
    return bytes.data[7] == 0 && bytes.data[8] == 1 ? VXC_TLS_IS_PLAINTEXT : VXC_TLS_IS_HELLO;
}

bool vxc_tls_hello_has_member_alpn(struct vxc_slice hello)
{
    /* The type and size of the extension, and the size of the list. */
    static const char extension[] = "\0\020\0\013\0\011" VXC_TLS_MEMBER_ALPN;

    return memmem(hello.data, hello.size, extension, sizeof extension - 1) != NULL;
}

bool vxc_tls_is_alert(struct vxc_slice record)
{
    return record.size > 0 && record.data[0] == version_alert[0];
}

size_t vxc_tls_complete_records_size(struct vxc_slice bytes)
{
    size_t whole = 0;

    while (bytes.size - whole >= VXC_TLS_RECORD_HEAD_SIZE) {
        const uint8_t *head = bytes.data + whole;
        const size_t size = VXC_TLS_RECORD_HEAD_SIZE + ((size_t)head[3] << 8 | head[4]);

        if (size > bytes.size - whole) {
            break;
        }
        whole += size;
    }
    return whole;
}
