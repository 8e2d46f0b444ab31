#!/usr/bin/env python3
"""Sessions with node entries and registrations, for rollback.sh. The server is $VERTX_CLUSTER_ENDPOINTS.

rollback_sessions.py create NAMESPACE   opens them, and prints one line per session
rollback_sessions.py close              reads those lines, and resumes, changes and closes each session
"""
import json
import os
import struct
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "lib"))

from wire import Connection  # noqa: E402

NODES = ("node-c", "node-a", "node-b")  # the join order is not the key order
ADDRESSES = ("orders", "news", "long" * 200)  # the last one is too long for a row key
SEQUENCES = (3, 1, 2)
LEASE_MS = 3_600_000


def ask(connection, name, /, **fields):
    reply = connection.ask(name, **fields)
    assert reply.kind_name != "error_reply", (name, reply)
    return reply


def connect(namespace):
    return Connection(os.environ["VERTX_CLUSTER_ENDPOINTS"], namespace=namespace)


def create(namespace):
    connections = {node: connect(namespace) for node in NODES}
    for node, connection in connections.items():
        reply = connection.open_session(LEASE_MS, node)
        ask(connection, "node_join", node_id=node, info="info of " + node)
        print(json.dumps([namespace, node, reply.session, reply.secret.hex(), reply.index]))
    for seq in SEQUENCES:
        for node, connection in connections.items():
            for address in ADDRESSES:
                ask(connection, "registration_add", address=address, node_id=node, seq=seq, data="%s/%d" % (node, seq))


def registrations(connection, address):
    rows = ask(connection, "registration_get", address=address).rows
    return [(node.decode(), struct.unpack_from("<Q", info)[0], info[12:].decode()) for node, info in rows]


def close(lines):
    """The registrations keep their order, data and owner."""
    expected = {}
    for namespace, node, session, secret, index in map(json.loads, lines):
        rows = expected.setdefault(namespace, [(n, seq, "%s/%d" % (n, seq)) for seq in SEQUENCES for n in NODES])
        connection = connect(namespace)
        ask(connection, "session_resume", session=session, secret=bytes.fromhex(secret), last_event_index=index)
        rows.remove((node, 1, node + "/1"))
        rows.append((node, 4, "added"))
        for address in ADDRESSES:
            ask(connection, "registration_remove", address=address, node_id=node, seq=1)
            ask(connection, "registration_add", address=address, node_id=node, seq=4, data="added")
            actual = registrations(connection, address)
            assert actual == rows, (namespace, address, actual, rows)
        ask(connection, "session_close")
        rows[:] = [row for row in rows if row[0] != node]
    assert expected, "no sessions on standard input"


if __name__ == "__main__":
    if sys.argv[1] == "create":
        create(sys.argv[2])
    else:
        close(sys.stdin)
