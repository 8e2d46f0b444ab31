"""The programs that are measured and those that measure: vxcd, etcd, and their loads.

Servers are started on loopback, on free ports, with data folders below one work folder; whatever
still runs at the end is ended by its process id.
"""
import atexit
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

IDLE_SECONDS, IDLE_CORES_MAX = 0.2, 0.1  # an idle system uses at most this much CPU for this long
AGING_ROUNDS, AGING_PUTS, AGING_VALUE_SIZE = 10, 900, 64 << 10  # a round is less than one log segment

_running: list[subprocess.Popen] = []


class BenchError(Exception):
    """A measurement that could not be made; the text says which and why."""


def end_all():
    """What a section that failed left running."""
    for process in _running:
        if process.poll() is None:
            process.kill()
            process.wait()
    _running.clear()


atexit.register(end_all)


def spawn(command, **options):
    """A child that does not outlive this program."""
    process = subprocess.Popen(command, **{"stdin": subprocess.DEVNULL, **options})
    _running[:] = [p for p in _running if p.poll() is None] + [process]
    return process


def pinned(command, cores):
    """The command on these cores ("0", "0-1"); None leaves it to the kernel."""
    return command if cores is None else ["taskset", "-c", cores, *command]


def output_of(command, timeout=900):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout)
    if done.returncode != 0:
        raise BenchError("%s: status %d: %s" % (" ".join(command), done.returncode, done.stderr.strip()[-500:]))
    return done.stdout


def until(condition, seconds, what, interval=0.005):
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise BenchError("timed out after %d s waiting for %s" % (seconds, what))
        time.sleep(interval)


def free_ports(count):
    """Of loopback, all different."""
    sockets = [socket.socket() for _ in range(count)]
    try:
        for s in sockets:
            s.bind(("127.0.0.1", 0))
        return [s.getsockname()[1] for s in sockets]
    finally:
        for s in sockets:
            s.close()


def free_port():
    return free_ports(1)[0]


def proc_field(path: str, name: str) -> int:
    """A number in a file below /proc that has lines of "name: value"."""
    with open("/proc/" + path, encoding="ascii") as file:
        for line in file:
            if line.startswith(name + ":"):
                return int(line.split()[1])
    raise BenchError("/proc/%s has no %s" % (path, name))


def status_bytes(pid, field):
    """A memory figure of /proc/PID/status."""
    return proc_field("%d/status" % pid, field) * 1024


def written_bytes(pid: int) -> int:
    """Sent to the disk by all threads of a process so far."""
    return proc_field("%d/io" % pid, "write_bytes")


def wake_ups(pid: int) -> Counter[str]:
    """The voluntary context switches of each thread so far: one for each time that it slept and was woken."""
    found: Counter[str] = Counter()
    for task in os.listdir("/proc/%d/task" % pid):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
            found[task] = proc_field("%d/task/%s/status" % (pid, task), "voluntary_ctxt_switches")
    return found


def anonymous_bytes(pid):
    return status_bytes(pid, "RssAnon")


def cpu_seconds(pid):
    """User and system time of all threads of a process so far, with nanosecond resolution."""
    return time.clock_gettime(~pid << 3 | 2)  # Linux's result of clock_getcpuclockid(3), which Python lacks


def _thread_cpu_ns(task: Path) -> int:
    return int((task / "schedstat").read_text().split()[0])


def loop_cpu_ns(pid):
    """CPU time of a node's event loop, which is its main thread."""
    return _thread_cpu_ns(Path(f"/proc/{pid}/task/{pid}"))


def handshake_cpu_ns(pid: int) -> int:
    """CPU time of a node's TLS handshake thread; 0 without TLS."""
    return sum(_thread_cpu_ns(task) for task in Path(f"/proc/{pid}/task").iterdir()
               if (task / "comm").read_text() == "vxc-tls\n")


def steal_seconds() -> float:
    """How long the average core of this virtual machine has waited for its host so far."""
    with open("/proc/stat", encoding="ascii") as file:
        return int(file.readline().split()[8]) / os.sysconf("SC_CLK_TCK") / os.sysconf("SC_NPROCESSORS_ONLN")


def option_words(options: dict[str, Any]) -> list[str]:
    """Returns command-line arguments. An option whose value is True is a flag."""
    words = []
    for name, value in options.items():
        words += ["--" + name.replace("_", "-"), *([] if value is True else [str(value)])]
    return words


def bench_arguments(op, options):
    """Of vxc, for a load whose figures are read by a program."""
    return ["bench", "-q", "-o", "json", "--timeout", "60s", "--op", op, *option_words(options)]


def quiesce(system: Any) -> None:
    """Waits until a server or cluster has finished its background work and its files are on disk."""
    def is_idle() -> bool:
        before = system.cpu_seconds()
        time.sleep(IDLE_SECONDS)
        return system.cpu_seconds() - before < IDLE_SECONDS * IDLE_CORES_MAX and not system.has_background_work()
    if system.ctx.quick:  # the tests run this on a busy machine
        until(lambda: not system.has_background_work(), 900, "background work to finish", interval=0.05)
        return
    until(is_idle, 900, "background work to finish", interval=0)
    os.sync()


def age_log(system: Any) -> None:
    """Writes enough to a node or cluster that its Raft log is in the steady state, in which old segments have been
    released many times. The keys are in a namespace of their own."""
    for _ in range(1 if system.ctx.quick else AGING_ROUNDS):
        output_of(system.bench_command("map-put", namespace="aging", keys=1, value_size=AGING_VALUE_SIZE,
                                       count=1 if system.ctx.quick else AGING_PUTS))
        quiesce(system)


