"""Holds a lock through vxc. It needs only the standard library."""
from collections.abc import Iterator
from contextlib import contextmanager
from subprocess import PIPE, Popen


@contextmanager
def lock(name: str) -> Iterator[int]:
    hold = ["sh", "-c", "echo $VERTX_CLUSTER_FENCING_TOKEN; cat"]  # until its input is closed
    with Popen(["vxc", "lock", "run", name, "--", *hold], stdin=PIPE, stdout=PIPE) as vxc:
        if vxc.stdout and (token := vxc.stdout.readline()):
            yield int(token)
    if vxc.returncode != 0:
        raise RuntimeError(f"lock {name} was not acquired, or was lost")
