#!/bin/bash
# An offline command prints the state of one moment or fails, whatever a node does meanwhile.
if [ "${DUMP_INSIDE:-}" != yes ]; then
    DUMP_INSIDE=yes exec unshare --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout
cd "$work" || exit
mkfifo pipe
entries=3000 # more than one page of a dump
version=0
remedy='vxc dump (without --data)'

# rewrite: replaces every value, in enough commits for LMDB to reuse its pages.
rewrite() {
    local count
    for count in 300 1000 100 "$entries"; do
        version=$((version + 1))
        seq "$count" | awk -v v="$version" '{ printf "{\"key\":\"%05d\",\"value\":\"%0500d\"}\n", $1, v }' |
            vxc -q map import m - || give_up 'the node takes writes'
        vxc -q status --checkpoint >/dev/null 2>&1
    done
}

# start_dump DIRECTORY: it blocks after its first line. `expected` has the rest.
start_dump() {
    vxc dump --data "$1" | grep '"db":"maps"' >expected
    vxc dump --data "$1" >pipe 2>err &
    dump=$!
    exec 8<pipe
    read -r -u 8 _ || give_up 'the dump starts' "$(cat err)"
}

# dump_ends STATUS: it prints only correct rows, and all of them if it succeeds.
dump_ends() {
    local status=0
    grep -a '"db":"maps"' <&8 >actual
    wait "$dump" || status=$?
    echo "status $status, $(wc -l <actual) rows: $(cat err)"
    [ "$status" = "$1" ] || return
    case $1 in
    0) cmp actual expected && [ "$(wc -l <actual)" -ge "$entries" ] ;;
    5) cmp -n "$(($(wc -c <actual) - 1))" actual expected && grep -F "$remedy" err ;;
    esac
}

# fails STATUS TEXT COMMAND…
fails() {
    local status=0
    "${@:3}" >"${output:-out}" 2>err || status=$?
    echo "status $status: $(cat err)"
    [ "$status" = "$1" ] && grep -qF -e "$2" err
}

node_start data
rewrite
mkdir volume
mount --bind -o ro data volume || give_up 'a read-only mount' 'this test needs root'
at_exit 'umount -l volume'

# ---- a writable directory ----

# Suspends the dump whenever it maps data.mdb or asks for its size, as the verification does after reading the meta page.
dump_in_steps() {
    local tracer resumed=0 stopped
    : >trace
    strace -f -o trace -P "$work/data/state/data.mdb" -e trace=%fstat,mmap -e inject=%fstat,mmap:signal=STOP \
        "$VXC_BIN/vxc" dump --data "$work/data" >out &
    tracer=$!
    until process_has_exited "$tracer"; do
        mapfile -t stopped < <(awk '/stopped by SIGSTOP/ { print $1 }' trace)
        if [ "${#stopped[@]}" -gt "$resumed" ]; then
            # Only the verification runs in a child.
            [ "${stopped[resumed]}" = "$(pgrep -P "$tracer")" ] || rewrite
            kill -CONT "${stopped[resumed++]}"
        fi
        nap 0.01
    done
    wait "$tracer"
}
before=$version
check 'commits during the verification are not corruption' dump_in_steps
check 'there were such commits' [ "$version" -gt "$before" ]
equal 'the dump has their values' "$entries" "$(grep -c "000$version\"" out)"

start_dump data
rewrite
node_kill
node_start data
rewrite
check 'a dump survives commits and a restart' dump_ends 0

start_dump data
rewrite
node_stop
mkdir compacted && mdb_copy -c data/state compacted && rm -r data/state && mv compacted data/state
node_start data
rewrite
check 'and the replacement of the state, as by a compaction or a snapshot' dump_ends 0

# ---- a node with another lock file ----

start_dump data
rewrite
node_stop
rm data/state/lock.mdb
node_start data
rewrite
check 'a dump fails if the node replaces lock.mdb' dump_ends 5

