#!/usr/bin/env bats
# Import and export, dumps of files, servers that are away.
load helper

make_lines() { # COUNT
    seq "$1" | awk '{ printf "{\"key\":\"key%07d\",\"value\":\"value %d\"}\n", $1, $1 }'
}

@test "what is imported is exported, in the order of keys, and acknowledged" {
    make_lines 5000 >in.jsonl
    random_bytes 100000 >random
    shuf --random-source=random in.jsonl >shuffled.jsonl
    exits 0 vxc map import round shuffled.jsonl --acked acked
    says '5000 entries imported'
    vxc map export round >out.jsonl
    cmp in.jsonl out.jsonl
    [ "$(sort acked)" = "$(jq -r .key in.jsonl | sort)" ]
    exits 0 vxc map import round in.jsonl --acked acked -o json # acked is appended to
    jq -e '.imported == 5000' <<<"$output"
    [ "$(wc -l <acked)" -eq 10000 ]
}

@test "bytes that are no text travel as base64" {
    cat >in.jsonl <<'LINES'
{"key":"line\nbreak","value":"\u0000"}
{"key64":"/wA=","value64":"AAH/"}
{"key":"base64:x","value":""}
LINES
    exits 0 vxc map import bytes in.jsonl --acked acked
    [ "$(sort acked)" = "$(printf '%s\n' base64:/wA= "base64:$(printf 'line\nbreak' | base64)" "base64:$(printf base64:x | base64)" | sort)" ]
    exits 0 vxc map export bytes
    [ "$(jq -cS . <<<"$output" | sort)" = "$(jq -cS . in.jsonl | sort)" ]
}

@test "the later line of a key wins, and existing keys are overwritten" {
    for i in $(seq 200); do echo "{\"key\":\"same\",\"value\":\"$i\"}"; done >in.jsonl
    exits 0 vxc map import same in.jsonl --pipeline 100
    exits 0 vxc map get same same
    prints 200
}

@test "a bad line is reported by its number, and nothing is written" {
    printf '{"key":"a","value":"1"}\n\n{"key":"b"}\n' >in.jsonl
    exits 2 vxc map import bad in.jsonl --acked acked
    says 'line 3: missing value'
    [ ! -s acked ]
    exits 2 vxc map import bad - <<<'xx'
    says 'line 1: invalid JSON'
    exits 2 vxc map import bad - <<<'[1]'
    exits 2 vxc map import bad - <<<'{"key":"a","value":1}'
    says '"value" must be a string'
    exits 2 vxc map import bad - <<<'{"key":"a","value64":"?"}'
    says 'base64'
    exits 2 vxc map import bad - <<<'{"key":"a","key64":"YQ==","value":"b"}'
    exits 2 vxc map import bad - <<<'{"key":"a","value":"b","valeu":"c"}'
    says 'valeu'
    exits 2 vxc map import bad nosuchfile
    exits 2 vxc map import bad in.jsonl --acked /nosuchfolder/acked
    exits 0 vxc map import bad - </dev/null
}

@test "an import survives kill -9 of the node; nothing acknowledged is lost" {
    make_lines 150000 >in.jsonl
    vxc map import survive in.jsonl --acked acked 2>err 3>&- &
    import=$!
    for i in 1 2; do
        count=$(wc -l <acked 2>/dev/null || echo 0)
        cli_wait_until bash -c "[ \$(cat acked 2>/dev/null | wc -l) -gt $count ] || ! kill -0 $import"
        cli_kill_node
        cli_start_node
    done
    wait "$import"
    vxc map export survive >out.jsonl
    cmp in.jsonl out.jsonl
    [ "$(wc -l <acked)" -eq 150000 ]
}

@test "nobody there: exit 3; there but silent: exit 124" {
    eventually_exits 3 'Connection refused' vxc -e "$NOWHERE" --timeout 300ms map get m k
    says 'is vxcd running there?'
    make_lines 1 >in.jsonl
    eventually_exits 3 '' vxc -e "$NOWHERE" --timeout 300ms map import m in.jsonl
    eventually_exits 3 '' vxc -e "$NOWHERE" --timeout 300ms lock run l -- true
    eventually_exits 3 '' vxc -e "$NOWHERE" --timeout 300ms bench --count 1
    kill -STOP "$(cli_node)"
    eventually_exits 124 'timed out waiting for a response' vxc --timeout 300ms map get m k
    says 'check that it is the client port'
    eventually_exits 124 '' vxc --timeout 300ms map put m k v
    eventually_exits 124 '' vxc --timeout 300ms lock run l -- true
    kill -CONT "$(cli_node)"
    exits 0 vxc ping
}

@test "a node of another version: its words, and no advice to start it" {
    PYTHONPATH=$BATS_TEST_DIRNAME/../lib timeout "$hang_seconds" python3 -c 'import socket, wire
server = socket.create_server(("127.0.0.1", 0))
print(server.getsockname()[1], flush=True)
while True:
    client, _ = server.accept()
    refusal = wire.payload("error_reply", code=-19, message="version 9 is spoken here")
    client.sendall(wire.frame(wire.KINDS["error_reply"], refusal, wire.RESPONSE, wire.frame_id(client.recv(65536))))
    client.close()' >port.other 3>&- &
    other=$!
    cli_wait_until test -s port.other
    eventually_exits 3 'the server rejected the connection: version 9 is spoken here' \
        vxc -e "127.0.0.1:$(cat port.other)" --timeout 500ms map get m k
    kill "$other"
    [[ $errors != *"is vxcd running"* ]]
}

