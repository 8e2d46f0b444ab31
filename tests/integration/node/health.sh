#!/bin/bash
# What has to be looked at is said once when it begins and once when it ends: a member that stands still, a process that
# reads an old state and keeps the file of the node growing, a disk that becomes slow.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

says() { # LOG EVENT TIMES
    [ "$(grep -c " $2 " "$1")" = "$3" ]
}

# ---- members ----

ports=('' "$(free_port)" "$(free_port)" "$(free_port)")
members=1=127.0.0.1:${ports[1]},2=127.0.0.1:${ports[2]},3=127.0.0.1:${ports[3]}
pids=('')
for id in 1 2 3; do
    vxcd --data "$work/$id" --node-id $id --port "${ports[id]}" --initial-cluster "$members" "${stable[@]}" \
        >"$work/log$id" 2>&1 &
    pids[id]=$!
    at_exit "kill -9 ${pids[id]} 2>/dev/null"
done
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}
vxc map put m k v || give_up 'a cluster of three takes a value'
primary=$(primary_id)
still=$((primary % 3 + 1))
of_member() { # CHECK EVENT OPPOSITE: applied to the primary's lines about the stopped member
    "$1" <(grep -w "member=$still" "$work/log$primary") "$2" "$3"
}
kill -STOP "${pids[still]}"
check 'the primary says that a member is silent' wait_until "$hang_seconds" \
    of_member last_event_is member_silent member_heard
check 'it names the member' grep -q "member_silent .*member=$still " "$work/log$primary"
nap 3 # nothing more is said, however long it lasts
kill -CONT "${pids[still]}"
check 'it says when the member is heard again' wait_until "$hang_seconds" \
    of_member last_event_is member_heard member_silent
check 'each was said once' of_member events_alternate member_silent member_heard
for id in 1 2 3; do kill -9 "${pids[id]}"; done
wait 2>/dev/null

# ---- a reader that stands still ----

node_start "$work/data"
load() { # entries written anew, so that each commit frees pages
    vxc -q bench --op map-put --keys 10000 --value-size 1000 --count 20000 --no-fill >/dev/null 2>&1
}
load
state_has_all() {
    [ "$(status_value applied_index)" = "$(status_value lmdb_applied_index)" ]
}
wait_until "$hang_seconds" state_has_all
mkfifo "$work/pipe"
exec 8<>"$work/pipe"
unshare --pid --fork --kill-child vxc dump --data "$work/data" >"$work/pipe" 2>/dev/null & # in a container
container=$!
at_exit "kill -9 $container 2>/dev/null"
is_named() {
    load
    nap 1 # the node checks once a second
    says "$node_log" reader_pins 1
}
check 'a process that pins pages is named' wait_until "$hang_seconds" is_named
read -r reader _ <"/proc/$container/task/$container/children"
check 'with its program and the id that it has here' grep -q "reader_pins .*pid=$reader program=\"vxc\"" "$node_log"
kill -9 "$container"
check 'its end is said too' wait_until "$hang_seconds" says "$node_log" reader_gone 1
node_stop

# ---- a disk that becomes slow ----

VXC_NODE_WRAPPER="env LD_PRELOAD=slow_flush.so SLOW_FLUSH_MS=900 SLOW_FLUSH_WHILE=$work/slow" \
    node_start "$work/data"
touch "$work/slow"
vxc map put m k slow
check 'slow flushes are told' wait_until "$hang_seconds" grep -q ' disk_slow ' "$node_log"
status_says_slow() {
    vxc map put m k slow && [[ "$(status_value trouble)" = *'slow disk: '* ]]
}
check 'the status says it as well' wait_until "$hang_seconds" status_says_slow
rm "$work/slow"
check 'so is their end' wait_until "$hang_seconds" last_event_is "$node_log" disk_well disk_slow
check 'each was told once' events_alternate "$node_log" disk_slow disk_well
node_stop
finish
