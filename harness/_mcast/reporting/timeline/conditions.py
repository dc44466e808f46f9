"""The periods in which devices are off and links are down, blocked, impaired or part of a bond.

The conditions are read from the ``NetworkState`` that explanations use, so that a diagram and an explanation
always agree. They do not depend on any datagram.
"""

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby

from _mcast.analysis.explanation.network_state import DirectedLink, NetworkState, format_end
from _mcast.analysis.explanation.steps import BLOCKED_BY_TREE, configure_times, find_power_losses
from _mcast.analysis.observations.history import History
from _mcast.plan.resolve.device_names import chassis_of
from _mcast.plan.topology.links import link_cable
from _mcast.plan.types.devices import MemberState
from _mcast.plan.types.impairment import FrameKind, Impairment
from _mcast.plan.types.live_ports import PortStatus, by_interface
from _mcast.plan.types.model import ActionKind, End
from _mcast.plan.types.outages import find_interface_faults, find_outages
from .model import Condition, ConditionInterval

_Finding = tuple[Condition, str]
"""A condition, and the name of the bond member that it is limited to, if any."""
_PORT_CONDITIONS = {
    PortStatus.DOWN: Condition.DOWN,
    PortStatus.BLOCKING: Condition.BLOCKED,
    PortStatus.NEGOTIATING: Condition.NEGOTIATING,
    PortStatus.EXPIRED: Condition.SUSPENDED,
}


def conditions_of(history: History) -> tuple[ConditionInterval, ...]:
    """Return the conditions of all devices and links. A device or a link has none while it simply works."""
    network = NetworkState(history)
    return (*_device_conditions(network), *_link_conditions(network))


def _device_conditions(network: NetworkState) -> Iterator[ConditionInterval]:
    history = network.history
    periods = []
    for host, outages in find_outages(history.plan.actions).items():
        for outage in outages:
            condition = Condition.FENCED if outage.is_reset else Condition.OFF
            periods.append((host, condition, outage.from_s, outage.until_s))
    for host, pauses in history.clusters.pauses.items():
        periods += ((host, Condition.PAUSED, pause.from_s, pause.until_s) for pause in pauses)
    for host in sorted(history.plan.changed_interfaces):
        for action, period in find_interface_faults(history.plan.actions, host):
            if action.kind is ActionKind.REMOVE_ADDRESS:  # an interface that is down appears as its link
                periods.append((host, Condition.NO_ADDRESS, period.from_s, period.until_s))
    for device, condition, from_s, until_s in periods:
        yield ConditionInterval(device=device, condition=condition, from_s=from_s, until_s=until_s)
    off_since: dict[str, float] = {}
    for step in network.steps:
        switch = step.action.target
        if step.action.kind is ActionKind.POWER_OFF:
            off_since.setdefault(switch, step.at_s)
        elif step.action.kind is ActionKind.POWER_ON and switch in off_since:
            from_s = off_since.pop(switch)
            yield ConditionInterval(device=switch, condition=Condition.OFF, from_s=from_s, until_s=step.at_s)
    for switch, from_s in off_since.items():
        yield ConditionInterval(device=switch, condition=Condition.OFF, from_s=from_s)


def _link_conditions(network: NetworkState) -> Iterator[ConditionInterval]:
    for cable, times in _change_times(network).items():
        findings = [(at_s, _link_condition(network.at(at_s), cable, at_s)) for at_s in sorted(times)]
        changes = [next(equal) for _, equal in groupby(findings, key=lambda entry: entry[1])]
        ends_s = [*(at_s for at_s, _ in changes[1:]), math.inf]
        for (from_s, finding), until_s in zip(changes, ends_s, strict=True):
            if finding is not None:
                yield ConditionInterval(
                    device=cable.near.device,
                    port=cable.near.port,
                    peer=(cable.far.device, cable.far.port),
                    condition=finding[0],
                    member=finding[1],
                    from_s=from_s,
                    until_s=until_s,
                )


