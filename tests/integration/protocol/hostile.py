"""Checks with hostile and broken clients; run by hostile.sh. One ok / not ok line per check."""
import contextlib
import json
import os
import random
import select
import signal
import socket
import struct
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire  # noqa: E402
from daemon import (HANG_SECONDS, Node, announce_seed, check, finish, lock_info, percentile, pump,  # noqa: E402
                    request, until)
from measure import measure  # noqa: E402

GRANTED, EXPIRED = 40, 50
MIB = 1 << 20
rng = random.Random(announce_seed())
node = Node("n1")
rss_at_rest = node.rss_mib()


def raw(timeout=HANG_SECONDS, receive_buffer=None):
    """A bare socket to the node."""
    host, port = node.endpoint.rsplit(":", 1)
    s = socket.socket()
    if receive_buffer:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
    s.settimeout(timeout)
    s.connect((host, int(port)))
    return s


def reset(s):
    """Ends a connection with RST."""
    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    s.close()


def latencies(count=200):
    """Milliseconds of puts by a client that does nothing wrong."""
    c, samples = node.connect(), []
    for i in range(count):
        started = time.monotonic()
        assert c.ask("map_put", map="probe", key=str(i), value="v").kind_name == "value_reply"
        samples.append(time.monotonic() - started)
    c.close()
    return percentile(samples, 0.99) * 1e3


class Probe:
    """RSS and the latency of another client, sampled while something hostile goes on."""

    def __enter__(self):
        self.rss_most, self.samples, self.stopping = 0, [], False
        self.error = None
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        return self

    def run(self):
        c = node.connect()
        while not self.stopping or not self.samples:
            started = time.monotonic()
            try:
                c.ask("map_put", map="probe", key="k", value="v")
            except OSError as error:
                self.error = error
                return
            self.samples.append(time.monotonic() - started)
            self.rss_most = max(self.rss_most, node.rss_mib())
            time.sleep(0.002)
        c.close()

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
        self.grown, self.worst = self.rss_most - rss_at_rest, max(self.samples, default=0)

    def assert_served(self, measurement):
        assert self.samples and self.error is None, "another client was not served: %r" % self.error
        measure(measurement, self.worst)

    def figures(self):
        return "RSS +%d MiB over an idle node, another client waits %.0f ms at most" % (self.grown, self.worst * 1e3)


def ends(sock, seconds=HANG_SECONDS):
    """Waits until the other side has closed."""
    sock.settimeout(seconds)
    try:
        while sock.recv(MIB):
            pass
    except ConnectionError:
        pass


# ---- slow writers: they take half a minute, so they run beside everything else ----

class Slowloris(threading.Thread):
    """Connections that say nothing, that say their first frame a byte a second, or a later one."""

    def __init__(self, target):
        super().__init__()
        hello = request("hello", 1, version_min=1, version_max=1, client_name="slow", namespace_name="")
        put = request("map_put", 2, map="slowloris", key="k", value=b"v" * 100)
        host, port = target.endpoint.rsplit(":", 1)
        self.groups, self.open, self.failed = {"silent": [], "first frame": [], "later frame": []}, {}, None
        self.connected = {}
        self.idle = target.connect("")
        for i in range(200):
            group = ("silent", "first frame", "later frame", "later frame")[i % 4]
            began = time.monotonic()
            s = socket.create_connection((host, int(port)), HANG_SECONDS)
            self.connected[s] = began
            if group == "later frame":
                s.sendall(hello + put[:1])
                assert s.recv(16)
            self.open[s] = (group, iter(hello if group == "first frame" else put[1:] if i % 4 == 2 else b""))
        self.started = time.monotonic()

    def run(self):
        try:
            tick = self.started
            while self.open and time.monotonic() - self.started < 30 + HANG_SECONDS:
                tick += 1
                for s, (_, data) in list(self.open.items()):
                    byte = next(data, None)
                    if byte is not None:
                        try:
                            s.sendall(bytes([byte]))
                        except OSError:
                            pass
                while tick > time.monotonic():
                    readable, _, _ = select.select(list(self.open), [], [], max(0, tick - time.monotonic()))
                    for s in readable:
                        self.take(s)
        except Exception as error:  # noqa: BLE001 - told by the check
            self.failed = error

    def take(self, s):
        try:
            if s.recv(65536):
                return
        except OSError:
            pass
        self.groups[self.open.pop(s)[0]].append(time.monotonic() - self.connected[s])
        s.close()


