"""A minute of durable puts: each second's rate, the bounds, and what is left to drain."""
import json
import subprocess
import time

import figures
from programs import BenchError, Vxcd, anonymous_bytes, output_of, spawn
from valkey_server import Valkey

NAME, TITLE = "endurance", "Sustained writes"
KEYS, PIPELINE, CONNECTIONS, VALUE_SIZE = 1_000_000, 16, 50, 64
WARM_UP = 10  # seconds that the rate of the last fifty leaves out
MEMORY_BOUNDS = ("inflight", "held", "uncommitted_log", "log_memory", "clean_rows", "dirty_rows",
                 "event_history")


def watch_bounds(node, seen):
    """Adds the highest use of each bound so far, and the highest anonymous memory, to `seen`."""
    status = json.loads(output_of(node.command("--timeout", "30s", "status", "-o", "json")))
    used = 0
    for name, bound in status["bounds"].items():
        kept = seen["bounds"].setdefault(name, {"limit": bound["limit"], "unit": bound["unit"], "used": 0})
        kept["used"] = max(kept["used"], bound["used"])
        used += bound["used"] if name in MEMORY_BOUNDS else 0
    anonymous = anonymous_bytes(node.pid)
    seen["anonymous"] = max(seen.get("anonymous", 0), anonymous)
    # Beyond what the bounds account for: both are read one after the other under load.
    seen["beyond"] = max(seen.get("beyond", 0), anonymous - used)


def _ours(ctx, seconds):
    node, seen = Vxcd(ctx, "ours"), {"bounds": {}}
    node.fill(ctx.keys(KEYS), VALUE_SIZE)
    load = spawn(node.bench_command("map-put", connections=CONNECTIONS, pipeline=PIPELINE, seconds=seconds,
                                    keys=ctx.keys(KEYS), value_size=VALUE_SIZE),
                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    while load.poll() is None:
        watch_bounds(node, seen)
        time.sleep(0.5)
    if load.returncode != 0:
        raise BenchError("the load failed: " + load.stderr.read())
    result = json.loads(load.stdout.read())
    drain = node.drain()
    node.remove()
    return {"per_second": result["per_second"], "stall_us": result["stall_us"], "p99_us": result["p99_us"],
            "drain_s": drain, **seen}


def _valkey(ctx, seconds):
    valkey, rates = Valkey(ctx), []
    valkey.fill(ctx.keys(KEYS), VALUE_SIZE)
    load = spawn(valkey.load_command("map-put", connections=CONNECTIONS, pipeline=PIPELINE, seconds=seconds,
                                     keys=ctx.keys(KEYS), value_size=VALUE_SIZE), stdout=subprocess.DEVNULL)
    began = at = time.monotonic()
    before = valkey.commands_total()
    for second in range(1, seconds + 1):
        time.sleep(max(0, began + second - time.monotonic()))
        calls, now = valkey.commands_total(), time.monotonic()
        rates.append((calls - before) / (now - at))
        before, at = calls, now
    if load.wait() != 0:
        raise BenchError("valkey_load exited with status %d" % load.returncode)
    valkey.remove()
    return {"per_second": rates}


def measure(ctx):
    seconds = ctx.seconds(60)
    ctx.step("%d s of map-put" % seconds)
    raw = {"seconds": seconds, "ours": _ours(ctx, seconds)}
    if "valkey" in ctx.peers:
        ctx.step("%d s of Valkey SET" % seconds)
        raw["valkey"] = _valkey(ctx, seconds)
    return raw


def _last_rate(rates, extra_seconds=0.0):
    """Of the last seconds, the drain that they leave behind included."""
    last = rates[WARM_UP:] or rates
    return sum(last) / (len(last) + extra_seconds)


def targets(raw):
    ours, found = raw["ours"], []
    if "valkey" in raw:
        found.append(figures.at_least(
            "map-put, last %d s including the final LMDB commit, relative to Valkey SET"
            % len(ours["per_second"][WARM_UP:] or ours["per_second"]),
            _last_rate(ours["per_second"], ours["drain_s"]) / _last_rate(raw["valkey"]["per_second"]), 1.0, "times"))
    fullest = max(b["used"] / b["limit"] for b in ours["bounds"].values())
    found.append(figures.at_most("highest use of a limit in `vxc status`", 100 * fullest, 100, "%"))
    allowed = sum(ours["bounds"][name]["limit"] for name in MEMORY_BOUNDS)
    found.append(figures.less_than("anonymous memory under load, compared with the memory limits plus 100 MB",
                                   ours["anonymous"] / 1e6, 100 + allowed / 1e6, "MB"))
    return found


def render(raw):
    ours, theirs = raw["ours"], raw.get("valkey")
    rows = [["after warm-up", figures.count(_last_rate(ours["per_second"])),
             figures.count(_last_rate(theirs["per_second"])) if theirs else "–"],
            ["including the final commit", figures.count(_last_rate(ours["per_second"], ours["drain_s"])), "–"],
            ["slowest second", figures.count(min(ours["per_second"])),
             figures.count(min(theirs["per_second"])) if theirs else "–"]]
    text = figures.table(["operations per second", "map-put", "Valkey SET"], rows)
    text += "\n\nThe final LMDB commit finished %.2f s after the last put. The longest stall was %.0f ms.\n" \
        % (ours["drain_s"], ours["stall_us"] / 1000)
    text += "\nAnonymous memory peaked at %s. At most %s was not accounted for by a limit.\n" \
        % (figures.mb(ours["anonymous"]), figures.mb(ours["beyond"]))
    text += "\nThousands of operations in each second:\n\n```\nmap-put    %s\n" % _seconds(ours["per_second"])
    if theirs:
        text += "Valkey SET %s\n" % _seconds(theirs["per_second"])
    text += "```\n\nPeak use of the limits in `vxc status`:\n\n"
    text += figures.table(["name", "peak", "limit", "unit"],
                          [[name, figures.count(b["used"]), figures.count(b["limit"]), b["unit"]]
                           for name, b in ours["bounds"].items()])
    return text


def _seconds(rates, per_line=20):
    cells = ["%4.0f" % (rate / 1000) for rate in rates]
    lines = ["".join(cells[i:i + per_line]) for i in range(0, len(cells), per_line)]
    return ("\n" + " " * 11).join(lines)
