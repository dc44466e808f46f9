"""Assigns switch ports to the corosync links of each node.

``place_cards`` finds the possible ports. The carrier state and the link's VLAN narrow them down.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import combinations

from _mcast.secrets import redact
from ..facts.cluster import ClusterSeen, TotemSettings
from ..facts.ports import switch_tables
from ..facts.traffic import LldpNeighbour
from ..model.cabling import Cabling, Candidate, most_certain
from ..model.cards.placement import CardPorts, HostRequest, SubnetPlaces, place_cards
from ..model.descriptions import SPARE, Certainty
from ..model.devices import Port
from ..model.names import match_device_name
from ..model.neighbours import DiscoveredNeighbour, discover_links
from ..model.port_index import member_vlans, untagged_vlan
from ..model.port_selection import PortRequest
from .fact_index import FactIndex
from .incidents.current_state import latest_status
from .topics.hosts.host_paths import ClusterPath, ConnectionHealth, cluster_paths

End = tuple[str, Port]
"""A switch name and one of its ports or LAGs, with the platform's defaults applied."""


def may_carry(port: Port, vlan: str) -> bool:
    """Return whether a port carries a VLAN, or may have been intended for it because it does not switch."""
    return not vlan.isdecimal() or port.mode not in {"access", "trunk"} or int(vlan) in member_vlans(port)


def untagged(port: Port) -> str:
    """Return the untagged VLAN of a port, or an empty string if it has none."""
    return str(untagged_vlan(port) or "")


@dataclass(frozen=True, slots=True, kw_only=True)
class Attachment:
    """The switch ports that carry one corosync link of a node.

    ``path`` is None if the node's interfaces are unknown. ``tag`` is the VLAN tag that the node adds, if any.
    Unless ``is_exact`` is true, ``ends`` may include ports that lead to the node's other interfaces.
    """

    node: str
    ends: tuple[End, ...]
    path: ClusterPath | None = None
    tag: str = ""
    is_exact: bool = False

    @property
    def link(self) -> str:
        """The number of the corosync link, or an empty string if it is unknown."""
        return self.path.link if self.path else ""

    @property
    def is_working(self) -> bool:
        """Whether the status output shows that the node reaches all of its peers on this link."""
        return self.path is not None and {peer.health for peer in self.path.peers} == {
            ConnectionHealth.WORKING
        }

    @property
    def vlan(self) -> str:
        """The VLAN in which the node's frames arrive, or an empty string if it is not known."""
        vlans = {untagged(port) for _, port in self.ends}
        return self.tag or (vlans.pop() if len(vlans) == 1 and self.is_exact else "")


