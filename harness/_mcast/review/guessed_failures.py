"""Find out whether a run fails only because of the importer's guess about snooping."""

from dataclasses import replace

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.engine.runner.sensitivity import is_predictable
from _mcast.plan.relevance import depends_on_multicast
from _mcast.plan.types.model import Plan


def find_guessed_failure(outcome: Outcome) -> tuple[Assumption, ...]:
    """Return a doubt if a failed run passes without snooping, and the input omits a switch or a querier.

    Raises KeyboardInterrupt.
    """
    if outcome.plan.role:  # the reproduced symptom tests the guesses
        return ()
    guesses = [item for item in outcome.open_assumptions if item.parameter("withholds") == "failure"]
    if not (guesses and depends_on_multicast(outcome.plan) and is_predictable(outcome)):
        return ()
    if predict_or_interrupt(_without_snooping(outcome.plan)).outcome.status is not Status.PASSED:
        return ()
    guess = guesses[0]
    reason = (
        f"only snooping causes the failure, and {guess.reason}; import the missing configuration, or "
        f'delete the entry "{guess.code}" under "assumptions" if the scenario is correct'
    )
    return (AssumptionCode.PREDICTED_FAILURE.assumption(file=guess.file, line=guess.line, reason=reason),)


def _without_snooping(plan: Plan) -> Plan:
    switches = []
    for switch in plan.switches:
        flooding = switch.behaviour.each(lambda config: replace(config, snooping=False))
        switches.append(replace(switch, behaviour=flooding))
    return replace(plan, switches=tuple(switches))
