"""Runs one of the programs that tenant.h describes, and evaluates its output. Times are time.monotonic()."""
import itertools
import math
import os
from pathlib import Path
from typing import NamedTuple

from programs import BenchError, spawn, until

TIMEOUT_S = 5  # a request that takes longer has failed


class Load(NamedTuple):
    name: str
    mode: str
    sessions: int = 1
    rate: int = 0
    size: int = 0
    keys: int = 20
    ttl_s: int = 0


class Record:
    """What a tenant has printed so far."""

    def __init__(self, text: str, rate: int) -> None:
        lines = [line.split() for line in text.split("\n")[:-1]]  # the last one may be incomplete
        self.rate = rate
        self.ready = next((int(words[1]) / 1e9 for words in lines if words[0] == "ready"), 0.0)
        self.doubts = len({words[1] for words in lines if words[0] == "doubt"})
        ends = ((int(words[1]), int(words[2]) / 1e9) for words in lines if words[0] == "ok")
        self.successes = {n: end for n, end in ends if rate == 0 or end <= self.ready + n / rate + TIMEOUT_S}

    def _ends(self, begin: float, end: float) -> list[float]:
        return sorted(at for at in self.successes.values() if begin <= at < end)

    def longest_pause(self, begin: float, end: float) -> float:
        return max(b - a for a, b in itertools.pairwise([begin, *self._ends(begin, end), end]))

    def goodput(self, begin: float, end: float) -> float:
        return len(self._ends(begin, end)) / (end - begin)

    def _due(self, begin: float, end: float) -> range:
        return range(*(math.ceil((at - self.ready) * self.rate) for at in (begin, end)))

    def failures(self, begin: float, end: float) -> int:
        """Of the requests that were due in that time."""
        return sum(number not in self.successes for number in self._due(begin, end))

    def recovery(self, begin: float, end: float, wait_s: float) -> float:
        """The time from `begin` after which each of the same requests succeeded within `wait_s`."""
        late = (number for number in self._due(begin, end)
                if self.successes.get(number, math.inf) > self.ready + number / self.rate + wait_s)
        return max((self.ready + (number + 1) / self.rate - begin for number in late), default=0.0)

    def longest_wait(self, begin: float, end: float) -> float:
        """Of the same requests. A failure counts as the timeout."""
        return max(min(self.successes.get(number, math.inf) - self.ready - number / self.rate, TIMEOUT_S)
                   for number in self._due(begin, end))


class Tenant:
    def __init__(self, command: list[str], load: Load, environment: dict[str, str], path: Path) -> None:
        self.load, self._path, self._errors = load, path, path.with_suffix(".err")
        with path.open("w") as out, self._errors.open("w") as errors:
            self.process = spawn([*command, *map(str, load)], stdout=out, stderr=errors, env=os.environ | environment)
        self.ready = until(lambda: self.record().ready, 180, "the client %s to connect" % load.name, 0.05)

    def _output(self) -> str:
        if self.process.poll() is not None:
            raise BenchError("the client %s exited: %s" % (self.load.name, self._errors.read_text()[-500:]))
        return self._path.read_text()

    def record(self) -> Record:
        return Record(self._output(), self.load.rate)

    def count(self) -> int:
        """The successful requests so far, including late ones."""
        return self._output().count("ok ")
