#!/usr/bin/env bats
# Times to live survive an export and an import.
load helper

# Fails if the entry expired before it was exported.
exports_short_lived_entry() {
    vxc map put from soon v --ttl 3s && vxc map export from >out.jsonl && grep -q soon out.jsonl
}

@test "an export has what is left of a time to live, and the copy expires too" {
    local began rounding_ms=50
    vxc map put from stays v
    began=$(now_ms)
    vxc map put from goes v --ttl 1h30m
    cli_wait_until exports_short_lived_entry
    jq -es --argjson elapsed $(($(now_ms) - began + rounding_ms)) '
        (.[0].ttl_ms | . >= 5400000 - $elapsed and . <= 5400000) and
        (.[1].ttl_ms <= 3000) and (.[2] | has("ttl_ms") | not)' out.jsonl
    began=$(now_ms)
    exits 0 vxc map import to out.jsonl
    says '3 entries imported'
    cli_wait_until exits 1 vxc map contains to soon
    [ $(($(now_ms) - began + rounding_ms)) -ge "$(jq -s '.[1].ttl_ms' out.jsonl)" ] # not early
    exits 0 vxc map keys to
    prints $'goes\nstays'
    vxc map export to | jq -es '.[0].ttl_ms <= 5400000'
}
