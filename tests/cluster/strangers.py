"""strangers.py FOLDER HOST:PORT RATE: says the hello of TLS so many times a second, each on a connection of
its own that is left soon after, without an answer. Runs until its standard input is closed, then prints the count."""
import os
import select
import socket
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
from secure import client_hello  # noqa: E402

STAY_S = 0.05  # so long a stranger waits for an answer


def main():
    folder, endpoint, rate = sys.argv[1], sys.argv[2], int(sys.argv[3])
    host, port = endpoint.rsplit(":", 1)
    hello, began, count, there = client_hello(folder), time.monotonic(), 0, []
    poll = select.epoll()
    due = began
    print("started", flush=True)
    while not select.select([sys.stdin], [], [], 0)[0]:
        now = time.monotonic()
        due = max(due, now - STAY_S)  # making up for a long stall would exhaust the file descriptors
        while due < now:
            due += 1 / rate
            one = socket.socket()
            one.setblocking(False)
            one.connect_ex((host, int(port)))
            poll.register(one, select.EPOLLOUT | select.EPOLLONESHOT)
            there.append((now, one))
            count += 1
        by_number = {one.fileno(): one for _, one in there}
        for number, _ in poll.poll(0.001):
            try:
                by_number[number].send(hello)
            except OSError:
                pass  # it was cut already
        while there and there[0][0] < now - STAY_S:
            there.pop(0)[1].close()
    print("%d hellos in %.1f s" % (count, time.monotonic() - began))


main()
