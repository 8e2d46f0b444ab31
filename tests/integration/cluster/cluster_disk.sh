#!/usr/bin/env bash
# Three nodes: power cuts of all at once, full disks, a backup whose flushes are slow.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group disk --seconds "${CLUSTER_SECONDS:-2}"
