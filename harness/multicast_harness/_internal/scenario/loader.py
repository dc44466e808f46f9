"""Load scenario files: merge variants over the base, expand topologies and locate all errors.

This is the package's entry point for reading files. It validates only the structure. Names are resolved
during planning, which uses the positions in ``LoadedVariant.tree`` to report errors.
"""

from __future__ import annotations

from collections import abc
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from pydantic import TypeAdapter, ValidationError

from ..errors import Problem, ScenarioError
from . import topology, validation_errors
from .error_recovery import NO_NETWORK, ValidationGaps, find_validation_gaps, gaps_from_removal, salvage
from .file_names import SUFFIX as SUFFIX  # noqa: PLC0414  re-exported
from .file_names import find_in_folder
from .flow_style import flow
from .linux_states import expand_linux_states
from .missing_files import describe_missing
from .model import Scenario, Variant, VariantRole
from .node_groups import keep_deletions, split_changed_groups
from .profiles import Profile, is_file, read_profile
from .sections.expectations import Expectation
from .source import (
    APPENDED,
    FilePosition,
    Mapping,
    Node,
    Scalar,
    closest,
    find,
    merge,
    parse,
    path_of,
    put,
    read,
    to_data,
)
from .vlans import map_values, with_vlans_as_mappings

BASE = "base"
"""The name of the implicit variant in a file that defines no variants."""

_NOT_INHERITED = frozenset({"about", "role", "expect"})
"""The keys of a fault variant that do not apply to its fixes."""

_VARIANTS: TypeAdapter[Variant] = TypeAdapter(Variant)
Change = Callable[[Mapping], Mapping]
"""A function that transforms a scenario's tree."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LoadedVariant:
    """A scenario variant merged over the base scenario.

    ``tree`` is the YAML tree, which holds the file position of each value.
    """

    file: Path
    name: str
    role: VariantRole | None
    about: str
    scenario: Scenario
    tree: Mapping
    written: Mapping
    """The variant's YAML tree before the topology reference was expanded."""
    profiles: dict[str, Profile] = field(default_factory=dict)
    """The user's custom profiles, keyed by their paths as written. Unreadable profiles are omitted.

    An entry whose key is the name of a built-in profile replaces that profile.
    """
    warnings: tuple[Problem, ...] = ()
    """Warnings that result from comparing the variants with each other."""
    faults: tuple[LoadedVariant, ...] = field(default=(), compare=False, repr=False)
    """For a fix, the fault that it names with ``fixes``, or else all fault variants of its file."""
    fixes: str = ""
    """The name of the fault variant onto which this variant was merged, if any."""
    change: Node | None = field(default=None, compare=False, repr=False)
    """The variant's own entry in ``variants``."""
    doubts: ValidationGaps | None = None
    """The checks that are unreliable for this variant, or None if the variant is structurally valid.

    If the variant is invalid, the invalid parts were removed so that the rest could be checked. Such a
    variant is never run.
    """

    def with_profiles(self, profiles: abc.Mapping[str, Profile]) -> LoadedVariant:
        """Return the variant with the given profiles in place of those that its switches refer to."""
        return replace(self, profiles={**self.profiles, **profiles})

    def where(self, loc: Sequence[str | int], *, key: bool = False) -> FilePosition:
        """Return the file position of the value at ``loc``, or of its key if ``key`` is true.

        If the value does not exist, return the position of its nearest existing ancestor.
        """
        return find(self.tree, loc, key=key)

    def text(self, loc: Sequence[str | int], *, leave_out: frozenset[str] = frozenset()) -> str:
        """Return the source text of the value at ``loc`` on one line. Raises KeyError if it is missing."""
        node: Node | None = self.tree
        for part in loc:
            match node:
                case Mapping():
                    node = node.get(str(part))
                case Scalar() | None:
                    node = None
                case _:
                    node = node.items[part] if isinstance(part, int) and part < len(node.items) else None
        if node is None:
            raise KeyError(tuple(loc))
        return flow(node, leave_out=leave_out)


