"""``mcast fix``: find the smallest changes that fix a network, and verify the best one in a lab."""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

import click

from multicast_harness.assumptions import Assumption, AssumptionKind
from multicast_harness.cli.configs._fix_inputs import scenario_argument, without_temporary_path
from multicast_harness.cli.configs._fix_result import FixResult, LabProof
from multicast_harness.cli.shared._assumption_options import all_assumptions_option, strict_option
from multicast_harness.cli.shared.prediction_options import PredictionOptions, prediction_options
from multicast_harness.cli.shared.progress import ProgressLine
from multicast_harness.cli.shared.results import most_severe
from multicast_harness.cli.shared.selection import check_backend, variants
from multicast_harness.engine.batch.coordinator import Batch
from multicast_harness.engine.runner import backends
from multicast_harness.engine.runner._cached_assumptions import cacheable_assumptions, restore_paths
from multicast_harness.engine.runner.outcome import Outcome
from multicast_harness.engine.runner.pool import Pool
from multicast_harness.engine.runner.session import RunRequest
from multicast_harness.errors import ExitCode, HarnessError, HostError
from multicast_harness.plan.build import build
from multicast_harness.plan.types.model import Plan
from multicast_harness.reporting.text._assumptions import block, counted
from multicast_harness.workflows.emit import data
from multicast_harness.workflows.fix._side_effects import unproven_effects
from multicast_harness.workflows.fix.candidates import CandidateChange, Risk
from multicast_harness.workflows.fix.search import Fix, SearchResult, find_fixes, is_healthy
from multicast_harness.workflows.fix_commands import FixCommands

_MAX_SHOWN = 5
_MAX_VALUE_LENGTH = 400
_EXCERPT_LENGTH = 150
_SLOW_SEARCH_S = 1.0
_RATINGS = {Risk.NONE: "recommended", Risk.SOME: "possible", Risk.MUCH: "not recommended"}

_EXAMPLES = """Search for changes that fix a network that fails its expectations.

The input is a scenario, or the configuration files that mcast import reads. The candidates are changes that
an administrator can make: enabling a querier or a port, correcting a VLAN or a port-channel, permitting IGMP
in an ACL or firewall, or changing snooping, the MTU, or corosync's transport, links, timers or quorum rules.
The model evaluates every set of up to three changes against all of the scenario's expectations, starting with
the smallest sets. It rejects a set that stops multicast in another VLAN, and cluster settings that only hide
the fault or permit split brain.

For the best set, mcast fix prints the configuration commands, how to undo them and what to do first. It never
applies them to your devices. It then verifies the fix by running the network in a lab before and after the
change.

\b
Examples:
  mcast fix customer.scenario.yaml
  mcast fix sw1.cfg sw2.cfg pve1.interfaces corosync.conf
  mcast fix scenarios/two-switches/cisco-catalyst.scenario.yaml::as-shipped --as one-querier
  mcast fix customer.scenario.yaml --backend virtual      verify on a host that does not allow namespaces

The exit code is 0 if a fix was found or none is needed, and 1 if no set of these changes fixes the network.
Each conclusion lists the assumptions that it depends on. With --strict, any such assumption changes exit code
0 to 7.
"""


