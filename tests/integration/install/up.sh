#!/bin/bash
# up.sh [3 | sites | vertx]: tools/up completes its demonstration.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

# The file "output" is that of a demonstration.
check_first_impression() {
    check 'it prints the address of the web UI' grep -E 'web UI: http://127.0.0.1:[0-9]+/$' output
    equal 'it shows no migration' '' "$(grep state_format_migrated output)"
}

cd "$work" || exit
if [ "${1:-}" = sites ]; then
    for epoch in 2 3; do # the second run continues with the data of the first
        check "tools/up sites, to epoch $epoch" "$repository/tools/up" --no-install --once sites
        cp check.out output
        check_first_impression
        equal 'it counts its runs' $((epoch - 1)) "$(grep -A 1 'counter add visits' output | tail -n 1)"
        equal 'the value survives the switchover, the failover and the lost write' 'world world world' \
            "$(grep -A 1 'map get greetings hello' output | grep -v '^[$-]' | xargs)"
        equal 'the old site is fenced' 3 "$(grep -c 'is fenced and exited with status 6' output)"
        check 'its lost write is listed' grep '^{.*only in site b' output
        equal 'it returns with new ids' "1 2 3 $(seq -s ' ' $((3 * epoch + 1)) $((3 * epoch + 3)))" \
            "$(find vxc-sites -mindepth 1 -maxdepth 1 -type d -printf '%f\n' | sort -n | xargs)"
    done
    finish
elif [ "${1:-}" != vertx ]; then
    check "tools/up $*" "$repository/tools/up" --no-install --once "$@"
    cp check.out output
    check_first_impression
    finish
fi

# The user has endpoints in the environment, as the README suggests, and an embedded node of their own.
# The manager takes the variable of Kubernetes as evidence of a container.
mkdir state tmp
check 'tools/up vertx' env KUBERNETES_SERVICE_HOST=127.0.0.1 XDG_STATE_HOME="$work/state" TMPDIR="$work/tmp" \
    VERTX_CLUSTER_ENDPOINTS="127.0.0.1:$(free_port)" "$repository/tools/up" --no-install --once vertx
cp check.out output
check_first_impression
check 'the applications use the embedded node' grep -F "data in $work/tmp/" output
equal 'no data is left' '' "$(find state tmp -mindepth 1)"
equal 'no process is left' '' "$(pgrep -af "vxcd.* $work/")"
finish
