#!/bin/bash
# Fencing tokens rise over all restores: of older and of newer snapshots, alone and as a cluster, with
# clocks that are wrong. Each restored node is asked for a token, which must be above all before it.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

highest=0 # token that was ever given
clock=0   # seconds by which the clock of the programs is wrong

wrongly() { # COMMAND…: with that clock
    env LD_PRELOAD=wrong_clock.so WRONG_CLOCK_S="$clock" "$@"
}

token() {
    # shellcheck disable=SC2016 # the command expands it
    vxc lock run l -- sh -c 'echo "$VERTX_CLUSTER_FENCING_TOKEN"'
}

rises() { # WHAT: the next token of the node that runs
    local given
    given=$(token)
    if [ "${given:-0}" -gt "$highest" ]; then
        ok "$1: tokens rise"
        highest=$given
    else
        not_ok "$1: tokens rise" "before: $highest" "now:    $given"
    fi
}

restored() { # DATA FILE [OPTION…]
    local data=$work/$1 file=$work/$2
    shift 2
    wrongly vxc -q snapshot restore "$file" --data "$data" "$@" >"$work/out" 2>&1 ||
        give_up "$data is restored" "$(cat "$work/out")"
}

begun() { # DATA [OPTION…]
    local data=$work/$1
    shift
    VXC_NODE_WRAPPER="env LD_PRELOAD=wrong_clock.so WRONG_CLOCK_S=$clock" node_start "$data" "$@"
}

saved() { # FILE
    vxc -q snapshot save "$work/$1" >/dev/null 2>&1 || give_up "$1 is saved"
}

one() { # WHAT DATA FILE [OPTION…]: restored, begun, asked for a token, and stopped
    local what=$1 data=$2
    shift 2
    restored "$data" "$@"
    begun "$data"
    rises "$what"
    node_stop
}

end_all() { # of the three nodes
    kill -9 "${pids[@]}"
    wait "${pids[@]}"
    pids=()
} 2>/dev/null

mapfile -t ports < <(free_ports 4)

# ---- the clock is right ----

begun old
rises 'a new node'
saved first.snap
for _ in 1 2 3 4 5; do token >/dev/null; done
rises 'a node that goes on after its snapshot'
node_stop
one 'alone' a1 first.snap
one 'the same snapshot again' a2 first.snap
one 'as a cluster' a3 first.snap --initial-cluster "1=127.0.0.1:${ports[0]}"
one 'as a cluster of another list' a4 first.snap --initial-cluster "1=127.0.0.1:${ports[1]}"
one 'alone, after a cluster' a5 first.snap
restored b1 first.snap --initial-cluster "1=127.0.0.1:${ports[0]}"
restored b2 first.snap
begun b2
rises 'what was restored last and is begun first'
saved second.snap
rises 'that one goes on'
node_stop
begun b1
rises 'what was restored first and is begun last'
node_stop
begun b1
rises 'its second start'
node_stop
one 'a snapshot of what was restored' b3 second.snap
one 'the older snapshot after it' b4 first.snap

# ---- several nodes, and any of them may be the first primary ----

list=1=127.0.0.1:${ports[1]},2=127.0.0.1:${ports[2]},3=127.0.0.1:${ports[3]}
for id in 3 1 2; do restored "c$id" second.snap --node-id "$id" --initial-cluster "$list"; done
pids=()
# shellcheck disable=SC2016 # evaluated at the end
at_exit 'for pid in "${pids[@]}"; do kill -9 "$pid" 2>/dev/null; done'
for id in 1 2; do # the third one, whose entry is of the latest term, comes later
    vxcd --data "$work/c$id" --node-id "$id" >"$work/log$id" 2>&1 --port "${ports[$id]}" &
    pids+=($!)
done
VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}
rises 'two of three nodes'
vxcd --data "$work/c3" --node-id 3 --port "${ports[3]}" >"$work/log3" 2>&1 &
pids+=($!)
caught_up() { [ "$(vxc -e "127.0.0.1:${ports[3]}" status -o json | jq .applied_index)" -ge "$1" ]; }
index=$(vxc map put m k v -o json | jq .index)
check 'the third one follows them' eventually caught_up "$index"
{ kill -9 "${pids[0]}" && wait "${pids[0]}"; } 2>/dev/null
rises 'after the end of one of them'
saved third.snap
end_all

# ---- the clock is wrong ----

clock=-86400
one 'a clock a day behind' d1 third.snap
one 'the same again' d2 third.snap
one 'the oldest snapshot' d3 first.snap
clock=-315360000
one 'a clock ten years behind' d4 third.snap
one 'the same again' d5 third.snap --initial-cluster "1=127.0.0.1:${ports[0]}"
clock=0
one 'the clock is right again' d6 first.snap
clock=315360000
one 'a clock ten years ahead' d7 second.snap
clock=0
one 'the clock is right again' d8 first.snap
restored e1 first.snap
clock=-315360000
begun e1
rises 'a clock that jumped back between restore and start'
node_stop
finish
