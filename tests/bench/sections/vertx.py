"""Vert.x with our cluster manager, beside Hazelcast's, Infinispan's and ZooKeeper's in the same sitting."""
import itertools
import json
import os
import re
import time
from typing import Any

import figures
import floor_probe
import jit
import vertx_clusters
from programs import cpu_seconds, output_of
from vertx_clusters import VALUE_SIZE, Hazelcast, Infinispan, Ours, OursAlone, OursNearCache, Zookeeper

NAME, TITLE = "vertx", "Vert.x cluster managers"
PEERS = {"hazelcast": Hazelcast, "infinispan": Infinispan, "zookeeper": Zookeeper}
KEYS, SECONDS = 10_000, 2
IDLE_SECONDS = 10
WARM_UP_SECONDS_MAX = 120  # for each load and manager
MAP, ADDRESS = "bench", "bench.watched"
OTHERS = 1_000  # consumers that the killed node has besides the one that is watched
VICTIM = 2
# Every run has its own locks. After a request has timed out, Infinispan may never grant that lock again.
LOCK_NAMES = ("%s.%d" % (MAP, run) for run in itertools.count())

# Load → operation, in flight on each node, nodes at once, all on one lock. The faster load of an operation comes
# first, because it gets the shared code compiled sooner.
LOADS = {
    "register": ("register", 64, 1, False),
    "put 64": ("put", 64, 1, False),
    "put 1": ("put", 1, 1, False),
    "get 64": ("get", 64, 1, False),
    "get 1": ("get", 1, 1, False),
    "lock 16": ("lock", 16, 1, False),
    "lock 1": ("lock", 1, 1, False),
    "lock contended": ("lock", 1, 3, True),
    "counter 16": ("counter", 16, 1, False),
    "counter 1": ("counter", 1, 1, False),
}

# The writes that are compared with the floor, and the servers of the managers that have one. An unlock is not awaited
# and can share the round trip and the flush of the next lock, so the pair has the floor of one write.
WRITES = {"put 1": "put", "counter 1": "increment", "lock 1": "lock and unlock"}
FLOOR_NODES = {Ours.NAME: vertx_clusters.NODES, OursAlone.NAME: 1}
C_PUT = "C put 1"  # `vxc bench` on the same servers, which shows their share of the ratio
COMPARED = WRITES | {C_PUT: "put by the C client"}

