#!/usr/bin/env bats
# The tables that a terminal gets for applications, locks and namespaces, and the hints after an empty answer.
load helper

host=$(uname -n)

# typed STATUS COMMAND…: what a wide terminal gets is in $output.
typed() {
    local expected=$1 status=0
    shift
    "$BATS_TEST_DIRNAME/../lib/terminal.py" 250 "$@" >shown || status=$?
    output=$(tr -d '\r' <shown)
    [ "$status" = "$expected" ] || { printf 'status %s, not %s: %s\n' "$status" "$expected" "$output" >&2; return 1; }
}

shows() { # PATTERN
    grep -qE -- "$1" <<<"$output" || { printf 'expected: %s\nshown:\n%s\n' "$1" "$output" >&2; return 1; }
}

hides() { # PATTERN
    ! grep -qE -- "$1" <<<"$output" || { printf 'unexpected: %s\nshown:\n%s\n' "$1" "$output" >&2; return 1; }
}

# application NAMESPACE NODE [ADDRESS…]: an application node that reports itself as shop.jar on web-1 with pid 4711
application() {
    "$BATS_TEST_DIRNAME/application.py" "$VERTX_CLUSTER_ENDPOINTS" "$@" >"$2.out" 3>&- &
    echo $! >>background
    cli_wait_until grep -q ready "$2.out"
}

waiter() { # NAMESPACE LOCK: its process id is in $!
    vxc -q -n "$1" lock acquire "$2" --wait 1h >/dev/null 2>&1 3>&- &
    echo $! >>background
}

has_waiters() { # NAMESPACE LOCK COUNT
    vxc -n "$1" lock info "$2" -o json | jq -e ".waiting == $3" >/dev/null
}

teardown() {
    local pid session
    [ ! -e background ] || while read -r pid; do kill "$pid" 2>/dev/null || true; done <background
    for session in $(vxc session list | cut -f 1); do vxc session expire "$session" --yes || true; done
}

@test "node list shows the processes of all namespaces" {
    application shop web-a
    application bank teller
    typed 0 vxc node list
    shows '^NAMESPACE +PROCESS +SESSION +NODE +INFO'
    shows '^bank +shop.jar@web-1 \(pid 4711\) +[0-9]+ +teller +10.0.0.7:4242$'
    shows '^shop +shop.jar@web-1 .* web-a '
    typed 0 vxc node list -n shop
    shows '^PROCESS'
    hides teller
    typed 0 vxc node list --limit 1
    hides web-a
}

@test "pipes get the released rows of the selected namespace" {
    application shop web-a orders
    vxc -q -n shop lock acquire stock --lease 1h >/dev/null
    exits 0 vxc node list
    prints ''
    exits 0 vxc lock list -o table
    prints ''
    exits 0 vxc -n shop node list
    prints $'web-a\t{"host": "10.0.0.7", "port": 4242}'
    exits 0 vxc -n shop registration list
    prints $'orders\t1'
    [ "$(vxc -n shop lock list | awk -F '\t' '{print NF}')" = 6 ]
    [ "$(vxc -n shop lock info stock | awk -F '\t' '{print NF}')" = 7 ]
    [ "$(vxc session list | awk -F '\t' '{print NF}' | sort -u)" = 14 ]
    [ "$(vxc namespace list -o table | head -n 1)" = NAME ]
    exits 1 vxc lock info stock
    says_nothing
}

@test "the addresses name their consumers" {
    application shop web-a orders.created orders.created prices
    typed 0 vxc registration list
    shows '^shop +orders.created +2 +shop.jar@web-1 \(pid 4711\)$'
    typed 0 vxc registration list --prefix pri
    shows prices
    hides orders
    exits 0 vxc -n shop registration list --prefix pri
    prints $'prices\t1'
    typed 0 vxc -n shop registration get prices
    shows '^shop.jar@web-1 \(pid 4711\) +web-a '
    typed 1 vxc registration get prices
    shows 'no such address in the default namespace; to find it, use -n shop$'
}

@test "a lock shows its holder, its age and its waiters, also after the holder has disconnected" {
    vxc -q -n shop lock acquire stock --lease 1h >/dev/null &
    holder=$!
    wait "$holder"
    waiter shop stock
    first=$!
    cli_wait_until has_waiters shop stock 1
    typed 0 vxc lock list
    shows "^shop +stock +vxc@$host \(pid $holder\) +[0-9]+ +[0-9]+m?s +1 +vxc@$host \(pid $first\)$"
    typed 0 vxc lock list --prefix x
    shows 'no matching locks in any namespace'
    exits 0 vxc -n shop lock list --prefix x
    prints ''
    typed 0 vxc -n shop lock info stock
    shows "^1 +vxc@$host \(pid $first\) +[0-9]+ +[0-9]+m?s +1h0m$"
    exits_printing 0 ".pid == $holder and .host == \"$host\" and .program == \"vxc\" and .queue[0].pid == $first" \
        vxc -n shop lock info stock -o json
    held_ms=$(jq .held_ms <<<"$output")
    sleep 0.2
    exits_printing 0 ".[0].held_ms >= $held_ms + 200" vxc -n shop lock list -o json
    exits_printing 0 "any(.pid == $holder and (.connected | not))" vxc session list -o json
}

