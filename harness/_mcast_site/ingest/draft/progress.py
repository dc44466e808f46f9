"""Intermediate results from building a draft scenario.

The draft's assumptions are derived from these results.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.secrets import redact
from _mcast.text import one_line, truncate
from _mcast_site.model.cabling import Cabling
from _mcast_site.model.devices import Device
from _mcast_site.model.names import base_name, to_scenario_name
from _mcast_site.model.port_index import PortIndex
from ..configs.read import Configuration
from ..outputs.base.text import Line
from .attachment_points import AttachmentPoint
from .cables import SwitchCables
from .hosts.uplinks import Uplink
from .hosts.vlan_bridges import HostBridge
from .model import DraftLink, DraftNode
from .switches.connected import ConnectedSwitches
from .switches.entries import SwitchTranscriber

MAX_QUOTED = 120
"""The maximum number of characters that an assumption quotes from a configuration line."""


@dataclass(frozen=True, kw_only=True)
class DraftSwitches:
    """The switches of a scenario, and the configuration lines that its assumptions cite."""

    connected: ConnectedSwitches

    @property
    def switches(self) -> Mapping[str, Configuration]:
        """The configuration of each switch."""
        return self.connected.configurations

    @property
    def vlan(self) -> int | None:
        """The cluster's VLAN, or None if the network has no VLANs."""
        return self.connected.cluster_vlan

    @property
    def index(self) -> PortIndex:
        """The ports of the switches."""
        return self.connected.index

    @property
    def transcribers(self) -> Mapping[str, SwitchTranscriber]:
        """The transcriber of each switch."""
        return self.connected.transcribers

    @property
    def devices(self) -> Mapping[str, Device]:
        """The parsed switches by name."""
        return self.index.devices

    @cached_property
    def _lines(self) -> dict[tuple[str, str], list[Line]]:
        index: dict[tuple[str, str], list[Line]] = {}
        for switch, configuration in self.switches.items():
            for line, _, _ in configuration.coverage:
                for subject in ("", *configuration.coverage.subjects(line)):
                    index.setdefault((switch, subject), []).append(line)
        return index

    def find(self, switch: str, subject: str, syntax: str) -> Line | None:
        """Return the first configuration line of a port or VLAN that matches the pattern ``syntax``.

        ``subject`` names the port or VLAN. If it is empty, all lines of the switch are searched.
        """
        coverage = self.switches[switch].coverage
        for line in self._lines.get((switch, subject), ()):
            if any(re.search(syntax, clause.text) for clause in coverage.clauses(line)):
                return line
        return None

    def assume(
        self,
        code: AssumptionCode,
        reason: str,
        switch: str,
        subject: str = "",
        syntax: str = "",
    ) -> Assumption:
        """Return an assumption that points to the configuration line of a port or VLAN that matches
        ``syntax``.

        If no line matches, the assumption points to the first line of that port or VLAN, or to the file.
        """
        coverage = self.switches[switch].coverage
        line = self.find(switch, subject, syntax) if syntax else None
        if line is None and subject:
            line = next(iter(self._lines.get((switch, subject), ())), None)
        if line is None:
            return code.assumption(file=coverage.source, reason=reason)
        assumption = code.assumption(
            file=coverage.source, line=line.number, text=quote(line.text), reason=reason
        )
        return assumption.with_topic(coverage.topic(line))


@dataclass(frozen=True, kw_only=True)
class DraftProgress(DraftSwitches):
    """The switches of a draft scenario, and the assignment of nodes and links to switch ports."""

    files: Sequence[Configuration]
    cabling: Cabling
    cables: SwitchCables
    nodes: Sequence[DraftNode]
    """The cluster nodes, attached directly to their switches, before the host bridges (``bridges``) are
    inserted.
    """
    places: Mapping[str, Sequence[AttachmentPoint]]
    uplinks: Mapping[str, Uplink | None]
    bridges: Mapping[str, HostBridge]
    siblings: Sequence[HostBridge]
    """The host bridges without a node: those that share a node's uplink, and the queriers on other hosts."""
    querier_hosts: Sequence[Configuration] = ()
    """The hosts that are not nodes, but whose bridge is included because it runs a querier."""
    links: Sequence[DraftLink]
    peers: Mapping[str, Mapping[str, str]]
    """The device that is connected to each port and LAG in the draft, keyed by switch name and then by port
    name.
    """
    matched_lags: Sequence[tuple[str, str]]
    """The LAGs whose mode or member ports are unknown and are assumed to match the device at the other end of
    the link.
    """
    other_hosts: Sequence[Configuration] = ()
    """The host configurations that are used for the cluster's other links and its quorum device."""
    forward_rules: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    """The firewall rules that filter bridged packets, keyed by node and then by firewall tool."""

    def unnamed_vlans(self, hosts: Sequence[DraftNode] = ()) -> set[tuple[str, int | None]]:
        """Return the (switch, VLAN) pairs used by nodes and links whose switch port is unknown.

        A scenario is valid only if these VLANs exist on these switches.
        """
        nodes = (*self.nodes, *hosts)
        found = {(switch, node.vlan) for node in nodes for switch, port in node.ends if not port}
        links = (link for link in self.links if link.vlan is not None or not any(link.ports))
        return found | {(switch, self.vlan) for link in links for switch, port in link.ends if not port}

    @property
    def has_guesses(self) -> bool:
        """Whether the switch port of any node or link is unknown and had to be guessed."""
        return not all(node.why for node in self.nodes) or not all(link.why for link in self.links)


def quote(text: str) -> str:
    """Return a configuration line without its secrets and indentation, shortened if necessary."""
    return truncate(one_line(redact(text)), MAX_QUOTED)


def named_switches(configurations: Iterable[Configuration]) -> dict[str, Configuration]:
    """Return the switches by their host names. A switch without a host name is named after its file."""
    switches: dict[str, Configuration] = {}
    taken: Counter[str] = Counter()
    for number, switch in enumerate((found for found in configurations if found.platform.profile), 1):
        stem = base_name(switch.coverage.source).rpartition(".")[0]
        name = to_scenario_name(switch.device.host) or to_scenario_name(stem) or f"sw{number}"
        taken[name] += 1
        switches[name if taken[name] == 1 else f"{name}-{taken[name]}"] = switch
    return switches
