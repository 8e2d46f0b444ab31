#!/usr/bin/env bash
# Every kind of request, by a user who has rights in another namespace: nothing of this one is shown,
# and nothing in it changes.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
exec python3 "$(dirname "$0")/foreign.py" "$VXC_BIN/vxcd" "$work"
