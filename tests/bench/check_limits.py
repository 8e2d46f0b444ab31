#!/usr/bin/env python3
"""check_limits.py [TEST...]: checks the time limits in tests/bench/limits. Needs an otherwise idle machine.

Tests record durations and rates (tests/lib/measure.*) but never assert them. This program runs the tests that have
limits, one at a time, and compares every recorded value with its limit. Each line of a limits file is
"TEST MEASUREMENT <=|>= LIMIT DESCRIPTION".
"""
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
BUILD = Path(os.environ.get("VXC_BIN", HERE.parent.parent / "build" / "release"))


@dataclass
class Limit:
    test: str
    measurement: str
    comparison: str
    value: float
    description: str

    def check(self, values: list[float]) -> bool:
        """Prints a TAP line for the worst value."""
        if not values:
            print(f"not ok {self.measurement}: {self.test} did not record it")
            return False
        worst = max(values) if self.comparison == "<=" else min(values)
        met = worst <= self.value if self.comparison == "<=" else worst >= self.value
        print(f"{'ok' if met else 'not ok'} {self.measurement} = {worst:g}, limit {self.comparison} {self.value:g}: "
              f"{self.description}")
        return met


def read_limits() -> list[Limit]:
    limits = []
    for path in sorted((HERE / "limits").glob("*.txt")):
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            if not line.strip() or line.startswith("#"):
                continue
            row = re.fullmatch(r"(\S+)\s+(\S+)\s+([<>]=)\s+(-?[\d.]+)\s+(.+)", line)
            if row is None:
                sys.exit(f"{path}:{number}: expected TEST MEASUREMENT <=|>= LIMIT DESCRIPTION")
            limits.append(Limit(row[1], row[2], row[3], float(row[4]), row[5]))
    return limits


def run_tests(tests: set[str]) -> tuple[bool, dict[str, list[float]]]:
    """Returns whether the tests passed, and the values of each measurement."""
    values = defaultdict(list)
    with tempfile.TemporaryDirectory() as directory:
        # A test directory of its own keeps this run from overwriting the state of a CTest that started it.
        Path(directory, "CTestTestfile.cmake").write_text(f'subdirs("{BUILD.resolve()}")\n')
        saved = Path(os.environ.get("VXC_TEST_SAVED", directory))  # survives an interruption of tools/test
        saved.mkdir(parents=True, exist_ok=True)
        recorded = saved / "measurements"
        recorded.touch()
        labels = "|".join(test.replace(".", "[.]") for test in sorted(tests))
        status = subprocess.call(["ctest", "--test-dir", directory, "-C", "all", "-L", f"^({labels})$", "-j", "1",
                                  "--no-label-summary", "--output-on-failure"],
                                 env=os.environ | {"VXC_MEASUREMENTS": str(recorded), "VXC_TEST_PROGRESS": str(saved)})
        for line in recorded.read_text().splitlines():
            name, value = line.split()
            values[name].append(float(value))
    return status == 0, values


def main(selected: list[str]) -> int:
    limits = [limit for limit in read_limits() if not selected or limit.test in selected]
    tests = {limit.test for limit in limits}
    if unknown := set(selected) - tests:
        sys.exit(f"no limits for {', '.join(sorted(unknown))}\n\n{__doc__}")
    passed, values = run_tests(tests)
    met = [limit.check(values[limit.measurement]) for limit in limits]
    return 0 if passed and all(met) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
