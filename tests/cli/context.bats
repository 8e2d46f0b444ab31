#!/usr/bin/env bats
# Contexts: which cluster a command asks, and with whose certificates and tokens.
load helper

setup() {
    cd "$BATS_TEST_TMPDIR" || return 1
    NODE=$VERTX_CLUSTER_ENDPOINTS
    unset VERTX_CLUSTER_ENDPOINTS VERTX_CLUSTER_CONTEXT VERTX_CLUSTER_CLIENT_TLS VERTX_CLUSTER_TLS_NAME
    unset VERTX_CLUSTER_TOKEN_FILE XDG_CONFIG_HOME
    export HOME=$BATS_TEST_TMPDIR/home
    FILE=$HOME/.config/vxc/contexts.conf
}

@test "a context that is in use says where the cluster is, and which namespace" {
    exits 0 vxc context add here -e "$NODE" -n team --timeout 1m
    says 'vxc context use here'
    exits 0 vxc context use here
    exits 0 vxc map put m k v
    exits 0 vxc -e "$NODE" -n team map get m k
    prints v
    exits 0 vxc -n '' map put m k unnamed
    exits 0 vxc -e "$NODE" map get m k
    prints unnamed
    exits 0 vxc -v map get m k
    says "context here: $NODE"
    prints v
}

@test "--context, then the variable, then the one in use" {
    vxc context add here -e "$NODE"
    vxc context add away -e "$NOWHERE" --timeout 100ms
    vxc context use away
    eventually_exits 3 'vxc context list' "$VXC_BIN/vxc" ping # with the context's timeout
    VERTX_CLUSTER_CONTEXT=here exits 0 vxc ping
    VERTX_CLUSTER_CONTEXT=away exits 0 vxc ping --context here
    VERTX_CLUSTER_CONTEXT=here eventually_exits 3 '' "$VXC_BIN/vxc" ping --context=away
    exits 2 vxc --context '' ping
    says 'no cluster address'
    VERTX_CLUSTER_CONTEXT='' exits 2 vxc ping
    exits 0 vxc context use ''
    exits 2 vxc ping
}

@test "a flag and a variable count more, the file of a node less" {
    mkdir vxc-data
    echo "$NOWHERE" >vxc-data/endpoint
    vxc context add here -e "$NODE"
    vxc context add away -e "$NOWHERE" --timeout 100ms
    vxc context use here
    exits 0 vxc ping
    vxc context use away
    exits 0 vxc ping -e "$NODE"
    VERTX_CLUSTER_ENDPOINTS=$NODE exits 0 vxc ping
    VERTX_CLUSTER_ENDPOINTS=$NODE eventually_exits 3 '' "$VXC_BIN/vxc" ping --context away # said just now, not long ago
    VERTX_CLUSTER_ENDPOINTS=$NOWHERE exits 0 vxc ping --context here
    exits 0 vxc ping --context away -e "$NODE"
    says_nothing
}

# A client reads the token file before it says hello, and names it when there is none.
@test "endpoints from elsewhere get no certificates and tokens of the context in use" {
    vxc -q context add secret -e "$NODE" --token-file secret.token
    vxc context use secret
    exits 3 vxc ping
    says "$PWD/secret.token"
    exits 0 vxc ping -e "$NODE"
    VERTX_CLUSTER_ENDPOINTS=$NODE exits 0 vxc ping
    VERTX_CLUSTER_CONTEXT=secret exits 0 vxc ping -e "$NODE"
    exits 3 vxc ping -e "$NODE" --context secret
    says "$PWD/secret.token"
    exits 3 vxc user add ann --token-file new # that is where hers goes
    says "$PWD/secret.token"

    vxc -q context add encrypted -e "$NODE" --tls ./certificates
    exits 2 vxc --context encrypted ping
    says "$PWD/certificates"
    exits 0 vxc ping -e "$NODE"
    exits 2 vxc --context encrypted --tls '' ping
    exits 2 vxc -e "$NODE" --tls-name address ping
}

@test "the command of lock run gets the context, and nothing of it without its endpoints" {
    vxc context add here -e "$NODE" --tls-name address -n team
    # shellcheck disable=SC2016 # the command's own variables
    exits 0 vxc --context here lock run l -- sh -c 'echo "$VERTX_CLUSTER_CONTEXT:$VERTX_CLUSTER_TLS_NAME"; vxc ping -q'
    [[ $output == here:* && $output != *address* ]]
    VERTX_CLUSTER_ENDPOINTS=$NOWHERE exits 0 vxc --context here lock run l -- vxc ping -q
}

@test "in the shell each command has the context of its moment" {
    vxc context add here -e "$NODE" -n one
    vxc -q context add other -e "$NODE" --token-file none -n two
    vxc context use here
    printf '%s\n' 'map put m k 1' '--context other map get m k' 'map get m k' \
        'context use other' 'map get m k' 'context use here' 'map get m k' >script
    exits 3 vxc shell --keep-going script
    prints $'1\n1'
    # shellcheck disable=SC2154 # exits() sets it
    [ "$(grep -c "$PWD/none" <<<"$errors")" -eq 2 ]
}

