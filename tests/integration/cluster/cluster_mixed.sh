#!/usr/bin/env bash
# Three nodes: one fault after the other, at random.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group mixed --seconds "${CLUSTER_SECONDS:-2}"
