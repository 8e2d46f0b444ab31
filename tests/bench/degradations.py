"""The rows of the availability table. Each degrades a new cluster of any system, and observes a light client."""
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from machines import CLIENTS, REMOTE, Machines
from programs import BenchError, spawn
from tenants import TIMEOUT_S, Load, Tenant

SECONDS, QUICK_SECONDS = 20, 4  # of each observation; twice the session timeout
LIGHT = Load("light", "put", sessions=5, rate=20, size=2000)
HEAVY = Load("heavy", "put", rate=400, size=20_000)
EXPIRY_KILL_DELAY_S = 0.2  # the expiry has begun, and the new primary inherits most of it
Result = dict[str, float]


class Trial:
    def __init__(self, ctx: Any, machines: Machines, cluster: Any) -> None:
        self.ctx, self.machines, self.network, self._cluster = ctx, machines, machines.network, cluster
        self.seconds = QUICK_SECONDS if ctx.quick else SECONDS
        addresses, leader = cluster.addresses(), cluster.leader_index()
        self.primary, self.follower = machines.members[leader], machines.members[0 if leader else 1]
        self.primary_process = cluster.processes()[leader]
        self._endpoints = ",".join(addresses[leader:] + addresses[:leader])
        self.begun = self.ended = 0.0
        self._light = self.start(LIGHT)
        time.sleep(1)
        if not self._light.record().successes:
            raise BenchError("%s serves no write before the fault" % cluster.NAME)

    def start(self, load: Load, place: int = CLIENTS) -> Tenant:
        return Tenant([*self.machines.client_prefix(place), self._cluster.tenant_program(), self._endpoints], load,
                      self._cluster.environment, Path(self.ctx.work, "%s-%s.out" % (load.name, load.mode)))

    def current_primary_process(self) -> subprocess.Popen:
        """A load may have moved the primary since the start."""
        return self._cluster.processes()[self._cluster.leader_index()]

    def observe(self, *others: Tenant, repeat: Callable[[], None] = lambda: None) -> Result:
        """The sessions of `others` count too. Calls `repeat` five times per second."""
        self.begun = time.monotonic()
        self.ended = self.begun + self.seconds
        while time.monotonic() < self.ended or (time.monotonic() < self.ended + TIMEOUT_S and
                                                self._light.record().failures(self.ended - TIMEOUT_S, self.ended)):
            repeat()
            time.sleep(0.2)
        light = self._light.record()
        return {"pause_s": light.longest_pause(self.begun, self.ended),
                "failed": light.failures(self.begun, self.ended),
                "doubts": light.doubts + sum(tenant.record().doubts for tenant in others)}


def _full_disk(t: Trial) -> Result:
    t.start(HEAVY)  # uses up the space that each system preallocates
    return t.observe(repeat=t.primary.disk.fill)


def _unreachable(t: Trial) -> Result:
    # By design, a single process cannot move our primary.
    others = [t.start(LIGHT._replace(name=name, sessions=1)) for name in ("second", "third")]
    t.network.cut([t.primary.place], [CLIENTS])
    return t.observe(*others)


def _slow_disk(t: Trial, of_primary: bool) -> Result:
    t.start(HEAVY)
    (t.primary if of_primary else t.follower).limit_disk(bytes_per_s=5_000_000)
    return t.observe()


def _starved_primary(t: Trial) -> Result:
    t.start(HEAVY._replace(rate=1000, size=500))
    t.primary.limit_cpu(2)
    return t.observe()


