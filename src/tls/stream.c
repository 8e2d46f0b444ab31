#include "tls/stream.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/text/endpoint.h"
#include "tls/hello.h"
#include "tls/tls_internal.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>

struct vxc_tls_stream {
    SSL *ssl;
    bool is_server;
    bool verifies_peer;         /* a client that requires `name` */
    char name[256];             /* required in the peer's certificate */
    char *problem;              /* defect of the peer's certificate; NULL = none */
    uint64_t encrypted_records; /* records encrypted since the last key update */
    uint64_t rekey_after;       /* records per key */
    bool no_memory;
    struct vxc_slice in;    /* OpenSSL's input during a call */
    struct vxc_buffer *out; /* OpenSSL's output during a call that can send */
    struct vxc_buffer
        deferred; /* output produced while `out` is NULL; sent with the next encrypt */
};

/* ---- a BIO over the caller's buffers ---- */

static int bio_read(BIO *bio, char *to, int capacity)
{
    struct vxc_tls_stream *stream = BIO_get_data(bio);
    const size_t size = stream->in.size < (size_t)capacity ? stream->in.size : (size_t)capacity;

    BIO_clear_retry_flags(bio);
    if (size == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(to, stream->in.data, size);
    stream->in.data += size;
    stream->in.size -= size;
    return (int)size;
}

static int bio_write(BIO *bio, const char *bytes, int size)
{
    struct vxc_tls_stream *stream = BIO_get_data(bio);

    BIO_clear_retry_flags(bio);
    if (vxc_buffer_append(stream->out != NULL ? stream->out : &stream->deferred, bytes,
                          (size_t)size) != 0) {
        stream->no_memory = true;
        return -1;
    }
    return size;
}

static long bio_control(BIO *bio, int command, long number, void *data)
{
    (void)bio;
    (void)number;
    (void)data;
    return command == BIO_CTRL_FLUSH;
}

static BIO_METHOD *bio_method; /* never freed; NULL = out of memory */

static void create_bio_method(void)
{
    bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "vxc");
    if (bio_method != NULL) {
        (void)BIO_meth_set_read(bio_method, bio_read); /* these setters cannot fail */
        (void)BIO_meth_set_write(bio_method, bio_write);
        (void)BIO_meth_set_ctrl(bio_method, bio_control);
    }
}

/* ---- creation and teardown ---- */

/* RFC 6066 allows only host names in SNI: no IP address in any notation. */
static bool is_host_name(const char *name)
{
    return name[0] != '.' && strchr(name, ':') == NULL && name[strspn(name, "0123456789.")] != '\0';
}

static bool require_peer_name(struct vxc_tls_stream *stream, const char *name)
{
    X509_VERIFY_PARAM *rules = SSL_get0_param(stream->ssl);
    size_t size = strlen(name);

    size -= size > 1 && name[size - 1] == '.'; /* neither certificates nor SNI have the final dot */
    stream->verifies_peer = true;
    (void)snprintf(stream->name, sizeof stream->name, "%.*s", (int)size, name);
    X509_VERIFY_PARAM_set_hostflags(rules, VXC_TLS_HOST_FLAGS);
    if (vxc_host_is_numeric(name)) {
        return X509_VERIFY_PARAM_set1_ip_asc(rules, name) == 1;
    }
    return X509_VERIFY_PARAM_set1_host(rules, name, size) == 1 &&
           (!is_host_name(name) || SSL_set_tlsext_host_name(stream->ssl, stream->name) == 1);
}

static bool offer_member_alpn(struct vxc_tls_stream *stream)
{
    static const unsigned char list[] = VXC_TLS_MEMBER_ALPN;

    return SSL_set_alpn_protos(stream->ssl, list, sizeof list - 1) == 0;
}