@click.command(name="fix", help=_EXAMPLES)
@click.argument("files", metavar="FILE[::VARIANT] | CONFIGURATION...", nargs=-1, required=True)
@click.option(
    "--vlan",
    type=click.IntRange(1, 4094),
    help="The cluster's VLAN, for configuration files. Detected by default.",
)
@click.option("--as", "other", metavar="VARIANT", help="Use this variant's expectations.")
@click.option(
    "--within",
    "within_s",
    type=click.FloatRange(1),
    default=60,
    show_default=True,
    help="Time limit for the search, in seconds.",
)
@click.option("--no-lab", is_flag=True, help="Do not verify the fix in a lab.")
@click.option(
    "--backend", help="Backend for the lab. Defaults to netns, or to virtual if namespaces cannot be created."
)
@click.option(
    "--platform",
    type=click.Choice(data.switches()),
    help="Use this platform's command syntax for switches whose profile has no platform.",
)
@click.option("--json", "wants_json", is_flag=True, help="Print a JSON object, or a list of objects.")
@strict_option
@all_assumptions_option
@prediction_options
def command(  # noqa: PLR0913, PLR0917  one parameter for each option
    files: tuple[str, ...],
    other: str | None,
    within_s: float,
    no_lab: bool,
    backend: str | None,
    platform: str | None,
    predicting: PredictionOptions,
    wants_json: bool = False,
    strict: bool = False,
    all_assumptions: bool = False,
    vlan: int | None = None,
) -> ExitCode:
    """Search for fixes, verify the best fix in a lab, and print the result."""
    if backend is not None:
        check_backend(backend)
    chosen = variants((click.get_current_context().with_resource(scenario_argument(files, vlan)),), ())
    expect = variants((f"{chosen[0].file}::{other}",), ())[0] if other and chosen else None
    output = _Output(is_silent=wants_json, all_assumptions=all_assumptions)
    results = []
    for variant in chosen:
        with predicting.campaign() as campaign:
            lines = FixCommands(
                variant=variant, plan=build(variant), expect=expect, platform=platform or "", by=campaign
            )
            result = _fix(lines, within_s, output)
        if not no_lab and result.found is not None and result.found.fixes:
            proof = _verify_in_lab(backend, result.plan, result.found.fixes[0])
            output.conclusion(f"in a lab: {proof}", proof.assumptions)
            result = replace(result, proof=proof)
        results.append(result)
    if wants_json:
        documents = [result.as_data() for result in results]
        click.echo(json.dumps(documents[0] if len(documents) == 1 else documents, indent=2))
    return most_severe(result.exit_code(strict=strict) for result in results)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Output:
    """Prints the text report, unless JSON was requested."""

    is_silent: bool
    all_assumptions: bool

    def lines(self, lines: Iterable[str]) -> None:
        for line in () if self.is_silent else lines:
            click.echo(line)

    def conclusion(self, text: str, assumptions: tuple[Assumption, ...]) -> None:
        """Print a conclusion, followed by the assumptions that the conclusion depends on."""
        heading = f"this conclusion depends on {counted(assumptions)}:"
        below = block(assumptions, show_all=self.all_assumptions, heading=heading)
        self.lines((text, *(f"    {line}" for line in below)))


def _fix(lines: FixCommands, within_s: float, output: _Output) -> FixResult:
    """Search for fixes by simulating the network with the model backend, and print the result."""
    plan = lines.plan
    if lines.expect is None and is_healthy(plan, lines.by):
        assumptions = _assumptions(lines.by, plan)
        output.conclusion(f"{plan.name} meets all its expectations; there is nothing to fix", assumptions)
        return FixResult(plan=plan, assumptions=assumptions)
    began_s = time.monotonic()
    found = lines.verified_first(_search(lines, within_s))
    conclusion, *candidates = _result_lines(plan, found, time.monotonic() - began_s)
    assumptions = _assumptions(lines.by, plan, *(fix.plan for fix in found.fixes[:1]))
    if found.fixes:
        assumptions += tuple(unproven_effects(lines.variant, plan, found.fixes[0].plan))
        if error := found.fixes[0].unchecked:
            reason = f"the effect of the fix on the other VLANs could not be evaluated: {error}"
            assumptions += (Assumption(kind=AssumptionKind.NOT_MODELLED, file=str(plan.file), reason=reason),)
    assumptions = tuple(map(without_temporary_path, assumptions))
    output.conclusion(conclusion, assumptions)
    output.lines((*candidates, *_rejected_lines(found)))
    instructions = tuple(lines.instructions_for(found.fixes[0])) if found.fixes else ()
    output.lines(instructions)
    return FixResult(plan=plan, assumptions=assumptions, found=found, instructions=instructions)


def _assumptions(campaign: Batch, *plans: Plan) -> tuple[Assumption, ...]:
    """Return the assumptions on which the predictions for the given plans depend."""
    found = [assumption for plan in plans for assumption in plan.assumptions]
    open_plans = [plan for plan in plans if plan.conditional_assumptions]
    answers = campaign.answers(cacheable_assumptions, open_plans.__getitem__, len(open_plans))
    for plan, cached in zip(open_plans, answers, strict=True):
        if not isinstance(cached, HarnessError):
            found += restore_paths(cached, plan)
    return tuple(dict.fromkeys(map(without_temporary_path, found)))


