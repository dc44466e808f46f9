"""What installed tools print, as what programs of ours tell."""

from ipaddress import IPv4Address

import pytest

from _mcast.engine.common.probe_programs import KINDS
from _mcast.engine.netns.workloads.probe_output import ToolOutput
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.program import AnswerReceived, JoinRequest, OutputLine, PeerStatistics
from _mcast.plan.types.implementations import Made
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from support.scenarios.probe_tools import probe_tool

N1, N2 = IPv4Address("10.77.0.1"), IPv4Address("10.77.0.2")


def told(kind, text, **settings):
    tool = probe_tool(kind, made=Made.SYSTEM, hosts=("n2",), **settings)
    output = ToolOutput(tool)
    found = [effect for line in text.splitlines() for effect in output.feed(line)]
    return [*found, *output.close()]


def lines(effects):
    return [effect.text for effect in effects if isinstance(effect, OutputLine)]


def of(kind, effects):
    return [effect for effect in effects if isinstance(effect, kind)]


ASMPING = """\
asmping joined (S,G) = (*,224.0.2.234)
pinging 10.77.0.1 from 10.77.0.2
  unicast from 10.77.0.1, seq=1 dist=0 time=0.248 ms
  unicast from 10.77.0.1, seq=2 dist=0 time=0.200 ms
  unicast from 10.77.0.1, seq=2 dist=0 time=0.210 ms (DUP!)
multicast from 10.77.0.1, seq=2 dist=3 time=0.336 ms

--- 10.77.0.1 statistics ---
2 packets transmitted, time 2001 ms
unicast:
   2 packets received, 0% packet loss
   rtt min/avg/max/std-dev = 0.200/0.224/0.248/0.059 ms
multicast:
   1 packets received, 0% packet loss since first mc packet (seq 2) recvd
   rtt min/avg/max/std-dev = 0.336/0.336/0.336/0.000 ms
"""


def test_asmping_output_yields_lines_and_events():
    effects = told(PlanAsmping, ASMPING)
    assert lines(effects) == ASMPING.splitlines()
    assert of(JoinRequest, effects) == [JoinRequest(group=IPv4Address("224.0.2.234"))]
    assert of(AnswerReceived, effects) == [
        AnswerReceived(peer=N1, cast=AnswerCast.UNICAST, sequence=1, size=0, distance=0),
        AnswerReceived(peer=N1, cast=AnswerCast.UNICAST, sequence=2, size=0, distance=0),
        AnswerReceived(peer=N1, cast=AnswerCast.UNICAST, sequence=2, size=0, distance=0, duplicate=True),
        AnswerReceived(peer=N1, cast=AnswerCast.MULTICAST, sequence=2, size=0, distance=3),
    ]
    unicast, multicast = of(PeerStatistics, effects)
    assert (unicast.cast, unicast.sent, unicast.received, unicast.duplicates, unicast.first) == (
        AnswerCast.UNICAST,
        2,
        2,
        1,
        1,
    )
    assert (multicast.cast, multicast.sent, multicast.received, multicast.first) == (
        AnswerCast.MULTICAST,
        2,
        1,
        2,
    )
    assert multicast.mean_s == pytest.approx(0.000336)


def test_ssmping_join_includes_source():
    effects = told(PlanSsmping, "ssmping joined (S,G) = (10.77.0.1,232.43.211.234)\n")
    assert of(JoinRequest, effects) == [JoinRequest(group=IPv4Address("232.43.211.234"), source=N1)]


OMPING = """\
10.77.0.2 : waiting for response msg
10.77.0.2 : joined (S,G) = (*, 232.43.211.234), pinging
10.77.0.2 :   unicast, seq=1, size=69 bytes, dist=0, time=0.056ms
10.77.0.2 : multicast, seq=3, size=69 bytes, dist=0, time=0.070ms

10.77.0.2 :   unicast, xmt/rcv/%loss = 4/4/0%, min/avg/max/std-dev = 0.034/0.061/0.093/0.030
10.77.0.2 : multicast, xmt/rcv/%loss = 4/2+1/50% (seq>=3 0%), min/avg/max/std-dev = 0.047/0.074/0.105/0.029
10.77.0.1 : response message never received
"""


def test_omping_output_yields_each_reply_once_and_statistics_per_peer():
    effects = told(PlanOmping, OMPING)
    assert lines(effects) == [line for line in OMPING.splitlines() if ", seq=" not in line]
    assert of(AnswerReceived, effects) == [
        AnswerReceived(peer=N2, cast=AnswerCast.UNICAST, sequence=1, size=69, distance=0),
        AnswerReceived(peer=N2, cast=AnswerCast.MULTICAST, sequence=3, size=69, distance=0),
    ]
    assert [
        (one.peer, one.cast, one.sent, one.received, one.duplicates, one.first)
        for one in of(PeerStatistics, effects)
    ] == [
        (N2, AnswerCast.UNICAST, 4, 4, 0, 1),
        (N2, AnswerCast.MULTICAST, 4, 2, 1, 3),
        (N1, AnswerCast.UNICAST, 0, 0, 0, None),
        (N1, AnswerCast.MULTICAST, 0, 0, 0, None),
    ]


def test_unresponsive_broadcast_peer_has_broadcast_statistics():
    effects = told(PlanOmping, "10.77.0.1 : response message never received", mode="ipbc")
    assert [one.cast for one in of(PeerStatistics, effects)] == [AnswerCast.UNICAST, AnswerCast.BROADCAST]


MCFIRST = """\
mcfirst joined (*,G) = (*,239.192.1.1)
Received 100 bytes from 10.77.0.1 after 792.753 ms (ttl/hops 1)
Received 100 bytes from 10.77.0.2 after 793.753 ms (ttl/hops 1)
Received 100 bytes from 10.77.0.1 after 794.753 ms (ttl/hops 1)
300 bytes (payload) and 3 packets received in 0.793 seconds
"""


def test_mcfirst_statistics_refer_to_group_or_source():
    effects = told(PlanMcfirst, MCFIRST)
    assert [(one.peer, one.sequence, one.size) for one in of(AnswerReceived, effects)] == [
        (N1, 1, 100),
        (N2, 2, 100),
        (N1, 3, 100),
    ]
    group = IPv4Address("239.192.1.1")
    assert of(PeerStatistics, effects) == [
        PeerStatistics(peer=group, cast=AnswerCast.MULTICAST, sent=0, received=3, first=1)
    ]
    of_a_source = MCFIRST.replace("(*,G) = (*,", "(S,G) = (10.77.0.1,")
    assert [one.peer for one in of(PeerStatistics, told(PlanMcfirst, of_a_source))] == [N1]


def test_mcfirst_without_packets_yields_empty_statistics():
    text = "mcfirst joined (*,G) = (*,239.192.1.1)\n0 bytes (payload) and 0 packets received in 0.000 seconds"
    (figures,) = of(PeerStatistics, told(PlanMcfirst, text))
    assert (figures.received, figures.first) == (0, None)


@pytest.mark.parametrize("kind", [kind for kind, runs in KINDS.items() if runs.installed])
def test_unrecognised_output_yields_only_output_lines(kind):
    text = "somewhere :   unicast, seq=1, size=69 bytes, dist=0, time=0.056ms\n\x1b[2Jrubbish\n\n"
    effects = told(kind, text)
    assert all(isinstance(effect, OutputLine) for effect in effects)
