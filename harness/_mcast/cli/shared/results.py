"""Print run results on stdout, as text or as one JSON document, and compute the overall exit code."""

import json
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

import click

from _mcast.engine.runner.events import LabLeftRunning
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ExitCode
from _mcast.reporting.text import outcomes
from _mcast.reporting.text.assumptions import overview
from _mcast.scenario.source.duration import format_elapsed
from _mcast.terminal import terminal_width, wrap_lines
from ...terminal import uses_colour
lazy from .lab_options import usage_hints

_MOST_SEVERE_FIRST = (
    ExitCode.INTERRUPTED,
    ExitCode.INTERNAL,
    ExitCode.BAD_INPUT,
    ExitCode.FAILED,
    ExitCode.HOST_CANNOT,
    ExitCode.UNVERIFIED,
    ExitCode.PASSED,
)
_LABELS = {
    ExitCode.PASSED: "passed",
    ExitCode.UNVERIFIED: "unverified",
    ExitCode.FAILED: "failed",
    ExitCode.INTERRUPTED: "interrupted",
    ExitCode.INTERNAL: "errored",
    ExitCode.BAD_INPUT: "rejected",
    ExitCode.HOST_CANNOT: "unsupported on this host",
}


class Results:
    """Prints the outcomes of runs and tracks the most severe exit code.

    Text is printed as each outcome arrives, and JSON is printed at the end. The report of a run that did not
    pass ends with a replay command that includes the ``given`` options. The summary of multiple runs goes to
    stderr so that the replay command remains the last line on stdout.
    """

    def __init__(
        self,
        *,
        wants_json: bool,
        quiet: bool,
        given: tuple[str, ...] = (),
        compare: str = "",
        strict: bool = False,
        all_assumptions: bool = False,
    ) -> None:
        self._strict = strict
        self._all_assumptions = all_assumptions
        self._listed = outcomes.ListedAssumptions()
        self._given = given
        self._compare = compare
        self._wants_json = wants_json
        self.quiet = quiet
        self._colour = uses_colour()
        self._outcomes: list[Outcome] = []
        self._held: dict[str, ExitCode] = {}
        """The results that were printed for held labs, before their review."""
        self._began_s = time.monotonic()

    @property
    def outcomes(self) -> tuple[Outcome, ...]:
        """The outcomes of all runs that have been added so far, in order."""
        return tuple(self._outcomes)

    @property
    def shows_passes(self) -> bool:
        """Whether the output includes the runs that pass."""
        return self._wants_json or not self.quiet

    def add(self, outcome: Outcome) -> None:
        """Record the outcome of a run, and print it unless the output options suppress or defer it."""
        outcome = self._with_options(outcome)
        self._outcomes.append(outcome)
        if self._wants_json or self._held.get(outcome.plan.name) is outcome.exit_code:
            return
        if outcome.exit_code is not ExitCode.PASSED:
            click.echo(self._text(outcome))
        elif not self.quiet:
            text = outcomes.line(outcome, colour=self._colour, all_assumptions=self._all_assumptions)
            click.echo("\n".join(wrap_lines(text.split("\n"), terminal_width())))

    def _text(self, outcome: Outcome) -> str:
        return outcomes.text(
            outcome,
            colour=self._colour,
            all_assumptions=self._all_assumptions,
            width=terminal_width(),
            listed=self._listed,
        )

    def report_held(self, event: LabLeftRunning) -> None:
        """Print the verdicts of a run whose lab is left running, and instructions for accessing the lab."""
        if not self._wants_json:
            outcome = self._with_options(event.outcome)
            click.echo(self._text(outcome))
            self._held[outcome.plan.name] = outcome.exit_code
        nodes = tuple(host.name for host in event.outcome.plan.nodes if not host.node)
        ways = f"\n{usage_hints(event.lab, nodes)}" if event.lab else ""
        click.echo(
            f"{event.doors.rstrip()}{ways}\nThe lab is still running. Press Ctrl-C to stop it.", err=True
        )

    def _with_options(self, outcome: Outcome) -> Outcome:
        """Attach the command-line options to a run's outcome, for use in the command that replays the run.

        ``--compare`` is included only if the outcome does not already contain a backend comparison.
        """
        other = ("--compare", self._compare) if self._compare and outcome.other is None else ()
        return replace(outcome, given=(*other, *self._given), strict=self._strict)

    def finish(self) -> ExitCode:
        """Print the remaining output and return the overall exit code."""
        retries = sum(outcome.retries for outcome in self._outcomes)
        if self.quiet and self._all_assumptions and not self._wants_json:
            self._print_hidden_assumptions()
        if self._wants_json:
            documents = [outcomes.data(outcome) for outcome in self._outcomes]
            click.echo(json.dumps(documents[0] if len(documents) == 1 else documents, indent=2))
        elif len(self._outcomes) > 1 or retries:
            counts = format_counts(outcome.exit_code for outcome in self._outcomes)
            if retries:
                counts += f" ({retries} {'retry' if retries == 1 else 'retries'})"
            click.echo(f"{counts} in {format_elapsed(time.monotonic() - self._began_s)}", err=True)
        return most_severe(outcome.exit_code for outcome in self._outcomes)

    def _print_hidden_assumptions(self) -> None:
        """List the assumptions of the passes that quiet mode has not printed."""
        passed = [outcome for outcome in self._outcomes if outcome.exit_code is ExitCode.PASSED]
        for line in overview({item.plan.name: item.open_assumptions for item in passed}, show_all=True):
            click.echo(line, err=True)


def most_severe(codes: Iterable[ExitCode]) -> ExitCode:
    """Return the most severe of these exit codes."""
    found = frozenset(codes)
    return next((code for code in _MOST_SEVERE_FIRST if code in found), ExitCode.NOTHING)


def format_counts(codes: Iterable[ExitCode]) -> str:
    """Format the number of runs per exit code, for example "3 passed, 1 failed"."""
    counts = Counter(codes)
    return ", ".join(
        f"{counts[code]} {_LABELS[code]}" for code in reversed(_MOST_SEVERE_FIRST) if counts[code]
    )
