"""Runs the shell blocks of the pages as a reader would; run by documents.sh.

documents.py REPOSITORY WORK [--java] [PAGE…]

The blocks of a page run in their order, in one shell and one folder, so a later one finds what an earlier one has
made. Every command has to end with 0; whoever types is slower than an election, so a cluster may take a moment.
Lines behind a command in the page are what it prints: numbers and ids may be others, "…" stands for anything, and a
last line of vxc's own that tells a failure is one. A vxcd goes on in the background.

A comment before a block, which readers do not see, says what is special about it:

    <!-- example not run: REASON -->       it needs what no test has; programs of ours in it have to be there
    <!-- example run by PATH -->           that test runs it, and has its commands word by word
    <!-- example after: COMMANDS -->       what a reader has already, such as a file or a node; one a line
    <!-- example afresh -->                begins in an empty folder, without nodes
    <!-- example needs Java -->            runs only with --java, after tests/java/build
    <!-- example varies -->                on an exact page: numbers and the order of the lines may differ

On a page with the comment <!-- examples are exact -->, a command must print exactly the lines that follow it, or
nothing if there are none. Only "…" and the amount of white space are free, and background jobs must be silent.

A page with the comment <!-- examples run by PATH --> is skipped: that test reads and runs all of its blocks.
"""
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable, Iterator

PATIENCE_S = 120.0  # for one command
READY_S = 60.0  # for a node, and for a primary
NO_PRIMARY = 3  # status of vxc
LANGUAGES = ("console", "sh", "bash", "shell")
MARK = re.compile(r"<!-- example (.*?) -->", re.DOTALL)
OWN_TEST = re.compile(r"<!-- examples run by (\S+) -->")
EXACT = "<!-- examples are exact -->"
JOB_NOTICE = re.compile(r".*: line \d+: +\d+ Killed .*")  # from bash, during whichever command runs next
STARTED = "ready in|discovery waiting"  # a founder is ready only once the later commands have started the others
NODE = re.compile(r"(?:\S*/)?vxcd [^;|&]*--data [^;|&]*?(&)?\s*(?:#.*)?")
FENCE = re.compile(r"^( *)```(\S*).*$")


@dataclass
class Command:
    line: int
    text: str
    prints: list[str] = field(default_factory=list)
    is_script: bool = False  # what it sets is its own


@dataclass
class Block:
    page: str
    line: int
    commands: list[Command]
    marks: list[str]

    def mark(self, word: str) -> str | None:
        """What stands behind the word in a mark; None without such a mark."""
        return next((mark[len(word):].strip() for mark in self.marks if mark.startswith(word)), None)


def commands_of(language: str, lines: list[str], first: int) -> list[Command]:
    """A console shows commands behind "$" and what they print; any other block is a script."""
    if language != "console":
        return [Command(first, "\n".join(lines), is_script=True)]
    commands: list[Command] = []
    for number, line in enumerate(lines, first):
        if line.startswith("$ "):
            commands.append(Command(number, line[2:]))
        elif commands and commands[-1].text.endswith("\\"):
            commands[-1].text += "\n" + line.removeprefix("> ")
        elif commands:
            commands[-1].prints.append(line)
    return commands


def blocks_of(page: Path, name: str) -> Iterator[Block]:
    lines = page.read_text().splitlines()
    at = 0
    since = 0  # the marks of a block stand behind the one before
    while at < len(lines):
        fence = FENCE.match(lines[at])
        at += 1
        if not fence:
            continue
        begin, indent = at, len(fence[1])
        while at < len(lines) and lines[at].strip() != "```":
            at += 1
        inside = [line[indent:] for line in lines[begin:at]]
        at += 1
        if fence[2] in LANGUAGES:
            before = "\n".join(lines[since:begin - 1])
            yield Block(name, begin, commands_of(fence[2], inside, begin + 1), MARK.findall(before))
        since = at


# ---- what is printed ----

def shape(line: str) -> str:
    """The line without what is another one each time."""
    line = re.sub(r"\b(?=[0-9a-f]*\d)[0-9a-f]{8,}\b", "#", line)
    return words(re.sub(r"\d+", "#", line))


def words(line: str) -> str:
    return " ".join(line.split())


def matches(shown: str, printed: str, normalize: Callable[[str], str] = shape) -> bool:
    parts = [re.escape(normalize(part)) for part in shown.split("…")]
    return re.fullmatch(r"\s*.*\s*".join(parts), normalize(printed)) is not None


