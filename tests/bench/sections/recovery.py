"""How soon a busy client is served again after a fault, in the setup of the section availability."""
import signal
import time
from typing import Any

import figures
from degradations import HEAVY, SECONDS, Result, Row, Trial, limited_peak
from programs import BenchError
from tenants import TIMEOUT_S, Load

from . import availability
from .availability import SYSTEMS, Raw

NAME, TITLE = "recovery", "Recovery"
PEERS = ["etcd"]
STEADY = Load("steady", "replace", rate=400, size=4000, keys=100)
PAUSE_S, OVERLOAD_FACTOR = 2.5, 3
SERVED_S = 0.5  # a slower call shows a backlog; a lower limit would also count the scheduler's delays
RECOVERY_S_MAX = 5


def _pause(t: Trial) -> Result:
    steady = t.start(STEADY)
    time.sleep(1 + t.seconds / 4)
    primary = t.current_primary_process()
    paused = time.monotonic()
    if steady.record().goodput(steady.ready, paused) < 0.9 * STEADY.rate:
        raise BenchError("the load is not served before the pause: the machine is too busy")
    primary.send_signal(signal.SIGSTOP)
    time.sleep(PAUSE_S)
    primary.send_signal(signal.SIGCONT)
    t.observe()
    time.sleep(TIMEOUT_S)  # for the outcome of the last calls
    record = steady.record()
    return {"recovery_s": record.recovery(t.begun, t.ended, SERVED_S), "observed_s": t.seconds,
            "failed": record.failures(paused, t.ended)}


def _overloaded_handover(t: Trial) -> Result:
    peak = limited_peak(t)
    heavy = t.start(HEAVY._replace(rate=round(OVERLOAD_FACTOR * peak)))
    time.sleep(t.seconds / 2)  # the queues have filled by then
    t.current_primary_process().terminate()
    t.observe()
    record = heavy.record()
    return {"pause_s": record.longest_pause(t.begun, t.ended), "observed_s": t.seconds, "peak": peak,
            "before_percent": 100 * record.goodput(t.begun - t.seconds / 4, t.begun) / peak}


ROWS = {
    "pause": Row("the primary pauses for %g s: time until the load is served" % PAUSE_S, _pause, ("etcd",)),
    "overload-handover": Row("the primary stops under %d times the peak: longest pause" % OVERLOAD_FACTOR,
                             _overloaded_handover, ("etcd",)),
}


def measure(ctx: Any) -> Raw:
    return availability.measure_rows(ctx, ROWS, _cell)


def targets(raw: Raw) -> list[dict]:
    limits = [("pause", "recovery_s", "time until the load is served", RECOVERY_S_MAX),
              ("overload-handover", "pause_s", "longest pause", availability.PAUSE_S_MAX)]
    return [figures.at_most("%s: %s" % (name, text), raw[name + " ours"][column], limit, "s")
            for name, column, text, limit in limits if name + " ours" in raw]


def _duration(seconds: float, result: Result) -> str:
    """An outage that lasts about as long as the observation has no known end."""
    return "%.0f s or more" % seconds if seconds > result["observed_s"] - SERVED_S else "%.1f s" % seconds


def _cell(result: Result | None) -> str:
    if result is None:
        return "–"
    if "recovery_s" in result:
        return "%s; %d failed" % (_duration(result["recovery_s"], result), result["failed"])
    return _duration(result["pause_s"], result) + "; goodput before: %(before_percent).0f %% of %(peak).0f/s" % result


def render(raw: Raw) -> str:
    systems = ["ours", *PEERS]
    return figures.table(["fault", *(SYSTEMS[system] for system in systems)],
                         [[row.text, *(_cell(raw.get("%s %s" % (name, system))) for system in systems)]
                          for name, row in ROWS.items() if name + " ours" in raw])


def summary(raw: Raw) -> figures.Summary:
    return {"steady": {"rate": STEADY.rate, "served_s": SERVED_S, "seconds": SECONDS}, **raw}
