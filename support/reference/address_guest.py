"""The init process for ``benchmarks/agreement/address_needs.py``. It builds networks and pings in them.

Like ``guest.py``, whose helpers it uses, it shares no code with the product.
"""

import json
import os
import socket
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))
import guest

ECHO_REQUEST = bytes.fromhex("0800000000000000")
"""The kernel fills in the identifier and the checksum."""
IP_HEADER = 20
CARRIER_S, REPLY_S = 2, 2
"""The waits for the links and for a reply. Both pass in virtual time."""


def ping(namespace, source, destination, size):
    """Return whether an echo request of some size gets a reply."""
    with guest.inside(namespace):
        Path("/proc/sys/net/ipv4/ping_group_range").write_text("0 0")
        opened = socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP)
    with opened:
        opened.bind((source, 0))
        opened.settimeout(REPLY_S)
        try:
            opened.sendto(ECHO_REQUEST.ljust(size - IP_HEADER, b"\0"), (destination, 0))
            opened.recv(size)
        except OSError:  # no route, or no reply
            return False
    return True


def measure(network):
    """Return the source and the destination of each probe that fails."""
    for name in network["namespaces"]:
        guest.add_namespace(name)
        with guest.inside(name):
            # Otherwise, a host would answer for an address through a card in another subnet.
            Path("/proc/sys/net/ipv4/conf/all/arp_ignore").write_text("1")
            Path("/proc/sys/net/ipv6/conf/default/disable_ipv6").write_text("1")
    for step in network["steps"]:
        guest.configure(step)
    time.sleep(CARRIER_S)
    return [probe[1:3] for probe in network["probes"] if not ping(*probe)]


def main(folder):
    guest.mount("proc", "/proc", "proc")
    guest.mount("tmpfs", "/run", "tmpfs")
    guest.namespaces[""] = os.open("/proc/self/ns/net", os.O_RDONLY)
    job = json.loads((folder / "job.json").read_text())
    return {"failed": [measure(network) for network in job["networks"]]}


if __name__ == "__main__" and os.getpid() == 1:
    guest.run_as_init(main)
