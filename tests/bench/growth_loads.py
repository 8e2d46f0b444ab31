"""The loads of the section `growth`. Each runs on a new cluster and returns its figures, with `failures` by reason."""
import collections
import contextlib
import time

import vertx_clusters
from applications import WATCH_MAP, Fleet, PutSeries, SeriesWatcher
from observed_cluster import ObservedCluster

CROWD_SECONDS_MAX = 900  # per step; the peers need minutes
WARM_UP_CONSUMERS = 500
WATCHES_PER_APPLICATION = 1000
CLEANUP_SECONDS = 1  # observed after a session has closed, for work that the server defers


class Ours(vertx_clusters.Ours):
    def begin_servers(self):
        self.cluster = ObservedCluster(self.ctx)


def _crowd(manager, address, count, shared):
    """Deploys and undeploys a verticle with so many consumers. Each step ends when the second node sees it."""
    owner, sender = manager.nodes[:2]
    failures = collections.Counter()
    checked, others = (address, 1) if shared else ("%s.%d" % (address, count - 1), 0)
    for command, expected in ("deployCrowd", count if shared else 1), ("undeployCrowd", 0):
        owner.send(command, address=address, count=count, shared=shared)
        failures.update(owner.answer(CROWD_SECONDS_MAX)["failures"])
        sender.send("registrations", address=checked, count=expected + others)
        wrong = abs(sender.answer(CROWD_SECONDS_MAX)["count"] - expected - others)
        failures["wrong registrations on the second node after " + command] += wrong
    return dict(+failures)


def consumers(ctx, count, shared, kind=Ours):
    manager = kind(ctx)
    for address in "warm-up", "crowd":
        manager.nodes[0].ask("consume", address=address, others=0)
        manager.nodes[1].ask("keepSending", address=address)
    _crowd(manager, "warm-up", min(count, WARM_UP_CONSUMERS), shared)
    if kind is Ours:
        with manager.cluster.observe() as found:
            found["failures"] = _crowd(manager, "crowd", count, shared)
    else:
        started = time.perf_counter()
        found = {"failures": _crowd(manager, "crowd", count, shared)}
        found["seconds"] = time.perf_counter() - started
    manager.stop()
    return found


@contextlib.contextmanager
def _simulation(ctx):
    cluster = ObservedCluster(ctx)
    fleet = Fleet(cluster.nodes[cluster.primary()].endpoint)
    try:
        yield cluster, fleet
    finally:
        cluster.stop()
        fleet.close()


def _expect_same_last_event(fleet, applications):
    last = max(application.last_event_index for application in applications)
    fleet.fail("an application missed the last event",
               sum(application.last_event_index != last or last == 0 for application in applications))


def join(ctx, count, released=False):
    with _simulation(ctx) as (cluster, fleet):
        with cluster.observe() as found:
            applications = fleet.opened(count, released=released)
            for application in applications:
                application.join()
            fleet.drain()
        _expect_same_last_event(fleet, applications)
        return {**found, "event_bytes": fleet.event_bytes, "failures": fleet.failures}


def rolling_restart(ctx, count, addresses, restarts, released=False):
    """Every application consumes from and sends to all addresses."""
    names = ["service.%d" % number for number in range(addresses)]
    with _simulation(ctx) as (cluster, fleet):
        applications = fleet.opened(count, released=released)
        for application in applications:
            application.register(names)
        fleet.run()  # before anything is watched, which keeps the preparation short
        for application in applications:
            application.join()
            application.use(names)
        fleet.drain()
        departures, bytes_before = [], fleet.event_bytes
        with cluster.observe() as found:
            for _ in range(restarts):
                before = fleet.event_bytes
                applications.pop(0).leave()
                fleet.drain()
                departures.append(fleet.event_bytes - before)
                _expect_same_last_event(fleet, applications)
                applications += fleet.opened(1, released=released)
                applications[-1].join()
                applications[-1].use(names)
                applications[-1].register(names)
                fleet.drain()
        return {**found, "event_bytes": fleet.event_bytes - bytes_before, "departure_bytes": max(departures),
                "failures": fleet.failures}


def puts(ctx, count, applications, watched):
    """The watched keys are in the map that `vxc bench` writes, but are not among its keys."""
    with _simulation(ctx) as (cluster, fleet):
        for application in fleet.opened(applications):
            for number in range(WATCHES_PER_APPLICATION if watched else 0):
                application.call("watch_add", kind=WATCH_MAP, name="bench",
                                 key="%s-%d" % (application.node_id[-4:], number))
        fleet.run()
        keys = ctx.keys(10_000)
        cluster.fill(keys, 64)
        with cluster.observe() as found:
            result = cluster.bench("put", connections=8, pipeline=64, count=count, keys=keys, value_size=64)
        fleet.fail("put", result["errors"])
        fleet.drain()
        return {**found, "event_bytes": fleet.event_bytes, "failures": fleet.failures}


def watchers(ctx, count, events):
    series = PutSeries(events)
    with _simulation(ctx) as (cluster, fleet):
        applications = fleet.opened(count, SeriesWatcher, series=series)
        for application in applications:
            application.call("watch_add", kind=WATCH_MAP, name=series.MAP)
        writer, = fleet.opened(1)
        with cluster.observe() as found:
            series.put(writer)
            fleet.drain()
        incomplete = sum(each.in_order != events or each.events != 0 for each in applications)
        return {**found, "event_bytes": fleet.event_bytes, "incomplete": incomplete, "failures": fleet.failures}


def close_session(ctx, registrations, applications):
    """Each registration has its own address. Each of the other applications uses some of them."""
    names = ["socket.%d" % number for number in range(registrations)]
    used = min(WATCHES_PER_APPLICATION, registrations // applications)
    with _simulation(ctx) as (cluster, fleet):
        owner, = fleet.opened(1)
        owner.register(names)
        others = fleet.opened(applications)
        for number, application in enumerate(others):
            application.use(names[number::registrations // used][:used])
        fleet.drain()
        with cluster.observe() as found:
            owner.leave()
            # The events of a large session follow the reply in the background.
            fleet.run(lambda: fleet.failures or all(application.events >= used for application in others))
            time.sleep(CLEANUP_SECONDS)
        found["seconds"] -= CLEANUP_SECONDS
        fleet.drain()
        fleet.fail("an application missed a removal", sum(application.events != used for application in others))
        return {**found, "event_bytes": fleet.event_bytes, "failures": fleet.failures}
