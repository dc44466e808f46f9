"""Verdict types: an expectation, descriptions of the expected and actual results, and the evidence.

Verdicts are plain data and can be pickled. Colour and layout are left to the reporting code. Verdicts are
created only by ``judge`` and ``judge_history``.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum

from _mcast.assumptions import Assumption
from _mcast.plan.relevance import relevant_assumptions
from _mcast.plan.types.model import Expectation, Plan
from ..explanation.model import Explanation


class Status(Enum):
    """The outcome of an expectation or of a whole run."""

    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    """No reliable result could be determined from the run, for example because the test host disturbed it."""


class Reception(Enum):
    """Whether a receiver got all, some or none of a sender's evaluated datagrams.

    Each value is the symbol that is shown in the delivery matrix.
    """

    ALL = "#"
    SOME = "+"
    NOTHING = "."
    NOT_JUDGED = " "


@dataclass(frozen=True, slots=True, kw_only=True)
class Matrix:
    """A matrix that shows which receivers got the datagrams of which senders.

    ``rows[i][j]`` describes how ``receivers[j]`` received the datagrams of ``senders[i]``. ``wrong`` lists
    the (sender, receiver) cells that contradict the expectation, in row order.
    """

    senders: tuple[str, ...]
    receivers: tuple[str, ...]
    rows: tuple[tuple[Reception, ...], ...]
    wrong: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class OffendingDatagram:
    """The first datagram that contradicts the expectation.

    ``at_s`` is the datagram's scheduled send time, and ``what`` describes its outcome.
    """

    sender: str
    receiver: str
    at_s: float
    what: str


class FencingState(Enum):
    """Whether a cluster node is fenced. The members are in order of increasing severity."""

    SAFE = "safe"
    UNDECIDED = "undecided"
    """The run ends before the outcome is decided."""
    POSSIBLE = "possible"
    """The outcome depends on the phase of the fencing timers, or on chance."""
    RACE = "race"
    """Two quorate partitions try to fence each other, and either can win."""
    FENCED = "fenced"


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeFencing:
    """The fencing outcome for one node, with a phrase that states the margin.

    ``from_s`` and ``outage_s`` are the start and length of the node's worst outage. ``margin_s`` is the time
    by which that outage could grow and still be safe. It is None if no watchdog decides the outcome.
    ``reset_s`` is the earliest and the latest time of a reset by Proxmox VE, if one can occur.
    """

    node: str
    state: FencingState
    text: str
    from_s: float | None = None
    outage_s: float = 0.0
    margin_s: float | None = None
    reset_s: tuple[float, float] | None = None

    @property
    def is_endangered(self) -> bool:
        """Whether the run shows that the node is fenced, or can be."""
        return self.state not in {FencingState.SAFE, FencingState.UNDECIDED}


@dataclass(frozen=True, slots=True, kw_only=True)
class Verdict:
    """The result of evaluating one expectation.

    ``expected`` and ``got`` are phrases for display. ``matrix`` and ``first_wrong`` are None where they do
    not apply, as in an expectation about switch tables. ``explanation`` explains ``first_wrong``.

    ``conclusion`` states a failure in one sentence, and is empty unless the status is FAILED. ``cause``
    states its cause in complete sentences, and is empty if none is known. For an expectation about tables,
    ``cause`` is their last change instead. ``machine`` describes the drops or delays on the test host if they
    made the verdict inconclusive.
    """

    expectation: Expectation
    status: Status
    expected: str
    got: str
    matrix: Matrix | None = None
    first_wrong: OffendingDatagram | None = None
    explanation: Explanation | None = None
    cause: str = ""
    machine: str = ""
    assumptions: tuple[Assumption, ...] = ()
    """The conditional assumptions that this verdict depends on.

    A conditional assumption is relevant only if certain conditions hold during the run.
    """
    conclusion: str = ""
    notes: tuple[str, ...] = ()
    """Notes to show in reports when the expectation passes, such as the margin before fencing."""
    fencing: tuple[NodeFencing, ...] = ()
    longest_pause_s: float | None = None
    activity: tuple[str, ...] = ()
    """For an unmet expectation about a program, its last output and the steps, as lines of text."""


def result_assumptions(plan: Plan, verdicts: Iterable[Verdict]) -> tuple[Assumption, ...]:
    """Return all assumptions that a result depends on, without duplicates."""
    conditional = (assumption for verdict in verdicts for assumption in verdict.assumptions)
    return tuple(dict.fromkeys((*relevant_assumptions(plan), *conditional)))
