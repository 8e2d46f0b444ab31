"""Vert.x workloads at production size: many consumers, applications and watchers on three nodes with little memory."""
import collections
import functools
import glob
import os
import shutil
import subprocess

import figures
import growth_loads as loads
import vertx_clusters
from observed_cluster import MEMORY_MIB
from programs import BenchError, end_all

NAME, TITLE = "growth", "Vert.x workloads at production size"
PEERS = {"hazelcast": vertx_clusters.Hazelcast, "infinispan": vertx_clusters.Infinispan}
FULL = {"few": 10_000, "many": 80_000, "joining": 2_000, "joining_released": 1_000, "fleet": 200, "addresses": 50,
        "restarts_released": 10, "puts": 1_000_000, "watching": 100, "watchers": 10_000, "events": 1_000,
        "registrations": 200_000, "users": 20}
QUICK = {"few": 200, "many": 600, "joining": 50, "joining_released": 50, "fleet": 10, "addresses": 5,
         "restarts_released": 2, "puts": 5_000, "watching": 1, "watchers": 100, "events": 300,
         "registrations": 2_000, "users": 4}
RUNS_MAX = 3  # one run of all loads takes minutes
LOOP_MS_MAX = 50
MIB = 1 << 20

# `has_targets`: false for what is measured once, for comparison only.
Row = collections.namedtuple("Row", "key title load has_targets", defaults=[True])


def _rows(sizes, peers):
    n = {name: figures.count(size) for name, size in sizes.items()}
    load, rows = functools.partial, []
    for size in "few", "many":
        rows += [Row(size + " shared", "%s consumers on one address" % n[size],
                     load(loads.consumers, count=sizes[size], shared=True)),
                 Row(size + " separate", "%s consumers on separate addresses" % n[size],
                     load(loads.consumers, count=sizes[size], shared=False))]
    restart = load(loads.rolling_restart, count=sizes["fleet"], addresses=sizes["addresses"])
    puts = load(loads.puts, count=sizes["puts"], applications=sizes["watching"])
    watches = figures.count(sizes["watching"] * loads.WATCHES_PER_APPLICATION)
    return rows + [
        Row("join", "%(joining)s applications join together" % n, load(loads.join, count=sizes["joining"])),
        Row("restart", "rolling restart of %(fleet)s applications that share %(addresses)s addresses" % n,
            load(restart, restarts=sizes["fleet"])),
        Row("watched", "%s puts with %s watches on other keys" % (n["puts"], watches), load(puts, watched=True)),
        Row("unwatched", "%(puts)s puts without watches" % n, load(puts, watched=False)),
        Row("watchers", "%(events)s puts to a map with %(watchers)s watchers" % n,
            load(loads.watchers, count=sizes["watchers"], events=sizes["events"])),
        Row("close", "a session with %(registrations)s registrations closes" % n,
            load(loads.close_session, registrations=sizes["registrations"], applications=sizes["users"])),
        Row("join released", "full lists: %(joining_released)s applications join together" % n,
            load(loads.join, count=sizes["joining_released"], released=True), False),
        Row("restart released", "full lists: restart of %(restarts_released)s of %(fleet)s applications" % n,
            load(restart, restarts=sizes["restarts_released"], released=True), False),
    ] + [Row(peer, "%s: %s consumers on one address" % (PEERS[peer].NAME, n["few"]),
             load(loads.consumers, count=sizes["few"], shared=True, kind=PEERS[peer]), False) for peer in peers]


def _keep_logs(ctx, row):
    directory = os.path.join(ctx.folder, "growth-logs", row.key.replace(" ", "-"))
    os.makedirs(directory, exist_ok=True)
    for log in glob.glob(os.path.join(glob.escape(ctx.work), "*.log")):
        shutil.copy(log, directory)
    ctx.step("the load had failures; the logs are in %s" % directory)


def _run(ctx, row):
    """A load that does not finish is a result too."""
    try:
        found = row.load(ctx)
    except (BenchError, OSError, subprocess.TimeoutExpired) as error:
        found = {"error": str(error).splitlines()[0][:200]}
    end_all()
    if any(found.get(problem) for problem in ("error", "failures", "elections", "incomplete")):
        _keep_logs(ctx, row)
    shutil.rmtree(ctx.work)
    os.makedirs(ctx.work)
    return found


def measure(ctx):
    peers = [peer for peer in PEERS if peer in ctx.peers]
    raw = {"sizes": QUICK if ctx.quick else FULL, "peers": peers, "runs": collections.defaultdict(list)}
    ctx.step("building the Vert.x nodes")
    vertx_clusters.build([loads.Ours] + [PEERS[peer] for peer in peers])
    runs = min(RUNS_MAX, ctx.runs)
    for run in range(runs):
        for row in _rows(raw["sizes"], peers):
            if row.has_targets or run == 0:
                ctx.step("%s, run %d of %d" % (row.title, run + 1, runs if row.has_targets else 1))
                raw["runs"][row.key].append(_run(ctx, row))
    return raw


def _finished(raw, key):
    return all("error" not in run for run in raw["runs"][key])


def _median(raw, key, figure):
    return figures.median([run[figure] for run in raw["runs"][key]])


def _worst(runs, figure):
    """Of all runs and, where each node has its own figure, of all nodes."""
    return max(max(run[figure]) if isinstance(run[figure], list) else run[figure] for run in runs)


def _failed(runs):
    return sum(sum(run["failures"].values()) for run in runs)


