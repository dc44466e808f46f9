"""Report the needs that stay broken after a step. A loss of storage withholds the pass."""

from collections.abc import Iterator

from _mcast.text import join_names
from _mcast_site.changes.change_check.line_diff import Downtime
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.catalogue import QUORUM
from ..procedures.ordering.candidates import best_order
from ..procedures.ordering.storage import loses_storage, newly_broken, storage_needs
from ..procedures.ordering.syntax import StepParser
from .observation import StepResult
from .rehearser import ProcedureTrial, RehearsalOutcome

_ACCEPT = "shut down or migrate the affected guests first, and add --accept downtime"


def broken_needs(trial: ProcedureTrial, number: int) -> list[NeedResult]:
    """Return the needs other than quorum that the rollout has broken, and that a step leaves broken."""
    start = trial.results[0].slot.transition.after

    def needs_of(result: StepResult) -> dict[str, NeedResult]:
        # The result of a step omits the storage servers, and the nodes on which corosync is stopped.
        storage = newly_broken(result.needs, storage_needs(start, result.slot.transition.after))
        return {**result.needs, **{need.name: need for need in storage}}

    needs = newly_broken(needs_of(trial.results[0]), needs_of(trial.results[number]))
    return [need for need in needs if need.name != QUORUM]


def describe_broken_needs(trial: ProcedureTrial) -> str:
    """Return the clauses that name each broken need and its steps. Each clause begins with a semicolon."""
    steps_by_title: dict[str, list[str]] = {}
    for number in range(1, len(trial.results)):
        for title in dict.fromkeys(need.title for need in broken_needs(trial, number)):
            steps_by_title.setdefault(title, []).append(str(number))
    titles_by_steps: dict[str, list[str]] = {}
    for title, numbers in steps_by_title.items():
        steps = f"step {numbers[0]}" if len(numbers) == 1 else f"steps {join_names(numbers)}"
        titles_by_steps.setdefault(steps, []).append(title)
    return "".join(
        f"; broken after {steps}: {', '.join(titles)}" for steps, titles in titles_by_steps.items()
    )


def storage_doubts(outcome: RehearsalOutcome, parser: StepParser) -> Iterator[Downtime]:
    """Yield a doubt for the first loss of storage in a safe procedure, or else in one of its rollbacks."""
    if not outcome.recommended.is_safe:
        return
    for last_step, trial in {0: outcome.recommended, **outcome.rollbacks}.items():
        for number in range(last_step + 1, len(trial.results)):
            for need in broken_needs(trial, number):
                if not need.is_storage:
                    continue
                place = f"in the rollback from step {last_step}" if last_step else f"at step {number}"
                remedy = _remedy(parser) if outcome.is_given and not last_step else _ACCEPT
                reason = f"running hosts lose their storage {place}, because {need.reason}"
                yield Downtime(file="", reason=reason, remedy=remedy)
                return


def _remedy(parser: StepParser) -> str:
    order, is_safe = best_order(parser)
    if not (is_safe and order.transitions) or loses_storage(parser.old, order.transitions):
        return _ACCEPT
    steps = "; ".join(transition.step.text for transition in order.transitions)
    return f"leave out your steps to get an order that keeps the storage ({steps}), or {_ACCEPT}"
