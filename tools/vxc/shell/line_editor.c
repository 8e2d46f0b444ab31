#include "tools/vxc/shell/line_editor.h"

#include "base/error.h"
#include "tools/vxc/shell/completions.h"
#include "tools/vxc/shell/history.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>
#include <wchar.h>

struct vxc_line_editor {
    EditLine *edit;
    History *history;
    FILE *in, *out;
    const struct vxc_cli *cli;
    struct vxc_worker *worker;
    const struct vxc_words *base_args;
    const char *prompt;
    struct termios terminal; /* the original settings, restored before each prompt */
    int history_fd;
    bool hints_enabled;
    bool hint_shown; /* a hint is displayed after the cursor */
    bool canceled;   /* by a signal */
    struct vxc_buffer text;
};

static struct vxc_line_editor *line_editor_of(EditLine *edit)
{
    struct vxc_line_editor *line = NULL;
    (void)el_get(edit, EL_CLIENTDATA, &line);
    return line;
}

static void write_terminal(const char *text, size_t size)
{
    (void)!write(STDOUT_FILENO, text, size); /* the next read detects a closed terminal */
}

static void write_text(const char *text)
{
    write_terminal(text, strlen(text));
}

/* ---- parsing ---- */

/* Splits the line up to the cursor. Returns false for unsupported syntax or if out of memory. */
static bool split_before_cursor(EditLine *edit, struct vxc_words *words)
{
    const LineInfo *info = el_line(edit);
    char *typed = strndup(info->buffer, (size_t)(info->cursor - info->buffer));
    enum vxc_words_result result;

    if (typed == NULL) {
        return false;
    }
    result = vxc_words_split(typed, words);
    free(typed);
    if (result == VXC_WORDS_REJECTED || result == VXC_WORDS_NO_MEMORY) {
        vxc_words_free(words);
        return false;
    }
    return true;
}

/* ---- hints ---- */

static size_t columns_used(const struct vxc_line_editor *line, const LineInfo *info)
{
    const struct vxc_slice typed = vxc_slice(info->buffer, (size_t)(info->lastchar - info->buffer));
    return vxc_text_width(vxc_slice_of_string(line->prompt)) + vxc_text_width(typed);
}

/* Shows the remaining arguments in gray after the cursor. libedit is unaware of the hint, so it is
 * erased before the next key is handled. */
static void draw_hint(struct vxc_line_editor *line)
{
    const LineInfo *info = el_line(line->edit);
    const size_t terminal_width = (size_t)vxc_terminal_columns(stdout);
    const size_t columns_left = terminal_width - 1 - columns_used(line, info) % terminal_width;
    struct vxc_words words;
    char text[512];

    if (!line->hints_enabled || info->cursor != info->lastchar || info->cursor == info->buffer ||
        !split_before_cursor(line->edit, &words)) {
        return;
    }
    const struct vxc_slice hint =
        vxc_text_fit(vxc_slice_of_string(vxc_remaining_arguments_hint(&words)), columns_left);
    if (hint.size > 0) {
        (void)snprintf(text, sizeof text, "\033[2m%.*s\033[0m\033[%zuD", (int)hint.size,
                       (const char *)hint.data, vxc_text_width(hint));
        write_text(text);
        line->hint_shown = true;
    }
    vxc_words_free(&words);
}

static void erase_hint(struct vxc_line_editor *line)
{
    if (line->hint_shown) {
        write_text("\033[K");
        line->hint_shown = false;
    }
}

/* ---- keys ---- */

/* Waits for a key (true) or a signal (false). Signals are blocked between the check and ppoll(), so
 * none is missed. */
static bool await_key(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGWINCH};
    struct pollfd keys = {.fd = STDIN_FILENO, .events = POLLIN};
    sigset_t blocked, old_mask;

    (void)sigemptyset(&blocked);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(&blocked, numbers[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &blocked, &old_mask);
    const int ready = vxc_worker_has_signal() ? -1 : ppoll(&keys, 1, NULL, &old_mask);
    (void)sigprocmask(SIG_SETMASK, &old_mask, NULL);
    return ready > 0;
}

/* Returns 1 for a byte, 0 at end of input, or -1 on a signal or an error. */
static int read_byte(struct vxc_line_editor *line, char *byte)
{
    while (!await_key()) {
        const int number = vxc_worker_take_signal();
        if (number != 0) {
            line->canceled = true;
            write_text(number == SIGINT ? "^C" : "");
            (void)(number != SIGINT ? raise(number) : 0); /* re-raised for the shell's main loop */
            return -1;
        }
        el_resize(line->edit); /* SIGWINCH */
    }
    return (int)read(STDIN_FILENO, byte, 1);
}

