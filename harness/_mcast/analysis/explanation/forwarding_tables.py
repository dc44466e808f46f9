"""Rebuild the forwarding tables of a switch from its recorded snooping tables."""

from dataclasses import replace
from ipaddress import ip_address

from _mcast.net.protocols.causes import NO_CAUSE
from _mcast.net.protocols.effects import ForwardingMode, SnoopingTable, TableChange, Unregistered
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.forwarding_rules import ForwardingTables
from _mcast.net.protocols.snooping_config import FloodUntil, SnoopingConfig
from _mcast.plan.types.model import End, PlanSwitch
from _mcast.scenario.profiles import DataPlane
from ..observations.switch_log import Tables, read_filter
from .subject import TracedDatagram


def forwarding(switch: PlanSwitch, config: SnoopingConfig, tables: Tables) -> ForwardingTables:
    """Build the forwarding tables of a switch from a snapshot of its snooping tables."""
    genuine_bridge = switch.data_plane is DataPlane.LINUX_BRIDGE
    filters = config.source_filtering or genuine_bridge
    plane = ForwardingTables(replace(config.forwarding, source_filtering=filters))
    floods = genuine_bridge and config.flood_until is FloodUntil.QUERIER and not tables.querier
    if tables.mode is not None:
        mode = ForwardingMode(
            snooping=tables.mode.snooping and not floods,
            unregistered=Unregistered(tables.mode.unregistered),
            cause=tables.mode.cause,
        )
        plane.set_mode(mode)
    for port in tables.router_ports:
        plane.change(TableChange(table=SnoopingTable.ROUTER_PORT, present=True, port=port, cause=NO_CAUSE))
    for group in tables.deserted:
        plane.change(
            TableChange(table=SnoopingTable.MEMBER, present=True, group=ip_address(group), cause=NO_CAUSE)
        )
    for group, ports in tables.groups.items():
        for port in ports:
            wanted = read_filter(tables.filters.get((group, port), ""))
            plane.change(
                TableChange(
                    table=SnoopingTable.MEMBER,
                    present=True,
                    port=port,
                    group=ip_address(group),
                    filter=wanted,
                    cause=NO_CAUSE,
                )
            )
    return plane


def describe_pruning(case: TracedDatagram, egress: End, packet: Packet) -> str:
    """State that snooping withholds an IPv6 multicast packet from a port, or return an empty string."""
    switch, group = egress.device, packet.destination
    config = case.behaviour(switch)
    if config is None or not config.snooping or switch in case.network.plan.real_switches:
        return ""
    planes = case.network.forwarding_tables
    if (switch, case.at_s) not in planes:
        planes[switch, case.at_s] = forwarding(case.network.switches[switch], config, case.tables(switch))
    if planes[switch, case.at_s].rule(group, packet.source, egress.port).passes:
        return ""
    return f"snooping on {switch} does not forward {group} to port {case.towards(switch, egress.port)}"
