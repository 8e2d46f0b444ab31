# shellcheck shell=bash disable=SC2154 # common.sh is sourced before
# The life cycle of the portable node, for each platform that the tests can provide. The caller has built the
# application, and has set $data and $temporary to the default data directory and java.io.tmpdir.

# uses_portable_node NAME: the application has said so exactly once.
uses_portable_node() {
    [ "$(grep -c 'development and tests' "$work/$1.out")" = 1 ] && ps -o args= -p "$(nodes)" | grep ' -jar .*vxcd-'
}

restarted_node() {
    wait_until "$hang_seconds" printed_after "$1" 'started vxcd at' 0 && prints "$1" '^count'
}

temporary_directories() {
    find "$temporary" -maxdepth 1 -name 'vxcd-*'
}

applications_share_the_node() {
    local node last
    start first
    required 'the first application starts a node' prints first '^count'
    check 'it logs once that the node is for development and tests' uses_portable_node first
    check 'the node listens on loopback' grep '^127[.]0[.]0[.]1:' "$data/endpoint"
    node=$(nodes)
    start second
    required 'a second application joins the first' exchange first second
    check 'it logs that too' uses_portable_node second
    kill_app first
    required 'it continues after kill -9 of the first' prints second '^count'
    equal 'on the same node' "$node" "$(nodes)"
    kill -9 "$node"
    required 'it restarts the node after kill -9' restarted_node second
    kill_app second
    required 'no process remains after kill -9 of the last application' node_exits
    check 'the node has stopped cleanly' test -e "$data/clean"

    last=$(counts first second | tail -n 1)
    required 'the application starts again, and exits by itself' run_once
    check 'the counter has survived' test "$(counts once)" -gt "$last"
    check 'the killed applications are no longer members' grep -x 'members 1' "$work/once.out"
    check 'no process remains after a normal exit' node_exits
    equal 'the counter never repeats a value' '' "$(counts first second once | uniq -d)"
}

temporary_directories_are_removed() {
    start app -Dvxc.server.directory=null
    required 'an application starts a node in a temporary directory' prints app '^count'
    check 'the directory exists' test -n "$(temporary_directories)"
    kill_app app
    required 'no process remains after kill -9 of the application' node_exits
    equal 'and no directory' '' "$(temporary_directories)"
    required 'such an application exits by itself' run_once -Dvxc.server.directory=null
    equal 'it leaves neither a process nor a directory' '' "$(nodes; temporary_directories)"
}
