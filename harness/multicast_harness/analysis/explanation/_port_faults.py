"""Explains a missing or inactive link by the port settings that cause it, with their configuration lines."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness.analysis.explanation.subject import TracedDatagram
from multicast_harness.plan.topology._separation import find_separating_faults
from multicast_harness.plan.types._disconnections import DisconnectionKind
from multicast_harness.plan.types.model import Plan


def separating_faults(case: TracedDatagram) -> tuple[str, ...]:
    """Return the settings that keep the sender from reaching the receiver at the start of the run."""
    return tuple(map(str, find_separating_faults(case.scene.plan, case.sender, case.receiver)))


def port_vlans(case: TracedDatagram) -> Iterator[str]:
    """Yield the access VLAN of the sender's and the receiver's port, for each port that has a name."""
    for name in (case.sender, case.receiver):
        host = case.scene.hosts[name]
        switch = case.scene.switches[host.switch]
        port = next(port for port in switch.ports if port.name == host.port)
        if port.label and switch.vlan is not None and not port.tagged:
            lines = dict(port.lines)
            line = lines.get("vlan") or lines.get("native") or port.line
            yield (
                f"{port.label} on {switch.chassis} puts {name} in VLAN {switch.vlan}"
            ) + f" ({line})" * bool(line)


def inactive_vlan_interface(plan: Plan, switch: str) -> str:
    """Return the setting that takes away a switch's address in a VLAN, or an empty string."""
    faults = (fault for fault in plan.disconnections if fault.kind is DisconnectionKind.SVI_DOWN)
    return next((str(fault) for fault in faults if fault.domain == switch), "")
