"""Saving, restoring and exporting a whole state, relative to plain tools and beside etcd."""
import contextlib
from typing import Any

import backup_trial as trials
import etcd_programs
import figures
from backup_trial import Result
from cgroups import Container
from programs import end_all

NAME, TITLE = "backup", "Backup and restore"
PEERS = ["etcd"]
STATE_MB = 300  # of keys and values, unless --state-mb is given
RUNS_MAX = 3
ROWS = {  # the text and the upper bound of each figure
    "space": ("data disk space for a save or backup (MB)", 64),
    "save": ("idle save / `mdb_copy` into `lz4`", 1.4),
    "loaded": ("save beside %d gets/s / idle save" % trials.LIGHT.rate, 1.4),
    "reads": ("disk reads, uncached save / start", 2),
    "size": ("snapshot / keys and values", 1.15),
    "restore": ("restore (s)", None),
    "export": ("CPU, map export / `mdb_dump`", 1.5),
    "dump": ("CPU, dump / `mdb_dump`", 1.5),
}
Raw = dict[str, Result]  # by system


def measure(ctx: Any) -> Raw:
    keys = ctx.keys(ctx.state_mb * 1_000_000 // (trials.KEY_SIZE + trials.VALUE_SIZE))
    runs, raw = min(RUNS_MAX, ctx.runs), {}
    with contextlib.ExitStack() as stack:
        ours, etcd = (Container(stack, name, ctx.work) for name in ("ours", "etcd"))
        stack.callback(end_all)
        ctx.step("ours, %s keys" % figures.count(keys))
        raw["ours"] = trials.VxcdTrial(ctx, keys).measure(runs, ours)
        end_all()
        if "etcd" in ctx.peers:
            etcd_programs.build_tenant(ctx)
            ctx.step("etcd")
            raw["etcd"] = trials.EtcdTrial(ctx, keys).measure(runs, etcd)
    return raw


def _figures(raw: Raw, system: str) -> dict[str, float]:
    """The plain tools process our state in both cases."""
    result, ours = raw[system], raw["ours"]
    save_s = figures.median(result["save_s"])
    found = {"space": result["growth_bytes"] / 1e6, "save": save_s / figures.median(ours["floor_s"]),
             "loaded": figures.median(result["loaded_save_s"]) / save_s,
             "reads": result["save_reads"] / max(1, result["start_reads"]),
             "size": result["snapshot_bytes"] / result["data_bytes"], "restore": figures.median(result["restore_s"]),
             "export": result["export_cpu_s"] / ours["mdb_dump_cpu_s"]}
    if system == "ours":
        found["dump"] = ours["dump_cpu_s"] / ours["mdb_dump_cpu_s"]
    return found


def targets(raw: Raw) -> list[dict]:
    ours = _figures(raw, "ours")
    return [figures.at_most(text, ours[row], bound) for row, (text, bound) in ROWS.items() if bound is not None]


def summary(raw: Raw) -> figures.Summary:
    return {"setup": {"state_mb": raw["ours"]["data_bytes"] / 1e6}} | {system: _figures(raw, system) for system in raw}


def table(rows: figures.Summary) -> str:
    columns = [rows.get(system, {}) for system in ("ours", "etcd")]
    return figures.table(["", "vertx-cluster", "etcd"],
                         [[text, *(figures.digits(column[row]) if row in column else "–" for column in columns)]
                          for row, (text, _) in ROWS.items()])


def render(raw: Raw) -> str:
    return "%s of incompressible keys and values:\n\n%s" % (figures.mb(raw["ours"]["data_bytes"]), table(summary(raw)))
