/* What the files of this folder share; nobody else includes this. */
#ifndef VXC_TLS_TLS_INTERNAL_H
#define VXC_TLS_TLS_INTERNAL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "tls/context.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/stat.h>

/* ---- context.c ---- */

enum { VXC_TLS_FILES = 3 };

struct vxc_tls_context {
    SSL_CTX *ssl;
    enum vxc_tls_side side;
    char *dir;                       /* as given, for messages */
    char *absolute_dir;              /* for later checks of the files */
    struct stat seen[VXC_TLS_FILES]; /* the files as they were read; st_ino 0 = not there */
    int64_t until_s;                 /* of its own certificate, since 1970; 0 = it has none */
};

/* ---- stream.c ---- */

/* Judges what the other side has shown (a callback of the library). */
int vxc_tls_judge(X509_STORE_CTX *shown, void *data);

/* ---- files.c ---- */

/* Reads DIR/NAME; *seen is what it was. VXC_ENOTFOUND: it is not there. */
int vxc_tls_read_file(const char *dir, const char *name, struct vxc_buffer *text, struct stat *seen,
                      struct vxc_error *err);
/* All certificates of a text, in their order. VXC_EINVAL names the file. */
int vxc_tls_read_certificates(const char *dir, const char *name, struct vxc_slice text,
                              STACK_OF(X509) * *list, struct vxc_error *err);
int vxc_tls_read_key(const char *dir, const char *name, struct vxc_slice text, EVP_PKEY **key,
                     struct vxc_error *err);

/* What went wrong last in the library, in words. */
const char *vxc_tls_reason(void);

/* ---- names.c ---- */

/* The DNS and URI names of a certificate with blanks between, cut where there is no room. */
void vxc_tls_names(const X509 *certificate, char *text, size_t size);
/* SHA-256 of a certificate, in hex. False: there is no memory. */
bool vxc_tls_fingerprint(const X509 *certificate, char text[VXC_TLS_FINGERPRINT_TEXT]);
int64_t vxc_tls_time(const ASN1_TIME *time); /* seconds since 1970 */
/* "2036-12-21 21:12 UTC" */
enum { VXC_TLS_TIME_TEXT = 32 };
void vxc_tls_time_text(int64_t time_s, char text[VXC_TLS_TIME_TEXT]);
/* Who, what and when: why this certificate does not do. */
void vxc_tls_explain(const X509 *certificate, int verdict, const char *expected, char *text,
                     size_t size);

#endif
