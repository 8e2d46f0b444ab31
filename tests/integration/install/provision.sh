#!/usr/bin/env bash
# Runs provision.py in a temporary directory.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

cd "$work" || exit
check 'vxc cert provision trusts, connects and retries' python3 "$repository/tests/integration/install/provision.py"
finish
