"""A standby site behind a distant, slow or broken link, or with a full disk."""
import os
import re
import subprocess
from collections.abc import Callable
from typing import Any

from cluster import eventually
from network import HANG_SECONDS
from scenarios import scenario
from site_steps import DELAY_MS, await_known_lag, code_of, with_distant_sites

MIB = 1 << 20
STABLE_PRIMARY = ["--election-timeout", "3000"]  # a stall of the machine does not cause an election


def site_lag_ms(t: Any, site: str) -> int:
    """As the primary reports it; a new primary needs a moment to learn it."""
    def known() -> list[int]:
        sites = t.cluster.own_status(t.cluster.primary())["sites"]
        return [row["lag_ms"] for row in sites if row["name"] == site and row["lag_ms"] is not None]
    return eventually(known, "the primary knows the lag of site " + site)[0][0]


@scenario(20, "wan", sites={"a": 3, "b": 3}, prepare=with_distant_sites(loss_percent=1), uninterrupted=True,
          node_options=STABLE_PRIMARY)
def wan_lag(t: Any) -> None:
    """A standby site at 100 ms each way and 1 % loss follows under load, and its lag is never understated."""
    cluster = t.cluster
    await_known_lag(t)
    command = cluster.client_command("bench", "--op", "map-put", "--connections", "8", "--pipeline", "4", "--no-fill",
                                     "--seconds", "%g" % t.seconds)
    lags: list[int] = []
    with (open(os.path.join(t.work, "bench.log"), "wb") as log,
          subprocess.Popen(command, stdout=log, stderr=log) as load):
        try:
            while not lags or load.poll() is None:
                assert t.now() < t.end + 3 * HANG_SECONDS, "vxc bench does not exit"
                t.pause(0.1, 0.1)
                lags.append(site_lag_ms(t, "b"))
        finally:
            load.kill()
    t.check("the load is served", load.returncode == 0, "status %d" % load.returncode)
    t.measure("lag_median_ms", sorted(lags)[len(lags) // 2])
    t.measure("lag_max_ms", max(lags))
    t.check("the lag includes the delay of the link", min(lags) >= DELAY_MS, "at least %d ms" % min(lags))
    began = t.now()
    cluster.await_applied(cluster.sites["b"])
    t.measure("catch_up_s", t.now() - began)

    cluster.cut("a", "b")
    cluster.await_write()
    acknowledged = t.now()  # of a write that site b cannot have
    t.pause(1, 1)
    missing_ms = int(1000 * (t.now() - acknowledged))
    lags = [cluster.own_status(node)["lag_ms"] for node in cluster.sites["b"]]
    t.check("during an outage, the lag covers the oldest missing write", min(lags) >= missing_ms,
            "%s ms for a write of %d ms ago" % (lags, missing_ms))
    cluster.restore_links()
    eventually(lambda: site_lag_ms(t, "b") < 1000 * (t.now() - acknowledged), "the lag recovers")


# ---- a remote site that cannot follow ----

RETENTION_MIB = 32
DISK_MIB = 512  # on a smaller disk, the lack of space would limit the log first
SEGMENT_MIB = DISK_MIB // 16
# What any node keeps: a segment of trailing log, the log since the last sync of the state, the partly used
# segments at both ends, and the spare one.
USUAL_MIB = 32 + 4 * SEGMENT_MIB
LIMIT_MIB = RETENTION_MIB + USUAL_MIB
REMOTE = {"disk_mib": DISK_MIB, "uninterrupted": True, "error_free": True,
          "node_options": ["--log-retention", "%dM" % RETENTION_MIB, *STABLE_PRIMARY]}


def log_mib(t: Any) -> int:
    """The largest log in the active site."""
    return max(t.cluster.own_status(node)["log"]["bytes"] for node in t.cluster.sites["a"]) // MIB


def write_mib(t: Any, count: int) -> None:
    """Overwrites a few keys with values that cannot be compressed: the log grows and the state stays small."""
    for number in range(count):
        value = t.random.randbytes(MIB - 1024)
        eventually(lambda: code_of(t.cluster.ask(t.cluster.primary(), "map_put", map="bulk", key=str(number % 4),
                                                 value=value)) == 0, "the active site accepts a write")


def write_until(t: Any, condition: Callable[[], bool], at_least_mib: int = 0) -> None:
    """Meanwhile, the log of the active site must stay within its limit."""
    written_mib = peak_mib = 0
    while written_mib < at_least_mib or not condition():
        assert t.now() < t.end + 10 * HANG_SECONDS, "no end after %d MiB" % written_mib
        write_mib(t, 8)
        written_mib += 8
        peak_mib = max(peak_mib, log_mib(t))
        # Compaction runs in the background, so a busy machine may exceed the limit for a moment.
        eventually(lambda: log_mib(t) <= LIMIT_MIB, lambda: "the log of %d MiB shrinks to %d" % (log_mib(t), LIMIT_MIB))
    t.check("the log of the active site stays within its limit", True,
            "%d MiB written, at most %d MiB kept" % (written_mib, peak_mib))


def needs_snapshot(t: Any) -> bool:
    primary, (remote,) = t.cluster.primary(), t.cluster.sites["b"]
    return t.cluster.members_of(primary)[remote.id].match_index < t.cluster.own_status(primary)["log_first_index"]


def outlast(t: Any, condition: Callable[[], bool]) -> None:
    """Writes more than the active site may keep, and until the condition holds. Then the remote site recovers."""
    write_until(t, lambda: t.now() >= t.end and condition(), at_least_mib=LIMIT_MIB + SEGMENT_MIB)
    reasons = {reason for node in t.cluster.sites["a"] for reason in re.findall(r"limited_by=(\w+)", node.log_text())}
    t.check("the primary reports that the retention was exceeded", reasons == {"log_retention"}, str(reasons))
    t.history.await_progress()
    t.cluster.link("a", "b")
    t.cluster.heal()
    began = t.now()
    t.cluster.await_applied(t.cluster.sites["b"])
    t.measure("catch_up_s", t.now() - began)


@scenario(10, "wan", sites={"a": 3, "b": 1}, **REMOTE)
def remote_stopped(t: Any) -> None:
    """The remote site is stopped: the active site is uninterrupted, and its log stays within --log-retention."""
    t.cluster.sites["b"][0].pause()
    outlast(t, lambda: needs_snapshot(t))


@scenario(10, "wan", sites={"a": 1, "b": 1}, **REMOTE)
def remote_disk_full(t: Any) -> None:
    """The remote site's disk is full: the active site is uninterrupted, and its log stays within --log-retention."""
    (remote,) = t.cluster.sites["b"]
    remote.disk.fill()
    outlast(t, lambda: "image_fetch_failed" in remote.log_text())


@scenario(10, "wan", sites={"a": 1, "b": 1}, **REMOTE)
def remote_thin_link(t: Any) -> None:
    """1 Mbit/s to the remote site: the active site is uninterrupted, and its log stays within --log-retention."""
    (remote,) = t.cluster.sites["b"]
    t.cluster.link("a", "b", delay_ms=DELAY_MS, kbit=1000)
    write_until(t, lambda: needs_snapshot(t))
    remote.kill()  # the entries that are queued for it would delay the snapshot by a minute
    remote.start()
    eventually(lambda: "image_fetch_begun" in remote.log_text(), "the snapshot transfer begins")
    outlast(t, lambda: True)
