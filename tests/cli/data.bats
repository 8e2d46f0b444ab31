#!/usr/bin/env bats
# Maps, sets, multimaps, counters, namespaces, transactions: every operation, every output.
load helper

@test "map: put, get, remove, contains and their exit statuses" {
    exits 0 vxc map put m k v
    prints ''
    says_nothing
    exits 0 vxc map get m k
    prints v
    exits 1 vxc map get m nokey
    prints ''
    says_nothing
    exits 1 vxc map get m nokey -o json
    prints ''
    exits 0 vxc map contains m k
    prints true
    exits 1 vxc map contains m nokey
    prints ''
    exits 0 vxc map put m k w --old
    prints v
    exits 0 vxc map put m fresh w --old
    prints ''
    exits 0 vxc map remove m k --old
    prints w
    exits 1 vxc map remove m k
}

@test "map: touch changes only the TTL" {
    exits 1 vxc map touch touched k --ttl 1h
    vxc map put touched k v
    exits 0 vxc map touch touched k --ttl 1h
    exits 0 vxc map export touched
    [[ $output = '{"key":"k","value":"v","ttl_ms":'* ]]
    exits 2 vxc map touch touched k
    says '--ttl is required'
    exits 2 vxc map touch touched k --ttl soon
    exits 2 vxc map touch touched k --ttl 0s
    says 'or none to remove the TTL'
    exits 0 vxc map touch touched k --ttl none
    exits 0 vxc map export touched
    prints '{"key":"k","value":"v"}'
}

@test "map: conditional writes, exit 4 when they do not hold" {
    exits 0 vxc map put-if-absent cond k 1
    exits 4 vxc map put-if-absent cond k 2
    says 'the key already exists; nothing was changed'
    exits 0 vxc map get cond k
    prints 1
    exits 0 vxc map replace cond k 2
    exits 1 vxc map replace cond nokey 2
    exits 4 vxc map replace-if cond k 1 3
    exits 0 vxc map replace-if cond k 2 3
    exits 4 vxc map remove-if cond k 2
    exits 0 vxc map remove-if cond k 3
    exits 1 vxc map get cond k
}

@test "map: size, keys, values, entries, list in all outputs" {
    vxc map put rows b 2
    vxc map put rows a 1
    exits 0 vxc map size rows
    prints 2
    exits 0 vxc map size rows -o json
    prints '{"size":2}'
    exits 0 vxc map keys rows
    prints $'a\nb'
    exits 0 vxc map values rows -o json
    [ "$(jq -c . <<<"$output")" = '[{"value":"1"},{"value":"2"}]' ]
    exits 0 vxc map entries rows
    prints $'a\t1\nb\t2'
    exits 0 vxc map entries rows -o jsonl
    prints $'{"key":"a","value":"1"}\n{"key":"b","value":"2"}'
    exits 0 vxc map entries rows -o table
    [ "$(head -1 <<<"$output" | tr -s ' ')" = 'KEY VALUE' ]
    exits 0 vxc map entries rows --limit 1
    prints $'a\t1'
    exits 0 vxc map entries nosuchmap -o json
    prints '[]'
    exits 0 vxc map list -o json
    jq -e '.[] | select(.name == "rows") | .size == 2' <<<"$output"
}

@test "map: create, clear and destroy; destroying wants --yes" {
    exits 0 vxc map create made
    exits 1 vxc map create made
    vxc map put made k v
    exits 7 vxc map clear made
    says '--yes'
    exits 0 vxc map clear made --yes
    prints 1
    exits 0 vxc map size made
    prints 0
    exits 7 vxc map destroy made
    exits 0 vxc --yes map destroy made
    exits 1 vxc map destroy made --yes
}

@test "--value64 is an error if it applies to no argument" {
    printf YQ== >encoded
    exits 2 vxc map put undecoded k - --value64 <encoded
    says '--value64 has no effect'
    exits 2 vxc map put undecoded k --file encoded --value64
    exits 1 vxc map get undecoded k
    exits 0 vxc map put undecoded argument YQ== --value64
    says_nothing
    exits 0 vxc map replace-if undecoded argument YQ== - --value64 <encoded # applies to EXPECTED
    says_nothing
    exits 0 vxc map put --help
    [[ $output == *'the VALUE argument is base64-encoded'* ]]
}

