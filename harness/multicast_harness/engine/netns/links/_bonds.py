"""Build a link as a real LACP bundle: a bond at each end, joined by one veth pair per member link.

Each bond takes the name, index and address of the link end, so the rest of a lab treats it as a veth end.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import count

from multicast_harness.engine.netns.links.cabling import Cable, LinkEndpoint
from multicast_harness.engine.netns.links.wiring import End
from multicast_harness.engine.netns.linux import _layers, messages
from multicast_harness.engine.netns.linux.messages import VethEnd
from multicast_harness.engine.netns.linux.namespaces import inside
from multicast_harness.engine.netns.linux.netlink import NetlinkSocket

_FIRST_MEMBER_INDEX = 1_000_000
"""Greater than the index of any port."""


class Bonds:
    """The bundles among a fabric's links. ``namespace_of`` returns the namespace of a device."""

    def __init__(self, cables: Iterable[Cable], namespace_of: Callable[[str], int]) -> None:
        self._cables = tuple(cable for cable in cables if cable.members)
        self._namespace_of = namespace_of
        indexes = count(_FIRST_MEMBER_INDEX)
        self._members = {
            plug.end: tuple(_member_ends(plug, cable.members, indexes))
            for cable in self._cables
            for plug in (cable.near, cable.far)
        }

    def build(self, masters: Mapping[str, int]) -> None:
        """Create the bonds and their members. ``masters`` has the index of each switch's bridge."""
        for cable in self._cables:
            near, far = cable.near, cable.far
            pairs = zip(self._members[near.end], self._members[far.end], strict=True)
            there = self._namespace_of(far.device)
            self._request(near.device, [messages.new_veth(a, 0, b, there, up=False) for a, b in pairs], cable)
            for plug in (near, far):
                bond = plug.veth
                name, mac = messages.name_field(bond.name), messages.mac_field(bond.mac)
                batch: list[bytes | bytearray] = [_layers.new_bond(bond.index, name, mac, bond.mtu)]
                batch += [
                    messages.set_link(member.index, master=bond.index) for member in self._members[plug.end]
                ]
                if plug.up is not None:
                    batch.append(messages.set_link(bond.index, up=plug.up, master=masters[plug.device]))
                self._request(plug.device, batch, cable)

    def follow(self, end: End, *, up: bool) -> None:
        """Set the members of a bond up or down with it, so that the far end sees the change."""
        if members := self._members.get(end):
            self._request(end[0], [messages.set_link(member.index, up=up) for member in members], end[1])

    def _request(self, device: str, batch: list[bytes | bytearray], link: object) -> None:
        with inside(self._namespace_of(device)), NetlinkSocket() as socket:
            socket.request(batch, f"set up the bond on {device} for {link}")


def _member_ends(plug: LinkEndpoint, members: int, indexes: Iterator[int]) -> Iterator[VethEnd]:
    for number in range(1, members + 1):
        name = f"{plug.veth.name[:11]}m{number}"
        yield VethEnd(index=next(indexes), name=name, mac=plug.veth.mac, mtu=plug.veth.mtu)
