"""Finds the Java runtime of the Vert.x benchmarks, or installs it from conda-forge into build/bench/openjdk-VERSION.

Vert.x 4.5 supports Infinispan 13 and 14, which call Subject.getSubject() and therefore fail on Java 25. All cluster
managers use the same runtime, so that their figures are comparable.
"""
from pathlib import Path
from typing import Any

import conda_packages

VERSION = "17"  # also the release in src/vertx/vxc-bench/pom.xml
SYSTEM_RUNTIMES = Path("/usr/lib/jvm")


def program(ctx: Any) -> str:
    """Returns the path of `java`, after installing it if necessary."""
    prefix = Path(ctx.folder, "openjdk-" + VERSION)
    installed = prefix / "lib/jvm/bin/java"
    for candidate in [*sorted(SYSTEM_RUNTIMES.glob(f"java-{VERSION}-*/bin/java")), installed]:
        if candidate.exists():
            return str(candidate)
    conda_packages.install(ctx, "Java " + VERSION, "openjdk=" + VERSION, str(prefix),
                           f"install OpenJDK {VERSION} in {SYSTEM_RUNTIMES}")
    return str(installed)
