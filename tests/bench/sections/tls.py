"""TLS beside clear text, on one node that takes both, and beside redis with its tls-port."""
import os

import figures
from programs import Redis, Vxcd, output_of

NAME, TITLE = "tls", "TLS"
PEERS = ["redis"]

# name, our operation, redis-benchmark's test, connections, in flight, operations, keys, bytes of a value,
# at least so much of the rate in the clear
ROWS = [
    ("map-put, 50 x 16", "map-put", "set", 50, 16, 1_000_000, 100_000, 64, 0.85),
    ("map-get, 50 x 16", "map-get", "get", 50, 16, 2_000_000, 100_000, 64, 0.85),
    ("map-get of 1 MiB, 8 x 4", "map-get", "get", 8, 4, 4_000, 60, 1 << 20, 0.5),
    ("one put at a time", "map-put", "set", 1, 1, 10_000, 100_000, 64, None),
]
LATENCY_MORE_US = 5  # of one put, at the median


def _row(ctx, node, redis, certificates, row):
    name, op, test, connections, pipeline, count, keys, size, _ = row
    keys, count = ctx.keys(keys), ctx.count(count)
    result = {"name": name, "clear": [], "tls": [], "redis": []}
    load = {"connections": connections, "pipeline": pipeline, "count": count, "keys": keys, "value_size": size}
    node.fill(keys, size)
    if redis:
        redis.fill(keys, size)
    for run in range(ctx.runs):
        ctx.step("%s, run %d of %d" % (name, run + 1, ctx.runs))
        for kind, options in ("clear", {}), ("tls", {"tls": os.path.join(certificates, "client")}):
            node.drain()
            ours = node.bench(op, **load, **options)
            result[kind].append([ours["ops_per_second"], ours["p50_us"]])
        if redis:
            redis.settle()
            theirs = redis.bench(test, connections, pipeline, count, keys, size)
            result["redis"].append([theirs["ops_per_second"], theirs["p50_us"]])
    return result


def measure(ctx):
    certificates = os.path.join(ctx.work, "certificates")
    output_of([ctx.program("vxc"), "-q", "cert", "init", certificates])
    folder = os.path.join(certificates, "node")
    node = Vxcd(ctx, "ours", options=("--port", "0", "--tls", folder, "--i-accept-plaintext-on", "127.0.0.1"))
    redis = Redis(ctx, "redis", certificates=folder) if "redis" in ctx.peers else None
    rows = [_row(ctx, node, redis, certificates, row) for row in ROWS]
    node.remove()
    if redis:
        redis.stop()
    return {"rows": rows}


def _rate(pairs):
    return figures.median([pair[0] for pair in pairs])


def _p50(pairs):
    return figures.median([pair[1] for pair in pairs])


def targets(raw):
    shares, found = {row[0]: row[-1] for row in ROWS}, []
    for row in raw["rows"]:
        name, share = row["name"], shares[row["name"]]
        if share is None:
            found.append(figures.at_most("%s with TLS: added p50 latency" % name,
                                         _p50(row["tls"]) - _p50(row["clear"]), LATENCY_MORE_US, "µs"))
        else:
            found.append(figures.at_least("%s with TLS: throughput relative to plaintext" % name,
                                          _rate(row["tls"]) / _rate(row["clear"]), share, "times"))
        if row["redis"]:
            found.append(figures.at_least("%s with TLS: throughput relative to Redis with TLS" % name,
                                          _rate(row["tls"]) / _rate(row["redis"]), 1, "times"))
    return found


def render(raw):
    def cells(pairs):
        return [figures.count(_rate(pairs)), figures.count(_p50(pairs))] if pairs else ["–", "–"]
    return "Small values use 100,000 keys, so rates are higher than under Throughput.\n\n" + figures.table(
        ["operation, connections x in flight", "plaintext, per second", "p50 µs", "TLS, per second", "p50 µs",
         "Redis with TLS, per second", "p50 µs"],
        [[row["name"], *cells(row["clear"]), *cells(row["tls"]), *cells(row["redis"])] for row in raw["rows"]])


def summary(raw: dict) -> figures.Summary:
    return {row["name"]: {"plaintext_rate": _rate(row["clear"]), "rate": _rate(row["tls"]),
                          "redis_rate": _rate(row["redis"])} for row in raw["rows"]}
