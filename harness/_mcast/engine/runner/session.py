"""Run one plan in the current process, producing an outcome and a run folder that can be re-evaluated.

``prepare_run`` performs the checks that are possible before the lab is built. ``execute_run`` runs the lab,
and records and evaluates the run. ``execute_run`` may be called in a dedicated worker process, because a lab
may move its process into namespaces. This module contains no verdict logic and prints nothing.
"""

import shutil
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from importlib import import_module

from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.record import Recorder
from _mcast.errors import HarnessError, HostError, write_error
from _mcast.files import write_atomically
from _mcast.plan.types.images import PlanImage
from _mcast.plan.types.model import Plan
from ..common.base import Backend, Options
from ..common.programs import scenario_settings
from . import backends, plan_file
from .backends import MODEL, create
from .events import Listener, PhaseEntered, ignore
from .folder import RunFolder, claim, name_of, origin_of
from .images import prepare_images, report_preparation
from .limit_locations import check_supported
from .outcome import Outcome
from .program_checks import check_allowed, check_program_files
from .recorder import JUDGE_PHASE, RunMonitor
from .request import RunRequest
from .scenario_copy import scenario_copy
from .transcripts import Transcripts
lazy from .keep_running import of_run
lazy from .reseeding import compare_with_reseeding

_Run = tuple[Outcome, Sequence[Record]]


def order_backends(backend: str, compare: str) -> tuple[str, str, bool]:
    """Decide which of two backends executes a run and which is used for comparison.

    Return the values of the ``RunRequest`` fields ``backend``, ``compare`` and ``compare_leads``. The
    ``backend`` argument is the user's primary backend. Raises ValueError, with a message for the user, if the
    two backends cannot be compared.
    """
    if backend == compare:
        raise ValueError(
            f"cannot compare backend {backend} with itself; choose a different backend to compare with"
        )
    if backends.is_simulated(compare):
        return backend, compare, False
    if backends.is_simulated(backend):
        return compare, backend, True
    raise ValueError(
        f"cannot compare {backend} with {compare} because both build labs; one of the two backends must be "
        f"{MODEL}"
    )


def preload(request: RunRequest) -> None:
    """Import the modules that a run needs, so that forked processes inherit them."""
    plan = request.plan
    has_programs = bool(plan.tools or plan.programs or plan.booted_nodes)
    backends.preload(request.backend, with_tools=has_programs or request.hold or request.hold_failed)
    modules = ["analysis.explanation.trace", "analysis.verdicts.assumptions", "analysis.verdicts.causes"]
    if any(tool.program == "corosync" for tool in plan.tools):
        modules += ["analysis.verdicts.outages", "analysis.verdicts.races.cluster_races"]
    if request.backend in {"netns", "mininet"}:
        modules.append("engine.netns.external.attachment")
    if request.compare:
        backends.preload(request.compare)
        modules.append("engine.runner.reseeding")
    if request.compare or request.variant is not None:
        backends.preload(MODEL)
        modules.append("engine.model.limits")
        if plan.tools:
            modules.append("engine.model.probes")
    for module in modules:
        import_module(f"_mcast.{module}")


def run_plan(request: RunRequest, listen: Listener = ignore, key: str = "") -> Outcome:
    """Run a plan in the current process. Errors and KeyboardInterrupt are reported in the outcome."""
    return _run_plan(request, listen, key)[0]


def _run_plan(request: RunRequest, listen: Listener, key: str) -> _Run:
    backend = create(request.backend)
    try:
        cache_images(request, listen, key)
        folder = prepare_run(request, backend, backend.check_host)
    except HarnessError as error:
        return Outcome(plan=request.plan, backend=request.backend, virtual=backend.virtual, error=error), ()
    try:
        outcome, records = _carry_out(request, backend, folder, listen, key)
        return _reviewed(request, outcome, records), records
    finally:
        folder.release()


def cache_images(request: RunRequest, listen: Listener, key: str) -> None:
    """Prepare the images of a run unless a pre-run check fails. Raises HarnessError."""
    if request.plan.used_images:
        backend = create(request.backend)
        _check_run(request, backend, backend.check_host)
        prepare_images(request.plan, _needed_images(request.plan, backend), report_preparation(listen, key))


def prepare_run(request: RunRequest, backend: Backend, check_host: Callable[[], None]) -> RunFolder:
    """Perform the pre-run checks, then create and lock the run folder.

    Raises ScenarioError if the backend does not support the plan, and HostError if the host lacks a
    requirement.
    """
    _check_run(request, backend, check_host)
    plan, parent = request.plan, request.parent
    return claim(parent, name_of(plan, request.backend) + request.suffix, origin_of(plan, parent))


