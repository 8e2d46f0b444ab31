#!/bin/bash
# The command-line tests, on the static programs. Left out are the files that need root, and the cases tagged
# "preload" or "policy": they need LD_PRELOAD or OPENSSL_CONF, which a static program ignores.
top=$(cd "$(dirname "$0")/../../.." && pwd)
VXC_BIN=$top/build/packages/static/$(uname -m)
export VXC_BIN

status=0
for file in "$top"/tests/cli/*.bats; do
    [[ $file != *_system.bats ]] || continue
    echo "# ${file##*/}"
    bats --tap --filter-tags '!preload,!policy' "$file" || status=1
done
exit "$status"
