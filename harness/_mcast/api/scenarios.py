"""Load a scenario from a file or from Python data, and predict or run it."""

import os
import sys
import tempfile
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any
lazy import atexit

lazy import yaml

from multicast_harness import shipped
from ..engine.common.real_switch import RealSwitch
from ..engine.runner import backends
from ..engine.runner import predict as prediction
from ..engine.runner.events import Listener, ignore
from ..engine.runner.folder import DEFAULT_PARENT
from ..engine.runner.outcome import Outcome
from ..engine.runner.predict import Prediction
from ..errors import ArgumentError, Problem, ScenarioError, write_error
from ..output import SCENARIO, write_output
from ..plan.build import build
from ..plan.types.model import Plan
from ..scenario.file_names import SUFFIX
from ..scenario.loader import LoadedVariant, load
from ..scenario.source import closest, parse, path_at
from ..scenario.variant_path import split
lazy from ..engine.lab_choice import describe_fallback, with_chosen_lab
lazy from ..engine.runner.request import RunRequest
lazy from ..review.assess import Audit, assess
lazy from ..review.runs import Runs
lazy from .inspecting import inspector_for

FilePath = str | os.PathLike[str]
Source = LoadedVariant | Plan | FilePath
"""A scenario variant, its plan, or its location in the form ``FILE[::VARIANT]``."""


def load_scenario(path: FilePath, variant: str | None = None) -> LoadedVariant:
    """Load one variant of a scenario file.

    Name the variant as ``FILE::VARIANT`` or with ``variant``, unless the file has only one. A path below
    ``scenarios/`` that does not exist refers to the bundled scenario. Raises ScenarioError or ArgumentError.
    """
    file, in_path = split(os.fspath(path))
    loaded = load(file if file.exists() else shipped.meant(file) or file)
    names = [known.name for known in loaded.variants]
    name = variant or in_path
    if name is None and len(names) > 1:
        raise ArgumentError("variant", f"{file} has {len(names)} variants; select one of: {', '.join(names)}")
    if name is not None and name not in names:
        raise ArgumentError(
            "variant",
            f"{file} has no variant {name!r}{closest(name, names)} (available variants: {', '.join(names)})",
        )
    return loaded.variant(name or names[0])


def scenario_from_data(
    data: Mapping[str, Any], variant: str | None = None, path: FilePath | None = None
) -> LoadedVariant:
    """Create a scenario from a mapping that has the same keys as a scenario file.

    The scenario is written to ``path``, or to a temporary file that is removed when Python exits, so that
    errors and replay commands can refer to it. Relative paths in the scenario are resolved from that file.
    An existing file is replaced only if it is an unedited earlier output. Raises ScenarioError,
    ArgumentError or HostError.
    """
    complete = {"scenario": "A scenario built in Python", "source": "Python data", **data}
    text = yaml.safe_dump(_plain(complete, "data"), sort_keys=False, allow_unicode=True)
    try:
        return store_scenario(text, variant, path)
    except ScenarioError as error:
        if path is not None:
            raise
        raise ScenarioError(tuple(_with_key_path(problem, text) for problem in error.problems)) from None


def _with_key_path(problem: Problem, text: str) -> Problem:
    """Add the place in the caller's data to an error in the temporary file, which the caller cannot read."""
    if not problem.file.is_relative_to(_temporary_folder().name):
        return problem
    keys = "".join(f"[{key!r}]" for key in path_at(parse(text, problem.file), problem.line))
    return replace(problem, message=f"{problem.message} (near data{keys})")


def store_scenario(text: str, variant: str | None, path: FilePath | None) -> LoadedVariant:
    """Write the text of a scenario to ``path`` or to a temporary file, and load it."""
    try:
        file = Path(path or Path(tempfile.mkdtemp(dir=_temporary_folder().name), f"generated{SUFFIX}"))
    except OSError as error:
        raise write_error("a temporary file", error, option="the path argument") from error
    write_output(file, text, SCENARIO, option="the path argument")
    return load_scenario(file, variant)


@cache
def _temporary_folder() -> tempfile.TemporaryDirectory[str]:
    folder = tempfile.TemporaryDirectory(prefix="mcast-api-")
    atexit.register(folder.cleanup)
    return folder


def _plain(value: object, place: str) -> object:
    """Convert Python data to types that YAML can represent. Addresses and paths become strings."""
    if isinstance(value, Mapping):
        return {key: _plain(item, f"{place}[{key!r}]") for key, item in value.items()}
    if isinstance(value, list | tuple | range):
        return [_plain(item, f"{place}[{index}]") for index, item in enumerate(value)]
    if value is None or type(value) in {bool, int, float, str}:
        return value
    if isinstance(value, os.PathLike | str) or type(value).__module__ == "ipaddress":
        return str(value)
    raise ArgumentError(
        "data", f"{place} has the type {type(value).__name__}, which a scenario cannot contain"
    )


