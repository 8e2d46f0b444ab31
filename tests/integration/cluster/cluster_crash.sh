#!/usr/bin/env bash
# Three nodes: kill -9 and SIGSTOP of the primary, of a backup, of all.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group crash --seconds "${CLUSTER_SECONDS:-2}"
