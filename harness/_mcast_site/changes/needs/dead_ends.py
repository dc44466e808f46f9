"""Explain where the path between two segments of the switches ends."""

import networkx as nx

from _mcast.config.link_rules import Segment
from .switching import ActivePort, Switching


def describe_missing_link(switching: Switching, start: Segment, end: Segment) -> str:
    """Explain why two segments of one VLAN are not connected."""
    if start.switch == end.switch and start.bridge != end.bridge:
        return f"no link joins the bridges {start.bridge} and {end.bridge} of {start.switch}"
    for port, _ in switching.trunks:
        if port.fault:
            return port.fault
    first, second = sorted((start.switch, end.switch))
    cause = _because(_dead_end(switching, start, end))
    return f"no link carries VLAN {start.vlan} between {first} and {second}{cause}"


def describe_failed_detour(switching: Switching, port: ActivePort, tag: int | None, active: Segment) -> str:
    """Explain why the frames that enter a standby port do not reach the segment of the active port."""
    entered = port.segment(tag)
    if entered is None or entered.vlan != active.vlan:
        return f"{port.title_lacking(active.vlan)} does not reach VLAN {active.vlan}"
    return f"{port.title} does not reach VLAN {active.vlan}{_because(_dead_end(switching, entered, active))}"


def _because(cause: str) -> str:
    return f", because {cause}" if cause else ""


def _dead_end(switching: Switching, start: Segment, end: Segment) -> str:
    """Describe the port that stops a VLAN on the shortest path between two switches.

    Return an empty string if no cables join the switches, or if no configured port is the cause.
    """
    cabled: nx.Graph[str] = nx.Graph()
    for link in switching.layout.links:
        (near, _), (far, _) = link.ends
        cabled.add_edge(near, far)
    cabled.add_nodes_from((start.switch, end.switch))
    if not nx.has_path(cabled, start.switch, end.switch):
        return ""
    reached = {segment.switch for segment in switching.domain([start])}
    for here, there in nx.utils.pairwise(nx.shortest_path(cabled, start.switch, end.switch)):
        if there not in reached:
            hop = {here, there}
            return _port_without_vlan(switching, hop, start.vlan) or _disabled_port(switching, hop)
    return ""


def _port_without_vlan(switching: Switching, hop: set[str], vlan: int) -> str:
    """Describe a port that lacks a VLAN on a working link between two switches, if there is one."""
    for near, far in switching.trunks:
        if {near.switch, far.switch} != hop:
            continue
        for port in (near, far):
            if (port.key, vlan) in switching.outage.blocked:
                return f"the spanning tree still blocks {port.title}"
            for name in dict.fromkeys((port.switch, *(leg.switch for leg in port.legs))):
                switch = switching.layout.switches.get(name)  # The stand-in has no configuration.
                if switch is not None and not switch.has_vlan(vlan):
                    return f"VLAN {vlan} is not active on {name}"
            if vlan not in port.vlans:
                return f"{port.title_lacking(vlan)} does not allow it"
    return ""


def _disabled_port(switching: Switching, hop: set[str]) -> str:
    """Describe why a link between two switches has no carrier, if there is such a link."""
    for link in switching.layout.links:
        if link.switches != hop:
            continue
        for switch, port in link.ends:
            if reason := switching.why_dark(switch, port):
                return reason
    return ""