RATE = "ops_per_second"
# Rows of a group: what it is, the unit, where in the raw figures it is, how it is written, whether more is better.
GROUPS = [
    ("Start-up and footprint", None, [
        ("cluster formation, servers already running", "s", ("formed", "nodes_s"), 2, False),
        ("cluster formation, including server start", "s", ("formed", "all_s"), 2, False),
        ("live heap per JVM, idle", "MB", ("formed", "idle_heap_mb"), 1, False),
        ("resident memory per JVM, idle", "MB", ("formed", "idle_resident_mb"), 0, False),
        ("live heap per JVM, after the workloads", "MB", ("loaded", "heap_mb"), 1, False),
        ("CPU time per JVM, idle after the workloads", "ms per s", ("loaded", "idle_cpu_ms"), 1, False),
        ("wake-ups per JVM, idle after the workloads", "per s", ("loaded", "idle_wake_ups"), 0, False),
        ("size of the manager's jars", "MB", ("jars", "mb"), 2, False),
    ]),
    ("Event bus registrations", "registrations", [
        ("register consumers, 64 in flight", "per s", ("register", RATE), 0, True),
        ("kill -9 of a JVM until requests avoid it", "s", ("killed", "requests_s"), 2, False),
        ("kill -9 of a JVM until its registrations are removed", "s", ("killed", "registrations_s"), 2, False),
    ]),
    ("Async maps", "map", [
        ("put, one at a time, p50", "µs", ("put 1", "p50_us"), 0, False),
        ("put, one at a time, p99", "µs", ("put 1", "p99_us"), 0, False),
        ("put, 64 in flight", "per s", ("put 64", RATE), 0, True),
        ("put, 64 in flight, p99", "µs", ("put 64", "p99_us"), 0, False),
        ("get, one at a time, p50", "µs", ("get 1", "p50_us"), 0, False),
        ("get, one at a time, p99", "µs", ("get 1", "p99_us"), 0, False),
        ("get, 64 in flight", "per s", ("get 64", RATE), 0, True),
        ("get, 64 in flight, p99", "µs", ("get 64", "p99_us"), 0, False),
    ]),
    ("Locks", "lock", [
        ("lock and unlock, one at a time", "per s", ("lock 1", RATE), 0, True),
        ("lock and unlock, 16 locks in parallel", "per s", ("lock 16", RATE), 0, True),
        ("lock and unlock, contended by three JVMs", "per s", ("lock contended", RATE), 0, True),
    ]),
    ("Counters", "counter", [
        ("increment, one at a time", "per s", ("counter 1", RATE), 0, True),
        ("increment, 16 in flight", "per s", ("counter 16", RATE), 0, True),
    ]),
]
# The rows that docs/reference/performance.md shows, and the jars whose versions it names.
PUBLISHED = [("formed", "all_s"), ("formed", "idle_resident_mb"), ("register", RATE), ("killed", "requests_s"),
             ("put 1", "p50_us"), ("put 1", "p99_us"), ("put 64", RATE), ("get 1", "p50_us"), ("get 64", RATE),
             ("lock 1", RATE), ("lock 16", RATE), ("lock contended", RATE), ("counter 1", RATE), ("counter 16", RATE)]
VERSIONED_JARS = ["vertx-core", "vertx-zookeeper", "vertx-hazelcast", "hazelcast", "vertx-infinispan",
                  "infinispan-core"]

# Of each structure: what a manager promises when an operation is done. Two that keep it on the disks of a majority
# are equals, and two that keep it in memory are.
GUARANTEES = {
    "registrations": {
        Ours.NAME: "durable on a quorum; removed with the session",
        OursAlone.NAME: "durable on one node; removed with the session",
        Zookeeper.NAME: "durable on a quorum; removed with the session; other JVMs are notified later",
        Hazelcast.NAME: "in the memory of two JVMs; removed by the surviving JVMs",
        Infinispan.NAME: "in the memory of all JVMs; removed by the coordinator",
    },
    "map": {
        Ours.NAME: "durable on a quorum, linearizable",
        OursAlone.NAME: "durable on one node, linearizable",
        Zookeeper.NAME: "durable on a quorum; a get follows a `sync`; a put is a read and a write",
        Hazelcast.NAME: "in the memory of two JVMs, one of which serves gets; a partition may lose puts",
        Infinispan.NAME: "in the memory of two JVMs; gets use the local copy; a partition may lose puts",
    },
    "lock": {
        Ours.NAME: "durable on a quorum, fair, with a fencing token",
        OursAlone.NAME: "durable on one node, fair, with a fencing token",
        Zookeeper.NAME: "durable on a quorum, fair",
        Hazelcast.NAME: "in memory (CP subsystem in unsafe mode); may be granted twice during a partition",
        Infinispan.NAME: "in the memory of all JVMs; unavailable without a majority",
    },
    "counter": {
        Ours.NAME: "durable on a quorum, linearizable, exactly once",
        OursAlone.NAME: "durable on one node, linearizable, exactly once",
        Zookeeper.NAME: "durable on a quorum; the returned value comes from a later read",
        Hazelcast.NAME: "in memory (CP subsystem in unsafe mode); a partition may lose increments",
        Infinispan.NAME: "in the memory of two JVMs; a partition may lose increments",
    },
}


def _resident_mb(manager):
    return figures.median([node.resident_bytes() / 1e6 for node in manager.nodes])


