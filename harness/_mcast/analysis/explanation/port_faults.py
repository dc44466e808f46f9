"""Explains a missing or inactive link by the port settings or the power failure that cause it."""

from collections.abc import Callable, Iterator

from _mcast.plan.resolve.device_names import chassis_of
from _mcast.plan.topology.separation import find_separating_faults
from _mcast.plan.types.disconnections import DisconnectionKind
from _mcast.plan.types.model import ActionKind, End, PlanStream
from ..observations.history import History
from ..observations.phrases import format_time
from ..observations.schedule import first_due
from .model import Explanation, HopKind
from .network_state import DirectedLink, NetworkState
from .steps import find_power_losses
from .subject import TracedDatagram


def separating_faults(case: TracedDatagram) -> tuple[str, ...]:
    """Describe the port and VLAN settings that disconnect the sender from the receiver."""
    faults = find_separating_faults(case.network.plan, case.sender, case.receiver)
    return tuple(map(case.network.describe_fault, faults))


def describe_stranded_host(case: TracedDatagram, cable: DirectedLink) -> str:
    """Name the receiver or sender whose links all lead to a switch without power at one end of ``cable``.

    Return an empty string if there is no such host.
    """
    network, plan = case.network, case.network.plan
    chassis = {chassis_of(cable.near.device), chassis_of(cable.far.device)}
    owners = [network.hosts[name].owner for name in (case.receiver, case.sender) if name in network.hosts]
    # A port-channel is a single link in the plan, although its members can lead to two MLAG peers.
    aggregated = {bond.owner for bond in plan.bonds if bond.partner}
    owners = [owner for owner in owners if owner not in aggregated]
    for switch, step in find_power_losses(network.until(case.at_s), chassis).items():
        for owner in owners:
            peers = []
            for host in plan.interfaces_of(owner):
                peers += [link.b[0] for link in plan.links_of_bond(host.name)] or [host.switch]
            if set(map(chassis_of, peers)) == {switch}:
                links = f"the only link of {owner} leads" if len(peers) == 1 else f"all links of {owner} lead"
                when = f"{format_time(step.at_s)} (line {step.action.line})"
                return f"{links} to {switch}, which lost power at {when}"
    return ""


def explain_later_block(
    history: History, stream: PlanStream, first: Explanation, explain_at: Callable[[float], Explanation]
) -> Explanation | None:
    """Explain why the link that began a loss still drops datagrams after its carrier has returned.

    Return None unless a port of that link blocks. The end of a cluster's loss does not show this cause,
    because the nodes need time to recover after the port has started to forward.
    """
    stop = first.stopped_at
    if first.delivered is not False or stop is None or stop.kind is not HopKind.CABLE:
        return None
    start = first_due(stream, first.at_s)
    arrivals = history.flow(stream.number, first.sender).heard.get(first.receiver, b"")
    for action in history.plan.actions:
        if action.kind is not ActionKind.SILENCE or action.block is None or action.at_s <= first.at_s:
            continue
        number = first_due(stream, action.at_s) + 1
        if any(arrivals[start:number]):
            return None
        later = explain_at(stream.sent_at(number))
        hop = later.stopped_at
        if hop is not None and (hop.kind, hop.device, hop.port) == (stop.kind, stop.device, stop.port):
            return None if later.delivered or hop.cause == stop.cause else later
    return None


def access_port(network: NetworkState, name: str) -> End:
    """Return the switch port that determines a host's VLAN.

    For a host behind a bridge or bond without VLANs, this is the port at the far end of the uplink. If the
    uplinks do not lead to exactly one VLAN, it is the host's own port.
    """
    own = network.edge(name)
    if network.switches[own.device].vlan is not None:
        return own
    found: list[End] = []
    reached = [own.device]
    for device in reached:  # the list grows during the search
        for cable in network.exits[device]:
            if network.switches[cable.far.device].vlan is not None:
                found.append(cable.far)
            elif cable.far.device not in reached:
                reached.append(cable.far.device)
    return found[0] if len({network.switches[end.device].vlan for end in found}) == 1 else own


def port_vlans(case: TracedDatagram) -> Iterator[str]:
    """Describe the access VLANs of the switch ports to which the sender and the receiver are connected.

    Ports that have no configured name are skipped.
    """
    for name in (case.sender, case.receiver):
        end = access_port(case.network, name)
        switch = case.network.switches[end.device]
        port = next(port for port in switch.ports if port.name == end.port)
        if port.label and switch.vlan is not None and not port.tagged:
            lines = dict(port.lines)
            line = lines.get("vlan") or lines.get("native") or port.line
            yield (
                f"{port.label} on {switch.chassis} puts {name} in VLAN {switch.vlan}"
            ) + f" ({line})" * bool(line)


def inactive_vlan_interface(network: NetworkState, switch: str) -> str:
    """Describe the setting that disables a switch's VLAN interface (SVI), leaving the switch without an
    address in that VLAN.

    Return an empty string if there is no such setting.
    """
    faults = (fault for fault in network.plan.disconnections if fault.kind is DisconnectionKind.SVI_DOWN)
    return next((network.describe_fault(fault) for fault in faults if fault.domain == switch), "")
