"""Find the diagnosed causes that the model's network does not contain.

One fault can produce the whole symptom, so a match does not show that the model contains the other faults.
"""

from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from ..diagnosis.cause_types import Cause
from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.ranking import DAEMON_EXITS
from .forecast import depends_on_snooping
from .presentation.content import ReproductionStatus
from .proposals import ChosenFix
from .reading import Reading
from .simulation import Simulation


def with_omitted_causes(simulation: Simulation, reading: Reading) -> Simulation:
    """Reduce a reproduction to a partial one if a probable cause lies outside the imported configuration."""
    omitted = [cause for cause in _unrepaired_causes(simulation, reading) if cause.key not in MODELLED_CAUSES]
    if not omitted or not simulation.shows_symptom:
        return simulation
    titles = "; ".join(cause.title for cause in omitted)
    reproduction = replace(
        simulation.reproduction,
        status=ReproductionStatus.PARTLY_REPRODUCED,
        text=f"The model also fails, but this prediction omits a probable cause: {titles}.",
    )
    return replace(simulation, reproduction=reproduction, is_only_late=False, is_only_symmetric=False)


def unfixed_faults(simulation: Simulation, reading: Reading, fix: ChosenFix) -> list[str]:
    """Describe the faults that a fix leaves. A network that is healthy with the fix cannot contain them."""
    faults: list[str] = []
    claimed: list[Cause] = []
    for part in fix.parts:
        faults += part.fix.remaining
        claimed += part.causes
    # A part that was derived from the needs does not name the cause that it removes.
    has_unnamed_cause = not all(part.causes for part in fix.parts)
    for cause in _unrepaired_causes(simulation, reading):
        if cause.kind.multicast_only and _assumes_unicast(simulation):
            continue  # The scenario lists that assumption, under which this cause is harmless.
        is_listed = any(text.endswith(cause.kind.remedy) for text in fix.report.remaining)
        may_be_fixed = cause in claimed or cause.key in MODELLED_CAUSES or has_unnamed_cause
        if is_listed or not may_be_fixed:
            faults.append(cause.title)
    return faults


def _assumes_unicast(simulation: Simulation) -> bool:
    """Return whether the model shows the symptom with a guessed transport that needs no multicast."""
    plan = simulation.plan
    if plan is None or not simulation.shows_symptom or depends_on_snooping(plan):
        return False
    return any(entry.code is AssumptionCode.TRANSPORT for entry in plan.assumptions)


def _unrepaired_causes(simulation: Simulation, reading: Reading) -> list[Cause]:
    """Return the probable causes that the model's fix does not remove. An exited daemon is an effect."""
    causes = []
    for cause in reading.probable_causes:
        is_repaired = simulation.repair is not None and simulation.repair.removes(cause.key)
        if cause.key not in DAEMON_EXITS and not is_repaired:
            causes.append(cause)
    return causes
