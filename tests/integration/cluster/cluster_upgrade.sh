#!/usr/bin/env bash
# For each release in tests/lib/releases.txt, three nodes are upgraded and downgraded one by one. A build with an
# incompatible peer protocol is refused. CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group upgrade --seconds "${CLUSTER_SECONDS:-2}"
