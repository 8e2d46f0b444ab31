"""Failovers: after a disaster, against an active site that still runs, at the same time, and during an upgrade."""
import contextlib
import functools
import json
import os
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import old_build
from cluster import Node, eventually
from failover_history import WITHOUT_LOCKS, check_lost_writes, judge_across_failover
from network import HANG_SECONDS
from resource_server import Resource
from scenarios import ALL, OUTCOME_UNKNOWN, Holder, Scenario, hand_over_to, scenario
from site_cluster import SiteCluster, succeeded
from site_steps import (ECONFLICT, EEXISTS, ELIMIT, ELOCKED, EUNKNOWN, FEW_KEYS, await_known_lag,
                        code_of, cut_power, ids, repeat_until_done, switch_over, with_distant_sites)

FENCED = 6  # exit status of vxcd
TOKEN_JUMP = 1 << 40
# A failover takes a member that is silent for some election timeouts as lost. A busy machine must not cause that.
FAILOVER = {"options": [*WITHOUT_LOCKS, *FEW_KEYS], "node_options": ["--election-timeout", "1500"]}

Report = dict[str, Any]  # failover_info


def fail_over(t: Any, site: str, *flags: str) -> Report:
    """Runs the command on a machine of that site, and repeats it if a member is late, as an operator would."""
    nodes = [node for node in t.cluster.sites[site] if node.alive()]
    attempts = []

    def attempt() -> Report | None:
        done = t.cluster.client("site", "failover", site, "--yes", "-o", "json", *flags,
                                endpoints=t.cluster.endpoints(nodes), place=nodes[0].number)
        attempts.append(done)
        if done.returncode == 0:
            return json.loads(done.stdout)
        print("# %s: status %d: %s" % (t.name, done.returncode, " ".join(done.stderr.split())), flush=True)
        may_be_complete = any(earlier.returncode == OUTCOME_UNKNOWN for earlier in attempts)
        return t.cluster.own_status(nodes[0])["last_failover"] if may_be_complete else None
    report, _ = eventually(attempt, "the failover succeeds")
    t.check("the failover starts epoch 2", (report["epoch"], report["site"]) == (2, site), json.dumps(report))
    return report


def fail_over_at_once(t: Any, nodes: Sequence[Node]) -> list[int]:
    """Asks each node for a failover to its own site; returns the result codes."""
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(t.cluster.connection(node)) for node in nodes]
        requests = [connection.post("site_failover", site=t.cluster.site_of(node))
                    for node, connection in zip(nodes, connections)]
        replies = [connection.answer(request) for connection, request in zip(connections, requests)]
    t.network.note("failovers at nodes %s: %s" % ([node.id for node in nodes], replies))
    return [code_of(reply) for reply in replies]


def membership(t: Any, nodes: Sequence[Node]) -> list[tuple]:
    """What a refused switchover or failover must not change. Older releases have no epoch, but it is in the term."""
    statuses = [t.cluster.own_status(node) for node in nodes]
    return [(status["term"] >> 44, status.get("failover_incomplete"), set(t.cluster.members_of(node)),
             t.cluster.voters_of(node)) for node, status in zip(nodes, statuses)]


def destroy(t: Any, site: str) -> None:
    for node in t.cluster.sites[site]:
        node.kill()
    t.cluster.retire(t.cluster.sites[site])


def check_fenced(t: Any, site: str, report: Report) -> None:
    """Waits until the whole site has exited, and retires it."""
    nodes = t.cluster.sites[site]
    statuses = [node.process.wait(timeout=HANG_SECONDS) for node in nodes]
    t.check("every node of the old site exits with status 6", set(statuses) == {FENCED}, str(statuses))
    notices = {Path(node.data, "fenced").read_text(encoding="ascii").strip() for node in nodes}
    t.check("each records the failover", notices == {"epoch=%(epoch)d site=%(site)s index=%(index)d term=%(term)d"
                                                     % report}, str(notices))
    t.network.cut([node.number for node in nodes], [node.number for node in t.cluster.others(*nodes)])
    for node in nodes:
        node.start()
    statuses = [node.process.wait(timeout=HANG_SECONDS) for node in nodes]
    t.check("none starts again, even without contact to the new site",
            set(statuses) == {FENCED} and not any(node.is_ready() for node in nodes), str(statuses))
    t.cluster.retire(nodes)
    t.cluster.restore_links()


