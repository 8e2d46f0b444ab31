"""The portable node: its size, start and memory, its CPU time beside the native node, and the waits of a developer."""
import copy
import os
import statistics
from typing import Any

import figures
import java_starts
from java_starts import HAZELCAST, HAZELCAST_LISTED, NODE, PORTABLE
from programs import Vxcd, quiesce, status_bytes

NAME, TITLE = "portable", "Portable node"
PEERS = ["hazelcast"]
JAR_MB_MAX, START_CPU_S_MAX, IDLE_MB_MAX, TEST_MS_MAX = 1.5, 2, 128, 200
KEYS = 10_000
OPERATIONS = ["map-put", "map-get"]
STARTS = {"empty": "an empty data directory", "restart": "%s keys" % figures.count(KEYS)}


def _portable_node(ctx: Any) -> Vxcd:
    programs = copy.copy(ctx)
    programs.program = lambda name: os.path.join(NODE, name) if name == "vxcd" else ctx.program(name)
    return Vxcd(programs, PORTABLE, options=("--port", "0", "--i-accept-plaintext-on", "127.0.0.1"))


def _starts(ctx: Any) -> dict[str, list[dict]]:
    def observe(node: Vxcd) -> dict:
        cpu_s = node.cpu_seconds()
        quiesce(node)
        return {"cpu_s": cpu_s, "ready_s": node.ready_s, "idle_mb": status_bytes(node.pid, "VmRSS") / 1e6}

    starts: dict[str, list[dict]] = {name: [] for name in STARTS}
    for _ in range(ctx.runs):
        node = _portable_node(ctx)
        starts["empty"].append(observe(node))
        node.fill(ctx.keys(KEYS))
        node.stop()
        node.start()
        starts["restart"].append(observe(node))
        node.remove()
    return starts


def _cpu_us(ctx: Any, node: Vxcd, op: str) -> float:
    before = node.cpu_seconds()
    result = node.load(op, connections=4, pipeline=16, keys=ctx.keys(KEYS), **ctx.length(1))
    quiesce(node)
    return (node.cpu_seconds() - before) * 1e6 / result["operations"]


def _cpu_ratios(ctx: Any) -> dict[str, list[float]]:
    """The nodes take turns. The first round warms up the JIT compiler."""
    portable, native = _portable_node(ctx), Vxcd(ctx, "native")
    for node in (portable, native):
        node.fill(ctx.keys(KEYS))
    ratios = {op: [_cpu_us(ctx, portable, op) / _cpu_us(ctx, native, op) for _ in range(1 + ctx.runs)][1:]
              for op in OPERATIONS}
    for node in (portable, native):
        node.remove()
    return ratios


def measure(ctx: Any) -> dict:
    ctx.step("building the Java programs")
    java_starts.build(ctx)
    ctx.step("starts")
    raw: dict = {"jar_mb": os.path.getsize(os.path.join(NODE, "vxcd.jar")) / 1e6, "starts": _starts(ctx)}
    ctx.step("CPU time per operation")
    raw["cpu_ratios"] = _cpu_ratios(ctx)
    ctx.step("clustered Vert.x")
    kinds = [PORTABLE, HAZELCAST, HAZELCAST_LISTED] if "hazelcast" in ctx.peers else [PORTABLE]
    raw["clustered_s"] = {kind: [] for kind in kinds}
    for kind in kinds * ctx.runs:
        raw["clustered_s"][kind].append(java_starts.clustered_seconds(ctx, kind))
    ctx.step("isolated tests")
    raw["tests_ms"] = {size: java_starts.test_durations_ms(ctx, name)
                       for size, name in java_starts.TEST_CLASSES.items()}
    return raw


def summary(raw: dict) -> figures.Summary:
    return {"jar": {"mb": raw["jar_mb"]},
            **{name: {key: figures.median([run[key] for run in runs]) for key in runs[0]}
               for name, runs in raw["starts"].items()},
            **{row: {name: figures.median(values) for name, values in raw[row].items()}
               for row in ("cpu_ratios", "clustered_s")},
            **{size: {"first_s": durations[0] / 1000, "later_ms": statistics.mean(durations[1:])}
               for size, durations in raw["tests_ms"].items()}}


def targets(raw: dict) -> list[dict]:
    rows = summary(raw)
    found = [figures.less_than("size of the portable node's jar", raw["jar_mb"], JAR_MB_MAX, "MB")]
    for name, text in STARTS.items():
        found += [figures.less_than("CPU time to start with " + text, rows[name]["cpu_s"], START_CPU_S_MAX, "s"),
                  figures.less_than("resident memory, idle with " + text, rows[name]["idle_mb"], IDLE_MB_MAX, "MB")]
    if HAZELCAST in rows["clustered_s"]:
        found.append(figures.less_than("time to a clustered Vert.x, against Hazelcast's", rows["clustered_s"][PORTABLE],
                                       rows["clustered_s"][HAZELCAST], "s"))
    return found + [figures.less_than("isolated test with %s, after the first" % size, rows[size]["later_ms"],
                                      TEST_MS_MAX, "ms") for size in raw["tests_ms"]]


def render(raw: dict) -> str:
    def table(heads: list[str], rows: dict[str, list[float]]) -> str:
        return figures.table(heads, [[name, *map(figures.digits, values)] for name, values in rows.items()])

    def ranges(head: str, runs: dict[str, list[float]]) -> str:
        return table([head, "median", "lowest", "highest"],
                     {name: [figures.median(values), min(values), max(values)] for name, values in runs.items()})

    rows = summary(raw)
    return "\n\n".join([
        table(["start with", "CPU seconds", "seconds", "resident MB, idle"],
              {text: [rows[name][key] for key in ("cpu_s", "ready_s", "idle_mb")] for name, text in STARTS.items()}),
        ranges("server CPU relative to the native node, 4 x 16", raw["cpu_ratios"]),
        ranges("seconds from process start to a clustered Vert.x", raw["clustered_s"]),
        table(["empty test with", "first, s", "later ones, mean ms", "slowest ms"],
              {size: [rows[size]["first_s"], rows[size]["later_ms"], max(durations[1:])]
               for size, durations in raw["tests_ms"].items()})])
