"""A part of the benchmark that compares the model with a lab across the whole scenario format.

Every case is compared with the recorded verdicts of a lab, and CI repeats the lab for a few of them. After
adding a seed or correcting a lab, run: python -m tests.lab.benchmarking.test_format_agreement
"""

import json
import tempfile
from pathlib import Path

import pytest

from _mcast.errors import HostError
from _mcast.review.runs import Runs
from benchmarks.agreement.format_agreement_cases.comparison import (
    MODEL_FILE,
    VERDICTS_FILE,
    Result,
    compare,
    record,
)
from benchmarks.agreement.format_agreement_cases.generator import generate

pytestmark = pytest.mark.slow

RECORDING = Path(__file__).with_name("format_agreement_recording.json")
SEEDS = (
    4,
    6,
    8,
    12,
    16,
    50,
    66,
    108,
    190,
    9070,
    9436,
    9658,
    9790,
    12026,
    12084,
    13042,
    13182,
    13190,
    11,
    23,
    33,
    51,
    61,
    133,
    195,
    9619,
    10025,
    10089,
    10269,
    11141,
    13255,
    14265,
    15039,
    15099,
    16581,
)
"""Most of these cases once had a false pass. In case 50, a querier delays the start of the lab by 15 s."""


def assert_no_false_pass(folder):
    compared = compare(folder)
    assert any(item.result is Result.BOTH_FAIL for item in compared), "the case has no verdicts"
    assert [str(item) for item in compared if item.result is Result.FALSE_PASS] == []


@pytest.mark.parametrize("seed", SEEDS)
def test_model_has_no_false_pass_against_recorded_labs(seed, tmp_path):
    case = json.loads(RECORDING.read_text(encoding="utf-8"))[str(seed)]
    verdicts = [(status, "recorded") for status in case["statuses"].split()]
    (tmp_path / MODEL_FILE).write_text("\n".join(case["scenario"]), encoding="utf-8")
    (tmp_path / VERDICTS_FILE).write_text(json.dumps({"error": "", "verdicts": verdicts}), encoding="utf-8")
    assert_no_false_pass(tmp_path)


@pytest.mark.lab
@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.sweep(2, per=lambda case: case["seed"] % 2)  # Odd seeds have a cluster.
def test_model_has_no_false_pass_on_generated_scenarios(seed, tmp_path):
    with Runs(jobs=1) as runs:
        try:
            record(generate(seed), tmp_path, runs)
        except HostError as error:
            pytest.skip(str(error))
    assert_no_false_pass(tmp_path)


def update_recording():
    cases = {}
    with tempfile.TemporaryDirectory() as parent, Runs(jobs=1) as runs:
        for seed in SEEDS:
            case, folder = generate(seed), Path(parent, str(seed))
            record(case, folder, runs)
            reference = json.loads((folder / VERDICTS_FILE).read_text(encoding="utf-8"))
            assert not reference["error"], reference["error"]
            statuses = " ".join(status for status, _ in reference["verdicts"])
            cases[seed] = {"scenario": case.model_text.split("\n"), "statuses": statuses}
    RECORDING.write_text(json.dumps(cases, indent=1) + "\n", encoding="utf-8")


if __name__ == "__main__":
    update_recording()
