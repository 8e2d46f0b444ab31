/* Distinguishes a TLS ClientHello from a protocol frame by a connection's first bytes.
 *
 * A ClientHello begins 16 03 0x LL LL 01 00 HH HH: the record's type, version and length, then the
 * hello's type and length. In a frame, bytes 4 to 7 are the little-endian size and byte 8 is the
 * version, 1. Read as a frame, a ClientHello would exceed 16 MiB or have another version, unless it
 * were one byte long. So no input is both.
 */
#ifndef VXC_TLS_HELLO_H
#define VXC_TLS_HELLO_H

#include "base/bytes.h"

enum { VXC_TLS_HELLO_HEAD_SIZE = 9, VXC_TLS_RECORD_HEAD_SIZE = 5 };

enum vxc_tls_detection {
    VXC_TLS_IS_UNDECIDED, /* more bytes are needed */
    VXC_TLS_IS_HELLO,
    VXC_TLS_IS_PLAINTEXT
};

enum vxc_tls_detection vxc_tls_detect_client_hello(struct vxc_slice bytes);

/* The ALPN list in the ClientHello of a member. No server selects it. */
#define VXC_TLS_MEMBER_ALPN "\010vxc-peer"

/* Whether a ClientHello contains VXC_TLS_MEMBER_ALPN. That is unauthenticated, and only prioritizes
 * handshakes. */
bool vxc_tls_hello_has_member_alpn(struct vxc_slice hello);

/* Size of the complete records at the start of `bytes`. */
size_t vxc_tls_complete_records_size(struct vxc_slice bytes);

/* Whether the record is a plaintext alert, which aborts the handshake. */
bool vxc_tls_is_alert(struct vxc_slice record);

/* A plaintext port's response to a ClientHello: the alert protocol_version. */
extern const struct vxc_slice vxc_tls_version_alert;

#endif
