# Shared by doctor.bats and doctor_system.bats.

# examined [ARGUMENT…]: the report, and a status that goes with it
examined() {
    local status=0
    report=$(timeout "$hang_seconds" vxc -o json doctor "$@" 2>"$BATS_TEST_TMPDIR/errors") || status=$?
    jq -e "(.findings | length > 0) == ($status == 1)" <<<"$report" >/dev/null ||
        { echo "status $status: $report $(cat "$BATS_TEST_TMPDIR/errors")" >&2; return 1; }
}

# answered [ARGUMENT…]: like examined, but fails if anything missed a fixed deadline of vxc doctor.
answered() {
    examined "$@" && jq -e 'all(.unknown[]; .check != "server") and
        all(.findings[]; .check != "primary" and (.what | test("no response|not respond") | not))' <<<"$report"
}

# finds_only [CHECK…]: there are no other findings, except those due to load or to TMPDIR.
finds_only() {
    jq -e 'all(.findings[]; IN(.check; $ARGS.positional[], "flushes", "processor", "swap") or
        (.what | test("in memory .tmpfs|slow or unresponsive|low disk space")))' --args "$@" <<<"$report" >/dev/null ||
        { echo "$report" >&2; return 1; }
}

finds() { # CHECK PATTERN [WEIGHT]
    jq -e --arg check "$1" --arg what "$2" --arg weight "${3:-}" '.findings[] |
        select(.check == $check and (.what | test($what)) and (.weight | startswith($weight)) and
               (.advice | length > 0) and (.command | length > 0))' <<<"$report" >/dev/null ||
        { printf 'no finding %s: %s\n%s\n' "$1" "$2" "$report" >&2; return 1; }
}

start_another() { # NAME OPTION…: its process is $another
    local name=$1
    shift
    vxcd --data "$name" "$@" >"$name.log" 2>&1 3>&- &
    another=$!
    cli_wait_until grep -qw ready "$name.log"
}

end_another() { # PID…
    kill -9 "$@" 2>/dev/null || true
    wait "$@" 2>/dev/null || true
}

teardown() { # of a test that failed
    [ -z "${another:-}" ] || end_another "$another"
}
