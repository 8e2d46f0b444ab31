#!/usr/bin/env bash
# A transaction with a condition on a lock runs neither branch on release 0.3.0 or in its state format, and the error
# has the remedy.
# shellcheck source=../lib/node.sh
. "$(dirname "$0")/../lib/node.sh"

old=$repository/build/releases/8d7ea488815c09028cb92c56a0b237de747b404a/programs
[ -x "$old/vxcd" ] || give_up 'the release is built' 'run tests/cluster/old_build.py'
cd "$work" || exit

says() { # TEXT
    local said add='[{"op":"counter add","counter":"c","delta":1}]'
    said=$(vxc --timeout "${hang_seconds}s" txn 2>&1 <<<'{"if":[{"lock":"l","token":1}],"then":'"$add"',"else":'"$add}")
    [[ $said = *"$1"* ]] || { echo "$said"; return 1; }
}

PATH=$old:$PATH node_start data
check 'the release rejects it' says 'upgrade all members to release 0.4.0'
node_stop
node_start data --state-format 5
check 'a held format rejects it' says 'holds an older format with --state-format'
node_stop
node_start data
check 'it first runs after the migration' wait_until "$hang_seconds" says '{"succeeded":false,"replies":[{"number":1}]}'
node_stop
finish
