#!/bin/bash
# The HTTP side of a node where others reach it: TLS, for operators and monitors, by the rules of the node's other port.
# Probes are answered anyway. It listens on all addresses, so it has a network of its own.
if [ "${1:-}" != alone ]; then
    exec unshare --net "$0" alone
fi
ip link set lo up
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

port=$(free_port)
cases=$(realpath "$(dirname "$0")/../../lib/certificate_cases.py")
script=$(realpath "$(dirname "$0")/admin_tls.py")
cd "$work" || exit 1
for folder in certs strangers; do
    vxc -q cert init $folder || give_up 'there are certificates'
done

# answers PATH STATUS PART-OF-THE-BODY [OPTION…]; in $CA is whom curl believes.
CA=certs/node/ca.crt
answers() {
    local path=$1 expected=$2 part=$3 http retries=$hang_seconds
    shift 3
    [ "$expected" != 503 ] || retries=0 # otherwise 503 means that the machine has stalled
    : >body
    http=$(curl -sS --max-time "$hang_seconds" --cacert "$CA" --connect-to "node.vxc.internal:$port:127.0.0.1:$port" \
        --retry "$retries" --retry-delay 1 --retry-max-time "$hang_seconds" \
        -o body -w '%{http_code}' "$@" "https://node.vxc.internal:$port$path")
    [[ $http = "$expected" && $(cat body) = *"$part"* ]] || { echo "$http"; head -c 500 body; return 1; }
}
as() { # FOLDER: the options of curl that show its certificate
    echo --cert "$1/tls.crt" --key "$1/tls.key"
}

export STAND_STILL=$work/stand
VXC_NODE_WRAPPER="env LD_PRELOAD=stand_still.so" node_start data --tls certs/node --admin "[::]:$port"
export VERTX_CLUSTER_CLIENT_TLS=certs/admin
vxc -q user add watcher --grant operator --token-file watcher || give_up 'there is an operator'
vxc -q user add shop --grant write:shop --token-file shop

for probe in /livez /readyz /startupz /primaryz; do
    check "$probe needs nobody's name" answers $probe 200 ''
done
for path in /metrics /v1/status / /v1/page /v1/view /nothing; do
    check "a stranger does not get $path" answers $path 401 'authentication required'
done
# shellcheck disable=SC2046 # several words
check 'an administrator does' answers /metrics 200 vxc_up $(as certs/admin)
check 'so does the token of an operator' answers /metrics 200 vxc_up -H "Authorization: Bearer $(cat watcher)"
check 'and a browser, as a password' answers /v1/status 200 cluster_id -u "any:$(cat watcher)"
check 'another user does not' answers /metrics 403 'shop lacks the monitor' -H "Authorization: Bearer $(cat shop)"
check 'nor a token that is none' answers /metrics 401 'malformed token' -H 'Authorization: Bearer x'
check 'an unknown token is rejected' answers /metrics 401 'unknown or revoked token' \
    -H "Authorization: Bearer watcher.$(cut -d. -f2 shop)"
# shellcheck disable=SC2046
check "nor an application's certificate" answers /metrics 403 'lacks the monitor' $(as certs/client)
# shellcheck disable=SC2046
check 'nor an administrator of others' answers /metrics 401 'not in ca.crt' $(as strangers/admin)
# shellcheck disable=SC2046
check 'an empty header does not fall back to the certificate' answers /metrics 401 'empty or malformed' \
    -H 'Authorization;' $(as certs/admin)

# Two requests on one connection with COMMAND between them; prints their statuses.
around() { # DIRECTORY COMMAND
    python3 - "$port" "$@" <<'END'
import http.client, ssl, subprocess, sys
port, directory, command = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
context.load_cert_chain(directory + "/tls.crt", directory + "/tls.key")
connection = http.client.HTTPSConnection("127.0.0.1", int(port), context=context)
connection.connect()
connection.auto_open = 0
def status():
    for _ in range(60):  # 503: the machine has stalled
        connection.request("GET", "/metrics")
        response = connection.getresponse()
        response.read()
        if response.status != 503:
            break
    return response.status
before = status()
subprocess.run(command, shell=True, check=True, stdout=sys.stderr)
print(before, status())
END
}
cp -r certs/admin earlier
vxc -q cert issue certs admin
equal 'a refused key is refused on an open connection' '200 401' \
    "$(around earlier 'vxc -q --yes cert refuse certs/admin/tls.crt')"
# shellcheck disable=SC2046
check 'a refused certificate is refused here, too' answers /metrics 401 'has been revoked' $(as certs/admin)
check 'clear text is not answered' eval "! curl -sS --max-time $hang_seconds http://127.0.0.1:$port/livez"
python3 "$script" "$port" "$(mktemp -d -p "$work")" || checks_failed=$((checks_failed + 1))

# ---- a loop that stands still judges nobody ----

touch "$STAND_STILL" # what the loop said before is good for 0.2 s
check 'probes are told' wait_until "$hang_seconds" answers /livez 503 'has been stalled'
check 'and so are operators' answers /metrics 503 'has been stalled' -H "Authorization: Bearer $(cat watcher)"
rm "$STAND_STILL"
check 'until it goes on' wait_until "$hang_seconds" answers /metrics 200 vxc_up -H "Authorization: Bearer $(cat watcher)"

# ---- new files count for new connections ----

