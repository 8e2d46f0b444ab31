# shellcheck shell=sh
# What tools/up, tools/test and .ci/run share: messages, time, and how a step is run and reported.
# Sourced with `root` set to the top of the checkout.

if [ -t 1 ] && [ -z "${NO_COLOR:-}" ]; then
    bold=$(printf '\033[1m') red=$(printf '\033[31m') plain=$(printf '\033[0m')
else
    bold='' red='' plain=''
fi

say() {
    printf '%s\n' "$*"
}

# A heading: what happens now.
step() {
    printf '%s== %s%s\n' "$bold" "$*" "$plain"
}

# die STATUS MESSAGE…: what failed, and what to do about it.
die() {
    die_status=$1
    shift
    printf '%s%s: %s%s\n' "$red" "${0##*/}" "$*" "$plain" >&2
    exit "$die_status"
}

now_ms() {
    # Debian's date has nanoseconds.
    echo $(($(date +%s%N) / 1000000))
}

# seconds_since MS: elapsed time for people, such as "12.3 s".
seconds_since() {
    elapsed_ms=$(($(now_ms) - $1))
    printf '%d.%d s' $((elapsed_ms / 1000)) $((elapsed_ms % 1000 / 100))
}

progress_seconds=10 # between progress lines if stdout is not a terminal

# show_progress LOG: prints the elapsed time and the last line of LOG, until it is killed or the script exits. It
# prints nothing while LOG is empty, because sudo may be asking for a password.
show_progress() {
    elapsed=0
    # sleep outlives this process, so it must not hold the script's pipes or its lock (descriptor 9).
    while sleep 1 >/dev/null 2>&1 9>&- && kill -0 $$ 2>/dev/null; do
        elapsed=$((elapsed + 1))
        [ -s "$1" ] || continue
        if [ -t 1 ]; then
            printf '\r%4d s  %.70s\033[K\r' "$elapsed" "$(tail -n 1 "$1" | tr -cd ' -~')"
        elif [ $((elapsed % progress_seconds)) -eq 0 ]; then
            printf '%4d s  %.110s\n' "$elapsed" "$(tail -n 1 "$1" | tr -cd ' -~')"
        fi
    done
}

# quietly LOG COMMAND…: shows the command's progress. Its output goes to LOG and is shown only when it fails.
quietly() {
    quietly_log=$1 quietly_status=0
    shift
    show_progress "$quietly_log" &
    quietly_progress=$!
    "$@" >"$quietly_log" 2>&1 </dev/null || quietly_status=$?
    { kill -9 "$quietly_progress" && wait "$quietly_progress"; } 2>/dev/null || true
    [ ! -t 1 ] || printf '\033[K'
    [ "$quietly_status" -ne 0 ] || return 0
    say "${red}failed (status $quietly_status): $*${plain}" >&2
    say "last lines of $quietly_log:" >&2
    tail -n 40 "$quietly_log" >&2
    return "$quietly_status"
}
