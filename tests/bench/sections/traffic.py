"""What Vert.x applications mostly do: event bus messages and web sessions, steady and during rolling restarts."""
import time
from collections import Counter
from typing import Any

import figures
import jit
import rolling_restart
import server_cost
import vertx_clusters
from programs import BenchError
from vertx_clusters import NODES, VALUE_SIZE, Hazelcast, Infinispan, Manager, Ours
from web_users import Balancer, Users

NAME, TITLE = "traffic", "Event bus and rolling restarts"
PEERS = {"hazelcast": Hazelcast, "infinispan": Infinispan}
SECONDS = 1
RESTART_RUNS_MAX = 2  # each takes about a minute with a peer
# With more, it is chance whether a verticle shares the loop of the event bus's server, which saves a hand-off per
# message. That depends on how many contexts were created before, and changes the results by a quarter.
EVENT_LOOPS = 1
SERVERS = "ours, servers"  # the rolling restart of the servers

# Load → operation, JVMs that send, in flight on each (or web users), messages per operation.
LOADS = {
    "send": ("send", NODES, 2, 150),
    "publish": ("publish", NODES, 2, 50),
    "request 48": ("request", NODES, 16, 1),
    "request 1": ("request", 1, 1, 1),
    "web 16": ("web", 0, 16, 1),
    "web 1": ("web", 0, 1, 1),
}
EVENT_BUS = ["send", "publish", "request 48"]
WARM_UPS = [(EVENT_BUS, 20), (["web 16"], 60)]  # loads that are repeated together, and the most seconds per manager
RATE = "ops_per_second"
STEADY = {
    ("send", RATE): "send (per s)",
    ("publish", RATE): "publish to three consumers (per s)",
    ("request 48", RATE): "request, 48 in flight (per s)",
    ("request 1", "p50_us"): "request, one at a time, p50 (µs)",
    ("web 16", RATE): "web request, 16 users (per s)",
    ("web 1", "p50_us"): "web request, one user, p50 (µs)",
    ("web 1", "p99_us"): "web request, one user, p99 (µs)",
}
RESTARTS = {
    "seconds": "duration of one restart (s)",
    "send failed": "lost sends",
    "publish failed": "lost deliveries of published messages",
    "request failed": "failed event bus requests",
    "web failed": "failed web requests",
    "request p99_ms": "event bus request, p99 (ms)",
    "web p99_ms": "web request, p99 (ms)",
    "web max_ms": "slowest web request (ms)",
}
COSTS = {"web 16": "web request, 16 users", "web 1": "web request, one user", "start": "application start",
         "close": "application close"}
COST_COLUMNS = {"primary_cpu_us": "primary CPU µs", "cpu_us": "CPU µs of all three", "entry_bytes": "log entry bytes",
                "written_bytes": "log bytes written"}


def _consumed(manager: Manager) -> int:
    return sum(answer["count"] for answer in manager.ask_all("consumed"))


def _messages(manager: Manager, load: str, seconds: float) -> dict[str, Any]:
    operation, senders, in_flight, batch = LOADS[load]
    before = _consumed(manager)
    answers = manager.ask_some(senders, "messages", op=operation, inFlight=in_flight, batch=batch, seconds=seconds,
                               valueSize=VALUE_SIZE)
    operations, failed = (batch * sum(answer[key] for answer in answers) for key in ("operations", "failed"))
    due = operations * (NODES if operation == "publish" else 1)
    if not failed and (consumed := _consumed(manager) - before) != due:
        raise BenchError("%s, %s: %d of %d messages were consumed" % (manager.NAME, load, consumed, due))
    return {RATE: batch * sum(answer[RATE] for answer in answers), "operations": operations, "failed": failed,
            "p50_us": max(answer["p50_us"] for answer in answers)}


def _web(manager: Manager, load: str, seconds: float) -> dict[str, Any]:
    started = time.monotonic()
    users = Users(Balancer([node.port for node in manager.nodes]), LOADS[load][2])
    time.sleep(seconds)
    requests = users.stop()
    durations_us = [request.duration_ns / 1e3 for request in requests if not request.failure]
    return {RATE: len(durations_us) / (time.monotonic() - started), "operations": len(durations_us),
            "failed": len(requests) - len(durations_us),
            "p50_us": figures.percentile(durations_us, 50), "p99_us": figures.percentile(durations_us, 99)}


def _load(manager: Manager, load: str) -> dict[str, Any]:
    return (_web if LOADS[load][0] == "web" else _messages)(manager, load, SECONDS)


def _warm_up(ctx: Any, manager: Manager, loads: list[str], seconds_max: int) -> float:
    def run() -> dict[str, Any]:
        return jit.observe(manager.pids(), lambda: {load: _load(manager, load) for load in loads})
    return jit.warm_up(run, ctx.seconds(seconds_max))


def start_service(ctx: Any, kind: type[Manager]) -> Manager:
    manager = kind(ctx, EVENT_LOOPS)
    for node in manager.nodes:
        node.serve()
    manager.await_ready()
    return manager


def _steady(ctx: Any, managers: list[Manager]) -> dict[str, dict]:
    found: dict[str, dict] = {manager.NAME: {load: [] for load in LOADS} for manager in managers}
    for loads, seconds_max in WARM_UPS:
        for manager in managers:
            ctx.step("warming up %s: %s" % (manager.NAME, ", ".join(loads)))
            _warm_up(ctx, manager, loads, seconds_max)
    for run in range(ctx.runs):
        ctx.step("steady loads, run %d of %d" % (run + 1, ctx.runs))
        for load in LOADS:
            for manager in managers:
                jit.await_idle([pid for each in managers for pid in each.pids()])
                found[manager.NAME][load].append(jit.observe(manager.pids(), lambda: _load(manager, load)))
    return found