def conclude(t: Any, report: Report, old_site: str) -> None:
    """Judges the history so far, and starts the one that the runner judges."""
    judge_across_failover(t, report, t.cluster.sites[old_site])
    t.begin_history("epoch2")


# ---- the active site is lost ----

def lost_writes(t: Any, site: str, *words: str) -> list[list[dict[str, Any]]]:
    return [[json.loads(line) for line in succeeded(t.cluster.client("site", "lost-writes", "--data", node.data,
                                                                     *words)).splitlines()]
            for node in t.cluster.sites[site]]


@scenario(10, "wan", sites={"a": 3, "b": 3}, prepare=with_distant_sites(loss_percent=1), disk_mib=1024,
          options=WITHOUT_LOCKS)
def site_power_cut(t: Any) -> None:
    """Power cut of the active site under load: the failover loses only the reported suffix; then the failback."""
    cluster, old = t.cluster, t.cluster.sites["a"]
    await_known_lag(t)
    while t.time():
        t.pause(0.3, 0.5)
    # The members of site b end with logs of different lengths, and site a with writes that none of them has.
    for node in t.random.sample(cluster.sites["b"], 3):
        t.network.cut([node.number], [other.number for other in old])
        t.pause(0.05, 0.1)
    t.history.await_progress("log_add")
    cut_power(old)
    began = t.now()
    report = fail_over(t, "b")
    cluster.await_write()
    t.measure("recovery_s", t.now() - began)
    lost = judge_across_failover(t, report, old)
    history = t.history
    check_lost_writes(t, history, report, lost, lost_writes(t, "a", "--after", str(report["index"])))

    t.begin_history("epoch2")
    cluster.heal()  # the power is back
    check_fenced(t, "a", report)
    check_lost_writes(t, history, report, lost, lost_writes(t, "a"))
    cluster.replace(old)
    switch_over(t, "a")
    status = cluster.site_status()
    roles = {name: (site["role"], set(site["member_ids"])) for name, site in status["sites"].items()}
    t.check("after the failback, site a is active with new ids, and site b is its standby",
            status["epoch"] == 2 and roles == {"a": ("active", ids(old)), "b": ("standby", ids(cluster.sites["b"]))},
            str(roles))


@scenario(10, "sites", sites={"a": 1, "b": 3, "c": 1}, **FAILOVER)
def longer_log(t: Any) -> None:
    """Standbys that had applied more were away during the failover: they discard it, and the digests are equal."""
    cluster, (active,) = t.cluster, t.cluster.sites["a"]
    *present, stopped = cluster.sites["b"]
    (isolated,) = cluster.sites["c"]

    def have_write() -> list[bool]:
        return [cluster.ask(node, "map_get", map="late", key="k", stale=True).get("value") == b"v"
                for node in (stopped, isolated)]
    await_known_lag(t)
    t.network.cut([active.number], [node.number for node in present])
    repeat_until_done(t, "map", "put", "late", "k", "v")
    eventually(lambda: all(have_write()), "two standbys apply a write that the others lack")
    stopped.kill()
    t.network.both(isolated.number, 0, drop=1)
    destroy(t, "a")
    report = fail_over(t, "b")
    t.check("control: the absent standbys are ahead of the new history",
            cluster.own_status(isolated)["applied_index"] > report["index"])
    cluster.heal()
    for node in (stopped, isolated):
        node.await_ready()
        eventually(lambda: cluster.own_status(node)["epoch"] == 2, "node %d joins epoch 2" % node.id)
    eventually(lambda: not any(have_write()), "they discard the lost write")
    t.check("the other standby site keeps following", cluster.site_status()["sites"]["c"]["role"] == "standby")
    conclude(t, report, "a")


# ---- the active site still runs ----

