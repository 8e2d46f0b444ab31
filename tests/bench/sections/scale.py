"""Cost per request from ten thousand keys to fifty million, and a comparison with Valkey at ten million."""
import time
from typing import Any

import comparison
import figures
import turns
from programs import Vxcd, anonymous_bytes, output_of

NAME, TITLE = "scale", "Number of keys"
PEERS = ["valkey"]
KEYS = [10_000, 100_000, 1_000_000, 10_000_000, 50_000_000]
LOAD, SECONDS = {"connections": 50, "pipeline": 16}, 8
COMPARED_KEYS, COMPARED_RUNS = 10_000_000, 3
COMPARED_SECONDS = {"put": 40, "get": 4}  # Valkey rewrites its AOF about once per minute of these puts
RATIOS_MIN = {"put": 2, "get": 1.5}  # of throughput, relative to Valkey
CRASH_PUTS = 3_000_000  # by then, the largest commit is running and the next is filling

Results = dict[str, Any]


def _restarts(ctx: Any, pair: turns.Pair) -> Results:
    """What depends on the commit interval, and gets that miss the cache."""
    node: Vxcd = pair.node
    load = node.start_puts(pair.keys, ctx.count(CRASH_PUTS))
    started = time.perf_counter()
    output_of(node.command("map", "keys", "bench", "--limit", "1"))
    found: Results = {"scan_ms": 1000 * (time.perf_counter() - started)}
    node.kill()
    load.wait()
    node.start()
    found["killed_s"] = node.ready_s
    node.stop()
    node.start()
    return found | {"stopped_s": node.ready_s, "uncached": pair.turn("ours", "map-get", 2, **LOAD)}


def measure(ctx: Any) -> Results:
    raw: Results = {"sizes": [], "compared": {}}
    for keys in KEYS:
        ctx.step("%s keys" % figures.count(keys))
        pair = turns.Pair(ctx, keys, with_valkey=keys == COMPARED_KEYS)
        size = {op: pair.turn("ours", "map-" + op, SECONDS, **LOAD) for op in ("put", "get")}
        status = pair.node.status()
        raw["sizes"].append({"keys": keys, "memory": anonymous_bytes(pair.node.pid), **size,
                             "file_bytes": status["store"]["file_bytes"],
                             "cached": min(1, status["table"]["clean_rows"] / pair.keys)})
        if keys == COMPARED_KEYS:
            for op, seconds in COMPARED_SECONDS.items():
                ctx.step("%s keys: %s, compared with Valkey" % (figures.count(keys), op))
                raw["compared"][op] = pair.compare("map-" + op, seconds, min(COMPARED_RUNS, ctx.runs), **LOAD)
            ctx.step("%s keys: restarts" % figures.count(keys))
            raw["restarts"] = _restarts(ctx, pair)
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


def _restart_figures(raw: Results) -> dict[str, float]:
    found = {key: raw["restarts"][key] for key in ("scan_ms", "killed_s", "stopped_s")}
    gets = [raw["restarts"]["uncached"]]
    return found | {"get_rate": _rate(gets), "get_cpu_us": turns.cpu_us(gets)}


def targets(raw: Results) -> list[dict]:
    sizes = {size["keys"]: size for size in raw["sizes"]}
    many, fewer = sizes[COMPARED_KEYS], sizes[COMPARED_KEYS // 10]
    title, base = "%s keys" % figures.count(COMPARED_KEYS), "relative to %s keys" % figures.count(fewer["keys"])
    found = [figures.at_most("map-put, %s: longest stall" % title,
                             max(run["stall_us"] for run in raw["compared"]["put"]["ours"]) / 1e6, 1, "s"),
             figures.at_most("map-put, %s: server CPU %s" % (title, base),
                             turns.cpu_us([many["put"]]) / turns.cpu_us([fewer["put"]]), 1.5, "times"),
             figures.at_least("map-get, %s keys: throughput %s" % (figures.count(KEYS[-1]), base),
                              _rate([sizes[KEYS[-1]]["get"]]) / _rate([fewer["get"]]), 0.6, "times")]
    for op, runs in raw["compared"].items():
        found.append(figures.at_least("map-%s, %s: throughput %s" % (op, title, base),
                                      _rate([many[op]]) / _rate([fewer[op]]), 0.7, "times"))
        if runs["valkey"]:
            found.append(figures.at_least("map-%s, %s: throughput relative to Valkey" % (op, title),
                                          _rate(runs["ours"]) / _rate(runs["valkey"]), RATIOS_MIN[op], "times"))
    if raw["compared"]["put"]["valkey"]:
        found.append(figures.at_most("%s: anonymous memory right after the puts, relative to Valkey" % title,
                                     _memory_mb(raw, "put", "ours") / _memory_mb(raw, "put", "valkey"), 1.1, "times"))
        found.append(figures.at_most("map-put, %s: server CPU relative to Valkey" % title,
                                     turns.cpu_ratio(raw["compared"]["put"]), 0.7, "times"))
    return found


def render(raw: Results) -> str:
    sizes = figures.table(
        ["keys", "map-put per second", "CPU µs per request", "p999 ms", "map-get per second", "CPU µs per request",
         "anonymous memory MB", "cached", "state file MB"],
        [[figures.count(size["keys"]), figures.count(size["put"]["ops_per_second"]),
          figures.digits(turns.cpu_us([size["put"]])), figures.count(size["put"]["p999_us"] / 1000),
          figures.count(size["get"]["ops_per_second"]), figures.digits(turns.cpu_us([size["get"]])),
          figures.count(size["memory"] / 1e6), figures.digits(size["cached"]), figures.count(size["file_bytes"] / 1e6)]
         for size in raw["sizes"]])
    memory = figures.table(
        ["anonymous memory MB", "ours", "Valkey"],
        [["right after the %ss" % op, *(figures.count(_memory_mb(raw, op, name)) if each else "–"
                                        for name, each in runs.items())] for op, runs in raw["compared"].items()])
    return "\n\n".join([
        sizes, "Longer runs with %s keys:" % figures.count(COMPARED_KEYS),
        comparison.table({"map-%s, 50 x 16" % op: runs for op, runs in raw["compared"].items()}, _rate), memory,
        "The slowest second completed %s puts." % figures.count(_slowest_second(raw)),
        "Under that load, `vxc map keys --limit 1` took %(scan_ms).0f ms. The node was ready %(killed_s).1f s after "
        "`kill -9` and %(stopped_s).1f s after a clean shutdown. Its first gets, from LMDB, took %(get_cpu_us).2f µs "
        "of CPU time each." % _restart_figures(raw)])


def summary(raw: Results) -> figures.Summary:
    rows: figures.Summary = {
        figures.count(size["keys"]): {"put_rate": _rate([size["put"]]), "put_cpu_us": turns.cpu_us([size["put"]]),
                                      "get_rate": _rate([size["get"]]), "memory_mb": size["memory"] / 1e6,
                                      "cached": size["cached"], "file_mb": size["file_bytes"] / 1e6}
        for size in raw["sizes"]}
    rows |= {"map-" + op: comparison.summary(runs, _rate) for op, runs in raw["compared"].items()}
    rows["restarts"] = _restart_figures(raw)
    return rows | {"puts": {"slowest_rate": _slowest_second(raw), "memory_mb": _memory_mb(raw, "put", "ours"),
                            "valkey_memory_mb": _memory_mb(raw, "put", "valkey")}}
