"""The scenarios: what is done to a cluster while clients work on it.

Each is a function over a Test (run): `t.cluster`, `t.network`, `t.history`; `while t.time()` is its duration;
`t.check` states a check of its own. What every scenario ends with is in run: all is healed, a write succeeds,
the clients' history is linearizable, and all nodes have the same state.
"""
import functools
import hashlib
import json
import os
import re
import signal
import struct
import subprocess
from pathlib import Path
from typing import Any

import old_build
from old_build import PEER_VERSION, STATE_FORMAT
from cluster import HANG_TIMEOUT, Cluster, eventually
from network import HANG_SECONDS
from resource_server import Resource
from site_steps import cut_power

ALL: list["Scenario"] = []
OUTCOME_UNKNOWN = 124  # exit status of vxc
# Clients that make an old primary's knowledge stale, and clients that then ask it.
STALE = ["--clients", "16", "--impatient", "6", "--idle", "10"]
# Clients whose operations and sessions time out only if the cluster hangs.
PATIENT = ["--timeout-ms", str(HANG_SECONDS * 1000), "--session-ms", str(HANG_SECONDS * 1000)]


class Scenario:
    """A fault scenario. `run --list` lists them all."""

    def __init__(self, function, seconds, group, nodes=(3,), disk_mib=0, prepare=None, options=(), error_free=False,
                 uninterrupted=False, name=None, sites=None, voting=(), node_options=()):
        """`nodes`: the cluster sizes it supports, the default first; `prepare` sees the cluster before its start;
        `options` are for vxc-history; `error_free`: no operation may fail; `uninterrupted`: the longest gap
        between writes is measured. With `sites`, the cluster is a SiteCluster of these sizes, `voting` sites and
        `node_options`."""
        self.run, self.name = function, name or function.__name__
        self.title = function.__doc__.split("\n")[0].rstrip(".")
        self.seconds, self.group, self.nodes, self.disk_mib = seconds, group, nodes, disk_mib
        self.prepare, self.options = prepare, [*(PATIENT if error_free else []), *options]
        self.error_free, self.uninterrupted = error_free, uninterrupted
        self.sites, self.voting, self.node_options = sites, voting, node_options
        if sites:
            self.nodes = (sum(sites.values()),)


def scenario(seconds, group, **properties):
    """Registers the function as a Scenario."""
    def register(function):
        ALL.append(Scenario(function, seconds, group, **properties))
        return function
    return register


# ---- processes ----

@scenario(8, "crash")
def kill_primary(t):
    """kill -9 of the primary, again and again."""
    slowest = 0
    while t.time():
        node = t.cluster.primary()
        node.kill()
        slowest = max(slowest, t.cluster.await_write())
        t.pause(0.1, 0.5)
        node.start()
        t.pause(0.5, 1.2)
    t.measure("recovery_s", slowest)


@scenario(6, "crash", uninterrupted=True)
def kill_backup(t):
    """kill -9 of a backup, again and again."""
    while t.time():
        node = t.random.choice(t.cluster.others(t.cluster.primary()))
        node.kill()
        t.pause(0.2, 1)
        t.cluster.await_write()
        node.start()
        t.caught_up(node)
        t.pause(0.1, 0.5)


@scenario(8, "crash", nodes=(3, 1))
def kill_all(t):
    """kill -9 of all nodes at once, again and again."""
    slowest = 0
    while t.time():
        for node in t.cluster.nodes.values():
            node.kill()
        t.pause(0, 0.3)
        for node in t.random.sample(list(t.cluster.nodes.values()), t.cluster.count):
            node.start()
        slowest = max(slowest, t.cluster.await_write())
        t.pause(0.3, 1.2)
    t.measure("recovery_s", slowest)


@scenario(8, "crash", nodes=(3, 1), options=STALE)
def pause_primary(t):
    """SIGSTOP of the primary for up to two seconds, then SIGCONT: it must not answer from what it knew."""
    while t.time():
        node = t.cluster.primary()
        node.pause()
        t.pause(0.8, 2.5)
        if t.cluster.count > 1 and t.rounds == 1:
            t.cluster.await_write()  # at least once, it is replaced before it resumes
        node.resume()
        t.pause(0.3, 1)


@scenario(8, "crash")
def pause_backup(t):
    """SIGSTOP of one backup: the others do not wait for it."""
    hold_up_backup(t, lambda node: node.pause(), lambda node: node.resume())


