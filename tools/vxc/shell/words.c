#include "tools/vxc/shell/words.h"

#include "base/error.h"
#include "base/memory.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

struct splitter {
    const char *line;
    const char *at;
    struct vxc_words *words;
    struct vxc_buffer word;
    bool in_word;
    int rv; /* VXC_OK or VXC_ENOMEM */
};

static void put_char(struct splitter *s, char c)
{
    if (s->rv == VXC_OK) {
        s->rv = vxc_buffer_put_u8(&s->word, (uint8_t)c);
    }
}

static void begin_word(struct splitter *s)
{
    if (!s->in_word) {
        s->in_word = true;
        s->words->last_offset = (size_t)(s->at - s->line);
        s->words->last_is_finished = false;
    }
}

static void end_word(struct splitter *s)
{
    char **list;

    if (!s->in_word) {
        return;
    }
    s->in_word = false;
    put_char(s, '\0');
    list = s->rv == VXC_OK ? realloc(s->words->list, (s->words->count + 2) * sizeof *list) : NULL;
    if (list == NULL) {
        s->rv = VXC_ENOMEM;
        return;
    }
    s->words->list = list;
    list[s->words->count] = strdup((const char *)s->word.data);
    s->rv = list[s->words->count] == NULL ? VXC_ENOMEM : VXC_OK;
    s->words->count += s->rv == VXC_OK;
    list[s->words->count] = NULL;
    vxc_buffer_clear(&s->word);
}

/* Whether sh would perform a parameter or command substitution here. */
static bool is_expansion(const char *at, bool quoted)
{
    const char *next = quoted ? "_{(?*@#!$-" : "_{(?*@#!$-'\"";

    return *at == '`' || (*at == '$' && at[1] != '\0' &&
                          (isalnum((unsigned char)at[1]) || strchr(next, at[1]) != NULL));
}

static enum vxc_words_result reject_syntax(struct splitter *s)
{
    if (*s->at == '$' || *s->at == '`') {
        (void)snprintf(s->words->why, sizeof s->words->why,
                       "expansion of %.2s is not supported; for the literal text, write '%.2s…'",
                       s->at, s->at);
    } else {
        (void)snprintf(
            s->words->why, sizeof s->words->why,
            "the operator \"%c\" is not supported; for the literal character, write '%c'", *s->at,
            *s->at);
    }
    return VXC_WORDS_REJECTED;
}

/* Consumes a quoted string, from its opening quote to the closing one. */
static enum vxc_words_result consume_quoted(struct splitter *s, char quote)
{
    for (s->at++; *s->at != quote; s->at++) {
        if (*s->at == '\0') {
            s->words->open_quote = quote;
            return VXC_WORDS_INCOMPLETE;
        }
        if (quote == '"' && is_expansion(s->at, true)) {
            return reject_syntax(s);
        }
        if (quote == '"' && *s->at == '\\' && s->at[1] != '\0' && strchr("\"\\$`\n", s->at[1])) {
            s->at++;
            if (*s->at == '\n') {
                continue;
            }
        }
        put_char(s, *s->at);
    }
    return VXC_WORDS_COMPLETE;
}

/* Consumes one character, quoted string or comment, and leaves `at` on its last byte. */
static enum vxc_words_result consume_next(struct splitter *s)
{
    const char c = *s->at;

    if (isspace((unsigned char)c)) {
        end_word(s);
        s->words->last_is_finished = true;
        return VXC_WORDS_COMPLETE;
    }
    if (c == '#' && !s->in_word) {
        s->at += strcspn(s->at, "\n") - 1;
        s->words->last_is_finished = true;
        return VXC_WORDS_COMPLETE;
    }
    if (strchr("|&;<>()", c) != NULL || is_expansion(s->at, false)) {
        return reject_syntax(s);
    }
    if (c == '\\' && s->at[1] == '\n') {
        s->at++;
        return VXC_WORDS_COMPLETE;
    }
    if (s->words->count == VXC_COMMAND_WORDS_MAX) {
        (void)snprintf(s->words->why, sizeof s->words->why,
                       "the command has more than %u words; split it into several commands",
                       VXC_COMMAND_WORDS_MAX);
        return VXC_WORDS_REJECTED;
    }
    begin_word(s);
    if (c == '\'' || c == '"') {
        return consume_quoted(s, c);
    }
    if (c == '\\' && *++s->at == '\0') {
        s->at--;
        return VXC_WORDS_INCOMPLETE;
    }
    put_char(s, *s->at);
    return VXC_WORDS_COMPLETE;
}

enum vxc_words_result vxc_words_split(const char *line, struct vxc_words *words)
{
    struct splitter s = {.line = line, .at = line, .words = words};
    enum vxc_words_result result = VXC_WORDS_COMPLETE;

    *words = (struct vxc_words){.last_offset = strlen(line), .last_is_finished = true};
    for (; result == VXC_WORDS_COMPLETE && *s.at != '\0'; s.at++) {
        result = consume_next(&s);
    }
    end_word(&s);
    vxc_buffer_free(&s.word);
    return s.rv != VXC_OK ? VXC_WORDS_NO_MEMORY : result;
}

bool vxc_words_still_incomplete(const char *line, char *quote)
{
    struct vxc_words words = {0};
    char *text = vxc_format("%.*s%s", *quote != '\0', quote, line);
    const bool open = text != NULL && vxc_words_split(text, &words) == VXC_WORDS_INCOMPLETE;

    if (open) {
        *quote = words.open_quote;
    }
    vxc_words_free(&words);
    vxc_free(text);
    return open;
}

bool vxc_words_prepend(struct vxc_words *words, const char *word)
{
    char **list = realloc(words->list, (words->count + 2) * sizeof *list);
    char *copy = strdup(word);

    if (list != NULL) {
        words->list = list;
    }
    if (list == NULL || copy == NULL) {
        free(copy);
        return false;
    }
    memmove(&list[1], &list[0], words->count * sizeof *list);
    list[0] = copy;
    list[++words->count] = NULL;
    return true;
}

void vxc_words_free(struct vxc_words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        free(words->list[i]);
    }
    free(words->list);
    *words = (struct vxc_words){.count = 0};
}

int vxc_words_quote(struct vxc_buffer *out, const char *text)
{
    int rv = VXC_OK;

    for (const char *c = text; *c != '\0' && rv == VXC_OK; c++) {
        if (strchr(" \t\\'\"|&;<>()$`", *c) != NULL || (*c == '#' && c == text)) {
            rv = vxc_buffer_put_u8(out, '\\');
        }
        rv = rv != VXC_OK ? rv : vxc_buffer_put_u8(out, (uint8_t)*c);
    }
    return rv;
}
