"""Simulated Vert.x applications: many connections that speak the wire protocol, driven by one event loop."""
import collections
import os
import resource
import select
import socket
import struct
import sys
import time

from programs import BenchError

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
import wire  # noqa: E402

WATCH_MAP, WATCH_MEMBERS, WATCH_REGISTRATIONS = 1, 6, 7
FEATURE_DELTAS = 1
SESSION_TIMEOUT_MS = 600_000  # longer than any load, so the applications need not ping
IN_FLIGHT_MAX = 4096  # calls per application, as in the Java client
BUSY_RETRY_SECONDS = 0.02
RUN_SECONDS_MAX = 300
RECEIVE_SIZE = 1 << 20
UNSEQUENCED = {"hello", "session_open", "session_close", "ping", "node_get", "registration_get"}
HEADER = struct.Struct("<4xIxBHI")  # size, flags, kind, request id
ERROR_REPLY, EVENT_RESYNC = wire.KINDS["error_reply"], wire.KINDS["event_resync"]


class Application:
    """A connection with a session. Calls are queued, and sent when the fleet runs. Busy calls are retried."""

    def __init__(self, fleet, released=False):
        """released: behaves like the released cluster manager, which gets full lists for all addresses."""
        self.fleet, self.released = fleet, released
        self.node_id = "00000000-0000-4000-8000-%012d" % fleet.created  # as long as a UUID
        self.socket = socket.create_connection(fleet.address, wire.HANG_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setblocking(False)
        self.events = self.last_event_index = 0
        self.closed = False
        self._queue, self._in_flight = collections.deque(), collections.OrderedDict()
        self._input, self._output = b"", bytearray()
        self._request_id, self._waits_to_write = 0, False
        fleet.add(self)

    # ---- what the cluster manager does ----

    def open(self, then=None):
        def greeted():
            self.call("session_open", then, timeout_ms=SESSION_TIMEOUT_MS, name="simulated")
        self.call("hello", greeted, version_min=1, version_max=1, features=0 if self.released else FEATURE_DELTAS)

    def join(self):
        """Vert.x publishes its event bus address after it has joined."""
        self.call("watch_add", kind=WATCH_MEMBERS)
        if self.released:
            self.call("watch_add", kind=WATCH_REGISTRATIONS)
        self.call("node_join", lambda: self.call("node_set_info", info=b"i" * 24), node_id=self.node_id)

    def use(self, addresses):
        for address in addresses:
            if not self.released:
                self.call("watch_add", kind=WATCH_REGISTRATIONS, name=address)
            self.call("registration_get", address=address)

    def register(self, addresses):
        for number, address in enumerate(addresses):
            self.call("registration_add", address=address, node_id=self.node_id, seq=number, data=b"\0")

    def leave(self):
        self.call("session_close", self.close)

    # ---- calls ----

    def call(self, request, then=None, /, **fields):
        if self.closed:
            self.fleet.fail("a call on a closed connection")
            return
        self._queue.append((request, wire.payload(request, **fields), then))
        self.fleet.calls += 1
        self.fleet.to_flush.add(self)

    def retry(self, request_id):
        if not self.closed:
            self._output += self._in_flight[request_id][0]
            self.fleet.to_flush.add(self)

    def flush(self):
        while self._queue and len(self._in_flight) < IN_FLIGHT_MAX:
            request, body, then = self._queue.popleft()
            self._request_id += 1
            flags = wire.REQUEST
            if request not in UNSEQUENCED:  # the request id doubles as the sequence
                floor = next(iter(self._in_flight), self._request_id) - 1
                body, flags = struct.pack("<QQ", self._request_id, floor) + body, flags | wire.SEQUENCED
            frame = wire.frame(wire.KINDS[request], body, flags, self._request_id)
            self._in_flight[self._request_id] = (frame, then)
            self._output += frame
        try:
            del self._output[:self.socket.send(self._output)]
        except BlockingIOError:
            pass
        except OSError:
            self._disconnected()
            return
        if self._waits_to_write != bool(self._output):
            self._waits_to_write = bool(self._output)
            self.fleet.poll.modify(self.socket, select.EPOLLIN | (select.EPOLLOUT if self._output else 0))

    def close(self):
        if not self.closed:
            self.closed = True
            self.fleet.calls -= len(self._queue) + len(self._in_flight)
            self.fleet.remove(self)
            self.socket.close()

    def _disconnected(self):
        self.fleet.fail("disconnected by the server", max(1, len(self._queue) + len(self._in_flight)))
        self.close()

    # ---- input ----

    def receive(self):
        try:
            size = self.socket.recv_into(self.fleet.buffer)
        except BlockingIOError:
            return
        except OSError:
            size = 0
        if size == 0:
            self._disconnected()
            return
        data = self._input + self.fleet.buffer[:size]
        self._input = data[self.consume(data):]

    def consume(self, data, at=0):
        """Handles the complete frames from this offset on, and returns where they end."""
        end, unpack, last_event, events, event_bytes = len(data), HEADER.unpack_from, -1, 0, 0
        while end - at >= HEADER.size and not self.closed:
            size, flags, kind, request_id = unpack(data, at)
            if end - at < size:
                break
            if kind == EVENT_RESYNC:
                self.fleet.fail("events were dropped")
            elif flags & wire.EVENT:
                last_event, events, event_bytes = at, events + 1, event_bytes + size
            else:
                self._reply(request_id, kind, data[at + HEADER.size:at + size])
            at += size
        if events:
            self.events += events
            self.fleet.event_bytes += event_bytes
            self.last_event_index = struct.unpack_from("<Q", data, last_event + HEADER.size)[0]
        return at

    def _reply(self, request_id, kind, payload):
        error = wire.parse(kind, payload) if kind == ERROR_REPLY else None
        if error is not None and error.code == wire.BUSY:
            self.fleet.retries.append((time.monotonic() + BUSY_RETRY_SECONDS, self, request_id))
            return
        _, then = self._in_flight.pop(request_id)
        self.fleet.calls -= 1
        if self._queue:
            self.fleet.to_flush.add(self)
        if error is not None:
            self.fleet.fail(error.message.decode())
        elif then is not None:
            then()


class PutSeries:
    """Puts to one map whose keys count up, so that their events have equal sizes and a known order."""

    MAP, VALUE = "watched", b"v" * 16

    def __init__(self, count):
        self.keys = [struct.pack(">H", number) for number in range(count)]
        events = [wire.frame(wire.KINDS["event_data"], wire.payload(
            "event_data", kind=WATCH_MAP, type=1, name=self.MAP, key=key, value=self.VALUE), wire.EVENT, 0)
            for key in self.keys]
        self.event_size = len(events[0])
        kind_at, key_at = 10, events[0].index(self.MAP.encode()) + len(self.MAP) + 5  # presence flag and length
        # For each checked offset within an event, the bytes that the whole series has there.
        self.columns = [(at, bytes(event[at] for event in events)) for at in (kind_at, key_at, key_at + 1)]

    def put(self, application):
        for key in self.keys:
            application.call("map_put", map=self.MAP, key=key, value=self.VALUE)


class SeriesWatcher(Application):
    """Counts the events of a PutSeries that arrive in order. It compares strided slices instead of parsing frames,
    which would be too slow for millions of events."""

    def __init__(self, fleet, series):
        super().__init__(fleet)
        self.series, self.in_order = series, 0

    def consume(self, data, at=0):
        size, first = self.series.event_size, self.in_order
        count = min(len(data) // size, len(self.series.keys) - first)
        if all(data[offset:count * size:size] == column[first:first + count] for offset, column in self.series.columns):
            self.in_order += count
            self.fleet.event_bytes += count * size
            at = count * size
        return super().consume(data, at)


class Fleet:
    """The applications of one load, all connected to the same node."""

    def __init__(self, endpoint):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        host, port = endpoint.rsplit(":", 1)
        self.address = (host, int(port))
        self.poll, self.buffer = select.epoll(), memoryview(bytearray(RECEIVE_SIZE))
        self.to_flush, self.retries = set(), collections.deque()
        self.created = self.calls = self.event_bytes = 0
        self.failures = collections.Counter()
        self._by_descriptor = {}

    def add(self, application):
        self.created += 1
        self._by_descriptor[application.socket.fileno()] = application
        self.poll.register(application.socket, select.EPOLLIN)

    def remove(self, application):
        del self._by_descriptor[application.socket.fileno()]
        self.poll.unregister(application.socket)

    def fail(self, reason, count=1):
        if count:
            self.failures[reason] += count

    def opened(self, count, create=Application, **options):
        """New applications with open sessions."""
        applications = []
        for number in range(count):
            applications.append(create(self, **options))
            applications[-1].open()
            if number % 500 == 499:  # the server closes connections that send no hello in time
                self.run()
        self.run()
        return applications

    def run(self, has_events=lambda: True):
        """Until all calls are answered and `has_events` is true."""
        deadline = time.monotonic() + RUN_SECONDS_MAX
        while self.calls or not has_events():
            now = time.monotonic()
            if now > deadline:
                missing = "%d calls had no reply" % self.calls if self.calls else "events were missing"
                raise BenchError("%s after %d s" % (missing, RUN_SECONDS_MAX))
            while self.retries and self.retries[0][0] <= now:
                _, application, request_id = self.retries.popleft()
                application.retry(request_id)
            while self.to_flush:
                application = self.to_flush.pop()
                if not application.closed:
                    application.flush()
            for descriptor, ready in self.poll.poll(BUSY_RETRY_SECONDS):
                application = self._by_descriptor[descriptor]
                if ready & select.EPOLLOUT:
                    self.to_flush.add(application)
                if ready & ~select.EPOLLOUT:
                    application.receive()

    def drain(self):
        """Until all calls are answered and their events have arrived: the reply to a read follows earlier events."""
        self.run()
        for application in self._by_descriptor.values():
            application.call("node_get", node_id="none")
        self.run()

    def close(self):
        for application in list(self._by_descriptor.values()):
            application.close()
        self.poll.close()