@scenario(12, "restart", error_free=True, uninterrupted=True)
def rolling_restart(t):
    """SIGTERM and start of one node after the other, the primary too."""
    rounds = handed = 0
    while t.time() or (handed == 0 and rounds < 10):
        for node in t.cluster.nodes.values():
            handed += node == t.cluster.primary()
            status = node.stop()
            if status != 0:
                t.check("a stop by SIGTERM ends with 0", False, "node %d ended with %d" % (node.number, status))
            node.start()
            t.caught_up(node)
        rounds += 1
    t.check("the primary changed hands", handed > 0, "%d times in %d rounds" % (handed, rounds))


# ---- the secret of the cluster ----

def with_files_of_their_own(cluster):
    """Each node has a copy of the secret file, as on a machine of its own."""
    at = cluster.options.index("--secret-file") + 1
    with open(cluster.options[at], encoding="ascii") as file:
        secret = file.read()
    for node in cluster.nodes.values():
        path = os.path.join(cluster.work, "secret%d" % node.number)
        write_secret(path, secret)
        node.options = cluster.options[:at] + [path] + cluster.options[at + 1:]


def write_secret(path, secret):
    """The file has the one or the other secret at each moment, and never a part of one."""
    with open(os.open(path + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as file:
        file.write(secret)
    os.rename(path + ".new", path)


def secret_path(node):
    return node.options[node.options.index("--secret-file") + 1]


def connect_anew(t, node):
    """The node is restarted, so both directions between it and the others are proved again."""
    marks = {other.number: len(other.log_text()) for other in t.cluster.nodes.values()}
    if node.stop() != 0:
        t.check("a stop by SIGTERM ends with 0", False, "node %d" % node.number)
    node.start()
    t.caught_up(node)
    for one in t.cluster.nodes.values():
        for other in t.cluster.others(one) if one == node else [node]:
            line = "peer connected node=%d peer=%d direction=out" % (one.number, other.number)
            eventually(lambda one=one, line=line: line in one.log_text()[marks[one.number]:],
                       "node %d is connected to node %d" % (one.number, other.number))


@scenario(8, "secret", prepare=with_files_of_their_own, error_free=True, uninterrupted=True)
def change_secret(t):
    """The secret is changed node by node, in three steps; connections are made in the midst of each."""
    nodes = list(t.cluster.nodes.values())
    with open(secret_path(nodes[0]), encoding="ascii") as file:
        old = file.read()
    rounds = 0
    while t.time():
        new = "secret number %d of the cluster tests\n" % rounds

        def swap(path, old=old, new=new):
            write_secret(path, new)
            write_secret(path + ".other", old)
        for step in (lambda path, new=new: write_secret(path + ".other", new), swap,
                     lambda path: os.remove(path + ".other")):
            for node in t.random.sample(nodes, len(nodes)):
                step(secret_path(node))
                connect_anew(t, t.random.choice(nodes))
        old = new
        rounds += 1
    refused = [line for node in nodes for line in node.log_text().splitlines() if "code=ESECRET" in line]
    t.check("no node refused another", not refused, "\n".join(refused[:5]))


@scenario(4, "secret", prepare=with_files_of_their_own, error_free=True, uninterrupted=True)
def wrong_secret(t):
    """A node comes back with another secret; it takes part as soon as its file is right."""
    while t.time():
        node = t.random.choice(list(t.cluster.nodes.values()))
        with open(secret_path(node), encoding="ascii") as file:
            right = file.read()
        node.stop()
        mark = len(node.log_text())
        write_secret(secret_path(node), "a secret that nobody else has\n")
        node.start()
        eventually(lambda node=node, mark=mark: "code=ESECRET" in node.log_text()[mark:],
                   "node %d says that it has a different secret" % node.number)
        write_secret(secret_path(node), right)
        t.caught_up(node)


# ---- old and new ----

def with_release(release, cluster):
    cluster.release = release
    cluster.old_programs = old_build.programs(release.commit)
    for node in cluster.nodes.values():
        node.programs = cluster.old_programs


def speaks_with_all(t, node, mark):
    """A node of the current build negotiates the highest protocol version that each peer supports."""
    old_version = t.cluster.release.peer_version
    versions = {str(other.number): PEER_VERSION if other.programs == t.cluster.programs else old_version
                for other in t.cluster.others(node)}

    def spoken():
        return dict(re.findall(r"peer connected node=\d+ peer=(\d+) .* version=(\d+)", node.log_text()[mark:]))
    eventually(lambda: spoken() == versions,
               lambda: "node %d speaks versions %s, not %s" % (node.number, versions, spoken()))


def change_programs(t, node, programs, damaged):
    """Stops the node and starts another build of it. A damaged state it gets from the others, as an image."""
    status = node.stop()
    if status != 0:
        t.check("a stop by SIGTERM ends with 0", False, "node %d ended with %d" % (node.number, status))
    if damaged:
        with open(os.path.join(node.disk.path, "data", "state", "data.mdb"), "r+b") as state:
            state.write(bytes(1 << 16))
    node.programs = programs
    mark = len(node.log_text())
    node.start()
    t.caught_up(node)
    if programs == t.cluster.programs:
        speaks_with_all(t, node, mark)
    if damaged:
        eventually(lambda: "state_repaired" in node.log_text()[mark:], "node %d is repaired" % node.number)
        t.check("a node whose state is damaged gets one of the other build", True)


def hand_over_to(t, node):
    """A transfer may fail under load, and is asked for again."""
    def asked():
        return t.cluster.primary() == node or not t.cluster.client("member", "transfer", str(node.id), timeout="5s")
    eventually(asked, "node %d becomes the primary" % node.number)


def change_in_turn(t, nodes, programs, rest):
    """Starts another build of each node. After each, both it and a node of the other build become the primary."""
    for node in nodes:
        change_programs(t, node, programs, damaged=node == nodes[0])
        other = next((other for other in nodes + rest if other.programs != programs), None)
        for primary in (node, other) if other else ():
            hand_over_to(t, primary)
            t.pause(0.1, 0.3)


def serves_client_of(t, programs):
    done = t.cluster.client("counter", "add", "probe", "1", programs=programs)
    if done.returncode == OUTCOME_UNKNOWN:  # an election interrupted it
        done = t.cluster.client("counter", "add", "probe", "1", programs=programs)
    t.check("a client of the other build is served", done.returncode == 0, done.stderr)


def live_bytes(path):
    """Of a log segment, only the header and its own units (docs/reference/format.md). A recycled segment has
    old contents after them."""
    content = path.read_bytes()
    if path.suffix != ".log":
        return content
    end = 4096
    while content[end:end + 4] == b"VXCU" and content[end + 32:end + 40] == content[48:56]:
        end += struct.unpack_from("<I", content, end + 8)[0]
    return content[:end]


def file_digests(node):
    """Leaves out the files that every start rewrites (docs/reference/format.md, Identity and Clock)."""
    rewritten = ("node", "clean", "spare", "clock", "lock", "lock.mdb")
    data = Path(node.disk.path, "data")
    return {str(path.relative_to(data)): hashlib.sha256(live_bytes(path)).hexdigest()
            for path in data.rglob("*") if path.is_file() and path.name not in rewritten}


def refuses_migrated_state(t, node):
    """The release is started as a member, so it could mistake the state for a damaged one and replace it."""
    node.stop()
    before = file_digests(node)
    node.programs = t.cluster.old_programs
    node.start()
    node.expected_down = True
    status = node.process.wait(timeout=HANG_SECONDS)
    log = node.log_text()[node.log_start:]
    t.check("the older build refuses a migrated state", status == 6 and " a newer " in log, log.strip())
    changed = sorted({name for name, _ in before.items() ^ file_digests(node).items()})
    t.check("the refusal changes no data", not changed, " ".join(changed))
    node.programs = t.cluster.programs
    node.start()
    t.caught_up(node)


def await_state_format(t, state_format):
    for node in t.cluster.nodes.values():
        eventually(lambda node=node: t.cluster.status_of(node)["state_format"] == state_format,
                   "node %d has state format %d" % (node.number, state_format))


def upgrade(t):
    """A cluster of an older build is upgraded node by node. It can go back until its state is migrated."""
    nodes = list(t.cluster.nodes.values())
    old, new = t.cluster.old_programs, t.cluster.programs
    for node in nodes:
        t.caught_up(node)
    await_state_format(t, t.cluster.release.state_format)
    while t.time():
        *most, last = t.random.sample(nodes, len(nodes))
        change_in_turn(t, most, new, [last])
        t.check("a mixed cluster keeps the state format of the release",
                t.cluster.status_of(most[0])["state_format"] == t.cluster.release.state_format)
        change_in_turn(t, most, old, [last])
        serves_client_of(t, new)
    change_in_turn(t, t.random.sample(nodes, len(nodes)), new, [])
    await_state_format(t, STATE_FORMAT)
    serves_client_of(t, old)
    if t.cluster.release.state_format < STATE_FORMAT:
        refuses_migrated_state(t, t.random.choice(nodes))
    else:
        change_in_turn(t, t.random.sample(nodes, len(nodes)), old, [])
        t.check("a fully upgraded cluster can be downgraded", True)


ALL.extend(Scenario(upgrade, 12, "upgrade", prepare=functools.partial(with_release, release), error_free=True,
                    uninterrupted=True, name="upgrade_" + release.commit[:7]) for release in old_build.releases())


@scenario(4, "upgrade", error_free=True, uninterrupted=True)
def next_protocol(t):
    """A node of a build that speaks another version of the protocol between nodes is refused, and waits."""
    while t.time():
        node = t.random.choice(list(t.cluster.nodes.values()))
        node.stop()
        marks = {other.number: len(other.log_text()) for other in t.cluster.nodes.values()}
        node.programs = os.path.join(t.cluster.programs, "test-programs", "next_protocol")
        node.start()
        for other in t.cluster.nodes.values():
            eventually(lambda other=other: re.search(r"refused.* code=EVERSION .*upgrade the older member",
                                                     other.log_text()[marks[other.number]:]),
                       "node %d says that node %d is refused, and what to do" % (other.number, node.number))
        t.pause(0.5, 1)
        t.check("it waits, and follows no primary", node.alive() and t.cluster.status_of(node)["primary_id"] == 0)
        t.check("a client that knows only this node finds the others", t.cluster.client(
            "counter", "get", "probe", endpoints=t.network.endpoint(node.number)).returncode == 0)
        t.check("it stops when it is told to", node.stop() == 0)
        node.programs = t.cluster.programs
        node.start()
        t.caught_up(node)


# ---- the network ----

@scenario(7, "network", uninterrupted=True)
def partition_minority(t):
    """One backup cut off from the other nodes; clients reach all three."""
    while t.time():
        node = t.random.choice(t.cluster.others(t.cluster.primary()))
        t.network.cut([node.number], [other.number for other in t.cluster.others(node)])
        t.pause(0.5, 2)
        t.cluster.await_write()
        t.network.heal()
        t.caught_up(node)  # else the next cut might leave no majority
        t.pause(0.2, 1)


@scenario(12, "network", uninterrupted=True)
def healing(t):
    """A backup cut off for a quarter of a second to four: it is back soon after the network is."""
    took = []
    while t.time():
        node = t.random.choice(t.cluster.others(t.cluster.primary()))
        t.network.cut([node.number], [other.number for other in t.cluster.others(node)])
        t.pause(0.25, 4)
        t.cluster.await_write()
        t.network.heal()
        took.append(t.caught_up(node))
    t.measure("catch_up_s", max(took))


@scenario(9, "network", options=STALE)
def partition_primary(t):
    """The primary alone cut off from the other nodes; clients still reach it, and it must refuse them."""
    while t.time():
        node = t.cluster.primary()
        t.network.cut([node.number], [other.number for other in t.cluster.others(node)])
        t.measure("recovery_s", t.cluster.await_write())
        t.pause(0.5, 1.5)
        t.network.heal()
        t.pause(0.2, 1)


@scenario(2, "network", error_free=True)
def partition_clients(t: Any) -> None:
    """Only the other nodes reach the primary, so it must transfer its role."""
    t.history.await_progress()
    t.network.cut([t.cluster.primary().number], [t.network.clients])
    # vxc-history is one process, and this command is the second one that the transfer needs.
    t.check("a write succeeds during the partition", t.cluster.writes(HANG_TIMEOUT))
    t.history.await_progress()


@scenario(8, "network")
def partition_all(t):
    """No node reaches another: nobody may acknowledge anything."""
    while t.time():
        primary = t.cluster.primary()
        for node in t.cluster.nodes.values():
            t.network.cut([node.number], [other.number for other in t.cluster.others(node)])
        t.pause(1.2, 1.5)  # three election timeouts: the primary has stepped down
        done = t.cluster.client("counter", "add", "probe", "1", timeout="300ms",
                                endpoints=t.network.endpoint(primary.number))
        if done.returncode == 0:
            t.check("a primary without a majority acknowledges nothing", False, done.stdout)
        t.network.heal()
        t.measure("recovery_s", t.cluster.await_write())
        t.pause(0.3, 1)


@scenario(9, "network", options=STALE)
def one_way(t):
    """The primary is heard but hears nobody, or hears all and is not heard."""
    turn = 0
    while t.time(min_rounds=2):
        node = t.cluster.primary()
        for other in t.cluster.others(node):
            ends = (node.number, other.number) if turn % 2 else (other.number, node.number)
            t.network.rule(*ends, drop=1)
        t.measure("recovery_s", t.cluster.await_write())
        t.pause(0.5, 1.5)
        t.network.heal()
        t.pause(0.3, 1)
        turn += 1


@scenario(10, "network")
def half_open(t):
    """The primary vanishes without a word, its connections half open, and is back with nothing of them."""
    slowest = 0
    while t.time():
        node = t.cluster.primary()
        t.network.both(node.number, 0, drop=1)
        t.pause(0.1, 0.3)
        node.kill()  # the kernel's words about it reach nobody
        slowest = max(slowest, t.cluster.await_write())
        t.pause(0.2, 0.6)
        node.start()
        t.network.heal()
        t.pause(1, 1.5)
    t.measure("recovery_s", slowest)


@scenario(8, "network", nodes=(3, 1))
def bad_links(t):
    """Every link loses 2 %, delays 5 to 10 ms, duplicates and reorders."""
    t.network.rule(0, 0, loss=20, delay=5000, jitter=5000, duplicate=10, reorder=20)
    while t.time():
        t.pause(0.3, 0.5)
    eventually(lambda: int(t.network.ask("count").split()[2]) > 10, "packets are lost")
    t.check("packets were lost", True, t.network.ask("count"))


@scenario(10, "network", options=["--rate", "200"], uninterrupted=True)
def far_away(t):
    """One backup behind 100 ms each way and 3 % loss: it follows, on connections that last."""
    node = t.random.choice(t.cluster.others(t.cluster.primary()))

    def broken():
        return sum(other.log_text().count("peer disconnected") for other in t.cluster.nodes.values())
    before, began = broken(), t.now()
    for other in t.cluster.others(node):
        t.network.both(node.number, other.number, delay=100000, loss=30)
    slowest = 0
    while t.time():
        t.pause(0.5, 1)
        slowest = max(slowest, t.caught_up(node))
    t.measure("catch_up_s", slowest)
    t.measure("disconnects_per_s", (broken() - before) / (t.now() - began))


@scenario(10, "network", nodes=(2,), prepare=Cluster.add_later, options=["--rate", "50"])
def far_standby(t):
    """A standby behind 100 ms each way and 1 % loss follows more entries than fit one round trip."""
    voter, standby = t.cluster.nodes.values()
    t.network.both(voter.number, standby.number, delay=100000, loss=10)
    t.network.send_by("reno")  # which takes a lost packet for a full network
    added = t.cluster.client("member", "add", t.network.endpoint(standby.number), "--id", str(standby.number),
                             "--standby", "--no-wait")
    t.check("the standby is added", added.returncode == 0, "" if added.returncode == 0 else added.stderr)

    def load(seconds):
        """Gives how many entries that made, and how many of them the standby lacks at once behind the last."""
        begin = t.cluster.status_of(voter)["last_index"]
        done = t.cluster.client("bench", "--op", "counter-add", "--connections", "8", "--pipeline", "1",
                                "--seconds", str(seconds), seconds=seconds + 2 * HANG_SECONDS)
        if done.returncode != 0:
            t.check("the load is served", False, done.stderr)
        there = t.cluster.status_of(standby)["last_index"]
        end = t.cluster.status_of(voter)["last_index"]
        return end - begin, end - there
    t.caught_up(standby)
    if t.network.can_send_by("bbr"):
        eventually(lambda: "bbr" in t.network.ways_of_sending(voter.number, standby.number), "the primary uses BBR")
    t.check("the primary sends to it by BBR, if the kernel can", True)
    if t.seconds >= 5 or os.environ.get("VXC_MEASUREMENTS"):  # the lag is meaningful only under sustained load
        _, before = load(3)  # TCP finds out what the link carries
        made, behind = load(max(5, int(t.seconds / 2)))
        t.measure("lag_growth_percent", 100 * (behind - before) / made)
    else:
        load(1)
    t.measure("catch_up_s", t.caught_up(standby))
    t.check("it receives all entries", True)


@scenario(8, "network", uninterrupted=True)
def flapping(t):
    """The link between the primary and a backup comes and goes each 50 to 500 ms."""
    node = t.cluster.primary()
    other = t.random.choice(t.cluster.others(node))
    while t.time():
        t.network.both(node.number, other.number, drop=1)
        t.pause(0.05, 0.5)
        t.network.heal()
        t.pause(0.05, 0.5)


@scenario(8, "network")
def thin_link(t):
    """1 Mbit/s to one backup, which was down and has to catch up."""
    node = t.random.choice(t.cluster.others(t.cluster.primary()))
    node.kill()
    t.pause(1.5, 2)
    t.network.both(node.number, 0, rate=1000)
    node.start()
    while t.time():
        t.pause(0.3, 0.5)


def leave_behind(t, node):
    """Kills the node, and writes until the primary has compacted what it lacks."""
    # more than it may still get before it is killed
    behind = t.cluster.status_of(t.cluster.primary())["last_index"] + 1000
    node.kill()
    imports = 0
    while t.cluster.status_of(t.cluster.primary())["log_first_index"] <= behind and imports < 40:
        fill_by_import(t, "bulk%d" % (imports % 4))
        imports += 1
    t.check("the log has gone on", imports < 40, "%d times 32 MB" % imports)


@scenario(10, "install", options=["--rate", "400"], node_options=["--log-retention", "0"])
def left_behind(t):
    """A backup is down until the log has gone on without it; the image that it needs then is interrupted."""
    node = t.random.choice(t.cluster.others(t.cluster.primary()))
    leave_behind(t, node)
    for _ in range(2):
        node.start()
        t.pause(0.3, 1.5)
        t.network.cut([node.number], [other.number for other in t.cluster.others(node)])
        t.pause(0.2, 0.5)
        t.network.heal()
        t.pause(0.3, 1)
        node.kill()
    node.start()
    t.measure("catch_up_s", t.caught_up(node))
    t.check("it catches up by an image", "image_fetch" in node.log_text())
    while t.time():
        t.pause(0.3, 0.5)


# ---- disks ----

def cut_all_power(t):
    """All at one moment: nobody acknowledges anything behind it. Gives how many controls were kept."""
    nodes = list(t.cluster.nodes.values())
    for node in nodes:
        node.pause()
    for node in t.random.sample(nodes, len(nodes)):
        node.disk.cut_power()
    for node in nodes:
        node.kill()
    return sum(not node.disk.mount_after_cut() for node in nodes)


@scenario(10, "disk", nodes=(3, 1), disk_mib=1024)
def power_cut(t):
    """The power of all nodes at once; what was not flushed is lost."""
    cuts = kept = 0
    # Background writeback occasionally saves a control file. More cuts show whether that was chance.
    while t.time() or (kept * 10 > cuts * t.cluster.count and cuts < 20):
        kept += cut_all_power(t)
        cuts += 1
        for node in t.cluster.nodes.values():
            node.start()
        t.cluster.await_write()
        t.pause(0.2, 1)
    t.check("control: files that were not flushed are lost", kept * 10 <= cuts * t.cluster.count,
            "%d cuts of %d nodes, %d files kept" % (cuts, t.cluster.count, kept))


@scenario(10, "disk", disk_mib=1500, options=["--rate", "400"], node_options=["--log-retention", "0"])
def power_cut_in_transfer(t):
    """The receiver of a snapshot loses power in the middle of it, then the sender, then both."""
    node = t.random.choice(t.cluster.others(t.cluster.primary()))
    leave_behind(t, node)
    part = Path(node.data) / "incoming" / "image.part"

    def is_receiving():
        try:
            return "image_fetch_begun" in node.log_text()[logged:] and part.stat().st_size > 8 << 20
        except FileNotFoundError:
            return "image_fetched" in node.log_text()[logged:]

    for cuts_receiver, cuts_sender in (True, False), (False, True), (True, True):
        if "image_fetched" in node.log_text():
            leave_behind(t, node)
        logged = len(node.log_text())
        sender = t.cluster.primary()
        node.start()
        eventually(is_receiving, "a part of the snapshot arrives")
        victims = [node] * cuts_receiver + [sender] * cuts_sender
        cut_power(victims)
        node.kill()
        if cuts_sender:
            sender.start()
        t.cluster.await_write()
    node.start()
    t.caught_up(node)
    t.check("it installs a snapshot, and finds nothing corrupt",
            "image_installed" in node.log_text() and "state_damaged" not in node.log_text())


def fill_by_import(t, name, timeout=HANG_TIMEOUT):
    """32 entries of 1 MB; gives the exit status, 5 when there was no space."""
    path = os.path.join(t.cluster.work, "block.jsonl")
    if not os.path.exists(path):
        with open(path, "w", encoding="ascii") as block:
            for i in range(32):
                block.write('{"key":"%03d","value":"%01000000d"}\n' % (i, i))
    return t.cluster.client("map", "import", name, path, timeout=timeout).returncode


def refused_for_space(t, who, name):
    """Exit status 5, "no space", once what was under way when the room ran out is over."""
    statuses = []
    while 5 not in statuses and len(statuses) < 8:
        statuses.append(fill_by_import(t, "%s%d" % (name, len(statuses)), timeout="10s"))
    t.check("%s refuse with \"no space\"" % who, 5 in statuses, "statuses %s" % statuses)


def with_stable_primary(cluster):
    """A stall of the machine does not cause an election."""
    for node in cluster.nodes.values():
        node.options = [*node.options, "--election-timeout", "3000"]


@scenario(10, "disk", nodes=(3, 1), disk_mib=1500, prepare=with_stable_primary, options=["--rate", "400"])
def disk_full(t):
    """Full disks: of one backup, of both, then of all; then there is room again."""
    nodes = list(t.cluster.nodes.values())
    if len(nodes) > 1:
        first, second = t.random.sample(t.cluster.others(t.cluster.primary()), 2)
        first.disk.fill()
        t.pause(1, 1)
        statuses = [fill_by_import(t, "filler") for _ in range(3)]  # more than what its log has reserved
        t.check("a full backup stands in nobody's way", statuses == [0, 0, 0], "statuses %s" % statuses)
        # What it missed is no longer in the primary's log: it needs an image, and has no room for that either.
        for _ in range(20):
            if "image_fetch_failed" in first.log_text():
                break
            fill_by_import(t, "filler")  # overwriting grows the log but keeps the image small
        eventually(lambda: "image_fetch_failed" in first.log_text(), "the image transfer fails")
        t.check("it tells that an image finds no room", True)
        second.disk.fill()
        refused_for_space(t, "a majority of full disks", "both")
        second.disk.free()
        # first comes what it missed
        t.check("one of them with room is enough", True, "after %.2f s" % t.cluster.await_write())
    for node in nodes:
        node.disk.fill(leave=16 << 20)
    refused_for_space(t, "full disks", "bulk")
    read = t.cluster.client("counter", "get", "probe")
    t.check("and are read all the same", read.returncode == 0, read.stderr)
    while t.time():
        t.pause(0.3, 0.5)
    t.converge_seconds = 4 * HANG_SECONDS  # a backup may need two images of several hundred MB


def slow_mark(node):
    """While this file is there the node's flushes take longer (tests/lib/slow_flush.c)."""
    return os.path.join(node.cluster.work, "slow%d" % node.number)


def with_slow_flush(cluster, ms=500):
    for node in cluster.nodes.values():
        node.environment = {"LD_LIBRARY_PATH": os.path.join(cluster.programs, "test-programs"),
                            "LD_PRELOAD": "slow_flush.so",
                            "SLOW_FLUSH_MS": str(ms), "SLOW_FLUSH_WHILE": slow_mark(node)}


@scenario(10, "disk", prepare=with_slow_flush)
def slow_flush(t):
    """One backup's flushes take 500 ms more: the others do not wait for it."""
    hold_up_backup(t, lambda node: open(slow_mark(node), "w", encoding="ascii").close(),
                   lambda node: os.unlink(slow_mark(node)))
    # A flush that outlasts the hang timeout proves the same without measuring latency.
    node = t.random.choice(t.cluster.others(t.cluster.primary()))
    node.kill()
    node.environment["SLOW_FLUSH_MS"] = str(10 * HANG_SECONDS * 1000)
    node.start()
    t.caught_up(node)
    with open(slow_mark(node), "w", encoding="ascii"):
        t.cluster.await_write()
    t.check("writes do not wait for its flush", True)
    node.kill()
    os.unlink(slow_mark(node))


@scenario(16, "disk", prepare=lambda cluster: with_slow_flush(cluster, 6000))
def hanging_disk(t):
    """The primary's disk answers nothing for some seconds, and says no word: another one leads meanwhile."""
    slowest = 0
    while t.time():
        node = t.cluster.primary()
        with open(slow_mark(node), "w", encoding="ascii"):
            pass
        t.pause(0.3, 0.5)  # now the history's writes wait for it
        slowest = max(slowest, t.cluster.await_write())
        eventually(lambda: t.cluster.primary() is not node, "another node becomes the primary")
        t.check("another one is the primary", True)
        os.unlink(slow_mark(node))
        t.pause(1, 3)
    t.measure("recovery_s", slowest)


def hold_up_backup(t, begin, end):
    """One backup is held up twice. A write that waited for it would take as long as its flush: 500 ms and more. How
    much clients do notice is measured by tests/bench, on a machine that does nothing else."""
    node = t.random.choice(t.cluster.others(t.cluster.primary()))
    spans = []
    for _ in range(2):
        begin(node)
        began = t.now()
        t.pause(t.seconds / 4, t.seconds / 4)
        t.cluster.await_write()
        spans.append((began, t.now()))
        end(node)
        t.pause(t.seconds / 4, t.seconds / 4)
    t.afterwards = lambda: t.measure("median_write_ms", t.history.median_ms(spans))


# ---- locks ----

class Holder:
    """vxc lock run, and below it a process that writes to the resource with its token."""

    def __init__(self, t, name, resource, lease, **where):
        """`where`: the endpoints and the place of vxc."""
        self.name, self.t = name, t
        self.error_path = os.path.join(t.cluster.work, name + ".err")
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "holder.py")
        with open(self.error_path, "wb") as errors:
            # pylint: disable=consider-using-with # it lives until end()
            self.process = subprocess.Popen(
                t.cluster.client_command("lock", "run", "resource", "--lease", lease, "--", "python3", script,
                                         resource.path, name, **where),
                stderr=errors, stdin=subprocess.DEVNULL)

    def family(self):
        """Process ids: vxc, its keeper of the lock, and what that runs."""
        family = [self.process.pid]
        while len(family) < 3:
            with open("/proc/%d/task/%d/children" % (family[-1], family[-1]), encoding="ascii") as children:
                family.append(int(children.read().split()[0]))
        return family

    def end(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGCONT)
            self.process.terminate()
        return self.process.wait(timeout=HANG_SECONDS)


@scenario(10, "locks", nodes=(3, 1))
def stopped_holder(t):
    """A lock's holder is stopped beyond its lease, wakes up and goes on writing to what the lock protects."""
    rounds = stale = 0
    with Resource(os.path.join(t.cluster.work, "resource")) as resource:
        while t.time():
            first = Holder(t, "first%d" % rounds, resource, lease="5s")
            token, _ = eventually(lambda: resource.token_of(first.name), "the first gets the lock and writes")
            *guards, child = first.family()
            for process in guards + [child]:
                os.kill(process, signal.SIGSTOP)
            second = Holder(t, "second%d" % rounds, resource, lease="30s")
            next_token, _ = eventually(lambda: resource.token_of(second.name), "the second gets it after the lease")
            if next_token <= token:
                t.check("the fence rises", False, "%d, then %d" % (token, next_token))
            mark = resource.written(first.name)
            os.kill(child, signal.SIGCONT)  # it does not know yet
            eventually(lambda: resource.written(first.name) > mark, "the woken holder writes")
            for process in reversed(guards):  # the keeper first: vxc may end it, and its id is gone then
                os.kill(process, signal.SIGCONT)
            eventually(lambda: first.process.poll() is not None, "vxc ends what lost its lock")
            second.end()
            rounds += 1
        stale = resource.stale
        t.check("a resource that checks fences refuses every stale write", resource.accepted_stale == 0 and stale > 0,
                "%d stale writes in %d rounds" % (stale, rounds))
        t.check("control: one that does not check is spoilt", resource.naive_spoilt > 0,
                "%d times" % resource.naive_spoilt)


# ---- everything ----

@scenario(20, "mixed", options=["--impatient", "3"])
def mixed(t):
    """One fault after the other, at random, and now and then two."""
    def kill(node):
        node.kill()
        t.pause(0.1, 1)
        node.start()

    def pause(node):
        node.pause()
        t.pause(0.2, 2)
        node.resume()

    def cut(node):
        t.network.cut([node.number], [other.number for other in t.cluster.others(node)])

    def deaf(node):
        t.network.rule(0, node.number, drop=1)

    def mute(node):
        t.network.rule(node.number, 0, drop=1)

    def bad(_):
        t.network.rule(0, 0, loss=30, delay=1000, jitter=10000, reorder=30, duplicate=20)
    faults = [kill, pause, cut, deaf, mute, bad]
    untried = t.random.sample(faults, len(faults))
    counts = {}
    while t.time() or untried:
        for _ in range(t.random.choice((1, 1, 2))):
            fault = untried.pop() if untried else t.random.choice(faults)
            counts[fault.__name__] = counts.get(fault.__name__, 0) + 1
            fault(t.random.choice(list(t.cluster.nodes.values())))
        t.pause(0.2, 1.5)
        t.network.heal()
        t.cluster.await_write()
        t.pause(0, 0.5)
    print("# " + json.dumps(counts), flush=True)
