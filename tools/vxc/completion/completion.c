/* vxc completion: tab completion for bash, zsh and fish. The scripts contain no list of commands;
 * they call vxc for the candidates.
 */
#include "tools/vxc/cli.h"
#include "tools/vxc/completion/candidates.h"

#include <stdlib.h>

enum {
    TIMEOUT_MS = 500, /* short, because a user is waiting after Tab */
    WORDS_MAX = 256,
};

/* ---- the scripts ---- */

/* bash also splits words at ":" and "=", and replaces only the text after the last of them. Inside
 * quotes it inserts a candidate verbatim, so those with special characters are omitted. */
static const char bash[] =
    "# bash completion for vxc; vxc itself computes the candidates\n"
    "_vxc() {\n"
    "    local line=${COMP_LINE:0:COMP_POINT} candidate word quoted\n"
    "    word=${line##*[[:space:]]}\n"
    "    COMPREPLY=()\n"
    "    while IFS= read -r candidate; do\n"
    "        case $candidate in\n"
    "        $'\\tfiles') compopt -o default ;;\n"
    "        $'\\tfolders') compopt -o dirnames ;;\n"
    "        $'\\tcommands') mapfile -t COMPREPLY < <(compgen -c -- \"$word\") ;;\n"
    "        *)\n"
    "            candidate=${candidate%%$'\\t'*}\n"
    "            printf -v quoted %q \"$candidate\"\n"
    "            if [[ ${COMP_WORDS[COMP_CWORD]} == [\\\"\\']* ]]; then\n"
    "                [[ $candidate != *[\\\"\\'\\$\\`\\\\!]* ]] || continue\n"
    "                quoted=$candidate\n"
    "            elif [[ $word == *[:=]* ]]; then\n"
    "                quoted=${quoted#*\"${word%\"${word##*[:=]}\"}\"}\n"
    "            fi\n"
    "            COMPREPLY+=(\"$quoted\")\n"
    "            ;;\n"
    "        esac\n"
    "    done < <(vxc completion line \"$line\" 2>/dev/null)\n"
    "}\n"
    "complete -F _vxc vxc\n";

static const char zsh[] =
    "#compdef vxc\n"
    "# zsh completion for vxc; vxc itself computes the candidates\n"
    "_vxc() {\n"
    "    local candidate\n"
    "    local -a found\n"
    "    for candidate in \"${(@f)$(vxc completion words -- \"${(@Q)words[2,CURRENT]}\" "
    "2>/dev/null)}\"; do\n"
    "        case $candidate in\n"
    "        '') ;;\n"
    "        $'\\tfiles') _files ;;\n"
    "        $'\\tfolders') _files -/ ;;\n"
    "        $'\\tcommands') _command_names -e ;;\n"
    "        *$'\\t'*) found+=(\"${${candidate%%$'\\t'*}//:/\\\\:}:${candidate#*$'\\t'}\") ;;\n"
    "        *) found+=(\"${candidate//:/\\\\:}\") ;;\n"
    "        esac\n"
    "    done\n"
    "    (( ! $#found )) || _describe vxc found\n"
    "}\n"
    "if [ \"$funcstack[1]\" = _vxc ]; then\n"
    "    _vxc \"$@\"\n"
    "else\n"
    "    compdef _vxc vxc\n"
    "fi\n";

static const char fish[] =
    "# fish completion for vxc; vxc itself computes the candidates\n"
    "function __vxc_candidates\n"
    "    set -l words (commandline -opc) (commandline -ct)\n"
    "    for candidate in (vxc completion words -- $words[2..] 2>/dev/null)\n"
    "        switch $candidate\n"
    "            case \\tfiles\n"
    "                __fish_complete_path (commandline -ct)\n"
    "            case \\tfolders\n"
    "                __fish_complete_directories (commandline -ct)\n"
    "            case \\tcommands\n"
    "                __fish_complete_command\n"
    "            case '*'\n"
    "                echo $candidate\n"
    "        end\n"
    "    end\n"
    "end\n"
    "complete -c vxc -f -a '(__vxc_candidates)'\n";

[[nodiscard]] static int print_script(const char *script)
{
    (void)fputs(script, stdout); /* write errors are checked at exit */
    return VXC_EXIT_DONE;
}

static int run_bash(struct vxc_cli *cli)
{
    (void)cli;
    return print_script(bash);
}

static int run_zsh(struct vxc_cli *cli)
{
    (void)cli;
    return print_script(zsh);
}

