#!/usr/bin/env bats
# vxc config: what a node would run with, and all that is wrong with it. No server is asked.
load helper

setup_file() {
    cli_setup
}

teardown_file() {
    cli_stop_node
}

value_of() { # OPTION
    jq -r --arg name "$1" '.[] | select(.option == $name) | "\(.value) \(.origin)"' <<<"$output"
}

@test "show --origin names flag, variable, file with line, and default" {
    printf '# mine\n[listen]\nport = 7400\ntimeout = 2s\nheartbeat = 50\n' >node.conf
    exits 0 env VERTX_CLUSTER_TIMEOUT=1m30s vxc config show --origin -o json --config node.conf -- --heartbeat 40ms
    says_nothing
    [ "$(value_of port)" = '7400 node.conf:3' ]
    [ "$(value_of timeout)" = '90000 VERTX_CLUSTER_TIMEOUT' ]
    [ "$(value_of heartbeat)" = '40 --heartbeat' ]
    [ "$(value_of host)" = '127.0.0.1 default' ]
    [ "$(value_of join)" = 'null default' ]
    exits 0 vxc config show --origin
    grep -qx $'timeout\t20s\tdefault' <<<"$output"
    exits 0 vxc config show --origin -o json -- --election-timeout 100
    [ "$(value_of heartbeat)" = '20 follows election-timeout' ]
}

@test "show tells what vxcd would refuse, and shows the rest" {
    exits 2 env VERTX_CLUSTER_PORT=seven vxc config show -o json
    says 'VERTX_CLUSTER_PORT: "seven" is not a number'
    says 'vxcd would not start'
    [ "$(jq length <<<"$output")" -gt 20 ]
    exits 2 vxc config show --config /nowhere/at/all
    says 'cannot read the configuration file /nowhere/at/all'
}

