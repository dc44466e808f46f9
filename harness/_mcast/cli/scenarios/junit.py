"""Write the results of ``mcast run`` as a JUnit file, for the ``--junit`` option."""

from collections.abc import Iterable
from pathlib import Path

from _mcast.engine.runner.backends import label
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ExitCode
from _mcast.output import JUNIT, write_output
from _mcast.reporting.html.grid import result_of
from _mcast.reporting.text.outcomes import text
from _mcast.testing.sharding.durations import name_of
from _mcast.testing.sharding.junit import junit
from _mcast.testing.sharding.record import RunResult


def write_junit(outcomes: Iterable[Outcome], backend: str | None, file: Path) -> None:
    """Write a JUnit file with one test case per run. Raises HostError."""
    cases = [
        RunResult(
            name=name_of(outcome.plan, label(backend, outcome.plan)),
            exit_code=outcome.exit_code,
            real_s=outcome.real_s,
            result=result_of(outcome),
            text="" if outcome.exit_code is ExitCode.PASSED else text(outcome, colour=False),
        )
        for outcome in outcomes
    ]
    write_output(file, junit(cases), JUNIT, option="--junit")
