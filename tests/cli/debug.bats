#!/usr/bin/env bats
# vxc debug: all that a bug report needs, of a node that is well, hangs or is down, and nothing that
# its sender has to hide. Each secret, key, value and name here has the same word in it, which must be
# nowhere in the archive.
load helper

WORD=canary7Qx

setup_file() {
    cli_setup
    # what a node is given, in each place that options come from
    printf 'the-%s-secret-of-all-members' "$WORD" >secret
    chmod 600 secret
    printf '# %s\nlog-level = debug\nsecret-file = "%s/secret"\n' "$WORD" "$PWD" >vxcd.conf
    export VERTX_CLUSTER_SLOW_REQUEST=1 DATABASE_PASSWORD=$WORD
    : >node.log
    vxcd --config vxcd.conf --data data --port 0 >>node.log 2>&1 3>&- &
    echo $! >pid
    cli_wait_until cli_node_is_ready
    unset VERTX_CLUSTER_SLOW_REQUEST DATABASE_PASSWORD
    VERTX_CLUSTER_ENDPOINTS=$(cat data/endpoint)
    export VERTX_CLUSTER_ENDPOINTS
    fill
}

# What people store and call things, and what other programs leave in the folder and the log.
fill() {
    vxc map put "m$WORD" "k$WORD" "v$WORD"
    vxc map put "m$WORD" "key with $WORD reason=$WORD" "v$WORD"
    vxc -n "n$WORD" set add "s$WORD" "v$WORD"
    vxc counter add "c$WORD" 5
    vxc user add "u$WORD" --grant "write:$WORD" --token-file "token$WORD"
    vxc lock run "l$WORD" -- true
    vxc map remove "m$WORD" "k$WORD"
    printf 'password=%s\n{"password":"%s","reason":"raw=%s"}\n2026-01-01T00:00:00.000Z warn row node=1 why="a row, raw=%s" x=1\n' \
        "$WORD" "$WORD" "$WORD" "$WORD" >>node.log
    printf '2026-01-01T00:00:00.000Z info audit node=1 user=%s what=x name=a b=%s\nvxcd: --port: "%s" is no port\n' \
        "$WORD" "$WORD" "$WORD" >>node.log
    printf '2026-01-01T00:00:00.000Z warn row node=1 why="%s" x=2\n' "reworded raw=$WORD" "a row, raw=a\"$WORD" >>node.log
    echo "x$WORD.$(printf 'S%.0s' {1..43})" >wrong.token
    vxc --token-file wrong.token -n "n$WORD" map get "m$WORD" k || true
    printf '{"event":"audit","grants":"%s","certificates":"%s","node_id":"%s","cause":"%s"}\n' "$WORD"{,,,} >>node.log
    touch "data/$WORD" "data/state/$WORD"
}

# opened ARCHIVE: its files are in ./opened
opened() {
    mkdir opened
    tar -xzf "$1" -C opened --strip-components 1
}

has_no_word() {
    ! grep -rla -e "$WORD" -e "$(printf %s "$WORD" | base64 | head -c 10)" opened
}

stopped_directory() {
    mkdir stopped
    touch stopped/lock
    echo stopped
}

# Fails if the node missed one of the fixed deadlines of vxc debug.
saves_both_statuses() { # ARCHIVE
    rm -f "$1"
    exits 0 vxc debug "$1" && tar -xzOf "$1" --wildcards '*/status-[12].json' |
        jq -es 'length == 2 and all(.members[0].status.uptime_ms)'
}

@test "the archive has what a report needs, and not one word of its owner's" {
    cli_wait_until saves_both_statuses report.tar.gz
    prints report.tar.gz
    says 'status-1.json'
    says 'no keys, values, secrets, or names of maps, locks and users'
    [ "$(stat -c %a report.tar.gz)" = 600 ]
    opened report.tar.gz
    has_no_word
    # both looks at all members, some seconds apart
    jq -es '.[0].members[0].status.uptime_ms + 1000 < .[1].members[0].status.uptime_ms' \
        opened/status-1.json opened/status-2.json
    jq -e '.findings, .well' opened/doctor.json
    grep -qE '^log-level +debug +file, line 2$' opened/options.txt
    grep -qE '^slow-request +1 +environment$' opened/options.txt
    grep -qE '^port +0 +flag$' opened/options.txt
    grep -q 'Max open files' opened/process.txt
    grep -q 'vxcd-signals' opened/process.txt
    grep -q '^database maps .*rows=[1-9]' opened/state.txt
    grep -q 'log/0000000001-.*\.log$' opened/files.txt
    grep -q '^listening on 127' opened/log.txt
    grep -q 'warn row node=1 why="a row, raw=(left out)" x=1$' opened/log.txt
    grep -q "$(uname -n)" opened/machine.txt
}

