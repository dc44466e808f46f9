"""The conclusion of a failed verdict holds for all the pairs that it describes."""

import pytest

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.analysis.verdicts import phrases
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.types.model import ExpectDelivery
from support.fakes.factory import before, everything, nothing, plan, run, subject, traffic, where

PLAN = plan(3)
RING = 'Multicast traffic of stream "ring"'


def verdict_of(fate, *records, loss=0.0):
    expectation = ExpectDelivery(where=where(), subject=subject(PLAN), loss_at_least=loss, loss_at_most=loss)
    (verdict,) = judge(PLAN, run(PLAN, records, traffic(PLAN, fate)), (expectation,))
    return verdict


@pytest.mark.parametrize(
    ("fate", "conclusion"),
    [
        (before(20), "stops reaching n1, n2 and n3 after 20 s."),
        (nothing, "does not reach n1, n2 and n3 at any time in the evaluated period."),
        (lambda s, r, n: r != "n2" or not 10 <= n < 20, "does not reach n2 from 10.0 s to 19.0 s."),
        (lambda s, r, n: (s, r, n) != ("n1", "n2", 7), "from n1 does not reach n2 at 7.0 s."),
        (
            lambda s, r, n: r != "n2" or n not in {5, 9},
            "to n2 suffers recurring packet loss, starting after 5 s.",
        ),
        (lambda s, r, n: r != "n2" or n not in {0, 9}, "to n2 suffers recurring packet loss until 9.0 s."),
        (lambda s, r, n: r != "n2" or n < 20 or (s == "n1" and n > 30), "to n2 is interrupted after 20 s."),
        (
            lambda s, r, n: "n3" not in {s, r} or n < 20,
            "stops flowing between n3 and the other hosts (n1 and n2) after 20 s.",
        ),
        (
            lambda s, r, n: "n1" not in {s, r},
            "does not flow between n1 and the other hosts (n2 and n3) at any time in the evaluated period.",
        ),
        (
            lambda s, r, n: {s, r} != {"n1", "n2"} or n < 20,
            "from n1 and n2 stops reaching n1 and n2 after 20 s.",
        ),
        (lambda s, r, n: r != "n2" or n >= 20, "does not reach n2 until 19.0 s."),
    ],
)
def test_conclusion_describes_loss_pattern(fate, conclusion):
    assert verdict_of(fate).conclusion == f"{RING} {conclusion}"


def test_conclusion_describes_unexpected_deliveries():
    conclusion = verdict_of(everything, loss=1.0).conclusion
    assert conclusion == 'More multicast traffic of stream "ring" reaches n1, n2 and n3 than expected.'


def test_only_a_failure_has_a_conclusion():
    assert not verdict_of(everything).conclusion
    doubtful = verdict_of(before(20), HostDisturbance(at_s=11.0, what="backlog", count=12))
    assert (doubtful.status, doubtful.conclusion) == (Status.INCONCLUSIVE, "")


@pytest.mark.parametrize(
    ("duration_s", "text"),
    [(0.5, "0.5 s"), (119.0, "119 s"), (120.0, "about 120 s"), (326.5, "about 330 s")],
)
def test_elapsed_time_formatting(duration_s, text):
    assert phrases.elapsed(duration_s) == text
