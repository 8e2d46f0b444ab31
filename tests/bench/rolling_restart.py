"""Restarts the JVMs or the servers of a cluster one at a time under constant traffic, and counts what fails.

Every JVM runs vxc-bench's Service and Traffic. A message is identified by the time at which it was sent, so the
messages that were lost are those that were sent and did not arrive.
"""
import bisect
import math
import time
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

import figures
from vertx_clusters import Manager, Node, Ours
from web_users import Balancer, Request, Users

KINDS = ["send", "request", "publish", "web"]
USERS, USER_PAUSE_SECONDS = 16, 0.05
PAUSE_SECONDS = 1  # before each restart, and after the last
IN_FLIGHT_NS = 500_000_000  # a message sent this long before its consumer closes may still be in flight
RUNNING, CLOSING, STARTING, SERVER = "between restarts", "a JVM closes", "a JVM starts", "a server restarts"


class _Consumer(NamedTuple):
    """One JVM's consumers: from when until when they must receive what is published, and what they received."""
    from_ns: float
    until_ns: float
    arrivals: dict[str, list[int]]


class _Observation:
    def __init__(self, manager: Manager) -> None:
        self.manager, self.balancer = manager, Balancer([node.port for node in manager.nodes])
        self._phases = [(0, RUNNING)]
        self._registered_ns = dict.fromkeys(manager.nodes, 0)
        self._sent: list[int] = []
        self._requests: list[Request] = []
        self._consumers: list[_Consumer] = []
        self._users = Users(self.balancer, USERS, USER_PAUSE_SECONDS)
        manager.ask_all("startTraffic")

    def enter(self, phase: str) -> None:
        self._phases.append((time.monotonic_ns() - (IN_FLIGHT_NS if phase == CLOSING else 0), phase))

    def _stop_traffic(self, node: Node) -> None:
        traffic = node.ask("stopTraffic")
        self._sent += traffic["sent"]
        self._requests += map(Request._make, traffic["requests"])

    def _collect(self, node: Node, until_ns: float) -> None:
        self._consumers.append(_Consumer(self._registered_ns.pop(node), until_ns, node.ask("arrivals")))

    def restart_jvm(self, number: int) -> None:
        node = self.manager.nodes[number]
        self.balancer.drain(node.port)
        self._stop_traffic(node)
        self.enter(CLOSING)
        closing_ns = time.monotonic_ns()
        node.ask("close")
        self._collect(node, closing_ns - IN_FLIGHT_NS)
        node.exit()
        self.enter(STARTING)
        self.manager.begin_again(number)
        node = self.manager.nodes[number]
        node.serve()
        self._registered_ns[node] = time.monotonic_ns()
        self.manager.await_ready()
        self.balancer.add(node.port)
        node.ask("startTraffic")

    def finish(self) -> dict[str, Any]:
        web = self._users.stop()
        for node in self.manager.nodes:
            self._stop_traffic(node)
        time.sleep(IN_FLIGHT_NS / 1e9)
        for node in self.manager.nodes:
            self._collect(node, math.inf)
        return {"send": self._sends(), "request": self._outcomes(self._requests), "publish": self._publishes(),
                "web": self._outcomes(web)}

    def _count(self, total: int, failures: list[tuple[int, str]]) -> dict[str, Any]:
        def phase(sent_ns: int) -> str:
            return self._phases[bisect.bisect(self._phases, sent_ns, key=lambda entry: entry[0]) - 1][1]
        return {"total": total, "failures": Counter("%s: %s" % (phase(sent_ns), why) for sent_ns, why in failures)}

    def _outcomes(self, requests: list[Request]) -> dict[str, Any]:
        durations_ms = [request.duration_ns / 1e6 for request in requests if not request.failure]
        failures = [(request.sent_ns, request.failure) for request in requests if request.failure]
        return self._count(len(requests), failures) | {"p99_ms": figures.percentile(durations_ms, 99),
                                                       "max_ms": max(durations_ms)}

    def _sends(self) -> dict[str, Any]:
        arrived = {sent_ns for consumer in self._consumers for sent_ns in consumer.arrivals["send"]}
        return self._count(len(self._sent), [(sent_ns, "lost") for sent_ns in self._sent if sent_ns not in arrived])

    def _publishes(self) -> dict[str, Any]:
        """Counts deliveries."""
        total, failures = 0, []
        for consumer in self._consumers:
            due = {sent_ns for sent_ns in self._sent if consumer.from_ns <= sent_ns < consumer.until_ns}
            total += len(due)
            failures += [(sent_ns, "lost") for sent_ns in due.difference(consumer.arrivals["publish"])]
        return self._count(total, failures)


def _observe(manager: Manager, order: list[int], restart: Callable[[_Observation, int], None]) -> dict[str, Any]:
    """Returns the mean "seconds" of a restart, and for each of KINDS the "total" and the "failures" by reason."""
    observation, seconds = _Observation(manager), 0.0
    for number in order:
        time.sleep(PAUSE_SECONDS)
        started = time.monotonic()
        restart(observation, number)
        seconds += time.monotonic() - started
        observation.enter(RUNNING)
    time.sleep(PAUSE_SECONDS)
    return observation.finish() | {"restarts": len(order), "seconds": seconds / len(order)}


def of_jvms(manager: Manager) -> dict[str, Any]:
    """Each JVM leaves the load balancer, stops sending and closes Vert.x. The next follows when all are healthy."""
    return _observe(manager, list(range(len(manager.nodes))), _Observation.restart_jvm)


def of_servers(manager: Ours) -> dict[str, Any]:
    """The primary is last, as in a rolling upgrade."""
    cluster, primary = manager.cluster, manager.cluster.primary()

    def restart(observation: _Observation, node_id: int) -> None:
        observation.enter(SERVER)
        cluster.nodes[node_id].stop()
        cluster.nodes[node_id].start()
        cluster.settle()
    return _observe(manager, sorted(cluster.nodes, key=lambda node_id: node_id == primary), restart)
