/* TLS of one connection: what came from the socket goes in, what is to be sent comes out.
 *
 *     create → shake with what arrives, until it is done → open what arrives, seal what leaves
 *
 * A server lets the handshake succeed whatever certificate the other side shows, and tells what is
 * wrong with it (vxc_tls_stream_problem), so that a sentence of our protocol can say so. A client
 * ends the handshake itself.
 *
 * No input or output, no clock but that of the certificates. One thread at a time. */
#ifndef VXC_TLS_STREAM_H
#define VXC_TLS_STREAM_H

#include "base/bytes.h"
#include "base/error.h"
#include "tls/context.h"

#include <stdbool.h>

struct vxc_tls_stream;

/* Bytes that come out of one record at most. */
enum { VXC_TLS_RECORD_SIZE_MAX = 16 * 1024 };

enum { VXC_TLS_BINDING_SIZE = 32 };

/* The stream has the side of its context. A client asks for a certificate with `name`, a host name
 * or a numeric address; NULL: it takes any, for the other side proves itself in another way.
 * A host name is also sent as SNI. VXC_ENOMEM. */
int vxc_tls_stream_create(const struct vxc_tls_context *context, const char *name,
                          struct vxc_tls_stream **stream, struct vxc_error *err);
void vxc_tls_stream_free(struct vxc_tls_stream *stream); /* NULL is fine */

/* The next step of the handshake. Takes what it needs from the front of *in, and appends to `out`
 * what is to be sent in any case. 0: it is done, and what is left of *in is for vxc_tls_open().
 * VXC_EBUSY: more has to come; VXC_EPROTO: the text says why there will be none; VXC_ENOMEM. */
int vxc_tls_handshake(struct vxc_tls_stream *stream, struct vxc_slice *in, struct vxc_buffer *out,
                      struct vxc_error *err);

/* Opens what arrived. Takes bytes from the front of *in and puts at most `room` at `to`. Fewer than
 * `room`: all of *in was taken, and no more comes of it. The stream keeps an unfinished record.
 * VXC_ECLOSED: the other side said that it ends; VXC_EPROTO, VXC_ENOMEM. */
int vxc_tls_open(struct vxc_tls_stream *stream, struct vxc_slice *in, void *to, size_t room,
                 size_t *got, struct vxc_error *err);

/* Appends the bytes to `out` as the other side is to get them. VXC_ENOMEM, VXC_EPROTO: the stream
 * is of no further use. */
int vxc_tls_seal(struct vxc_tls_stream *stream, struct vxc_slice bytes, struct vxc_buffer *out,
                 struct vxc_error *err);

/* Gives back memory that a busy connection keeps: 34 KB. Call it now and then. False: a record is
 * partly read, and the memory is still needed. */
bool vxc_tls_stream_rest(struct vxc_tls_stream *stream);

/* New keys after so many sealed records, in place of VXC_TLS_KEY_RECORDS; for tests. */
void vxc_tls_stream_renew_after(struct vxc_tls_stream *stream, uint64_t records);

/* ---- who the other side is; after the handshake ---- */

/* It has shown a certificate. */
bool vxc_tls_stream_has_peer(const struct vxc_tls_stream *stream);
/* Why its certificate does not do: "" = it does, or there is none. */
const char *vxc_tls_stream_problem(const struct vxc_tls_stream *stream);
/* Why its certificate is not that of a node; NULL = it is. The rules are those of a client, except
 * that no date counts: an expired certificate must not cost the quorum. */
const char *vxc_tls_stream_node_problem(const struct vxc_tls_stream *stream);
/* The DNS and URI names in its certificate, with blanks between. */
void vxc_tls_stream_names(const struct vxc_tls_stream *stream, char *text, size_t size);
/* SHA-256 of its certificate, in hex; false: there is none, or no memory. */
bool vxc_tls_stream_fingerprint(const struct vxc_tls_stream *stream,
                                char text[VXC_TLS_FINGERPRINT_TEXT]);
/* The same of its public key (the DER SubjectPublicKeyInfo). */
bool vxc_tls_stream_key(const struct vxc_tls_stream *stream, char text[VXC_TLS_FINGERPRINT_TEXT]);
/* Bytes that both ends of this connection know and nobody else, also not one who sits between two
 * connections. False: there is no memory. */
bool vxc_tls_stream_binding(const struct vxc_tls_stream *stream,
                            uint8_t binding[VXC_TLS_BINDING_SIZE]);

/* Returns a reference to the SSL object of a new stream, for another library that performs the I/O
 * and frees it. The stream must outlive that I/O, and only reports vxc_tls_stream_problem(). */
struct ssl_st *vxc_tls_stream_share(struct vxc_tls_stream *stream);

#endif
