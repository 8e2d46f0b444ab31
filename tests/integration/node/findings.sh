#!/usr/bin/env bash
# Every health rule reaches every consumer, and the alert rules and the manual agree with the table.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

port=$(free_port)
node_start "$work/data" --port "$port"
python3 "$(dirname "$0")/findings.py" "$repository" "$port" || checks_failed=$((checks_failed + 1))
finish
