"""Each command writes scenarios whose controls prove their fixes. The benchmark runs more seeds."""

import pytest

from benchmarks.accuracy.written_scenarios import PROVED, Options, generate, run_case

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("seed", [24, 1, 6, 7], ids=["diagnose", "incident", "audit", "fix"])
def test_written_scenarios_pass_with_their_controls(seed, tmp_path):
    name, scenarios = generate(seed, tmp_path, Options(shrinks=False))
    assert set(run_case(name, scenarios, tmp_path)) == {PROVED}
