"""A standby in another site: 100 ms each way and one packet of a hundred lost. Needs root, for a network of its own."""
import json
import os
import subprocess
import sys
import time

import figures
from programs import BenchError, bench_arguments, spawn

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "..", "cluster"))
import cluster as machines  # noqa: E402  # pylint: disable=wrong-import-position

NAME, TITLE = "far_standby", "Remote standby"
KEYS, VALUE_SIZE, SECONDS = 100_000, 64, 10
CONNECTIONS = 16  # with one put under way on each: every put is an entry of its own
DELAY_US, LOSS_PER_MILLE = 100_000, 10
LOOK_S = 0.1  # between two looks at how far both are


def _applied(pair, node):
    """0 while it does not answer."""
    status = machines.told(pair.client("status", "-o", "json", endpoints=pair.network.endpoint(node.number)))
    return status["applied_index"] if status else 0


def _load(ctx, pair, voter):
    command = [ctx.program("vxc"), "-e", pair.network.endpoint(voter.number),
               *bench_arguments("map-put", {"connections": CONNECTIONS, "pipeline": 1, "keys": ctx.keys(KEYS),
                                            "seconds": ctx.seconds(SECONDS), "value_size": VALUE_SIZE})]
    return spawn(pair.network.inside(pair.network.clients) + command, stdout=subprocess.PIPE, text=True)


def _result(load):
    out, _ = load.communicate()
    if load.returncode != 0:
        raise BenchError("the load failed")
    result = json.loads(out)
    return {key: result[key] for key in ("ops_per_second", "p50_us", "p99_us")}


def _oldest(pair, voter, standby, load):
    """The longest time for which the standby lacked an entry that the voter had applied."""
    seen, oldest = [], 0.0
    while load.poll() is None:
        seen.append((time.monotonic(), _applied(pair, voter)))
        there, now = _applied(pair, standby), time.monotonic()
        seen = [look for look in seen if look[1] > there]
        oldest = max(oldest, now - seen[0][0] if seen else 0.0)
        time.sleep(LOOK_S)
    return oldest


def _level(pair, voter, standby):
    wanted = _applied(pair, voter)
    machines.until(lambda: _applied(pair, standby) >= wanted, 60, "the standby to catch up")


def measure(ctx):
    if os.geteuid() != 0:
        raise BenchError("far_standby needs network namespaces: run it as root")
    pair = machines.Cluster(os.path.join(ctx.work, "far"), os.path.dirname(ctx.program("vxcd")), 2, seed=1)
    runs = []
    try:
        pair.add_later()
        voter, standby = pair.nodes.values()
        voter.start()
        standby.start()
        machines.until(pair.writes, 20, "the voter accepts writes")
        added = pair.client("member", "add", pair.network.endpoint(standby.number), "--id", str(standby.number),
                            "--standby", "--no-wait")
        if added.returncode != 0:
            raise BenchError("member add: " + added.stderr)
        for run in range(ctx.runs):
            ctx.step("run %d of %d" % (run + 1, ctx.runs))
            pair.network.heal()
            _level(pair, voter, standby)
            near = _result(_load(ctx, pair, voter))
            pair.network.both(voter.number, standby.number, delay=DELAY_US, loss=LOSS_PER_MILLE)
            _level(pair, voter, standby)
            load = _load(ctx, pair, voter)
            oldest = _oldest(pair, voter, standby, load)
            runs.append({"near": near, "far": _result(load), "oldest_s": oldest})
    finally:
        pair.close()
    return {"runs": runs}


def _median(raw, phase, key):
    return figures.median([run[phase][key] for run in raw["runs"]])


def _age(raw):
    return figures.median([run["oldest_s"] for run in raw["runs"]])


def targets(raw):
    return [figures.at_most("remote standby (100 ms, 1 % loss): peak replication lag", _age(raw), 1, "s"),
            figures.at_least("remote standby: put throughput, relative to a local standby",
                             _median(raw, "far", "ops_per_second") / _median(raw, "near", "ops_per_second"), 0.9,
                             "times"),
            figures.at_most("remote standby: put p99, relative to a local standby",
                            _median(raw, "far", "p99_us") / _median(raw, "near", "p99_us"), 1.2, "times")]


def render(raw):
    text = "One voter and one standby. The remote link has a delay of %d ms each way and %g %% packet loss. " \
        "Each of %d clients has one put in flight. The peak replication lag was %s s.\n\n" \
        % (DELAY_US / 1000, LOSS_PER_MILLE / 10, CONNECTIONS, figures.digits(_age(raw)))
    return text + figures.table(
        ["standby", "puts per second", "p50 µs", "p99 µs"],
        [[name, figures.spread([run[phase]["ops_per_second"] for run in raw["runs"]]),
          figures.count(_median(raw, phase, "p50_us")), figures.count(_median(raw, phase, "p99_us"))]
         for name, phase in (("local", "near"), ("remote", "far"))])


def summary(raw: dict) -> figures.Summary:
    rows: figures.Summary = {phase: {"rate": _median(raw, phase, "ops_per_second"),
                                     "p99_us": _median(raw, phase, "p99_us")} for phase in ("near", "far")}
    return rows | {"lag": {"seconds": _age(raw)}}
