"""Applies random sequences of the manual's procedures to clusters with discovery, sites and users.

After each step there must be one cluster, with the intended voters and every write that the procedure promises to
keep. A seed determines the layout and the steps. Each sequence has the next seed.

  VXC_BIN               the directory of vxcd and vxc
  VXC_TEST_SEED         the first seed; default 1
  PROCEDURE_SEQUENCES   how many; default 4
  PROCEDURE_JOBS        at a time; default 2
"""
import os
import random
import shutil
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from deployment import Deployment

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "cluster"))
import old_build  # noqa: E402
from procedures import PROCEDURES, start_all, upgrade  # noqa: E402

STEPS = 6
LAYOUTS = [
    ["east"] * 3 + ["west"] * 3,
    ["zone-1", "zone-2", "zone-3", "distant"],
    ["east"] * 3 + ["west"] * 2 + ["north"],
    ["zone-1", "zone-2", "zone-3"] + ["distant"] * 3,
]
PREVIOUS_RELEASE_SHARE = 0.3
LOG_LINES = 8  # of each machine, after a failure


def create(d, rng):
    if rng.random() < PREVIOUS_RELEASE_SHARE:
        release = old_build.releases()[-1]
        d.server = Path(old_build.programs(release.commit))
    start_all(d.machines, rng)
    d.settle()
    d.add_users()
    d.application.start()
    d.verify()


def run_steps(d, rng, steps):
    create(d, rng)
    while len(steps) <= STEPS:
        procedure = rng.choice(PROCEDURES) if d.server == d.programs else upgrade
        steps.append(procedure.__name__)
        description = procedure(d, rng)
        if description is None:
            steps.pop()
            continue
        steps[-1] = description
        d.verify()


def run_sequence(seed):
    work = Path(tempfile.mkdtemp(prefix="vxc-procedures."))
    d = Deployment(work, Path(os.environ["VXC_BIN"]), LAYOUTS[seed % len(LAYOUTS)])
    steps = ["create"]
    try:
        run_steps(d, random.Random(seed), steps)
        report = [f"ok seed {seed}: {'; '.join(steps)}"]
    except AssertionError as error:
        report = [f"not ok seed {seed}: {'; '.join(steps)}", *(f"#   {line}" for line in str(error).splitlines())]
        for log in sorted(work.glob("*.log")):
            lines = [line for line in log.read_text().splitlines() if " peer " not in line]
            report += [f"#   {log.stem}: {line}" for line in lines[-LOG_LINES:]]
    finally:
        d.close()
        shutil.rmtree(work)
    print("\n".join(report), flush=True)
    return len(report) == 1


def main():
    first = int(os.environ.get("VXC_TEST_SEED", "1"))
    seeds = range(first, first + int(os.environ.get("PROCEDURE_SEQUENCES", "4")))
    print(f"# seeds {seeds[0]} to {seeds[-1]}", flush=True)
    for name in [name for name in os.environ if name.startswith("VERTX_CLUSTER_")]:
        del os.environ[name]
    with ThreadPoolExecutor(int(os.environ.get("PROCEDURE_JOBS", "2"))) as pool:
        return 0 if all(list(pool.map(run_sequence, seeds))) else 1


if __name__ == "__main__":
    sys.exit(main())
