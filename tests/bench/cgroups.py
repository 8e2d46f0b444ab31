"""Control groups for the processes of a benchmark, with cgroup v1 or v2. Needs root."""
import contextlib
import os
import re
from pathlib import Path

from programs import BenchError, until

ROOT = Path("/sys/fs/cgroup")
IS_V1 = (ROOT / "blkio").exists()


def _parent(controller: str) -> Path:
    """Our own group. In v2, it is the root, because other groups that have processes cannot delegate controllers."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controller in controllers.split(","):
            return ROOT / controller / path.lstrip("/")
    return ROOT


def _remove(group: Path) -> None:
    until(lambda: not (group / "cgroup.procs").read_text(), 60, "the processes of %s to exit" % group)
    group.rmdir()


def create(stack: contextlib.ExitStack, controller: str, name: str) -> Path:
    """With cgroup v2, all controllers of a name share one group."""
    group = _parent(controller) / ("vxc-bench-%d-%s" % (os.getpid(), name))
    if not group.exists():
        group.mkdir()
        stack.callback(_remove, group)
    return group


def joining(*groups: Path) -> list[str]:
    """The words before a command that runs in these groups."""
    return ["sh", "-c", "".join("echo $$ >%s/cgroup.procs && " % group for group in groups) + 'exec "$@"', "sh"]


def disk_of(path: str) -> str:
    """MAJOR:MINOR of the whole disk, because a partition cannot be limited."""
    number = os.stat(path).st_dev
    device = Path("/sys/dev/block/%d:%d" % (os.major(number), os.minor(number)))
    if not device.exists():
        raise BenchError("cannot limit the I/O of %s: use a checkout on ext4 or XFS" % path)
    return (device / ("../dev" if (device / "partition").exists() else "dev")).read_text().strip()


def limit_io(group: Path, disk: str, direction: str, unit: str, value: int) -> None:
    """Of "read" or "write", in "bps" or "iops"; 0 is no limit."""
    if IS_V1:
        (group / f"blkio.throttle.{direction}_{unit}_device").write_text(f"{disk} {value}")
    else:
        (group / "io.max").write_text(f"{disk} {direction[0]}{unit}={value or 'max'}")


class Container:
    """Limits the memory of a process, including its page cache, and its reads from the disk that holds `path`."""

    def __init__(self, stack: contextlib.ExitStack, name: str, path: str) -> None:
        self._memory, self._io = (create(stack, controller, name) for controller in ("memory", "blkio"))
        self._disk = disk_of(path)
        self.prefix = joining(self._memory, self._io)

    def limit_memory(self, size: int) -> None:
        (self._memory / ("memory.limit_in_bytes" if IS_V1 else "memory.max")).write_text(str(size))

    def limit_reads(self, iops: int) -> None:
        limit_io(self._io, self._disk, "read", "iops", iops)

    def read_requests(self) -> int:
        """Sent to the disk so far. With cgroup v1, only those since limit_reads() count."""
        text = (self._io / ("blkio.throttle.io_serviced" if IS_V1 else "io.stat")).read_text()
        found = re.search(r"^%s (?:Read |.*rios=)(\d+)" % self._disk, text, re.M)
        return int(found.group(1)) if found else 0

    def evict(self) -> None:
        """Empties its page cache, including mapped pages. With cgroup v2, this needs Linux 5.19."""
        with contextlib.suppress(BlockingIOError):  # there was less to reclaim
            (self._memory / ("memory.force_empty" if IS_V1 else "memory.reclaim")).write_text("1T")

    def _counter(self, file: str, name: str) -> int:
        return int(dict(line.split() for line in (self._memory / file).read_text().splitlines())[name])

    def dirty_bytes(self) -> int:
        return self._counter("memory.stat", "dirty" if IS_V1 else "file_dirty")

    def oom_kills(self) -> int:
        return self._counter("memory.oom_control" if IS_V1 else "memory.events", "oom_kill")