def _heap_mb(manager):
    return figures.median([answer["bytes"] / 1e6 for answer in manager.ask_all("heap")])


def _form(ctx, kind):
    """A new cluster, alone on the machine: what it took."""
    os.sync()
    manager = kind(ctx)
    resident = _resident_mb(manager)  # before a collection gives memory back
    formed = {"servers_s": manager.servers_s, "nodes_s": manager.nodes_s,
              "all_s": manager.servers_s + manager.nodes_s,
              "idle_resident_mb": resident, "idle_heap_mb": _heap_mb(manager)}
    manager.stop()
    return formed


def _load(ctx, manager, load, seconds):
    operation, under_way, nodes, contended = LOADS[load]
    os.sync()  # what the load before has left to write is not to hinder this one
    name = next(LOCK_NAMES) if operation == "lock" else MAP
    before = manager.nodes[0].wake_ups()
    answers = manager.ask_some(nodes, "load", op=operation, inFlight=under_way, contended=contended,
                               name=name, seconds=seconds, keys=ctx.keys(KEYS), valueSize=VALUE_SIZE)
    wake_ups = (manager.nodes[0].wake_ups() - before).total()
    if operation == "register":
        manager.nodes[0].ask("unregister")
    return {RATE: sum(answer[RATE] for answer in answers),
            "operations": sum(answer["operations"] for answer in answers),
            "failed": sum(answer["failed"] for answer in answers),
            "wake_ups": wake_ups / max(1, answers[0]["operations"]),
            "p50_us": max(answer["p50_us"] for answer in answers),
            "p99_us": max(answer["p99_us"] for answer in answers)}


def _run(ctx: Any, manager: vertx_clusters.Manager, load: str) -> dict[str, Any]:
    return jit.observe(manager.pids(), lambda: _load(ctx, manager, load, ctx.seconds(SECONDS)))


def _warm_up(ctx: Any, manager: vertx_clusters.Manager, load: str) -> float:
    return jit.warm_up(lambda: _run(ctx, manager, load), ctx.seconds(WARM_UP_SECONDS_MAX))


def _run_with_floor(ctx: Any, manager: vertx_clusters.Manager, load: str) -> dict[str, Any]:
    run = _run(ctx, manager, load)
    if load not in WRITES or manager.NAME not in FLOOR_NODES:
        return run
    return run | floor_probe.compare(ctx, run, FLOOR_NODES[manager.NAME], ctx.seconds(SECONDS), VALUE_SIZE)


def _c_put_with_floor(ctx: Any, manager: vertx_clusters.Manager) -> dict[str, Any]:
    os.sync()
    run = json.loads(output_of(manager.servers().bench_command(
        "map-put", namespace="c", connections=1, pipeline=1, keys=ctx.keys(KEYS), value_size=VALUE_SIZE,
        **ctx.length(SECONDS))))
    return run | floor_probe.compare(ctx, run, FLOOR_NODES[manager.NAME], ctx.seconds(SECONDS), VALUE_SIZE)


def _idle(ctx: Any, managers: list[vertx_clusters.Manager]) -> list[dict[str, float]]:
    """Observes the first JVM of each manager, including the threads of Vert.x and of the JVM itself."""
    nodes, seconds = [manager.nodes[0] for manager in managers], ctx.seconds(IDLE_SECONDS)
    jit.await_idle([node.process.pid for node in nodes])
    before = [(cpu_seconds(node.process.pid), node.wake_ups()) for node in nodes]
    time.sleep(seconds)
    return [{"idle_cpu_ms": 1e3 * (cpu_seconds(node.process.pid) - cpu) / seconds,
             "idle_wake_ups": (node.wake_ups() - wake_ups).total() / seconds}
            for node, (cpu, wake_ups) in zip(nodes, before)]