def both(shown: list[str], printed: list[str]) -> str:
    return "\n".join(["the page shows:", *shown, "it prints:", *printed])


def exact_difference(shown: list[str], printed: list[str], varies: bool) -> str | None:
    """None when the page is right."""
    printed = [line for line in printed if not JOB_NOTICE.fullmatch(line)]
    if varies:
        same = sorted(map(shape, shown)) == sorted(map(shape, printed))
    else:
        same = len(shown) == len(printed) and all(matches(*pair, words) for pair in zip(shown, printed))
    return None if same else both(shown, printed)


def difference(shown: list[str], printed: list[str], goes_on: bool) -> str | None:
    """None when the page is right. A node that goes on prints more later."""
    if not shown:
        return None
    if goes_on:
        printed = printed[:len(shown)]
    if len(shown) == len(printed) + 1 and shown[0].isupper():
        shown = shown[1:]  # a terminal has the names of the columns, a pipe has not
    if len(shown) == len(printed) and all(map(matches, shown, printed)):
        return None
    return both(shown, printed)


# ---- a shell, as a reader has one ----

def group_is_running(group: int) -> bool:
    """A killed process keeps its ports until its last thread has exited."""
    threads = subprocess.check_output(["ps", "-eLo", "pgid=,state="], text=True).splitlines()
    return any(int(number) == group and state != "Z" for number, state in map(str.split, threads))


