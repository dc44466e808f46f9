"""Derive the broadcast domains of a network from its links and port-channels, and select the domains to
simulate.

The search starts at the hosts and follows each VLAN from port to port. A VLAN that no host reaches is never
visited, so the cost does not depend on the number of VLANs that a trunk allows.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import product

from _mcast.config.link_rules import UNTAGGED
from _mcast.scenario.sections.switch_ports import DEFAULT_VLAN
from _mcast.scenario.sections.switches import SwitchSettings
from ..types.disconnections import DisconnectionKind
from .port_channels import LogicalLink
from .switch_ends import Chassis, Fault, HostEnd, SwitchEnd

Domain = tuple[Chassis, int | None]
"""A broadcast domain, as a pair of switch and VLAN ID. The VLAN ID is None for a switch without VLANs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Crossing:
    """The result of sending frames over a link: the broadcast domain that they enter, and their VLAN tag on
    the link.
    """

    domain: Domain
    tag: int


def _egress(legs: Sequence[SwitchEnd], vlan: int | None) -> int | Fault:
    """Return the tag with which a port or port-channel sends the frames of a VLAN.

    Return a ``Fault`` if the port drops the frames, or if the two switches of an MLAG pair tag them
    differently.
    """
    tag = legs[0].egress(vlan)
    for leg in legs[1:]:
        other = leg.egress(vlan)
        if not isinstance(tag, Fault) and other != tag:
            text = f"{legs[0].title} and its MLAG peer {leg.title} do not tag VLAN {vlan} alike"
            return (
                other if isinstance(other, Fault) else leg.fault(DisconnectionKind.LAG_MISMATCH, "mode", text)
            )
    return tag


def _enter(legs: Sequence[SwitchEnd], tag: int, sender: str) -> Crossing | Fault:
    """Return the broadcast domain into which an ingress port places frames with the given VLAN tag.

    Return a ``Fault`` if the port drops the frames, or would send replies with a different tag.
    """
    end = legs[0]
    vlan = end.ingress(tag)
    if isinstance(vlan, Fault):
        return vlan
    reply = _egress(legs, vlan)
    if isinstance(reply, Fault):
        return reply
    if reply != tag:
        sends = "untagged, as its native VLAN" if reply == UNTAGGED else f"with the tag {reply}"
        expects = "untagged frames" if tag == UNTAGGED else f"the tag {tag}"
        text = f"{end.title} sends VLAN {vlan} {sends}, but {sender} expects {expects}"
        return replace(end.fault(DisconnectionKind.TAG_MISMATCH, "native", text), one_way=True)
    return Crossing(domain=(end.chassis, vlan), tag=tag)


def _leg_choices(link: LogicalLink, legs: tuple[SwitchEnd, ...]) -> list[tuple[SwitchEnd, ...]]:
    """Return the alternative sets of ports at one end of a link. A frame must pass all ports of one set."""
    if not link.uses_either_peer:
        return [legs]
    return [(replace(leg, chassis=legs[0].chassis),) for leg in legs]


def _first_crossing(results: Sequence[Crossing | Fault]) -> Crossing | Fault:
    return next((result for result in results if isinstance(result, Crossing)), results[0])


def attach_host(link: LogicalLink, host: HostEnd) -> tuple[Domain, Fault | None]:
    """Return the broadcast domain that a host's link connects to, and any configuration fault on that link.

    If a fault disconnects the host, the result is the domain that the host was meant to join.
    """
    choices = _leg_choices(link, link.legs(1))
    crossing = link.fault or _first_crossing([_enter(legs, host.tag, host.name) for legs in choices])
    if isinstance(crossing, Crossing):
        return crossing.domain, None
    chassis = link.b.chassis
    vlan = chassis.primary(host.tag or link.b.untagged_vlan or DEFAULT_VLAN) if chassis.has_vlans else None
    return (chassis, vlan), crossing


