"""Three nodes of each kind on this machine: ours, etcd, ZooKeeper, set up as their guides say.

Each cluster has
    NAME                    for tables
    fill(keys, value_size)  writes each key once
    load(op, connections, pipeline, seconds, keys, value_size)  → JSON of its load; op is "put" or "get"
    processes()             that serve
    addresses()             for clients, in the same order
    leader_index()          in that order
    tenant_program()        see tenant.h
    environment             that its clients need
    cpu_seconds()           of these processes
    has_background_work()   for programs.quiesce
    stop()
and is driven through its leader, which for each of them is the shortest way of a write.
"""
import json
import os
import re
import shutil
import socket
import subprocess
from collections.abc import Sequence
from typing import Any

from programs import BenchError, Vxcd, bench_arguments, cpu_seconds, free_ports, option_words, output_of, spawn, until

NODES = 3


class Loopback:
    """Where the members run, which are numbered from 0. machines.py has the alternative."""

    def address(self, member: int) -> str:
        return "127.0.0.1"

    def prefix(self, member: int) -> list[str]:
        """The words before its command."""
        return []

    def directory(self, member: int, path: str) -> str:
        """Places this path on its disk, and returns it."""
        return path

    def endpoints(self, ports: list[int]) -> list[str]:
        return ["%s:%d" % (self.address(member), port) for member, port in enumerate(ports)]


LOOPBACK = Loopback()


