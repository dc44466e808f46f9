"""List the snooping configurations that occur during a run."""

from __future__ import annotations

from ..net.protocols.snooping_config import SnoopingConfig
from .types.model import Plan


def snooping_configurations(plan: Plan) -> list[tuple[str, SnoopingConfig]]:
    """Return every snooping configuration of a run, with the name of its switch."""
    configurations: list[tuple[str, SnoopingConfig]] = []
    for switch in plan.switches:
        configurations += [(switch.name, config) for config in switch.behaviour.values()]
    for action in plan.actions:
        configurations += [(action.target, config) for config in action.behaviour.values()]
    return configurations
