#!/usr/bin/env bash
# Many applications on a node with little memory: nobody is disconnected, and memory stays bounded.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
exec python3 "$(dirname "$0")/crowds.py" "$VXC_BIN/vxcd" "$work"
