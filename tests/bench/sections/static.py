"""The static vxcd beside the dynamic one, in alternating runs. The same dynamic vxc generates both loads."""
import copy
import os
import platform
from typing import Any

import figures
from programs import BenchError, Vxcd, output_of

NAME, TITLE = "static", "Static programs"
SHARE_MIN = 0.95  # of the dynamic node's throughput
KEYS = 1_000_000  # enough for huge pages to matter

# name, operation, connections, in flight, operations, over TLS
ROWS = [
    ("map-put, 50 x 16", "map-put", 50, 16, 1_000_000, False),
    ("map-get, 50 x 16", "map-get", 50, 16, 2_000_000, False),
    ("map-get with TLS, 50 x 16", "map-get", 50, 16, 2_000_000, True),
    ("one put at a time", "map-put", 1, 1, 10_000, False),
]

Rates = dict[str, dict[str, list[float]]]  # row -> "static" or "dynamic" -> operations per second of each run


def directory(ctx: Any) -> str:
    path = os.path.join(os.path.dirname(ctx.folder), "packages/static", platform.machine())
    if not os.path.exists(os.path.join(path, "vxcd")):
        raise BenchError("%s/vxcd not found: run tools/package static" % path)
    return path


def measure(ctx: Any) -> Rates:
    static = copy.copy(ctx)
    static.bin = directory(ctx)
    certificates = os.path.join(ctx.work, "certificates")
    output_of([ctx.program("vxc"), "-q", "cert", "init", certificates])
    options = ("--port", "0", "--tls", os.path.join(certificates, "node"), "--i-accept-plaintext-on", "127.0.0.1")

    raw: Rates = {row[0]: {"dynamic": [], "static": []} for row in ROWS}
    kinds = [("dynamic", ctx), ("static", static)]
    for run in range(ctx.runs):
        # Each run has new processes and the opposite order, so that neither memory layout nor order favors one.
        for kind, programs in kinds[::-1] if run % 2 else kinds:
            ctx.step("%s, run %d of %d" % (kind, run + 1, ctx.runs))
            node = Vxcd(programs, kind, options=options)
            node.ctx = ctx
            node.fill(ctx.keys(KEYS))
            for name, op, connections, pipeline, count, tls in ROWS:
                secure = {"tls": os.path.join(certificates, "client")} if tls else {}
                result = node.bench(op, connections=connections, pipeline=pipeline, count=ctx.count(count),
                                    keys=ctx.keys(KEYS), **secure)
                raw[name][kind].append(result["ops_per_second"])
                node.drain()
            node.remove()
    return raw


def targets(raw: Rates) -> list[dict]:
    return [figures.at_least("%s: static throughput relative to dynamic" % name,
                             figures.median(rates["static"]) / figures.median(rates["dynamic"]), SHARE_MIN, "times")
            for name, rates in raw.items()]


def render(raw: Rates) -> str:
    return figures.table(["operation, connections x in flight", "dynamic, per second", "static, per second"],
                         [[name, *(figures.count(figures.median(rates[kind])) for kind in ("dynamic", "static"))]
                          for name, rates in raw.items()])
