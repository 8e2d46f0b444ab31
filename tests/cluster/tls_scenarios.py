"""Scenarios with TLS: certificates come, change and go while clients work, and many come at once."""
import os
import re
import shutil
import signal
import subprocess
import sys

from cluster import eventually
from network import HANG_SECONDS
from scenarios import scenario

FILES = ("tls.key", "tls.crt")


class Certificates:
    """The authorities of a test, and for each node, for the clients and for vxc a folder of their own."""

    def __init__(self, cluster):
        self.cluster, self.count = cluster, 0
        self.clients, self.admin = (os.path.join(cluster.work, "own-" + kind) for kind in ("client", "admin"))
        self.folders = {node: os.path.join(cluster.work, "own-node%d" % node.number)
                        for node in cluster.nodes.values()}
        self.authority = self.make_authority()
        for folder, kind in self.all():
            shutil.copytree(os.path.join(self.authority, kind), folder)

    def all(self):
        nodes = [(folder, "node") for folder in self.folders.values()]
        return nodes + [(self.clients, "client"), (self.admin, "admin")]

    def make_authority(self):
        self.count += 1
        made = os.path.join(self.cluster.work, "authority%d" % self.count)
        self.vxc("-q", "cert", "init", made)
        return made

    def vxc(self, *words):
        subprocess.run([self.cluster.program("vxc"), *words], check=True, stdin=subprocess.DEVNULL)

    def trust(self, *authorities):
        """Everybody believes these from now on."""
        texts = []
        for authority in authorities:
            with open(os.path.join(authority, "ca", "ca.crt"), encoding="ascii") as file:
                texts.append(file.read())
        for folder, _ in self.all():
            path = os.path.join(folder, "ca.crt")
            with open(path + ".new", "w", encoding="ascii") as file:
                file.write("".join(texts))
            os.rename(path + ".new", path)

    def renew(self, authority):
        """Everybody gets a new certificate of it, with a new key. The files do not fit each other for a moment."""
        for folder, kind in self.all():
            shutil.rmtree(os.path.join(authority, kind))
            self.vxc("-q", "cert", "issue", authority, kind)
            for name in FILES:
                shutil.copy(os.path.join(authority, kind, name), folder)

    def look(self):
        """All nodes look at their files, and say so."""
        marks = {node: len(node.log_text()) for node in self.folders}
        for node in self.folders:
            node.process.send_signal(signal.SIGHUP)
        for node, mark in marks.items():
            eventually(lambda node=node, mark=mark: "tls_files_read" in node.log_text()[mark:],
                       "node %d reads its files" % node.number)

    def arm(self):
        for node, folder in self.folders.items():
            node.options = [*node.options, "--tls", folder]
            node.takes_clear = False
        self.arm_clients()

    def arm_clients(self):
        self.cluster.client_environment = {"VERTX_CLUSTER_CLIENT_TLS": self.clients}
        self.cluster.environment = {"VERTX_CLUSTER_CLIENT_TLS": self.admin}


def with_tls(cluster):
    cluster.certificates = Certificates(cluster)
    cluster.certificates.arm()


def is_refused(t, what, message, *words):
    """vxc may retry a refused connection until its timeout, so each attempt is short."""
    eventually(lambda: message in t.cluster.client(*words, timeout="1s").stderr, "vxc reports '%s'" % message)
    t.check(what, True)


def restart(t, node):
    status = node.stop()
    if status != 0:
        t.check("a stop by SIGTERM ends with 0", False, "node %d ended with %d" % (node.number, status))
    node.start()
    t.caught_up(node)


