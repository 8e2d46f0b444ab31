"""etcd, etcdctl and etcdutl, built from their Go modules in the version that peers/etcd/go.mod names.

They stay in build/bench/etcd-VERSION, so each version is built once.
"""
import os
import re
import shutil
import subprocess
from typing import Any

from programs import BenchError

MODULE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "peers/etcd")
PACKAGES = {"etcd": "go.etcd.io/etcd/server/v3", "etcdctl": "go.etcd.io/etcd/etcdctl/v3",
            "etcdutl": "go.etcd.io/etcd/etcdutl/v3"}
NEEDS = "the build needs Go 1.27 or newer and a module proxy (go env GOPROXY)"
BUILD_SECONDS = 1800


def version() -> str:
    """What go.mod names."""
    with open(os.path.join(MODULE, "go.mod"), encoding="utf-8") as file:
        found = re.search(r"^\t%s v(\S+)" % re.escape(PACKAGES["etcd"]), file.read(), re.M)
    if found is None:
        raise BenchError("%s/go.mod names no version of %s" % (MODULE, PACKAGES["etcd"]))
    return found.group(1)


def folder(ctx) -> str:
    """Where the programs are; builds them when they are not there."""
    built = os.path.join(ctx.folder, "etcd-" + version())
    if not all(os.path.exists(os.path.join(built, name)) for name in PACKAGES):
        ctx.step("building etcd %s" % version())
        part = os.path.join(ctx.work, "etcd-programs")
        for name, package in PACKAGES.items():
            _build(package, os.path.join(part, name))
        shutil.rmtree(built, ignore_errors=True)
        os.rename(part, built)
    return built


def build_tenant(ctx: Any) -> None:
    """Our client for the availability section, beside those programs. Go rebuilds it only if it has changed."""
    _build("./tenant", os.path.join(ctx.etcd, "tenant"))


def _build(package: str, path: str) -> None:
    if shutil.which("go") is None:
        raise BenchError("cannot build etcd: go is not installed; " + NEEDS)
    # Debian's Go keeps to its own version unless it is told to fetch the one that go.mod asks for.
    environment = {"GOTOOLCHAIN": "auto", **os.environ}
    done = subprocess.run(["go", "build", "-trimpath", "-o", path, package], cwd=MODULE, env=environment, check=False,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=BUILD_SECONDS)
    if done.returncode != 0:
        raise BenchError("cannot build etcd; %s:\n%s" % (NEEDS, done.stderr.strip()[-1000:]))
