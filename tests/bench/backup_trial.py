"""The measurements of the section backup, on one node of either system."""
import base64
import contextlib
import http.client
import itertools
import json
import os
import random
import shutil
import stat
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cgroups import Container
from programs import BenchError, Etcd, Vxcd, anonymous_bytes, output_of, quiesce, spawn, until
from tenants import Load, Tenant

VALUE_SIZE, KEY_SIZE = 999, 24
LIGHT = Load("light", "get", rate=300, size=100, keys=1000)
MEMORY_DIVISOR, MEMORY_MIN = 3, 48 << 20  # the limit of an uncached node: a share of its file, or these bytes
UNLIMITED_IOPS = 1_000_000  # cgroup v1 counts requests only if they have a limit
ETCD_TXN_PUTS = 128  # its default limit
LOAD_NOTICED_S = 0.5  # our node measures its load every 100 ms
WITHIN_S = 600  # detects a hang
Result = dict[str, Any]


def _entries(count: int) -> Iterator[tuple[str, str]]:
    """Random keys, and incompressible values in base64."""
    source = random.Random(1)
    for _ in range(count):
        yield source.randbytes(KEY_SIZE // 2).hex(), base64.b64encode(source.randbytes(VALUE_SIZE)).decode()


def _seconds(command: list[str]) -> float:
    started = time.perf_counter()
    output_of(command, WITHIN_S)
    return time.perf_counter() - started


def _cpu_seconds(command: list[str]) -> float:
    """Discards the output."""
    process = spawn(command, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise BenchError("%s: status %d" % (" ".join(command), process.returncode))
    return usage.ru_utime + usage.ru_stime


def _disk_bytes(data: str, pid: int) -> int:
    """Of the files in a data directory, including those without a name that the server holds open."""
    sizes = {}
    for path in (*Path(data).rglob("*"), *Path("/proc/%d/fd" % pid).iterdir()):
        with contextlib.suppress(FileNotFoundError):
            status = path.stat()
            if stat.S_ISREG(status.st_mode) and path.resolve().is_relative_to(data):
                sizes[status.st_ino] = status.st_blocks * 512
    return sum(sizes.values())


class _Trial:
    """What both systems have in common."""

    server: Any

    def __init__(self, ctx: Any, keys: int) -> None:
        self.ctx, self.keys, self.data_bytes = ctx, keys, keys * (KEY_SIZE + VALUE_SIZE)
        self.snapshot, self.restored = (os.path.join(ctx.work, name) for name in ("saved", "restored"))

    def save_command(self) -> list[str]:
        raise NotImplementedError

    def save(self) -> float:
        Path(self.snapshot).unlink(missing_ok=True)
        quiesce(self.server)
        return _seconds(self.save_command())

    def _growth(self, action: Callable[[], Any]) -> int:
        """The most bytes by which the data directory grows meanwhile."""
        def measure() -> int:
            return _disk_bytes(os.path.realpath(self.server.data), self.server.pid)
        sizes, done = [measure()], threading.Event()

        def sample() -> None:
            while not done.wait(0.02):
                with contextlib.suppress(FileNotFoundError):  # a directory was removed
                    sizes.append(measure())
        sampler = threading.Thread(target=sample)
        sampler.start()
        try:
            action()
        finally:
            done.set()
            sampler.join()
        return max(sizes) - sizes[0]

    def _saves_beside_gets(self, program: str, runs: int) -> list[float]:
        def start(load: Load) -> Tenant:
            return Tenant([program, self.server.endpoint], load, {}, Path(self.ctx.work, load.mode + ".out"))
        writer = start(LIGHT._replace(mode="fill", rate=0))
        until(lambda: writer.count() >= LIGHT.keys, WITHIN_S, "the keys of the light load", 0.05)
        writer.process.kill()
        quiesce(self.server)
        reader, seconds = start(LIGHT), []
        for _ in range(runs):
            Path(self.snapshot).unlink()
            os.sync()
            time.sleep(LOAD_NOTICED_S)
            seconds.append(_seconds(self.save_command()))
        reader.process.kill()
        return seconds

    def _restores(self, command: list[str], runs: int) -> list[float]:
        seconds = []
        for _ in range(runs):
            os.sync()
            seconds.append(_seconds(command))
            shutil.rmtree(self.restored)
        return seconds

    def _export_cpu_s(self, command: list[str]) -> float:
        before = self.server.cpu_seconds()
        return _cpu_seconds(command) + self.server.cpu_seconds() - before

    def _uncached_reads(self, container: Container, limit_memory: Callable[[], None]) -> Result:
        """Starts the stopped server in the container. Disk reads of that start, and of a save."""
        os.sync()
        for path in Path(self.server.data).rglob("*"):
            if path.is_file():
                with path.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        container.limit_reads(UNLIMITED_IOPS)
        self.server.prefix = container.prefix
        self.server.start()
        started = container.read_requests()
        limit_memory()
        self.save()
        return {"start_reads": started, "save_reads": container.read_requests() - started}


class VxcdTrial(_Trial):
    def __init__(self, ctx: Any, keys: int) -> None:
        super().__init__(ctx, keys)
        self.server = Vxcd(ctx, "ours")

    def _vxc(self, *arguments: str) -> list[str]:
        return self.server.command("-q", "--timeout", "%ds" % WITHIN_S, *arguments)

    def save_command(self) -> list[str]:
        return self._vxc("snapshot", "save", self.snapshot)

    def _fill(self) -> None:
        path = Path(self.ctx.work, "entries.jsonl")
        with path.open("w") as file:
            file.writelines('{"key":"%s","value64":"%s"}\n' % entry for entry in _entries(self.keys))
        subprocess.run(self._vxc("map", "import", "m", str(path)), stdout=subprocess.DEVNULL, check=True)
        path.unlink()

    def _floor(self) -> float:
        Path(self.snapshot).unlink(missing_ok=True)
        quiesce(self.server)
        script = 'set -o pipefail; mdb_copy -c "$1" | lz4 -q -B4 --no-frame-crc >"$2" && sync "$2"'
        return _seconds(["bash", "-c", script, "bash", os.path.join(self.server.data, "state"), self.snapshot])

    def _backup_growth(self) -> int:
        directory, options = Path(self.ctx.work, "backups"), self.server.options
        directory.mkdir()
        self.server.stop()
        self.server.options = [*options, "--backup", str(directory), "--backup-every", "5s"]
        self.server.start()
        self.server.options = options
        return self._growth(lambda: until(lambda: any(directory.glob("*.snap")), WITHIN_S, "a backup", 0.05))

    def measure(self, runs: int, container: Container) -> Result:
        state = Path(self.server.data, "state")
        self._fill()
        turns = [(self._floor(), self.save()) for _ in range(runs)]
        result: Result = {"floor_s": [floor for floor, _ in turns], "save_s": [save for _, save in turns],
                          "data_bytes": self.data_bytes, "snapshot_bytes": os.path.getsize(self.snapshot),
                          "restore_s": self._restores([self.ctx.program("vxc"), "snapshot", "restore", self.snapshot,
                                                       "--data", self.restored], runs),
                          "mdb_dump_cpu_s": _cpu_seconds(["mdb_dump", "-a", str(state)]),
                          "export_cpu_s": self._export_cpu_s(self._vxc("map", "export", "m")),
                          "dump_cpu_s": self._export_cpu_s(self._vxc("dump")),
                          "loaded_save_s": self._saves_beside_gets(self.ctx.program("test-programs/vxc_tenant"), runs),
                          "growth_bytes": max(self._growth(self.save), self._backup_growth())}
        self.server.stop()
        container.limit_memory(max((state / "data.mdb").stat().st_size // MEMORY_DIVISOR, MEMORY_MIN))
        return result | self._uncached_reads(container, lambda: None)


class EtcdTrial(_Trial):
    def __init__(self, ctx: Any, keys: int) -> None:
        super().__init__(ctx, keys)
        self.server = Etcd(ctx, "etcd", ["--quota-backend-bytes", str(8 << 30)])

    def save_command(self) -> list[str]:
        return self.server.command("snapshot", "save", self.snapshot)

    def _fill(self) -> None:
        puts = ({"requestPut": {"key": base64.b64encode(b"m/" + key.encode()).decode(), "value": value}}
                for key, value in _entries(self.keys))
        with contextlib.closing(http.client.HTTPConnection(self.server.endpoint, timeout=WITHIN_S)) as gateway:
            while batch := list(itertools.islice(puts, ETCD_TXN_PUTS)):
                gateway.request("POST", "/v3/kv/txn", json.dumps({"success": batch}))
                response = gateway.getresponse()
                body = response.read()
                if response.status != 200:
                    raise BenchError("etcd refused a transaction: %r" % body[:500])

    def measure(self, runs: int, container: Container) -> Result:
        self._fill()
        result = {"save_s": [self.save() for _ in range(runs)],
                  "data_bytes": self.data_bytes, "snapshot_bytes": os.path.getsize(self.snapshot),
                  "restore_s": self._restores([os.path.join(self.ctx.etcd, "etcdutl"), "snapshot", "restore",
                                               self.snapshot, "--data-dir", self.restored], runs),
                  "loaded_save_s": self._saves_beside_gets(os.path.join(self.ctx.etcd, "tenant"), runs),
                  "growth_bytes": self._growth(self.save),
                  "export_cpu_s": self._export_cpu_s(self.server.command(
                      "--command-timeout", "%ds" % WITHIN_S, "get", "--prefix", "m/", "-w", "json"))}
        self.server.stop()
        cache_bytes = max(Path(self.server.data, "member/snap/db").stat().st_size // MEMORY_DIVISOR, MEMORY_MIN)
        return result | self._uncached_reads(
            container, lambda: container.limit_memory(anonymous_bytes(self.server.pid) + cache_bytes))
