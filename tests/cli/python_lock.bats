#!/usr/bin/env bats
# The manual's recipe for a lock in Python, docs/examples/lock.py.
load helper

# with_lock STATUS NAME STATEMENT: runs the statement while the lock is held.
with_lock() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../../docs/examples exits "$1" python3 -B -c "
import os
from lock import lock
with lock('$2') as token:
    $3"
}

@test "the block holds the lock, gets its fencing token and releases it" {
    with_lock 0 a 'print(token, flush=True); os.system("vxc lock run a --no-wait -- true; echo $?")'
    read -r -d '' token conflict <<<"$output" || true
    [ "$conflict" -eq 4 ]
    exits 0 vxc lock run a --no-wait -- printenv VERTX_CLUSTER_FENCING_TOKEN
    [ "$output" -gt "$token" ]
}

@test "an exception or a kill releases the lock" {
    with_lock 1 b 'raise KeyError()'
    exits 0 vxc lock run b --no-wait -- true
    with_lock 137 b 'os.kill(os.getpid(), 9)'
    exits 0 vxc lock run b --wait 60s -- true
}

@test "a lock that is lost raises an exception" {
    with_lock 1 c 'os.system("vxc session expire --yes $(vxc session list | cut -f 1)")'
    says 'RuntimeError: lock c was not acquired, or was lost'
}

@test "without the lock, the block does not run" {
    VERTX_CLUSTER_ENDPOINTS=nonsense with_lock 1 d 'print("ran")'
    prints ''
    says RuntimeError
}
