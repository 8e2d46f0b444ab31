# shellcheck shell=bash
# Checks the documented limit on the anonymous memory of vxcd. Source it after node.sh.
# shellcheck disable=SC2154 # work is set by node.sh

# Prints the anonymous memory of the given processes in KiB, 50 times a second.
sample_anonymous_memory() {
    local pid name value
    while [ -e "$work/sampling" ]; do
        for pid; do
            while read -r name value _; do
                [ "$name" != RssAnon: ] || echo "$value"
            done <"/proc/$pid/status"
        done
        nap 0.02
    done
}

# check_within_memory WHAT MIB PIDS COMMAND…: the command succeeds, and meanwhile each of those processes stays within
# 1.1 times MIB.
check_within_memory() {
    local what=$1 limit_mib=$2 pids sampler highest
    read -ra pids <<<"$3"
    shift 3
    touch "$work/sampling"
    sample_anonymous_memory "${pids[@]}" >"$work/samples" &
    sampler=$!
    check "$what" "$@"
    rm "$work/sampling"
    wait $sampler
    highest=$(sort -n "$work/samples" | tail -n 1)
    check "$what: at most 1.1 times $limit_mib MiB ($((highest / 1024)) MiB)" \
        test "$highest" -le $((limit_mib * 1024 * 11 / 10))
}
