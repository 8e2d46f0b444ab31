#!/usr/bin/env bats
# Every command uses the caller's credentials and namespace. The node requires TLS and a token, so
# a connection that lacks either is denied.
# shellcheck disable=SC2154 # exits() sets $errors
load helper

TABLE=$BATS_TEST_DIRNAME/access_commands.txt

admin() {
    vxc --tls certs/admin "$@"
}

setup_file() {
    cli_setup
    vxc -q cert init certs
    vxc -q cert issue certs lost
    mkdir trust && cp certs/ca/ca.crt trust && cp -r certs/lost .
    VERTX_CLUSTER_TLS=certs/node VERTX_CLUSTER_REQUIRE_AUTH=true cli_start_node
    cli_wait_until admin user add any --grant monitor --token-out any.token
    admin user add operator --grant operator --token-out operator.token
    admin user add tenant --grant admin:shop --grant admin:ghost --token-out tenant.token
    admin user add revoked --grant operator --token-out revoked.token
    admin user set revoked --revoke
    admin -n shop map put first k v # not empty, so that it survives namespace prune
    admin -q snapshot save old.snap
    for user in any operator tenant; do
        vxc -q context add "$user" -e "$VERTX_CLUSTER_ENDPOINTS" --tls trust --token-file "$user.token" -n shop
    done
    echo '{"key":"k","value":"v"}' >entries
    echo '{"value":"v"}' >values
    echo '{"name":"c","value":1}' >counters
    printf '%s\n' '{"counter":"n","value":1}' '{"end":true}' >objects
    echo '{"then":[{"op":"map put","map":"t","key":"k","value":"v"}]}' >transaction
    : >empty.token
}

setup() {
    cd "$BATS_FILE_TMPDIR" || return 1
}

# each_row CLASS-PATTERN FUNCTION: calls it with the command's words, $class and $expected.
each_row() {
    local class expected line words
    while read -r class expected line <&4; do
        [[ $class =~ ^($1)$ ]] || continue
        read -ra words <<<"${line/NOWHERE/$NOWHERE}"
        "$2" "${words[@]}"
    done 4<"$TABLE"
}

has_started() {
    grep -q 'joined\|watching' err
}

# attempt STATUS-PATTERN COMMAND…: stderr in $errors. A command that runs until a signal gets one.
attempt() {
    local pattern=$1 status=0 pid
    shift
    : >err
    "$@" </dev/null >out 2>err 3>&- 4<&- &
    pid=$!
    if [ "$pattern" = 143 ]; then
        cli_wait_until has_started
        kill "$pid"
    fi
    wait "$pid" || status=$?
    errors=$(cat err)
    # shellcheck disable=SC2053 # a pattern
    [[ $status == $pattern ]] || { echo "exit status $status instead of $pattern: $*: $errors" >&2; return 1; }
}

denials() {
    grep -c EDENIED node.log || true
}

@test "the table has every command" {
    for family in $(vxc help | sed -n '/^usage/,/^options/s/^  \([a-z]*\) .*/\1/p'); do
        commands=$(vxc help "$family" | sed -n "/^usage/q; s/^  vxc \($family [a-z-]*\) .*/\1/p")
        while read -r command; do
            grep -qE "^[a-z]+ +[^ ]+ +$command( |$)" "$TABLE" || { echo "no row for: $command" >&2; false; }
            count=$((count + 1))
        done <<<"${commands:-$family}"
    done
    [ "$count" -gt 100 ]
}

# Options, variables and a context take turns.
run_permitted() {
    local user=tenant namespace=(-n shop)
    case $class in
    any | operator) user=$class namespace=() ;;
    esac
    if [ "$1" = debug ]; then # it waits for seconds between its two samples
        vxc -q --context "$user" "$@" >/dev/null 3>&- 4<&- &
        debug_pid=$!
        return
    fi
    case $((turn++ % 3)) in
    0) attempt "$expected" vxc --tls trust --token-file "$user.token" "${namespace[@]}" --yes "$@" ;;
    1) attempt "$expected" env VERTX_CLUSTER_CLIENT_TLS=trust VERTX_CLUSTER_TOKEN_FILE="$user.token" \
        vxc "${namespace[@]}" --yes "$@" ;;
    2) attempt "$expected" vxc --context "$user" --yes "$@" ;;
    esac
}

@test "every command works with the least permission, on all of its connections" {
    turn=0
    each_row 'writes|reads|filters|named|any|operator' run_permitted
    wait "$debug_pid"
    [ "$(denials)" = 0 ]
}

run_with_bad_tokens() {
    local status=5 namespace=(-n shop)
    [ "$1" != check ] || status=3
    case $class in
    any | operator) namespace=() ;;
    esac
    attempt "$status" vxc --tls certs/admin --token-file empty.token "${namespace[@]}" --yes "$@"
    says 'empty.token: the token file is empty'
    attempt "$status" vxc --tls certs/admin --token-file revoked.token "${namespace[@]}" --yes "$@"
    grep -q 'unknown or revoked token' err out || { cat err out >&2; false; }
}

@test "no command falls back to the certificate when the token is unusable" {
    each_row 'writes|reads|filters|named|any|operator' run_with_bad_tokens
    exits 2 vxc --tls certs/admin --token-file '' dump
    says '--token-file "": expected a file'
}

