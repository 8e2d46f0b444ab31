#!/usr/bin/env bash
# The HTTP routes behind the web UI's views, on three members. VIEW_KEYS is the size of the largest map.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
exec python3 "$(dirname "$0")/admin_views.py" "$VXC_BIN/vxcd" "$work"
