"""TLS connections of the admin port; run by admin_tls.sh: admin_tls.py PORT WORK"""
import os
import socket
import ssl
import struct
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
from daemon import check, finish
from wire import HANG_SECONDS

PORT = int(sys.argv[1])
REQUEST = b"GET /nothing HTTP/1.1\r\nHost: localhost\r\n\r\n"


def connect(host="127.0.0.1", group=None, version=ssl.TLSVersion.TLSv1_3):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode, context.maximum_version = False, ssl.CERT_NONE, version
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    if group:
        context.set_ecdh_curve(group)
    return context.wrap_socket(socket.create_connection((host, PORT), HANG_SECONDS), suppress_ragged_eofs=False)


def is_answered(connection):
    """Reading fails unless the server ends with close_notify."""
    with connection, connection.makefile("rb") as reply:
        connection.sendall(REQUEST.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n"))
        return reply.read().startswith((b"HTTP/1.1 401 ", b"HTTP/1.1 503 "))


@check
def ipv4_and_ipv6_are_answered_and_closed_with_close_notify():
    assert is_answered(connect("127.0.0.1"))
    assert is_answered(connect("::1"))


@check
def a_client_may_insist_on_a_larger_curve():
    assert is_answered(connect(group="secp384r1"))


@check
def tls_1_2_is_rejected():
    try:
        connect(version=ssl.TLSVersion.TLSv1_2).close()
    except ssl.SSLError as error:
        assert error.reason == "TLSV1_ALERT_PROTOCOL_VERSION", error
    else:
        raise AssertionError("the handshake succeeded")


@check
def clients_may_disappear_at_any_point():
    for data in (b"", REQUEST[:10], REQUEST.replace(b"nothing", b"livez") * 50):
        for resets in (0, 1):
            with connect() as connection:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
                connection.sendall(data)
    assert is_answered(connect())


@check
def unfinished_handshakes_displace_only_their_own_host():
    other = connect("::1")
    flood = []
    for i in range(300):
        flood.append(socket.create_connection(("127.0.0.1", PORT), HANG_SECONDS))
        flood[-1].sendall(b"\x16\x03\x01"[:i % 4])
    assert is_answered(connect())  # accepted after the flood
    flood[0].setblocking(False)  # the idle timeout would close it later
    assert flood[0].recv(1) == b""
    assert is_answered(other)
    for one in flood:
        one.close()


finish()
