"""Verify with probe frames that interfaces are cabled to the expected VLANs of a switch.

The probes are not IP packets, so they do not change the switch's snooping state. They cannot reveal that two
cables of the same VLAN have been swapped.
"""

import os
import time
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import permutations

from _mcast.errors import HostError
from _mcast.net.sockets.packet import Frame
from _mcast.net.wire import ethernet
from .ports import ExternalPort, receive_frames

_ETHERTYPE_EXPERIMENTAL = 0x88B5
_BROADCAST = b"\xff" * ethernet.MAC_LENGTH
_PAYLOAD_BYTES = 46
_ROUND_S = 0.1
_RETRY_S = 5.0
_PATHS_PER_ROUND = 20
_MIN_ROUNDS = 3
"""The number of probes whose absence shows that a path does not exist, even on a link that loses frames."""

_Path = tuple[str, str]
"""The names of a sender and a receiving interface."""


class CablingError(HostError):
    """Raised when the interfaces are not connected to each other as expected."""


def check_cabling(
    vlans: Sequence[Sequence[ExternalPort]],
    limit_s: float = _RETRY_S,
    observe: Callable[[Frame], None] | None = None,
) -> None:
    """Raise CablingError unless a switch connects the ports of each VLAN to each other, and to no other port.

    Missing paths are retried for ``limit_s`` seconds. ``observe`` receives the other frames that arrive.
    """
    ports = [port for vlan in vlans for port in vlan]
    senders = {port.name: (port, port.mac) for port in ports}
    expected = {(sender.name, receiver.name) for vlan in vlans for sender, receiver in permutations(vlan, 2)}
    end_s = time.monotonic() + limit_s
    found: set[_Path] = set()
    rounds = 0
    while rounds < _MIN_ROUNDS or (expected - found and time.monotonic() < end_s):
        arrivals = _probe(ports, senders, observe)
        if looped := [path for path, count in arrivals.items() if count > 1 or path[0] == path[1]]:
            raise CablingError(f"broadcasts loop {_listed(looped)}", "remove the loop from the switch")
        found.update(arrivals)
        rounds += 1
    if missing := sorted(expected - found):
        remedy = "check the cables, and that the ports are forwarding and untagged in the same VLAN"
        raise CablingError(f"broadcasts do not pass {_listed(missing)}", remedy)
    if unexpected := sorted(found - expected):
        remedy = "check the cables and the VLANs of the ports"
        raise CablingError(f"broadcasts pass between different VLANs {_listed(unexpected)}", remedy)
    # A switch never forwards a frame whose destination it has learned on the ingress port (IEEE 802.1Q
    # clause 8.6). It may learn slowly, so only a path that forwards every such frame counts.
    for _ in range(_MIN_ROUNDS):
        found.intersection_update(_probe(ports, senders, observe, to_self=True) if found else ())
    if found:
        remedy = "connect each interface to a port of the switch, instead of a direct cable or a hub"
        raise CablingError(f"no switch filters the frames {_listed(sorted(found))}", remedy)


def check_addresses(vlan: Sequence[ExternalPort], port_of: Mapping[bytes, str]) -> None:
    """Raise CablingError unless the switch forwards broadcasts from the nodes' MAC addresses in a VLAN.

    ``port_of`` maps each address to the name of the interface that sends its frames.
    """
    ports = {port.name: port for port in vlan}
    senders = {}
    missing: list[_Path] = []
    for mac, name in port_of.items():
        if name in ports:
            sender = f"{mac.hex(':')} on {name}"
            senders[sender] = ports[name], mac
            missing += [(sender, receiver) for receiver in ports if receiver != name]
    progress_s = time.monotonic()
    while batch := missing[:_PATHS_PER_ROUND]:
        arrivals = _probe(vlan, {sender: senders[sender] for sender, _ in batch})
        missing = [path for path in missing if path not in arrivals]
        if any(path in arrivals for path in batch):
            progress_s = time.monotonic()
        elif time.monotonic() > progress_s + _RETRY_S:
            problem = f"broadcasts with the nodes' MAC addresses do not pass {_listed(batch)}"
            raise CablingError(problem, "disable port security, 802.1X and MAC address filters on the ports")


def _probe(
    ports: Iterable[ExternalPort],
    senders: Mapping[str, tuple[ExternalPort, bytes]],
    observe: Callable[[Frame], None] | None = None,
    *,
    to_self: bool = False,
) -> Counter[_Path]:
    """Send one probe per sender, to its own address or as a broadcast, and count the untagged copies.

    ``senders`` maps a name to the interface and the source address.
    """
    names = {}
    for name, (port, mac) in senders.items():
        payload = os.urandom(_PAYLOAD_BYTES)
        names[payload] = name
        port.send(
            ethernet.HEADER.pack(mac if to_self else _BROADCAST, mac, _ETHERTYPE_EXPERIMENTAL) + payload
        )
    arrivals = Counter[_Path]()
    for frame in receive_frames(ports, _ROUND_S):
        sender = names.get(frame.data[ethernet.HEADER.size :][:_PAYLOAD_BYTES])
        if sender is not None and not frame.vlan:
            arrivals[sender, frame.port] += 1
        elif observe is not None:
            observe(frame)
    return arrivals


def _listed(paths: Sequence[_Path]) -> str:
    receivers: dict[str, list[str]] = {}
    for sender, receiver in paths:
        receivers.setdefault(sender, []).append(receiver)
    return ", ".join(f"from {sender} to {' and '.join(names)}" for sender, names in receivers.items())
