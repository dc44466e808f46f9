"""Precautions to take before enabling an IGMPv2 querier when snooping is on in the hosts' Linux bridges.

The following behaviour was measured with four nodes, each with a bridge (Linux 6.18). Bridges that had not
seen a querier flood all multicast, including reports, for 10 s after the first query. With IGMPv2, a host
suppresses its report when another host has reported the group, so the group is missing from the first host's
bridge table. Two of three nodes then received nothing until the next query was answered, 32 to 43 s after the
first query. There was no outage with IGMPv3, in which every host reports, or when snooping was first disabled
on the bridges.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.model import Plan, PlanSwitch
from _mcast.scenario.profiles import DataPlane
from _mcast.text import abbreviate
from . import data
from .model import ChangeKind
from .network import DeviceCommands
from .settings import ScenarioSetting
from .substitution import template_values

IGMP_V3 = 3
"""The IGMP version without report suppression, in which every host reports."""
_MAX_NAMED = 4
_OUTAGE_WARNING = (
    "Otherwise, nodes behind these bridges lose multicast for up to 33 s, from 10 s after the first query.",
    "That is long enough for the cluster to split and for HA to fence nodes.",
)


def linux_bridges(plan: Plan) -> list[PlanSwitch]:
    """Return the switches of a plan that are Linux bridges."""
    return [each for each in plan.switches if each.platform is DataPlane.LINUX_BRIDGE and not each.is_bond]


def snooping_bridges(plan: Plan) -> list[PlanSwitch]:
    """Return the Linux bridges that snoop."""
    return [bridge for bridge in linux_bridges(plan) if bridge.behaviour[Dialect.IGMP].snooping]


def added_queriers(before: Plan | None, after: Plan) -> list[PlanSwitch]:
    """Return the switches with a newly enabled IGMP querier."""
    old = {switch.name for switch in before.switches if _has_querier(switch)} if before is not None else set()
    return [switch for switch in after.switches if _has_querier(switch) and switch.name not in old]


def _has_querier(switch: PlanSwitch) -> bool:
    return not switch.is_bond and switch.behaviour[Dialect.IGMP].querier is not None


@dataclass(frozen=True, slots=True, kw_only=True)
class PrecautionCommands:
    """The commands to run before a change, and the commands that undo them."""

    lines: tuple[str, ...]
    undo: tuple[str, ...]
    verified: bool
    notes: tuple[str, ...] = ()


def disable_bridge_snooping(bridge: str = "") -> PrecautionCommands:
    """Return the command that disables snooping on a node's bridge, with a placeholder if it has no name."""
    (way, *_) = data.required_ways(data.LINUX_BRIDGE, ChangeKind.SNOOPING_OFF)
    values = template_values(ScenarioSetting(key="snooping"), bridge=bridge)
    return PrecautionCommands(
        lines=(values.fill(way.lines),), undo=(values.fill(way.undo),), verified=way.verified
    )


def igmpv3_commands(parts: Iterable[DeviceCommands]) -> PrecautionCommands | None:
    """Return the commands that make the newly enabled queriers use IGMPv3.

    Return None if any of those queriers cannot use IGMPv3.
    """
    return _of_queriers(parts, ChangeKind.QUERIER_VERSION, ScenarioSetting(key="querier.version"), IGMP_V3)


def short_response_commands(parts: Iterable[DeviceCommands]) -> PrecautionCommands | None:
    """Return the commands that set the maximum response time of newly enabled queriers to one second.

    Return None if the platform of any such querier has no command for that setting.
    """
    return _of_queriers(
        parts, ChangeKind.QUERIER_MAX_RESPONSE, ScenarioSetting(key="querier.max_response"), 1.0
    )


def _of_queriers(
    parts: Iterable[DeviceCommands], kind: ChangeKind, setting: ScenarioSetting, value: float
) -> PrecautionCommands | None:
    """Return the commands that apply a setting to every querier that a change enables.

    Return None if the platform of any such querier has no command for the setting.
    """
    found: list[PrecautionCommands] = []
    for part in parts:
        for step in part.steps.steps:
            if step.kind is not ChangeKind.QUERIER_ON:
                continue
            if part.platform is None or (
                kind is ChangeKind.QUERIER_VERSION and value not in part.platform.versions
            ):
                return None
            way = next(iter(part.platform.ways(kind)), None)
            if way is None:
                return None
            name = part.names.get(step.vlan, "") if step.vlan is not None else ""
            unit = part.units.get(step.vlan or 0)
            values = template_values(replace(setting, vlan=step.vlan), value, vlan_name=name, unit=unit)
            lines, undo = (
                tuple(values.fill(text).splitlines()) for text in (way.lines or way.clicks, way.undo)
            )
            notes = (values.fill(way.watch),) if way.watch else ()
            found.append(PrecautionCommands(lines=lines, undo=undo, verified=way.verified, notes=notes))
    if not found:
        return None
    return PrecautionCommands(
        lines=tuple(line for prepared in found for line in prepared.lines),
        undo=tuple(line for prepared in found for line in prepared.undo),
        verified=all(prepared.verified for prepared in found),
        notes=tuple(dict.fromkeys(note for prepared in found for note in prepared.notes)),
    )


def format_precautions(
    parts: tuple[DeviceCommands, ...], before: Plan | None, after: Plan, *, version_3_heals: bool = True
) -> Iterator[str]:
    """Yield the precautions to take before applying a configuration change that enables an IGMPv2 querier.

    ``version_3_heals`` is true if the fix also works with IGMPv3 queriers.
    """
    added = added_queriers(before, after)
    queriers = {switch.chassis for switch in added if switch.querier_ready[Dialect.IGMP].version < IGMP_V3}
    parts = tuple(part for part in parts if not queriers.isdisjoint(part.devices))
    if not any(part.steps.steps or part.steps.without for part in parts):
        return
    snooping = abbreviate(list(dict.fromkeys(each.chassis for each in snooping_bridges(after))), _MAX_NAMED)
    yield (
        "Do this first, "
        f"because the querier uses IGMPv2 and snooping is enabled on the Linux bridges {snooping}:"
        if snooping
        else "If the nodes have Linux bridges with snooping enabled, as on Proxmox VE, do this first:"
    )
    choices = [
        (
            "disable snooping on each node's bridge (replace BRIDGE with its name, such as vmbr0)",
            disable_bridge_snooping(),
        )
    ]
    if version_3_heals and (newer := igmpv3_commands(parts)) is not None:
        choices.insert(0, ("configure the querier to use IGMPv3", newer))
    for number, (description, prepared) in enumerate(
        sorted(choices, key=lambda choice: not choice[1].verified)
    ):
        yield f"     {'or ' if number else ''}{description}{'' if prepared.verified else ' (unverified)'}:"
        yield from (f"       {line}" for line in prepared.lines)
        yield from (f"     note: {note}" for note in prepared.notes)
    yield from (f"     {line}" for line in _OUTAGE_WARNING)
    yield ""