class Vxcd:
    """One node. Ready when it has said so; ready_s is from the start of the process to that line."""

    def __init__(self, ctx, name, cores=None, options=("--port", "0"), environment=None, wait=True, prefix=()):
        self.ctx, self.name, self.data = ctx, name, os.path.join(ctx.work, name)
        self.cores, self.options, self.prefix = cores, list(options), prefix
        self.environment = {**os.environ, **(environment or {})}
        self.start(wait)

    def start(self, wait=True):
        """A node of a cluster may wait for others before it is ready: all are started first then."""
        command = [*self.prefix, self.ctx.program("vxcd"), "--data", self.data, *self.options]
        self.started = time.perf_counter()
        with open(self.data + ".log", "a", encoding="utf-8") as log:
            self.process = spawn(pinned(command, self.cores), stdout=subprocess.PIPE, stderr=log, text=True,
                                 env=self.environment)
        if wait:
            self.wait_ready()

    def wait_ready(self):
        for line in self.process.stdout:
            if "ready in" in line:
                break
        else:
            raise BenchError("vxcd on %s exited with status %d; see %s.log"
                             % (self.data, self.process.wait(), self.data))
        self.ready_s = time.perf_counter() - self.started
        with open(os.path.join(self.data, "endpoint"), encoding="utf-8") as endpoint:
            self.endpoint = endpoint.read().strip()

    @property
    def pid(self):
        return self.process.pid

    def command(self, *arguments, cores=None):
        return pinned([self.ctx.program("vxc"), "-e", self.endpoint, *arguments], cores)

    def status(self):
        return json.loads(output_of(self.command("status", "-o", "json")))

    def bench(self, op, cores=None, **options):
        """vxc bench with these options; its JSON. Any failed operation fails the measurement."""
        return json.loads(output_of(self.bench_command(op, cores, **options)))

    def bench_command(self, op, cores=None, **options):
        return self.command(*bench_arguments(op, options), cores=cores)

    def load(self, op: str, **options: Any) -> dict[str, Any]:
        """As bench(), but never fills the map, so that a missing key fails the measurement."""
        return self.bench(op, no_fill=True, **options)

    def fill(self, keys, value_size=64):
        """Every key of map bench once, and all of it in LMDB."""
        self.bench("map-put", connections=50, pipeline=16, count=1, keys=keys, value_size=value_size)
        quiesce(self)

    def fill_counters(self, count: int) -> None:
        """Random increments, enough to miss a given counter with a probability of e^-40."""
        self.bench("counter-add", count=40 * count, keys=count)
        quiesce(self)

    def key_count(self) -> int:
        """The keys of map bench plus the counters."""
        return int(output_of(self.command("map", "size", "bench"))) + self.status()["counters"]

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.pid)

    def drain(self):
        """Waits until LMDB has all that was applied; the seconds that took."""
        started = time.perf_counter()

        def drained():
            status = self.status()
            return status["lmdb_applied_index"] >= status["applied_index"]
        until(drained, 120, "the LMDB commit")
        return time.perf_counter() - started

    def has_background_work(self) -> bool:
        """An LMDB commit is due, or a compaction: the free pages are 9/8 of the others, and at least 64 MiB."""
        status = self.status()
        return (status["lmdb_applied_index"] < status["applied_index"]
                or status["store"]["free_bytes"] >= max(status["store"]["file_bytes"] * 9 / 17, 64 << 20))

    def start_puts(self, keys: int, count: int) -> subprocess.Popen:
        """Starts a load that exits with the node, and returns when it has completed `count` puts."""
        before = self.status()["commands_total"]
        load = spawn(self.bench_command("map-put", no_fill=True, connections=50, pipeline=16, seconds=120, keys=keys,
                                        value_size=64), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        until(lambda: self.status()["commands_total"] > before + count, 120, "the load to start")
        return load

    def kill(self):
        self.process.kill()
        self._reap()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self._reap()

    def _reap(self):
        self.process.wait(timeout=120)
        self.process.stdout.close()

    def remove(self):
        if self.process.poll() is None:
            self.kill()
        shutil.rmtree(self.data, ignore_errors=True)


class Etcd:
    """One etcd."""

    def __init__(self, ctx: Any, name: str, options: Sequence[str] = ()) -> None:
        self.ctx, self.programs, self.data = ctx, ctx.etcd, os.path.join(ctx.work, name)
        port, peer = free_ports(2)
        url, peer_url = "http://127.0.0.1:%d" % port, "http://127.0.0.1:%d" % peer
        self.endpoint = "127.0.0.1:%d" % port
        self.prefix: Sequence[str] = ()
        self.options = ["--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peer_url,
                        "--initial-advertise-peer-urls", peer_url, "--initial-cluster", "default=" + peer_url, *options]
        self.start()

    def start(self) -> None:
        self.process = spawn([*self.prefix, os.path.join(self.programs, "etcd"), "--data-dir", self.data,
                              *self.options], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        until(self.answers, 180, "etcd to start")

    @property
    def pid(self) -> int:
        return self.process.pid

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.pid)

    def has_background_work(self) -> bool:
        """It reports none; that shows only as CPU time."""
        return False

    def command(self, *arguments):
        return [os.path.join(self.programs, "etcdctl"), "--endpoints", self.endpoint, *arguments]

    def answers(self):
        return subprocess.run(self.command("put", "k", "v"), stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False).returncode == 0

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(timeout=60)

    def remove(self):
        self.stop()
        shutil.rmtree(self.data, ignore_errors=True)
