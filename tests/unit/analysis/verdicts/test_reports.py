"""What probe tools report, judged by records made by hand."""

import math
from dataclasses import replace

import pytest

from _mcast.analysis.comparison.model import DifferenceKind
from _mcast.analysis.comparison.reports import report_differences
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import (
    Ended,
    HostDisturbance,
    Membership,
    Started,
    ToolEnded,
    ToolReplies,
    ToolRequests,
    ToolStatistics,
)
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Reception, Status
from _mcast.plan.types.model import UNBOUNDED, Cast, ExpectReport
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from support.fakes.factory import plan as plan_of
from support.fakes.factory import where
from support.scenarios.probe_tools import probe_tool

TOOL = 2
HOSTS = ("n1", "n2", "n3")
COUNT = 20


def tool(kind=PlanOmping, **changes):
    settings = {"name": "test", "number": TOOL, "group": plan_of(3).streams[0].group, "count": COUNT}
    return probe_tool(kind, settings | {"stop_s": 30.0}, **changes)


def with_tool(one=None, expectation=None):
    found = () if expectation is None else (expectation,)
    return replace(plan_of(3), tools=(one or tool(),), expectations=found, duration_s=30.0)


def expect(**figures):
    common = {
        "where": where(),
        "tool": TOOL,
        "cast": "multicast",
        "hosts": HOSTS,
        "peers": HOSTS,
        "ended_by_s": 30.0,
    }
    return ExpectReport(**(common | figures))


def pair(host, peer, *, last=COUNT, first=1, unicast=COUNT, duplicates=0, said=True):
    """The records of one host about one peer: answers first to last came, of the group and by unicast."""
    yield ToolRequests(at_s=COUNT - 1.0, tool=TOOL, host=host, peer=peer, first=1, count=COUNT)
    for cast, begin, end in (("unicast", 1, unicast), ("multicast", first, last)):
        received = max(0, end - begin + 1)
        if received:
            yield ToolReplies(
                at_s=begin - 1.0,
                last_s=end - 1.0,
                tool=TOOL,
                host=host,
                peer=peer,
                cast=cast,
                sequence=begin,
                size=69,
                count=received,
                distance=0,
            )
        if said:
            yield ToolStatistics(
                at_s=20.0,
                tool=TOOL,
                host=host,
                peer=peer,
                cast=cast,
                sent=COUNT,
                received=received,
                duplicates=duplicates if cast == "multicast" else 0,
                first=begin if received else None,
            )


def records(fates=None, *, status=0, ends=True, **everybody):
    """A run in which pairs (host, peer) fare as ``fates`` say, and the others as ``everybody``."""
    yield Started(
        scenario="s",
        variant="v",
        backend="netns",
        seed=1,
        speed=1.0,
        kernel="",
        version="0",
        wall_clock="",
        plan_digest="",
    )
    for host in HOSTS:
        yield Membership(at_s=0.0, node=host, stream=TOOL, joined=True)
        for peer in HOSTS:
            if peer != host:
                yield from pair(host, peer, **((fates or {}).get((host, peer)) or everybody))
        if ends:
            yield ToolEnded(at_s=21.0, tool=TOOL, host=host, status=status)
    yield Ended(at_s=30.0, status="complete")


def verdict(expectation, *args, **kwargs):
    (found,) = judge(with_tool(expectation=expectation), records(*args, **kwargs))
    return found


def test_statistics_within_bounds_pass():
    wanted = expect(
        loss=(0.0, 0.0),
        duplicates=(0, 0),
        first=(1, 1),
        last_s=(18.0, 20.0),
        distance=(0, 0),
        size=(69, UNBOUNDED),
        status=0,
    )
    found = verdict(wanted)
    assert found.status is Status.PASSED
    assert found.got == "6 reports: lost 0%, last reply at 19.0 s, exit status 0"


