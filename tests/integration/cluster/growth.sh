#!/usr/bin/env bash
# Nodes that have each stored data alone, and are then configured as one cluster.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/discover.sh
. "$(dirname "$0")/../../lib/discover.sh"

declare -A index=([a]=0 [b]=1 [c]=2)
mapfile -t ports < <(free_ports 3)
address_of() { echo "127.0.0.1:${ports[${index[$1]}]}"; }
discover=(--discover "$(address_of a),$(address_of b),$(address_of c)")

is_withheld() { # LABEL ARGUMENT…
    ! at "$@" --timeout 1s 2>"$work/error" && cat "$work/error" && grep -q 'pin this cluster' "$work/error"
}
begin_again() {
    wipe a b c
    cp -r "$work/alone" "$work/a"
}

for label in a b; do
    start $label
    at $label map put m k "$label" || give_up 'a single node stores data'
done
id=$(cluster_id a)
handle=$(at a -q lock acquire job --lease 10m | cut -f 2)
crash a b
cp -r "$work/a" "$work/alone"

for label in a b; do start $label "${discover[@]}" --expect 3; done
for label in a b; do
    check "node $label logs that it waits" logs $label majority_awaited
    check 'it grants no lock, and names the remedy' is_withheld $label lock acquire other --no-wait
done
check 'it accepts no write' is_withheld a map put m k new
check 'it resumes no session' is_withheld a lock release job "$handle"
equal 'it lets no application read' -5 "$(PYTHONPATH=$repository/tests/lib python3 -c '
import sys, wire
print(wire.Connection(sys.argv[1], namespace="").ask("map_get", map="m", key="k").code)' "$(address_of a)")"
equal 'vxc check reports it' majority_awaited \
    "$(at a check -o json | jq -r '.findings[].name | select(. == "majority_awaited")')"
check 'an operator lists the members' at b member list
check 'saves a snapshot' at b snapshot save "$work/b.snap"
equal 'and exports a map' b "$(at b map export m | jq -r .value)"
check 'or a namespace' at b namespace export ''

wipe b
start b "${discover[@]}" --expect 3
check 'with a second node, the cluster serves' at a map put m k new
crash a b
start a "${discover[@]}" --expect 5
start b "${discover[@]}" --expect 5
equal 'and keeps serving when it is to grow further' new "$(at 'a b' map get m k)"
check 'also writes' at 'a b' map put m k newer

begin_again
for label in a b; do start $label "${discover[@]}" --expect 5; done
check 'a second node of five stays a standby' has_members a 1 1
crash a
start a "${discover[@]}" --expect 5
check 'and is no majority, also after a restart' is_withheld a map put m k new
start c "${discover[@]}" --expect 5
check 'a third one is' at a map put m k new

begin_again
start a "${discover[@]}" --expect 3 --cluster-id "$id"
check 'a pinned node serves alone' at a map put m k new
wipe a
vxc -q snapshot restore "$work/b.snap" --data "$work/a" >/dev/null
start a "${discover[@]}" --expect 3
check 'so does a restored one' at a map put m k new
finish
