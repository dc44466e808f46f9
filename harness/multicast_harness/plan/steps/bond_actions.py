"""Plan actions for bond failover when member links go down and come up.

This follows Documentation/networking/bonding.rst in Linux. The active link stays active until it goes down,
unless the bond has a primary, which is active whenever it is up. After a failover the node reports its
memberships ``resend_igmp`` times, immediately and then every 200 ms. This module uses no I/O or clock.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from multicast_harness.plan.topology.bonds import PlannedBond
from multicast_harness.plan.types.model import Action, ActionKind, End, PlanHost

REPORTS_EVERY_S = 0.2

_LINKS = {ActionKind.LINK_DOWN: False, ActionKind.LINK_UP: True}


def bond_actions(
    bonds: Iterable[PlannedBond], hosts: Sequence[PlanHost], actions: Sequence[Action]
) -> Iterator[Action]:
    """Yield the actions that bonds take in response to ``actions``.

    If a bond belongs to a bridge, the nodes on that bridge resend their reports.
    """
    links = sorted((action for action in actions if action.kind in _LINKS), key=lambda action: action.at_s)
    if links:
        for bond in bonds:
            above = (host.name for host in hosts if bond.stem is not None and host.switch == bond.host)
            yield from _actions_for(bond, tuple(above) or (bond.host,), links)


def _actions_for(bond: PlannedBond, nodes: Sequence[str], actions: Iterable[Action]) -> Iterator[Action]:
    """Yield the actions of one bond.

    Each link change is detected ``miimon`` later, by which time other links may have changed too.
    """
    written, name = bond.written, bond.device.name
    cables = {End(device=name, port=interface): interface for interface in written.interfaces}
    changes = [
        (action.at_s, _LINKS[action.kind], cables[end], action.line)
        for action in actions
        for end in action.ends
        if end in cables
    ]
    plugged = {link.a[1]: link.up for link in bond.links}
    carries = written.first if plugged[written.first] else None
    for at_s, _, _, line in changes if written.miimon else ():
        looks_s = round(at_s + written.miimon, 9)
        up = dict(plugged)
        up.update({interface: is_up for moment_s, is_up, interface, _ in changes if moment_s <= looks_s})
        before, carries = carries, _next_active_link(bond, up, carries)
        if carries != before:
            yield _failover_action(bond, before, carries, looks_s, line)
            if carries is not None:
                yield from _reports(bond, nodes, looks_s, line)


def _next_active_link(bond: PlannedBond, up: dict[str, bool], carries: str | None) -> str | None:
    """Return the next active link, or None if all links are down."""
    preferred = (bond.written.first if bond.written.primary is not None else None, carries)
    order = (*preferred, *bond.written.interfaces)
    return next((interface for interface in order if interface is not None and up[interface]), None)


def _failover_action(
    bond: PlannedBond, before: str | None, carries: str | None, at_s: float, line: int
) -> Action:
    name = bond.device.name
    if carries is None:
        text = f"all member links of {name} are down"
    else:
        link = next(link for link in bond.links if link.a[1] == carries)
        instead = "" if before is None else f", replacing {before}"
        text = f"{name} fails over: {carries} (to {link.b[0]}:{link.b[1]}) is now active{instead}"
    return Action(
        at_s=at_s,
        kind=ActionKind.CHANGE_OVER,
        text=text,
        line=line,
        target=name,
        ends=() if carries is None else (End(device=name, port=carries),),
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