slowloris_node = Node("slowloris")
slowloris = Slowloris(slowloris_node)
slowloris.start()


# ---- strangers ----

def fingerprint():
    """What no stranger may change, and that all of it is in LMDB."""
    def settled():
        status = node.status()
        return status if status["digest_index"] == status["applied_index"] else None
    status = until(settled, what="LMDB does not follow")
    return status["term"], status["state_digest"]


def stranger_frames():
    kinds = wire.KINDS
    sizes = [0, 1, 7, 15, (16 << 20) + 1, 2**31 - 1, 2**31, 2**32 - 1]
    for size in sizes:
        yield "size %d" % size, struct.pack("<II", 0, size) + b"\0" * 64
    yield "http", b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
    yield "tls", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + b"\x17" * 500
    yield "zeros", b"\0" * 4096
    good = request("map_put", 1, map="strange", key="k", value="v")
    for at in range(len(good)):
        yield "bit %d" % at, good[:at] + bytes([good[at] ^ (1 << at % 8)]) + good[at + 1:]
    for at in range(len(good)):
        yield "cut at %d" % at, good[:at]
    for version in (0, 2, 255):
        yield "version %d" % version, wire.frame(kinds["map_put"], good[16:], version=version)
    yield "sequenced without sequence", wire.frame(kinds["map_put"], b"\0" * 15, wire.REQUEST | wire.SEQUENCED)
    for number in list(range(0, 300)) + [1000, 32767, 32768, 65535]:
        if number not in WRITES_WITHOUT_FIELDS:
            yield "kind %d, empty" % number, wire.frame(number, b"")
        yield "kind %d, lengths of 2^32-1" % number, wire.frame(number, b"\xff" * 64)
        yield "kind %d, zeros, peer flags" % number, wire.frame(number, b"\0" * 64, wire.RESPONSE)
        yield "kind %d, event" % number, wire.frame(number, b"\0" * 64, wire.EVENT)
    # what servers of the original protocol send each other: operations, counts and lengths of any size
    for count in (1, 2**31, 2**32 - 1):  # none at all is well formed, and its id is remembered
        for tag in (0, 14, 20, 21, 255):
            yield "state_sync", wire.frame(73, struct.pack("<QIBI", 1, count, tag, 2**32 - 1))
    for length in (2**31, 2**32 - 1):
        yield "transaction", wire.frame(kinds["transaction"], struct.pack("<IHI", 1, 242, length))
        yield "transaction", wire.frame(kinds["transaction"], struct.pack("<III", 0, length, length))
        yield "resync", wire.frame(kinds["registration_resync"], struct.pack("<IHI", 1, 200, length))


# Empty or zero payloads of these are well formed writes of a default or empty name.
WRITES_WITHOUT_FIELDS = {1, 3, 7, 9, 13, 17, 19, 21, 27, 31, 33, 41, 43, 47, 49, 67, 110, 112, 120}
WRITES_WITHOUT_FIELDS |= set(range(122, 124)) | set(range(127, 250))


@check
def strangers_change_neither_term_nor_state():
    c = node.connect()
    c.ask("map_put", map="known", key="k", value="v")
    before, cases = fingerprint(), 0
    for name, data in stranger_frames():
        s = raw()
        try:
            s.sendall(data)
            s.shutdown(socket.SHUT_WR)
            ends(s)
        except OSError:
            pass
        s.close()
        cases += 1
        assert node.alive(), name
        if cases % 200 == 0:
            assert fingerprint() == before, "after %s" % name
    assert fingerprint() == before
    return "%d cases, term %d, digest %s" % (cases, *before)


@check
def two_thousand_connections_of_garbage_are_shown_out():
    before = fingerprint()
    with Probe() as probe:
        for _ in range(20):
            sockets = []
            for _ in range(100):
                s = raw()
                s.sendall(rng.randbytes(rng.randrange(8, 3000)))
                sockets.append(s)
            for s in sockets:
                if rng.random() < 0.5:
                    reset(s)
                else:
                    with contextlib.suppress(OSError):  # the node may have reset it already
                        s.shutdown(socket.SHUT_WR)
                    ends(s)
                    s.close()
    probe.assert_served("hostile.garbage_wait_s")
    assert probe.grown < 64, probe.figures()
    until(lambda: node.status()["connections"] == 1, what="connections are left")
    assert fingerprint()[0] == before[0]
    return probe.figures()


