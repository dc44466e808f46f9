"""Retry policy for runs that host load may have affected.

A run is retried if the test host disturbed it (see ``HostDisturbance``), and the result was not as expected.
A failure is final despite scheduling delays if the model, which has no delays, predicts the same verdicts.
A failure of the installed corosync is final if the delays were too short for the cluster to notice.
A run without expectations is retried if frames were dropped or a delay exceeded the request's limit.
A lab that ends with an error, such as a timeout, is retried only if the host was suspended.

A run with a crash, an unexpected exit or forbidden output (``Outcome.fault``) is never retried. Such events
are often rare races, which a second attempt would hide.

A pass is retried too if a stall can have caused it, unless the model also passes.

If a suitable kernel is available, the retry uses virtual time, which has no scheduling delays. Otherwise the
retry runs at a lower speed, so that the same delay amounts to less scenario time. It runs with no other lab
on the host after dropped frames, and if the lower speed has not helped. A verdict that still depends on host
delays after the retries is inconclusive.

A stall is different from load, because it strikes at random and is more likely to hit a longer run. A stalled
run is therefore first repeated unchanged, and has more retries.
"""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.analysis.comparison.model import Agreement
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.stalls import MIN_STALL_S
from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode, HarnessError, LabError
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.real_programs import installed_clusters
from _mcast.scenario.source.duration import format_elapsed
from ..common.arrivals import deliveries_per_second
from .backends import NETNS, VIRTUAL, check_available, create
from .outcome import Outcome
from .predict import predict_or_interrupt
from .request import RunRequest
from .sensitivity import is_predictable, statuses_of

MAX_RETRIES = 2
"""The number of slower retries in real time. One more follows if the last did not run alone.

In virtual time, a single retry is conclusive.
"""
MAX_REPETITIONS = 3
"""The maximum number of times that a stalled run is repeated unchanged."""
_OVERLOAD_DELAYS_PER_S = 2.0
"""The rate of delays above which the host is constantly overloaded, so that a repetition would not help."""
MIN_SUSPENSION_S = 2.0
"""The shortest stall, in seconds of wall-clock time, that counts as a suspension rather than as a delay."""
SLOWDOWN_FACTOR = 4.0
"""The factor by which each retry runs more slowly than the previous attempt.

``MAX_RETRY_DURATION_S`` limits the slowdown.
"""
MAX_RETRY_DURATION_S = 120.0
"""The maximum duration, in seconds, of a scenario that is slowed down for a retry."""
MAX_VIRTUAL_DELIVERIES = 1_000_000.0
"""The maximum number of datagram deliveries for a retry in virtual time.

This many deliveries take one or two minutes of CPU time. Larger runs are retried in real time.
"""
UNNOTICED_TOKEN_SHARE = 0.2
"""The share of the token timeout below which a delay has no lasting effect on corosync.

By default, corosync retransmits the token, and kronosnet pings a link, after about a quarter of the timeout.
"""


def plan_retry(request: RunRequest, outcome: Outcome, earlier: Sequence[Outcome] = ()) -> RunRequest | None:
    """Return the request for a retry of this run, given the outcomes of the ``earlier`` attempts.

    Return None if the outcome is final.
    """
    if request.backend.partition(":")[0] == VIRTUAL:
        is_usable = outcome.error is None and not (
            outcome.impairments and outcome.status is Status.INCONCLUSIVE
        )
        if not earlier or is_usable or outcome.interrupted or _describe_fault(outcome):
            return None
        first = earlier[0]
        return _in_real_time(replace(request, plan=first.plan, backend=NETNS, suffix=""), first)
    if not _should_retry(request, outcome):
        return None
    return (None if earlier else _in_virtual_time(request)) or _in_real_time(request, outcome)


def is_final(request: RunRequest, outcome: Outcome) -> bool:
    """Return whether an outcome is final, meaning that the run will not be retried."""
    return not _should_retry(request, outcome)


