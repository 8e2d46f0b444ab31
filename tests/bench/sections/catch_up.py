"""An empty node joins three members with a large state, and then two: the duration, and the effect on clients."""
import json
import os
import statistics
import subprocess
import time

import figures
from clusters import VxcdCluster
from programs import BenchError, output_of, quiesce, spawn, until

NAME, TITLE = "catch_up", "Catch-up of a new member"
KEYS, VALUE_SIZE = 1_000_000, 1000  # 1 GB of values
LOAD = {"connections": 4, "pipeline": 1}  # clients that ask one by one: p99 is what they feel
SECONDS = 5  # of one load; they follow one another
WITHIN = 600  # seconds
PHASES = {"before": "three members", "during": "a fourth catches up (paced)", "four": "four members",
          "replacing": "a third catches up (not paced)"}


def _load(ctx, cluster):
    command = cluster.bench_command("mixed", seconds=ctx.seconds(SECONDS), keys=ctx.keys(KEYS),
                                    value_size=VALUE_SIZE, **LOAD)
    return spawn(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def _result(load):
    out, error = load.communicate()
    if load.returncode != 0:
        raise BenchError("the load failed: " + error.strip())
    result = json.loads(out)
    return {key: result[key] for key in ("ops_per_second", "p50_us", "p99_us")}


def _loads(ctx, cluster):
    return [_result(_load(ctx, cluster)) for _ in range(2)]


def _join(ctx, cluster):
    """Adds an empty member under load. Returns its id, the seconds until it is a voter, and the loads until then."""
    started = time.perf_counter()
    member, adding = cluster.add_member(WITHIN)
    loads = []
    while not loads or adding.poll() is None:
        load = _load(ctx, cluster)
        until(lambda: load.poll() is not None or adding.poll() is not None, WITHIN, "the node to catch up")
        seconds = time.perf_counter() - started
        loads.append(_result(load))
    if adding.returncode != 0 or cluster.members()[member]["role"] != "backup":
        raise BenchError("vxc member add exited with status %d" % adding.returncode)
    return member, seconds, loads


def _remove(cluster, member):
    output_of(cluster.command("member", "remove", str(member), "--yes"))
    cluster.nodes.pop(member).remove()


def measure(ctx):
    cluster = VxcdCluster(ctx)
    ctx.step("filling %s keys of %d bytes" % (figures.count(ctx.keys(KEYS)), VALUE_SIZE))
    cluster.fill(ctx.keys(KEYS), VALUE_SIZE)
    quiesce(cluster)
    ctx.step("client latency before the join")
    raw = {"state_bytes": ctx.keys(KEYS) * (VALUE_SIZE + 16), "before": _loads(ctx, cluster)}
    ctx.step("adding a fourth member")
    joined, raw["seconds"], raw["during"] = _join(ctx, cluster)
    raw["four"] = _loads(ctx, cluster)
    ctx.step("replacing one of three members")
    _remove(cluster, joined)
    _remove(cluster, min(set(cluster.nodes) - {cluster.primary()}))
    os.sync()
    _, raw["replacing_seconds"], raw["replacing"] = _join(ctx, cluster)
    cluster.stop()
    return raw


def _clients(runs):
    return {"rate": statistics.mean(run["ops_per_second"] for run in runs),
            "slowest_rate": min(run["ops_per_second"] for run in runs),
            "p99_us": figures.median([run["p99_us"] for run in runs]),
            "highest_p99_us": max(run["p99_us"] for run in runs)}


def _phases(raw: dict) -> figures.Summary:
    rows: figures.Summary = {phase: _clients(raw[phase]) for phase in PHASES}
    for row in rows.values():
        row["ratio"] = row["rate"] / rows["before"]["rate"]
        row["slowest_ratio"] = row["slowest_rate"] / rows["before"]["slowest_rate"]
    return rows


def summary(raw: dict) -> figures.Summary:
    rows = _phases(raw)
    return {"before": rows["before"], "during": rows["during"],
            "join": {"state_gb": raw["state_bytes"] / 1e9, "seconds": raw["seconds"],
                     "four_ratio": rows["four"]["ratio"], "replacing_ratio": rows["replacing"]["ratio"],
                     "replacing_seconds": raw["replacing_seconds"]}}


def targets(raw):
    return [figures.at_least("client throughput while a fourth member catches up, relative to before",
                             _phases(raw)["during"]["ratio"], 0.8, "times"),
            figures.at_least("the same in the slowest %d s" % SECONDS, _phases(raw)["during"]["slowest_ratio"], 0.6,
                             "times"),
            figures.at_most("time until an empty node replaces a voter, 1 GB of data", raw["replacing_seconds"], 10,
                            "s")]


def render(raw):
    rows = _phases(raw)
    text = "With %.2f GB of keys and values, an empty node became the fourth voter %.1f s after `vxc member add`, " \
        "and the third after %.1f s." % (raw["state_bytes"] / 1e9, raw["seconds"], raw["replacing_seconds"])
    text += "\n\nFour clients, each with one mixed request in flight, in consecutive runs of %d s:\n\n" % SECONDS
    return text + figures.table(
        ["", "operations per second", "relative", "slowest run, relative", "median p99 µs", "highest p99 µs"],
        [[name, figures.count(rows[phase]["rate"]), figures.digits(rows[phase]["ratio"]),
          figures.digits(rows[phase]["slowest_ratio"]), figures.count(rows[phase]["p99_us"]),
          figures.count(rows[phase]["highest_p99_us"])] for phase, name in PHASES.items()])
