"""``mcast fix``: find the smallest changes that fix a network, and verify the best one in a lab."""

import json
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import click

from _mcast.analysis.verdicts.verification import Verification
from _mcast.assumptions import Assumption
from _mcast.cli.shared import common
from _mcast.cli.shared.assumption_options import alternatives_option
from _mcast.cli.shared.bundled import InputPath
from _mcast.cli.shared.kernel_option import kernel_option
from _mcast.cli.shared.prediction_options import PredictionOptions, prediction_options
from _mcast.cli.shared.progress import ProgressLine, announce
from _mcast.cli.shared.results import most_severe
from _mcast.cli.shared.selection import check_backend, variants
from _mcast.cli.shared.value_types import Duration, PlatformChoice
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.sensitivity import alternatives_limit
from _mcast.errors import ExitCode
from _mcast.output import check_output_folder
from _mcast.plan.types.model import Plan
from _mcast.reporting.text.assumptions import accept_hint, block, counted, counterexample_lines
from _mcast.review.repetitions import repetition_assumptions
from _mcast.scenario.loader import LoadedVariant
from _mcast.terminal import fit_terminal, terminal_width, wrap_lines
from _mcast.text import count
from _mcast_site.api.fixing import find_fix, verify_fix
from _mcast_site.api.site_options import parse_site_options
from _mcast_site.emit import data
from _mcast_site.emit.text import wrap_instructions
from _mcast_site.search.fix.model import CandidateChange, Risk
from _mcast_site.search.fix.result import FixResult, LabProof
from _mcast_site.search.fix.search import Fix, SearchResult
from ..shared.site_options import site_options
from ..shared.write_fix_option import print_next_step, write_fix_folder, write_fix_option
from .fix_inputs import scenario_argument, without_temporary_paths

_MAX_SHOWN = 5
_MAX_VALUE_LENGTH = 400
_EXCERPT_LENGTH = 150
_SLOW_SEARCH_S = 1.0
_RATINGS = {Risk.NONE: "recommended", Risk.SOME: "possible", Risk.MUCH: "not recommended"}

_EXAMPLES = """Search for changes that fix a network that fails its expectations.

The input is a scenario, or the configuration files that mcast import reads. The candidates are changes that
an administrator can make: enabling a querier or a port, correcting a VLAN or a port-channel, permitting IGMP
in an ACL or firewall, or changing snooping, the MTU, or corosync's transport, links, timers or quorum rules,
or delaying the fencing of a node.
The model evaluates every set of up to three changes against all of the scenario's expectations, starting with
the smallest sets. It rejects a set that stops multicast in another VLAN, and cluster settings that only hide
the fault or permit split brain.

For the best set, mcast fix prints the configuration commands, how to undo them and what to do first. It never
applies them to your devices. It then runs the network in a lab before and after the change. The fix is
verified if, under the same expectations, the first run fails and the second passes.

\b
Examples:
  mcast fix customer.scenario.yaml
  mcast fix sw1.cfg sw2.cfg pve1.interfaces corosync.conf
  mcast fix running/ --write-fix planned
  mcast fix scenarios/two-switches/cisco-catalyst.scenario.yaml::as-shipped --as one-querier
  mcast fix customer.scenario.yaml --backend virtual      verify on a host that does not allow namespaces

The exit code is 0 if a fix was verified or none is needed, and 1 if no set of these changes fixes the
network. It is 7 if the input shows a fault but the network works in the model, or if the fix is not verified,
for example because the lab cannot start or the fix has a counterexample. With --no-lab, the model's
verification is sufficient. The exit code is 5 if --write-fix is given but no fix can be written. Each
conclusion lists the assumptions that it depends on, and with --strict, any of them gives exit code 7.
"""