run_as_tenant() {
    attempt 5 vxc --context tenant --yes "$@"
    says 'use the --token-file or --tls of an operator'
}

@test "a missing permission exits 5 with a remedy" {
    each_row operator run_as_tenant
    exits 5 vxc --context tenant -n '' session list
    exits 5 vxc --tls trust --token-file tenant.token session list
    says 'select a namespace with -n'
    exits 5 vxc --context tenant -n bank map put m k v
    says '--add-grant LEVEL:NAMESPACE'
    vxc --tls certs/admin user add viewer --grant read:shop --token-out viewer.token
    exits 5 vxc --tls trust --token-file viewer.token -n shop bench --keys 3 --count 1
    says 'user viewer lacks write permission'
    exits 5 vxc --context tenant -n bank session list
    says 'namespace "bank" does not exist, or this user has no permission'
    exits 5 vxc --tls trust status
    says 'authenticate with --token-file FILE'
}

run_in_missing_namespace() {
    attempt '*' vxc --context operator -n ghost --yes "$@"
    case $class in
    any | operator) if [ "$1" = dump ]; then says 'no such namespace'; else says 'omit the option'; fi ;;
    filters) attempt '[05]' vxc --context tenant -n ghost --yes "$@" ;;
    esac
}

@test "only a write creates the namespace of -n" {
    each_row 'reads|filters|any|operator' run_in_missing_namespace
    exits 0 vxc completion words -- --context tenant -n ghost map get ''
    exits 0 vxc --context operator namespace list
    prints $'\nshop'
}

run_local() {
    case $1 in help | version) ;; *)
        for option in --tls=trust --token-file=empty.token --namespace=shop; do
            attempt 2 vxc "$option" "$@"
            says "${option%=*} has no effect"
        done
        ;;
    esac
    attempt "$expected" vxc --context tenant "$@"
}

@test "a local command rejects options without effect, but not inherited settings" {
    each_row local run_local
    VERTX_CLUSTER_TOKEN_FILE=absent exits 0 vxc --context tenant version
    says_nothing
}

@test "shell and completion pass credentials and namespace on" {
    printf '%s\n' 'map put sh k v' 'map get sh k' 'ping -q' >script
    exits 0 vxc --tls trust --token-file tenant.token -n shop shell script
    says_nothing
    [[ $output == v* ]]
    exits 0 vxc completion words -- --tls trust --token-file tenant.token -n shop map get fir
    prints first
    exits 0 vxc completion line 'VERTX_CLUSTER_TOKEN_FILE=tenant.token vxc --tls trust -n shop map get fi'
    prints first
    exits 0 vxc completion words -- --context operator -n ghost user remove ten
    prints tenant
    exits 0 vxc completion words -- user set bob --add-grant mo
    prints monitor
}

@test "the command of lock run has the caller's token, not the context's" {
    exits 5 vxc --context operator --token-file tenant.token lock run held -- vxc user list
    says 'user tenant'
}

@test "a token from a pipe serves all connections" {
    exits 0 vxc --tls trust --token-file <(cat tenant.token) -n shop map size first
    exits 0 vxc --tls trust --token-file <(cat tenant.token) -n shop bench --op ping --count 1
}

session_of() { # NAMESPACE: opens one
    admin -q -n "$1" lock acquire mine --lease 5m -o json | jq -r '.handle | split(".")[0]'
}

@test "sessions name their namespace, and -n selects them" {
    bank=$(session_of bank)
    shop=$(session_of shop)
    for format in raw table json jsonl; do
        exits 0 vxc --tls certs/admin -o "$format" session list
        [[ $output == *bank* && $output == *shop* ]]
    done
    exits 0 vxc --tls certs/admin -o json session get "$bank"
    holds '.namespace == "bank"'
    exits 0 vxc --tls certs/admin -o json -n bank session list --limit 1
    holds "map(.session) == [$bank]"
    exits 0 vxc --context operator -o json session list
    holds 'map(.namespace) | unique == ["shop"]'
    says "show all with -n '*'"
    exits 0 vxc --context operator -o json -n '*' session list
    holds 'map(.namespace) | unique == ["bank", "shop"]'
    exits 0 vxc --tls certs/admin -o json -n bank top --once --every 100ms
    holds "[.sessions[].session] == [$bank]"
    exits 0 vxc --context tenant -o json top --once --every 100ms
    holds "[.sessions[].session] | index($shop) != null and index($bank) == null"

    exits 1 vxc --context operator --yes session expire "$bank"
    says 'belongs to another namespace'
    exits 1 vxc --context tenant --yes session expire "$bank"
    exits 0 vxc --context tenant --yes session expire "$shop"
    exits 0 vxc --tls certs/admin session get "$bank"
    exits 1 vxc --tls certs/admin session get "$shop"
}

@test "member add passes --require-auth on" {
    exits 0 vxc --tls certs/admin member add "127.0.0.1:$(free_ports 1)" --no-wait
    [[ $output == *' --require-auth'* ]]
}

@test "after its removal the generic client certificate is denied, but can carry a token" {
    admin user add client.vxc.internal --grant read:shop
    exits 0 vxc --tls certs/admin --yes user remove client.vxc.internal
    exits 5 vxc --tls certs/client -n shop map size first
    exits 0 vxc --tls certs/client --token-file tenant.token -n shop map size first
}
