"""Evaluate the changes to a LAG that depend on its other members, its MLAG peer or its far end."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import permutations

from _mcast_site.ingest.configs.base.classify import is_negated
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.configs.statement_values import minimum_links
from _mcast_site.model.devices import Port
from _mcast_site.model.port_index import member_vlans
from ..host_ports import HostPorts
from ..inventory import Inventory
from ..line_diff import SettingChange, Unverified
from ..losses import ConnectivityLoss, MlagMismatch
from ..pairing import DevicePair
from ..rejections import Rejection
from .change import SwitchChange
from .fabric import JUMBO, End, is_enabled

VPC_PLATFORM = "cisco-nxos"
"""The platform that suspends an MLAG whose MTUs differ, and whose peer link always carries jumbo frames."""


@dataclass(frozen=True, slots=True)
class _Mtu:
    """The MTU of a LAG, and the smallest MTU of its members. Some platforms set only one of them."""

    own: int
    effective: int


class LagChanges:
    """The LAGs and MLAGs of all switches before and after a change.

    A leg is the LAG on one switch of an MLAG pair. ``hosts`` holds the hosts after the change, and
    ``matched_members`` the members of the LAGs that match their bonds.
    """

    def __init__(
        self,
        switches: Mapping[str, SwitchChange],
        inventory: Inventory,
        hosts: Sequence[Configuration],
        matched_members: Collection[End],
    ) -> None:
        self.matched_members = matched_members
        self._switches, self._inventory = switches, inventory
        self._hosts = [HostPorts(host, inventory) for host in hosts]

    # --- lost members ---------------------------------------------------------------------------------------

    def surviving_leg(self, end: End) -> End | None:
        """Return the leg that takes over from a leg that loses all its members, or None if there is none."""
        name, lag = end
        switch = self._switches[name]
        still_works = bool(_working_members(switch.new_ports, lag))
        worked_before = bool(_working_members(switch.old_ports, lag))
        if still_works or not worked_before:
            return None
        return self._working_peer(end)

    def loses_only_redundancy(self, end: End) -> bool:
        """Return whether a LAG, together with its MLAG peer, certainly keeps a working member link."""
        peer_leg = self._working_peer(end)
        legs = [end] if peer_leg is None else [end, peer_leg]
        if not all(self._withdraws_lost_members(leg) for leg in legs):
            return False

        remaining_members: list[End] = []
        old_member_count = 0
        for leg in legs:
            name, lag = leg
            old_member_count += len(_working_members(self._switches[name].old_ports, lag))
            kept_members = self._kept_members(leg)
            if len(kept_members) >= self._min_links(leg):
                remaining_members += [(name, member) for member in kept_members]

        if len(remaining_members) < self._links_needed(legs):
            return False
        return not any(host.may_lack(legs, remaining_members, old_member_count) for host in self._hosts)

    def _withdraws_lost_members(self, end: End) -> bool:
        """Return whether the far end stops using every link that a LAG loses."""
        name, lag = end
        switch = self._switches[name]
        return all(_is_withdrawn(switch, lag, member) for member in self._lost_members(end))

    def _links_needed(self, legs: Collection[End]) -> int:
        """Return the number of links that the legs must keep, so that the LAGs at both ends stay up."""
        needed = max(self._min_links(leg) for leg in legs)
        for far_end in self._far_ends(legs):
            # The links that the far end gives up may be others than those that this end gives up.
            needed += len(self._lost_members(far_end))
            needed += self._min_links(far_end) - 1  # The first link is already counted.
        return needed

    def _lost_members(self, end: End) -> set[str]:
        """Return the members of a LAG that work only before the change."""
        name, lag = end
        switch = self._switches[name]
        return _working_members(switch.old_ports, lag) - _working_members(switch.new_ports, lag)

    def _kept_members(self, end: End) -> set[str]:
        """Return the members of a LAG that work before and after the change."""
        name, lag = end
        switch = self._switches[name]
        return _working_members(switch.old_ports, lag) & _working_members(switch.new_ports, lag)

    def _min_links(self, end: End) -> int:
        """Return the number of members that a LAG needs after the change."""
        name, lag = end
        needed = 1
        for clause, subjects in self._switches[name].pair.new.coverage.unstored_statements():
            if subjects and lag not in subjects:
                continue  # The statement configures another interface.
            needed = max(needed, minimum_links(clause) or 1)
        return needed

    def _working_peer(self, end: End) -> End | None:
        """Return the other leg of an MLAG, if that leg works before and after the change."""
        peer_leg = self._inventory.counterpart(end)
        if peer_leg is None:
            return None
        if len(self._kept_members(peer_leg)) < self._min_links(peer_leg):
            return None

        name, lag = end
        peer_name, peer_lag = peer_leg
        switch, peer = self._switches[name], self._switches[peer_name]
        old_port, peer_port = switch.old_ports[lag], peer.new_ports[peer_lag]
        is_same_mlag = old_port.mlag is not None and old_port.mlag == peer_port.mlag
        is_same_mode = old_port.bundling == peer_port.bundling
        if is_same_mlag and is_same_mode and self._stay_peers(switch, peer):
            return peer_leg
        return None

    def _stay_peers(self, switch: SwitchChange, peer: SwitchChange) -> bool:
        """Return whether two switches keep their peer link. Without it, the secondary disables its legs."""
        if switch.new.mlag_domain != peer.new.mlag_domain:
            return False
        return self._keeps_peer_link(switch, peer) and self._keeps_peer_link(peer, switch)

    def _keeps_peer_link(self, switch: SwitchChange, peer: SwitchChange) -> bool:
        """Return whether a switch has known links to its MLAG peer, and all of them stay enabled."""
        names = [name for name, port in switch.old_ports.items() if port.is_peer_link]
        if not names:  # the platform's peer link statement is not parsed
            for (near_switch, port_name), (far_switch, _) in self._inventory.links.items():
                if near_switch == switch.name and far_switch == peer.name:
                    names.append(port_name)
        return bool(names) and all(is_enabled(switch.new_ports, name) for name in names)

    def _far_ends(self, legs: Collection[End]) -> set[End]:
        """Return the LAGs on other switches that may be connected to a LAG."""
        index = self._inventory.index
        far_ends: set[End] = set()
        for (switch, port), (far_switch, far_port) in self._directed_links():
            if far_switch not in self._switches:
                continue
            lag = index.group(switch, port).name
            if (switch, lag) not in legs:
                continue
            if far_port:
                far_lags = [index.group(far_switch, far_port).name]
            else:  # The far port is unknown, so it may be any LAG.
                far_lags = list(index.devices[far_switch].lags)
            for far_lag in far_lags:
                far_ends.add((far_switch, far_lag))
        return far_ends

    def _directed_links(self) -> Iterator[tuple[End, End]]:
        """Yield the near and the far end of each link, once for each direction."""
        for link in self._inventory.cluster.links:
            yield from permutations(link.ends, 2)

    # --- the MTU of an MLAG ---------------------------------------------------------------------------------

    def mtu_findings(self) -> Iterator[ConnectivityLoss | Unverified]:
        """Yield the legs and peer links whose new MTU differs from that on the peer, or may do so."""
        for end in self._resized:
            peer_leg = self._inventory.counterpart(end)
            if peer_leg is not None and self._new_mtu(end) == self._new_mtu(peer_leg):
                continue
            if peer_leg is not None and self._breaks_mlag(end, peer_leg):
                yield self._mtu_loss(end, peer_leg)
            else:
                name, lag = end
                switch = self._switches[name]
                reason = f"the MTU of {lag} must match on both switches of the MLAG pair"
                yield from switch.unverified(_mtu_lines(switch, lag), reason)

    def _mtu_loss(self, end: End, peer_leg: End) -> ConnectivityLoss:
        """Describe a leg whose new MTU differs from that of the other leg."""
        name, lag = end
        peer_name, _ = peer_leg
        switch = self._switches[name]
        mtu, peer_mtu = self._new_mtu(end).effective, self._new_mtu(peer_leg).effective
        vlans = member_vlans(switch.old_ports[lag]) & self._inventory.active_vlans
        return MlagMismatch(
            device=switch.name,
            port=lag,
            vlans=tuple(sorted(vlans)),
            reason=f"the MTU of {lag} on {switch.name} becomes {mtu}, but is {peer_mtu} "
            f"on its MLAG peer {peer_name}",
            responsible=switch.culprits(_mtu_lines(switch, lag)),
        )

    def order_notes(self) -> Iterator[str]:
        """Yield a note for each MLAG pair whose MTUs differ until both switches have been changed."""
        for (first, second), names in self._jointly_resized().items():
            is_vpc = self._switches[first].new.platform == VPC_PLATFORM
            effect = "the vPC secondary suspends its legs" if is_vpc else "one leg drops the larger frames"
            yield (
                f"The MTU of {', '.join(names)} differs between {first} and {second} until both are changed, "
                f"and {effect} during that time. Change the second switch directly after the first, and the "
                "hosts last."
            )

    def _jointly_resized(self) -> dict[tuple[str, str], list[str]]:
        """Return the LAGs whose two legs get the same new MTU, by the names of the two switches."""
        lags_by_pair: dict[tuple[str, str], list[str]] = {}
        for end in self._resized:
            peer_leg = self._inventory.counterpart(end)
            if peer_leg is None or peer_leg not in self._resized:
                continue
            is_first_leg = end < peer_leg  # The loop visits both legs, but each MLAG is listed once.
            if is_first_leg and self._new_mtu(end) == self._new_mtu(peer_leg):
                name, lag = end
                peer_name, _ = peer_leg
                lags_by_pair.setdefault((name, peer_name), []).append(lag)
        return lags_by_pair

    @cached_property
    def _resized(self) -> list[End]:
        """The legs and peer links in use that get another MTU, or that come up beside a leg in use."""
        ends = []
        for switch in self._switches.values():
            if switch.new is switch.old:
                continue
            for name, port in switch.new_ports.items():
                is_shared = port.mlag is not None or port.is_peer_link
                if is_shared and name in switch.old_ports and self._is_resized((switch.name, name)):
                    ends.append((switch.name, name))
        return ends

    def _is_resized(self, end: End) -> bool:
        """Return whether the new MTU of a leg or a peer link must be compared with that on the peer."""
        switch_name, name = end
        switch = self._switches[switch_name]
        if not is_enabled(switch.new_ports, name):
            return False
        if not self._inventory.is_selected(switch.old_ports[name]):
            return False
        if not switch.usage(name).may_have_host:
            # The leg comes up, so its MTU matters if the other leg is in use.
            return self._is_peer_leg_in_use(end)
        before, after = _mtu(switch.old_ports, name), self._new_mtu(end)
        # A decrease is reported for the port itself, whatever the peer does.
        is_decrease = after.effective < min(before.effective, JUMBO) and after.own <= before.own
        return before != after and not is_decrease

    def _is_peer_leg_in_use(self, end: End) -> bool:
        peer_leg = self._inventory.counterpart(end)
        if peer_leg is None:
            return False
        peer_name, peer_lag = peer_leg
        return self._switches[peer_name].usage(peer_lag).may_have_host

    def _breaks_mlag(self, end: End, peer_leg: End) -> bool:
        """Return whether two working legs get different MTUs, which suspends a leg or drops frames."""
        name, lag = end
        peer_name, peer_lag = peer_leg
        switch, peer = self._switches[name], self._switches[peer_name]
        mtu, peer_mtu = self._new_mtu(end).effective, self._new_mtu(peer_leg).effective
        if mtu == peer_mtu or not is_enabled(peer.new_ports, peer_lag):
            return False
        had_other_mtu = _mtu(switch.old_ports, lag).effective != _mtu(peer.old_ports, peer_lag).effective
        if had_other_mtu and is_enabled(switch.old_ports, lag):
            return False  # The mismatch is not new.
        # Above the size of jumbo frames, a difference matters only to the consistency check of a vPC.
        return min(mtu, peer_mtu) < JUMBO or switch.new.platform == VPC_PLATFORM

    def _new_mtu(self, end: End) -> _Mtu:
        switch, lag = end
        return _mtu(self._switches[switch].new_ports, lag)


def _mtu_lines(switch: SwitchChange, lag: str) -> list[SettingChange]:
    """Return the changed lines that set the MTU of a LAG or its members, or else all their changed lines."""
    names = [lag, *switch.new_ports[lag].members]
    old_ports = [switch.old_ports[name] for name in names if name in switch.old_ports]
    new_ports = [switch.new_ports[name] for name in names if name in switch.new_ports]
    return switch.lines_setting(old_ports, new_ports, ("mtu",)) or switch.lines_about(*names)


def _mtu(ports: Mapping[str, Port], name: str) -> _Mtu:
    """Return the MTUs of a LAG. An unknown MTU counts as 0, and so does the MTU of a missing LAG."""
    if name not in ports:
        return _Mtu(own=0, effective=0)
    own_mtu = ports[name].mtu or 0
    member_mtus = [ports[member].mtu or 0 for member in _working_members(ports, name)]
    return _Mtu(own=own_mtu, effective=min(member_mtus, default=own_mtu))


def _working_members(ports: Mapping[str, Port], name: str) -> set[str]:
    """Return the enabled members of a LAG. A missing or disabled LAG has none."""
    lag = ports.get(name)
    if lag is None or lag.is_down:
        return set()
    return {member for member in lag.members if member in ports and not ports[member].is_down}


def _is_withdrawn(switch: SwitchChange, lag: str, member: str) -> bool:
    """Return whether the far end stops using a link that no longer works as a member of its LAG.

    Without LACP, the far end keeps sending while the link is up. In another LAG, the link may be preferred.
    """
    port = switch.new_ports.get(member)
    if port is None or port.is_down or port.lag == lag:
        return True
    return switch.old_ports[lag].bundling == "lacp" and not port.lag


def minimum_links_rejections(pairs: Iterable[DevicePair]) -> Iterator[Rejection]:
    """Yield the added statements that require more links than their LAG has members."""
    for pair in pairs:
        for change in pair.changes:
            setting = change.setting
            minimum = minimum_links(setting.clause)
            if minimum is None or change.kind != "added" or is_negated(setting.clause):
                continue
            for lag in filter(None, map(pair.new.device.lags.get, setting.subjects)):
                # Some platforms count the members on both peers of an MLAG.
                if not lag.mlag and not lag.is_down and minimum > len(lag.members) > 0:
                    reason = f"{lag.name} needs {minimum} links, but has only {len(lag.members)}"
                    yield Rejection.at("Link aggregation", reason, setting.file, setting.line.number)
