"""The result of reviewing a run."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum

from _mcast.assumptions import Assumption
from _mcast.errors import Problem


class ControlState(StrEnum):
    """The result of evaluating the expectations of a fix against a fault variant."""

    VIOLATED = "violated"
    """The fault violates the expectations, so the pass of the fix is meaningful."""
    MET = "met"
    """The fault meets the expectations too."""
    UNEVALUATED = "unevaluated"
    INEFFECTIVE = "ineffective"
    """The fix omits the fault, which violates the expectations with and without the change."""
    UNPROVED = "unproved"
    """The fix omits the fault, which violates the expectations, and the change cannot be tried on it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Control:
    """The control of a fix against one fault variant. ``reason`` explains any state but VIOLATED."""

    fault: str
    state: ControlState
    backend: str
    reason: str = ""
    is_direct: bool = True
    """Whether the run of the fix differs from the fault only in its change."""
    is_inapplicable: bool = False
    """Whether no run can give a result, because only the fix has what its expectations check."""
    line: int = 0
    """The line of the fix in its file."""
    assumptions: tuple[Assumption, ...] = ()
    """The unverified vendor defaults without which the fault might meet the expectations."""

    def assumptions_besides(self, listed: Iterable[Assumption]) -> tuple[Assumption, ...]:
        """Return the assumptions about the vendor defaults that ``listed`` does not mention."""
        known = {(item.parameter("profile"), item.parameter("setting")) for item in listed}
        return tuple(
            item
            for item in self.assumptions
            if (item.parameter("profile"), item.parameter("setting")) not in known
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Review:
    """The findings about a passing run. The ``doubts`` include its counterexamples."""

    controls: tuple[Control, ...] = ()
    doubts: tuple[Assumption, ...] = ()
    warnings: tuple[Problem, ...] = ()
    fault: str = ""
    """For a fix, the name of the fault from which it has the ``differences``."""
    differences: tuple[str, ...] = ()
    outages: tuple[str, ...] = ()
    """For a fix, one line about each long outage that no expectation covers."""
    needs_other_seeds: bool = False
    """Whether a lab has drawn a random value that can matter, and only further labs can draw others."""

    @property
    def change(self) -> str:
        """The differences of a fix from its fault on one line, or an empty string if there are none."""
        return f"change from {self.fault}: {'; '.join(self.differences)}" if self.differences else ""

    @property
    def summary(self) -> str:
        """The change and the unchecked outages of a fix on one line."""
        return "; ".join(filter(None, (self.change, *self.outages)))

    @property
    def proof(self) -> Control | None:
        """The control whose fault violates the expectations of the fix, and meets them with the change."""
        return next((control for control in self.controls if control.state is ControlState.VIOLATED), None)

    @property
    def proves_fix(self) -> bool:
        """Whether a control proves the fix."""
        return self.proof is not None

    @property
    def refutes_fix(self) -> bool:
        """Whether the expectations of the fix also hold without its change.

        If the fix contains a fault, an unrelated fault that the change does not repair has no effect.
        """
        states = {control.state for control in self.controls}
        if any(control.is_direct for control in self.controls):
            states.discard(ControlState.INEFFECTIVE)
        return states == {ControlState.MET}

    @property
    def open_controls(self) -> tuple[Control, ...]:
        """The controls without a result, unless another control has proved the fix."""
        if self.proves_fix:
            return ()
        return tuple(control for control in self.controls if control.state is ControlState.UNEVALUATED)

    @property
    def omitted_faults(self) -> tuple[Control, ...]:
        """The faults that a fix omits and is not shown to repair, unless the fix is proved or refuted."""
        if self.proves_fix or self.refutes_fix:
            return ()
        states = {ControlState.INEFFECTIVE, ControlState.UNPROVED}
        return tuple(control for control in self.controls if control.state in states)
