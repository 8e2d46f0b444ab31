#!/bin/bash
# What a newcomer reads in docs/reference/protocol.md is so: a small client that was written from that page alone.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
node_start "$work/data"
python3 "$(dirname "$0")/protocol_newcomer.py" "$VERTX_CLUSTER_ENDPOINTS" || checks_failed=$((checks_failed + 1))
node_stop
finish
