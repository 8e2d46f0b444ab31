"""Runs floor_probe.c, which measures the round trips and the flush of a durable write without vxcd."""
import json
import os
from typing import Any

from programs import output_of


def compare(ctx: Any, run: dict[str, Any], nodes: int, seconds: float, size: int) -> dict[str, float]:
    """Writes `size` bytes at a time to the disk of the data directories, and compares a finished run with that.
    The disk's latency drifts, so each run needs its own floor."""
    os.sync()
    floor = json.loads(output_of([ctx.program("test-programs/floor_probe"), ctx.work, str(nodes), str(seconds),
                                  str(size)]))
    return {"floor_p50_us": floor["p50_us"], "floor_p99_us": floor["p99_us"],
            "floor_ratio": run["p50_us"] / floor["p50_us"]}
