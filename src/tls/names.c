/* Text about certificates: names, fingerprints, dates and verification errors. */
#include "tls/tls_internal.h"

#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

void vxc_tls_format_subject_alt_names(const X509 *certificate, char *text, size_t size)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    size_t used = 0;

    text[0] = '\0';
    for (int i = 0; names != NULL && i < sk_GENERAL_NAME_num(names); i++) {
        int type;
        const ASN1_STRING *name = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &type);
        const unsigned char *bytes;
        size_t length;

        if (type != GEN_DNS && type != GEN_URI) {
            continue;
        }
        bytes = ASN1_STRING_get0_data(name);
        length = (size_t)ASN1_STRING_length(name);
        if (length + 2 > size - used) { /* plus the separator and the NUL */
            break;
        }
        if (used > 0) {
            text[used++] = ' ';
        }
        for (size_t at = 0; at < length; at++) { /* replace spaces and unprintable bytes */
            text[used++] = (char)(bytes[at] > ' ' && bytes[at] < 127 ? bytes[at] : '?');
        }
        text[used] = '\0';
    }
    GENERAL_NAMES_free(names);
}

void vxc_tls_common_name(const X509_NAME *name, char *text, size_t size)
{
    const int index = X509_NAME_get_index_by_NID(name, NID_commonName, -1);

    text[0] = '\0';
    if (index >= 0) {
        const ASN1_STRING *value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index));

        (void)snprintf(text, size, "%.*s", ASN1_STRING_length(value),
                       (const char *)ASN1_STRING_get0_data(value));
    }
}

void vxc_tls_x509_name_for_display(const X509_NAME *name, char text[VXC_TLS_LABEL_SIZE])
{
    vxc_tls_common_name(name, text, VXC_TLS_LABEL_SIZE);
    if (text[0] == '\0') {
        (void)X509_NAME_oneline(name, text, VXC_TLS_LABEL_SIZE);
    }
    if (text[0] == '\0') {
        (void)snprintf(text, VXC_TLS_LABEL_SIZE, "without a name");
    }
    for (char *at = text; *at != '\0'; at++) {
        *at = (char)(*at >= ' ' && *at < 127 ? *at : '?');
    }
}

void vxc_tls_certificate_display_name(const X509 *certificate, char text[VXC_TLS_LABEL_SIZE])
{
    vxc_tls_format_subject_alt_names(certificate, text, VXC_TLS_LABEL_SIZE);
    if (text[0] == '\0') {
        vxc_tls_x509_name_for_display(X509_get_subject_name(certificate), text);
    }
}

static bool hash(const ASN1_ITEM *type, const void *value, char text[VXC_TLS_FINGERPRINT_TEXT_SIZE])
{
    unsigned char digest[32];
    unsigned char *der = NULL;
    const int size = ASN1_item_i2d(value, &der, type);
    const bool done =
        size > 0 && EVP_Digest(der, (size_t)size, digest, NULL, EVP_sha256(), NULL) == 1;

    OPENSSL_free(der);
    text[0] = '\0';
    for (size_t i = 0; done && i < sizeof digest; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", digest[i]);
    }
    return done;
}

bool vxc_tls_fingerprint(const X509 *certificate, char text[VXC_TLS_FINGERPRINT_TEXT_SIZE])
{
    return hash(ASN1_ITEM_rptr(X509), certificate, text);
}

bool vxc_tls_key_fingerprint(const X509 *certificate, char text[VXC_TLS_FINGERPRINT_TEXT_SIZE])
{
    return hash(ASN1_ITEM_rptr(X509_PUBKEY), X509_get_X509_PUBKEY(certificate), text);
}

int64_t vxc_tls_asn1_to_unix_time(const ASN1_TIME *time)
{
    struct tm parts = {0};

    return ASN1_TIME_to_tm(time, &parts) == 1 ? (int64_t)timegm(&parts) : 0;
}

