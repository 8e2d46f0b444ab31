"""Tenant limits on three nodes; run by limits.sh."""
import hashlib
import json
import os
import sys
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire  # noqa: E402
from daemon import Node, check, finish, pages, primary_of, start_cluster, until  # noqa: E402
from ports import free_ports  # noqa: E402

SESSION_ENDED, LIMIT, DENIED = -14, -28, -34
BYTES, CONNECTIONS, SESSIONS = 1, 2, 3
SECRET = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"
WRITE, OPERATOR = 2, 4


def operate(node, request, /, **fields):
    c = node.connect()
    reply = c.ask(request, **fields)
    c.close()
    return reply


def add_user(node, name, namespace, level=WRITE):
    grant = wire.payload("user_grant", level=level, namespace_name=namespace)
    reply = operate(node, "user_set", name=name, grants=[grant], tokens=[hashlib.sha256(SECRET.encode()).digest()])
    assert reply.kind_name == "truth_reply", reply


def set_limit(node, resource, name, limit):
    reply = operate(node, "limit_set", resource=resource, name=name, limit=limit)
    assert reply.kind_name == "number_reply", reply


def enter(node, user, namespace, secret=SECRET, features=0):
    c = node.connect()
    c.ask("hello", version_min=1, version_max=1, features=features, namespace_name=namespace,
          token="%s.%s" % (user, secret))
    return c


def limits(c):
    """{(resource, name): (limit, used)}"""
    rows = [(name, wire.parse(wire.KINDS["limit_info"], record))
            for name, record in pages(c, "limit_list", stale=True, limit=1)]
    return {(info.resource, name.decode()): (info.limit, info.used) for name, info in rows}


def put(c, key, size):
    return c.ask("map_put", map="m", key=key, value="v" * size)


def read(c):
    return c.ask("map_get", stale=True, map="m", key="k").get("code", 0)


def rejected(reply, text, code=LIMIT):
    assert reply.get("code") == code and text in reply.message.decode(), reply


def resume(c, session):
    return c.ask("session_resume", session=session[0], secret=session[1])


nodes, _ = start_cluster()
until(lambda: all(node.status()["state_format"] >= 3 for node in nodes))
primary = primary_of(nodes)
for tenant in ("shop", "bank"):
    add_user(primary, tenant, tenant)


@check
def a_full_namespace_does_not_affect_another():
    shop, bank = enter(primary, "shop", "shop"), enter(primary, "bank", "bank")
    put(shop, "a", 600)
    set_limit(primary, BYTES, "shop", 1000)
    rejected(put(shop, "b", 600), 'namespace "shop" uses 730 of its limit of 1000 bytes')
    assert put(bank, "a", 5000).kind_name == "value_reply"
    assert not primary.status()["no_space"]


@check
def a_tenant_sees_only_its_own_limits_and_sets_none():
    set_limit(primary, SESSIONS, "bank", 5)
    shop = enter(primary, "shop", "shop")
    assert limits(shop) == {(BYTES, "shop"): (1000, 730)}
    assert limits(enter(primary, "bank", "shop")) == {(SESSIONS, "bank"): (5, 0)}
    assert b"bank" not in shop.ask("status").value
    assert shop.ask("limit_set", resource=BYTES, name="shop").code == DENIED


@check
def legacy_requests_are_limited_too():
    add_user(primary, "old", "")
    set_limit(primary, SESSIONS, "old", 1)
    set_limit(primary, CONNECTIONS, "old", 1)
    first = enter(primary, "old", "")
    assert first.ask("join", node_id="n1").kind_name == "join_reply"
    assert b"has 1 session(s) and a limit of 1" in first.ask("join", node_id="n2").error
    second = enter(primary, "old", "")
    assert b"has 1 connection(s)" in second.ask("get_nodes").error
    assert second.ask("join", node_id="n1").kind_name == "join_reply"  # it replaces the first
    assert first.receive() is None
    second.ask("create_map", name="m")
    set_limit(primary, BYTES, "", 1)
    assert b"the default namespace uses" in second.ask("legacy_map_put", map_name="m", key="k", value="v").error
    set_limit(primary, BYTES, "", 0)


@check
def connections_are_limited_per_node():
    add_user(primary, "app", "app")
    set_limit(primary, CONNECTIONS, "app", 2)
    until(lambda: all((CONNECTIONS, "app") in limits(node.connect()) for node in nodes))
    wrong = [enter(primary, "app", "app", "B" + SECRET[1:]) for _ in range(2)]  # they take none of its slots
    held = [enter(node, "app", "app") for node in nodes for _ in range(2)]
    assert [read(c) for c in held] == [0] * 6 and read(wrong[0]) == DENIED
    excess = enter(primary, "app", "app")
    rejected(put(excess, "k", 1), "user app has 2 connection(s) to this node and a limit of 2")
    assert excess.receive() is None
    set_limit(primary, CONNECTIONS, "app", 1)
    assert [read(c) for c in held] == [0] * 6
    add_user(primary, "app", "app")  # a change closes its connections and keeps the limit
    assert limits(enter(primary, "app", "app")) == {(CONNECTIONS, "app"): (1, 1)}


