"""summarize.py REPORT...: prints the failures in CTest's JUnit reports, and then "N passed, N failed".

The counts are test cases, as run_test.py reports them. A test that did not run counts as one failure.
"""
import re
import sys
from xml.etree import ElementTree

# A failed case and the two lines that explain it. Repeated at the end, because CI may keep only the last lines.
FIRST_FAILURE = re.compile(r"^(not ok|.*\[  ERROR   \]).*(\n.*){0,2}", re.MULTILINE)


def main(reports: list[str]) -> int:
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
