"""Reserve the interfaces of a plan's real switch, and verify the cabling before and after the run."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from _mcast.analysis.observations.model import Phase, Remark
from _mcast.engine.common.base import Emit
from _mcast.engine.common.real_switch import RealSwitch
from _mcast.errors import ArgumentError, HostError
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import PeerKind, Plan, Port
from .cabling_check import CablingError
from .ports import ExternalPort, open_ports
from .preflight import Preflight
from .survey import LISTEN_S, Survey


@contextmanager
def attached(plan: Plan, switch: RealSwitch | None, emit: Emit) -> Iterator[dict[str, ExternalPort]]:
    """Provide the interfaces of the plan's real switch, if it has one, keyed by the names of its ports.

    Call this function before leaving the host's namespace. Raises ArgumentError or HostError.
    """
    if not plan.real_ports:
        yield {}
        return
    if switch is None or any(name not in switch.interfaces.values() for _, name in plan.real_ports):
        raise ArgumentError("real_switch", "this plan uses a real switch, so its interfaces must be named")
    emit(Phase(name="listen", real_s=0.0))
    preflight = plan_preflight(plan, switch, confirm=lambda _: switch.allow_other_hosts)
    # The mapping includes unused interfaces, on which the host must be silent too.
    with open_ports(tuple(switch.interfaces.values()), preflight.check) as opened:
        emit(Remark(at_s=0.0, text=preflight.survey.describe()))
        ports = {end.port: opened[interface] for end, interface in plan.real_ports}
        for domain in map(plan.switch, plan.real_switches):
            for port in domain.ports:
                if (external := ports[port.name]).mtu < port.mtu:
                    problem = f"{external.name} has an MTU of {external.mtu}, but {port.peer} uses {port.mtu}"
                    raise HostError(problem, f"ip link set {external.name} mtu {port.mtu}")
        emit(Remark(at_s=0.0, text=f"the run used a real switch in real time: {plan.real_mapping}"))
        changes = {port: port.carrier_changes() for port in ports.values()}
        yield ports
        # A link that failed during the run would look like a fault of the switch.
        for external, before in changes.items():
            if external.carrier_changes() != before:
                raise CablingError(f"{external.name} lost its carrier during the run", "check the cable")
        preflight.verify_cabling(opened)


def plan_preflight(plan: Plan, switch: RealSwitch, confirm: Callable[[Survey], bool]) -> Preflight:
    """Return the pre-flight check for a plan that has a real switch."""
    interface_of = {end.port: interface for end, interface in plan.real_ports}
    vlans, node_macs, visited = [], {}, set(plan.real_switches)
    for domain in map(plan.switch, plan.real_switches):
        vlans.append([interface_of[port.name] for port in domain.ports])
        for port in domain.ports:
            for mac in _macs_behind(plan, port, visited):
                node_macs[mac_bytes(mac)] = interface_of[port.name]
    survey = Survey(confirm, switch.macs)
    return Preflight(vlans=vlans, survey=survey, listen_s=switch.listen_s or LISTEN_S, node_macs=node_macs)


def _macs_behind(plan: Plan, port: Port, visited: set[str]) -> Iterator[str]:
    """Yield the addresses of the devices that a port leads to, and add the switches to ``visited``."""
    if port.peer_kind is not PeerKind.SWITCH:
        yield plan.host(port.peer).mac
    elif port.peer not in visited:
        visited.add(port.peer)
        switch = plan.switch(port.peer)
        yield switch.mac
        for next_port in switch.ports:
            yield from _macs_behind(plan, next_port, visited)
