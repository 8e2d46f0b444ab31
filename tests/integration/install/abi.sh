#!/bin/bash
# The library's ABI equals the references in tests/abi, and the comparison detects changes.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

abi=$repository/tests/abi/abi
check 'the ABI equals the references' "$abi" check "$VXC_BIN"

# compares NAME FILE SED CHECK-STATUS COMPATIBLE-STATUS: both comparisons with a reference that SED changed.
compares() {
    local -x VXC_ABI_REFERENCES=$work
    cp "$repository"/tests/abi/*.abi "$work"
    sed -i "$3" "$work/$2"
    "$abi" check "$VXC_BIN" >"$work/abi.log" 2>&1
    equal "$1: abi check" "$4" $?
    "$abi" compatible "$VXC_BIN" >"$work/abi.log" 2>&1
    equal "$1: abi compatible" "$5" $?
}

compares 'an added function' libvxc.abi \
    "/elf-symbol name='vxc_client_call'/d; /<function-decl name='vxc_client_call'/,/<\/function-decl>/d" 1 0
compares 'a removed function' libvxc.abi "s/'vxc_client_call\b/'vxc_client_removed/g" 1 1
compares 'a changed struct size' headers.abi \
    "s/\(class-decl name='vxc_session_handle' size-in-bits=\)'[0-9]*'/\1'64'/" 1 1
compares 'a changed error code' headers.abi "s/\(name='VXC_EADDRESS' value=\)'-33'/\1'-34'/" 1 1
finish
