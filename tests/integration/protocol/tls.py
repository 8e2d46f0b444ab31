"""A node with TLS, seen by OpenSSL as Python has it; run by tls.sh."""
import contextlib
import json
import os
import random
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire  # noqa: E402
from daemon import HANG_SECONDS, WORK, Node, announce_seed, check, finish, start_cluster, until  # noqa: E402
from measure import measure  # noqa: E402
from ports import free_ports  # noqa: E402
from secure import Secure, client_hello  # noqa: E402

CERTS = os.path.join(WORK, "certs")
VXC = os.path.join(os.path.dirname(sys.argv[1]), "vxc")
NO_TLS = bytes.fromhex("15030300020246")  # the alert "protocol version"
rng = random.Random(announce_seed())


def connect(to, **options):
    return Secure(to, os.path.join(CERTS, "client"), **options)


def address(node):
    host, port = node.endpoint.rsplit(":", 1)
    return host, int(port)


def issue(*names):
    for name in names:
        subprocess.run([VXC, "cert", "issue", CERTS, name], check=True)


shutil.copytree(os.path.join(CERTS, "node"), os.path.join(WORK, "own"))
node = Node("secure", "--tls", os.path.join(WORK, "own"))
plain = Node("plain")


class Slow:
    """Connections that never finish their handshake, and when they were cut."""

    def __init__(self):
        self.began = time.monotonic()
        self.hello = client_hello(os.path.join(CERTS, "client"))
        self.seconds = {}
        self.threads = [threading.Thread(target=self.be, args=(size,)) for size in (3, 100, len(self.hello))]
        for thread in self.threads:
            thread.start()

    def be(self, size):
        with socket.create_connection(address(node), HANG_SECONDS) as one:
            one.sendall(self.hello[:size])
            while one.recv(65536):
                pass
        self.seconds[size] = time.monotonic() - self.began


slow = Slow()


@check
def values_of_all_sizes_arrive_and_come_back():
    connection = connect(node)
    assert connection.socket.version() == "TLSv1.3"
    for size in (0, 1, 16384, 16385, 1 << 20, 15 << 20):
        value = rng.randbytes(size)
        assert connection.ask("map_put", map="m", key="k", value=value).kind_name == "value_reply"
        assert connection.ask("map_get", map="m", key="k").value == value, size
    connection.close()


@check
def requests_in_one_go_are_answered_in_their_order():
    connection = connect(node)
    ids = [connection.request_id + i + 1 for i in range(5000)]
    connection.send(b"".join(wire.frame(wire.KINDS["counter_add"], wire.payload("counter_add", counter="c", delta=1),
                                        request_id=i) for i in ids))
    for i in ids:
        assert connection.receive().request_id == i
    assert connection.ask("counter_get", counter="c").number == 5000
    connection.close()


@check
def clear_text_gets_a_sentence_in_its_own_dialect():
    for name, error, text in (("hello", "error_reply", "message"), ("get_nodes", "legacy_error", "error")):
        connection = wire.Connection(node.endpoint)
        reply = connection.ask(name)
        assert reply.kind_name == error and b"this port requires TLS" in reply[text], reply
        assert connection.receive() is None
        connection.close()


@check
def an_older_tls_is_refused_at_once():
    try:
        connect(node, newest=ssl.TLSVersion.TLSv1_2)
    except ssl.SSLError as error:
        assert "PROTOCOL_VERSION" in str(error).upper().replace(" ", "_"), error
    else:
        raise AssertionError("TLS 1.2 is spoken")


@check
def a_port_without_tls_says_so_at_once():
    began = time.monotonic()
    try:
        connect(plain)
    except ssl.SSLError as error:
        assert "PROTOCOL_VERSION" in str(error).upper().replace(" ", "_"), error
    else:
        raise AssertionError("it speaks TLS")
    measure("tls.plain_port_refusal_s", time.monotonic() - began)
    assert plain.connect("n").ask("ping").kind_name == "pong"


@check
def clear_text_is_served_where_it_is_accepted():
    both = Node("both", "--tls", os.path.join(CERTS, "node"), "--i-accept-plaintext-on", "127.0.0.1")
    clear, secure = both.connect("n"), connect(both)
    for connection in (clear, secure):
        assert connection.ask("ping").kind_name == "pong"
    status = json.loads(secure.ask("status").value)
    assert status["clear_connections"] == 1 and status["certificate_until"].endswith("Z"), status
    assert status["last_clear_address"] == "127.0.0.1:%d" % clear.socket.getsockname()[1], status
    clear.close()
    until(lambda: json.loads(secure.ask("status").value)["clear_connections"] == 0)
    assert both.stop() == 0


def serial():
    connection = connect(node)
    number = connection.socket.getpeercert()["serialNumber"]
    connection.close()
    return number


@check
def new_files_count_and_those_that_do_not_fit_are_left():
    held, before = connect(node), serial()
    held.ask("ping")  # a connection that never sends a frame is closed after 10 s
    own = os.path.join(WORK, "own")
    shutil.copy(os.path.join(CERTS, "admin", "tls.key"), own)
    node.signal(signal.SIGHUP)
    until(lambda: "tls_files_refused" in node.log_text(), what="no word about a key that does not fit")
    assert "own/tls.key does not match tls.crt" in node.log_text()
    assert serial() == before
    issue("node")
    for name in ("tls.key", "tls.crt"):
        shutil.copy(os.path.join(CERTS, "node", name), own)
    node.signal(signal.SIGHUP)
    until(lambda: serial() != before, what="the new certificate is not shown")
    assert held.ask("ping").kind_name == "pong", "an open connection goes on"
    held.close()