# ---- floods ----

@check
def replies_that_nobody_reads_stay_bounded():
    c = node.connect()
    c.ask("map_put", map="flood", key="k", value=b"x" * MIB)
    one = request("map_get", 1, map="flood", key="k")
    with Probe() as probe:
        sockets = []
        for _ in range(160):
            s = raw(receive_buffer=4096)
            s.settimeout(0.1)
            try:
                for _ in range(20):
                    s.sendall(one * 1000)
            except OSError:
                pass  # not read any more, or cut
            sockets.append(s)
        time.sleep(0.5)
    for s in sockets:
        reset(s)
    assert probe.grown < 512 + 128, probe.figures()
    probe.assert_served("hostile.unread_replies_wait_s")
    return probe.figures()


@check
def reads_that_wait_behind_a_write_are_not_all_answered_at_once():
    frames = request("map_put", 1, map="flood", key="other", value="v")
    frames += request("map_get", 2, map="flood", key="k") * 8000
    with Probe() as probe:
        s = raw(receive_buffer=4096)
        s.settimeout(1)
        try:
            s.sendall(frames)
        except OSError:
            pass
        time.sleep(1)
    reset(s)
    assert probe.grown < 200, probe.figures()
    probe.assert_served("hostile.queued_reads_wait_s")
    patient = node.connect()  # one who does read gets them all
    wanted = [request("map_put", 1, map="flood", key="other", value="v")] + [
        request("map_get", i, map="flood", key="k") for i in range(2, 402)]
    got = [len(body) for _, _, _, body in pump(patient, wanted, window=8000)]
    assert len(got) == 401 and all(size > MIB for size in got[1:])
    return probe.figures()


@check
def a_flood_of_writes_without_reading_is_held_back():
    one = request("map_put", 1, map="flood", key="w", value="v" * 16) * 1000
    with Probe() as probe:
        s = raw(receive_buffer=4096)
        s.settimeout(1)
        sent = 0
        try:
            for _ in range(3000):
                s.sendall(one)
                sent += 1000
        except OSError:
            pass
    reset(s)
    assert probe.grown < 200, probe.figures()
    probe.assert_served("hostile.write_flood_wait_s")
    return "%d requests taken, %s" % (sent, probe.figures())


@check
def a_watcher_that_asks_for_everything_many_times_costs_one_copy():
    watcher, writer = node.connect(), node.connect()
    watcher.open_session(timeout_ms=60000)
    for _ in range(1000):
        assert watcher.ask("watch_add", kind=1, name="amplified").number
    with Probe() as probe:
        for _ in range(3):
            assert writer.ask("map_put", map="amplified", key="k", value=b"x" * MIB).kind_name == "value_reply"
    assert probe.grown < 256, probe.figures()
    assert len({watcher.event().watch for _ in range(100)}) == 100  # of 3,000, which wait until they are read
    watcher.socket.close()
    again = node.connect()
    reply = again.ask("session_resume", session=watcher.session[0], secret=watcher.session[1],
                      last_event_index=2**63)
    assert reply.kind_name == "session_reply" and reply.resync, reply
    again.ask("session_close")
    return probe.figures()


@check
def unfinished_frames_of_many_connections_stay_bounded():
    head = struct.pack("<IIBBHI", 0, 16 << 20, 1, wire.REQUEST, wire.KINDS["map_put"], 1)
    part = head + b"\0" * (8 * MIB)
    with Probe() as probe:
        sockets = []
        for _ in range(120):
            s = raw()
            s.settimeout(2)
            try:
                s.sendall(part)
            except OSError:
                pass
            sockets.append(s)
        large = node.connect()  # somebody with a large value and no bad intent
        assert large.ask("map_put", map="flood", key="large", value=b"x" * (12 * MIB)).kind_name == "value_reply"
        large.ask("map_remove", map="flood", key="large")
        large.close()
    for s in sockets:
        reset(s)
    assert probe.grown < 512 + 128, probe.figures()
    probe.assert_served("hostile.unfinished_frames_wait_s")
    until(lambda: node.status()["connections"] == 1, what="connections are left")
    return probe.figures()


# ---- broken connections ----

