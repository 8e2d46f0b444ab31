/* vxc shell: runs vxc commands in sequence, interactively or from a script. */
#include "base/error.h"

#include "tools/vxc/shell/line.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

struct shell {
    struct vxc_cli *cli;
    struct vxc_worker worker;
    struct vxc_words before; /* "vxc" and the options that precede every command */
    struct vxc_line *line;   /* NULL when running a script */
    FILE *script;
    const char *script_name;
    unsigned long line_number;
    struct vxc_buffer read; /* the current line of the script */
    int status;             /* of the last command */
    bool ends;              /* after exit, or if the script is unreadable */
    bool goes_on;           /* --keep-going */
};

/* ---- commands ---- */

static int run_exit(struct shell *sh, const struct vxc_words *words)
{
    uint64_t status = (uint64_t)sh->status;

    if (words->count > 2 ||
        (words->count == 2 && (vxc_text_u64(words->list[1], &status) != VXC_OK || status > 255))) {
        (void)fprintf(stderr, "vxc: exit: expected no argument or a status from 0 to 255\n");
        return VXC_EXIT_USAGE;
    }
    sh->ends = true;
    return (int)status;
}

static bool is_word(const struct vxc_words *words, const char *word)
{
    return words->count > 0 && strcmp(words->list[0], word) == 0;
}

static void explain_shell(void)
{
    (void)printf(
        "Type commands without the leading \"vxc\". The shell also provides:\n\n  exit [STATUS]  "
        "exit the shell (also Ctrl-D)\n  Tab            complete commands, options and names "
        "stored in the cluster\n  Ctrl-C         interrupt the running command, or discard the "
        "line\n  Ctrl-R         search the history\n\nQuoting works as in sh. Lines that start "
        "with a space or mention a password,\nsecret or token are not saved in the history.\n\n");
    (void)fflush(stdout);
}

static int run_words(struct shell *sh, struct vxc_words *words)
{
    if (is_word(words, "vxc")) { /* allow pasted command lines */
        free(words->list[0]);
        memmove(&words->list[0], &words->list[1], words->count * sizeof words->list[0]);
        words->count--;
    }
    if (words->count == 0) {
        return sh->status;
    }
    if (is_word(words, "exit") || is_word(words, "quit")) {
        return run_exit(sh, words);
    }
    if (is_word(words, "shell")) {
        (void)fprintf(stderr, "vxc: shell: already in a shell\n");
        return VXC_EXIT_USAGE;
    }
    if (is_word(words, "help") && words->count == 1) {
        explain_shell();
    }
    for (size_t i = sh->before.count; i > 0; i--) {
        if (!vxc_words_prepend(words, sh->before.list[i - 1])) {
            return vxc_cli_fail_code(sh->cli, VXC_ENOMEM, "");
        }
    }
    return vxc_worker_run(&sh->worker, (const char *const *)words->list, words->count);
}

/* ---- lines ---- */

static const char *prompt_of(const struct shell *sh, bool goes_on, char text[96])
{
    const char *place = sh->cli->value[VXC_OPTION_NAMESPACE];
    struct vxc_buffer shown = {0};
    char status[16] = "";

    if (goes_on) {
        return "> ";
    }
    if (place != NULL) {
        (void)vxc_text_escape(&shown, vxc_slice_of_string(place)); /* omitted if out of memory */
    }
    if (sh->status != 0) {
        (void)snprintf(status, sizeof status, " [%d]", sh->status);
    }
    (void)snprintf(text, 96, "vxc%s%.*s%s> ", shown.size > 0 ? " " : "",
                   shown.size > 40 ? 40 : (int)shown.size,
                   shown.size > 0 ? (const char *)shown.data : "", status);
    vxc_buffer_free(&shown);
    return text;
}

/* Stops the script even with --keep-going, because the start of the next command is unknown. */
static enum vxc_line_end reject_script(struct shell *sh, const char *why)
{
    sh->status = vxc_cli_fail(sh->cli, VXC_EXIT_USAGE, "%s, line %lu: %s", sh->script_name,
                              sh->line_number, why);
    sh->ends = true;
    return VXC_LINE_OVER;
}

/* Reads the next script line. `used` is the size of the command's previous lines. */
static enum vxc_line_end read_script(struct shell *sh, size_t used, const char **text)
{
    int c;