def remark(spoilt: Sequence[Outcome], last: Outcome) -> str:
    """Return a message for the run's report that states that the run was retried and gives the reason."""
    first = spoilt[0]
    why = describe_disturbance(first) or "a check was inconclusive"
    seen = f" (see {first.folder})" if first.folder else ""
    if last.backend == VIRTUAL:
        return f"retried in virtual time because {why} during the first run{seen}"
    broken = "".join(
        f"; a retry in virtual time failed: {_describe_virtual_failure(attempt)}"
        for attempt in spoilt
        if attempt.backend == VIRTUAL
    )
    count = len(spoilt) - bool(broken)
    times = "" if count == 1 else f" {count} times"
    slower = f" at speed {last.plan.speed:g}" if last.plan.speed != first.plan.speed else ""
    return f"retried{times}{slower} because {why} during the first run{seen}{broken}"


def _describe_virtual_failure(attempt: Outcome) -> str:
    """Return the first line of an attempt's error. Its run folder has the kernel's console output."""
    return str(attempt.error or attempt.impairments).partition("\n")[0].removesuffix(":")


def with_stall_assumption(outcome: Outcome) -> Outcome:
    """Add an assumption to the last attempt of a run if it has passed, possibly because of a stall."""
    if not _is_unconfirmed_pass(outcome):
        return outcome
    reason = f"{outcome.impairments}, which may have caused an expected symptom or shortened a fault"
    if not outcome.backend.startswith(VIRTUAL):
        reason += "; use the virtual backend, which host load cannot disturb"
    assumption = AssumptionCode.HOST_LOAD.assumption(file=str(outcome.plan.file), reason=reason)
    verdicts = (replace(item, assumptions=(*item.assumptions, assumption)) for item in outcome.verdicts)
    return replace(outcome, verdicts=tuple(verdicts))


def explain_no_retry(request: RunRequest, outcome: Outcome) -> str:
    """Return a message for the report of a run that the host disturbed and that must not be retried.

    Return an empty string for any other run.
    """
    disturbance = describe_disturbance(outcome)
    reason = _describe_fault(outcome) or ("" if request.retry else "retries are disabled")
    if not disturbance or not reason or outcome.interrupted or not _may_depend_on_load(request, outcome):
        return ""
    return f"not retried although {disturbance}, because {reason}"


def describe_disturbance(outcome: Outcome) -> str:
    """Describe the delays, frame drops and crashes that the test host caused in a run or its comparison run.

    Return an empty string if there were none.
    """
    if suspended_s := _suspension_s(outcome):
        return f"this host was suspended or stalled for {format_elapsed(suspended_s)}"
    return outcome.impairments or (outcome.other.impairments if outcome.other is not None else "")


def _suspension_s(outcome: Outcome) -> float:
    """Return the duration of the suspension that may have caused a lab's error, or 0 if there was none.

    The pool sees a suspension only while it is waiting for labs, so the lab's own longest delay counts too.
    """
    if type(outcome.error) is not LabError:  # the subclasses report a rejection, not a timeout
        return 0.0
    suspended_s = max(outcome.suspended_s, outcome.delay_s / outcome.plan.speed)
    return suspended_s if suspended_s >= MIN_SUSPENSION_S else 0.0


def _describe_fault(outcome: Outcome) -> str:
    return outcome.fault or (outcome.other.fault if outcome.other is not None else "")


def _should_retry(request: RunRequest, outcome: Outcome) -> bool:
    if not request.retry or request.hold or outcome.interrupted:
        return False
    was_last_resort = request.alone and request.slowdowns >= MAX_RETRIES
    if was_last_resort and not _is_repeated_unchanged(request, outcome):
        return False
    if _describe_fault(outcome) or not _may_depend_on_load(request, outcome):
        return False
    is_first = not request.slowdowns and not request.repetitions
    return is_first or bool(describe_disturbance(outcome))  # otherwise the host is not the cause


def _is_repeated_unchanged(request: RunRequest, outcome: Outcome) -> bool:
    lab = outcome.other if outcome.virtual and outcome.other is not None else outcome
    is_stalled = lab.error is None and lab.delay_s >= MIN_STALL_S * lab.plan.speed
    is_overloaded = lab.delay_count > _OVERLOAD_DELAYS_PER_S * max(1.0, lab.real_s)
    return is_stalled and not is_overloaded and request.repetitions < MAX_REPETITIONS


