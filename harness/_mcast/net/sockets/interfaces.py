"""List the network interfaces of the thread's current namespace and how they are stacked.

This module uses rtnetlink(7), because /sys shows the interfaces of the namespace that mounted it, which may
differ from the thread's namespace. Nothing is modified and no network traffic is sent.
"""

from __future__ import annotations

import socket
import sys
from collections.abc import Iterable
from dataclasses import dataclass

from .rtnetlink import LINK_BODY, RTM_GETLINK, RTM_NEWLINK, dump, parse_attributes

_IFNAME, _MTU, _LOWER, _MASTER, _LINKINFO, _LOWER_NAMESPACE, _KIND = 3, 4, 5, 10, 18, 37, 1
_ADDRESS = 1
_STACKED = ("vlan", "macvlan", "macvtap", "ipvlan")
"""The interface kinds for which IFLA_LINK identifies the parent interface.

For a veth, IFLA_LINK is the peer instead.
"""
_UP, _RUNNING, _PROMISCUOUS = 0x1, 0x40, 0x100
_ARPHRD_ETHER = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class LocalInterface:
    """A network interface. ``kind`` is ``bridge``, ``vlan``, ``veth`` and so on, or empty for hardware.

    ``lower`` is the index of the parent of a VLAN or similar interface. ``master`` is the index of the bridge
    or bond that the interface belongs to. Each index is 0 if there is no such interface. ``lower`` is also 0
    if the parent is in another namespace.
    """

    index: int
    name: str
    kind: str
    up: bool
    running: bool
    lower: int
    master: int
    mtu: int = 0
    is_ethernet: bool = True
    promiscuous: bool = False
    """Whether promiscuous mode is configured. A running capture does not set this flag."""
    mac: bytes = b""


def interfaces() -> tuple[LocalInterface, ...]:
    """Return all network interfaces in the order in which the kernel lists them.

    Raises OSError if the netlink request fails.
    """
    body = LINK_BODY.pack(socket.AF_UNSPEC, 0, 0, 0, 0)
    return tuple(map(_interface, dump(RTM_GETLINK, body, RTM_NEWLINK, "network interfaces")))


def upper_interfaces(of: LocalInterface, among: Iterable[LocalInterface]) -> tuple[LocalInterface, ...]:
    """Return the interfaces that are stacked on the interface ``of``, directly or indirectly.

    These are the bridge or bond that it belongs to, and its VLAN interfaces.
    """
    every = tuple(among)
    found = {of.index: of}
    grown = True
    while grown:
        masters = {interface.master for interface in found.values()}
        more = {
            interface.index: interface
            for interface in every
            if interface.index not in found and (interface.index in masters or interface.lower in found)
        }
        found |= more
        grown = bool(more)
    del found[of.index]
    return tuple(found.values())


def _interface(message: bytes) -> LocalInterface:
    _, hardware_type, index, flags, _ = LINK_BODY.unpack_from(message)
    has = parse_attributes(message[LINK_BODY.size :])
    kind = _text(parse_attributes(has.get(_LINKINFO, b"")).get(_KIND, b""))
    stands = kind in _STACKED and _LOWER_NAMESPACE not in has
    return LocalInterface(
        index=index,
        name=_text(has.get(_IFNAME, b"")),
        kind=kind,
        up=bool(flags & _UP),
        running=bool(flags & _RUNNING),
        lower=_number(has.get(_LOWER, b"")) if stands else 0,
        master=_number(has.get(_MASTER, b"")),
        mtu=_number(has.get(_MTU, b"")),
        is_ethernet=hardware_type == _ARPHRD_ETHER,
        promiscuous=bool(flags & _PROMISCUOUS),
        mac=has.get(_ADDRESS, b""),
    )


def _text(value: bytes) -> str:
    return value.rstrip(b"\0").decode(errors="replace")


def _number(value: bytes) -> int:
    return int.from_bytes(value, sys.byteorder)