rm data/state/lock.mdb
check 'it refuses a node whose lock.mdb is missing' fails 5 "$remedy" vxc dump --data data
touch data/state/lock.mdb
start_dump data
rewrite
check 'it fails if the node does not use the present one' dump_ends 5
node_stop
node_start data

# ---- no write access ----

unprivileged() {
    setpriv --bounding-set=-dac_override --inh-caps=-dac_override "$@"
}
check "a running node's read-only volume is refused" fails 5 "$remedy" vxc dump --data volume
check 'before any output' [ ! -s out ]
check 'its Raft log can be read' vxc dump --data volume --log --limit 1
check 'lost writes are listed without names' fails 0 'only by id' vxc site lost-writes --data volume --after 1000000
check 'vxc debug omits its statistics' grep -F "$remedy" \
    <(vxc debug - --data volume 2>/dev/null | tar -xzO --wildcards '*/state.txt')
chmod 400 data/state/lock.mdb
check 'an unwritable lock.mdb is refused' fails 5 "$remedy" unprivileged vxc dump --data data
node_stop
check 'unless the node is stopped' unprivileged vxc dump --data data --limit 1
chmod 600 data/state/lock.mdb

start_dump volume
check "a stopped node's read-only volume is read" dump_ends 0
start_dump volume
node_start data
rewrite
node_stop
check 'a node can run meanwhile, and the dump then fails' dump_ends 5

ulimit -c 0
start_dump volume
kill -SEGV "$dump"
check 'a crash is not hidden' dump_ends 139
start_dump volume
node_start data
rewrite
node_stop
kill -SEGV "$dump"
check 'unless the node can have caused it' dump_ends 5

# ---- other states of the directory ----

start_owner data/lock $((1 << 30))
check "a dump recognizes the portable node's lock" fails 5 "$remedy" vxc dump --data volume
check 'so does snapshot save' fails 5 'in use by a node' vxc snapshot save refused.snap --data volume
{ kill "$owner" && wait "$owner"; } 2>/dev/null

touch data/install
check 'an unfinished snapshot installation is refused' fails 5 'installing a snapshot' vxc dump --data data
rm data/install

rm data/lock
strace -o save.trace -P "$work/data/state/data.mdb" -e inject=close:signal=STOP \
    "$VXC_BIN/vxc" snapshot save refused.snap --data data 2>err &
saver=$!
wait_until "$hang_seconds" grep -qs 'stopped by SIGSTOP' save.trace || give_up 'snapshot save copies the state'
node_start data
kill -CONT "$(pgrep -P "$saver")"
wait "$saver"
equal 'snapshot save notices a node that starts in a directory without a lock' '5 1' "$? $(grep -c 'a node started' err)"
node_stop

vxc -q snapshot save - --compression none --data volume >pipe &
saver=$!
exec 8<pipe
dd bs=1 count=1 status=none <&8 >a.snap
node_try data
equal 'a node starts while snapshot save waits for its consumer' '' "$node_status"
cat <&8 >>a.snap
check 'which then finishes' wait "$saver"
[ -n "$node" ] || node_start data

# ---- errors ----

vxc -q map put m marker only-in-this-row && vxc -q snapshot save b.snap
node_stop
while read -r -a command; do
    output=/dev/full check "${command[*]} reports a full disk" fails 5 'No space left' vxc "${command[@]}"
done <<'COMMANDS'
dump --data data
dump --data data --log
site lost-writes --data data --after 0
snapshot save - --data data
snapshot export a.snap
snapshot diff a.snap b.snap
map export m --snapshot a.snap
COMMANDS

vxc -q snapshot restore b.snap --data restored >/dev/null && rm -r restored/state
check 'a permanent gap between the state and the log is corruption' fails 6 'entries are missing' vxc dump --data restored

node_start data
grep -abo only-in-this-row data/state/data.mdb | while IFS=: read -r offset _; do
    printf X | dd of=data/state/data.mdb bs=1 seek="$offset" conv=notrunc status=none
done
check 'corruption is detected beside a node' fails 6 checksum vxc dump --data data
node_kill
check 'and on a read-only volume' fails 6 checksum vxc dump --data volume
finish
