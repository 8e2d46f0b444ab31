# shellcheck shell=bash disable=SC2154,SC2034 # work comes from node.sh; some variables are for the tests
# For the integration tests of several nodes, behind node.sh: members 1, 2, 3 … on loopback, each with
# its folder $work/ID and its log $work/ID.log. All of them end with the test.
member_pids=() # by id
member_ports=()

# shellcheck disable=SC2317 # called at the end of the test
members_end() {
    local pid
    for pid in "${member_pids[@]}"; do
        { kill -9 "$pid" && wait "$pid"; } 2>/dev/null
    done
}
at_exit members_end

# member_said PATTERN ID
member_said() {
    grep -q -- "$1" "$work/$2.log" 2>/dev/null
}

member_is_settled() {
    member_said 'ready in' "$1" || ! kill -0 "${member_pids[$1]}" 2>/dev/null
}

# member_start ID [OPTION…]: starts it and waits until it listens or has ended.
member_start() {
    local id=$1
    shift
    : >"$work/$id.log"
    vxcd --data "$work/$id" --node-id "$id" --port "${member_ports[$id]}" "$@" >"$work/$id.log" 2>&1 &
    member_pids[id]=$!
    wait_until "$hang_seconds" member_is_settled "$id" ||
        give_up "member $id is ready in $hang_seconds s" "$(cat "$work/$id.log")"
}

member_is_up() {
    kill -0 "${member_pids[$1]}" 2>/dev/null
}

# member_kill ID: as a power cut of the process.
member_kill() {
    kill -9 "${member_pids[$1]}" 2>/dev/null
    wait "${member_pids[$1]}" 2>/dev/null
}

# member_stop ID: SIGTERM; member_status is its exit status.
member_stop() {
    kill -TERM "${member_pids[$1]}"
    member_wait "$1"
}

# member_wait ID: until it ends by itself; member_status is its exit status.
member_wait() {
    member_status=0
    wait_until "$hang_seconds" member_is_gone "$1" ||
        give_up "member $1 ends in $hang_seconds s" "$(tail -n 5 "$work/$1.log")"
    wait "${member_pids[$1]}" 2>/dev/null || member_status=$?
}

member_is_gone() {
    ! kill -0 "${member_pids[$1]}" 2>/dev/null
}

# members_begin COUNT [OPTION…]: a new cluster; initial is its --initial-cluster, and
# VERTX_CLUSTER_ENDPOINTS names all of its members.
members_begin() {
    local count=$1 id port ports
    shift
    mapfile -t ports < <(free_ports "$((count + 3))") # some more for those who join
    initial='' VERTX_CLUSTER_ENDPOINTS=''
    for ((id = 1; id <= count + 3; id++)); do
        port=${ports[$((id - 1))]}
        member_ports[id]=$port
        [ "$id" -le "$count" ] || continue
        initial+=${initial:+,}$id=127.0.0.1:$port
        VERTX_CLUSTER_ENDPOINTS+=${VERTX_CLUSTER_ENDPOINTS:+,}127.0.0.1:$port
    done
    export VERTX_CLUSTER_ENDPOINTS
    for ((id = 1; id <= count; id++)); do
        member_start "$id" --initial-cluster "$initial" "$@"
    done
    for ((id = 1; id <= count; id++)); do
        member_is_up "$id" || give_up "member $id starts" "$(cat "$work/$id.log")"
    done
    members_elect || give_up "a new cluster elects a primary"
}

# member_value ID FIELD: from its own status. Retries timeouts for as long as the member runs.
member_value() {
    local deadline=$((SECONDS + hang_seconds)) json
    until json=$(vxc -e "127.0.0.1:${member_ports[$1]}" --timeout 2s status -o json 2>/dev/null); do
        case $? in 3 | 124) ;; *) break ;; esac
        if [ -n "$json" ] || [ "$SECONDS" -ge "$deadline" ] || ! member_is_up "$1"; then break; fi
    done
    [ -n "$json" ] && jq -r ".$2" <<<"$json"
}

# Looks for the primary that knows that it is one; its id is in `primary`.
members_find_primary() {
    local id
    for id in "${!member_pids[@]}"; do
        if member_is_up "$id" && [ "$(member_value "$id" role)" = primary ]; then
            primary=$id
            return 0
        fi
    done
    return 1
}

# Waits for one.
members_elect() {
    wait_until "$hang_seconds" members_find_primary
}

# member_is_or_becomes_primary ID: one attempt, for wait_until. A transfer to the primary is an error.
member_is_or_becomes_primary() {
    [ "$(member_value "$1" role)" = primary ] || {
        vxc -q member transfer "$1" && [ "$(member_value "$1" role)" = primary ]
    }
}

# Has every member that is up applied as much as the primary?
members_agree() {
    local id want applied
    members_find_primary || return 1
    want=$(member_value "$primary" commit_index)
    for id in "${!member_pids[@]}"; do
        member_is_up "$id" || continue
        applied=$(member_value "$id" applied_index)
        [ "${applied:-0}" -ge "$want" ] || return 1
    done
}

# Do all members that are up have the same state in LMDB, at the same entry?
# They are asked concurrently, because a TTL advances the index at least every 2 s.
members_digests_agree() {
    local id
    member_digests=$(for id in "${!member_pids[@]}"; do
        member_is_up "$id" || continue
        echo "at $(member_value "$id" 'digest_index, .state_digest' | paste -sd :)" &
    done)
    [[ $(sort -u <<<"$member_digests") =~ ^at\ [[:alnum:]]+:[[:alnum:]]+$ ]]
}

# members_are_alike NAME: two checks.
members_are_alike() {
    check "$1: all members have applied the same" wait_until "$hang_seconds" members_agree
    check "$1: all members have the same digest" wait_until "$hang_seconds" members_digests_agree
    echo "# index:digest ${member_digests//$'\n'/ }"
}

# Another member than the ones given.
member_beside() {
    local id
    for id in "${!member_pids[@]}"; do
        case " $* " in *" $id "*) continue ;; esac
        echo "$id"
        return
    done
}

# ---- a client that writes all the time, one operation after the other ----

writer=''

writer_begin() {
    vxc bench --op counter-add --connections 1 --pipeline 1 --keys 100 --seconds 600 --no-fill \
        >"$work/writer.log" 2>&1 &
    writer=$!
}

# shellcheck disable=SC2317 # called at the end of the test too
writer_end() {
    [ -z "$writer" ] || { kill "$writer" && wait "$writer"; } 2>/dev/null
    writer=''
}
at_exit writer_end
