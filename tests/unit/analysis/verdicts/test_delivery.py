"""Deliver: all, none, shares and matrices."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.model import Membership, Sent, StepExecuted
from _mcast.analysis.verdicts.judge import judge, overall
from _mcast.analysis.verdicts.model import OffendingDatagram, Reception, Status
from _mcast.plan.types.model import Action, ActionKind, Audience, Cast, ExpectDelivery, ExpectMatrix
from support.fakes.factory import (
    before,
    everything,
    nothing,
    plan,
    run,
    since,
    stream,
    subject,
    traffic,
    where,
)

PLAN = plan(speed=1.0)


def delivery(least, most, from_s=0.0, until_s=60.0, of=PLAN, **changes):
    return ExpectDelivery(
        where=where(), subject=subject(of, from_s, until_s, **changes), loss_at_least=least, loss_at_most=most
    )


def one(of, records, expectation):
    (verdict,) = judge(of, records, [expectation])
    return verdict


def all_of(**changes):
    return delivery(0.0, 0.0, **changes)


def none_of(**changes):
    return delivery(1.0, 1.0, **changes)


def test_expect_all_passes_with_full_delivery():
    verdict = one(PLAN, run(PLAN, traffic(PLAN)), all_of())
    assert verdict.status is Status.PASSED
    assert verdict.expected == "all datagrams arrive from 0.0 s to 60.0 s"
    assert verdict.got == "720 of 720 datagrams arrived across 12 pairs, as expected"
    assert verdict.first_wrong is None
    assert verdict.matrix.senders == verdict.matrix.receivers == ("n1", "n2", "n3", "n4")
    assert verdict.matrix.rows[0] == (Reception.NOT_JUDGED, Reception.ALL, Reception.ALL, Reception.ALL)


def test_receivers_are_listed_in_plan_order():
    verdict = one(PLAN, run(PLAN, traffic(PLAN)), all_of(senders=("n4", "n2")))
    assert verdict.matrix.senders == ("n4", "n2")
    assert verdict.matrix.receivers == ("n1", "n2", "n3", "n4")


def test_expect_all_fails_on_one_lost_datagram():
    def fate(sender, receiver, n):
        return (sender, receiver, n) != ("n2", "n4", 33)

    verdict = one(PLAN, run(PLAN, traffic(PLAN, fate)), all_of())
    assert verdict.status is Status.FAILED
    assert verdict.got == "1 of 12 pairs lost datagrams; the worst pair, n2 -> n4, lost 1 of 60 (1.67%)"
    assert verdict.first_wrong == OffendingDatagram(sender="n2", receiver="n4", at_s=33.0, what="lost")
    assert verdict.matrix.wrong == (("n2", "n4"),)
    assert verdict.matrix.rows[1][3] is Reception.SOME


def test_expect_none_passes_without_delivery():
    verdict = one(PLAN, run(PLAN, traffic(PLAN, before(25))), none_of(from_s=25.0))
    assert verdict.status is Status.PASSED
    assert verdict.expected == "no datagram arrives from 25.0 s to 60.0 s"
    assert verdict.matrix.rows[0] == (
        Reception.NOT_JUDGED,
        Reception.NOTHING,
        Reception.NOTHING,
        Reception.NOTHING,
    )


def test_expect_none_fails_on_one_delivered_datagram():
    verdict = one(PLAN, run(PLAN, traffic(PLAN, before(26))), none_of(from_s=25.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == "12 of 12 pairs received datagrams, most recently at 25.0 s"
    assert verdict.first_wrong == OffendingDatagram(sender="n1", receiver="n2", at_s=25.0, what="delivered")


def test_window_excludes_its_end():
    records = run(PLAN, traffic(PLAN, before(25)))
    assert one(PLAN, records, all_of(until_s=25.0)).status is Status.PASSED
    assert one(PLAN, records, all_of(until_s=25.1)).status is Status.FAILED


@pytest.mark.parametrize(
    ("least", "most", "status"),
    [
        (0.5, 0.5, Status.PASSED),
        (0.0, 0.5, Status.PASSED),
        (0.5, 1.0, Status.PASSED),
        (0.0, 0.49, Status.FAILED),
        (0.51, 1.0, Status.FAILED),
    ],
)
def test_loss_ratio_is_checked_against_bounds(least, most, status):
    records = run(PLAN, traffic(PLAN, lambda s, r, n: n % 2 == 0))
    assert one(PLAN, records, delivery(least, most)).status is status


def test_the_worst_pair_is_named():
    def fate(sender, receiver, n):
        return n >= {"n1": 0, "n2": 10, "n3": 30, "n4": 5}[receiver]

    verdict = one(PLAN, run(PLAN, traffic(PLAN, fate)), delivery(0.0, 0.1))
    assert verdict.got == "6 of 12 pairs lost datagrams; the worst pair, n1 -> n3, lost 30 of 60 (50%)"
    assert (
        verdict.expected
        == "every sender-receiver pair loses at most 10% of its datagrams from 0.0 s to 60.0 s"
    )


def test_only_sent_datagrams_are_evaluated():
    sent = [Sent(at_s=29.0, stream=1, sender=name, first=0, count=30) for name in PLAN.streams[0].senders]
    arrivals = [record for record in traffic(PLAN, before(30)) if not isinstance(record, Sent)]
    assert one(PLAN, run(PLAN, sent, arrivals), all_of()).status is Status.PASSED


def test_expectation_does_not_pass_if_nothing_was_sent():
    for expectation in (all_of(), none_of()):
        verdict = one(PLAN, run(PLAN), expectation)
        assert verdict.status is Status.INCONCLUSIVE
        assert (
            verdict.got
            == "nothing was sent from 0.0 s to 60.0 s, although the schedule contains 240 datagrams"
        )


def test_send_error_fails_expected_delivery():
    refused = Sent(at_s=59.0, stream=1, sender="n1", first=0, count=60, error="ENETUNREACH")
    others = [record for record in traffic(PLAN) if record.sender != "n1"]
    verdict = one(PLAN, run(PLAN, [refused], others), all_of())
    assert verdict.status is Status.FAILED
    assert verdict.got == "n1 sent nothing because the kernel returned an error: ENETUNREACH"
    silence = [record for record in traffic(PLAN, nothing) if record.sender != "n1"]
    assert one(PLAN, run(PLAN, [refused], silence), none_of()).status is Status.PASSED
    verdict = one(PLAN, run(PLAN, [refused]), none_of())
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.endswith("contains 240 datagrams; the kernel returned an error: ENETUNREACH")


def test_sender_without_records_is_inconclusive():
    others = [record for record in traffic(PLAN) if record.sender != "n1"]
    verdict = one(PLAN, run(PLAN, others), all_of())
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.endswith("but n1 sent nothing")


def test_expectation_does_not_pass_if_nothing_was_scheduled():
    verdict = one(PLAN, run(PLAN, traffic(PLAN)), all_of(from_s=3.2, until_s=3.8))
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got == "no datagrams were scheduled from 3.2 s to 3.8 s, so there is nothing to evaluate"


def test_expectation_without_receivers_is_inconclusive():
    alone = plan(1, speed=1.0)
    verdict = one(alone, run(alone, traffic(alone)), all_of(of=alone))
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.startswith(
        "there is no receiver to evaluate from 0.0 s to 60.0 s: either the group has no members other than"
    )


# --- audiences --------------------------------------------------------------------------------------------


OUTSIDER = plan(
    3, streams=(stream(3, receivers=("n1", "n2"), watchers=("n3", "r1")),), speed=1.0, router=True
)


@pytest.mark.parametrize(
    ("audience", "names", "receivers"),
    [
        (Audience.MEMBERS, (), ("n1", "n2")),
        (Audience.NON_MEMBERS, (), ("n3",)),
        (Audience.ROUTER_PORTS, (), ("r1",)),
        (Audience.NAMED, ("n2", "n3"), ("n2", "n3")),
    ],
)
def test_audience_selects_evaluated_receivers(audience, names, receivers):
    records = run(OUTSIDER, traffic(OUTSIDER, flooded=everything))
    verdict = one(OUTSIDER, records, all_of(of=OUTSIDER, audience=audience, names=names))
    assert verdict.status is Status.PASSED
    assert set(verdict.matrix.receivers) == set(receivers)
    silent = run(OUTSIDER, traffic(OUTSIDER, nothing))
    verdict = one(OUTSIDER, silent, none_of(of=OUTSIDER, audience=audience, names=names))
    assert verdict.status is Status.PASSED


def test_flooding_to_non_members_is_observed_at_their_interface():
    records = run(OUTSIDER, traffic(OUTSIDER, flooded=lambda s, w, n: w == "n3" and n == 12))
    verdict = one(OUTSIDER, records, none_of(of=OUTSIDER, audience=Audience.NON_MEMBERS))
    assert verdict.status is Status.FAILED
    assert verdict.first_wrong == OffendingDatagram(sender="n1", receiver="n3", at_s=12.0, what="delivered")
    assert (
        one(OUTSIDER, records, none_of(of=OUTSIDER, audience=Audience.ROUTER_PORTS)).status is Status.PASSED
    )


def test_unmonitored_host_is_not_evaluated():
    blind = plan(3, streams=(stream(3, receivers=("n1", "n2")),), speed=1.0)
    records = run(blind, traffic(blind))
    verdict = one(blind, records, none_of(of=blind, audience=Audience.NON_MEMBERS))
    assert verdict.status is Status.INCONCLUSIVE
    assert "no host outside the group is monitored" in verdict.got
    named = all_of(of=blind, audience=Audience.NAMED, names=("n2", "n3"))
    verdict = one(blind, records, named)
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.endswith("but n3 could not be monitored")


def test_unicast_delivery_is_evaluated_at_receivers():
    unicast = plan(streams=(stream(4, cast=Cast.UNICAST),), speed=1.0)
    assert one(unicast, run(unicast, traffic(unicast)), all_of(of=unicast)).status is Status.PASSED
    assert one(unicast, run(unicast, traffic(unicast, before(9))), all_of(of=unicast)).status is Status.FAILED


LEAVE = Action(at_s=20.5, kind=ActionKind.LEAVE, text="n4 leaves", line=9, target="n4", stream=1)
LEAVING = plan(streams=(stream(4, watchers=("n4",)),), actions=(LEAVE,), speed=1.0)
LEFT = [StepExecuted(at_s=20.5, text="n4 leaves"), Membership(at_s=20.5, node="n4", stream=1, joined=False)]


def test_membership_is_evaluated_at_send_time():
    gone = traffic(LEAVING, lambda s, r, n: r != "n4" or n <= 20)
    records = run(LEAVING, LEFT, gone)
    assert one(LEAVING, records, all_of(of=LEAVING)).status is Status.PASSED
    non_members = none_of(of=LEAVING, audience=Audience.NON_MEMBERS)
    verdict = one(LEAVING, records, non_members)
    assert verdict.status is Status.PASSED
    assert verdict.matrix.receivers == ("n4",)
    flooded = run(LEAVING, LEFT, gone, [replace(record, hosts=(), flooded=("n4",)) for record in _late()])
    assert one(LEAVING, flooded, non_members).first_wrong.at_s == 30.0


def _late():
    return [record for record in traffic(LEAVING) if getattr(record, "sequence", None) == 30][:1]


def test_named_host_is_evaluated_by_socket_after_it_has_left():
    gone = traffic(LEAVING, lambda s, r, n: r != "n4" or n <= 20, flooded=lambda s, w, n: n > 20)
    named = all_of(of=LEAVING, audience=Audience.NAMED, names=("n4",))
    records = run(LEAVING, LEFT, gone)
    assert (
        one(LEAVING, records, replace(named, subject=replace(named.subject, until_s=20.0))).status
        is Status.PASSED
    )
    assert one(LEAVING, records, named).status is Status.FAILED


def test_datagram_due_at_leave_time_is_not_evaluated():
    leave = replace(LEAVE, at_s=20.0)
    leaving = replace(LEAVING, actions=(leave,))
    left = [replace(LEFT[0], at_s=20.0), replace(LEFT[1], at_s=20.4)]
    for last in (19, 20):
        gone = traffic(leaving, lambda s, r, n, last=last: r != "n4" or n <= last)
        assert one(leaving, run(leaving, left, gone), all_of(of=leaving)).status is Status.PASSED
    short = all_of(of=leaving, from_s=19.5, until_s=20.5)
    verdict = one(leaving, run(leaving, left, traffic(leaving)), short)
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.endswith("or every datagram was sent too close to a timeline step")


# --- matrices ---------------------------------------------------------------------------------------------


def matrix(*hears, **changes):
    return ExpectMatrix(where=where(), subject=subject(PLAN, **changes), hears=tuple(hears))


def halves(sender, receiver, n):
    return {sender, receiver} in ({"n1", "n2"}, {"n3", "n4"})


HALVES = (("n1", ("n2",)), ("n2", ("n1",)), ("n3", ("n4",)), ("n4", ("n3",)))


def test_matching_matrix_passes():
    verdict = one(PLAN, run(PLAN, traffic(PLAN, halves)), matrix(*HALVES))
    assert verdict.status is Status.PASSED
    assert verdict.got == "delivery matches the matrix for 12 pairs"


def test_matrix_fails_on_extra_and_missing_deliveries():
    def fate(sender, receiver, n):
        return ({sender, receiver} == {"n1", "n3"} and n == 7) or (
            {sender, receiver} == {"n3", "n4"} and n != 9
        )

    verdict = one(PLAN, run(PLAN, traffic(PLAN, fate)), matrix(*HALVES))
    assert verdict.status is Status.FAILED
    assert verdict.got == (
        "delivery differs from the matrix for 6 of 12 pairs: 4 lost datagrams, 2 received "
        "unexpected datagrams"
    )
    assert verdict.first_wrong.at_s == 0.0
    assert verdict.matrix.wrong == (
        ("n1", "n2"),
        ("n1", "n3"),
        ("n2", "n1"),
        ("n3", "n1"),
        ("n3", "n4"),
        ("n4", "n3"),
    )


def test_sender_missing_from_matrix_is_not_evaluated():
    records = run(PLAN, traffic(PLAN, lambda s, r, n: s == "n2" or (s, r) == ("n1", "n3")))
    verdict = one(PLAN, records, matrix(("n1", ("n3",))))
    assert verdict.status is Status.PASSED
    assert verdict.matrix.senders == ("n1",)


def test_receiver_that_cannot_be_evaluated_makes_matrix_inconclusive():
    records = run(OUTSIDER, traffic(OUTSIDER))
    expectation = ExpectMatrix(where=where(), subject=subject(OUTSIDER), hears=(("n1", ("n2", "n3")),))
    verdict = one(OUTSIDER, records, expectation)
    assert verdict.status is Status.INCONCLUSIVE
    assert (
        verdict.got
        == "delivery matches the matrix for 1 pair, but these pairs could not be evaluated: n1 -> n3"
    )


def test_send_error_fails_matrix_row():
    refused = Sent(at_s=59.0, stream=1, sender="n1", first=0, count=60, error="ENETDOWN")
    others = [record for record in traffic(PLAN, halves) if record.sender != "n1"]
    verdict = one(PLAN, run(PLAN, [refused], others), matrix(*HALVES))
    assert verdict.status is Status.FAILED
    assert "n1 sent nothing because the kernel returned an error: ENETDOWN" in verdict.got
    dumb = matrix(("n1", ()), *HALVES[2:])
    assert one(PLAN, run(PLAN, [refused], others), dumb).status is Status.PASSED


def test_verdicts_are_in_expectation_order():
    of = replace(PLAN, expectations=(all_of(), none_of(), all_of(from_s=30.0)))
    records = run(of, traffic(of, since(30)))
    statuses = [verdict.status for verdict in judge(of, records)]
    assert statuses == [Status.FAILED, Status.FAILED, Status.PASSED]


@pytest.mark.parametrize(
    ("statuses", "whole"),
    [
        ("P", Status.PASSED),
        ("PI", Status.INCONCLUSIVE),
        ("PIF", Status.FAILED),
        ("", Status.INCONCLUSIVE),
    ],
)
def test_overall_status_is_worst_verdict(statuses, whole):
    letters = {status.name[0]: status for status in Status}
    verdict = one(PLAN, run(PLAN, traffic(PLAN)), all_of())
    assert overall([replace(verdict, status=letters[letter]) for letter in statuses]) is whole
