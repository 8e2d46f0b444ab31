#!/usr/bin/env bash
# --require-auth without TLS, its warnings, and denied connections on a node whose slots are all taken.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
exec python3 "$(dirname "$0")/require_auth.py" "$VXC_BIN/vxcd" "$work"
