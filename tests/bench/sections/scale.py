"""Cost per request from ten thousand keys to fifty million, and a comparison with Valkey at ten million."""
from typing import Any

import comparison
import figures
import turns
from programs import anonymous_bytes

NAME, TITLE = "scale", "Number of keys"
PEERS = ["valkey"]
KEYS = [10_000, 100_000, 1_000_000, 10_000_000, 50_000_000]
LOAD, SECONDS = {"connections": 50, "pipeline": 16}, 8
COMPARED_KEYS, COMPARED_RUNS = 10_000_000, 3
COMPARED_SECONDS = {"put": 40, "get": 4}  # Valkey rewrites its AOF about once per minute of these puts
RATIOS_MIN = {"put": 2, "get": 1.5}  # of throughput, relative to Valkey

Results = dict[str, Any]


def measure(ctx: Any) -> Results:
    raw: Results = {"sizes": [], "compared": {}}
    for keys in KEYS:
        ctx.step("%s keys" % figures.count(keys))
        pair = turns.Pair(ctx, keys, with_valkey=keys == COMPARED_KEYS)
        size = {op: pair.turn("ours", "map-" + op, SECONDS, **LOAD) for op in ("put", "get")}
        raw["sizes"].append({"keys": keys, "memory": anonymous_bytes(pair.node.pid), **size})
        if keys == COMPARED_KEYS:
            for op, seconds in COMPARED_SECONDS.items():
                ctx.step("%s keys: %s, compared with Valkey" % (figures.count(keys), op))
                raw["compared"][op] = pair.compare("map-" + op, seconds, min(COMPARED_RUNS, ctx.runs), **LOAD)
        pair.remove()
    return raw


def _rate(runs: list[turns.Run]) -> float:
    """Over all runs, because only some of them contain an AOF rewrite."""
    return sum(run["operations"] for run in runs) / sum(run["seconds"] for run in runs)


def _memory_mb(raw: Results, op: str, name: str) -> float:
    """At the end of the load, before the server has finished its background work."""
    return turns.median(raw["compared"][op][name], "anonymous_bytes") / 1e6


def _slowest_second(raw: Results) -> float:
    """A quick run is shorter than a second."""
    return min(min(run["per_second"], default=run["ops_per_second"]) for run in raw["compared"]["put"]["ours"])


def targets(raw: Results) -> list[dict]:
    sizes = {size["keys"]: size for size in raw["sizes"]}
    many, fewer = sizes[COMPARED_KEYS], sizes[COMPARED_KEYS // 10]
    title, base = "%s keys" % figures.count(COMPARED_KEYS), "relative to %s keys" % figures.count(fewer["keys"])
    found = [figures.at_most("map-put, %s: longest stall" % title,
                             max(run["stall_us"] for run in raw["compared"]["put"]["ours"]) / 1e6, 1, "s"),
             figures.at_most("map-put, %s: server CPU %s" % (title, base),
                             turns.cpu_us([many["put"]]) / turns.cpu_us([fewer["put"]]), 1.5, "times")]
    for op, runs in raw["compared"].items():
        found.append(figures.at_least("map-%s, %s: throughput %s" % (op, title, base),
                                      _rate([many[op]]) / _rate([fewer[op]]), 0.7, "times"))
        if runs["valkey"]:
            found.append(figures.at_least("map-%s, %s: throughput relative to Valkey" % (op, title),
                                          _rate(runs["ours"]) / _rate(runs["valkey"]), RATIOS_MIN[op], "times"))
    if raw["compared"]["put"]["valkey"]:
        found.append(figures.at_most("%s: anonymous memory right after the puts, relative to Valkey" % title,
                                     _memory_mb(raw, "put", "ours") / _memory_mb(raw, "put", "valkey"), 1, "times"))
    return found


def render(raw: Results) -> str:
    sizes = figures.table(
        ["keys", "map-put per second", "CPU µs per request", "p999 ms", "map-get per second", "CPU µs per request",
         "anonymous memory MB"],
        [[figures.count(size["keys"]), figures.count(size["put"]["ops_per_second"]),
          figures.digits(turns.cpu_us([size["put"]])), figures.count(size["put"]["p999_us"] / 1000),
          figures.count(size["get"]["ops_per_second"]), figures.digits(turns.cpu_us([size["get"]])),
          figures.count(size["memory"] / 1e6)] for size in raw["sizes"]])
    memory = figures.table(
        ["anonymous memory MB", "ours", "Valkey"],
        [["right after the %ss" % op, *(figures.count(_memory_mb(raw, op, name)) if each else "–"
                                        for name, each in runs.items())] for op, runs in raw["compared"].items()])
    return "\n\n".join([
        sizes, "Longer runs with %s keys:" % figures.count(COMPARED_KEYS),
        comparison.table({"map-%s, 50 x 16" % op: runs for op, runs in raw["compared"].items()}, _rate), memory,
        "The slowest second completed %s puts." % figures.count(_slowest_second(raw))])


def summary(raw: Results) -> figures.Summary:
    rows: figures.Summary = {
        figures.count(size["keys"]): {"put_rate": _rate([size["put"]]), "put_cpu_us": turns.cpu_us([size["put"]]),
                                      "get_rate": _rate([size["get"]]), "memory_mb": size["memory"] / 1e6}
        for size in raw["sizes"]}
    rows |= {"map-" + op: comparison.summary(runs, _rate) for op, runs in raw["compared"].items()}
    return rows | {"puts": {"slowest_rate": _slowest_second(raw), "memory_mb": _memory_mb(raw, "put", "ours"),
                            "valkey_memory_mb": _memory_mb(raw, "put", "valkey")}}