@test "map: values from stdin and files, bytes that are no text" {
    printf 'a\0b\xff\n' >bytes
    exits 0 vxc map put bin stdin - <bytes
    exits 0 vxc map put bin file --file bytes
    vxc map get bin file --file copy
    cmp bytes copy
    vxc map get bin stdin >out
    cmp <(cat bytes; echo) out
    exits 0 vxc map get bin file -o json
    jq -r .value64 <<<"$output" | base64 -d | cmp - bytes
    exits 0 vxc map put bin --key64 /wA= --value64 AAE=
    exits 0 vxc map get bin /wA= --key64 -o jsonl
    prints '{"value":"\u0000\u0001"}'
    exits 0 vxc map entries bin -o json
    jq -e 'length == 3 and (.[] | select(.key64 == "/wA="))' <<<"$output"
    exits 0 vxc map put bin '' ''
    exits 0 vxc map get bin ''
    prints ''
    exits 2 vxc map put bin k
    says 'missing value'
    exits 2 vxc map put bin k v --file bytes
    exits 2 vxc map put bin k --file nosuchfile
}

@test "map: keys of 65,536 bytes, and one byte more" {
    key=$(head -c 65536 /dev/zero | tr '\0' k)
    exits 0 vxc map put long "$key" v
    exits 0 vxc map get long "$key"
    prints v
    exits 2 vxc map get long "${key}k"
    says '65537 bytes'
}

@test "map: a time to live" {
    exits 0 vxc map put ttl k v --ttl 100ms
    cli_wait_until bash -c '! vxc map contains ttl k >/dev/null'
    exits 2 vxc map put ttl k v --ttl 5
}

@test "set: every operation" {
    exits 0 vxc set add s b
    exits 1 vxc set add s b
    exits 0 vxc set add s a
    exits 0 vxc set contains s a
    prints true
    exits 1 vxc set contains s x
    exits 0 vxc set values s
    prints $'a\nb'
    exits 0 vxc set values s -o jsonl
    prints $'{"value":"a"}\n{"value":"b"}'
    exits 0 vxc set size s
    prints 2
    exits 0 vxc set remove s a
    exits 1 vxc set remove s a
    exits 0 vxc set list
    exits 0 vxc set create made
    exits 1 vxc set create made
    exits 7 vxc set clear s
    exits 0 vxc set clear s --yes
    exits 0 vxc set destroy s --yes
    exits 1 vxc set destroy s --yes
}

@test "multimap: every operation" {
    exits 0 vxc multimap put mm k 2
    exits 0 vxc multimap put mm k 1
    exits 1 vxc multimap put mm k 1
    exits 0 vxc multimap put mm l 3
    exits 0 vxc multimap get mm k
    prints $'1\n2'
    exits 0 vxc multimap contains-key mm k
    exits 1 vxc multimap contains-key mm x
    exits 0 vxc multimap contains-value mm 3
    exits 1 vxc multimap contains-value mm 9
    exits 0 vxc multimap contains-entry mm k 1
    exits 1 vxc multimap contains-entry mm k 3
    exits 0 vxc multimap size mm
    prints 3
    exits 0 vxc multimap key-size mm k
    prints 2
    exits 0 vxc multimap keys mm
    prints $'k\nl'
    exits 0 vxc multimap values mm
    prints $'1\n2\n3'
    exits 0 vxc multimap entries mm
    prints $'k\t1\nk\t2\nl\t3'
    exits 0 vxc multimap remove mm k 1
    exits 1 vxc multimap remove mm k 1
    exits 0 vxc multimap remove-key mm k
    prints 1
    exits 0 vxc multimap list
    exits 0 vxc multimap create made
    exits 0 vxc multimap clear mm --yes
    exits 0 vxc multimap destroy mm --yes
    exits 1 vxc multimap destroy mm --yes
}

@test "counter: every operation" {
    exits 0 vxc counter get c
    prints 0
    exits 0 vxc counter add c 5
    prints 5
    exits 0 vxc counter add c -7 --old
    prints 5
    exits 0 vxc counter get c -o json
    prints '{"name":"c","value":-2}'
    exits 4 vxc counter cas c 1 2
    exits 0 vxc counter cas c -2 9223372036854775807
    exits 0 vxc counter add c 1
    prints -9223372036854775808
    exits 0 vxc counter list -o json
    prints '[{"name":"c","value":-9223372036854775808}]'
    exits 7 vxc counter destroy c
    exits 0 vxc counter destroy c --yes
    exits 1 vxc counter destroy c --yes
    exits 0 vxc counter list -o json
    prints '[]'
}

