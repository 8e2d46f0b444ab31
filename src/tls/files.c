/* Reads certificates and keys from PEM files. */
#include "tls/tls_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <unistd.h>

const char *vxc_tls_last_error(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());

    return reason == NULL ? "OpenSSL gives no reason" : reason;
}

[[nodiscard]] static int read_all(int fd, struct vxc_buffer *text)
{
    ssize_t got;

    do {
        if (vxc_buffer_reserve(text, 8192) != 0) {
            return ENOMEM;
        }
        got = read(fd, text->data + text->size, 8192);
        text->size += got > 0 ? (size_t)got : 0;
    } while (got > 0 && text->size <= VXC_TLS_FILE_SIZE_MAX);
    return got < 0 ? errno : got > 0 ? EFBIG : 0;
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

/* Editors add byte order marks (BOMs) and CRLF, `cat` moves BOMs into the middle, and YAML adds
 * indentation. OpenSSL would silently skip such a PEM block. A BOM counts as a line break, because
 * a concatenated file begins there. The buffer needs capacity for two more bytes. */
static void normalize_pem_text(struct vxc_buffer *text)
{
    static const uint8_t mark[] = {0xef, 0xbb, 0xbf};
    uint8_t *data = text->data;
    size_t size = 0;

    data[text->size] = '\n';
    for (size_t at = 0; at <= text->size; at++) {
        const bool is_mark =
            text->size - at >= sizeof mark && memcmp(data + at, mark, sizeof mark) == 0;

        if (is_mark || data[at] == '\r' || data[at] == '\n') {
            while (size > 0 && is_blank(data[size - 1])) {
                size--;
            }
            if (size > 0 && data[size - 1] != '\n') {
                data[size++] = '\n';
            }
            at += is_mark ? sizeof mark - 1 : 0;
        } else if (!is_blank(data[at]) || (size > 0 && data[size - 1] != '\n')) {
            data[size++] = data[at];
        }
    }
    data[size] = '\0';
    text->size = size;
}

void vxc_tls_wipe(struct vxc_buffer *text)
{
    if (text->data != NULL) {
        OPENSSL_cleanse(text->data, text->capacity);
    }
    vxc_buffer_free(text);
}

int vxc_tls_read_file(const char *dir, const char *name, struct vxc_buffer *text,
                      struct stat *file_stat, struct vxc_error *err)
{
    char path[4096];
    int failure;
    int fd;

    vxc_buffer_clear(text);
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        failure = errno;
        if (failure == ENOENT && lstat(path, file_stat) == 0 && S_ISLNK(file_stat->st_mode)) {
            return vxc_error_set(err, VXC_EINVAL, "%s: the target of the link does not exist",
                                 path);
        }
        return vxc_error_set(err, failure == ENOENT ? VXC_ENOTFOUND : VXC_EINVAL, "%s: %s", path,
                             strerror(failure));
    }
    failure = fstat(fd, file_stat) != 0 ? errno : read_all(fd, text);
    (void)close(fd); /* opened for reading */
    if (failure != 0) {
        return vxc_error_set(err, failure == ENOMEM ? VXC_ENOMEM : VXC_EINVAL, "%s: %s", path,
                             strerror(failure));
    }
    normalize_pem_text(text); /* the last read, at EOF, left the spare capacity that this needs */
    return 0;
}

/* Whether the text ends within a BEGIN line, which OpenSSL would treat as a comment. */
static bool ends_within_pem_begin_line(struct vxc_slice text)
{
    static const char begin[] = "-----BEGIN ";
    const uint8_t *before = text.size < 2 ? NULL : memrchr(text.data, '\n', text.size - 1);
    const size_t size = before == NULL ? 0 : (size_t)(text.data + text.size - before) - 2;

    return size > 0 && memcmp(before + 1, begin, size < strlen(begin) ? size : strlen(begin)) == 0;
}

int vxc_tls_read_certificates(const char *dir, const char *name, struct vxc_slice text,
                              STACK_OF(X509) * *list, struct vxc_error *err)
{
    BIO *bio = BIO_new_mem_buf(text.data, (int)text.size);
    STACK_OF(X509) *found = sk_X509_new_null();
    X509 *one = NULL;
    unsigned long code;

    ERR_clear_error();
    while (bio != NULL && found != NULL &&
           (one = PEM_read_bio_X509(bio, NULL, NULL, NULL)) != NULL) {
        if (sk_X509_push(found, one) == 0) {
            X509_free(one);
            break;
        }
    }
    code = ERR_peek_last_error();
    BIO_free(bio);
    if (found == NULL || sk_X509_num(found) == 0 || ERR_GET_REASON(code) != PEM_R_NO_START_LINE ||
        ends_within_pem_begin_line(text)) {
        const int count = sk_X509_num(found);

        sk_X509_pop_free(found, X509_free);
        if (count < 0) {
            return vxc_error_set(err, VXC_ENOMEM, "%s/%s: out of memory", dir, name);
        }
        if (count == 0 && (text.size == 0 || ERR_GET_REASON(code) == PEM_R_NO_START_LINE)) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s/%s: no PEM certificate found (-----BEGIN CERTIFICATE-----)",
                                 dir, name);
        }
        return vxc_error_set(err, VXC_EINVAL, "%s/%s: certificate %d is truncated or corrupt (%s)",
                             dir, name, count + 1, vxc_tls_last_error());
    }
    ERR_clear_error();
    *list = found;
    return 0;
}

int vxc_tls_load_certificates(const char *dir, const char *name, STACK_OF(X509) * *list,
                              struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    struct stat file_stat;
    int rv = vxc_tls_read_file(dir, name, &text, &file_stat, err);

    rv = rv != 0 ? rv : vxc_tls_read_certificates(dir, name, vxc_buffer_slice(&text), list, err);
    vxc_tls_wipe(&text);
    return rv;
}

/* Password callback that records the request and fails instead of prompting. */
static int refuse_password_prompt(char *buffer, int size, int writing, void *data)
{
    (void)writing;
    if (size > 0) {
        buffer[0] = '\0';
    }
    *(bool *)data = true;
    return -1;
}

int vxc_tls_read_key(const char *dir, const char *name, struct vxc_slice text, EVP_PKEY **key,
                     struct vxc_error *err)
{
    BIO *bio = BIO_new_mem_buf(text.data, (int)text.size);
    /* OpenSSL misses the encryption header, because normalize_pem_text() drops the empty line after
     * it. */
    bool is_encrypted = memmem(text.data, text.size, "4,ENCRYPTED", strlen("4,ENCRYPTED")) != NULL;

    ERR_clear_error();
    *key = bio == NULL ? NULL
                       : PEM_read_bio_PrivateKey(bio, NULL, refuse_password_prompt, &is_encrypted);
    BIO_free(bio);
    if (*key == NULL) {
        (void)vxc_error_set(err, VXC_EINVAL, "%s/%s: %s", dir, name,
                            is_encrypted
                                ? "the private key is encrypted; provide one without a password"
                                : "no PEM private key found (-----BEGIN PRIVATE KEY-----)");
    }
    ERR_clear_error();
    return *key == NULL ? VXC_EINVAL : 0;
}
