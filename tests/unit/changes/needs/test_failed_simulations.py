"""A simulation that fails or is interrupted must not count as one without any loss."""

from dataclasses import replace

import pytest

from _mcast.engine.runner import predict as predicting
from _mcast.errors import HarnessError
from _mcast_site.changes.needs.multicast import MulticastDelivery
from tests.unit.changes.needs.multicast_sites import QUERIER, UDP, multicast
from tests.unit.changes.needs.three_nodes import BROKEN, N3_ON_SECOND_SWITCH, UNKNOWN


@pytest.fixture
def end_simulations(monkeypatch):
    """Give all later simulations other values in their outcome."""

    predict = predicting.predict

    def install(**changes) -> None:
        def changed_prediction(plan, **options):
            prediction = predict(plan, **options)
            return replace(prediction, outcome=replace(prediction.outcome, **changes))

        monkeypatch.setattr(predicting, "predict", changed_prediction)

    return install


def test_failed_simulation_makes_the_outcome_unknown(cluster, end_simulations):
    state = cluster.state(UDP, QUERIER)
    end_simulations(error=HarnessError("too many events"))
    delivery = MulticastDelivery(state)
    outcome = delivery.outcome(multicast(state))
    assert outcome.health is UNKNOWN
    assert "too many events" in outcome.reason
    assert delivery.received_queries("n3") is None


def test_failed_simulation_of_an_alternative_does_not_excuse_a_loss(cluster, end_simulations):
    state = cluster.state(UDP, N3_ON_SECOND_SWITCH)
    delivery = MulticastDelivery(state)
    assert delivery.outcome(multicast(state)).health is BROKEN
    end_simulations(error=HarnessError("too many events"))
    assert delivery.deciding_default(multicast(state)) is None


def test_interrupt_ends_the_evaluation_of_the_outcome(cluster, end_simulations):
    state = cluster.state(UDP)
    end_simulations(interrupted=True)
    with pytest.raises(KeyboardInterrupt):
        MulticastDelivery(state).outcome(multicast(state))


def test_interrupt_ends_the_search_for_queries_and_defaults(cluster, end_simulations):
    state = cluster.state(UDP, N3_ON_SECOND_SWITCH)
    delivery = MulticastDelivery(state)
    assert delivery.outcome(multicast(state)).health is BROKEN
    end_simulations(interrupted=True)
    with pytest.raises(KeyboardInterrupt):
        delivery.received_queries("n3")
    with pytest.raises(KeyboardInterrupt):
        delivery.deciding_default(multicast(state))


def test_interrupt_ends_the_search_for_used_defaults(cluster, end_simulations):
    state = cluster.state(UDP, N3_ON_SECOND_SWITCH)
    delivery = MulticastDelivery(state)
    assert delivery.outcome(multicast(state)).health is BROKEN
    end_simulations(interrupted=True)
    with pytest.raises(KeyboardInterrupt):
        delivery.used_defaults(multicast(state))
