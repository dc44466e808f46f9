"""The keys of the scenario schema, the keys that a scenario uses, and the reasons for not drawing the others.

A key is named after the section class that defines it, as in ``hosts.Forge.every``. A key that several
sections inherit, such as ``snooping`` for switches, VLANs and steps, therefore counts once.
"""

from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from typing import get_args

from pydantic import BaseModel

from _mcast.scenario.loader import load
from _mcast.scenario.model import Scenario

NOT_DRAWN = {
    "The key is only shown in reports or in configuration commands.": (
        "*.why",
        "*.lines",
        "*.AclEntry.line",
        "*.Vlan.name",
        "*.Vlan.svi_unit",
        "*.AssumptionEntry.*",
        "*.Scenario.about",
        "*.Scenario.role",
        "*.Scenario.symptom",
        "*.Scenario.assumptions",
        "*.Scenario.accept",
        "*.AcceptEntry.*",
    ),
    "The loader expands the key, so no backend sees it.": (
        "*.Scenario.topology",
        "*.TopologyUse.use",
        "*.Scenario.variants",
        "*.Variant.*",
        "*.Scenario.linux_states",
        "linux.*.state",
        "*.Nodes.member_of",
    ),
    "The key only controls how a lab runs or is compared. tests/parity compares labs at speed 100.": (
        "*.Scenario.speed",
        "*.Scenario.backend",
        "*.Scenario.quirk",
        "*.Switch.real",
    ),
    "The key concerns the user's programs, which the model rejects.": (
        "*.Scenario.programs",
        "*.Scenario.date",
        "*.Scenario.environment",
        "*.Step.*_program",
        "*.Router.unicast_routes",
        "programs.*",
        "program_expectations.*",
    ),
    "The key selects the files of a node in a lab, which the model does not evaluate.": (
        "*.images",
        "*.image",
        "*.install",
        "images.*",
    ),
    "The model rejects the key, because only a lab can apply it.": (
        "connections.*",
        "*.Bulk.*",
        "*.Impairment.priority",
        "*.SpanningTree.native",
        "*.Nodes.linux",
        "*.Linux.managed",
        "*.LinuxState.files",
        "*.Nodes.init",
        "*.Init.files",
        "*.Step.move_address",
        "*.Step.reload_corosync",
    ),
    "The key configures the installed fencing software, which agreement.fencing compares.": (
        "*.Fencing.tool",
        "*.Fencing.action",
        "*.Fencing.boot_time",
        "*.Fencing.power_wait",
    ),
    "The key needs more than ten senders, which support.scenarios.kernel_cases compares.": (
        "*.Nodes.igmp_max_msf",
    ),
    "The comparison of backends already counts each duplicate.": ("*.Deliver.duplicates",),
    "The key bounds a delay or creates bursts, which agreement.latency_agreement compares.": (
        "*.burst",
        "*.Deliver.latency",
        "*.Deliver.jitter",
        "*.Deliver.reordered",
        "*.DelayLimits.*",
    ),
    "The field is a part of a parsed time, and not a key in a file.": ("fields.Moment.step",),
}
"""The patterns of the keys that are not drawn, by reason."""


def _name(section: type[BaseModel], field: str) -> str:
    owner = next(base for base in reversed(section.__mro__) if field in getattr(base, "model_fields", ()))
    module = owner.__module__.rpartition(".")[2]
    return f"{module}.{owner.__name__}.{section.model_fields[field].alias or field}"


def schema_keys() -> set[str]:
    """Return the keys of all classes from which the schema is generated."""
    keys = set()
    seen = set()
    pending: list[object] = [Scenario]
    while pending:
        annotation = pending.pop()
        pending += get_args(annotation)
        if isinstance(annotation, type(BaseModel)) and annotation not in seen:
            seen.add(annotation)
            annotation.model_rebuild()
            for field, definition in annotation.model_fields.items():
                keys.add(_name(annotation, field))
                pending.append(definition.annotation)
    return keys


def used_keys(text: str) -> set[str]:
    """Return the keys that a scenario file sets."""
    (variant,) = load(Path("generated.scenario.yaml"), text=text).variants
    return set(_set_keys(variant.scenario))


def _set_keys(value: object) -> Iterator[str]:
    if isinstance(value, BaseModel):
        for field in value.model_fields_set:
            yield _name(type(value), field)
            yield from _set_keys(getattr(value, field))
    elif isinstance(value, dict):
        yield from _set_keys(list(value.values()))
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _set_keys(item)


def reason_not_drawn(key: str) -> str | None:
    """Return the reason why a key is not drawn, or None if the generator must draw it."""
    for reason, patterns in NOT_DRAWN.items():
        if any(fnmatchcase(key, pattern) for pattern in patterns):
            return reason
    return None
