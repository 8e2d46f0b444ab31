"""Runs write_probe.c, a client with a session that writes every few milliseconds, and collects its results."""
import subprocess
import threading
from collections.abc import Sequence
from typing import Any

from programs import BenchError, spawn, until

EVERY_MS = 5
WAIT_SECONDS = 60


class Probe:
    """All times are nanoseconds of the monotonic clock. `prefix` goes before the command, to enter a namespace."""

    def __init__(self, ctx: Any, endpoints: str, prefix: Sequence[str] = ()) -> None:
        self.writes: list[tuple[int, int]] = []  # start and end of each acknowledged write
        self.failed = 0
        self.process = spawn([*prefix, ctx.program("test-programs/write_probe"), endpoints, str(EVERY_MS)],
                             stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        for line in self.process.stdout:
            began, ended, code = map(int, line.split())
            if code == 0:
                self.writes.append((began, ended))
            else:
                self.failed += 1

    def _first_after(self, at: int) -> int | None:
        found = None
        for began, ended in reversed(self.writes):
            if began < at:
                break
            found = ended
        if found is None and self.process.poll() is not None:
            raise BenchError("write_probe exited with status %d" % self.process.returncode)
        return found

    def await_write(self, at: int) -> int:
        """Returns the end of the first acknowledged write that started after `at`."""
        return until(lambda: self._first_after(at), WAIT_SECONDS, "an acknowledged write")

    def longest_gap(self, start: int, end: int) -> int:
        """Returns the longest time between two consecutive acknowledgments that overlaps the period."""
        self.await_write(end)
        times = [ended for _, ended in self.writes]
        return max(later - earlier for earlier, later in zip(times, times[1:]) if later > start and earlier < end)

    def stop(self) -> None:
        self.process.kill()
        self.reader.join()
        self.process.wait()
