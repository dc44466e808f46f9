"""Build a lab link as a real LACP bundle, with a Linux bond at each end and one veth pair per member link.

Each bond uses the interface name, index and address that a plain veth interface would have at that end of the
link. The rest of the lab can therefore treat the bond like a veth interface.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import count

from multicast_harness._internal.engine.netns.links.cabling import Cable, LinkEndpoint
from multicast_harness._internal.engine.netns.links.wiring import End
from multicast_harness._internal.engine.netns.linux import layers, messages
from multicast_harness._internal.engine.netns.linux.messages import VethEnd
from multicast_harness._internal.engine.netns.linux.namespaces import inside
from multicast_harness._internal.engine.netns.linux.netlink import NetlinkSocket

_FIRST_MEMBER_INDEX = 1_000_000
"""The first interface index that is assigned to the member interfaces of bonds.

The value is greater than the interface index of any switch port, so the indexes cannot collide.
"""


class Bonds:
    """Creates and manages the Linux bonds for the links of a lab that are LACP bundles.

    ``namespace_of`` is a function that returns the network namespace of a device.
    """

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
        """Create the bonds and their member interfaces.

        ``masters`` maps each switch name to the interface index of the switch's bridge.
        """
        for cable in self._cables:
            near, far = cable.near, cable.far
            pairs = zip(self._members[near.end], self._members[far.end], strict=True)
            there = self._namespace_of(far.device)
            self._request(near.device, [messages.new_veth(a, 0, b, there, up=False) for a, b in pairs], cable)
            for plug in (near, far):
                bond = plug.veth
                name, mac = messages.name_field(bond.name), messages.mac_field(bond.mac)
                batch: list[bytes | bytearray] = [layers.new_bond(bond.index, name, mac, bond.mtu)]
                batch += [
                    messages.set_link(member.index, master=bond.index) for member in self._members[plug.end]
                ]
                if plug.up is not None:
                    batch.append(messages.set_link(bond.index, up=plug.up, master=masters[plug.device]))
                self._request(plug.device, batch, cable)

    def follow(self, end: End, *, up: bool) -> None:
        """Bring a bond's member interfaces up or down together with the bond.

        This lets the device at the other end of the link detect the change.
        """
        if members := self._members.get(end):
            self._request(end[0], [messages.set_link(member.index, up=up) for member in members], end[1])

    def _request(self, device: str, batch: list[bytes | bytearray], link: object) -> None:
        with inside(self._namespace_of(device)), NetlinkSocket() as socket:
            socket.request(batch, f"set up the bond on {device} for {link}")


def _member_ends(plug: LinkEndpoint, members: int, indexes: Iterator[int]) -> Iterator[VethEnd]:
    for number in range(1, members + 1):
        name = f"{plug.veth.name[:11]}m{number}"
        yield VethEnd(index=next(indexes), name=name, mac=plug.veth.mac, mtu=plug.veth.mtu)
