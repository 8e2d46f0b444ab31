#!/usr/bin/env bats
# Users: their rights, their tokens, the audit.
load helper
load relay

# has USER COLUMN VALUE
has() {
    exits 0 vxc user list -o json
    jq -e --arg user "$1" --arg column "$2" --arg value "$3" \
        '.[] | select(.name == $user) | (.[$column] | tostring) == $value' <<<"$output" >/dev/null || {
        echo "$1 has not $2 $3: $output" >&2
        return 1
    }
}

@test "a user is added with rights and a token, once" {
    exits 0 vxc user add shop --grant write:shop --grant read:prices/list- --token-file shop.token
    prints ''
    says_nothing
    has shop grants 'write:shop,read:prices/list-'
    has shop tokens 1
    grep -qxE 'shop\.[A-Za-z0-9_-]{43}' shop.token
    [ "$(stat -c %a shop.token)" = 600 ]
    exits 4 vxc user add shop
    says 'a user with this name already exists'
    exits 4 vxc user add other --token-file shop.token
    says "it may contain another user's token"
    exits 4 vxc user add shop --token-file new.token
    [ ! -e new.token ] && [ ! -e new.token.part ]
}

@test "set --create creates a missing user and changes an existing one" {
    exits 0 vxc user set declared --create --grant read:app --token-out declared.token
    has declared grants read:app
    exits 0 vxc user set declared --create --grant write:app
    has declared grants write:app
    has declared tokens 1
    exits 0 vxc user set bare --create --token-out bare.token # keeps lists that do not exist
    has bare grants ''
    exits 2 vxc user set declared --create --add-grant monitor
    says 'list all grants with --grant'
}

@test "set changes what is given" {
    exits 0 vxc user add app --grant write:app --certificate app.example --token-file app.token
    first=$(cat app.token)
    exits 0 vxc user set app --token-file app.token
    [ "$(cat app.token)" != "$first" ]
    has app grants write:app
    has app tokens 2
    has app certificates app.example
    exits 0 vxc user set app --grant operator --revoke
    has app grants operator
    has app tokens 0
    exits 1 vxc user set nobody --grant read:app
    says 'no such user'
    exits 4 vxc user add thief --certificate app.example
    says 'this certificate name already belongs to another user'
}

@test "grants are read as they are shown" {
    exits 0 vxc user add all --grant 'read:*' --grant write: --grant 'admin:a\/b' --grant 'write:a\/b/c/d'
    has all grants 'read:*,write:,admin:a\/b,write:a\/b/c/d'
    for wrong in write write:shop/ admin:shop/cart own:shop any:shop operator:shop ''; do
        exits 2 vxc user add wrong --grant "$wrong"
        says 'expected read, write or admin'
    done
    exits 2 vxc user add 'two words'
    exits 2 vxc user add x --certificate 'a b'
}

@test "a grant that is probably mistyped needs --yes" {
    exits 0 vxc user add typist --grant 'write:*'
    says_nothing
    for grant in write:a,read:b 'write:shop/*' 'write:shop*' $'write:shop\r'; do
        exits 7 vxc user set typist --add-grant "$grant"
        says 'may not permit what you expect'
        exits 0 vxc user set typist --add-grant "$grant" --yes
    done
}

@test "a removed user is gone" {
    exits 0 vxc user add gone
    exits 7 vxc user remove gone
    exits 0 vxc user remove gone --yes
    exits 1 vxc user remove gone --yes
    exits 0 vxc user list -o raw
    [[ $output != *gone* ]]
}

@test "changes are in the audit, tokens are nowhere" {
    exits 0 vxc user add audited --token-file audited.token
    secret=$(cut -d. -f2 audited.token)
    cli_wait_until grep -q 'audit node=1 user=(local) address=127.0.0.1:[0-9]* what=user_set name=audited result=ok' \
        "$BATS_FILE_TMPDIR/node.log"
    exits 0 vxc dump
    jq -es 'any(.[]; .user == "audited" and .tokens == 1)' <<<"$output"
    [[ $output != *$secret* ]]
    ! grep -qF -- "$secret" "$BATS_FILE_TMPDIR/node.log"
}

@test "a token gives the rights of its user, and no others" {
    exits 0 vxc user add limited --grant write:limited --token-file limited.token
    exits 0 vxc --token-file limited.token -n limited map put m k v
    exits 0 env VERTX_CLUSTER_TOKEN_FILE=limited.token vxc -n limited map get m k
    prints v
    exits 5 vxc --token-file limited.token -n other map get m k
    says 'user limited lacks read permission in namespace "other"'
    exits 5 vxc --token-file limited.token dump
    says 'lacks operator permission'
    exits 0 vxc --token-file limited.token namespace list
    prints limited
    echo limited.wrong >wrong.token
    exits 5 vxc --token-file wrong.token -n limited map get m k
    says 'm: invalid token'
    exits 3 vxc --token-file absent.token map get m k
    says 'absent.token'
}

# authenticates FILE
authenticates() {
    exits 0 vxc --token-file "$1" ping
}

@test "--token-out issues a token, and --token-file is then the caller's" {
    exits 0 vxc user add ann --grant operator --token-out ann.token
    cp ann.token before
    exits 0 vxc user add bea --grant write:bea --token-out bea.token --token-file ann.token
    says_nothing
    cli_wait_until grep -q 'user=ann .*what=user_set name=bea' "$BATS_FILE_TMPDIR/node.log"
    exits 5 vxc user add cem --token-out cem.token --token-file bea.token
    [ "$(echo cem.*)" = 'cem.*' ]
    exits 0 vxc --token-file ann.token user set bea --revoke
    says 'no token was issued'
    has bea tokens 0
    cmp ann.token before
    exits 0 vxc --token-file ann.token user set ann --token-out ann.token --revoke
    authenticates ann.token
    exits 5 vxc --token-file before ping
}

