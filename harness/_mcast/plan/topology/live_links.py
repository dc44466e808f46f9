"""Select the links of Linux hosts whose tags, LACP and port state only a lab can determine.

The planner derives the VLANs and the LACP result of all other links from the settings at both ends. A host
with ``linux`` commands has no such settings, so its switch port becomes a ``LivePort``.
"""

from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.link_rules import UNTAGGED
from _mcast.scenario.model import Scenario
from _mcast.scenario.sections.bonds import LacpRate
from _mcast.scenario.sections.links import SpanningTree
from _mcast.scenario.sections.network import Network
from _mcast.scenario.sections.switch_ports import ALL_VLANS, DEFAULT_VLAN
from ..resolve.names import ErrorCollector, Names
from .broadcast_domains import Domain, attach_host
from .interfaces import NodeInterface, list_node_interfaces
from .physical_links import PhysicalLink
from .port_channels import LogicalLink, channel_mode, mlag_parameters
from .switch_ends import Chassis, HostEnd, SwitchEnd

_HASH = "{} distributes frames with the layer2+3 hash of Linux, but a real switch may use a different hash"
_MLAG = (
    "an MLAG port-channel forwards through {}; of its settings on {}, only the state, LACP mode, VLANs, MTU "
    "and port ACLs are evaluated, and the port carries only the frames that all enabled members carry"
)
_SPLIT_MLAG = (
    "only one of {} and {} runs LACP, so they are simulated as separate ports; a real MLAG pair may suspend "
    "one of them, or send frames to a member that the host does not use"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class LiveGroup:
    """The interfaces of one host on one logical switch port, each with a separate logical link.

    The first of the ``adapters`` is on the switch that forwards the port's traffic. ``end`` is the port on
    that switch. The links in ``addresses`` belong to interfaces that only name an address.
    """

    end: SwitchEnd
    adapters: tuple[LogicalLink, ...]
    enabled: tuple[LogicalLink, ...]
    """The adapters whose settings apply: those whose ports are not shut down, or else all of them."""
    lacp: str
    """The mode of a port-channel: active, passive or off. It is empty for a single port."""
    is_fast: bool
    addresses: tuple[LogicalLink, ...]
    domains: Mapping[int, Domain]
    """The broadcast domain of each VLAN tag that the port carries."""
    blocking_switches: tuple[str, ...]
    """The switches on which the port is not an edge port."""
    is_managed: bool

    @property
    def links(self) -> tuple[LogicalLink, ...]:
        """The links of all interfaces."""
        return (*self.adapters, *self.addresses)


def host_end(link: LogicalLink | PhysicalLink) -> HostEnd:
    """Return the host's end of a link to a host."""
    assert isinstance(link.a, HostEnd)
    return link.a


class LiveLinkFinder:
    """Finds the live ports among the physical links of a network.

    ``origin`` is the scenario whose timeline decides which hosts run commands and which switches fail.
    ``states`` are all configurations of a network that has ``configure`` steps.
    """

    def __init__(
        self,
        scenario: Scenario,
        origin: Scenario,
        names: Names,
        errors: ErrorCollector,
        states: Sequence[Network] = (),
    ) -> None:
        self._errors = errors
        self._snooping = _count_snooping(states)
        self._steps = origin.timeline
        self._is_reconfigured = origin.has_configure_steps
        tree = scenario.network.spanning_tree
        self._is_native = isinstance(tree, SpanningTree) and tree.native
        changed: set[str] = set()
        for step in origin.timeline:
            if step.linux is not None and step.linux.commands:
                changed.update(names.several.get(step.linux.node, (step.linux.node,)))
        self._interfaces: dict[str, NodeInterface] = {}
        if changed or any(nodes.linux is not None for nodes in scenario.network.nodes.values()):
            for interface in list_node_interfaces(scenario.network, names):
                linux = interface.entry.linux
                has_commands = linux is not None and (linux.commands or not linux.managed)
                if (has_commands or _owner(interface) in changed) and interface.entry.bond is None:
                    self._interfaces[interface.name] = interface

    def find(self, links: Sequence[PhysicalLink], switches: Mapping[str, Chassis]) -> Iterator[LiveGroup]:
        """Yield the live ports, and report the interfaces that cannot be on such a port."""
        if not self._interfaces:
            return
        by_port: dict[Hashable, list[PhysicalLink]] = {}
        tags = {vlan for chassis in switches.values() for vlan in chassis.listed_vlans if vlan}
        for link in links:
            by_port.setdefault(link.b.key, []).append(link)
            if isinstance(link.a, SwitchEnd):
                by_port.setdefault(link.a.key, []).append(link)
            else:
                tags.add(link.a.tag)
        for sharing in by_port.values():
            if self._is_live(sharing):
                for part in self._split_by_protocol(sharing):
                    yield self._group(part, sorted({UNTAGGED, *tags}))
            else:
                self._reject_tags(sharing)

    def _interface(self, link: PhysicalLink) -> NodeInterface | None:
        return self._interfaces.get(link.a.name) if isinstance(link.a, HostEnd) else None

    def _is_live(self, links: Sequence[PhysicalLink]) -> bool:
        interfaces = [interface for link in links if (interface := self._interface(link)) is not None]
        if len(interfaces) < len(links) or len(set(map(_owner, interfaces))) > 1:
            return False
        end = links[0].b
        is_managed = _is_managed(interfaces[0])
        # The lab configures a tagged interface in place of a VLAN device, so its frames have no tag.
        if is_managed and any(host_end(link).tag for link in links):
            return False
        if self._is_reconfigured:  # any port can become a trunk or a member of a port-channel
            return True
        if end.port.members:
            return len(links) > 1 if is_managed else bool(end.member)
        is_trunk = end.port.mode == "trunk" or not end.chassis.written.vlan_aware
        return is_trunk or self._blocks(end)

    def _blocks(self, end: SwitchEnd) -> bool:
        return not self._is_native and not end.chassis.written.is_edge_port(end.port)

    def _reject_tags(self, links: Sequence[PhysicalLink]) -> None:
        for link in links:
            interface = self._interface(link)
            if interface is not None and interface.entry.tagged and not _is_managed(interface):
                message = (
                    '"tagged" with "managed: off" requires a trunk that only this node uses; for a '
                    "port-channel, connect each adapter to one of its members"
                )
                self._errors.add((*interface.loc, "tagged"), message, key=True)

    def _split_by_protocol(self, links: Sequence[PhysicalLink]) -> list[Sequence[PhysicalLink]]:
        """Return the links of each peer separately if an MLAG port-channel runs LACP on only one peer."""
        enabled = [link.b for link in links if link.b.member and link.b.shutdown(link.b.member) is None]
        static = [end for end in enabled if channel_mode(end) == "off"]
        negotiating = [end for end in enabled if channel_mode(end) != "off"]
        if not static or not negotiating:
            return [links]
        end = static[0]
        reason = _SPLIT_MLAG.format(end.title, negotiating[0].title)
        loc = (*end.chassis.loc, "ports", end.name, "lacp")
        self._errors.assume(loc, AssumptionCode.MLAG_SIMPLIFIED, reason, line=end.port.lines.get("lacp", ""))
        own = [link for link in links if link.b.chassis is end.chassis]
        others = [link for link in links if link.b.chassis is not end.chassis]
        return [own, others]

    def _group(self, links: Sequence[PhysicalLink], tags: Sequence[int]) -> LiveGroup:
        adapters: dict[tuple[str, str], PhysicalLink] = {}
        addresses: list[PhysicalLink] = []
        for link in links:
            place = (link.b.chassis.name, link.b.member)
            if place in adapters or (link.b.port.members and not link.b.member):
                self._check_address(link, links)
                addresses.append(link)
            else:
                adapters[place] = link
        ordered = sorted(adapters.values() or addresses[:1], key=self._forwarding_rank)
        self._assume(ordered)
        logical = tuple(map(_separate, ordered))
        enabled = tuple(link for link in logical if link.up) or logical
        settings = [link.link.b for link in enabled]
        modes = [channel_mode(end) for end in settings]
        return LiveGroup(
            end=ordered[0].b,
            adapters=logical,
            enabled=enabled,
            lacp="active" if "active" in modes else modes[0],
            is_fast=all(end.port.lacp_rate is LacpRate.FAST for end in settings),
            addresses=tuple(_separate(link) for link in addresses if link not in ordered),
            domains=_domains(enabled, tags, ordered[0].b.chassis),
            blocking_switches=tuple(end.chassis.name for end in settings if self._blocks(end)),
            is_managed=_is_managed(self._interfaces[host_end(links[0]).name]),
        )

    def _forwarding_rank(self, link: PhysicalLink) -> tuple[int, bool]:
        """Return a sort key that puts the MLAG peer first through which a port-channel forwards.

        Only that peer's snooping applies to the port. The peer that snoops more often therefore comes first,
        so that a fault does not disappear when snooping is disabled on only one peer.
        """
        switch = link.b.chassis.name
        return -self._snooping[switch], any(step.power_off == switch for step in self._steps)

    def _check_address(self, link: PhysicalLink, sharing: Sequence[PhysicalLink]) -> None:
        """Validate a further interface on a port, which can only name an address in another VLAN."""
        host = host_end(link)
        interface = self._interfaces[host.name]
        if not host.tag or sum(host_end(other).tag == host.tag for other in sharing) > 1:
            message = (
                f"{host.name} has no adapter, because it shares {link.b.title} with another interface; "
                'connect it to a free port or member, or give it a separate "vlan" and "tagged: on"'
            )
            self._errors.add(link.loc, message)
        for key in ("impair", "port", "port_mtu"):
            if getattr(interface.entry, key) not in ((), "up", None):
                message = f'{host.name} only names an address, so set "{key}" on its adapter'
                self._errors.add((*interface.loc, key), message, key=True)

    def _assume(self, adapters: Sequence[PhysicalLink]) -> None:
        first = adapters[0].b
        loc = (*first.chassis.loc, "ports", first.name)
        if len(adapters) > 1 and any(step.silence or step.impair for step in self._steps):
            self._errors.assume(loc, AssumptionCode.BOND_HASH, _HASH.format(first.title))
        for other in (link.b for link in adapters if link.b.chassis is not first.chassis):
            reason = _MLAG.format(first.chassis.name, other.chassis.name)
            line = first.port.lines.get("mlag", "")
            parameters = mlag_parameters((first, other))
            self._errors.assume((*loc, "mlag"), AssumptionCode.MLAG_PORT, reason, line=line, **parameters)


def _count_snooping(states: Sequence[Network]) -> Counter[str]:
    """Count the settings of each switch that enable snooping, minus those that disable it."""
    counts: Counter[str] = Counter()
    for network in states:
        for name, switch in network.switches.items():
            for settings in (switch, *(switch.vlans or {}).values()):
                if settings.snooping is not None:
                    counts[name] += 1 if settings.snooping else -1
    return counts


def _owner(interface: NodeInterface) -> str:
    return interface.node or interface.name


def _is_managed(interface: NodeInterface) -> bool:
    return interface.entry.linux is None or interface.entry.linux.managed


def _separate(link: PhysicalLink) -> LogicalLink:
    """Return a link on its own, to a port that has the settings of its port-channel but no members."""
    end = link.b
    changes: dict[str, object] = {"members": ()}
    if not end.chassis.written.vlan_aware and not end.name:
        changes |= {"mode": "trunk", "vlans": ALL_VLANS, "native": DEFAULT_VLAN}
    end = replace(end, port=end.port.model_copy(update=changes), key=object())
    shutdown = end.shutdown(end.member)
    return LogicalLink(link=link, members=((link.a, end),), up=shutdown is None, shutdown=shutdown)


def _domains(adapters: Sequence[LogicalLink], tags: Collection[int], preferred: Chassis) -> dict[int, Domain]:
    """Return the broadcast domain of each of the ``tags`` that the switches of all ``adapters`` carry.

    A VLAN stays on the ``preferred`` MLAG peer while the members on that peer are shut down. The port thus
    keeps its snooping entries, which a real pair synchronises.
    """
    whole = replace(adapters[0], members=tuple(link.members[0] for link in adapters))
    found: dict[int, Domain] = {}
    for tag in tags:
        domain, fault = attach_host(whole, replace(host_end(whole), tag=tag))
        if domain[0] is not preferred and _is_active(preferred, domain[1]):
            domain = preferred, domain[1]
        if fault is None and domain not in found.values():
            found[tag] = domain
    return found


def _is_active(chassis: Chassis, vlan: int | None) -> bool:
    """Return whether a switch has a broadcast domain, and has not suspended it."""
    if vlan is None or not chassis.has_vlans:
        return vlan is None and not chassis.has_vlans
    entry = (chassis.written.vlans or {}).get(vlan)
    return chassis.has_vlan(vlan) and (entry is None or entry.state != "suspended")
