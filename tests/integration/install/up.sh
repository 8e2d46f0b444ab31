#!/bin/bash
# up.sh [3 | vertx]: tools/up completes its demonstration.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

cd "$work" || exit
if [ "${1:-}" != vertx ]; then
    check "tools/up $*" "$repository/tools/up" --no-install --once "$@"
    finish
fi

# The user has endpoints in the environment, as the README suggests, and an embedded node of their own.
mkdir state tmp
check 'tools/up vertx' env XDG_STATE_HOME="$work/state" TMPDIR="$work/tmp" \
    VERTX_CLUSTER_ENDPOINTS="127.0.0.1:$(free_port)" "$repository/tools/up" --no-install --once vertx
cp check.out output
check 'the applications use the embedded node' grep -F "data in $work/tmp/" output
equal 'no data is left' '' "$(find state tmp -mindepth 1)"
equal 'no process is left' '' "$(pgrep -af "vxcd.* $work/")"
finish
