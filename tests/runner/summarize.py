"""summarize.py REPORT...: prints the time per tier and the failures in CTest's JUnit reports, and then
"N passed, N failed".

The counts are test cases, as run_test.py reports them. A test that did not run counts as one failure.
"""
import re
import sys
from collections import defaultdict
from xml.etree import ElementTree

# A failed case and the two lines that explain it. Repeated at the end, because CI may keep only the last lines.
FIRST_FAILURE = re.compile(r"^(not ok|.*\[  ERROR   \]).*(\n.*){0,2}", re.MULTILINE)
CPU_TIME = re.compile(r"^CPU time: ([\d.]+) s \((\w+)\)$", re.MULTILINE)


def print_times(reports: list[str]) -> None:
    """Tiers run concurrently, so their durations add up to more than the elapsed time."""
    tiers = defaultdict(list)
    for report in reports:
        for test in ElementTree.parse(report).iter("testcase"):
            if match := CPU_TIME.search(test.findtext("system-out", "")):
                tiers[match[2]].append((float(match[1]), float(test.attrib["time"]), test.attrib["name"]))
    if tiers:
        print("tier           tests   CPU s  total duration s  most CPU")
    for tier, tests in sorted(tiers.items()):
        cpu, durations, _ = zip(*tests)
        print(f"{tier:14}{len(tests):6}{sum(cpu):8.0f}{sum(durations):18.0f}  {max(tests)[2]} ({max(cpu):.0f} s)")


def main(reports: list[str]) -> int:
    print_times(reports)
    passed = failed = 0
    failures = []
    causes = []
    for report in reports:
        for test in ElementTree.parse(report).iter("testcase"):
            output = test.findtext("system-out", "").strip()
            counts = re.search(r"(\d+) passed, (\d+) failed\Z", output)
            good, bad = map(int, counts.groups()) if counts else (0, 1)
            passed += good
            if bad or test.get("status") != "run":
                failed += bad or 1
                failures.append(test.attrib["name"])
                print(f"-- {failures[-1]}", *(f"   {line}" for line in output.splitlines()), sep="\n")
                if cause := FIRST_FAILURE.search(output):
                    causes += [f"{failures[-1]}: {line}" for line in cause[0].splitlines()]
    for line in causes:
        print(line)
    if failures:
        print("failed tests:", *failures)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
