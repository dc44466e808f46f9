"""A subject of the fault search whose invariant is the expectations of a scenario."""

import shutil
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.host_load import end_time_s
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.common.programs import default_settings
from _mcast.engine.runner import backends
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ArgumentError, ScenarioError
from _mcast.plan.build import build
from _mcast.plan.types import expected
from _mcast.plan.types.model import Plan
from _mcast.plan.types.programs import ProgramCheck
from _mcast.reporting.text.terminal import render
from _mcast.review.assess import assess
from _mcast.review.checks import find_in_run
from _mcast.review.runs import Runs
from _mcast.scenario.file_names import SUFFIX
from _mcast.scenario.loader import LoadedVariant, load, revise_variant
from _mcast.scenario.model import Environment
from _mcast.scenario.source import APPENDED, Mapping, merge, parse, to_data
from _mcast.scenario.variant_merging import BASE
from _mcast.testing.scenario_data import BlockList, dump_scenario, with_auto_backend
from _mcast.testing.trial import duration
from _mcast.verdict.acceptance import Acceptance
from multicast_harness import shipped
from .baseline import run_baseline
from .schedule import Schedule, Trial, save_schedule, timeline
from .space import Faults, FaultSpace

_GENERATED = Path("fault schedule")
_DEFAULT_WINDOW = (0.1, 0.5)
"""The default window as fractions of the evaluated time, which leaves room for start-up and recovery."""


