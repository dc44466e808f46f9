"""Run a scenario from a test in a lab, and check that the model gives the same result."""

import textwrap
from pathlib import Path

from _mcast.analysis.comparison.model import Agreement
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all


def run_both(
    folder: Path, text: str, *, backend: str = "netns", captures: tuple[tuple[str, str], ...] = ()
) -> Outcome:
    """Run a scenario of one variant. It must pass, in a lab and in the model, and nothing may differ."""
    path = folder / "written.scenario.yaml"
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    (plan,) = build_all(path)
    request = RunRequest(
        plan=plan, backend=backend, parent=folder / "runs", captures=captures, compare="model"
    )
    with Pool(jobs=1) as pool:
        pool.submit("written", request)
        outcome = pool.wait("written")
    assert outcome.error is None, outcome.error
    wrong = [
        (one.expected, one.got, one.cause) for one in outcome.verdicts if one.status is not Status.PASSED
    ]
    assert not wrong, (wrong, outcome.impairments, outcome.folder)
    assert outcome.comparison is not None
    assert outcome.comparison.agreement is Agreement.ALIKE, (outcome.comparison, outcome.folder)
    return outcome
