"""Bad HTTP for the side of vxcd that monitoring asks; run by admin.sh: admin.py PORT. One ok / not ok line per check.
Whatever comes, the next one who asks properly is answered."""
import functools
import os
import random
import re
import socket
import sys
import time
from collections.abc import Callable

PORT = int(sys.argv[1])
PATIENCE_S = 60  # for machines that are busy: what is broken never answers
failures = 0


def check(name: str, holds: bool, detail: object = "") -> None:
    global failures
    print(f"ok {name}" if holds else f"not ok {name}\n#   {detail!r}", flush=True)
    failures += not holds


def connect() -> socket.socket:
    return socket.create_connection(("127.0.0.1", PORT), timeout=PATIENCE_S)


def read_to_the_end(s: socket.socket) -> bytes:
    got = b""
    try:
        while more := s.recv(65536):
            got += more
    except ConnectionError:  # what it did not read of ours makes it a reset
        pass
    return got


def send(data: bytes) -> bytes:
    """All that comes back until the other side closes, or has answered enough."""
    with connect() as s:
        try:
            s.sendall(data)
            s.shutdown(socket.SHUT_WR)
        except OSError:  # it has closed already
            pass
        return read_to_the_end(s)


def status(answer: bytes) -> int:
    """0: closed without a word."""
    line = re.match(rb"HTTP/1\.[01] (\d+) ", answer)
    return int(line[1]) if line else 0


def without_stall(ask: Callable[[], bytes]) -> bytes:
    """Asks again after status 503, which is how the node reports a stalled machine."""
    deadline = time.monotonic() + PATIENCE_S
    while b"HTTP/1.1 503 " in (answer := ask()) and time.monotonic() < deadline:
        time.sleep(0.1)
    return answer


def pipeline(requests: bytes) -> bytes:
    with connect() as s:
        s.sendall(requests)
        return read_to_the_end(s)


def get(path: str = "/livez", headers: str = "Host: localhost\r\n") -> bytes:
    return without_stall(lambda: send(f"GET {path} HTTP/1.1\r\n{headers}Connection: close\r\n\r\n".encode()))


def answers() -> bool:
    return status(get()) == 200


refused = {
    "no HTTP at all": b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + bytes(500),
    "a line without an end": b"GET /" + b"a" * 100_000,
    "a megabyte of headers": b"GET /livez HTTP/1.1\r\nHost: localhost\r\n" + b"X: " + b"y" * (1 << 20) + b"\r\n\r\n",
    "ten thousand headers": b"GET /livez HTTP/1.1\r\nHost: localhost\r\n" + b"X: y\r\n" * 10_000 + b"\r\n",
    "a body": b"GET /livez HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhello",
    "a body that never ends": b"POST /livez HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
    + b"5\r\nhello\r\n" * 10_000,
    "another method": b"DELETE /v1/status HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
    "a path out of the tree": b"GET /../../etc/passwd HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
}
for what, data in refused.items():
    got = status(send(data))
    check(f"{what} is refused ({got})", got == 0 or 400 <= got < 500, got)


def request(line: str, headers: str = "", body: str = "") -> bytes:
    return f"{line} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n{body}".encode()


# The client does not shut down its side: each of these replies must close the connection.
for expected, data in (
        *((405, request(f"{method} /livez")) for method in ("POST", "OPTIONS", "TRACE", "PROPFIND", "get")),
        (405, request("CONNECT localhost:1")),
        (405, request("POST /livez", "Content-Length: 5\r\n", "hello")),
        (400, request("GET /livez", "Content-Length: 5\r\n", "hello")),
        (400, request("GET /livez", "Transfer-Encoding: chunked\r\n", "0\r\n\r\n")),
        (400, request("HEAD /livez", "Content-Length: 40\r\n")),
        (414, request("GET /" + "a" * 17_000)),
        (431, request("GET /livez", f"Cookie: {'a' * 17_000}\r\n")),
        (401, request("GET /metrics", "Authorization: Bearer\r\n")),
        (404, request("GET //localhost/livez", "Connection: TE, close\r\n"))):
    answer = without_stall(functools.partial(pipeline, data + request("GET /livez")))
    check(f"{data[:24]!r} gets one reply, {expected}, with the security headers",
          status(answer) == expected and answer.count(b"HTTP/1.1 ") == 1 and b"Content-Security-Policy: " in answer
          and (b"Allow: GET, HEAD" in answer) == (expected == 405), answer)

