"""Read and strictly validate profile files, reporting all errors at once with their positions.

A file contains a description of the platform, ``sources`` (a short name for each cited document), and an
entry ``{value: ..., source: NAME, verified: true | false}`` for every setting. The value of ``checks`` is a
list. A setting that the RFCs derive from others may be marked ``fixed: true``, which means that the platform
keeps its value when those others change. A source is either a citation or a measurement of the user's switch,
``{date: ..., model: ..., firmware: ...}``.

A file that ``inherits`` from another profile may omit the values that the base provides. Any other file must
specify everything, because an implicit default would be an unmarked guess.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from datetime import date
from enum import Enum
from functools import cache
from pathlib import Path
from typing import Any

from _mcast.errors import Problem, ScenarioError
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.snooping_config import (
    FloodUntil,
    GroupLimit,
    HeaderCheck,
    Lookup,
    RelayTo,
    TopologyChange,
)
from ..source import FilePosition, Mapping, Node, Scalar, Sequence, closest, read
from ..source import duration as durations
from .inheritance import derive_profile
from .kernels import RENAMED_PROFILES, suggest_kernel_profile
from .model import DERIVED, BehaviourClass, DataPlane, PlatformQuirks, Profile, Provenance, QuerierDefaults

FOLDER = Path(__file__).parent
SUFFIX = ".profile.yaml"
"""The file name suffix of custom profiles. Built-in profiles are named ``NAME.yaml``."""
MAX_GROUPS = 1_000_000
"""The maximum group table size that a profile may specify. It exceeds the table size of any real switch."""

ALIASES = {"unmanaged": "class-d"}
"""The common names of built-in profiles."""

_STANDARD = "rfc-4541"
_MUST_BE_EMULATED = "a custom profile must use the emulated data plane; "
_NATIVE_PLANE_ERRORS = {
    DataPlane.LINUX_BRIDGE: _MUST_BE_EMULATED + "for the kernel bridge, use the profile linux-bridge",
    DataPlane.OPENVSWITCH: _MUST_BE_EMULATED + "for the real Open vSwitch, use the profile ovs or ovs-strict",
}

Parse = Callable[[Scalar], object]
"""Converts a scalar to a value. Raises ValueError with a user-facing message."""


def _string(scalar: Scalar) -> str:
    if not isinstance(scalar.value, str) or not scalar.value.strip():
        raise ValueError("expected a non-empty string")
    return " ".join(scalar.value.split())


def on_off(scalar: Scalar) -> bool:
    """Parse ``on`` or ``off``. Raises ValueError with a user-facing message."""
    if scalar.text not in {"on", "off"}:
        message = f'expected on or off, got "{scalar.text}"'
        raise ValueError(message)
    return scalar.text == "on"


def _true_false(scalar: Scalar) -> bool:
    if not isinstance(scalar.value, bool):
        message = f'expected true or false, got "{scalar.text}"'
        raise ValueError(message)
    return scalar.value


def _date(scalar: Scalar) -> str:
    try:
        return date.fromisoformat(scalar.text).isoformat()
    except ValueError:
        message = f'expected a date such as 2026-03-31, got "{scalar.text}"'
        raise ValueError(message) from None


def _label(scalar: Scalar) -> str:
    """Parse a model name or firmware version, which may look like a number."""
    return _string(replace(scalar, value=scalar.text))


def _seconds(scalar: Scalar) -> float:
    return durations.parse(scalar.value)


def _integer(lowest: int, highest: int) -> Parse:
    def parse(scalar: Scalar) -> int:
        value = scalar.value
        if isinstance(value, bool) or not isinstance(value, int) or not lowest <= value <= highest:
            message = f'expected an integer from {lowest} to {highest}, got "{scalar.text}"'
            raise ValueError(message)
        return value

    return parse


def _one_of[Choice: Enum](choices: type[Choice]) -> Parse:
    def parse(scalar: Scalar) -> Choice:
        words = tuple(str(choice.value) for choice in choices)
        if scalar.text not in words:
            message = f'"{scalar.text}" is not one of {", ".join(words)}{closest(scalar.text, words)}'
            raise ValueError(message)
        return choices(scalar.text)

    return parse


@dataclass(frozen=True, slots=True)
class ListOf:
    """Marks a profile setting as a list. The ``one`` field is the function that parses each item."""

    one: Parse


Table = dict[str, tuple[str, Parse | ListOf]]
"""Maps each key in a profile file to a pair of a field name and a parser.

