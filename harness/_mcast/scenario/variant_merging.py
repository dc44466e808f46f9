"""Merge each variant of a scenario file over the base scenario, or over the fault that it fixes."""

from dataclasses import dataclass, replace

from pydantic import TypeAdapter, ValidationError

from ..errors import Problem
from . import topology, validation_errors
from .error_recovery import ValidationGaps, gaps_from_removal
from .list_edits import edit_timeline
from .model import Variant, VariantRole
from .node_groups import keep_deletions
from .source import (
    APPENDED,
    Mapping,
    Node,
    Scalar,
    Sequence,
    closest,
    is_null,
    merge,
    node_at,
    path_of,
    put,
    to_data,
)
from .vlans import map_values, with_vlans_as_mappings

BASE = "base"
"""The name of the implicit variant in a file that defines no variants."""

_NOT_INHERITED = frozenset({"about", "role", "expect"})
"""The keys of a fault variant that do not apply to its fixes."""

_VARIANTS: TypeAdapter[Variant] = TypeAdapter(Variant)


@dataclass(frozen=True, slots=True, kw_only=True)
class MergedVariant:
    """A variant's YAML tree before topology expansion, and the checks that errors have made unreliable."""

    name: str
    tree: Mapping
    doubts: ValidationGaps | None = None
    fixes: str = ""
    change: Node | None = None


def merge_variants(tree: Mapping, problems: list[Problem]) -> list[MergedVariant]:
    """Merge each variant over the base scenario, or over the fault that it fixes."""
    base = without_keys(tree, frozenset({"variants"}))
    variants = tree.get("variants")
    if variants is None or is_null(variants) or (isinstance(variants, Mapping) and not variants.entries):
        return [_with_edited_timeline(MergedVariant(name=BASE, tree=base), problems)]
    if not isinstance(variants, Mapping):
        problems.append(
            variants.where.problem('"variants" must be a mapping from each variant\'s name to its changes')
        )
        return [MergedVariant(name=BASE, tree=base, doubts=_all_section_gaps(base))]
    merged: dict[str, MergedVariant] = {}
    for key, change in variants.entries:
        problems.extend(_name_errors(key))
        sound, wrong = _validate_change(change, problems)
        doubts = None if wrong is None else _variant_gaps(base, change, wrong)
        if wrong is not None and "fixes" in wrong:
            doubts = _all_section_gaps(base)
        result = _keep_base_steps(merge_over(base, sound), base)
        merged[key.text] = MergedVariant(name=key.text, tree=result, doubts=doubts, change=sound)
    linked = [_merged_onto_fault(variant, merged, base, problems) for variant in merged.values()]
    return [_with_edited_timeline(variant, problems) for variant in linked]


def _with_edited_timeline(variant: MergedVariant, problems: list[Problem]) -> MergedVariant:
    """Apply the edits in a variant's timeline. Errors are appended to ``problems``."""
    errors: list[Problem] = []
    tree = edit_timeline(variant.tree, errors)
    doubts = variant.doubts
    # If a part of the timeline was invalid and has been left out, the missing step may be in that part.
    if errors and (doubts is None or "timeline" not in doubts.touched):
        problems.extend(errors)
        doubts = (doubts or ValidationGaps()) | gaps_from_removal(tree, ("timeline",))
    return replace(variant, tree=tree, doubts=doubts)


def _keep_base_steps(tree: Mapping, base: Mapping) -> Mapping:
    """Restore the base's steps in a fix that has ``timeline: null``, which removes only the fault's steps."""
    role = tree.get("role")
    steps = base.get("timeline")
    is_fix = isinstance(role, Scalar) and role.value == VariantRole.FIX
    if not is_fix or not isinstance(steps, Sequence) or tree.get("timeline") is not None:
        return tree
    return put(tree, ("timeline",), steps)


def _merged_onto_fault(
    variant: MergedVariant, variants: dict[str, MergedVariant], base: Mapping, problems: list[Problem]
) -> MergedVariant:
    """Merge a variant over the fault that its ``fixes`` key names. Any other variant is unchanged."""
    change = variant.change
    if not isinstance(change, Mapping) or not isinstance(target := change.get("fixes"), Scalar):
        return variant
    if target.value is None:
        return variant
    change = without_keys(change, frozenset({"fixes"}))
    if (problem := _find_link_error(change, target, variants)) is not None:
        problems.append(problem)
        return replace(variant, tree=merge_over(base, change), doubts=_all_section_gaps(base))
    fault = variants[target.text]
    inherited = base
    if isinstance(fault.change, Mapping):
        inherited = merge_over(base, without_keys(fault.change, _NOT_INHERITED))
    role = replace(target, value=VariantRole.FIX.value, text=VariantRole.FIX.value)
    tree = merge_over(inherited, put(change, ("role",), role))
    if is_null(change.get("timeline")):
        tree = _keep_base_steps(tree, base)
    doubts = variant.doubts
    if fault.doubts is not None:
        doubts = fault.doubts | (doubts or ValidationGaps())
    return replace(variant, tree=tree, doubts=doubts, fixes=fault.name, change=change)


def _find_link_error(fix: Mapping, target: Scalar, variants: dict[str, MergedVariant]) -> Problem | None:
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


def merge_over(base: Mapping, change: Node) -> Mapping:
    """Merge a variant's entry over the YAML tree of a scenario."""
    result = merge(base, map_values(change, _long_form), append=APPENDED)
    if not isinstance(result, Mapping):
        raise AssertionError("expected the result of merging two mappings to be a mapping")
    return keep_deletions(result, base.get("network"), node_at(change, "network"))


def _variant_gaps(base: Mapping, change: Node, wrong: tuple[str, ...]) -> ValidationGaps:
    """Return the checks that become unreliable when a variant's invalid keys are removed."""
    if not isinstance(change, Mapping):
        return _all_section_gaps(base)
    doubts = ValidationGaps()
    for name in wrong:
        doubts |= gaps_from_removal(merge_over(base, change), (name,))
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
    if is_null(change):
        return change, None
    present = change
    if isinstance(change, Mapping):  # a null deletes the base's value, whatever its type
        nulls = {k.text for k, v in change.entries if is_null(v)}
        present = without_keys(change, frozenset(nulls & set(Variant.model_fields)))
    try:
        _VARIANTS.validate_python(to_data(present))
    except ValidationError as error:
        problems.extend(validation_errors.problems(error, change, Variant))
        if not isinstance(change, Mapping):
            return Mapping(entries=(), where=change.where), ()
        keys = (str(part) for detail in error.errors() for part in path_of(change, detail["loc"])[:1])
        wrong = tuple(dict.fromkeys(keys))
        return without_keys(change, frozenset(wrong)), wrong
    return change, None


def _long_form(key: str, value: Node) -> Node:
    """Expand the shorthand for the topology and for VLAN lists to mappings, in a scenario or variant."""
    match key:
        case "topology" if not is_null(value):
            return topology.use_as_mapping(value)
        case "network":
            return with_vlans_as_mappings(value)
        case _:
            return value


def without_keys(tree: Mapping, names: frozenset[str]) -> Mapping:
    """Return the YAML tree without the given top-level keys, and with topology shorthand expanded."""
    kept = ((key, _long_form(key.text, value)) for key, value in tree.entries if key.text not in names)
    return Mapping(entries=tuple(kept), where=tree.where)
