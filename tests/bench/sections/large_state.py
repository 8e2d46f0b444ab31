"""Three members whose state files exceed their memory limit, on disks with few IOPS."""
import contextlib
import os
import shutil
from collections.abc import Callable
from typing import Any

import etcd_programs
import figures
import large_state_trial as trials
from large_state_trial import IOPS, LOW_IOPS, Outage, Result, Trial
from limited_clusters import Containers, LimitedEtcd, LimitedVxcd
from programs import BenchError, end_all
from tenants import TIMEOUT_S

NAME, TITLE = "large_state", "A state larger than memory"
PEERS = ["etcd"]
TIMES = [2, 10]  # the size of the state file, relative to the memory limit
STEPS: dict[str, Callable[[Trial], Result]] = {
    "start": Trial.start, "get": Trial.get, "other-files": Trial.other_files, "snapshot": Trial.snapshot,
    "load": lambda t: t.requests(IOPS), "slow-load": lambda t: t.requests(LOW_IOPS), "catch-up": Trial.catch_up}
ROWS = ["%s-%d" % (step, times) for times in TIMES for step in STEPS]
Raw = dict[str, Result]  # by "ROW SYSTEM"; a result may have only "outage"


def _load_lines(step: str, iops: int) -> list[tuple[str, str, str]]:
    return [(step, f"{iops:,} IOPS: elections / sessions in doubt", "{elections} / {doubts}"),
            (step, f"{iops:,} IOPS: random gets / puts per second", "{gets:,.0f} / {puts:,.0f}"),
            (step, f"{iops:,} IOPS: light tenant's longest get / put (s)", "{get_wait_s:.2f} / {put_wait_s:.2f}")]


LINES = [("fill", "state file (MiB)", "{file_mib:,.0f}"),
         ("start", "start: bytes read / file size", "{ratio:.1f} in {seconds:.0f} s"),
         ("snapshot", "snapshot: bytes read / file size", "{ratio:.1f} in {seconds:.0f} s"),
         ("snapshot", "snapshot: working set read again (%)", "{again_percent:.0f}"),
         ("other-files", "other files: working set read again (%)", "{again_percent:.0f}"),
         ("get", "disk read per cold get (KiB)", "{kib:.1f}"),
         *_load_lines("load", IOPS), *_load_lines("slow-load", LOW_IOPS),
         ("catch-up", "catch-up: duration (s)", "{seconds:.0f}"),
         ("catch-up", "catch-up: relative throughput in the worst 5 s", "{ratio:.2f} of {rate:,.0f}/s"),
         ("catch-up", "catch-up: dirty page cache, sender / receiver (MB)", "{sender_mb:.0f} / {receiver_mb:.0f}")]
LOAD_TARGETS = [(figures.at_most, "elections", "elections", 0), (figures.at_most, "sessions in doubt", "doubts", 0)]
TARGETS: dict[str, list] = {
    "start": [(figures.at_most, "bytes read / file size", "ratio", 1.5)],
    "get": [(figures.at_most, "KiB read per cold get", "kib", 8)],
    "snapshot": [(figures.at_most, "bytes read / file size", "ratio", 2),
                 (figures.at_most, "percent of the working set read again", "again_percent", 10)],
    "other-files": [],
    "load": LOAD_TARGETS, "slow-load": LOAD_TARGETS,
    "catch-up": [(figures.at_least, "relative throughput in the worst 5 s", "ratio", 0.6),
                 (figures.at_most, "dirty MB on the sender", "sender_mb", 64),
                 (figures.at_most, "dirty MB on the receiver", "receiver_mb", 64)]}


def _attempt(trial: Trial, step: str) -> Result:
    try:
        try:
            return STEPS[step](trial)
        except BenchError:
            trial.check_members()  # a client also fails if the members have
            raise
    except Outage as outage:
        return {"outage": str(outage)}


def _measure_cluster(ctx: Any, system: str, times: int, steps: list[str]) -> Raw:
    raw = {}

    def record(step: str, result: Result) -> bool:
        raw[key := "%s-%d %s" % (step, times, system)] = result
        ctx.step("%s: %s" % (key, "; ".join(_cell(result, form) for name, _, form in LINES if name == step)))
        return "outage" not in result

    with contextlib.ExitStack() as stack:
        hosts = Containers(stack, ctx.work)
        stack.callback(end_all)
        for container in hosts.all if system == "ours" else []:  # etcd's commits do not depend on its memory
            container.limit_memory(trials.FILL_MEMORY_TIMES * times * trials.MEMORY)
        trial = Trial(ctx, LimitedVxcd(ctx, hosts) if system == "ours" else LimitedEtcd(ctx, hosts), times)
        record("fill", trial.fill())
        starts = is_up = record("start", _attempt(trial, "start"))
        for step in (step for step in steps if step != "start"):
            starts = starts and (is_up or "outage" not in _attempt(trial, "start"))
            is_up = record(step, _attempt(trial, step) if starts else {"outage": "no start"})
    shutil.rmtree(ctx.work)
    os.mkdir(ctx.work)
    return raw


def measure(ctx: Any) -> Raw:
    if "etcd" in ctx.peers:
        etcd_programs.build_tenant(ctx)
    raw: Raw = {}
    for times in TIMES:
        if steps := [step for step in STEPS if "%s-%d" % (step, times) in (ctx.rows or ROWS)]:
            for system in ["ours", *(peer for peer in PEERS if peer in ctx.peers)]:
                raw |= _measure_cluster(ctx, system, times, steps)
    return raw


def targets(raw: Raw) -> list[dict]:
    found = []
    for row in ROWS:
        if "outage" in (ours := raw.get(row + " ours", {})):
            found.append(figures.at_most("%s: outages (%s)" % (row, ours["outage"]), 1, 0))
        elif ours:
            found += [compare("%s: %s" % (row, text), ours[key], bound)
                      for compare, text, key, bound in TARGETS[row.rpartition("-")[0]]]
    return found


def _cell(result: Result | None, form: str) -> str:
    return "–" if result is None else result.get("outage") or form.format(**result)


def render(raw: Raw) -> str:
    return figures.table(["", *(head for times in TIMES for head in ("%d times the limit" % times, "etcd"))],
                         [[text, *(_cell(raw.get("%s-%d %s" % (step, times, system)), form)
                                   for times in TIMES for system in ("ours", "etcd"))] for step, text, form in LINES])


def summary(raw: Raw) -> figures.Summary:
    return {"setup": {"memory_mib": trials.MEMORY >> 20, "iops": IOPS, "value_size": trials.VALUE_SIZE,
                      "gets": trials.GETS_PER_S, "puts": trials.PUTS_PER_S, "seconds": trials.SECONDS,
                      "timeout_s": TIMEOUT_S}, **raw}