class Shell:
    def __init__(self, folder: Path, notes: Path, programs: Path) -> None:
        self.folder, self.notes, self.count = folder, notes, 0
        folder.mkdir()
        notes.mkdir()
        (folder / "build").mkdir()
        (folder / "build" / "release").symlink_to(programs)
        environment = {name: value for name, value in os.environ.items() if not name.startswith("VERTX_CLUSTER_")}
        status, child_status = os.pipe()
        self.status = status
        self.process = subprocess.Popen(["bash", "--noprofile", "--norc"], cwd=folder, env=environment, text=True,
                                        stdin=subprocess.PIPE, pass_fds=[child_status], start_new_session=True)
        self.say(f"exec {{status}}>&{child_status} {child_status}>&-")
        os.close(child_status)
        self.others: list[subprocess.Popen[bytes]] = []
        self.seen: dict[Path, bytes] = {}  # what each command had printed when it returned

    def say(self, line: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def run(self, text: str, is_script: bool = False) -> tuple[int | None, list[str], bool]:
        """Status (None: it did not end), output, and whether it goes on in the background."""
        self.count += 1
        script, output = self.notes / f"{self.count}.sh", self.notes / f"{self.count}.out"
        node = NODE.fullmatch(text)
        if node and not node[1]:
            text = re.sub(r"\s+#.*$", "", text) + " &"
        script.write_text(text + "\n")
        output.touch()
        source = f"( . {script} )" if is_script else f". {script}"
        self.say(f"{{ {source}; }} >{output} 2>&1 </dev/null {{status}}>&-; echo $? >&$status")
        status = self.wait(output if text.startswith("vxc member add") else None)
        if status == 0 and node:
            self.wait_ready(output)
            if not re.search(STARTED, output.read_text()):
                status = 1
        self.seen[output] = output.read_bytes()
        return status, self.seen[output].decode(errors="replace").splitlines(), node is not None

    def late_output(self) -> list[str]:
        """From background jobs; a reader gets it between the output of later commands."""
        return [line for output, seen in self.seen.items()
                for line in output.read_bytes()[len(seen):].decode(errors="replace").splitlines()]

    def wait(self, start: Path | None) -> int | None:
        """`start`: what is printed there is a command for another machine, to be started meanwhile."""
        give_up = time.monotonic() + PATIENCE_S
        while time.monotonic() < give_up:
            if select.select([self.status], [], [], 0.05)[0]:
                return int(os.read(self.status, 16) or b"-1")
            if start is not None and (lines := start.read_text().splitlines()) and lines[0].startswith("vxcd "):
                self.others.append(subprocess.Popen(["bash", "-c", "exec " + lines[0]], cwd=self.folder,
                                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                start = None
        return None

    def wait_ready(self, output: Path) -> None:
        give_up = time.monotonic() + READY_S
        while time.monotonic() < give_up and not re.search(STARTED + "|^vxcd: ", output.read_text(), re.MULTILINE):
            time.sleep(0.02)

    def end(self) -> None:
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        while group_is_running(self.process.pid):
            time.sleep(0.02)
        for other in self.others:
            other.kill()
            other.wait()
        os.close(self.status)
        shutil.rmtree(self.folder)


# ---- the pages ----

def missing_of(block: Block, repository: Path) -> list[str]:
    """Programs of ours that a block names and nobody has."""
    words = (re.split(r"[\s;|&]+", command.text) for command in block.commands)
    ours = {word for line in words for word in line if re.fullmatch(r"(\./)?(tools|tests|\.ci)/[\w/.]+", word)}
    return [f"there is no {word}" for word in sorted(ours) if not (repository / word).exists()]


def elsewhere(block: Block, repository: Path, path: str) -> list[str]:
    test = repository / path
    if not test.exists():
        return [f"there is no {path}"]

    def of_any_machine(text: str) -> str:
        return re.sub(r"\$id|\d+", "#", text.replace("\\$", "$"))

    text = of_any_machine(test.read_text())
    commands = (re.sub(r"\s+#.*$", "", command.text) for command in block.commands)
    return [f"{path} does not run: {command}" for command in commands if of_any_machine(command) not in text]


def run_until_there_is_a_primary(command: Command, shell: Shell) -> tuple[int | None, list[str], bool]:
    give_up = time.monotonic() + READY_S
    while (result := shell.run(command.text, command.is_script))[0] == NO_PRIMARY and time.monotonic() < give_up:
        pass
    return result


def run_block(block: Block, shell: Shell, exact: bool = False) -> list[str]:
    wrong = []
    after = (block.mark("after:") or "").replace("\\\n", "").splitlines()
    for command in [*(Command(block.line, line.strip()) for line in after if line), *block.commands]:
        status, printed, goes_on = run_until_there_is_a_primary(command, shell)
        messages = [line for line in command.prints if not line.startswith(" ")]  # without a message's hints
        may_fail = bool(messages) and messages[-1].startswith("vxc: ")
        if status is None:
            return [*wrong, f"{block.page}:{command.line}: does not end: {command.text}", *printed[-5:]]
        other = (exact_difference(command.prints, printed, block.mark("varies") is not None) if exact
                 else difference(command.prints, printed, goes_on))
        if status != 0 and not may_fail:
            wrong += [f"{block.page}:{command.line}: status {status}: {command.text}", *printed[-5:]]
        elif other is not None:
            wrong += [f"{block.page}:{command.line}: {command.text}", *other.splitlines()]
    return wrong


def run_page(name: str, repository: Path, work: Path, java: bool) -> list[str]:
    text = (repository / name).read_text()
    if own := OWN_TEST.search(text):
        test = repository / own[1]
        return [] if test.exists() and name in test.read_text() else [f"{own[1]} does not run {name}"]
    programs = Path(os.environ["VXC_BIN"]).resolve()
    shell: Shell | None = None
    wrong = []
    for number, block in enumerate(blocks_of(repository / name, name)):
        if (path := block.mark("run by")) is not None:
            wrong += [f"{name}:{block.line}: {what}" for what in elsewhere(block, repository, path)]
            continue
        if block.mark("not run:"):
            wrong += [f"{name}:{block.line}: {what}" for what in missing_of(block, repository)]
            continue
        if block.mark("needs Java") is not None and not java:
            continue
        if shell is not None and block.mark("afresh") is not None:
            shell.end()
            shell = None
        if shell is None:
            place = f"{Path(name).stem}-{number}"
            shell = Shell(work / place, work / f"{place}.notes", programs)
            if java:
                (shell.folder / "src").symlink_to(repository.resolve() / "src")
        wrong += run_block(block, shell, EXACT in text)
    if shell is not None:
        if EXACT in text:
            wrong += [f"{name}: a background job prints: {line}" for line in shell.late_output()]
        shell.end()
    return wrong


def main() -> None:
    repository, work = Path(sys.argv[1]), Path(sys.argv[2])
    pages = sorted(str(page.relative_to(repository)) for page in repository.glob("docs/**/*.md"))
    java = "--java" in sys.argv[3:]
    names = [name for name in sys.argv[3:] if name != "--java"] or ["README.md", *pages]
    failed = False
    for name in names:
        began = time.monotonic()
        wrong = run_page(name, repository, work, java)
        print(f"{'not ok' if wrong else 'ok'} {name}: its commands do what it says ({time.monotonic() - began:.1f} s)")
        for line in wrong:
            print(f"#   {line}")
        sys.stdout.flush()
        failed = failed or bool(wrong)
    sys.exit(failed)


if __name__ == "__main__":
    main()