def _search(lines: FixCommands, within_s: float) -> SearchResult:
    """Search for fixes while showing progress."""
    line: ProgressLine | None = None
    began_s, is_reported = time.monotonic(), False

    def on_progress(size: int, number: int, of: int) -> None:
        nonlocal line
        if line is None or number == 0:
            line = ProgressLine(sys.stderr, of)
        line.set_progress(number, f"sets of {size} changes" if size > 1 else "single changes")

    def on_fix(fix: Fix) -> None:
        """Print the first fix as soon as it is found, if the search is taking a long time."""
        nonlocal is_reported
        if line is not None and not is_reported and time.monotonic() - began_s > _SLOW_SEARCH_S:
            line.clear()
            description = " and ".join(move.text for move in fix.moves)
            click.echo(f"found a fix: {description}; evaluating the remaining candidates", err=True)
        is_reported = True

    found = find_fixes(
        lines.variant,
        lines.plan,
        expect=lines.expect,
        by=lines.by,
        within_s=within_s,
        told=on_progress,
        healed=on_fix,
    )
    if line is not None:
        line.clear()
    return found


def _result_lines(plan: Plan, found: SearchResult, took_s: float) -> Iterator[str]:
    tried = f"evaluated {found.judged} candidate{'' if found.judged == 1 else 's'} in {took_s:.1f} s"
    if not found.fixes:
        more = (
            ""
            if found.is_complete
            else "; the search reached its time limit, which you can raise with --within"
        )
        yield f"{plan.name}: found no fix with up to {found.size} changes ({tried}{more})"
        return
    needed = len(found.fixes[0].moves)
    best = "smallest" if all(len(fix.moves) >= needed for fix in found.fixes) else "safest"
    size = "found a fix that needs one change" if needed == 1 else f"the {best} fix needs {needed} changes"
    yield f"{plan.name}: {size} ({tried})"
    for number, fix in enumerate(found.fixes[:_MAX_SHOWN], 1):
        yield f"{number}. {' and '.join(move.text for move in fix.moves)}: {_rating(fix)}"
        for move in fix.moves:
            yield from (f"     {line}" for line in _change_lines(move))
    if (rest := len(found.fixes) - _MAX_SHOWN) > 0:
        yield f"and {rest} more"


def _rejected_lines(found: SearchResult) -> Iterator[str]:
    """Yield warnings about the smallest fixes that were rejected although they meet the expectations."""
    smallest = [fix for fix in found.rejected if len(fix.moves) == len(found.rejected[0].moves)]
    for fix in smallest[:_MAX_SHOWN]:
        vlans = f"VLAN{'s' if len(fix.harmed_vlans) > 1 else ''} {', '.join(map(str, fix.harmed_vlans))}"
        changes = " and ".join(move.text for move in fix.moves)
        if fix.objection:
            yield f"Do not {changes}: that meets the expectations, but {fix.objection}."
        else:
            yield f"Do not only {changes}: that fixes the cluster, but stops multicast in {vlans}."


def _rating(fix: Fix) -> str:
    worst = max(fix.moves, key=lambda move: move.risk)
    return _RATINGS[worst.risk] + (f", because {worst.about}" if worst.about else "")


def _change_lines(move: CandidateChange) -> Iterator[str]:
    """Yield the lines that describe a candidate change in scenario file syntax.

    Long values, such as firewall rules, are shortened to their start and end and are printed only once.
    """
    seen: set[str] = set()
    for place, value in move.changes:
        shown = value
        if len(value) > _MAX_VALUE_LENGTH:
            ends = f"{value[:_EXCERPT_LENGTH]} ... {value[-_EXCERPT_LENGTH:]}"
            shown = "(same as above)" if value in seen else ends
        seen.add(value)
        yield f"{'.'.join(map(str, place))}: {shown}"


def _verify_in_lab(backend: str | None, plan: Plan, fix: Fix) -> LabProof:
    """Verify a fix by running the scenario in a lab, both without and with the fix."""
    try:
        backend = backend or backends.first_available()
    except HostError as error:
        return LabProof(error=str(error))
    with Pool() as pool:
        pool.submit("before", RunRequest(plan=plan, backend=backend, suffix="-before"))
        pool.submit("after", RunRequest(plan=fix.plan, backend=backend, suffix="-after"))
        before, after = pool.wait("before"), pool.wait("after")
    assumptions = tuple(dict.fromkeys(map(without_temporary_path, (*before.assumptions, *after.assumptions))))
    return LabProof(before=_status_text(before), after=_status_text(after), assumptions=assumptions)


def _status_text(outcome: Outcome) -> str:
    if outcome.error is not None:
        return f"not run: {outcome.error}"
    return "interrupted" if outcome.status is None else outcome.status.value
