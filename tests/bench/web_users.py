"""Users of the web application in vxc-bench's Service, behind a load balancer without session affinity.

Each user has one session and sends one request at a time, to each ready node in turn. A response has the number of the
session's changes so far, so the user sees whether the session or one of its updates was lost.
"""
import re
import select
import socket
import threading
import time
from collections import Counter
from contextlib import ExitStack
from typing import NamedTuple

from programs import BenchError
from vertx_clusters import ANSWER_SECONDS, HOST

TIMEOUT_SECONDS = 10  # longer than the 5 s for which vertx-web waits for a missing session
REASON_LENGTH_MAX = 80
LENGTH, COOKIE = re.compile(rb"content-length: (\d+)"), re.compile(rb"set-cookie: ([^;\r]+)")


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


def _response(connection: socket.socket) -> tuple[bytes, bytes]:
    """Returns the head and the body of the response. http.client would cost more CPU time than the servers do."""
    data = _receive(connection)
    while b"\r\n\r\n" not in data:
        data += _receive(connection)
    head, body = data.split(b"\r\n\r\n", 1)
    length = LENGTH.search(head)
    while length and len(body) < int(length[1]):
        body += _receive(connection)
    return head, body


class _Session:
    def __init__(self) -> None:
        self.count: int | None = 0  # None after a request with an unknown outcome
        self._cookie, self._changes = b"", False

    def send(self, connection: socket.socket, changes: bool) -> None:
        self._changes = changes
        connection.sendall(b"GET %s HTTP/1.1\r\nHost: bench\r\n%s\r\n"
                           % (b"/" if changes else b"/read", self._cookie and b"Cookie: %s\r\n" % self._cookie))

    def receive(self, connection: socket.socket) -> str | None:
        """Returns why the request failed."""
        head, body = _response(connection)
        count, cookie, self.count = self.count, self._cookie, None
        if found := COOKIE.search(head):
            self._cookie = found[1]
        if (status := head.split()[1].decode()) != "200":  # without numbers, so that equal reasons count together
            return "status %s, %s" % (status, re.sub(r"\d+", "N", body.decode())[:REASON_LENGTH_MAX])
        self.count = int(body)
        if cookie and cookie != self._cookie:
            return "session lost"
        return None if count is None or self.count == count + self._changes else "update lost"


class _User:
    def __init__(self, balancer: Balancer, turn: int) -> None:
        self.requests: list[Request] = []
        self._balancer, self._turn, self._session = balancer, turn, _Session()
        self._connections: dict[int, socket.socket] = {}

    def run(self, pause_seconds: float, stopping: threading.Event) -> None:
        while not stopping.is_set():
            self._turn += 1
            port, sent_ns = self._balancer.acquire(self._turn), time.monotonic_ns()
            try:
                failure = self._request(port)
            except OSError as error:
                failure, self._session.count = type(error).__name__, None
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
        self._session.send(self._connections[port], True)
        return self._session.receive(self._connections[port])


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


def saturate(ports: list[int], users: int, requests_per_change: int, seconds: float) -> list[Request]:
    """Runs users without pauses, on the calling thread. At this rate, a thread for each would be the bottleneck."""
    sessions, sent = [_Session() for _ in range(users)], [0] * users
    in_flight: dict[int, tuple[int, socket.socket, int]] = {}
    requests = []

    def send(user: int) -> None:
        connection = connections[user][(user + sent[user]) % len(ports)]
        in_flight[connection.fileno()] = user, connection, time.monotonic_ns()
        sessions[user].send(connection, sent[user] % requests_per_change == 0)
        sent[user] += 1
    with ExitStack() as stack, select.epoll() as poller:
        connections = [[stack.enter_context(socket.create_connection((HOST, port))) for port in ports]
                       for _ in range(users)]
        end_ns = time.monotonic_ns() + seconds * 1e9
        for user in range(users):
            for connection in connections[user]:
                poller.register(connection, select.EPOLLIN)
            send(user)
        while in_flight:
            if not (ready := poller.poll(ANSWER_SECONDS)):
                raise BenchError("no web response within %d s" % ANSWER_SECONDS)
            for descriptor, _ in ready:
                if descriptor not in in_flight:
                    raise BenchError("a web server has closed an idle connection")
                user, connection, sent_ns = in_flight.pop(descriptor)
                failure, now_ns = sessions[user].receive(connection), time.monotonic_ns()
                requests.append(Request(sent_ns, now_ns - sent_ns, failure))
                if now_ns < end_ns:
                    send(user)
    return requests