@click.command(name="fix", help=_EXAMPLES)
@click.argument(
    "files",
    type=InputPath(readable=False),
    metavar="FILE[::VARIANT] | CONFIGURATION...",
    nargs=-1,
    required=True,
)
@site_options("network_tool", "vlan", "profile", "fencing")
@click.option("--as", "other", metavar="VARIANT", help="Use this variant's expectations.")
@click.option(
    "--within",
    "within_s",
    type=Duration(minimum_s=1),
    default="60s",
    show_default=True,
    help="Time limit for the search.",
)
@click.option("--no-lab", is_flag=True, help="Do not verify the fix in a lab.")
@click.option(
    "--backend",
    help="Backend for the lab. Defaults to the scenario's backend key, or else to netns, or to virtual if "
    "namespaces cannot be created.",
)
@kernel_option
@click.option(
    "--syntax",
    "--platform",
    "platform",
    type=PlatformChoice(data.switches),
    help="Use this platform's command syntax for switches whose profile has no platform.",
)
@common.json_option(help="Print a JSON object, or a list of objects.")
@write_fix_option
@common.strict_option()
@common.all_option()
@alternatives_option
@common.quiet_option()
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
    show_all: bool = False,
    vlan: int | None = None,
    alternatives: int | None = None,
    profile: tuple[str, ...] = (),
    fix_folder: Path | None = None,
    network_tool: str | None = None,
    fencing: str | None = None,
) -> ExitCode:
    """Search for fixes, verify the best fix in a lab, and print the result."""
    if backend is not None:
        check_backend(backend)
    options = parse_site_options(network_tool=network_tool, vlan=vlan, profile=profile, fencing=fencing)
    chosen = variants((click.get_current_context().with_resource(scenario_argument(files, options)),), ())
    if fix_folder is not None:
        if len(chosen) != 1:
            raise click.UsageError("--write-fix needs a single variant; select it with FILE::VARIANT")
        check_output_folder(fix_folder, inputs=map(Path, files), option="--write-fix")
    expect = variants((f"{chosen[0].file}::{other}",), ())[0] if other and chosen else None
    output = _Output(is_silent=wants_json, show_all=show_all)
    limit = alternatives_limit(alternatives, strict=strict)
    results = []
    for variant in chosen:
        began_s = time.monotonic()
        with predicting.campaign() as campaign:
            result = _search(variant, expect, within_s, platform or "", campaign, limit=limit)
            if strict:
                result = _with_repetitions(result, campaign)
        _print_result(result, other, time.monotonic() - began_s, output)
        if not no_lab and (proof := _verify(result, backend).proof) is not None:
            proof = replace(proof, assumptions=without_temporary_paths(proof.assumptions))
            output.conclusion(_describe_proof(proof), proof.assumptions)
            result = replace(result, proof=proof)
        _print_counterexamples(result, output)
        if fix_folder is None and result.change is not None and result.change.inputs:
            output.sentences((f"next: {result.change.describe()}",))
        results.append(result)
    documents = [result.as_data() for result in results]
    code = most_severe(result.exit_code(strict=strict) for result in results)
    if fix_folder is not None:
        written = write_fix_folder(results[0].change, fix_folder)
        documents[0]["written_fix"] = None if written is None else written.as_data()
        if written is None:
            code = ExitCode.NOTHING
        elif not wants_json:
            print_next_step(written)
    if wants_json:
        click.echo(json.dumps(documents[0] if len(documents) == 1 else documents, indent=2))
    return code


@dataclass(frozen=True, slots=True, kw_only=True)
class _Output:
    """Prints the text report, unless JSON was requested."""

    is_silent: bool
    show_all: bool

    def lines(self, lines: Iterable[str]) -> None:
        for line in () if self.is_silent else lines:
            click.echo(line)

    def sentences(self, lines: Iterable[str]) -> None:
        self.lines(wrap_lines(lines, terminal_width()))

    def conclusion(self, text: str, assumptions: tuple[Assumption, ...]) -> None:
        """Print a conclusion, followed by the assumptions that the conclusion depends on."""
        heading = f"this conclusion depends on {counted(assumptions)}:"
        below = block(assumptions, show_all=self.show_all, heading=heading)
        self.sentences((text, *(f"    {line}" for line in below)))


def _print_result(result: FixResult, other: str | None, took_s: float, output: _Output) -> None:
    notes = [f"    note: {note}" for note in result.notes]
    if result.found is None:
        expectations = "all its expectations" if other is None else f"all the expectations of {other}"
        conclusion = f"{result.plan.name} meets {expectations}; there is nothing to fix"
        if result.exit_code(strict=False) is ExitCode.UNVERIFIED and not result.counterexamples:
            conclusion = (
                f"{result.plan.name}: UNVERIFIED: the input shows a fault that the model does not reproduce; "
                "run mcast diagnose on the collected files"
            )
        output.conclusion(conclusion, result.assumptions)
        output.sentences((*result.remarks, *notes))
        return
    output.conclusion(_conclusion(result.plan, result.found, took_s), result.assumptions)
    output.sentences((*result.remarks, *notes))
    output.lines(_candidate_lines(result.found))
    output.sentences(_rejected_lines(result.found))
    output.lines(wrap_instructions(result.instructions, terminal_width()))


