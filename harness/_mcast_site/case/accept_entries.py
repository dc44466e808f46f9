"""Add the ``accept`` entries for its assumptions to a written scenario."""

from contextlib import suppress
from pathlib import Path

from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.relevance import relevant_assumptions
from _mcast.reporting.text.assumptions import format_accept_entries
from _mcast.scenario.loader import load
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.verdict.acceptance import PLACEHOLDER

_COMMENT = f"# For strict mode, review each assumption, and replace {PLACEHOLDER} with your reason."


def with_accept_entries(text: str) -> str:
    """Append an entry without a reason for each assumption of the file, and of its runs in the model."""
    plans = [build(variant) for variant in load(Path("case.scenario.yaml"), text=text).variants]
    if any(plan.accepted for plan in plans):
        return text
    assumptions = [item for plan in plans for item in relevant_assumptions(plan)]
    if not any(plan.lab_only_features for plan in plans):
        with suppress(HarnessError):  # The model need not reproduce a fault that a lab has shown.
            outcomes = ScenarioCheck().verify(text).values()
            assumptions = [item for outcome in outcomes for item in outcome.open_assumptions]
    if not assumptions:
        return text
    return text + "\n".join((_COMMENT, *format_accept_entries(assumptions), ""))
