"""Writes docs/reference/performance.md and its charts from template.md and the published figures.

The template is a str.format string: `{tables[NAME]}` is a table from this module, and `{SECTION[ROW][COLUMN]}` is a
figure from published.json. Paragraphs are rewrapped after the figures are inserted. A heading whose text uses the
figures of a section that has never been published is omitted with that text, because a new section must be committed
before it can be measured.

Each workload has one absolute figure. A section that repeats a workload as its own baseline is shown as ratios.
"""
import re
import textwrap
from pathlib import Path

import pictures
from figures import count, digits, table
from published import Data
from sections import (availability, backup, capacity, cluster, large_state, recovery, scale, sites, traffic, vertx,
                      web_sessions)

SYSTEMS = ["ours", "etcd", "ZooKeeper"]
MANAGERS = {"ours": "vertx-cluster", "ours, one vxcd": "vertx-cluster, one node", "vertx-zookeeper": "ZooKeeper",
            "vertx-hazelcast": "Hazelcast", "vertx-infinispan": "Infinispan"}
TRAFFIC = {name: MANAGERS[name] for name in ("ours", "vertx-hazelcast", "vertx-infinispan")}
RESTARTED = {**TRAFFIC, traffic.SERVERS: "vertx-cluster's servers"}
PAGE = "reference/performance.md"
SOURCES = ["machine", "throughput", "latency", "cluster", "failover", "crowd", "vertx", "traffic", "growth", "scale",
           "tls", "values", "readiness", "snapshot", "catch_up", "sites", "capacity", "idle", "portable",
           "availability", "recovery", "large_state", "web_sessions", "backup"]


def _rows(section: dict) -> dict[str, dict]:
    return {name: row for name, row in section.items() if isinstance(row, dict)}


def _both(row: dict, columns: list[str], places: int = 0) -> list[str]:
    return [digits(row[prefix + column], places) for column in columns for prefix in ("", "valkey_")]


def _throughput(data: Data) -> str:
    rows = _rows(data["throughput"]) | {"%s, 50 x 16, 10,000,000 keys" % op: data["scale"][op]
                                        for op in ("map-put", "map-get")}
    return table(["workload", "per second", "Valkey", "ratio", "server CPU µs", "Valkey", "p99 µs", "Valkey"],
                 [[name, *_both(row, ["rate"]), digits(row["rate"] / row["valkey_rate"]), *_both(row, ["cpu_us"], 2),
                   *_both(row, ["p99_us"])] for name, row in rows.items()])


def _latency(data: Data) -> str:
    return table(["operation", "p50 µs", "Valkey", "p99 µs", "Valkey", "server CPU µs", "Valkey"],
                 [[name, *_both(row, ["p50_us", "p99_us", "cpu_us"])] for name, row in _rows(data["latency"]).items()])


def _cluster(data: Data) -> str:
    loads = [(op, connections * pipeline) for op, _ in cluster.OPERATIONS for connections, pipeline in cluster.LOADS]
    return table(["operation, in flight", "per second", "etcd", "ZooKeeper", "p99 µs", "etcd p99", "ZooKeeper p99"],
                 [["%s, %d" % load, *(count(data["cluster"]["%s %d %s" % (*load, system)][key])
                                      for key in ("rate", "p99_us") for system in SYSTEMS)] for load in loads])


def _vertx(data: Data) -> str:
    return table(["measurement", *MANAGERS.values()],
                 [["%s (%s)" % (what, unit),
                   *(digits(data["vertx"]["%s %s" % place][name], places) for name in MANAGERS)]
                  for _, _, group in vertx.GROUPS for what, unit, place, places, _ in group
                  if place in vertx.PUBLISHED])


def _scale(data: Data) -> str:
    rows, base = {count(keys): data["scale"][count(keys)] for keys in scale.KEYS}, data["scale"]["1,000,000"]
    return table(["keys", "anonymous memory (MB)", "put throughput", "CPU per put", "get throughput"],
                 [[keys, count(row["memory_mb"]),
                   *(digits(row[key] / base[key]) for key in ("put_rate", "put_cpu_us", "get_rate"))]
                  for keys, row in rows.items()])


def _tls(data: Data) -> str:
    return table(["workload", "relative to plaintext", "relative to Valkey with TLS"],
                 [[name, digits(row["rate"] / row["plaintext_rate"]), digits(row["rate"] / row["valkey_rate"])]
                  for name, row in _rows(data["tls"]).items()])


def _impact(data: Data) -> str:
    phases = [("while snapshots are saved", "snapshot", "during", "before"),
              ("while a new member catches up", "catch_up", "during", "before")]
    return table(["clients", "throughput", "p99 latency"],
                 [[text, *(digits(data[name][phase][key] / data[name][base][key]) for key in ("rate", "p99_us"))]
                  for text, name, phase, base in phases])


def _sources(data: Data) -> str:
    runs: dict[tuple[str, str], list[str]] = {}
    for name in SOURCES:
        if name in data:
            runs.setdefault((data[name]["commit"], data[name]["date"]), []).append("`%s`" % name)
    return table(["`SECTION`", "commit", "date"],
                 [[", ".join(names), *run] for run, names in runs.items()]).replace("---:", "---")


TABLES = {"throughput": _throughput, "latency": _latency, "cluster": _cluster, "vertx": _vertx,
          "scale": _scale, "tls": _tls, "impact": _impact, "sources": _sources,
          "availability": lambda data: availability.render(data["availability"]),
          "recovery": lambda data: recovery.render(data["recovery"]),
          "large_state": lambda data: large_state.render(data["large_state"]),
          "backup": lambda data: backup.table(data["backup"]),
          "capacity": lambda data: capacity.put_table(data["capacity"]),
          "restarts": lambda data: traffic.restart_table(data["traffic"], RESTARTED),
          "web_sessions": lambda data: web_sessions.table(data["web_sessions"]),
          "site_lag": lambda data: sites.lag_table(data["sites"]),
          "site_durations": lambda data: sites.duration_table(data["sites"])}


def _wrap(block: str) -> str:
    if block.startswith(("#", "|", "<", "!", "```")):
        return block
    return "\n".join(textwrap.fill(" ".join(item.split()), 120, subsequent_indent="  " if item.startswith("* ") else "",
                                   break_long_words=False, break_on_hyphens=False)
                     for item in re.split(r"\n(?=\* )", block))


def _without_unpublished(template: str, data: Data) -> str:
    missing = ["{%s[" % name for name in SOURCES if name not in data]
    return "".join(part for part in re.split(r"^(?=#+ )", template, flags=re.M)
                   if not any(use in part for use in missing))


def write(docs: str, data: Data) -> None:
    template = _without_unpublished(Path(__file__).with_name("template.md").read_text(encoding="utf-8"), data)
    tables = {name: make(data) for name, make in TABLES.items() if "{tables[%s]}" % name in template}
    text = template.format(tables=tables, **data)
    Path(docs, "pictures").mkdir(exist_ok=True)
    Path(docs, PAGE).parent.mkdir(exist_ok=True)
    Path(docs, PAGE).write_text("\n\n".join(map(_wrap, text.strip().split("\n\n"))) + "\n", encoding="utf-8")
    for name, svg in pictures.charts(data).items():
        Path(docs, "pictures", name).write_text(svg, encoding="utf-8")
