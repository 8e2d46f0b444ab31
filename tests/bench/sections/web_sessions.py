"""Web requests of which one in ten changes its session, with BopSessionStore and with Vert.x Web's own store."""
import copy
import tempfile
import time
from typing import Any

import figures
import jit
import server_cost
import vertx_clusters
import web_users
from programs import cpu_seconds
from vertx_clusters import Manager, Ours, OursSessionStore

from . import traffic

NAME, TITLE = "web_sessions", "Web sessions"
PEERS = traffic.PEERS
SECONDS, WARM_UP_SECONDS_MAX = 2, 70
USERS, REQUESTS_PER_CHANGE = 48, 10
GENERATOR_PERCENT_MAX = 50  # of one core; it has one thread, so it limits the rate as it approaches 100
HEADS = {OursSessionStore.NAME: "`BopSessionStore`", Ours.NAME: "stock store, vertx-cluster",
         "vertx-hazelcast": "stock store, Hazelcast", "vertx-infinispan": "stock store, Infinispan"}
ROWS = {
    "rate": "requests per second, %d users" % USERS,
    "p99_us": "p99, %d users (µs)" % USERS,
    "alone_p50_us": "p50, one user (µs)",
    "total_cpu_us": "CPU per request, JVMs and servers (µs)",
    "cpu_us": "CPU per request, three servers (µs)",
    "primary_cpu_us": "CPU per request, primary (µs)",
    "failed": "failed requests",
}
DIAGNOSTICS = {"generator_percent": "load generator (% of a core)", "jit_percent": "JIT compilers (% of a core)"}


def _start(ctx: Any, kind: type[Manager]) -> Manager:
    """Each gets its own directory, because the nodes of our two clusters have the same names."""
    own = copy.copy(ctx)
    own.work = tempfile.mkdtemp(dir=ctx.work)
    return traffic.start_service(own, kind)


def _load(manager: Manager, users: int, seconds: float) -> dict[str, Any]:
    def clocks() -> list[float]:
        return [time.monotonic(), time.thread_time(), sum(map(cpu_seconds, manager.pids()))]
    before = clocks()
    requests = web_users.saturate([node.port for node in manager.nodes], users, REQUESTS_PER_CHANGE, seconds)
    elapsed, generator, total = (now - earlier for now, earlier in zip(clocks(), before))
    durations_us = [request.duration_ns / 1e3 for request in requests]
    failed = sum(1 for request in requests if request.failure)
    return {"requests": len(requests), "failed": failed, "rate": (len(requests) - failed) / elapsed,
            "p50_us": figures.percentile(durations_us, 50), "p99_us": figures.percentile(durations_us, 99),
            "total_cpu_us": 1e6 * total / len(requests), "generator_percent": 100 * generator / elapsed}


def _saturate(manager: Manager) -> dict[str, Any]:
    return jit.observe(manager.pids(), lambda: _load(manager, USERS, SECONDS))


def _run(manager: Manager, meter: server_cost.Meter | None) -> dict[str, Any]:
    run: dict[str, Any] = {}

    def work() -> int:
        run.update(_saturate(manager))
        return run["requests"]
    if meter:
        run.update(meter.measure(work))
    else:
        work()
    alone = _load(manager, 1, SECONDS / 2)
    return run | {"alone_p50_us": alone["p50_us"], "failed": run["failed"] + alone["failed"]}


def measure(ctx: Any) -> dict[str, list]:
    kinds = [OursSessionStore, Ours] + [kind for name, kind in PEERS.items() if name in ctx.peers]
    ctx.step("building and starting the Vert.x nodes")
    vertx_clusters.build(kinds)
    managers = [_start(ctx, kind) for kind in kinds]
    for manager in managers:
        ctx.step("warming up " + manager.NAME)
        jit.warm_up(lambda: _saturate(manager), ctx.seconds(WARM_UP_SECONDS_MAX))
    meters = {manager.NAME: server_cost.Meter(manager.cluster) for manager in managers if isinstance(manager, Ours)}
    raw: dict[str, list] = {manager.NAME: [] for manager in managers}
    for run in range(ctx.runs):
        ctx.step("run %d of %d" % (run + 1, ctx.runs))
        for manager in managers:
            jit.await_idle([pid for each in managers for pid in each.pids()])
            raw[manager.NAME].append(_run(manager, meters.get(manager.NAME)))
    for manager in managers:
        manager.stop()
    return raw


def summary(raw: dict) -> figures.Summary:
    def combined(key: str, runs: list[dict]) -> float:
        values = [run[key] for run in runs]
        return sum(values) if key == "failed" else figures.median(values)
    return {key: {name: combined(key, runs) for name, runs in raw.items() if key in runs[0]}
            for key in ROWS | DIAGNOSTICS}


def targets(raw: dict) -> list[dict]:
    rows, ours = summary(raw), OursSessionStore.NAME
    found = [figures.at_least("server CPU per web request: the stock store's relative to ours",
                              rows["cpu_us"][Ours.NAME] / rows["cpu_us"][ours], 3),
             figures.at_most("failed web requests", rows["failed"][ours], 0),
             figures.at_most(DIAGNOSTICS["generator_percent"], max(rows["generator_percent"].values()),
                             GENERATOR_PERCENT_MAX)]
    if peers := [rows["rate"][kind.NAME] for kind in PEERS.values() if kind.NAME in raw]:
        found.append(figures.at_least("web requests per second relative to the best peer",
                                      rows["rate"][ours] / max(peers), 2))
    return found


def table(rows: figures.Summary, labels: dict[str, str] = ROWS) -> str:
    names = list(rows["rate"])
    return figures.table(["measurement", *(HEADS[name] for name in names)], [
        [label, *(figures.count(rows[key][name]) if name in rows[key] else "–" for name in names)]
        for key, label in labels.items()])


def render(raw: dict) -> str:
    spreads = [[HEADS[name], figures.spread([run["rate"] for run in runs])] for name, runs in raw.items()]
    return table(summary(raw), ROWS | DIAGNOSTICS) + "\n\n" + figures.table(["", ROWS["rate"]], spreads)
