"""Parse and resolve the switch ports whose traffic a run captures."""

from collections.abc import Iterable

from _mcast.errors import ArgumentError
from _mcast.plan.types.model import Plan
from _mcast.scenario.source import closest


def parse_port(text: str) -> tuple[str, str]:
    """Parse an argument such as ``sw1:p3`` into switch and port. Raises ArgumentError."""
    switch, colon, port = text.partition(":")
    if not (switch and colon and port):
        raise ArgumentError("pcap", f"expected SWITCH:PORT, such as sw1:p3, but got {text!r}")
    return switch, port


def resolve_ports(plan: Plan, captures: Iterable[tuple[str, str]]) -> tuple[tuple[str, str], ...]:
    """Resolve the ports to capture. A port of a switch with VLANs is captured in each of its VLANs.

    Raises ArgumentError if the plan has no such port.
    """
    ports = [(switch, port) for switch in plan.switches for port in switch.ports]
    found: dict[tuple[str, str], None] = {}
    for name, port in captures:
        of_switch = [(switch.name, each) for switch, each in ports if name in {switch.name, switch.chassis}]
        own = [(switch, each.name) for switch, each in of_switch if port in {each.label, *each.members}]
        own = own or [(switch, each.name) for switch, each in of_switch if port == each.name]
        if not own:
            known = (
                f"{owner}:{each.label or each.name}"
                for switch, each in ports
                for owner in (switch.name, switch.chassis)
            )
            guess = closest(f"{name}:{port}", dict.fromkeys(known))
            raise ArgumentError("pcap", f"{plan.name} has no port {name}:{port}{guess}")
        found.update(dict.fromkeys(own))
    return tuple(found)