@test "namespaces keep names apart" {
    exits 0 vxc -n blue map put shared k blue
    exits 1 vxc map get shared k
    exits 0 vxc -n blue map get shared k
    prints blue
    exits 0 vxc namespace list -o json
    jq -e '[.[].name] | index("") != null and index("blue") != null' <<<"$output"
}

@test "txn: a condition on a lock holds only for the current grant" {
    echo '{"if":[{"lock":"fence","token":TOKEN}],"then":[{"op":"counter add","counter":"fenced","delta":1}]}' >form
    # shellcheck disable=SC2016 # the command's shell expands it
    exits 0 vxc lock run fence -- sh -c 'sed "s/TOKEN/$VERTX_CLUSTER_FENCING_TOKEN/" form | tee old.json | vxc txn'
    prints '{"succeeded":true,"replies":[{"number":1}]}'
    exits 4 vxc txn old.json
    exits 4 vxc lock run fence -- vxc txn old.json
    exits 0 vxc counter get fenced
    prints 1
    exits 4 vxc --namespace unused txn <<<'{"if":[{"lock":"fence","token":1}]}'
    exits 2 vxc txn <<<'{"if":[{"lock":"fence"}]}'
    says 'expected an integer in field "token"'
    exits 2 vxc txn <<<'{"if":[{"lock":"fence","token":0}]}'
    says 'positive fencing token'
    exits 2 vxc txn <<<'{"if":[{"lock":"fence","token":1,"absent":true}]}'
    says 'unknown field "absent"'
}

@test "txn: both branches, and what is wrong in its text" {
    cat >once.json <<'JSON'
{"if":   [{"map":"tx","key":"k","absent":true}],
 "then": [{"op":"map put","map":"tx","key":"k","value":"v"},{"op":"counter add","counter":"txc","delta":3},
          {"op":"set add","set":"txs","value64":"/w=="}],
 "else": [{"op":"map get","map":"tx","key":"k"}]}
JSON
    exits 0 vxc txn once.json
    jq -e '.succeeded and .replies[1].number == 3' <<<"$output"
    exits 4 vxc txn <once.json
    jq -e '(.succeeded | not) and .replies[0].value == "v"' <<<"$output"
    exits 0 vxc counter get txc
    prints 3
    exits 0 vxc set contains txs --value64 /w==
    echo '{"if":[{"counter":"txc","less":3}],"then":[],"else":[]}' >less.json
    exits 4 vxc txn less.json
    echo '{"if":[{"counter":"txc","greater":2}]}' >greater.json
    exits 0 vxc txn greater.json
    exits 2 vxc txn - <<<'{"then":[{"op":"map putt"}]}'
    says 'then[0]'
    exits 2 vxc txn - <<<'{"then":[{"op":"map put","map":"m","key":"k"}]}'
    says '"value"'
    exits 2 vxc txn - <<<'{"when":[]}'
    exits 2 vxc txn - <<<'{'
    says 'line'
}

@test "status, ping, dump, bench" {
    vxc map put dumped k v
    eventually_prints 0 '.role == "primary" and .applied_index > 0 and (.nodes | has("legacy")) and .bounds' \
        vxc status -o json
    exits 0 vxc status -o table
    [[ $output == *role*primary* ]]
    exits 0 vxc ping
    exits 0 vxc ping -o json
    jq -e '.primary and .node' <<<"$output"
    vxc dump -o jsonl >dump
    jq -es 'any(.db == "maps" and .map == "dumped" and .value == "v")' dump
    exits 0 vxc dump -o json
    jq -e 'length > 0' <<<"$output"
    exits 2 vxc dump --log
    says '--data'
    for op in ping map-put map-get counter-add lock mixed; do
        exits 0 vxc bench --op "$op" --connections 2 --pipeline 8 --count 500 --keys 10 -o json
        jq -e '.operations == 500 and .errors == 0 and .ops_per_second > 0 and .p50_us <= .p999_us' <<<"$output"
    done
}

@test "stdout that cannot be written is an error, a reader that leaves is none" {
    vxc map put full k v
    exits 5 bash -c 'vxc map get full k >/dev/full'
    says 'No space left'
    exits 0 bash -c 'set -o pipefail; vxc bench --op map-put --count 20000 --keys 20000 >/dev/null; vxc map export bench | head -1 | jq -e .key; [ "${PIPESTATUS[0]}" -eq 141 ]'
}