@scenario(10, "sites", sites={"a": 3, "b": 3}, **FAILOVER)
def active_site_reachable(t: Any) -> None:
    """A failover is refused while the active site is reachable; with --ignore-active, it stops the old site."""
    cluster, nodes = t.cluster, list(t.cluster.nodes.values())
    cluster.link("a", "b", delay_ms=15)
    await_known_lag(t)
    before = membership(t, nodes)
    done = cluster.client("site", "failover", "b", "--yes")
    t.check("vxc refuses, and names the switchover", done.returncode == 4 and "switchover" in done.stderr, done.stderr)
    asked, *_, connected = cluster.sites["b"]
    t.network.cut([node.number for node in cluster.sites["a"]],
                  [node.number for node in cluster.sites["b"] if node != connected])
    codes = fail_over_at_once(t, [asked])
    t.check("it is refused if only one other member of the site reaches the active site", codes == [ECONFLICT],
            str(codes))
    t.check("the refusals change nothing", membership(t, nodes) == before)
    cluster.restore_links()
    cluster.await_applied(nodes)
    report = fail_over(t, "b", "--ignore-active")
    check_fenced(t, "a", report)
    conclude(t, report, "a")


def serve_on_both_sides(t: Any, resource: Resource, stack: contextlib.ExitStack) -> tuple[Report, Holder]:
    """Returns after a failover behind a partition, with a holder of the same lock on each side."""
    cluster = t.cluster

    def on(site: str) -> dict[str, Any]:
        return {"endpoints": cluster.endpoints(cluster.sites[site]), "place": cluster.sites[site][0].number}

    def hold(site: str) -> tuple[Holder, int]:
        holder = Holder(t, "holder-" + site, resource, lease="%ds" % HANG_SECONDS, **on(site))
        stack.callback(holder.end)
        return holder, eventually(lambda: resource.token_of(holder.name), "site %s grants the lock" % site)[0]
    old_holder, old_token = hold("a")
    cluster.await_applied(cluster.sites["b"])  # so site b knows the grant, and must expire its session
    cluster.cut("a", "b")
    report = fail_over(t, "b")
    _, new_token = hold("b")
    for site in "ab":
        repeat_until_done(t, "map", "put", "sides", site, "served", **on(site))
    t.check("behind a partition, both sites serve", True)
    late_token = int(repeat_until_done(t, "lock", "run", "late", "--", "printenv", "VERTX_CLUSTER_FENCING_TOKEN",
                                       **on("a")))
    t.check("the new tokens are far above those that the old site still issues",
            old_token < late_token < old_token + TOKEN_JUMP <= new_token,
            "%d, %d, %d" % (old_token, late_token, new_token))
    eventually(lambda: resource.stale > 0 and resource.naive_spoilt > 0, "the old holder writes after the new one")
    return report, old_holder


def split_brain(t: Any, restore: Callable[[], None]) -> None:
    t.cluster.link("a", "b", delay_ms=15)
    t.cluster.place_clients("a")
    await_known_lag(t)
    with Resource(os.path.join(t.cluster.work, "resource")) as resource, contextlib.ExitStack() as stack:
        report, old_holder = serve_on_both_sides(t, resource, stack)
        restore()
        _, seconds = eventually(lambda: not any(node.alive() for node in t.cluster.sites["a"]), "the old site exits")
        t.measure("fencing_s", seconds)
        check_fenced(t, "a", report)
        eventually(lambda: old_holder.process.poll() is not None, "the old holder learns that its lock is lost")
        t.check("the resource accepts nothing from the old holder after the new one", resource.accepted_stale == 0,
                "%d writes refused" % resource.stale)
    keys = repeat_until_done(t, "map", "keys", "sides").split()
    t.check("only the write of the new site remains", keys == ["b"], str(keys))
    conclude(t, report, "a")


@scenario(10, "sites", sites={"a": 3, "b": 3}, **FAILOVER)
def partitioned_sites(t: Any) -> None:
    """Failover behind a partition: both serve, fencing tokens protect, and the restored link stops the old site."""
    split_brain(t, t.cluster.restore_links)


@scenario(10, "sites", sites={"a": 3, "b": 1}, **FAILOVER)
def partitioned_sites_one_link(t: Any) -> None:
    """The same, but the link is restored to only one follower of the old site: the whole old site stops."""
    def restore() -> None:
        follower = next(node for node in t.cluster.sites["a"] if t.cluster.own_status(node)["role"] != "primary")
        t.network.both(follower.number, t.cluster.sites["b"][0].number, drop=0)
    split_brain(t, restore)


# ---- several failovers at once ----

