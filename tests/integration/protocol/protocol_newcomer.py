"""A client written from docs/reference/protocol.md alone, and what the page says; run by protocol_newcomer.sh."""
import socket
import struct
import sys
import traceback
import zlib

REQUEST, EVENT, SEQUENCED = 1, 16, 32
ESESSION, ESEQUENCE = -14, -16
HANG_SECONDS = 60
failures = 0


def text(value):
    return struct.pack("<I", len(value)) + value


class Payload:
    """Fields of a payload, taken one after the other."""

    def __init__(self, data):
        self.data = data

    def take(self, form):
        values = struct.unpack_from("<" + form, self.data)
        self.data = self.data[struct.calcsize("<" + form):]
        return values if len(values) > 1 else values[0]

    def text(self):
        size = self.take("I")
        value, self.data = self.data[:size], self.data[size:]
        return value


class Client:
    """One connection. Replies come in order; events are kept until somebody asks for them."""

    def __init__(self):
        host, port = sys.argv[1].rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), HANG_SECONDS)
        self.events = []

    def exactly(self, size):
        data = b""
        while len(data) < size:
            more = self.socket.recv(size - len(data))
            if not more:
                raise ConnectionError("the node has closed the connection")
            data += more
        return data

    def frame(self):
        checksum, size = struct.unpack("<II", self.exactly(8))
        rest = self.exactly(size - 8)
        assert zlib.crc32(struct.pack("<I", size) + rest) == checksum
        _, flags, kind, _ = struct.unpack("<BBHI", rest[:8])
        return kind, flags, Payload(rest[8:])

    def ask(self, kind, payload=b"", flags=REQUEST, sequence=None):
        if sequence is not None:
            payload, flags = struct.pack("<QQ", sequence, 0) + payload, flags | SEQUENCED
        rest = struct.pack("<IBBHI", 16 + len(payload), 1, flags, kind, 7) + payload
        self.socket.sendall(struct.pack("<I", zlib.crc32(rest)) + rest)
        while True:
            kind, flags, fields = self.frame()
            if not flags & EVENT:
                return kind, fields
            self.events.append((kind, fields))

    def event(self):
        while not self.events:
            kind, flags, fields = self.frame()
            assert flags & EVENT
            self.events.append((kind, fields))
        return self.events.pop(0)

    def open(self):
        kind, fields = self.ask(120, struct.pack("<I", 60000) + text(b"newcomer") + struct.pack("<I", 0))
        assert kind == 121
        _, session = fields.take("QQ")
        return session, fields.text()

    def resume(self, session, secret, index):
        kind, _ = self.ask(122, struct.pack("<Q", session) + text(secret) + struct.pack("<QI", index, 0))
        assert kind == 121

    def get(self, name, key):
        kind, fields = self.ask(130, text(name) + text(key))
        assert kind == 102
        _, there = fields.take("QB")
        return fields.text() if there else None


def put(name, key, value):
    return text(name) + text(key) + text(value)


def hello(namespace):
    return struct.pack("<BBQ", 1, 1, 0) + text(b"newcomer") + text(namespace)


def error(answer):
    kind, fields = answer
    assert kind == 100, kind
    return fields.take("q")


def check(function):
    global failures
    try:
        function()
        print("ok", function.__name__.replace("_", " "), flush=True)
    except Exception:  # noqa: BLE001 - every failure is a "not ok" line
        failures += 1
        print("not ok", function.__name__.replace("_", " "), flush=True)
        print("\n".join("#   " + line for line in traceback.format_exc().splitlines()), flush=True)


@check
def neither_hello_nor_the_flag_REQUEST_is_needed():
    c = Client()
    assert c.ask(132, put(b"m", b"k", b"v"), flags=0)[0] == 102
    assert c.get(b"m", b"k") == b"v"


@check
def anybody_may_send_a_state_sync():
    c = Client()
    operation = struct.pack("<B", 1) + text(b"synced") + text(b"k") + b"\1" + text(b"v")
    kind, fields = c.ask(73, struct.pack("<QI", 99, 1) + operation)
    assert (kind, fields.take("BQ")) == (74, (0, 99))
    assert c.get(b"synced", b"k") == b"v"


@check
def a_sequence_belongs_to_one_kind_of_request():
    c = Client()
    c.open()
    assert c.ask(132, put(b"once", b"k", b"first"), sequence=1)[0] == 102
    assert c.ask(132, put(b"once", b"k", b"second"), sequence=1)[0] == 102, "the reply of the first"
    assert c.get(b"once", b"k") == b"first"
    assert error(c.ask(181, text(b"once") + struct.pack("<qB", 1, 0), sequence=1)) == ESEQUENCE


@check
def resuming_enters_the_namespace_of_the_session():
    c, d = Client(), Client()
    assert c.ask(110, hello(b"one"))[0] == 111
    session = c.open()
    c.ask(132, put(b"m", b"k", b"of one"))
    assert d.ask(110, hello(b"two"))[0] == 111
    assert d.get(b"m", b"k") is None
    d.resume(*session, 0)
    assert d.get(b"m", b"k") == b"of one"


@check
def a_connection_goes_on_after_its_session():
    c = Client()
    session, _ = c.open()
    assert c.ask(123)[0] == 101
    kind, fields = c.event()
    assert kind == 234 and fields.take("QIQB")[2:] == (session, 51)
    assert error(c.ask(132, put(b"m", b"k", b"v"), sequence=1)) == ESESSION
    assert c.get(b"m", b"k") == b"v"
    assert c.open()[0] != session


@check
def events_of_a_lock_name_the_session():
    watcher, holder = Client(), Client()
    watcher.open()
    session, _ = holder.open()
    assert watcher.ask(220, b"\5" + text(b"l") + b"\0")[0] == 103
    kind, fields = holder.ask(190, text(b"l") + struct.pack("<q", 0), sequence=1)
    _, acquired, token, _ = fields.take("QBQQ")
    assert kind == 191 and acquired
    assert holder.ask(193, text(b"l") + struct.pack("<Q", token))[0] == 104
    for type_ in (6, 7):
        kind, fields = watcher.event()
        assert kind == 230 and fields.take("QIQBB")[3:] == (5, type_)
        assert fields.text() == b"l" and fields.take("BB") == (0, 0)
        assert fields.take("qQ") == (session, token)


@check
def the_index_before_the_last_event_replays_what_may_be_missing():
    c, d = Client(), Client()
    session = c.open()
    assert c.ask(220, b"\1" + text(b"r") + b"\0")[0] == 103
    puts = b"".join(struct.pack("<H", 132) + text(put(b"r", key, b"v")) for key in (b"a", b"b", b"c"))
    assert d.ask(240, struct.pack("<II", 0, 3) + puts + struct.pack("<I", 0))[0] == 241
    seen = [c.event()[1].take("QI") for _ in range(3)]
    index = seen[0][0]
    assert seen == [(index, seen[0][1] + i) for i in range(3)], "several events of one index"
    c.socket.close()  # say that only two of them had come
    c = Client()
    c.resume(*session, index - 1)
    assert [fields.take("QI") for _, fields in c.events] == seen, "all of that index come again"
    c = Client()
    c.resume(*session, index)
    assert not c.events, "with the index itself the third would be lost"


sys.exit(1 if failures else 0)
