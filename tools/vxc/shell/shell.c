/* vxc shell: runs vxc commands in sequence, interactively or from a script. */
#include "base/error.h"

#include "tools/vxc/shell/line_editor.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

struct shell {
    struct vxc_cli *cli;
    struct vxc_worker worker;
    struct vxc_words base_args;   /* "vxc" and the options that precede every command */
    struct vxc_line_editor *line; /* NULL when running a script */
    FILE *script;
    const char *script_name;
    unsigned long line_number;
    struct vxc_buffer script_line; /* the current line of the script */
    int status;                    /* of the last command */
    bool should_exit;              /* after exit, or if the script is unreadable */
    bool keep_going;               /* --keep-going */
};

/* ---- commands ---- */

[[nodiscard]] static int run_exit(struct shell *sh, const struct vxc_words *words)
{
    uint64_t status = (uint64_t)sh->status;

    if (words->count > 2 ||
        (words->count == 2 && (vxc_text_u64(words->list[1], &status) != VXC_OK || status > 255))) {
        (void)fprintf(stderr, "vxc: exit: expected no argument or a status from 0 to 255\n");
        return VXC_EXIT_USAGE;
    }
    sh->should_exit = true;
    return (int)status;
}

static bool is_first_word(const struct vxc_words *words, const char *word)
{
    return words->count > 0 && strcmp(words->list[0], word) == 0;
}

static void print_shell_help(void)
{
    (void)printf(
        "Type commands without the leading \"vxc\". The shell also provides:\n\n  exit [STATUS]  "
        "exit the shell (also Ctrl-D)\n  Tab            complete commands, options and names "
        "stored in the cluster\n  Ctrl-C         interrupt the running command, or discard the "
        "line\n  Ctrl-R         search the history\n\nQuoting works as in sh. Lines that start "
        "with a space or mention a password,\nsecret or token are not saved in the history.\n\n");
    (void)fflush(stdout);
}

[[nodiscard]] static int run_words(struct shell *sh, struct vxc_words *words)
{
    if (is_first_word(words, "vxc")) { /* allow pasted command lines */
        free(words->list[0]);
        memmove(&words->list[0], &words->list[1], words->count * sizeof words->list[0]);
        words->count--;
    }
    if (words->count == 0) {
        return sh->status;
    }
    if (is_first_word(words, "exit") || is_first_word(words, "quit")) {
        return run_exit(sh, words);
    }
    if (is_first_word(words, "shell")) {
        (void)fprintf(stderr, "vxc: shell: already in a shell\n");
        return VXC_EXIT_USAGE;
    }
    if (is_first_word(words, "help") && words->count == 1) {
        print_shell_help();
    }
    for (size_t i = sh->base_args.count; i > 0; i--) {
        if (!vxc_words_prepend(words, sh->base_args.list[i - 1])) {
            return vxc_cli_fail_code(sh->cli, VXC_ENOMEM, "");
        }
    }
    return vxc_worker_run(&sh->worker, (const char *const *)words->list, words->count);
}

/* ---- lines ---- */

