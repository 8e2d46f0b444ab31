"""Three voters in site a and three standbys in site b, in network namespaces, and the loads that run on them."""
import contextlib
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from programs import BenchError, bench_arguments, output_of, spawn

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "cluster"))
from network import command  # noqa: E402
from site_cluster import SiteCluster  # noqa: E402

DELAY_MS, LOSS_PERCENT = 100, 1  # in each direction
MTU = 1500  # as on the Internet; the loss rate is per packet, so larger packets would hide most losses
RATE, KEYS, VALUE_SIZE = 20_000, 100_000, 64  # paced_load.c has the same value size
CONNECTIONS, PIPELINE = 16, 4  # of the unthrottled load


@contextlib.contextmanager
def started(ctx: Any, seed: int, remote: bool = True) -> Iterator[SiteCluster]:
    """Yields a new cluster with a filled map and the clients in site a. Without `remote`, the standbys belong to
    site a too, and their links are perfect."""
    work = os.path.join(ctx.work, "sites")
    cluster = SiteCluster(work, os.path.dirname(ctx.program("vxcd")), {"a": 3, "b": 3}, seed)
    try:
        for namespace in cluster.network.namespaces:
            command("ip", "-n", namespace, "link", "set", "dev", "link", "mtu", str(MTU))
        if remote:
            cluster.link("a", "b", delay_ms=DELAY_MS, loss_percent=LOSS_PERCENT)
        else:
            for node in cluster.sites["b"]:
                node.options[node.options.index("--site") + 1] = "a"
        cluster.place_clients("a")
        cluster.start()
        _bench(ctx, cluster, count=1)
        cluster.await_applied(cluster.sites["b"])
        yield cluster
    finally:
        cluster.close()
    shutil.rmtree(work)


def _bench(ctx: Any, cluster: SiteCluster, **options: int) -> dict[str, Any]:
    options |= {"connections": CONNECTIONS, "pipeline": PIPELINE, "keys": ctx.keys(KEYS), "value_size": VALUE_SIZE}
    return json.loads(output_of([*cluster.network.inside(cluster.network.clients), ctx.program("vxc"),
                                 "-e", cluster.primary().endpoint, *bench_arguments("map-put", options)]))


def unthrottled(ctx: Any, cluster: SiteCluster, seconds: int) -> dict[str, float]:
    result = _bench(ctx, cluster, seconds=seconds)
    return {key: result[key] for key in ("ops_per_second", "p50_us", "p99_us")}


class PacedLoad:
    """paced_load.c among the clients, for the duration of a with block."""

    def __init__(self, ctx: Any, cluster: SiteCluster) -> None:
        self.process = spawn([*cluster.network.inside(cluster.network.clients), ctx.program("test-programs/paced_load"),
                              cluster.endpoints(cluster.sites["a"]), str(ctx.count(RATE)), str(ctx.keys(KEYS))],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self._read_line()

    def __enter__(self) -> "PacedLoad":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.communicate()

    def _read_line(self) -> str:
        if line := self.process.stdout.readline():
            return line
        raise BenchError("paced_load exited with status %d" % self.process.wait())

    def report(self) -> dict[str, float]:
        """Returns the figures since the previous call."""
        self.process.stdin.write("\n")
        return json.loads(self._read_line())
