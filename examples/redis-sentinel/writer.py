"""Add a number to a Redis set once per second, on the master that a majority of the sentinels name.

Usage: writer.py SENTINEL...
"""

import itertools
import socket
import sys
import time


def call(host, port, command, reply_lines):
    """Send an inline command, and return the lines of the reply."""
    with socket.create_connection((host, port), timeout=1) as sock, sock.makefile() as reply:
        sock.sendall(f"{command}\r\n".encode())
        return [reply.readline().strip() for _ in range(reply_lines)]


def find_master(sentinels):
    """Return the address of the master, or None if the sentinels disagree."""
    votes = []
    for sentinel in sentinels:
        try:
            votes.append(call(sentinel, 26379, "SENTINEL get-master-addr-by-name main", 5)[2])
        except OSError as error:
            print(f"{sentinel}: {error}")
    return next((address for address in votes if votes.count(address) > len(sentinels) / 2), None)


def main():
    """Write until the program is stopped."""
    for number in itertools.count():
        time.sleep(1)
        try:
            master = find_master(sys.argv[1:])
            if master and call(master, 6379, f"SADD numbers {number}", 1) == [":1"]:
                print("acknowledged", number)
        except OSError as error:
            print(f"write {number}: {error}")


if __name__ == "__main__":
    main()
