"""Three clustered Vert.x nodes with each cluster manager: ours, Hazelcast, Infinispan, ZooKeeper.

A node is a JVM of its own with src/vertx/vxc-bench and one cluster manager on its class path; it is driven by
lines of JSON. What differs from the manager's defaults is said at its class, and is nothing but where to find
each other: multicast does not exist on loopback.
"""
import json
import os
import queue
import shutil
import subprocess
import threading
import time
import xml.etree.ElementTree as ElementTree
import zipfile
from collections import Counter

from clusters import NODES, VxcdCluster, ZookeeperCluster
from programs import BenchError, Vxcd, free_ports, output_of, spawn, status_bytes, wake_ups

HOST = "127.0.0.1"
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
JAVA_SOURCES = os.path.join(ROOT, "src/vertx")
BENCH = "vxc-bench"
MAIN = "io.bop.vxc.bench.BenchNode"
# The same for all. What else a manager wants is at its class.
JVM_OPTIONS = ["-Xmx512m", "-Djava.net.preferIPv4Stack=true"]
VALUE_SIZE = 256  # bytes of a map's value, a message or the data of a web session
ANSWER_SECONDS = 120
LOG_SIZE = 2_000  # of the end of a log that a mistake tells


def build(managers):
    """The node and the class path of each manager; jars come from the local Maven repository when it has them."""
    build_modules(["%s/managers/%s" % (BENCH, each.MODULE) for each in managers])


def build_modules(modules: list[str]) -> None:
    if shutil.which("mvn") is None:
        raise BenchError("mvn is not installed: install Maven 3.10 and a JDK 25")
    output_of(["mvn", "-B", "-q", "-f", JAVA_SOURCES, "-P", "bench", "-am", "-pl", ",".join(sorted(set(modules))),
               "-DskipTests", "package"])


def class_path(module):
    with open(os.path.join(JAVA_SOURCES, module, "target/classpath"), encoding="utf-8") as file:
        return file.read().strip().split(":")


def core():
    """The jar of Vert.x itself, whose name tells the version."""
    return next(name for name in map(os.path.basename, class_path(BENCH)) if name.startswith("vertx-core-"))


def weight(manager):
    """name → bytes of each jar that the manager adds to a program that has vertx-core."""
    base = set(class_path(BENCH))
    added = [jar for jar in class_path("%s/managers/%s" % (BENCH, manager.MODULE))
             if jar not in base and not os.path.basename(jar).startswith(BENCH)]
    return {os.path.basename(jar): os.path.getsize(jar) for jar in added}


