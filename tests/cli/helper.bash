# For the tests of the command line: a node of their own, on a free port, gone at the end.
#
# VXC_BIN is the build folder that holds vxcd and vxc. Every file starts one node (setup_file) and
# tests use names of their own in it. Nothing waits a fixed time.

load ../lib/old_bats
# shellcheck source=../lib/measure.sh
. "$BATS_TEST_DIRNAME/../lib/measure.sh"
hang_seconds=60 # limit of every wait that is expected to succeed: detects hangs, not slowness
export LC_ALL=C.UTF-8 # Bash expands \u escapes only in a UTF-8 locale

# Isolates the tests from the user's environment and contexts. $NOWHERE refuses connections.
cli_setup() {
    VXC_BIN=$(realpath -m "${VXC_BIN:-$BATS_TEST_DIRNAME/../../build/release}")
    [ -x "$VXC_BIN/vxcd" ] || { echo "vxcd is not in VXC_BIN=$VXC_BIN: build it first" >&2; return 1; }
    unset "${!VERTX_CLUSTER_@}" XDG_CONFIG_HOME XDG_STATE_HOME NO_COLOR
    NOWHERE=127.0.0.1:$(free_ports 1)
    export VXC_BIN NOWHERE PATH=$BATS_TEST_DIRNAME/../lib/bin:$VXC_BIN:$PATH
    export LD_LIBRARY_PATH=$VXC_BIN/test-programs${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH} # LD_PRELOAD splits paths at spaces
    export HOME=$BATS_FILE_TMPDIR TERM=xterm
    cd "$BATS_FILE_TMPDIR" || return 1
}

# free_ports COUNT: prints unused ports, reserved until the calling test or file finishes.
free_ports() {
    python3 -I -S "$BATS_TEST_DIRNAME/../lib/ports.py" "$1" "$$"
}

# random_bytes COUNT: prints incompressible bytes that depend only on the seed.
random_bytes() {
    local seed=${VXC_TEST_SEED:-1}
    echo "seed $seed (VXC_TEST_SEED)" >&2
    python3 -I -S -c 'import random, sys
sys.stdout.buffer.write(random.Random(int(sys.argv[1])).randbytes(int(sys.argv[2])))' "$seed" "$1"
}

now_ms() {
    echo $((${EPOCHREALTIME/./} / 1000))
}

# cli_wait_until COMMAND…: polls until it succeeds. errexit is off in COMMAND: join checks with &&.
cli_wait_until() {
    local deadline=$((SECONDS + hang_seconds))
    until "$@"; do
        [ "$SECONDS" -lt "$deadline" ] || { echo "gave up on: $*" >&2; return 1; }
        read -r -t 0.02 <> <(:) || true
    done
}

cli_node_is_ready() {
    grep -qw ready "$BATS_FILE_TMPDIR/node.log"
}

# cli_start_node: on the same port as before when there was one.
cli_start_node() {
    local port
    [ -s "$BATS_FILE_TMPDIR/port" ] || free_ports 1 >"$BATS_FILE_TMPDIR/port"
    port=$(cat "$BATS_FILE_TMPDIR/port")
    : >"$BATS_FILE_TMPDIR/node.log"
    vxcd --data "$BATS_FILE_TMPDIR/data" --port "$port" >"$BATS_FILE_TMPDIR/node.log" 2>&1 3>&- &
    echo $! >"$BATS_FILE_TMPDIR/pid"
    cli_wait_until cli_node_is_ready
    VERTX_CLUSTER_ENDPOINTS=$(cat "$BATS_FILE_TMPDIR/data/endpoint")
    export VERTX_CLUSTER_ENDPOINTS
}

# Keeps a short stall of the machine from causing an election among the nodes started afterwards.
cli_tolerate_stalls() {
    export VERTX_CLUSTER_ELECTION_TIMEOUT=3s VERTX_CLUSTER_HEARTBEAT=100ms
}

cli_node() {
    cat "$BATS_FILE_TMPDIR/pid"
}

