#!/usr/bin/env bats
# Tests of vxc lock run that need less.
load helper

@test "a pager in the same pipeline can use the terminal" {
    on_a_terminal "seq 100 | vxc lock run job -- sed 's/^/line /' | LESS= less\n" 'line 23\r\n:' ' ' 'line 46' 'q' \
        'ready> ' 'exit\n'
}
