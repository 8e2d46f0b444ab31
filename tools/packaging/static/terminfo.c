/* Terminal descriptions for the line editor of the static vxc, where the host has none for TERM,
 * as in a container. Practically every terminal understands xterm's cursor movements and keys. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termcap.h>

static const unsigned char xterm_entry[] = {
#embed XTERM_FILE
};
static const unsigned char dumb_entry[] = {
#embed DUMB_FILE
};

/* Returns a TERMINFO value that contains the compiled description (terminfo(5)). The caller frees
 * it. */
static char *encode_terminfo_as_hex(const unsigned char *entry, size_t size)
{
    static const char prefix[] = "hex:";
    char *text = malloc(sizeof prefix + 2 * size);

    if (text != NULL) {
        for (char *at = stpcpy(text, prefix); size > 0; size--, entry++, at += 2) {
            (void)snprintf(at, 3, "%02x", *entry);
        }
    }
    return text;
}

typeof(tgetent) __real_tgetent, __wrap_tgetent;

int __wrap_tgetent(char *buffer, const char *name)
{
    int rc = __real_tgetent(buffer, name);

    if (rc != 1) {
        const bool dumb = strcmp(name, "dumb") == 0;
        char *entry = dumb ? encode_terminfo_as_hex(dumb_entry, sizeof dumb_entry)
                           : encode_terminfo_as_hex(xterm_entry, sizeof xterm_entry);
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
