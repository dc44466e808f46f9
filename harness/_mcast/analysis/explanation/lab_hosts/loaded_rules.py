"""Evaluate the firewall rules that a node has loaded through its settings, commands, programs or boot."""

from dataclasses import replace

from _mcast.analysis.observations.multicast import FiltersSeen
from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.plan.router_rules import RouterFirewall, firewall_at, has_only_rules
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import Plan, PlanHost
from ..subject import TracedDatagram


def find_loaded_rule(
    case: TracedDatagram, host: PlanHost, direction: Direction, packet: Packet
) -> str | None:
    """Return the rule that certainly drops a packet, or an empty string.

    Return None if the rules are unknown or cannot be evaluated.
    """
    if (firewall := loaded_firewall(case, host.owner)) is None:
        return None
    # The node may have moved its address to another interface, such as a bridge.
    may_have_moved = _runs_programs(case, host.owner) or not has_only_rules(case.network.plan, host.owner)
    if may_have_moved and not case.is_observed:
        packets = firewall.on_possible_interfaces(packet, direction)
    else:
        packets = [replace(packet, interface=host.interface)]
    try:
        verdicts = [firewall.evaluate(each, direction=direction) for each in packets]
    except UnsupportedRuleError:
        return None
    return "" if any(verdict.passes for verdict in verdicts) else verdicts[0].by


def find_fragment_filter(case: TracedDatagram, host: PlanHost) -> str:
    """Return the rule against fragments that an incoming datagram meets, or an empty string."""
    firewall = loaded_firewall(case, host.owner)
    packet = replace(case.to_packet(case.fragments), interface=host.interface)
    return "" if firewall is None else firewall.fragment_filter(packet)


def loaded_firewall(case: TracedDatagram, node: str) -> RouterFirewall | None:
    """Return the rules of a node at the traced time, or None if they are unknown."""
    if not _runs_programs(case, node):
        return firewall_at(case.network.plan, node, case.at_s)
    seen = case.recorded_filters(node)
    return None if seen is None else recorded_firewall(case.network.plan, seen)


def recorded_firewall(plan: Plan, seen: FiltersSeen) -> RouterFirewall:
    """Return the rules that a lab has listed on a node."""
    commands = []
    for tool, text in zip(seen.tools, seen.rules, strict=False):
        commands.append(HostCommand((tool, "-f", "-") if tool == "nft" else (tool,), text))
    return RouterFirewall(plan, seen.host, commands)


def _runs_programs(case: TracedDatagram, node: str) -> bool:
    return bool(case.network.hosts[node].init or case.network.history.programs.started_on(node, case.at_s))
