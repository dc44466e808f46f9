"""What the probe tools print, line by line: true texts, the odd forms, and anything at all."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.output_lines import (
    JoinEvent,
    McFirstParser,
    McFirstStatistics,
    NoResponse,
    OmpingParser,
    ParsedReply,
    ParsedStatistics,
    PeerStopped,
    PingStarted,
    ProbeEvent,
    SsmpingParser,
    WaitingForPeer,
)

SAMPLES = Path(__file__).parents[1] / "samples"


def events(reader, text):
    fed = [event for line in text.splitlines() for event in reader.feed(line)]
    return [*fed, *reader.close()]


def sample(name):
    return (SAMPLES / name).read_text(encoding="utf-8")


def test_omping_output_for_three_nodes_is_parsed():
    seen = events(OmpingParser(), sample("omping-three-nodes.txt"))
    assert seen[:3] == [
        WaitingForPeer(peer="10.77.0.2"),
        WaitingForPeer(peer="10.77.0.3"),
        JoinEvent(peer="10.77.0.2", group="232.43.211.234"),
    ]
    answers = [event for event in seen if isinstance(event, ParsedReply)]
    assert [(one.cast, one.sequence, one.duplicate) for one in answers if one.sequence == 2] == [
        (AnswerCast.UNICAST, 2, False),
        (AnswerCast.MULTICAST, 2, False),
        (AnswerCast.MULTICAST, 2, True),
    ]
    assert answers[0] == ParsedReply(
        peer="10.77.0.2",
        cast=AnswerCast.UNICAST,
        sequence=1,
        size=69,
        distance=0,
        time_s=pytest.approx(0.000056),
    )
    assert PeerStopped(peer="10.77.0.2", reason="given amount of query messages was sent") in seen
    *_, multicast, absent = seen
    assert multicast == ParsedStatistics(
        peer="10.77.0.2",
        cast=AnswerCast.MULTICAST,
        sent=3,
        received=3,
        duplicates=1,
        least_s=pytest.approx(0.000047),
        mean_s=pytest.approx(0.000074),
        most_s=pytest.approx(0.000105),
        deviation_s=pytest.approx(0.000029),
    )
    assert absent == NoResponse(peer="10.77.0.3")


@pytest.mark.parametrize(
    ("line", "event"),
    [
        (
            "n1  : multicast, xmt/rcv/%loss = 8/4/50% (seq>=5 0%), min/avg/max/std-dev = 0.1/0.2/0.3/0.4",
            ParsedStatistics(
                peer="n1",
                cast=AnswerCast.MULTICAST,
                sent=8,
                received=4,
                first=5,
                least_s=pytest.approx(0.0001),
                mean_s=pytest.approx(0.0002),
                most_s=pytest.approx(0.0003),
                deviation_s=pytest.approx(0.0004),
            ),
        ),
        (
            "n1 : multicast, xmt/rcv/%loss = 4/0/100%, min/avg/max/std-dev = 0.000/0.000/0.000/0.000",
            ParsedStatistics(peer="n1", cast=AnswerCast.MULTICAST, sent=4, received=0),
        ),
        (
            "n1 :   unicast, xmt/rcv/%loss = 49/50/-2%, min/avg/max/std-dev =",
            ParsedStatistics(peer="n1", cast=AnswerCast.UNICAST, sent=49, received=50),
        ),
        (
            "fd00::2 : broadcast, seq=7, size=81 bytes, dist=3, time=0.078ms (0.050 avg, 0% loss)",
            ParsedReply(
                peer="fd00::2",
                cast=AnswerCast.BROADCAST,
                sequence=7,
                size=81,
                distance=3,
                time_s=pytest.approx(0.000078),
            ),
        ),
        (
            "n1 : multicast, seq=7, size=81 bytes",
            ParsedReply(peer="n1", cast=AnswerCast.MULTICAST, sequence=7, size=81),
        ),
        (
            "n2 : joined (S,G) = (10.77.0.2, 232.43.211.234), pinging",
            JoinEvent(peer="n2", group="232.43.211.234", source="10.77.0.2"),
        ),
        ("n2 : server told us to stop", PeerStopped(peer="n2", reason="server told us to stop")),
    ],
)
def test_unusual_omping_lines_are_parsed(line, event):
    assert OmpingParser().feed(line) == (event,)


@pytest.mark.parametrize(
    "line", ["", "n1", "n1 : hello", "n1 : unicast, seq=, size=69 bytes", "$ omping n1 n2"]
)
def test_unrelated_lines_yield_no_events(line):
    assert OmpingParser().feed(line) == ()


def test_asmping_output_with_multicast_outage_is_parsed():
    seen = events(SsmpingParser(), sample("asmping-dies.txt"))
    assert seen[:2] == [JoinEvent(group="239.192.3.234"), PingStarted(peer="10.77.0.1", own="10.77.0.2")]
    multicast = [
        one.sequence for one in seen if isinstance(one, ParsedReply) and one.cast is AnswerCast.MULTICAST
    ]
    assert multicast == [1, 2, 3, 4, 5]
    unicast_figures, multicast_figures = seen[-2:]
    assert (unicast_figures.sent, unicast_figures.received, unicast_figures.first) == (9, 9, None)
    assert (multicast_figures.sent, multicast_figures.received, multicast_figures.first) == (9, 5, 1)
    assert multicast_figures.deviation_s == pytest.approx(0.000030)


def test_asmping_output_without_multicast_is_parsed():
    *_, figures = events(SsmpingParser(), sample("asmping-blocked.txt"))
    assert figures == ParsedStatistics(peer="10.77.0.1", cast=AnswerCast.MULTICAST, sent=4, received=0)


def test_ssmping_events_use_source_as_peer():
    seen = events(SsmpingParser(), sample("ssmping-good.txt"))
    assert seen[0] == JoinEvent(group="232.43.211.234", source="10.77.0.1")
    assert seen[1] == PingStarted(peer="10.77.0.1", own="10.77.0.2")
    assert {one.peer for one in seen[2:]} == {"10.77.0.1"}


def test_statistics_without_round_trip_times_are_emitted_at_end():
    text = sample("asmping-dies.txt")
    seen = events(SsmpingParser(), text[: text.rindex("   rtt")])
    assert (seen[-1].cast, seen[-1].received, seen[-1].mean_s) == (AnswerCast.MULTICAST, 5, None)


def test_mcfirst_output_is_parsed():
    *answers, end = events(McFirstParser(), sample("mcfirst-three.txt"))[1:]
    assert [(one.sequence, one.size) for one in answers] == [(1, 100), (2, 100), (3, 100)]
    assert end == McFirstStatistics(size=300, datagrams=3, lasted_s=pytest.approx(1.224))
    assert events(McFirstParser(), sample("mcfirst-nothing.txt"))[-1] == McFirstStatistics(
        size=0, datagrams=0, lasted_s=0.0
    )


@pytest.mark.slow
@given(st.lists(st.text()))
def test_parsers_accept_arbitrary_lines(lines):
    for reader in (OmpingParser(), SsmpingParser(), McFirstParser()):
        told = [*(event for line in lines for event in reader.feed(line)), *reader.close()]
        assert all(isinstance(event, ProbeEvent) for event in told)


WORDS = """
n1 : unicast, multicast, seq=1 xmt/rcv/%loss = 3/3/0%, min/avg/max/std-dev 0.1/0.2 -1 . / (dup)
(seq>=5 time=1ms packets received, 0% packet loss rtt unicast: multicast: --- statistics 10.0.0.1 ---
"""
PIECES = st.sampled_from([*WORDS.split(), "9" * 5000])


@given(st.lists(st.lists(PIECES).map(" ".join)))
def test_parsers_accept_arbitrary_mix_of_probe_tokens(lines):
    for reader in (OmpingParser(), SsmpingParser(), McFirstParser()):
        told = [*(event for line in lines for event in reader.feed(line)), *reader.close()]
        assert all(isinstance(event, ProbeEvent) for event in told)