@dataclass(frozen=True, slots=True, kw_only=True)
class LoadedFile:
    """A scenario file with all of its variants, in file order."""

    file: Path
    title: str
    variants: tuple[LoadedVariant, ...]

    def variant(self, name: str) -> LoadedVariant:
        """Return a variant by name. Raises KeyError if it does not exist."""
        for variant in self.variants:
            if variant.name == name:
                return variant
        raise KeyError(name)


def load(path: Path, *, text: str | None = None) -> LoadedFile:
    """Load all variants of a file. Raises ScenarioError listing each structural error once.

    If ``text`` is given, it is used as the content of the file, which does not have to exist.
    """
    loaded, problems = examine(path, text=text)
    if problems:
        raise ScenarioError(problems)
    return loaded


def examine(path: Path, *, text: str | None = None) -> tuple[LoadedFile, tuple[Problem, ...]]:
    """Load all variants of a file, and return them with any structural errors.

    Invalid parts are removed from the variants. Raises ScenarioError if nothing usable remains.
    """
    tree = read(path) if text is None else parse(text, path)
    if not isinstance(tree, Mapping):
        raise ScenarioError(
            (tree.where.problem('a scenario file must be a mapping with keys such as "scenario: title"'),)
        )
    problems: list[Problem] = []
    variants: list[LoadedVariant] = []
    for merged in _merged(tree, problems):
        variant = _variant(path, merged.name, merged.tree, merged.doubts, problems)
        if variant is not None:
            variants.append(replace(variant, fixes=merged.fixes, change=merged.change))
    if not variants:
        raise ScenarioError(tuple(problems))
    if problems:  # a variant can mask an error in its base, but cannot restore what the error removed
        hidden = find_validation_gaps(_without(tree, frozenset({"variants"})))
        if hidden != ValidationGaps():
            variants = [
                replace(variant, doubts=(variant.doubts or ValidationGaps()) | hidden) for variant in variants
            ]
    else:
        variants = _with_faults(_with_warnings(tree, variants))
    loaded = LoadedFile(file=path, title=variants[0].scenario.scenario, variants=tuple(variants))
    return loaded, tuple(problems)


def _with_faults(variants: list[LoadedVariant]) -> list[LoadedVariant]:
    faults = tuple(variant for variant in variants if variant.role is VariantRole.FAULT)
    linked = []
    for variant in variants:
        if variant.role is VariantRole.FIX:
            own_faults = tuple(fault for fault in faults if variant.fixes in {"", fault.name})
            linked.append(replace(variant, faults=own_faults))
        else:
            linked.append(variant)
    return linked


def _with_warnings(tree: Mapping, variants: list[LoadedVariant]) -> list[LoadedVariant]:
    found = dict(find_indistinguishable_fixes([(variant.name, variant.scenario) for variant in variants]))
    return [
        replace(
            variant, warnings=(find(tree, ("variants", variant.name), key=True).problem(found[variant.name]),)
        )
        if variant.name in found
        else variant
        for variant in variants
    ]


def revise_variant(variant: LoadedVariant, *, early: Change, late: Change) -> LoadedVariant:
    """Return the variant with programmatic changes applied and validated as if they were in the file.

    ``early`` transforms the YAML tree before the topology is expanded, and ``late`` transforms the tree
    afterwards. Raises ScenarioError listing all structural errors, at the positions stored in the new tree
    nodes.
    """
    problems: list[Problem] = []
    result = _variant(variant.file, variant.name, early(variant.written), None, problems, late)
    if problems or result is None:
        raise ScenarioError(tuple(problems))
    result = result.with_profiles(variant.profiles)
    return replace(result, faults=variant.faults, fixes=variant.fixes, change=variant.change)


def files(paths: Iterable[Path]) -> tuple[Path, ...]:
    """Return the scenario files in ``paths``, searching folders, sorted and without duplicates.

    An explicitly listed file is included regardless of its name. Raises ScenarioError if a path does not
    exist.
    """
    found: dict[Path, Path] = {}
    problems: list[Problem] = []
    for path in paths:
        if path.is_dir():
            found.update((file.absolute(), file) for file in find_in_folder(path))
        elif path.exists():
            found[path.absolute()] = path
        else:
            problems.append(Problem(file=path, line=1, column=1, message=describe_missing(path)))
    if problems:
        raise ScenarioError(tuple(problems))
    return tuple(sorted(found.values()))


