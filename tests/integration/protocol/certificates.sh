#!/usr/bin/env bash
# Certificates that do not do: out of date on either side, refused by an operator, of an authority whose key
# is lost.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
vxc -q cert init "$work/certs" || give_up 'certificates are made'
exec python3 "$(dirname "$0")/certificates.py" "$VXC_BIN/vxcd" "$work"
