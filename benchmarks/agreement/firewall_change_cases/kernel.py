"""Load a rule set in a new network namespace, and find the packets that the kernel lets through."""

import contextlib
import ctypes
import json
import os
import socket
import struct
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from benchmarks.agreement.firewall_change_cases.packets import GROUPS, HOST_MAC, INTERFACES, Packet

_NEW_NETWORK, _NEW_USER = 0x40000000, 0x10000000
_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
_OWN_TTL = 77
"""The TTL of the packets that the host generates, such as the answers of a reject rule."""
_SETTINGS = {
    "ipv4/ip_forward": 1,
    "ipv4/ip_default_ttl": _OWN_TTL,
    "ipv4/conf/all/rp_filter": 0,
    "ipv4/conf/default/rp_filter": 0,
    "ipv6/conf/all/forwarding": 1,
    "ipv6/conf/default/hop_limit": _OWN_TTL,
    "ipv6/conf/default/accept_dad": 0,
    "netfilter/nf_conntrack_checksum": 0,
}
_TRACKER = f"""
table inet tracker {{
    chain output {{
        type filter hook output priority 0; ct state new; ip ttl {_OWN_TTL} drop; ip6 hoplimit {_OWN_TTL} drop
    }}
}}
"""
_OBSERVER = f"""
table inet observer {{
    set arrived4 {{ typeof ip id; }}
    set arrived6 {{ typeof ip6 flowlabel; }}
    set passed4 {{ typeof ip id; }}
    set passed6 {{ typeof ip6 flowlabel; }}
    chain passed {{
        ip ttl != {_OWN_TTL} add @passed4 {{ ip id }}
        ip6 hoplimit != {_OWN_TTL} add @passed6 {{ ip6 flowlabel }}
        drop
    }}
    chain arrived {{
        type filter hook prerouting priority -9000
        add @arrived4 {{ ip id }}
        add @arrived6 {{ ip6 flowlabel }}
    }}
    chain input {{ type filter hook input priority 9000; jump passed; }}
    chain postrouting {{ type filter hook postrouting priority 9000; jump passed; }}
}}
"""
"""Records the packets that pass all other tables, and then drops them so that the host does not react."""
_ARRIVAL_LIMIT_S = 20


def become_root() -> None:
    """Enter a user namespace in which this process is root, unless the process is root already."""
    user, group = os.geteuid(), os.getegid()
    if user:
        _unshare(_NEW_USER)
        Path("/proc/self/setgroups").write_text("deny")
        Path("/proc/self/uid_map").write_text(f"0 {user} 1")
        Path("/proc/self/gid_map").write_text(f"0 {group} 1")


def passed_packets(loader: Sequence[str], rules: str, packets: Sequence[Packet]) -> set[int] | None:
    """Return the numbers, from 1, of the packets that pass. Return None if the tool rejects the rules.

    This process moves to a new network namespace and does not return to its previous namespace.
    """
    _unshare(_NEW_NETWORK)
    _set_up_host()
    with contextlib.ExitStack() as stack:
        sender = _Sender(stack)
        _run(("nft", "-f", "-"), _TRACKER)
        for packet in packets:
            if packet.is_reply:
                sender.send(replace(packet.opposite(), interface=""), 0)
        try:
            _run(loader, rules)
        except subprocess.CalledProcessError:
            return None
        _run(("nft", "-f", "-"), _OBSERVER)
        for number, packet in enumerate(packets, 1):
            sender.send(packet, number)
        return _observe({number for number, packet in enumerate(packets, 1) if packet.interface})


def _unshare(flags: int) -> None:
    if ctypes.CDLL(None, use_errno=True).unshare(flags):
        raise OSError(ctypes.get_errno(), "cannot create a namespace")


def _run(command: Sequence[str], text: str = "") -> str:
    environment = {"PATH": _PATH}
    return subprocess.run(
        command, input=text, text=True, capture_output=True, check=True, env=environment
    ).stdout


def _set_up_host() -> None:
    for key, value in _SETTINGS.items():
        Path("/proc/sys/net", key).write_text(str(value))
    commands = ["link set lo up"]
    for index, name in enumerate(INTERFACES):
        commands += (
            f"link add {name} address {HOST_MAC} type veth peer name peer-{name}",
            f"link set peer-{name} arp off addrgenmode none",
            f"link set peer-{name} up",
            f"link set {name} arp off up",
            f"address add 10.0.{index}.1/24 dev {name}",
            f"address add fd00:{index}::1/64 dev {name} nodad",
        )
    commands += ("route add default via 10.0.0.254", "route add default via fd00::fe")
    _run(("ip", "-batch", "-"), "\n".join(commands))


class _Sender:
    """Sends packets from the host, or injects them at the far end of the host's links."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self._link = stack.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_RAW))
        self._local = {
            version: stack.enter_context(socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_RAW))
            for version, family in ((4, socket.AF_INET), (6, socket.AF_INET6))
        }
        for name in INTERFACES:
            index = struct.pack("i", socket.if_nametoindex(name))
            request = socket.inet_aton(GROUPS[4]) + bytes(4) + index
            self._local[4].setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, request)
            request = socket.inet_pton(socket.AF_INET6, GROUPS[6]) + index
            self._local[6].setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, request)

    def send(self, packet: Packet, number: int) -> None:
        data = packet.encode(number)
        if packet.interface:
            header = (HOST_MAC + packet.mac).replace(":", "") + ("0800" if packet.version == 4 else "86dd")
            self._link.sendto(bytes.fromhex(header) + data, (f"peer-{packet.interface}", 0))
            return
        with contextlib.suppress(PermissionError):  # a rule or the observer has dropped the packet
            self._local[packet.version].sendto(data, (packet.destination, 0))


def _observe(injected: set[int]) -> set[int]:
    """Wait until all injected packets have arrived, and return the packets that passed."""
    deadline_s = time.monotonic() + _ARRIVAL_LIMIT_S
    while True:
        listing = json.loads(_run(("nft", "--json", "list", "table", "inet", "observer")))
        missing = injected.difference(_elements(listing, "arrived"))
        if not missing:
            return set(_elements(listing, "passed")) - {0}
        if time.monotonic() > deadline_s:
            raise RuntimeError(f"{len(missing)} of {len(injected)} packets did not reach the host")


def _elements(listing: dict, prefix: str) -> Iterator[int]:
    for entry in listing["nftables"]:
        if entry.get("set", {}).get("name", "").startswith(prefix):
            yield from entry["set"].get("elem", ())