cli_kill_node() {
    kill -9 "$(cli_node)"
    wait "$(cli_node)" 2>/dev/null || true
    cli_wait_until cli_node_is_gone # wait returns at once if another shell started the node
}

cli_stop_node() {
    [ -s "$BATS_FILE_TMPDIR/pid" ] || return 0
    kill -CONT "$(cli_node)" 2>/dev/null || true
    kill -TERM "$(cli_node)" 2>/dev/null || true
    wait "$(cli_node)" 2>/dev/null || true
    cli_wait_until cli_node_is_gone
}

cli_node_is_gone() {
    has_exited "$(cli_node)"
}

# has_exited PID: a zombie counts, because process 1 of a container may never reap it.
has_exited() {
    local state
    state=$(cat "/proc/$1/status" 2>/dev/null) || return 0
    [[ $state == *$'State:\tZ'*$'Threads:\t1\n'* ]]
}

has_open_file() { # PID DIRECTORY: also a file without a name
    [ -n "$(find "/proc/$1/fd" -lname "$(realpath "$2")/*" 2>/dev/null)" ]
}

first_child() { # PID
    cut -d ' ' -f 1 "/proc/$1/task/$1/children"
}

# exits STATUS COMMAND…: stdout in $output, stderr in $errors.
exits() {
    local expected=$1 status=0
    shift
    errors_file=$BATS_TEST_TMPDIR/errors
    # SIGKILL, so that a hang is not mistaken for status 124 of vxc.
    output=$(timeout -s KILL "$hang_seconds" "$@" 2>"$errors_file") || status=$?
    errors=$(cat "$errors_file")
    if [ "$status" -ne "$expected" ]; then
        printf 'exit status %s instead of %s: %s\nstdout: %s\nstderr: %s\n' \
            "$status" "$expected" "$*" "$output" "$errors" >&2
        return 1
    fi
}

prints() {
    [ "$output" = "$1" ] || { printf 'expected: %s\nprinted:  %s\n' "$1" "$output" >&2; return 1; }
}

says() {
    case "$errors" in
    *"$1"*) ;;
    *)
        printf 'expected on stderr: %s\nwas: %s\n' "$1" "$errors" >&2
        return 1
        ;;
    esac
}

says_nothing() {
    [ -z "$errors" ] || { printf 'on stderr: %s\n' "$errors" >&2; return 1; }
}

# eventually_exits STATUS TEXT COMMAND…: repeats the command until it exits with STATUS and has TEXT
# on stderr. For commands with a short deadline, which a stall can make expire at an earlier step.
eventually_exits() {
    cli_wait_until exits_saying "$@"
}

exits_saying() { # STATUS TEXT COMMAND…
    exits "$1" "${@:3}" && says "$2"
}

# eventually_prints STATUS JQ-CONDITION COMMAND…: the same for JSON on stdout. Status, top, check
# and doctor give each member 2 s to answer, regardless of --timeout.
eventually_prints() {
    cli_wait_until exits_printing "$@"
}

exits_printing() { # STATUS JQ-CONDITION COMMAND…
    exits "$1" "${@:3}" && holds "$2"
}

holds() { # JQ-CONDITION
    jq -en "input | $1" <<<"$output" >/dev/null || { printf 'expected: %s\nprinted:  %s\n' "$1" "$output" >&2; return 1; }
}

# on_a_terminal [EXPECTED TYPED]…: in an interactive shell, whose prompt is "ready> "
on_a_terminal() {
    printf '%s\n' "PS1='ready> '" "bind 'set enable-bracketed-paste off'" >rc
    timeout "$hang_seconds" "$BATS_TEST_DIRNAME/../lib/talk.py" 'ready> ' "$@" -- bash --rcfile rc -i >shown 3>&- || {
        local status=$?
        cat shown >&2
        return "$status"
    }
}

setup_file() {
    cli_setup
    cli_start_node
}

teardown_file() {
    cli_stop_node
}

setup() {
    cd "$BATS_TEST_TMPDIR" || return 1
}
