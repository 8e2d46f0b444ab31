/* Writes manual pages with the macros of man(7). */
#ifndef VXC_PACKAGING_ROFF_H
#define VXC_PACKAGING_ROFF_H

#include <stdio.h>

struct roff {
    const char *dir;
    const char *version;
    const char *date;
};

/* Creates DIR/NAME.SECTION and writes its title; exits on failure. One page is open at a time. */
FILE *roff_open(const struct roff *r, const char *name, int section);
void roff_close(FILE *page); /* exits if a write failed */

/* These functions take plain text and escape it. */
void roff_name(FILE *page, const char *name, const char *help);
void roff_section(FILE *page, const char *title);
void roff_subsection(FILE *page, const char *title);
/* A "\n" in the text begins another paragraph. */
void roff_paragraph(FILE *page, const char *text);
/* Adds a separate line to the current paragraph or term. */
void roff_line(FILE *page, const char *text);
/* Writes the text verbatim, indented. */
void roff_example(FILE *page, const char *text);
/* Writes a term in bold, its argument (may be NULL) in italics, and its description. */
void roff_term(FILE *page, const char *term, const char *argument, const char *text);
/* The section EXIT STATUS of "vxc" or "vxcd", from base/exit.def. */
void roff_exit_statuses(FILE *page, const char *program);
/* Writes SEE ALSO from a NULL-terminated array of names such as "vxcd(8)". */
void roff_see_also(FILE *page, const char *const *pages);

#endif
