"""Decide whether the phase of LACP's timers can matter in a run, and select that phase from the seed."""

from .resolve.device_names import is_cable
from .types.model import End, Plan

PHASES = 8
"""The number of consecutive seeds whose labs have different phases."""
_SLOW_PERIOD_S = 30.0


def unplanned_lacp_links(plan: Plan) -> list[tuple[End, End]]:
    """Return the LACP members of the bonds that the hosts create, which the planner cannot vary."""
    ports = (port for port in plan.live_ports_ever if port.runs_lacp)
    adapters = {member.host for port in ports for member in port.members}
    bonding = {host.owner for host in plan.hosts for command in host.commands if "802.3ad" in command.argv}
    return [
        (End(device=host.name, port="eth0"), End(device=host.switch, port=host.port))
        for host in plan.hosts
        if host.name in adapters or (is_cable(host.switch) and host.owner in bonding)
    ]


def silences_unplanned_lacp(plan: Plan) -> bool:
    """Return whether a step drops all frames on one of the ``unplanned_lacp_links``."""
    ends = {end for link in unplanned_lacp_links(plan) for end in link}
    return any(impaired.is_silent and impaired.end in ends for impaired in plan.impaired_ever)


def phase_delay_s(seed: int) -> float:
    """Return the time by which a lab delays its start after its kernel bonds have negotiated.

    The delay of the default seed is 0. Its lab sends an LACPDU just before each silence instead.
    """
    return (seed - 1) % PHASES * _SLOW_PERIOD_S / PHASES
