#!/bin/bash
# After most rows are gone, the kernel must not fill the trimmed heap again with huge pages. It does that only over
# minutes, so the test checks the process's setting.
# shellcheck source=helper.bash
. "$(dirname "$0")/helper.bash"
use_hang_timeout

ROWS=40000 VALUE_BYTES=1000

process_value() {
    awk -v field="$1:" '$1 == field { print $2 }' "/proc/$node/status"
}

huge_pages_are() { # 0 | 1
    [ "$(process_value THP_enabled)" = "$1" ]
}

uses_at_most() { # KIB
    [ "$(process_value RssAnon)" -le "$1" ]
}

load() { # [JSON-FIELDS]
    seq "$ROWS" | sed "s/.*/{\"key\":\"&\",\"value\":\"$(printf '%0*d' "$VALUE_BYTES" 0)\"${1-}}/" |
        vxc -q map import m - || give_up 'an import'
    vxc -q status --checkpoint >/dev/null || give_up 'a checkpoint'
}

is_empty() {
    [ "$(vxc map size m)" = 0 ]
}

expire() {
    load ',"ttl_ms":1000'
    wait_until "$hang_seconds" is_empty || give_up 'the entries expire'
    vxc -q status --checkpoint >/dev/null || give_up 'a checkpoint'
}

node_start "$work/data"
inherited=$(process_value THP_enabled)
load
load
check 'overwrites do not disable huge pages' huge_pages_are "$inherited"
loaded_kib=$(process_value RssAnon)
expire
check 'a mass expiry disables them' wait_until "$hang_seconds" huge_pages_are 0
check 'and the memory is released' wait_until "$hang_seconds" uses_at_most $((loaded_kib / 2))
load
check 'new rows enable them again' wait_until "$hang_seconds" huge_pages_are "$inherited"
node_stop

# Many small rows expire in one commit, and no request drives the turns that free them.
IDLE_KIB_MAX=$((56 * 1024)) # LMDB may keep 32 MiB of buffers
node_start "$work/idle"
ROWS=300000 VALUE_BYTES=100 load ',"ttl_ms":3600000'
! uses_at_most $IDLE_KIB_MAX || give_up 'the rows take more memory than an idle node'
ROWS=300000 VALUE_BYTES=100 load ',"ttl_ms":5000'
kill -STOP "$node"
sleep 5 # the TTL
kill -CONT "$node"
check 'an idle node releases the memory of expired rows' wait_until "$hang_seconds" uses_at_most $IDLE_KIB_MAX
node_stop

# The operator starts the node without huge pages (PR_SET_THP_DISABLE is 41).
mkdir "$work/bin"
cat >"$work/bin/vxcd" <<TEXT
#!/usr/bin/env python3
import ctypes, os, sys
ctypes.CDLL(None).prctl(41, *map(ctypes.c_ulong, (1, 0, 0, 0)))
os.execv("$VXC_BIN/vxcd", sys.argv)
TEXT
chmod +x "$work/bin/vxcd"
PATH=$work/bin:$PATH node_start "$work/data"
load
expire
load
check 'the node does not enable huge pages that it did not disable' huge_pages_are 0
node_stop
finish