cp certs/node/ca.crt own.crt
{ printf '\xef\xbb\xbf'; sed 's/$/\r/' strangers/node/ca.crt own.crt; } >certs/node/ca.crt
equal 'an authority counts for as long as it is in ca.crt' '200 401' \
    "$(around strangers/admin 'cp own.crt certs/node/ca.crt')"
for file in ca.crt tls.crt tls.key; do
    { printf '\xef\xbb\xbf'; cat strangers/node/$file; } >certs/node/$file
done
CA=strangers/admin/ca.crt
check 'a new certificate is shown at once, also with a byte order mark' answers /livez 200 alive
# shellcheck disable=SC2046
check 'and new authorities count' answers /metrics 200 vxc_up $(as strangers/admin)
echo broken >certs/node/tls.crt
check 'files that do not fit change nothing' answers /livez 200 alive
node_stop
equal 'it stops cleanly' 0 "$node_status"

# ---- a valid certificate is never replaced by an invalid one ----

shows() { # DIRECTORY
    [ "$(openssl s_client -connect "127.0.0.1:$port" </dev/null 2>/dev/null | openssl x509)" = \
        "$(openssl x509 -in "$1/tls.crt")" ]
}
directory_of() { # CASE
    awk -F '\t' -v name="$1" '$1 == "reload-node" && $2 == "reload-node-" name { print "cases/" $2 }' cases/cases.tsv
}
python3 "$cases" cases
renewed=$(directory_of renewed)
cp -r "$renewed/node" files
node_start other --tls files --admin "0.0.0.0:$port"
for case in expired not-yet-valid missing-intermediate another-name client-usage wrong-key truncated-tls.crt; do
    cp "$(directory_of $case)"/next/* files || give_up "there is a case $case"
    check "$case: the certificate in use stays" shows "$renewed/node"
done
cp "$renewed"/next/* files
kill -HUP "$node"
wait_until "$hang_seconds" grep -q tls_files_read "$node_log"
cp "$(directory_of expired)"/next/* files
check 'files that the node has taken count without a visitor in between' shows "$renewed/next"
node_stop

# ---- on loopback, data needs credentials if the client port does ----

# local_get PATH [OPTION…]: prints the body and the status.
local_get() {
    curl -sS --max-time "$hang_seconds" --retry "$hang_seconds" --retry-delay 1 -w ' %{http_code}' "${@:2}" \
        "http://127.0.0.1:$port$1"
}
matches() { # PATTERN PATH [OPTION…]
    local response
    response=$(local_get "${@:2}")
    [[ $response =~ $1 ]] || { echo "$response"; return 1; }
}
vxc -q cert init protected
export VERTX_CLUSTER_CLIENT_TLS=protected/admin
value='/v1/view?what=value&type=map&name=m&key=k'
node_start protected-data --tls protected/node --admin "127.0.0.1:$port"
vxc -q map put m k private
vxc -q user add viewer --grant operator --token-out viewer
vxc -q user add reader --grant 'read:*' --token-out reader
vxc -q lock acquire held --lease 10m >acquired
check 'a client port on loopback is open, and so are values' matches 'private.* 200$' "$value"
node_stop
node_start protected-data --tls protected/node --admin "127.0.0.1:$port" --host 0.0.0.0 --advertise 127.0.0.1
for what in nodes addresses locks namespaces objects keys value; do
    check "otherwise the view of $what needs credentials" matches 'authentication required.* 401$' "/v1/view?what=$what"
done
check "a proxy's own login is none" matches ' 401$' "$value" -u proxy:password
check 'read permission is not enough' matches ' 403$' "$value" -u "any:$(cat reader)"
check 'an operator gets the value' matches 'private.* 200$' "$value" -u "any:$(cat viewer)"
check 'and the processes and clients' matches '"clients".*"process"' /v1/page -u "any:$(cat viewer)"
check 'the overview stays open, as in earlier releases' matches '"name":"held".* 200$' /v1/page
equal 'but has no processes or clients' '' "$(local_get /v1/page | grep -oE '"(clients|process)"')"
node_stop

# ---- other members list their connections only for a viewer's token ----

(umask 077 && openssl rand -hex 32 >secret)
mapfile -t ports < <(free_ports 2)
initial=1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]}
member_ports=([1]=${ports[0]} [2]=${ports[1]})
member_start 1 --initial-cluster "$initial" --tls protected/node --secret-file secret --admin "127.0.0.1:$port"
member_start 2 --initial-cluster "$initial" --tls protected/node --secret-file secret
members_elect || give_up 'the members elect a primary'
vxc -q -e "127.0.0.1:${ports[0]}" user add viewer --grant operator --token-out viewer2
other_member() { # FILTER [OPTION…]
    curl -fsS --max-time "$hang_seconds" "${@:2}" "http://127.0.0.1:$port/v1/page" | jq -e ".members[1] | $1"
}
check "the node's certificate gets only the status" wait_until "$hang_seconds" \
    other_member '.figures and .clients_error == "denied"'
check "an operator's token also gets the connections" wait_until "$hang_seconds" \
    other_member '.figures and (.clients | any(.user == "viewer"))' -u "any:$(cat viewer2)"
check 'the token is dropped when its viewer has left' wait_until "$hang_seconds" \
    other_member '.figures and .clients_error == "denied"'
finish
