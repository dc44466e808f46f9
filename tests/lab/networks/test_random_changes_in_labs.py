"""After random ``configure`` steps, a lab delivers what the model predicts for each state alone.

``CHANGE_SEEDS=0-9`` runs more seeds.
"""

import copy
import json
import os

import pytest

from multicast_harness import run_scenario
from support.scenarios.random_changes import generate, mismatches, plan_from
from support.seeds import parse_seeds

SEEDS = parse_seeds(os.environ.get("CHANGE_SEEDS", "1"))

pytestmark = pytest.mark.lab


def check(folder, generated, scenario, backend):
    file = folder / "changes.scenario.yaml"
    file.write_text(json.dumps(scenario, indent=1))
    outcome = run_scenario(file, backend=backend, folder=folder)
    assert outcome.error is None
    assert list(mismatches(generated, outcome.verdicts)) == []


def with_linux_hosts(scenario):
    """Return a scenario in which the nodes without a bond configure themselves, and so have live ports."""
    plan = plan_from(scenario)
    changed = copy.deepcopy(scenario)
    for name, node in changed["network"]["nodes"].items():
        if "bond" not in node:
            address = plan.address_of(plan.host(name))
            commands = ["ip link set eth0 up", f"ip address add {address} dev eth0"]
            node["linux"] = {"managed": False, "commands": commands}
    return changed


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("seed", SEEDS)
def test_virtual_lab_matches_each_state_alone(tmp_path, seed):
    generated = generate(seed, events=True, bonds=seed % 2 == 1)
    scenario = with_linux_hosts(generated.scenario) if seed % 3 == 1 else generated.scenario
    check(tmp_path, generated, scenario, "virtual")


@pytest.mark.parametrize("seed", SEEDS)
def test_accelerated_lab_matches_each_state_alone(tmp_path, seed):
    generated = generate(seed, changes=2, events=True, bonds=seed % 2 == 1)
    check(tmp_path, generated, generated.scenario | {"speed": 100}, "netns")