@dataclass(frozen=True, slots=True, kw_only=True)
class _MergedVariant:
    """A variant's YAML tree before topology expansion, and the checks that errors have made unreliable."""

    name: str
    tree: Mapping
    doubts: ValidationGaps | None = None
    fixes: str = ""
    change: Node | None = None


def _merged(tree: Mapping, problems: list[Problem]) -> list[_MergedVariant]:
    """Merge each variant over the base scenario, or over the fault that it fixes."""
    base = _without(tree, frozenset({"variants"}))
    variants = tree.get("variants")
    if variants is None or (isinstance(variants, Scalar) and variants.value is None):
        return [_MergedVariant(name=BASE, tree=base)]
    if not isinstance(variants, Mapping):
        problems.append(
            variants.where.problem('"variants" must be a mapping from each variant\'s name to its changes')
        )
        return [_MergedVariant(name=BASE, tree=base, doubts=_all_section_gaps(base))]
    if not variants.entries:
        return [_MergedVariant(name=BASE, tree=base)]
    merged: dict[str, _MergedVariant] = {}
    for key, change in variants.entries:
        problems.extend(_name_errors(key))
        sound, wrong = _validate_change(change, problems)
        doubts = None if wrong is None else _variant_gaps(base, change, wrong)
        if wrong is not None and "fixes" in wrong:
            doubts = _all_section_gaps(base)
        result = _merge_over(base, sound)
        merged[key.text] = _MergedVariant(name=key.text, tree=result, doubts=doubts, change=sound)
    return [_merged_onto_fault(variant, merged, base, problems) for variant in merged.values()]


def _merged_onto_fault(
    variant: _MergedVariant, variants: dict[str, _MergedVariant], base: Mapping, problems: list[Problem]
) -> _MergedVariant:
    """Merge a variant over the fault that its ``fixes`` key names. Any other variant is unchanged."""
    change = variant.change
    if not isinstance(change, Mapping) or not isinstance(target := change.get("fixes"), Scalar):
        return variant
    if target.value is None:
        return variant
    change = _without(change, frozenset({"fixes"}))
    if (problem := _find_link_error(change, target, variants)) is not None:
        problems.append(problem)
        return replace(variant, tree=_merge_over(base, change), doubts=_all_section_gaps(base))
    fault = variants[target.text]
    inherited = base
    if isinstance(fault.change, Mapping):
        inherited = _merge_over(base, _without(fault.change, _NOT_INHERITED))
    role = replace(target, value=VariantRole.FIX.value, text=VariantRole.FIX.value)
    tree = _merge_over(inherited, put(change, ("role",), role))
    doubts = variant.doubts
    if fault.doubts is not None:
        doubts = fault.doubts | (doubts or ValidationGaps())
    return replace(variant, tree=tree, doubts=doubts, fixes=fault.name, change=change)


def _find_link_error(fix: Mapping, target: Scalar, variants: dict[str, _MergedVariant]) -> Problem | None:
    """Return the error in a variant's ``fixes`` key, whose value is ``target``, if there is one."""
    role = fix.get("role")
    if isinstance(role, Scalar) and role.value not in {None, VariantRole.FIX}:
        return role.where.problem(f'a variant with "fixes" is a fix; remove "role: {role.text}"')
    if target.text not in variants:
        hint = closest(target.text, variants) or f"; the variants are {', '.join(variants)}"
        return target.where.problem(f'unknown variant "{target.text}"{hint}')
    fault = variants[target.text]
    if fault.tree.get("fixes") is not None:
        return target.where.problem(f'{fault.name} is a fix; name a variant that has "role: fault"')
    role = fault.tree.get("role")
    if not isinstance(role, Scalar) or role.value != VariantRole.FAULT:
        return target.where.problem(f'{fault.name} is not a fault variant; add "role: fault" to it')
    return None