@test "a command waits for a node that is just starting" {
    vxc map put starting k v
    cli_kill_node
    vxc map get starting k >out 3>&- &
    get=$!
    cli_start_node
    wait "$get"
    [ "$(cat out)" = v ]
}

@test "lock run: the child is told when the lock is lost" {
    # SIGKILL follows within a tenth of the lease, so only an idle machine is sure to run the trap.
    : >cleaned
    vxc lock run lost --lease 5s -- sh -c 'echo $$ >command
        (trap "echo >cleaned; exit" TERM; touch held; while :; do sleep 0.02; done) &
        exec sleep 600' 2>err 3>&- &
    run=$!
    cli_wait_until test -e held
    cli_kill_node
    cli_wait_until has_exited "$(cat command)"
    cli_start_node # vxc tries to release the lock before it exits
    status=0
    wait "$run" || status=$?
    [ "$status" -eq 4 ]
    measure transfer.lost_lock_cleanup_count "$(wc -l <cleaned)"
    grep -q 'the lock is lost' err
}

@test "lock run: a restart of the node is survived" {
    vxc lock run kept --lease 1h -- sh -c 'touch held; until [ -e go ]; do sleep 0.02; done; exit 5' 3>&- &
    run=$!
    cli_wait_until test -e held
    cli_kill_node
    cli_start_node
    cli_wait_until bash -c 'vxc session list -o json | jq -e ".[] | select(.locks_held == 1 and .connected)" >/dev/null'
    touch go
    status=0
    wait "$run" || status=$?
    [ "$status" -eq 5 ]
    exits 1 vxc lock info kept
}

@test "dump of files, beside the node and without it, equals the live dump" {
    data=$BATS_FILE_TMPDIR/data
    vxc map put offline k v
    vxc counter add offline 3
    vxc dump -o jsonl | grep -E '"db":"(maps|counters)"' >live
    vxc dump --data "$data" -o jsonl | grep -E '"db":"(maps|counters)"' >beside
    cmp live beside
    vxc dump --log --data "$data" -o jsonl >log
    jq -es 'any(.op == "map put" and .name == "offline" and .key == "k" and .value == "v" and .index > 0 and .term > 0)' log
    exits 0 vxc dump --log --data "$data" --limit 1 -o json
    jq -e 'length == 1' <<<"$output"
    cli_kill_node
    vxc dump --data "$data" -o jsonl | grep -E '"db":"(maps|counters)"' >dead
    cmp live dead
    cli_start_node
    exits 2 vxc dump --data /nosuchfolder
    exits 2 vxc dump --data .
    says 'it contains no Raft log'
    mkdir looped && ln -s log looped/log # root would not get EACCES
    exits 2 vxc dump --data looped
    says 'looped/log: '
}

@test "damaged files: exit 6, with the file named" {
    cli_stop_node
    cp -r "$BATS_FILE_TMPDIR/data" copy
    size=$(stat -c %s copy/state/data.mdb)
    random_bytes $((size / 64)) >random
    python3 - "$size" <<'PYTHON'
import sys
with open("random", "rb") as random, open("copy/state/data.mdb", "r+b") as state:
    for offset in range(8192, int(sys.argv[1]), 4096):
        state.seek(offset)
        state.write(random.read(64))
PYTHON
    exits 6 vxc dump --data copy
    says 'copy/state'
    rm -r copy
    cp -r "$BATS_FILE_TMPDIR/data" copy
    segment=$(find copy/log -type f -size +1M | sort | head -1)
    dd if=random of="$segment" bs=64 count=1 seek=64 conv=notrunc status=none
    exits 6 vxc dump --log --data copy
    says 'copy/log'
    cli_start_node
}

@test "the largest key and value, of bytes that take the most room in JSON, come out and in" {
    head -c 65536 /dev/zero | tr '\0' '\1' >key
    head -c 16646144 /dev/zero >value
    key=$(base64 -w 0 key)
    exits 0 vxc map put largest "$key" --key64 --file value
    vxc map export largest >out.jsonl
    exits 0 vxc map import largest2 out.jsonl
    exits 0 vxc map get largest2 "$key" --key64 --file copy
    cmp value copy
}

@test "sets, multimaps and counters come out and in the same" {
    for value in a /w== "$(printf 'x\0y' | base64)"; do
        vxc set add in "$value" --value64 || vxc set add in "$value"
        vxc multimap put in "$value" "$value" --key64 --value64 || vxc multimap put in "$value" "$value"
        vxc multimap put in same "$value"
    done 2>/dev/null
    vxc -n in counter add one 5
    vxc -n in counter add bytes -- -9223372036854775808
    vxc -n out counter add one 7
    vxc set export in >set.jsonl
    vxc multimap export in >multimap.jsonl
    vxc -n in counter export >counters.jsonl
    [ "$(wc -l <set.jsonl)" -eq 3 ]
    [ "$(wc -l <multimap.jsonl)" -eq 6 ]
    exits 0 vxc set import out set.jsonl
    says '3 entries imported'
    exits 0 vxc multimap import out multimap.jsonl
    exits 0 vxc -n out counter import counters.jsonl
    exits 0 vxc -n out counter import - <counters.jsonl
    vxc set export out | cmp - set.jsonl
    vxc multimap export out | cmp - multimap.jsonl
    vxc -n out counter export | cmp - counters.jsonl
    for i in $(seq 100); do echo "{\"name\":\"last\",\"value\":$i}"; done | vxc counter import -
    exits 0 vxc counter get last
    prints 100
    exits 2 vxc set import out - <<<'{"key":"a","value":"b"}'
    says 'unknown field "key"'
    vxc -n in counter list -o json >list.json
    exits 2 vxc counter import list.json
    says "jq -c '.[]' <list.json | vxc counter import -"
}
