#!/usr/bin/env bash
# Three nodes: a lock's holder is stopped beyond its lease, wakes up and writes on.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group locks --seconds "${CLUSTER_SECONDS:-2}"
