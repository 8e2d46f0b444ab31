# shellcheck shell=bash
# For the tests of the portable node, which tests/java/build has built.
# shellcheck source=../../lib/node.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../lib/node.sh"

# A directory like VXC_BIN whose vxcd is the portable node. It is a copy, because other tests run Maven.
portable_bin=$work/portable
"$repository/tests/lib/open_portable_node" "$portable_bin" || give_up 'the portable node is built'
ln -s "$VXC_BIN/vxc" "$VXC_BIN/test-programs" "$portable_bin"

# portable COMMAND…: the command finds the portable node as vxcd.
portable() {
    PATH=$portable_bin:$PATH "$@"
}

# refuses NAME STATUS TEXT COMMAND…: STATUS and TEXT are regular expressions.
refuses() {
    local status=0
    timeout "$hang_seconds" "${@:4}" >"$work/refusal" 2>&1 || status=$?
    if [[ $status =~ ^$2$ ]] && grep -qe "$3" "$work/refusal"; then
        ok "$1"
    else
        not_ok "$1" "status $status" "$(cat "$work/refusal")"
    fi
}
