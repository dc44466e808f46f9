"""Choose the reproduction that shows the reported cause. The scenario and the rehearsal start from it."""

from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.topics.simulation import QUERIER_CAUSES, UNCLASSIFIED
from ..ingest.draft.hosts.uplinks import uplink_at
from ..ingest.load import Site
from ..model.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from .attribution import decisive_guesses
from .filtered_network import FILTERED_KEY
from .forecast import Forecast
from .missing_input.guesses import settling_input
from .presentation.content import ReproductionStatus
from .reading import Reading
from .simulation import Simulation

_PLACEMENTS = frozenset({AssumptionCode.NODE_PLACEMENT, AssumptionCode.NETWORK_PLACEMENT})


class ModelledFault(NamedTuple):
    """The prediction that shows the symptom, or None if there is none, and its conditions."""

    failing: Forecast | None = None
    conditions: FaultConditions = NO_CONDITIONS


def modelled_fault(simulation: Simulation, reading: Reading) -> ModelledFault:
    """Return the model's reproduction, unless it rests on another hypothesis than the reported cause."""
    lacks_querier = reading.ranks_first(QUERIER_CAUSES)
    if simulation.snooped is not None:
        return ModelledFault(simulation.snooped, simulation.conditions) if lacks_querier else ModelledFault()
    if simulation.filtered is not None:
        has_specific_cause = lacks_querier or bool(reading.probable_causes)
        if has_specific_cause and not reading.ranks_first([FILTERED_KEY]):
            return ModelledFault()
        return ModelledFault(simulation.filtered.failing, FaultConditions(network=UnknownNetwork.DROPS))
    return ModelledFault(simulation.forecast if simulation.shows_symptom else None, simulation.conditions)


class BlockingGuess(NamedTuple):
    """A clause about the guess on which the model's result depends, and the input that would settle it."""

    problem: str
    missing_input: str
    is_reproduced: bool


def blocking_guess(simulation: Simulation, reading: Reading, site: Site) -> BlockingGuess | None:
    """Return the guess that keeps a reproduced cause from being probable, or that may hide a faulty port."""
    plan, status = simulation.plan, simulation.reproduction.status
    if plan is None or not reading.faults or reading.probable_causes:
        return None
    guesses: list[Assumption] = []
    if is_reproduced := status is ReproductionStatus.REPRODUCED:
        for finding in simulation.findings:
            if not finding.is_confirmed and finding.cause != UNCLASSIFIED:
                guesses += decisive_guesses(finding.cause, finding.sites, plan)
    elif status is ReproductionStatus.NOT_REPRODUCED and site.switches:
        guesses += (entry for entry in plan.assumptions if entry.code in _PLACEMENTS)
    if not guesses:
        return None
    nodes = {host.owner: None for host in plan.hosts}
    for host in plan.hosts:
        if uplink_at(site.hosts, str(host.address)):
            nodes.pop(host.owner, None)
    first, *others = dict.fromkeys(guesses)
    subject = f"{len(others) + 1} guesses, such as this one" if others else "a guess"
    result = "reproduces" if is_reproduced else "does not reproduce"
    problem = f"the model {result} the symptom, but its result depends on {subject} ({first.reason})"
    return BlockingGuess(problem, settling_input(guesses, list(nodes)), is_reproduced)


def reports_trigger(reading: Reading, *, is_logged: bool) -> bool:
    """Return whether the report attributes an incident to its trigger, and not to a faulty setting."""
    if not reading.probable_causes:
        return True
    return is_logged and reading.faults[0].key not in MODELLED_CAUSES
