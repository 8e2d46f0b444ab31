#!/bin/bash
# What we give to Prometheus and Grafana: each alert fires and rests, and everything fits the metrics that there are.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
here=$(dirname "$0")

python3 "$here/monitoring.py" "$repository" "$work" || checks_failed=$((checks_failed + 1))
check 'the rules are rules' promtool check rules "$repository/tools/packaging/monitoring/alerts.yml"
check 'each alert fires and rests' promtool test rules "$here/alerts_test.yml"
check 'the dashboard asks what Prometheus understands' promtool check rules "$work/dashboard.yml"

port=$(free_port)
node_start "$work/data" --admin "127.0.0.1:$port"
scrape() {
    curl -fsS -o "$work/metrics" "http://127.0.0.1:$port/metrics" && grep -q '^vxc_up 1' "$work/metrics"
}
check 'a node serves its metrics' wait_until "$hang_seconds" scrape
check 'promtool accepts the metrics' promtool check metrics <"$work/metrics"
equal 'promtool prints no warning' '' "$(cat "$work/check.out")"
finish