def _merge_over(base: Mapping, change: Node) -> Mapping:
    result = merge(base, _normalise(change), append=APPENDED)
    if not isinstance(result, Mapping):
        raise AssertionError("expected the result of merging two mappings to be a mapping")
    network = change.get("network") if isinstance(change, Mapping) else None
    return keep_deletions(result, base.get("network"), network)


def _variant_gaps(base: Mapping, change: Node, wrong: tuple[str, ...]) -> ValidationGaps:
    """Return the checks that become unreliable when a variant's invalid keys are removed."""
    if not isinstance(change, Mapping):
        return _all_section_gaps(base)
    doubts = ValidationGaps()
    for name in wrong:
        doubts |= gaps_from_removal(_merge_over(base, change), (name,))
    return doubts


def _all_section_gaps(tree: Mapping) -> ValidationGaps:
    """Mark the validation checks of all scenario sections as unreliable.

    This is needed for an invalid variant, which may have been meant to change any section.
    """
    doubts = ValidationGaps()
    for section in ("network", "traffic", "timeline"):
        doubts |= gaps_from_removal(tree, (section,))
    return doubts


def _name_errors(key: Scalar) -> tuple[Problem, ...]:
    bare = key.text.replace("-", "").replace("_", "")
    if key.text.isascii() and key.text[:1].isalpha() and bare.isalnum():
        return ()
    return (
        key.where.problem(
            f'"{key.text}" is not a valid name; start with a letter and use only letters, digits, "-" and "_"'
        ),
    )


def _validate_change(change: Node, problems: list[Problem]) -> tuple[Node, tuple[str, ...] | None]:
    """Validate a variant before it is merged over the base scenario.

    Return the variant without its invalid keys, and the names of those keys. A key is invalid if it is
    unknown or its value has the wrong type. For a valid variant, None is returned in place of the names.
    """
    if isinstance(change, Scalar) and change.value is None:
        return change, None
    present = change
    if isinstance(change, Mapping):  # a null deletes the base's value, whatever its type
        nulls = {k.text for k, v in change.entries if isinstance(v, Scalar) and v.value is None}
        present = _without(change, frozenset(nulls & set(Variant.model_fields)))
    try:
        _VARIANTS.validate_python(to_data(present))
    except ValidationError as error:
        problems.extend(validation_errors.problems(error, change, Variant))
        if not isinstance(change, Mapping):
            return Mapping(entries=(), where=change.where), ()
        keys = (str(part) for detail in error.errors() for part in path_of(change, detail["loc"])[:1])
        wrong = tuple(dict.fromkeys(keys))
        return _without(change, frozenset(wrong)), wrong
    return change, None


def _identity(tree: Mapping) -> Mapping:
    return tree


def _variant(
    path: Path,
    name: str,
    merged: Mapping,
    doubts: ValidationGaps | None,
    problems: list[Problem],
    change: Change = _identity,
) -> LoadedVariant | None:
    """Load a variant, or its valid parts, and append structural errors to ``problems``.

    Return None if nothing usable remains.
    """
    tree = merged
    use = merged.get("topology")
    if use is not None:
        try:
            tree = _with_network(merged, with_vlans_as_mappings(topology.network(use, path)))
        except ScenarioError as error:
            problems.extend(error.problems)
            tree = _without(merged, frozenset({"topology"}))
            doubts = (doubts or ValidationGaps()) | NO_NETWORK
    # A change edits the expanded commands, and it can add steps that name a state.
    tree = change(expand_linux_states(split_changed_groups(tree), []))
    tree = expand_linux_states(tree, problems)
    scenario = _check(tree, problems)
    if scenario is None:
        rest = salvage(tree, doubts or ValidationGaps())
        if rest is None:
            return None
        scenario, tree, doubts = rest.scenario, rest.tree, rest.doubts
    return LoadedVariant(
        file=path,
        name=name,
        role=scenario.role,
        about=scenario.about,
        scenario=scenario,
        tree=tree,
        written=merged,
        profiles=_custom_profiles(path, scenario, tree, problems),
        doubts=doubts,
    )


