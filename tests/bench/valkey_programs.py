"""Finds Valkey 9 in PATH, or installs it from conda-forge into build/bench/valkey-VERSION."""
import os
import re
import shutil
from typing import Any

import conda_packages
from programs import output_of

VERSION = "9.1.0"  # to install; PATH may have any release with the same major version
MAJOR = VERSION.split(".")[0]
PROGRAMS = ["valkey-server", "valkey-cli"]
REMEDY = "put %s of Valkey %s, built with TLS, in PATH" % (" and ".join(PROGRAMS), MAJOR)


def version(directory: str) -> str | None:
    """Returns None unless the directory has all programs and the server is Valkey."""
    if not all(shutil.which(name, path=directory) for name in PROGRAMS):
        return None
    found = re.search(r"^Valkey server v=(\S+)", output_of([os.path.join(directory, PROGRAMS[0]), "--version"]))
    return found.group(1) if found else None


def directory(ctx: Any) -> str:
    """Returns the directory of the programs, after installing them if necessary."""
    prefix = os.path.join(ctx.folder, "valkey-" + VERSION)
    installed = os.path.join(prefix, "bin")
    for candidate in [*os.get_exec_path(), installed]:
        if (version(candidate) or "").startswith(MAJOR + "."):
            return os.path.abspath(candidate)
    conda_packages.install(ctx, "Valkey " + MAJOR, "valkey-server=" + VERSION, prefix, REMEDY)
    return installed
