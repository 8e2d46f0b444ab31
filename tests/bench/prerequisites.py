"""Checks what the chosen sections need before the first one runs, so that a long run does not fail near its end."""
import os
import shutil
from typing import Any

import java_starts
from programs import BenchError
from sections import static

JAVA_SECTIONS = {"vertx", "traffic", "web_sessions", "growth", "portable"}


def check(ctx: Any, names: list[str]) -> None:
    programs = ["vxcd", "vxc"] if names else []
    if names and "valkey" in ctx.peers:
        programs.append("test-programs/valkey_load")
    if "cluster" in names:
        programs += ["test-programs/%s_load" % peer for peer in ("etcd", "zookeeper") if peer in ctx.peers]
    if {"availability", "recovery"} & set(names):
        programs += ["test-programs/switch", "test-programs/vxc_tenant"]
    if "availability" in names and "zookeeper" in ctx.peers:
        programs.append("test-programs/zookeeper_tenant")
    if {"large_state", "backup"} & set(names):
        programs.append("test-programs/vxc_tenant")
    for name in programs:
        ctx.program(name)
    for name in ("sites", "idle", "availability", "recovery", "large_state", "backup"):
        if name in names and os.geteuid() != 0:
            raise BenchError("the section %s needs network namespaces or cgroups: run it as root" % name)
    if JAVA_SECTIONS & set(names) and shutil.which("mvn") is None:
        raise BenchError("mvn is not installed: install Maven 3.10 and a JDK 25")
    for tool in ("mdb_copy", "mdb_dump", "lz4") if "backup" in names else ():
        if shutil.which(tool) is None:
            raise BenchError("%s is not installed: install the package group bench in tools/lib/packages.sh" % tool)
    if "static" in names:
        static.directory(ctx)
    if "portable" in names:
        java_starts.check()
