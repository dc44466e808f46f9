"""Recover the valid parts of an invalid scenario file, so that semantic errors can be reported too.

A file may contain both an invalid value and an unknown name, and the user wants to see both errors at once.
The smallest possible parts of the YAML tree are therefore removed until the rest is structurally valid. The
result is never run. :class:`ValidationGaps` records the checks that have become unreliable, so that errors
that may only be a consequence of a removal are suppressed.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field

from pydantic import ValidationError

from .model import Scenario
from .sections.network import Nodes, Router
from .sections.switches import Switch
from .sections.timeline import Step
from .source import Mapping, Node, Scalar, closest, node_at, path_of, put, to_data, without
from .values import split_vlan

_MAX_ROUNDS = 12
"""The maximum number of passes that remove invalid values from a scenario.

Several passes may be needed, because removing a value can leave a required key missing.
"""
_PLACEHOLDERS = {
    "scenario": "missing",
    "group": "239.255.255.250",
    "at": "0",
    "result": "all",
    "within": "0",
}
"""Placeholder values for required scenario keys that are missing or invalid.

With a placeholder in place, the device and stream names next to the invalid key can still be validated.
"""
_COMPLETIONS = {"switch": ("querier", "none"), "load": ("at_most", "100%"), "heals": ("after", "0")}
"""Placeholders for missing expectation keys, so that the rest of the expectation can be validated.

Each expectation type maps to the (key, value) pair to insert.
"""
_KINDS = {"network": "device", "topology": "device", "traffic": "stream", "timeline": "step"}
"""Maps each section of a scenario file to the kind of name that it defines: device, stream or step."""
_DEVICES = {
    "switches": frozenset(Switch.model_fields),
    "bridges": frozenset(Switch.model_fields),
    "routers": frozenset(Router.model_fields),
    "nodes": frozenset(Nodes.model_fields),
}
"""Maps each device section of a network (switches, bridges, routers, nodes) to the valid keys for its
devices.
"""
_VLAN_PATH_LENGTH = 2
"""The length of a YAML key path that refers to a whole VLAN, such as ``("vlans", "20")``.

A longer path refers to one of the VLAN's settings.
"""
_ORDER = ("network", "traffic", "programs", "timeline", "expect")
"""The sections of a scenario file in dependency order. A section may refer to the sections before it."""

Path = tuple[str | int, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class ValidationGaps:
    """Records which validation checks are unreliable because invalid parts were removed from a scenario.

    ``lost`` holds the categories (device, stream, step) in which any name may have been removed. ``names``
    holds specific names that were removed or that now expand to too few items. ``touched`` holds the scenario
    sections from which something was removed. ``altered`` holds the (line, column) of each expectation from
    which something was removed.
    """

    lost: frozenset[str] = frozenset()
    names: frozenset[str] = frozenset()
    touched: frozenset[str] = frozenset()
    altered: frozenset[tuple[int, int]] = frozenset()

    def affects_name(self, kind: str, name: str) -> bool:
        """Return whether a name may refer to a definition that was removed from the scenario as invalid.

        For example, a removed definition named n may also have defined names such as n1 and n1.20.
        """
        switch, _ = split_vlan(name)
        return kind in self.lost or bool({name, switch, switch.rstrip("0123456789")} & self.names)

    def about(self, section: str, place: tuple[int, int], *, duration_written: bool) -> bool:
        """Return whether an error in a section may be a side effect of removing invalid parts of the
        scenario.

        Expectations are independent of each other, except that they jointly determine the duration if the
        scenario file does not set a duration.
        """
        if section not in _ORDER:
            return False
        before = _ORDER[: _ORDER.index(section) + (section != "expect")]
        if self.touched.intersection(before):
            return True
        return (
            section == "expect"
            and "expect" in self.touched
            and (not duration_written or place in self.altered)
        )

    def __or__(self, other: ValidationGaps) -> ValidationGaps:
        return ValidationGaps(
            lost=self.lost | other.lost,
            names=self.names | other.names,
            touched=self.touched | other.touched,
            altered=self.altered | other.altered,
        )


NO_NETWORK = ValidationGaps(lost=frozenset({"device"}), touched=frozenset({"network"}))
"""Marks all checks that depend on the network as unreliable, for a scenario with an unreadable topology."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SalvagedScenario:
    """The structurally valid remainder of an invalid scenario.

    It holds the scenario, its YAML tree, and a record of the checks that have become unreliable.
    """

    scenario: Scenario
    tree: Mapping
    doubts: ValidationGaps


