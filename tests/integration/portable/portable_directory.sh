#!/usr/bin/env bash
# portable_directory.sh [releases]: the portable and the native node use one data directory in turn, never at once.
# With the argument, the native node is that of each release.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
use_hang_timeout

: "${PORTABLE_KILLS:=4}"
in_use='in use by another node'

native() {
    "$@"
}

has_acknowledged() {
    [ "$(wc -l <"$work/acked")" -ge "$1" ] || ! kill -0 "$import" 2>/dev/null
}

# kill_under_load MAP: kills the node during an import. MAP.acked then has the acknowledged keys.
kill_under_load() {
    : >"$work/acked"
    vxc --timeout 2s map import "$1" "$work/entries" --acked "$work/acked" >/dev/null 2>&1 &
    import=$!
    wait_until "$hang_seconds" has_acknowledged 2000
    node_kill
    wait "$import"
    jq -r '.key? // .' "$work/acked" | sort >"$work/$1.acked"
}

missing_from() {
    map_lines "$1" | jq -r 'select((.key | tonumber) == (.value | tonumber)) | .key' | sort | comm -13 - "$work/$1.acked" | wc -l
}

alternate() {
    local data=$work/data kinds=(portable native) round kind map
    seq 20000 | awk '{ printf "{\"key\":\"%d\",\"value\":\"%01500d\"}\n", $1, $1 }' >"$work/entries"
    for ((round = 0; round <= PORTABLE_KILLS; round++)); do
        kind=${kinds[round % 2]}
        $kind node_start "$data"
        for ((map = 0; map < round; map++)); do
            equal "the $kind node has all $(wc -l <"$work/m$map.acked") acknowledged writes of round $map" 0 \
                "$(missing_from "m$map")"
        done
        if [ "$round" -lt 2 ]; then
            ${kinds[1 - round]} refuses "the ${kinds[1 - round]} node refuses the directory of a $kind one" 5 \
                "$in_use (pid $node)" vxcd --data "$data"
        fi
        [ "$round" -eq "$PORTABLE_KILLS" ] || kill_under_load "m$round"
    done
    node_stop

    portable node_start "$data"
    portable refuses 'so does a second portable node' 5 "$in_use" vxcd --data "$data"
    refuses 'mdb_dump cannot read while the portable node runs' 1 'temporarily unavailable' mdb_dump -a "$data/state"
    vxc map put last key only-in-this-row
    node_stop
    check 'afterwards it can' sh -c "mdb_dump -ap '$data/state' | grep -c only-in-this-row"
    sed -i 's/only-in-this-row/only-in-that-row/' "$data/state/data.mdb"
    portable refuses 'a corrupt state is refused' 6 'checksum' vxcd --data "$data"
}

share_with_release() {
    local release=${1:0:7} programs=$repository/build/releases/$1/programs data=$work/$1
    PATH=$programs:$PATH node_start "$data"
    vxc map put m by release
    portable refuses "the portable node refuses the directory of a running $release" 5 "$in_use (pid $node)" \
        vxcd --data "$data"
    node_kill
    portable node_start "$data" --state-format "$2"
    vxc map put m also portable
    refuses "$release refuses the directory of a running portable node" 5 "$in_use" \
        "$programs/vxcd" --data "$data" --port 0
    equal 'which continues to serve its data' release "$(vxc map get m by)"
    node_kill
    PATH=$programs:$PATH node_start "$data"
    equal "$release reads what the portable node wrote" portable "$(vxc map get m also)"
    node_stop
}

if [ "${1:-}" = releases ]; then
    mapfile -t releases < <(releases)
    for line in "${releases[@]}"; do
        read -r commit _ format _ <<<"$line"
        share_with_release "$commit" "$format"
    done
else
    alternate
fi
finish