def _check_run(request: RunRequest, backend: Backend, check_host: Callable[[], None]) -> None:
    plan = request.plan
    check_supported(plan, backend)
    if request.compare and (plan.programs or (plan.lab_only_features and request.compare_leads)):
        check_supported(plan, create(request.compare))
    check_allowed(plan, _needed_images(plan, backend), allowed=request.allow_programs)
    check_program_files(plan)
    check_host()
    backend.check_tools(plan)


def _needed_images(plan: Plan, backend: Backend) -> tuple[PlanImage, ...]:
    return () if backend.virtual else plan.used_images


def execute_run(
    request: RunRequest, backend: Backend, folder: RunFolder, listen: Listener = ignore, key: str = ""
) -> Outcome:
    """Run the lab, record and evaluate it, and compare it with another backend if requested.

    The run folder is always complete when this function returns.
    """
    outcome, records = _carry_out(request, backend, folder, listen, key)
    return _reviewed(request, outcome, records)


def _reviewed(request: RunRequest, outcome: Outcome, records: Sequence[Record]) -> Outcome:
    outcome = _compared(request, outcome, records)
    return outcome if request.review is None else request.review(outcome, records, request.variant)


def _compared(request: RunRequest, outcome: Outcome, records: Sequence[Record]) -> Outcome:
    if not request.compare or outcome.status is None:
        return outcome
    features = request.plan.lab_only_features
    if features and create(request.compare).virtual and not request.compare_leads:
        remark = f"not compared with {request.compare}, which cannot evaluate {' or '.join(features)}"
        return replace(outcome, remarks=(*outcome.remarks, remark))
    second = replace(request, backend=request.compare, captures=(), compare="", variant=None)
    other, others = _run_plan(second, ignore, "")
    comparison = None
    if other.status is not None:
        leads = request.compare_leads
        comparison = compare_with_reseeding(request.plan, records, others, request.compare, model_leads=leads)
    if request.compare_leads:
        outcome, other = other, outcome
    return replace(outcome, other=other, comparison=comparison)


def _carry_out(request: RunRequest, backend: Backend, folder: RunFolder, listen: Listener, key: str) -> _Run:
    began_s = time.monotonic()
    plan = request.plan
    try:
        # ``cache_images`` has filled the cache, possibly in another process.
        plan, images = prepare_images(plan, _needed_images(plan, backend), backend=backend)
    except HarnessError as changed:
        return Outcome(plan=plan, backend=backend.name, folder=folder.path, error=changed), ()
    options = Options(
        images=images,
        folder=folder.path,
        captures=request.captures,
        hold=request.hold or request.hold_failed,
        allow_host_control=request.allow_host_control,
        real_switch=request.real_switch,
        stall_log=request.stall_log,
        inspector=None if backend.virtual else request.inspector,
    )
    try:
        with Recorder(folder.records) as recorder:
            keeper = Transcripts(recorder, folder.path, plan)
            # The records file exists first, so reports notice this run even if its plan cannot be written.
            save_plan_and_scenario(plan, folder)
            if (plan.programs or plan.booted_nodes) and request.allow_programs:
                options = replace(options, programs=scenario_settings(plan))
            watch = RunMonitor(
                plan,
                backend,
                keeper,
                listen=listen,
                key=key,
                folder=folder.path,
                began_s=began_s,
                explains_fault=request.explains_fault,
                progress_every_s=request.progress_every_s,
            )
            if options.hold and not backend.virtual:
                keep = of_run(request, watch.outcome_so_far)
                options = replace(options, hold=request.hold or keep is not None, keep=keep)
            error = watch.run(options)
    except HostError as full:
        return Outcome(
            plan=plan, backend=backend.name, virtual=backend.virtual, folder=folder.path, error=full
        ), ()
    listen(PhaseEntered(key=key, phase=JUDGE_PHASE, real_s=time.monotonic() - began_s))
    return watch.outcome(error), keeper.records


def save_plan_and_scenario(plan: Plan, folder: RunFolder) -> None:
    """Write the plan and a copy of its scenario file to the run folder. Raises HostError."""
    at = folder.plan
    try:
        write_atomically(at, plan_file.dump(plan, folder.origin))
        at = folder.source
        write_atomically(at, scenario_copy(plan.file))
        shutil.copymode(plan.file, at)
    except OSError as error:
        raise write_error(at, error) from error
