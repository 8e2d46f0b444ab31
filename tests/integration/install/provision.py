"""vxc cert provision against a mock API server on loopback: trust, connecting and retries.

chart_gitops.sh tests the Secrets themselves, on a real control plane.
"""

import base64
import http.server
import json
import os
import socket
import ssl
import struct
import subprocess
import threading
import time
import unittest
from pathlib import Path

HANG_SECONDS = 60
NAMES = "subjectAltName=IP:127.0.0.1,IP:::1,DNS:localhost"
PLAN = {"namespace": "shop", "labels": {}, "annotations": {}, "cluster": "", "authorities": ["ca"],
        "certificates": {}, "node": {"node": "node.vxc.internal"}}


def certificate(name, issuer, *extensions, curve="P-256"):
    command = ["openssl", "req", "-config", "/dev/null", "-x509", "-newkey", "ec", "-nodes", "-subj", f"/CN={name}",
               "-pkeyopt", f"ec_paramgen_curve:{curve}", "-keyout", f"{name}.key", "-out", f"{name}.crt"]
    if issuer:
        command += ["-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key"]
    for extension in extensions:
        command += ["-addext", extension]
    subprocess.run(command, check=True, capture_output=True)


class Handler(http.server.BaseHTTPRequestHandler):
    """Each request takes the next fault of its method, which is a function of the handler."""

    protocol_version = "HTTP/1.1"

    def serve(self):
        self.body = self.rfile.read(int(self.headers["Content-Length"]))
        self.close_connection = True
        self.server.times.append(time.monotonic())
        faults = self.server.faults.get(self.command)
        (faults.pop(0) if faults else with_length)(self)

    do_GET = do_POST = do_PATCH = serve

    def execute(self):
        secrets, name = self.server.secrets, self.path.rpartition("/")[2]
        if self.command == "GET":
            return (200, json.dumps(secrets[name])) if name in secrets else (404, "{}")
        secret = json.loads(self.body)
        metadata = secret["metadata"]
        old = secrets.get(metadata["name"], {"metadata": {}, "data": {}})
        if metadata.get("resourceVersion") != old["metadata"].get("resourceVersion"):
            return 409, '{"message": "conflict"}'
        metadata["resourceVersion"] = str(len(self.server.times))
        secrets[metadata["name"]] = {"metadata": metadata, "data": old["data"] | secret["data"]}
        return 201, json.dumps(secret)

    def respond(self, status, body, headers=""):
        self.wfile.write(f"HTTP/1.1 {status} Status\r\n{headers}\r\n{body}".encode())


def with_length(handler):
    status, body = handler.execute()
    handler.respond(status, body, f"content-length: {len(body)}\r\n")


def chunked(handler):
    status, body = handler.execute()
    chunks = "".join(f"{len(part):x}\r\n{part}\r\n" for part in (body[:1], " " * 50000, body[1:], ""))
    handler.respond(status, chunks, "Transfer-Encoding: chunked\r\n")


def until_close(handler):
    handler.respond(*handler.execute())


def reset(handler):
    handler.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    os.close(handler.connection.detach())


def reply(status, body="", headers=""):
    return lambda handler: handler.respond(status, body, headers or f"Content-Length: {len(body)}\r\n")


