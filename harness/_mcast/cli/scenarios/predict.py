"""``mcast predict``: compute verdicts with the model, without a lab, a kernel or privileges."""

import os
from dataclasses import replace
from pathlib import Path

import click

from _mcast.engine.batch.processes import answers, in_index_order
from _mcast.engine.runner import backends
from _mcast.engine.runner.events import Finished, PhaseEntered, ignore
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.plan.types.model import Plan
from _mcast.review.assess import Audit, assess
lazy from _mcast.engine.runner.request import RunRequest
lazy from _mcast.review.runs import Runs
from ..shared import common
from ..shared.assumption_options import alternatives_option, no_cache_option
from ..shared.progress import ProgressLine
from ..shared.results import Results
from ..shared.selection import Overrides, plans, variants, warn

_EXAMPLES = """Predict the result of each variant with the model, which simulates the network and its
protocols.

This command does not build a lab and needs no special privileges. The report and exit codes are the same as
for mcast run. The same seed always produces exactly the same records.

A pass is withheld, with exit code 7, if the model finds a counterexample: for example a split brain, an
outage just after the end of the run, or another seed with which an expectation fails.

\b
Examples:
  mcast predict scenarios/
  mcast predict lost.scenario.yaml::as-shipped
  mcast predict lost.scenario.yaml --folder runs/     save run.jsonl and plan.json, like mcast run
"""


@click.command(name="predict", help=_EXAMPLES)
@click.argument("files", metavar="FILE[::VARIANT]...", nargs=-1, required=True)
@common.variant_option()
@common.seed_option()
@common.speed_option()
@common.folder_option(help="Create run folders in this folder. By default, no run folders are created.")
@common.json_option(help="Print a JSON object, or a list of objects.")
@common.quiet_option(help="Print no progress, and only the results that did not pass.")
@common.strict_option()
@common.all_option()
@alternatives_option
@no_cache_option
def command(  # noqa: PLR0913, PLR0917  one parameter for each option
    files: tuple[str, ...],
    names: tuple[str, ...],
    seed: int | None,
    speed: float | None,
    folder: Path | None,
    wants_json: bool,
    strict: bool = False,
    show_all: bool = False,
    alternatives: int | None = None,
    no_cache: bool = False,
) -> ExitCode:
    """Predict the selected variants."""
    selected = variants(files, names)
    chosen = plans(selected, Overrides(seed=seed, speed=speed))
    quiet = common.is_quiet()
    if not quiet:
        warn(chosen)

    def answer(number: int) -> Outcome:
        plan, listen = chosen[number], line.listen if os.getpid() == own else ignore
        if folder is None:
            prediction = predict(plan, listen=listen, key=_key(plan), explains_fault=results.shows_passes)
            return assess(prediction.outcome, prediction.records, selected[number], audit)
        request = RunRequest(
            plan=plan,
            backend=backends.MODEL,
            parent=folder,
            variant=selected[number],
            explains_fault=results.shows_passes,
        )
        with Runs(listen=listen, audit=audit) as runs:
            runs.submit(_key(plan), request)
            return runs.wait(_key(plan))

    own = os.getpid()
    audit = Audit(strict=strict, alternatives=alternatives, uses_cache=not no_cache)
    given: tuple[str, ...] = () if folder is None else ("--folder", str(folder))
    given += () if alternatives is None else ("--alternatives", str(alternatives))
    results = Results(
        wants_json=wants_json, quiet=quiet, given=given, strict=strict, all_assumptions=show_all
    )
    line = ProgressLine(total=len(chosen))
    backends.preload(backends.MODEL)
    found = in_index_order(answers(answer, len(chosen), jobs=None if folder is None else 1))
    for plan in chosen:
        line.listen(PhaseEntered(key=_key(plan), phase="predict", real_s=0.0))
        try:
            outcome = replace(next(found), plan=plan)
        except KeyboardInterrupt:
            outcome = Outcome(plan=plan, backend=backends.MODEL, virtual=True, interrupted=True)
        line.listen(Finished(key=_key(plan), outcome=outcome))
        line.clear()
        results.add(outcome)
        if outcome.interrupted:  # on Ctrl-C, report the results so far
            break
    return results.finish()


def _key(plan: Plan) -> str:
    return f"{plan.file}::{plan.variant}"
