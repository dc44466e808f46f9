"""The gate through which every result passes."""

from collections.abc import Iterable
from dataclasses import dataclass

from ..assumptions import Assumption
from ..errors import ExitCode
from .exemptions import STRICT, Context, can_hide_failure


@dataclass(frozen=True)
class Decision[Doubt]:
    """A verdict. ``doubts`` holds the doubts that withhold a pass, or that would do so without a failure."""

    exit_code: ExitCode
    doubts: tuple[Doubt, ...]

    @property
    def is_passed(self) -> bool:
        """Whether the result is a pass. A fix that passes is called verified."""
        return self.exit_code is ExitCode.PASSED

    @property
    def is_failed(self) -> bool:
        """Whether the result has a failure, so that resolving its doubts cannot make it pass."""
        return self.exit_code is ExitCode.FAILED


def decide[Doubt](
    failures: Iterable[object], doubts: Iterable[Doubt], context: Context = STRICT
) -> Decision[Doubt]:
    """Return the verdict for the failures and the doubts of a result.

    Any failure fails the result. Otherwise, any doubt makes it unverified, except for an assumption that is
    exempt in the ``context``. A doubt that is not an ``Assumption``, such as an inconclusive run, is never
    exempt.
    """
    withholding = [doubt for doubt in doubts if _withholds_pass(doubt, context)]
    if list(failures):
        exit_code = ExitCode.FAILED
    elif withholding:
        exit_code = ExitCode.UNVERIFIED
    else:
        exit_code = ExitCode.PASSED
    return Decision(exit_code, tuple(withholding))


def _withholds_pass(doubt: object, context: Context) -> bool:
    return not isinstance(doubt, Assumption) or can_hide_failure(doubt, context)
