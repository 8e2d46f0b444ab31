"""Gets of large values."""
from typing import Any

import comparison
import figures
import turns

NAME, TITLE = "values", "Large values"
PEERS = ["valkey"]
SIZES = [(64 << 10, 1000), (1 << 20, 60)]  # bytes, keys: both fit the cache of clean rows
CONNECTIONS, PIPELINE, SECONDS, GB_PER_SECOND = 8, 4, 2, 1.25

Results = dict[str, turns.Runs]  # by value size, as text


def measure(ctx: Any) -> Results:
    raw: Results = {}
    for size, keys in SIZES:
        name = "%d KiB" % (size >> 10)
        ctx.step("values of " + name)
        pair = turns.Pair(ctx, keys, size)
        raw[name] = pair.compare("map-get", SECONDS, ctx.runs, connections=CONNECTIONS, pipeline=PIPELINE)
        pair.remove()
    return raw


def _gb_per_second(runs: list[turns.Run]) -> float:
    return turns.median(runs) * runs[0]["value_size"] / 1e9


def targets(raw: Results) -> list[dict]:
    return [figures.more_than("map-get of " + name, _gb_per_second(runs["ours"]), GB_PER_SECOND, "GB/s")
            for name, runs in raw.items()]


def render(raw: Results) -> str:
    return comparison.table({"map-get of %s, %d x %d" % (name, CONNECTIONS, PIPELINE): runs
                             for name, runs in raw.items()})


def summary(raw: Results) -> figures.Summary:
    return {name: {"gb_per_s": _gb_per_second(runs["ours"]), "valkey_gb_per_s": _gb_per_second(runs["valkey"])}
            for name, runs in raw.items()}
