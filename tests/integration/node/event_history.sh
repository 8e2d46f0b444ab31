#!/bin/bash
# The event history stays within its share of --memory, does not limit a connected watcher, and is released.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

history_is() { # CONDITION
    [ "$(status_value "bounds.event_history | $1")" = true ]
}

has_events() { # COUNT
    [ "$(wc -l <"$work/events")" = "$1" ]
}

node_start "$work/data" --memory 64M
vxc -o json watch map m >"$work/events" 2>"$work/watcher" &
watcher=$!
at_exit "kill $watcher 2>/dev/null"
wait_until "$hang_seconds" grep -q watching "$work/watcher" || give_up 'a watch'

head -c 15M /dev/zero | tr '\0' v | vxc map put m large - || give_up 'a value larger than the history'
seq 800 | awk '{ printf "{\"key\":\"%d\",\"value\":\"%08000d\"}\n", $1, $1 }' >"$work/in.jsonl"
check 'more events than the history holds' vxc map import m "$work/in.jsonl"
check 'the watcher receives all of them' wait_until "$hang_seconds" has_events 801
history_is '.limit == 4194304 and .used <= .limit and .used > .limit / 2' ||
    give_up 'the history has a sixteenth of --memory' "$(status_value bounds.event_history)"
kill "$watcher"
check 'the history is released after the last session' wait_until "$hang_seconds" history_is '.used == 0'
finish
