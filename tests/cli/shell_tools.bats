#!/usr/bin/env bats
# Tests of vxc shell that need strace.
load helper

@test "all commands share one connection, and one more for a namespace" {
    for i in {1..50}; do echo "map put one $i $i" && echo "map get one $i"; done >many
    exits 0 env ASAN_OPTIONS=detect_leaks=0 strace -f -qq -e trace=connect -o calls vxc shell many
    [ "$(grep -c sin_port calls)" -eq 1 ]
    exits 0 env ASAN_OPTIONS=detect_leaks=0 strace -f -qq -e trace=connect -o calls vxc -n one shell many
    [ "$(grep -c sin_port calls)" -eq 2 ] # one asks whether there is such a namespace
}
