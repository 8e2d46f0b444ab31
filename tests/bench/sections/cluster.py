"""Writes and linearizable reads of three nodes, beside etcd and ZooKeeper in the same sitting."""
from typing import Any

import figures
import floor_probe
import turns
from clusters import EtcdCluster, VxcdCluster, ZookeeperCluster
from programs import BenchError, age_log, quiesce

NAME, TITLE = "cluster", "Three nodes compared with etcd and ZooKeeper"
PEERS = {"etcd": EtcdCluster, "zookeeper": ZookeeperCluster}
KEYS, VALUE_SIZE, WARM_UP_SECONDS = 100_000, 256, 5
SECONDS = {"put": 4, "get": 2}
LOADS = [(1, 1), (4, 4), (8, 32), (16, 64)]  # connections, requests under way on each
OPERATIONS = [("put", "durable puts"), ("get", "linearizable gets")]
ZOOKEEPER_RETRIES = 3  # per turn; each timeout costs 20 s


def _warm_up(ctx, cluster):
    """A program that compiles itself while it runs is slow at first."""
    for op, _ in OPERATIONS:
        ctx.step("warming up %s: %s" % (cluster.NAME, op))
        cluster.load(op, connections=LOADS[-1][0], pipeline=LOADS[-1][1], seconds=ctx.seconds(WARM_UP_SECONDS),
                     keys=ctx.keys(KEYS), value_size=VALUE_SIZE)
    quiesce(cluster)


def _run(ctx, cluster, op, connections, pipeline):
    seconds = ctx.seconds(SECONDS[op])
    run = turns.take(cluster, op, connections=connections, pipeline=pipeline, seconds=seconds, keys=ctx.keys(KEYS),
                     value_size=VALUE_SIZE)
    if isinstance(cluster, VxcdCluster) and op == "put" and connections * pipeline == 1:
        run |= floor_probe.compare(ctx, run, nodes=3, seconds=seconds, size=VALUE_SIZE)
    return run


def _run_with_retries(ctx: Any, cluster: Any, op: str, connections: int, pipeline: int) -> turns.Run:
    """ZooKeeper 3.8.0 can stop responding to its only client (ZOOKEEPER-4537)."""
    for _ in range(ZOOKEEPER_RETRIES if isinstance(cluster, ZookeeperCluster) and connections == 1 else 0):
        try:
            return _run(ctx, cluster, op, connections, pipeline)
        except BenchError as error:
            ctx.step("repeating ZooKeeper's turn: %s" % error)
            quiesce(cluster)
    return _run(ctx, cluster, op, connections, pipeline)


def _new_log(ctx: Any) -> turns.Run:
    """One put at a time on a new cluster, which writes only to log segments that were never used."""
    cluster = VxcdCluster(ctx)
    cluster.fill(ctx.keys(KEYS), VALUE_SIZE)
    quiesce(cluster)
    run = _run(ctx, cluster, "put", 1, 1)
    cluster.stop()
    return run


def measure(ctx):
    ctx.step("one put at a time on a new log")
    new_log = [_new_log(ctx) for _ in range(ctx.runs)]
    clusters = [VxcdCluster(ctx)] + [PEERS[name](ctx) for name in sorted(ctx.peers & set(PEERS))]
    for cluster in clusters:
        ctx.step("filling %s keys of %s" % (figures.count(ctx.keys(KEYS)), cluster.NAME))
        cluster.fill(ctx.keys(KEYS), VALUE_SIZE)
        _warm_up(ctx, cluster)
    age_log(clusters[0])
    rows = []
    for op, _ in OPERATIONS:
        for connections, pipeline in LOADS:
            row = {"op": op, "connections": connections, "pipeline": pipeline,
                   "runs": {cluster.NAME: [] for cluster in clusters}}
            for run in range(ctx.runs):
                ctx.step("%s, %d x %d, run %d of %d" % (op, connections, pipeline, run + 1, ctx.runs))
                for cluster in clusters:
                    row["runs"][cluster.NAME].append(_run_with_retries(ctx, cluster, op, connections, pipeline))
            rows.append(row)
    versions = {cluster.NAME: cluster.version() for cluster in clusters[1:]}
    for cluster in clusters:
        cluster.stop()
    return {"keys": ctx.keys(KEYS), "versions": versions, "rows": rows, "new_log": new_log}


def _median(row, name, key):
    return figures.median([run[key] for run in row["runs"][name]])


def _in_flight(row):
    return row["connections"] * row["pipeline"]


def _peers(row):
    return [name for name in row["runs"] if name != VxcdCluster.NAME]