static int run_fish(struct vxc_cli *cli)
{
    (void)cli;
    return print_script(fish);
}

/* ---- commands that the scripts call ---- */

/* Prints "word" or "word<TAB>help"; or "<TAB>files" and the like if the shell must complete. */
static void print_candidate(void *data, enum vxc_candidate_kind kind, const char *word,
                            const char *help)
{
    static const char *const kinds[] = {
        [VXC_CANDIDATE_WORD] = "",
        [VXC_CANDIDATE_FILES] = "files",
        [VXC_CANDIDATE_DIRECTORIES] = "folders",
        [VXC_CANDIDATE_COMMANDS] = "commands",
    };

    (void)data;
    if (kind != VXC_CANDIDATE_WORD) {
        help = kinds[kind];
    }
    (void)printf("%s%s%s\n", word, help[0] == '\0' ? "" : "\t", help);
}

[[nodiscard]] static int print_candidates(struct vxc_cli *cli, char *const *words, int count)
{
    if (!vxc_cli_has(cli, VXC_OPTION_TIMEOUT)) {
        cli->timeout_ms = TIMEOUT_MS;
    }
    vxc_candidates_for_each(cli, words, count, print_candidate, NULL);
    return VXC_EXIT_DONE;
}

static int run_complete_words(struct vxc_cli *cli)
{
    return print_candidates(cli, cli->argv, cli->argc);
}

/* Splits a line in place like a shell, but without expansion. The last quote may be unclosed, and
 * the last word may be "". */
static int split_line(char *line, char *words[WORDS_MAX])
{
    char *out = line;
    char quote = '\0';
    int count = 0;

    words[count++] = out;
    for (char *in = line; *in != '\0'; in++) {
        if (quote == '\0' && (*in == ' ' || *in == '\t' || *in == '\n')) {
            if (out != words[count - 1]) {
                *out++ = '\0';
                count -= count == WORDS_MAX; /* excess words reuse the last slot */
                words[count++] = out;
            }
        } else if (*in == quote && quote != '\0') {
            quote = '\0';
        } else if (quote == '\0' && (*in == '\'' || *in == '"')) {
            quote = *in;
        } else {
            in += *in == '\\' && quote != '\'' && in[1] != '\0';
            *out++ = *in;
        }
    }
    *out = '\0';
    return count;
}

/* The line may begin with variable assignments, followed by the program's path. */
static int run_complete_line(struct vxc_cli *cli)
{
    char *words[WORDS_MAX];
    const int count = split_line(cli->argv[0], words);
    int first = 0;

    while (first < count && strchr(words[first], '=') != NULL) {
        char *value = strchr(words[first], '=');

        *value++ = '\0';
        /* Apply the line's VERTX_CLUSTER_* assignments, which select the cluster and the user; but
         * not within vxc shell, where they would affect later commands. */
        if (cli->cache == NULL && strncmp(words[first], "VERTX_CLUSTER_", 14) == 0 &&
            setenv(words[first], value, 1) != 0) {
            return VXC_EXIT_DONE;
        }
        first++;
    }
    return first + 1 < count ? print_candidates(cli, words + first + 1, count - first - 1)
                             : VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_completion_commands[] = {
    {.name = "bash",
     .arguments = "",
     .help = "print the completion script for bash",
     .details = "Add the example line to ~/.bashrc.",
     .example = "source <(vxc completion bash)",
     .run = run_bash},
    {.name = "zsh",
     .arguments = "",
     .help = "print the completion script for zsh",
     .details = "Add the example line to ~/.zshrc, after compinit.",
     .example = "source <(vxc completion zsh)",
     .run = run_zsh},
    {.name = "fish",
     .arguments = "",
     .help = "print the completion script for fish",
     .details = "Add the example line to ~/.config/fish/config.fish.",
     .example = "vxc completion fish | source",
     .run = run_fish},
    {.name = "words",
     .arguments = "-- [WORD…]",
     .help = "list the completions of the last word",
     .details = "Used by the completion scripts. Prints one candidate per line, followed by a tab "
                "and its description if it has one.",
     .example = "vxc completion words -- map p",
     .args_max = -1,
     .run = run_complete_words},
    {.name = "line",
     .arguments = "LINE",
     .help = "list the completions of a partial command line",
     .details = "Like \"completion words\", but takes the line up to the cursor as one argument, "
                "with shell quoting.",
     .example = "vxc completion line 'vxc map p'",
     .args_min = 1,
     .args_max = 1,
     .run = run_complete_line},
    {0},
};