@check
def connections_reset_in_frames_and_in_replies_leave_nothing():
    c = node.connect()
    c.ask("map_put", map="reset", key="k", value=b"x" * 300000)
    frames = request("map_put", 1, map="reset", key="r", value="v") + request("map_get", 2, map="reset", key="k") + \
        request("counter_add", 3, counter="reset", delta=1)
    with Probe() as probe:
        for i in range(600):
            s = raw()
            cut = rng.randrange(1, len(frames) + 1)
            s.sendall(frames[:cut])
            if i % 3 == 0:
                s.settimeout(0.02)
                try:
                    s.recv(rng.randrange(1, 20000))
                except OSError:
                    pass
            if i % 2:
                reset(s)
            else:
                s.close()
    until(lambda: node.status()["connections"] == 2, what="connections are left")
    until(lambda: node.status()["bounds"]["inflight"]["used"] == 0, what="requests stay in flight")
    return probe.figures()


@check
def a_storm_of_connections_is_accepted_and_forgotten():
    started = time.monotonic()
    with Probe() as probe:
        for i in range(4000):
            s = raw()
            if i % 4 == 0:
                s.sendall(request("ping", 1))
            if i % 2:
                reset(s)
            else:
                s.close()
    seconds = time.monotonic() - started
    until(lambda: node.status()["connections"] == 1, what="connections are left")
    probe.assert_served("hostile.connection_storm_wait_s")
    assert probe.grown < 64, probe.figures()
    return "%d/s, %s" % (4000 / seconds, probe.figures())


@check
def exactly_once_whatever_byte_the_connection_breaks_at():
    c = node.connect("once")
    c.open_session()
    session, sequence, cases = c.session, 0, 0
    frame_size = len(request("counter_add", 1, 1, 0, counter="c", delta=1))
    reply_size = 16 + len(wire.payload("number_reply"))
    for broken_after in range(frame_size + reply_size + 1):
        for how in (socket.socket.close, reset):
            sequence += 1
            frame = request("counter_add", 7, sequence, sequence - 1, counter="c", delta=1)
            c.send(frame[:broken_after])
            left = broken_after - frame_size
            while left > 0:
                left -= len(c.socket.recv(left))
            how(c.socket)
            c = node.connect("once")
            reply = c.ask("session_resume", session=session[0], secret=session[1], last_event_index=0)
            assert reply.kind_name == "session_reply" and reply.resumed, reply
            c.send(frame)
            reply = c.answer(7)
            assert reply.number == sequence, (broken_after, how, reply)
            cases += 1
    assert c.ask("counter_get", counter="c").number == sequence == cases
    c.ask("session_close")
    return "%d breaks" % cases


# ---- sessions ----

@check
def a_session_resumed_elsewhere_ends_its_first_connection():
    first, second = node.connect(), node.connect()
    first.open_session()
    assert second.ask("session_resume", session=first.session[0], secret=first.session[1]).resumed
    assert first.receive() is None, "closed"
    assert second.answer(second.post("counter_add", sequence=1, counter="second", delta=1)).number == 1
    second.ask("session_close")


class Pinger(threading.Thread):
    """Opens a session with a timeout of 1 s and pings at an interval.

    A session may expire if this process stalls, so `silence` records an upper bound of the longest
    time between two requests: until the second was answered, or only sent if `wait` is false.
    """

    def __init__(self, interval, wait):
        super().__init__(daemon=True)
        self.interval, self.wait, self.stopping = interval, wait, threading.Event()
        self.connection, self.silence, self.sent = node.connect(), 0, time.monotonic()
        self.connection.open_session(timeout_ms=1000)
        self.ping()
        self.start()

    def ping(self):
        previous, self.sent = self.sent, time.monotonic()
        request_id = self.connection.post("ping")
        if self.wait:
            self.connection.answer(request_id)
        self.silence = max(self.silence, time.monotonic() - previous)

    def run(self):
        while not self.stopping.wait(self.interval):
            self.ping()

    def close(self):
        """Returns whether the session was still alive."""
        alive = still_there(self.connection)
        self.stopping.set()
        self.join()
        self.ping()
        self.connection.ask("session_close")
        return alive


def assert_no_early_expiry(pingers, safe_silence, measurement):
    expired = [pinger.silence for pinger in pingers if not pinger.close()]
    assert all(silence >= safe_silence for silence in expired), "expired after silences of %s s" % expired
    measure(measurement, len(expired))


