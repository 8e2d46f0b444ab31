"""summarize.py REPORT...: prints the failures in CTest's JUnit reports, and then "N passed, N failed".

The counts are test cases, as run_test.py reports them. A test that did not run counts as one failure.
"""
import re
import sys
from xml.etree import ElementTree


def main(reports: list[str]) -> int:
    passed = failed = 0
    failures = []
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
    if failures:
        print("failed tests:", *failures)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
