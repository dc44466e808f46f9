"""Converts the assumptions of a prediction to and from the form that is stored in the prediction cache.

A cached result may be read from another working directory, so it must not contain paths.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption
from _mcast.plan.types.conditional import without_folder
from _mcast.plan.types.model import Plan
from .predict import Prediction


def cacheable_assumptions(prediction: Prediction) -> tuple[Assumption, ...]:
    """Return the assumptions of a prediction with file names instead of paths."""
    return tuple(map(without_folder, prediction.outcome.assumptions))


def restore_paths(cached: Sequence[Assumption], plan: Plan) -> tuple[Assumption, ...]:
    """Restore the full file paths in assumptions that were read from the prediction cache.

    An assumption that the plan does not contain arose during the evaluation, and refers to the scenario file.
    """
    planned = planned_assumptions(cached, plan)
    known = set(map(without_folder, planned))
    return (*planned, *(replace(item, file=str(plan.file)) for item in cached if item not in known))


def planned_assumptions(cached: Iterable[Assumption], plan: Plan) -> tuple[Assumption, ...]:
    """Return the plan's own assumptions that match one of the cached assumptions."""
    wanted = set(cached)
    candidates = (*plan.assumptions, *(item.assumption for item in plan.conditional_assumptions))
    return tuple(dict.fromkeys(item for item in candidates if without_folder(item) in wanted))
