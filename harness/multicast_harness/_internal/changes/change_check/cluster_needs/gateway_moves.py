"""Recognise a gateway on a switch that changes its address together with all of its users."""

from __future__ import annotations

from collections.abc import Collection

from multicast_harness._internal.changes.needs.end_state.edge_ports import EdgePorts
from multicast_harness._internal.changes.needs.state import SiteState
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.link_rules import Segment
from ..inventory import has_overlay


def has_no_remaining_user(gateway: Address, old: SiteState, new: SiteState) -> bool:
    """Return whether all devices in the VLAN of an old gateway are known, and none still refers to it."""
    interfaces = [interface for interface in old.switching.vlan_interfaces if interface.address.ip == gateway]
    segments = [interface.segment for interface in interfaces if interface.segment is not None]
    if not segments or any(_may_have_unknown_device(state, segments) for state in (old, new)):
        return False
    # The address may also be a name server, the target of an ARP monitor, or an option of a DHCP pool.
    configurations = [host.configuration for host in new.hosts.values() if host.configuration]
    configurations += [switch.configuration for switch in new.switches.values()]
    return not any(str(gateway) in configuration.ledger.ipv4_addresses() for configuration in configurations)


def _may_have_unknown_device(state: SiteState, segments: Collection[Segment]) -> bool:
    if EdgePorts(state, trusts_descriptions=False).reached_from(segments):
        return True
    for segment in state.switching.domain(segments):
        switch = state.switches.get(segment.switch)
        if switch is None or has_overlay(switch.configuration):
            return True
        for card, port in state.switching.port_of.items():
            is_in_segment = port.segment(port.tag(segment.vlan)) == segment
            if is_in_segment and (port.is_guess or _may_hide_user(state.hosts[card.host], segment.vlan)):
                return True
    return False


def _may_hide_user(host: Host, vlan: int) -> bool:
    """Return whether the routes of a host are unknown, or its bridges may connect guests to a VLAN."""
    if host.configuration is None or host.has_unknown_address:
        return True
    for bridge in host.device.bridges.values():
        for name in bridge.ports:
            port = host.tracer.interfaces.get(name)
            if port is None or port.kind != "vlan" or port.vlan in {None, vlan}:
                return True
    return False
