"""Users of the web application in vxc-bench's Service, behind a load balancer without session affinity.

Each user has one session and sends one request at a time, to each ready node in turn. A response has the number of the
session's requests so far, so the user sees whether the session or one of its updates was lost.
"""
import re
import socket
import threading
import time
from collections import Counter
from typing import NamedTuple

from vertx_clusters import HOST

TIMEOUT_SECONDS = 10  # longer than the 5 s for which vertx-web waits for a missing session
REASON_LENGTH_MAX = 80


class Request(NamedTuple):
    sent_ns: int  # by time.monotonic_ns, which is the clock of System.nanoTime
    duration_ns: int
    failure: str | None


class Balancer:
    """Chooses among the ports of the nodes that are ready."""

    def __init__(self, ports: list[int]) -> None:
        self._ports, self._in_flight, self._changed = list(ports), Counter[int](), threading.Condition()

    def add(self, port: int) -> None:
        with self._changed:
            self._ports.append(port)

    def drain(self, port: int) -> None:
        """Removes the node and waits for its requests."""
        with self._changed:
            self._ports.remove(port)
            self._changed.wait_for(lambda: self._in_flight[port] == 0)

    def acquire(self, turn: int) -> int:
        with self._changed:
            port = self._ports[turn % len(self._ports)]
            self._in_flight[port] += 1
            return port

    def release(self, port: int) -> None:
        with self._changed:
            self._in_flight[port] -= 1
            self._changed.notify_all()


def _receive(connection: socket.socket) -> bytes:
    if data := connection.recv(65536):
        return data
    raise ConnectionResetError


def _exchange(connection: socket.socket, cookie: bytes) -> tuple[bytes, bytes]:
    """Returns the head and the body of the response. http.client would cost more CPU time than the servers do."""
    connection.sendall(b"GET / HTTP/1.1\r\nHost: bench\r\n%s\r\n" % (cookie and b"Cookie: %s\r\n" % cookie))
    data = _receive(connection)
    while b"\r\n\r\n" not in data:
        data += _receive(connection)
    head, body = data.split(b"\r\n\r\n", 1)
    length = re.search(rb"content-length: (\d+)", head)
    while length and len(body) < int(length[1]):
        body += _receive(connection)
    return head, body


class _User:
    def __init__(self, balancer: Balancer, turn: int) -> None:
        self.requests: list[Request] = []
        self._balancer, self._turn, self._cookie = balancer, turn, b""
        self._count: int | None = 0  # None after a request with an unknown outcome
        self._connections: dict[int, socket.socket] = {}

    def run(self, pause_seconds: float, stopping: threading.Event) -> None:
        while not stopping.is_set():
            self._turn += 1
            port, sent_ns = self._balancer.acquire(self._turn), time.monotonic_ns()
            try:
                failure = self._request(port)
            except OSError as error:
                failure, self._count = type(error).__name__, None
                if connection := self._connections.pop(port, None):
                    connection.close()
            finally:
                self._balancer.release(port)
            self.requests.append(Request(sent_ns, time.monotonic_ns() - sent_ns, failure))
            if pause_seconds:
                stopping.wait(pause_seconds)
        for connection in self._connections.values():
            connection.close()

    def _request(self, port: int) -> str | None:
        """Returns why it failed."""
        if port not in self._connections:
            self._connections[port] = socket.create_connection((HOST, port), TIMEOUT_SECONDS)
        head, body = _exchange(self._connections[port], self._cookie)
        count, cookie, self._count = self._count, self._cookie, None
        if found := re.search(rb"set-cookie: ([^;\r]+)", head):
            self._cookie = found[1]
        if (status := head.split()[1].decode()) != "200":  # without numbers, so that equal reasons count together
            return "status %s, %s" % (status, re.sub(r"\d+", "N", body.decode())[:REASON_LENGTH_MAX])
        self._count = int(body)
        if cookie and cookie != self._cookie:
            return "session lost"
        return None if count is None or self._count == count + 1 else "update lost"


class Users:
    """They start at once, and pause for this long after each response."""

    def __init__(self, balancer: Balancer, count: int, pause_seconds: float = 0) -> None:
        self._stopping = threading.Event()
        self._users = [_User(balancer, turn) for turn in range(count)]
        self._threads = [threading.Thread(target=user.run, args=(pause_seconds, self._stopping), daemon=True)
                         for user in self._users]
        for thread in self._threads:
            thread.start()

    def stop(self) -> list[Request]:
        self._stopping.set()
        for thread in self._threads:
            thread.join()
        return [request for user in self._users for request in user.requests]
