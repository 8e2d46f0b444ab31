#!/usr/bin/env bats
# tools/test and .ci/run on a small project: the order of tests, and resumption.
load ../lib/old_bats

setup() {
    local top=$BATS_TEST_DIRNAME/../..
    cd "$BATS_TEST_TMPDIR" || return
    unset VXC_GATE_PROGRESS CTEST_PARALLEL_LEVEL
    mkdir .github docs include src storage tests tools
    cp -r "$top"/{.ci,CMakePresets.json} .
    cp -r "$top"/tools/{lib,test} tools
    cp -r "$top/tests/runner" tests
    printf '%s() { :; }\n' install_packages install_linters install_zig require_tools >>tools/lib/packages.sh
    echo 'id() { echo "${CASE_UID:-0}"; }' >>tools/lib/common.sh
    cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 4.4)
project(example NONE)
enable_testing()
include(tests/runner/register.cmake)
foreach(tier default lint extended java system compatibility)
    vxc_add_test(${tier}.first TIER ${tier} COST 9 COMMAND sh tests/case ${tier})
endforeach()
vxc_add_test(compiler TIER extended COMPUTES COMMAND sh tests/case compiler)
vxc_add_test(last TIER extended COMMAND sh tests/case last)
set_tests_properties(last PROPERTIES DEPENDS extended.first)
vxc_finish_tests()
END
    # If the file "signal" exists, the last test interrupts the run's process group.
    cat >tests/case <<'END'
echo "$1${CASE_SIZE:-}" >>ran
[ "$1" = last ] && [ -e signal ] && signal=$(cat signal) && rm signal && kill "-$signal" "-$(cat group)" && exit 1
[ ! -e "$1.fails" ] && echo ok
END
}

# runs COMMAND…: sets $ran to the tests that it started.
runs() {
    : >ran
    run setsid --wait sh -c 'echo $$ >group && exec "$@"' sh "$@"
    echo "$output"
    ran=$(xargs <ran)
}

@test "compilers finish first, and an interrupted run resumes once" {
    echo KILL >signal
    CTEST_PARALLEL_LEVEL=1 runs tools/test extended
    [ "$ran" = 'compiler extended last' ]
    runs tools/test extended
    [ "$ran: ${lines[-1]}" = 'last: 4 passed, 0 failed' ]
    runs tools/test extended
    [ "$ran" = 'compiler extended last' ]
}

@test "a failed test, another setting and changed source are not skipped" {
    echo TERM >signal
    touch extended.fails
    runs tools/test extended
    CASE_SIZE=2 runs tools/test extended
    [ "$ran" = 'compiler2 extended2 last2' ]
    touch src/new.c
    runs tools/test extended
    [ "$ran" = 'compiler extended last' ]
    rm src/new.c
    runs tools/test extended
    [ "$ran: $status" = 'extended last: 1' ]
}

@test "the gate resumes after its default tier, and then starts over" {
    echo TERM >signal
    runs .ci/run
    [[ $ran = default*last* ]]
    runs .ci/run
    [[ $ran = *last* && $ran != *default* && ${lines[-1]} = '10 passed, 0 failed' ]]
    runs .ci/run
    [ "$(wc -l <ran)" -eq 8 ]
}

@test "a test that needs root is refused before the build" {
    printf 'vxc_add_test(%s TIER full COMMAND sh tests/case full)\n' integration.disk tsan.unit >>CMakeLists.txt
    for selection in system full integration.disk; do
        CASE_UID=1000 runs tools/test "$selection"
        [[ $status = 2 && $output = *'run it as root' && $output != *building* ]]
    done
    CASE_UID=1000 runs tools/test tsan
    [ "$ran: $status" = 'full: 0' ]
}

@test "only the sanitized variant of a test leaves the gate" {
    echo 'vxc_add_test(unit SANITIZE asan COMMAND true)' >>CMakeLists.txt
    runs tools/test --list unit asan
    [[ $output = *'default unit'* && $output = *'full asan.unit'* ]]
}

@test "an unknown sanitizer is refused" {
    echo 'vxc_add_test(unit SANITIZE asan msan COMMAND true)' >>CMakeLists.txt
    runs tools/test
    [[ $status = 1 && $output = *'SANITIZE takes asan and tsan'* ]]
}
