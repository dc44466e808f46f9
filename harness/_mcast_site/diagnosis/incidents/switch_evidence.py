"""Group the logs and status output of switches by switch, and find the ports that the cluster uses."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from _mcast_site.facts.observation import Fact
from _mcast_site.facts.switch_state import (
    PortCounters,
    PortStatus,
    SwitchClock,
    SwitchEvent,
    SwitchLog,
    SwitchUptime,
)
from _mcast_site.facts.traffic import LldpNeighbour
from _mcast_site.model.devices import Port
from _mcast_site.model.names import match_device_name, match_port_name, mentions, source_device
from ..cause_types import FaultSite
from ..cluster_ports import Attachment, ClusterPorts, may_carry
from ..fact_index import FactIndex
from ..topics.hosts.host_paths import ClusterPath, cluster_paths
from .types import Incident, Scope

UNNAMED = "the switch"


@dataclass(frozen=True, slots=True, kw_only=True)
class UsedPort:
    """A physical switch port that carries the corosync link ``link`` of ``node``, or leads to a switch.

    ``nics`` holds the node's NICs that may be at the other end, and is empty if they are unknown.
    ``settings`` is the configured port or its LAG. Unless ``is_exact`` is true, the port may lead to another
    NIC of the node. ``is_redundant`` means that a further port carries the same link.
    """

    switch: str
    port: str
    node: str = ""
    link: str = ""
    nics: tuple[str, ...] = ()
    other_switch: str = ""
    is_exact: bool = True
    is_redundant: bool = False
    path: ClusterPath | None = field(default=None, compare=False)
    settings: Port | None = field(default=None, compare=False)

    @property
    def site(self) -> FaultSite:
        """The location of a fault on this port."""
        return FaultSite(host=self.node, link=self.link, switch=self.switch, port=self.port)

    def describe(self) -> str:
        """Name the port, its switch and the device at the other end."""
        return f"{self.port} on {self.switch} (to {self.node or self.other_switch})"

    def is_affected(self, incident: Incident) -> bool:
        """Return whether a failure of this port is consistent with the nodes and link of an incident."""
        if self.link and incident.link is not None and self.link != str(incident.link):
            return False
        if self.node and incident.scope not in {Scope.LINK, Scope.UNKNOWN}:
            return self.node in incident.nodes
        return not incident.scope.is_host_fault


@dataclass(slots=True, kw_only=True)
class SwitchEvidence:
    """The output of one switch. ``events`` are in the order of their lines."""

    name: str
    platform: str = ""
    ports: list[UsedPort] = field(default_factory=list)
    logs: list[SwitchLog] = field(default_factory=list)
    statuses: list[PortStatus] = field(default_factory=list)
    counters: list[PortCounters] = field(default_factory=list)
    clock: SwitchClock | None = None
    uptime: SwitchUptime | None = None
    _by_name: dict[str, list[UsedPort]] = field(default_factory=dict)

    @property
    def events(self) -> list[SwitchEvent]:
        """The events of all logs."""
        return [event for log in self.logs for event in log.events]

    def used(self, name: str) -> list[UsedPort]:
        """Return an entry for each corosync link on a port, whose name may be abbreviated."""
        if name not in self._by_name:
            self._by_name[name] = [port for port in self.ports if is_same_port(name, port.port)]
        return self._by_name[name]


def is_same_port(one: str, other: str) -> bool:
    """Return whether two names denote the same port. A switch can have both Gi1/0/1 and Te1/0/1."""
    return one[:2].lower() == other[:2].lower() and bool(match_port_name(one, (other,)))


def _known_name(port: str, names: Iterable[str]) -> str:
    return next((name for name in names if is_same_port(port, name)), port)


def switch_evidence(case: FactIndex) -> dict[str, SwitchEvidence]:
    """Return the evidence for each switch that has output or a configuration. Use ``case.derived``."""
    cabling = case.derived(ClusterPorts)
    switches: dict[str, SwitchEvidence] = {}
    for name, table in cabling.switches.items():
        switches[name] = SwitchEvidence(name=name or UNNAMED, platform=table.device.platform)
    for fact in case.facts:
        if isinstance(fact, SwitchLog | PortStatus | PortCounters | SwitchClock | SwitchUptime):
            name = _switch_name(cabling, fact)
            _add(switches.setdefault(name, SwitchEvidence(name=name or UNNAMED)), fact)
    for name, switch in switches.items():
        if name in cabling.switches:
            switch.ports += _configured_ports(cabling, name)
        else:
            switch.ports += _labelled_ports(case, switch)
    return {switch.name: switch for switch in switches.values()}


def _add(switch: SwitchEvidence, fact: Fact) -> None:
    match fact:
        case SwitchLog():
            switch.logs.append(fact)
        case PortStatus():
            switch.statuses.append(fact)
        case PortCounters():
            switch.counters.append(fact)
        case SwitchClock():
            switch.clock = fact
        case SwitchUptime():
            switch.uptime = fact


def _switch_name(cabling: ClusterPorts, fact: Fact) -> str:
    """Return the name of the configured switch that printed an output, or else the name in the output."""
    source = fact.at.source if fact.at else ""
    for name, table in cabling.switches.items():
        # A syslog server may identify the sender by its address.
        for interface in (*table.device.routed.values(), *table.device.management.values()):
            if interface.address.partition("/")[0] == fact.where:
                return name
    if name := source_device(fact.where, source, cabling.switches):
        return name
    if not fact.where[:1].isalpha() and (name := source_device("", source, cabling.switches)):
        return name
    if not fact.where and len(cabling.switches) == 1:
        return next(iter(cabling.switches))
    return fact.where


def _nics(path: ClusterPath | None, label: str) -> tuple[str, ...]:
    """Return the NICs of a path. If the label of a port names some of them, return only those."""
    if path is None:
        return ()
    nics = [card.name for card in path.cards]
    named = [nic for nic in nics if mentions(label, nic)]
    return tuple(named or nics)


def _configured_ports(cabling: ClusterPorts, switch: str) -> Iterator[UsedPort]:
    for entry in cabling.attachments:
        for name, group in entry.ends:
            if name == switch:
                yield from _node_ports(cabling, entry, switch, group)
    vlans = cabling.link_vlans.values() or ("",)
    for (name, other), groups in cabling.uplinks.items():
        for group in groups:
            if name == switch and any(may_carry(group, vlan) for vlan in vlans):
                is_only_path = any(cabling.separates((name, other), vlan) for vlan in vlans)
                for port in group.members or (group.name,):
                    yield UsedPort(
                        switch=switch or UNNAMED,
                        port=port,
                        other_switch=other,
                        is_redundant=len(groups) > 1 or len(group.members) > 1 or not is_only_path,
                        settings=group,
                    )


def _label(cabling: ClusterPorts, switch: str, port: str) -> str:
    """Return the name of the port's far end according to LLDP, or else the port's description."""
    for entry in cabling.case.all(LldpNeighbour):
        if entry.port and is_same_port(entry.interface, port) and match_device_name(entry.where, (switch,)):
            return entry.port
    return cabling.index.port(switch, port).description


def _node_ports(cabling: ClusterPorts, entry: Attachment, switch: str, group: Port) -> Iterator[UsedPort]:
    for port in group.members or (group.name,):
        yield UsedPort(
            switch=switch or UNNAMED,
            port=port,
            node=cabling.case.traffic.name_of(entry.node),
            link=entry.link,
            nics=_nics(entry.path, _label(cabling, switch, port)),
            is_exact=entry.is_exact or len(entry.ends) <= max(1, len(_nics(entry.path, ""))),
            is_redundant=len(entry.ends) > 1 or len(group.members) > 1,
            path=entry.path,
            settings=group,
        )


def _labelled_ports(case: FactIndex, switch: SwitchEvidence) -> Iterator[UsedPort]:
    """Find the ports of nodes on a switch without a configuration, by their descriptions and neighbours."""
    labels: dict[str, str] = {}
    for status in switch.statuses:
        if status.description:
            labels[_known_name(status.port, labels)] = status.description
    for entry in case.all(LldpNeighbour):
        if match_device_name(entry.where, (switch.name,)):
            port = _known_name(entry.interface, labels)
            labels[port] = f"{entry.neighbour} {entry.port}"
    nodes = case.traffic.node_names()
    for node in nodes or case.timeline.nodes:
        own = {port: label for port, label in labels.items() if node and mentions(label, node)}
        paths = [
            p for p in case.derived(cluster_paths) if p.link and case.traffic.name_of(p.host.name) == node
        ]
        for port, label in own.items():
            named = [path for path in paths if any(mentions(label, nic) for nic in _nics(path, ""))]
            for path in named:
                nics, is_redundant = _nics(path, label), len(_nics(path, "")) > 1
                yield UsedPort(
                    switch=switch.name,
                    port=port,
                    node=node,
                    link=path.link,
                    nics=nics,
                    is_redundant=is_redundant,
                    path=path,
                )
            names_other_nic = any(mentions(label, nic) for path in paths for nic in path.host.interfaces)
            if not names_other_nic:
                yield UsedPort(switch=switch.name, port=port, node=node, is_exact=False)
