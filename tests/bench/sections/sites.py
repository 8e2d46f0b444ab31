"""Two sites, 100 ms apart with 1 % packet loss: replication lag, its cost, switchover and failover. Needs root."""
import subprocess
import time
from typing import Any

import figures
import site_lag
import two_sites
from programs import BenchError
from two_sites import DELAY_MS, LOSS_PERCENT, PacedLoad
from write_probe import Probe

NAME, TITLE = "sites", "Two sites"
WARM_UP_SECONDS = 5  # for TCP slow start
PACED_SECONDS, UNTHROTTLED_SECONDS = 15, 5
SETTLE_SECONDS = 5  # observed before and after a switchover
OUTAGE_SECONDS = {"immediate": 0, "delayed": 30}  # before the command; after 30 s, clients are at their maximum backoff
DELAYED_RUNS_MAX = 3  # each waits for the whole outage, and they differ little
ROUND_TRIP_MS = 2 * DELAY_MS
SECOND_NS = 10**9

Results = dict[str, Any]


def _site_command(cluster: Any, *words: str) -> tuple[int, int]:
    """Runs `vxc site …` in site b. Returns its start and end."""
    nodes = cluster.sites["b"]
    start = time.monotonic_ns()
    done: subprocess.CompletedProcess = cluster.client("site", *words, place=nodes[0].number,
                                                       endpoints=cluster.endpoints(nodes))
    if done.returncode != 0:
        raise BenchError("vxc site %s: status %d: %s" % (" ".join(words), done.returncode, done.stderr.strip()))
    return start, time.monotonic_ns()


def _probe(ctx: Any, cluster: Any, site: str) -> Probe:
    """A client in that site, which is given only the addresses of site a."""
    probe = Probe(ctx, cluster.endpoints(cluster.sites["a"]), cluster.network.inside(cluster.sites[site][-1].number))
    probe.await_write(0)
    return probe


def _steady_state(ctx: Any, seed: int, remote: bool) -> Results:
    with two_sites.started(ctx, seed, remote) as cluster:
        with PacedLoad(ctx, cluster) as load:
            time.sleep(ctx.seconds(WARM_UP_SECONDS))
            load.report()
            lag = site_lag.sample(cluster, ctx.seconds(PACED_SECONDS))  # also when local, for an equal load
            paced = load.report()
        cluster.await_applied(cluster.sites["b"])
        unthrottled = two_sites.unthrottled(ctx, cluster, ctx.seconds(UNTHROTTLED_SECONDS))
        start = time.monotonic()
        cluster.await_applied(cluster.sites["b"])
        return {"lag": lag, "paced": paced, "unthrottled": unthrottled, "drain_s": time.monotonic() - start}


def _switchover(ctx: Any, seed: int) -> Results:
    with two_sites.started(ctx, seed) as cluster, PacedLoad(ctx, cluster) as load:
        probes = {site: _probe(ctx, cluster, site) for site in cluster.sites}
        time.sleep(ctx.seconds(WARM_UP_SECONDS))
        load.report()
        time.sleep(ctx.seconds(SETTLE_SECONDS))
        start, end = _site_command(cluster, "switchover", "b")
        settle_ns = ctx.seconds(SETTLE_SECONDS) * SECOND_NS
        found: Results = {"command_s": (end - start) / SECOND_NS}
        for site, probe in probes.items():
            found["pause_%s_s" % site] = probe.longest_gap(start, end + settle_ns) / SECOND_NS
        # The writes of this client cross the lossy link anyway, which causes pauses without a switchover.
        found["baseline_b_s"] = probes["b"].longest_gap(start - settle_ns, start) / SECOND_NS
        found["failed"] = load.report()["failed"] + sum(probe.failed for probe in probes.values())
        for probe in probes.values():
            probe.stop()
        if cluster.primary() not in cluster.sites["b"]:
            raise BenchError("the primary is not in site b after the switchover")
        return found


def _failover(ctx: Any, seed: int, outage_seconds: int) -> Results:
    with two_sites.started(ctx, seed) as cluster:
        with PacedLoad(ctx, cluster):
            probe = _probe(ctx, cluster, "b")
            time.sleep(ctx.seconds(WARM_UP_SECONDS))
            cluster.cut("a", "b")  # first, so that site b sees no connection close
            for node in cluster.sites["a"]:
                node.kill()
        time.sleep(min(outage_seconds, ctx.seconds(outage_seconds)))
        start, end = _site_command(cluster, "failover", "b", "--yes")
        written = probe.await_write(start)
        probe.stop()
        return {"command_s": (end - start) / SECOND_NS, "write_s": (written - start) / SECOND_NS}


def measure(ctx: Any) -> Results:
    raw: Results = {name: [] for name in ("local", "remote", "switchover", *OUTAGE_SECONDS)}
    for seed in range(1, ctx.runs + 1):
        ctx.step("run %d of %d" % (seed, ctx.runs))
        for name in ("local", "remote") if seed % 2 else ("remote", "local"):
            raw[name].append(_steady_state(ctx, seed, name == "remote"))
        raw["switchover"].append(_switchover(ctx, seed))
        for name, seconds in OUTAGE_SECONDS.items():
            if seconds == 0 or seed <= DELAYED_RUNS_MAX:
                raw[name].append(_failover(ctx, seed, seconds))
    return raw


