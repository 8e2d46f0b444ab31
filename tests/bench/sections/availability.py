"""What a light client sees while one member is degraded or another tenant is busy. degradations.py has the rows."""
import os
import resource
import secrets
from collections.abc import Callable
from pathlib import Path
from typing import Any

import etcd_programs
import figures
import machines
from clusters import EtcdCluster, VxcdCluster, ZookeeperCluster
from degradations import LIGHT, ROWS, SECONDS, Result, Row, Trial
from programs import BenchError, output_of

NAME, TITLE = "availability", "Availability"
PEERS = ["etcd", "zookeeper"]
SYSTEMS = {"ours": "vertx-cluster", "etcd": "etcd", "zookeeper": "ZooKeeper"}
PAUSE_S_MAX, GOODPUT_PERCENT_MIN, CONNECTIONS_MAX = 3, 80, 4
PAUSE_S_EQUAL = 2 / LIGHT.rate  # the light client cannot resolve a smaller difference
Raw = dict[str, Result]  # by "ROW SYSTEM"


def _cluster(ctx: Any, system: str, row: Row, hosts: machines.Machines) -> Any:
    certificates = os.path.join(ctx.work, "certificates") if row.tls else None
    if certificates:
        output_of([ctx.program("vxc"), "-q", "cert", "init", certificates])
    if system != "ours":
        return EtcdCluster(ctx, hosts, certificates) if system == "etcd" else ZookeeperCluster(ctx, hosts)
    secret = Path(ctx.work, "secret")
    secret.touch(0o600)
    secret.write_text(secrets.token_hex(32), encoding="ascii")
    return VxcdCluster(ctx, certificates=certificates, options=["--secret-file", str(secret), *row.options],
                       hosts=hosts)


def _trial(ctx: Any, system: str, row: Row) -> Result:
    with machines.started(ctx.work, ctx.program("test-programs/switch")) as hosts:
        return row.run(Trial(ctx, hosts, _cluster(ctx, system, row, hosts)))


def measure_rows(ctx: Any, rows: dict[str, Row], describe: Callable[[Result], str]) -> Raw:
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    if "etcd" in ctx.peers:
        etcd_programs.build_tenant(ctx)
    raw = {}
    for name in (name for name in ctx.rows or rows if name in rows):
        for system in ["ours", *(peer for peer in rows[name].peers if peer in ctx.peers)]:
            key = "%s %s" % (name, system)
            try:
                raw[key] = _trial(ctx, system, rows[name])
            except BenchError as error:  # of the setup; an outage is a result
                ctx.step("%s: retrying once: %s" % (key, error))
                raw[key] = _trial(ctx, system, rows[name])
            ctx.step("%s: %s" % (key, describe(raw[key])))
    return raw


def measure(ctx: Any) -> Raw:
    return measure_rows(ctx, ROWS, _cell)


def targets(raw: Raw) -> list[dict]:
    found = []
    for name in ROWS:
        if (ours := raw.get(name + " ours")) is None:
            continue
        found += [figures.less_than(name + ": longest pause", ours["pause_s"], PAUSE_S_MAX, "s"),
                  figures.at_most(name + ": sessions in doubt", ours["doubts"], 0)]
        if peers := [raw[key] for peer in PEERS if (key := "%s %s" % (name, peer)) in raw]:
            best = min(peers, key=lambda peer: (peer["failed"], peer["pause_s"]))
            found += [figures.at_most(name + ": longest pause against the best peer", ours["pause_s"],
                                      best["pause_s"] + PAUSE_S_EQUAL, "s"),
                      figures.at_most(name + ": failed writes against the best peer", ours["failed"], best["failed"])]
        if "goodput_percent" in ours:
            found += [figures.more_than(name + ": goodput", ours["goodput_percent"], GOODPUT_PERCENT_MIN, "%"),
                      figures.at_most(name + ": failed writes", ours["failed"], 0)]
        if "connections" in ours:
            found.append(figures.at_most(name + ": new connections per client", ours["connections"], CONNECTIONS_MAX))
    return found


def _cell(result: Result | None) -> str:
    if result is None:
        return "–"
    text = "%(pause_s).1f s / %(failed)d / %(doubts)d" % result
    if "goodput_percent" in result:
        text += "; goodput %(goodput_percent).0f %% of %(peak).0f/s" % result
    if "connections" in result:
        text += "; %(connections).1f connections" % result
    return text


def render(raw: Raw) -> str:
    return figures.table(["longest pause / failed writes / sessions in doubt", *SYSTEMS.values()],
                         [[row.text, *(_cell(raw.get("%s %s" % (name, system))) for system in SYSTEMS)]
                          for name, row in ROWS.items() if name + " ours" in raw])


def summary(raw: Raw) -> figures.Summary:
    return {"light": {"seconds": SECONDS, "rate": LIGHT.rate, "sessions": LIGHT.sessions}, **raw}
