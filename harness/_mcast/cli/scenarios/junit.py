"""Write the results of ``mcast run`` as a JUnit file, for the ``--junit`` option."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from multicast_harness._internal.engine.runner.backends import requested
from multicast_harness._internal.engine.runner.outcome import Outcome
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.output import check_output, write_output
from multicast_harness._internal.reporting.html.grid import result_of
from multicast_harness._internal.reporting.text.outcomes import text
from multicast_harness._internal.testing.sharding.durations import name_of
from multicast_harness._internal.testing.sharding.junit import KIND, junit
from multicast_harness._internal.testing.sharding.record import RunResult

_OPTION = "--junit"


def check_junit(file: Path) -> None:
    """Raise HostError if the JUnit output path names an existing file that is not a JUnit report."""
    check_output(file, KIND, option=_OPTION)


def write_junit(outcomes: Iterable[Outcome], backend: str | None, file: Path) -> None:
    """Write a JUnit file with one test case per run. Raises HostError."""
    cases = [
        RunResult(
            name=name_of(outcome.plan, requested(backend, outcome.plan)),
            exit_code=outcome.exit_code,
            real_s=outcome.real_s,
            result=result_of(outcome),
            text="" if outcome.exit_code is ExitCode.PASSED else text(outcome, colour=False),
        )
        for outcome in outcomes
    ]
    write_output(file, junit(cases), KIND, option=_OPTION)