class VxcdCluster:
    """Ours: three voters, otherwise as they come."""

    NAME = "ours"

    def __init__(self, ctx, environment_of=lambda name: None, certificates=None, options=(), hosts=LOOPBACK):
        """environment_of: name of a node, "n1" …, → what its environment has in addition. certificates: a folder of
        `vxc cert init`; None is clear text. options: further arguments of every node."""
        self.ctx, ports = ctx, free_ports(NODES)
        self.environment = {}  # what a client's has in addition
        tls = []
        if certificates is not None:
            self.environment["VERTX_CLUSTER_CLIENT_TLS"] = os.path.join(certificates, "client")
            tls = ["--tls", os.path.join(certificates, "node")]
        addresses = hosts.endpoints(ports)
        initial = ",".join("%d=%s" % (i + 1, address) for i, address in enumerate(addresses))
        self.endpoints, self.nodes = ",".join(addresses), {}
        for i, port in enumerate(ports):
            arguments = ["--node-id", str(i + 1), "--port", str(port), "--initial-cluster", initial, *tls, *options]
            name = "n%d" % (i + 1)
            if hosts.address(i) != LOOPBACK.address(i):
                arguments += ["--host", hosts.address(i)]
                arguments += [] if tls else ["--i-accept-plaintext-on", hosts.address(i)]
            hosts.directory(i, os.path.join(ctx.work, name))
            self.nodes[i + 1] = Vxcd(ctx, name, options=arguments, environment=environment_of(name), wait=False,
                                     prefix=hosts.prefix(i))
        for node in self.nodes.values():
            node.wait_ready()
        until(self.is_settled, 60, "a primary and two followers")

    def command(self, *arguments):
        return [self.ctx.program("vxc"), "-e", self.endpoints, *arguments]

    def members(self):
        """id → what the cluster says of each member; empty while it cannot say."""
        done = subprocess.run(self.command("--timeout", "5s", "status", "-o", "json"), stdin=subprocess.DEVNULL,
                              check=False, capture_output=True, text=True, timeout=60,
                              env={**os.environ, **self.environment})
        return {m["id"]: m for m in json.loads(done.stdout)["members"]} if done.returncode == 0 else {}

    def primary(self):
        """Its id; None while there is none."""
        return next((id for id, m in self.members().items() if m["role"] == "primary"), None)

    def addresses(self) -> list[str]:
        return self.endpoints.split(",")

    def leader_index(self) -> int:
        return until(self.primary, 60, "a primary") - 1

    def tenant_program(self) -> str:
        return self.ctx.program("test-programs/vxc_tenant")

    def is_settled(self, index=None):
        """All members are there, and have applied this index, or else what the primary has committed."""
        members = self.members()
        roles = sorted(m["role"] for m in members.values())
        if roles != ["backup"] * (NODES - 1) + ["primary"]:
            return False
        committed = max(m["commit_index"] for m in members.values()) if index is None else index
        return all(m["applied_index"] >= committed for m in members.values())

    def settle(self):
        """Waits for the entries that are committed now. Under load, the followers always lack the latest ones."""
        index = until(lambda: next((m["commit_index"] for m in self.members().values() if m["role"] == "primary"), 0),
                      60, "a primary")
        until(lambda: self.is_settled(index), 60, "all members to catch up")

    def backup(self):
        """The node of one of them."""
        self.settle()
        return next(self.nodes[id] for id, m in self.members().items() if m["role"] == "backup")

    def add_member(self, seconds: int, prefix: Sequence[str] = ()) -> tuple[int, subprocess.Popen]:
        """Starts an empty node. Returns its id, and the command that waits this long for it to become a voter."""
        address = "127.0.0.1:%d" % free_ports(1)[0]
        adding = spawn(self.command("member", "add", address, "--wait", "%ds" % seconds, "-o", "jsonl"),
                       stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        line = adding.stdout.readline()
        if not line:
            raise BenchError("vxc member add exited with status %d" % adding.wait())
        added = json.loads(line)
        options = added["command"].split()[3:]  # after "vxcd --data DIRECTORY"
        self.nodes[added["id"]] = Vxcd(self.ctx, "n%d" % added["id"], options=options, prefix=prefix)
        return added["id"], adding

    def fill(self, keys, value_size):
        self.bench("put", connections=8, pipeline=32, count=1, keys=keys, value_size=value_size)

    def bench(self, op, **options):
        return json.loads(output_of(self.bench_command("map-" + op, **options)))

    def load(self, op: str, **options: Any) -> dict[str, Any]:
        return self.bench(op, no_fill=True, **options)

    def bench_command(self, op, **options):
        """Of `vxc bench`, which goes to the primary."""
        return self.command(*bench_arguments(op, options))

    def stop(self):
        for node in self.nodes.values():
            node.remove()

    def processes(self):
        return [node.process for node in self.nodes.values()]

    def cpu_seconds(self) -> float:
        return sum(node.cpu_seconds() for node in self.nodes.values())

    def has_background_work(self) -> bool:
        return not self.is_settled() or any(node.has_background_work() for node in self.nodes.values())


class _Peer:
    """What etcd and ZooKeeper have in common. They add LOAD, the program that loads them, leader(), and version(),
    which says the release that runs and whose build it is."""

    _processes: list[subprocess.Popen]

    def leader_index(self):
        return self.addresses().index(until(self.leader, 60, "%s to elect a leader" % self.NAME))

    def _load(self, *arguments):
        leader = until(self.leader, 60, "%s to elect a leader" % self.NAME)
        path = self.ctx.program("test-programs/" + self.LOAD)
        return json.loads(output_of([path, "--endpoints", leader, *map(str, arguments)]))

    def fill(self, keys, value_size):
        self._load("--fill", "--connections", 4, "--pipeline", 64, "--keys", keys, "--value-size", value_size)

    def load(self, op, **options):
        return self._load("--op", op, *option_words(options))

    def processes(self):
        return self._processes

    def cpu_seconds(self) -> float:
        return sum(cpu_seconds(process.pid) for process in self._processes)

    def has_background_work(self) -> bool:
        """Neither reports any; it shows only as CPU time."""
        return False

    def stop(self):
        for process in self._processes:
            process.terminate()
        for process in self._processes:
            process.wait(timeout=60)
        shutil.rmtree(self.folder, ignore_errors=True)


class EtcdCluster(_Peer):
    """Static bootstrapping, as "Clustering Guide" has it: three members on one host, otherwise defaults."""

    NAME, LOAD = "etcd", "etcd_load"

    def __init__(self, ctx, hosts=LOOPBACK, certificates=None, variables=()):
        """certificates: a directory of `vxc cert init`, for TLS with clients. variables: of every member."""
        self.ctx, self.folder = ctx, os.path.join(ctx.work, "etcd")
        self.hosts, self.certificates, self.variables = hosts, certificates, dict(variables)
        self.environment = {"VERTX_CLUSTER_CLIENT_TLS": os.path.join(certificates, "client")} if certificates else {}
        os.makedirs(self.folder)
        ports = free_ports(3 * NODES)
        self.clients = hosts.endpoints(ports[:NODES])
        self.tls_clients = hosts.endpoints(ports[2 * NODES:])
        self.peers = ["http://" + endpoint for endpoint in hosts.endpoints(ports[NODES:2 * NODES])]
        self._processes = [self._start(i) for i in range(NODES)]
        until(self.leader, 60, "etcd to elect a leader")

    def _start(self, i):
        initial = ",".join("infra%d=%s" % member for member in enumerate(self.peers))
        url, peer, tls = "http://" + self.clients[i], self.peers[i], []
        if self.certificates:
            url += ",https://" + self.tls_clients[i]
            node = os.path.join(self.certificates, "node")
            tls = ["--cert-file", node + "/tls.crt", "--key-file", node + "/tls.key", "--client-cert-auth",
                   "--trusted-ca-file", node + "/ca.crt"]
        with open(os.path.join(self.folder, "infra%d.log" % i), "w", encoding="utf-8") as log:
            return spawn([*self.hosts.prefix(i), os.path.join(self.ctx.etcd, "etcd"), "--name", "infra%d" % i, *tls,
                          "--data-dir", self.hosts.directory(i, os.path.join(self.folder, "infra%d" % i)),
                          "--initial-advertise-peer-urls", peer, "--listen-peer-urls", peer,
                          "--listen-client-urls", url, "--advertise-client-urls", url,
                          "--initial-cluster-token", "etcd-cluster-1", "--initial-cluster", initial,
                          "--initial-cluster-state", "new" if i < NODES else "existing"],
                         stdout=log, stderr=log, env=os.environ | self.variables)

    def addresses(self) -> list[str]:
        return self.tls_clients if self.certificates else self.clients

    def tenant_program(self) -> str:
        return os.path.join(self.ctx.etcd, "tenant")

    def _members(self):
        """What each says of itself; empty while one of them cannot."""
        done = subprocess.run([os.path.join(self.ctx.etcd, "etcdctl"), "--endpoints", ",".join(self.clients),
                               "endpoint", "status", "-w", "json"], stdin=subprocess.DEVNULL, check=False,
                              capture_output=True, text=True, timeout=60)
        return json.loads(done.stdout) if done.returncode == 0 else []

    def leader(self):
        for member in self._members():
            if member["Status"].get("leader") == member["Status"]["header"]["member_id"]:
                return self.addresses()[self.clients.index(member["Endpoint"])]
        return None

    def version(self):
        return self._members()[0]["Status"]["version"] + ", built from its Go module"


class ZookeeperCluster(_Peer):
    """As "Running Replicated ZooKeeper" of its Getting Started Guide has it, with a folder of its own for the log
    of transactions, as its Administrator's Guide wants it, and started as that says: java and a zoo.cfg."""

    NAME, LOAD = "ZooKeeper", "zookeeper_load"
    CLASSPATH = "/etc/zookeeper/conf:/usr/share/java/zookeeper.jar"

    def __init__(self, ctx, hosts=LOOPBACK):
        self.ctx, self.folder = ctx, os.path.join(ctx.work, "zookeeper")
        self.hosts, self.environment = hosts, {}
        ports = free_ports(3 * NODES)
        self.clients = ports[:NODES]
        servers = "".join("server.%d=%s:%d:%d\n" % (i + 1, hosts.address(i), ports[NODES + i], ports[2 * NODES + i])
                          for i in range(NODES))
        self._processes = [self._start(i, servers) for i in range(NODES)]
        until(self.leader, 60, "ZooKeeper to elect a leader")

    def _start(self, i, servers):
        folder = self.hosts.directory(i, os.path.join(self.folder, "server.%d" % (i + 1)))
        data, log_folder = os.path.join(folder, "data"), os.path.join(folder, "log")
        os.makedirs(data)
        os.makedirs(log_folder)
        with open(os.path.join(data, "myid"), "w", encoding="ascii") as file:
            file.write("%d\n" % (i + 1))
        config = os.path.join(folder, "zoo.cfg")
        with open(config, "w", encoding="utf-8") as file:
            file.write("tickTime=2000\ninitLimit=5\nsyncLimit=2\ndataDir=%s\ndataLogDir=%s\n"
                       "clientPortAddress=%s\nclientPort=%d\nadmin.enableServer=false\n%s"
                       % (data, log_folder, self.hosts.address(i), self.clients[i], servers))
        with open(os.path.join(folder, "out"), "w", encoding="utf-8") as log:
            return spawn([*self.hosts.prefix(i),
                          "java", "-Dzookeeper.root.logger=WARN,CONSOLE", "-Dzookeeper.log.dir=" + folder,
                          "-cp", self.CLASSPATH, "org.apache.zookeeper.server.quorum.QuorumPeerMain", config],
                         stdout=log, stderr=log)

    def addresses(self) -> list[str]:
        return self.hosts.endpoints(self.clients)

    def tenant_program(self) -> str:
        return self.ctx.program("test-programs/zookeeper_tenant")

    def _told(self, i, pattern):
        """What the command `srvr`, the one that is allowed by default, says in this place."""
        try:
            with socket.create_connection((self.hosts.address(i), self.clients[i]), timeout=5) as s:
                s.sendall(b"srvr")
                found = re.search(pattern, b"".join(iter(lambda: s.recv(4096), b"")))
        except OSError:
            return None
        return found.group(1).decode() if found else None

    def version(self):
        return "%s, Debian's" % self._told(0, rb"Zookeeper version: ([\d.]+)")

    def leader(self):
        """Once all are there."""
        modes = [self._told(i, rb"Mode: (\w+)") for i in range(NODES)]
        if "leader" not in modes or None in modes:
            return None
        return self.addresses()[modes.index("leader")]
