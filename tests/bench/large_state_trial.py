"""The measurements of the section large_state, on one cluster of either system."""
import contextlib
import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from limited_clusters import WITHIN_S, LimitedEtcd, LimitedVxcd
from programs import BenchError, output_of, proc_field, quiesce, spawn, until
from tenants import TIMEOUT_S, Load, Tenant

MEMORY, IOPS, LOW_IOPS = 160 << 20, 3000, 500  # of each member; the duration grows with the memory
READY_S = 180  # for a start or a recovery; beyond it, the result is a timeout
VALUE_SIZE, FILE_BYTES_PER_KEY = 900, 1600
FILL_MEMORY_TIMES = 4  # the size of the state file, so that it is written in many commits, but without disk reads
FILL_S = 3600  # detects a hang; a busy machine has needed over 20 minutes
FLUSH_PUTS = 25_000  # etcd keeps up to 15,000 log entries in memory, which must not be the large ones of the fill
GETS_PER_S, PUTS_PER_S, SECONDS, WINDOW_S = 2000, 1000, 20, 5
LIGHT = Load("light", "hold", rate=20, size=100)
# The working set: twice the row cache, and a third of the limit in the state file.
HOT = Load("hot", "get", rate=5000, size=VALUE_SIZE, keys=MEMORY // 3 // FILE_BYTES_PER_KEY)
HOT_GETS_PER_KEY = 3  # random gets that reach nearly every page
OTHER_FILE_TIMES, OTHER_FILE_PARTS = 3, 30  # its size, relative to the limit; a part is read every second
Result = dict[str, Any]


class Outage(Exception):
    """A failure of the measured system, which is a result. The text fits a table cell."""


class Trial:
    def __init__(self, ctx: Any, cluster: LimitedVxcd | LimitedEtcd, times: int) -> None:
        self.ctx, self.cluster, self.containers = ctx, cluster, cluster.hosts.all
        self.seconds, self._oom_kills = ctx.seconds(SECONDS), 0
        keys = times * MEMORY // FILE_BYTES_PER_KEY - HOT.keys
        self.bulk = Load("bulk", "fill", size=VALUE_SIZE, keys=ctx.keys(keys))
        self.hot = HOT._replace(keys=ctx.keys(HOT.keys))

    @contextlib.contextmanager
    def _running(self, load: Load) -> Iterator[Tenant]:
        tenant = Tenant([self.cluster.tenant_program(), ",".join(self.cluster.addresses())], load, {},
                        Path(self.ctx.work, "%s-%s.out" % (load.name, load.mode)))
        try:
            yield tenant
        finally:
            tenant.process.kill()

    def check_members(self) -> None:
        if sum(container.oom_kills() for container in self.containers) > self._oom_kills:
            raise Outage("OOM-killed")
        for process in self.cluster.processes():
            if process.poll() is not None:
                raise Outage("exit status %d" % process.returncode)

    def _wait(self, condition: Callable[[], Any], seconds: int = READY_S) -> Any:
        deadline = time.monotonic() + seconds
        while not (value := condition()):
            self.check_members()
            if time.monotonic() > deadline:
                raise Outage("over %d s" % seconds)
            time.sleep(0.5)
        return value

    def _read_bytes(self) -> int:
        self.check_members()
        return sum(proc_field("%d/io" % process.pid, "read_bytes") for process in self.cluster.processes())

    def _limit_reads(self, iops: int) -> None:
        for container in self.containers:
            container.limit_reads(iops)

    def _file_bytes(self) -> float:
        """The mean of the members."""
        count = len(self.cluster.processes())
        return sum(self.cluster.state_file(member).stat().st_size for member in range(count)) / count

    def _write(self, load: Load, count: int) -> None:
        with self._running(load) as tenant:
            until(lambda: tenant.count() >= count, FILL_S, "%d puts" % count, 1)

    def fill(self) -> Result:
        self._write(self.bulk, self.bulk.keys)
        self._write(self.hot._replace(mode="fill", rate=0), self.hot.keys)
        self._write(LIGHT._replace(mode="saturate", rate=0), self.ctx.count(FLUSH_PUTS))
        quiesce(self.cluster)
        return {"keys": self.bulk.keys + self.hot.keys, "file_mib": self._file_bytes() / (1 << 20)}

    def start(self) -> Result:
        """Restarts all members under the limits, with an empty page cache."""
        self._limit_reads(0)
        for process in self.cluster.processes():
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(60)
            process.kill()
            process.wait()
        os.sync()
        for container in self.containers:
            container.evict()
            container.limit_memory(MEMORY)
        self._limit_reads(IOPS)
        self._oom_kills = sum(container.oom_kills() for container in self.containers)
        begun, size = time.monotonic(), self._file_bytes() * len(self.cluster.processes())
        self.cluster.start_members(MEMORY)
        self._wait(self.cluster.term)
        return {"seconds": time.monotonic() - begun, "ratio": self._read_bytes() / size}

    def get(self) -> Result:
        with self._running(self.bulk._replace(mode="get", rate=GETS_PER_S // 2)) as reader:
            for container in self.containers:
                container.evict()
            before, count = self._read_bytes(), reader.count()
            time.sleep(self.seconds)
            self._wait(lambda: reader.count() > count)
            return {"kib": (self._read_bytes() - before) / 1024 / (reader.count() - count)}

    def _use_working_set(self) -> int:
        """Returns the bytes that it read from the disks."""
        before = self._read_bytes()
        with self._running(self.hot) as reader:
            self._wait(lambda: reader.count() >= HOT_GETS_PER_KEY * self.hot.keys)
        return self._read_bytes() - before

    def _load_working_set(self) -> int:
        """Into empty page caches. Returns its size on the disks."""
        for container in self.containers:
            container.evict()
        return max(1, self._use_working_set())

    def other_files(self) -> Result:
        """Another program in each container reads a file, whose holes are cached without disk reads."""
        size, part = self._load_working_set(), OTHER_FILE_TIMES * MEMORY // OTHER_FILE_PARTS
        paths = [Path(self.ctx.work, "other-%d" % member) for member in range(len(self.cluster.processes()))]
        for path in paths:
            with path.open("w") as file:
                file.truncate(part * OTHER_FILE_PARTS)
        with self._running(self.hot):
            before = self._read_bytes()
            for number in range(OTHER_FILE_PARTS):
                for container, path in zip(self.containers, paths, strict=False):
                    output_of([*container.prefix, "dd", f"if={path}", "of=/dev/null", "bs=64K", f"skip={number * part}",
                               f"count={part}", "iflag=skip_bytes,count_bytes", "status=none"])
                time.sleep(self.seconds / SECONDS)
            result = {"again_percent": 100 * (self._read_bytes() - before) / size}
        for path in paths:
            path.unlink()
        return result

    def snapshot(self) -> Result:
        path, size = os.path.join(self.ctx.work, "snapshot"), self._load_working_set()
        begun, before = time.monotonic(), self._read_bytes()
        saving = spawn(self.cluster.snapshot_command(path), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self._wait(lambda: saving.poll() is not None, WITHIN_S)
        result = {"seconds": time.monotonic() - begun, "ratio": (self._read_bytes() - before) / self._file_bytes()}
        if saving.returncode != 0:
            raise Outage("failed")
        os.remove(path)
        return result | {"again_percent": 100 * self._use_working_set() / size}

    def requests(self, iops: int) -> Result:
        term = self._wait(self.cluster.term)
        self._limit_reads(iops)
        with (self._running(LIGHT) as holder, self._running(LIGHT._replace(mode="get")) as reader,
              self._running(self.bulk._replace(mode="get", rate=GETS_PER_S)) as gets,
              self._running(self.bulk._replace(mode="update", rate=PUTS_PER_S)) as puts):
            span = (time.monotonic(), time.monotonic() + self.seconds)
            time.sleep(self.seconds + self.ctx.seconds(TIMEOUT_S))
            result = {"doubts": sum(tenant.record().doubts for tenant in (holder, reader, gets, puts)),
                      "get_wait_s": reader.record().longest_wait(*span),
                      "put_wait_s": holder.record().longest_wait(*span),
                      "gets": gets.record().goodput(*span), "puts": puts.record().goodput(*span)}
        self._limit_reads(IOPS)
        result["elections"] = self._wait(self.cluster.term) - term
        self._wait(self._is_idle)
        return result

    def _is_idle(self) -> bool:
        before = self._read_bytes()
        time.sleep(1)
        return self._read_bytes() - before < 1 << 20

    @contextlib.contextmanager
    def _most_dirty_bytes(self) -> Iterator[list[int]]:
        most, done = [0] * len(self.containers), threading.Event()

        def sample() -> None:
            while not done.wait(0.05):
                most[:] = map(max, most, (container.dirty_bytes() for container in self.containers))
        sampler = threading.Thread(target=sample)
        sampler.start()
        try:
            yield most
        finally:
            done.set()
            sampler.join()

    def catch_up(self) -> Result:
        """Leaves a fourth member, so it is the last measurement."""
        window = self.ctx.seconds(WINDOW_S)
        with self._running(self.bulk._replace(mode="mixed")) as clients:
            time.sleep(WINDOW_S + 2 * window)  # etcd adds no member in its first 5 s
            begun = time.monotonic()
            with self._most_dirty_bytes() as dirty:
                self._wait(self.cluster.join(), WITHIN_S)
            seconds = time.monotonic() - begun
            time.sleep(window)
            record = clients.record()
        if (before := record.goodput(begun - 2 * window, begun)) == 0:
            raise BenchError("no request succeeded before the catch-up")
        worst = min(record.goodput(begun + at, begun + at + window) for at in range(max(1, int(seconds) - window + 2)))
        return {"seconds": seconds, "rate": before, "ratio": worst / before,
                "sender_mb": max(dirty[:-1]) / 1e6, "receiver_mb": dirty[-1] / 1e6}
