"""Evaluate the checks of a runbook in the rehearsed states, because an operator undoes a step that fails one.

Each requirement is evaluated in the state after its step: in the records of the lab, or else in the model.
"""

from collections.abc import Iterator
from typing import assert_never

from _mcast.net.wire.membership import Address
from _mcast.plan.types.live_ports import PortStatus
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.multicast import MulticastDelivery
from _mcast_site.changes.needs.state import cluster_nodes
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.rollouts.procedures.instructions.model import Instructions
from _mcast_site.rollouts.procedures.instructions.requirements import (
    CardRequirement,
    DaemonRequirement,
    NeedRequirement,
    PingRequirement,
    PortRequirement,
    QueryRequirement,
    ReadBackRequirement,
    Requirement,
    SnoopingRequirement,
    VotesRequirement,
)
from _mcast_site.rollouts.procedures.ordering.assessments import assessment_of
from _mcast_site.rollouts.procedures.ordering.transients import port_vlans
from ..observation import StepResult
from .read_backs import lost_settings


def failing_checks(instructions: Instructions, result: StepResult) -> Iterator[str]:
    """Describe each check of a step that would fail."""
    for block in instructions.checks:
        for device in block.devices:
            if device in result.slot.transition.after.off:
                yield f"needs a shell on {device}, which is switched off"
                continue
            for requirement in block.requirements:
                if problem := _problem(requirement, device, result):
                    yield problem


def _problem(required: Requirement, device: str, result: StepResult) -> str:  # noqa: PLR0911  one per kind
    match required:
        case VotesRequirement():
            return _missing_votes(required, device, result)
        case PingRequirement():
            return _lost_ping(required, device, result)
        case QueryRequirement():
            return _missing_query(required, device, result)
        case NeedRequirement():
            return _broken_need(required, result)
        case CardRequirement():
            return _unusable_card(Card(device, required.name), result, must_forward=required.must_forward)
        case PortRequirement():
            return _unusable_port(required, result)
        case SnoopingRequirement():
            return _missing_entry(required, device, result)
        case DaemonRequirement():
            return _wrong_daemon(required, device, result)
        case ReadBackRequirement():
            return next(lost_settings(device, result.slot.transition), "")
        case _:
            assert_never(required)


def _missing_votes(required: VotesRequirement, node: str, result: StepResult) -> str:
    state = result.slot.transition.after
    if result.records is None:
        predicted = assessment_of(state).membership
        members = next((partition for partition in predicted.partitions if node in partition), ())
        is_quorate = node in predicted.quorate
    else:
        members, is_quorate = result.records.members(node), result.records.is_quorate(node)
    entries = cluster_nodes(state.running[node])
    votes = sum(entry.votes for name, entry in entries.items() if name in {node, *members})
    if votes < required.node_votes:
        return f"expects {required.node_votes} votes of nodes on {node}, which has {votes}"
    if required.needs_quorum and not is_quorate:
        return f"expects quorum on {node}, which has none"
    return ""


def _broken_need(required: NeedRequirement, result: StepResult) -> str:
    need = result.needs.get(required.name)
    if need is not None and need.health is Health.BROKEN:
        return f"depends on {need.title}, which is broken: {need.reason}"
    return ""


def _wrong_daemon(required: DaemonRequirement, node: str, result: StepResult) -> str:
    is_running = node in result.slot.transition.after.running
    if is_running and result.records is not None:
        if result.records.has_rejected_reload(node):
            return f"expects new settings on {node}, whose corosync rejects them in the replica"
        is_running = not result.records.has_exited(node)
    if is_running != required.is_running:
        return f"finds corosync {'running' if is_running else 'stopped'} on {node}"
    return ""


def _unusable_card(card: Card, result: StepResult, *, must_forward: bool) -> str:
    link = f"expects a working link on {card.name} of {card.host}"
    if card not in result.slot.transition.after.switching.port_of:
        return f"{link}, which has no carrier"
    states = set() if result.records is None else result.records.link_states(card)
    faults = states - {PortStatus.FORWARDING} if must_forward else states & {PortStatus.DOWN}
    return f"{link}, which is {min(fault.value for fault in faults)} in the replica" if faults else ""


def _unusable_port(required: PortRequirement, result: StepResult) -> str:
    port = result.slot.transition.after.switching.ports.get(required.port)
    if port is None or port.fault:
        return f"expects {required.title} to work, but {port.fault if port else 'it has no carrier'}"
    for card in port.cards:
        if problem := _unusable_card(card, result, must_forward=required.must_forward):
            return problem
    return ""


def _missing_entry(required: SnoopingRequirement, switch: str, result: StepResult) -> str:
    place = f"in VLAN {required.vlan} of {switch}"
    if result.records is None:
        is_whole = assessment_of(result.slot.transition.after).membership.is_whole
        return "" if is_whole else f"expects the cluster's multicast {place}, but the cluster is split"
    if required.group:
        is_present = result.records.has_group(switch, required.vlan, required.group)
    else:
        is_present = result.records.has_querier(switch, required.vlan)
    return "" if is_present else f"expects {required.group or 'a querier'} {place}, which the replica lacks"


def _lost_ping(required: PingRequirement, node: str, result: StepResult) -> str:
    state = result.slot.transition.after
    ping = f"pings {required.peer} from {node} with {required.mtu} bytes"
    if required.peer in state.off:
        return f"{ping}, but {required.peer} is switched off"
    for host in (state.hosts[node], state.hosts[required.peer]):
        # The check assumes the largest MTU that any of the host's possible network tools would set.
        for name in _interfaces_towards(host, required.address):
            if (mtu := host.tracer.smallest_mtu(name)) < required.mtu:
                return f"{ping}, but {name} on {host.name} may keep the MTU {mtu}; specify its MTU"
    if result.records is not None and result.records.is_lost(node, required):
        return f"{ping}, but such a packet is lost in the replica"
    return ""


def _interfaces_towards(host: Host, address: Address) -> Iterator[str]:
    """Yield the interface of a host in the subnet of an address, and the interfaces below it."""
    own = next((own for own in host.addresses if address in own.value.network), None)
    if own is not None:
        for path in host.exits[own.interface][:1]:
            yield from host.devices_on(path.layers)


def _missing_query(required: QueryRequirement, node: str, result: StepResult) -> str:
    slot, state = result.slot, result.slot.transition.after
    # The next step may begin before a query is due, and a card does not receive its host's own queries.
    is_recorded = slot.check_s - slot.at_s >= required.limit_s and not state.hosts[node].querier_bridges
    if result.records is None or not is_recorded:
        predicted = MulticastDelivery(state).received_queries(node)
        sources = set(predicted.sources) if predicted and predicted.interval_s <= required.limit_s else set()
    else:
        vlans = {vlan for _port, vlan in port_vlans(state, state.hosts[node], required.interface)}
        sources = result.records.query_sources(node, vlans, required.limit_s)
    if sources.difference(required.replaced):
        return ""
    return f"waits {required.limit_s} s for an IGMP query on {node}, but none arrives"