def _kill(manager):
    """Both of what the survivor says for whom it lasts longer."""
    survivors = [node for number, node in enumerate(manager.nodes) if number != VICTIM]
    victim = manager.nodes[VICTIM]
    victim.ask("consume", address=ADDRESS, others=OTHERS)
    for node in survivors:
        node.ask("watch", address=ADDRESS, node=victim.id)
    victim.kill()
    at = time.monotonic_ns()  # the clock of System.nanoTime
    for node in survivors:
        node.send("killed", at=at)
    answers = [node.answer() for node in survivors]
    manager.begin_again(VICTIM)
    return {key: max(answer[key] for answer in answers) for key in ("requests_s", "registrations_s")}


def _fill(ctx: Any, manager: vertx_clusters.Manager) -> None:
    ctx.step("filling %s keys of %s" % (figures.count(ctx.keys(KEYS)), manager.NAME))
    manager.nodes[0].ask("fill", name=MAP, to=ctx.keys(KEYS), valueSize=VALUE_SIZE, **{"from": 0})


def _near_cache_hits(ctx: Any) -> list[dict[str, Any]]:
    """Uses its own cluster, so that all other figures are for the default configuration."""
    manager = OursNearCache(ctx)
    _fill(ctx, manager)
    ctx.step("near cache hits")
    _run(ctx, manager, "get 64")  # fills the cache
    _warm_up(ctx, manager, "get 1")
    runs = [_run(ctx, manager, "get 1") for _ in range(ctx.runs)]
    manager.stop()
    return runs


def measure(ctx):
    kinds = [Ours, OursAlone] + [PEERS[name] for name in ("zookeeper", "hazelcast", "infinispan") if name in ctx.peers]
    ctx.step("building the Vert.x nodes")
    vertx_clusters.build(kinds)
    raw = {"keys": ctx.keys(KEYS), "managers": {kind.NAME: {"formed": [], "loaded": [], "killed": [], "warm_up_s": {},
                                                            **{load: [] for load in [*LOADS, C_PUT]}}
                                                for kind in kinds}}
    for run in range(ctx.runs):
        for kind in kinds:
            ctx.step("forming a cluster with %s, run %d of %d" % (kind.NAME, run + 1, ctx.runs))
            raw["managers"][kind.NAME]["formed"].append(_form(ctx, kind))
    ctx.step("starting all clusters for the workloads")
    managers = [kind(ctx) for kind in kinds]
    for manager in managers:
        _fill(ctx, manager)
        for node in manager.nodes[:VICTIM]:
            node.ask("consume", address=ADDRESS, others=0)
    for load in LOADS:
        ctx.step("warming up: %s" % load)
        for manager in managers:
            raw["managers"][manager.NAME]["warm_up_s"][load] = _warm_up(ctx, manager, load)
        for run in range(ctx.runs):
            ctx.step("%s, run %d of %d" % (load, run + 1, ctx.runs))
            for manager in managers:
                jit.await_idle([pid for each in managers for pid in each.pids()])
                raw["managers"][manager.NAME][load].append(_run_with_floor(ctx, manager, load))
                if load == "put 1" and manager.NAME in FLOOR_NODES:
                    raw["managers"][manager.NAME][C_PUT].append(_c_put_with_floor(ctx, manager))
    for manager, idle in zip(managers, _idle(ctx, managers)):
        raw["managers"][manager.NAME]["loaded"].append(idle | {"heap_mb": _heap_mb(manager)})
    for run in range(ctx.runs):
        for manager in managers:
            ctx.step("kill -9 of a node of %s, run %d of %d" % (manager.NAME, run + 1, ctx.runs))
            raw["managers"][manager.NAME]["killed"].append(_kill(manager))
    raw["core"] = vertx_clusters.core()
    for manager in managers:
        jars = vertx_clusters.weight(manager)
        raw["managers"][manager.NAME]["jars"] = [{"mb": sum(jars.values()) / 1e6}]
        raw["managers"][manager.NAME]["jar_bytes"] = jars
        manager.stop()
    raw["near_cache"] = _near_cache_hits(ctx)
    return raw


