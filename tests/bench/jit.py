"""Observes the JIT compilers of running JVMs.

A compiler thread keeps a core for a whole scheduler time slice. While compilers are active on a machine with few
cores, that slice of several milliseconds is the p99 latency of whatever the JVMs run.
"""
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

IDLE_PERCENT = 2  # of one core
IDLE_ROUNDS = 2  # consecutive ones, because compilation comes in bursts
PAUSE_SECONDS, PAUSES_MAX = 0.05, 200


def _compiler_ns(pids: Iterable[int]) -> dict[Path, int]:
    """The CPU time of each compiler thread. HotSpot starts and stops them on demand."""
    found = {}
    for pid in pids:
        for task in Path("/proc/%d/task" % pid).iterdir():
            try:
                if b"CompilerThre" in (task / "comm").read_bytes():
                    found[task] = int((task / "schedstat").read_bytes().split()[0])
            except (FileNotFoundError, ProcessLookupError):
                continue
    return found


def _used_ns(pids: list[int], before: dict[Path, int]) -> int:
    return sum(ns - before.get(task, 0) for task, ns in _compiler_ns(pids).items())


def observe(pids: list[int], work: Callable[[], dict[str, Any]]) -> dict[str, Any]:
    """Returns the result of `work` with "jit_percent", the share of one core that the compilers used meanwhile."""
    before, started = _compiler_ns(pids), time.monotonic_ns()
    result = work()
    return result | {"jit_percent": 100 * _used_ns(pids, before) / (time.monotonic_ns() - started)}


def warm_up(run: Callable[[], dict[str, Any]], seconds_max: float) -> float:
    """Repeats an observed run until the compilers are idle or the time is up, and returns the seconds it took."""
    started, idle = time.monotonic(), 0
    while True:
        idle = idle + 1 if run()["jit_percent"] < IDLE_PERCENT else 0
        seconds = time.monotonic() - started
        if idle == IDLE_ROUNDS or seconds >= seconds_max:
            return seconds


def await_idle(pids: list[int]) -> None:
    """Lets the compilers empty their queues, which they otherwise do while another system is measured."""
    for _ in range(PAUSES_MAX):
        before = _compiler_ns(pids)
        time.sleep(PAUSE_SECONDS)
        if _used_ns(pids, before) < PAUSE_SECONDS * 1e9 * IDLE_PERCENT / 100:
            return
