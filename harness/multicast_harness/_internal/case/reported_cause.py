"""Choose the reproduction that shows the reported cause. The scenario and the rehearsal start from it."""

from __future__ import annotations

from typing import NamedTuple

from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.topics.simulation import QUERIER_CAUSES
from ..site.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from .filtered_network import FILTERED_KEY
from .forecast import Forecast
from .incident.selection import has_probable_cause
from .reading import Reading
from .simulation import Simulation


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
        has_specific_cause = lacks_querier or has_probable_cause(reading)
        if has_specific_cause and not reading.ranks_first([FILTERED_KEY]):
            return ModelledFault()
        return ModelledFault(simulation.filtered.failing, FaultConditions(network=UnknownNetwork.DROPS))
    return ModelledFault(simulation.forecast if simulation.shows_symptom else None, simulation.conditions)


def reports_trigger(reading: Reading, *, is_logged: bool) -> bool:
    """Return whether the report attributes an incident to its trigger, and not to a faulty setting."""
    if not has_probable_cause(reading):
        return True
    return is_logged and reading.faults[0].key not in MODELLED_CAUSES