int vxc_tls_stream_create(const struct vxc_tls_context *context, const char *name,
                          struct vxc_tls_stream **out, struct vxc_error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct vxc_tls_stream *stream = vxc_calloc(1, sizeof *stream);
    BIO *bio = NULL;

    (void)pthread_once(&once, create_bio_method); /* fails for a bad argument only */
    ERR_clear_error();
    if (stream != NULL && bio_method != NULL) {
        stream->rekey_after = VXC_TLS_KEY_RECORDS;
        stream->is_server = context->side == VXC_TLS_SERVER;
        stream->ssl = SSL_new(context->ssl);
        bio = BIO_new(bio_method);
    }
    if (bio == NULL || stream->ssl == NULL || (name != NULL && !require_peer_name(stream, name)) ||
        (context->is_dialer && !offer_member_alpn(stream))) {
        const int rv = vxc_error_set(err, VXC_ENOMEM, "TLS: cannot create a connection: %s",
                                     stream == NULL ? "out of memory" : vxc_tls_last_error());

        BIO_free(bio);
        vxc_tls_stream_free(stream);
        ERR_clear_error();
        return rv;
    }
    BIO_set_data(bio, stream);
    BIO_set_init(bio, 1);
    SSL_set_bio(stream->ssl, bio, bio); /* takes ownership of the BIO */
    (void)SSL_set_app_data(stream->ssl, stream);
    if (stream->is_server) {
        SSL_set_accept_state(stream->ssl);
    } else {
        SSL_set_connect_state(stream->ssl);
    }
    *out = stream;
    return 0;
}

struct ssl_st *vxc_tls_stream_ref_ssl(struct vxc_tls_stream *stream)
{
    SSL_set_bio(stream->ssl, NULL, NULL);
    (void)SSL_up_ref(stream->ssl); /* an atomic increment */
    return stream->ssl;
}

void vxc_tls_stream_free(struct vxc_tls_stream *stream)
{
    if (stream != NULL) {
        SSL_free(stream->ssl);
        vxc_buffer_free(&stream->deferred);
        vxc_free(stream->problem);
        vxc_free(stream);
    }
}

/* Before 3.0.14 OpenSSL frees the read buffer even if a record in it has only its header, or has
 * been read in part, and uses it afterwards (CVE-2024-4741). "RH" means that it awaits a header. */
bool vxc_tls_stream_release_buffers(struct vxc_tls_stream *stream)
{
    return strcmp(SSL_rstate_string(stream->ssl), "RH") == 0 && SSL_has_pending(stream->ssl) == 0 &&
           SSL_free_buffers(stream->ssl) == 1;
}

void vxc_tls_stream_rekey_after(struct vxc_tls_stream *stream, uint64_t records)
{
    stream->rekey_after = records;
}

/* ---- the peer's certificate ---- */

int vxc_tls_verify_peer(X509_STORE_CTX *check, void *data)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct vxc_tls_stream *stream = SSL_get_app_data(ssl);
    char text[512];
    bool is_valid;

    (void)data;
    if (stream == NULL) {
        return 1; /* the owner of this SSL object verifies the peer later; see external.h */
    }
    is_valid = X509_verify_cert(check) == 1;
    if (is_valid && stream->verifies_peer &&
        !vxc_tls_is_for_servers(X509_STORE_CTX_get0_cert(check))) {
        X509_STORE_CTX_set_error(check, X509_V_ERR_INVALID_PURPOSE);
        is_valid = false;
    }
    if (is_valid) {
        return 1;
    }
    vxc_tls_explain_verify_error(check, stream->name, text, sizeof text);
    vxc_free(stream->problem);
    stream->problem = vxc_strdup(text);
    if (stream->problem == NULL) {
        stream->no_memory = true;
        /* the defect cannot be recorded, so abort, or the certificate would appear valid */
        return 0;
    }
    return stream->is_server || !stream->verifies_peer;
}

bool vxc_tls_stream_has_peer_certificate(const struct vxc_tls_stream *stream)
{
    return SSL_get0_peer_certificate(stream->ssl) != NULL;
}

const char *vxc_tls_stream_certificate_error(const struct vxc_tls_stream *stream)
{
    return stream->problem == NULL ? "" : stream->problem;
}