def _load_targets(raw):
    """Yields the key of a row and one of its targets."""
    def cpu_ratio(key, base):
        return _median(raw, key, "cpu_s") / max(_median(raw, base, "cpu_s"), 0.01)  # a quick run may measure 0

    def finished(*keys):
        return all(_finished(raw, key) for key in keys)

    for size in "few", "many":
        key = size + " shared"
        if finished(key, size + " separate"):
            yield key, figures.at_most("server CPU, relative to separate addresses",
                                       cpu_ratio(key, size + " separate"), 2, "x")
    peers = [_median(raw, peer, "seconds") for peer in raw["peers"] if finished(peer)]
    if peers and finished("few shared"):
        yield "few shared", figures.at_least("speed, relative to the best peer",
                                             min(peers) / _median(raw, "few shared", "seconds"), 10, "x")
    if finished("join"):
        yield "join", figures.less_than("server CPU", _median(raw, "join", "cpu_s"), 5, "s")
    if finished("restart"):
        yield "restart", figures.less_than("sent per departure",
                                           _worst(raw["runs"]["restart"], "departure_bytes") / 1e6, 2, "MB")
    if finished("watched", "unwatched"):
        yield "watched", figures.at_most("server CPU, relative to no watches", cpu_ratio("watched", "unwatched"),
                                         1.2, "x")
    if finished("watchers"):
        yield "watchers", figures.at_most("watchers that missed an event",
                                          _worst(raw["runs"]["watchers"], "incomplete"), 0)


def targets(raw):
    rows = [row for row in _rows(raw["sizes"], raw["peers"]) if row.has_targets]
    titles = {row.key: row.title for row in rows}
    # A load with failed calls has done less work than intended, so its figure proves nothing.
    found = [{**target, "figure": "%s: %s" % (titles[key], target["figure"]),
              "reached": target["reached"] and not _failed(raw["runs"][key])} for key, target in _load_targets(raw)]
    all_runs = [run for row in rows for run in raw["runs"][row.key]]
    runs = [run for run in all_runs if "error" not in run]
    found.append(figures.at_most("all Vert.x workloads: runs that did not finish", len(all_runs) - len(runs), 0))
    if runs:
        found += [
            figures.at_most("all Vert.x workloads: elections", sum(run["elections"] for run in runs), 0),
            figures.at_most("all Vert.x workloads: failed calls", _failed(runs), 0),
            figures.at_most("all Vert.x workloads: peak anonymous memory of a node",
                            _worst(runs, "anonymous_bytes") / MIB, MEMORY_MIB, "MiB"),
            figures.less_than("all Vert.x workloads: loop CPU between two ping replies",
                              _worst(runs, "loop_ms"), LOOP_MS_MAX, "ms")]
    return found


def _cells(raw, row):
    runs = raw["runs"][row.key]
    if not _finished(raw, row.key):
        return ["not finished"] + [""] * 7
    seconds, failed = figures.digits(_median(raw, row.key, "seconds")), figures.count(_failed(runs))
    if row.key in PEERS:
        return [seconds, "", "", "", failed, "", "", ""]
    resident = [max(node) / MIB for node in zip(*(run["resident_bytes"] for run in runs))]
    return [seconds, figures.digits(_median(raw, row.key, "cpu_s")),
            figures.digits(_median(raw, row.key, "event_bytes") / 1e6, 1) if "event_bytes" in runs[0] else "",
            sum(run["elections"] for run in runs), failed, " / ".join(map(figures.count, resident)),
            figures.count(_worst(runs, "anonymous_bytes") / MIB), figures.digits(_worst(runs, "loop_ms"), 1)]


def _problems(raw, rows):
    for row in rows:
        reasons = collections.Counter()
        for run in raw["runs"][row.key]:
            reasons.update([run["error"]] if "error" in run else run["failures"])
        for reason, count in reasons.most_common(3):
            yield "* %s: %s (%s times)" % (row.title, reason, figures.count(count))


def render(raw):
    rows = _rows(raw["sizes"], raw["peers"])
    parts = [figures.table(["load", "time, s", "server CPU, s", "events, MB", "elections", "failed calls",
                            "peak resident memory per node, MiB", "peak anonymous memory, MiB", "longest loop CPU, ms"],
                           [[row.title, *_cells(raw, row)] for row in rows])]
    departures = ["%s MB with %s" % (figures.digits(_worst(raw["runs"][key], "departure_bytes") / 1e6), what)
                  for key, what in (("restart", "deltas"), ("restart released", "full lists"))
                  if _finished(raw, key) and not _failed(raw["runs"][key])]
    if departures:
        parts.append("One departure in the rolling restart sends at most %s." % " and ".join(departures))
    problems = list(_problems(raw, rows))
    if problems:
        parts.append("Failures:\n\n" + "\n".join(problems))
    return "\n\n".join(parts)


def summary(raw: dict) -> figures.Summary:
    keys = ["few shared", "many shared", "many separate", "close", *PEERS]
    for key in [*keys, "restart"]:
        if not _finished(raw, key) or _failed(raw["runs"][key]):
            raise BenchError('the workload "%s" had failures; see the report' % key)
    fleet = raw["sizes"]["fleet"]
    return {"seconds": {key: _median(raw, key, "seconds") for key in keys},
            "restart": {"applications": fleet, "addresses": raw["sizes"]["addresses"],
                        "cpu_ms": 1000 * _median(raw, "restart", "cpu_s") / fleet,
                        "event_mb": _median(raw, "restart", "event_bytes") / 1e6 / fleet}}
