# shellcheck shell=bash
# Tests record speed but never assert it: the limits are in tests/bench/limits.

# measure NAME VALUE: appends the measurement to the file $VXC_MEASUREMENTS, if that is set.
measure() {
    [ -z "${VXC_MEASUREMENTS:-}" ] || printf '%s %s\n' "$1" "$2" >>"$VXC_MEASUREMENTS"
}
