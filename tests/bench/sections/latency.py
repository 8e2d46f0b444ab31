"""Latency of one request at a time, on a new Raft log and in the steady state."""
import os
from typing import Any

import comparison
import figures
import turns
from programs import age_log

NAME, TITLE = "latency", "Latency"
PEERS = ["valkey"]
KEYS = 100_000
LOAD = {"connections": 1, "pipeline": 1}
SECONDS = {"put": 3, "get": 1}
RATIOS_MAX = {"put": {"p50": 1.2, "p99": 0.9}, "get": {"p50": 1.5, "p99": 1.5}}  # relative to Valkey
NEW_LOG, PINNED = "put, new log", ", server on core 0, client on core 1"

Results = dict[str, turns.Runs]  # by row name, which starts with the operation


def _new_log(ctx: Any) -> turns.Runs:
    """Each run has new servers, so that it writes only to log segments that were never used."""
    ctx.step(NEW_LOG)
    found: turns.Runs = {"ours": [], "valkey": []}
    for _ in range(ctx.runs):
        pair = turns.Pair(ctx, KEYS)
        for name, runs in pair.compare("map-put", SECONDS["put"], 1, **LOAD).items():
            found[name] += runs
        pair.remove()
    return found


def _steady_state(ctx: Any, suffix: str, server_core: str | None, client_core: str | None) -> Results:
    pair, rows = turns.Pair(ctx, KEYS, cores=server_core), {}
    age_log(pair.node)
    for op, seconds in SECONDS.items():
        ctx.step(op + suffix)
        rows[op + suffix] = pair.compare("map-" + op, seconds, ctx.runs, cores=client_core, **LOAD)
    pair.remove()
    return rows


def measure(ctx: Any) -> Results:
    raw = {NEW_LOG: _new_log(ctx)} | _steady_state(ctx, "", None, None)
    if os.sched_getaffinity(0) >= {0, 1}:
        raw |= _steady_state(ctx, PINNED, "0", "1")
    return raw


def targets(raw: Results) -> list[dict]:
    return [figures.at_most("one %s: %s relative to Valkey" % (name, percentile),
                            turns.median(runs["ours"], percentile + "_us")
                            / turns.median(runs["valkey"], percentile + "_us"), ratio_max, "times")
            for name, runs in raw.items() if runs["valkey"]
            for percentile, ratio_max in RATIOS_MAX[name.split(",")[0]].items()]


def render(raw: Results) -> str:
    def cells(runs: list[turns.Run]) -> list[str]:
        if not runs:
            return ["–"] * 3
        return [figures.count(turns.median(runs, "p50_us")), figures.spread([run["p99_us"] for run in runs]),
                figures.count(turns.cpu_us(runs))]
    return "One request at a time, %s keys.\n\n" % figures.count(KEYS) + figures.table(
        ["operation", "p50 µs", "p99 µs", "server CPU µs", "Valkey p50 µs", "p99 µs", "server CPU µs"],
        [[name, *cells(runs["ours"]), *cells(runs["valkey"])] for name, runs in raw.items()])


def summary(raw: Results) -> figures.Summary:
    return {name: comparison.summary(raw[name]) for name in [*SECONDS, NEW_LOG]}
