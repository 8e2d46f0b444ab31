"""Reserves TCP ports for a test, so that a node can stop and restart on the same port.

The ports lie outside the ephemeral range, so the kernel never assigns them to another socket.
Tests exclude each other by binding an abstract Unix socket named after the port. Like the port,
that name is shared by all users of a network namespace, and it is released when its holder exits.

    ports.py COUNT PID    prints COUNT ports, one per line, reserved until process PID exits
"""
import errno
import os
import socket
import sys
import time

FIRST_PORT = 20000  # above the default ports of vxcd and of the servers that tests start

_reservations: list[socket.socket] = []


def _candidates() -> list[int]:
    with open("/proc/sys/net/ipv4/ip_local_port_range", encoding="ascii") as file:
        low, high = map(int, file.read().split())
    ports = [*range(FIRST_PORT, low), *range(max(FIRST_PORT, high + 1), 65536)]
    # If every port is ephemeral, reservations still protect against other reservations.
    ports = ports or list(range(FIRST_PORT, 65536))
    # Avoid ports that were just released: clients of their last owner may still be retrying.
    start = os.getpid() * 61 % len(ports)
    return ports[start:] + ports[:start]


def _reserve(port: int) -> bool:
    reservation = socket.socket(socket.AF_UNIX)
    try:
        reservation.bind(f"\0vxc-test-port-{port}")
        with socket.socket() as probe:
            probe.bind(("", port))
    except OSError as error:
        reservation.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    _reservations.append(reservation)
    return True


def free_ports(count: int) -> list[int]:
    """Returns unused ports that stay reserved until this process exits."""
    ports: list[int] = []
    for port in _candidates():
        if len(ports) == count:
            return ports
        if _reserve(port):
            ports.append(port)
    raise OSError(errno.EADDRINUSE, f"cannot reserve {count} ports")


def _hold_until_exit(pid: int) -> None:
    """Keeps the reservations, but none of the caller's pipes, locks or directories."""
    os.chdir("/")
    kept = {reservation.fileno() for reservation in _reservations}
    for descriptor in set(map(int, os.listdir("/proc/self/fd"))) - kept:
        os.closerange(descriptor, descriptor + 1)  # the listing's own descriptor is already closed
    try:
        while True:
            os.kill(pid, 0)
            time.sleep(0.2)
    finally:
        os._exit(0)


if __name__ == "__main__":
    print(*free_ports(int(sys.argv[1])), sep="\n", flush=True)
    if os.fork() == 0:
        _hold_until_exit(int(sys.argv[2]))
