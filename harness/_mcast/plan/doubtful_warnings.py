"""Add warnings to a plan, and separate those that put a pass in doubt."""

from collections.abc import Iterable
from dataclasses import replace

from ..assumptions import AssumptionCode
from ..scenario.loader import LoadedVariant
from ..verdict.counterexamples import as_counterexample
from .resolve.names import DoubtfulWarning, StrictWarning
from .settings.firewall import PlanWarning
from .types.model import Plan


def with_warnings(plan: Plan, variant: LoadedVariant, found: Iterable[PlanWarning]) -> Plan:
    """Return the plan with further warnings, whose locations refer to ``variant``."""
    warnings, doubtful = list(plan.warnings), list(plan.doubtful_warnings)
    for warning in found:
        loc, message = warning
        where = variant.where(loc)
        warnings.append(where.problem(message))
        if isinstance(warning, DoubtfulWarning):
            doubt = AssumptionCode.SCENARIO_WARNING.assumption(
                file=str(where.file), line=where.line, reason=message, key=".".join(map(str, loc))
            )
            doubtful.append(doubt if isinstance(warning, StrictWarning) else as_counterexample(doubt))
    return replace(
        plan, warnings=tuple(dict.fromkeys(warnings)), doubtful_warnings=tuple(dict.fromkeys(doubtful))
    )