def _may_depend_on_load(request: RunRequest, outcome: Outcome) -> bool:
    """Return whether host load may have determined the result of a run."""
    if outcome.error is not None:
        return bool(_suspension_s(outcome))
    comparison = outcome.comparison
    if comparison is not None and comparison.agreement is Agreement.INCONCLUSIVE:
        return True
    if not outcome.verdicts:
        # The run has no expectations. Delays are visible in the records, so they cause a retry only if they
        # exceed the request's ``max_delay_s``.
        return outcome.lost or (request.max_delay_s is not None and outcome.delay_s > request.max_delay_s)
    if outcome.status is Status.INCONCLUSIVE or _is_unconfirmed_pass(outcome):
        return True
    is_disturbed_failure = outcome.exit_code is ExitCode.FAILED and bool(describe_disturbance(outcome))
    if not is_disturbed_failure or _is_unnoticed_by_corosync(outcome):
        return False
    return not _fails_without_delays(outcome)


def _is_unnoticed_by_corosync(outcome: Outcome) -> bool:
    """Return whether a run of the installed corosync was only delayed, and too briefly to affect the cluster.

    The model cannot confirm the failure of such a run. The run takes minutes, so some delay is almost
    certain, and a retry cannot be slower than real time.
    """
    clusters = installed_clusters(outcome.plan)
    if not clusters or outcome.plan.programs or outcome.lost or not outcome.delay_s:
        return False
    return all(outcome.delay_s < UNNOTICED_TOKEN_SHARE * cluster.token_s for cluster in clusters)


def _fails_without_delays(outcome: Outcome) -> bool:
    """Return whether a failed run was only delayed, and the model predicts the same verdicts.

    The verdicts already tolerate shifted times. However, a delay can also have lasting effects, such as an
    expired membership, which only a run without the delay can rule out.
    """
    if outcome.lost or not outcome.delay_s or not is_predictable(outcome):
        return False
    return _is_confirmed_by_model(outcome)


def _is_unconfirmed_pass(outcome: Outcome) -> bool:
    if outcome.status is not Status.PASSED or not outcome.is_pass_doubtful:
        return False
    return not (is_predictable(outcome) and _is_confirmed_by_model(outcome))


def _is_confirmed_by_model(outcome: Outcome) -> bool:
    predicted = outcome.other or predict_or_interrupt(outcome.plan).outcome
    return statuses_of(predicted) == statuses_of(outcome)


def _in_virtual_time(request: RunRequest) -> RunRequest | None:
    """Return a request to repeat a run in virtual time.

    Return None if the virtual backend cannot run the plan or would take too long. A lab that is to be left
    running on failure must run in real time. The same applies to a plan with user programs, because a program
    that never sleeps would stall virtual time.
    """
    plan = replace(request.plan, speed=1.0)
    if request.backend != NETNS or request.hold_failed or plan.programs or _is_expensive(plan):
        return None
    backend = create(VIRTUAL)
    try:
        check_available(VIRTUAL)
        backend.check_tools(plan)
    except HarnessError:
        return None
    return None if backend.refusals(plan) else replace(request, plan=plan, backend=VIRTUAL, suffix="-again")


def _is_expensive(plan: Plan) -> bool:
    """Return whether a plan delivers too many datagrams for a retry in virtual time."""
    return deliveries_per_second(plan) * plan.duration_s > MAX_VIRTUAL_DELIVERIES


def _in_real_time(request: RunRequest, outcome: Outcome) -> RunRequest:
    if _is_repeated_unchanged(request, outcome):
        retry = replace(request, repetitions=request.repetitions + 1)
    else:
        plan = _slower(request.plan)
        is_slowest = request.slowdowns >= MAX_RETRIES or plan.speed == request.plan.speed
        retry = replace(request, plan=plan, slowdowns=request.slowdowns + 1, alone=outcome.lost or is_slowest)
    count = retry.slowdowns + retry.repetitions
    number = "" if count == 1 else f"-{count}"
    return replace(retry, suffix=f"{request.suffix.partition('-retry')[0]}-retry{number}")


def _slower(plan: Plan) -> Plan:
    slowest = max(1.0, plan.duration_s / MAX_RETRY_DURATION_S)
    return replace(plan, speed=min(plan.speed, max(plan.speed / SLOWDOWN_FACTOR, slowest)))