def complete_failover(t: Any, codes: list[int], nodes: Sequence[Node]) -> Report:
    """At most one of the concurrent requests has succeeded. If none has, the operator repeats the failover."""
    t.check("at most one failover succeeds, and the others are refused",
            codes.count(0) <= 1 and set(codes) <= {0, ECONFLICT, EEXISTS, ELIMIT, ELOCKED, EUNKNOWN}, str(codes))
    if not {0, EUNKNOWN} & set(codes):
        fail_over(t, "b")
    elif 0 not in codes:
        started = nodes[codes.index(EUNKNOWN)]
        eventually(lambda: fail_over_at_once(t, [started])[0] in (0, EEXISTS), "the repeated failover completes")
    t.cluster.heal()
    for node in t.cluster.nodes.values():
        eventually(lambda: t.cluster.own_status(node)["last_failover"], "node %d learns of the failover" % node.id)
    reports = [t.cluster.own_status(node)["last_failover"] for node in t.cluster.nodes.values()]
    winner = next((t.cluster.site_of(nodes[codes.index(code)]) for code in (0, EUNKNOWN) if code in codes), "b")
    t.check("all members agree on one failover", all(report == reports[0] for report in reports) and
            (reports[0]["epoch"], reports[0]["site"]) == (2, winner), json.dumps(reports[0]))
    return reports[0]


@scenario(10, "sites", sites={"a": 1, "b": 3, "c": 1}, **FAILOVER)
def concurrent_failovers(t: Any) -> None:
    """Failovers at two nodes of one site and at another site, all at once: at most one succeeds."""
    t.cluster.link("b", "c", delay_ms=15)
    await_known_lag(t)
    destroy(t, "a")
    nodes = [*t.random.sample(t.cluster.sites["b"], 2), *t.cluster.sites["c"]]
    t.random.shuffle(nodes)
    conclude(t, complete_failover(t, fail_over_at_once(t, nodes), nodes), "a")


@scenario(10, "sites", sites={"a": 1, "b": 4}, **FAILOVER)
def divided_site(t: Any) -> None:
    """A failover on each side of a divided site: neither half succeeds, and a minority never does."""
    cluster, nodes = t.cluster, t.cluster.sites["b"]
    places, ends = [node.number for node in nodes], [nodes[0], nodes[-1]]
    await_known_lag(t)
    destroy(t, "a")
    before = membership(t, nodes)
    t.network.cut(places[:2], places[2:])
    codes = fail_over_at_once(t, ends)
    t.check("both halves are refused", codes == [ELIMIT, ELIMIT], str(codes))
    t.check("the refusals change nothing", membership(t, nodes) == before)
    t.network.cut(places[:1], places[1:])
    t.network.both(places[1], places[2], drop=0)
    t.network.both(places[1], places[3], drop=0)
    codes = fail_over_at_once(t, ends)
    t.check("the minority is refused", codes[0] == ELIMIT, str(codes))
    if 0 not in codes:
        cluster.restore_links()
    conclude(t, complete_failover(t, codes, ends), "a")


# ---- old and new releases ----

def with_release(release: old_build.Release, cluster: SiteCluster) -> None:
    for node in cluster.nodes.values():
        node.programs = old_build.programs(release.commit)


def upgrade_node(t: Any, node: Node) -> None:
    assert node.stop() == 0, "node %d does not stop cleanly" % node.id
    node.programs = t.cluster.programs
    node.start()
    t.cluster.await_applied([node])


def sites_mixed(t: Any) -> None:
    """Switchover and failover work while both sites run both releases."""
    t.cluster.link("a", "b", delay_ms=15)
    for nodes in t.cluster.sites.values():
        upgrade_node(t, nodes[0])
    for source, position, target in (("a", 0, "b"), ("b", 1, "a"), ("a", 1, "b")):
        await_known_lag(t)
        hand_over_to(t, t.cluster.sites[source][position])
        switch_over(t, target)
    t.check("a primary of either release can start a switchover", True)
    fail_back(t)


def fail_back(t: Any) -> None:
    """Destroys the active site b and fails over to site a."""
    t.judge_history()
    t.begin_history("upgraded", *WITHOUT_LOCKS)
    t.cluster.await_applied(t.cluster.sites["a"])
    await_known_lag(t)
    destroy(t, "b")
    conclude(t, fail_over(t, "a"), "b")


ALL.extend(Scenario(sites_mixed, 10, "upgrade", sites={"a": 3, "b": 2}, error_free=True,
                    prepare=functools.partial(with_release, release), name="sites_upgrade_" + release.commit[:7])
           for release in old_build.releases())