static bool is_trusted_without_dates(const SSL *ssl)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    bool is_trusted = false;

    if (check != NULL &&
        X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(SSL_get_SSL_CTX(ssl)),
                            SSL_get0_peer_certificate(ssl), SSL_get_peer_cert_chain(ssl)) == 1) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
        is_trusted = X509_verify_cert(check) == 1;
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return is_trusted;
}

const char *vxc_tls_stream_node_certificate_error(const struct vxc_tls_stream *stream)
{
    X509 *certificate = SSL_get0_peer_certificate(stream->ssl);

    if (certificate == NULL) {
        return "it presented no certificate";
    }
    if (stream->problem != NULL && !is_trusted_without_dates(stream->ssl)) {
        return stream->problem;
    }
    if (X509_check_host(certificate, VXC_TLS_NODE_NAME, 0, VXC_TLS_HOST_FLAGS, NULL) != 1) {
        return "its certificate is not valid for " VXC_TLS_NODE_NAME;
    }
    return vxc_tls_is_for_servers(certificate) ? NULL : "its certificate " VXC_TLS_NOT_FOR_SERVERS;
}

void vxc_tls_stream_peer_names(const struct vxc_tls_stream *stream, char *text, size_t size)
{
    const X509 *certificate = SSL_get0_peer_certificate(stream->ssl);

    text[0] = '\0';
    if (certificate != NULL) {
        vxc_tls_format_subject_alt_names(certificate, text, size);
    }
}

bool vxc_tls_stream_fingerprint(const struct vxc_tls_stream *stream,
                                char text[VXC_TLS_FINGERPRINT_TEXT_SIZE])
{
    const X509 *certificate = SSL_get0_peer_certificate(stream->ssl);

    return certificate != NULL && vxc_tls_fingerprint(certificate, text);
}

bool vxc_tls_stream_key_fingerprint(const struct vxc_tls_stream *stream,
                                    char text[VXC_TLS_FINGERPRINT_TEXT_SIZE])
{
    const X509 *certificate = SSL_get0_peer_certificate(stream->ssl);

    return certificate != NULL && vxc_tls_key_fingerprint(certificate, text);
}

bool vxc_tls_stream_channel_binding(const struct vxc_tls_stream *stream,
                                    uint8_t binding[VXC_TLS_BINDING_SIZE])
{
    static const char label[] = "EXPORTER-vertx-cluster";

    return SSL_export_keying_material(stream->ssl, binding, VXC_TLS_BINDING_SIZE, label,
                                      sizeof label - 1, NULL, 0, 0) == 1;
}

/* ---- handshake and records ---- */

/* OpenSSL's error queue is per thread, so the host program shares it. Clearing costs as much as a
 * small record, so an empty queue is skipped. */
static void clear_errors(void)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

/* Moves the deferred output to `out`. */
[[nodiscard]] static int flush_deferred(struct vxc_tls_stream *stream, struct vxc_buffer *out)
{
    const int rv = vxc_buffer_append(out, stream->deferred.data, stream->deferred.size);

    if (rv == 0 && stream->deferred.capacity > 0) {
        vxc_buffer_free(&stream->deferred);
    }
    return rv;
}

[[nodiscard]] static int fail(struct vxc_tls_stream *stream, const char *step,
                              struct vxc_error *err)
{
    const unsigned long code = ERR_peek_error();
    const int reason = ERR_GET_REASON(code);

