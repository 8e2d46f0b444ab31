"""kill -9 of the primary, again and again: how long until a client's writes are acknowledged again."""
import time

import figures
from clusters import VxcdCluster
from write_probe import EVERY_MS, Probe

NAME, TITLE = "failover", "Failover"
KILLS = 100


def measure(ctx):
    kills = 3 if ctx.quick else KILLS
    cluster = VxcdCluster(ctx)
    probe, gaps = Probe(ctx, cluster.endpoints), []
    for number in range(kills):
        if number % 10 == 0:
            ctx.step("kill %d of %d" % (number + 1, kills))
        cluster.settle()
        probe.await_write(time.monotonic_ns())
        primary = cluster.nodes[cluster.primary()]
        at = time.monotonic_ns()
        primary.kill()
        gaps.append((probe.await_write(at) - at) / 1e6)
        primary.start()
    probe.stop()
    cluster.stop()
    return {"gaps_ms": gaps, "writes": len(probe.writes), "failed": probe.failed}


def targets(raw):
    return [figures.at_most("time until writes resume after kill -9 of the primary, p99 of %d"
                            % len(raw["gaps_ms"]), figures.percentile(raw["gaps_ms"], 99) / 1000, 1, "s")]


def render(raw):
    gaps = raw["gaps_ms"]
    rows = [[text, figures.digits(value, 0)] for text, value in (
        ("median", figures.median(gaps)), ("p90", figures.percentile(gaps, 90)), ("p99", figures.percentile(gaps, 99)),
        ("longest", max(gaps)), ("shortest", min(gaps)))]
    text = figures.table(["time from kill -9 until a new write is acknowledged", "ms"], rows)
    text += "\n\nThe primary of three nodes was killed %s times while one client wrote every %d ms. " \
        % (figures.count(len(gaps)), EVERY_MS)
    return text + "Of %s writes, %s failed after all retries." \
        % (figures.count(raw["writes"] + raw["failed"]), figures.count(raw["failed"]))


def summary(raw: dict) -> figures.Summary:
    gaps = raw["gaps_ms"]
    return {"gap_ms": {"median": figures.median(gaps), "p99": figures.percentile(gaps, 99), "max": max(gaps)},
            "counts": {"kills": len(gaps), "writes": raw["writes"] + raw["failed"], "failed": raw["failed"]}}
