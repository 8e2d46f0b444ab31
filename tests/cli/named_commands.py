"""Checks each vxc command that a message, a script, the web UI or the manual names against the help of vxc.

    named_commands.py [FILE…]     prints the wrong ones and exits with 1; by default, checks the repository

The help is generated from the command tables. A sentence can continue after "vxc" or after a part of a command; PROSE
lists the words with which it may do so.
"""
import functools
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATTERNS = ("README.md", "docs/**/*", "include/**/*", "src/**/*", "storage/**/*", "tools/**/*")

PROSE = set("""
    also and are as at but by can cannot command connects could did does exists exits for found from has if in is it
    itself loses manages must not of on or prints program receives shows that the then to uses was which will with
""".split())
# Magic numbers, labels of hashes, a list of programs, and the example of a completion.
NOT_COMMANDS = re.compile(r"(disc|discovery|time|restored|peer|vxcd?|map p)\b")

STRING = r'"(?:[^"\\\n]|\\.)*"'
# Comments and character constants are matched so that their quotes do not begin a string.
TOKEN = re.compile(rf"""(?s)/\*.*?\*/|//[^\n]*|'(?:[^'\\\n]|\\.)'|({STRING}(?:(?:[\s+]|\\\n)*{STRING})*)""")
MENTION = re.compile(r"(?:(?<![\w./<=-])(?<!complete -c )|(?<=bin/)|(?<=release/))vxc +(?=[a-z-])")
WORD = re.compile(r""" *((?:"[^"\n]*"|'[^'\n]*'|\$\([^()\n]*\)|\{\{.*?\}\}|[^\s"'`|;&<>()\\])+)""")


@functools.cache
def help_of(*words):
    return subprocess.run(["vxc", "help", *words], capture_output=True, text=True, check=True).stdout


def families():
    return re.findall(r"(?m)^  ([a-z]+) ", help_of().split("\noptions")[0])


def commands_of(family):
    """Empty for a family that is a command itself."""
    text = help_of(family)
    return [] if text.startswith("usage") else re.findall(rf"(?m)^  vxc {family} ([a-z-]+)", text)


def options_of(*words):
    """Maps each option to whether it takes a value."""
    rows = re.findall(r"(?m)^  (?:(-\w), |    )(--[a-z0-9-]+)( [A-Z])?", help_of(*words))
    return {name: bool(value) for *names, value in rows for name in names if name}


def words_at(text, position):
    """The words up to the end of a shell command or a clause."""
    while match := WORD.match(text, position):
        position = match.end()
        word = match[1].strip("[]")
        yield word.rstrip(".,:?")
        if word.endswith((".", ",", ":", "?")):
            return


def problem_of(words):
    path = []
    options = {**options_of(), "--version": False}
    for word in words:
        if word == "--" or word in PROSE:
            break
        if re.match(r"--?[a-z]", word):
            name, equals, _ = word.partition("=")
            if name not in options:
                return f"{' '.join(['vxc', *path])} has no option {name}"
            if options[name] and not equals:
                next(words, None)
        elif path == ["help"] and re.fullmatch(r"[a-z][a-z-]*", word):
            return problem_of(iter([word, *words]))
        elif not path or len(path) == 1 and commands_of(path[0]):
            if not re.fullmatch(r"[a-z][a-z-]*", word):
                break  # a placeholder
            if word not in (commands_of(path[0]) if path else families()):
                return f"{' '.join(['vxc', *path, word])} does not exist"
            path.append(word)
            if len(path) == 2 or not commands_of(word):
                options.update(options_of(*path))
    return None


def texts_of(path):
    """Yields the line index and the text of each part of the file that a user can see."""
    source = path.read_text(errors="replace")
    if path.suffix in (".c", ".h", ".def", ".java"):
        for match in TOKEN.finditer(source):
            if match[1]:
                text = "".join(string[1:-1] for string in re.findall(STRING, match[1]))
                yield source.count("\n", 0, match.start()), text.replace("\\n", "\n").replace('\\"', '"')
    elif path.suffix == ".md":
        for match in re.finditer(r"(?ms)^ *```(\w*)\n(.*?)^ *```|`([^`]+)`", source):
            text = match[3].replace("\n", " ") if match[3] else match[2].replace("\\\n", " ")
            yield source.count("\n", 0, match.start()), text
    else:
        for number, line in enumerate(source.split("\n")):
            if not line.lstrip().startswith(("#", "/*", "*", "//")):
                yield number, line


def repository_files():
    for pattern in PATTERNS:
        for path in sorted(ROOT.glob(pattern)):
            is_excluded = path.suffix == ".png" or {"target", "test"} & set(path.relative_to(ROOT).parts[:-1])
            if path.is_file() and not is_excluded:
                yield path


def main():
    count = 0
    problems = []
    for path in [pathlib.Path(name) for name in sys.argv[1:]] or repository_files():
        for line, text in texts_of(path):
            for mention in MENTION.finditer(text):
                if NOT_COMMANDS.match(text, mention.end()):
                    continue
                count += 1
                if problem := problem_of(words_at(text, mention.end())):
                    problems.append(f"{path}:{line + 1}: {problem}")
    print(*problems, f"{count} commands checked", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