def still_there(c):
    view = node.connect().ask("session_get", session=c.session[0]).value
    return view is not None


@check
def a_session_that_pings_just_in_time_lives():
    pingers = []
    for i in range(5):
        time.sleep(0.037 * i)
        pingers.append(Pinger(0.85, wait=True))
    time.sleep(5)
    assert_no_early_expiry(pingers, 0.999, "hostile.pinging_expired_count")  # the node counts whole ms


@check
def sessions_live_through_a_node_that_was_stopped_for_a_while():
    for pause in (0.9, 1.5, 3):
        pingers = [Pinger(0.3, wait=False) for _ in range(5)]
        time.sleep(0.5)
        node.signal(signal.SIGSTOP)
        time.sleep(pause)
        node.signal(signal.SIGCONT)
        time.sleep(0.7)
        # A node does not compensate for its own stalls of up to 100 ms.
        assert_no_early_expiry(pingers, 0.9, "hostile.paused_expired_count")
    return "stopped for 0.9, 1.5 and 3 s, timeout 1 s"


@check
def a_silent_session_loses_all_in_order_and_in_time():
    watcher, victim, waiter = (node.connect("expiry") for _ in range(3))
    watcher.open_session(timeout_ms=60000)
    waiter.open_session(timeout_ms=60000)
    timeout_s = 5  # outlasts a stall during the setup
    victim.open_session(timeout_ms=timeout_s * 1000)
    victim.ask("node_join", node_id="victim", info="i")
    for seq in range(3):
        victim.ask("registration_add", address="address", node_id="victim", seq=seq, data="d")
    token = victim.answer(victim.post("lock_acquire", sequenced=True, lock="L", wait_ms=-1)).token
    waiting = waiter.answer(waiter.post("lock_acquire", sequenced=True, lock="L", wait_ms=-1))
    assert waiting.queue_position == 1
    for kind, name in ((5, "L"), (6, ""), (7, "")):
        victim.ask("ping")
        watcher.ask("watch_add", kind=kind, name=name)
    heard = time.monotonic()
    victim.ask("ping")
    events = []
    while not events or events[-1].kind_name != "event_members":
        events.append(watcher.event())
    seconds = time.monotonic() - heard
    kinds = [event.kind_name for event in events]
    order = [kinds.index(name) for name in ("event_registrations", "event_data", "event_members")]
    assert order == sorted(order) and kinds == sorted(
        kinds, key=["event_registrations", "event_data", "event_members"].index), kinds
    assert len({event.index for event in events}) == 1, "one step"
    assert [event.ordinal for event in events] == sorted(event.ordinal for event in events)
    assert events[-1].type == 21 and events[-1].view == []
    grant = waiter.event()
    assert grant.type == GRANTED and grant.token > token
    assert lock_info(watcher, "L").session == waiter.session[0]
    assert watcher.ask("registration_get", address="address").rows == []
    assert seconds >= timeout_s, "%.3f s" % seconds
    measure("hostile.expiry_delay_s", seconds - timeout_s)
    told = victim.event()
    assert told.kind_name == "event_session" and told.type == EXPIRED
    for c in (watcher, waiter):
        c.ask("session_close")
    return "%.2f s after its last ping, timeout %d s" % (seconds, timeout_s)


@check
def thousands_of_abandoned_sessions_expire():
    c = node.connect("abandoned")
    before = node.status()["sessions"]
    frames = (request("session_open", i, timeout_ms=1000, name="abandoned") for i in range(3000))
    assert all(kind == wire.KINDS["session_reply"] for kind, _, _, _ in pump(c, frames))
    c.close()
    started = time.monotonic()
    until(lambda: node.status()["sessions"] == before, what="sessions stay")
    return "3,000 gone %.1f s after the last was opened" % (time.monotonic() - started)


@check
def a_full_window_of_replies_is_busy_until_the_floor_rises():
    c = node.connect()
    c.open_session()
    frames = (request("counter_add", i, i, 0, counter="window", delta=1) for i in range(1, 4201))
    codes = [None if kind == wire.KINDS["number_reply"] else wire.parse(kind, body).code
             for kind, _, _, body in pump(c, frames)]
    assert codes[:4096] == [None] * 4096 and set(codes[4096:]) == {-5}, codes[4090:4100]
    c.send(request("counter_add", 1, 4097, 4096, counter="window", delta=1))
    assert c.answer(1).number == 4097
    c.send(request("counter_add", 1, 4096, 4096, counter="window", delta=1))
    assert c.answer(1).code == -16
    c.ask("session_close")


