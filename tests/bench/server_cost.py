"""Measures what some work costs a cluster of vxcd: CPU time beyond that of the idle cluster, and Raft log bytes."""
import struct
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from clusters import VxcdCluster
from programs import BenchError, Vxcd, quiesce

IDLE_SECONDS = 2
COMMIT_SECONDS = 0.5  # for the LMDB commit of the work; polling for it would cost more than a small work does
BLOCK_BYTES = 4096
# From docs/reference/format.md. A unit: magic, size, records, their size, segment number, first index.
UNIT, SEGMENT_NUMBER = struct.Struct("<4s4xI4xII8xQ32xQ"), struct.Struct("<48xQ")


def _units(segment: Path) -> Iterator[tuple[int, int, int, int]]:
    """Yields the first index, the number of records, their size and the padded size of each unit."""
    with segment.open("rb", buffering=0) as file:
        own_number, offset = SEGMENT_NUMBER.unpack(file.read(SEGMENT_NUMBER.size))[0], BLOCK_BYTES
        while file.seek(offset) and len(header := file.read(UNIT.size)) == UNIT.size:
            magic, size, records, records_size, number, first_index = UNIT.unpack(header)
            if magic != b"VXCU" or number != own_number:  # the rest is empty, or from before it was recycled
                return
            yield first_index, records, records_size, size
            offset += size


def _log_bytes(node: Vxcd, after: int, last: int) -> dict[str, int]:
    units = [unit for segment in Path(node.data, "log").glob("*.log") for unit in _units(segment)
             if after < unit[0] <= last]
    if sum(unit[1] for unit in units) < last - after:
        raise BenchError("the Raft log of %s no longer has entries %d to %d" % (node.name, after + 1, last))
    return {"entry_bytes": sum(unit[2] for unit in units), "written_bytes": sum(unit[3] for unit in units)}


class Meter:
    """The members must not be restarted while it is in use."""

    def __init__(self, cluster: VxcdCluster) -> None:
        self._cluster, self._primary = cluster, cluster.nodes[cluster.primary()]
        quiesce(cluster)
        self._idle_cores = [0.0, 0.0]
        seconds = cluster.ctx.seconds(IDLE_SECONDS)
        self._idle_cores = [cpu / seconds for cpu in self._cpu_seconds(lambda: time.sleep(seconds))[1]]

    def _cpu_seconds(self, work: Callable[[], Any]) -> tuple[Any, list[float]]:
        """Returns the result, and the CPU time of the primary and of all members."""
        systems = self._primary, self._cluster
        before, started = [system.cpu_seconds() for system in systems], time.monotonic()
        result = work()
        seconds = time.monotonic() - started
        return result, [system.cpu_seconds() - earlier - cores * seconds
                        for system, earlier, cores in zip(systems, before, self._idle_cores)]

    def measure(self, work: Callable[[], int]) -> dict[str, float]:
        """`work` returns its number of operations. The figures are per operation, and the bytes are those of one
        member: "entry_bytes" are replicated, and "written_bytes" include the padding of each flush."""
        def committed_work() -> int:
            operations = work()
            time.sleep(COMMIT_SECONDS)
            return operations
        quiesce(self._cluster)
        after = self._primary.status()["applied_index"]
        operations, (primary_s, all_s) = self._cpu_seconds(committed_work)
        totals = {"primary_cpu_us": 1e6 * primary_s, "cpu_us": 1e6 * all_s,
                  **_log_bytes(self._primary, after, self._primary.status()["applied_index"])}
        return {key: total / operations for key, total in totals.items()}
