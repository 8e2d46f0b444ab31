"""Steps and checks that the multi-site scenarios share. `t` is the Test (run) of a scenario with sites."""
import contextlib
import json
import os
import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from cluster import Node, eventually
from network import HANG_SECONDS
from site_cluster import SiteCluster, succeeded

# include/vxc/error.h
EBUSY, EEXISTS, ECONFLICT, EUNKNOWN, ETIMEOUT, ENOTPRIMARY, ENOQUORUM = -5, -7, -8, -9, -10, -12, -13
ELOCKED, ELIMIT, EUNSUPPORTED = -24, -28, -32
DELAY_MS = 100  # each way between distant sites
FEW_KEYS = ["--keys", "5"]  # for clients in a distant site: the final reads take one round trip each


def with_distant_sites(loss_percent: float) -> Callable[[SiteCluster], None]:
    """Shapes the link before the nodes connect: BBR would rely on the round trip of a perfect link for 10 s more."""
    return lambda cluster: cluster.link("a", "b", delay_ms=DELAY_MS, loss_percent=loss_percent)


def code_of(reply: Any) -> int:
    return reply.code if reply.kind_name == "error_reply" else 0


def ids(nodes: Sequence[Node]) -> set[int]:
    return {node.id for node in nodes}


def repeat_until_done(t: Any, *words: str, **where: Any) -> str:
    """Runs vxc until it succeeds, as an operator would: on a busy machine, a member may be late for one attempt."""
    attempts: list[subprocess.CompletedProcess] = []

    def done() -> bool:
        attempts.append(t.cluster.client(*words, **where))
        t.network.note("vxc %s: status %d %s" % (" ".join(words), attempts[-1].returncode, attempts[-1].stderr.strip()))
        return attempts[-1].returncode == 0
    eventually(done, lambda: "vxc %s succeeds (%s)" % (" ".join(words), attempts[-1].stderr.strip()))
    if len(attempts) > 1:
        print("# %s: vxc %s took %d attempts; the first: %s"
              % (t.name, " ".join(words), len(attempts), " ".join(attempts[0].stderr.split())), flush=True)
    return attempts[-1].stdout


def switch_over(t: Any, site: str) -> None:
    """Afterwards, the voters are exactly the members of that site."""
    repeat_until_done(t, "site", "switchover", site, "--yes")
    primary = t.cluster.primary()
    voters = t.cluster.voters_of(primary)
    assert primary in t.cluster.sites[site] and voters == ids(t.cluster.sites[site]), \
        "after the switchover to %s, node %d is the primary of the voters %s" % (site, primary.id, voters)


def await_known_lag(t: Any) -> None:
    """Waits until every member knows its site and its lag."""
    for node in t.cluster.nodes.values():
        def known() -> bool:
            members = t.cluster.members_of(node)
            return t.cluster.own_status(node)["lag_ms"] is not None and all(
                other.id in members and members[other.id].site.decode() == t.cluster.site_of(other)
                for other in t.cluster.nodes.values())
        eventually(known, "node %d knows the sites and its lag" % node.id)


def check_one_primary_per_term(t: Any) -> None:
    primaries: dict[str, set[int]] = {}
    for node in t.cluster.nodes.values():
        for term in re.findall(r" role=primary term=(\d+)", node.log_text()):
            primaries.setdefault(term, set()).add(node.id)
    t.check("no term had two primaries", {len(nodes) for nodes in primaries.values()} == {1},
            "%d terms %s" % (len(primaries), {term: nodes for term, nodes in primaries.items() if len(nodes) > 1}))


@contextlib.contextmanager
def lock_kept(t: Any) -> Iterator[None]:
    """One client holds a lock throughout the block, and another one waits for it."""
    def info() -> dict[str, Any]:
        done = t.cluster.client("lock", "info", "kept", "-o", "json")
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def grant() -> tuple[int, int, list[int]]:
        lock = json.loads(succeeded(t.cluster.client("lock", "info", "kept", "-o", "json")))
        return lock["session"], lock["token"], [waiter["session"] for waiter in lock["queue"]]
    command = t.cluster.client_command("lock", "run", "kept", "--lease", "%ds" % HANG_SECONDS, "--", "cat")
    with contextlib.ExitStack() as stack:
        clients, errors = [], stack.enter_context(open(os.path.join(t.work, "lock.err"), "ab"))
        for waiting in (0, 1):
            clients.append(stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stderr=errors)))
            stack.callback(clients[-1].kill)
            eventually(lambda: info().get("waiting") == waiting, "the lock has a holder and %d waiters" % waiting)
        _, token, waiters = before = grant()
        yield
        after = grant()
        t.check("the lock keeps its session, its token and its waiter", after == before, "%s, %s" % (before, after))
        holder, waiter = clients
        holder.communicate(timeout=HANG_SECONDS)  # cat exits, and vxc releases the lock
        eventually(lambda: [info().get("session")] == waiters, "the waiter gets the lock")
        next_token = grant()[1]
        waiter.communicate(timeout=HANG_SECONDS)
        t.check("the holder releases it, and the waiter gets a higher token",
                (holder.returncode, waiter.returncode) == (0, 0) and next_token > token,
                "statuses %d and %d, token %d" % (holder.returncode, waiter.returncode, next_token))


def cut_power(nodes: Sequence[Node]) -> None:
    """Of all these nodes at one moment; they lose what they have not flushed."""
    for node in nodes:
        node.pause()
    for node in nodes:
        node.disk.cut_power()
    for node in nodes:
        node.kill()
        node.disk.mount_after_cut()
