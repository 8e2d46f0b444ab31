#!/usr/bin/env bash
# Two distant sites: replication lag, switchovers under load, a remote site that cannot follow, and a power cut with
# failover and failback. CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group wan --seconds "${CLUSTER_SECONDS:-2}"
