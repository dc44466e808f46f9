"""A delivery pause is attributed to a queue that overflows at any time during the pause."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import QueueLoad
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from support.scenarios.bundled import PLANS
from tests.model.shipped import records

NAME = "unicast-node-limit::twelve-nodes"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("from_s", "until_s", "is_blamed"), [(0, 40, True), (23, 27, True), (0, 12, False), (33, 40, False)]
)
def test_queue_is_blamed_only_if_it_overflows_during_the_pause(from_s, until_s, is_blamed):
    """The longest pause lasts from 18 s to 28 s. Only the records of the queues in one period are kept."""
    plan = PLANS[NAME]
    kept = [
        record
        for record in records(NAME)
        if not isinstance(record, QueueLoad) or from_s <= record.from_s <= until_s
    ]

    (verdict,) = judge(plan, kept, [replace(plan.expectations[0], longest_pause_s=(0.0, 4.0))])

    assert verdict.status is Status.FAILED
    assert ("2Mbit/s" in verdict.cause) is is_blamed
