#!/usr/bin/env bash
# Three nodes: each is restarted in turn, and no operation fails.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group restart --seconds "${CLUSTER_SECONDS:-2}"
