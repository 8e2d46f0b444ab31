#!/usr/bin/env bash
# Three nodes: partitions, one-way links, half-open connections, bad, flapping and thin links.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group network --seconds "${CLUSTER_SECONDS:-2}"
