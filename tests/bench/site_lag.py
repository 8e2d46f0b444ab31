"""Samples the replication lag of the standbys' site: from vxc, from the primary, and by comparing indexes."""
import bisect
import contextlib
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from programs import BenchError, output_of

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
import wire  # noqa: E402

INTERVAL_SECONDS = 0.037  # no divisor or multiple of the 50 ms at which standbys confirm their lag
COMMANDS = 2  # concurrent loops of vxc site status, which takes several round trips
COMMAND_PAUSE_SECONDS = 0.2

Progress = list[tuple[float, int]]  # time and applied index


def _connect(cluster: Any, node: Any) -> wire.Connection:
    """From the node's own namespace, so the requests do not pass the switch."""
    with cluster.network.entered(node.number):
        return wire.Connection(node.endpoint)


def _applied(connection: wire.Connection) -> int:
    return connection.ask("counter_get", stale=True, counter="probe").index


def _lag_ms(status: dict[str, Any], name: str) -> int:
    lag_ms = next(site["lag_ms"] for site in status["sites"] if site["name"] == name)
    if lag_ms is None:
        raise BenchError("the lag of site %s is unknown: the primary changed during the measurement" % name)
    return lag_ms


def _repeat_command(cluster: Any, name: str, end: float) -> list[int]:
    lags: list[int] = []
    while not lags or time.monotonic() < end:
        status = output_of(cluster.client_command("site", "status", "-o", "json",
                                                  endpoints=cluster.endpoints(cluster.sites["a"])))
        lags.append(_lag_ms(json.loads(status), name))
        time.sleep(COMMAND_PAUSE_SECONDS)
    return lags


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
    """All lags are those of the member that completes a majority of the site."""
    with contextlib.ExitStack() as stack:
        primary, *standbys = [stack.enter_context(contextlib.closing(_connect(cluster, node)))
                              for node in [cluster.primary(), *cluster.sites["b"]]]
        name = json.loads(standbys[0].ask("status").value)["site"]
        known: list[int] = []
        source: Progress = []
        target: Progress = []
        end = time.monotonic() + seconds
        pool = stack.enter_context(ThreadPoolExecutor(COMMANDS))
        commands = [pool.submit(_repeat_command, cluster, name, end) for _ in range(COMMANDS)]
        while time.monotonic() < end:
            known.append(_lag_ms(json.loads(primary.ask("status").value), name))
            index = _applied(primary)
            source.append((time.monotonic(), index))
            index = sorted(map(_applied, standbys), reverse=True)[len(standbys) // 2]
            target.append((time.monotonic(), index))
            time.sleep(INTERVAL_SECONDS)
    return {"command_ms": [lag for command in commands for lag in command.result()], "primary_ms": known,
            "observed_ms": [round(lag) for lag in observed_ms(source, target)]}
