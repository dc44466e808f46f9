"""Assumptions in a plan that affect a verdict only under certain conditions.

The conditions can be checked only after the scenario has run.
"""

from dataclasses import dataclass, replace
from enum import Enum
from pathlib import PurePath

from _mcast.assumptions import Assumption
from .optional import optional


class AssumptionCondition(Enum):
    """The condition under which a conditional assumption affects a verdict."""

    DEFAULT_USED = "default-used"
    """The assumption applies if a switch made a decision that depends on the vendor profile's
    default value.
    """
    PREDICTED = "predicted"
    """The assumption applies if the result was predicted by simulation, without running the installed
    program.
    """
    IN_LAB = "in-lab"
    """The assumption applies if the real, installed program was run in a lab instead of being simulated."""
    SLOW_ROTATION = "slow-rotation"
    """The assumption applies if token rotation in the built-in corosync model is slow.

    Only the stored plans of earlier releases contain this condition.
    """
    MULTICAST_LOST = "multicast-lost"
    """The assumption applies if simulated cluster nodes formed a ring and then lost multicast
    connectivity.
    """
    INCOMPLETE_START = "incomplete-start"
    """The assumption applies if a cluster node is alone in its ring and has not yet seen all other nodes.

    Only the time since the node started is considered.
    """
    PERMANENT_NEIGHBOURS = "permanent-neighbours"
    """The assumption applies if the unicast traffic did not use ARP or neighbour discovery."""
    UNPLANNED_STEPS = "unplanned-steps"
    """Like ``PERMANENT_NEIGHBOURS``, for a lab that a test or a user controls."""
    UNSCALED_TIMERS = "unscaled-timers"
    """The assumption applies if a lab ran faster than real time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ConditionalAssumption:
    """An assumption that is reported for a verdict only if a condition holds in that run.

    For the condition ``DEFAULT_USED``, ``subjects`` lists the switches that use the vendor profile's value of
    ``setting`` for ``protocol``. For the other conditions, ``subjects`` contains the names of the scenario's
    traffic entries. An assumption with the condition ``PREDICTED`` and no subjects concerns all traffic.
    """

    assumption: Assumption
    condition: AssumptionCondition
    subjects: tuple[str, ...]
    setting: str = ""
    protocol: str = ""
    from_s: float = optional(0.0)
    """The time before which an assumption about neighbour entries cannot affect the traffic."""


def without_folder(assumption: Assumption) -> Assumption:
    """Return the assumption with the directory removed from its file name.

    The result does not depend on the working directory.
    """
    return replace(assumption, file=PurePath(assumption.file).name)
