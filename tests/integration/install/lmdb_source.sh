#!/bin/bash
# Which LMDB the build selects. sources.sh tests the download, which both libraries share.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

source=$repository/tools/packaging/liblmdb
cmake -G Ninja -S "$source" -B "$repository/build/liblmdb" -DVXC_SYSTEM_LMDB=OFF >"$work/output" 2>&1 ||
    give_up 'the source archive is available' "$(cat "$work/output")"
version=$(sed -n 's/.* contain LMDB \([0-9.]*[0-9]\).*/\1/p' "$repository/tools/packaging/NOTICE")
archive=$repository/build/downloads/lmdb_$version.orig.tar.gz
check 'NOTICE names the version that is compiled' grep -F "building from $archive" "$work/output"

unset VXC_LMDB_SOURCE "${!PKG_CONFIG_@}"
export PKG_CONFIG_LIBDIR=$work/system
mkdir -p "$work/system" "$work/build/downloads"
cp "$archive" "$work/build/downloads"

# system_lmdb MAJOR MINOR PATCH
system_lmdb() {
    printf 'libdir=%s\nincludedir=%s\nName: lmdb\nDescription: lmdb\nVersion: %s\n' \
        "$work/system" "$work/system" "$1.$2.$3" >"$work/system/lmdb.pc"
    printf '#define MDB_VERSION_%s\t%s\n' MAJOR "$1" MINOR "$2" PATCH "$3" >"$work/system/lmdb.h"
    touch "$work/system/liblmdb.so"
}

# configures STATUS TEXT [OPTION…]: always in the same directory, as after an upgrade of the system's library.
configures() {
    cmake -G Ninja -S "$source" -B "$work/build" "${@:3}" 2>&1 | tee "$work/output"
    [ "${PIPESTATUS[0]}" -eq "$1" ] && grep -qF "$2" "$work/output"
}

check 'a missing LMDB is compiled' configures 0 'LMDB: building from'
for patch in 4 24 30 70; do
    system_lmdb 0 9 $patch
    check "the system's 0.9.$patch is not used" configures 0 'LMDB: building from'
done
system_lmdb 1 0 2
check "the system's 1.0.2 is not used" configures 0 'LMDB: building from'
check 'and a warning says so' grep -F 'LMDB 1.0.2 is not supported' "$work/output"
for patch in 31 36; do
    system_lmdb 0 9 $patch
    check "the system's 0.9.$patch is used" configures 0 "LMDB: using $work/system/liblmdb.so"
done

rm -r "$work/build/downloads"
VXC_LMDB_SOURCE=$archive check 'VXC_LMDB_SOURCE takes precedence' configures 0 'LMDB: building from'
equal 'and nothing is downloaded' 0 "$(grep -c downloading "$work/output")"
finish
