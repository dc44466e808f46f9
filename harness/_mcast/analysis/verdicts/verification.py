"""The definition of a verified fix, which the controls and all commands share.

A fix is verified if, under the same expectations, the run without the change fails and the run with the
change passes. The definition applies to runs in the model and in a lab.
"""

from enum import StrEnum

from .model import Status


class Verification(StrEnum):
    """The conclusion from a run without a change and a run with the change."""

    VERIFIED = "verified"
    NOT_NEEDED = "not-needed"
    """The network passes without the change."""
    INEFFECTIVE = "ineffective"
    """The network fails with the change."""
    INCONCLUSIVE = "inconclusive"
    """One of the runs was inconclusive or has no result."""

    @property
    def is_refuted(self) -> bool:
        """Whether the runs show that the change is not a fix."""
        return self in {Verification.NOT_NEEDED, Verification.INEFFECTIVE}


def verify(before: Status | None, after: Status | None) -> Verification:
    """Compare the statuses of two runs with the same expectations. None means that a run has no result."""
    if before is Status.PASSED:
        return Verification.NOT_NEEDED
    if after is Status.FAILED:
        return Verification.INEFFECTIVE
    if before is Status.FAILED and after is Status.PASSED:
        return Verification.VERIFIED
    return Verification.INCONCLUSIVE
