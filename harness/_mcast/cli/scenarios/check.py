"""``mcast check``: report all errors in scenario files without building a lab."""

import json
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import asdict, replace
from pathlib import Path

import click

from _mcast.engine.lab_choice import choose_for_validation
from _mcast.engine.runner import backends
from _mcast.engine.runner.limit_locations import check_supported
from _mcast.engine.runner.program_checks import check_program_files
from _mcast.errors import ExitCode, Problem, ScenarioError
from _mcast.plan.build import build_variants
from _mcast.plan.relevance import omitted_assumptions, relevant_assumptions
from _mcast.plan.types.disconnections import DisconnectionKind
from _mcast.plan.types.model import Plan
from _mcast.reporting.text.assumptions import block, counted
from _mcast.review.checks import preview
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles import loader as profiles
from _mcast.terminal import fit_terminal
from _mcast.verdict.acceptance import unaccepted
from ..shared import common
from ..shared.selection import find_scenario_files, warn

_MAX_FAULTS_SHOWN = 6
_VLAN_BOUNDARIES = frozenset({DisconnectionKind.VLAN_MISSING, DisconnectionKind.VLAN_NOT_ALLOWED})
_MAX_UNVERIFIED_SHOWN = 6
"""The maximum number of unverified profile values that one warning lists.

A longer list would make the other warnings hard to notice.
"""
_EXAMPLES = """Validate scenario files and report every error with its line and column.

This command does not build a lab and needs no special privileges. A file without errors can be run. Warnings
point out unverified values in switch profiles, values that are interpreted differently from how they are
written, and settings that may be unintended.

\b
Examples:
  mcast check scenarios/
  mcast check lost.scenario.yaml && mcast run lost.scenario.yaml
"""


@click.command(name="check", help=_EXAMPLES)
@click.argument("paths", metavar="FILE...", nargs=-1, required=True, type=click.Path(path_type=Path))
@click.option(
    "--backend",
    help="Check against this backend's limits. "
    f"Defaults to the scenario's backend key, or to {backends.AUTO}.",
)
@common.json_option(help="Print the valid files and the errors as a JSON object.")
@common.quiet_option(help="Show only errors.")
@common.all_option()
def command(paths: tuple[Path, ...], backend: str | None, wants_json: bool, show_all: bool) -> ExitCode:
    """Validate the given scenario files and the scenario files in the given folders."""
    problems: list[Problem] = []
    found = [file for path in paths for file in find_scenario_files(path)]
    used: dict[str, tuple[Profile, list[Path]]] = {}
    valid = []
    for file in found:
        try:
            plans = _plans(file, backend, warns=wants_json or not common.is_quiet())
        except ScenarioError as error:
            problems.extend(error.problems)
            continue
        if wants_json:
            valid.append({"file": file, "variants": [_variant_data(plan) for plan in plans]})
        elif not common.is_quiet():
            names = ", ".join(plan.variant for plan in plans)
            click.echo(fit_terminal(f"{file}: ok ({names})"))
            _print_disconnections(plans)
            _print_assumptions(plans, show_all=show_all)
            warn(plans)
            for name, profile in _profiles(file, plans):
                used.setdefault(name, (profile, []))[1].append(file)
    for warning in _unverified(used):
        click.echo(fit_terminal(warning, err=True), err=True)
    if wants_json:
        errors = [asdict(problem) for problem in sorted(set(problems))]
        click.echo(json.dumps({"files": valid, "errors": errors}, indent=2, default=str))
    if problems:
        raise ScenarioError(tuple(problems))
    return ExitCode.PASSED if found else ExitCode.NOTHING


def _variant_data(plan: Plan) -> dict[str, object]:
    return {
        "variant": plan.variant,
        "warnings": [asdict(warning) for warning in plan.warnings],
        "assumptions": [assumption.as_data() for assumption in relevant_assumptions(plan)],
    }