def _against(rows, key, best):
    """Ours against the best of the peers, over these rows."""
    ours = best(_median(row, VxcdCluster.NAME, key) for row in rows)
    return ours / best(_median(row, name, key) for row in rows for name in _peers(row))


def _single_puts(raw: dict) -> dict[str, list[turns.Run]]:
    return {"new log": raw["new_log"], "steady state": raw["rows"][0]["runs"][VxcdCluster.NAME]}


def _floor_ratio(runs: list[turns.Run], percentile: str) -> float:
    return figures.median([run[percentile] / run["floor_" + percentile] for run in runs])


def targets(raw):
    found = [figures.at_most("three nodes, %s: p99 of one put at a time, relative to its p50" % name,
                             turns.median(runs, "p99_us") / turns.median(runs, "p50_us"), 2.5, "times")
             for name, runs in _single_puts(raw).items()]
    puts = [row for row in raw["rows"] if row["op"] == "put" and _peers(row)]
    if not puts:
        return found
    if EtcdCluster.NAME in raw["versions"]:
        ours, etcd = (max(_median(row, kind.NAME, "ops_per_second") for row in puts)
                      for kind in (VxcdCluster, EtcdCluster))
        found.append(figures.at_least("three nodes: peak put throughput, relative to etcd", ours / etcd, 25, "times"))
    gets = [row for row in raw["rows"] if row["op"] == "get"]
    found += [figures.at_least("three nodes: peak get throughput, relative to the best peer",
                               _against(gets, "ops_per_second", max), 40, "times"),
              figures.less_than("three nodes: p50 of one put at a time, relative to the best peer",
                                _against(puts[:1], "p50_us", min), 1, "times")]
    for row in puts[1:]:
        found.append(figures.at_most("three nodes: p99 of puts, %d in flight, relative to the best peer"
                                     % _in_flight(row), _against([row], "p99_us", min), 0.5, "times"))
    return found


def render(raw):
    parts = []
    if raw["versions"]:
        parts.append("Peers: %s." % "; ".join("%s %s" % peer for peer in raw["versions"].items()))
    for op, title in OPERATIONS:
        cells = []
        for row in raw["rows"]:
            if row["op"] != op:
                continue
            for name in row["runs"]:
                cells.append(["%d (%d x %d)" % (_in_flight(row), row["connections"], row["pipeline"]), name,
                              figures.spread([run["ops_per_second"] for run in row["runs"][name]]),
                              figures.count(_median(row, name, "p50_us")),
                              figures.count(_median(row, name, "p99_us")),
                              figures.digits(turns.cpu_us(row["runs"][name]), 1),
                              figures.digits(turns.cpu_us(row["runs"][VxcdCluster.NAME])
                                             / turns.cpu_us(row["runs"][name]), 3)])
        parts.append("%s, values of %d bytes, %s keys:\n\n"
                     % (title.capitalize(), VALUE_SIZE, figures.count(raw["keys"]))
                     + figures.table(["in flight (connections x requests)", "cluster", "per second", "p50 µs",
                                      "p99 µs", "CPU µs per request, all nodes", "our CPU relative to it"],
                                     cells))
    columns = {"p50 µs": "p50_us", "floor p50 µs": "floor_p50_us", "p99 µs": "p99_us", "floor p99 µs": "floor_p99_us"}
    parts.append(figures.table(["one put at a time", *columns, "p99 relative to the floor"],
                               [[name, *(figures.spread([run[key] for run in runs]) for key in columns.values()),
                                 figures.digits(_floor_ratio(runs, "p99_us"))]
                                for name, runs in _single_puts(raw).items()]))
    return "\n\n".join(parts)


def summary(raw: dict) -> figures.Summary:
    rows: figures.Summary = {
        "%s %d %s" % (row["op"], _in_flight(row), name): {"rate": _median(row, name, "ops_per_second"),
                                                          "p50_us": _median(row, name, "p50_us"),
                                                          "p99_us": _median(row, name, "p99_us")}
        for row in raw["rows"] for name in row["runs"]}
    rows["new log"] = {key: turns.median(raw["new_log"], key) for key in ("p50_us", "p99_us")}
    for name, runs in zip(("new log", "put 1 " + VxcdCluster.NAME), _single_puts(raw).values(), strict=True):
        rows[name] |= {"floor_p99_us": turns.median(runs, "floor_p99_us"),
                       "floor_p50_ratio": _floor_ratio(runs, "p50_us"), "floor_p99_ratio": _floor_ratio(runs, "p99_us")}
    return rows | {"versions": {name: text.split(",")[0] for name, text in raw["versions"].items()}}
