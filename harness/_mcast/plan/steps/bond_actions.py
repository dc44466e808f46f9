"""Generates the timeline actions for bond failover when member links go down and come up.

``mii_monitor`` and ``arp_monitor`` decide which member is active. After a failover the node reports its
memberships ``resend_igmp`` times, immediately and then every 200 ms. This module uses no I/O or clock.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product

from _mcast.assumptions import AssumptionCode
from ..resolve.device_names import chassis_of
from ..resolve.names import ErrorCollector
from ..topology.aggregates import ARP_DETECTION_INTERVALS, Aggregate
from ..topology.bonds import PlannedBond
from ..topology.network import PlannedNetwork
from ..types.bonds import REPORTS_EVERY_S
from ..types.model import Action, ActionKind, End, PlanHost, PlanStream
from ..types.network_states import ConfigureStep
from .changes import Change
from .mii_monitor import CarrierChange, Failover, mii_failovers, select_member
lazy from .arp_monitor import ArpMonitors

_LINKS = {ActionKind.LINK_DOWN: False, ActionKind.LINK_UP: True}
_ONLY_CARRIERS = "in a scenario with configure steps, the ARP monitor reacts only to the loss of a carrier"
_UNKNOWN_TARGET = (
    "no node or router has the address that the ARP monitor probes, so it is assumed to answer on every "
    "switch, and a fault on the path to it is not detected"
)
_OTHER_TRAFFIC = (
    "without arp_validate, any received frame keeps a member up that has lost its ARP targets; the model "
    "counts only ARP probes and steady streams"
)


def bond_actions(
    bonds: Iterable[PlannedBond],
    hosts: Sequence[PlanHost],
    actions: Sequence[Action],
    labels: Mapping[End, str] | None = None,
    *,
    is_reconfigured: bool = False,
) -> Iterator[Action]:
    """Yield the failover actions that bonds take in response to the link changes in a timeline.

    If a bond belongs to a bridge, only that bridge's own host resends its reports. ``labels`` holds
    the configured names of switch ports. Bonds with the ARP monitor are left to ``with_arp_monitors``, unless
    the network is reconfigured.
    """
    links = sorted((action for action in actions if action.kind in _LINKS), key=lambda action: action.at_s)
    if links:
        for bond in bonds:
            if bond.written.arp_interval and not is_reconfigured:
                continue
            failovers = carrier_failovers(bond, tuple(_carrier_changes(bond, links)))
            yield from failover_actions(bond, _reporting_nodes(bond, hosts), failovers, labels or {})


def with_arp_monitors(
    actions: tuple[Action, ...],
    network: PlannedNetwork,
    streams: Iterable[PlanStream],
    end_s: float | None,
    errors: ErrorCollector,
) -> tuple[Action, ...]:
    """Return the actions of a timeline together with the failovers that the ARP monitors cause."""
    monitored = [bond for bond in network.bonds if bond.written.arp_interval]
    if not monitored:
        return actions
    if any(action.kind is ActionKind.RECONFIGURE for action in actions):
        errors.assume((*monitored[0].loc, "arp_interval"), AssumptionCode.ARP_MONITOR, _ONLY_CARRIERS)
        return actions
    simulation = ArpMonitors(network, streams)
    simulation.run(actions, end_s)
    added: list[Action] = []
    for bond in monitored:
        monitor = simulation.monitors[bond.device.chassis]
        added += failover_actions(
            bond, _reporting_nodes(bond, network.hosts), monitor.failovers, network.labels()
        )
        if monitor.has_unknown_target:
            errors.assume((*bond.loc, "arp_ip_target"), AssumptionCode.ARP_MONITOR, _UNKNOWN_TARGET)
        if monitor.depends_on_traffic:
            errors.assume((*bond.loc, "arp_interval"), AssumptionCode.ARP_MONITOR, _OTHER_TRAFFIC)
    added = [action for action in added if end_s is None or action.at_s <= end_s]
    return tuple(sorted((*actions, *added), key=lambda action: action.at_s))


def _reporting_nodes(bond: PlannedBond, hosts: Iterable[PlanHost]) -> tuple[str, ...]:
    """Return the node that owns a bond, or the host of the bridge that owns it, but none of its guests."""
    if bond.stem is None:
        return (bond.host,)
    return tuple(host.name for host in hosts if host.switch == bond.host and host.owns_bridge)


def carrier_failovers(bond: PlannedBond, changes: Sequence[CarrierChange]) -> list[Failover]:
    """Return the failovers that follow from the carriers alone. The ARP monitor needs three intervals."""
    interval_s = bond.written.mii_interval_s or ARP_DETECTION_INTERVALS * bond.written.arp_interval
    if not interval_s:
        return []
    return list(mii_failovers(bond.written, _initial_carriers(bond), changes, interval_s))


def _initial_carriers(bond: PlannedBond) -> dict[str, bool]:
    carriers = {interface: interface not in bond.down for interface in bond.written.interfaces}
    return carriers | {link.a[1]: link.up for link in bond.links}


def _carrier_changes(bond: PlannedBond, actions: Iterable[Action]) -> Iterator[CarrierChange]:
    for action in actions:
        for end in action.ends:
            if end.port in bond.written.interfaces and chassis_of(end.device) == bond.device.chassis:
                up = _LINKS[action.kind]
                yield CarrierChange(at_s=action.at_s, interface=end.port, up=up, line=action.line)


def failover_actions(
    bond: PlannedBond,
    nodes: Sequence[str],
    failovers: Iterable[Failover],
    labels: Mapping[End, str],
    later: Sequence[tuple[ConfigureStep, PlannedBond]] = (),
) -> Iterator[Action]:
    """Yield the failover actions of one bond, or of one VLAN of a bond. All VLANs use the same active link.

    ``later`` holds the bond as it is after each ``configure`` step.
    """
    plugged = [interface for interface, is_up in _initial_carriers(bond).items() if is_up]
    carries = select_member(bond.written, plugged, None)
    events: list[tuple[float, int, PlannedBond | Failover]] = []
    events += ((step.at_s, step.line, reconfigured) for step, reconfigured in later)
    events += ((failover.at_s, failover.line, failover) for failover in failovers)
    for at_s, line, event in sorted(events, key=lambda entry: entry[0]):
        if isinstance(event, PlannedBond):
            old_link, bond = _switch_port(bond, carries), event
            if _switch_port(bond, carries) != old_link:
                yield _moved_link_action(bond, carries, at_s, line, labels)
            continue
        before, carries = carries, event.active
        yield _failover_action(bond, before, carries, at_s, line, labels)
        if carries is not None:
            yield from _reports(bond, nodes, at_s, line)


def _switch_port(bond: PlannedBond, interface: str | None) -> tuple[str, str] | None:
    return next((link.b for link in bond.links if link.a[1] == interface), None)


def _moved_link_action(
    bond: PlannedBond, active: str | None, at_s: float, line: int, labels: Mapping[End, str]
) -> Action:
    """Return the action by which the active member of a bond follows a change of its switch port."""
    action = _failover_action(bond, None, active, at_s, line, labels)
    state = "no longer carries the VLAN" if action.stranded_on else "has changed"
    return replace(action, text=f"{bond.device.name} keeps using {active}, whose switch port {state}")


def _failover_action(
    bond: PlannedBond,
    before: str | None,
    carries: str | None,
    at_s: float,
    line: int,
    labels: Mapping[End, str],
) -> Action:
    name = bond.device.name
    link = next((link for link in bond.links if link.a[1] == carries), None)
    if carries is None:
        text = f"all member links of {name} are down"
    elif link is None:
        text = f"{name} fails over to {carries}, whose switch port does not carry the VLAN"
    else:
        port = labels.get(End(device=link.b[0], port=link.b[1]), link.b[1])
        instead = "" if before is None else f", replacing {before}"
        text = f"{name} fails over: {carries} (to {link.b[0]}:{port}) is now active{instead}"
    return Action(
        at_s=at_s,
        kind=ActionKind.CHANGE_OVER,
        text=text,
        line=line,
        target=name,
        ends=()
        if link is None
        else (End(device=name, port=dict(bond.planned_ports).get(link.a[1], link.a[1])),),
        stranded_on=carries if carries and link is None else "",
    )


def _reports(bond: PlannedBond, nodes: Sequence[str], at_s: float, line: int) -> Iterator[Action]:
    for after_s, change in _report_changes(nodes, bond.written.resend_igmp):
        yield change.to_action(round(at_s + after_s, 9), line)


def resent_reports(aggregate: Aggregate, hosts: Iterable[PlanHost]) -> Iterator[tuple[float, Change]]:
    """Yield the reports that follow a failover of a balance-rr bond, each with its delay in seconds."""
    owners = {end.device for end in aggregate.ends[::2]}
    nodes = [
        host.name for host in hosts if host.name in owners or (host.switch in owners and host.owns_bridge)
    ]
    return _report_changes(nodes, aggregate.written.resend_igmp)


def _report_changes(nodes: Sequence[str], count: int) -> Iterator[tuple[float, Change]]:
    for time, node in product(range(count), nodes):
        text = f"{node} resends its membership reports"
        yield time * REPORTS_EVERY_S, Change(kind=ActionKind.REPORT_AGAIN, text=text, target=node)
