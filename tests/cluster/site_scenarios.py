"""Multi-site scenarios in which nothing may be lost: three nearby sites, and switchovers."""
import contextlib
from collections.abc import Callable
from typing import Any

from cluster import Node, eventually
from scenarios import hand_over_to, scenario
from site_steps import (EBUSY, ELIMIT, ENOQUORUM, ENOTPRIMARY, ETIMEOUT, EUNKNOWN, FEW_KEYS, await_known_lag,
                        check_one_primary_per_term, code_of, cut_power, ids, lock_kept, switch_over, with_distant_sites)

TWO_SITES = {"a": 3, "b": 3}
STEPS = 7  # of a switchover between them: three promotions, two demotions, the transfer, and the last demotion
# Results of a step that an election or a late member can cause.
TRANSIENT = (EBUSY, ELIMIT, ENOQUORUM, ENOTPRIMARY, ETIMEOUT, EUNKNOWN)


@scenario(20, "sites", sites={"a": 1, "b": 1, "c": 1}, voting=("a", "b", "c"), disk_mib=1024, options=FEW_KEYS)
def nearby_sites(t: Any) -> None:
    """Three sites with one voter each, at 30 ms round trip: losing any site loses nothing."""
    cluster = t.cluster
    for one, other in ("ab", "ac", "bc"):
        cluster.link(one, other, delay_ms=15)
    await_known_lag(t)
    roles = {name: (site["role"], site["voters"]) for name, site in cluster.site_status()["sites"].items()}
    t.check("every site is a voting site", roles == dict.fromkeys("abc", ("voting", 1)), str(roles))

    def lose(node: Node) -> float:
        t.history.await_progress()
        for other in cluster.others(node):
            cluster.cut(cluster.site_of(node), cluster.site_of(other))
        cut_power([node])
        seconds = cluster.await_write()
        t.history.await_progress()
        cluster.heal()
        cluster.await_applied([node])
        return seconds
    with lock_kept(t):
        while t.time():
            for node in cluster.nodes.values():
                hand_over_to(t, node)
                t.measure("recovery_s", lose(node))
            t.measure("recovery_s", lose(t.random.choice(cluster.others(cluster.primary()))))
    t.check("no failover was needed", cluster.site_status()["epoch"] == 1)


@scenario(300, "wan", sites=TWO_SITES, prepare=with_distant_sites(loss_percent=0), error_free=True, uninterrupted=True)
def switchover(t: Any) -> None:
    """Switchovers there and back under load at 100 ms each way: no operation fails, sessions and locks are kept."""
    t.cluster.place_clients("a")
    slowest = 0.0
    with lock_kept(t):
        while t.time(min_rounds=max(2, t.seconds // 30)):
            for site in "ba":
                began = t.now()
                switch_over(t, site)
                slowest = max(slowest, t.now() - began)
                t.history.await_progress()
    t.measure("switchover_s", slowest)
    t.check("the epoch is unchanged", t.cluster.site_status()["epoch"] == 1, "%d switchovers" % (2 * t.rounds - 2))
    check_one_primary_per_term(t)
    t.afterwards = lambda: t.check("no session expired", t.history.totals["lost"] == 0, t.history.text.splitlines()[-1])


# ---- interrupted switchovers ----

def advance(t: Any, target: str, remaining: int) -> None:
    """Takes single steps until at most `remaining` are left."""
    replies = []

    def step() -> bool:
        replies.append(t.cluster.ask(t.cluster.primary(), "site_switchover", site=target))
        assert code_of(replies[-1]) in (0, *TRANSIENT), replies[-1]
        return code_of(replies[-1]) == 0 and replies[-1].number <= remaining
    if remaining < STEPS:
        eventually(step, lambda: "%d steps remain (%s)" % (remaining, replies[-1]))


def interrupt_each_step(t: Any, fault: Callable[[Any, Node], None]) -> None:
    """The fault strikes while a step is in progress, or just after it. Then the switchover is resumed or reversed,
    in turns, so that two rounds cover both at every step."""
    delay_s = 0.01
    t.cluster.link("a", "b", delay_ms=delay_s * 1000)
    source, target = "a", "b"
    with lock_kept(t):
        while t.time():
            for step in range(STEPS):
                advance(t, target, STEPS - step)
                primary = t.cluster.primary()
                with t.cluster.connection(primary) as connection:
                    t.network.note("step %d of the switchover to %s" % (step + 1, target))
                    connection.post("site_switchover", site=target)
                    t.pause(0, 4 * delay_s)
                    fault(t, primary)
                t.cluster.heal()
                if (step + t.rounds + t.seed) % 2:
                    source, target = target, source
                switch_over(t, source)
                t.cluster.await_applied(list(t.cluster.nodes.values()))
                t.history.await_progress()
    t.check("every interrupted switchover is resumed or reversed", True, "%d of them" % (STEPS * (t.rounds - 1)))
    check_one_primary_per_term(t)


def acknowledges(t: Any, node: Node) -> bool:
    with t.cluster.connection(node) as connection, contextlib.suppress(TimeoutError):
        connection.socket.settimeout(0.2)
        return code_of(connection.ask("counter_add", counter="probe", delta=1)) == 0
    return False


def cut_link(t: Any, _: Node) -> None:
    cluster = t.cluster
    serving: set[str] = set()

    def probe() -> bool:
        serving.update(cluster.site_of(node) for node in cluster.nodes.values() if acknowledges(t, node))
        assert len(serving) <= 1, "both sites acknowledge writes"
        return bool(serving)

    def has_majority(nodes: list[Node]) -> bool:
        views = [cluster.voters_of(node) for node in cluster.nodes.values()]
        return all(2 * len(voters & ids(nodes)) > len(voters) for voters in views)
    cluster.cut("a", "b")
    end = t.now() + 1.5  # three election timeouts, in which the other site would elect a primary if it could
    while t.now() < end:
        probe()
        t.pause(0.05, 0.1)
    if any(map(has_majority, cluster.sites.values())):
        eventually(probe, "the site with a majority of the voters acknowledges a write")


def kill_nodes(t: Any, primary: Node) -> None:
    for node in [primary, *t.random.sample(t.cluster.others(primary), t.random.choice((0, 1, 5)))]:
        node.kill()
    t.pause(0, 1)


@scenario(60, "sites", sites=TWO_SITES)
def switchover_cut(t: Any) -> None:
    """The link is cut at each step of a switchover: at most one site serves, and it can be resumed or reversed."""
    interrupt_each_step(t, cut_link)


@scenario(60, "sites", sites=TWO_SITES)
def switchover_kill(t: Any) -> None:
    """kill -9 of the primary, alone or with others, at each step of a switchover: it can be resumed or reversed."""
    interrupt_each_step(t, kill_nodes)