@dataclass(frozen=True, slots=True, kw_only=True)
class _Repair:
    """An edit that repairs an invalid scenario tree at ``path``.

    The edit inserts the placeholder entry ``put``. If ``put`` is None, it removes the value at ``path``.
    """

    path: Path
    put: tuple[str, str] | None = field(default=None)

    @property
    def order(self) -> tuple[tuple[tuple[int, int | str], ...], bool]:
        """The key by which edits to a scenario tree are sorted before they are applied.

        Deeper paths and later list items come first, so that the list indexes of the remaining edits stay
        valid.
        """
        parts = ((0, -part) if isinstance(part, int) else (1, part) for part in self.path)
        return ((*parts, (2, "")), self.put is None)


def salvage(tree: Mapping, doubts: ValidationGaps) -> SalvagedScenario | None:
    """Return the valid remainder of an invalid scenario tree, or None if nothing remains.

    ``doubts`` records the checks that are already unreliable, and is carried over to the result.
    """
    rest: Mapping = tree
    for _ in range(_MAX_ROUNDS):
        try:
            return SalvagedScenario(scenario=Scenario.model_validate(to_data(rest)), tree=rest, doubts=doubts)
        except ValidationError as error:
            details = error.errors(include_url=False)
        repairs = {_repair(rest, detail["loc"], detail["type"]) for detail in details}
        for repair in sorted(repairs, key=lambda repair: repair.order):
            if repair.put is None and not repair.path:
                return None
            doubts |= gaps_from_removal(rest, repair.path)
            rest = _repaired(rest, repair)
    return None


def _repair(tree: Mapping, loc: Path, kind: str) -> _Repair:
    path = path_of(tree, loc)
    if kind == "missing":
        while path and not isinstance(node_at(tree, *path), Mapping):
            path = path[:-1]  # a union tag that happens to match a key
        key = str(loc[-1])
        return _Repair(path=path, put=(key, _PLACEHOLDERS[key]) if key in _PLACEHOLDERS else None)
    if kind == "value_error" and len(loc) == 3 and loc[0] == "expect" and loc[2] in _COMPLETIONS:
        key, text = _COMPLETIONS[str(loc[2])]
        whole = path[:2]
        item = node_at(tree, *whole)
        if isinstance(item, Mapping) and item.get(key) is None:
            return _Repair(path=whole, put=(key, text))
        return _Repair(path=whole)
    return _Repair(path=path)


def _repaired(tree: Mapping, repair: _Repair) -> Mapping:
    if repair.put is None:
        try:
            rest = without(tree, repair.path)
        except KeyError, IndexError:  # already removed with an enclosing part
            return tree
        assert isinstance(rest, Mapping)
        return rest
    parent = node_at(tree, *repair.path)
    if not isinstance(parent, Mapping):
        return tree
    key, text = repair.put
    return put(tree, (*repair.path, key), Scalar(value=text, text=text, where=parent.where))


def find_validation_gaps(tree: Mapping) -> ValidationGaps:
    """Return the checks that are unreliable because of errors in a base scenario.

    Missing keys do not count as errors, because a variant may supply them.
    """
    doubts = ValidationGaps()
    try:
        Scenario.model_validate(to_data(tree))
    except ValidationError as error:
        for detail in error.errors(include_url=False):
            path = path_of(tree, detail["loc"])
            if path and detail["type"] != "missing":
                doubts |= gaps_from_removal(tree, path)
    return doubts


