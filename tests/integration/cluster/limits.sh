#!/usr/bin/env bash
# Tenant limits on three nodes: enforcement, what tenants see, failover, catch-up by image and metrics.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"
exec python3 "$(dirname "$0")/limits.py" "$VXC_BIN/vxcd" "$work"
