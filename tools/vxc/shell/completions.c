#include "tools/vxc/shell/completions.h"

#include "base/error.h"
#include "tools/vxc/cli.h"

#include <ctype.h>
#include <dirent.h>
#include <stdlib.h>

enum { CHOICES_MAX = 1000 };

/* ---- completions ---- */

/* Adds the text if it starts with `word`. */
static void add_completion(struct vxc_completions *choices, const char *text, size_t size,
                           const char *word)
{
    char **list;

    if (choices->count == CHOICES_MAX || size < strlen(word) ||
        strncmp(text, word, strlen(word)) != 0) {
        return;
    }
    list = realloc(choices->list, (choices->count + 2) * sizeof *list);
    if (list == NULL) {
        return; /* the completion is dropped */
    }
    choices->list = list;
    list[choices->count] = strndup(text, size);
    choices->count += list[choices->count] != NULL;
    list[choices->count] = NULL;
}

void vxc_completions_free(struct vxc_completions *choices)
{
    for (size_t i = 0; i < choices->count; i++) {
        free(choices->list[i]);
    }
    free(choices->list);
    *choices = (struct vxc_completions){.count = 0};
}

static void add_files(struct vxc_completions *choices, const char *word, bool directories_only)
{
    const char *slash = strrchr(word, '/');
    const int directory_size = slash == NULL ? 0 : (int)(slash - word) + 1;
    char *directory = directory_size == 0 ? strdup(".") : strndup(word, (size_t)directory_size);
    DIR *stream = directory == NULL ? NULL : opendir(directory);
    const struct dirent *entry;
    char *path;

    while (stream != NULL && (entry = readdir(stream)) != NULL) {
        const bool is_directory = entry->d_type == DT_DIR;
        if ((entry->d_name[0] == '.' && word[directory_size] != '.') ||
            (directories_only && !is_directory) ||
            asprintf(&path, "%.*s%s%s", directory_size, word, entry->d_name,
                     is_directory ? "/" : "") < 0) {
            continue;
        }
        add_completion(choices, path, strlen(path), word);
        free(path);
    }
    (void)(stream != NULL ? closedir(stream) : 0); /* opened for reading */
    free(directory);
}

/* Parses the output of `vxc completion words`: "WORD<TAB>HELP" or "<TAB>files". */
static void add_completions_from_output(struct vxc_completions *choices, struct vxc_slice lines,
                                        const char *word)
{
    const char *at = (const char *)lines.data, *end = at + lines.size;

    while (at < end) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        const size_t line = (size_t)((newline == NULL ? end : newline) - at);
        const char *tab = memchr(at, '\t', line);
        if (tab != at) {
            add_completion(choices, at, tab == NULL ? line : (size_t)(tab - at), word);
        } else if (line > 2) {
            add_files(choices, word, strncmp(at, "\tfolders", line) == 0);
        }
        at += line + 1;
    }
}

void vxc_completions_find(const struct vxc_words *words, struct vxc_worker *worker,
                          const struct vxc_words *base_args, struct vxc_completions *choices)
{
    static const char *const command[] = {"vxc", "completion", "words", "--"};
    const size_t finished = words->last_is_finished ? words->count : words->count - 1;
    const char *word = words->last_is_finished ? "" : words->list[finished];
    const char **argv = calloc(4 + base_args->count + words->count + 1, sizeof *argv);
    struct vxc_buffer lines = {0};
    size_t count = 0;

    *choices = (struct vxc_completions){.count = 0};
    if (argv == NULL) {
        return;
    }
    for (size_t i = 0; i < 4; i++) {
        argv[count++] = command[i];
    }
    for (size_t i = 1; i < base_args->count; i++) { /* without "vxc" */
        argv[count++] = base_args->list[i];
    }
    for (size_t i = 0; i < finished; i++) {
        argv[count++] = words->list[i];
    }
    argv[count++] = word;
    (void)vxc_worker_run_captured(worker, argv, count, &lines);
    if (lines.size > 0) {
        add_completions_from_output(choices, vxc_buffer_slice(&lines), word);
    }
    if (finished == 0) {
        add_completion(choices, "exit", 4, word);
    }
    vxc_buffer_free(&lines);
    free(argv);
}

/* ---- hints ---- */

static int find_option_id(const char *word)
{
    for (int id = 0; id < VXC_OPTIONS_COUNT; id++) {
        const struct vxc_option *o = &vxc_options[id];
        if ((word[1] == '-' && strcmp(word + 2, o->name) == 0) ||
            (word[1] == o->letter && o->letter != 0 && word[2] == '\0')) {
            return id;
        }
    }
    return -1;
}

static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && !isdigit((unsigned char)word[1]);
}

/* Skips the first `count` words of a synopsis such as "MAP KEY VALUE". */
static const char *skip_arguments(const char *arguments, size_t count)
{
    for (; count > 0; count--) {
        arguments += strcspn(arguments, " ");
        arguments += strspn(arguments, " ");
    }
    return arguments;
}

const char *vxc_remaining_arguments_hint(const struct vxc_words *words)
{
    const struct vxc_command_family *family = NULL;
    const struct vxc_cli_command *command = NULL;
    size_t arguments = 0;

    if (!words->last_is_finished) {
        return "";
    }
    for (size_t i = 0; i < words->count; i++) {
        const char *word = words->list[i];
        const int option = is_option(word) ? find_option_id(word) : -1;
        if (option >= 0 && vxc_options[option].argument != NULL && ++i == words->count) {
            return vxc_options[option].argument;
        }
        if (is_option(word)) {
            continue;
        }
        if (command != NULL) {
            arguments++;
        } else if (family != NULL) {
            command = vxc_command_find(family, word);
        } else {
            family = vxc_family_find(word);
            /* a family without subcommands */
            command = family == NULL ? NULL : vxc_command_find(family, "");
        }
        if (family == NULL) {
            return "";
        }
    }
    return command == NULL ? "" : skip_arguments(command->arguments, arguments);
}