@pytest.mark.parametrize(
    ("figures", "said"),
    [
        ({"loss": (0.0, 0.1)}, "10 of 20 replies lost (50%), and the last reply arrived at 9.0 s"),
        ({"loss": (0.6, 1.0)}, "10 of 20 replies lost (50%), and the last reply arrived at 9.0 s"),
        ({"last_s": (15.0, 20.0)}, "the last reply arrived at 9.0 s"),
        ({"first": (2, UNBOUNDED)}, "first reply 1"),
        ({"distance": (1, 3)}, "distance 0"),
        ({"size": (100, UNBOUNDED)}, "size 69"),
        ({"duplicates": (1, UNBOUNDED)}, "0 duplicates"),
        ({"status": 1}, "exit status 0 on n1"),
    ],
)
def test_each_statistic_out_of_bounds_fails(figures, said):
    found = verdict(expect(**figures), last=10)
    assert found.status is Status.FAILED
    assert said in found.got


def test_matrix_and_first_offending_datagram_identify_pair():
    found = verdict(expect(loss=(0.0, 0.0)), {("n1", "n3"): {"last": 10}})
    assert found.status is Status.FAILED
    lost = "10 of 20 replies lost (50%), and the last reply arrived at 9.0 s"
    assert found.got == f"1 of 6 reports out of range; first on n1 for n3: {lost}"
    assert found.matrix is not None
    assert found.matrix.wrong == (("n3", "n1"),)
    row = found.matrix.rows[found.matrix.senders.index("n3")]
    assert row[found.matrix.receivers.index("n1")] is Reception.SOME
    assert found.first_wrong is not None
    assert (found.first_wrong.sender, found.first_wrong.receiver) == ("n3", "n1")
    assert found.first_wrong.at_s == 10.0, "answer 11 is the first that was lost for good"
    assert found.explanation is not None
    assert found.explanation.group == str(tool().group)


def test_request_is_explained_if_unicast_was_also_lost():
    found = verdict(expect(loss=(0.0, 0.0)), {("n1", "n3"): {"last": 10, "unicast": 10}})
    assert found.explanation is not None
    assert (found.explanation.sender, found.explanation.receiver) == ("n1", "n3")
    assert found.explanation.group == "10.77.0.3"


@pytest.mark.parametrize("disturbed", [(), (HostDisturbance(at_s=5.0, what="late", late_s=2.5),)])
def test_peer_that_never_replied_counts_as_total_loss(disturbed):
    def silent():
        for record in records():
            about = getattr(record, "peer", "") == "n3" or getattr(record, "host", "") == "n3"
            if not about or isinstance(record, ToolEnded):
                yield record

    wanted = expect(loss=(0.0, 0.01), hosts=("n1",), peers=("n2", "n3"))
    *before, end = silent()
    (found,) = judge(with_tool(expectation=wanted), [*before, *disturbed, end])
    assert found.status is Status.FAILED
    assert "on n1 for n3: the peer never replied" in found.got


def test_unfinished_tool_fails_expectation():
    found = verdict(expect(loss=(0.0, 1.0)), ends=False)
    assert found.status is Status.FAILED
    assert found.got == "test did not finish on n1 n2 n3"


def test_requests_and_replies_are_used_if_statistics_are_missing():
    found = verdict(expect(loss=(0.5, 0.5), first=(1, 1)), last=10, said=False)
    assert found.status is Status.PASSED


@pytest.mark.parametrize(
    ("figures", "fate", "status"),
    [
        ({"loss": (0.0, 0.0)}, {"last": COUNT - 4}, Status.INCONCLUSIVE),  # late by 2.5 of its periods
        ({"loss": (0.0, 0.0)}, {"last": COUNT - 5}, Status.FAILED),
        ({"first": (1, 1)}, {"first": 5}, Status.INCONCLUSIVE),
        ({"first": (1, 1)}, {"first": 6}, Status.FAILED),
        ({"last_s": (19.0, 19.0)}, {"last": COUNT - 2}, Status.INCONCLUSIVE),
        ({"last_s": (19.0, 19.0)}, {"last": COUNT - 3}, Status.FAILED),
    ],
)
def test_host_delay_can_make_report_verdict_inconclusive(figures, fate, status):
    *before, end = records(**fate)
    late = HostDisturbance(at_s=5.0, what="late", late_s=2.5)
    wanted = expect(**figures)
    (found,) = judge(with_tool(expectation=wanted), [*before, late, end])
    assert found.status is status


