"""Find the changes with which a fix may avoid its fault instead of repairing it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.fix_difference import Difference, deleted_hosts
from _mcast.plan.replaced_values import is_editable
from _mcast.plan.traffic_changes import find_lost_participants, find_reductions
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant


def find_unnamed_removals(fix: str, fault: str, differences: Iterable[Difference]) -> Iterator[Assumption]:
    """Yield an assumption for each value of a fix that discards a part of its fault without naming it."""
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
        yield AssumptionCode.UNNAMED_REMOVAL.assumption(
            file=str(difference.where.file),
            line=difference.where.line,
            reason=reason,
            fix=fix,
            key=difference.key,
            lost=difference.lost,
        )


def find_reduced_traffic(
    variant: LoadedVariant, fix: Plan, fault: Plan, *, counts_hosts: bool
) -> Iterator[Assumption]:
    """Yield an assumption for each quantity that a fix lowers in the traffic with which it is checked."""
    reductions = list(find_reductions(fix, fault))
    if counts_hosts:
        reductions += find_lost_participants(fix, fault, deleted_hosts(variant))
    for item in reductions:
        where = variant.where(("traffic", item.name), key=True)
        reason = (
            f"the fix {fix.variant} lowers the {item.quantity} of {item.name} from {item.in_fault:g} to "
            f"{item.in_fix:g}, so it may only avoid the fault {fault.variant}; keep the traffic of the "
            "fault, or accept this warning if your application will make the same change"
        )
        yield AssumptionCode.REDUCED_TRAFFIC.assumption(
            file=str(where.file),
            line=where.line,
            reason=reason,
            fix=fix.variant,
            traffic=item.name,
            quantity=item.quantity,
            value=f"{item.in_fix:g}",
        )