class ClusterPorts:
    """The switch ports that lead to cluster nodes and to other switches. Use it through ``case.derived``.

    ``attachments`` covers all links. ``suspects`` and ``vlans`` omit the links that are shown to work, unless
    the cluster uses multicast, which can fail later.
    """

    def __init__(self, case: FactIndex) -> None:
        self.case = case
        self.switches = switch_tables(case.facts)
        self._paths = [path for path in case.derived(cluster_paths) if path.link and path.stack]
        self._node_names = _node_names(case)
        self._nodes: dict[str, str] = {}
        for name in (*(path.host.name for path in self._paths), *self._node_names) if self.switches else ():
            if not match_device_name(
                name, self._nodes
            ):  # the input may name a node with and without its domain
                self._nodes[name] = next(iter(self._addresses(name)), "")
        devices = {name: table.device for name, table in self.switches.items()}
        self._cabling = Cabling(devices, discover_links(devices, _neighbours(case), self._nodes))
        self.index = self._cabling.index
        self.uplinks: dict[tuple[str, str], list[Port]] = {}
        ends = self._cabling.link_ends
        # A port that is marked as unused is no evidence of a link, but it may be a working parallel link.
        linked = {(end.switch, end.other) for end in ends if end.certainty > Certainty.OUTDATED}
        for end in ends:
            if end.port is not None and (end.switch, end.other) in linked:
                ports = self.uplinks.setdefault((end.switch, end.other), [])
                if (port := self.index.port(end.switch, end.port.name)) not in ports:
                    ports.append(port)
        self._quorate = {
            case.traffic.name_of(name)
            for view in latest_status(case.facts)
            if view.quorate and (view.count or 0) > 1
            for name in (view.where, *view.members)
        }
        found = list(self._attachments())
        self.link_vlans = {
            link: self._link_vlan([entry for entry in found if entry.link == link], found)
            for link in dict.fromkeys(entry.link for entry in found)
        }
        self.attachments = [self._narrowed(entry) for entry in found]
        broken = {
            entry.link for entry in self.attachments if not entry.is_working or not case.traffic.is_unicast
        }
        self.suspects = [entry for entry in self.attachments if entry.link in broken]
        working = {vlan for link, vlan in self.link_vlans.items() if link not in broken}
        self.vlans = (case.vlans - working) | ({self.link_vlans[link] for link in broken} - {""})

    def may_use(self, vlan: str) -> bool:
        """Return whether the cluster may use a VLAN, which is the case unless all its VLANs are known."""
        used = {*self.link_vlans.values(), *(entry.vlan for entry in self.attachments if entry.vlan)}
        return not vlan.isdecimal() or not used or "" in used or vlan in used

    def ports_of(self, node: str) -> list[End]:
        """Return all switch ports connected to a node, except the ports of its management controller."""
        return list(self._ends(self._candidates(node)))

    def switches_of(self, node: str, card: str) -> set[str]:
        """Return the switches with a port whose description or neighbour names a card of a node."""
        return {candidate.switch for candidate in self._candidates(node) if candidate.names_any([card])}

    def located_by_description(self, switch: str) -> Iterator[str]:
        """Yield the nodes whose port on a switch is not confirmed by a neighbour table or a cabling file."""
        for entry in self.attachments:
            ports = (port for name, port in entry.ends if name == switch)
            if not all(any(self._cabling.tables.at(switch, port)) for port in ports):
                yield entry.node

    def is_up(self, switch: str, port: Port) -> bool:
        """Return whether a port or LAG is enabled and switches traffic."""
        return port.mode in {"access", "trunk"} and self.index.is_up(switch, port.name)

    def label(self, switch: str, port: Port) -> str:
        """Return the neighbours of a port or LAG, or else its description, for use in messages."""
        descriptions = (self.index.port(switch, name).description for name in (port.name, *port.members))
        neighbours = dict.fromkeys(self._cabling.tables.at(switch, port))
        return ", ".join(neighbours) or redact(next(filter(None, descriptions), ""))

    def _addresses(self, name: str) -> list[str]:
        node = self.case.traffic.node(name)
        return [] if node is None else [address for _, address in node.addresses]

    def _candidates(self, node: str) -> list[Candidate]:
        """Return the configured ports that may lead to a node. An outdated description is not evidence."""
        found = self._cabling.candidates(
            (match_device_name(node, self._nodes) or node, *self._addresses(node))
        )
        return [
            candidate for candidate in found if candidate.name and candidate.certainty > Certainty.OUTDATED
        ]

    def _ends(self, candidates: Iterable[Candidate]) -> tuple[End, ...]:
        groups = dict.fromkeys(candidate.group for candidate in candidates)
        return tuple((switch, self.index.port(switch, name)) for switch, name in groups)

    def _attachments(self) -> Iterator[Attachment]:
        yield from (self._attachment(path) for path in self._paths if self.switches)
        known = {path.host.name for path in self._paths}
        for name in self._node_names:
            if self.case.traffic.name_of(name) not in known:
                yield Attachment(node=name, ends=tuple(self.ports_of(name)))

    def _attachment(self, path: ClusterPath) -> Attachment:
        host = path.host
        placements = self._place(path)
        candidates = [
            port for port in self._candidates(host.name) if any(port in each.possible for each in placements)
        ]
        is_named = any(each.is_named for each in placements)
        has_carrier = any(card.is_working for card in path.cards)
        ends = self._ends(candidates)
        if not is_named:
            ends = tuple(end for end in ends if self.is_up(*end) == has_carrier) or ends
        cards = [i for i in host.interfaces.values() if i.name != "lo" and not i.master and i.is_enabled]
        return Attachment(
            node=host.name,
            ends=ends,
            path=path,
            tag=next((str(interface.vlan) for interface in path.stack if interface.vlan), ""),
            is_exact=is_named
            or (len(ends) == 1 and (len(cards) == 1 or not (has_carrier or self.is_up(*ends[0])))),
        )

    def _place(self, path: ClusterPath) -> list[CardPorts]:
        """Return the ports of each card of a path."""
        host = path.host
        uplink = PortRequest(
            name=path.link,
            cards=tuple(interface.name for interface in path.cards),
            names=frozenset([str(path.address or ""), *(interface.name for interface in path.stack)]),
            other_names=frozenset(host.interfaces),
        )
        request = HostRequest(name=host.name, candidates=self._candidates(host.name), uplinks=[uplink])
        return list(place_cards(self.index, [request], SubnetPlaces()).values())

    def _link_vlan(self, entries: Sequence[Attachment], everything: Sequence[Attachment]) -> str:
        """Return the VLAN that most nodes use on a link, or an empty string if there is no clear majority.

        If some nodes have quorum, only their VLANs are counted. The switch ports of nodes with unknown
        interfaces are used only to break a tie.
        """
        located = [entry for entry in entries if entry.vlan]
        quorate = [entry for entry in located if self.case.traffic.name_of(entry.node) in self._quorate]
        votes = Counter(entry.vlan for entry in quorate or located)
        if not votes:
            used = [{member_vlans(port) for _, port in entry.ends} for entry in entries if entry.ends]
            if all(len(lists) == 1 for lists in used):
                votes = Counter(str(min(vlans)) for (vlans,) in used if len(vlans) == 1)
        known = self.case.vlans
        ranked = [
            pair for pair in votes.most_common() if not known or pair[0] in known
        ] or votes.most_common()
        if ranked and (len(ranked) == 1 or ranked[0][1] > ranked[1][1]):
            return ranked[0][0]
        tied = {vlan for vlan, count in ranked if count == ranked[0][1]}
        others = {untagged(port) for entry in everything if entry.path is None for _, port in entry.ends}
        return min(tied & others) if len(tied & others) == 1 and located else ""

    def _narrowed(self, entry: Attachment) -> Attachment:
        """Keep only the ports that carry the VLAN of the corosync link, unless the attachment is exact."""
        vlan = self.link_vlans[entry.link]
        if entry.is_exact:
            return entry
        possible = {vlan} if vlan else self.case.vlans or {""}
        inside = {
            (switch, port.name) for switch, port in entry.ends if any(may_carry(port, v) for v in possible)
        }
        candidates = [candidate for candidate in self._candidates(entry.node) if candidate.group in inside]
        cards = entry.path.cards if entry.path else []
        # Unless the VLAN is known, a port labelled for other traffic may be the only port in that VLAN.
        links = max(len(cards), 1) if len(possible - {""}) == 1 else len(candidates)
        ends = self._ends(most_certain(candidates, links))
        return replace(entry, ends=ends, is_exact=bool(vlan) and len(ends) == 1)

    def links(self) -> Iterator[tuple[str, Port, str, Port]]:
        """Yield the inter-switch links for which the port at each end is uniquely identified and enabled."""
        for one, other in combinations(self.switches, 2):
            near, far = self.uplinks.get((one, other), []), self.uplinks.get((other, one), [])
            if len(near) == len(far) == 1 and self.is_up(one, near[0]) and self.is_up(other, far[0]):
                yield one, near[0], other, far[0]

    def with_hosts(self, vlan: str) -> set[str]:
        """Return the switches that have cluster nodes attached in the given VLAN.

        If no cluster node's port is known, return the switches that have any hosts attached in that VLAN.
        """
        known = [end for entry in self.attachments for end in entry.ends]
        if known:
            return {name for name, port in known if may_carry(port, vlan)}
        return {
            switch
            for switch in self.switches
            for port in self.index.ports(switch).values()
            if vlan in {str(port.vlan), port.allowed}
            and not SPARE.match(port.description)
            and self.label(switch, port)
        }

    def reachable(self, start: str, vlan: str, without: Iterable[str] = ()) -> set[str]:
        """Return the switches reachable from ``start`` in a VLAN, without using the link ``without``."""
        broken = {
            frozenset(pair)
            for pair, ports in self.uplinks.items()
            if not any(self.is_up(pair[0], port) and may_carry(port, vlan) for port in ports)
        }
        working = {frozenset(pair) for pair in self.uplinks} - broken - {frozenset(without)}
        reached = {start}
        while more := {name for pair in working if pair & reached for name in pair} - reached:
            reached |= more
        return reached

    def separates(self, pair: tuple[str, str], vlan: str) -> bool:
        """Return whether the link between two switches is the only path between some of the nodes."""
        hosts = self.with_hosts(vlan)
        near, far = (self.reachable(name, vlan, pair) for name in pair)
        return near != far and bool(hosts & near) and bool(hosts & far)

    def is_split(self, vlan: str) -> bool:
        """Return whether a VLAN's hosts are partitioned by links that are down or do not carry the VLAN."""
        wanted = self.with_hosts(vlan)
        return bool(wanted) and not wanted <= self.reachable(min(wanted), vlan)


def _node_names(case: FactIndex) -> list[str]:
    """Return the names by which the cluster's configuration, its status and the probes refer to nodes."""
    names = [name for config in case.all(TotemSettings) for name in config.nodes]
    names += [name for view in case.all(ClusterSeen) for name in (*view.members, *view.missing)]
    names += [name for pair in case.pairs for name in (pair.node, pair.peer)]
    names += [name for silent in case.unresponsive_peers for name in (silent.where, silent.peer)]
    return [name for name in dict.fromkeys(names) if name and not name.isdecimal()]


def _neighbours(case: FactIndex) -> list[DiscoveredNeighbour]:
    return [
        DiscoveredNeighbour(
            host=entry.where,
            port=entry.interface,
            name=entry.neighbour,
            address=entry.address,
            is_cut=entry.is_cut,
            is_stated=entry.is_stated,
            far_port=entry.port,
            source="" if entry.at is None else entry.at.source,
            line=0 if entry.at is None else entry.at.line,
        )
        for entry in case.all(LldpNeighbour)
    ]
