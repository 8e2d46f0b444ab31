/* Extracts the token from an Authorization header: a bearer token, or the password of basic
 * authentication.
 */
#ifndef VXC_TOOLS_VXCD_CREDENTIALS_H
#define VXC_TOOLS_VXCD_CREDENTIALS_H

enum { CREDENTIALS_SIZE = 1024 }; /* bytes: a token has at most 297, and a login name precedes it */

enum credentials_kind {
    CREDENTIALS_TOKEN,       /* a bearer token or password that has the form of our tokens */
    CREDENTIALS_PASSWORD,    /* any other bearer token or password */
    CREDENTIALS_UNSUPPORTED, /* another scheme, or a bearer token that is too long */
    CREDENTIALS_MALFORMED    /* includes empty credentials */
};

/* Sets `token` for CREDENTIALS_TOKEN and CREDENTIALS_PASSWORD. Strips a byte order mark and
 * surrounding white space, which come from token files. */
enum credentials_kind credentials_parse(const char *header, char token[CREDENTIALS_SIZE]);

#endif
