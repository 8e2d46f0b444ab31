/* The token in an Authorization header: a bearer token, or the password of basic authentication. */
#ifndef VXC_TOOLS_VXCD_CREDENTIALS_H
#define VXC_TOOLS_VXCD_CREDENTIALS_H

enum { CREDENTIALS_SIZE = 1024 }; /* bytes: a token has at most 297, and a login name precedes it */

enum credentials_kind {
    CREDENTIALS_TOKEN,    /* a bearer token or password that has the form of our tokens */
    CREDENTIALS_PASSWORD, /* any other one */
    CREDENTIALS_FOREIGN,  /* another scheme, or a bearer token that is too long */
    CREDENTIALS_MALFORMED /* also empty ones */
};

/* `token` is not empty for the first two kinds. A byte order mark and white space around it, which
 * come from token files, are dropped. */
enum credentials_kind credentials_parse(const char *header, char token[CREDENTIALS_SIZE]);

#endif