@scenario(6, "tls", error_free=True, uninterrupted=True)
def clear_to_tls(t):
    """From clear text to TLS, node by node and client by client, and nobody notices."""
    certificates = Certificates(t.cluster)
    for node, folder in certificates.folders.items():
        node.options = [*node.options, "--tls", folder]
        restart(t, node)
    t.history.await_progress()
    clear = [t.cluster.status_of(node)["clear_connections"] for node in certificates.folders]
    t.check("connections in the clear are counted", sum(clear) > 0, str(clear))
    first = t.history
    certificates.arm_clients()
    t.begin_history("history-tls")
    second, t.history = t.history, first
    t.judge_history()  # who speaks in the clear ends here
    t.history = second
    eventually(lambda: sum(t.cluster.status_of(node)["clear_connections"] for node in certificates.folders) == 0,
               "nobody speaks in the clear any more")
    for node in certificates.folders:
        node.takes_clear = False
        restart(t, node)
    while t.time():
        t.pause(0.3, 0.5)
    t.cluster.environment = {}
    is_refused(t, "clear text is refused at the end", "this port requires TLS", "ping")
    certificates.arm_clients()


@scenario(6, "tls", prepare=with_tls, error_free=True, uninterrupted=True)
def new_authority(t):
    """All certificates change, and their authority in three steps, while clients come and go."""
    certificates = t.cluster.certificates
    old, rounds = certificates.authority, 0
    stranger = os.path.join(t.cluster.work, "of-before")
    while t.time():
        shutil.rmtree(stranger, ignore_errors=True)
        shutil.copytree(os.path.join(old, "client"), stranger)
        new = certificates.make_authority()
        for step in (lambda old=old, new=new: certificates.trust(old, new), lambda new=new: certificates.renew(new),
                     lambda new=new: certificates.trust(new)):
            step()
            certificates.look()
            restart(t, t.random.choice(list(certificates.folders)))  # its clients come anew
        old = new
        rounds += 1
    shutil.copy(os.path.join(certificates.clients, "ca.crt"), stranger)
    t.cluster.environment = {"VERTX_CLUSTER_CLIENT_TLS": stranger}
    is_refused(t, "certificates of the old authority are refused", "by a CA that is not in ca.crt",
               "map", "get", "m", "k")
    certificates.arm_clients()
    t.check("the authority changed", True, "%d times" % rounds)


def terms(t):
    """How many elections there were, as each node counts them."""
    return max(t.cluster.status_of(node)["term"] for node in t.cluster.nodes.values() if node.alive())


# Many keys: all clients wait during the failover, and checking is exponential in the concurrent operations per key.
# Long pauses: on a busy machine, 1,000 active threads would starve the nodes and the switch.
@scenario(8, "tls", prepare=with_tls, error_free=True,
          options=["--clients", "1000", "--idle", "1000", "--idle-ms", "8000", "--rate", "0", "--keys", "250",
                   "--mix", "map=1,counter=1"])
def thousand_clients(t):
    """1,000 clients with TLS lose their primary at once, and are back at the next one."""
    eventually(lambda: len({line["c"] for line in t.history.lines()}) >= 1000, "all clients are connected")
    t.cluster.primary().kill()
    while t.time():
        t.pause(0.3, 0.5)


@scenario(6, "tls", prepare=with_tls, error_free=True, uninterrupted=True)
def strangers(t):
    """2,000 strangers a second say hello to the primary and leave: clients and elections go on."""
    before, node = terms(t), t.cluster.primary()
    script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "strangers.py")
    with subprocess.Popen(
            t.network.inside(t.network.clients) + [sys.executable, script, t.cluster.certificates.clients,
                                                   t.network.endpoint(node.number), "2000"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as crowd:
        crowd.stdout.readline()  # it has started
        t.pause(1, 1)
        backup = t.random.choice(t.cluster.others(node))
        restart(t, backup)
        t.check("a member comes back among them", crowd.poll() is None)
        t.history.await_progress()
        while t.time():
            t.pause(0.3, 0.5)
        said = crowd.communicate(timeout=HANG_SECONDS)[0]
    count = re.search(r"(\d+) hellos", said)
    t.check("they come", crowd.returncode == 0 and count and int(count.group(1)) > 0, said.strip())
    t.measure("new_terms", terms(t) - before)