@test "txn: of several relations in a condition each has to hold" {
    vxc counter add between 50 >/dev/null
    put='"then":[{"op":"map put","map":"between","key":"k","value":"v"}]'
    exits 4 vxc txn - <<<"{\"if\":[{\"counter\":\"between\",\"less\":100,\"greater\":90}],$put}"
    exits 4 vxc txn - <<<"{\"if\":[{\"counter\":\"between\",\"greater\":10,\"less\":20}],$put}"
    exits 4 vxc txn - <<<"{\"if\":[{\"counter\":\"between\",\"greater\":10,\"less\":60,\"not_equal\":50}],$put}"
    exits 1 vxc map contains between k
    exits 0 vxc txn - <<<"{\"if\":[{\"counter\":\"between\",\"greater\":10,\"less\":60,\"not_equal\":51}],$put}"
    exits 4 vxc txn - <<<'{"if":[{"map":"between","key":"k","exists":true,"equal":"w"}]}'
    exits 4 vxc txn - <<<'{"if":[{"map":"between","key":"k","not_equal64":"dg==","exists":true}]}'
    exits 0 vxc txn - <<<'{"if":[{"map":"between","key":"k","exists":true,"equal":"v"}]}'
    exits 4 vxc txn - <<<'{"if":[{"set":"between","value":"k","exists":true,"absent":true}]}'
}

@test "txn: objects can be created and destroyed, and pages are rejected" {
    vxc map put txn-old k v
    vxc set add txn-old v
    vxc counter add txn-old 7
    exits 0 vxc txn - <<'JSON'
{"then": [{"op": "map destroy", "map": "txn-old"}, {"op": "set destroy", "set": "txn-old"},
          {"op": "counter destroy", "counter": "txn-old"}, {"op": "map create", "map": "txn-new"},
          {"op": "set create", "set": "txn-new"}, {"op": "map put", "map": "txn-old", "key": "n", "value": "w"}]}
JSON
    jq -e '[.replies[:5][].found] | all' <<<"$output"
    exits 0 vxc map keys txn-old -o json
    jq -e 'length == 1' <<<"$output"
    exits 1 vxc set contains txn-old v
    exits 0 vxc set list -o json
    jq -e 'any(.name == "txn-new") and all(.name != "txn-old")' <<<"$output"
    exits 2 vxc txn - <<<'{"then": [{"op": "map keys", "map": "txn-old"}]}'
}

@test "txn: a member without effect is refused, with its line and what was meant" {
    exits 2 vxc txn - <<'JSON'
{"then": [
  {"op": "map put", "map": "strict", "key": "k", "value": "v",
   "ttl": 500}
]}
JSON
    says 'line 3: then[0]: unknown field "ttl"; did you mean "ttl_ms"?'
    exits 2 vxc txn - <<<'{"then":[{"op":"counter add","counter":"strict","delta":1,"ttl_ms":5}]}'
    says '"ttl_ms"'
    exits 2 vxc txn - <<<'{"then":[{"op":"map get","map":"strict","key":"k","value":"v"}]}'
    exits 2 vxc txn - <<<'{"if":[{"map":"strict","key":"k","equals":"v"}]}'
    says 'did you mean "equal"?'
    exits 2 vxc txn - <<<'{"if":[{"map":"strict","set":"s","key":"k","exists":true}]}'
    exits 2 vxc txn - <<<'{"if":[{"set":"strict","value":"k","equal":"v"}]}'
    exits 2 vxc txn - <<<'{"if":[{"map":"strict","key":"k","less":"v"}]}'
    exits 2 vxc txn - <<<'{"if":[{"counter":"strict","exists":true}]}'
    exits 2 vxc txn - <<<'{"if":[{"counter":"strict"}]}'
    exits 2 vxc txn - <<<'{"then":[],"esle":[]}'
    says 'did you mean "else"?'
    exits 1 vxc map contains strict k
}

# watches NAMESPACE: until it is watched; what was said is in $errors.
watches() {
    : >watched
    vxc -n "$1" watch map m >/dev/null 2>watched 3>&- &
    local watcher=$! status=0
    cli_wait_until grep -q 'watching m$' watched || status=$?
    kill "$watcher"
    wait "$watcher" || true
    errors=$(cat watched)
    return "$status"
}