static int on_key(EditLine *edit, wchar_t *key)
{
    struct vxc_line_editor *line = line_editor_of(edit);
    mbstate_t state = {0};
    char byte;
    int got;

    draw_hint(line);
    for (;;) {
        got = read_byte(line, &byte);
        if (got <= 0) {
            break;
        }
        const size_t size = mbrtowc(key, &byte, 1, &state);
        if (size == (size_t)-1) {
            state = (mbstate_t){0}; /* ignore invalid UTF-8 */
        } else if (size != (size_t)-2) {
            break;
        }
    }
    erase_hint(line);
    return got;
}

/* ---- Tab ---- */

static size_t common_prefix_size(const struct vxc_completions *choices)
{
    size_t size = strlen(choices->list[0]);

    for (size_t i = 1; i < choices->count; i++) {
        size_t same = 0;
        while (same < size && choices->list[i][same] == choices->list[0][same]) {
            same++;
        }
        size = same;
    }
    while (size > 0 && ((uint8_t)choices->list[0][size] & 0xc0) == 0x80) {
        size--; /* do not split a UTF-8 character */
    }
    return size;
}

/* Prints the completions in columns below the line. */
static void list_completions(const struct vxc_completions *choices)
{
    enum { LINES_MAX = 20 };
    const size_t terminal_width = (size_t)vxc_terminal_columns(stdout);
    size_t width = 1;

    for (size_t i = 0; i < choices->count; i++) {
        const size_t choice_width = vxc_text_width(vxc_slice_of_string(choices->list[i])) + 2;
        width = choice_width > width ? choice_width : width;
    }
    const size_t columns = width < terminal_width ? terminal_width / width : 1;
    const size_t lines = (choices->count + columns - 1) / columns;
    write_text("\n");
    for (size_t line = 0; line < lines && line < LINES_MAX; line++) {
        for (size_t i = line; i < choices->count; i += lines) {
            const char *choice = choices->list[i];
            write_text(choice);
            for (size_t at = vxc_text_width(vxc_slice_of_string(choice));
                 i + lines < choices->count && at < width; at++) {
                write_text(" ");
            }
        }
        write_text("\n");
    }
    if (lines > LINES_MAX) {
        write_text("…\n");
    }
}

/* Replaces the word that starts at `word_at`. If `is_complete`, a space follows. */
static bool replace_word(EditLine *edit, size_t word_at, const char *text, size_t size,
                         bool is_complete)
{
    const LineInfo *info = el_line(edit);
    struct vxc_buffer quoted = {0};
    char *part = strndup(text, size);
    size_t characters = 0;
    bool done;

    for (const char *c = info->buffer + word_at; c < info->cursor; c++) {
        characters += ((uint8_t)*c & 0xc0) != 0x80;
    }
    done = part != NULL && vxc_words_quote(&quoted, part) == VXC_OK &&
           (!is_complete || vxc_buffer_put_u8(&quoted, ' ') == VXC_OK) &&
           vxc_buffer_put_u8(&quoted, 0) == VXC_OK;
    if (done) {
        el_deletestr(edit, (int)characters);
        done = el_insertstr(edit, (const char *)quoted.data) == 0;
    }
    vxc_buffer_free(&quoted);
    free(part);
    return done;
}

static unsigned char on_tab(EditLine *edit, int key)
{
    struct vxc_line_editor *line = line_editor_of(edit);
    const LineInfo *info = el_line(edit);
    struct vxc_completions choices;
    unsigned char result = CC_REFRESH_BEEP;
    struct vxc_words words;

    (void)key;
    if (!split_before_cursor(edit, &words)) {
        return CC_REFRESH_BEEP;
    }
    const size_t word_at =
        words.last_is_finished ? (size_t)(info->cursor - info->buffer) : words.last_offset;
    vxc_completions_find(&words, line->worker, line->base_args, &choices);
    if (choices.count > 0) {
        const size_t size = common_prefix_size(&choices);
        /* No space after a directory, so that the path can continue. */
        const bool is_complete = choices.count == 1 && choices.list[0][size - (size > 0)] != '/';
        if (choices.count > 1 &&
            size == (words.last_is_finished ? 0 : strlen(words.list[words.count - 1]))) {
            list_completions(&choices);
            result = CC_REDISPLAY;
        } else if (replace_word(edit, word_at, choices.list[0], size, is_complete)) {
            result = CC_REFRESH;
        }
    }
    vxc_completions_free(&choices);
    vxc_words_free(&words);
    return result;
}

/* ---- history ---- */

static void add_to_memory_history(void *data, const char *text)
{
    struct vxc_line_editor *line = data;
    HistEvent event;

    (void)history(line->history, &event, H_ENTER, text);
}

void vxc_line_editor_add_history(struct vxc_line_editor *line, const char *text)
{
    add_to_memory_history(line, text);
    vxc_history_add(line->history_fd, text);
}

