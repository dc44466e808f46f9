"""The parameters of a run, shared by the code that executes, schedules and retries runs."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast.analysis.observations.model import Record
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from ..common.inspection import HostInspector
from ..common.real_switch import RealSwitch
from .events import PROGRESS_EVERY_S
from .folder import DEFAULT_PARENT
from .outcome import Outcome


@dataclass(frozen=True, slots=True, kw_only=True)
class RunRequest:
    """The parameters of a run.

    ``captures`` contains the (switch, port) pairs to capture. ``suffix`` is appended to the folder name of a
    retry.

    ``hold`` keeps the lab running until it is interrupted. ``hold_failed`` keeps the lab running only if the
    run failed, in which case the lab outlives the requesting process.

    ``compare`` names a simulated backend that runs the same plan for comparison. ``compare_leads`` makes the
    simulated run the primary run for evaluation and reporting.
    """

    plan: Plan
    backend: str
    parent: Path = DEFAULT_PARENT
    captures: tuple[tuple[str, str], ...] = ()
    hold: bool = False
    hold_failed: bool = False
    suffix: str = ""
    compare: str = ""
    compare_leads: bool = False
    allow_programs: bool = False
    """Whether the user trusts the scenario file enough to run its programs."""
    allow_host_control: bool = False
    """Whether programs keep the privileges to set the host's clock, reboot it and load kernel modules."""
    real_switch: RealSwitch | None = None
    inspector: HostInspector | None = None
    """The diagnosis for hosts whose state the plan does not know. Without it, their state is not recorded."""
    retry: bool = True
    """Whether the run is retried if the test host disturbed it."""
    slowdowns: int = 0
    """The number of retries so far that were meant to withstand the load of the test host."""
    repetitions: int = 0
    """The number of times so far that the run was repeated unchanged after a stall."""
    alone: bool = False
    """Whether a retry must run while no other lab is running."""
    max_delay_s: float | None = None
    """The maximum acceptable scheduling delay for a run without expectations, in scenario seconds.

    A longer delay causes a retry. None means that there is no limit.
    """
    time_limit_s: float | None = None
    """The real time after which a lab is stopped, not counting the time in the queue and the evaluation.

    ``Outcome.is_timed_out`` is then true. None selects a generous limit that depends on the plan.
    """
    stall_log: int | None = None
    """The descriptor of the log of a ``ProcessorWatch``. The pool sets it for labs that run in real time."""
    explains_fault: bool = False
    """Whether a passing fault variant gets its ``Outcome.fault_cause``."""
    progress_every_s: float = PROGRESS_EVERY_S
    variant: LoadedVariant | None = None
    """The user's scenario from which the plan was built. Without it, a pass is not reviewed."""
    review: Callable[[Outcome, Sequence[Record], LoadedVariant | None], Outcome] | None = None
    """The function that reviews the run in its own process. ``Runs`` sets it."""