@test "list, show and remove" {
    exits 0 vxc context list -o json
    prints '[]'
    exits 1 vxc context show
    says 'no context is selected'
    vxc context add a -e "$NODE"
    vxc -q context add b -e h1:1,h2:2 --tls t/ --tls-name x --token-file 'a "token"' -n n --timeout 1m
    vxc context use b
    exits 0 vxc context list -o json
    jq -e --arg pwd "$PWD" '.[0].in_use == false and .[0].tls == null and .[1] == {name: "b", in_use: true,
        endpoints: "h1:1,h2:2", namespace: "n", tls: ($pwd + "/t/"), tls_name: "x",
        token_file: ($pwd + "/a \"token\""), timeout: "1m"}' <<<"$output"
    exits 0 vxc context show -o json
    jq -e '.name == "b"' <<<"$output"
    exits 0 vxc context show a -o json
    jq -e '.name == "a"' <<<"$output"
    exits 0 vxc context remove b
    says 'no context is selected now'
    exits 1 vxc context remove b
    exits 1 vxc context show
    exits 0 vxc context list -o json
    jq -e 'length == 1' <<<"$output"
}

@test "the file is the user's own, is replaced as a whole, and may be a link" {
    vxc context add a -e "$NODE"
    [ "$(stat -c %a "$FILE")" = 600 ]
    mv "$FILE" settings
    ln -s "$PWD/settings" "$FILE"
    vxc context add b -e "$NODE"
    [ -L "$FILE" ]
    [ "$(stat -c %a settings)" = 600 ]
    for i in 1 2 3 4 5 6 7 8; do
        vxc -q context add "many$i" -e "$NODE" &
    done
    wait
    [ "$(vxc context list | wc -l)" -eq 10 ]
    [ "$(find "$HOME" . -name 'contexts.conf.*' -o -name 'settings.*')" = '' ]
    XDG_CONFIG_HOME=$PWD/xdg exits 0 vxc context add c -e "$NODE"
    [ -f xdg/vxc/contexts.conf ]
    exits 1 vxc context show c
}

@test "a name that does not exist" {
    exits 2 vxc --context production ping
    says 'vxc context add NAME'
    vxc context add production -e "$NODE"
    exits 2 vxc --context prodution ping
    says 'context "prodution" not found; did you mean "production"?'
    exits 1 vxc context use prodution
    says 'did you mean "production"?'
    VERTX_CLUSTER_CONTEXT=other exits 2 vxc map clear m --yes
    says 'context "other" not found'
    VERTX_CLUSTER_CONTEXT=other exits 0 vxc version
    exits 4 vxc context add production -e "$NOWHERE"
    says 'vxc context remove production'
}

@test "what can be no context" {
    for name in '' 'a b' $'a\tb' $'a\nb' $'a\eb' $'a\xffb' 'a"b' "$(printf '%065d' 0)"; do
        exits 2 vxc context add "$name" -e "$NODE"
        says 'invalid context name'
    done
    exits 2 vxc context add a
    says '-e HOST:PORT'
    exits 2 vxc context add a -e nonsense
    says 'HOST:PORT'
    exits 2 vxc context add a -e "$NODE" --timeout 5
    exits 2 vxc context add a -e "$NODE" --tls $'a\nb'
    says 'line break'
    [ ! -e "$FILE" ]
}

@test "a damaged file is told, and never overwritten" {
    mkdir -p "${FILE%/*}"
    for text in nonsense 'endpoints = h:1' $'context = a\ntls = /t' $'context = a\nendpoint = h:1' \
        $'context = a\nendpoints = h' $'context = a b' $'context = a\nendpoints = h:1\ncontext = a'; do
        echo "$text" >"$FILE"
        exits 2 vxc ping
        says "$FILE"
        says 'fix that file'
        exits 2 vxc context list
        exits 2 vxc context add b -e "$NODE"
        [ "$(cat "$FILE")" = "$text" ]
        exits 0 vxc ping -e "$NODE"
        exits 0 vxc version
    done
    rm "$FILE"
    mkfifo "$FILE"
    exits 2 vxc ping
    says 'is not a regular file'
}

@test "without a home there are no contexts, and everything else goes on" {
    unset HOME
    exits 0 vxc ping -e "$NODE"
    exits 2 vxc ping
    says 'no cluster address'
    exits 0 vxc context list
    exits 5 vxc context add a -e "$NODE"
    says 'set HOME or XDG_CONFIG_HOME'
}

@test "the question of a destructive command names the cluster" {
    vxc context add here -e "$NODE"
    vxc context use here
    vxc map put m k v
    "$BATS_TEST_DIRNAME/../lib/keys.py" vxc map clear m -- \
        '' "here ($NODE): this cannot be undone" 'n\n' 'canceled'
    exits 0 vxc map get m k
}

@test "Tab knows the contexts" {
    vxc context add production -e "$NODE" -n tab
    vxc --context production map put greetings k v
    exits 0 vxc completion words -- --context pro
    prints "production"$'\t'"$NODE"
    exits 0 vxc completion words -- context use ''
    prints "production"$'\t'"$NODE"
    exits 0 vxc completion words -- --context production map get ''
    prints greetings
    vxc context use production
    exits 0 vxc completion words -- map get ''
    prints greetings
}

@test "a repeated setting is an error, because a context line may be missing" {
    mkdir -p "${FILE%/*}"
    printf '%s\n' 'use = b' 'use = a' 'context = a' 'endpoints = 127.0.0.1:1' "endpoints = $NODE" >"$FILE"
    exits 2 vxc ping
    says "$FILE:2: \"use\" is repeated"
    sed -i 1d "$FILE"
    exits 2 vxc ping
    says "$FILE:4: \"endpoints\" is repeated"
}
