#!/usr/bin/env bash
# Several sites: the loss of one of three nearby sites, interrupted switchovers, and failovers that are refused,
# concurrent or behind a partition. CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group sites --seconds "${CLUSTER_SECONDS:-2}"