def _print_disconnections(plans: tuple[Plan, ...]) -> None:
    """Print the port and VLAN misconfigurations of each scenario variant.

    A VLAN that merely ends at a trunk port is not reported.
    """
    for plan in plans:
        hosts = {host.name for host in plan.hosts}
        vlans = {(switch.chassis, switch.vlan) for switch in plan.switches}
        faults = dict.fromkeys(
            str(fault)
            for fault in plan.disconnections
            if fault.kind not in _VLAN_BOUNDARIES or fault.peer in hosts or (fault.peer, fault.vlan) in vlans
        )
        for text in list(faults)[:_MAX_FAULTS_SHOWN]:
            click.echo(fit_terminal(f"    {plan.variant}: {text}"))
        if len(faults) > _MAX_FAULTS_SHOWN:
            click.echo(f"    {plan.variant}: and {len(faults) - _MAX_FAULTS_SHOWN} more; see mcast plan")


def _print_assumptions(plans: tuple[Plan, ...], *, show_all: bool) -> None:
    """Print the assumptions that are known before a run, once for all variants of a file."""
    assumptions = tuple(dict.fromkeys(item for plan in plans for item in relevant_assumptions(plan)))
    omitted = [item for plan in plans for item in omitted_assumptions(plan) if item not in assumptions]
    heading = f"the results depend on {counted(assumptions)}:"
    for line in block(assumptions, show_all=show_all, heading=heading, omitted=omitted):
        click.echo(fit_terminal(f"    {line}"))


def _plans(file: Path, backend: str | None, *, warns: bool) -> tuple[Plan, ...]:
    """Return the plans of all variants in a scenario file.

    Raises ScenarioError with the errors of all variants.
    """
    built = build_variants(file)
    problems: list[Problem] = []
    for _, plan in built:
        try:
            check_supported(plan, backends.create(choose_for_validation(backend, plan)))
            check_program_files(plan)
        except ScenarioError as error:
            problems.extend(error.problems)
    if problems:
        raise ScenarioError(tuple(problems))
    return tuple(_with_predicted_warnings(variant, plan) if warns else plan for variant, plan in built)


def _with_predicted_warnings(variant: LoadedVariant, plan: Plan) -> Plan:
    """Add the warnings about a run that is too short for its expectations, or the reverse."""
    review = preview(variant, plan)
    doubts = [item for item in unaccepted(review.doubts, plan.accepted) if item not in plan.doubtful_warnings]
    found = (Problem(file=Path(item.file), line=item.line, column=1, message=item.reason) for item in doubts)
    return replace(plan, warnings=(*plan.warnings, *found, *review.warnings))


def _profiles(file: Path, plans: tuple[Plan, ...]) -> Iterator[tuple[str, Profile]]:
    """Yield the profiles that a file uses.

    Custom profiles are named by their path from the current directory.
    """
    for name in sorted({switch.profile for plan in plans for switch in plan.switches if not switch.is_bond}):
        if profiles.is_file(name):
            yield str(file.parent / name), profiles.read_profile(file.parent / name)
        else:
            yield name, profiles.load(name)


def _unverified(used: Mapping[str, tuple[Profile, list[Path]]]) -> Iterator[str]:
    """Yield a warning for each switch profile that has unverified values.

    A profile gets only one warning, even if several scenario files use it.
    """
    for name, (profile, files) in sorted(used.items()):
        if profile.doubts():
            where = f"{files[0]}: warning: " if len(files) == 1 else f"{len(files)} files: warning: "
            named = profile.unverified()[:_MAX_UNVERIFIED_SHOWN]
            more = len(profile.unverified()) - len(named)
            shown = [*named, *([f"{more} more"] if more else [])]
            shown += [f"{count} inherited from {base}" for base, count in profile.bases().items()]
            rest = f"; see mcast profiles {shlex.quote(name)}" if len(named) < len(profile.doubts()) else ""
            yield f"{where}profile {name} has unverified values: {', '.join(shown)}{rest}"
