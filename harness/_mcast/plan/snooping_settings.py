"""List and vary the snooping configurations that occur during a run."""

from collections.abc import Callable
from dataclasses import replace

from ..net.protocols.snooping_config import SnoopingConfig
from .types.by_protocol import ByProtocol
from .types.model import Plan


def snooping_configurations(plan: Plan) -> list[tuple[str, SnoopingConfig]]:
    """Return every snooping configuration of a run, with the name of its switch."""
    configurations: list[tuple[str, SnoopingConfig]] = []
    for switch in plan.switches:
        configurations += [(switch.name, config) for config in switch.behaviour.values()]
    for action in plan.actions:
        configurations += [(action.target, config) for config in action.behaviour.values()]
    return configurations


def change_linux_bridges(plan: Plan, change: Callable[[SnoopingConfig], SnoopingConfig]) -> Plan:
    """Return a plan in which every configuration of a snooping Linux bridge is changed."""

    def changed(behaviour: ByProtocol[SnoopingConfig]) -> ByProtocol[SnoopingConfig]:
        return behaviour.each(lambda item: change(item) if item.is_linux_bridge and item.snooping else item)

    switches = tuple(replace(switch, behaviour=changed(switch.behaviour)) for switch in plan.switches)
    actions = tuple(replace(action, behaviour=changed(action.behaviour)) for action in plan.actions)
    return replace(plan, switches=switches, actions=actions)


def has_snooping(plan: Plan) -> bool:
    """Return whether any switch snoops at any time."""
    return any(config.snooping for _, config in snooping_configurations(plan))