void vxc_tls_time_text(int64_t time_s, char text[VXC_TLS_TIME_TEXT_SIZE])
{
    const time_t time = (time_t)time_s;
    struct tm parts = {0};

    (void)gmtime_r(&time, &parts);
    if (strftime(text, VXC_TLS_TIME_TEXT_SIZE, "%Y-%m-%d %H:%M UTC", &parts) == 0) {
        text[0] = '\0';
    }
}

enum { SUBJECT_SIZE = 2 * VXC_TLS_LABEL_SIZE + 48 };

/* Writes the phrase that names `culprit` at the start of a message. */
static void format_certificate_reference(const X509 *leaf, const X509 *culprit,
                                         char text[SUBJECT_SIZE])
{
    char own[VXC_TLS_LABEL_SIZE];
    char issuer[VXC_TLS_LABEL_SIZE];

    vxc_tls_certificate_display_name(leaf, own);
    if (culprit == NULL || X509_cmp(culprit, leaf) == 0) {
        (void)snprintf(text, SUBJECT_SIZE, "the certificate %s", own);
    } else {
        vxc_tls_certificate_display_name(culprit, issuer);
        (void)snprintf(text, SUBJECT_SIZE, "the CA %s in the chain of %s", issuer, own);
    }
}

void vxc_tls_explain_date_error(const X509 *leaf, const X509 *culprit, int verdict, char *text,
                                size_t size)
{
    char subject[SUBJECT_SIZE];
    char date[VXC_TLS_TIME_TEXT_SIZE];

    format_certificate_reference(leaf, culprit, subject);
    if (verdict == X509_V_ERR_CERT_HAS_EXPIRED) {
        vxc_tls_time_text(vxc_tls_asn1_to_unix_time(X509_get0_notAfter(culprit)), date);
        (void)snprintf(text, size, "%s expired on %s", subject, date);
    } else {
        vxc_tls_time_text(vxc_tls_asn1_to_unix_time(X509_get0_notBefore(culprit)), date);
        (void)snprintf(text, size, "%s is not valid before %s", subject, date);
    }
}

void vxc_tls_explain_verify_error(const X509_STORE_CTX *check, const char *expected, char *text,
                                  size_t size)
{
    const X509 *leaf = X509_STORE_CTX_get0_cert(check);
    const X509 *culprit = X509_STORE_CTX_get_current_cert(check);
    const int verdict = X509_STORE_CTX_get_error(check);
    char subject[SUBJECT_SIZE];
    char now[VXC_TLS_TIME_TEXT_SIZE];

    if (leaf == NULL) {
        (void)snprintf(text, size, "no certificate was presented");
        return;
    }
    format_certificate_reference(leaf, leaf, subject);
    if (verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CERT_NOT_YET_VALID) {
        vxc_tls_explain_date_error(leaf, culprit != NULL ? culprit : leaf, verdict, text, size);
        vxc_tls_time_text((int64_t)time(NULL), now);
        (void)snprintf(text + strlen(text), size - strlen(text), "; the local time is %s", now);
    } else if (verdict == X509_V_ERR_HOSTNAME_MISMATCH ||
               verdict == X509_V_ERR_IP_ADDRESS_MISMATCH) {
        (void)snprintf(text, size, "%s is not valid for %s%s", subject, expected,
                       X509_get_ext_by_NID(leaf, NID_subject_alt_name, -1) < 0
                           ? ": it has no subjectAltName, and the common name is not used"
                           : "");
    } else if (verdict == X509_V_ERR_INVALID_PURPOSE) {
        (void)snprintf(text, size, "%s " VXC_TLS_NOT_FOR_SERVERS, subject);
    } else if (verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
               verdict == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE ||
               verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
               verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
               verdict == X509_V_ERR_CERT_SIGNATURE_FAILURE) {
        (void)snprintf(text, size, "%s was issued by a CA that is not in ca.crt", subject);
    } else {
        format_certificate_reference(leaf, culprit, subject);
        (void)snprintf(text, size, "%s: %s", subject, X509_verify_cert_error_string(verdict));
    }
}
