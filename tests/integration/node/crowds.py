"""The loads of the benchmark's growth section at a smaller size; run by crowds.sh."""
import os
import sys

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
sys.path.append(os.path.join(os.path.dirname(__file__), "..", "..", "bench"))
from applications import WATCH_MAP, Fleet, PutSeries, SeriesWatcher
from daemon import Node, check, finish
from programs import anonymous_bytes

MEMORY_MIB = 64
JOINING = int(os.environ.get("CROWDS_JOINING", "1000"))
WATCHERS = int(os.environ.get("CROWDS_WATCHERS", "3000"))
EVENTS = 400


def start(name):
    node = Node(name, "--memory", f"{MEMORY_MIB}M")
    return node, Fleet(node.endpoint)


def stop(node, fleet):
    used_mib = anonymous_bytes(node.process.pid) >> 20
    assert not fleet.failures, fleet.failures
    assert used_mib <= MEMORY_MIB, used_mib
    fleet.close()
    assert node.stop() == 0
    return f"{used_mib} MiB"


@check
def applications_that_join_together_all_see_the_last_one():
    node, fleet = start("join")
    applications = fleet.opened(JOINING)
    for application in applications:
        application.join()
    fleet.drain()
    assert len({application.last_event_index for application in applications}) == 1
    assert min(application.events for application in applications) >= 2  # its own join and info
    return stop(node, fleet)


@check
def every_watcher_gets_every_event_of_a_burst():
    node, fleet = start("watchers")
    series = PutSeries(EVENTS)
    watchers = fleet.opened(WATCHERS, SeriesWatcher, series=series)
    for watcher in watchers:
        watcher.call("watch_add", kind=WATCH_MAP, name=series.MAP)
    series.put(fleet.opened(1)[0])
    fleet.drain()
    assert {(watcher.in_order, watcher.events) for watcher in watchers} == {(EVENTS, 0)}
    return stop(node, fleet)


finish()