def gaps_from_removal(tree: Mapping, path: Path) -> ValidationGaps:
    """Return the checks that become unreliable when the scenario value at ``path`` is removed or replaced."""
    doubts = ValidationGaps()
    match path:
        case ("network" | "topology" | "traffic" | "timeline" as section, *below) if not below:
            touched = "network" if section == "topology" else section
            doubts = ValidationGaps(lost=frozenset({_KINDS[section]}), touched=frozenset({touched}))
        case ("network", *below):
            doubts = _network_gaps(tree, tuple(below))
        case ("traffic", str(name), *below):
            names = frozenset() if below else frozenset({name})
            doubts = ValidationGaps(names=names, touched=frozenset({"traffic"}))
        case ("images", *_):
            doubts = ValidationGaps(lost=frozenset({"image"}))
        case ("programs", *_):
            doubts = ValidationGaps(lost=frozenset({"program"}), touched=frozenset({"programs"}))
        case ("timeline", int(index), *below):
            doubts = _step_gaps(node_at(tree, "timeline", index), tuple(below))
        case ("expect", int(index), *_):
            item = node_at(tree, "expect", index)
            places = frozenset() if item is None else frozenset({(item.where.line, item.where.column)})
            doubts = ValidationGaps(touched=frozenset({"expect"}), altered=places)
        case ("expect" | "duration",):
            doubts = ValidationGaps(touched=frozenset({"expect"}))
        case (str(name),) if name not in Scenario.model_fields:
            doubts = _unknown_key_gaps(tree, name)
    return doubts


def _network_gaps(tree: Mapping, below: Path) -> ValidationGaps:
    touched = frozenset({"network"})
    match below:
        case (str(section),) if section in _DEVICES:
            return ValidationGaps(lost=frozenset({"device"}), touched=touched)
        case (str(section),):
            return ValidationGaps(names=frozenset(_names(node_at(tree, "network", section))), touched=touched)
        case (str(section), str(name), *inside) if section in _DEVICES:
            # An unknown key may be a misspelled count, and a switch without its VLANs defines fewer names.
            vlans = inside[:1] == ["vlans"] and len(inside) <= _VLAN_PATH_LENGTH
            whole = not inside or inside == ["count"] or vlans or inside[0] not in _DEVICES[section]
            return ValidationGaps(names=frozenset({name} if whole else ()), touched=touched)
        case _:
            return ValidationGaps(touched=touched)


def _step_gaps(step: Node | None, below: Path) -> ValidationGaps:
    """Return the checks that become unreliable because of an invalid timeline step.

    If the step's name is invalid, any reference to an unknown step may have meant this step.
    """
    touched = frozenset({"timeline"})
    name = step.get("name") if isinstance(step, Mapping) else None
    match below:
        case () if isinstance(step, Mapping) and name is None:
            return ValidationGaps(touched=touched)
        case () if isinstance(name, Scalar):
            return ValidationGaps(names=frozenset({name.text}), touched=touched)
        case () | ("name",):
            return ValidationGaps(lost=frozenset({"step"}), touched=touched)
        case (str(key),) if key not in Step.model_fields and closest(key, ("name",)):
            return ValidationGaps(lost=frozenset({"step"}), touched=touched)
        case _:
            return ValidationGaps(touched=touched)


def _unknown_key_gaps(tree: Mapping, name: str) -> ValidationGaps:
    """Return the checks that become unreliable because of an unknown top-level key.

    The key may be a misspelt section name.
    """
    node = tree.get(name)
    absent = {section for section in _KINDS if tree.get(section) is None}
    if not absent >= {"network", "topology"} and not closest(name, absent & {"network", "topology"}):
        absent -= {"network", "topology"}  # a scenario needs only one of the two
    touched = {"network" if section == "topology" else section for section in absent}
    if not isinstance(node, Scalar):
        touched.add("network")
    return ValidationGaps(
        lost=frozenset(_KINDS[section] for section in absent),
        names=frozenset(_names(node)),
        touched=frozenset(touched),
    )


def _names(node: Node | None) -> Iterator[str]:
    """Yield every string in a YAML subtree that could be a user-defined name.

    The candidates are all mapping keys and the values of ``name`` keys.
    """
    match node:
        case Mapping():
            for key, value in node.entries:
                yield key.text
                if key.text == "name" and isinstance(value, Scalar):
                    yield value.text
                yield from _names(value)
        case None | Scalar():
            return
        case _:
            for item in node.items:
                yield from _names(item)