class Server(http.server.ThreadingHTTPServer):
    def __init__(self, host, name, version):
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, 0), Handler, bind_and_activate=False)
        self.secrets, self.faults, self.times = {}, {}, []
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.maximum_version = version
        context.load_cert_chain(f"{name}.crt", f"{name}.key")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.socket.bind((host, 0))

    def listen(self):
        self.server_activate()
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Provision(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        certificate("root", None, "basicConstraints=critical,CA:TRUE")
        certificate("intermediate", "root", "basicConstraints=critical,CA:TRUE")
        certificate("api", "intermediate", NAMES, curve="P-384")
        Path("token").write_text("token\n")

    def setUp(self):
        Path("ca.crt").write_text(Path("intermediate.crt").read_text() + Path("root.crt").read_text())

    def serve(self, host="127.0.0.1", name="api", version=ssl.TLSVersion.TLSv1_3, **faults):
        self.server = Server(host, name, version)
        self.server.faults = faults
        self.server.listen()

    def start(self, host="127.0.0.1", timeout=HANG_SECONDS, **plan):
        address = {"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": str(self.server.socket.getsockname()[1])}
        return subprocess.Popen(["vxc", "--timeout", f"{timeout}s", "cert", "provision", ".", json.dumps(PLAN | plan)],
                                env=os.environ | address, stderr=subprocess.PIPE, text=True)

    def succeeds(self, process=None, **options):
        process = process or self.start(**options)
        output = process.communicate()[1]
        self.assertEqual(process.returncode, 0, output)
        secrets = self.server.secrets
        self.assertEqual(secrets["node"]["data"]["ca.crt"], secrets["ca"]["data"]["tls.crt"])

    def fails_without_retry(self, text, status=3, **options):
        process = self.start(**options)
        output = process.communicate()[1]
        self.assertEqual(process.returncode, status, output)
        self.assertIn(text, output)
        self.assertNotIn("retrying", output)

    def test_intermediate_ca_with_byte_order_mark(self):
        Path("ca.crt").write_text(Path("intermediate.crt").read_text(), encoding="utf-8-sig")
        self.serve()
        self.succeeds()

    def test_untrusted_server_receives_no_token(self):
        for name, issuer, extensions, text in [
            ("stranger", None, [NAMES], "not in ca.crt"),
            ("other", "intermediate", ["subjectAltName=DNS:other"], "not valid for localhost"),
            ("localhost", "intermediate", [], "the common name is not used"),
            ("client", "intermediate", [NAMES, "extendedKeyUsage=clientAuth"], "not a server certificate"),
        ]:
            with self.subTest(name):
                certificate(name, issuer, *extensions)
                self.serve(name=name)
                self.fails_without_retry(text, host="localhost")
                self.assertEqual(self.server.times, [])

    def test_host_name(self):
        self.serve()  # if localhost also has ::1, that address refuses the connection
        self.succeeds(host="localhost")

    def test_ipv6(self):
        try:
            self.serve("::1")
        except OSError:
            self.skipTest("IPv6 is disabled")
        self.succeeds(host="::1")

    def test_tls_1_2_and_every_framing(self):
        self.serve(version=ssl.TLSVersion.TLSv1_2, GET=[chunked, until_close], POST=[chunked, until_close])
        self.succeeds()
        self.assertEqual(len(self.server.times), 4)

    def test_temporary_failures(self):
        truncated = reply(200, "{", "Content-Length: 2\r\n")
        self.serve(GET=[reply(500, "{}"), reply(502, "<html>"), with_length, reset, truncated],
                   POST=[reply(503), with_length, reply(504, "{}")])
        self.succeeds()

    def test_retry_after(self):
        self.serve(GET=[reply(429, "Too many requests", "Retry-After: 1\r\n")])
        self.succeeds()
        self.assertGreaterEqual(self.server.times[1] - self.server.times[0], 1)

    def test_refused_connection(self):
        self.server = Server("127.0.0.1", "api", ssl.TLSVersion.TLSv1_3)
        process = self.start()
        self.assertIn("refused; retrying", process.stderr.readline())
        self.server.listen()
        self.succeeds(process)

    def test_writes_with_unknown_outcome(self):
        self.serve(POST=[Handler.execute], PATCH=[Handler.execute])
        self.succeeds()
        self.succeeds(annotations={"a": "b"})
        self.assertEqual([s["metadata"]["annotations"]["a"] for s in self.server.secrets.values()], ["b", "b"])

    def test_ca_of_a_concurrent_job_is_used(self):
        def lose_race(handler):
            self.start(node={}).communicate()
            with_length(handler)

        self.serve(POST=[lose_race])
        self.succeeds()
        for name, secret in self.server.secrets.items():
            Path(f"{name}.pem").write_bytes(base64.b64decode(secret["data"]["tls.crt"]))
        subprocess.run(["openssl", "verify", "-CAfile", "ca.pem", "node.pem"], check=True, capture_output=True)

    def test_permanent_failures(self):
        for status in (400, 401, 403, 404, 422, 501):
            self.serve(POST=[reply(status, '{"message": "reason"}')])
            self.fails_without_retry(f"HTTP status {status}: reason")
        self.serve(GET=[reply("x"), reply(404, "<html>")])
        self.fails_without_retry("not valid HTTP")
        self.fails_without_retry("404 without JSON")
        self.fails_without_retry("not a valid address", status=2, host="a b")

    def test_timeout(self):
        self.serve(GET=[reply(429, "", "Retry-After: 3600\r\n"), lambda handler: handler.rfile.read()])
        self.fails_without_retry("--timeout allows no further attempt")
        self.fails_without_retry("timed out", timeout=0.3)


if __name__ == "__main__":
    unittest.main()