def _values(raw, name, place):
    kind, key = place
    return [run[key] for run in raw["managers"][name][kind]]


def _median(raw: dict, name: str, load: str, key: str) -> float:
    return figures.median(_values(raw, name, (load, key)))


def _near_cache_us(raw: dict, key: str) -> float:
    return figures.median([run[key] for run in raw["near_cache"]])


def _durable(name):
    return vertx_clusters.ALL[name].DURABLE


def _rank(raw, place, more, name, among):
    """1 is the best; who has the same has the same rank."""
    def median(other):
        return figures.median(_values(raw, other, place))
    better = [other for other in among if (median(other) > median(name)) == more and median(other) != median(name)]
    return 1 + len(better)


def _ranked(raw):
    """Who takes part; one vxcd is a variant of ours."""
    return [name for name in raw["managers"] if name != OursAlone.NAME]


def _equals(raw, structure):
    """Of ours, in what concerns this structure."""
    return [name for name in _ranked(raw) if structure is None or _durable(name)]


def _latency_targets(raw: dict) -> list[dict]:
    found: list[dict] = []
    peers = [name for name in raw["managers"] if name not in FLOOR_NODES]
    if peers:
        best = min(peers, key=lambda peer: _median(raw, peer, "put 1", "p99_us"))
        found += [figures.less_than("put, one at a time, %s: p99 against the best of %d peers, %s"
                                    % (name, len(peers), best), _median(raw, name, "put 1", "p99_us"),
                                    _median(raw, best, "put 1", "p99_us"), "µs") for name in FLOOR_NODES]
    if Infinispan.NAME in peers:
        found.append(figures.at_most("near cache hit, one at a time: p50 against the gets of " + Infinispan.NAME,
                                     _near_cache_us(raw, "p50_us"), _median(raw, Infinispan.NAME, "get 1", "p50_us"),
                                     "µs"))
    return found


def targets(raw):
    found = _latency_targets(raw)
    for title, structure, rows in GROUPS:
        among = _equals(raw, structure)
        if len(among) == 1:
            continue
        for what, _unit, place, _places, more in rows:
            found.append(figures.at_most("%s: %s: rank among %d %s"
                                         % (title, what, len(among), "durable managers" if structure else "managers"),
                                         _rank(raw, place, more, Ours.NAME, among), 1))
    return found


def _cell(raw, name, place, places, more):
    values = _values(raw, name, place)
    text = figures.digits(figures.median(values), places)
    if len(values) > 1:
        text += " (%s … %s)" % (figures.digits(min(values), places), figures.digits(max(values), places))
    if name == OursAlone.NAME:
        return text
    return "%s **#%d**" % (text, _rank(raw, place, more, name, _ranked(raw)))


def _table(raw, structure, rows):
    names = list(raw["managers"])
    among = _equals(raw, structure)
    cells = []
    if structure is not None:
        cells.append(["*guarantee*", *("*%s*" % GUARANTEES[structure][name] for name in names), ""])
    for what, unit, place, places, more in rows:
        cells.append(["%s, %s" % (what, unit), *(_cell(raw, name, place, places, more) for name in names),
                      "%d of %d" % (_rank(raw, place, more, Ours.NAME, among), len(among))])
    return figures.table(["", *names, "our rank among equal guarantees"], cells)


def _failures(raw):
    return ["* %s, %s: %s of %s failed." % (name, load, figures.count(failed), figures.count(failed + done))
            for name, runs in raw["managers"].items() for load in LOADS
            for failed, done in [(sum(run["failed"] for run in runs[load]),
                                  sum(run["operations"] for run in runs[load]))]
            if failed]


