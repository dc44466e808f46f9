"""Whether a run is made again: what this machine can have decided is no verdict on a scenario.

A run in which something was late or lost, and which did not end as expected, is made once more: in virtual
time, where nothing is ever late, if this machine has a kernel for that. Else it has the machine for itself,
and is slower: then the same lateness is less of the customer's time. What still depends on it then is
inconclusive (``verdicts.judge``).
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from multicast_harness.comparison.model import Agreement
from multicast_harness.errors import ExitCode, HarnessError
from multicast_harness.plan.corosync import PlanCorosync
from multicast_harness.plan.model import Plan
from multicast_harness.plan.tools import Made
from multicast_harness.run import load
from multicast_harness.run.backends import DEFAULT, VIRTUAL, create
from multicast_harness.run.outcome import Outcome
from multicast_harness.run.session import RunRequest
from multicast_harness.verdicts.judge import Status

MOST_REPETITIONS = 2
"""In this machine's time. In virtual time one says it all."""
SLOWER = 4.0
"""By how much a repetition is slower than the run before it ..."""
LONGEST_S = 120.0
"""... unless its scenario would then take longer than this."""
COMPUTED_DELIVERIES = 1_000_000.0
"""These take a minute or two to compute; a run of more is repeated in this machine's time."""


def again_if_spoilt(
    request: RunRequest, outcome: Outcome, earlier: Sequence[Outcome] = ()
) -> RunRequest | None:
    """Return the run that is to follow this one, which followed ``earlier`` ones; None if it counts."""
    if request.backend.partition(":")[0] == VIRTUAL:
        if not earlier or outcome.error is None or outcome.interrupted:
            return None
        first = earlier[0]  # that kernel does not work here: then as if there were none
        return _alone(replace(request, plan=first.plan, backend=first.backend, suffix=""), 0)
    in_real_time = sum(one.backend != VIRTUAL for one in earlier)
    if not _is_to_be_repeated(request, outcome, in_real_time):
        return None
    return (None if earlier else _in_virtual_time(request)) or _alone(request, in_real_time)


def is_final(request: RunRequest, outcome: Outcome) -> bool:
    """Tell whether an outcome counts, so that the run is not made again."""
    _, alone, number = request.suffix.partition("-alone")
    earlier = int(number.removeprefix("-") or 1) if alone else 0
    return not _is_to_be_repeated(request, outcome, earlier)


def remark(spoilt: Sequence[Outcome], last: Outcome) -> str:
    """Return the sentence that the report of a repeated run must not hide."""
    first = spoilt[0]
    why = spoilt_by(first) or "this machine disturbed it"
    seen = f" (first run: {first.folder})" if first.folder else ""
    if last.backend == VIRTUAL:
        return f"run again in virtual time, because in the first run {why}{seen}"
    broken = "".join(f"; in virtual time it broke: {one.error}" for one in spoilt if one.backend == VIRTUAL)
    count = len(spoilt) - bool(broken)
    times = "" if count == 1 else f" {count} times"
    slower = f", at speed {last.plan.speed:g}" if last.plan.speed != first.plan.speed else ""
    return f"run again alone{times}{slower}, because in the first run {why}{seen}{broken}"


def spoilt_by(outcome: Outcome) -> str:
    """Return in words what this machine did to a run or to the one beside it; empty for nothing."""
    return outcome.impairments or (outcome.other.impairments if outcome.other is not None else "")


def _is_to_be_repeated(request: RunRequest, outcome: Outcome, earlier: int) -> bool:
    if earlier >= MOST_REPETITIONS or request.hold or outcome.interrupted or not _is_spoilt(outcome):
        return False
    return not earlier or bool(spoilt_by(outcome))  # else undecided for a reason of its own


def _is_spoilt(outcome: Outcome) -> bool:
    """Whether this machine can have decided what became of a run."""
    comparison = outcome.comparison
    if comparison is not None and comparison.agreement is Agreement.INCONCLUSIVE:
        return True
    if outcome.error is None and not outcome.verdicts:
        return outcome.lost  # nothing was expected; who reads the records sees how late they are
    if outcome.status is Status.INCONCLUSIVE:
        return True
    return outcome.error is None and outcome.exit_code is ExitCode.FAILED and bool(spoilt_by(outcome))


def _in_virtual_time(request: RunRequest) -> RunRequest | None:
    """Return the same run in virtual time; None if it cannot be made there, or takes too long.

    A lab that is kept if it fails has to be one of this machine's time.
    """
    plan = replace(request.plan, speed=1.0)
    if request.backend != DEFAULT or request.hold_failed or _is_much(plan):
        return None
    backend = create(VIRTUAL)
    try:
        backend.check_host()
        backend.check_tools(plan)
    except HarnessError:
        return None
    return None if backend.refusals(plan) else replace(request, plan=plan, backend=VIRTUAL, suffix="-again")


def _is_much(plan: Plan) -> bool:
    """Whether computing a lab of it takes long. The installed corosync waits without sleeping."""
    waits = any(isinstance(tool, PlanCorosync) and tool.made is Made.SYSTEM for tool in plan.tools)
    return waits or load.deliveries_a_second(plan) * plan.duration_s > COMPUTED_DELIVERIES


def _alone(request: RunRequest, earlier: int) -> RunRequest:
    number = "" if earlier == 0 else f"-{earlier + 1}"
    suffix = f"{request.suffix.partition('-alone')[0]}-alone{number}"
    return replace(request, plan=_slower(request.plan), suffix=suffix)


def _slower(plan: Plan) -> Plan:
    slowest = max(1.0, plan.duration_s / LONGEST_S)
    return replace(plan, speed=min(plan.speed, max(plan.speed / SLOWER, slowest)))
