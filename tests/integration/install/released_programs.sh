#!/bin/bash
# C compatibility with each release (tests/lib/releases.txt): the library's ABI has only grown, and the
# release's example programs, compiled against its headers, run with the library of this build.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

[ -f "$VXC_BIN/lib/libvxc.so" ] || give_up "there is no libvxc.so in $VXC_BIN/lib: build it first"
export LD_LIBRARY_PATH=$VXC_BIN/lib

mapfile -t commits < <(releases | cut -d ' ' -f 1)
for commit in "${commits[@]}"; do
    release=${commit:0:7}
    released=$("$repository/tests/lib/release_source" "$commit") || give_up "$release: the source is available"
    check "$release: the ABI is compatible" \
        env VXC_ABI_REFERENCES="$released/tests/abi" "$repository/tests/abi/abi" compatible "$VXC_BIN"
    for source in "$released"/docs/examples/*.c; do
        name=$(basename "$source" .c)
        check "$release: $name links" gcc -std=c11 -D_GNU_SOURCE -I "$released/include" "$source" \
            -o "$work/$name" -L "$VXC_BIN/lib" -lvxc -luv -lpthread
        case $name in
        node_*) launcher=("$repository/docs/examples/run") ;;
        *) launcher=("$repository/docs/examples/run_with_node" vxcd) ;;
        esac
        check "$release: $name runs" "${launcher[@]}" "$work/$name"
    done
done
finish
