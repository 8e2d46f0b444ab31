"""Runs one test on behalf of CTest (register.cmake), in a temporary directory and a process group of its own.

The full output goes to the log file. Standard output gets the failures and then "N passed, N failed". A case is a
cmocka test, a TAP line ("ok", "not ok") or a simulator seed. A skipped case counts as failed, and so does a
command that bash did not find.

VXC_TEST_PROGRESS names a directory in which the report of a passed test is kept, so that a resumed run skips it.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from search import search

CLEANUP_SECONDS = 20  # between SIGTERM and SIGKILL, for a test to unmount and to remove its namespaces
DETAIL_LINES_MAX = 60  # printed per failed test; the log has the rest
OPEN_FILES = 16384  # the largest test holds 10,000 connections
MEMORY_DIRECTORY = "/dev/shm"
MEMORY_BYTES_MIN = 2 << 30  # several times the files of the largest unit test
STOP_SIGNALS = signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT

PASSED = re.compile(r"ok( |$)|\[       OK \]|seed \d+: ok ")
FAILED = re.compile(r"not ok( |$)|ok .*# (skip|SKIP)|.*: line \d+: \S+: command not found$")


def count_cases(lines: list[str]) -> tuple[int, int]:
    passed = sum(1 for line in lines if PASSED.match(line) and not FAILED.match(line))
    text = "\n".join(lines)
    unfinished = text.count("[ RUN      ]") - text.count("[       OK ]")
    return passed, max(unfinished, 0) + sum(1 for line in lines if FAILED.match(line))


def failure_detail(lines: list[str]) -> list[str]:
    """The output from the first failed case on, or its last lines, without the cases that passed."""
    rest = [line for line in lines if FAILED.match(line) or not PASSED.match(line)]
    first = next((i for i, line in enumerate(rest) if FAILED.match(line) or "[  ERROR   ]" in line), None)
    return rest[-DETAIL_LINES_MAX:] if first is None else rest[first:first + DETAIL_LINES_MAX]


def memory_directory() -> str | None:
    if not os.access(MEMORY_DIRECTORY, os.W_OK):
        return None
    volume = os.statvfs(MEMORY_DIRECTORY)
    usable = volume.f_bavail * volume.f_frsize >= MEMORY_BYTES_MIN and not volume.f_flag & os.ST_NOEXEC
    return MEMORY_DIRECTORY if usable else None


@contextlib.contextmanager
def test_environment(options: argparse.Namespace) -> Iterator[dict[str, str]]:
    # A contributor's own endpoints and credentials must not reach the tests.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("VERTX_CLUSTER_")}
    direct = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
    environment["no_proxy"] = ",".join(filter(None, [direct, "127.0.0.1", "localhost"]))
    # A test that runs other tests must not mistake this run's progress for its own.
    if progress := environment.pop("VXC_TEST_PROGRESS", None):
        environment["VXC_TEST_SAVED"] = str(Path(progress, options.log.stem + ".saved"))
    directory = tempfile.mkdtemp(prefix="vxc.", dir=memory_directory() if options.in_memory else None)
    try:
        os.chmod(directory, 0o711)  # some tests switch to another user
        yield environment | {"TMPDIR": directory, "VXC_BIN": options.bin, "PYTHONDONTWRITEBYTECODE": "1",
                             "LC_ALL": "C.UTF-8", "PATH": options.bin + os.pathsep + os.environ["PATH"]}
    finally:
        shutil.rmtree(directory, ignore_errors=True)


def stop(process: subprocess.Popen[bytes]) -> None:
    for number in signal.SIGTERM, signal.SIGKILL:
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, number)
            process.wait(CLEANUP_SECONDS)


def execute(options: argparse.Namespace) -> str | None:
    """Returns why the command failed, or None."""
    with options.log.open("wb") as log, test_environment(options) as environment:
        try:
            process = subprocess.Popen(options.command, env=environment, preexec_fn=os.setpgrp,
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        except OSError as error:
            return f"cannot start: {error}"
        try:
            status = process.wait(options.timeout)
            return f"exit status {status}" if status else None
        except subprocess.TimeoutExpired:
            return f"timed out after {options.timeout} s"
        finally:
            signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)  # a second Ctrl-C must not abort the cleanup
            stop(process)


def run_once(options: argparse.Namespace) -> tuple[int, int]:
    """Prints the failures, and returns the numbers of passed and failed cases."""
    error = execute(options)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
    lines = options.log.read_text(errors="replace").splitlines()
    passed, failed = count_cases(lines)
    if not (error or passed or failed):
        if options.single_case:
            passed = 1
        else:
            error = "no test case ran"
    if error or failed:
        failed = failed or 1
        print(*failure_detail(lines), f"{error or 'failed'}; full output: {options.log}", sep="\n")
    return passed, failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--log", type=Path, required=True)
    parser.add_argument("--bin", required=True, help="the build directory under test")
    parser.add_argument("--timeout", type=int, required=True, help="seconds after which the test counts as hung")
    parser.add_argument("--tier", default="default", help="where summarize.py counts the time")
    parser.add_argument("--single-case", action="store_true", help="the test may report by its exit status alone")
    parser.add_argument("--search", type=Path, help="try random seeds, and add the failing ones to this file")
    parser.add_argument("--in-memory", action="store_true", help="put TMPDIR on tmpfs if possible")
    parser.add_argument("command", nargs="+")
    options = parser.parse_args()
    # Handlers also keep a signal that the caller ignores (nohup, a background job) from staying ignored in the test.
    for number in STOP_SIGNALS:
        signal.signal(number, lambda received, _: sys.exit(128 + received))

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(OPEN_FILES, hard)), hard))

    progress = os.environ.get("VXC_TEST_PROGRESS")
    # A build always runs, because its output may have changed since.
    record = Path(progress, options.log.stem) if progress and options.tier != "builds" else None
    if record and record.exists() and (report := record.read_text()).endswith(" 0 failed"):
        print("passed before the interruption", report, sep="\n")
        return 0

    options.log.parent.mkdir(parents=True, exist_ok=True)
    if options.search and "VXC_TEST_SEED" not in os.environ:
        passed, failed = search(lambda: run_once(options), options.log, options.search)
    else:
        passed, failed = run_once(options)
    times = os.times()
    report = f"CPU time: {times.children_user + times.children_system:.1f} s ({options.tier})\n"
    report += f"{passed} passed, {failed} failed"
    print(report)
    if record and not failed:
        record.parent.mkdir(parents=True, exist_ok=True)
        record.write_text(report)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
