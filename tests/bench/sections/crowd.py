"""kill -9 of the primary that a thousand clients speak to: how long until each of them is served again."""
import json
import os
import subprocess
import time

import figures
from clusters import VxcdCluster
from programs import handshake_cpu_ns, output_of, spawn, until

NAME, TITLE = "crowd", "Failover with 1,000 clients"
CLIENTS, IDLE_MS, KILLS = 1000, 1000, 5
SERVED_S_MAX = 5  # until the last one is served again
POLL_S = 5  # each poll parses the whole history, and competes with the handshakes for the cores
KINDS = [("clear", "plaintext"), ("tls", "TLS")]


def _operations(path):
    """What the clients have noted so far, each with its client, its beginning and its end (ns, monotonic clock)."""
    with open(path, encoding="utf-8") as file:
        lines = file.read().split("\n")[:-1]  # one read, because the last line may be incomplete and still growing
    return [operation for operation in map(json.loads, lines) if "t1" in operation]


def _waits(operations, at):
    """For how many seconds after this moment each client waited for the first answer."""
    first = {}
    for operation in sorted(operations, key=lambda operation: operation["t1"]):
        if operation["t1"] > at:
            first.setdefault(operation["c"], (operation["t1"] - max(at, operation["t0"])) / 1e9)
    return list(first.values())


def _term(cluster):
    return max(member["term"] or 0 for member in cluster.members().values())


def _kill(cluster, path):
    """Waits, as above, the number of elections, and the new primary's CPU time for handshakes."""
    cluster.settle()
    until(lambda: len({operation["c"] for operation in _operations(path)}) == CLIENTS, 120, "all clients to connect",
          POLL_S)
    primary, term = cluster.nodes[cluster.primary()], _term(cluster)
    before = {number: handshake_cpu_ns(node.pid) for number, node in cluster.nodes.items()}
    at = time.monotonic_ns()
    primary.kill()
    time.sleep(POLL_S)
    until(lambda: len(_waits(_operations(path), at)) == CLIENTS, 120, "all clients to reconnect", POLL_S)
    waits, elections = sorted(_waits(_operations(path), at)), _term(cluster) - term
    successor = cluster.primary()
    handshake_ms = (handshake_cpu_ns(cluster.nodes[successor].pid) - before[successor]) / 1e6 / CLIENTS
    primary.start()
    return {"waits_s": waits, "elections": elections, "handshake_ms": handshake_ms}


def _measure_kind(ctx, kind, certificates):
    cluster = VxcdCluster(ctx, certificates=certificates if kind == "tls" else None)
    path, found = os.path.join(ctx.work, kind + ".jsonl"), []
    clients = spawn([ctx.program("vxc-history"), "-e", cluster.endpoints, "--seconds", "3600", "--seed", "1",
                     "--clients", str(CLIENTS), "--idle", str(IDLE_MS), "--timeout-ms", "60000",
                     "--session-ms", "60000", "--mix", "map=1,counter=1", "--out", path],
                    stdout=subprocess.DEVNULL, env={**os.environ, **cluster.environment})
    until(lambda: os.path.exists(path), 10, "the clients to start")
    for number in range(1 if ctx.quick else KILLS):
        ctx.step("%s, kill %d" % (kind, number + 1))
        found.append(_kill(cluster, path))
    clients.kill()
    clients.wait()
    cluster.stop()
    return found


def measure(ctx):
    certificates = os.path.join(ctx.work, "certificates")
    output_of([ctx.program("vxc"), "-q", "cert", "init", certificates])
    return {kind: _measure_kind(ctx, kind, certificates) for kind, _ in KINDS}


def _longest(kills):
    return figures.median([kill["waits_s"][-1] for kill in kills])


def targets(raw):
    return [figures.at_most("time until %d TLS clients are served after kill -9 of the primary" % CLIENTS,
                            _longest(raw["tls"]), SERVED_S_MAX, "s"),
            figures.at_most("elections per failover, maximum", max(kill["elections"] for kill in raw["tls"]), 1, "")]


def render(raw):
    def row(name, kills):
        return [name, figures.digits(figures.median([figures.median(kill["waits_s"]) for kill in kills]), 2),
                figures.digits(_longest(kills), 2), figures.digits(max(kill["waits_s"][-1] for kill in kills), 2),
                str(max(kill["elections"] for kill in kills))]
    text = figures.table(["%d clients" % CLIENTS, "median client, s", "last client, s", "worst run, s", "elections"],
                         [row(name, raw[kind]) for kind, name in KINDS])
    return text + "\n\nTime to the first response, from kill -9 of the primary or from the client's next request, " \
        "whichever is later. Each client sends one request per second. Kills per row: %d." % len(raw["tls"])


def summary(raw: dict) -> figures.Summary:
    return {"last_client_s": {name: _longest(raw[kind]) for kind, name in KINDS},
            "handshake_ms": {"TLS": figures.median([kill["handshake_ms"] for kill in raw["tls"]])}}
