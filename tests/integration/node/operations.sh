#!/bin/bash
# operations.md, recovery.md and backup.md in docs/operators, word by word: their commands are looked up in the pages and
# run as they stand there, for machines with the pages' addresses in a network of their own.
# shellcheck disable=SC2016 # most words here are read by eval
if [ "${OPERATIONS_INSIDE:-}" != yes ]; then
    OPERATIONS_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"

pages=("$repository"/docs/operators/{operations,recovery,backup}.md)
ip link set lo up || give_up 'a network of its own' 'this test needs root and ip'
for id in 1 2 3 4 5 9; do
    ip address add "10.0.0.$id/32" dev lo
    mkdir -p "$work/machine$id/lib" # where its people work, and its /var/lib
done

# A short stall of the machine must not cause an election during a membership change.
export VERTX_CLUSTER_ELECTION_TIMEOUT=3s VERTX_CLUSTER_HEARTBEAT=100ms

pids=()
at_exit 'kill -9 "${pids[@]}" 2>/dev/null; wait'

# says COMMAND: a page has it, as a line or as the beginning of one with a remark.
says() {
    grep -qF -- "\$ $1" "${pages[@]}" || give_up 'the pages have every command' "not there: $1"
}

# follow COMMAND: as the page has it.
follow() {
    says "$1"
    eval "$1"
}

# begin ID COMMAND: on that machine, for good.
begin() {
    (cd "$work/machine$1" && eval "exec $2") >>"$work/machine$1/log" 2>&1 &
    pids[$1]=$!
}

# at ID COMMAND [exec]: on that machine, in its folder and with a /var/lib of its own; exec: in the place of
# this shell, so that its process is the command's.
at() {
    ${3:-} unshare --mount sh -c 'mount --bind "$1/lib" /var/lib && cd "$1" && eval "$2"' sh "$work/machine$1" "$2"
}

end() { # SIGNAL ID
    kill "-$1" "${pids[$2]}"
    wait "${pids[$2]}" 2>/dev/null
}

members_are() { # JQ-CONDITION
    vxc --timeout 2s member list -o json 2>/dev/null | jq -e "$1" >/dev/null
}

