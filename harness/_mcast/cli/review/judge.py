"""``mcast judge``: re-evaluate the records of a run without a lab."""

from dataclasses import replace
from pathlib import Path

import click

from _mcast.analysis.observations.history import History
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.folder import PLAN, SOURCE, check_folder
from _mcast.errors import ExitCode
from _mcast.name_matching import format_names
from _mcast.plan.build import build
from _mcast.plan.real_switch import check_device_access
from _mcast.plan.types.model import Plan
from _mcast.review.assess import Audit, assess
from _mcast.review.conclusion import with_stored_review
from _mcast.review.stored_runs import evaluate_folder
from ..shared import common
from ..shared.results import Results
from ..shared.selection import variants

_EXAMPLES = """Re-evaluate a run from its run folder, without a lab. The folder can be copied to another host.

With --as, the run is evaluated against the expectations of another variant. Use this to confirm that a
scenario distinguishes a fault from its fix: a run of either variant must fail the expectations of the other.

\b
Examples:
  mcast judge .harness/lost-as-shipped-netns-1
  mcast judge .harness/lost-querier-on-netns-1 --as as-shipped
  mcast judge RUN --expectations edited.scenario.yaml
"""


@click.command(name="judge", help=_EXAMPLES)
@click.argument("run", metavar="RUN", type=click.Path(exists=True, file_okay=False, path_type=Path))
@click.option("--as", "other", metavar="VARIANT", help="Evaluate against this variant's expectations.")
@click.option(
    "--expectations",
    "--scenario",
    "scenario",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Read the expectations from this file instead of the scenario file that was run.",
)
@common.json_option()
@common.strict_option()
@common.all_option()
def command(
    run: Path, other: str | None, scenario: Path | None, wants_json: bool, strict: bool, show_all: bool
) -> ExitCode:
    """Evaluate a run folder."""
    check_folder(run)
    plan = plan_file.load(run / PLAN)
    if other or scenario:
        file = scenario or (plan.file if plan.file.exists() else run / SOURCE)
        (variant,) = variants((f"{file}::{other or plan.variant}",), ())
        stored = evaluate_folder(_other_expectations(plan, build(variant)), run)
        # The review simulates the variant, so it must be the one that ran.
        reviewed = variant if variant.name == plan.variant else None
        outcome = assess(replace(stored.outcome, folder=None), stored.records, reviewed)
    else:
        stored = evaluate_folder(plan, run, explains_fault=True)
        outcome = with_stored_review(stored.outcome, run)
    if outcome.virtual or not History(stored.records, plan).is_from_earlier_release:
        outcome = Audit(strict=strict).apply(replace(outcome, folder=None))  # the folder remains unchanged
    results = Results(wants_json=wants_json, quiet=False, strict=strict, all_assumptions=show_all)
    results.add(replace(outcome, folder=run))
    return results.finish()


def _other_expectations(plan: Plan, wanted: Plan) -> Plan:
    """Return the plan of a recorded run, with the expectations replaced by the expectations of another
    variant or scenario file.
    """
    _check_same_tools(plan, wanted)
    if plan.real_ports:
        check_device_access(replace(wanted, actions=()), (plan.switch(plan.real_switches[0]).chassis,))
    added = (item for item in wanted.assumptions if item.code is not AssumptionCode.REAL_SWITCH_PREDICTED)
    # The assumptions describe the network that ran, but the planner selects them for the expectations.
    return replace(
        plan,
        variant=wanted.variant,
        role=wanted.role,
        expectations=wanted.expectations,
        doubtful_warnings=wanted.doubtful_warnings,
        accepted=wanted.accepted,
        assumptions=tuple(dict.fromkeys((*plan.assumptions, *added))),
    )


def _check_same_tools(recorded: Plan, wanted: Plan) -> None:
    """Raise BadParameter if an expectation concerns a tool that the run lacks, or ran on other hosts."""
    hosts = {tool.number: set(tool.hosts) for tool in recorded.tools}
    evaluated = {getattr(expectation, "tool", None) for expectation in wanted.expectations}
    for tool in wanted.tools:
        if tool.number in evaluated and (lacking := set(tool.hosts) - hosts.get(tool.number, set())):
            raise click.BadParameter(
                f"the run has no records of {tool.name} on {format_names(sorted(lacking))}; run the variant "
                f"{wanted.variant} instead",
                param_hint="--as",
            )