@check
def nodes_call_each_other_by_tls_and_in_the_clear_while_they_move():
    members, _ = start_cluster("--tls", os.path.join(CERTS, "node"))
    connection = connect(members[0])
    assert connection.socket.version() == "TLSv1.3"
    connection.close()
    assert all(member.stop() == 0 for member in members)
    members, _ = start_cluster()
    for member in members:
        assert member.stop() == 0
        member.options += ["--tls", os.path.join(CERTS, "node"), "--i-accept-plaintext-on", "127.0.0.1"]
        member.start()  # is ready when it has found the others
        until(lambda one=member: one.status()["primary_id"] != 0, what="no primary")
    assert all(member.stop() == 0 for member in members)


def caller_of(listener):
    """A node that takes TLS and clear text, and whose other member is this listener."""
    port = free_ports(1)[0]
    members = "1=127.0.0.1:%d,2=127.0.0.1:%d" % (port, listener.getsockname()[1])
    return Node("caller", "--port", str(port), "--initial-cluster", members, "--tls", os.path.join(CERTS, "node"),
                "--i-accept-plaintext-on", "127.0.0.1")


@check
def a_member_that_knows_no_tls_is_called_in_the_clear_next():
    with socket.create_server(("127.0.0.1", 0)) as old:
        old.settimeout(HANG_SECONDS)
        caller = caller_of(old)
        for is_tls in (True, False, True):
            began = time.monotonic()
            one, _ = old.accept()
            first = one.recv(9, socket.MSG_WAITALL)
            assert (first[0] == 0x16 and first[5] == 1) == is_tls, first
            while is_tls and one.recv(65536):  # silent, as releases are that know nothing of TLS
                pass
            measure("tls.redial_s", time.monotonic() - began)
            one.close()
        assert caller.stop() == 0


@check
def a_member_that_stops_within_a_handshake_is_called_by_tls_again():
    with socket.create_server(("127.0.0.1", 0)) as stopping:
        stopping.settimeout(HANG_SECONDS)
        caller = caller_of(stopping)
        for answer, is_tls in ((b"", True), (b"", True), (NO_TLS, True), (b"", False)):
            one, _ = stopping.accept()
            first = one.recv(9, socket.MSG_WAITALL)
            assert (first[0] == 0x16 and first[5] == 1) == is_tls, first
            one.recv(65536)
            one.sendall(answer)
            one.close()
        assert caller.stop() == 0


def pass_on(one, other):
    with contextlib.suppress(OSError):
        while chunk := one.recv(65536):
            other.sendall(chunk)
    for end in (one, other):
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


def relay(listener, port, calls):
    """A member that has no TLS for the first call, and then has got it. Notes which calls are made by TLS."""
    with contextlib.suppress(OSError):
        while True:
            one, _ = listener.accept()
            calls.append(one.recv(1, socket.MSG_PEEK) == b"\x16")
            if len(calls) == 1:
                one.recv(65536)
                one.sendall(NO_TLS)
                one.close()
                continue
            other = socket.create_connection(("127.0.0.1", port))
            for ends in ((one, other), (other, one)):
                threading.Thread(target=pass_on, args=ends, daemon=True).start()


@check
def a_member_that_has_got_tls_meanwhile_is_called_by_it():
    with socket.create_server(("127.0.0.1", 0)) as between:
        calls, ports, members = [], free_ports(2), {}
        place = "127.0.0.1:%d" % between.getsockname()[1]
        options = ["--initial-cluster", "1=127.0.0.1:%d,2=%s" % (ports[0], place),
                   "--tls", os.path.join(CERTS, "node"), "--i-accept-plaintext-on", "127.0.0.1"]

        def start(i, *more):  # each is ready only when there is a primary
            members[i] = Node("moving%d" % i, "--node-id", str(i), "--port", str(ports[i - 1]), *more, *options)
        threading.Thread(target=relay, args=(between, ports[1], calls), daemon=True).start()
        second = threading.Thread(target=start, args=(2, "--advertise", place))
        second.start()
        until(lambda: socket.socket().connect_ex(("127.0.0.1", ports[1])) == 0, what="the second one does not listen")
        start(1)
        second.join()
        until(lambda: len(calls) > 2, what="it is still called in the clear")
        assert calls[:2] == [True, False] and all(calls[2:]), calls  # a stall may add a reconnection
        assert members[1].stop() == 0 and members[2].stop() == 0


@check
def half_a_handshake_is_cut_in_time():
    for thread in slow.threads:
        thread.join()
    assert all(seconds > 9 for seconds in slow.seconds.values()) and len(slow.seconds) == 3, slow.seconds
    measure("tls.handshake_cut_s", max(slow.seconds.values()))
    assert connect(node).ask("ping").kind_name == "pong"


@check
def nodes_stop_with_handshakes_under_way():
    half = [socket.create_connection(address(node)) for _ in range(50)]
    for one in half:
        one.sendall(slow.hello)
        one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    for one in half[::2]:
        one.close()
    assert node.stop() == 0 and plain.stop() == 0
    for one in half[1::2]:
        one.close()


finish()
