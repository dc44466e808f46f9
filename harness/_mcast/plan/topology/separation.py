"""Find the port and VLAN configuration faults in a plan that prevent two hosts from exchanging frames."""

from collections.abc import Iterable

from ..resolve.device_names import chassis_of, owner_of
from ..resolve.reachability import adjacency_lists, breadth_first_search
from ..types.disconnections import Disconnection, DisconnectionKind
from ..types.model import Plan
from .cables import path


def find_separating_faults(plan: Plan, sender: str, receiver: str) -> tuple[Disconnection, ...]:
    """Return the port and VLAN configuration faults that disconnect two hosts at the start of a scenario.

    The faults nearest to the sender come first. The result is empty if the hosts are connected, or if they
    are simply in different VLANs.
    """
    hosts = plan.host(sender), plan.host(receiver)
    faults = [fault for fault in plan.disconnections if fault.kind is not DisconnectionKind.SVI_DOWN]
    own = [fault for host in hosts if not host.up for fault in faults if fault.peer == host.name]
    if own or not faults:
        return _distinct(own)
    neighbours = adjacency_lists((link.a[0], link.b[0]) for link in plan.links if link.carries)
    near, far = (breadth_first_search(host.switch, neighbours.__getitem__) for host in hosts)
    if hosts[1].switch in near:
        return ()
    own = [fault for host in hosts for fault in faults if fault.peer == host.name]  # members of a bond
    vlans = [{plan.switch(name).vlan for name in side} - {None} for side in (near, far)]
    if all(vlans) and vlans[0].isdisjoint(vlans[1]):
        faults = [fault for fault in faults if fault.kind is not DisconnectionKind.VLAN_NOT_ALLOWED]
    cables = [(_device(link.a[0]), _device(link.b[0])) for link in plan.links]
    cables += [(_device(fault.domain), fault.peer) for fault in plan.disconnections if fault.peer]
    route = path(cables, _device(hosts[0].switch), _device(hosts[1].switch))
    position = {name: index for index, name in enumerate(route)}
    reached = [{_device(name) for name in side} for side in (near, far)]
    found = [
        fault
        for fault in faults
        for side, domains in enumerate((near, far))
        if fault.domain in domains and _leads_on(fault, position, reached[side], reached[1 - side])
    ]
    return _distinct((*sorted(found, key=lambda fault: position.get(_device(fault.domain), 0)), *own))


def _leads_on(fault: Disconnection, position: dict[str, int], here: set[str], there: set[str]) -> bool:
    """Return whether a faulty link lies on the path between two disconnected parts of the network.

    ``here`` and ``there`` are the devices in the two parts. The link must lead from ``here`` either to or
    towards ``there``.
    """
    if fault.peer in here:
        return fault.kind is DisconnectionKind.NATIVE_MISMATCH and fault.peer in position
    return fault.peer in there or fault.peer in position


def _device(domain: str) -> str:
    return owner_of(chassis_of(domain))


def _distinct(faults: Iterable[Disconnection]) -> tuple[Disconnection, ...]:
    """Remove duplicates from a list of link faults.

    A fault appears twice if it was detected from both ends of a link.
    """
    first: dict[str, Disconnection] = {}
    for fault in faults:
        first.setdefault(fault.text, fault)
    return tuple(first.values())
