"""A cluster whose nodes are in several sites, with a shaped link between each two sites. Needs root.

    cluster = SiteCluster(work, programs, {"a": 3, "b": 3}, seed=1)
    try:
        cluster.link("a", "b", delay_ms=100, loss_percent=1)
        cluster.start()
        cluster.client("site", "switchover", "b")
    finally:
        cluster.close()

Links within a site are perfect, and so are those of the clients until place_clients() puts them in a site.
"""
import contextlib
import itertools
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from cluster import Cluster, Node, eventually

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
import wire  # noqa: E402 - the directory is known only now

STANDBY = 0  # role in member_info


def succeeded(done: subprocess.CompletedProcess) -> str:
    """Returns the output of a vxc command that must have succeeded."""
    assert done.returncode == 0, "%s: status %d: %s" % (" ".join(done.args[3:]), done.returncode, done.stderr)
    return done.stdout


class SiteCluster(Cluster):
    """`sizes` maps each site to its number of nodes, which are numbered from 1 in that order. The nodes of the
    `voting` sites (default: the first) create the cluster, and the others join as standbys. `options` are for
    every vxcd."""

    def __init__(self, work: str, programs: str, sizes: Mapping[str, int], seed: int, disk_mib: int = 0,
                 voting: Sequence[str] = (), options: Sequence[str] = ()) -> None:
        super().__init__(work, programs, sum(sizes.values()), seed, disk_mib)
        nodes = iter(self.nodes.values())
        self.sites: dict[str, list[Node]] = {name: list(itertools.islice(nodes, size)) for name, size in sizes.items()}
        self.founders = [node for name in voting or list(sizes)[:1] for node in self.sites[name]]
        self.options = [*self.options[self.options.index("--secret-file"):], *options]
        self.links: dict[frozenset[str], dict[str, int]] = {}
        self.clients_site: str | None = None
        members = ",".join("%d=%s" % (node.id, node.endpoint) for node in self.founders)
        for node in self.nodes.values():
            how = ["--initial-cluster", members] if node in self.founders else ["--join", self.endpoints(self.founders)]
            node.options = [*how, *self.options, "--site", self.site_of(node)]

    def site_of(self, node: Node) -> str:
        return next(name for name, nodes in self.sites.items() if node in nodes)

    @staticmethod
    def endpoints(nodes: Sequence[Node]) -> str:
        return ",".join(node.endpoint for node in nodes)

    # ---- members ----

    def start(self) -> None:
        """Returns when all nodes are members and replicate."""
        for node in self.founders:
            node.start()
        for node in self.founders:
            node.await_ready()
        self.await_write()
        self.add_standbys(self.others(*self.founders))

    def add_standbys(self, nodes: Sequence[Node]) -> None:
        """Adds and starts nodes that are not running yet, and waits until they have caught up."""
        def added(node: Node) -> bool:
            return (self.client("member", "add", node.endpoint, "--id", str(node.id), "--standby",
                                "--no-wait").returncode == 0 or node.id in [int(m["id"]) for m in self.members()])
        for node in nodes:
            eventually(lambda: added(node), "node %d is added" % node.id)  # an election may interrupt it
            node.start()
        self.await_applied(nodes)

    def await_applied(self, nodes: Sequence[Node]) -> None:
        """Waits until these nodes have applied everything that is acknowledged now."""
        index = self.own_status(self.primary())["applied_index"]
        for node in nodes:
            node.await_ready()
            eventually(lambda: self.own_status(node)["applied_index"] >= index, "node %d catches up" % node.id)

    def primary(self) -> Node:
        """The running node that is the primary in the highest term; waits for one."""
        def find() -> Node | None:
            statuses = {node: self.own_status(node) for node in self.nodes.values() if node.serves()}
            term = max((status["term"] for status in statuses.values()), default=0)
            return next((node for node, s in statuses.items() if (s["role"], s["term"]) == ("primary", term)), None)
        return eventually(find, "there is a primary")[0]

    def retire(self, nodes: Sequence[Node]) -> None:
        """These nodes are down and no longer members: heal() does not start them."""
        for node in nodes:
            assert not node.alive(), "node %d is still running" % node.id
            del self.nodes[node.number]

    def replace(self, nodes: Sequence[Node]) -> None:
        """Adds retired nodes again as standbys, with new ids and empty data directories."""
        join = ["--join", self.endpoints(list(self.nodes.values()))]
        for node in nodes:
            shutil.rmtree(node.data)
            node.id += self.count
            node.options = [*join, *self.options, "--site", self.site_of(node)]
            self.nodes[node.number] = node
        self.add_standbys(nodes)

    def close(self) -> None:
        self.nodes = {node.number: node for nodes in self.sites.values() for node in nodes}
        super().close()

    # ---- requests ----

    @contextlib.contextmanager
    def connection(self, node: Node) -> Iterator[wire.Connection]:
        """A connection from the node's own machine, which no link affects."""
        with self.network.entered(node.number):
            connection = wire.Connection(node.endpoint)
        with contextlib.closing(connection):
            yield connection

    def ask(self, node: Node, request: str, **fields: Any) -> wire.Message:
        """Sends one request to that node, without redirects or retries."""
        with self.connection(node) as connection:
            return connection.ask(request, **fields)

    def own_status(self, node: Node) -> dict[str, Any]:
        """Unlike vxc status, this does not wait for unreachable members."""
        return json.loads(self.ask(node, "status").value)

    def members_of(self, node: Node) -> dict[int, wire.Message]:
        """That node's member_info records by id."""
        records = [wire.parse(wire.KINDS["member_info"], row) for _, row in self.ask(node, "member_list").rows]
        return {record.id: record for record in records}

    def voters_of(self, node: Node) -> set[int]:
        return {member.id for member in self.members_of(node).values() if member.role != STANDBY}

    def site_status(self) -> dict[str, Any]:
        """The output of vxc site status, with the sites by name."""
        status = json.loads(succeeded(self.client("site", "status", "-o", "json")))
        return status | {"sites": {site["name"]: site for site in status["sites"]}}

    # ---- links ----

    def link(self, one: str, other: str, delay_ms: float = 0, loss_percent: float = 0, kbit: int = 0) -> None:
        """Shapes both directions; heal() keeps the shape. `delay_ms` is one way. `kbit` (0 = unlimited) limits each
        pair of nodes separately."""
        self.links[frozenset((one, other))] = {"delay": round(delay_ms * 1000), "loss": round(loss_percent * 10),
                                               "rate": kbit}
        self._shape()

    def place_clients(self, site: str) -> None:
        """From now on, the clients reach other sites over the links of this one."""
        self.clients_site = site
        self._shape()

    def cut(self, one: str, other: str) -> None:
        """Nothing passes between the two sites until restore_links() or heal()."""
        self.network.cut(self._places(one), self._places(other))

    def restore_links(self) -> None:
        """Undoes every cut; the links keep their shape."""
        self.network.rule(0, 0, drop=0)

    def heal(self) -> None:
        super().heal()
        self._shape()

    def _places(self, site: str) -> list[int]:
        return [node.number for node in self.sites[site]] + [self.network.clients] * (site == self.clients_site)

    def _shape(self) -> None:
        self.network.both(self.network.clients, 0, delay=0, loss=0, rate=0)
        for (one, other), rules in self.links.items():
            for source, target in itertools.product(self._places(one), self._places(other)):
                self.network.both(source, target, **rules)