@check
def a_session_is_resumed_while_its_old_connection_holds_the_last_slot():
    add_user(primary, "mobile", "app")
    set_limit(primary, CONNECTIONS, "mobile", 1)
    old = enter(primary, "mobile", "app")
    old.open_session()
    announced = enter(primary, "mobile", "app", features=2)  # it accepts ELIMIT for a resume
    rejected(resume(announced, (old.session[0], b"x" * 16)), "user mobile has 1 connection(s)")
    new = enter(primary, "mobile", "app")
    rejected(resume(new, (old.session[0], b"x" * 16)), "user mobile has 1 connection(s)", wire.BUSY)
    assert resume(new, old.session).resumed
    assert old.receive() is None
    assert enter(primary, "mobile", "app").receive() is None  # by now `new` would have been closed too
    assert put(new, "k", 1).kind_name == "value_reply"
    new.ask("session_close")
    assert resume(enter(primary, "mobile", "app"), old.session).code == SESSION_ENDED


@check
def an_operator_can_undo_a_limit_on_itself():
    add_user(primary, "ops", "*", OPERATOR)
    set_limit(primary, CONNECTIONS, "ops", 1)
    first, second = enter(primary, "ops", ""), enter(primary, "ops", "")
    assert (read(first), read(second)) == (0, LIMIT)
    assert second.ask("limit_set", resource=CONNECTIONS, name="ops").found
    assert read(second) == 0


@check
def limits_and_usage_survive_a_failover_and_a_restart():
    set_limit(primary, SESSIONS, "shop", 1)
    before = enter(primary, "shop", "shop")
    before.open_session()
    primary.kill()
    successor = primary_of(nodes)
    after = enter(successor, "shop", "shop")
    rejected(after.ask("session_open"), "user shop has 1 session(s) and a limit of 1")
    rejected(put(after, "b", 600), "uses 730 of its limit of 1000 bytes")
    assert resume(after, before.session).resumed
    record = after.ask("session_get", session=before.session[0]).value
    assert wire.parse(wire.KINDS["session_info"], record).user == b"shop"
    put(after, "a", 100)
    primary.start()
    expected = {(BYTES, "shop"): (1000, 230), (SESSIONS, "shop"): (1, 1)}
    until(lambda: limits(primary.connect()).items() >= expected.items())
    for node in nodes:
        node.stop()


port = free_ports(1)[0]
alone = Node("alone", "--admin", "127.0.0.1:%d" % port, "--connections-max", "4")
until(lambda: alone.status()["state_format"] >= 3)


@check
def excess_connections_yield_their_client_slots():
    for user in ("greedy", "modest"):
        add_user(alone, user, "app")
    set_limit(alone, CONNECTIONS, "greedy", 1)
    crowd = [enter(alone, "greedy", "app") for _ in range(20)]
    modest = [enter(alone, "modest", "app") for _ in range(3)]
    assert [read(c) for c in crowd[:1] + modest] == [0] * 4
    for c in crowd + modest:
        c.close()


@check
def metrics_report_the_fullest_limits():
    c = alone.connect()
    names = ['a "\\%\n', "x" * 300 + "1", "x" * 300 + "2"] + ["z%03d" % i for i in range(200)]
    for name in names:
        c.ask("limit_set", resource=BYTES, name=name, limit=1000)
    c.ask("use_namespace", namespace_name="z199")
    put(c, "a", 600)
    rejected(put(c, "b", 600), "z199")

    def scrape(path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                "http://127.0.0.1:%d/%s" % (port, path)) as page:
            return page.read().decode()
    until(lambda: 'vxc_limit_rejections_total{resource="namespace-bytes"} 1\n' in scrape("metrics"))
    lines = scrape("metrics").splitlines()
    assert 'vxc_limit_used{resource="namespace-bytes",name="z199"} 730' in lines
    assert 'vxc_limit{resource="namespace-bytes",name="a %22%5C%25%0A"} 1000' in lines
    series = [line for line in lines if line.startswith('vxc_limit{resource="namespace-bytes"')]
    assert len(series) == len(set(series)) == 100
    assert json.loads(scrape("v1/status"))["limits"]["user-connections"]["fullest"]["greedy"]["limit"] == 1


finish()