static const char *prompt_of(const struct shell *sh, bool is_continuation, char text[96])
{
    const char *given = sh->cli->value[VXC_OPTION_NAMESPACE];
    const char *namespace_name = given != NULL || vxc_cli_has(sh->cli, VXC_OPTION_CONTEXT)
                                     ? given
                                     : getenv(VXC_NAMESPACE_VARIABLE);
    struct vxc_buffer shown = {0};
    char status[16] = "";

    if (is_continuation) {
        return "> ";
    }
    if (namespace_name != NULL) {
        (void)vxc_text_escape(&shown,
                              vxc_slice_of_string(namespace_name)); /* omitted if out of memory */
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
static enum vxc_line_result reject_script(struct shell *sh, const char *why)
{
    sh->status = vxc_cli_fail(sh->cli, VXC_EXIT_USAGE, "%s, line %lu: %s", sh->script_name,
                              sh->line_number, why);
    sh->should_exit = true;
    return VXC_LINE_EOF;
}

/* Reads the next script line. `used` is the size of the command's previous lines. */
static enum vxc_line_result read_script(struct shell *sh, size_t used, const char **text)
{
    int c;

    vxc_buffer_clear(&sh->script_line);
    sh->line_number++;
    while ((c = getc_unlocked(sh->script)) != EOF) {
        if (used + sh->script_line.size + (c != '\n') > VXC_COMMAND_TEXT_SIZE_MAX) {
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
        if (vxc_buffer_put_u8(&sh->script_line, (uint8_t)c) != VXC_OK) {
            return reject_script(sh, "out of memory");
        }
    }
    if (c == EOF && vxc_worker_take_signal() != 0) {
        return VXC_LINE_CANCELED;
    }
    if (c == EOF && ferror(sh->script)) {
        return reject_script(sh, strerror(errno));
    }
    if (c == EOF && sh->script_line.size == 0) {
        sh->line_number--;
        return VXC_LINE_EOF;
    }
    if (vxc_buffer_put_u8(&sh->script_line, 0) != VXC_OK) {
        return reject_script(sh, "out of memory");
    }
    *text = (const char *)sh->script_line.data;
    return VXC_LINE_ENTERED;
}

/* Reads lines until the command is complete. The caller frees *command, their joined text. */
static enum vxc_line_result read_command(struct shell *sh, struct vxc_buffer *command,
                                         struct vxc_words *words,
                                         enum vxc_words_result *split_result)
{
    const char *text = "";
    char prompt[96];
    char quote = '\0';

    *words = (struct vxc_words){.count = 0};
    *split_result = VXC_WORDS_INCOMPLETE;
    while (*split_result == VXC_WORDS_INCOMPLETE) {
        const bool continues = command->size > 0;
        const enum vxc_line_result rv =
            sh->line != NULL
                ? vxc_line_editor_read(sh->line, prompt_of(sh, continues, prompt), &text)
                : read_script(sh, command->size, &text);
        vxc_words_free(words);
        if (rv != VXC_LINE_ENTERED && (rv == VXC_LINE_CANCELED || !continues || sh->should_exit)) {
            return rv;
        }
        if (rv == VXC_LINE_EOF) {
            (void)fprintf(stderr, "vxc: unexpected end of input: unterminated quote\n");
            return VXC_LINE_ENTERED;
        }
        if (continues) {
            command->data[command->size - 1] = '\n';
        }
        if (vxc_buffer_append(command, text, strlen(text) + 1) != VXC_OK) {
            *split_result = VXC_WORDS_NO_MEMORY;
        } else if (!continues || !vxc_words_still_incomplete(text, &quote)) {
            *split_result = vxc_words_split((const char *)command->data, words);
            quote = words->open_quote;
        }
    }
    return VXC_LINE_ENTERED;
}

/* Reads and runs one command. Returns false when the shell should exit. */
static bool run_next_command(struct shell *sh)
{
    struct vxc_buffer command = {0};
    struct vxc_words words;
    enum vxc_words_result split_result;
    const enum vxc_line_result rv = read_command(sh, &command, &words, &split_result);

    if (rv == VXC_LINE_ENTERED && command.size > 1 && sh->line != NULL) {
        vxc_line_editor_add_history(sh->line, (const char *)command.data);
    }
    if (rv == VXC_LINE_CANCELED) {
        sh->status = VXC_EXIT_SIGNAL + SIGINT;
    } else if (rv == VXC_LINE_ENTERED && split_result != VXC_WORDS_COMPLETE) {
        if (split_result != VXC_WORDS_INCOMPLETE) {
            (void)fprintf(stderr, "vxc: %s\n",
                          split_result == VXC_WORDS_REJECTED ? words.why : "out of memory");
        }
        sh->status = VXC_EXIT_USAGE;
    } else if (rv == VXC_LINE_ENTERED && words.count > 0) {
        sh->status = run_words(sh, &words);
    }
    vxc_words_free(&words);
    vxc_buffer_free(&command);
    return rv != VXC_LINE_EOF && !sh->should_exit;
}

/* ---- main loop ---- */

[[nodiscard]] static int run_interactive(struct shell *sh)
{
    vxc_cli_print_message(sh->cli, "type help for a list of commands; Tab completes, Ctrl-D exits");
    while (run_next_command(sh)) {
        const int number = vxc_worker_take_signal();
        if (number == SIGTERM || number == SIGHUP) {
            return VXC_EXIT_SIGNAL + number;
        }
        if (sh->status == VXC_EXIT_SIGNAL + SIGINT && number == SIGINT) {
            (void)fputc('\n', stderr); /* after the echoed ^C */
        }
    }
    return sh->should_exit ? sh->status : VXC_EXIT_DONE;
}

[[nodiscard]] static int run_script(struct shell *sh)
{
    int first_failure = 0; /* status of the first command that failed */

    while (run_next_command(sh)) {
        const int number = vxc_worker_take_signal();
        if (number != 0) {
            return VXC_EXIT_SIGNAL + number;
        }
        if (sh->status == 0) {
            continue;
        }
        first_failure = first_failure == 0 ? sh->status : first_failure;
        if (!sh->keep_going || sh->status > VXC_EXIT_SIGNAL) {
            vxc_cli_print_message(sh->cli, "%s, line %lu: exit status %d; stopping the script",
                                  sh->script_name, sh->line_number, sh->status);
            return sh->status;
        }
        vxc_cli_print_message(sh->cli, "%s, line %lu: exit status %d", sh->script_name,
                              sh->line_number, sh->status);
        sh->status = 0;
    }
    return sh->should_exit ? sh->status : first_failure;
}

/* Copies the shell's own options into `base_args`. A command can override them. */
static bool build_base_args(struct shell *sh)
{
    const struct vxc_cli *cli = sh->cli;
    bool done = true;

    for (int i = cli->given_count - 1; i >= 0; i--) {
        char option[32];
        (void)snprintf(option, sizeof option, "--%s", vxc_options[cli->given_options[i].id].name);
        done = done && vxc_words_prepend(&sh->base_args, cli->given_options[i].value) &&
               vxc_words_prepend(&sh->base_args, option);
    }
    for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
        char option[32];
        if (cli->given[id] && vxc_options[id].argument == NULL && vxc_options[id].global) {
            (void)snprintf(option, sizeof option, "--%s", vxc_options[id].name);
            done = done && vxc_words_prepend(&sh->base_args, option);
        }
    }
    return done && vxc_words_prepend(&sh->base_args, "vxc");
}

[[nodiscard]] static int init_shell(struct shell *sh)
{
    const bool has_script_file = sh->cli->argc > 0;

    sh->script_name = has_script_file ? sh->cli->argv[0] : "standard input";
    sh->keep_going = vxc_cli_has(sh->cli, VXC_OPTION_KEEP_GOING);
    if (!build_base_args(sh)) {
        return vxc_cli_fail_code(sh->cli, VXC_ENOMEM, "");
    }
    sh->script = has_script_file ? fopen(sh->script_name, "re") : stdin;
    if (sh->script == NULL) {
        return vxc_cli_fail(sh->cli, VXC_EXIT_USAGE, "%s", strerror(errno));
    }
    const bool is_interactive = !has_script_file && isatty(STDIN_FILENO) == 1;
    vxc_worker_init(&sh->worker, is_interactive || has_script_file);
    sh->worker.is_interactive = is_interactive;
    sh->worker.inherited_count = sh->cli->given_count;
    if (is_interactive && isatty(STDOUT_FILENO) == 1) {
        sh->line = vxc_line_editor_new(sh->cli, &sh->worker, &sh->base_args);
    }
    return 0;
}

static int run(struct vxc_cli *cli)
{
    struct shell sh = {.cli = cli};
    int rv = init_shell(&sh);

    if (rv == 0) {
        rv = sh.line != NULL ? run_interactive(&sh) : run_script(&sh);
        vxc_worker_deinit(&sh.worker);
    }
    if (sh.line != NULL) {
        vxc_line_editor_free(sh.line);
    }
    if (sh.script != NULL && sh.script != stdin) {
        (void)fclose(sh.script); /* opened for reading */
    }
    vxc_words_free(&sh.base_args);
    vxc_buffer_free(&sh.script_line);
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
