"""A subject of the fault search whose invariant is a Python function, and the object that injects faults."""

import contextlib
import datetime
import shutil
import signal
import traceback
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from pydantic import TypeAdapter, ValidationError

from _mcast.engine.common.programs import DATE_VARIABLE, TimeStalledError, default_settings
from _mcast.engine.runner.paths import relative_path
from _mcast.errors import ArgumentError, HostError
from _mcast.plan.live_steps import LiveScenario
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import Environment
from _mcast.scenario.source.decoding import decode
from _mcast.testing.fixture import Lab, LabFailure, Node, Program, open_lab
from multicast_harness import shipped
from .baseline import run_baseline
from .schedule import Fault, Schedule, Trial, save_schedule
from .space import Faults, FaultSpace

_OWN_FOLDERS = shipped.source_folders(shipped.PRIVATE_PACKAGES)
"""The folders whose frames are not the user's. The public package is omitted, because it has the examples."""
_WINDOW = (0.0, 60.0)
_STOPPING_KINDS = frozenset({"crash", "pause"})


class Nemesis:
    """Injects the faults of one schedule into a lab."""

    def __init__(self, lab: Lab, schedule: Schedule, duration_s: float) -> None:
        self.schedule = schedule
        """The faults, with times that count from the call of ``run``."""
        self.is_finished = False
        """Whether ``run`` has injected and repaired all faults."""
        self._lab = lab
        self._duration_s = duration_s
        self._is_started = False
        self._stopped: set[str] = set()
        self._error: BaseException | None = None
        self._start_s = 0.0
        self._programs: dict[tuple[str, str], Program] = {}
        """The programs that were running at the call of ``run``, by node and name."""
        self._killed: dict[str, Program] = {}
        self._missed: set[Fault] = set()
        """The kills that had no effect, because their program was not running."""

    @property
    def available(self) -> list[Node]:
        """The nodes that are neither off nor paused, and have no killed program."""
        unavailable = self._stopped | self._killed.keys()
        return [node for name, node in self._lab.nodes.items() if name not in unavailable]

    def run(
        self,
        workload: Callable[[], object] | None = None,
        *,
        every: float = 1,
        on_boot: Callable[[Node], object] | None = None,
    ) -> None:
        """Run the lab until the fault window ends and every fault is repaired.

        ``workload`` is called every ``every`` seconds, and the faults occur on time even while it waits.
        ``on_boot`` is called with each node that boots after a crash, and should start the node's programs.
        """
        __tracebackhide__ = True
        if self._is_started:
            raise ArgumentError("invariant", "the invariant called nemesis.run twice; call it exactly once")
        if not every > 0:
            raise ArgumentError("every", f"invalid interval {every!r}; specify a positive number of seconds")
        self._is_started = True
        lab, timers = self._lab, self._lab._session.timers
        start_s = self._start_s = lab.now
        for node in lab.nodes:
            self._programs |= {(node, program.name): program for program in self._running(node)}
        for fault in self.schedule:
            if fault.kind == "kill" and (fault.nodes[0], fault.program) not in self._programs:
                message = f"the schedule kills {fault.program} on {fault.nodes[0]}, which is not running"
                raise ArgumentError("schedule", f"{message}; start it before nemesis.run")
        if self.schedule:
            lab._session.first_fault_s = start_s + self.schedule[0].start_s
        for fault in self.schedule:
            timers.append((start_s + fault.start_s, partial(self._step, self._inject, fault)))
            timers.append((start_s + fault.end_s, partial(self._step, self._repair, fault, on_boot)))
        timers.sort(key=lambda timer: timer[0])
        # The times of faults are rounded, so the last repair can be just after the end of the window.
        end_s = start_s + max([self._duration_s, *(fault.end_s for fault in self.schedule)])
        while timers or lab.now < end_s:
            next_s = end_s if workload is None else min(lab.now + every, end_s)
            if workload is not None:
                workload()
            lab.sleep(max(0, next_s - lab.now))
            if self._error is not None:
                raise self._error
        self.is_finished = True

    def _step(self, action: Callable[..., None], *arguments: object) -> None:
        """Call an action, and keep its error, which a waiting workload could catch and ignore."""
        __tracebackhide__ = True
        try:
            action(*arguments)
        except BaseException as error:
            self._error = self._error or error
            raise

    def _inject(self, fault: Fault) -> None:
        if fault.kind == "kill":
            self._kill(fault)
            return
        self._lab.do(*fault.inject)
        if fault.kind in _STOPPING_KINDS:
            self._stopped.update(fault.nodes)

    def _repair(self, fault: Fault, on_boot: Callable[[Node], object] | None) -> None:
        __tracebackhide__ = True
        if fault.kind == "kill":
            self._restart(fault.nodes[0])
            return
        self._lab.do(*fault.repair)
        if fault.kind in _STOPPING_KINDS:
            self._stopped.difference_update(fault.nodes)
        if fault.kind == "crash" and on_boot is not None:
            on_boot(self._lab.nodes[fault.nodes[0]])

    def _running(self, node: str) -> list[Program]:
        return [program for program in self._lab.nodes[node]._background if program.returncode is None]

    def _instance_of(self, program: Program) -> Program | None:
        """Return the program if it is running, or else a successor with the same command line, if any."""
        running = self._running(program.node)
        if program in running:
            return program
        argv = program._request.argv
        successors = (other for other in running if other not in self._programs.values())
        return next((other for other in successors if other._request.argv == argv), None)

    def _kill(self, fault: Fault) -> None:
        if program := self._instance_of(self._programs[fault.nodes[0], fault.program]):
            program.signal(signal.SIGKILL)
            self._killed[program.node] = program
        else:
            self._missed.add(fault)

    def _restart(self, node: str) -> None:
        """Restart a node's killed program, unless the workload has already replaced it."""
        program = self._killed.pop(node, None)
        if program is not None and self._instance_of(program) in {None, program}:
            program.wait(within=10)
            program.restart()

    def _evaluate(self, invariant: Invariant) -> None:
        """Call an invariant. Raises ArgumentError if it returns before all faults have occurred.

        Raises LabFailure if a program has exited unexpectedly, and TimeStalledError after a stall, even if
        the invariant has caught that failure.
        """
        __tracebackhide__ = True
        session = self._lab._session
        try:
            invariant(self._lab, self)
        finally:
            if session.stall is not None:
                raise session.stall from None
        session.check()
        if not self.is_finished:
            raise ArgumentError("invariant", "the invariant returned before the faults; call nemesis.run")


