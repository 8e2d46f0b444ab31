#!/usr/bin/env bash
# TLS on the port that is there: what clients of other makers get, who is refused and how, and files that
# change under a running node.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
vxc -q cert init "$work/certs" || give_up 'certificates are made'
exec python3 "$(dirname "$0")/tls.py" "$VXC_BIN/vxcd" "$work"
