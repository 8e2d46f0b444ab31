"""Runs floor_probe.c, which measures the round trips and the flush of a durable write without vxcd."""
import json
import os
from typing import Any

from programs import output_of


def measure(ctx: Any, nodes: int, seconds: float, size: int) -> dict[str, float]:
    """Writes `size` bytes at a time to the disk of the data directories. Returns the rate, p50_us and p99_us."""
    os.sync()
    return json.loads(output_of([ctx.program("test-programs/floor_probe"), ctx.work, str(nodes), str(seconds),
                                 str(size)]))