def _distribution(values: list[float]) -> dict[str, float]:
    return {"median": figures.median(values), "p99": figures.percentile(values, 99), "max": max(values)}


def _lag_ms(raw: Results, kind: str) -> dict[str, float]:
    """Of the samples of all runs."""
    return _distribution([value for run in raw["remote"] for value in run["lag"][kind]])


def _ratio(raw: Results, load: str, key: str) -> float:
    """Remote to local: the median of the pairs of consecutive runs."""
    return figures.median([remote[load][key] / local[load][key] for local, remote in zip(raw["local"], raw["remote"])])


def _seconds(raw: Results, name: str, key: str) -> dict[str, float]:
    values = [run[key] for run in raw[name]]
    return {"median": figures.median(values), "max": max(values)}


def _unserved(raw: Results) -> int:
    """Puts at the fixed rate that failed or were not sent: the other figures hold only if there are none."""
    return sum(run["paced"]["failed"] + run["paced"]["skipped"] for run in raw["local"] + raw["remote"])


def targets(raw: Results) -> list[dict]:
    lag = _lag_ms(raw, "command_ms")
    return [
        *(figures.less_than("remote site: replication lag in vxc site status, " + key, lag[key] / 1000, 0.5, "s")
          for key in ("median", "p99")),
        figures.at_most("remote site: failed or skipped puts at the fixed rate", _unserved(raw), 0),
        figures.at_least("remote site: put throughput, relative to local standbys",
                         _ratio(raw, "unthrottled", "ops_per_second"), 0.95, "times"),
        figures.at_most("remote site: put p99 at the fixed rate, relative to local standbys",
                        _ratio(raw, "paced", "p99_us"), 1.2, "times"),
        *(figures.at_most("switchover: longest write pause of a client in the %s site" % text,
                          _seconds(raw, "switchover", key)["max"], 1, "s")
          for text, key in (("old", "pause_a_s"), ("new", "pause_b_s"))),
        figures.at_most("switchover: failed writes", sum(run["failed"] for run in raw["switchover"]), 0),
        *(figures.at_most("site failover %d s after the outage began: longest time to the first write" % seconds,
                          _seconds(raw, name, "write_s")["max"], 2, "s") for name, seconds in OUTAGE_SECONDS.items()),
    ]


DURATIONS = {  # published row: experiment, key, text
    "switchover": ("switchover", "command_s", "switchover: duration of the command"),
    "pause a": ("switchover", "pause_a_s", "switchover: longest pause of a client in the old site"),
    "pause b": ("switchover", "pause_b_s", "switchover: longest pause of a client in the new site"),
    "baseline b": ("switchover", "baseline_b_s", "longest pause of that client before the switchover"),
    "failover delayed": ("delayed", "command_s", "failover after 30 s: duration of the command"),
    "write delayed": ("delayed", "write_s", "failover after 30 s: from the command to the first write"),
    "failover immediate": ("immediate", "command_s", "immediate failover: duration of the command"),
    "write immediate": ("immediate", "write_s", "immediate failover: from the command to the first write"),
}
LAGS = {"command_ms": "`vxc site status` in the active site", "primary_ms": "status of the primary",
        "observed_ms": "observed from outside"}


def summary(raw: Results) -> figures.Summary:
    return {**{kind: _lag_ms(raw, kind) for kind in LAGS},
            "ratio": {"throughput": _ratio(raw, "unthrottled", "ops_per_second"),
                      "p99": _ratio(raw, "paced", "p99_us")},
            "counts": {"switchover_failed": sum(run["failed"] for run in raw["switchover"])},
            **{row: _seconds(raw, name, key) for row, (name, key, _) in DURATIONS.items()}}


def lag_table(rows: figures.Summary) -> str:
    return figures.table(["replication lag in ms (round trips)", "median", "p99", "maximum"],
                         [[text, *("%s (%.1f)" % (figures.count(rows[kind][key]), rows[kind][key] / ROUND_TRIP_MS)
                                   for key in ("median", "p99", "max"))] for kind, text in LAGS.items()])


def duration_table(rows: figures.Summary) -> str:
    return figures.table(["seconds", "median", "maximum"],
                         [[text, *(figures.digits(rows[row][key]) for key in ("median", "max"))]
                          for row, (_, _, text) in DURATIONS.items()])


def _load_table(raw: Results) -> str:
    columns = [("paced", "ops_per_second"), ("paced", "p50_us"), ("paced", "p99_us"),
               ("unthrottled", "ops_per_second"), ("unthrottled", "p99_us")]
    return figures.table(
        ["standbys", "fixed rate: puts/s", "p50 µs", "p99 µs", "unthrottled: puts/s", "p99 µs", "catch-up after it, s"],
        [[name, *(figures.spread([run[load][key] for run in raw[name]]) for load, key in columns),
          figures.digits(_seconds(raw, name, "drain_s")["max"])] for name in ("local", "remote")])


def render(raw: Results) -> str:
    rows = summary(raw)
    return "\n\n".join(["Three voters and three standbys. The link between the sites has a delay of %d ms and %g %% "
                        "packet loss in each direction." % (DELAY_MS, LOSS_PERCENT),
                        lag_table(rows), _load_table(raw), duration_table(rows)])