@test "a client that reports no process is shown by its name and address" {
    "$BATS_TEST_DIRNAME/application.py" --released "$VERTX_CLUSTER_ENDPOINTS" shop old >old.out 3>&- &
    echo $! >>background
    cli_wait_until grep -q ready old.out
    typed 0 vxc node list
    shows '^shop +vertx@127.0.0.1 +[0-9]+ +old '
}

@test "namespace list shows sizes, with the largest first" {
    head -c 3000000 /dev/zero | vxc -n sizes-b map put photos k -
    vxc -n sizes-b map put small k v
    vxc -n sizes-a counter add c 1
    typed 0 vxc namespace list
    [[ $(sed -n 2p <<<"$output") =~ ^sizes-b\ +3.0\ MB\ +2\ +2\ +3.0\ MB\ +map\ photos$ ]]
    shows '^sizes-a +9 bytes +1 +1 +9 bytes +counter c$'
    shows '^\(default\) +0 bytes +0 +0'
}

@test "an empty answer names the namespace that was searched, and those that match" {
    for i in $(seq 40); do vxc -n "a-preview-$i" set add other x; done
    vxc -n 'my shop' map put config color green
    vxc -n stage map put config size large
    vxc -n stage counter add visits 1
    typed 1 vxc map get config color
    shows "no such map in the default namespace; to find it, use -n 'my shop' or -n stage$"
    typed 1 vxc -n stage map get config color
    shows "no match in this map in namespace \"stage\"; to find another one of that name, use -n 'my shop'$"
    typed 0 vxc map keys config
    shows 'no such map in the default namespace; to find it'
    typed 0 vxc map size config
    shows 'no such map'
    typed 0 vxc counter get visits
    shows 'no such counter in the default namespace; to find it, use -n stage$'
    typed 0 vxc multimap list
    shows 'no multimaps in the default namespace$'
    typed 0 vxc set list
    shows 'use -n a-preview-1 or .*not all namespaces were searched'
    typed 0 vxc node list
    shows 'no application nodes in any namespace'
    typed 0 vxc -n stage map get config size
    hides namespace
    typed 1 vxc -q map get config color
    hides .
}

@test "a write that creates a collection names the namespaces that already have one" {
    vxc -n created map put prices s:tea l:3
    typed 0 vxc map put prices tea 4 --type auto
    shows 'created this map in the default namespace; to find another one of that name, use -n created$'
    typed 0 vxc map put prices coffee 5 --type auto
    hides .
    typed 0 vxc map put unique a b
    hides .
}

@test "a tenant sees only its namespaces, and causes no denial" {
    application shop web-a
    application bank teller
    vxc -n shop map put carts k v
    vxc -n bank map put carts k v
    vxc -q user add ann --grant read: --grant read:shop --grant read:bank/public- --token-out ann.token
    denials=$(grep -c denied "$BATS_FILE_TMPDIR/node.log" || true)
    export VERTX_CLUSTER_TOKEN_FILE=$PWD/ann.token
    typed 0 vxc node list
    shows web-a
    hides teller
    typed 0 vxc namespace list
    shows '^shop +[0-9]+ bytes'
    shows '^bank *$'
    typed 1 vxc map get carts k
    shows 'use -n shop$'
    typed 1 vxc -n bank map get public-rates k
    shows 'no match in this map in namespace "bank"'
    unset VERTX_CLUSTER_TOKEN_FILE
    [ "$(grep -c denied "$BATS_FILE_TMPDIR/node.log" || true)" = "$denials" ]
}

@test "the prompt of session expire lists what the session owns" {
    application shop web-a orders
    vxc -q -n shop lock acquire stock --lease 1h >/dev/null
    read -r node holder < <(vxc session list | cut -f 1 | paste -s)
    on_a_terminal "vxc session expire $holder\n" '[y/N]' 'n\n' 'ready> ' "vxc session expire $node\n" \
        '[y/N]' 'y\n' 'ready> ' 'exit\n'
    output=$(tr -d '\r' <shown)
    shows '^  lock stock$'
    shows 'belongs to shop.jar@web-1 \(pid 4711\)'
    shows 'singletons'
    exits 0 bash -c 'vxc session list | cut -f 1'
    prints "$holder"
}