@test "it works when the node hangs, and when it is down" {
    vxcd --data other --port "$(free_ports 1)" >other.log 2>&1 3>&- &
    local node=$! began
    cli_wait_until grep -qw ready other.log
    unset VERTX_CLUSTER_ENDPOINTS
    kill -STOP "$node"
    began=$(now_ms)
    exits 0 vxc --timeout 1h debug --data other hangs.tar.gz
    measure debug.stopped_node_ms $(($(now_ms) - began))
    opened hangs.tar.gz
    jq -e '.findings[] | select(.check == "node")' opened/doctor.json
    grep -q 'T (stopped)' opened/process.txt
    grep -q '^database meta' opened/state.txt
    kill -9 "$node"
    wait "$node" || true
    rm -r opened
    exits 0 vxc -q debug --data other
    says_nothing
    opened "$output"
    grep -q '^database meta' opened/state.txt
    grep -q 'No visible process' opened/process.txt
}

@test "a damaged state costs one part, not the archive" {
    mkdir -p broken/state
    random_bytes 100000 >broken/state/data.mdb
    touch broken/lock
    unset VERTX_CLUSTER_ENDPOINTS
    exits 0 vxc debug --data broken broken.tar.gz
    opened broken.tar.gz
    grep -q 'Max open files' opened/machine.txt
    [ -s opened/state.txt ]
}

@test "a long log that cannot be read is reported, and costs no other part" {
    head -c 2M /dev/zero | tr '\0' '\n' >long.log
    vxcd --data long --port 0 >>long.log 2>&1 3>&- &
    local node=$!
    cli_wait_until grep -qw ready long.log
    run timeout -s KILL "$hang_seconds" strace -f -qq -o /dev/null -P "$PWD/long.log" -e inject=read:error=EIO \
        vxc -e "$(cat long/endpoint)" debug --data long long.tar.gz
    kill "$node"
    [ "$status" -eq 0 ]
    opened long.tar.gz
    grep -q 'could not be read: Input/output error' opened/log.txt
    [ -s opened/state.txt ]
}

@test "to standard output, and never over a file that is there" {
    vxc -q debug - | tar -tz | grep -q '/status-2.json$'
    echo mine >there
    exits 5 vxc debug there
    says 'File exists; remove it or choose another name'
    [ "$(cat there)" = mine ]
    exits 5 vxc debug nowhere/file
    exits 2 vxc debug --data nowhere file
    [ ! -e file ]
    exits 2 vxc debug one two
}

@test "a full disk leaves no half archive" {
    [ -c /dev/full ]
    local status=0
    vxc debug - >/dev/full 2>errors || status=$?
    [ "$status" -eq 5 ]
    grep -q 'No space left on device' errors
}

# ---- what the archive shows is listed in vxc, and must keep up with the server ----

@test "every option is listed by name, and a switch does not hide the next flag" {
    vxc config default -o json | jq -r '.[].option' >names
    local variables
    mapfile -t variables < <(tr a-z- A-Z_ <names | sed 's/.*/VERTX_CLUSTER_&=x/')
    exits 0 env "${variables[@]}" VERTX_CLUSTER_CLIENT_TLS= VERTX_CLUSTER_MISTAKE=$WORD \
        vxc debug --data "$(stopped_directory)" all.tar.gz
    opened all.tar.gz
    has_no_word
    diff <(grep -vx secret-file names | sort) <(awk '$2 == "x" { print $1 }' opened/options.txt | sort)
    grep -qE '^secret-file +\(left out\) +environment$' opened/options.txt
    grep -qE '^client-tls +\(left out\) +environment$' opened/options.txt
    [ "$(grep -c '^(unknown option) ' opened/options.txt)" -eq 1 ]
    rm -r opened

    vxcd --trust-wall-clock --data other --port 0 --trust-wall-clock >other.log 2>&1 3>&- &
    local node=$!
    cli_wait_until grep -qw ready other.log
    vxc -e "$(cat other/endpoint)" debug --data other flags.tar.gz || true
    kill "$node"
    opened flags.tar.gz
    grep -qE '^data +other +flag$' opened/options.txt
    [ "$(grep -cE '^trust-wall-clock +true +flag' opened/options.txt)" -eq 2 ]
}

@test "every file that the source or the manual names in a data directory is listed by name" {
    local directory name
    directory=$(stopped_directory)
    python3 "$BATS_TEST_DIRNAME/source_names.py" files | grep -vx doctor.tmp >names # vxc removes that one
    while read -r name; do touch "$directory/$name"; done <names
    touch "$directory/7$WORD.log" "$directory/state.damaged-$WORD" "$directory/$WORD.part"
    exits 0 vxc debug --data "$directory" files.tar.gz
    opened files.tar.gz
    has_no_word
    # A name that appears here belongs in tools/vxc/debug/files.c.
    diff /dev/null <(comm -23 <(sort names) <(awk '{ print $NF }' opened/files.txt | sort))
}

@test "every text field of an event is either shown or known to be private" {
    local private=' certificate name namespace node_id object user warning '
    local field
    python3 "$BATS_TEST_DIRNAME/source_names.py" fields >names
    while read -r field; do
        printf '2026-01-01T00:00:00.000Z info probe %s=text\n' "$field" >>"$BATS_FILE_TMPDIR/node.log"
        if [[ $private = *" $field "* ]]; then echo "$field=(left out)"; else echo "$field=text"; fi
    done <names >expected
    exits 0 vxc debug fields.tar.gz
    opened fields.tar.gz
    # A field that differs belongs in tools/vxc/debug/log.c, or in the list above.
    diff expected <(sed -n 's/.* info probe //p' opened/log.txt)
}
