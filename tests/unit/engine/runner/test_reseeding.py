"""What luck decides is no difference; what no luck explains is one."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.comparison.compare import compare
from _mcast.analysis.comparison.model import Agreement
from _mcast.analysis.observations.model import TableUpdate
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.reseeding import compare_with_reseeding
from _mcast.plan.build import build
from _mcast.scenario.loader import load

SCENARIOS = Path(__file__).parents[4] / "scenarios"


@pytest.fixture(scope="module")
def plan():
    """Both switches suppress reports and query: whose member answers first decides what the other learns."""
    file = load(SCENARIOS / "querier-missing" / "querier-without-address.scenario.yaml")
    return build(next(one for one in file.variants if one.name == "address-configured"))


def records(plan, seed):
    return predict(replace(plan, seed=seed)).records


def learns(found):
    return any(
        isinstance(one, TableUpdate) and (one.switch, one.port, one.table) == ("sw1", "p3", "member")
        for one in found
    )


def test_difference_explained_by_another_seed_is_ignored(plan):
    by_seed = {seed: records(plan, seed) for seed in range(1, 20)}
    with_line = next(found for found in by_seed.values() if learns(found))
    without = next(found for found in by_seed.values() if not learns(found))
    assert compare(plan, without, with_line).agreement is Agreement.DIFFERENT
    for leads in (False, True):
        found = compare_with_reseeding(plan, without, with_line, "model", model_leads=leads)
        assert found.agreement is Agreement.ALIKE
        assert "model gives the same result" in found.chance[-1]


def test_difference_unexplained_by_any_seed_is_reported(plan):
    known = records(plan, plan.seed)
    deaf = [
        one for one in known if not isinstance(one, TableUpdate) or (one.switch, one.port) != ("sw2", "p1")
    ]
    found = compare_with_reseeding(plan, deaf, known, "model")
    assert found.agreement is Agreement.DIFFERENT
    assert found.first.hop == "sw2"
