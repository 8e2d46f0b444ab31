"""Writes and linearizable reads of three nodes, beside etcd and ZooKeeper in the same sitting."""
import os

import figures
from clusters import EtcdCluster, VxcdCluster, ZookeeperCluster
from programs import cpu_seconds

NAME, TITLE = "cluster", "Three nodes compared with etcd and ZooKeeper"
PEERS = {"etcd": EtcdCluster, "zookeeper": ZookeeperCluster}
KEYS, VALUE_SIZE, SECONDS, WARM_UP_SECONDS = 100_000, 256, 3, 5
LOADS = [(1, 1), (4, 4), (8, 32), (16, 64)]  # connections, requests under way on each
OPERATIONS = [("put", "durable puts"), ("get", "linearizable gets")]


def _warm_up(ctx, cluster):
    """A program that compiles itself while it runs is slow at first."""
    for op, _ in OPERATIONS:
        ctx.step("warming up %s: %s" % (cluster.NAME, op))
        cluster.bench(op, connections=LOADS[-1][0], pipeline=LOADS[-1][1], seconds=ctx.seconds(WARM_UP_SECONDS),
                      keys=ctx.keys(KEYS), value_size=VALUE_SIZE)


def _run(ctx, cluster, op, connections, pipeline):
    os.sync()  # what the load before has left to write is not to hinder this one
    before = sum(cpu_seconds(process.pid) for process in cluster.processes())
    result = cluster.bench(op, connections=connections, pipeline=pipeline, seconds=ctx.seconds(SECONDS),
                           keys=ctx.keys(KEYS), value_size=VALUE_SIZE)
    cpu = sum(cpu_seconds(process.pid) for process in cluster.processes()) - before
    return {"ops_per_second": result["ops_per_second"], "p50_us": result["p50_us"], "p99_us": result["p99_us"],
            "cpu_us": cpu * 1e6 / max(1, result["operations"])}


def measure(ctx):
    clusters = [VxcdCluster(ctx)] + [PEERS[name](ctx) for name in sorted(ctx.peers & set(PEERS))]
    for cluster in clusters:
        ctx.step("filling %s keys of %s" % (figures.count(ctx.keys(KEYS)), cluster.NAME))
        cluster.fill(ctx.keys(KEYS), VALUE_SIZE)
        _warm_up(ctx, cluster)
    rows = []
    for op, _ in OPERATIONS:
        for connections, pipeline in LOADS:
            row = {"op": op, "connections": connections, "pipeline": pipeline,
                   "runs": {cluster.NAME: [] for cluster in clusters}}
            for run in range(ctx.runs):
                ctx.step("%s, %d x %d, run %d of %d" % (op, connections, pipeline, run + 1, ctx.runs))
                for cluster in clusters:
                    row["runs"][cluster.NAME].append(_run(ctx, cluster, op, connections, pipeline))
            rows.append(row)
    versions = {cluster.NAME: cluster.version() for cluster in clusters[1:]}
    for cluster in clusters:
        cluster.stop()
    return {"keys": ctx.keys(KEYS), "versions": versions, "rows": rows}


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


def targets(raw):
    puts = [row for row in raw["rows"] if row["op"] == "put" and _peers(row)]
    if not puts:
        return []
    gets, ours = [row for row in raw["rows"] if row["op"] == "get"], VxcdCluster.NAME
    found = [figures.at_least("three nodes: peak put throughput, relative to the best peer",
                              _against(puts, "ops_per_second", max), 25, "times"),
             figures.at_least("three nodes: peak get throughput, relative to the best peer",
                              _against(gets, "ops_per_second", max), 40, "times"),
             figures.at_most("three nodes: p99 of one put at a time, relative to its p50",
                             _median(puts[0], ours, "p99_us") / _median(puts[0], ours, "p50_us"), 4, "times"),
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
                              figures.digits(_median(row, name, "cpu_us"), 1)])
        parts.append("%s, values of %d bytes, %s keys:\n\n"
                     % (title.capitalize(), VALUE_SIZE, figures.count(raw["keys"]))
                     + figures.table(["in flight (connections x requests)", "cluster", "per second", "p50 µs",
                                      "p99 µs", "CPU µs per request, all nodes"],
                                     cells))
    return "\n\n".join(parts)


def summary(raw: dict) -> figures.Summary:
    rows: figures.Summary = {
        "%s %d %s" % (row["op"], _in_flight(row), name): {"rate": _median(row, name, "ops_per_second"),
                                                          "p50_us": _median(row, name, "p50_us"),
                                                          "p99_us": _median(row, name, "p99_us")}
        for row in raw["rows"] for name in row["runs"]}
    return rows | {"versions": {name: text.split(",")[0] for name, text in raw["versions"].items()}}
