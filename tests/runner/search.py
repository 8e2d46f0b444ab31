"""Repeats a test with random seeds for SEARCH_SECONDS, and records the seeds that fail."""
import os
import random
import re
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

SECONDS_DEFAULT = 60
FAILURES_MAX = 10  # per test: more of them probably have the same cause
# A test that runs consecutive seeds names the one that failed.
FAILED_SEED = re.compile(r"^(?:not ok seed (\d+):|seed (\d+): VIOLATION)", re.MULTILINE)


def record(seed: str, log: Path, failed_seeds: Path) -> None:
    commit = subprocess.getoutput("git describe --always --dirty 2>/dev/null") or "an unknown commit"
    line = f"VXC_TEST_SEED={seed} tools/test {log.stem}  # at {commit}"
    with failed_seeds.open("a") as file:
        print(line, file=file)
    print(f"recorded in {failed_seeds}: {line}\nits output: {shutil.copy(log, log.with_suffix(f'.{seed}.log'))}")


def search(run_once: Callable[[], tuple[int, int]], log: Path, failed_seeds: Path) -> tuple[int, int]:
    """Returns the numbers of passed cases and failed runs. The last run may end after the deadline."""
    deadline = time.monotonic() + int(os.environ.setdefault("SEARCH_SECONDS", str(SECONDS_DEFAULT)))
    passed = failed = 0
    while True:
        first = os.environ["VXC_TEST_SEED"] = str(random.randrange(1, 1 << 30))
        good, bad = run_once()
        passed += good
        if bad:
            failed += 1
            named = {"".join(groups) for groups in FAILED_SEED.findall(log.read_text(errors="replace"))}
            for seed in sorted(named) or [first]:
                record(seed, log, failed_seeds)
        if time.monotonic() >= deadline or failed == FAILURES_MAX:
            return passed, failed
