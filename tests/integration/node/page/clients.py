#!/usr/bin/env python3
"""Clients of a node, as page.js wants them: a command a line on standard input, each answered by "ok".

["session", NAME]       opens one
["application", NAME, NAMESPACE, PID, ADDRESS…]  opens one for program NAME, which joins and consumes the addresses
["lock", NAME, LOCK]    its session waits for a lock; "ok" as soon as it is in the queue or holds it
["close", NAME]         its session ends, with all that it owns
["many", COUNT]         sessions hold COUNT locks, and COUNT others are open
"""
import json
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "lib"))
import wire

LEASE_MS = 600_000
AT_ONCE = 200  # connections
LOCKS_EACH = 1000  # of a session: fewer than it may have under way


class Clients:
    def __init__(self, endpoint):
        self.endpoint = endpoint
        self.connections = {}

    def session(self, name):
        self.connections[name] = wire.Connection(self.endpoint)
        self.connections[name].open_session(LEASE_MS, name)

    def application(self, name, namespace, pid, *addresses):
        connection = self.connections[name] = wire.Connection(self.endpoint)
        connection.ask("hello", version_min=1, version_max=1, namespace_name=namespace, program=name, host="web-1",
                       pid=pid)
        connection.open_session(LEASE_MS, "vertx")
        node = f"{pid:08}-0b7e-4c1d-9a52-6f3d8e2c1a47"
        connection.ask("node_join", sequenced=True, node_id=node, info=json.dumps({"host": "10.0.0.7", "port": pid}))
        for seq, address in enumerate(addresses):
            connection.ask("registration_add", sequenced=True, address=address, node_id=node, seq=seq)

    def lock(self, name, lock):
        connection = self.connections[name]
        reply = connection.answer(connection.post("lock_acquire", sequenced=True, lock=lock, wait_ms=-1))
        assert reply.kind_name == "lock_reply", reply

    def close(self, name):
        self.connections[name].ask("session_close")
        self.connections.pop(name).close()

    def many(self, count):
        for first in range(0, count, LOCKS_EACH):
            holder = "holder-%05d" % first
            self.session(holder)
            connection = self.connections[holder]
            asked = [connection.post("lock_acquire", sequenced=True, lock="lock-%05d" % i, wait_ms=0)
                     for i in range(first, min(first + LOCKS_EACH, count))]
            for request in asked:
                connection.answer(request)
        for first in range(0, count, AT_ONCE):
            batch = [wire.Connection(self.endpoint) for _ in range(min(AT_ONCE, count - first))]
            asked = [c.post("session_open", timeout_ms=LEASE_MS, name="client-%05d" % (first + i))
                     for i, c in enumerate(batch)]
            for connection, request in zip(batch, asked):
                connection.answer(request)
                connection.close()  # the session lives on for its lease


def main():
    clients = Clients(sys.argv[1])
    for line in sys.stdin:
        command, *arguments = json.loads(line)
        getattr(clients, command)(*arguments)
        print("ok", flush=True)


if __name__ == "__main__":
    main()
