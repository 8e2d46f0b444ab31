"""Builds vxcd and vxc of the earlier releases in tests/lib/releases.txt, for the upgrade tests.

Each release is built once, without optimization, in build/releases/COMMIT/programs. Run as a script, this builds
all of them. A release whose source is not available is an error. tests/fixtures/generate also builds older releases.
"""
import fcntl
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

LIB = Path(__file__).resolve().parent.parent / "lib"
PROGRAMS = ("vxc", "vxcd")
PEER_VERSION, STATE_FORMAT = "9", 8  # of this build


class Release(NamedTuple):
    commit: str
    peer_version: str
    state_format: int


def releases() -> list[Release]:
    """Returns the releases, oldest first."""
    lines = (LIB / "releases.txt").read_text(encoding="utf-8").splitlines()
    rows = [line.split() for line in lines if line.strip() and not line.startswith("#")]
    return [Release(row[0], row[1], int(row[2])) for row in rows]


def run(*command: str | Path, **environment: str) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                          env=dict(os.environ, **environment))
    if done.returncode != 0:
        raise RuntimeError("%s: status %d:\n%s" % (" ".join(map(str, command)), done.returncode,
                                                   (done.stdout + done.stderr)[-3000:]))
    return done.stdout


def libraft(tree: Path) -> tuple[str, str]:
    """Returns the archive and the include directory of libraft, which releases before 0.2.0 expect to find."""
    run("cmake", "-S", LIB.parent.parent / "tools/packaging/libraft", "-B", tree, "-G", "Ninja")
    run("cmake", "--build", tree)
    archive, include = (tree / "locations.txt").read_text(encoding="utf-8").splitlines()
    return archive, include


def build(source: Path, target: Path) -> None:
    tree = target.with_suffix(".build")
    shutil.rmtree(tree, ignore_errors=True)
    archive, include = libraft(tree / "libraft")
    # Later releases compile these libraries themselves, and would download their source again.
    downloads = ["-DVXC_%s_SOURCE=%s" % (name.upper(), path) for name in ("lmdb", "raft")
                 for path in LIB.parent.parent.glob("build/downloads/%s_*.tar.gz" % name)]
    launcher = ["-DCMAKE_C_COMPILER_LAUNCHER=ccache"] if shutil.which("ccache") else []
    # -w: a newer compiler must not trip the release's -Werror. The ceiling keeps the release from deriving its
    # version from the enclosing checkout.
    run("cmake", "-S", source, "-B", tree, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_C_FLAGS=-O0 -DNDEBUG -w -I" + shlex.quote(include),
        "-DRAFT_ARCHIVE=" + archive, "-DVXC_TESTS=OFF", *downloads, *launcher,
        GIT_CEILING_DIRECTORIES=str(source.parent))
    run("cmake", "--build", tree, "-j", str(os.cpu_count() or 2), "--target", *PROGRAMS)
    staging = tree / "staging"
    staging.mkdir()
    for program in PROGRAMS:
        (tree / program).rename(staging / program)
    staging.rename(target)
    shutil.rmtree(tree)


def programs(commit: str) -> str:
    """Returns the directory that holds the programs of a release, and builds them on first use."""
    source = Path(run(LIB / "release_source", commit).strip())
    target = source.with_name("programs")
    with open(target.with_suffix(".lock"), "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.is_dir():
            build(source, target)
    return str(target)


def main() -> int:
    for commit, *_ in releases():
        try:
            programs(commit)
        except RuntimeError as error:
            print("not ok release %s builds: %s" % (commit[:7], error))
            return 1
        print("ok release %s builds" % commit[:7], flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