@test "check says all that is wrong, each with its line" {
    cat >bad.conf <<'END'
prt = 7400
port = 70000
[node
this is nothing
host = 0.0.0.0
heartbeat = 400
log-format = xml
node-id = 1
node-id = 2
admin = 0.0.0.0:7402
advertise = two words
END
    exits 2 vxc config check bad.conf
    prints ''
    says 'bad.conf:1: unknown option "prt"; did you mean "port"?'
    says 'bad.conf:2: port: "70000" is not a number from 0 to 65535'
    says 'bad.conf:3: missing ] after the section name'
    says 'bad.conf:4: expected name = value or [section]'
    says 'bad.conf:5: refusing to listen on 0.0.0.0'
    says 'bad.conf:6: --heartbeat 400 is more than half of --election-timeout 500'
    says 'bad.conf:7: log-format: "xml" is not one of text|json'
    says 'bad.conf:9: node-id: line 8 sets another value'
    says 'bad.conf:10: --admin 0.0.0.0:7402: a non-loopback address requires TLS'
    says 'bad.conf:11: --advertise: '
    exits 2 vxc config check bad.conf -o json
    says_nothing
    [ "$(jq -r '[.[] | .kind] | group_by(.) | map("\(.[0]) \(length)") | join(" ")' <<<"$output")" = \
        'error 10' ]
    # vxcd does not parse a line that a flag overrides.
    printf 'port = none\n' >bad.conf
    exits 0 vxc config check bad.conf -- --port 7400
    says 'warning: bad.conf:1: port: "none"'
}

has_started_or_exited() {
    grep -qs 'listening on' node.log || ! kill -0 "$1" 2>/dev/null
}

# verdicts LINES [FLAG…]: prints the exit status of config check and that of vxcd, which is stopped if it starts.
# Their output is in check.log and node.log.
verdicts() {
    local checked=0 started=0 pid
    printf '%b\n' "$1" >case.conf
    rm -f node.log
    vxc config check case.conf -- "${@:2}" >check.log 2>&1 || checked=$?
    vxcd --config case.conf "${@:2}" >node.log 2>&1 3>&- &
    pid=$!
    cli_wait_until has_started_or_exited "$pid"
    kill "$pid" 2>/dev/null || true
    wait "$pid" || started=$?
    echo "$checked $started"
}

both_exit() { # STATUS LINES [FLAG…]
    local statuses
    statuses=$(verdicts "${@:2}")
    echo "${*:2}: $statuses"
    [ "$statuses" = "$1 $1" ]
}

@test "check and vxcd accept and reject the same configurations" {
    cd "$BATS_TEST_TMPDIR"
    both_exit 0 'data = data\nmemory = 4Gi\ntimeout = 30min\nclean-cache-mib = 1G'
    both_exit 0 'memory = 1.5G\nelection-timeout = 0.1s'
    both_exit 0 'port = 0\nport = 0\ntimeout = never' --timeout 1s
    VERTX_CLUSTER_MEMORY=1Gi both_exit 0 'memory = lots'
    mkdir data/backups certs
    touch file certs/{ca.crt,tls.crt,tls.key}
    (umask 077 && echo short >secret)
    for lines in 'memory = 4Gx' 'memory = 1K' 'timeout = 2hours' 'port = 0\nport = none' 'prt = 1' '[node' \
        'heartbeat = 0.4s' 'host = 0.0.0.0' 'admin = nowhere' 'initial-cluster = 2=127.0.0.1:1' \
        'port = 2\ninitial-cluster = 1=127.0.0.1:1' 'data = file' 'data = file/below' 'backup = file' \
        'data = data\nbackup = ./data/backups' 'secret-file = secret' 'tls = certs'; do
        both_exit 2 "$lines"
    done
}

both_reject() { # TEXT LINES [FLAG…]
    both_exit 2 "${@:2}"
    grep -F -- "$1" check.log
    grep -F -- "$1" node.log
}

@test "a setting that is ambiguous, misspelled or ignored is an error with a remedy" {
    cd "$BATS_TEST_TMPDIR"
    for number in 3600 59000 86400 432000; do
        both_reject "backup-every: $number needs a unit: write ${number}s" "backup = b\nbackup-every = $number"
    done
    both_reject '--timeout: 300 needs a unit' '# none' --timeout 300
    both_reject 'backup: URLs are not supported' 'backup = s3://bucket/vxc'
    both_reject 'data: ~ is not expanded' 'data = ~/data'
    # shellcheck disable=SC2016 # the file has no variables
    both_reject 'secret-file: variables are not expanded' 'secret-file = $HOME/secret'
    both_reject 'is inside the data directory' 'data = new\nbackup = new/backups'
    both_reject '--backup-every has no effect without --backup' 'backup-every = 1h'
    both_reject 'memory: line 1 sets another value' 'memory = 1G\nMEMORY = 2G' --memory 1G
    both_reject '--join is given twice' '# none' --join 127.0.0.1:1 --join 127.0.0.1:2
    both_reject '--config is given twice' '# none' --config /dev/null
    VERTX_CLUSTER_REQUIREAUTH=true both_reject 'did you mean VERTX_CLUSTER_REQUIRE_AUTH?' '# none'
    : >empty.conf
    exits 2 vxc config check empty.conf
    exits 2 vxcd --config empty.conf
    says 'empty.conf: the file is empty'
}

@test "plausible milliseconds, precedence and unrelated variables are no errors" {
    cd "$BATS_TEST_TMPDIR"
    both_exit 0 'backup = ./~\nbackup-every = 60000\ntimeout = 1500'
    both_exit 0 'backup = b\nbackup-every = 3600' --backup-every 3600000
    both_exit 0 'backup = b\nbackup-every = 3600ms' --backup '' --memory 1G --memory 2G
    VERTX_CLUSTER_SERVICE_HOST=10.0.0.1 VERTX_CLUSTER_ENDPOINT=a:1 VERTX_CLUSTER_NAME=shop both_exit 0 '# none'
    [ "$(grep -c warning check.log)" -eq 0 ]
}

@test "check passes what vxcd takes, and warns of files that are not here" {
    printf 'host = 10.1.2.3\ni-accept-plaintext-on = 10.1.2.3\nsecret-file = /nowhere/secret\n' >good.conf
    exits 0 vxc config check good.conf
    says 'warning: secret-file: cannot read the secret file /nowhere/secret'
    says 'good.conf: the configuration is valid, with warnings'
    exits 2 env VERTX_CLUSTER_HOST=10.9.9.9 vxc config check good.conf
    says 'refusing to listen on 10.9.9.9'
    exits 0 vxc config check - <good.conf
    exits 0 vxc config check -q good.conf
    says_nothing
}

@test "the default file has every option, with and without its #" {
    exits 0 vxc config default
    printf '%s\n' "$output" >vxcd.conf
    [ "$(grep -c '^#[a-z]' vxcd.conf)" -eq $(($(vxcd --help | grep -c '^  --') - 3)) ] # less config, version, help
    exits 0 vxc config check vxcd.conf
    says 'vxcd.conf: the configuration is valid'
    sed 's/^#\([a-z]\)/\1/' vxcd.conf >all.conf
    exits 0 vxc config check all.conf
    diff <(vxc config show --config all.conf) <(vxc config show)
    [ "$(vxc config show --config all.conf --origin | grep -c 'all\.conf:')" -gt 20 ]
    vxcd --config all.conf --data "$BATS_FILE_TMPDIR/data" >"$BATS_FILE_TMPDIR/node.log" 2>&1 3>&- &
    echo $! >"$BATS_FILE_TMPDIR/pid"
    cli_wait_until cli_node_is_ready
    cli_stop_node
}

@test "vxc rejects a misspelling of its own variables" {
    VERTX_CLUSTER_NAMSPACE=shop exits 2 vxc -e "$NOWHERE" map put m k v
    says 'did you mean VERTX_CLUSTER_NAMESPACE?'
    VERTX_CLUSTER_HEARTBAET=50 exits 3 vxc -e "$NOWHERE" --timeout 100ms ping
}

# The tables of the page are these rows: when this fails, its output is what the page has to say.
@test "docs/operators/configuration.md has each option as the program has it" {
    vxc config default -o json | jq -r '.[] |
        "| `\(.option)` | \(if .default == "" then "" else "`\(.default)`" end) | \(.bounds | gsub("\\|"; ", ")) | \(.help) |"' >rows
    # shellcheck disable=SC2016 # the row begins with a name in backticks
    diff rows <(grep '^| `[a-z-]*` | ' "$BATS_TEST_DIRNAME/../../docs/operators/configuration.md")
}

@test "the Helm chart sets or accepts each option that applies to a pod" {
    local chart=$BATS_TEST_DIRNAME/../../tools/packaging/helm/vertx-cluster
    local omitted=(address-wait apply i-accept-plaintext-on initial-cluster join owner-lock trust-wall-clock)
    local environment=(data node-id) # set by the image, and assigned by discovery
    diff <(vxc config default -o json | jq -r '.[].option' | sort) <({
        jq -r '.properties.config.properties | keys[]' "$chart/values.schema.json"
        grep -oP '^ +- .*?--\K[a-z][a-z-]*' "$chart/templates/_member.tpl"
        printf '%s\n' "${omitted[@]}" "${environment[@]}"
    } | sort -u)
}
