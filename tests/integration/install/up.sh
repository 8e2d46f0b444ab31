#!/bin/bash
# up.sh [3 | vertx]: tools/up completes its demonstration.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

cd "$work" || exit
check "tools/up $*" "$repository/tools/up" --no-install --once "$@"
finish
