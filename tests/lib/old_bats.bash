# shellcheck shell=bash
# Ubuntu 22.04 has bats 1.2, which lacks the temporary directories. It runs each test in a process of its own.
if [ -z "${BATS_SUITE_TMPDIR:-}" ]; then
    export BATS_FILE_TMPDIR=$BATS_RUN_TMPDIR/file/${BATS_TEST_FILENAME##*/} BATS_TEST_TMPDIR=$BATS_RUN_TMPDIR/test/$$
    mkdir -p "$BATS_FILE_TMPDIR" "$BATS_TEST_TMPDIR"
fi
