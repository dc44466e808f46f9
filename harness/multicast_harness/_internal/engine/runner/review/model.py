"""The result of reviewing a passing run."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.errors import Problem


class ControlState(StrEnum):
    """The result of evaluating the expectations of a fix against a fault variant."""

    VIOLATED = "violated"
    """The fault violates the expectations, so the pass of the fix is meaningful."""
    MET = "met"
    """The fault meets the expectations too."""
    UNEVALUATED = "unevaluated"


@dataclass(frozen=True, slots=True, kw_only=True)
class Control:
    """The control of a fix against one fault variant. ``reason`` explains any state but VIOLATED."""

    fault: str
    state: ControlState
    backend: str
    reason: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Review:
    """The findings about a passing run. Only the ``doubts`` withhold a strict pass."""

    controls: tuple[Control, ...] = ()
    doubts: tuple[Assumption, ...] = ()
    warnings: tuple[Problem, ...] = ()

    @property
    def refutes_fix(self) -> bool:
        """Whether every fault variant meets the expectations of the fix."""
        return {control.state for control in self.controls} == {ControlState.MET}

    @property
    def open_controls(self) -> tuple[Control, ...]:
        """The controls without a result, unless another control has confirmed the fix."""
        if any(control.state is ControlState.VIOLATED for control in self.controls):
            return ()
        return tuple(control for control in self.controls if control.state is ControlState.UNEVALUATED)
