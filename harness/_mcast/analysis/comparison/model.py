"""Comparison types: the tolerance between two runs, and the differences that exceed it.

These are plain data and can be pickled. They are created by ``compare`` and formatted by the reporting code.
Times are seconds of scenario time.
"""

from dataclasses import dataclass
from enum import Enum


class Agreement(Enum):
    """The overall result of comparing two runs."""

    ALIKE = "alike"
    DIFFERENT = "parted"
    INCONCLUSIVE = "inconclusive"
    """The comparison is inconclusive because a run did not finish, or because packet drops or delays on the
    test host could have caused the differences.
    """


class DifferenceKind(Enum):
    """The aspect in which two runs differ.

    The members are ordered so that a difference of an earlier kind can explain a difference of a later kind.
    """

    TABLE = "table"
    SENDING = "sending"
    DELIVERY = "delivery"
    SHARE = "share"
    """The two runs differ in their loss ratio on a path with random packet loss."""
    REPORT = "report"
    """The two runs differ in the final statistics that a probe tool reported."""
    VERDICT = "verdict"


@dataclass(frozen=True, slots=True, kw_only=True)
class Tolerance:
    """The length of time for which two runs may differ through randomness alone.

    ``parts`` lists the terms of the sum as (seconds, reason) pairs.
    """

    parts: tuple[tuple[float, str], ...]

    @property
    def seconds(self) -> float:
        """Return the total time, in seconds, for which two runs may differ."""
        return sum(seconds for seconds, _ in self.parts)


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """A difference between two runs that randomness does not explain, from ``at_s`` to ``until_s``.

    ``hop`` is the switch, host or link ("sw1:p9 - sw2:p9"). ``left`` and ``right`` describe each run's state
    there. For differences in datagrams, ``hosts`` contains the sender and the receiver.
    """

    subject: DifferenceKind
    at_s: float
    until_s: float
    hop: str
    left: str
    right: str
    hosts: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """The result of comparing two runs of one plan.

    ``left`` and ``right`` name the backends. ``differences`` starts with the difference that best explains
    the others: the earliest, with ties going to the furthest upstream. ``doubts`` lists differences that the
    test host may have caused. ``chance`` describes the items that were skipped or compared statistically
    because they depend on random events. ``quirk`` is the reason, declared in the scenario, why the runs may
    differ.
    """

    left: str
    right: str
    tolerance: Tolerance
    differences: tuple[Difference, ...] = ()
    doubts: tuple[str, ...] = ()
    chance: tuple[str, ...] = ()
    quirk: str = ""

    @property
    def agreement(self) -> Agreement:
        """Return the overall result of the comparison.

        The result does not depend on whether the scenario declares a known difference between backends (a
        quirk).
        """
        if self.differences:
            return Agreement.DIFFERENT
        return Agreement.INCONCLUSIVE if self.doubts else Agreement.ALIKE

    @property
    def first(self) -> Difference | None:
        """Return the first difference, or None if there is none."""
        return self.differences[0] if self.differences else None

    @property
    def passes(self) -> bool:
        """Return whether the comparison of two runs passes.

        The comparison passes if the runs agree, or if they differ and the scenario declares a known
        difference between backends (a quirk).
        """
        return self.agreement is Agreement.ALIKE or bool(self.differences and self.quirk)
