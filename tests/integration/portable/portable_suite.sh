#!/usr/bin/env bash
# portable_suite.sh COMMAND…: runs a test of the native node, such as tests/integration/disk/kill9_kinds.sh, on the
# portable one.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

cd "$repository" && VXC_BIN=$portable_bin "$@"
