"""Explains a missing or inactive link by the port settings that cause it, with their configuration lines."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.plan.topology.separation import find_separating_faults
from multicast_harness._internal.plan.types.disconnections import DisconnectionKind
from multicast_harness._internal.plan.types.model import End
from .network_state import NetworkState
from .subject import TracedDatagram


def separating_faults(case: TracedDatagram) -> tuple[str, ...]:
    """Describe the port and VLAN settings that disconnect the sender from the receiver."""
    faults = find_separating_faults(case.scene.plan, case.sender, case.receiver)
    return tuple(map(case.scene.describe_fault, faults))


def access_port(scene: NetworkState, name: str) -> End:
    """Return the switch port that determines a host's VLAN.

    For a host behind a bridge or bond without VLANs, this is the port at the far end of the uplink. If the
    uplinks do not lead to exactly one VLAN, it is the host's own port.
    """
    own = scene.edge(name)
    if scene.switches[own.device].vlan is not None:
        return own
    found: list[End] = []
    reached = [own.device]
    for device in reached:  # the list grows during the search
        for cable in scene.exits[device]:
            if scene.switches[cable.far.device].vlan is not None:
                found.append(cable.far)
            elif cable.far.device not in reached:
                reached.append(cable.far.device)
    return found[0] if len({scene.switches[end.device].vlan for end in found}) == 1 else own


def port_vlans(case: TracedDatagram) -> Iterator[str]:
    """Describe the access VLANs of the switch ports to which the sender and the receiver are connected.

    Ports that have no configured name are skipped.
    """
    for name in (case.sender, case.receiver):
        end = access_port(case.scene, name)
        switch = case.scene.switches[end.device]
        port = next(port for port in switch.ports if port.name == end.port)
        if port.label and switch.vlan is not None and not port.tagged:
            lines = dict(port.lines)
            line = lines.get("vlan") or lines.get("native") or port.line
            yield (
                f"{port.label} on {switch.chassis} puts {name} in VLAN {switch.vlan}"
            ) + f" ({line})" * bool(line)


def inactive_vlan_interface(scene: NetworkState, switch: str) -> str:
    """Describe the setting that disables a switch's VLAN interface (SVI), leaving the switch without an
    address in that VLAN.

    Return an empty string if there is no such setting.
    """
    faults = (fault for fault in scene.plan.disconnections if fault.kind is DisconnectionKind.SVI_DOWN)
    return next((scene.describe_fault(fault) for fault in faults if fault.domain == switch), "")