def _handover(t: Trial) -> Result:
    burst = t.start(HEAVY._replace(rate=2000, size=500))
    t.follower.limit_cpu(2)
    time.sleep(t.seconds / 4)
    burst.process.kill()
    stopping = [t.primary_process]
    t.primary_process.terminate()

    def restart() -> None:
        if stopping and stopping[0].poll() is not None:
            spawn(stopping.pop().args, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return t.observe(repeat=restart)


def _black_hole(t: Trial) -> Result:
    t.network.both(t.primary.place, 0, mtu=1400)
    return t.observe()


def limited_peak(t: Trial) -> float:
    """Limits all disks to 10 MB/s, and returns the rate of heavy writes that the cluster then serves."""
    for machine in t.machines.members:
        machine.limit_disk(bytes_per_s=10_000_000)
    probe = t.start(HEAVY._replace(mode="saturate", rate=0))
    time.sleep(t.seconds / 2)  # the first half warms a JVM up
    peak = probe.record().goodput(probe.ready + t.seconds / 4, time.monotonic())
    probe.process.kill()
    if peak == 0:
        raise BenchError("cannot measure the peak throughput: no write succeeded")
    return peak


def _overload(t: Trial, factor: int) -> Result:
    peak = limited_peak(t)
    heavy = t.start(HEAVY._replace(rate=round(factor * peak)))
    result = t.observe(heavy)
    goodput = heavy.record().goodput(t.begun + t.seconds / 2, t.ended)  # the queues have filled by then
    return result | {"peak": peak, "goodput_percent": 100 * goodput / peak}


def _expiry(t: Trial) -> Result:
    load = Load("bulk", "expire", size=100, keys=t.ctx.keys(120_000), ttl_s=2 * t.seconds + 1)
    bulk = t.start(load)
    due = bulk.ready + load.ttl_s
    time.sleep(max(0, due - 2 - time.monotonic()))
    if len(bulk.record().successes) < load.keys:
        raise BenchError("cannot write %d entries before they expire: the machine is too busy" % load.keys)
    watcher = t.start(Load(load.name, "watch"))
    for machine in t.machines.members:
        machine.limit_disk(iops=3000)
    primary = t.current_primary_process()
    time.sleep(max(0, due - 1 - time.monotonic()))

    def kill_primary() -> None:
        if time.monotonic() >= due + EXPIRY_KILL_DELAY_S:
            primary.kill()
    return t.observe(watcher, repeat=kill_primary)


def _large_values(t: Trial) -> Result:
    t.network.rule(0, 0, rate=1_000_000)
    return t.observe(t.start(HEAVY._replace(rate=1, size=15_000_000, keys=3), REMOTE))


def _slow_watcher(t: Trial) -> Result:
    t.network.rule(0, REMOTE, rate=20_000)
    return t.observe(t.start(Load(HEAVY.name, "watch"), REMOTE), t.start(HEAVY))


def _crowd(t: Trial, cpu_percent: int) -> Result:
    crowd = t.start(Load("crowd", "idle", sessions=50 if t.ctx.quick else 1000), REMOTE)
    before = t.machines.connections_from(REMOTE)
    for machine in t.machines.members:
        machine.limit_cpu(0 if machine is t.primary else cpu_percent)
    t.primary_process.kill()
    return t.observe(crowd) | {"connections": (t.machines.connections_from(REMOTE) - before) / crowd.load.sessions}


class Row(NamedTuple):
    text: str
    run: Callable[[Trial], Result]
    peers: tuple[str, ...] = ("etcd", "zookeeper")  # that have the feature
    options: tuple[str, ...] = ()  # of vxcd
    tls: bool = False


ROWS = {
    "none": Row("no fault", Trial.observe),
    "full-disk": Row("the primary's disk is full, under 8 MB/s of writes", _full_disk),
    "slow-disk": Row("the primary's disk writes 5 of these 8 MB/s", lambda t: _slow_disk(t, True)),
    "slow-follower": Row("a follower's disk writes 5 of these 8 MB/s", lambda t: _slow_disk(t, False)),
    "unreachable": Row("its peers reach the primary, but none of three client processes", _unreachable),
    "black-hole": Row("the primary's link drops packets above 1,400 bytes", _black_hole),
    "starved": Row("the primary has 2 % of a core, under 1,000 writes/s", _starved_primary),
    "handover": Row("the primary restarts while a follower with 2 % of a core lags", _handover),
    "overload-2": Row("a tenant offers twice the peak of 10 MB/s disks", lambda t: _overload(t, 2)),
    "overload-10": Row("a tenant offers 10 times that peak", lambda t: _overload(t, 10)),
    "expiry": Row("120,000 watched entries expire together at 3,000 IOPS, and the primary is killed", _expiry,
                  ("etcd",), ("--memory", "128M")),
    "large-values": Row("one 15 MB put per second on 1 Gbit/s links", _large_values, ()),
    "slow-watcher": Row("a watcher on 20 Mbit/s follows 8 MB/s of writes", _slow_watcher, ("etcd",)),
    "tls": Row("the primary of 1,000 TLS clients is killed", lambda t: _crowd(t, 0), ("etcd",), tls=True),
    "tls-slow": Row("the same, and each follower has 10 % of a core", lambda t: _crowd(t, 10), ("etcd",), tls=True),
}
