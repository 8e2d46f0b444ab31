#!/bin/bash
# Under a real memory limit, the working set stays cached: beside other files, and across passes over a larger state.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/cgroup.sh
. "$repository/tests/lib/cgroup.sh"
use_hang_timeout

VALUE_SIZE=${1:-900}
LIMIT_MIB=128  # the default --memory then leaves almost no row cache
HOT_KIB=30000  # of values; their pages take up to a third of the limit
HOT_KEYS=$((1024 * HOT_KIB / VALUE_SIZE))

# use_hot_set [GETS_PER_KEY]: by default, this reads nearly every page of the working set.
use_hot_set() {
    vxc -q --timeout "${hang_seconds}s" bench --op map-get --no-fill --keys $HOT_KEYS --value-size "$VALUE_SIZE" \
        --count $((${1:-6} * HOT_KEYS)) >/dev/null || give_up 'read the working set'
}

# reads_again_at_most PERCENT WHAT KIB: the node had read KIB before.
reads_again_at_most() {
    local percent=$((100 * ($(read_kib "${member_pids[1]}") - $3) / HOT_KIB))
    check "$2: at most $1% of the working set is read again ($percent%)" test $percent -le "$1"
}

# survives WHAT COMMAND…: no request reads the working set meanwhile, which is the hardest case.
survives() {
    local before
    use_hot_set
    check "$1 succeeds" in_cgroup node "${@:2}"
    before=$(read_kib "${member_pids[1]}")
    use_hot_set
    reads_again_at_most 10 "$1" "$before"
}

# stays_beside_other_files PERCENT WHAT: a process in the cgroup reads four times the limit, in parts.
stays_beside_other_files() {
    local before at
    use_hot_set
    before=$(read_kib "${member_pids[1]}")
    for at in $(seq 0 16 $((4 * LIMIT_MIB - 1))); do
        (
            echo $BASHPID >"$(cgroup_path node memory)/cgroup.procs"
            exec dd if="$work/other" of=/dev/null bs=1M skip="$at" count=16 status=none
        )
        use_hot_set 2
    done
    reads_again_at_most "$1" "$2" "$before"
}

# shellcheck disable=SC2317 # called by survives
{
    discarding() {
        "$@" >/dev/null
    }

    # rewrite ROUNDS: each changes about a tenth of the working set's pages. Many more than 20 during a snapshot would
    # double the file, and a compaction would then replace it.
    rewrite() {
        local PATH=${PATH#*:} # outside the cgroup
        for _ in $(seq "$1"); do
            vxc -q --timeout "${hang_seconds}s" bench --op map-put --no-fill --keys "$HOT_KEYS" \
                --value-size "$VALUE_SIZE" --pipeline 16 --count $((HOT_KEYS / 30)) >/dev/null || return
            vxc -q --timeout "${hang_seconds}s" status --checkpoint >/dev/null || return
        done
    }

    snapshot_after_writes() {
        rewrite 8 && vxc -q snapshot save "$work/snapshot"
    }

    snapshot_beside_writes() {
        vxc -q snapshot save "$work/snapshot-2" &
        rewrite 20 && wait $!
    }

    catch_up() {
        PATH=${PATH#*:} member_start 2 --join "$VERTX_CLUSTER_ENDPOINTS" # outside the cgroup
        vxc -q member add "127.0.0.1:${member_ports[2]}" --id 2 --standby --no-wait >/dev/null &&
            wait_until $((4 * hang_seconds)) member_said image_installed 2
    }

    restart() {
        kill "${member_pids[1]}" && wait "${member_pids[1]}" && member_start 1
    }

    has_advice() { # true|false: MADV_RANDOM, on the state file
        [ "$(awk '/data\.mdb$/ { found = 1 } found && /^VmFlags/ { print / rr / ? "true" : "false"; exit }' \
            "/proc/${member_pids[1]}/smaps")" = "$1" ]
    }
}

# refill KEYS INCOMPRESSIBLE_MB: outside the cgroup, and then starts the node in it with an empty page cache.
refill() {
    local key
    member_start 1
    fill_randomly "$1" "$VALUE_SIZE"
    for key in $(seq "$2"); do
        printf '{"key":"%s","value":"%s"}\n' "$key" "$(head -c 750000 /dev/urandom | base64 -w 0)"
    done | vxc -q map import incompressible -
    kill "${member_pids[1]}" && wait "${member_pids[1]}"
    evict "$work/1"
    in_cgroup node member_start 1
}

member_ports=([1]="$(free_port)" [2]="$(free_port)")
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${member_ports[1]}
cgroup_create node
cgroup_limit_memory node $LIMIT_MIB
truncate -s $((4 * LIMIT_MIB))M "$work/other" # holes are cached like data

# ---- a state that fits ----

refill $HOT_KEYS 1
check 'the log names the limit and its source' \
    member_said "memory_limit .*limit_mib=$LIMIT_MIB limited_by=\"$(cgroup_path node memory)/memory\." 1
stays_beside_other_files 2 'a state that fits, beside other files'
cgroup_limit_memory node 48
check 'a lower limit disables the read-ahead' wait_until "$hang_seconds" has_advice true
cgroup_limit_memory node $LIMIT_MIB
check 'a higher limit enables it again' wait_until "$hang_seconds" has_advice false
member_kill 1
rm -r "$work/1"

# ---- a larger state ----

refill $((5 * HOT_KEYS)) 100 # a file of about three times the limit
survives 'a snapshot after writes' snapshot_after_writes
survives 'a snapshot beside writes' snapshot_beside_writes
survives 'the verification of the snapshot' discarding vxc snapshot verify "$work/snapshot"
survives 'a dump beside the node, with its verification' discarding vxc dump --data "$work/1"
survives 'a restart, with its verification' restart
survives 'the catch-up of a new member' catch_up
stays_beside_other_files 25 'a larger state, beside other files'
finish