    vxc_buffer_clear(&sh->read);
    sh->line_number++;
    while ((c = getc_unlocked(sh->script)) != EOF) {
        if (used + sh->read.size + (c != '\n') > VXC_COMMAND_TEXT_SIZE_MAX) {
            char why[128];

            (void)snprintf(why, sizeof why,
                           "the command is longer than %u bytes; look for a missing line break or "
                           "closing quote",
                           VXC_COMMAND_TEXT_SIZE_MAX);
            return reject_script(sh, why);
        }
        if (c == '\n') {
            break;
        }
        if (c == '\0') {
            return reject_script(sh, "contains a NUL byte; a script must be UTF-8 text");
        }
        if (vxc_buffer_put_u8(&sh->read, (uint8_t)c) != VXC_OK) {
            return reject_script(sh, "out of memory");
        }
    }
    if (c == EOF && vxc_worker_signal() != 0) {
        return VXC_LINE_DROPPED;
    }
    if (c == EOF && ferror(sh->script)) {
        return reject_script(sh, strerror(errno));
    }
    if (c == EOF && sh->read.size == 0) {
        sh->line_number--;
        return VXC_LINE_OVER;
    }
    if (vxc_buffer_put_u8(&sh->read, 0) != VXC_OK) {
        return reject_script(sh, "out of memory");
    }
    *text = (const char *)sh->read.data;
    return VXC_LINE_TYPED;
}

/* Reads lines until the command is complete. The caller frees *command, their joined text. */
static enum vxc_line_end read_command(struct shell *sh, struct vxc_buffer *whole,
                                      struct vxc_words *words, enum vxc_words_end *end)
{
    const char *text = "";
    char prompt[96];
    char quote = '\0';

    *words = (struct vxc_words){.count = 0};
    *end = VXC_WORDS_OPEN;
    while (*end == VXC_WORDS_OPEN) {
        const bool continues = whole->size > 0;
        const enum vxc_line_end rv =
            sh->line != NULL ? vxc_line_read(sh->line, prompt_of(sh, continues, prompt), &text)
                             : read_script(sh, whole->size, &text);
        vxc_words_free(words);
        if (rv != VXC_LINE_TYPED && (rv == VXC_LINE_DROPPED || !continues || sh->ends)) {
            return rv;
        }
        if (rv == VXC_LINE_OVER) {
            (void)fprintf(stderr, "vxc: unexpected end of input: unterminated quote\n");
            return VXC_LINE_TYPED;
        }
        if (continues) {
            whole->data[whole->size - 1] = '\n';
        }
        if (vxc_buffer_append(whole, text, strlen(text) + 1) != VXC_OK) {
            *end = VXC_WORDS_NO_MEMORY;
        } else if (!continues || !vxc_words_stay_open(text, &quote)) {
            *end = vxc_words_split((const char *)whole->data, words);
            quote = words->open_quote;
        }
    }
    return VXC_LINE_TYPED;
}

/* Reads and runs one command. Returns false when the shell should exit. */
static bool turn(struct shell *sh)
{
    struct vxc_buffer whole = {0};
    struct vxc_words words;
    enum vxc_words_end end;
    const enum vxc_line_end rv = read_command(sh, &whole, &words, &end);

    if (rv == VXC_LINE_TYPED && whole.size > 1 && sh->line != NULL) {
        vxc_line_remember(sh->line, (const char *)whole.data);
    }
    if (rv == VXC_LINE_DROPPED) {
        sh->status = VXC_EXIT_SIGNAL + SIGINT;
    } else if (rv == VXC_LINE_TYPED && end != VXC_WORDS_WHOLE) {
        if (end != VXC_WORDS_OPEN) {
            (void)fprintf(stderr, "vxc: %s\n",
                          end == VXC_WORDS_REFUSED ? words.why : "out of memory");
        }
        sh->status = VXC_EXIT_USAGE;
    } else if (rv == VXC_LINE_TYPED && words.count > 0) {
        sh->status = run_words(sh, &words);
    }
    vxc_words_free(&words);
    vxc_buffer_free(&whole);
    return rv != VXC_LINE_OVER && !sh->ends;
}

/* ---- main loop ---- */

static int run_typed(struct shell *sh)
{
    vxc_cli_print_message(sh->cli, "type help for a list of commands; Tab completes, Ctrl-D exits");
    while (turn(sh)) {
        const int number = vxc_worker_signal();
        if (number == SIGTERM || number == SIGHUP) {
            return VXC_EXIT_SIGNAL + number;
        }
        if (sh->status == VXC_EXIT_SIGNAL + SIGINT && number == SIGINT) {
            (void)fputc('\n', stderr); /* after the echoed ^C */
        }
    }
    return sh->ends ? sh->status : VXC_EXIT_DONE;
}