/* ---- public interface ---- */

static char *on_prompt(EditLine *edit)
{
    static char prompt[128];

    (void)snprintf(prompt, sizeof prompt, "%s", line_editor_of(edit)->prompt);
    return prompt;
}

static void on_resize(int number)
{
    (void)number; /* only interrupts await_key() */
}

static void open_history(struct vxc_line_editor *line)
{
    HistEvent event;
    int error;

    (void)history(line->history, &event, H_SETSIZE, (int)VXC_HISTORY_LINES_MAX);
    (void)history(line->history, &event, H_SETUNIQUE, 1);
    line->history_fd = vxc_history_open(add_to_memory_history, line, &error);
    if (error != 0) {
        vxc_cli_print_message(line->cli, "the history will not be saved: %s", strerror(error));
    }
}

struct vxc_line_editor *vxc_line_editor_new(const struct vxc_cli *cli, struct vxc_worker *worker,
                                            const struct vxc_words *base_args)
{
    const struct sigaction resize = {.sa_handler = on_resize};
    const char *term = getenv("TERM");
    struct vxc_line_editor *line = calloc(1, sizeof *line);

    if (line == NULL) {
        return NULL;
    }
    *line = (struct vxc_line_editor){
        .cli = cli, .worker = worker, .base_args = base_args, .prompt = "", .history_fd = -1};
    line->hints_enabled = cli->out.color && term != NULL && strcmp(term, "dumb") != 0;
    /* Separate streams for the editor, which moves the cursor; stdout is for the output of
     * commands. */
    line->in = fdopen(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3), "r");
    line->out = fdopen(fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3), "w");
    line->history = history_init();
    if (line->in != NULL && line->out != NULL && line->history != NULL &&
        tcgetattr(STDIN_FILENO, &line->terminal) == 0) {
        line->edit = el_init("vxc", line->in, line->out, line->out);
    }
    if (line->edit == NULL) {
        vxc_line_editor_free(line);
        return NULL;
    }
    open_history(line);
    (void)sigaction(SIGWINCH, &resize, NULL);
    (void)el_set(line->edit, EL_CLIENTDATA, line);
    (void)el_set(line->edit, EL_PROMPT, on_prompt);
    (void)el_set(line->edit, EL_EDITOR, "emacs");
    (void)el_set(line->edit, EL_HIST, history, line->history);
    /* el_set() would leak its copies of both strings. */
    (void)el_wset(line->edit, EL_ADDFN, L"vxc-complete", L"complete the current word", on_tab);
    (void)el_set(line->edit, EL_BIND, "^I", "vxc-complete", NULL);
    (void)el_set(line->edit, EL_BIND, "^R", "em-inc-search-prev", NULL);
    (void)el_source(line->edit, NULL); /* ~/.editrc overrides the bindings above */
    (void)el_set(line->edit, EL_GETCFN, on_key);
    return line;
}

enum vxc_line_result vxc_line_editor_read(struct vxc_line_editor *line, const char *prompt,
                                          const char **text)
{
    const char *typed;
    int count = 0;

    /* Undo any terminal changes of the last command, which may have been killed. */
    (void)tcsetattr(STDIN_FILENO, TCSADRAIN, &line->terminal);
    line->prompt = prompt;
    line->canceled = false;
    (void)signal(SIGTSTP, SIG_IGN); /* no command is running for Ctrl-Z to stop */
    /* Enter raw mode before showing the prompt, so that a key typed right after it reaches the
     * editor. */
    (void)el_set(line->edit, EL_PREP_TERM, 1);
    typed = el_gets(line->edit, &count);
    (void)signal(SIGTSTP, SIG_DFL);
    if (line->canceled) {
        write_text("\n");
        return VXC_LINE_CANCELED;
    }
    if (typed == NULL || count <= 0) {
        write_text("\n");
        return VXC_LINE_EOF;
    }
    vxc_buffer_clear(&line->text);
    if (vxc_buffer_append(&line->text, typed, strcspn(typed, "\r\n")) != VXC_OK ||
        vxc_buffer_put_u8(&line->text, 0) != VXC_OK) {
        return VXC_LINE_CANCELED;
    }
    *text = (const char *)line->text.data;
    return VXC_LINE_ENTERED;
}

void vxc_line_editor_free(struct vxc_line_editor *line)
{
    if (line->edit != NULL) {
        el_end(line->edit); /* restores the terminal */
    }
    if (line->history != NULL) {
        history_end(line->history);
    }
    (void)(line->in != NULL ? fclose(line->in) : 0); /* only read */
    (void)(line->out != NULL ? fclose(line->out) : 0);
    (void)(line->history_fd >= 0 ? close(line->history_fd) : 0);
    vxc_buffer_free(&line->text);
    free(line);
}
