"""A part of the benchmark that applies harmless edits to passing scenarios."""

from random import Random

import pytest

from _mcast.review.runs import Runs
from _mcast.scenario.loader import files, load
from benchmarks.agreement.harmless_edits_cases import comparison
from benchmarks.agreement.harmless_edits_cases.comparison import Trial, generated_variant
from benchmarks.agreement.harmless_edits_cases.edits import EDITS
from support import REPOSITORY
from support.scenarios.overloaded_port import overloaded_port

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.usefixtures("kernel")]

SEEDS = (0, 1, 6, 10)
"""In case 6, the order of the hosts' reports decides whether a lab passes."""


def test_harmless_edits_reverse_no_strict_pass(tmp_path):
    bundled = Random(1).sample(files([REPOSITORY / "scenarios/nodes-and-links"]), 3)
    variants = [load(path).variants[0] for path in bundled]
    variants += [generated_variant(seed, tmp_path) for seed in SEEDS]
    applied, reversals = set(), []

    with Runs(jobs=1) as runs:
        for variant in variants:
            trial = Trial(variant, "virtual", runs, tmp_path)
            applied.update(trial.patches)
            reversals += trial.reversals()

    assert applied == set(EDITS)
    assert reversals == []


def test_harmful_edit_is_reported(tmp_path, monkeypatch):
    def slow_down(*_):
        return {"network": {"nodes": {"arm": {"impair": {"rate": "1Mbit/s"}}}}}

    monkeypatch.setattr(comparison, "EDITS", (slow_down,))
    path = tmp_path / "port.scenario.yaml"
    path.write_text(overloaded_port(rate="10Mbit/s"), encoding="utf-8")

    with Runs(jobs=1) as runs:
        (reversal,) = Trial(load(path).variants[0], "virtual", runs, tmp_path).reversals()

    assert slow_down.__name__ in reversal