static int run_script(struct shell *sh)
{
    int first = 0; /* status of the first command that failed */

    while (turn(sh)) {
        const int number = vxc_worker_signal();
        if (number != 0) {
            return VXC_EXIT_SIGNAL + number;
        }
        if (sh->status == 0) {
            continue;
        }
        first = first == 0 ? sh->status : first;
        if (!sh->goes_on || sh->status > VXC_EXIT_SIGNAL) {
            vxc_cli_print_message(sh->cli, "%s, line %lu: exit status %d; stopping the script",
                                  sh->script_name, sh->line_number, sh->status);
            return sh->status;
        }
        vxc_cli_print_message(sh->cli, "%s, line %lu: exit status %d", sh->script_name,
                              sh->line_number, sh->status);
        sh->status = 0;
    }
    return sh->ends ? sh->status : first;
}

/* Copies the shell's own options into `base_args`. A command can override them. */
static bool take_options(struct shell *sh)
{
    const struct vxc_cli *cli = sh->cli;
    bool done = true;

    for (int i = cli->all_count - 1; i >= 0; i--) {
        char option[32];
        (void)snprintf(option, sizeof option, "--%s", vxc_options[cli->all[i].id].name);
        done = done && vxc_words_prepend(&sh->before, cli->all[i].value) &&
               vxc_words_prepend(&sh->before, option);
    }
    for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
        char option[32];
        if (cli->given[id] && vxc_options[id].argument == NULL && vxc_options[id].global) {
            (void)snprintf(option, sizeof option, "--%s", vxc_options[id].name);
            done = done && vxc_words_prepend(&sh->before, option);
        }
    }
    return done && vxc_words_prepend(&sh->before, "vxc");
}

static int begin(struct shell *sh)
{
    const bool named = sh->cli->argc > 0;

    sh->script_name = named ? sh->cli->argv[0] : "standard input";
    sh->goes_on = vxc_cli_has(sh->cli, VXC_OPTION_KEEP_GOING);
    if (!take_options(sh)) {
        return vxc_cli_fail_code(sh->cli, VXC_ENOMEM, "");
    }
    sh->script = named ? fopen(sh->script_name, "re") : stdin;
    if (sh->script == NULL) {
        return vxc_cli_fail(sh->cli, VXC_EXIT_USAGE, "%s", strerror(errno));
    }
    const bool typed = !named && isatty(STDIN_FILENO) == 1;
    vxc_worker_begin(&sh->worker, typed || named);
    sh->worker.is_typed = typed;
    sh->worker.inherited_count = sh->cli->all_count;
    if (typed && isatty(STDOUT_FILENO) == 1) {
        sh->line = vxc_line_new(sh->cli, &sh->worker, &sh->before);
    }
    return 0;
}

static int run(struct vxc_cli *cli)
{
    struct shell sh = {.cli = cli};
    int rv = begin(&sh);

    if (rv == 0) {
        rv = sh.line != NULL ? run_typed(&sh) : run_script(&sh);
        vxc_worker_end(&sh.worker);
    }
    if (sh.line != NULL) {
        vxc_line_free(sh.line);
    }
    if (sh.script != NULL && sh.script != stdin) {
        (void)fclose(sh.script); /* opened for reading */
    }
    vxc_words_free(&sh.before);
    vxc_buffer_free(&sh.read);
    return rv;
}

const struct vxc_cli_command vxc_shell_commands[] = {
    {.name = "",
     .arguments = "[SCRIPT]",
     .help = "run commands interactively or from a script",
     .details =
         "Reads commands without the leading \"vxc\" and runs them over one connection. On a "
         "terminal it provides history and Tab completion. Global options apply to every command.\n"
         "A script, from SCRIPT or standard input, stops at the first command that fails and exits "
         "with its status.",
     .example = "vxc shell -n orders\n"
                "printf 'map put m k v\\nmap get m k\\n' | vxc shell",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_KEEP_GOING,
          "continue after a failed command; exit with the status of the first failure"}),
     .args_max = 1,
     .options = VXC_OPTION_BIT(KEEP_GOING),
     .run = run},
    {0},
};
