/* Declarations private to src/tls. */
#ifndef VXC_TLS_TLS_INTERNAL_H
#define VXC_TLS_TLS_INTERNAL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "tls/context.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/stat.h>

/* How a certificate's names are matched: never the common name, and only whole-label wildcards. */
#define VXC_TLS_HOST_FLAGS                                                                         \
    (X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS)

/* ---- chain.c ---- */

struct vxc_tls_chain {
    STACK_OF(X509) * path; /* the local certificate, then its issuers; NULL = none */
    bool is_trusted;       /* a certificate of the path is in ca.crt */
    bool has_root;         /* the last certificate is self-signed */
};

/* Builds the chain of the first certificate of `own` from both lists; `ca` may be NULL. Call
 * vxc_tls_chain_deinit() even after VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_chain_build(struct vxc_tls_chain *chain, const STACK_OF(X509) * own,
                                      const STACK_OF(X509) * ca, int64_t now_s);
void vxc_tls_chain_deinit(struct vxc_tls_chain *chain);
X509 *vxc_tls_chain_top(const struct vxc_tls_chain *chain);
X509 *vxc_tls_chain_first_to_expire(const struct vxc_tls_chain *chain);
/* Whether a peer that trusts the top certificate would accept the path, ignoring dates. */
bool vxc_tls_chain_verify(const struct vxc_tls_chain *chain, char *why, size_t size);

/* X509_V_OK, X509_V_ERR_CERT_HAS_EXPIRED or X509_V_ERR_CERT_NOT_YET_VALID. */
[[nodiscard]] int vxc_tls_check_dates(const X509 *certificate, int64_t now_s);
bool vxc_tls_list_contains_certificate(const STACK_OF(X509) * list, const X509 *certificate);
/* Whether the key usage and extended key usage allow server authentication. */
bool vxc_tls_is_for_servers(X509 *certificate);
#define VXC_TLS_NOT_FOR_SERVERS                                                                    \
    "is not a server certificate: a node needs the usages serverAuth and digitalSignature"

/* ---- context.c ---- */

enum { VXC_TLS_FILES = 3 }; /* ca.crt, tls.crt, tls.key */

struct vxc_tls_context {
    SSL_CTX *ssl;
    enum vxc_tls_side side;
    int host_version_min; /* the lowest TLS version that the host's policy allows; 0 = any */
    bool is_dialer;       /* for a member's outgoing peer connections */
    char *dir;            /* as given, for messages */
    char *absolute_dir;   /* for later checks of the files */
    struct stat file_stats[VXC_TLS_FILES]; /* as last read; st_ino 0 = missing */
    STACK_OF(X509) * ca;
    STACK_OF(X509) * own; /* all of tls.crt; NULL = none */
    struct vxc_tls_chain chain;
    struct vxc_tls_expiry expiry;
    /* Unix time at which a certificate that a reload rejected becomes valid; 0 = none */
    int64_t due_s;
    bool is_denied; /* a server has denied this client, so a reload accepts any issuer */
};

/* The name of the file that one of the context's certificates comes from. */
const char *vxc_tls_certificate_file_name(const struct vxc_tls_context *context,
                                          const X509 *certificate);

/* ---- stream.c ---- */

/* OpenSSL callback that verifies the peer's certificate chain. */
int vxc_tls_verify_peer(X509_STORE_CTX *check, void *data);

/* ---- files.c ---- */

/* Reads DIR/NAME and its metadata. The text is normalized: no byte order marks, trimmed lines that
 * end in LF, and a final NUL. VXC_ENOTFOUND if the file is missing. */
[[nodiscard]] int vxc_tls_read_file(const char *dir, const char *name, struct vxc_buffer *text,
                                    struct stat *file_stat, struct vxc_error *err);
/* Parses all certificates of a PEM text, in order. VXC_EINVAL names the file. */
[[nodiscard]] int vxc_tls_read_certificates(const char *dir, const char *name,
                                            struct vxc_slice text, STACK_OF(X509) * *list,
                                            struct vxc_error *err);
/* Reads a file and parses its certificates. */
[[nodiscard]] int vxc_tls_load_certificates(const char *dir, const char *name,
                                            STACK_OF(X509) * *list, struct vxc_error *err);
[[nodiscard]] int vxc_tls_read_key(const char *dir, const char *name, struct vxc_slice text,
                                   EVP_PKEY **key, struct vxc_error *err);

/* Zeroes and frees a buffer that may hold a private key. */
void vxc_tls_wipe(struct vxc_buffer *text);

/* Describes OpenSSL's last error. */
const char *vxc_tls_last_error(void);

/* ---- names.c ---- */

/* A certificate's DNS and URI names, space-separated and truncated to fit. */
void vxc_tls_format_subject_alt_names(const X509 *certificate, char *text, size_t size);
/* SHA-256 of a certificate, in hex. Returns false if out of memory. */
bool vxc_tls_fingerprint(const X509 *certificate, char text[VXC_TLS_FINGERPRINT_TEXT_SIZE]);
/* SHA-256 of the certificate's DER SubjectPublicKeyInfo, in hex. */
bool vxc_tls_key_fingerprint(const X509 *certificate, char text[VXC_TLS_FINGERPRINT_TEXT_SIZE]);
/* The first common name, truncated to fit; "" = there is none. */
void vxc_tls_common_name(const X509_NAME *name, char *text, size_t size);
/* Names a certificate in a message, in printable ASCII: its names, or else its subject. */
void vxc_tls_certificate_display_name(const X509 *certificate, char text[VXC_TLS_LABEL_SIZE]);
void vxc_tls_x509_name_for_display(const X509_NAME *name, char text[VXC_TLS_LABEL_SIZE]);
int64_t vxc_tls_asn1_to_unix_time(const ASN1_TIME *time); /* seconds since 1970 */
/* "2036-12-21 21:12 UTC" */
enum { VXC_TLS_TIME_TEXT_SIZE = 32 };
void vxc_tls_time_text(int64_t time_s, char text[VXC_TLS_TIME_TEXT_SIZE]);
/* Describes why a verification failed, and at which certificate. */
void vxc_tls_explain_verify_error(const X509_STORE_CTX *check, const char *expected, char *text,
                                  size_t size);
/* Describes a failure of vxc_tls_check_dates() on `culprit`, which is `leaf` or an issuer. */
void vxc_tls_explain_date_error(const X509 *leaf, const X509 *culprit, int verdict, char *text,
                                size_t size);

#endif
