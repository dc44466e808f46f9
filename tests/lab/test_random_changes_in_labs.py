"""After random ``configure`` steps, a lab delivers what the model predicts for each state alone.

``CHANGE_SEEDS=0-9`` runs more seeds.
"""

import json
import os

import pytest
from multicast_harness import run_scenario

from tests.parity.run import seeds_in
from tests.random_changes import generate, mismatches

SEEDS = seeds_in(os.environ.get("CHANGE_SEEDS", "1"))

pytestmark = pytest.mark.lab


def check(folder, seed, backend, *, changes, speed):
    generated = generate(seed, changes=changes, events=True, bonds=seed % 2 == 1)
    file = folder / "changes.scenario.yaml"
    file.write_text(json.dumps(generated.scenario | {"speed": speed}, indent=1))
    outcome = run_scenario(file, backend=backend, folder=folder)
    assert outcome.error is None
    assert list(mismatches(generated, outcome.verdicts)) == []


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("seed", SEEDS)
def test_virtual_lab_matches_each_state_alone(tmp_path, seed):
    check(tmp_path, seed, "virtual", changes=3, speed=1)


@pytest.mark.parametrize("seed", SEEDS)
def test_accelerated_lab_matches_each_state_alone(tmp_path, seed):
    check(tmp_path, seed, "netns", changes=2, speed=100)
