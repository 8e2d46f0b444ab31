#!/usr/bin/env bash
# Users of a cluster of three: each node knows them, a change ends a user's connections on every node,
# and the next primary judges as the one before.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"
exec python3 "$(dirname "$0")/users.py" "$VXC_BIN/vxcd" "$work"
