#!/usr/bin/env python3
"""Talks to a command on a terminal of its own, as a person does who types when something was shown.

usage: talk.py [EXPECTED TYPED]… -- COMMAND [ARGUMENT…]     EXPECTED is a regular expression

Types each text when what was written since the one before matches; then waits for the end. TYPED
knows \\n, \\x03 (Ctrl-C), \\x04 (Ctrl-D), \\x1a (Ctrl-Z), and may be empty. Writes what the terminal
showed; ends with the status of the command, with 124 when something was not shown within 60 s.
"""
import fcntl
import os
import pty
import re
import select
import signal
import struct
import sys
import termios
import time

PATIENCE_S = int(os.environ.get("TALK_SECONDS", "60"))


def main():
    end = sys.argv.index("--")
    steps, command = sys.argv[1:end], sys.argv[end + 1:]
    child, terminal = pty.fork()
    if child == 0:
        fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 100, 0, 0))
        for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP, signal.SIGTSTP):
            signal.signal(number, signal.SIG_DFL)  # ignored if the tests run in the background
        os.execvp(command[0], command)
    shown = bytearray()
    for expected, typed in zip(steps[::2], steps[1::2]):
        if not read_until(terminal, shown, re.compile(expected.encode())):
            print("\nnot shown: %s" % expected)
            os.close(terminal)  # hangs up on whoever is there still
            return 124
        os.write(terminal, typed.encode().decode("unicode_escape").encode())
    read_until(terminal, shown, None)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def read_until(terminal, shown, expected):
    """True when it was shown, and is taken off `shown`; None: when there is nothing more."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        found = expected and expected.search(shown)
        if found:
            del shown[:found.end()]
            return True
        if not select.select([terminal], [], [], max(0, deadline - time.monotonic()))[0]:
            return False
        try:
            piece = os.read(terminal, 65536)
        except OSError:  # nobody has it open any more
            piece = b""
        if not piece:
            return expected is None
        sys.stdout.buffer.write(piece)
        sys.stdout.buffer.flush()
        shown += piece


if __name__ == "__main__":
    sys.exit(main())
