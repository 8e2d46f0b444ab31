# shellcheck shell=bash disable=SC2154,SC2034 # needs node.sh; the variables are for the tests
# The origins of tools/packaging/sources.txt, on loopback. Needs the archives in build/downloads (tests/java/build).

served=$work/served

# listed KEY [ID]: the values of the list's lines with this key.
listed() {
    awk -v key="$1" -v wanted="${2:-}" '$1 == "source" { id = $2 } $1 == key && (!wanted || id == wanted) { print $2 }' \
        "$repository/tools/packaging/sources.txt"
}

# regenerate ID FILE [COMMAND…]: writes the archive as a code host might: with other timestamps, another top directory
# and one more file. COMMAND runs in that directory first.
regenerate() {
    local top=$work/regenerated/top
    rm -rf "$top" && mkdir -p "$top" "$(dirname "$2")" &&
        tar -C "$top" --strip-components=1 -xmf "$repository/build/downloads/$(basename "$(listed debian "$1")")" &&
        touch "$top/.regenerated" && (cd "$top" && "${@:3}") && tar -C "$top/.." -czf "$2" top
}

# origin_file ID NUMBER: the file from which the proxy answers that URL of the library.
origin_file() {
    listed url "$1" | sed -n "$2s|^https:/|$served|p"
}

# serve_sources DIRECTORY: serves a regenerated archive at the first URL of each library, and sets $proxy. DIRECTORY
# gets the certificates to trust: ca.pem, and for Java the trust store cacerts, which also has the system's.
serve_sources() {
    local id names
    for id in $(listed source); do
        regenerate "$id" "$(origin_file "$id" 1)" || give_up "the archive of $id is available" 'run tests/java/build'
    done
    names=$(listed url | cut -d / -f 3 | sort -u | sed 's/^/DNS:/' | paste -sd ,)
    {
        openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=test -addext "subjectAltName=$names" \
            -keyout "$served/tls.pem" -out "$1/ca.pem" && cat "$1/ca.pem" >>"$served/tls.pem" &&
            cp /etc/ssl/certs/java/cacerts "$1" &&
            keytool -importcert -noprompt -alias sources -file "$1/ca.pem" -keystore "$1/cacerts" -storepass changeit
    } >"$work/output" 2>&1 || give_up 'a certificate is created' "$(cat "$work/output")"
    python3 -u "$repository/tests/lib/source_server.py" "$served" >"$work/served.port" 2>"$work/served.log" &
    at_exit "kill $!"
    wait_until "$hang_seconds" test -s "$work/served.port" || give_up 'the server starts'
    proxy=http://127.0.0.1:$(<"$work/served.port")
}

# copy_checkout DIRECTORY: the source without git history and build output.
copy_checkout() {
    mkdir -p "$1"
    tar -C "$repository" --exclude=./.git --exclude=./build --exclude='./vxc-*' --exclude=target -c . | tar -C "$1" -x
}

# exits_with NAME STATUS TEXT COMMAND…: the command exits with STATUS and prints TEXT. Its output is $work/output.
exits_with() {
    local status=0
    "${@:4}" >"$work/output" 2>&1 || status=$?
    if [ "$status" -eq "$2" ] && grep -qF -- "$3" "$work/output"; then
        ok "$1"
    else
        not_ok "$1" "expected status $2 and: $3" "got status $status and:" "$(tail -n 80 "$work/output")"
        return 1
    fi
}