Invariant = Callable[[Lab, Nemesis], object]
"""A function that starts programs, calls ``Nemesis.run`` and asserts the invariant."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Experiment:
    """A schedule with the other values that determine a run. Without a ``date``, the default date applies."""

    seed: int
    date: datetime.date | None = None
    environment: Environment | None = None
    """The environment of the programs. Schedules of earlier releases do not specify it."""
    parameters: str = ""
    """The ID of the test parameters that failed. Without it, the schedule applies to all parameters."""
    duration_s: float
    faults: Schedule

    @classmethod
    def read(cls, path: Path) -> Experiment:
        """Read a saved schedule. Raises ArgumentError."""
        try:
            return TypeAdapter(cls).validate_json(decode(path.read_bytes()))
        except (OSError, UnicodeDecodeError, ValidationError) as error:
            problem = f"{path} is not a saved fault schedule in UTF-8: {error}"
            raise ArgumentError("schedule", problem) from None

    @contextmanager
    def open_lab(self, variant: LoadedVariant, **options: Any) -> Iterator[Lab]:
        """Like ``open_lab``, but with the seed, date, environment and links that the schedule needs."""
        __tracebackhide__ = True
        delays = options.get("delays") or any(fault.kind == "delay" for fault in self.faults)
        arguments = {**options, "seed": self.seed, "delays": delays}
        arguments["environment"] = self._specified_environment(variant, options) or "fixed"
        with pytest.MonkeyPatch.context() as patch:
            if self.date is not None:
                patch.setenv(DATE_VARIABLE, self.date.isoformat())
            with open_lab(variant, **arguments) as lab:
                yield lab

    def run(self, invariant: Invariant, lab: Lab) -> None:
        """Call an invariant with this schedule."""
        __tracebackhide__ = True
        Nemesis(lab, self.faults, self.duration_s)._evaluate(invariant)

    def replay(
        self,
        run: Callable[[Experiment], None],
        invariant: Invariant,
        variant: LoadedVariant,
        options: Mapping[str, Any],
    ) -> None:
        """Call ``run`` with this experiment.

        A schedule of an earlier release may need inherited variables. If it fails, and the invariant needs
        those variables even without faults, ``run`` is called again with the inherited environment.
        """
        __tracebackhide__ = True
        try:
            return run(self)
        except HostError, TimeStalledError:
            raise
        except Exception, pytest.fail.Exception:
            holds = partial(self._holds_without_faults, invariant, variant, options)
            if self._specified_environment(variant, options) or holds("fixed") or not holds("inherited"):
                raise
        return run(replace(self, environment="inherited"))

    def _specified_environment(
        self, variant: LoadedVariant, options: Mapping[str, Any]
    ) -> Environment | None:
        return options.get("environment") or variant.scenario.environment or self.environment

    def _holds_without_faults(
        self,
        invariant: Invariant,
        variant: LoadedVariant,
        options: Mapping[str, Any],
        environment: Environment,
    ) -> bool:
        baseline = replace(self, faults=(), environment=environment)
        with TemporaryDirectory() as folder, suppress(Exception, pytest.fail.Exception):
            with baseline.open_lab(variant, **{**options, "folder": folder}) as lab:
                baseline.run(invariant, lab)
            return True
        return False


class FunctionSubject:
    """Runs an invariant in a new lab for each schedule. ``directory`` receives the saved schedules."""

    def __init__(
        self,
        invariant: Invariant,
        variant: LoadedVariant,
        faults: Faults,
        seed: int,
        directory: Path,
        options: Mapping[str, Any],
        parameters: str = "",
    ) -> None:
        plan = LiveScenario(variant=variant, at_rest=True, is_test=True).plan()
        self.space = FaultSpace(variant, plan, faults, _WINDOW)
        date = default_settings(Path(), planned_date=plan.date).start_date
        self._experiment = Experiment(
            seed=seed, date=date, parameters=parameters, duration_s=self.space.window[1], faults=()
        )
        self._invariant = invariant
        self._variant = variant
        self._directory = directory
        self._options = options

    def run(self, schedule: Schedule, label: str) -> Trial:
        """Run the invariant with a schedule. Exceptions other than failed assertions propagate."""
        __tracebackhide__ = True
        if schedule:
            return self._run(schedule, label)
        specified = self._experiment._specified_environment(self._variant, self._options)
        return run_baseline(partial(self._run_without_faults, label), specified)

    def _run_without_faults(self, label: str, environment: Environment) -> Trial:
        __tracebackhide__ = True
        self._experiment = replace(self._experiment, environment=environment)
        return self._run((), label)

    def _run(self, schedule: Schedule, label: str) -> Trial:
        __tracebackhide__ = True
        experiment = replace(self._experiment, faults=schedule)
        options = {**self._options, "name": f"{self._options['name']}-{label}"}
        lab = None
        try:
            with experiment.open_lab(self._variant, **options) as lab:
                nemesis = Nemesis(lab, schedule, experiment.duration_s)
                nemesis._evaluate(self._invariant)
        except (AssertionError, pytest.fail.Exception) as error:
            frames = traceback.extract_tb(error.__traceback__)
            if lab is None or (_is_internal(frames[-1]) and not isinstance(error, LabFailure)):
                raise
            if lab._session.stall is not None:  # during the final check of the lab
                raise lab._session.stall from None
            trial = _failed_trial(schedule, error, frames, lab)
            return replace(trial, environment=experiment.environment, offset_s=nemesis._start_s)
        shutil.rmtree(lab.folder, ignore_errors=True)
        if not schedule:
            self.space.set_programs(nemesis._programs)
        injected = tuple(fault for fault in schedule if fault not in nemesis._missed)
        if schedule and not injected:
            return Trial(schedule=schedule, problem="the program to kill had already exited", is_skipped=True)
        return Trial(schedule=injected, assumptions=lab.assumptions, environment=experiment.environment)

    def save(self, schedule: Schedule) -> Path:
        """Save a schedule as JSON."""
        text = TypeAdapter(Experiment).dump_json(replace(self._experiment, faults=schedule), indent=2)
        return save_schedule(schedule, f"{text.decode()}\n", self._directory, "", ".json")


def _is_internal(frame: traceback.FrameSummary) -> bool:
    is_own = any(map(Path(frame.filename).is_relative_to, _OWN_FOLDERS))
    return is_own or frame.filename == contextlib.__file__


def _failed_trial(
    schedule: Schedule, error: BaseException, frames: traceback.StackSummary, lab: Lab
) -> Trial:
    own = [frame for frame in frames if not _is_internal(frame)]
    # Messages contain times and values that change while a schedule shrinks, so locations identify a failure.
    # All unexpected exits are raised from the same location, so their programs and statuses are added.
    locations = tuple((frame.filename, frame.lineno) for frame in (*own, frames[-1]))
    exits = frozenset(
        (run.started.command.partition(" ")[0], run.exited.status)
        for run in lab._session.programs.executions
        if run.exited is not None and run.exited.problem and isinstance(error, LabFailure)
    )
    stack = [f"{relative_path(Path(frame.filename))}:{frame.lineno}: in {frame.name}" for frame in own]
    message = f"{type(error).__name__}: {error}".removesuffix(": ")
    return Trial(
        schedule=schedule,
        failures=((type(error).__name__, locations, exits),),
        report="\n".join((*stack, message, "", lab.describe())),
        violation=message.partition("\n")[0],
        folder=lab.folder,
        assumptions=lab.assumptions,
    )
