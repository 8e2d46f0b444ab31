/* Manual pages: text into the macros of man(7). */
#ifndef VXC_PACKAGING_ROFF_H
#define VXC_PACKAGING_ROFF_H

#include <stdio.h>

struct roff {
    const char *dir;
    const char *version; /* of the release */
    const char *date;
};

/* Creates DIR/NAME.SECTION and writes its title; ends the program when it cannot. One page is open
 * at a time. */
FILE *roff_open(const struct roff *r, const char *name, int section);
void roff_close(FILE *page); /* ends the program when not all was written */

/* All of these take plain text: nothing in it is obeyed. */
void roff_name(FILE *page, const char *name, const char *help);
void roff_section(FILE *page, const char *title);
void roff_subsection(FILE *page, const char *title);
/* A "\n" in the text begins another paragraph. */
void roff_paragraph(FILE *page, const char *text);
/* A line of its own, in the paragraph or term before. */
void roff_line(FILE *page, const char *text);
/* Each line of the text as it stands. */
void roff_example(FILE *page, const char *text);
/* A term in bold, its argument in italics (may be NULL), and what it is. */
void roff_term(FILE *page, const char *term, const char *argument, const char *text);
/* The section EXIT STATUS of "vxc" or "vxcd", from base/exit.def. */
void roff_exit_statuses(FILE *page, const char *program);
/* "vxc-map(1), vxcd(8)": names and sections, the last NULL. */
void roff_see(FILE *page, const char *const *pages);

#endif
