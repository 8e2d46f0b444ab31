#!/bin/bash
# Every shell block of README.md and docs/ does what the page says; see documents.py.
if [ "${DOCUMENTS_INSIDE:-}" != yes ]; then
    DOCUMENTS_INSIDE=yes exec unshare --net --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

ip link set lo up || give_up 'a network of its own' 'this test needs root and ip'
for id in 1 2 3 4 5 9; do ip address add "10.0.0.$id/32" dev lo; done
printf '%s\n' '127.0.0.1 localhost' '10.0.0.1 host-a' '10.0.0.9 other' >"$work/hosts" # names that pages have
mount --bind "$work/hosts" /etc/hosts
python3 -B "$(dirname "$0")/${DOCUMENTS_PROGRAM:-documents.py}" "$repository" "$work" "$@"
exit
