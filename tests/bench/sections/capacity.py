"""What a write and an idle session cost the primary of three nodes. The capacity table in tuning.md is derived from
these figures."""
import contextlib
import time
from collections.abc import Iterator
from typing import Any

import figures
from applications import Fleet
from clusters import VxcdCluster
from programs import BenchError, Vxcd, anonymous_bytes, loop_cpu_ns, proc_field, quiesce, written_bytes

NAME, TITLE = "capacity", "Cost of writes and sessions"
KEYS, VALUE_SIZE, SECONDS = 100_000, 256, 10
PIPELINES = [1, 16]  # on each of 50 connections
SESSIONS, SESSIONS_QUICK = 10_000, 100
PING_INTERVAL_S = 1.25  # an eighth of the cluster manager's session timeout
PING_ROUNDS = 5


@contextlib.contextmanager
def _cost(node: Vxcd) -> Iterator[dict[str, float]]:
    """Yields a dict that has the totals when the block ends."""
    def totals() -> dict[str, float]:
        return {"loop_us": loop_cpu_ns(node.pid) / 1e3, "cpu_us": node.cpu_seconds() * 1e6,
                "written_bytes": written_bytes(node.pid), "write_calls": proc_field("%d/io" % node.pid, "syscw")}
    before = totals()
    found: dict[str, float] = {}
    yield found
    found.update({key: value - before[key] for key, value in totals().items()})


def _puts(ctx: Any, cluster: VxcdCluster, primary: Vxcd, pipeline: int) -> dict[str, float]:
    with _cost(primary) as cost:
        run = cluster.load("put", connections=50, pipeline=pipeline, keys=ctx.keys(KEYS), value_size=VALUE_SIZE,
                           **ctx.length(SECONDS))
        quiesce(cluster)
    return {"rate": run["ops_per_second"], **{key: total / run["operations"] for key, total in cost.items()}}


def _sessions(ctx: Any, primary: Vxcd) -> dict[str, float]:
    """The pings are spread evenly, because a burst would share its quorum confirmation and cost less."""
    count = SESSIONS_QUICK if ctx.quick else SESSIONS
    pings = count * (1 if ctx.quick else PING_ROUNDS)
    memory = anonymous_bytes(primary.pid)
    with contextlib.closing(Fleet(primary.endpoint)) as fleet:
        applications = fleet.opened(count)
        with _cost(primary) as cost:
            started, sent = time.monotonic(), 0
            while sent < pings:
                due = min(pings, int((time.monotonic() - started) * count / PING_INTERVAL_S) + 1)
                for number in range(sent, due):
                    applications[number % count].call("ping")
                sent = due
                fleet.run()
            seconds = time.monotonic() - started
        if fleet.failures:
            raise BenchError("sessions failed: %s" % dict(fleet.failures))
        return {"count": count, "loop_percent": cost["loop_us"] / seconds / 1e4, "ping_us": cost["loop_us"] / pings,
                "write_calls": cost["write_calls"] / pings,
                "memory_bytes": (anonymous_bytes(primary.pid) - memory) / count}


def measure(ctx: Any) -> figures.Summary:
    cluster = VxcdCluster(ctx)
    primary = cluster.nodes[cluster.primary()]
    ctx.step("idle sessions")
    raw = {"sessions": _sessions(ctx, primary)}
    cluster.stop()
    cluster = VxcdCluster(ctx)
    primary = cluster.nodes[cluster.primary()]
    cluster.fill(ctx.keys(KEYS), VALUE_SIZE)
    quiesce(cluster)
    for pipeline in PIPELINES:
        ctx.step("puts, 50 x %d" % pipeline)
        raw["50 x %d" % pipeline] = _puts(ctx, cluster, primary, pipeline)
    cluster.stop()
    return raw


def targets(raw: figures.Summary) -> list[dict]:
    return [figures.at_most("the primary's write calls per ping", raw["sessions"]["write_calls"], 1.1)]


def put_table(raw: figures.Summary) -> str:
    return figures.table(
        ["cost of a put on the primary", "event loop µs", "all threads µs", "bytes written to disk"],
        [[name, figures.digits(raw[name]["loop_us"], 1), figures.digits(raw[name]["cpu_us"], 1),
          figures.count(raw[name]["written_bytes"])] for name in ("50 x %d" % pipeline for pipeline in PIPELINES)])


def render(raw: figures.Summary) -> str:
    return put_table(raw) + ("\n\n%(count)d idle sessions take %(loop_percent).0f %% of the event loop (%(ping_us).1f "
                             "µs per ping) and %(memory_bytes).0f bytes of memory each." % raw["sessions"])


def summary(raw: figures.Summary) -> figures.Summary:
    return raw
