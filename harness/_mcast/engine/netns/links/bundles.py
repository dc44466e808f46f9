"""Create the kernel bonds of the links that have several members, and set the carriers of those members.

A link is taken down through the partner's end of its members. The bonds themselves stay up, so they notice
the change as they would on real hardware.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Protocol

from _mcast.plan.types.bonds import BondOptions
from ..linux import layers, link_states, messages
from ..linux.link_states import OperState
from ..linux.netlink import NetlinkSocket
from .cabling import Bundle, LinkEndpoint
from .wiring import End

_OWN, _PARTNER = 0, 1


class FollowCarrier(Protocol):
    """Passes the state of an interface on to the other half of a relayed link."""

    def __call__(self, device: str, port: str, *, up: bool) -> None:
        """Handle an interface being set up or down."""


class Bundles:
    """The bundles of a lab. ``namespace_of`` returns the network namespace of a device."""

    def __init__(
        self, bundles: Iterable[Bundle], namespace_of: Callable[[str], int], follow: FollowCarrier
    ) -> None:
        self.namespace_of = namespace_of
        self._follow = follow
        self._places: dict[End, tuple[Bundle, int]] = {}
        """The bundle and the side of each end."""
        self._enabled: dict[End, bool] = {}
        """Whether each end is administratively up. A host's end is not tracked, and counts as up."""
        self._carriers: dict[End, Sequence[bool]] = {}
        """Whether each member is plugged in, by the partner's end."""
        self.late_members: set[End] = set()
        """The ends of the LACP members, also of live ports, that count as expired until a late rejoin."""
        for bundle in bundles:
            self._carriers[bundle.ends[_PARTNER].end] = bundle.spec.carriers
            for side, endpoint in enumerate(bundle.ends):
                self._places[endpoint.end] = bundle, side
                self._enabled[endpoint.end] = endpoint.up is not False

    def __contains__(self, end: End) -> bool:
        """Return whether a link end belongs to a bundle."""
        return end in self._places

    def members_of(self, end: End) -> tuple[LinkEndpoint, ...]:
        """Return the member interfaces at one end of a bundle, or an empty tuple for any other link end."""
        if end not in self._places:
            return ()
        bundle, side = self._places[end]
        return bundle.members[side]

    def create_on(self, masters: Mapping[str, int]) -> None:
        """Create the bonds of the devices in ``masters``, which maps each to its bridge's index or 0."""
        # The partners come first, so that a bond finds the initial carriers when it adds its members.
        for side in (_PARTNER, _OWN):
            for bundle, own_side in self._places.values():
                endpoint = bundle.ends[side]
                if own_side != side or endpoint.device not in masters:
                    continue
                options = bundle.spec.options if side == _OWN else bundle.spec.partner
                if options is not None:
                    self._create_bond(endpoint, bundle.members[side], options, masters[endpoint.device])
                if side == _PARTNER:
                    self._update_carriers(bundle)

    def _create_bond(
        self, endpoint: LinkEndpoint, members: Sequence[LinkEndpoint], options: BondOptions, master: int
    ) -> None:
        bond = endpoint.veth
        name, mac = messages.name_field(bond.name), messages.mac_field(bond.mac)
        indexes = [member.veth.index for member in members]
        batch = [layers.new_bond(bond.index, name, mac, bond.mtu, options)]
        batch += [messages.set_link(index, master=bond.index) for index in indexes]
        batch.append(layers.finish_bond(bond.index, options, indexes))
        if endpoint.up is not None:
            batch.append(messages.set_link(bond.index, up=True, master=master))
        with self._socket_on(endpoint.device) as socket:
            socket.request(batch, f"create the bond {bond.name} of {endpoint.device}")

    def set_end(self, end: End, *, up: bool) -> None:
        """Bring all members of a bundle up or down from one end. Do nothing for any other link end."""
        if end not in self._places:
            return
        bundle, side = self._places[end]
        if bundle.ends[side].up is None:  # the host has restarted its interface
            self._set_members(bundle.members[side], [up] * len(bundle.spec.carriers))
        else:
            self._enabled[end] = up
            self._update_carriers(bundle)

    def set_carriers(self, end: End, carriers: Sequence[bool]) -> None:
        """Plug or unplug each member of the bundle that has a link end."""
        bundle, _ = self._places[end]
        partner = bundle.ends[_PARTNER].end
        if tuple(carriers) != self._carriers[partner]:
            self._carriers[partner] = tuple(carriers)
            self._update_carriers(bundle)

    def _wanted_carriers(self, bundle: Bundle) -> list[bool]:
        is_enabled = all(self._enabled[endpoint.end] for endpoint in bundle.ends)
        return [is_enabled and is_plugged for is_plugged in self._carriers[bundle.ends[_PARTNER].end]]

    def _update_carriers(self, bundle: Bundle) -> None:
        self._set_members(bundle.members[_PARTNER], self._wanted_carriers(bundle))

    def _set_members(self, members: Sequence[LinkEndpoint], states: Sequence[bool]) -> None:
        pairs = list(zip(members, states, strict=True))
        with self._socket_on(members[0].device) as socket:
            batch = [messages.set_link(member.veth.index, up=up) for member, up in pairs]
            socket.request(batch, f"set the member links of a bond on {members[0].device}")
        for member, up in pairs:
            self._follow(*member.end, up=up)

    def negotiating(self) -> list[End]:
        """Return the partner's end of each aggregated bundle that has a member that it does not use yet."""
        return [end for end in self._carriers if not all(self._members_in_use(end))]

    def is_negotiating(self, end: End) -> bool:
        """Return whether an aggregated bundle has a member that should be up, but uses none."""
        in_use = self._members_in_use(end)
        return bool(in_use) and not any(in_use)

    def _members_in_use(self, end: End) -> list[bool]:
        """Return for each member of an aggregated bundle that should be up whether the partner uses it."""
        bundle, _ = self._places[end]
        if bundle.spec.partner is None:
            return []
        in_use = []
        with self._socket_on(bundle.ends[_PARTNER].device) as socket:
            bond = link_states.link_state(socket.ask(link_states.get_link(bundle.ends[_PARTNER].veth.index)))
            for member, is_up in zip(bundle.members[_PARTNER], self._wanted_carriers(bundle), strict=True):
                state = layers.BondMember(socket.ask(link_states.get_link(member.veth.index)))
                has_started = state.has_lacp_state or not bundle.spec.partner.runs_lacp
                is_waiting = (
                    state.awaits_link_monitor or state.is_negotiating or state.is_expired or not has_started
                )
                is_late = (member.device, member.veth.name) in self.late_members
                if is_up:
                    in_use.append(bond.oper_state is OperState.UP and not (is_waiting or is_late))
        return in_use

    def active_member(self, end: End) -> int | None:
        """Return the position of the active member of the bond at a link end, or None if it has none."""
        bundle, side = self._places[end]
        with self._socket_on(end[0]) as socket:
            active = layers.active_member(socket.ask(link_states.get_link(bundle.ends[side].veth.index)))
        indexes = [member.veth.index for member in bundle.members[side]]
        return indexes.index(active) if active in indexes else None

    def _socket_on(self, device: str) -> NetlinkSocket:
        return NetlinkSocket(namespace=self.namespace_of(device))