    if (stream->no_memory || ERR_GET_REASON(code) == ERR_R_MALLOC_FAILURE) {
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    if (!stream->is_server && stream->problem != NULL && stream->verifies_peer) {
        return vxc_error_set(err, VXC_EPROTO, "%s", stream->problem);
    }
    if (ERR_GET_LIB(code) == ERR_LIB_SSL && reason > SSL_AD_REASON_OFFSET) {
        const int alert = reason - SSL_AD_REASON_OFFSET;

        return vxc_error_set(err, VXC_EPROTO, "%s (TLS alert: %s)",
                             alert == SSL_AD_PROTOCOL_VERSION
                                 ? "the remote side does not support TLS 1.3 or does not use TLS"
                             : alert == SSL_AD_HANDSHAKE_FAILURE ||
                                     alert == SSL_AD_INSUFFICIENT_SECURITY
                                 ? "the remote side rejected the handshake; the crypto policies of "
                                   "both hosts must have algorithms in common"
                                 : "the remote side rejected the connection",
                             SSL_alert_desc_string_long(alert));
    }
    if (ERR_GET_LIB(code) == ERR_LIB_SSL &&
        (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG)) {
        return vxc_error_set(err, VXC_EPROTO, "the remote side does not use TLS");
    }
    return vxc_error_set(err, VXC_EPROTO, "TLS: %s failed: %s", step, vxc_tls_last_error());
}

int vxc_tls_handshake(struct vxc_tls_stream *stream, struct vxc_slice *in, struct vxc_buffer *out,
                      struct vxc_error *err)
{
    int done;
    int rv = 0;

    clear_errors();
    stream->in = *in;
    stream->out = out;
    done = SSL_do_handshake(stream->ssl);
    if (done != 1) {
        rv = SSL_get_error(stream->ssl, done) == SSL_ERROR_WANT_READ
                 ? VXC_EBUSY
                 : fail(stream, "the handshake", err);
    }
    *in = stream->in;
    stream->out = NULL;
    clear_errors();
    return rv;
}

int vxc_tls_decrypt(struct vxc_tls_stream *stream, struct vxc_slice *in, void *to, size_t capacity,
                    size_t *got, struct vxc_error *err)
{
    int rv = 0;

    clear_errors();
    stream->in = *in;
    *got = 0;
    /* Skips the final read if no input is left, because it costs as much as a small record. */
    while (rv == 0 && *got < capacity &&
           (*got == 0 || stream->in.size > 0 || SSL_pending(stream->ssl) > 0)) {
        size_t more = 0;
        const int read = SSL_read_ex(stream->ssl, (char *)to + *got, capacity - *got, &more);

        *got += more;
        if (read != 1) {
            const int why = SSL_get_error(stream->ssl, read);

            if (why == SSL_ERROR_WANT_READ) {
                break;
            }
            rv = why == SSL_ERROR_ZERO_RETURN
                     ? vxc_error_set(err, VXC_ECLOSED, "connection closed by the remote side")
                     : fail(stream, "decryption", err);
        }
    }
    *in = stream->in;
    if (rv != 0) {
        clear_errors();
    }
    return *got > 0 ? 0 : rv; /* the next call repeats the error */
}

/* Requests a key update when due. OpenSSL sends it with the next write. */
static void rekey_if_due(struct vxc_tls_stream *stream, size_t size)
{
    stream->encrypted_records += size / VXC_TLS_RECORD_SIZE_MAX + 1;
    if (stream->encrypted_records > stream->rekey_after &&
        SSL_key_update(stream->ssl, SSL_KEY_UPDATE_REQUESTED) == 1) {
        stream->encrypted_records = 0;
    }
}

int vxc_tls_encrypt(struct vxc_tls_stream *stream, struct vxc_slice bytes, struct vxc_buffer *out,
                    struct vxc_error *err)
{
    const size_t records = bytes.size / VXC_TLS_RECORD_SIZE_MAX + 1;
    size_t written = 0;
    int rv;

    clear_errors();
    rv = vxc_buffer_reserve(out, bytes.size + records * 64 + stream->deferred.size);
    rv = rv != 0 ? rv : flush_deferred(stream, out);
    if (rv != 0) {
        return vxc_error_set(err, rv, "TLS: out of memory");
    }
    if (bytes.size == 0) {
        return 0;
    }
    rekey_if_due(stream, bytes.size);
    stream->out = out;
    if (SSL_write_ex(stream->ssl, bytes.data, bytes.size, &written) != 1) {
        rv = fail(stream, "encryption", err);
        clear_errors();
    }
    stream->out = NULL;
    return rv;
}
