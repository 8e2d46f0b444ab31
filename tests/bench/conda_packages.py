"""Installs programs from conda-forge."""
import shutil
from typing import Any

from programs import BenchError, output_of


def install(ctx: Any, name: str, package: str, prefix: str, remedy: str) -> None:
    """Installs `package` into `prefix`. Errors call it `name`, and offer `remedy` as the alternative."""
    if shutil.which("micromamba") is None:
        raise BenchError(f"{name} not found: {remedy}, or install micromamba, which downloads it")
    ctx.step("installing " + name)
    shutil.rmtree(prefix, ignore_errors=True)  # an interrupted installation
    try:
        output_of(["micromamba", "create", "--quiet", "--yes", "--prefix", prefix, "--override-channels",
                   "--channel", "conda-forge", package])
    except BenchError as error:
        raise BenchError(f"cannot install {name}: {error}\nRetry, or {remedy}") from None
