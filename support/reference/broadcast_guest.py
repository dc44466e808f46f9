"""The init process for ``benchmarks/agreement/real_ports.py``.

It builds networks and records which broadcasts arrive.

Like ``guest.py``, whose helpers it uses, it shares no code with the product.
"""

import json
import os
import socket
import sys
import time
from contextlib import suppress
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))
import guest

PORT = 5405
NEGOTIATION_S = 10


def measure(case):
    """Return the (sender, receiver) pairs between which a broadcast arrives."""
    for name in case["namespaces"]:
        guest.add_namespace(name)
    for namespace, tool, commands in case["steps"]:
        guest.configure({"in": namespace, "program": tool, "lines": commands})
    time.sleep(NEGOTIATION_S)
    sockets = {}
    for host, (namespace, device) in case["hosts"].items():
        with guest.inside(namespace):
            sockets[host] = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        sockets[host].setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        sockets[host].setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device.encode())
        sockets[host].bind(("", PORT))
    for host, opened in sockets.items():
        with suppress(OSError):  # the host has no link
            opened.sendto(host.encode(), ("10.0.0.255", PORT))
    time.sleep(1)
    pairs = set()
    for host, opened in sockets.items():
        with opened, suppress(BlockingIOError):
            while True:
                pairs.add((opened.recv(64).decode(), host))
    for name in case["namespaces"]:
        os.close(guest.namespaces.pop(name))
        guest.checked(guest.libc.umount2(f"/run/netns/{name}".encode(), 0))
    return sorted(pair for pair in pairs if pair[0] != pair[1])


def main(folder):
    job = json.loads((folder / "job.json").read_text())
    guest.prepare(Path(job["ifupdown2"]))
    return {"pairs": [measure(case) for case in job["cases"]]}


if __name__ == "__main__" and os.getpid() == 1:
    guest.run_as_init(main)
