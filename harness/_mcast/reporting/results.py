"""The result of a run or a test as plain data, which can be stored or sent to another process.

The result of a scenario follows from its records. The result of a test that controls a lab does not, so it is
stored in the lab's run folder.
"""

import json
import re
import shlex
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from ..analysis.observations.program_log import format_output
from ..assumptions import Assumption
from ..engine.runner.folder import RECORDS, TEST_RESULT
from ..errors import ScenarioError
from ..files import write_atomically
from .text.assumptions import from_data

STATES_BY_SEVERITY = (
    "error",
    "failed",
    "missing",
    "interrupted",
    "inconclusive",
    "unverified",
    "xpassed",
    "xfailed",
    "skipped",
    "completed",
    "passed",
)
"""The states of a result.

"completed" means that the block that used a lab raised no exception. That is not a pass, because the block
may belong to a fixture, which does not see the failures of its tests.
"""
_MAX_MESSAGE_LINES = 40
_AFTER_LABEL = re.compile(r"(?<=Error:)|(?<=\bseed)(?=[ =]\d+\b)")
"""Splits a line after the labels in "KeyError: value" and "seed 1", which otherwise look like secrets."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """An expectation that was not met. ``evidence`` contains lines to be shown in a monospace font."""

    text: str
    expected: str
    got: str
    why: str
    evidence: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """The result of one run, shown as one cell of the overview grid.

    ``state`` is a single word, and ``reason`` explains why the run did not pass.
    """

    name: str
    title: str
    backend: str
    state: str
    reason: str = ""
    findings: tuple[Finding, ...] = ()
    notes: tuple[str, ...] = ()
    again: str = ""
    whole: str = ""
    """The command that generates the full report of this run."""
    assumptions: tuple[Assumption, ...] = ()
    accepted: tuple[str, ...] = ()
    """The ``accept`` entries that applied. Their assumptions are not in ``assumptions``."""
    is_test: bool = False
    """Whether the result belongs to a test that controlled a lab, rather than to a scenario."""
    message: str = ""
    """A test's complete failure message, whose first line is ``reason``."""
    activity: tuple[str, ...] = ()
    """The last output of a test's programs and its steps, as lines of text."""

    def with_state(self, state: str, message: str = "") -> Result:
        """Return a copy with a test's state and message. Secrets are removed, and long text is truncated."""
        lines = message.strip().splitlines()
        shown = ["".join(map(format_output, _AFTER_LABEL.split(line))) for line in lines[:_MAX_MESSAGE_LINES]]
        if len(lines) > len(shown):
            shown.append("...")
        return replace(self, state=state, reason=shown[0] if shown else "", message="\n".join(shown))


def result_from_data(data: Mapping[str, Any]) -> Result:
    """Restore a result from the output of ``dataclasses.asdict``, possibly from another process."""
    restored = {
        "findings": tuple(
            Finding(**{**finding, "evidence": tuple(finding["evidence"])}) for finding in data["findings"]
        ),
        "notes": tuple(data["notes"]),
        "assumptions": from_data(data.get("assumptions", ())),
        "accepted": tuple(data.get("accepted", ())),
        "activity": tuple(data.get("activity", ())),
    }
    return Result(**{**data, **restored})


def save_test_result(result: Result, folder: Path) -> None:
    """Store a test's result in its run folder. A write error is ignored, so that it hides no test failure."""
    with suppress(OSError):
        write_atomically(folder / TEST_RESULT, json.dumps(asdict(result)))


def load_test_result(folder: Path) -> Result | None:
    """Return the test result that a run folder contains, or None. Raises ScenarioError if it is damaged."""
    file = folder / TEST_RESULT
    if not file.exists():
        return None
    try:
        result = result_from_data(json.loads(file.read_text(encoding="utf-8")))
        if result.state not in STATES_BY_SEVERITY:
            raise ValueError(f"unknown state {result.state!r}")
    except (OSError, ValueError, LookupError, TypeError) as error:
        raise ScenarioError.for_file(file, f"not a valid test result: {error}") from error
    has_lab = (folder / RECORDS).exists()
    return replace(result, whole=shlex.join(("mcast", "report", str(folder))) if has_lab else "")
