#!/usr/bin/env bats
# explain: whatever people have before their eyes leads to its row of the catalogue.
load helper

setup_file() {
    cli_setup # no node: it needs none
}

names() { # ARGUMENTS…: what it finds, as "topic name number"
    vxc explain -o json "$@" | jq -r '.[] | [.topic, .name, .number // ""] | join(" ")'
}

@test "an error by its name in C and Java, its text and its number" {
    for word in EBUSY VXC_EBUSY vxc_ebusy busy BUSY -5; do
        [ "$(names "$word" | head -n 1)" = 'error EBUSY -5' ]
    done
    [ "$(names 'no space')" = 'error ENOSPC -4' ]
    [ "$(names not found)" = 'error ENOTFOUND -6' ]
    exits 0 vxc explain EBUSY
    says_nothing
    [[ $output == 'EBUSY (error -5): busy'*'Action: '* ]]
}

@test "a status leads to the programs that end with it" {
    [ "$(names 6 | grep exit)" = $'exit vxc 6\nexit vxcd 6' ]
    [ "$(names vxcd 6)" = 'exit vxcd 6' ]
    [ "$(names 124)" = 'exit vxc 124' ]
}

@test "an event by its name, as text and JSON have it" {
    [ "$(names conn_cut)" = 'event conn_cut ' ]
    for words in 'peer refused' peer_refused 'Peer-Refused'; do
        [ "$(names "$words")" = 'event peer refused ' ]
    done
    [ "$(names peer refused)" = 'event peer refused ' ]
    exits 0 vxc explain disk_full
    [[ $output == *'Resolved by: disk_has_room'* ]]
}

@test "a whole line of the log: the event, and the codes in it" {
    local found=$'event peer refused \nerror ESECRET -15'
    [ "$(names '2030-01-31T14:05:06.123Z warn peer refused node=1 peer=2 code=ESECRET reason="busy"')" = "$found" ]
    [ "$(names 'warn peer refused node=1 code=ESECRET')" = "$found" ]
    [ "$(names '{"time":"2030","level":"warn","event":"peer_refused","node":1,"code":"ESECRET"}')" = "$found" ]
}

@test "only event names and codes count, so lines of any release are explained" {
    local found=$'event peer refused \nerror ESECRET -15' reason
    for reason in 'it has another secret than this node' 'the cluster secret does not match' ''; do
        [ "$(names "warn peer refused node=1 peer=2 code=ESECRET reason=\"$reason\"")" = "$found" ]
    done
}

@test "without an argument: all of it" {
    exits 0 vxc explain
    [[ $output == *EDENIED* && $output == *slow_request* && $output == *vxcd* ]]
    [ "$(vxc explain -o json | jq '[.[] | select(.means == "")] | length')" = 0 ]
}

@test "what is unknown: exit 1, nothing on stdout, and what was meant" {
    exits 1 vxc explain EBUSSY
    prints ''
    says 'did you mean "EBUSY"?'
    exits 1 vxc explain disk_ful
    says 'did you mean "disk_full"?'
    exits 1 vxc explain 4711
    prints ''
    exits 1 vxc explain $'x\e[2J'
    prints ''
    says 'x\1b[2J'
    exits 1 vxc explain ''
}
