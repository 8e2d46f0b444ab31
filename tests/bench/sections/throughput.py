"""Throughput and server CPU time of one node and of Valkey."""
import itertools
from typing import Any, NamedTuple

import comparison
import figures
import turns

NAME, TITLE = "throughput", "Throughput"
PEERS = ["valkey"]
CONNECTIONS = 50
BEST_CASE_RATE_MIN = 1_000_000


class Row(NamedTuple):
    name: str
    op: str
    keys: int
    pipeline: int
    seconds: int  # pipelined puts must span several LMDB commits and AOF rewrites
    ratio_min: float | None  # relative to Valkey; None marks a best case, which runs without Valkey


ROWS = [
    Row("map-put, 50 x 16", "map-put", 1_000_000, 16, 10, 2.5),
    Row("map-put, 50 x 256", "map-put", 1_000_000, 256, 10, 3),
    Row("map-put, 50 x 1", "map-put", 1_000_000, 1, 4, 1.5),
    Row("map-get, 50 x 16", "map-get", 1_000_000, 16, 3, 1.5),
    Row("map-get, 50 x 256", "map-get", 1_000_000, 256, 3, 1.5),
    Row("counter-add, 50 x 16", "counter-add", 1_000, 16, 4, 1.5),
    Row("counter-add of 1,000 counters, 50 x 256", "counter-add", 1_000, 256, 2, None),
    Row("map-get of 100,000 keys, 50 x 256", "map-get", 100_000, 256, 2, None),
]
Results = dict[str, turns.Runs]  # by row name


def measure(ctx: Any) -> Results:
    raw: Results = {}
    for (keys, counters, compared), rows in itertools.groupby(
            ROWS, lambda row: (row.keys, row.op == "counter-add", row.ratio_min is not None)):
        ctx.step("filling %s keys" % figures.count(ctx.keys(keys)))
        pair = turns.Pair(ctx, keys, counters=counters, with_valkey=compared)
        for row in rows:
            ctx.step(row.name)
            raw[row.name] = pair.compare(row.op, row.seconds, ctx.runs, connections=CONNECTIONS, pipeline=row.pipeline)
        pair.remove()
    return raw


def targets(raw: Results) -> list[dict]:
    found = []
    for row in ROWS:
        rate, valkey = turns.median(raw[row.name]["ours"]), raw[row.name]["valkey"]
        if row.ratio_min is None:
            found.append(figures.more_than(row.name + ", operations per second", rate, BEST_CASE_RATE_MIN))
        elif valkey:
            found.append(figures.at_least(row.name + ", relative to Valkey", rate / turns.median(valkey),
                                          row.ratio_min, "times"))
    if raw[ROWS[0].name]["valkey"]:
        found.append(figures.at_most(ROWS[0].name + ", server CPU relative to Valkey",
                                     turns.cpu_ratio(raw[ROWS[0].name]), 0.6, "times"))
    return found


def render(raw: Results) -> str:
    return "Maps have 1,000,000 keys unless noted.\n\n" + comparison.table(raw)


def summary(raw: Results) -> figures.Summary:
    """Omits the best cases."""
    return {row.name: comparison.summary(raw[row.name]) for row in ROWS if row.ratio_min is not None}
