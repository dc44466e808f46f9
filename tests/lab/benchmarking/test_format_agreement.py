"""A part of the benchmark that compares the model with a lab across the whole scenario format."""

import pytest
from multicast_harness._internal.engine.runner.dispatch import Runs
from multicast_harness._internal.errors import HostError

from benchmarks.agreement.format_agreement_cases.comparison import Result, compare, record
from benchmarks.agreement.format_agreement_cases.generator import generate

SEEDS = (
    *(4, 6, 8, 12, 16, 50, 66, 108, 190, 9070, 9436, 9658, 9790, 12026, 12084, 13042, 13182, 13190),
    *(11, 23, 33, 51, 61, 133, 195, 9619, 10025, 10089, 10269, 11141, 13255, 14265, 15039, 15099, 16581),
)
"""Most of these cases once had a false pass. In case 50, a querier delays the start of the lab by 15 s."""


@pytest.mark.lab
@pytest.mark.slow
@pytest.mark.usefixtures("kernel")
def test_model_has_no_false_pass_on_generated_scenarios(tmp_path):
    false_passes = []
    with Runs(jobs=1) as runs:
        for seed in SEEDS:
            folder = tmp_path / str(seed)
            try:
                record(generate(seed), folder, runs)
            except HostError as error:
                pytest.skip(str(error))
            compared = compare(folder)
            assert any(item.result is Result.BOTH_FAIL for item in compared), f"seed {seed} has no verdicts"
            false_passes += [f"{seed} {item}" for item in compared if item.result is Result.FALSE_PASS]
    assert false_passes == []
