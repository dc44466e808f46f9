"""A port takes in so much multicast a second, and bursts of one second."""

import pytest

from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.protocols.storm_control import PortLimit, TokenBucket


def passed(rate_per_s: float, comes_s: float, seconds: float) -> int:
    """How many packets pass of those that come evenly."""
    budget = TokenBucket(PortLimit(port="p1", rate_per_s=rate_per_s), 5.0)
    return sum(budget.try_consume(5.0 + number / comes_s) for number in range(round(comes_s * seconds)))


def test_traffic_within_rate_limit_passes_completely() -> None:
    assert passed(100, 100, 60) == 6000
    assert passed(0.1, 0.1, 600) == 60


def test_storm_is_limited_to_rate_plus_one_burst() -> None:
    assert passed(100, 1000, 10) == pytest.approx(1100, abs=2)
    assert passed(0.5, 100, 100) == pytest.approx(51, abs=1)


def test_idle_port_accumulates_at_most_one_burst() -> None:
    budget = TokenBucket(PortLimit(port="p1", rate_per_s=10), 0.0)
    assert sum(budget.try_consume(1000.0) for _ in range(50)) == 10


def test_limit_for_unknown_port_is_rejected() -> None:
    limits = (PortLimit(port="p9", rate_per_s=1),)
    with pytest.raises(ValueError, match="no port p9"):
        SnoopingSwitch(SnoopingConfig(storm_control=limits), ("p1",))