@check
def a_sequence_that_comes_again_with_another_request_harms_nobody():
    c = node.connect("misused")
    c.open_session()
    get, add = ("map_get", dict(map="m", key="k")), ("counter_add", dict(counter="c", delta=1))
    value = struct.pack("<I", 3) + struct.pack("<I", 2) * 20  # looks like a list
    c.ask("map_put", map="m", key="k", value=value)
    requests = [("transaction", dict(compares=[], then_operations=[get] * n, else_operations=[])) for n in (0, 1, 9)]
    requests += [add, ("map_put", dict(map="m", key="k", value=value, want_old=True)),
                 ("lock_acquire", dict(lock="L", wait_ms=0)), ("set_add", dict(set="s", value="v")),
                 ("node_join", dict(node_id="n", info="i")), ("registration_add", dict(address="a", node_id="n")),
                 ("watch_add", dict(kind=1, name="m"))]
    sequence = 0
    for first in requests:
        for second in requests:
            sequence += 1
            for name, fields in (first, second, first):
                c.send(request(name, sequence, sequence, sequence - 1, **fields))
            assert len([c.answer(sequence) for _ in range(3)]) == 3
    assert c.ask("ping").kind_name == "pong" and node.alive()
    c.ask("session_close")
    return "%d pairs" % sequence


# ---- events over broken connections ----

@check
def a_waiter_whose_connection_broke_is_granted():
    holder, waiter = node.connect(), node.connect()
    holder.open_session()
    waiter.open_session()
    for granted_meanwhile in (True, False):
        token = holder.answer(holder.post("lock_acquire", sequenced=True, lock="broken", wait_ms=-1)).token
        reply = waiter.answer(waiter.post("lock_acquire", sequenced=True, lock="broken", wait_ms=-1))
        assert not reply.acquired and reply.flags & wire.MORE
        session, sequence, index = waiter.session, waiter.sequence, reply.index
        reset(waiter.socket)
        if granted_meanwhile:
            assert holder.ask("lock_release", lock="broken", token=token).truth
        waiter = node.connect()
        waiter.session, waiter.sequence = session, sequence
        resumed = waiter.ask("session_resume", session=session[0], secret=session[1], last_event_index=index)
        assert resumed.resumed and not resumed.resync
        if not granted_meanwhile:
            assert not waiter.events
            assert holder.ask("lock_release", lock="broken", token=token).truth
        event = waiter.event()
        assert event.type == GRANTED and event.acquire_sequence == sequence and event.token > token
        again = waiter.answer(waiter.post("lock_acquire", sequence=sequence, lock="broken", wait_ms=-1))
        assert again.acquired and again.token == event.token, "the acquire sent again says the same"
        assert waiter.ask("lock_release", lock="broken", token=event.token).truth
    for c in (holder, waiter):
        c.ask("session_close")


@check
def events_come_once_each_over_forty_broken_connections():
    stop = threading.Event()
    total = [0]

    def write():
        c = node.connect("resumed")
        add = ("counter_add", dict(counter="c", delta=1))
        while not stop.is_set():
            reply = c.ask("transaction", compares=[], then_operations=[add] * 3, else_operations=[])
            total[0] = reply.replies[-1].number
        c.close()

    watcher = node.connect("resumed")
    watcher.open_session()
    session = watcher.session
    watcher.ask("watch_add", kind=4, name="c")
    thread = threading.Thread(target=write)
    thread.start()
    seen, place, duplicates, breaks = 0, (0, 0), 0, 0

    def handle(event):
        nonlocal seen, place, duplicates
        assert event.kind_name == "event_data", event
        if (event.index, event.ordinal) <= place:
            duplicates += 1
            return
        assert event.number == seen + 1, "event %d follows %d" % (event.number, seen)
        seen, place = event.number, (event.index, event.ordinal)

    try:
        for breaks in range(40):
            for _ in range(rng.randrange(1, 400)):
                handle(watcher.event())
            watcher.events.clear()
            (reset if breaks % 2 else socket.socket.close)(watcher.socket)
            watcher = node.connect("resumed")
            reply = watcher.ask("session_resume", session=session[0], secret=session[1],
                                last_event_index=max(0, place[0] - 1))
            assert reply.resumed and not reply.resync
            for event in watcher.events:
                handle(event)
            watcher.events.clear()
        stop.set()
        thread.join()
        while seen < total[0]:
            handle(watcher.event())
    finally:
        stop.set()
        thread.join()
    watcher.ask("session_close")
    return "%d events, %d came twice and could be told" % (seen, duplicates)


