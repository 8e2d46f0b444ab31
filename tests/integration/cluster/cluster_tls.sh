#!/usr/bin/env bash
# Three nodes with TLS: certificates come, change and go while clients work; a thousand clients come at once,
# and strangers by the thousand. CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group tls --seconds "${CLUSTER_SECONDS:-2}"
