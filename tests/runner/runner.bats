#!/usr/bin/env bats
# The test runner must never report a broken test as passed.
load ../lib/old_bats

run_test() { # SCRIPT [OPTION…]
    run python3 "$BATS_TEST_DIRNAME/run_test.py" --log "$BATS_TEST_TMPDIR/log" --bin "$BATS_TEST_TMPDIR" \
        --timeout 60 "${@:2}" -- bash -c "$1"
}

reports() { # STATUS LAST-LINE
    echo "$output"
    [ "$status" -eq "$1" ]
    [ "${lines[-1]}" = "$2" ]
}

@test "TAP lines, cmocka cases and simulator seeds are counted" {
    run_test 'printf "%s\n" "ok a" "[ RUN      ] b" "[       OK ] b" "seed 1: ok c" okay'
    reports 0 '3 passed, 0 failed'
}

@test "a failed or skipped case fails a test that exits with 0" {
    run_test 'printf "%s\n" "ok a" "not ok b" "ok c # skip" "[ RUN      ] d" "[  SKIPPED ] d"'
    reports 1 '1 passed, 3 failed'
}

@test "a mistyped check fails the test" {
    run_test 'echo ok a; eqaul b 1 2; exit 0'
    reports 1 '1 passed, 1 failed'
}

@test "a crash after the last case fails the test" {
    run_test 'echo ok a; kill -9 $$'
    reports 1 '1 passed, 1 failed'
}

@test "a test without cases fails unless it is declared as a single case" {
    run_test true
    reports 1 '0 passed, 1 failed'
    run_test true --single-case
    reports 0 '1 passed, 0 failed'
}

@test "a hung test is stopped and fails" {
    run_test 'sleep 3600' --timeout 1
    reports 1 '0 passed, 1 failed'
    [[ $output == *'timed out after 1 s'* ]]
}

@test "a test leaves no process and no temporary directory" {
    cd "$BATS_TEST_TMPDIR"
    run_test 'exec 8>lock; flock 8; sleep 3600 & echo "$TMPDIR" >directory; echo ok'
    reports 0 '1 passed, 0 failed'
    flock --wait 60 lock true
    [ ! -e "$(cat directory)" ]
}

@test "the caller's endpoints do not reach a test" {
    VERTX_CLUSTER_ENDPOINTS=127.0.0.1:1 run_test '[ -z "$VERTX_CLUSTER_ENDPOINTS" ] && echo ok'
    reports 0 '1 passed, 0 failed'
}

@test "a search records each failing seed and continues" {
    cd "$BATS_TEST_TMPDIR"
    unset VXC_TEST_SEED
    SEARCH_SECONDS=3600 run_test 'echo "$VXC_TEST_SEED" >>tried; [ $(($(wc -l <tried) % 2)) = 1 ] && echo ok' --search seeds
    reports 1 '10 passed, 10 failed'
    [ "$(grep -oP '^VXC_TEST_SEED=\K\d+(?= tools/test log )' seeds)" = "$(sed -n '2~2p' tried)" ]
    [ -e "log.$(tail -n 1 tried).log" ]
}

@test "a search stops at its deadline, and records the seed that failed in a range" {
    cd "$BATS_TEST_TMPDIR"
    unset VXC_TEST_SEED
    SEARCH_SECONDS=0 run_test 'printf "seed %s\n" "6: ok " "7: VIOLATION"; exit 1' --search seeds
    reports 1 '1 passed, 1 failed'
    VXC_TEST_SEED=7 run_test 'echo "not ok $VXC_TEST_SEED"' --search seeds
    [ "${lines[0]}" = 'not ok 7' ]
    [ "$(cut -d ' ' -f 1 seeds)" = VXC_TEST_SEED=7 ]
}

@test "the summary counts a test whose fixture failed" {
    cd "$BATS_TEST_TMPDIR"
    cat >CTestTestfile.cmake <<'END'
add_test(good echo "5 passed, 0 failed")
add_test(build false)
add_test(dependent echo "1 passed, 0 failed")
set_tests_properties(build PROPERTIES FIXTURES_SETUP build)
set_tests_properties(dependent PROPERTIES FIXTURES_REQUIRED build)
END
    run ctest --output-junit junit.xml
    run python3 "$BATS_TEST_DIRNAME/summarize.py" junit.xml
    reports 1 '5 passed, 2 failed'
}

@test "the summary ends with the failed case and its cause" {
    cd "$BATS_TEST_TMPDIR"
    { printf '%s\n' 'not ok b' '# expected 1' '# at B:7' && seq 50 && echo '0 passed, 1 failed'; } >printed
    echo 'add_test(noisy cat printed)' >CTestTestfile.cmake
    run ctest --output-junit junit.xml
    run python3 "$BATS_TEST_DIRNAME/summarize.py" junit.xml
    reports 1 '0 passed, 1 failed'
    [ "${lines[*]: -5:3}" = 'noisy: not ok b noisy: # expected 1 noisy: # at B:7' ]
}

@test "the summary adds up the time of each tier" {
    cd "$BATS_TEST_TMPDIR"
    printf 'add_test(%s printf "CPU time: %s s (lint)\\n1 passed, 0 failed")\n' a 2.0 b 5.0 >CTestTestfile.cmake
    run ctest --output-junit junit.xml
    run python3 "$BATS_TEST_DIRNAME/summarize.py" junit.xml
    reports 0 '2 passed, 0 failed'
    [[ ${lines[1]} =~ ^lint\ +2\ +7\ .*b\ \(5\ s\)$ ]]
}

@test "a long step shows its progress and keeps its exit status" {
    cd "$BATS_TEST_TMPDIR"
    run timeout 60 sh -ec '. "$0"; progress_seconds=1
        quietly log sh -c "echo halfway; until grep -q halfway shown; do sleep 0.1; done; exit 7" >shown' \
        "$BATS_TEST_DIRNAME/../../tools/lib/common.sh"
    [ "$status" -eq 7 ]
}
