"""Samples the replication lag of the standbys' site, as the primary reports it and as an outside observer sees it."""
import bisect
import contextlib
import json
import os
import sys
import time
from typing import Any

from programs import BenchError

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
import wire  # noqa: E402

INTERVAL_SECONDS = 0.037  # no divisor or multiple of the 50 ms at which standbys confirm their lag

Progress = list[tuple[float, int]]  # time and applied index


def _connect(cluster: Any, node: Any) -> wire.Connection:
    """From the node's own namespace, so the requests do not pass the switch."""
    with cluster.network.entered(node.number):
        return wire.Connection(node.endpoint)


def _applied(connection: wire.Connection) -> int:
    return connection.ask("counter_get", stale=True, counter="probe").index


def _reported_ms(primary: wire.Connection, name: str) -> int:
    status = json.loads(primary.ask("status").value)
    lag_ms = next(site["lag_ms"] for site in status["sites"] if site["name"] == name)
    if lag_ms is None:
        raise BenchError("node %d does not know the lag of site %s: the primary changed during the measurement"
                         % (status["node_id"], name))
    return lag_ms


def observed_ms(primary: Progress, site: Progress) -> list[float]:
    """For each sample of the site, the time since the primary was at that index, interpolated between the primary's
    samples. Samples from before the site reached the primary's first one are omitted."""
    indexes, lags = [index for _, index in primary], []
    for now, index in site:
        after = bisect.bisect_right(indexes, index)
        if after == len(primary):
            lags.append(0.0)
        elif after > 0:
            (start, low), (end, high) = primary[after - 1:after + 1]
            lags.append(max(0.0, now - start - (end - start) * (index - low) / (high - low)) * 1000)
    return lags


def sample(cluster: Any, seconds: float) -> dict[str, list]:
    """Both lags are those of the member that completes a majority of the site."""
    with contextlib.ExitStack() as stack:
        primary, *standbys = [stack.enter_context(contextlib.closing(_connect(cluster, node)))
                              for node in [cluster.primary(), *cluster.sites["b"]]]
        name = json.loads(standbys[0].ask("status").value)["site"]
        reported: list[int] = []
        source: Progress = []
        target: Progress = []
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            reported.append(_reported_ms(primary, name))
            index = _applied(primary)
            source.append((time.monotonic(), index))
            index = sorted(map(_applied, standbys), reverse=True)[len(standbys) // 2]
            target.append((time.monotonic(), index))
            time.sleep(INTERVAL_SECONDS)
    return {"reported_ms": reported, "observed_ms": [round(lag) for lag in observed_ms(source, target)]}