answer = pipeline(b"GET /<script> <script>\r\n\r\n")
check("the error page for a malformed request does not repeat it", status(answer) == 400 and b"script" not in answer)
check("a large body is rejected before it is sent",
      status(pipeline(request("POST /livez", "Content-Length: 1000000\r\n"))) == 413)
check("15 KB of headers are accepted", status(get(headers=f"Cookie: {'a' * 15_000}\r\n")) == 200)
check("so is a percent-encoded path", status(get("/%6civez")) == 200)

answer = without_stall(lambda: send(b"\r\n" + request("HEAD /livez") + b"\r\n" + request("GET /livez")))
parts = answer.split(b"\r\n\r\n")
check("HEAD gets the length but no body, and empty lines between requests are ignored",
      [status(part) for part in parts] == [200, 200, 0] and b"Content-Length: 6" in parts[0], answer)

for target in ("/readyz?insync", "/readyz?in_sync=false", "/readyz?verbose&exclude", "/readyz?exclude=disk+room",
               "/readyz?verbose%00", "/readyz?verbose+", "/readyz?x=verbose", "/livez?verbose", "/startupz?in_sync",
               "/primaryz?exclude=primary"):
    answer = get(target)
    check(f"{target} is rejected", status(answer) == 400, answer)
for query, shown in (("verbose", True), ("VERBOSE=1", True), ("&=&%76erbose&", True),
                     ("verbose&exclude=disk%5froom", False), ("", False)):
    answer = get("/readyz?" + query)
    check(f"?{query} {'shows' if shown else 'hides'} a check",
          status(answer) == 200 and (b"disk_room" in answer) == shown, answer)

seed = int(os.environ.get("VXC_TEST_SEED", "16"))
print(f"# seed {seed} (VXC_TEST_SEED)", flush=True)
rng = random.Random(seed)
for _ in range(200):
    with connect() as s:
        s.sendall(rng.randbytes(rng.randrange(1, 2000)) + b"\r\n\r\n")
check("after random bytes it answers", answers())

for name in ("evil.example", "evil.example:7402", "127.0.0.1.evil.example", "localhost.evil.example",
             "127.0.0.1@evil.example", "[::2]", "", ":", "]", "a" * 2000):
    got = status(get("/v1/status", f"Host: {name}\r\n"))
    check(f'a page that calls itself "{name[:30]}" reads nothing', got in (400, 403), got)
for path, expected in (("/livez", 200), ("/readyz", 200), ("/startupz", 200), ("/primaryz", 200),
                       ("/metrics", 403), ("/", 403),
                       ("/v1/page", 403), ("/livez/../metrics", 403)):
    got = status(get(path, "Host: proxy.example\r\n"))
    check(f"{path} returns {expected} for a proxy's Host header", got == expected, got)
for name in ("localhost", "localhost:7402", "127.0.0.1", "127.0.0.1:7402", "[::1]", "[::1]:7402"):
    check(f"{name} is this machine", status(get("/v1/status", f"Host: {name}\r\n")) == 200)

one = b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"
last = b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
answer = without_stall(lambda: pipeline(one * 500 + last))
check("500 pipelined requests are answered in their order",
      answer.count(b"alive\n") == 500 and answer.endswith(b"ready\n"), answer[-300:])

crowd = [connect() for _ in range(600)]  # more than it has places
for i, s in enumerate(crowd):
    try:
        s.sendall((b"", b"G", one[:-2])[i % 3])  # silent, at the beginning, without an end
    except ConnectionError:  # it left for a newer one
        pass
check("among 600 silent and slow connections it answers", all(answers() for _ in range(20)))
for s in crowd:
    s.close()
check("when they are gone it answers", answers())
sys.exit(failures != 0)
