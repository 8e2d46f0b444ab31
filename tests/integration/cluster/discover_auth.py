"""Only the cluster secret lets a node take part in discovery. See docs/reference/peer-protocol.md for the proofs.

usage: discover_auth.py member ENDPOINT SECRET_FILE CLUSTER_ID | responder PORT SECRET_FILE
"""
import hmac
import os
import pathlib
import socket
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "lib"))
import wire  # noqa: E402

ZERO = bytes(32)
REQUEST, RESPONSE = b"vxc discovery: request", b"vxc discovery: response"


def prove(secret, word, *payloads):
    sizes = struct.pack("<III", *[len(p) for p in payloads], *[0] * (3 - len(payloads)))
    return hmac.digest(secret, word + b"\0" + ZERO + sizes + b"".join(payloads), "sha256")


def unsigned(message):
    name = message.kind_name
    return wire.payload(name, **{field: message[field] for _, field in wire.FIELDS[name]} | {"proof": ZERO})


def member(endpoint, secret, cluster_id):
    """Requests without a valid proof are rejected; a valid one gets a proved response."""
    fields = {"nonce": os.urandom(16), "incarnation": 7, "cluster_id": cluster_id, "address": "127.0.0.1:1"}
    sent = wire.payload("peer_discover", proof=ZERO, **fields)

    def ask(**changed):
        connection = wire.Connection(endpoint)
        connection.post("peer_discover", **fields | changed)
        return connection.receive()

    valid = prove(secret, REQUEST, sent)
    for changed in ({"proof": b""}, {"proof": ZERO}, {"proof": prove(b"another secret 1234", REQUEST, sent)},
                    {"proof": prove(secret, RESPONSE, sent)}, {"proof": valid, "incarnation": 8},
                    {"proof": valid, "nonce": b""}, {"proof": valid, "cluster_id": b"short"}):
        for _ in range(3):  # as many as it takes to be added
            reply = ask(**changed)
            assert reply.kind_name == "error_reply", (changed, reply)
    fields["cluster_id"] = b""
    sent = wire.payload("peer_discover", proof=ZERO, **fields)
    reply = ask(proof=prove(secret, REQUEST, sent))
    assert reply.cluster_id == cluster_id, reply
    assert reply.proof == prove(secret, RESPONSE, sent, unsigned(reply)), reply


def responder(port, secret):
    """Admits every node with a response that is only valid for the first request, which gets none."""
    with socket.create_server(("127.0.0.1", port)) as server:
        server.settimeout(wire.HANG_SECONDS)
        fields = {"incarnation": 9, "life": 9, "node_id": 1, "cluster_id": b"c" * 16, "is_primary": True,
                  "admitted_id": 2}
        proof = None
        for _ in range(1000):
            with server.accept()[0] as connection:
                request = wire.parse(wire.KINDS["peer_discover"], connection.recv(65536)[16:])
                if proof is not None:
                    body = wire.payload("peer_discover_reply", proof=proof, **fields)
                    connection.sendall(wire.frame(wire.KINDS["peer_discover_reply"], body, wire.RESPONSE, 0))
                proof = proof or prove(secret, RESPONSE, unsigned(request),
                                       wire.payload("peer_discover_reply", proof=ZERO, **fields))


cluster_secret = pathlib.Path(sys.argv[3]).read_bytes().strip()
if sys.argv[1] == "member":
    member(sys.argv[2], cluster_secret, bytes.fromhex(sys.argv[4]))
else:
    responder(int(sys.argv[2]), cluster_secret)
