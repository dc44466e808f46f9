from collections.abc import Callable
from dataclasses import replace

import pytest

from _mcast.engine.common.arrivals import deliveries_per_second
from _mcast.engine.runner import load
from _mcast.plan.types.model import Plan


def test_delivery_rate_scales_with_senders_receivers_and_speed(make_plan: Callable[..., Plan]) -> None:
    assert deliveries_per_second(make_plan()) == 3 * 3 * 100


def test_large_labs_run_exclusively(make_plan: Callable[..., Plan]) -> None:
    small = make_plan()
    many_hosts = replace(small, hosts=small.hosts * 40)
    much_traffic = replace(small, streams=(replace(small.streams[0], period_s=0.01),))

    assert not load.needs_exclusive_run(small)
    assert load.needs_exclusive_run(many_hosts)
    assert load.needs_exclusive_run(much_traffic)
    assert load.weight(small) == 1 < load.weight(many_hosts) < load.weight(much_traffic)
    assert load.weight(small, "netns") == 1 < load.weight(small, "mininet")


@pytest.mark.parametrize(("goes_first", "places"), [(True, 80), (False, 48)])
def test_slot_count_is_higher_if_priority_can_be_raised(monkeypatch, goes_first, places):
    monkeypatch.setattr(load, "cores", lambda: 4)
    monkeypatch.setattr(load, "can_raise_priority", lambda: goes_first)
    assert load.slot_count() == places
