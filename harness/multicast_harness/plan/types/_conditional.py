"""Assumptions whose relevance is known only after a run."""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum
from pathlib import PurePath

from multicast_harness.assumptions import Assumption


class AssumptionCondition(Enum):
    """The condition under which a conditional assumption affects a verdict."""

    DEFAULT_USED = "default-used"
    """One of the switches made a decision that depends on the profile setting."""
    PREDICTED = "predicted"
    """The model computed the run, so no installed program ran."""
    IN_LAB = "in-lab"
    """A lab ran the installed program."""
    SLOW_ROTATION = "slow-rotation"
    """The token of the built-in cluster node is slow in relation to the token timeout."""
    MULTICAST_LOST = "multicast-lost"
    """A ring of built-in cluster nodes lost its multicast after it had formed."""
    INCOMPLETE_START = "incomplete-start"
    """A node was alone in its ring and had not yet seen all other nodes since it started."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ConditionalAssumption:
    """An assumption that is reported only for the verdicts for which its condition holds.

    For ``DEFAULT_USED``, ``subjects`` are the switches that use the profile's value of ``setting`` for
    ``protocol``. For the other conditions, ``subjects`` contains the name of the traffic.
    """

    assumption: Assumption
    condition: AssumptionCondition
    subjects: tuple[str, ...]
    setting: str = ""
    protocol: str = ""


def without_folder(assumption: Assumption) -> Assumption:
    """Return the assumption in a form that does not depend on the working directory."""
    return replace(assumption, file=PurePath(assumption.file).name)
