"""How long a developer waits: for the first clustered Vert.x, and for each test of the JUnit extension.

Each JVM has empty cache and state directories, and a network namespace with only loopback, in which Hazelcast can keep
its default multicast discovery.
"""
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

import vertx_clusters
from programs import BenchError, output_of, until
from vertx_clusters import BENCH, HOST, Hazelcast, Node

PORTABLE, HAZELCAST, HAZELCAST_LISTED = "portable", "Hazelcast", "Hazelcast without multicast"
NODE = os.path.join(vertx_clusters.JAVA_SOURCES, "vxc-portable/target/node")  # after build()
FORCE_PORTABLE = "-Dvxc.server.portable=true"
JUNIT_MODULE, JUNIT_MAIN = BENCH + "/junit5", "io.bop.vxc.bench.junit5.IsolatedTests"
TEST_CLASSES = {"one node": "OneNode", "three nodes": "ThreeNodes"}
NAMESPACE = ["unshare", "--net", "--map-root-user", "sh", "-ec",
             'ip link set lo up multicast on; ip route add 224.0.0.0/4 dev lo; exec "$@"', "sh"]


def check() -> None:
    if shutil.which("ip") is None or subprocess.run([*NAMESPACE, "true"], check=False).returncode != 0:
        raise BenchError("the section portable needs network namespaces: install iproute2 and run it as root")


def build(ctx: Any) -> None:
    managers = ["embedded", *(["hazelcast"] if "hazelcast" in ctx.peers else [])]
    vertx_clusters.build_modules([JUNIT_MODULE, *("%s/managers/%s" % (BENCH, name) for name in managers)])


@contextlib.contextmanager
def _isolated(ctx: Any) -> Iterator[tuple[list[str], list[str]]]:
    """Yields the words before `java` and its options. Afterward, waits for a node that outlives that JVM."""
    home = tempfile.mkdtemp(dir=ctx.work)
    yield [*NAMESPACE, "env", "XDG_STATE_HOME=" + home, "XDG_CACHE_HOME=" + home], ["-Djava.io.tmpdir=" + home]
    until(lambda: not os.path.exists(os.path.join(home, "vertx-cluster/node/endpoint")), 60, "the node to exit")


def clustered_seconds(ctx: Any, kind: str) -> float:
    """From the start of a JVM until its Vert.x is clustered, including the start of a node."""
    with _isolated(ctx) as (prefix, options):
        if kind == PORTABLE:
            options.append(FORCE_PORTABLE)
        else:
            options += Hazelcast.OPENS if kind == HAZELCAST else Hazelcast.options(ctx, [5701], 0)
        manager = SimpleNamespace(NAME=kind, MODULE="embedded" if kind == PORTABLE else "hazelcast",
                                  jvm_options=lambda _: options)
        started = time.perf_counter()
        node = Node(ctx, manager, 0, prefix)
        node.ask("start", host=HOST, nodes=1)
        seconds = time.perf_counter() - started
        node.kill()
    return seconds


def test_durations_ms(ctx: Any, test_class: str) -> list[float]:
    """Of empty tests on the portable node, in a new JVM."""
    jars = [os.path.join(vertx_clusters.JAVA_SOURCES, JUNIT_MODULE, "target/classes"),
            *vertx_clusters.class_path(JUNIT_MODULE)]
    with _isolated(ctx) as (prefix, options):
        output = output_of([*prefix, ctx.java, *options, FORCE_PORTABLE, "-cp", ":".join(jars), JUNIT_MAIN, test_class])
    return json.loads(output.splitlines()[-1])
