"""Report settings that a backend does not support at their location in the scenario file.

An error points to the offending duration, or else to ``speed``. The lookup uses the file as written, and a
variant's own lines take precedence over those of the base scenario.
"""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness.engine.common.base import Backend, UnsupportedSetting
from multicast_harness.errors import Problem, ScenarioError
from multicast_harness.plan.types.model import Plan
from multicast_harness.scenario import source
from multicast_harness.scenario.source import duration
from multicast_harness.scenario.values import split_vlan

_SECTIONS = ("switches", "bridges", "routers", "nodes")


def check_supported(plan: Plan, backend: Backend) -> None:
    """Raise ScenarioError, with source locations, if the backend does not support the plan."""
    refusals = backend.refusals(plan)
    if refusals:
        raise ScenarioError(tuple(problem(plan, text) for text in refusals))


def problem(plan: Plan, refusal: str) -> Problem:
    """Locate a backend's error message at the relevant setting, or else at the start of the file."""
    tree = source.read(plan.file)
    written = (_at(tree, "variants", plan.variant), tree)
    places = [_at(part, "speed") for part in written]
    if isinstance(refusal, UnsupportedSetting) and refusal.setting:
        found = (place for part in written for place in _settings(part, refusal))
        places = [*(place for place in found if _has_duration(place, refusal.value_s)), *places]
    for place in places:
        if place is not None:
            return place.where.problem(str(refusal))
    return Problem(file=plan.file, line=1, column=1, message=str(refusal))


def _settings(part: source.Node | None, refusal: UnsupportedSetting) -> Iterator[source.Node | None]:
    """Yield the nodes that may define the setting.

    These are under the device's name, under the name of its counted group, or in a ``set`` step of the
    timeline.
    """
    chassis, vlan = split_vlan(refusal.device)
    for section in _SECTIONS:
        for name in (chassis, chassis.rstrip("0123456789")):
            if vlan:
                yield _at(part, "network", section, name, "vlans", vlan, *refusal.setting)
            yield _at(part, "network", section, name, *refusal.setting)
    timeline = _at(part, "timeline")
    for step in timeline.items if isinstance(timeline, source.Sequence) else ():
        switch = _at(step, "set", "switch")
        if isinstance(switch, source.Scalar) and switch.text in {refusal.device, chassis}:
            yield _at(step, "set", *refusal.setting)


def _has_duration(place: source.Node | None, value_s: float) -> bool:
    """Return whether the node is a scalar that specifies this duration."""
    try:
        return isinstance(place, source.Scalar) and duration.parse(place.value) == value_s
    except ValueError:
        return False


def _at(node: source.Node | None, *path: str) -> source.Node | None:
    """Return the node at the given key path, or None."""
    for name in path:
        node = node.get(name) if isinstance(node, source.Mapping) else None
    return node
