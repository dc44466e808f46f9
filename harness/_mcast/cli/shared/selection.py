"""Convert ``FILE[::variant]`` arguments to plans.

All errors in all files are reported before anything runs.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import click

from _mcast.engine.runner import backends
from _mcast.engine.runner.captures import parse_port, resolve_ports
from _mcast.errors import ArgumentError, Problem, ScenarioError
from _mcast.plan.build import build, build_all, build_each
from _mcast.plan.types.model import Plan
from _mcast.scenario.file_names import SUFFIX
from _mcast.scenario.loader import LoadedVariant, examine, files
from _mcast.scenario.missing_files import describe_missing
from _mcast.scenario.ownership import MISNAMED, describe_skipped_files, is_misnamed, is_scenario_file
from _mcast.scenario.source import closest
from _mcast.scenario.variant_path import split
from .bundled import find_bundled_copy
from .common import as_bad_parameter


@dataclass(frozen=True, slots=True, kw_only=True)
class Overrides:
    """Settings from the command line that override the seed and speed of every plan.

    A field that is None keeps the value from the scenario file.
    """

    seed: int | None = None
    speed: float | None = None

    def mark_explicit(self, variant: LoadedVariant) -> LoadedVariant:
        """Return the scenario variant, with its speed marked as explicitly set if ``--speed`` was given."""
        if self.speed is None:
            return variant
        own = variant.scenario
        return replace(variant, scenario=own.model_copy(update={"speed": own.speed}))

    def apply(self, plan: Plan) -> Plan:
        """Return the plan with the overrides applied."""
        return replace(
            plan,
            seed=plan.seed if self.seed is None else self.seed,
            speed=plan.speed if self.speed is None else self.speed,
        )


def variants(arguments: tuple[str, ...], names: tuple[str, ...]) -> tuple[LoadedVariant, ...]:
    """Return the selected variants in argument and file order. If no variant is named, all are selected.

    Raises ScenarioError with the errors of all files, and UsageError if a variant does not exist.
    """
    found: list[LoadedVariant] = []
    problems: list[Problem] = []
    for argument in arguments:
        path, variant = split(argument)
        wanted = (variant,) if variant else names
        for file in find_scenario_files(path):
            try:
                loaded, form = examine(file)
                if form:
                    build_all(file)
            except ScenarioError as error:
                problems.extend(error.problems)
                continue
            found.extend(_pick(file, loaded.variants, wanted))
    if problems:
        raise ScenarioError(tuple(problems))
    return tuple({(item.file, item.name): item for item in found}.values())


def plans(chosen: tuple[LoadedVariant, ...], overrides: Overrides) -> tuple[Plan, ...]:
    """Build the plans of some variants. Raises a single ScenarioError that lists the errors of all."""
    return build_each(chosen, lambda variant: overrides.apply(build(overrides.mark_explicit(variant))), [])


def warn(found: Iterable[Plan]) -> None:
    """Print the plans' warnings on stderr, deduplicated and in file order."""
    for problem in sorted({warning for plan in found for warning in plan.warnings}):
        click.echo(f"{problem.file}:{problem.line}:{problem.column}: warning: {problem.message}", err=True)


def capture(text: str) -> tuple[str, str]:
    """Parse an argument such as ``sw1:p3`` into switch and port. Raises BadParameter."""
    with as_bad_parameter(ArgumentError, "--pcap"):
        return parse_port(text)


def resolve_captures(plan: Plan, captures: tuple[tuple[str, str], ...]) -> tuple[tuple[str, str], ...]:
    """Resolve the ports to capture. Raises BadParameter if the plan has no such port."""
    with as_bad_parameter(ArgumentError, "--pcap"):
        return resolve_ports(plan, captures)


def find_scenario_files(path: Path) -> Iterator[Path]:
    """Yield the path itself if it is a file, or the scenario files in it if it is a folder.

    A missing file below ``scenarios/`` refers to the bundled scenario of that name. This substitution and the
    skipped files of other tools are reported on stderr. Raises UsageError if the path is not found, and
    ScenarioError if the folder has a scenario whose name lacks the suffix.
    """
    if not path.exists():
        if (bundled := find_bundled_copy(path)) is None:
            raise click.UsageError(f"{path}: {describe_missing(path)}")
        path = bundled
    if not path.is_dir():
        yield path
        return
    if misnamed := list(filter(is_misnamed, path.rglob("*.[yY]*[lL]"))):
        raise ScenarioError(
            tuple(Problem(file=file, line=1, column=1, message=MISNAMED) for file in misnamed)
        )
    found = files((path,))
    if not found:
        click.echo(f"{path}: this folder has no files named *{SUFFIX}", err=True)
    ours = tuple(file for file in found if is_scenario_file(file))
    if others := [file for file in found if file not in ours]:
        click.echo(describe_skipped_files(others), err=True)
    yield from ours


def _pick(file: Path, loaded: tuple[LoadedVariant, ...], wanted: tuple[str, ...]) -> Iterator[LoadedVariant]:
    names = [variant.name for variant in loaded]
    for name in wanted:
        if name not in names:
            available = ", ".join(names)
            raise click.UsageError(
                f"{file} has no variant {name!r}{closest(name, names)} (available variants: {available})"
            )
    yield from (variant for variant in loaded if not wanted or variant.name in wanted)


def check_backend_exists(name: str | None, option: str = "--backend") -> None:
    """Raise BadParameter if an option names an unknown backend."""
    if name is not None and not backends.is_selectable(name):
        raise click.BadParameter(str(backends.UnknownBackendError(name)), param_hint=option)


def check_backend(name: str) -> None:
    """Check that a backend name refers to a backend that builds labs.

    Raises BadParameter if the backend does not exist, and UsageError if the backend does not build a lab.
    """
    check_backend_exists(name)
    if backends.is_simulated(name):
        raise click.UsageError(f"the {name} backend does not build a lab; use --backend {backends.NETNS}")