def _floor_table(raw: dict) -> str:
    return figures.table(["", "p50 µs", "floor p50 µs", "ratio", "p99 µs", "floor p99 µs", "wake-ups"], [
        ["%s, %s" % (what, name),
         *(figures.spread(_values(raw, name, (load, key))) for key in ("p50_us", "floor_p50_us")),
         figures.digits(_median(raw, name, load, "floor_ratio")),
         *(figures.spread(_values(raw, name, (load, key))) for key in ("p99_us", "floor_p99_us")),
         figures.digits(_median(raw, name, load, "wake_ups"), 1) if load in WRITES else ""]
        for name in FLOOR_NODES for load, what in COMPARED.items()])


def _near_cache_table(raw: dict) -> str:
    keys = "p50_us", "p99_us"
    rows = [[OursNearCache.NAME, *(figures.digits(_near_cache_us(raw, key), 1) for key in keys)]]
    rows += [[name, *(figures.digits(_median(raw, name, "get 1", key), 1) for key in keys)] for name in raw["managers"]]
    return figures.table(["", "p50 µs", "p99 µs"], rows)


def _warm_up_table(raw: dict) -> str:
    return figures.table(["", *raw["managers"]], [
        [load, *("%.0f s, %.1f%%" % (runs["warm_up_s"][load], _median(raw, name, load, "jit_percent"))
                 for name, runs in raw["managers"].items())] for load in LOADS])


def render(raw):
    parts = ["%s:\n\n%s" % (title, _table(raw, structure, rows)) for title, structure, rows in GROUPS]
    parts.append("One write at a time, and its floor: the same round trips and flush in `floor_probe.c`, measured "
                 "after each run. The ratio is the median of the runs' ratios. Wake-ups are the JVM's voluntary "
                 "context switches per operation: one for the response, and one for each hand-off between "
                 "threads:\n\n" + _floor_table(raw))
    parts.append("One get at a time. With the near cache, every get is a hit, which may be stale by up to 1 s:\n\n"
                 + _near_cache_table(raw))
    parts.append("Warm-up time, and the share of one core that JIT compilers used during the measured runs:\n\n"
                 + _warm_up_table(raw))
    failures = _failures(raw)
    if failures:
        parts.append("Failed operations, which are not counted:\n\n" + "\n".join(failures))
    parts.append("Jars in addition to `%s` and its dependencies:\n\n" % raw["core"] + "\n".join(
        "* %s: %s" % (name, ", ".join("%s (%s)" % (jar, figures.count(size / 1000))
                                      for jar, size in sorted(runs["jar_bytes"].items(), key=lambda item: -item[1])))
        for name, runs in raw["managers"].items() if name != OursAlone.NAME) + "\n\nSizes are in kB.")
    return "\n\n".join(parts)


def summary(raw: dict) -> figures.Summary:
    managers = raw["managers"]
    rows: figures.Summary = {"%s %s" % place: {name: figures.median(_values(raw, name, place)) for name in managers}
                             for _, _, group in GROUPS for _, _, place, _, _ in group if place in PUBLISHED}
    for load in COMPARED:
        for key in ["p50_us", "floor_p50_us", "floor_ratio", *(["wake_ups"] if load in WRITES else [])]:
            rows.setdefault("%s %s" % (load, key), {name: _median(raw, name, load, key) for name in FLOOR_NODES})
    for key in "idle_cpu_ms", "idle_wake_ups":
        rows[key] = {name: _median(raw, name, "loaded", key) for name in managers}
    rows["near cache"] = {key: _near_cache_us(raw, key) for key in ("p50_us", "p99_us")}
    rows["failed"] = {name: sum(run["failed"] for load in LOADS for run in runs[load])
                      for name, runs in managers.items()}
    jars = [raw["core"], *(jar for runs in managers.values() for jar in runs["jar_bytes"])]
    versions = [re.fullmatch(r"(%s)-(\d.*)\.jar" % "|".join(VERSIONED_JARS), jar) for jar in jars]
    return rows | {"versions": {found[1]: found[2] for found in versions if found}}
