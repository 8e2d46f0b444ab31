#!/usr/bin/env bash
# For each release in tests/lib/releases.txt: its data directories and snapshots open in this build, and three
# nodes are upgraded and downgraded one by one. A build with an incompatible peer protocol is refused.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
status=0
"$(dirname "$0")/../../cluster/release_data.sh" || status=1
"$(dirname "$0")/../../cluster/release_founders.sh" || status=1
"$(dirname "$0")/../../cluster/run" --group upgrade --seconds "${CLUSTER_SECONDS:-2}" || status=1
exit "$status"
