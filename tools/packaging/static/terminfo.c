/* Terminal descriptions for the line editor of the static vxc, where the host has none for TERM,
 * as in a container. Practically every terminal understands xterm's cursor movements and keys. */
#include "embed.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termcap.h>

VXC_EMBED(vxc_xterm, XTERM_FILE);
VXC_EMBED(vxc_dumb, DUMB_FILE);

/* Returns a TERMINFO value that contains the compiled description (terminfo(5)). The caller frees
 * it. */
static char *encode_terminfo_as_hex(const unsigned char *entry, const unsigned char *end)
{
    static const char prefix[] = "hex:";
    char *text = malloc(sizeof prefix + 2 * (size_t)(end - entry));

    if (text != NULL) {
        for (char *at = stpcpy(text, prefix); entry < end; entry++, at += 2) {
            (void)snprintf(at, 3, "%02x", *entry);
        }
    }
    return text;
}

__typeof__(tgetent) __real_tgetent, __wrap_tgetent;

int __wrap_tgetent(char *buffer, const char *name)
{
    int rc = __real_tgetent(buffer, name);

    if (rc != 1) {
        const bool dumb = strcmp(name, "dumb") == 0;
        char *entry = dumb ? encode_terminfo_as_hex(vxc_dumb, vxc_dumb_end)
                           : encode_terminfo_as_hex(vxc_xterm, vxc_xterm_end);
        /* stays valid: glibc never frees a replaced value */
        const char *before = getenv("TERMINFO");

        if (entry != NULL && setenv("TERMINFO", entry, 1) == 0) {
            rc = __real_tgetent(buffer, dumb ? "dumb" : "xterm");
            /* Commands that the shell starts get the user's own setting. */
            (void)(before != NULL ? setenv("TERMINFO", before, 1) : unsetenv("TERMINFO"));
        }
        free(entry);
    }
    return rc;
}