def variant_of(source: Source) -> LoadedVariant:
    """Return the scenario variant that ``source`` refers to.

    The variant of a plan is loaded from the plan's file. Raises ArgumentError if the two differ.
    """
    if isinstance(source, LoadedVariant):
        return source
    if not isinstance(source, Plan):
        return load_scenario(source)
    variant = load_scenario(source.file, source.variant)
    if build(variant) != source:
        raise ArgumentError(
            "scenario",
            f"this plan differs from {source.file}::{source.variant}, and this function reads the file; "
            "make the change in the scenario and pass the scenario instead",
        )
    return variant


def plan_of(source: Source, seed: int | None = None) -> Plan:
    """Return the plan that ``source`` refers to, optionally with another seed."""
    plan = source if isinstance(source, Plan) else build(variant_of(source))
    return plan if seed is None else replace(plan, seed=seed)


def _plan_and_variant(source: Source, seed: int | None) -> tuple[Plan, LoadedVariant | None]:
    """Return a plan and its variant. The variant is None for a plan that no file describes."""
    if not isinstance(source, Plan):
        variant = variant_of(source)
        return plan_of(variant, seed), variant
    try:
        variant = load_scenario(source.file, source.variant)
        is_described = replace(build(variant), seed=source.seed, speed=source.speed) == source
    except ArgumentError, ScenarioError:
        is_described = False
    return plan_of(source, seed), variant if is_described else None


def check_backend(name: str) -> None:
    """Raise ArgumentError if no backend has this name."""
    if not backends.is_selectable(name):
        raise ArgumentError("backend", str(backends.UnknownBackendError(name)))


def predict(
    scenario: Source, seed: int | None = None, alternatives: int | None = None, *, strict: bool = False
) -> Prediction:
    """Simulate a scenario in the model and evaluate its expectations.

    An invalid file raises ScenarioError. Errors during the simulation are returned in ``outcome.error``.
    ``alternatives`` is the maximum number of combinations of unverified vendor defaults to predict.
    If ``strict`` is true, every open assumption withholds a pass, and not only a counterexample.
    """
    plan, variant = _plan_and_variant(scenario, seed)
    found = prediction.predict(plan, explains_fault=True)
    audit = Audit(strict=strict, alternatives=alternatives, uses_cache=False)
    return replace(found, outcome=assess(found.outcome, found.records, variant, audit))


def run_scenario(  # noqa: PLR0913  one parameter for each option
    scenario: Source,
    backend: str | None = None,
    seed: int | None = None,
    *,
    folder: FilePath = DEFAULT_PARENT,
    listen: Listener = ignore,
    allow_programs: bool = False,
    allow_host_control: bool = False,
    retry: bool = True,
    real_switch: str | None = None,
    allow_other_hosts: bool = False,
    listen_s: float | None = None,
    alternatives: int | None = None,
    strict: bool = False,
) -> Outcome:
    """Run a scenario in a lab and evaluate its expectations.

    The default backend is the scenario's ``backend``. Without that key, it is ``auto``, which selects the
    faster of the labs that this host can run. The run folder is created inside ``folder``. A failed
    expectation is not an error. Raises HarnessError if the lab cannot run. A scenario with a
    ``programs`` section runs only if ``allow_programs`` is true. Programs can set this host's clock or reboot
    it only if ``allow_host_control`` is true. If ``retry`` is false, a run that this host disturbed is not
    retried.

    ``real_switch`` maps the ports of one switch to interfaces that are cabled to a real switch, as in
    ``sw1:n1=eth1,n2=eth2``. The run first listens for ``listen_s`` seconds, and stops if it finds other hosts
    unless ``allow_other_hosts`` is true.
    ``alternatives`` and ``strict`` have the same meaning as for ``predict``.
    """
    plan, variant = _plan_and_variant(scenario, seed)
    switch = None
    if real_switch is not None:
        switch = RealSwitch.parse(real_switch, allow_other_hosts=allow_other_hosts, listen_s=listen_s)
    backend = backends.requested(backend, plan)
    check_backend(backend)
    request = RunRequest(
        plan=plan,
        backend=backend,
        parent=Path(folder),
        allow_programs=allow_programs,
        allow_host_control=allow_host_control,
        retry=retry,
        real_switch=switch,
        inspector=inspector_for(plan),
        variant=variant,
        explains_fault=True,
    )
    if note := describe_fallback(request):
        print(note, file=sys.stderr)  # noqa: T201  the caller would otherwise wait without an explanation
    audit = Audit(strict=strict, alternatives=alternatives, uses_cache=False)
    with Runs(listen=listen, audit=audit) as runs:
        runs.submit(plan.name, with_chosen_lab(request))
        outcome = runs.wait(plan.name)
    if outcome.error is not None:
        raise outcome.error
    return outcome