def _change_times(network: NetworkState) -> dict[DirectedLink, set[float]]:
    """Return the links of all configurations, each with the times at which its condition can change."""
    history = network.history
    of_all = {0.0, *configure_times(history)}
    of_part: dict[End | str, set[float]] = defaultdict(set)
    for record in history.port_states:
        of_part[record.port].add(max(record.at_s, 0.0))
    networks = [history.plan.network_after(count) for count in range(len(history.plan.configure_steps) + 1)]
    for step in network.steps_of_all_states:
        action = step.action
        if action.storm is not None:
            of_all.add(step.at_s)
        impaired = (entry.end for entry in action.impaired)
        of_part[action.target].add(step.at_s)
        for end in (*action.ends, *action.blocked_ends, *impaired):
            of_part[end].add(step.at_s)
        if action.block is not None:
            for end in action.block.ends:
                of_part[end].update((step.at_s, action.block.negotiated_s or step.at_s))
    found: dict[DirectedLink, set[float]] = {}
    for planned in networks:
        live_ports = by_interface(planned.live_ports)
        # The diagram starts the link of a host at its switch.
        pairs = (*map(link_cable, planned.links), *(host.cable[::-1] for host in planned.hosts))
        for near, far in pairs:
            times = found.setdefault(DirectedLink(near=near, far=far), set(of_all))
            for end in (near, far):
                times.update(
                    of_part[end],
                    of_part[end.device],
                    of_part[chassis_of(end.device)],
                    of_part[format_end(end)],
                )
            if far.device in live_ports:
                times.update(of_part[live_ports[far.device].name])
    return found


def _link_condition(network: NetworkState, cable: DirectedLink, at_s: float) -> _Finding | None:
    if network.live_port_of(cable) is None and network.link_at(cable.near.device, cable.near.port) != cable:
        return Condition.RECONFIGURED, ""
    # An MLAG port-channel keeps working while the switch that represents it in the plan is off.
    if not network.down(cable, at_s) and (finding := _member_condition(network, cable, at_s)):
        return finding
    impairments = [item for end in (cable.near, cable.far) for item in network.impairments(end, at_s)[0]]
    condition = _outage_condition(network, cable, at_s) or _impairment_condition(impairments)
    if condition is None and network.is_bond_member(cable):
        condition = Condition.STANDBY if network.is_standby_link(cable, at_s) else Condition.ACTIVE
    return None if condition is None else (condition, "")


def _outage_condition(network: NetworkState, cable: DirectedLink, at_s: float) -> Condition | None:
    if find_power_losses(network.until(at_s), {chassis_of(cable.near.device), chassis_of(cable.far.device)}):
        return Condition.DOWN
    if (port := network.live_port_of(cable)) is not None:
        of_member, of_port = (
            network.port_status(port.name, part, at_s)[0] for part in (cable.far.device, "")
        )
        return _PORT_CONDITIONS.get(of_member) or _PORT_CONDITIONS.get(of_port)
    if block := network.port_block(cable, at_s):
        is_negotiating = block.negotiated_s is not None and at_s < block.negotiated_s
        return Condition.NEGOTIATING if is_negotiating else Condition.BLOCKED
    if outage := network.down(cable, at_s):
        return Condition.BLOCKED if outage.startswith(BLOCKED_BY_TREE) else Condition.DOWN
    return None


def _member_condition(network: NetworkState, cable: DirectedLink, at_s: float) -> _Finding | None:
    """Return the first faulty member of an aggregated bond, which the plan represents as a single link."""
    ends = {cable.near, cable.far}
    bond = next((bond for bond in network.plan.bonds if bond.partner and bond.far_end in ends), None)
    if bond is None:
        return None
    latest: dict[End, tuple[MemberState, ...]] = {}
    for step in network.until(at_s):
        latest |= {entry.end: entry.members for entry in step.action.impaired if entry.end in ends}
    for members in latest.values():
        for name, member in zip(bond.members, members, strict=False):
            if condition := _impairment_condition(member.impairments) if member.is_up else Condition.DOWN:
                return condition, name
    return None


def _impairment_condition(impairments: Sequence[Impairment]) -> Condition | None:
    for impairment in impairments:
        is_unfiltered = impairment.kind is FrameKind.ALL and impairment.larger_than is None
        if is_unfiltered and impairment.effective_loss == 1 and impairment.cable is None:
            return Condition.SILENT
    return Condition.IMPAIRED if impairments else None