def test_host_drops_make_reported_loss_inconclusive():
    def lossy():
        *all_but_last, end = records(last=10)
        yield from all_but_last
        yield HostDisturbance(at_s=5.0, what="socket", count=3, host="n1")
        yield end

    (found,) = judge(with_tool(expectation=expect(loss=(0.0, 0.0))), lossy())
    assert found.status is Status.INCONCLUSIVE
    assert "receive buffer of n1" in found.machine
    (found,) = judge(with_tool(expectation=expect(loss=(0.5, 0.5))), lossy())
    assert found.status is Status.INCONCLUSIVE


def test_truncated_run_is_inconclusive():
    def cut():
        for record in records():
            if isinstance(record, ToolStatistics | ToolEnded):
                continue
            yield replace(record, status="interrupted", at_s=12.0) if isinstance(record, Ended) else record

    (found,) = judge(with_tool(expectation=expect(loss=(0.0, 0.0))), cut())
    assert found.status is Status.INCONCLUSIVE


def test_listener_is_evaluated_on_datagrams_from_any_sender():
    one = tool(PlanMcfirst, hosts=("n3",), count=5, port=5405)

    def heard(status):
        for number, peer in enumerate(("n1", "n2"), 1):
            yield ToolReplies(
                at_s=1.0,
                last_s=2.0 * number,
                tool=TOOL,
                host="n3",
                peer=peer,
                cast="multicast",
                sequence=number,
                size=64 * number,
            )
        yield ToolEnded(at_s=5.0, tool=TOOL, host="n3", status=status)
        yield Ended(at_s=30.0, status="complete")

    wanted = expect(hosts=("n3",), peers=(), size=(128, 128), last_s=(3.0, 5.0), status=0)
    (found,) = judge(with_tool(one, wanted), heard(0))
    assert found.status is Status.PASSED
    (found,) = judge(with_tool(one, wanted), heard(1))
    assert (found.status, found.matrix) == (Status.FAILED, None)
    assert found.got == "exit status 1 on n3"


def test_history_exposes_tool_replies_as_streams():
    history = History(records(last=10), with_tool())
    stream = history.answers(TOOL, Cast.MULTICAST)
    assert stream is not None
    assert stream.senders == HOSTS
    flow = history.flow(TOOL, "n3")
    assert flow.sent == ((0, COUNT),)
    assert flow.heard["n1"].count(1) == 10
    assert history.members.intervals(TOOL, "n1") == ((0.0, math.inf),)


@pytest.mark.parametrize(("last", "parts"), [(COUNT, False), (COUNT - 1, False), (8, True)])
def test_comparison_detects_different_reports(last, parts):
    plan = with_tool()
    ours = History(records(), plan)
    theirs = History(records({("n1", "n3"): {"last": last}}), plan)
    found = list(report_differences(plan, ours, theirs, 24.0, 30.0))
    assert bool(found) is parts
    if parts:
        (one,) = found
        assert one.subject is DifferenceKind.REPORT
        assert (one.hop, one.hosts) == ("n1", ("n3", "n1"))
        assert one.right == "lost 60% of 20 multicast responses from n3 (test)"


def test_comparison_detects_different_exit_status():
    plan = with_tool()
    ours, theirs = (History(records(status=status), plan) for status in (0, 1))
    found = list(report_differences(plan, ours, theirs, 24.0, 30.0))
    assert [one.hop for one in found] == list(HOSTS)
    assert found[0].left == "reports exit status 0 for test"