@test "who watches a namespace that is new is told so" {
    vxc -n known map put m k v
    watches konwn
    says 'namespace "konwn" does not exist; did you mean "known"?'
    says 'creating the namespace for this watch'
    watches known
    [[ $errors != *namespace* ]]
}

@test "looking into a namespace, or taking away there, does not make it" {
    vxc -n known map put m k v
    for words in 'map get m k' 'map contains m k' 'map remove m k' 'set contains s v' 'multimap contains-key m k' \
        'counter destroy c --yes' 'map destroy m --yes' 'lock info l' 'node get n' 'registration get a'; do
        read -ra command <<<"$words"
        exits 1 vxc -n knwon "${command[@]}"
        says 'namespace "knwon" does not exist; did you mean "known"?'
        prints ''
    done
    for words in 'map size m' 'counter get c' 'set size s' 'map clear m --yes'; do
        read -ra command <<<"$words"
        exits 0 vxc -q -n knwon "${command[@]}"
        says_nothing
        prints 0
    done
    for words in 'map list' 'map keys m' 'set values s' 'multimap entries m' 'counter list' 'lock list' 'node list' \
        'registration list'; do
        read -ra command <<<"$words"
        exits 0 vxc -n knwon "${command[@]}"
        prints ''
        exits 0 vxc -n knwon "${command[@]}" -o json
        prints '[]'
    done
    for words in 'map export m' 'session list' dump version; do
        read -ra command <<<"$words"
        exits 0 vxc -n knwon "${command[@]}"
    done
    exits 2 vxc -n knwon status
    exits 2 vxc -n knwon map get m k --key64
    exits 4 vxc -n knwon map replace-if m k v w
    looks='"then":[{"op":"map get","map":"m","key":"k"},{"op":"counter get","counter":"c"}]'
    exits 0 vxc -n knwon txn - <<<"{\"if\":[{\"map\":\"m\",\"key\":\"k\",\"absent\":true}],$looks}"
    prints '{"succeeded":true,"replies":[{"found":false},{"number":0}]}'
    expected=$output
    exits 0 vxc -n known txn - <<<"{${looks//\"m\"/\"none\"}}"
    prints "$expected"
    exits 4 vxc -n knwon txn - <<<"{\"if\":[{\"counter\":\"c\",\"greater\":-5,\"equal\":1}],$looks}"
    exits 0 vxc namespace list -o json
    jq -e 'any(.name == "known") and (any(.name == "knwon") | not)' <<<"$output"
    exits 0 vxc -n knwon map put m k v
    exits 0 vxc -n knwon map get m k
    prints v
    says_nothing
}

@test "names of any bytes are given as base64" {
    exits 0 vxc map put AP8= k v --name64
    exits 0 vxc map get AP8= k --name64
    prints v
    exits 0 vxc map list -o json
    jq -e 'any(.name64 == "AP8=")' <<<"$output"
    vxc map export AP8= --name64 >lines
    exits 0 vxc map import AP4= lines --name64
    exits 0 vxc map get AP4= k --name64
    prints v
    exits 0 vxc counter add AP8= 5 --name64 -o json
    prints '{"name64":"AP8=","value":5}'
    exits 0 vxc set add AP8= v --name64
    exits 0 vxc multimap put AP8= k v --name64
    exits 2 vxc map get '?' k --name64
}

@test "dump with -n prints the rows of that namespace, also from the files" {
    for namespace in dumped dumped-too; do
        exits 0 vxc -n $namespace map put m k "in-$namespace"
        exits 0 vxc -n $namespace counter add c 1
    done
    for source in '' "--data=$BATS_FILE_TMPDIR/data"; do
        exits 0 vxc -n dumped -o jsonl dump ${source:+"$source"}
        [ "$(jq -r .db <<<"$output" | xargs)" = 'namespaces maps maps counters' ]
        [ "$(jq -r 'select(.key) | .value' <<<"$output")" = in-dumped ]
        exits 0 vxc -n dumped-too -o json dump --limit 3 ${source:+"$source"}
        [ "$(jq -r '.[2].value' <<<"$output")" = in-dumped-too ]
        exits 0 vxc -n dump dump ${source:+"$source"}
        prints ''
        says 'no such namespace'
    done
    exits 0 vxc -n '' dump
    [[ $output != *in-dumped* ]]
}
