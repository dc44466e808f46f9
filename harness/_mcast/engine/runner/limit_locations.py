"""Finds the line in a scenario file that causes a backend to reject the scenario.

The error message points to the unsupported duration or, failing that, to the ``speed`` setting. The lookup
uses the file as written, and a variant's own lines take precedence over the lines of the base scenario.
"""

from collections.abc import Iterator

from _mcast.errors import Problem, ScenarioError
from _mcast.plan.types.model import Plan
from _mcast.scenario import source
from _mcast.scenario.source import duration
from _mcast.scenario.values import split_vlan
from ..common.base import Backend, UnsupportedSetting
from .backends import NETNS

_SECTIONS = ("switches", "bridges", "routers", "nodes")


def check_supported(plan: Plan, backend: Backend) -> None:
    """Raise ScenarioError, with source locations, if the backend does not support the plan."""
    refusals = backend.refusals(plan)
    if plan.real_ports and backend.name != NETNS:
        refusals = (f"this plan uses a real switch, which needs the {NETNS} backend",)
    if refusals:
        raise ScenarioError(tuple(problem(plan, text) for text in refusals))


def problem(plan: Plan, refusal: str, text: str | None = None) -> Problem:
    """Attach a location in the scenario file to a backend's error message.

    The location is the relevant setting or, if no such setting is found, the start of the file. ``text`` is
    the content of a scenario that has not been saved.
    """
    if text is None and not plan.file.exists():  # the scenario exists only in memory
        return Problem(file=plan.file, line=1, column=1, message=str(refusal))
    tree = source.read(plan.file) if text is None else source.parse(text, plan.file)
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
    """Yield the YAML nodes of a scenario file that may define an unsupported setting.

    The setting may be under the device's name, under the name of a group of devices that is declared with
    ``count``, or in a ``set`` step of the timeline. A setting without a device may be anywhere.
    """
    if not refusal.device:
        yield from _find_all(part, refusal.setting)
        return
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


def _find_all(node: source.Node | None, path: tuple[str, ...]) -> Iterator[source.Node | None]:
    """Yield the YAML nodes below the keys of a path, at any depth, without entering the variants."""
    if not path:
        yield node
    elif isinstance(node, source.Sequence):
        for item in node.items:
            yield from _find_all(item, path)
    elif isinstance(node, source.Mapping):
        for key, value in node.entries:
            if key.text != "variants":
                yield from _find_all(value, path[1:] if key.text == path[0] else path)


def _has_duration(place: source.Node | None, value_s: float | None) -> bool:
    """Return whether a YAML node is a scalar that specifies the given duration. None matches any node."""
    if value_s is None:
        return True
    try:
        return isinstance(place, source.Scalar) and duration.parse(place.value) == value_s
    except ValueError:
        return False


def _at(node: source.Node | None, *path: str) -> source.Node | None:
    """Return the YAML node at the given key path, or None if there is no such node."""
    for name in path:
        node = node.get(name) if isinstance(node, source.Mapping) else None
    return node
