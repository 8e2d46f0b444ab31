#include "roff.h"

#include "base/catalogue.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void fail(const char *what)
{
    (void)fprintf(stderr, "manual: %s: %s\n", what, strerror(errno));
    exit(1);
}

static bool is_section_new; /* the current section has only its title so far */

/* Starts a paragraph or line with `macro`, unless a title has just done so. */
static void begin_block(FILE *page, const char *macro)
{
    if (!is_section_new) {
        (void)fprintf(page, ".%s\n", macro);
    }
    is_section_new = false;
}

/* Writes one escaped character and returns the bytes consumed. A backslash would start an escape,
 * and a hyphen might break the line. Hyphens and quotes must stay ASCII, so that examples can be
 * copied. */
static size_t put_character(FILE *page, const char *text)
{
    if (strncmp(text, "…", strlen("…")) == 0) {
        (void)fputs("...", page);
        return strlen("…");
    }
    if (*text == '\\') {
        (void)fputs("\\e", page);
    } else if (*text == '-') {
        (void)fputs("\\-", page);
    } else if (*text == '\'') {
        (void)fputs("\\(aq", page);
    } else if (*text == '`') {
        (void)fputs("\\(ga", page);
    } else {
        (void)fputc(*text, page);
    }
    return 1;
}

/* roff would treat a line that begins with "." as a request. */
static void escape_leading_dot(FILE *page, const char *line)
{
    if (line[0] == '.') {
        (void)fputs("\\&", page);
    }
}

/* Writes escaped text without wrapping. */
static void put_verbatim(FILE *page, const char *text)
{
    escape_leading_dot(page, text);
    while (*text != '\0') {
        text += put_character(page, text);
        if (text[-1] == '\n') {
            escape_leading_dot(page, text);
        }
    }
}

/* Writes escaped text, wrapped to keep the roff source readable. */
static void put_text(FILE *page, const char *text)
{
    enum { COLUMNS = 72 };
    size_t column = 0;

    escape_leading_dot(page, text);
    while (text[strspn(text, " ")] != '\0') {
        if (*text == '\n') {
            (void)fputs("\n.PP\n", page);
            escape_leading_dot(page, ++text);
            column = 0;
            continue;
        }
        if (*text == ' ' && column + strcspn(text + 1, " ") > COLUMNS) {
            (void)fputc('\n', page);
            escape_leading_dot(page, ++text);
            column = 0;
        }
        column += *text == '-' ? 2 : strchr("'`", *text) != NULL ? 4 : 1; /* width after escaping */
        text += put_character(page, text);
    }
    (void)fputc('\n', page);
}

static void put_capitals(FILE *page, const char *text)
{
    for (; *text != '\0'; text++) {
        (void)fputc(toupper((unsigned char)*text), page);
    }
}

FILE *roff_open(const struct roff *r, const char *name, int section)
{
    char path[4096];
    FILE *page;

    if (snprintf(path, sizeof path, "%s/%s.%d", r->dir, name, section) >= (int)sizeof path) {
        errno = ENAMETOOLONG;
        fail(r->dir);
    }
    page = fopen(path, "we");
    if (page == NULL) {
        fail(path);
    }
    (void)fprintf(page, ".TH ");
    put_capitals(page, name);
    (void)fprintf(page, " %d %s \"vertx-cluster %s\"\n.nh\n.ad l\n", section, r->date, r->version);
    return page;
}

void roff_close(FILE *page)
{
    const int failed = ferror(page);

    if (fclose(page) != 0 || failed != 0) {
        fail("a page");
    }
}

void roff_section(FILE *page, const char *title)
{
    (void)fprintf(page, ".SH %s\n", title);
    is_section_new = true;
}

void roff_subsection(FILE *page, const char *title)
{
    (void)fprintf(page, ".SS ");
    put_verbatim(page, title);
    (void)fputc('\n', page);
    is_section_new = true;
}

void roff_name(FILE *page, const char *name, const char *help)
{
    roff_section(page, "NAME");
    (void)fprintf(page, "%s \\- ", name); /* the format that whatis(1) expects */
    put_verbatim(page, help);
    (void)fputc('\n', page);
}

void roff_paragraph(FILE *page, const char *text)
{
    begin_block(page, "PP");
    put_text(page, text);
}

void roff_line(FILE *page, const char *text)
{
    begin_block(page, "br");
    put_text(page, text);
}

void roff_example(FILE *page, const char *text)
{
    begin_block(page, "PP");
    (void)fprintf(page, ".in +4\n.nf\n");
    put_verbatim(page, text);
    (void)fprintf(page, "\n.fi\n.in\n");
}

void roff_term(FILE *page, const char *term, const char *argument, const char *text)
{
    is_section_new = false;
    (void)fprintf(page, ".TP\n\\fB");
    put_verbatim(page, term);
    (void)fprintf(page, "\\fR");
    if (argument != NULL && argument[0] != '\0') {
        (void)fprintf(page, " \\fI");
        put_verbatim(page, argument);
        (void)fprintf(page, "\\fR");
    }
    (void)fputc('\n', page);
    put_text(page, text);
}

void roff_exit_statuses(FILE *page, const char *program)
{
    roff_section(page, "EXIT STATUS");
    for (size_t i = 0; i < vxc_catalogue_count; i++) {
        const struct vxc_catalogue_entry *e = &vxc_catalogue[i];
        char number[16];

        if (e->kind == VXC_CATALOGUE_EXIT && strcmp(e->name, program) == 0) {
            (void)snprintf(number, sizeof number, "%d", e->number);
            roff_term(page, number, NULL, e->meaning);
        }
    }
}

void roff_see_also(FILE *page, const char *const *pages)
{
    roff_section(page, "SEE ALSO");
    for (; *pages != NULL; pages++) {
        (void)fprintf(page, ".BR %.*s %s%s\n", (int)strcspn(*pages, "("), *pages,
                      *pages + strcspn(*pages, "("), pages[1] == NULL ? "" : " ,");
    }
}
