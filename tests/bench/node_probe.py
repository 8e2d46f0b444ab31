"""node_probe.py ENDPOINT PID: pings a node until the standard input closes, then prints what it saw as JSON.

It is a process of its own so that a busy load generator cannot delay it. It measures the CPU time of the node's event
loop between two replies, which a slow disk or a busy machine does not inflate.
"""
import json
import os
import select
import sys

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "lib"))
import wire  # noqa: E402
from programs import anonymous_bytes, loop_cpu_ns  # noqa: E402

PAUSE_SECONDS = 0.005
REPLY_SECONDS_MAX = 300


def main(endpoint, pid):
    connection = wire.Connection(endpoint, REPLY_SECONDS_MAX)
    connection.ask("ping")
    before, longest, anonymous = loop_cpu_ns(pid), 0, 0
    print("ready", flush=True)
    stopping = False
    while not stopping:
        stopping = bool(select.select([sys.stdin], [], [], PAUSE_SECONDS)[0])
        connection.ask("ping")
        now = loop_cpu_ns(pid)
        before, longest = now, max(longest, now - before)
        anonymous = max(anonymous, anonymous_bytes(pid))
    print(json.dumps({"loop_ms": longest / 1e6, "anonymous_bytes": anonymous}))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
