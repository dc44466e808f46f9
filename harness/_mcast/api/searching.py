"""Search for faults that violate an invariant, and replay a saved schedule."""

import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ..engine.lab_choice import choose_for_programs
from ..engine.runner import backends
from ..engine.runner.folder import DEFAULT_PARENT
from ..engine.runner.request import RunRequest
from ..errors import ArgumentError
from ..scenario.loader import LoadedVariant
from ..search.faults.expectations import ScenarioSubject
from ..search.faults.loop import Budget, Search, Subject
from ..search.faults.nemesis import Experiment, FunctionSubject, Invariant
from ..search.faults.result import SearchResult
from ..search.faults.space import Faults
from .scenarios import FilePath, Source, check_backend, plan_of, variant_of

SCHEDULES_FOLDER = "fault-schedules"
_RUNS_FOLDER = ".search"
"""The subdirectory for the labs of searches. Reports skip it because its name starts with a dot."""


def search_faults(  # noqa: PLR0913  independent options
    scenario: Source,
    invariant: Invariant | None = None,
    faults: Faults | None = None,
    budget: Budget | None = None,
    *,
    seed: int | None = None,
    shard: str = "",
    backend: str | None = None,
    save: bool = True,
    schedules_folder: FilePath | None = None,
    parameters: str = "",
    directory: FilePath = ".",
    folder: FilePath = DEFAULT_PARENT,
    allow_programs: bool = False,
    allow_host_control: bool = False,
    on_progress: Callable[[str], None] = lambda _: None,
    on_real_time: Callable[[], None] = lambda: None,
    **lab_options: Any,
) -> SearchResult:
    """Run single faults and then random schedules until one violates an invariant, and shrink that schedule.

    The invariant is a function that takes a ``Lab`` and a ``Nemesis``, or else the scenario's expectations.
    The default backend is the model if it can evaluate the invariant, and otherwise that of ``open_lab``,
    which also receives the ``lab_options``. Searches with different ``shard`` labels try different schedules.

    If ``save`` is true, a failure of the expectations is saved as a scenario file beside the original, and a
    failure of a function is saved in ``schedules_folder`` (default: ``fault-schedules/FUNCTION``), with the
    ID of the test's ``parameters``.

    Neither a failure nor Ctrl-C raises an exception. Raises HarnessError if the search cannot start.
    """
    __tracebackhide__ = True
    variant = variant_in(scenario, directory)
    plan = plan_of(variant, seed)
    faults, parent = faults or Faults(), Path(folder) / _RUNS_FOLDER
    if backend is None and (invariant or plan.runs_user_software or plan.lab_only_features):
        backend = choose_for_programs(None, plan)
        if backend != backends.VIRTUAL:
            on_real_time()
    backend = choose_for_programs(backend or backends.MODEL, plan)
    check_backend(backend)
    subject: Subject
    if invariant is not None:
        name = re.sub(r"\W", "", getattr(invariant, "__name__", "invariant"))
        options = {"name": name, "backend": backend, "folder": parent, **lab_options}
        options |= {"directory": directory, "allow_host_control": allow_host_control}
        saved = Path(schedules_folder or Path(directory, SCHEDULES_FOLDER, name))
        subject = FunctionSubject(invariant, variant, faults, plan.seed, saved, options, parameters)
    elif lab_options:
        raise ArgumentError("invariant", f"{', '.join(lab_options)} can be used only with a function")
    else:
        request = RunRequest(
            plan=plan,
            backend=backend,
            parent=parent,
            allow_programs=allow_programs,
            allow_host_control=allow_host_control,
        )
        subject = ScenarioSubject(variant, request, faults)
    result = SearchResult(
        name=plan.name, backend=backend, seed=plan.seed, space=subject.space, accepted=plan.accepted
    )
    Search(subject, result, budget or Budget(), on_progress).run(shard, save=save)
    return result


def replay_faults(scenario: Source, invariant: Invariant, schedule: FilePath, **lab_options: Any) -> None:
    """Call an invariant with a schedule that ``search_faults`` has saved. Needs no Hypothesis.

    ``lab_options`` contains arguments for ``open_lab``. The invariant's exceptions propagate.
    """
    __tracebackhide__ = True
    saved = Experiment.read(Path(schedule))
    variant = variant_in(scenario, lab_options.get("directory", "."))

    def run(experiment: Experiment) -> None:
        __tracebackhide__ = True
        with experiment.open_lab(variant, **lab_options) as lab:
            experiment.run(invariant, lab)

    saved.replay(run, invariant, variant, lab_options)


def variant_in(scenario: Source, directory: FilePath) -> LoadedVariant:
    """Return a scenario variant. A relative path starts at ``directory``."""
    return variant_of(Path(directory, scenario) if isinstance(scenario, str | os.PathLike) else scenario)
