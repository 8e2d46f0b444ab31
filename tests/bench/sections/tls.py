"""TLS compared with plaintext on the same node, and with Valkey's TLS."""
import itertools
import os
from typing import Any, NamedTuple

import comparison
import figures
import turns
from programs import output_of

NAME, TITLE = "tls", "TLS"
PEERS = ["valkey"]
LATENCY_MORE_US = 5  # of one put, at the median


class Row(NamedTuple):
    name: str
    op: str
    connections: int
    pipeline: int
    seconds: int
    keys: int
    value_size: int
    share_min: float | None  # of the plaintext throughput


ROWS = [
    Row("map-put, 50 x 16", "map-put", 50, 16, 4, 100_000, 64, 0.85),
    Row("map-get, 50 x 16", "map-get", 50, 16, 2, 100_000, 64, 0.85),
    Row("one put at a time", "map-put", 1, 1, 2, 100_000, 64, None),
    Row("map-get of 1 MiB, 8 x 4", "map-get", 8, 4, 2, 60, 1 << 20, 0.5),
]
Results = dict[str, turns.Runs]  # by row name; "ours" and "valkey" use TLS, and "plaintext" is ours without it


def _row(ctx: Any, pair: turns.Pair, row: Row, client_certificates: str) -> turns.Runs:
    ctx.step(row.name)
    found: turns.Runs = {"plaintext": [], "ours": [], "valkey": []}
    load = {"connections": row.connections, "pipeline": row.pipeline}
    for _ in range(ctx.runs):
        found["plaintext"].append(pair.turn("ours", row.op, row.seconds, **load))
        for name in pair.servers:
            found[name].append(pair.turn(name, row.op, row.seconds, tls=client_certificates, **load))
    return found


def measure(ctx: Any) -> Results:
    certificates = os.path.join(ctx.work, "certificates")
    output_of([ctx.program("vxc"), "-q", "cert", "init", certificates])
    raw: Results = {}
    for (keys, value_size), rows in itertools.groupby(ROWS, lambda row: (row.keys, row.value_size)):
        pair = turns.Pair(ctx, keys, value_size, certificates=os.path.join(certificates, "node"))
        raw |= {row.name: _row(ctx, pair, row, os.path.join(certificates, "client")) for row in rows}
        pair.remove()
    return raw


def targets(raw: Results) -> list[dict]:
    found = []
    for row in ROWS:
        plaintext, ours, valkey = (raw[row.name][name] for name in ("plaintext", "ours", "valkey"))
        if row.share_min is None:
            found.append(figures.at_most("%s with TLS: added p50 latency" % row.name,
                                         turns.median(ours, "p50_us") - turns.median(plaintext, "p50_us"),
                                         LATENCY_MORE_US, "µs"))
        else:
            found.append(figures.at_least("%s with TLS: throughput relative to plaintext" % row.name,
                                          turns.median(ours) / turns.median(plaintext), row.share_min, "times"))
        if valkey:
            found.append(figures.at_least("%s with TLS: throughput relative to Valkey with TLS" % row.name,
                                          turns.median(ours) / turns.median(valkey), 1, "times"))
    return found


def render(raw: Results) -> str:
    def cells(runs: list[turns.Run]) -> list[str]:
        return [figures.count(turns.median(runs)), figures.count(turns.median(runs, "p50_us"))]
    return "\n\n".join([
        "Small values use 100,000 keys, so rates are higher than under Throughput.",
        figures.table(["operation, connections x in flight", "plaintext, per second", "p50 µs", "TLS, per second",
                       "p50 µs"], [[name, *cells(runs["plaintext"]), *cells(runs["ours"])]
                                   for name, runs in raw.items()]),
        "Both servers with TLS:", comparison.table(raw)])


def summary(raw: Results) -> figures.Summary:
    return {name: {"plaintext_rate": turns.median(runs["plaintext"]), "rate": turns.median(runs["ours"]),
                   "valkey_rate": turns.median(runs["valkey"])} for name, runs in raw.items()}