def _costs(manager: Ours, runs: int) -> dict[str, list]:
    def close() -> int:
        manager.nodes[0].ask("close")
        manager.nodes[0].exit()
        return 1

    def start() -> int:
        manager.begin_again(0)
        manager.nodes[0].serve()
        for load in EVENT_BUS:  # the first message to an address looks it up
            _messages(manager, load, 0.01)
        return 1
    meter = server_cost.Meter(manager.cluster)
    costs: dict[str, list] = {name: [] for name in COSTS}
    for load in ["web 16", "web 1"] * runs:
        costs[load].append(meter.measure(lambda: _load(manager, load)["operations"]))
    for _ in range(runs):
        costs["close"].append(meter.measure(close))
        costs["start"].append(meter.measure(start))
    return costs


def _restart_and_stop(ctx: Any, manager: Manager, runs: int) -> list[dict]:
    ctx.step("rolling restarts of the JVMs of " + manager.NAME)
    found = [rolling_restart.of_jvms(manager) for _ in range(runs)]
    manager.stop()
    return found


def measure(ctx: Any) -> dict[str, Any]:
    kinds = [Ours] + [kind for name, kind in PEERS.items() if name in ctx.peers]
    ctx.step("building and starting the Vert.x nodes")
    vertx_clusters.build(kinds)
    managers = [start_service(ctx, kind) for kind in kinds]
    ours, runs = managers[0], min(ctx.runs, RESTART_RUNS_MAX)
    assert isinstance(ours, Ours)
    raw: dict[str, Any] = {"steady": _steady(ctx, managers), "restarts": {}}
    ctx.step("rolling restarts of the servers")
    raw["restarts"][SERVERS] = [rolling_restart.of_servers(ours) for _ in range(runs)]
    ctx.step("cost on the servers")
    raw["costs"] = _costs(ours, runs)
    for manager in managers:
        raw["restarts"][manager.NAME] = _restart_and_stop(ctx, manager, runs)
    return raw


def _median(runs: list[dict], key: str) -> float:
    return figures.median([run[key] for run in runs])


def _failures(runs: list[dict], kind: str) -> Counter[str]:
    return sum((Counter(run[kind]["failures"]) for run in runs), Counter())


def _restart_figures(runs: list[dict]) -> dict[str, float]:
    """Counts are totals over all runs."""
    found = {"restarts": sum(run["restarts"] for run in runs), "seconds": _median(runs, "seconds")}
    for kind in rolling_restart.KINDS:
        found |= {kind + " total": sum(run[kind]["total"] for run in runs),
                  kind + " failed": _failures(runs, kind).total()}
    for kind in "request", "web":
        found |= {kind + " p99_ms": _median([run[kind] for run in runs], "p99_ms"),
                  kind + " max_ms": max(run[kind]["max_ms"] for run in runs)}
    return found


def summary(raw: dict) -> figures.Summary:
    rows: figures.Summary = {"%s %s" % (load, key): {name: _median(runs[load], key)
                                                     for name, runs in raw["steady"].items()} for load, key in STEADY}
    rows["steady failed"] = {name: sum(run["failed"] for load in LOADS for run in runs[load])
                             for name, runs in raw["steady"].items()}
    for name, runs in raw["restarts"].items():
        for key, value in _restart_figures(runs).items():
            rows.setdefault("restart " + key, {})[name] = value
    return rows | {"cost " + name: {key: _median(runs, key) for key in COST_COLUMNS}
                   for name, runs in raw["costs"].items()}


def targets(raw: dict) -> list[dict]:
    rows = summary(raw)
    return [figures.at_most("rolling restart of the %s: failed requests and lost messages" % what,
                            sum(rows["restart %s failed" % kind][name] for kind in rolling_restart.KINDS), 0)
            for name, what in [(SERVERS, "servers"), (Ours.NAME, "JVMs")]]


def restart_table(rows: figures.Summary, heads: dict[str, str]) -> str:
    def cell(key: str, name: str) -> str:
        text = figures.digits(rows["restart " + key][name], 1 if key == "seconds" else 0)
        total = rows["restart " + key.replace("failed", "total")][name]
        return "%s of %s" % (text, figures.count(total)) if key.endswith("failed") else text
    return figures.table(["during %d restarts" % rows["restart restarts"][Ours.NAME], *heads.values()],
                         [[what, *(cell(key, name) for name in heads)] for key, what in RESTARTS.items()])


def cost_table(rows: figures.Summary) -> str:
    return figures.table(["cost of one", *COST_COLUMNS.values()], [
        [what, *(figures.count(rows["cost " + name][key]) for key in COST_COLUMNS)] for name, what in COSTS.items()])


def render(raw: dict) -> str:
    rows, steady = summary(raw), raw["steady"]
    spreads = [[what, *("%s, %.0f%%" % (figures.spread([run[key] for run in runs[load]]),
                                        _median(runs[load], "jit_percent")) for runs in steady.values())]
               for (load, key), what in STEADY.items()]
    reasons = ["* %s, %s, %s: %d" % (name, kind, reason, count) for name, runs in raw["restarts"].items()
               for kind in rolling_restart.KINDS for reason, count in _failures(runs, kind).most_common()]
    return "\n\n".join([
        "Steady loads, each with the share of one core that JIT compilers used meanwhile:",
        figures.table(["", *steady], [*spreads, ["failed", *rows["steady failed"].values()]]),
        "Rolling restarts:", restart_table(rows, {name: name for name in raw["restarts"]}),
        "Failures, by what happened when the message or request was sent:", "\n".join(reasons) or "None.",
        "Cost on our three servers, with the bytes of one member:", cost_table(rows)])
