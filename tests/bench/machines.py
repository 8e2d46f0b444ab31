"""A network namespace, a disk in memory and control groups for each of three members. Needs root."""
import contextlib
import os
import sys
from collections.abc import Iterator
from pathlib import Path

import cgroups
from clusters import NODES, Loopback
from programs import end_all

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "cluster"))
from disk import Image  # noqa: E402
from network import Network, command, isolate_mounts  # noqa: E402

DISK_MIB, CPU_PERIOD_US = 2048, 100_000
REMOTE, CLIENTS = NODES + 1, NODES + 2  # two places for clients; member i is at place i + 1


class Machine:
    def __init__(self, stack: contextlib.ExitStack, work: str, member: int) -> None:
        self.place = member + 1
        self.disk = stack.enter_context(contextlib.closing(Image(os.path.join(work, "disk%d" % member), DISK_MIB)))
        self._device = cgroups.disk_of(self.disk.path)
        self._io, self._cpu = (cgroups.create(stack, controller, str(member)) for controller in ("blkio", "cpu"))
        self.prefix = cgroups.joining(self._io, self._cpu)

    def limit_disk(self, bytes_per_s: int = 0, iops: int = 0) -> None:
        """Of writes; 0 is no limit."""
        for unit, value in (("bps", bytes_per_s), ("iops", iops)):
            cgroups.limit_io(self._io, self._device, "write", unit, value)

    def limit_cpu(self, percent: int = 0) -> None:
        """Of one core; 0 is no limit."""
        quota_us = CPU_PERIOD_US * percent // 100
        if cgroups.IS_V1:
            (self._cpu / "cpu.cfs_quota_us").write_text(str(quota_us or -1))
        else:
            (self._cpu / "cpu.max").write_text(f"{quota_us or 'max'} {CPU_PERIOD_US}")


class Machines(Loopback):
    def __init__(self, network: Network, members: list[Machine], client_groups: dict[int, Path]) -> None:
        self.network, self.members, self._client_groups = network, members, client_groups

    def address(self, member: int) -> str:
        return self.network.address(self.members[member].place)

    def prefix(self, member: int) -> list[str]:
        return self.members[member].prefix + self.network.inside(self.members[member].place)

    def client_prefix(self, place: int) -> list[str]:
        """Each place has a CPU share of its own, or the threads of a thousand clients would starve the switch."""
        return cgroups.joining(self._client_groups[place]) + self.network.inside(place)

    def directory(self, member: int, path: str) -> str:
        target = os.path.join(self.members[member].disk.path, "data")
        os.mkdir(target, 0o700)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        os.symlink(target, path)
        return path

    def connections_from(self, place: int) -> int:
        """The TCP connections that were established from there so far."""
        lines = command(*self.network.inside(place), "cat", "/proc/net/snmp").splitlines()
        names, values = (line.split() for line in lines if line.startswith("Tcp:"))
        return int(values[names.index("ActiveOpens")]) - int(values[names.index("AttemptFails")])


@contextlib.contextmanager
def started(work: str, switch: str) -> Iterator[Machines]:
    """Within the block, `work` is an empty directory, and this thread and its new processes are at the place CLIENTS.
    Its end kills all processes of the benchmark."""
    isolate_mounts()
    with contextlib.ExitStack() as stack:
        command("mount", "-t", "tmpfs", "-o", "size=%dm" % ((NODES + 1) * DISK_MIB), "bench", work)
        stack.callback(command, "umount", "--lazy", work)
        network = stack.enter_context(contextlib.closing(Network(REMOTE, work, os.path.dirname(switch), seed=1)))
        members = [Machine(stack, work, member) for member in range(NODES)]
        client_groups = {place: cgroups.create(stack, "cpu", str(place)) for place in (REMOTE, CLIENTS)}
        stack.callback(end_all)
        for machine in members:  # a throttled process is slow to exit
            stack.callback(machine.limit_disk)
            stack.callback(machine.limit_cpu)
        with network.entered(CLIENTS):
            yield Machines(network, members, client_groups)
