#!/usr/bin/env bats
# No planted bug, libraft guard or pinned seed is left without a proof.
load ../lib/old_bats

setup() {
    cd "$BATS_TEST_DIRNAME/../.." || return
}

# register WORDS: checks a test's command as vxc_add_test() does.
register() {
    cat >"$BATS_TEST_TMPDIR/register.cmake" <<END
cmake_minimum_required(VERSION 4.4)
include("$PWD/tests/runner/register.cmake")
function(vxc_register_test)
endfunction()
vxc_add_test(example COMMAND $1)
END
    cmake -P "$BATS_TEST_TMPDIR/register.cmake"
}

@test "the lists name exactly the bugs that are planted" {
    diff <(grep -rohP --include='*.c' 'VXC_PLANTED\(\K\w+' src storage | sort -u) \
        <(grep -ohP '^\w+' tests/sim/planted.txt tests/planted/regressions.txt | sort -u)
}

@test "every libraft guard has a planted bug" {
    diff <(grep -oP '^\| G\K\d+' src/consensus/README.md) \
        <(grep -oP '^g\K\d+' tests/planted/regressions.txt | sort -nu)
}

@test "a pinned seed cannot be registered as an ordinary test" {
    register '<bin>/vxc-sim --seeds 7..70'
    register 'tests/sim/run_seeds 1 100 --jobs 1'
    for command in '<bin>/vxc-sim --seed 7' '<bin>/vxc-sim --seeds 7..7' 'tests/sim/run_seeds 7 1'; do
        run register "$command"
        [[ $status != 0 && $output = *regressions.txt* ]]
    done
}

@test "a proof fails if the case misses the bug or does not exist" {
    run tests/planted/prove g4_early_change consensus.engine impossible_terms_are_rejected
    [[ $status = 1 && $output = *'not ok '*' fails with '* ]]
    run tests/planted/prove g4_early_change consensus.engine no_such_case
    [[ $status = 1 && $output = 'not ok '* ]]
}
