"""Derive the failures after which a component returns to a switch port that may not forward yet.

A return is tried if it brings up a port with a spanning tree delay. A switch is also restarted if bonds fail
back to it, because it has lost its tables.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.analysis.verdicts import phrases
from _mcast.plan.resolve.device_names import chassis_of
from _mcast.search.failures.components import SiteComponents
from _mcast.search.failures.model import BlockingPort, Failure, FailureKind, StepData
from _mcast.search.failures.network import AuditedNetwork
from ..fix.failover_candidates import fail_back_switch, written_bonds
from .model import FailureTrial

_FLAP_S = 1.0
_RESTART_S = 60.0
_INVERSES = {"link_down": "link_up", "power_off": "power_on", "crash": "boot", "silence": "restore"}
_RETURNS = {
    FailureKind.LINK_DOWN: FailureKind.LINK_FLAP,
    FailureKind.MEMBER_DOWN: FailureKind.LINK_FLAP,
    FailureKind.SWITCH: FailureKind.SWITCH_RESTART,
    FailureKind.NODE: FailureKind.NODE_RESTART,
}


def blocking_ports(site: AuditedNetwork, inventory: SiteComponents) -> tuple[BlockingPort, ...]:
    """Return the switch ports that block after link-up. The VLANs of a named port count as one port."""
    found: dict[str, BlockingPort] = {}
    for switch in site.network.switches:
        for port in switch.ports:
            if port.delay is not None:
                name = f"{switch.chassis}:{port.label or port.name}"
                blocking = BlockingPort(
                    name=name,
                    switch=switch.chassis,
                    label=port.label,
                    members=port.members,
                    peer=chassis_of(port.peer),
                    devices=frozenset(map(inventory.device_of, (switch.name, port.peer))),
                    delay_s=port.delay.delay_s,
                    line=port.delay.line,
                )
                found.setdefault(name, blocking)
    return tuple(found.values())


def returns_of(
    trials: Iterable[FailureTrial], site: AuditedNetwork, inventory: SiteComponents
) -> Iterator[Failure]:
    """Yield the return of each failed component that has a blocking port, or to which a bond fails back.

    A switch that the cluster cannot lose is not restarted, because its restart is harmful in any case.
    """
    ports = blocking_ports(site, inventory)
    preferred = {
        fail_back_switch(bond) for _, bond in written_bonds(site.variant.scenario.network, site.plan)
    }
    for trial in trials:
        failure = trial.failure
        kind = _RETURNS.get(failure.kinds[0])
        if kind is None or (kind is FailureKind.SWITCH_RESTART and trial.severity):
            continue
        own = tuple(port for port in ports if _comes_up(port, failure, kind))
        if own or (kind is FailureKind.SWITCH_RESTART and failure.devices[0] in preferred):
            yield _with_return(failure, kind, own)


def recovery_steps(steps: Sequence[StepData]) -> tuple[StepData, ...]:
    """Return the steps that end the failure of a link, a switch or a host."""
    recovery: list[StepData] = []
    for step in reversed(steps):
        recovery += [{_INVERSES[action]: target} for action, target in step.items()]
    return tuple(recovery)


def _comes_up(port: BlockingPort, failure: Failure, kind: FailureKind) -> bool:
    if not port.devices.issuperset(failure.devices):
        return False
    if kind is not FailureKind.LINK_FLAP or not port.label:
        return True
    # A port-channel with several members stays up when one of them flaps.
    ends = {end for component in failure.components for end in component.split(" - ")}
    return port.name in ends or (len(port.members) == 1 and f"{port.switch}:{port.members[0]}" in ends)


def _with_return(failure: Failure, kind: FailureKind, ports: tuple[BlockingPort, ...]) -> Failure:
    name = failure.name.removeprefix(failure.kinds[0])
    if kind is FailureKind.LINK_FLAP:
        event, after_s = f"{failure.text} for {_FLAP_S:g} s", _FLAP_S
    else:
        noun = "switch" if kind is FailureKind.SWITCH_RESTART else failure.text.partition(" ")[0]
        event, after_s = f"{noun} {failure.devices[0]} restarts", _RESTART_S
    sequel = "the bonds fail back to it"
    if ports:
        cited = phrases.listed([str(port) for port in ports], most=3, noun="ports")
        verb = "blocks" if len(ports) == 1 else "block"
        sequel = f"{cited} then {verb} for {max(port.delay_s for port in ports):g} s"
    return replace(
        failure,
        name=f"{kind}{name}",
        text=f"{event}, and {sequel}",
        kinds=(kind,),
        peer_link=(),
        recovery=recovery_steps(failure.steps),
        returns_after_s=after_s,
        blocking_ports=ports,
    )
