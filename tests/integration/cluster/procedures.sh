#!/usr/bin/env bash
# Random sequences of the manual's procedures; see tests/procedures/run.py.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

TMPDIR=$work VXC_BIN=$VXC_BIN python3 "$repository/tests/procedures/run.py"
