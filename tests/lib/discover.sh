# shellcheck shell=bash
# Nodes that run with --discover, known by a label instead of an id. Needs node.sh. The test defines
# `address_of LABEL` and sets `options` to what all nodes share.
: "${work:?}" "${hang_seconds:?}"
declare -A pids=()
options=()

kill_all() {
    local label
    for label in "${!pids[@]}"; do crash "$label"; done
}
at_exit kill_all

# start LABEL [OPTION…]: does not wait. A leading --discover replaces the one that begins `options`.
start() {
    local label=$1 address options=("${options[@]}")
    shift
    [[ ${1-} != --discover || ${options[0]-} != --discover ]] || options=("${options[@]:2}")
    address=$(address_of "$label")
    : >"$work/$label.log"
    vxcd --data "$work/$label" --host "${address%:*}" --port "${address##*:}" "${options[@]}" "$@" \
        >>"$work/$label.log" 2>&1 &
    pids[$label]=$!
}

crash() { # LABEL…
    local label
    for label; do
        [ -n "${pids[$label]-}" ] || continue
        kill -9 "${pids[$label]}" 2>/dev/null
        wait "${pids[$label]}" 2>/dev/null
        unset "pids[$label]"
    done
}

wipe() { # LABEL…
    local label
    crash "$@"
    for label; do rm -rf "${work:?}/$label"; done
}

at() { # 'LABEL…' ARGUMENT…: vxc with these nodes as its endpoints
    local label all=''
    for label in $1; do all+=,$(address_of "$label"); done
    shift
    vxc --timeout "${hang_seconds}s" -e "${all:1}" "$@"
}

logs() { # LABEL TEXT: waits for the text in the node's log
    wait_until "$hang_seconds" grep -qF -- "$2" "$work/$1.log" || { cat "$work/$1.log" && return 1; }
}

is_empty() { # LABEL…: the nodes have no identity, log or state
    local label
    for label; do [ ! -e "$work/$label/node" ] && [ ! -e "$work/$label/log" ] || return 1; done
}

members_are() {
    [ "$(at "$1" --timeout 2s member list -o json 2>/dev/null |
        jq -r 'map(.role == "standby") | "\(map(select(not)) | length) \(map(select(.)) | length)"')" = "$2 $3" ]
}

# has_members 'LABEL…' VOTERS STANDBYS: waits for these counts. The ids of later members depend on timing.
has_members() {
    wait_until "$hang_seconds" members_are "$@" || { at "$1" member list; tail -n 2 "$work"/*.log; return 1; }
}

print_known_id() { grep '[1-9a-f]' <(at "$1" status -o json | jq -r .cluster_id); }

cluster_id() { # LABEL: waits, because the id is zero until the node has applied the entry that contains it
    wait_until "$hang_seconds" print_known_id "$1"
}
