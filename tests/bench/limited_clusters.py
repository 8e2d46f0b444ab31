"""Our cluster and etcd's with each member in a container, and the operations that the section large_state adds."""
import contextlib
import os
import re
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from cgroups import Container
from clusters import NODES, EtcdCluster, Loopback, VxcdCluster
from programs import BenchError, free_ports, output_of

WITHIN_S = 1500  # for a snapshot or a catch-up; beyond it, the result is a timeout


class Containers(Loopback):
    """One for each member, and the last for a member that joins."""

    def __init__(self, stack: contextlib.ExitStack, work: str) -> None:
        self.all = [Container(stack, str(member), work) for member in range(NODES + 1)]

    def prefix(self, member: int) -> list[str]:
        return self.all[member].prefix


class LimitedVxcd(VxcdCluster):
    def __init__(self, ctx: Any, hosts: Containers) -> None:
        super().__init__(ctx, hosts=hosts)
        self.hosts = hosts

    def start_members(self, memory: int) -> None:
        for node in self.nodes.values():
            node.start(wait=False)

    def term(self) -> int:
        """0 unless all members respond and have a primary."""
        members = self.members().values()
        roles = sorted(member["role"] for member in members)
        return max(member["term"] for member in members) if roles == ["backup"] * (NODES - 1) + ["primary"] else 0

    def state_file(self, member: int) -> Path:
        return Path(self.nodes[member + 1].data, "state/data.mdb")

    def snapshot_command(self, path: str) -> list[str]:
        return self.command("--timeout", "%ds" % WITHIN_S, "snapshot", "save", path)

    def join(self) -> Callable[[], bool]:
        """Starts an empty member. The result returns whether it has caught up."""
        _, adding = self.add_member(2 * WITHIN_S, self.hosts.prefix(NODES))

        def is_voter() -> bool:
            if adding.poll():
                raise BenchError("vxc member add exited with status %d" % adding.returncode)
            return adding.returncode == 0
        return is_voter


class LimitedEtcd(EtcdCluster):
    def __init__(self, ctx: Any, hosts: Containers) -> None:
        super().__init__(ctx, hosts, variables={"ETCD_QUOTA_BACKEND_BYTES": str(8 << 30)})

    def start_members(self, memory: int) -> None:
        self.variables["GOMEMLIMIT"] = str(memory * 3 // 4)  # Go does not read the limit of its cgroup
        self._processes = [self._start(i) for i in range(NODES)]

    def term(self) -> int:
        members = [member["Status"] for member in self._members()]
        return max((m["raftTerm"] for m in members), default=0) if all(m.get("leader") for m in members) else 0

    def state_file(self, member: int) -> Path:
        return Path(self.folder, "infra%d" % member, "member/snap/db")

    def _etcdctl(self, member: int, *arguments: str) -> list[str]:
        return [os.path.join(self.ctx.etcd, "etcdctl"), "--endpoints", self.clients[member], *arguments]

    def snapshot_command(self, path: str) -> list[str]:
        return self._etcdctl(self.leader_index(), "snapshot", "save", path)

    def join(self) -> Callable[[], bool]:
        leader, (client, peer) = self.leader_index(), self.hosts.endpoints(free_ports(2))
        added = output_of(self._etcdctl(leader, "member", "add", "infra%d" % NODES, "--learner",
                                        "--peer-urls", "http://" + peer))
        promote = self._etcdctl(leader, "member", "promote", re.findall(r"Member +(\w+) added", added)[0])
        self.clients.append(client)
        self.peers.append("http://" + peer)
        self._processes.append(self._start(NODES))
        # A promotion alone can succeed before the member has opened the snapshot.
        read = self._etcdctl(NODES, "get", "--consistency", "s", "--prefix", "--limit", "1", "light/")

        def has_output(command: list[str]) -> bool:
            return bool(subprocess.run(command, check=False, capture_output=True, timeout=60).stdout)
        return lambda: has_output(read) and has_output(promote)
