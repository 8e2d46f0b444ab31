#!/usr/bin/env bash
# Three nodes: their secret is changed while clients work, and a node with a wrong one is put right.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group secret --seconds "${CLUSTER_SECONDS:-2}"