The field belongs to Profile or QuerierDefaults.
"""

IDENTITY: Table = {
    "name": ("name", _string),
    "title": ("title", _string),
    "vendor": ("vendor", _string),
    "about": ("about", _string),
    "class": ("behaviour_class", _one_of(BehaviourClass)),
    "data_plane": ("data_plane", _one_of(DataPlane)),
    "habits": ("habits", _one_of(PlatformQuirks)),
}

MEASUREMENT: Table = {"date": ("date", _date), "model": ("model", _label), "firmware": ("firmware", _label)}
"""The keys of a source that is a measurement."""

SETTINGS: Table = {
    "snooping": ("snooping", on_off),
    "mld_snooping": ("mld_snooping", on_off),
    "newest_version": ("newest_version", _integer(1, 3)),
    "querier": ("querier", on_off),
    "querier_needs_address": ("querier_needs_address", _true_false),
    "queries_from_zero": ("queries_from_zero", _true_false),
    "querier_yields_to_router_port": ("querier_yields_to_router_port", _true_false),
    "unregistered": ("unregistered", _one_of(Unregistered)),
    "flood_until": ("flood_until", _one_of(FloodUntil)),
    "membership_interval": ("membership_interval_s", _seconds),
    "last_member_interval": ("last_member_interval_s", _seconds),
    "last_member_count": ("last_member_count", _integer(0, 10)),
    "fast_leave": ("fast_leave", on_off),
    "lookup": ("lookup", _one_of(Lookup)),
    "source_filtering": ("source_filtering", on_off),
    "any_source_in_ssm": ("any_source_in_ssm", _true_false),
    "floods_link_groups": ("floods_link_groups", _true_false),
    "most_groups": ("most_groups", _integer(0, MAX_GROUPS)),
    "most_groups_per_port": ("most_groups_per_port", _integer(0, MAX_GROUPS)),
    "above_most_groups": ("above_most_groups", _one_of(GroupLimit)),
    "checks": ("checks", ListOf(_one_of(HeaderCheck))),
    "router_port_interval": ("router_port_interval_s", _seconds),
    "learn_router_from_zero": ("learn_router_from_zero", _true_false),
    "learn_router_from_pim": ("learn_router_from_pim", _true_false),
    "relay_reports_to": ("relay_reports_to", _one_of(RelayTo)),
    "relay_records_to": ("relay_records_to", _one_of(RelayTo)),
    "report_suppression": ("report_suppression", on_off),
    "on_topology_change": ("on_topology_change", _one_of(TopologyChange)),
    "topology_change_queries": ("topology_change_queries", _integer(1, 10)),
}

OPTIONAL = frozenset({"floods_link_groups", "newest_version", "queries_from_zero"})
"""The settings that any file may omit. They then count as inherited from the profile rfc-4541."""

QUERIER: Table = {
    "version": ("version", _integer(1, 3)),
    "query_interval": ("query_interval_s", _seconds),
    "max_response": ("max_response_s", _seconds),
    "robustness": ("robustness", _integer(1, 7)),
    "startup_interval": ("startup_interval_s", _seconds),
    "startup_count": ("startup_count", _integer(0, 10)),
    "other_querier_interval": ("other_querier_interval_s", _seconds),
    "zero_address_wins": ("zero_address_wins", _true_false),
    "start_delay": ("start_delay_s", _seconds),
}


@cache
def names() -> tuple[str, ...]:
    """Return the names of all built-in profiles in alphabetical order."""
    return tuple(sorted(path.stem for path in FOLDER.glob("*.yaml")))


@cache
def load(name: str) -> Profile:
    """Load a built-in profile by its current or former name.

    Raises ValueError, with a suggestion, if the name is unknown.
    """
    return read_profile(_shipped(name))


def _shipped(name: str) -> Path:
    """Return the file of a built-in profile. Raises ValueError, with a suggestion, for an unknown name."""
    known = names()
    name, _ = RENAMED_PROFILES.get(name, (ALIASES.get(name, name), ""))
    if name not in known:
        meant = (
            suggest_kernel_profile(name)
            or closest(name, (*known, *ALIASES))
            or f"; available: {', '.join(known)}"
        )
        message = f'unknown profile "{name}"{meant}'
        raise ValueError(message)
    return FOLDER / f"{name}.yaml"


def is_file(name: str) -> bool:
    """Return whether a profile name is the path of a custom profile file."""
    return name.endswith(SUFFIX)


def read_profile(path: Path) -> Profile:
    """Read a profile file and resolve its inheritance. Raises ScenarioError listing all errors.

    Custom profiles are always emulated, because a file cannot change how the kernel bridge behaves.
    """
    return _read(path, ())


def inheritance_chain(path: Path) -> tuple[Path, ...]:
    """Return a profile file and the custom files that it inherits from. Raises ScenarioError."""
    read_profile(path)  # This rejects a missing base and a cycle.
    chain: tuple[Path, ...] = (path,)
    while True:
        root = read(chain[-1])
        base = root.get("inherits") if isinstance(root, Mapping) else None
        if not isinstance(base, Scalar) or not is_file(base.text):
            return chain
        chain += (_base_file(base.text, chain),)


def _read(path: Path, heirs: tuple[Path, ...]) -> Profile:
    """Read a profile file.

    ``heirs`` lists the profile files that inherit from this file, directly or indirectly, with the most
    derived file first.
    """
    root = read(path)
    if not isinstance(root, Mapping):
        raise ScenarioError((root.where.problem("a profile file must be a mapping of keys to values"),))
    checker = _Checker(inherits=root.get("inherits") is not None)
    base = checker.read_base(root, (*heirs, path)) if checker.inherits else None
    checker.only_keys(root, (*IDENTITY, "inherits", "sources", *SETTINGS, "querier_defaults"))
    identity = checker.plain(root, IDENTITY)
    checker.read_sources(root)
    settings = checker.settings(root, SETTINGS, "")
    querier = checker.querier(root)
    stem = _name_of(path)
    if identity.get("name", stem) != stem:
        checker.complain(
            (root.get("name") or root).where, f'the profile name must match the file name; expected "{stem}"'
        )
    if is_file(path.name) and (
        message := _NATIVE_PLANE_ERRORS.get(identity.get("data_plane", DataPlane.EMULATED))
    ):
        checker.complain((root.get("data_plane") or root).where, message)
    if not checker.problems:
        checker.refuse_idle_sources()
    if checker.problems:
        raise ScenarioError(tuple(checker.problems))
    if base is None:
        return Profile(
            **identity,
            **settings,
            querier_defaults=QuerierDefaults(**querier),
            provenance=tuple(checker.provenance),
        )
    own = {"data_plane": DataPlane.EMULATED, **identity, **settings}
    if checker.dates and base.name in names():
        own["platform"] = base.platform or base.name
    try:
        return derive_profile(base, own, querier, checker.provenance)
    except ValueError as error:
        where = (root.get("querier_defaults") or root).where
        raise ScenarioError((where.problem(str(error)),)) from error


def _shown_path(path: Path) -> str:
    return f"{FOLDER.name}/{path.name}" if path.parent == FOLDER else str(path)


def _name_of(path: Path) -> str:
    return path.name.removesuffix(SUFFIX) if is_file(path.name) else path.stem


def _base_file(name: str, heirs: tuple[Path, ...]) -> Path:
    """Return the path of the base profile that a profile file inherits from.

    ``heirs`` is the inheritance chain so far, and its last item is the inheriting file. Raises ValueError
    with a user-facing message.
    """
    file = heirs[-1].parent / name if is_file(name) else _shipped(name)
    if is_file(name) and not file.is_file():
        message = f'the base profile file "{name}" does not exist'
        raise ValueError(message)
    if file.resolve() in [path.resolve() for path in heirs]:
        message = f"circular profile inheritance: {' -> '.join(_name_of(link) for link in (*heirs, file))}"
        raise ValueError(message)
    return file


@dataclass(slots=True, kw_only=True)
class _Checker:
    """Validates a profile file, and collects its values, their provenance and any errors.

    If ``inherits`` is true, the file may omit keys.
    """

    inherits: bool
    problems: list[Problem] = field(default_factory=list)
    provenance: list[Provenance] = field(default_factory=list)
    sources: dict[str, tuple[Scalar, str]] = field(default_factory=dict)
    dates: dict[str, str] = field(default_factory=dict)
    """The dates of the sources that are measurements, keyed by the source's citation."""
    cited: set[str] = field(default_factory=set)

    def complain(self, where: FilePosition, message: str) -> None:
        self.problems.append(where.problem(message))

    def only_keys(self, mapping: Mapping, known: tuple[str, ...]) -> None:
        for key, _ in mapping.entries:
            if key.text not in known:
                self.complain(key.where, f'unknown key "{key.text}"{closest(key.text, known)}')

    def read_base(self, root: Mapping, heirs: tuple[Path, ...]) -> Profile | None:
        """Read the base profile that a profile file inherits from.

        The inheriting file is the last item of ``heirs``. If the base cannot be read, record the error and
        return None.
        """

        def base(scalar: Scalar) -> Profile:
            return _read(_base_file(scalar.text, heirs), heirs)

        try:
            found = self._parsed(root, "inherits", base)
        except ScenarioError as error:
            self.problems.extend(error.problems)
            return None
        return found if isinstance(found, Profile) else None

    def plain(self, mapping: Mapping, known: Table) -> dict[str, Any]:
        values = {
            attribute: self._parsed(mapping, key, parse)
            for key, (attribute, parse) in known.items()
            if key == "name" or not self._is_inherited(mapping, key)
        }
        return {attribute: value for attribute, value in values.items() if value is not None}

    def settings(self, mapping: Mapping, known: Table, prefix: str) -> dict[str, Any]:
        values: dict[str, Any] = {}
        for key, (attribute, parse) in known.items():
            if self._is_inherited(mapping, key):
                continue
            if prefix + key in OPTIONAL and mapping.get(key) is None:
                origin = load(_STANDARD).source_of(key)
                self.provenance.append(replace(origin, verified=False, inherited_from=_STANDARD))
                continue
            setting = self._mapping(mapping, key)
            if setting is None:
                continue
            derived = prefix + key in DERIVED
            self.only_keys(setting, ("value", "source", "verified", *(("fixed",) if derived else ())))
            values[attribute] = self._parsed(setting, "value", parse)
            source = self._parsed(setting, "source", self._cite)
            verified = self._parsed(setting, "verified", _true_false)
            fixed = derived and setting.get("fixed") and self._parsed(setting, "fixed", _true_false)
            self.provenance.append(
                Provenance(
                    setting=prefix + key,
                    source=str(source),
                    verified=verified is True,
                    fixed=fixed is True,
                    measured=self.dates.get(str(source), "") if verified is True else "",
                    file=_shown_path(setting.where.file),
                    line=setting.where.line,
                )
            )
        return values

    def querier(self, root: Mapping) -> dict[str, Any]:
        if self._is_inherited(root, "querier_defaults"):
            return {}
        mapping = self._mapping(root, "querier_defaults")
        if mapping is None:
            return {}
        self.only_keys(mapping, tuple(QUERIER))
        return self.settings(mapping, QUERIER, "querier_defaults.")

    def _is_inherited(self, mapping: Mapping, key: str) -> bool:
        """Return whether a key is omitted and its value is inherited."""
        return self.inherits and mapping.get(key) is None

    def read_sources(self, root: Mapping) -> None:
        if self._is_inherited(root, "sources"):
            return
        mapping = self._mapping(root, "sources")
        for key, node in mapping.entries if mapping is not None else ():
            citation = (
                self._measurement(node)
                if isinstance(node, Mapping)
                else self._scalar(node, key.text, _string)
            )
            self.sources[key.text] = (key, str(citation))

    def _measurement(self, mapping: Mapping) -> str:
        """Read a source that is a measurement, and return its citation."""
        self.only_keys(mapping, tuple(MEASUREMENT))
        day, model, firmware = (self._parsed(mapping, key, parse) for key, (_, parse) in MEASUREMENT.items())
        citation = f"Measured on {day} on the model {model} with firmware {firmware}"
        self.dates[citation] = str(day)
        return citation

    def refuse_idle_sources(self) -> None:
        for name, (key, _) in self.sources.items():
            if name not in self.cited:
                self.complain(key.where, f'the source "{name}" is not cited by any setting')

    def _cite(self, scalar: Scalar) -> str:
        if scalar.text not in self.sources:
            message = f'"{scalar.text}" is not defined under "sources"{closest(scalar.text, self.sources)}'
            raise ValueError(message)
        self.cited.add(scalar.text)
        return self.sources[scalar.text][1]

    def _mapping(self, parent: Mapping, key: str) -> Mapping | None:
        node = self._require(parent, key)
        if node is None or isinstance(node, Mapping):
            return node
        self.complain(node.where, f'"{key}" must be a mapping of keys to values')
        return None

    def _parsed(self, parent: Mapping, key: str, parse: Parse | ListOf) -> object:
        node = self._require(parent, key)
        if node is None:
            return None
        return (
            self._list(node, key, parse.one) if isinstance(parse, ListOf) else self._scalar(node, key, parse)
        )

    def _scalar(self, node: Node, key: str, parse: Parse) -> object:
        if not isinstance(node, Scalar):
            self.complain(node.where, f'"{key}" must be a single value, not a list or mapping')
            return None
        try:
            return parse(node)
        except ValueError as error:
            self.complain(node.where, str(error))
            return None

    def _list(self, node: Node, key: str, parse: Parse) -> tuple[object, ...] | None:
        if not isinstance(node, Sequence):
            self.complain(node.where, f'"{key}" must be a list; use [] for an empty list')
            return None
        found = tuple(self._scalar(item, key, parse) for item in node.items)
        for index, (item, value) in enumerate(zip(node.items, found, strict=True)):
            if value is not None and value in found[:index]:
                self.complain(item.where, "this item is listed twice")
        return found

    def _require(self, parent: Mapping, key: str) -> Node | None:
        node = parent.get(key)
        if node is None:
            self.complain(parent.where, f'missing key "{key}"')
        return node
