"""Load scenario files: validate their variants, expand topologies and locate all errors.

This is the package's entry point for reading files. It validates only the structure. Names are resolved
during planning, which uses the positions in ``LoadedVariant.tree`` to report errors.
"""

from collections import abc
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from pydantic import ValidationError

from _mcast.assumptions import Assumption, AssumptionCode
from ..errors import Problem, ScenarioError
from . import topology, validation_errors
from .error_recovery import NO_NETWORK, ValidationGaps, find_validation_gaps, salvage
from .file_names import find_in_folder
from .flow_style import flow
from .linux_states import expand_linux_states
from .list_edits import edit_network
from .missing_files import describe_missing
from .model import Scenario, VariantRole
from .node_groups import keep_deletions, split_changed_groups
from .profiles import Profile, is_file, read_profile
from .sections.bonds import USUAL_CASE, BondCase
from .sections.expectations import Expectation
from .source import FilePosition, Mapping, Node, Scalar, find, merge, node_at, parse, read, to_data
from .variant_merging import merge_variants, without_keys
from .vlans import with_vlans_as_mappings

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
    bond_case: BondCase = USUAL_CASE

    def with_profiles(self, profiles: abc.Mapping[str, Profile]) -> LoadedVariant:
        """Return the variant with the given profiles in place of those that its switches refer to."""
        return replace(self, profiles={**self.profiles, **profiles})

    def where(self, loc: Sequence[str | int], *, key: bool = False) -> FilePosition:
        """Return the file position of the value at ``loc``, or of its key if ``key`` is true.

        If the value does not exist, return the position of its nearest existing ancestor.
        """
        return find(self.tree, loc, key=key)

    def assumption_at(
        self, loc: Sequence[str | int], code: AssumptionCode, reason: str, text: str = "", **parameters: str
    ) -> Assumption:
        """Return an assumption that cites the line of the key at ``loc``."""
        where = self.where(loc, key=True)
        return code.assumption(file=str(where.file), line=where.line, reason=reason, text=text, **parameters)

    def text(self, loc: Sequence[str | int], *, leave_out: frozenset[str] = frozenset()) -> str:
        """Return the source text of the value at ``loc`` on one line. Raises KeyError if it is missing."""
        node = node_at(self.tree, *loc)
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
    for merged in merge_variants(tree, problems):
        variant = _variant(path, merged.name, merged.tree, merged.doubts, problems)
        if variant is not None:
            variants.append(replace(variant, fixes=merged.fixes, change=merged.change))
    if not variants:
        raise ScenarioError(tuple(problems))
    if problems:  # a variant can mask an error in its base, but cannot restore what the error removed
        hidden = find_validation_gaps(without_keys(tree, frozenset({"variants"})))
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
    result = replace(result.with_profiles(variant.profiles), bond_case=variant.bond_case)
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
            tree = without_keys(merged, frozenset({"topology"}))
            doubts = (doubts or ValidationGaps()) | NO_NETWORK
    edit_errors: list[Problem] = []
    tree = edit_network(split_changed_groups(tree, edit_errors), edit_errors)
    if edit_errors and (doubts is None or "network" not in doubts.touched):
        problems.extend(edit_errors)
        doubts = (doubts or ValidationGaps()) | NO_NETWORK
    # A change edits the expanded commands, and it can add steps that name a state.
    tree = change(expand_linux_states(tree, []))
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
