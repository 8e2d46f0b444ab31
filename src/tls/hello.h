/* What a connection begins with: a frame of ours, or a client's hello of TLS.
 *
 * A hello begins 16 03 0x LL LL 01 00 HH HH: kind and version of the record, its length, kind and
 * length of the hello. In a frame bytes 4 to 7 are the size, little-endian, and byte 8 is the
 * version, 1. Read as a frame a hello has more than 16 MiB, or another version, or it would be a
 * hello of one byte. So nothing is both. */
#ifndef VXC_TLS_HELLO_H
#define VXC_TLS_HELLO_H

#include "base/bytes.h"

#include <stdbool.h>

enum { VXC_TLS_HELLO_HEAD_SIZE = 9, VXC_TLS_RECORD_HEAD_SIZE = 5 };

enum vxc_tls_beginning {
    VXC_TLS_IS_UNSURE, /* more bytes are needed */
    VXC_TLS_IS_HELLO,
    VXC_TLS_IS_NONE
};

enum vxc_tls_beginning vxc_tls_look(struct vxc_slice bytes);

/* The ALPN list in the ClientHello of a member. No server selects it. */
#define VXC_TLS_MEMBER_ALPN "\010vxc-peer"

/* Does this ClientHello contain that list? It proves nothing, and only orders the handshakes. */
bool vxc_tls_claims_membership(struct vxc_slice hello);

/* Bytes of the whole records at the front of `bytes`. */
size_t vxc_tls_whole_records(struct vxc_slice bytes);

/* Does this record say in the clear that there will be no handshake? */
bool vxc_tls_is_alert(struct vxc_slice record);

/* What a port without TLS answers to a hello: the alert "protocol version". */
extern const struct vxc_slice vxc_tls_refusal;

#endif
