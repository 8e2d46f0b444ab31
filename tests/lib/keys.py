#!/usr/bin/env python3
"""Types into a program on a terminal of its own, and waits for what it shows.

usage: keys.py COMMAND [ARGUMENT…] -- KEYS EXPECTED [KEYS EXPECTED]…     \\t is Tab, \\n Enter, \\x15 an empty line
ends with 0 when each EXPECTED was shown after its KEYS, else with 1 and what was shown instead
"""
import os
import pty
import select
import sys
import time

PATIENCE_S = 60


def shows(terminal, expected):
    """What came until `expected` did, or time was over; and whether it did."""
    shown = b""
    deadline = time.monotonic() + PATIENCE_S
    while expected not in shown:
        left = deadline - time.monotonic()
        if left <= 0 or not select.select([terminal], [], [], left)[0]:
            return shown, False
        try:
            shown += os.read(terminal, 65536)
        except OSError:  # the program has ended
            return shown, False
    return shown, True


def main():
    end = sys.argv.index("--")
    command, steps = sys.argv[1:end], sys.argv[end + 1:]
    child, terminal = pty.fork()
    if child == 0:
        os.execvp(command[0], command)
    status = 0
    for keys, expected in zip(steps[::2], steps[1::2]):
        os.write(terminal, keys.encode().decode("unicode_escape").encode("latin-1"))
        shown, found = shows(terminal, expected.encode())
        if not found:
            print(f"after {keys!r}: expected {expected!r}, shown: {shown!r}", file=sys.stderr)
            status = 1
            break
    os.close(terminal)  # hangs up
    os.waitpid(child, 0)
    return status


if __name__ == "__main__":
    sys.exit(main())
