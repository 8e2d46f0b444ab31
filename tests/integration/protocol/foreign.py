"""A user of one namespace against another one, by every kind of request; run by foreign.sh."""
import hashlib
import json
import os
import re
import struct
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire  # noqa: E402
from daemon import Node, check, finish  # noqa: E402

DENIED = -34
MARK = b"only for theirs"  # in all that they have
SECRET = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"
READ, WRITE, ADMIN = 1, 2, 3
node = Node("n1")

with open(wire._definition, encoding="utf-8") as definition:
    ROLES = re.findall(r"\bM\((\d+), \w+, (\w+), (\w+),\s+\w+\)", definition.read().replace("\\\n", " "))
REQUESTS = [name for _, name, role in ROLES if role in ("READ", "WRITE") and wire.KINDS[name] < 300]
# Answered to whoever is known, with nothing of a namespace; the checks below look at what they say.
FOR_ANYBODY = {"ping", "hello", "namespace_list", "status", "member_list", "limit_list"}


def grant(level, namespace, prefix=""):
    return wire.payload("user_grant", level=level, namespace_name=namespace, prefix=prefix)


def set_user(name, *grants):
    reply = node.connect().ask("user_set", name=name, grants=list(grants),
                               tokens=[hashlib.sha256(SECRET.encode()).digest()])
    assert reply.kind_name == "truth_reply", reply


def enter(namespace, user=None):
    connection = node.connect()
    connection.ask("hello", version_min=1, version_max=1, client_name="test", namespace_name=namespace,
                   token="%s.%s" % (user, SECRET) if user else "")
    return connection


def furnish(namespace):
    """One thing of each kind, all called "thing"; the connection with its session stays open."""
    c = enter(namespace)
    c.open_session(timeout_ms=600000, name=MARK)
    for name, fields in [
            ("map_put", {"map": "thing", "key": "k", "value": MARK}),
            ("set_add", {"set": "thing", "value": MARK}),
            ("multimap_put", {"multimap": "thing", "key": "k", "value": MARK}),
            ("counter_add", {"counter": "thing", "delta": 4711}),
            ("lock_acquire", {"lock": "thing", "wait_ms": 0}),
            ("registration_add", {"address": "thing", "node_id": MARK, "seq": 1, "data": MARK}),
            ("node_join", {"node_id": MARK, "info": MARK}),
            ("watch_add", {"kind": 1, "name": "thing"})]:
        reply = c.ask(name, sequenced=True, **fields)
        assert reply.kind_name != "error_reply", (name, reply)
    return c


def fields_of(name, session):
    """What a request would have to say to reach the things of that session's namespace."""
    given = {"session": session[0], "secret": session[1], "key": "k", "node_id": MARK, "namespace_name": "theirs",
             "value": b"changed", "expected": MARK, "seq": 1, "delta": 1, "number": 4711, "timeout_ms": 600000,
             "version_min": 1, "version_max": 1, "what": 3, "kind": 1, "level": 1, "id": 1, "info": b"changed",
             "data": b"changed", "limit": 100, "limit_rows": 100, "size": 100}
    made = {}
    for kind, field in wire.FIELDS[name]:
        if kind in ("U8", "U16", "U32", "U64", "I64") and not isinstance(given.get(field, 0), int):
            continue
        if field in given:
            made[field] = given[field]
        elif kind == "BYTES" and field != "token":
            made[field] = "thing"
        elif field == "then_operations":
            made[field] = [("map_get", {"map": "thing", "key": "k"}),
                           ("map_put", {"map": "thing", "key": "k", "value": b"changed"})]
    return made


def rows_of_others():
    """What the state has of "theirs" and of the default namespace, which kinds 1 to 74 are about."""
    c, cursor, rows = node.connect(), None, []
    while True:
        page = c.ask("dump", cursor=cursor)
        rows += [line for _, line in page.rows]
        cursor = page.next
        if cursor is None:
            break
    c.close()
    own = [row for row in rows if json.loads(row)["db"] not in ("meta", "cluster")]
    spaces = [b'"namespace":%d,' % number for number in (0, number_of(b"theirs"))]
    return [row for row in own if any(space in row for space in spaces) or MARK in row]


def number_of(namespace):
    rows = dict(node.connect().ask("namespace_list").rows)
    return struct.unpack("<Q", rows[namespace])[0]


def try_all(user, begin, without=()):
    """Every request, each on a connection of its own that `begin` gives; names of those that were served."""
    served = set()
    for name in sorted(set(REQUESTS) - set(without)):
        c = begin(user)
        fields = fields_of(name, theirs.session)
        reply = c.ask(name, **fields)
        text = repr(dict(reply))
        assert MARK.decode() not in text and "4711" not in text, "%s shows %s" % (name, text)
        if reply.get("code") != DENIED and reply.kind_name != "legacy_error":
            served.add(name)
        c.close()
    return served


theirs = furnish("theirs")
furnish("").close()
set_user("mine", grant(ADMIN, "mine"))
set_user("some", grant(WRITE, "mine", "thing"), grant(READ, "theirs", "else"))
before = rows_of_others()


@check
def in_their_namespace_every_kind_is_denied():
    assert sum(b'"map":"thing"' in row and b'"value":' in row for row in before) == 2, before
    served = try_all("mine", lambda user: enter("theirs", user))
    # a session that is not there, and one's own that is not there either, cannot be told apart
    assert served <= FOR_ANYBODY | {"session_close"}, served - FOR_ANYBODY
    assert rows_of_others() == before
    return "%d kinds, %d served" % (len(REQUESTS), len(served))


@check
def from_the_own_namespace_nothing_of_theirs_is_reached():
    try_all("mine", lambda user: enter("mine", user))
    after = rows_of_others()
    assert after == before, set(after) ^ set(before)


@check
def a_prefix_reaches_nothing_that_is_called_otherwise():
    # whoever has the secret of a session in a namespace that he may enter is its owner
    served = try_all("some", lambda user: enter("theirs", user), without=["session_resume"])
    assert served <= FOR_ANYBODY | {"session_close", "session_open", "use_namespace", "watch_remove"}, served
    assert rows_of_others() == before


@check
def lists_show_the_own_namespace_alone():
    c = enter("mine", "mine")
    assert [name for name, _ in c.ask("namespace_list").rows] == [b"mine"]
    assert MARK not in repr(c.ask("session_list").rows).encode()
    assert c.ask("session_get", session=theirs.session[0]).value is None
    assert c.ask("session_expire", session=theirs.session[0]).truth is False
    assert theirs.ask("map_get", map="thing", key="k").value == MARK  # and lives


@check
def secrets_are_in_no_log_and_no_dump():
    c = node.connect()
    everything = repr(c.ask("dump").rows) + repr(c.ask("status")) + node.log_text()
    digest = hashlib.sha256(SECRET.encode()).digest()
    assert SECRET not in everything and digest.hex() not in everything and repr(digest)[2:-1] not in everything
    assert "audit node=1 user=(local)" in everything and "what=user_set name=mine result=ok" in everything
    assert "user=mine" in everything and "result=EDENIED" in everything


finish()
