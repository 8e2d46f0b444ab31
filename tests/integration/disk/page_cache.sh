#!/bin/bash
# Passes over a state that exceeds a real memory limit read it about once, and a catch-up leaves few dirty pages.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../lib/cgroup.sh
. "$(dirname "$0")/../../lib/cgroup.sh"
use_hang_timeout

# reads_at_most WHAT PERCENT KIB
reads_at_most() {
    local percent=$((100 * $3 / file_kib))
    check "$1 reads at most $2% of the state file ($percent%)" test $percent -le "$2"
}

cgroup_create small
cgroup_limit_memory small 48
node_start "$work/data"
fill_randomly 80000
node_stop
file_kib=$(($(stat -c %s "$work/data/state/data.mdb") / 1024))
evict "$work/data/log"
node_start "$work/data"
log_kib=$(read_kib "$node")
node_stop

evict "$work/data"
in_cgroup small node_start "$work/data"
before=$(read_kib "$node")
reads_at_most 'beside the Raft log, a start' 150 $((before - log_kib))
check 'a snapshot is saved' vxc -q snapshot save "$work/snapshot"
reads_at_most 'it' 200 $(($(read_kib "$node") - before))
node_stop

before=$(read_kib $$)
equal 'an offline dump is complete' 80000 "$(in_cgroup small vxc dump --data "$work/data" | grep -c key:0)"
reads_at_most 'with its verification, it' 350 $(($(read_kib $$) - before))
rm -r "$work/data" "$work/snapshot"

# ---- a catch-up; without a memory limit, because that also limits dirty pages ----

cgroup_create sender
cgroup_create receiver
member_ports=([1]="$(free_port)" [2]="$(free_port)")
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${member_ports[1]}
in_cgroup sender member_start 1
for key in $(seq 150); do # enough for the Raft log to be truncated
    printf '{"key":"%s","value":"%s"}\n' "$key" "$(head -c 750000 /dev/urandom | base64 -w 0)"
done | vxc -q map import incompressible -
vxc -q status --checkpoint >/dev/null
in_cgroup receiver member_start 2 --join "$VERTX_CLUSTER_ENDPOINTS"
vxc -q member add "127.0.0.1:${member_ports[2]}" --id 2 --no-wait >/dev/null
stats=("$(cgroup_path sender memory)/memory.stat" "$(cgroup_path receiver memory)/memory.stat")

# shellcheck disable=SC2317 # called by wait_until
is_installed() {
    awk '/^(file_)?dirty / { print int($2 / 1e6) }' "${stats[@]}" >>"$work/dirty"
    member_said image_installed 2
}
check 'a new member installs a snapshot' wait_until "$hang_seconds" is_installed
dirty=$(sort -n "$work/dirty" | tail -n 1)
check "each side has at most 64 MB dirty ($dirty MB)" test "$dirty" -le 64
finish
