#!/bin/bash
# Two of three members are lost for good. The files of the third one give a snapshot, with all that it
# knew, and from that a new cluster begins.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../cluster/patient.sh
. "$(dirname "$0")/../../cluster/patient.sh"

token() {
    # shellcheck disable=SC2016 # the command expands it
    vxc lock run l -- sh -c 'echo "$VERTX_CLUSTER_FENCING_TOKEN"'
}

files() { # FOLDER: what is in it, to the byte
    (cd "$1" && find . -type f -exec sha256sum {} + | sort)
}

refuses() { # STATUS TEXT COMMAND…
    local expected=$1 text=$2 status=0
    shift 2
    "$@" >"$work/out" 2>&1 || status=$?
    cat "$work/out"
    [ "$status" -eq "$expected" ] && grep -qF -- "$text" "$work/out"
}

members_begin 3
seq -f %04g 2000 | jq -Rc '{key: "key\(.)", value: "value\(.)"}' >"$work/in.jsonl"
vxc map import m "$work/in.jsonl" || give_up 'entries are written'
old_token=$(token)
index=$(vxc map put last k v -o json | jq .index)
eventually members_agree || give_up 'all members have all'

check 'a running node is not saved by its files' refuses 5 'is in use by a node (pid' \
    vxc snapshot save "$work/s.snap" --data "$work/1"
for id in 1 2 3; do member_kill "$id"; done
rm -rf "${work:?}/2" "${work:?}/3"

# ---- the snapshot ----

before=$(files "$work/1")
check 'the files of the third one give a snapshot' vxc snapshot save "$work/s.snap" --data "$work/1"
equal 'they are as they were' "$before" "$(files "$work/1")"
check 'it is whole' vxc snapshot verify "$work/s.snap"
check 'it ends with the log' [ "$(vxc snapshot inspect "$work/s.snap" -o json | jq .index)" -ge "$index" ]
cp -r "$work/1" "$work/copy"
rm -rf "$work/copy/lock" "$work/copy/node"
check 'a copy without lock and node gives one, too' vxc snapshot save "$work/copy.snap" --data "$work/copy"
check 'with the same rows' [ -z "$(vxc snapshot diff "$work/s.snap" "$work/copy.snap")" ]

# ---- the new cluster ----

list=1=127.0.0.1:${member_ports[1]},2=127.0.0.1:${member_ports[2]},3=127.0.0.1:${member_ports[3]}
mv "$work/1" "$work/survivor"
for id in 1 2 3; do
    check "node $id begins anew" \
        vxc snapshot restore "$work/s.snap" --data "$work/$id" --node-id "$id" --initial-cluster "$list"
done
for id in 1 2 3; do member_start "$id"; done
check 'the new cluster can be written to' eventually vxc map put last k2 v2
vxc map export m >"$work/out.jsonl"
check 'it has all entries' cmp "$work/in.jsonl" "$work/out.jsonl"
equal 'the last one too' v "$(vxc map get last k)"
check 'fencing tokens rise' [ "$(token)" -gt "$old_token" ]
finish