def _custom_profiles(
    path: Path, scenario: Scenario, tree: Mapping, problems: list[Problem]
) -> dict[str, Profile]:
    """Read the custom profiles, whose paths are relative to the scenario. Errors go to ``problems``."""
    found: dict[str, Profile] = {}
    sections = (("switches", scenario.network.switches), ("bridges", scenario.network.bridges))
    for section, switches in sections:
        for name, switch in switches.items():
            written = switch.profile
            if not is_file(written) or written in found:
                continue
            file = path.parent / written
            if "\0" in written or not file.is_file():
                place = find(tree, ("network", section, name, "profile"))
                problems.append(place.problem(f'the profile file "{written}" does not exist'))
                continue
            try:
                found[written] = read_profile(topology.display_path(file))
            except ScenarioError as error:
                problems.extend(error.problems)
    return found


def _check(tree: Mapping, problems: list[Problem]) -> Scenario | None:
    try:
        return Scenario.model_validate(to_data(tree))
    except ValidationError as error:
        problems.extend(validation_errors.problems(error, tree, Scenario))
        return None


def _with_network(tree: Mapping, base: Node) -> Mapping:
    """Merge a scenario's ``network`` section over the network from its topology file.

    The ``topology`` key is kept for display.
    """
    own = tree.get("network")
    if own is not None and not isinstance(own, Mapping):
        return tree
    joined = base if own is None else merge(base, own, append=frozenset())
    key = tree.key("network") or Scalar(value="network", text="network", where=base.where)
    rest = tuple((k, v) for k, v in tree.entries if k.text != "network")
    return keep_deletions(Mapping(entries=(*rest, (key, joined)), where=tree.where), base, own)


def _normalise(node: Node) -> Node:
    """Expand the shorthand for the topology and for VLAN lists to mappings, in a scenario or variant."""
    return map_values(node, _long_form)


def _long_form(key: str, value: Node) -> Node:
    match key:
        case "topology" if not _is_null(value):
            return topology.use_as_mapping(value)
        case "network":
            return with_vlans_as_mappings(value)
        case _:
            return value


def _is_null(node: Node) -> bool:
    return isinstance(node, Scalar) and node.value is None


def _without(tree: Mapping, names: frozenset[str]) -> Mapping:
    """Return the YAML tree without the given top-level keys, and with topology shorthand expanded."""
    normal = _normalise(tree)
    if not isinstance(normal, Mapping):
        raise AssertionError("expected the transformed tree to be a mapping")
    entries = tuple((key, value) for key, value in normal.entries if key.text not in names)
    return Mapping(entries=entries, where=tree.where)


# Check that a scenario's expectations distinguish its fault variants from its fix variants.
#
# A fault variant expects the symptom, and the corresponding fix variant expects the opposite. If both have
# the same expectations, either both variants pass or one variant always fails, and the scenario proves
# nothing.


def find_indistinguishable_fixes(variants: Sequence[tuple[str, Scenario]]) -> Iterator[tuple[str, str]]:
    """Yield (variant name, warning) for each fix variant that has the same expectations as a
    fault variant.
    """
    faults = [
        (name, _expected(scenario)) for name, scenario in variants if scenario.role is VariantRole.FAULT
    ]
    for name, scenario in variants:
        if scenario.role is not VariantRole.FIX or not scenario.expect:
            continue
        same = next((fault for fault, expected in faults if expected == _expected(scenario)), None)
        if same is not None:
            message = (
                f"the fix variant {name} has the same expectations as the fault variant {same}, so this "
                "file cannot distinguish them; add an expectation to each variant that holds only for that "
                "variant"
            )
            yield name, message


def _expected(scenario: Scenario) -> tuple[Expectation, ...]:
    """Return the expectations with their ``why`` text removed."""
    return tuple(expectation.model_copy(update={"why": None}) for expectation in scenario.expect)
