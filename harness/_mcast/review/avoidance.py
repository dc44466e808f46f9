"""Find the changes with which a fix may avoid its fault instead of repairing it."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.fix_difference import Difference, deleted_hosts
from _mcast.plan.replaced_values import is_editable
from _mcast.plan.traffic_changes import find_lost_participants, find_reductions
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.verdict.counterexamples import as_counterexample
from .variations import Variations


def find_unnamed_removals(
    variations: Variations, fault: str, differences: Sequence[Difference]
) -> Iterator[Assumption]:
    """Yield an assumption for each value of a fix that discards a part of its fault without naming it.

    The assumption is a counterexample if the fix has another change, and fails with that part.
    Raises KeyboardInterrupt.
    """
    fix = variations.variant.name
    has_other_change = len(differences) != 1 or not differences[0].only_omits
    for difference in differences:
        if difference.where is None:
            continue
        remedy = "repeat what should remain, or remove a key with null"
        if is_editable(difference.path):
            remedy = 'change single items with "add", "remove" or "replace"'
        reason = (
            f"the fix {fix} replaces {difference.key}, and so discards {difference.lost} from the fault "
            f"{fault}; {remedy}"
        )
        finding = AssumptionCode.UNNAMED_REMOVAL.assumption(
            file=str(difference.where.file),
            line=difference.where.line,
            reason=reason,
            fix=fix,
            key=difference.key,
            lost=difference.lost,
        )
        line = variations.failing_line(dict(difference.restored)) if has_other_change else None
        yield _with_failure(finding, line, "the discarded part")


def find_reduced_traffic(
    variations: Variations,
    fault_variant: LoadedVariant,
    fault: Plan,
    differences: Iterable[Difference],
    *,
    counts_hosts: bool,
) -> Iterator[Assumption]:
    """Yield an assumption for each quantity that a fix lowers in the traffic with which it is checked.

    The assumption is a counterexample if the fix has another change, and fails with the traffic of the fault.
    Raises KeyboardInterrupt.
    """
    variant, fix = variations.variant, variations.plan
    has_other_change = any(difference.path[0] != "traffic" for difference in differences)
    reductions = list(find_reductions(fix, fault))
    if counts_hosts:
        reductions += find_lost_participants(fix, fault, deleted_hosts(variant))
    for item in reductions:
        reason = (
            f"the fix {fix.variant} lowers the {item.quantity} of {item.name} from {item.in_fault:g} to "
            f"{item.in_fix:g}, so it may only avoid the fault {fault.variant}; keep the traffic of the "
            "fault, or accept this warning if your application will make the same change"
        )
        finding = variant.assumption_at(
            ("traffic", item.name),
            AssumptionCode.REDUCED_TRAFFIC,
            reason,
            fix=fix.variant,
            traffic=item.name,
            quantity=item.quantity,
            value=f"{item.in_fix:g}",
        )
        traffic = fault_variant.tree.get("traffic")
        line = variations.failing_line({("traffic",): traffic}) if traffic and has_other_change else None
        yield _with_failure(finding, line, "the traffic of the fault")


def _with_failure(finding: Assumption, line: int | None, restored: str) -> Assumption:
    """Turn a finding into a counterexample if the expectation at ``line`` fails with a restored value."""
    if line is None:
        return finding
    return as_counterexample(replace(finding, reason=f"{finding.reason}; with {restored}, line {line} fails"))
