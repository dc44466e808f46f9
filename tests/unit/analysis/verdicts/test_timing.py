"""Stops and heals: when delivery ends, and when it comes back."""

import pytest

from _mcast.analysis.observations.model import Sent, StepExecuted
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.types.model import ExpectHeal, ExpectStop
from support.fakes.factory import before, everything, nothing, plan, run, since, subject, traffic, where

PLAN = plan(speed=1.0)


def stop(earliest_s, latest_s, until_s=60.0):
    return ExpectStop(
        where=where(), subject=subject(PLAN, until_s=until_s), earliest_s=earliest_s, latest_s=latest_s
    )


def heal(since_s, by_s, until_s=60.0):
    return ExpectHeal(where=where(), subject=subject(PLAN, since_s, until_s), since_s=since_s, by_s=by_s)


def one(records, expectation):
    (verdict,) = judge(PLAN, records, [expectation])
    return verdict


# --- stops ------------------------------------------------------------------------------------------------


def test_stop_within_range_passes():
    verdict = one(run(PLAN, traffic(PLAN, before(25))), stop(20.0, 30.0))
    assert verdict.status is Status.PASSED
    assert verdict.expected == "all datagrams arrive until delivery stops between 20.0 s and 30.0 s"
    assert verdict.got == "12 pairs stopped between 24.0 s and 25.0 s"


@pytest.mark.parametrize(
    ("earliest_s", "latest_s", "status"),
    [
        (24.2, 24.4, Status.PASSED),
        (25.0, 30.0, Status.PASSED),
        (25.1, 30.0, Status.FAILED),
        (20.0, 24.0, Status.PASSED),
        (20.0, 23.9, Status.FAILED),
    ],
)
def test_stop_time_is_between_last_received_and_first_lost_datagram(earliest_s, latest_s, status):
    assert one(run(PLAN, traffic(PLAN, before(25))), stop(earliest_s, latest_s)).status is status


def test_datagram_simultaneous_with_step_widens_stop_interval():
    step = StepExecuted(at_s=25.0, text="stop querier sw1")
    records = run(PLAN, [step], traffic(PLAN, before(25)))
    assert one(records, stop(25.5, 30.0)).status is Status.PASSED
    assert one(records, stop(26.1, 30.0)).status is Status.FAILED


def test_stop_fails_if_delivery_continues():
    verdict = one(run(PLAN, traffic(PLAN)), stop(20.0, 30.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == "12 of 12 pairs failed: 12 never stopped"
    assert verdict.first_wrong.at_s == 31.0


def test_stop_fails_if_too_late_or_too_early():
    late = one(run(PLAN, traffic(PLAN, before(40))), stop(20.0, 30.0))
    assert late.status is Status.FAILED
    assert late.got == "12 of 12 pairs failed: 12 stopped late (the first pair at 39.0 s)"
    assert late.first_wrong.at_s == 31.0
    early = one(run(PLAN, traffic(PLAN, before(10))), stop(20.0, 30.0))
    assert early.status is Status.FAILED
    assert early.got == "12 of 12 pairs failed: 12 stopped early (the first pair at 10.0 s)"
    assert early.first_wrong.at_s == 10.0


def test_stop_fails_if_nothing_was_ever_delivered():
    verdict = one(run(PLAN, traffic(PLAN, nothing)), stop(0.0, 30.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == "12 of 12 pairs failed: 12 received nothing"


def test_stop_fails_if_delivery_resumes():
    verdict = one(run(PLAN, traffic(PLAN, lambda s, r, n: n < 25 or n == 50)), stop(20.0, 30.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == "12 of 12 pairs failed: 12 lost datagrams before stopping"
    assert verdict.first_wrong.at_s == 25.0


def test_every_pair_has_to_stop():
    def fate(sender, receiver, n):
        return n < 25 or (sender, receiver) == ("n2", "n3")

    verdict = one(run(PLAN, traffic(PLAN, fate)), stop(20.0, 30.0))
    assert verdict.got == (
        "1 of 12 pairs failed: 1 never stopped; 11 pairs stopped between 24.0 s and 25.0 s"
    )
    assert verdict.matrix.wrong == (("n2", "n3"),)


# --- heals ------------------------------------------------------------------------------------------------


def broken(start, end):
    return lambda sender, receiver, n: not start <= n < end


def test_recovery_before_deadline_passes():
    verdict = one(run(PLAN, traffic(PLAN, broken(15, 25))), heal(20.0, 30.0))
    assert verdict.status is Status.PASSED
    assert verdict.got == "12 pairs received all datagrams; 12 recovered from an outage, the last at 25.0 s"


def test_recovery_passes_without_outage():
    verdict = one(run(PLAN, traffic(PLAN)), heal(20.0, 30.0))
    assert verdict.status is Status.PASSED
    assert verdict.got == "12 pairs received all datagrams from 20.0 s onwards, so no recovery was needed"


def test_late_recovery_fails():
    verdict = one(run(PLAN, traffic(PLAN, broken(15, 33))), heal(20.0, 30.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == "12 of 12 pairs failed: 12 recovered late (the last at 33.0 s)"
    assert verdict.first_wrong.at_s == 30.0


def test_datagram_at_recovery_deadline_must_be_delivered():
    assert one(run(PLAN, traffic(PLAN, broken(15, 30))), heal(20.0, 30.0)).status is Status.PASSED
    assert one(run(PLAN, traffic(PLAN, broken(15, 31))), heal(20.0, 30.0)).status is Status.FAILED


def test_missing_recovery_fails():
    def fate(sender, receiver, n):
        return n < 15 or receiver == "n1"

    verdict = one(run(PLAN, traffic(PLAN, fate)), heal(20.0, 30.0))
    assert verdict.got == "9 of 12 pairs failed: 9 did not recover"


def test_loss_after_recovery_fails():
    verdict = one(run(PLAN, traffic(PLAN, lambda s, r, n: n >= 25 and n != 45)), heal(20.0, 30.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == "12 of 12 pairs failed: 12 recovered late (the last at 46.0 s)"
    assert verdict.first_wrong.at_s == 45.0


def test_recovery_is_inconclusive_without_datagrams_after_deadline():
    verdict = one(run(PLAN, traffic(PLAN, since(20))), heal(20.0, 59.5))
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got == "no datagrams were scheduled from 59.5 s to 60.0 s, so there is nothing to evaluate"


@pytest.mark.parametrize("expectation", [stop(20.0, 30.0), heal(20.0, 30.0)])
def test_run_without_datagrams_is_inconclusive(expectation):
    assert one(run(PLAN), expectation).status is Status.INCONCLUSIVE
    refused = [
        Sent(at_s=59.0, stream=1, sender=name, first=0, count=60, error="ENETDOWN")
        for name in PLAN.streams[0].senders
    ]
    verdict = one(run(PLAN, refused), expectation)
    assert verdict.status is Status.FAILED
    assert verdict.got == "n1 n2 n3 n4 sent nothing because the kernel returned an error: ENETDOWN"


def test_full_delivery_fails_stop_and_passes_recovery():
    records = run(PLAN, traffic(PLAN, everything))
    assert [one(records, e).status for e in (stop(20.0, 30.0), heal(20.0, 30.0))] == [
        Status.FAILED,
        Status.PASSED,
    ]
