"""Generates the timeline actions for bond failover when member links go down and come up.

The behaviour follows Documentation/networking/bonding.rst in Linux. The active link stays active until it
goes down, unless the bond has a primary link, which is active whenever it is up. After a failover the node
reports its memberships ``resend_igmp`` times, immediately and then every 200 ms. This module uses no I/O or
clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import product

from multicast_harness._internal.plan.resolve.device_names import chassis_of
from multicast_harness._internal.plan.topology.bonds import PlannedBond
from multicast_harness._internal.plan.types.model import Action, ActionKind, End, PlanHost
from multicast_harness._internal.plan.types.network_states import ConfigureStep

REPORTS_EVERY_S = 0.2

_LINKS = {ActionKind.LINK_DOWN: False, ActionKind.LINK_UP: True}


@dataclass(frozen=True, slots=True, kw_only=True)
class CarrierChange:
    """A member link of a bond that goes down or comes up. ``line`` is the line of the responsible step."""

    at_s: float
    interface: str
    up: bool
    line: int


def bond_actions(
    bonds: Iterable[PlannedBond],
    hosts: Sequence[PlanHost],
    actions: Sequence[Action],
    labels: Mapping[End, str] | None = None,
) -> Iterator[Action]:
    """Yield the failover actions that bonds take in response to the link changes in a timeline.

    If a bond belongs to a bridge, the nodes on that bridge resend their membership reports. ``labels`` holds
    the configured names of switch ports.
    """
    links = sorted((action for action in actions if action.kind in _LINKS), key=lambda action: action.at_s)
    if links:
        for bond in bonds:
            above = tuple(host.name for host in hosts if host.switch == bond.host)
            nodes = (bond.host,) if bond.stem is None else above
            yield from failover_actions(bond, nodes, tuple(_carrier_changes(bond, links)), labels or {})


def _carrier_changes(bond: PlannedBond, actions: Iterable[Action]) -> Iterator[CarrierChange]:
    for action in actions:
        for end in action.ends:
            if end.port in bond.written.interfaces and chassis_of(end.device) == bond.device.chassis:
                up = _LINKS[action.kind]
                yield CarrierChange(at_s=action.at_s, interface=end.port, up=up, line=action.line)


def failover_actions(
    bond: PlannedBond,
    nodes: Sequence[str],
    changes: Sequence[CarrierChange],
    labels: Mapping[End, str],
    later: Sequence[tuple[ConfigureStep, PlannedBond]] = (),
) -> Iterator[Action]:
    """Yield the failover actions of one bond, or of one VLAN of a bond. All VLANs use the same active link.

    The bond detects each link change after the ``miimon`` interval, by which time other links may have
    changed too. ``later`` holds the bond as it is after each ``configure`` step.
    """
    written = bond.written
    plugged = {interface: interface not in bond.down for interface in written.interfaces}
    plugged |= {link.a[1]: link.up for link in bond.links}
    carries = _next_active_link(bond, plugged, None)
    events: list[tuple[float, int, PlannedBond | None]] = [(step.at_s, step.line, new) for step, new in later]
    if written.miimon:
        events += ((round(change.at_s + written.miimon, 9), change.line, None) for change in changes)
    for at_s, line, reconfigured in sorted(events, key=lambda event: event[0]):
        if reconfigured is not None:
            old_link, bond = _switch_port(bond, carries), reconfigured
            if _switch_port(bond, carries) != old_link:
                yield _moved_link_action(bond, carries, at_s, line, labels)
            continue
        up = plugged | {change.interface: change.up for change in changes if change.at_s <= at_s}
        before, carries = carries, _next_active_link(bond, up, carries)
        if carries != before:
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


def _next_active_link(bond: PlannedBond, up: dict[str, bool], carries: str | None) -> str | None:
    """Return the member link that a bond makes active next, or None if all member links are down."""
    preferred = (bond.written.first if bond.written.primary is not None else None, carries)
    order = (*preferred, *bond.written.interfaces)
    return next((interface for interface in order if interface is not None and up[interface]), None)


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
    for time, node in product(range(bond.written.resend_igmp), nodes):
        yield Action(
            at_s=round(at_s + time * REPORTS_EVERY_S, 9),
            kind=ActionKind.REPORT_AGAIN,
            text=f"{node} resends its membership reports",
            line=line,
            target=node,
        )