all_are_up() { # COUNT
    members_are "length == $1 and all(.[]; .role == \"primary\" or (.silent_ms // 9999) < 1000) and
        all(.[]; .role != \"standby\") and (map(.match_index) | max - min) == 0"
}

# ---- Create a cluster ----

cd "$work/machine1" || exit
follow 'NODES=10.0.0.1,10.0.0.2,10.0.0.3'
(umask 077 && openssl rand -hex 32 >secret)
vxc -q cert init certs
for id in 2 3 4 9; do cp -pr secret certs "$work/machine$id"; done
first='vxcd --data d --host 10.0.0.1 --discover $NODES --expect 3 --tls certs/node --secret-file secret --require-auth'
says "$first"
command_of() { # ID: the same with its own id and host
    sed "s/--node-id 1/--node-id $1/; s/10\.0\.0\.1/10.0.0.$1/g" <<<"$first"
}
for id in 1 2 3; do begin "$id" "$(command_of $id)"; done
cd "$work/machine9" || exit
follow "export VERTX_CLUSTER_ENDPOINTS=10.0.0.1:7400,10.0.0.2:7400,10.0.0.3:7400"
follow "export VERTX_CLUSTER_CLIENT_TLS=certs/admin"
check 'three nodes discover each other' wait_until "$hang_seconds" all_are_up 3

# ---- Pin the cluster id, and replace a member ----

pin='ID=$(vxc -e 10.0.0.1:7400 --tls certs/admin status -o json | jq -r .cluster_id)'
follow "$pin"
first='vxcd --data d --host 10.0.0.1 --discover $NODES --expect 3 --tls certs/node --secret-file secret --require-auth --cluster-id $ID'
says "$first"
end TERM 3
rm -r "$work/machine3/d"
check 'a lost member is removed' wait_until "$hang_seconds" follow 'vxc member remove 3 --yes'
begin 3 "$(command_of 3)"
check 'an empty node takes its place' wait_until "$hang_seconds" all_are_up 3

# ---- Change all addresses ----

for id in 1 2 3; do end TERM "$id"; done
NODES=10.0.0.1:7410,10.0.0.2:7410,10.0.0.3:7410
for id in 1 2 3; do begin "$id" "$(command_of "$id") --port 7410"; done
moved() { VERTX_CLUSTER_ENDPOINTS=$NODES all_are_up 3; }
check 'the members find each other at new addresses' wait_until "$hang_seconds" moved
for id in 1 2 3; do
    end KILL "$id"
    rm -r "$work/machine$id/d"
done

# ---- Static member list ----

follow 'LIST=1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400'
first='vxcd --data d --node-id 1 --host 10.0.0.1 --tls certs/node --initial-cluster $LIST --secret-file secret --require-auth'
says "$first"
for id in 1 2 3; do begin "$id" "$(command_of $id)"; done
check 'three nodes with a static list are a cluster' wait_until "$hang_seconds" all_are_up 3
follow "$pin"
first+=' --cluster-id $ID'

# ---- Restart a member, with the pin and without the list ----

for id in 1 2 3; do
    end TERM "$id"
    begin "$id" "$(command_of "$id" | sed 's/ --initial-cluster $LIST//')"
    wait_until "$hang_seconds" all_are_up 3 || not_ok "node $id restarts without the list" "$(tail -n 5 "$work/machine$id/log")"
done
for id in 1 2 3; do end TERM "$id"; done
for id in 1 2 3; do begin "$id" "$(command_of "$id" | sed 's/ --initial-cluster $LIST//')"; done
check 'all restart without the list' wait_until "$hang_seconds" all_are_up 3

# ---- Check the cluster, and transfer the primary role ----

check 'status' wait_until "$hang_seconds" follow 'vxc status'
check 'member list' follow 'vxc member list'
clusters() { follow "vxc status -o json | jq -c '.members[] | {address, role, cluster_id}'"; }
equal 'all members are of the pinned cluster' "$ID" "$(clusters | jq -r .cluster_id | sort -u)"
check 'status --checkpoint' follow 'vxc status --checkpoint'
transfers() { # a stall can abort the transfer or cause another election
    members_are '.[1].role == "primary"' ||
        { follow 'vxc member transfer 2' && members_are '.[1].role == "primary"'; }
}
check 'member transfer makes node 2 the primary' wait_until "$hang_seconds" transfers

# ---- Replace a member ----

end KILL 3
lost() { members_are '.[2].silent_ms > 3000'; }
check 'the third one is lost' wait_until "$hang_seconds" lost
(follow 'vxc member add 10.0.0.4:7400' >printed 2>said) &
add=$!
wait_until "$hang_seconds" test -s printed || give_up 'a command is printed' "$(cat said)"
check 'the new member inherits the pin' grep -q -- "--cluster-id $ID" printed
check 'and --require-auth' grep -q -- --require-auth printed
begin 4 "$(cat printed)"
wait "$add" || not_ok 'the new node becomes a voter' "$(cat said "$work/machine4/log")"
check 'the old one is removed' follow 'vxc member remove 3 --yes'
export VERTX_CLUSTER_ENDPOINTS=10.0.0.1:7400,10.0.0.2:7400,10.0.0.4:7400
check 'three again' wait_until "$hang_seconds" all_are_up 3

# ---- Backup and restore ----

vxc map put kept k v
vxc -n shop counter add orders 17 >/dev/null
vxc map put sessions s1 'somebody is here'
check 'a backup is saved' follow 'vxc snapshot save backup-$(date +%F).snap'
mv backup-*.snap backup-2030-01-31.snap
check 'and verified' follow 'vxc snapshot verify backup-2030-01-31.snap'
check 'and restored' follow 'vxc snapshot restore backup-2030-01-31.snap --data d2'
says 'vxcd --data d2 --port 7410 --tls certs/node --require-auth'
begin 9 'vxcd --data d2 --port 7410 --tls certs/node --require-auth'
check 'the restored node has it' test "$(vxc -e 127.0.0.1:7410 map get kept k)" = v
vxc --yes map destroy sessions
check 'one map comes out of the backup' \
    follow 'vxc map export sessions --snapshot backup-2030-01-31.snap | vxc map import sessions -'
equal 'as it was' 'somebody is here' "$(vxc map get sessions s1)"
vxc -n shop counter add orders 1 >/dev/null
check 'one namespace comes out of the backup' \
    follow 'vxc namespace export shop --snapshot backup-2030-01-31.snap | vxc namespace import shop - --replace --yes'
equal 'with its counter' 17 "$(vxc -n shop counter get orders)"

# ---- Quorum loss ----

for id in 2 4; do end KILL "$id"; done
nobody_leads() {
    vxc --timeout 1s status >/dev/null 2>&1
    [ $? -eq 3 ]
}
check 'two of three are lost, and nobody is primary' wait_until "$hang_seconds" nobody_leads
end TERM 1
mv "$work/machine1/d" "$work/machine1/lib/vertx-cluster" # the page has it there
save='vxc snapshot save rest.snap --data /var/lib/vertx-cluster'
says "$save"
check 'the files of the one that is left are saved' at 1 "$save"
aside='mv /var/lib/vertx-cluster/* "$(mktemp -d /var/lib/vertx-cluster.lost-XXXX)"'
says "$aside"
at 1 "$aside"
export LIST=1=10.0.0.1:7400,4=10.0.0.4:7400,5=10.0.0.5:7400
for id in 1 4 5; do # two are restored with flags, one with a configuration file
    [ "$id" -eq 1 ] || cp -pr "$work/machine1/"{rest.snap,secret,certs} "$work/machine$id"
    restore="vxc snapshot restore rest.snap --data /var/lib/vertx-cluster --node-id $id --initial-cluster \$LIST"
    if [ "$id" -eq 5 ]; then
        printf '%s\n' 'data = /var/lib/vertx-cluster' 'node-id = 5' 'host = 10.0.0.5' 'tls = certs/node' \
            'secret-file = secret' 'require-auth = true' "initial-cluster = $LIST" "cluster-id = $ID" \
            >"$work/machine5/vxcd.conf"
        restore='vxc snapshot restore rest.snap --config vxcd.conf'
        says "$restore"
    fi
    check "machine $id restores them" at "$id" "$restore 2>said"
    [ "$id" -ne 5 ] ||
        sed -i "s/^cluster-id.*/$(grep -o 'cluster-id = .*' "$work/machine5/said")/" "$work/machine5/vxcd.conf"
    start=$(sed -n 's/^vxc: start it: //p' "$work/machine$id/said")
    (at "$id" "exec $start" exec) >>"$work/machine$id/log" 2>&1 &
    pids[id]=$!
done
export VERTX_CLUSTER_ENDPOINTS=10.0.0.1:7400,10.0.0.4:7400,10.0.0.5:7400
check 'they are a new cluster' wait_until "$hang_seconds" all_are_up 3
check 'member list of the new cluster' \
    follow 'vxc -e 10.0.0.1:7400,10.0.0.4:7400,10.0.0.5:7400 member list'
equal 'it has what the old one had' v "$(vxc map get kept k)"

# ---- Restore ----

says 'CONF=/etc/vertx-cluster/vxcd.conf'
export CONF=vxcd.conf # each machine has its own

# on IDS COMMAND [MORE]: as the page has it, on these machines.
on() {
    says "$2"
    for id in $1; do at "$id" "$2${3:-}" || return; done
}

# restore IDS: the procedure, in which these machines get the snapshot. `formation ID` prints the options that differ.
restore() {
    vxc map put kept k 'after the backup'
    pinned=$(vxc status -o json | jq -r .cluster_id)
    for id in 1 4 5; do
        printf '%s\n' 'data = /var/lib/vertx-cluster' "host = 10.0.0.$id" 'port = 7400' 'tls = certs/node' \
            'secret-file = secret' 'require-auth = true' "$(formation "$id")" "cluster-id = $pinned" \
            >"$work/machine$id/vxcd.conf"
    done
    for id in $1; do cp backup-2030-01-31.snap "$work/machine$id"; done
    check "the backup is verified on $1" on "$1" 'vxc snapshot verify backup-2030-01-31.snap'
    says 'systemctl stop vertx-cluster'
    for id in 1 4 5; do end TERM "$id"; done
    check 'the data is moved aside' \
        on '1 4 5' 'mv /var/lib/vertx-cluster/* "$(mktemp -d /var/lib/vertx-cluster.before-XXXX)"'
    check 'the dry run succeeds' on "$1" 'vxc snapshot restore backup-2030-01-31.snap --config $CONF --dry-run'
    repin='sed -i "s/^cluster-id *=.*/cluster-id = ${ID:?}/" $CONF'
    says "$repin"
    check 'the restore succeeds' \
        on "$1" 'ID=$(vxc snapshot restore backup-2030-01-31.snap --config $CONF -o json | jq -r .cluster_id)' " && $repin"
    for id in 1 4 5; do # the other nodes get the same id
        [[ $1 == *$id* ]] || sed -i "s/^cluster-id.*/$(grep ^cluster-id "$work/machine1/$CONF")/" "$work/machine$id/$CONF"
    done
    says 'systemctl start vertx-cluster'
    for id in 1 4 5; do
        (at "$id" 'exec vxcd --config $CONF' exec) >>"$work/machine$id/log" 2>&1 &
        pids[id]=$!
    done
    check 'the nodes are one cluster again' wait_until "$hang_seconds" all_are_up 3
    check 'member list of the restored cluster' follow 'vxc --timeout 30s member list'
    equal 'it has the data of the backup' v "$(vxc map get kept k)"
}

formation() { printf '%s\n' "node-id = $1" "initial-cluster = $LIST"; }
restore '1 4 5'
formation() { printf '%s\n' 'discover = 10.0.0.1,10.0.0.4,10.0.0.5' 'expect = 3'; }
restore 1
finish