def _print_counterexamples(result: FixResult, output: _Output) -> None:
    if found := without_temporary_paths(result.counterexamples):
        output.sentences((f"{result.plan.name}: UNVERIFIED", *counterexample_lines(found)))
        output.lines(accept_hint(found, result.plan.accepted))


def _describe_proof(proof: LabProof) -> str:
    text = f"in a lab: {proof}"
    if not proof.error and proof.verification is not Verification.VERIFIED:
        text += ", so the fix is not verified"
    if proof.verification is Verification.INCONCLUSIVE:
        text += "; to rely on the model alone, use --no-lab"
    return text


def _with_repetitions(result: FixResult, executor: Batch) -> FixResult:
    """Add the assumptions from repeated predictions of the best fix, or else of the unchanged network."""
    plan = result.found.fixes[0].plan if result.found and result.found.fixes else result.plan
    return replace(result, assumptions=(*result.assumptions, *repetition_assumptions(plan, executor)))


def _search(
    variant: LoadedVariant,
    expect: LoadedVariant | None,
    within_s: float,
    platform: str,
    executor: Batch,
    *,
    limit: int,
) -> FixResult:
    """Search for fixes while showing progress."""
    line: ProgressLine | None = None
    began_s, is_reported = time.monotonic(), False

    def on_progress(size: int, number: int, of: int) -> None:
        nonlocal line
        if line is None or number == 0:
            line = ProgressLine(total=of)
        line.set_progress(number, f"sets of {size} changes" if size > 1 else "single changes")

    def on_fix(fix: Fix) -> None:
        """Print the first fix as soon as it is found, if the search is taking a long time."""
        nonlocal is_reported
        if line is not None and not is_reported and time.monotonic() - began_s > _SLOW_SEARCH_S:
            line.clear()
            description = " and ".join(move.text for move in fix.moves)
            announce(f"found a fix: {description}; evaluating the remaining candidates")
        is_reported = True

    result = find_fix(
        variant,
        expect=expect,
        within_s=within_s,
        platform=platform,
        executor=executor,
        on_progress=on_progress,
        on_fix=on_fix,
        alternatives=limit,
    )
    if line is not None:
        line.clear()
    return replace(result, assumptions=without_temporary_paths(result.assumptions))


def _verify(result: FixResult, backend: str | None) -> FixResult:
    """Verify the best fix in a lab while showing progress."""
    with ProgressLine() as line:
        line.set_activity("verifying the fix in a lab")
        return verify_fix(result, backend=backend)


def _conclusion(plan: Plan, found: SearchResult, took_s: float) -> str:
    tried = f"evaluated {count(found.judged, 'candidate')} in {took_s:.1f} s"
    if not found.size:
        return f"{plan.name}: did not search for a fix"
    if not found.is_complete:
        tried += "; the search reached its time limit, which you can raise with --within"
    if not found.fixes:
        return f"{plan.name}: found no fix with up to {found.size} changes ({tried})"
    needed = len(found.fixes[0].moves)
    best = "smallest" if all(len(fix.moves) >= needed for fix in found.fixes) else "safest"
    size = "found a fix that needs one change" if needed == 1 else f"the {best} fix needs {needed} changes"
    return f"{plan.name}: {size} ({tried})"


def _candidate_lines(found: SearchResult) -> Iterator[str]:
    """Yield the best fixes, each followed by its settings, which stay intact for pasting into a scenario."""
    for number, fix in enumerate(found.fixes[:_MAX_SHOWN], 1):
        yield fit_terminal(f"{number}. {' and '.join(move.text for move in fix.moves)}: {_rating(fix)}")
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
            yield f"Do not only {changes}: that meets the expectations, but stops multicast in {vlans}."


def _rating(fix: Fix) -> str:
    """Return the rating of the riskiest change in a fix, with the drawbacks of all its changes."""
    rating = _RATINGS[max(move.risk for move in fix.moves)]
    drawbacks = "; ".join(dict.fromkeys(move.about for move in fix.moves if move.about))
    return (
        rating + (drawbacks and f", because {drawbacks}") + (fix.cost and f"; in this scenario, {fix.cost}")
    )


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
