"""Decide whether a reproduction that rests on a hypothesis shows the cause that the report names."""

from __future__ import annotations

from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.topics.simulation import QUERIER_CAUSES
from .filtered_network import FILTERED_KEY
from .incident.selection import has_probable_cause
from .reading import Reading


def reports_missing_querier(reading: Reading) -> bool:
    """Return whether the first cause is that no effective query keeps the memberships."""
    return any(cause.key in QUERIER_CAUSES for cause in reading.faults[:1])


def reports_filtered_network(reading: Reading) -> bool:
    """Return whether no specific cause ranks above a network that drops all multicast."""
    is_first = any(cause.key == FILTERED_KEY for cause in reading.faults[:1])
    return is_first or not (has_probable_cause(reading) or reports_missing_querier(reading))


def reports_trigger(reading: Reading, *, is_logged: bool) -> bool:
    """Return whether the report attributes an incident to its trigger, and not to a faulty setting."""
    if not has_probable_cause(reading):
        return True
    return is_logged and reading.faults[0].key not in MODELLED_CAUSES
