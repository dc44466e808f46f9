"""Converts the assumptions of a prediction to and from the form that is stored in the prediction cache.

A cached result may be read from another working directory, so it must not contain paths.
"""

from __future__ import annotations

from collections.abc import Iterable

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.plan.types.conditional import without_folder
from multicast_harness._internal.plan.types.model import Plan
from .predict import Prediction


def cacheable_assumptions(prediction: Prediction) -> tuple[Assumption, ...]:
    """Return the assumptions of a prediction with file names instead of paths."""
    return tuple(map(without_folder, prediction.outcome.assumptions))


def restore_paths(cached: Iterable[Assumption], plan: Plan) -> tuple[Assumption, ...]:
    """Restore the full file paths in assumptions that were read from the prediction cache.

    Each cached assumption is replaced with the matching assumption from the plan.
    """
    wanted = set(cached)
    candidates = (*plan.assumptions, *(item.assumption for item in plan.conditional_assumptions))
    return tuple(dict.fromkeys(item for item in candidates if without_folder(item) in wanted))
