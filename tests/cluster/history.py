"""Clients that note what they see (vxc-history), and what their notes say."""
import json
import os
import re
import signal
import subprocess
import time

from cluster import eventually
from network import HANG_SECONDS

RATE = os.environ.get("CLUSTER_RATE", "500")  # operations per second of all clients; 0 = unlimited


class History:
    """A run of vxc-history, beside which the network and the nodes suffer."""

    def __init__(self, cluster, path, seed, options):
        self.path, self.error_path = path, path + ".err"
        self.cluster, self.totals, self.text = cluster, {}, ""
        with open(self.error_path, "wb") as errors:
            # pylint: disable=consider-using-with # it lives until finish()
            self.process = subprocess.Popen(
                cluster.network.inside(cluster.network.clients) +
                [cluster.program("vxc-history"), "-e", cluster.network.endpoints, "--seconds", "3600",
                 "--rate", RATE, "--final-seconds", str(2 * HANG_SECONDS),
                 "--session-ms", "3000", "--timeout-ms", "2000", "--seed", str(seed), "--out", path, *options],
                stderr=errors, stdin=subprocess.DEVNULL, env=dict(os.environ, **cluster.client_environment))

    def finish(self, seconds=4 * HANG_SECONDS):
        """Ends the work, lets every key be read once more; gives the exit status."""
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(timeout=seconds)
        with open(self.error_path, encoding="utf-8") as errors:
            self.text = errors.read().strip()
        names = ("ok", "fail", "info", "lost", "gap_ms")
        found = re.search(r"ok (\d+), fail (\d+), info (\d+), sessions lost (\d+), .* (\d+) ms$", self.text)
        self.totals = dict(zip(names, map(int, found.groups()))) if found else {}
        return status

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def lines(self, after=0):
        """With `after`, only the lines that begin after that byte offset."""
        with open(self.path, "rb") as lines:
            if after:
                lines.seek(after)
                if not lines.readline().endswith(b"\n"):
                    return
            for line in lines:
                if not line.endswith(b"\n"):  # the last line is incomplete while the clients run
                    return
                yield json.loads(line)

    def await_progress(self, function=None):
        """Waits until the history contains a successful operation (of that function) that began after this call."""
        eventually(lambda: os.path.exists(self.path), "the clients start")
        size, now_ns = os.path.getsize(self.path), time.monotonic_ns()
        eventually(lambda: any(line["t0"] > now_ns and line["st"] == "ok" and function in (None, line["f"])
                               for line in self.lines(size)), "the clients work")

    def slowest_ms(self):
        """The longest latency, not counting the time that an acquire was allowed to wait for its lock."""
        return max((line["t1"] - line["t0"]) / 1e6 - (line["a"] if line["f"] == "lock_acquire" else 0)
                   for line in self.lines())

    def refused(self):
        """Operations that ended without an answer to what was asked."""
        return [line for line in self.lines() if "e" in line]

    def median_ms(self, spans):
        """Latency of the writes that were answered in these spans (seconds of the monotonic clock); infinite when
        none was. Lock acquires wait for others, so they say nothing."""
        latencies = sorted((line["t1"] - line["t0"]) / 1e6 for line in self.lines()
                           if any(begun <= line["t1"] / 1e9 < ended for begun, ended in spans) and "e" not in line and
                           line["f"] not in ("lock_acquire", "map_get", "counter_get", "set_contains"))
        return latencies[len(latencies) // 2] if latencies else float("inf")
