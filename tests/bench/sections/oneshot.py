"""One command from the shell: start, connect, ask, print, end."""
import os
import shutil
import time

import figures
from programs import BenchError, Etcd, Vxcd
from valkey_server import Valkey

NAME, TITLE = "oneshot", "Command-line latency"
RUNS = 60


def _wall_ms(command):
    """Of one run, without a shell: posix_spawn to the end of the process."""
    path = shutil.which(command[0])
    quiet = [(os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0), (os.POSIX_SPAWN_OPEN, 2, os.devnull, os.O_WRONLY, 0)]
    started = time.perf_counter()
    pid = os.posix_spawn(path, command, os.environ, file_actions=quiet)
    _, status = os.waitpid(pid, 0)
    took = (time.perf_counter() - started) * 1000
    if os.waitstatus_to_exitcode(status) != 0:
        raise BenchError("%s failed" % " ".join(command))
    return took


def measure(ctx):
    node = Vxcd(ctx, "ours")
    commands = {"vxc map put": node.command("map", "put", "m", "k", "v"),
                "vxc map get": node.command("map", "get", "m", "k")}
    peers = []
    if "valkey" in ctx.peers:
        valkey = Valkey(ctx)
        peers.append(valkey)
        ask = [os.path.join(ctx.valkey, "valkey-cli"), "-p", str(valkey.port)]
        commands |= {"valkey-cli set": [*ask, "set", "k", "v"], "valkey-cli get": [*ask, "get", "k"]}
    if "etcd" in ctx.peers:
        etcd = Etcd(ctx, "etcd")
        peers.append(etcd)
        commands |= {"etcdctl put": etcd.command("put", "k", "v"), "etcdctl get": etcd.command("get", "k")}
    ctx.step("one-shot commands")
    raw = {name: [] for name in commands}
    for _ in range(max(3, RUNS if not ctx.quick else 3)):
        for name, command in commands.items():
            raw[name].append(_wall_ms(command))
    node.remove()
    for peer in peers:
        peer.remove()
    return raw


def targets(raw):
    return [figures.less_than("`%s`, total run time" % name, figures.median(times), 10, "ms")
            for name, times in raw.items() if name.startswith("vxc")]


def render(raw):
    return figures.table(["command", "median ms", "fastest", "slowest"],
                         [["`%s`" % name, *(figures.digits(f(times)) for f in (figures.median, min, max))]
                          for name, times in raw.items()])