class DomainGraph:
    """A graph whose vertices are broadcast domains and whose edges are the links between switches."""

    def __init__(self, links: Iterable[LogicalLink]) -> None:
        self._links = [link for link in links if isinstance(link.a, SwitchEnd)]
        self._legs = {link: (link.legs(0), link.legs(1)) for link in self._links}
        self._ends: dict[Chassis, list[tuple[LogicalLink, int]]] = {}
        for link, legs in self._legs.items():
            for side in (0, 1):
                self._ends.setdefault(legs[side][0].chassis, []).append((link, side))
        self._crossings: dict[Domain, list[tuple[LogicalLink, int, Crossing | Fault]]] = {}

    def crossings(self, domain: Domain) -> Sequence[tuple[LogicalLink, int, Crossing | Fault]]:
        """Return the result of sending a broadcast domain's frames over each link to another switch.

        Each item is a tuple of the link, the local side of the link (0 or 1), and either the broadcast domain
        that the frames reach or the ``Fault`` that drops them.
        """
        if domain not in self._crossings:
            ends = self._ends.get(domain[0], ())
            self._crossings[domain] = [
                (link, side, self._cross(link, side, domain[1])) for link, side in ends
            ]
        return self._crossings[domain]

    def _cross(self, link: LogicalLink, side: int, vlan: int | None) -> Crossing | Fault:
        results = []
        legs = self._legs[link]
        for near, far in product(_leg_choices(link, legs[side]), _leg_choices(link, legs[1 - side])):
            tag = link.fault or _egress(near, vlan)
            results.append(tag if isinstance(tag, Fault) else _enter(far, tag, near[0].title))
        return _first_crossing(results)

    def _neighbours(self, domain: Domain) -> Iterator[Domain]:
        return (found.domain for _, _, found in self.crossings(domain) if isinstance(found, Crossing))

    def reach(self, starts: Iterable[Domain]) -> dict[Domain, None]:
        """Return the broadcast domains that are reachable from any domain in ``starts``.

        Links that are down are followed too.
        """
        found = dict.fromkeys(starts)
        waiting = list(found)
        for domain in waiting:
            for other in self._neighbours(domain):
                if other not in found:
                    found[other] = None
                    waiting.append(other)
        return found

    def select(
        self, switches: Mapping[str, Chassis], used: Collection[Domain], reconfigured: Collection[str]
    ) -> set[Domain]:
        """Select the broadcast domains to include in the plan.

        The result contains the domains that hosts reach (``used``), the domains whose queriers can affect
        those hosts, and enough further domains to represent every switch and link. ``reconfigured`` names the
        switches on which the timeline may start a querier.
        """
        planned = set(used)
        bridges = {chassis for chassis, _ in used if chassis.shares_querier}
        if bridges:
            queriers = dict.fromkeys(
                domain
                for chassis in switches.values()
                for domain in self._queriers(chassis, chassis.name in reconfigured)
            )
            seen = set(used)
            for querier in queriers:
                if querier not in seen:
                    component = self.reach((querier,))
                    seen.update(component)
                    if any(chassis in bridges for chassis, _ in component):
                        needed = {each for each in component if each in queriers or each[0] in bridges}
                        planned |= self._without_dead_ends(component, needed)
        self._add_unused_links(planned)
        present = {chassis for chassis, _ in planned}
        return planned | {(each, each.listed_vlans[0]) for each in switches.values() if each not in present}

    def _queriers(self, chassis: Chassis, reconfigured: bool) -> Iterator[Domain]:
        """Yield the broadcast domains in which a switch may send IGMP or MLD queries."""
        everywhere = reconfigured or chassis.queries_by_default or _has_querier(chassis.written)
        for vlan, entry in (chassis.written.vlans or {}).items():
            if _has_querier(entry) or (everywhere and not chassis.shares_querier):
                yield chassis, chassis.primary(vlan)
        if everywhere and chassis.shares_querier:  # its own queries are untagged
            for link, side in self._ends.get(chassis, ()):
                if (native := self._legs[link][side][0].untagged_vlan) is not None:
                    yield chassis, native
        elif everywhere:
            yield chassis, DEFAULT_VLAN if chassis.has_vlans else None

    def _without_dead_ends(self, component: Iterable[Domain], needed: Collection[Domain]) -> set[Domain]:
        """Prune the dead ends from a connected set of broadcast domains.

        Return the domains that are in ``needed`` or that lie on a path between such domains.
        """
        neighbours = {domain: set(self._neighbours(domain)) for domain in component}
        waiting = list(neighbours)
        for domain in waiting:
            if domain in neighbours and domain not in needed and len(neighbours[domain]) <= 1:
                for other in neighbours.pop(domain) & neighbours.keys():
                    neighbours[other].discard(domain)
                    waiting.append(other)
        return set(neighbours)

    def _add_unused_links(self, planned: set[Domain]) -> None:
        """Add the broadcast domains of one VLAN to the plan for each link that is not yet part of the plan.

        This allows the link to be drawn in diagrams and to be named in timeline steps.
        """
        present = {
            link
            for domain in planned
            for link, _, found in self.crossings(domain)
            if isinstance(found, Crossing) and found.domain in planned
        }
        for link in self._links:
            if link in present or link.fault is not None:
                continue
            near, far = (legs[0] for legs in self._legs[link])
            vlans = (near.untagged_vlan, *near.chassis.listed_vlans, *far.chassis.listed_vlans)
            for vlan in vlans:
                if (vlan is not None) is near.chassis.has_vlans:
                    domain = (near.chassis, vlan and near.chassis.primary(vlan))
                    if isinstance(found := self._cross(link, 0, domain[1]), Crossing):
                        planned.update((domain, found.domain))
                        break


def _has_querier(settings: SwitchSettings) -> bool:
    return bool(settings.querier or (settings.mld is not None and settings.mld.querier))
