"""Evaluate the firewall rules that a node's commands or its boot have loaded, for the packets of a tool."""

from __future__ import annotations

from dataclasses import replace

from multicast_harness._internal.net.protocols.firewall.packet import Direction, Packet
from multicast_harness._internal.net.protocols.firewall.rules import UnsupportedRuleError
from multicast_harness._internal.plan.router_rules import firewall_at, has_only_rules
from multicast_harness._internal.plan.types.model import PlanHost
from ..subject import TracedDatagram


def find_loaded_rule(
    case: TracedDatagram, host: PlanHost, direction: Direction, packet: Packet, programs: str
) -> str:
    """Return the rule that certainly drops a packet, or "". ``programs`` may have changed the rules."""
    plan, node = case.scene.plan, host.owner
    is_planned = not programs and not plan.host(node).init
    if not is_planned:
        return ""
    firewall = firewall_at(plan, node, case.at_s)
    if is_planned and has_only_rules(plan, node):
        packets = [replace(packet, interface=host.interface)]
    else:  # The node may have moved its address to another interface, such as a bridge.
        packets = firewall.on_possible_interfaces(packet, direction)
    try:
        verdicts = [firewall.evaluate(each, direction=direction) for each in packets]
    except UnsupportedRuleError:
        return ""
    return "" if any(verdict.passes for verdict in verdicts) else verdicts[0].by
