"""The model and a lab agree on the tables, queriers, modes and deliveries of random scenarios.

A few seeds run by default, and ``PARITY_SEEDS=0-999`` runs more. Each scenario in ``regressions/`` describes
a past mismatch, and always runs.
"""

import os
from functools import cache
from pathlib import Path

import pytest

from support.scenarios.random_networks.generator import scenario
from support.seeds import parse_seeds
from .campaign import Status, written

SEEDS = parse_seeds(os.environ.get("PARITY_SEEDS", "0-15"))
REGRESSIONS = {
    path.stem: path for path in sorted((Path(__file__).parent / "regressions").glob("*.scenario.yaml"))
}

pytestmark = pytest.mark.xdist_group("labs of a pool")


@pytest.fixture(scope="session")
def seed_file(chosen, campaign, tmp_path_factory):
    """A function that writes a seed's file. Labs of all that were chosen are under way, many at once."""
    folder = tmp_path_factory.mktemp("seeds")

    @cache
    def write(seed):
        return next(written([seed], folder))

    for item in chosen(__file__):
        match getattr(item, "callspec", None) and item.callspec.params:
            case {"seed": seed}:
                campaign.submit(write(seed))
            case {"regression": regression}:
                campaign.submit(REGRESSIONS[regression])
    return write


GOOD = (Status.SAME, Status.QUIRK, Status.ALARM)
"""A lab and a single prediction may part by chance; what counts here is what many of them agree on."""


def check(campaign, path, record_property):
    result = campaign.result(path)
    record_property("parity", result.status.value)
    if result.status in (Status.SKIPPED, Status.SPOILT):
        pytest.skip(str(result))
    assert result.status in GOOD, f"{result}\n{path.read_text(encoding='utf-8')}"


@pytest.mark.lab
@pytest.mark.parametrize("regression", list(REGRESSIONS))
@pytest.mark.usefixtures("seed_file")
def test_previously_diverging_scenarios_match_model(regression, campaign, record_property):
    check(campaign, REGRESSIONS[regression], record_property)


@pytest.mark.lab
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.sweep(6)
def test_lab_matches_model(seed, seed_file, campaign, record_property):
    check(campaign, seed_file(seed), record_property)


def test_generated_scenario_is_deterministic_per_seed():
    assert scenario(7) == scenario(7)
    assert scenario(7) != scenario(8)
    assert scenario(7).splitlines()[1:5] == [
        "scenario: Generated from seed 7",
        "source: support/scenarios/random_networks",
        "speed: 100",
        "seed: 7",
    ]
