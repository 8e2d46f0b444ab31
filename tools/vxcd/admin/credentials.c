#include "credentials.h"

#include "base/limits.h"
#include "base/text/base64.h"
#include "base/text/unicode.h"

#include <string.h>
#include <strings.h>

static struct vxc_slice trim(struct vxc_slice text)
{
    return vxc_slice_trim(text, " \t\r\n");
}

/* Returns false if the token is empty, too long or contains a NUL. */
static bool copy_token(struct vxc_slice text, char token[CREDENTIALS_SIZE])
{
    text = trim(vxc_utf8_skip_bom(trim(text)));
    if (text.size == 0 || text.size >= CREDENTIALS_SIZE ||
        memchr(text.data, 0, text.size) != NULL) {
        return false;
    }
    memcpy(token, text.data, text.size);
    token[text.size] = '\0';
    return true;
}

static enum credentials_kind classify_credentials(const char *text)
{
    const char *dot = strrchr(text, '.');
    /* An HS256 JWT must be excluded: its last part is as long as the secret of our tokens. */
    const bool is_jwt = strncmp(text, "eyJ", 3) == 0 && dot != strchr(text, '.');

    return !is_jwt && dot != NULL && strlen(dot + 1) == VXC_TOKEN_SECRET_SIZE
               ? CREDENTIALS_TOKEN
               : CREDENTIALS_PASSWORD;
}

/* base64("LOGIN:PASSWORD"). The login is ignored: a token names its user. */
static enum credentials_kind parse_basic(struct vxc_slice encoded, char token[CREDENTIALS_SIZE])
{
    enum credentials_kind kind = CREDENTIALS_MALFORMED;
    struct vxc_buffer pair = {0};
    const uint8_t *colon = NULL;

    if (vxc_base64_decode(encoded, &pair) == 0 && pair.size > 0) {
        colon = memchr(pair.data, ':', pair.size);
    }
    if (colon != NULL &&
        copy_token(vxc_slice(colon + 1, pair.size - (size_t)(colon + 1 - pair.data)), token)) {
        kind = classify_credentials(token);
    }
    if (pair.size > 0) {
        explicit_bzero(pair.data, pair.size);
    }
    vxc_buffer_free(&pair);
    return kind;
}

static bool is_scheme(const char *header, size_t size, const char *scheme)
{
    return size == strlen(scheme) && strncasecmp(header, scheme, size) == 0;
}

enum credentials_kind credentials_parse(const char *header, char token[CREDENTIALS_SIZE])
{
    const char *scheme = header + strspn(header, " \t");
    const size_t size = strcspn(scheme, " \t");
    const struct vxc_slice rest = trim(vxc_slice_of_string(scheme + size));

    if (rest.size == 0) {
        return CREDENTIALS_MALFORMED;
    }
    if (is_scheme(scheme, size, "Bearer")) {
        return rest.size >= CREDENTIALS_SIZE ? CREDENTIALS_UNSUPPORTED
               : copy_token(rest, token)     ? classify_credentials(token)
                                             : CREDENTIALS_MALFORMED;
    }
    return is_scheme(scheme, size, "Basic") ? parse_basic(rest, token) : CREDENTIALS_UNSUPPORTED;
}