class ScenarioSubject:
    """Runs a scenario with additional steps. ``request`` has the original plan and the lab's options."""

    def __init__(self, variant: LoadedVariant, request: RunRequest, faults: Faults) -> None:
        plan = request.plan
        if not plan.expectations:
            raise ArgumentError("scenario", f'{plan.name} has no invariant; add an "expect" section')
        # A fault after the last expectation could not fail the run, but would count as covered.
        last_s = min(plan.duration_s, max(map(end_time_s, plan.expectations)))
        if faults.window is not None and faults.window[1] > last_s:
            raise ArgumentError("window", f"the window must end by {last_s:g} s, when the expectations end")
        start_s, end_s = (round(share * last_s, 3) for share in _DEFAULT_WINDOW)
        self.space = FaultSpace(variant, plan, faults, (start_s, end_s))
        self.space.set_programs(_daemons(plan))
        self._environment: Environment | None = None
        self._variant = variant
        self._request = request
        self._settings = f"seed: {plan.seed}\nduration: {duration(plan.duration_s)}\n"
        """The keys that a saved scenario needs to repeat a run."""
        if plan.programs and request.backend.startswith(backends.VIRTUAL):
            self._settings += f"date: {default_settings(Path(), planned_date=plan.date).start_date}\n"
        self._warnings = build(self._with_faults(())).warnings
        self._saved: dict[Schedule, Path] = {}

    def run(self, schedule: Schedule, label: str) -> Trial:
        """Run a schedule, from its regression test if it has been saved."""
        if not schedule and self._request.plan.programs:
            return run_baseline(partial(self._run_without_faults, label), self._variant.scenario.environment)
        return self._run(schedule, label)

    def _run_without_faults(self, label: str, environment: Environment) -> Trial:
        self._environment = environment
        return self._run((), label)

    def _run(self, schedule: Schedule, label: str) -> Trial:
        saved = self._saved.get(schedule)
        try:
            variant = load(saved).variant(BASE) if saved else self._with_faults(schedule)
            plan = build(variant)
        except ScenarioError as error:
            return Trial(schedule=schedule, problem=error.problems[0].message, is_skipped=True)
        # A step without effect means that the scenario's own timeline changes the same link or querier.
        if not saved and (conflicts := [found for found in plan.warnings if found not in self._warnings]):
            return Trial(schedule=schedule, problem=conflicts[0].message, is_skipped=True)
        outcome = self._try_faults(plan, label) if schedule else self._review_baseline(variant, plan, label)
        failed = [index for index, verdict in enumerate(outcome.verdicts) if verdict.status is Status.FAILED]
        trial = Trial(schedule=schedule, assumptions=outcome.assumptions, environment=self._environment)
        if outcome.status is Status.PASSED:
            if outcome.folder is not None:
                shutil.rmtree(outcome.folder, ignore_errors=True)
            return trial
        report = render(
            plan,
            outcome.verdicts,
            run_folder=outcome.folder,
            replay=outcome.replay if saved or not schedule else "",
            colour=False,
            real_s=outcome.real_s,
            backend=outcome.backend,
            impairments=outcome.impairments,
            remarks=outcome.remarks,
        ).rstrip()
        if outcome.status is Status.FAILED:
            return replace(trial, failures=tuple(failed), report=report, folder=outcome.folder)
        return replace(trial, problem=report)

    def save(self, schedule: Schedule) -> Path:
        """Save the scenario with a schedule's steps beside the original, where its relative paths work."""
        data = to_data(self._with_faults(()).tree)
        assert isinstance(data, dict)
        for key in ("topology", "role"):  # the tree contains the expanded network
            data.pop(key, None)
        plan = self._request.plan
        own_steps = data.pop("timeline")
        assert isinstance(own_steps, list)
        text = f"# A failure that the fault search found in {plan.name}.\n"
        text += dump_scenario(with_auto_backend(data))
        text += dump_scenario({"timeline": BlockList(own_steps)}) if own_steps else "timeline:\n"
        text += "".join(f"- {step}\n" for step in timeline(schedule))
        is_bundled = plan.file.resolve().is_relative_to(shipped.folder("scenarios").resolve())
        directory = Path() if is_bundled else plan.file.parent
        prefix = f"{plan.name.removesuffix(f'::{BASE}').replace('::', '-')}-"
        self._saved[schedule] = save_schedule(schedule, text, directory, prefix, SUFFIX)
        return self._saved[schedule]

    def _with_faults(self, schedule: Schedule) -> LoadedVariant:
        settings = self._settings + (f"environment: {self._environment}\n" if self._environment else "")
        changes = parse(f"{settings}timeline: [{', '.join(timeline(schedule))}]", _GENERATED)

        def append(tree: Mapping) -> Mapping:
            merged = merge(tree, changes, append=APPENDED)
            assert isinstance(merged, Mapping)
            return merged

        return revise_variant(self._variant, early=lambda tree: tree, late=append)

    def _try_faults(self, plan: Plan, label: str) -> Outcome:
        """Run a schedule, and add the findings that need no further run."""
        outcome, records = self._execute(plan, label)
        if outcome.status is not Status.PASSED:
            return outcome
        findings = find_in_run(self._variant, outcome, History(records, plan))
        return replace(outcome, review=Review(doubts=tuple(findings)))

    def _review_baseline(self, variant: LoadedVariant, plan: Plan, label: str) -> Outcome:
        """Run without faults and apply the whole review, except that the schedules test each recovery."""
        code = AssumptionCode.UNTESTED_RECOVERY
        # The review ends at the first open counterexample, so these findings are accepted in advance.
        exempt = (Acceptance(code=code, subject=stream.name, why="fault search") for stream in plan.streams)
        outcome, _ = self._execute(replace(plan, accepted=(*plan.accepted, *exempt)), label, variant)
        doubts = tuple(doubt for doubt in outcome.review.doubts if doubt.code is not code)
        return replace(outcome, review=replace(outcome.review, doubts=doubts))

    def _execute(
        self, plan: Plan, label: str, reviewed: LoadedVariant | None = None
    ) -> tuple[Outcome, Sequence[Record]]:
        if self._request.backend == backends.MODEL:
            prediction = predict(plan)
            outcome, records = assess(prediction.outcome, prediction.records, reviewed), prediction.records
        else:
            with Runs(jobs=1) as runs:
                runs.submit(label, replace(self._request, plan=plan, variant=reviewed, suffix=f"-{label}"))
                outcome = runs.wait(label)
            records = tuple(read(outcome.folder)) if outcome.folder and outcome.status else ()
        outcome.raise_error()
        return outcome, records


def _daemons(plan: Plan) -> list[tuple[str, str]]:
    """Return the host and the name of each program that is meant to run throughout the scenario."""
    temporary = {(action.target, action.program.name) for action in plan.actions if action.program}
    for expectation in plan.expectations:
        if isinstance(expectation, expected.ExpectProgram) and expectation.check is ProgramCheck.EXITS:
            temporary.update((host, expectation.program) for host in expectation.hosts)
    started = (program for program in plan.programs if program.autostart and not program.may_exit)
    return [
        (program.host, program.name) for program in started if (program.host, program.name) not in temporary
    ]
