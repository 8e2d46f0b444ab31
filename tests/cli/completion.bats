#!/usr/bin/env bats
# What Tab offers: commands and options of the tables, and names that the cluster knows right now.
load helper
load completion

# offers WORD…: what may stand in the place of the last one, without its help.
offers() {
    exits 0 vxc completion words -- "$@"
    output=$(cut -f 1 <<<"$output")
}

# every LINES…: all of them are offered.
every() {
    local line
    for line in "$@"; do
        grep -qxF -- "$line" <<<"$output" || { printf 'not offered: %s\noffered: %s\n' "$line" "$output" >&2; return 1; }
    done
}

@test "commands come from the table, each with its help" {
    exits 0 vxc completion words -- ma
    prints "map"$'\t'"read and write key-value maps"
    offers map get
    prints get
    offers ''
    [ "$output" = "$(vxc help | sed -n '/^usage/,/^options/s/^  \([a-z]*\) .*/\1/p')" ]
    offers help map ge
    prints get
}

@test "options: the global ones, those of the command, and what they may be" {
    offers map put --
    every --ttl --endpoints
    offers map get --ttl
    prints ''
    offers -o ''
    prints $'table\njson\njsonl\nraw'
    offers bench --op map-
    prints $'map-put\nmap-get'
    offers snapshot save --compression ''
    prints $'lz4\nzlib\nnone'
    offers user set u --add-grant m
    prints monitor
    exits 0 vxc completion words -- map put m k --file ''
    prints $'\tfiles'
}

@test "names are those of the cluster, where a command takes one" {
    offers map get gr
    prints greetings
    offers map get 'my map' ''
    prints 'a key'
    offers counter add ''
    prints hits
    offers watch map g
    prints greetings
    offers member remove ''
    prints 1
    offers -n other map get ''
    prints ''
}

@test "a lock is completed, then its command" {
    exits 0 vxc lock acquire deploy --lease 1h
    offers lock run de
    prints deploy
    exits 0 vxc completion words -- lock run deploy -- ''
    prints $'\tcommands'
}

@test "a line is split as a shell does it" {
    exits 0 vxc completion line 'A=b ./vxc map get "my m'
    prints 'my map'
    exits 0 vxc completion line 'vxc map get my\ map a'
    prints 'a key'
    exits 0 vxc completion line vxc
    prints ''
}

@test "without a server there are no names and no message" {
    local began
    began=$(now_ms)
    exits 0 "$VXC_BIN/vxc" completion words -- -e "$NOWHERE" map get ''
    prints ''
    says_nothing
    measure completion.without_server_ms $(($(now_ms) - began))
    exits 0 env -u VERTX_CLUSTER_ENDPOINTS vxc completion words -- counter ge
    prints "get"$'\t'"print the value of a counter"
}

@test "bash" {
    types bash --norc --noprofile -i -- 'source <(vxc completion bash); echo re""ady\n' ready \
        'vxc map get my\t\t\n' 'value of my map' \
        'vxc map get x:\tkey\n' 'value of x:y' \
        'vxc map get "my m\t\t\n' 'value of my map' \
        'vxc counter get hi\t\n' 5 \
        'vxc map get q\tkey\n' 'value of a trap' \
        'vxc map get "q\t" key; echo do""ne\n' 'done'
    [ ! -e seen ]
}

@test "to complete a line makes no namespace" {
    exits 0 vxc completion words -- -n nowhere map get ''
    prints ''
    exits 0 vxc namespace list
    [[ $output != *nowhere* ]]
}
