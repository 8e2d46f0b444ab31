"""Runs the same load on several systems in turn, and charges each with the background work that the load causes.

A turn starts with all systems idle. It ends when the system has finished what it deferred (LMDB commits and compaction,
AOF rewrites) and its files are on disk. Throughput and latency cover the load, and CPU time covers the whole turn.
"""
import resource
import time
from typing import Any

import figures
from programs import BenchError, Vxcd, anonymous_bytes, quiesce
from valkey_server import Valkey

Run = dict[str, Any]  # the load generator's JSON, and what take() adds
Runs = dict[str, list[Run]]  # by system: "ours" and "valkey", whose list is empty unless it is a peer


def _children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def take(system: Any, op: str, **options: Any) -> Run:
    """`system` is an idle server or cluster that already has the keys."""
    cpu_before, client_cpu_before = system.cpu_seconds(), _children_cpu_seconds()
    run = system.load(op, **options)
    if hasattr(system, "pid"):
        run["anonymous_bytes"] = anonymous_bytes(system.pid)
    run["client_cpu_s"] = _children_cpu_seconds() - client_cpu_before
    load_ended = time.monotonic()
    quiesce(system)
    return run | {"cpu_s": system.cpu_seconds() - cpu_before, "background_s": time.monotonic() - load_ended}


def median(runs: list[Run], key: str = "ops_per_second") -> float:
    return figures.median([run[key] for run in runs])


def cpu_us(runs: list[Run], key: str = "cpu_s") -> float:
    """CPU time per operation over all runs. A median could omit work that occurs only in some of them."""
    return 1e6 * sum(run[key] for run in runs) / sum(run["operations"] for run in runs)


def cpu_ratio(runs: Runs) -> float:
    return cpu_us(runs["ours"]) / cpu_us(runs["valkey"])


class Pair:
    """A new vxcd and, if it is a peer, a new Valkey, with exactly the keys that the loads use."""

    def __init__(self, ctx: Any, keys: int, value_size: int = 64, counters: bool = False, cores: str | None = None,
                 certificates: str | None = None, with_valkey: bool = True) -> None:
        self.ctx, self.keys, self.value_size = ctx, ctx.keys(keys), value_size
        tls = ["--tls", certificates, "--i-accept-plaintext-on", "127.0.0.1"] if certificates else []
        self.node = Vxcd(ctx, "ours", cores=cores, options=["--port", "0", *tls])
        self.servers: dict[str, Vxcd | Valkey] = {"ours": self.node}
        if with_valkey and "valkey" in ctx.peers:
            self.servers["valkey"] = Valkey(ctx, cores, certificates)
        for server in self.servers.values():
            if counters:
                server.fill_counters(self.keys)
            else:
                server.fill(self.keys, value_size)
        self._check_key_counts()

    def _check_key_counts(self) -> None:
        for name, server in self.servers.items():
            if (count := server.key_count()) != self.keys:
                raise BenchError("%s has %d keys, but the load uses %d" % (name, count, self.keys))

    def turn(self, name: str, op: str, seconds: int, **options: Any) -> Run:
        return take(self.servers[name], op, keys=self.keys, value_size=self.value_size, **self.ctx.length(seconds),
                    **options)

    def compare(self, op: str, seconds: int, runs: int, **options: Any) -> Runs:
        found: Runs = {"ours": [], "valkey": []}
        for _ in range(runs):
            for name in self.servers:
                found[name].append(self.turn(name, op, seconds, **options))
        return found

    def remove(self) -> None:
        """Fails if a put or an increment has created a key, which the fill should have done."""
        self._check_key_counts()
        for server in self.servers.values():
            server.remove()
