"""Users on three nodes; run by users.sh."""
import hashlib
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire  # noqa: E402
from daemon import check, finish, primary_of, start_cluster, until  # noqa: E402

DENIED = -34
SECRET = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"
READ, WRITE = 1, 2


def set_user(name, level, namespace):
    grant = wire.payload("user_grant", level=level, namespace_name=namespace)
    c = primary_of(nodes).connect()
    reply = c.ask("user_set", name=name, grants=[grant], tokens=[hashlib.sha256(SECRET.encode()).digest()])
    c.close()
    return reply


def enter(node, user):
    c = node.connect()
    c.ask("hello", version_min=1, version_max=1, namespace_name="shop", token="%s.%s" % (user, SECRET))
    return c


def read(c):
    """What a stale read says: its code, or 0."""
    return c.ask("map_get", stale=True, map="m", key="k").get("code", 0)


def write(user):
    c = enter(primary_of(nodes), user)
    code = c.ask("map_put", map="m", key="k", value="v").get("code", 0)
    c.close()
    return code


nodes, endpoints = start_cluster()


@check
def a_user_is_known_on_every_node():
    # every member has to be heard first: who is silent may be of a release without users
    until(lambda: set_user("app", WRITE, "shop").kind_name == "truth_reply", wire.HANG_SECONDS, "no user is taken")
    assert write("app") == 0
    for node in nodes:
        until(lambda at=node: read(enter(at, "app")) == 0, wire.HANG_SECONDS, "a node does not know the user")
        assert read(enter(node, "other")) == DENIED


@check
def a_change_ends_its_connections_on_every_node():
    connections = [enter(node, "app") for node in nodes]
    others = [node.connect() for node in nodes]
    assert set_user("app", READ, "shop").kind_name == "truth_reply"
    for c in connections:
        assert c.receive() is None, "something came in place of the end"
    assert write("app") == DENIED
    assert [read(c) for c in others] == [0, 0, 0]  # who has no token is not concerned


@check
def the_next_primary_judges_the_same():
    first = primary_of(nodes)
    first.kill()
    nodes.remove(first)
    until(lambda: primary_of(nodes) is not None, wire.HANG_SECONDS, "nobody takes over")
    assert write("app") == DENIED
    # one that is down has applied a user, so it knows them: nobody waits for it
    assert set_user("app", WRITE, "shop").kind_name == "truth_reply"
    assert write("app") == 0


finish()
