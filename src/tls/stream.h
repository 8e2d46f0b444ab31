/* TLS for one connection, on memory buffers.
 *
 *     create → handshake until done → decrypt input, encrypt output
 *
 * A server completes the handshake with any peer certificate and records its defect
 * (vxc_tls_stream_certificate_error), so that a protocol error can explain it. A client aborts the
 * handshake instead.
 *
 * No I/O, and no clock except for certificate dates. One thread at a time.
 */
#ifndef VXC_TLS_STREAM_H
#define VXC_TLS_STREAM_H

#include "base/bytes.h"
#include "base/error.h"
#include "tls/context.h"

struct vxc_tls_stream;

/* Maximum plaintext bytes per record. */
enum { VXC_TLS_RECORD_SIZE_MAX = 16 * 1024 };

enum { VXC_TLS_BINDING_SIZE = 32 };

/* Creates a stream for the context's side. A client requires a certificate for `name`, a host name
 * (also sent as SNI) or numeric address. NULL accepts any, for peers that authenticate in another
 * way. Errors: VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_stream_create(const struct vxc_tls_context *context, const char *name,
                                        struct vxc_tls_stream **stream, struct vxc_error *err);
void vxc_tls_stream_free(struct vxc_tls_stream *stream); /* accepts NULL */

/* Advances the handshake: consumes bytes from *in and appends to `out`, which must be sent even on
 * failure. Returns 0 when done; the rest of *in is then for vxc_tls_decrypt(). Errors: VXC_EBUSY
 * (more input is needed), VXC_EPROTO, VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_handshake(struct vxc_tls_stream *stream, struct vxc_slice *in,
                                    struct vxc_buffer *out, struct vxc_error *err);

/* Decrypts bytes from *in into to[capacity]. If *got < capacity, *in is used up; the stream buffers
 * a partial record. Errors: VXC_ECLOSED (close_notify), VXC_EPROTO, VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_decrypt(struct vxc_tls_stream *stream, struct vxc_slice *in, void *to,
                                  size_t capacity, size_t *got, struct vxc_error *err);

/* Encrypts the bytes and appends them to `out`. After VXC_ENOMEM or VXC_EPROTO the stream is
 * unusable. */
[[nodiscard]] int vxc_tls_encrypt(struct vxc_tls_stream *stream, struct vxc_slice bytes,
                                  struct vxc_buffer *out, struct vxc_error *err);

/* Frees the 34 KB of record buffers; call it periodically. Returns false if a partly read record
 * still needs them. */
bool vxc_tls_stream_release_buffers(struct vxc_tls_stream *stream);

/* Overrides VXC_TLS_KEY_RECORDS, for tests. */
void vxc_tls_stream_rekey_after(struct vxc_tls_stream *stream, uint64_t records);

/* ---- the peer's identity, after the handshake ---- */

/* Whether the peer presented a certificate. */
bool vxc_tls_stream_has_peer_certificate(const struct vxc_tls_stream *stream);
/* Why the peer's certificate is rejected; "" if it is valid or absent. */
const char *vxc_tls_stream_certificate_error(const struct vxc_tls_stream *stream);
/* Why the peer's certificate is invalid for a node, or NULL. Applies a client's rules except for
 * dates: an expired certificate must not cost the quorum. */
const char *vxc_tls_stream_node_certificate_error(const struct vxc_tls_stream *stream);
/* The peer certificate's DNS and URI names, space-separated. */
void vxc_tls_stream_peer_names(const struct vxc_tls_stream *stream, char *text, size_t size);
/* SHA-256 of the peer's certificate, in hex. Returns false without a certificate or memory. */
bool vxc_tls_stream_fingerprint(const struct vxc_tls_stream *stream,
                                char text[VXC_TLS_FINGERPRINT_TEXT_SIZE]);
/* SHA-256 of the peer's DER SubjectPublicKeyInfo, in hex. */
bool vxc_tls_stream_key_fingerprint(const struct vxc_tls_stream *stream,
                                    char text[VXC_TLS_FINGERPRINT_TEXT_SIZE]);
/* Channel binding: bytes that only this connection's two ends share, which exposes a man in the
 * middle. Returns false if out of memory. */
bool vxc_tls_stream_channel_binding(const struct vxc_tls_stream *stream,
                                    uint8_t binding[VXC_TLS_BINDING_SIZE]);

/* Returns a reference to the SSL object of a new stream, for another library that performs the I/O
 * and frees it. The stream must outlive that I/O, and only reports
 * vxc_tls_stream_certificate_error(). */
struct ssl_st *vxc_tls_stream_ref_ssl(struct vxc_tls_stream *stream);

#endif
