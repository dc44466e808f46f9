"""The longest time in which a receiver heard nobody."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import Membership, Sent
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.types.model import UNBOUNDED, Audience, ExpectSilence
from support.fakes.factory import before, everything, nothing, plan, run, stream, subject, traffic, where

PLAN = plan(speed=1.0)


def silence(least_s=0.0, most_s=UNBOUNDED, from_s=0.0, until_s=60.0, **changes):
    return ExpectSilence(
        where=where(), subject=subject(PLAN, from_s, until_s, **changes), at_least_s=least_s, at_most_s=most_s
    )


def one(expectation, fate, *more, the_plan=PLAN):
    (verdict,) = judge(the_plan, run(the_plan, *more, traffic(the_plan, fate)), [expectation])
    return verdict


def but(first, end):
    """Everything arrives but what is due in [first, end)."""
    return lambda sender, receiver, number: not first <= number < end


def test_gap_equals_period_without_loss():
    assert one(silence(most_s=1.0), everything).status is Status.PASSED
    verdict = one(silence(most_s=0.9), everything)
    assert verdict.status is Status.FAILED
    assert verdict.expected == "no receiver has a gap in traffic longer than 0.9 s from 0.0 s to 60.0 s"


@pytest.mark.parametrize(("most_s", "status"), [(11.0, Status.PASSED), (10.9, Status.FAILED)])
def test_gap_lasts_from_last_received_datagram_to_next(most_s, status):
    """Of ten lost datagrams the one before came at 19 s, and the one after at 30 s."""
    verdict = one(silence(most_s=most_s), but(20, 30))
    assert verdict.status is status
    if status is Status.FAILED:
        assert verdict.got == (
            "4 of 4 receivers failed; n2 received nothing for 11.0 s, from 19.0 s to 30.0 s"
        )
        assert verdict.first_wrong.at_s == 20.0 and verdict.first_wrong.what == "lost"


def test_traffic_from_any_sender_ends_gap():
    only_n1 = lambda sender, receiver, number: sender == "n1" or number < 20  # noqa: E731
    to_n2 = silence(most_s=1.0, audience=Audience.NAMED, names=("n2",))
    assert one(to_n2, only_n1).status is Status.PASSED
    verdict = one(silence(most_s=1.0), only_n1)
    assert verdict.got == "1 of 4 receivers failed; n1 received nothing for 41.0 s, from 19.0 s to 60.0 s"


def test_gap_is_limited_by_window_and_stream_end():
    assert one(silence(most_s=20.0, until_s=39.0), before(20)).status is Status.PASSED
    assert one(silence(most_s=19.0, until_s=39.0), before(20)).status is Status.FAILED
    short = plan(speed=1.0, streams=(stream(4, stop_s=30.0),))
    assert one(silence(most_s=1.0), everything, the_plan=short).status is Status.PASSED


def test_receiver_that_left_has_no_gap():
    left = Membership(at_s=20.5, node="n3", stream=1, joined=False)
    back = Membership(at_s=40.5, node="n3", stream=1, joined=True)
    gone = lambda sender, receiver, number: receiver != "n3" or not 20 < number <= 40  # noqa: E731
    assert one(silence(most_s=1.0), gone, [left, back]).status is Status.PASSED
    assert one(silence(most_s=1.0), gone).status is Status.FAILED


def test_minimum_gap_can_be_expected():
    assert one(silence(least_s=10.0), but(20, 30)).status is Status.PASSED
    verdict = one(silence(least_s=12.0), but(20, 30))
    assert verdict.status is Status.FAILED
    assert verdict.first_wrong.at_s == 30.0 and verdict.first_wrong.what == "received"
    assert one(silence(least_s=60.0), nothing).status is Status.PASSED


def test_window_without_datagrams_is_inconclusive():
    empty = replace(silence(most_s=1.0), subject=subject(PLAN, 60.0, 70.0))
    assert one(empty, everything).status is Status.INCONCLUSIVE


@pytest.mark.parametrize("error", ["", "Operation not permitted"])
@pytest.mark.parametrize(("nodes", "status"), [(2, Status.FAILED), (3, Status.PASSED)])
def test_receiver_has_a_gap_if_its_only_sender_sends_nothing(nodes, status, error):
    the_plan = plan(nodes)
    records = [record for record in traffic(the_plan) if record.sender != "n1"]
    if error:
        records.append(Sent(at_s=59.0, stream=1, sender="n1", first=0, count=60, error=error))
    (verdict,) = judge(the_plan, run(the_plan, records), [silence(most_s=2.0)])
    assert verdict.status is status
