"""The kernel devices of one live port: a bridge that separates its VLANs, and a bond if it is a port-channel.

The devices are edited in place, so a change does not disturb the members and VLANs that it leaves alone.

Kernel devices give every kind of switch tags and LACP without a change to its data plane. An emulated LACP
would not serve Linux bridges or Open vSwitch, and parsing a host's commands would miss the changes that its
programs make. However, a Linux bond uses a member without a partner, so the lab has to disconnect such a
port. The lab also has to poll the LACP state, and cannot accelerate LACP.
"""

from collections.abc import Mapping

from _mcast.net.protocols.link_aggregation import HashPolicy
from _mcast.plan.types.bonds import BondOptions
from _mcast.plan.types.live_ports import LiveMember, LivePort, PortVlan
from ..linux import layers, messages
from ..linux.netlink import NetlinkSocket
from .cabling import MAX_MTU

HIDDEN_MAC = "02:cb:00:00:00:02"
_FIRST_INDEX = 2_000_000
"""The interface index of the first bridge. All links of a lab have lower indexes."""
_NO_MASTER = 0

_Batch = list[bytes | bytearray]


class PortDevices:
    """The bridge and the optional bond of a live port, in the namespace of ``socket``.

    ``number`` must be unique in the lab. ``untagged_vlan`` is the VLAN ID that the bridge uses for untagged
    frames. The devices start without members and VLANs.
    """

    def __init__(
        self, port: LivePort, socket: NetlinkSocket, *, number: int, is_bond: bool, untagged_vlan: int
    ) -> None:
        self.port = port
        self.is_bond = is_bond
        self._socket = socket
        self._untagged_vlan = untagged_vlan
        self._filters_vlans = port.filters_vlans and layers.has_vlan_filtering()
        self._bridge = _FIRST_INDEX + 2 * number
        self._outer = self._bridge + 1
        """The index of the bridge port that leads to the host: the bond, or else the only member."""
        self._members: dict[LiveMember, int] = {}
        self._vlans: dict[PortVlan, int] = {}
        """The interface indexes of the attached members and VLAN links."""
        options = {"mcast_snooping": 0}
        batch: _Batch = [messages.new_bridge(self._bridge, f"br{number}", HIDDEN_MAC, MAX_MTU, options)]
        if self._filters_vlans:
            batch += layers.filter_vlans(self._bridge)
        if is_bond:
            batch += self._create_bond(number)
        self._request(batch)

    def _create_bond(self, number: int) -> _Batch:
        name = messages.name_field(f"bond{number}")
        # The address is the LACP system ID. A host would aggregate two port-channels that share it.
        mac = messages.mac_field(f"02:cb:01:00:{number >> 8:02x}:{number & 255:02x}")
        options = BondOptions(
            mode="802.3ad" if self.port.runs_lacp else "balance-xor",
            is_fast=self.port.runs_lacp and self.port.is_fast,
            hash_policy=HashPolicy.LAYER2_3,
        )
        bond = layers.new_bond(
            self._outer, name, mac, MAX_MTU, options, is_passive=self.port.lacp == "passive"
        )
        return [bond, *self._join_bridge(self._outer)]

    def release(self, successor: LivePort | None) -> None:
        """Detach the members and VLANs that ``successor`` lacks. None detaches all of them.

        The links of those members must be down.
        """
        batch: _Batch = []
        for vlan in list(self._vlans):
            if successor is None or vlan not in successor.vlans:
                batch.append(messages.set_link(self._vlans.pop(vlan), master=_NO_MASTER))
                if self._filters_vlans:
                    batch.append(layers.remove_vlan(self._outer, vlan.tag or self._untagged_vlan))
        for member in list(self._members):
            if successor is None or member not in successor.members:
                batch.append(messages.set_link(self._members.pop(member), master=_NO_MASTER))
        if successor is None and self.is_bond:
            # The devices stay, because deleting one would block the lab for tens of milliseconds.
            batch.append(messages.set_link(self._outer, up=False))
        self._request(batch)

    def attach(
        self, port: LivePort, members: Mapping[LiveMember, int], vlans: Mapping[PortVlan, int]
    ) -> None:
        """Apply the settings of ``port``, and attach the given interfaces unless they are attached already.

        The links of new members must be down, and they stay down.
        """
        batch: _Batch = []
        if (port.lacp, port.is_fast) != (self.port.lacp, self.port.is_fast) and port.runs_lacp:
            # The kernel accepts these options only while the bond is down. The members keep their carriers.
            batch.append(messages.set_link(self._outer, up=False))
            batch.append(layers.set_lacp(self._outer, port.lacp, is_fast=port.is_fast))
        self.port = port
        for member, index in members.items():
            if member not in self._members:
                self._members[member] = index
                batch += self._add_member(index)
        if self.is_bond:
            # A bond that is up before its first member joins delays LACP by 8 s, which a switch does not
            # (AD_AGGREGATOR_SELECTION_TIMER).
            batch.append(messages.set_link(self._outer, up=True))
        for vlan, index in vlans.items():
            if vlan not in self._vlans and (self._filters_vlans or not vlan.tag):
                self._vlans[vlan] = index
                batch += self._add_vlan(index, vlan.tag)
        self._request(batch)

    def _add_member(self, index: int) -> _Batch:
        if self.is_bond:  # a bond brings a new member up
            return [messages.set_link(index, master=self._outer), messages.set_link(index, up=False)]
        self._outer = index
        return self._join_bridge(index)

    def _add_vlan(self, index: int, tag: int) -> _Batch:
        batch = self._join_bridge(index)
        if self._filters_vlans:
            vlan = tag or self._untagged_vlan
            batch.append(layers.add_vlan(index, vlan, tagged=False))
            batch.append(layers.add_vlan(self._outer, vlan, tagged=bool(tag)))
        return batch

    def _join_bridge(self, index: int) -> _Batch:
        """Return the messages that add a port without learning, so that frames pass as on a link."""
        return [messages.set_link(index, master=self._bridge), messages.port_options(index, {"learning": 0})]

    def _request(self, batch: _Batch) -> None:
        self._socket.request(batch, f"configure the port {self.port.name}")