@test "no form overwrites another user's token or an unrelated file" {
    vxc user add dan --grant operator --token-out dan.token
    vxc user add eva --token-out eva.token
    echo 'some notes' >notes
    cat eva.token dan.token >both
    ln -s dan.token link
    sha256sum dan.token notes both >sums
    for file in dan.token notes both link; do
        for option in --token-out --token-file; do
            exits 4 vxc user set eva "$option" "$file" --revoke
            says 'refusing to overwrite'
            exits 4 vxc user set eva "$option" "$file"
            exits 4 vxc user add new "$option" "$file"
        done
    done
    has eva tokens 1
    exits 0 vxc user set eva --grant read:eva --token-file dan.token
    says 'no token was issued'
    exits 0 vxc --token-file dan.token user add fay
    exits 0 vxc --token-file dan.token user add gus --token-file gus.token
    authenticates gus.token
    cli_wait_until grep -q 'user=dan .*what=user_set name=gus' "$BATS_FILE_TMPDIR/node.log"
    exits 0 vxc --token-file dan.token shell <<<'user set dan --grant operator'
    exits 5 vxc --token-file notes user set eva --grant operator
    exits 3 vxc --token-file typo.token user set eva --grant operator
    [ ! -e typo.token ]
    sed 's/^dan/new/' dan.token >elsewhere.token
    exits 4 vxc user add new --token-file elsewhere.token
    has eva grants read:eva
    sha256sum -c --quiet sums
    for file in '' - . /dev/stdout absent/token; do
        exits 2 vxc user set eva --token-out "$file" --revoke
    done
    authenticates eva.token
}

@test "a replaced token file keeps its link and its group's access" {
    mkdir real && ln -s real/token link
    exits 0 vxc user add hal --token-out link
    chmod 640 real/token
    exits 0 vxc user set hal --token-out link --revoke
    [ -L link ]
    [ "$(stat -c %a real/token)" = 640 ]
    authenticates real/token
    : >empty && chmod 644 empty
    exits 0 vxc user set hal --token-out empty
    [ "$(stat -c %a empty)" = 600 ]
}

@test "a token that cannot be written changes nothing" {
    vxc user add ida --token-out ida.token
    exits 5 bash -o pipefail -c '(ulimit -f 0; vxc user set ida --token-out ida.token --revoke) 2>&1 | cat >&2'
    says 'nothing was changed'
    [ "$(echo ida.*)" = ida.token ]
    authenticates ida.token
}

@test "a token is kept when the outcome is unknown" {
    vxc user add jan --token-out jan.token
    through_relay drop-reply
    exits 124 vxc -q -e "${relay:?}" user set jan --token-out jan.token --revoke
    says 'the new token is kept in jan.token.part'
    authenticates jan.token.part
    exits 4 vxc user set jan --token-out jan.token
    says 'running or interrupted command'
    authenticates jan.token.part
}

@test "single grants are added and removed" {
    vxc user add kim --grant write:a --grant read:b --certificate '*.kim.example'
    exits 0 vxc user set kim --add-grant monitor --add-grant write:a --remove-grant read:b
    says_nothing
    has kim grants write:a,monitor
    has kim certificates '*.kim.example'
    exits 1 vxc user set kim --remove-grant write:b --add-grant operator
    says 'does not have write:b; nothing was changed; its grants: write:a, monitor'
    exits 0 vxc user set kim --remove-grant write:a --add-grant 'admin:*'
    says 'still granted by: admin:*'
    exits 0 vxc user set kim --grant monitor --grant read:c
    says 'dropped grants: admin:* ('
    exits 0 vxc user set kim --remove-grant monitor --remove-grant read:c
    has kim grants ''
    exits 2 vxc user set kim --grant read:a --add-grant read:b
    exits 2 vxc user set kim --remove-grant read:a --add-grant read:a
    exits 2 vxc user set kim --certificate 'a.*.example'
    exits 1 vxc user set nobody --add-grant read:a
    vxc user add lea
    exits 4 vxc user set lea --add-grant read:a --certificate '*.kim.example'
    says 'this certificate name already belongs to another user'
}

@test "--add-grant does not undo a concurrent revocation" {
    vxc user add max --grant write:a --grant write:b
    through_relay run-first vxc user set max --remove-grant write:a
    exits 0 vxc -e "$relay" user set max --add-grant write:c
    has max grants write:b,write:c
}

@test "removing the generic client says what its certificate may do" {
    exits 1 vxc -q --yes user remove client.vxc.internal
    says 'can write to every namespace; to prevent that, run vxc user add client.vxc.internal'
    vxc user add client.vxc.internal
    exits 0 vxc --yes user remove client.vxc.internal
    says 'is now denied'
}

@test "an operator without another credential rotates her token by naming it once" {
    vxc user add ola --grant operator --token-out ola.token
    cp ola.token before
    cli_stop_node
    VERTX_CLUSTER_REQUIRE_AUTH=true cli_start_node
    exits 0 vxc user set ola --token-file ola.token --revoke
    says 'wrote a new token to ola.token'
    authenticates ola.token
    exits 5 vxc --token-file before ping
    cli_stop_node
    cli_start_node
}

@test "lock run says that a revocation cost it the lock" {
    vxc user add holder --grant write:held --token-out holder.token
    vxc --token-file holder.token -n held lock run l -- sh -c 'touch started; exec sleep 600' 2>run.errors 3>&- &
    local pid=$!
    cli_wait_until test -e started
    vxc user set holder --grant read:held
    run wait "$pid"
    cli_wait_until grep -q 'it has a lock for which user holder has no permission' run.errors
}
