"""Find the lines of the switch configurations that a replica applies."""

from collections.abc import Iterator, Mapping
from typing import Any

from _mcast_site.changes.change_check.line_diff import changed_settings
from _mcast_site.changes.change_check.switches.multicast_settings import (
    is_multicast_change,
    multicast_settings,
)
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import cable_ends
from _mcast_site.ingest.configs.base.classify import rule_for
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.base.setting_effects.links import INGRESS_FILTERING
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.site_network.builder import build_network
from _mcast_site.model.devices import vlan_subject

Place = tuple[str, int]
_PORT_KEYS = frozenset(
    {"port", "mode", "vlan", "native", "vlans", "state", "mtu", "members", "lacp", "lacp_rate", "mlag"}
)
_GENEROUS_RATE_BPS = 100e6
"""The rate of Fast Ethernet, on which corosync clusters run."""


def path_lines(state: SiteState) -> Iterator[Place]:
    """Yield the lines that set the VLANs, MTUs and LAGs of the connected ports, or declare a used VLAN."""
    for switch_name, port_name in _known_ports(state):
        switch = state.switches[switch_name]
        for port in (switch.port(port_name), switch.group(port_name)):
            for key, line_number in port.lines.items():
                if key in _PORT_KEYS:
                    yield switch.configuration.coverage.source, line_number
    for switch in state.switches.values():
        used_vlans = state.setting.vlans & switch.device.vlans.keys()
        for vlan in used_vlans:
            declaration = switch.device.vlans[vlan].lines.get("vlan")
            if declaration:
                yield switch.configuration.coverage.source, declaration


def partly_applied_lines(old: SiteState, new: SiteState) -> Iterator[Place]:
    """Yield the lines that change a setting which the model lacks, whatever else they configure."""
    for name in old.switches.keys() & new.switches.keys():
        before, after = old.switches[name].configuration, new.switches[name].configuration
        if before is after:
            continue
        for change in changed_settings(before, after):
            setting = change.setting
            if not setting.is_stored or setting.impact is Impact.UNMODELLED:
                yield setting.file, setting.line.number


def traffic_lines(old: SiteState, new: SiteState) -> set[Place]:
    """Return the lines of filters, delays and multicast settings that the replica's switches have.

    Their effect depends on the traffic, of which a replica has only that of the cluster.
    """
    places = {*_transcribed_lines(old), *_transcribed_lines(new), *_generous_storm_limits(new)}
    for name in old.switches.keys() & new.switches.keys():
        before, after = old.switches[name].configuration, new.switches[name].configuration
        if before is not after:
            places.update(_multicast_lines(before, after, new.setting.vlans))
            places.update(_ingress_filter_lines(before, after))
            places.update(_tree_protocol_lines(new, before, after))
    return places


def _generous_storm_limits(state: SiteState) -> Iterator[Place]:
    """Yield the storm control limits in percent or bits per second that the cluster's traffic stays below."""
    for switch in state.switches.values():
        for port in switch.ports.values():
            limit = port.storm_control
            if limit is not None and (limit.rate_bps or 0) >= _GENEROUS_RATE_BPS:
                yield switch.configuration.coverage.source, port.line("storm_control")


def _ingress_filter_lines(old: Configuration, new: Configuration) -> set[Place]:
    """Return the lines whose only unstored change is ingress filtering, which a replica always has."""
    filtering, other = set(), set()
    for change in changed_settings(old, new):
        setting = change.setting
        if rule_for(setting.clause) is INGRESS_FILTERING:
            filtering.add((setting.file, setting.line.number))
        elif not setting.is_stored:
            other.add((setting.file, setting.line.number))
    return filtering - other


def _tree_protocol_lines(state: SiteState, *versions: Configuration) -> Iterator[Place]:
    """Yield the lines that select the spanning tree protocol, if the ports of all cards are known.

    A rehearsal blocks the ports whose tree restarts, and these may be none if all of them are edge ports.
    """
    if any(not cable.is_known for cable in state.cables.values()):
        return
    for configuration in versions:
        if line_number := configuration.device.tree.lines.get("protocol"):
            yield configuration.coverage.source, line_number


def _known_ports(state: SiteState) -> list[tuple[str, str]]:
    """Return the switch and the port at each end of a cable, unless the port is guessed or unknown."""
    known_cables = [cable for cable in state.cables.values() if not cable.is_guess]
    known_ends = []
    for switch, port in cable_ends(known_cables, state.setting.links):
        if port and switch in state.switches:
            known_ends.append((switch, port))
    return known_ends


def _transcribed_lines(state: SiteState) -> Iterator[Place]:
    """Yield the lines that the transcription of the switches cites, if the parser has stored all of them."""
    entries = build_network(state.layout()).switches
    for name, switch in state.switches.items():
        cited = _applied_citations(entries[name])
        coverage = switch.configuration.coverage
        for line, status, _ in coverage:
            is_stored = status is LineStatus.USED and not coverage.unstored(line)
            if is_stored and f"{coverage.source}:{line.number}" in cited:
                yield coverage.source, line.number


def _applied_citations(switch_entry: Mapping[str, Any]) -> set[str]:
    """Return the lines, as FILE:NUMBER, whose settings the scenario entry of a switch contains."""
    cited = set(_citations(switch_entry))
    ports_with_storm_control = switch_entry.get("storm_control", {})
    for port, settings in switch_entry.get("ports", {}).items():
        # A limit in percent or in bits per second is cited, but has no equivalent in a scenario.
        if port not in ports_with_storm_control:
            port_citations = settings.get("lines", {})
            cited.discard(port_citations.get("storm_control"))
    return cited


def _citations(value: object) -> Iterator[str]:
    """Yield the values of all ``line`` and ``lines`` keys in a part of a scenario."""
    if isinstance(value, list):
        for item in value:
            yield from _citations(item)
    elif isinstance(value, Mapping):
        for key, item in value.items():
            if key == "line":
                yield item
            elif key == "lines":
                yield from item.values()
            else:
                yield from _citations(item)


def _multicast_lines(old: Configuration, new: Configuration, vlans: frozenset[int]) -> Iterator[Place]:
    """Yield the changed snooping and querier lines that can affect one of the replica's VLANs."""
    affected = set()
    for vlan in vlans:
        if multicast_settings(old.device, vlan) == multicast_settings(new.device, vlan):
            continue
        # A setting may be in the block of the VLAN, or in that of its routed interface.
        affected.add(vlan_subject(vlan))
        for svi in (*old.device.svis(vlan), *new.device.svis(vlan)):
            affected.add(svi.name)
    if not affected:
        return
    for change in changed_settings(old, new):
        setting = change.setting
        if not (is_multicast_change(change) and setting.is_used):
            continue
        is_global = not setting.subjects
        if is_global or affected.intersection(setting.subjects):
            yield setting.file, setting.line.number