@check
def events_that_are_no_longer_kept_are_announced_by_a_resync():
    watcher, writer = node.connect("resync"), node.connect("resync")
    watcher.open_session()
    watcher.ask("watch_add", kind=1, name="m")
    writer.ask("map_put", map="m", key="k", value="seen")
    last = watcher.event().index
    reset(watcher.socket)
    for i in range(80):
        writer.ask("map_put", map="m", key="k", value=b"%d" % i + b"x" * MIB)
    again = node.connect("resync")
    reply = again.ask("session_resume", session=watcher.session[0], secret=watcher.session[1], last_event_index=last)
    assert reply.resync and [event.kind_name for event in again.events] == ["event_resync"], again.events
    assert again.events[0].index >= last + 80
    again.events.clear()
    writer.ask("map_put", map="m", key="k", value="after")
    assert again.event().value == b"after"
    again.ask("session_close")


# ---- full ----

@check
def connections_beyond_the_bound_are_refused_and_room_is_used_again():
    small = Node("small", "--connections-max", "50")
    held = [small.connect() for _ in range(49)]
    for c in held:
        assert c.ask("ping").kind_name == "pong"
    last = small.connect()
    assert last.ask("ping").kind_name == "pong"
    for _ in range(100):
        c = small.connect()
        try:
            assert c.ask("ping") is None, "served beyond the bound"
        except (ConnectionError, OSError):
            pass
        c.close()
    assert all(c.ask("ping").kind_name == "pong" for c in held), "those inside are served"
    for c in held[:10]:
        c.close()

    def served():
        try:
            return small.connect().ask("ping").kind_name == "pong"
        except (ConnectionError, OSError):
            return False
    until(served)
    status = small.status()
    assert status["connections_refused_total"] >= 100, status["connections_refused_total"]
    assert small.stop() == 0


@check
def a_node_short_of_descriptors_goes_on():
    poor = Node("poor", descriptors=100)
    good = poor.connect("")
    sockets = [poor.connect() for _ in range(300)]
    until(lambda: json.loads(good.ask("status").value)["connections_refused_total"] >= 200)
    assert len(os.listdir(f"/proc/{poor.process.pid}/fd")) <= 90, "descriptors remain for files"
    for i in range(200):  # the log and LMDB go on
        assert good.ask("map_put", map="m", key=str(i), value=b"x" * 500000).kind_name == "value_reply"
    for s in sockets:
        s.close()

    def served():
        try:
            return poor.connect().ask("map_size", map="m").number == 200
        except (ConnectionError, OSError):
            return False
    until(served)
    assert poor.stop() == 0


# ---- the end ----

@check
def slow_writers_are_cut_in_time():
    slowloris.join()
    if slowloris.failed:
        raise slowloris.failed
    times = slowloris.groups
    assert not slowloris.open, "%d connections were not cut: %s" % (
        len(slowloris.open), {name: len(seconds) for name, seconds in times.items()})
    spans = {name: (min(seconds), max(seconds)) for name, seconds in times.items()}
    for name, limit in (("silent", 10), ("first frame", 10), ("later frame", 30)):
        assert limit - 1 <= spans[name][0], spans
        measure("hostile.%s_cut_s" % name.replace(" ", "_"), spans[name][1])
    assert slowloris.idle.ask("ping").kind_name == "pong", "who is only idle is not cut"
    assert slowloris_node.status()["connections_silent_total"] == 200, slowloris_node.status()
    assert slowloris_node.stop() == 0
    return ", ".join("%s %.0f-%.0f s" % (name, *span) for name, span in spans.items())


@check
def the_node_is_well_after_all_that():
    measure("hostile.final_put_p99_ms", latencies())
    status = node.status()
    assert status["bounds"]["inflight"]["used"] == 0 and status["locks_waiting"] == 0
    rss = node.rss_mib()
    assert node.stop() == 0
    return "RSS %d MiB" % rss


finish()
