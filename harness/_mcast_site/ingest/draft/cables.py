"""Pairs the ports at the two ends of each link between switches."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from _mcast.algorithms import group_by
from _mcast_site.model.cabling import Cabling, SwitchLinkEnd
from _mcast_site.model.names import find_port
from _mcast_site.model.port_index import PortIndex, member_vlans, untagged_vlan
from .bonds import BOND_LACP
from .model import DraftLink, DraftNode

_PORT_IN_TEXT = re.compile(r"(?<![\w/.-])[A-Za-z-]*\d+(?:/\d+)+|(?<![\w/.-])[A-Za-z-]+\d+(?![\w/])")
_End = tuple[str, str]


class SwitchCables:
    """Determines the physical links between switches, and the port at each end of each link.

    An unknown port is represented by an empty string. Neighbour tables take precedence over the links from an
    earlier draft, and those links take precedence over port descriptions.
    """

    def __init__(
        self,
        cabling: Cabling,
        vlan: int | None,
        earlier: Iterable[DraftLink] = (),
        taken: Iterable[_End] = (),
    ) -> None:
        """Pair the switch ports into links. ``taken`` lists the ports that are already connected to nodes."""
        self._cabling, self._index, self._vlan = cabling, cabling.index, vlan
        self._taken = set(taken)
        self._connected: dict[frozenset[str], set[_End]] = {}
        self.cables: list[DraftLink] = []
        self.unpaired: list[SwitchLinkEnd] = []
        """The switch ports that are known to lead to another switch, but form no link because the remote port
        is unknown.
        """
        self.ambiguous: list[SwitchLinkEnd] = []
        """The first switch port of each set of parallel links whose ends could be paired only by
        port order.
        """
        ends = (*cabling.link_ends, *self._peer_links())
        self._far_switches = self._find_far_switches(ends)
        for link in (*cabling.tables.cables, *cabling.subnet_links):
            if link.there.name in cabling.devices and link.here.port and link.there.port:
                here, there = (link.here.name, link.here.port.name), (link.there.name, link.there.port.name)
                self._connect(here, there, link.why)
        for cable in earlier:
            is_replaced = not all(cable.ports) and frozenset(cable.between) in self._connected
            if cabling.devices.keys() >= set(cable.between) and not is_replaced:
                self._add(cable)
        for found in group_by(ends, lambda end: frozenset((end.switch, end.other))).values():
            self._pair(found)

    def links(self) -> list[DraftLink]:
        """Return the links between switches for a draft scenario.

        Switches without any known link are connected in series as a guess. A link refers to a LAG instead of
        the LAG's member ports if the LAG leads to only one remote port or LAG.
        """
        bundles = group_by(self.cables, lambda cable: frozenset(self._groups(cable)))
        uses = Counter(end for ends in bundles for end in ends if end[1])
        found: list[DraftLink] = []
        seen: set[_End] = set()
        for ends, cables in bundles.items():
            if all(uses[end] <= 1 for end in ends):
                (_, near), (_, far) = self._groups(cables[0])
                found.append(replace(cables[0], ports=(near, far)))
                continue
            for cable in cables:
                found.append(replace(cable, is_bundled=not seen.isdisjoint(ends)))
                seen.update(end for end in ends if end[1])
        joined = {name for link in found if not self._may_have_trunk_beside(link) for name in link.between}
        chain = (pair for pair in pairwise(self._index.devices) if not joined.issuperset(pair))
        return [*found, *(DraftLink(between=pair) for pair in chain)]

    def _may_have_trunk_beside(self, link: DraftLink) -> bool:
        """Return whether a link is routed, and both switches also trunk the VLAN to an unknown device."""
        if not all(port and self._index.group(switch, port).mode == "routed" for switch, port in link.ends):
            return False
        used = {(switch, self._index.group(switch, port).name) for switch, port in self._taken}
        with_trunk = set()
        for switch in link.between:
            for name, port in self._index.ports(switch).items():
                is_unknown = port.mode == "trunk" and (switch, name) not in used
                if is_unknown and self._index.forwards(switch, name, self._vlan):
                    with_trunk.add(switch)
        return len(with_trunk) == 2

    def _find_far_switches(self, ends: Iterable[SwitchLinkEnd]) -> dict[_End, list[str]]:
        """Return the remote switches to which each port or LAG is reported to lead."""
        found: dict[_End, dict[str, None]] = {}
        for end in ends:
            found.setdefault(_end(end), {})[end.other] = None
        return {end: list(others) for end, others in found.items()}

    def _groups(self, cable: DraftLink) -> list[_End]:
        return [(switch, port and self._index.group(switch, port).name) for switch, port in cable.ends]

    def _peer_links(self) -> Iterator[SwitchLinkEnd]:
        for switch, peer in mlag_peers(self._cabling).items():
            for port in self._index.ports(switch).values():
                if port.is_peer_link:
                    why = f"{port.name} on {switch} is the MLAG peer link"
                    yield SwitchLinkEnd(switch=switch, other=peer, port=port, why=why)

    def _add(self, cable: DraftLink) -> None:
        named = [end for end in cable.ends if end[1]]
        if self._taken.isdisjoint(named):
            self._taken.update(named)
            self.cables.append(cable)
            self._connected.setdefault(frozenset(cable.between), set()).update(self._groups(cable))

    def _connect(self, here: _End, there: _End, why: str) -> None:
        """Add the physical links that connect two switch ports or LAGs."""
        for ports in zip(self._free(here, there[0]), self._free(there, here[0]), strict=False):
            self._add(DraftLink(between=(here[0], there[0]), ports=ports, why=why))

    def _free(self, end: _End, other: str) -> list[str]:
        """Return the unused physical ports of a switch interface that could be connected to the switch
        ``other``.

        The interface is a port or a LAG. If a LAG leads to several switches, such as an MLAG pair, its member
        ports are divided between those switches.
        """
        switch, name = end
        members = self._index.port(switch, name).members or [name]
        others = self._far_switches.get(end, [])
        if len(others) > 1 and len(members) > 1 and other in others:
            named = [port for port in members if self._cabling.describes(switch, port, other)]
            is_split = 0 < len(named) < len(members)
            members = named if is_split else members[others.index(other) :: len(others)]
        return [port for port in members if (switch, port) not in self._taken]

    def _pair(self, ends: Sequence[SwitchLinkEnd]) -> None:
        """Add links between two switches by pairing the ports that are not yet part of a link."""
        first = ends[0]
        pair = frozenset((first.switch, first.other))
        near, far = (self._loose(ends, switch) for switch in (first.switch, first.other))
        for end in list(near):
            if (match := self._named_in(end, far) or self._naming(end, far)) is not None:
                self._join(end, match)
                near.remove(end)
                far.remove(match)
        if near and far:
            self._pair_in_order(near, far)
        elif pair not in self._connected:
            self._add_half(min((*near, *far), key=self._rank, default=replace(first, port=None)))
        connected = self._connected.get(pair, set())
        self.unpaired += (end for end in (*near, *far) if _end(end) not in connected)

    def _pair_in_order(self, near: Sequence[SwitchLinkEnd], far: Sequence[SwitchLinkEnd]) -> None:
        if len(near) == len(far):
            if all(len({self._settings(end) for end in side}) > 1 for side in (near, far)):
                self.ambiguous.append(near[0])
            for here, there in zip(near, far, strict=True):
                self._join(here, there)
            return
        for here in sorted(near, key=self._rank):
            for there in sorted(far, key=self._rank):
                self._join(here, there)

    def _join(self, here: SwitchLinkEnd, there: SwitchLinkEnd) -> None:
        self._connect(_end(here), _end(there), here.why)

    def _add_half(self, end: SwitchLinkEnd) -> None:
        """Add a link between switches for which only one of the two ports is known.

        The unknown port is assumed to carry the cluster's VLAN in the same way as the known port.
        """
        switch, name = _end(end)
        is_untagged = bool(name) and untagged_vlan(self._index.group(switch, name)) == self._vlan
        port = self._free((switch, name), end.other)[0] if name else ""
        vlan = self._vlan if is_untagged else None
        self._add(DraftLink(between=(switch, end.other), ports=(port, ""), vlan=vlan, why=end.why))

    def _loose(self, ends: Sequence[SwitchLinkEnd], switch: str) -> list[SwitchLinkEnd]:
        """Return the ports and LAGs of a switch that lead to a neighbouring switch but are not yet part of a
        link.
        """
        found: dict[str, SwitchLinkEnd] = {}
        for end in ends:
            is_connected = _end(end) in self._connected.get(frozenset((end.switch, end.other)), ())
            if end.switch == switch and end.port and not is_connected and self._free(_end(end), end.other):
                found.setdefault(end.port.name, end)
        return list(found.values())

    def _named_in(self, end: SwitchLinkEnd, candidates: Sequence[SwitchLinkEnd]) -> SwitchLinkEnd | None:
        """Return the remote switch port that a local port's description, such as ``birch Gi1/0/24``, refers
        to.
        """
        if len(candidates) < 2:
            return None
        words = _PORT_IN_TEXT.findall(self._index.port(*_end(end)).description.replace("_", " "))
        ports = (find_port(self._index.devices[end.other], word) for word in words)
        names = {self._index.group(end.other, port.name).name for port in ports if port is not None}
        return next((candidate for candidate in candidates if _end(candidate)[1] in names), None)

    def _naming(self, end: SwitchLinkEnd, candidates: Sequence[SwitchLinkEnd]) -> SwitchLinkEnd | None:
        """Return the remote switch port whose description refers to the given local port."""
        others = [replace(end, port=None), end]
        return next((far for far in candidates if self._named_in(far, others) is end), None)

    def _rank(self, end: SwitchLinkEnd) -> tuple[bool, bool]:
        """Return a sort key that puts ports carrying the cluster's VLAN first, followed by the other trunk
        ports.
        """
        return not self._index.forwards(*_end(end), self._vlan), self._index.port(*_end(end)).mode != "trunk"

    def _settings(self, end: SwitchLinkEnd) -> tuple[object, ...]:
        port = self._index.port(*_end(end))
        return self._index.is_up(*_end(end)), member_vlans(port), untagged_vlan(port), port.lacp, port.mtu


def _end(end: SwitchLinkEnd) -> _End:
    return end.switch, "" if end.port is None else end.port.name


def match_unknown_lags(
    index: PortIndex, nodes: Iterable[DraftNode], links: Iterable[DraftLink]
) -> Iterator[_End]:
    """Complete each LAG whose mode or member ports are missing from the input, and yield the completed LAGs.

    The missing settings are chosen to match the device at the other end of the link.
    """
    far_ends = [
        (end, BOND_LACP.get(str(node.bond.get("mode")), ""), len(node.ends))
        for node in nodes
        for end in node.ends
    ]
    for link in (link for link in links if all(link.ports)):
        for near, far in (link.ends, link.ends[::-1]):
            other = index.group(*far)
            far_ends.append((near, "active" if other.lacp == "passive" else other.lacp, len(other.members)))
    for (switch, name), lacp, count in far_ends:
        lag = index.group(switch, name)
        if lacp and name and lag.name in index.devices[switch].lags and not (lag.lacp and lag.members):
            lag.lacp = lag.lacp or lacp
            lag.members = lag.members or [f"{lag.name} member {number + 1}" for number in range(count)]
            yield switch, lag.name


def mlag_peers(cabling: Cabling) -> dict[str, str]:
    """Return the peer of each switch that belongs to an MLAG pair.

    If several pairs use the same MLAG domain, the port description of the peer link identifies the peer.
    """
    members = (switch for switch, device in cabling.devices.items() if device.mlag_domain)
    domains = group_by(members, lambda switch: cabling.devices[switch].mlag_domain)
    peers: dict[str, str] = {}
    for switches in domains.values():
        for switch in switches:
            others = [other for other in switches if other != switch and other not in peers]
            if len(switches) > 2:
                links = [port for port in cabling.index.ports(switch).values() if port.is_peer_link]
                names = [name for link in links for name in (link.name, *link.members)]
                others = [o for o in others if any(cabling.describes(switch, name, o) for name in names)]
            if len(others) == 1 and switch not in peers:
                peers |= {switch: others[0], others[0]: switch}
    return peers
