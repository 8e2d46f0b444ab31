"""Judges a history that spans a failover.

Such a history is not linearizable, because the failover discards a suffix of the log. Without the operations that
the old site answered after the reported index, it must be: a write that is missing although its index was kept, or
present although its index was not, is then a violation. Locks and sessions end at a failover, so the clients use no
locks (WITHOUT_LOCKS) and the ends of sessions are left out.
"""
import json
import time
from collections.abc import Sequence
from typing import Any

from cluster import Node
from history import History

WITHOUT_LOCKS = ["--mix", "map=40,counter=20,set=10,log=30"]
READS = ("map_get", "counter_get", "set_contains")
CLOCK_SLACK_MS = 5  # for rounding, and for the conversion between the monotonic clock and the wall clock

Record = dict[str, Any]  # tests/history/record.h


def is_acknowledged_write(record: Record) -> bool:
    return record["st"] == "ok" and record["f"] not in READS


def judge_across_failover(t: Any, report: dict[str, Any], old_site: Sequence[Node]) -> list[Record]:
    """Finishes and judges the history. Returns the acknowledged writes that the failover has lost."""
    t.history.await_progress()
    t.check("the clients follow, and read every key", t.history.finish() == 0, t.history.text.splitlines()[-1])
    offset_ms = (time.time_ns() - time.monotonic_ns()) / 1e6
    old_endpoints = {node.endpoint for node in old_site}

    def unix_ms(record: Record) -> float:
        return record["t1"] / 1e6 + offset_ms

    def is_discarded(record: Record) -> bool:
        # An old site that still runs may also answer a read from before the index after the new site has moved on.
        is_late_read = record["f"] in READS and unix_ms(record) > report["unix_ms"]
        return record.get("at") in old_endpoints and (record.get("idx", 0) > report["index"] or is_late_read)
    records = [record for record in t.history.lines() if record["f"] != "session_end"]
    path = t.history.path.replace(".jsonl", "-kept.jsonl")
    with open(path, "w", encoding="utf-8") as kept:
        kept.writelines(json.dumps(record) + "\n" for record in records if not is_discarded(record))
    t.verdict(path)

    lost = [record for record in records if is_discarded(record) and is_acknowledged_write(record)]
    bound_ms = report["unix_ms"] - report["lag_ms"]
    early = [record for record in lost if unix_ms(record) < bound_ms - CLOCK_SLACK_MS]
    t.check("every write acknowledged before the reported bound is kept", not early,
            "\n".join(map(str, early[:5])) or "%d later writes are lost" % len(lost))
    if lost:
        t.measure("bound_excess_ms", min(map(unix_ms, lost)) - bound_ms)
    return lost


def check_lost_writes(t: Any, history: History, report: dict[str, Any], lost: list[Record],
                      listings: list[list[Record]]) -> None:
    """`listings`: the output of vxc site lost-writes for each old voter. A write is acknowledged once a majority has
    it, so a majority of them must list it."""
    def names(command: Record, write: Record) -> bool:
        words = [command.get(field) for field in ("name", "key", "value")]
        return write["k"] in words and (write["f"] not in ("log_add", "map_put") or write["a"] in words)
    by_index: dict[int, list[tuple[int, Record]]] = {}
    for number, listing in enumerate(listings):
        for command in listing:
            by_index.setdefault(command["index"], []).append((number, command))
    unlisted = [write for write in lost if 2 * len({number for number, command in by_index.get(write["idx"], [])
                                                    if names(command, write)}) <= len(listings)]
    t.check("lost-writes lists every acknowledged write that is missing", bool(lost) and not unlisted,
            "\n".join(map(str, unlisted[:5])) or "%d writes" % len(lost))
    present = {(record["k"], record["a"]) for record in history.lines() if record["f"] == "log_element"}
    wrong = [command for listing in listings for command in listing
             if command["index"] <= report["index"] or (command.get("name"), command.get("key")) in present]
    t.check("lost-writes lists no write that was kept", bool(present) and not wrong, "\n".join(map(str, wrong[:5])))