class Node:
    """A JVM with one clustered Vert.x."""

    def __init__(self, ctx, manager, number, prefix=()):
        """`prefix` is a command that executes java."""
        jars = class_path("%s/managers/%s" % (BENCH, manager.MODULE))
        self.name = "%s, node %d" % (manager.NAME, number + 1)
        self.log = os.path.join(ctx.work, "%s.%d.log" % (manager.NAME, number + 1))
        self._answers = queue.Queue()
        with open(self.log, "a", encoding="utf-8") as log:
            self.process = spawn([*prefix, ctx.java, *JVM_OPTIONS, *manager.jvm_options(number),
                                  "-cp", ":".join(jars), MAIN],
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self._answers.put(json.loads(line))
        self._answers.put(None)

    def send(self, command, **arguments):
        self.process.stdin.write(json.dumps({"command": command, **arguments}) + "\n")
        self.process.stdin.flush()

    def answer(self, seconds=ANSWER_SECONDS):
        try:
            answer = self._answers.get(timeout=seconds)
        except queue.Empty:
            raise self._mistake("no answer within %d s" % seconds) from None
        if answer is None:
            raise self._mistake("ended with status %d" % self.process.wait())
        if "error" in answer:
            raise self._mistake(answer["error"])
        return answer

    def _mistake(self, what):
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return BenchError("%s: %s: %s" % (self.name, what, log.read()[-LOG_SIZE:].strip()))

    def ask(self, command, **arguments):
        self.send(command, **arguments)
        return self.answer()

    def start(self, event_loops: int | None = None) -> None:
        self.send("start", host=HOST, nodes=NODES, eventLoops=event_loops)

    def started(self):
        self.id = self.answer()["node"]

    def serve(self) -> None:
        """Deploys the event bus consumers and the web application."""
        self.port = self.ask("serve", host=HOST, valueSize=VALUE_SIZE)["port"]

    def exit(self) -> None:
        self.process.stdin.close()
        self.process.wait(ANSWER_SECONDS)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def resident_bytes(self):
        return status_bytes(self.process.pid, "VmRSS")

    def wake_ups(self) -> Counter[str]:
        return wake_ups(self.process.pid)


class Manager:
    """A cluster manager, its servers when it has some, and three nodes. Subclasses say NAME (for tables), MODULE (below
    vxc-bench/managers) and DURABLE: what is acknowledged is on disks."""

    NAME: str
    PACKAGE: str  # of its class ClusterHealthCheck, if it has one

    def __init__(self, ctx, event_loops=None):
        """`event_loops` is the number in each JVM; None is the default of Vert.x."""
        self.ctx, self.nodes, self.event_loops = ctx, [], event_loops
        started = time.perf_counter()
        self.begin_servers()
        self.servers_s = time.perf_counter() - started
        started = time.perf_counter()
        self.nodes = [Node(ctx, self, number) for number in range(NODES)]
        for node in self.nodes:
            node.start(event_loops)
        for node in self.nodes:
            node.started()
        self.nodes_s = time.perf_counter() - started

    def begin_servers(self):
        """Before the nodes; a manager that lives in them alone has none."""

    def server_processes(self):
        return []

    def servers(self) -> Vxcd | VxcdCluster:
        """Only our managers have these."""
        raise NotImplementedError

    def end_servers(self):
        pass

    def jvm_options(self, number):
        raise NotImplementedError

    def pids(self) -> list[int]:
        return [process.pid for process in [*(node.process for node in self.nodes), *self.server_processes()]]

    def ask_some(self, among, command, **arguments):
        """The first nodes, all at the same time; their answers."""
        for node in self.nodes[:among]:
            node.send(command, **arguments)
        return [node.answer() for node in self.nodes[:among]]

    def ask_all(self, command, **arguments):
        return self.ask_some(NODES, command, **arguments)

    def await_ready(self) -> None:
        """Waits until the manager's health check has passed on every node."""
        self.ask_all("ready", check=self.PACKAGE + ".ClusterHealthCheck")

    def begin_again(self, number):
        """Replaces a node that has exited."""
        self.nodes[number] = Node(self.ctx, self, number)
        self.nodes[number].start(self.event_loops)
        self.nodes[number].started()
        self.ask_all("members", count=NODES)

    def stop(self):
        for node in self.nodes:
            node.kill()
        self.end_servers()


class Ours(Manager):
    """Three vxcd as they come."""

    NAME, MODULE, DURABLE = "ours", "ours", True
    PACKAGE = "io.bop.vxc.vertx"

    def begin_servers(self):
        self.cluster = VxcdCluster(self.ctx)

    def server_processes(self):
        return self.cluster.processes()

    def servers(self) -> VxcdCluster:
        return self.cluster

    def end_servers(self):
        self.cluster.stop()

    def jvm_options(self, number):
        return ["-Dvxc.endpoints=" + self.cluster.endpoints]


class OursAlone(Manager):
    """One vxcd as it comes."""

    NAME, MODULE, DURABLE = "ours, one vxcd", "ours", True

    def begin_servers(self):
        self.server = Vxcd(self.ctx, "alone")

    def server_processes(self):
        return [self.server.process]

    def servers(self) -> Vxcd:
        return self.server

    def end_servers(self):
        self.server.remove()

    def jvm_options(self, number):
        return ["-Dvxc.endpoints=" + self.server.endpoint]


class OursNearCache(Ours):
    """Three vxcd, and a near cache with enough capacity for every key of the benchmark's map."""

    NAME = "ours, near cache"
    CONFIG = json.dumps({"*": {"maxEntries": 100_000}})

    def jvm_options(self, number: int) -> list[str]:
        return [*super().jvm_options(number), "-Dvxc.nearCache=" + self.CONFIG]


class OursSessionStore(Ours):
    """Three vxcd, and our web session store instead of Vert.x Web's."""

    NAME = "ours, BopSessionStore"

    def jvm_options(self, number: int) -> list[str]:
        return [*super().jvm_options(number), "-Dbench.sessionStore=io.bop.vxc.vertx.web.BopSessionStore"]


def _parsed(module, jar_prefix, path):
    """An XML file of a jar of the manager."""
    jar = next(jar for jar in class_path("%s/managers/%s" % (BENCH, module))
               if os.path.basename(jar).startswith(jar_prefix))
    with zipfile.ZipFile(jar) as file:
        return ElementTree.fromstring(file.read(path))


def _space(element):
    """"{…}", what its namespace puts before its name."""
    return element.tag[:element.tag.index("}") + 1]


def _write(element, path):
    ElementTree.register_namespace("", _space(element)[1:-1])  # no prefix: Hazelcast wants none
    with open(path, "wb") as file:
        file.write(ElementTree.tostring(element))


class Hazelcast(Manager):
    """Its default-cluster.xml with <tcp-ip> in place of <multicast>, and the --add-opens that Hazelcast asks for on
    this Java."""

    NAME, MODULE, DURABLE = "vertx-hazelcast", "hazelcast", False
    PACKAGE = "io.vertx.spi.cluster.hazelcast"
    OPENS = ["--add-modules", "java.se", "--add-exports", "java.base/jdk.internal.ref=ALL-UNNAMED",
             "--add-opens", "java.base/java.lang=ALL-UNNAMED", "--add-opens", "java.base/sun.nio.ch=ALL-UNNAMED",
             "--add-opens", "java.management/sun.management=ALL-UNNAMED",
             "--add-opens", "jdk.management/com.sun.management.internal=ALL-UNNAMED"]

    def begin_servers(self):
        self.ports = free_ports(NODES)

    def jvm_options(self, number):
        return self.options(self.ctx, self.ports, number)

    @classmethod
    def options(cls, ctx, ports, number):
        root = _parsed(cls.MODULE, "vertx-hazelcast-", "default-cluster.xml")
        space = _space(root)
        network = root.find(space + "network")
        port = ElementTree.Element(space + "port", {"auto-increment": "false"})
        port.text = str(ports[number])
        network.insert(0, port)
        join = network.find(space + "join")
        join.find(space + "multicast").set("enabled", "false")
        addresses = ElementTree.SubElement(join, space + "tcp-ip", {"enabled": "true"})
        for each in ports:
            ElementTree.SubElement(addresses, space + "member").text = "%s:%d" % (HOST, each)
        path = os.path.join(ctx.work, "hazelcast.%d.xml" % number)
        _write(root, path)
        return ["-Dvertx.hazelcast.config=" + path, "-Dhazelcast.local.localAddress=" + HOST, *cls.OPENS]


class Infinispan(Manager):
    """Its default-infinispan.xml, and the stack of JGroups that this names with <TCPPING> in place of <MPING>."""

    NAME, MODULE, DURABLE = "vertx-infinispan", "infinispan", False
    PACKAGE = "io.vertx.ext.cluster.infinispan"
    STACK = "default-configs/default-jgroups-tcp.xml"

    def begin_servers(self):
        self.ports = free_ports(NODES)
        root = _parsed(self.MODULE, "infinispan-core-", self.STACK)
        discovery = next(element for element in root if element.tag.endswith("}MPING"))
        space = _space(discovery)
        hosts = ",".join("%s[%d]" % (HOST, port) for port in self.ports)
        root.insert(list(root).index(discovery),
                    ElementTree.Element(space + "TCPPING", {"initial_hosts": hosts, "port_range": "0"}))
        root.remove(discovery)
        self.stack = os.path.join(self.ctx.work, "jgroups.xml")
        _write(root, self.stack)

    def jvm_options(self, number):
        return ["-Dvertx.jgroups.config=" + self.stack, "-Djgroups.bind.address=" + HOST,
                "-Djgroups.bind.port=%d" % self.ports[number]]


class Zookeeper(Manager):
    """Its default-zookeeper.json, told where the three servers are."""

    NAME, MODULE, DURABLE = "vertx-zookeeper", "zookeeper", True

    def begin_servers(self):
        self.cluster = ZookeeperCluster(self.ctx)

    def server_processes(self):
        return self.cluster.processes()

    def end_servers(self):
        self.cluster.stop()

    def jvm_options(self, number):
        return ["-Dvertx.zookeeper.hosts=" + ",".join("%s:%d" % (HOST, port) for port in self.cluster.clients)]


ALL = {each.NAME: each for each in (Ours, OursAlone, Hazelcast, Infinispan, Zookeeper)}
