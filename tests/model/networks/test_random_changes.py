"""After random ``configure`` steps, the delivery settles to that of each state planned alone."""

from dataclasses import replace

import pytest

from _mcast.engine.runner.predict import predict
from support.scenarios.random_changes import generate, mismatches, plan_from


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seed", "events", "bonds"), [(0, False, False), (1, True, False), (2, True, True)], ids=str
)
def test_settled_delivery_equals_that_of_the_state_alone(seed, events, bonds):
    changes = generate(seed, changes=2, events=events, bonds=bonds)
    verdicts = predict(plan_from(changes.scenario)).outcome.verdicts
    assert list(mismatches(changes, verdicts)) == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3, 11))
@pytest.mark.sweep(3)
def test_settled_delivery_equals_that_of_the_state_alone_in_longer_sequences(seed):
    changes = generate(seed, events=True, bonds=seed % 2 == 0)
    verdicts = predict(plan_from(changes.scenario)).outcome.verdicts
    assert list(mismatches(changes, verdicts)) == []


def test_comparison_fails_without_the_actions_of_the_steps():
    changes = generate(1, changes=2)
    verdicts = predict(replace(plan_from(changes.scenario), actions=())).outcome.verdicts
    assert list(mismatches(changes, verdicts))
