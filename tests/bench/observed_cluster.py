"""A cluster with a memory limit, and what a load does to it: CPU time, stalls, elections and peak memory."""
import contextlib
import json
import os
import subprocess
import sys
import time

from clusters import VxcdCluster
from programs import BenchError, loop_cpu_ns, spawn, status_bytes

MEMORY_MIB = 256
IDLE_SECONDS = 2
PROBE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "node_probe.py")


class ObservedCluster(VxcdCluster):
    def __init__(self, ctx):
        super().__init__(ctx, options=["--memory", "%dM" % MEMORY_MIB])
        self._first_term = self._term()
        self._idle_cpu_per_second = self._measure_idle()

    def _term(self):
        self.settle()
        return max(member["term"] for member in self.members().values())

    def _start_probes(self):
        probes = [spawn([sys.executable, PROBE, node.endpoint, str(node.pid)], stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE, text=True) for node in self.nodes.values()]
        for probe in probes:
            probe.stdout.readline()
        return probes

    def _measure_idle(self):
        """CPU seconds per second for the probes' pings and the heartbeats, which a slow load must not be charged."""
        def loops_ns():
            return sum(loop_cpu_ns(node.pid) for node in self.nodes.values())
        probes = self._start_probes()
        before, started = loops_ns(), time.perf_counter_ns()
        time.sleep(IDLE_SECONDS)
        rate = (loops_ns() - before) / (time.perf_counter_ns() - started)
        for probe in probes:
            probe.communicate()
        return rate

    @contextlib.contextmanager
    def observe(self):
        """Yields a dict that has the figures when the block ends. Elections and resident memory count from the
        start of the cluster, everything else within the block."""
        self.settle()
        probes = self._start_probes()
        found = {"idle_cpu_per_second": self._idle_cpu_per_second}
        cpu_before, started = self.cpu_seconds(), time.perf_counter()
        yield found
        found["seconds"] = time.perf_counter() - started
        found["elections"] = self._term() - self._first_term  # also waits until the followers have applied the load
        idle_s = self._idle_cpu_per_second * (time.perf_counter() - started)
        found["cpu_s"] = max(0, self.cpu_seconds() - cpu_before - idle_s)
        outputs = [probe.communicate()[0] for probe in probes]
        if not all(outputs):
            raise BenchError("a node stopped answering pings")
        seen = [json.loads(output) for output in outputs]
        found["loop_ms"] = [each["loop_ms"] for each in seen]
        found["anonymous_bytes"] = [each["anonymous_bytes"] for each in seen]
        found["resident_bytes"] = [status_bytes(node.pid, "VmHWM") for node in self.nodes.values()]
