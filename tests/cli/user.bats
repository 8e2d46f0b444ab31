#!/usr/bin/env bats
# Users: their rights, their tokens, the audit.
load helper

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
    says 'there is a user of this name'
    exits 4 vxc user add other --token-file shop.token
    says 'it may have the token of somebody else'
    exits 4 vxc user add shop --token-file new.token
    [ ! -e new.token ] && [ ! -e new.token.part ]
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
    says 'there is no user of this name'
    exits 4 vxc user add thief --certificate app.example
    says 'another user has a certificate of this name'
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
    says 'user limited may not read that in namespace "other"'
    exits 5 vxc --token-file limited.token dump
    says 'is no operator'
    exits 0 vxc --token-file limited.token namespace list
    prints limited
    echo limited.wrong >wrong.token
    exits 5 vxc --token-file wrong.token -n limited map get m k
    says 'm: the token is not one'
    exits 3 vxc --token-file absent.token map get m k
    says 'absent.token'
}
