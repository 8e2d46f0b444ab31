"""What nodes cost at rest: disk space, writes, CPU time, wake-ups and new connections.

All clusters are observed at the same time. Each has a network namespace, whose TCP counters are then its own.
"""
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any, NamedTuple

import figures
from programs import cpu_seconds, output_of, spawn, until, wake_ups, written_bytes

NAME, TITLE = "idle", "Cost at rest"
SETTLE_SECONDS = 15  # the first ticks of a term are more frequent, and discovery asks each member again
CHECKPOINT_SECONDS = 60  # a cluster's last write is followed by one checkpoint
OBSERVED_SECONDS = 120
FIRST_PORT = 7401


class Setup(NamedTuple):
    title: str
    voters: int
    standbys: int = 0
    has_ttl: bool = False


SETUPS = {
    "single": Setup("one node", 1),
    "single_ttl": Setup("one node, one pending TTL", 1, has_ttl=True),
    "three": Setup("three nodes", 3),
    "three_ttl": Setup("three nodes, one pending TTL", 3, has_ttl=True),
    "standbys": Setup("three voters, two standbys", 3, standbys=2),
}
Results = dict[str, dict[str, float]]  # setup -> column -> value, of the member with the highest one


class _Cluster:
    """With TLS, and with discovery unless it is a single node."""

    def __init__(self, ctx: Any, name: str, setup: Setup, certificates: str) -> None:
        self.ctx, self.setup, self.certificates = ctx, setup, certificates
        self.path = os.path.join(ctx.work, name)
        self.nodes: list[subprocess.Popen] = []
        self.namespace = spawn(["unshare", "--net", "sh", "-c", "ip link set lo up && echo && exec sleep infinity"],
                               stdout=subprocess.PIPE)
        assert self.namespace.stdout is not None
        self.namespace.stdout.readline()
        self.addresses = ["127.0.0.1:%d" % (FIRST_PORT + i) for i in range(setup.voters + setup.standbys)]
        for i in range(len(self.addresses)):
            self._start(i)

    def _inside(self, program: str, *arguments: str) -> list[str]:
        return ["nsenter", "--target", str(self.namespace.pid), "--net", self.ctx.program(program), *arguments]

    def _start(self, i: int) -> None:
        options = ["--data", "%s.%d" % (self.path, i), "--port", str(FIRST_PORT + i),
                   "--tls", os.path.join(self.certificates, "node")]
        if len(self.addresses) > 1:
            options += ["--discover", ",".join(self.addresses), "--expect", str(self.setup.voters),
                        "--site", "east" if i < self.setup.voters else "west"]
        with open("%s.%d.log" % (self.path, i), "w", encoding="utf-8") as log:
            self.nodes.append(spawn(self._inside("vxcd", *options), stdout=log, stderr=log))

    def _vxc(self, *arguments: str) -> list[str]:
        return self._inside("vxc", "-e", ",".join(self.addresses), "--tls", os.path.join(self.certificates, "admin"),
                            "--timeout", "60s", *arguments)

    def prepare(self) -> None:
        def is_complete() -> bool:
            done = subprocess.run(self._vxc("member", "list", "-o", "json"), check=False, capture_output=True)
            return done.returncode == 0 and len(json.loads(done.stdout)) == len(self.addresses)
        until(is_complete, 60, "all members of " + self.setup.title, interval=0.2)
        if self.setup.has_ttl:
            output_of(self._vxc("map", "put", "m", "k", "v", "--ttl", "24h"))

    def directory_mib(self) -> float:
        return max(int(output_of(["du", "-sk", "%s.%d" % (self.path, i)]).split()[0])
                   for i in range(len(self.nodes))) / 1024

    def connections(self) -> int:
        names, values = (line.split() for line in Path("/proc/%d/net/snmp" % self.namespace.pid).read_text(
            encoding="ascii").splitlines() if line.startswith("Tcp:"))
        return int(values[names.index("PassiveOpens")])


def _counters(pid: int) -> tuple[float, float, float]:
    """Bytes sent to the disk, CPU seconds and wake-ups."""
    return written_bytes(pid), cpu_seconds(pid), wake_ups(pid).total()


def measure(ctx: Any) -> Results:
    certificates = os.path.join(ctx.work, "certificates")
    output_of([ctx.program("vxc"), "-q", "cert", "init", certificates])
    clusters = {name: _Cluster(ctx, name, setup, certificates) for name, setup in SETUPS.items()}
    for cluster in clusters.values():
        cluster.prepare()
    ctx.step("observing %d idle clusters" % len(clusters))
    time.sleep(ctx.seconds(CHECKPOINT_SECONDS + SETTLE_SECONDS))

    def sample() -> dict[str, tuple]:
        return {name: (time.monotonic(), cluster.connections(), [_counters(node.pid) for node in cluster.nodes])
                for name, cluster in clusters.items()}
    before = sample()
    time.sleep(ctx.seconds(OBSERVED_SECONDS))
    raw: Results = {}
    for name, (end, connections, counters) in sample().items():
        start, connections_before, counters_before = before[name]
        written, cpu, wakeups = (max((new[i] - old[i]) / (end - start)
                                     for old, new in zip(counters_before, counters, strict=True)) for i in range(3))
        raw[name] = {"directory_mib": clusters[name].directory_mib(), "written_mb_per_hour": written * 3600 / 1e6,
                     "cpu_percent": 100 * cpu, "wakeups_per_second": wakeups,
                     "connections_per_minute": 60 * (connections - connections_before) / (end - start)}
    return raw


def targets(raw: Results) -> list[dict]:
    return [figures.at_most("empty data directory of a single node", raw["single"]["directory_mib"], 16, "MiB"),
            figures.at_most("disk writes of an idle node with one pending TTL",
                            raw["single_ttl"]["written_mb_per_hour"], 5, "MB/h"),
            figures.less_than("new TLS connections in a complete, idle cluster with discovery",
                              max(row["connections_per_minute"] for row in raw.values()), 1, "per minute")]


def render(raw: Results) -> str:
    columns = {"directory_mib": "data directory, MiB", "written_mb_per_hour": "writes, MB/h",
               "cpu_percent": "CPU, % of a core", "wakeups_per_second": "wake-ups per second",
               "connections_per_minute": "new connections per minute"}
    return figures.table(["idle cluster", *columns.values()],
                         [[SETUPS[name].title, *(figures.digits(row[column]) for column in columns)]
                          for name, row in raw.items()])


def summary(raw: Results) -> figures.Summary:
    return raw
