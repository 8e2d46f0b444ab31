#!/usr/bin/env bash
# A large map (SCALE_ENTRIES), hundreds of namespaces, many locks of one session (SCALE_LOCKS), many
# waiters on one lock (SCALE_WAITERS), ten thousand connections, and keys, names and values up to their
# limits; all of it must survive kill -9.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
exec python3 "$(dirname "$0")/scale.py" "$VXC_BIN/vxcd" "$work"
