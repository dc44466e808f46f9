"""An explanation as text: short, aligned, the root under the hop that decides."""

import pickle
from dataclasses import replace

from _mcast.analysis.explanation import Explanation, Hop, HopKind, lines
from _mcast.analysis.explanation.text import hop_lines
from _mcast.plan.types.model import PeerKind, PlanLink
from _mcast.reporting.text import explanation_data
from support.fakes.factory import GROUP, node, switch, two_switches
from tests.unit.analysis.explanation.story import SPEED_ONE, aged, explained, member, mode

NO_QUERIER = [mode(), *(member(f"p{n}") for n in (1, 2, 3, 4)), *(aged(f"p{n}", 260.5) for n in (1, 2, 3, 4))]


def came(s, r, n):
    return True


def test_lost_datagram_explanation_text():
    assert "\n".join(lines(explained(SPEED_ONE, NO_QUERIER))) == (
        f"""\
n1 -> n2  {GROUP} at 300.0 s: not delivered
  cause: No switch, router or host in the network runs an IGMP querier. \
As a result, the group membership of n2 expired on sw1 after 260 s.
  ok    n1      sends a packet of 92 bytes to {GROUP}
  STOP  sw1:p2  sw1 has no members for {GROUP} and forwards unregistered groups only to router ports (none) \
[profile rfc]
        - member ports: none; router ports: none; querier: none
        - the membership of port p2 (to n2) on sw1 expired at 260.5 s, 260 s after the last report from n2 \
[RFC 2236 section 8.4]
        - no report refreshed the membership, and sw1 has never received a query
        - no switch, router or host in the network runs an IGMP querier
  --    n2      has been a member of {GROUP} since the start"""
    )


def test_delivered_datagram_explanation_includes_reason():
    found = explained(SPEED_ONE, [mode(), member("p2", 3.0)], fate=came)
    assert "\n".join(lines(found)) == (
        f"""\
n1 -> n2  {GROUP} at 300.0 s: delivered
  reason: Port p2 (to n2) on sw1 is a member port for {GROUP}.
  ok    n1      sends a packet of 92 bytes to {GROUP}
  ok    sw1:p2  port p2 (to n2) on sw1 is a member port for {GROUP} [RFC 4541 section 2.1.2 (1)]
        - the table entry has existed since 3.0 s (report from 10.77.0.2)
  ok    n2      has been a member of {GROUP} since the start"""
    )


def chain(length):
    """n1 at the first of many switches in a row, n2 at the last."""
    base = two_switches()
    switches, links = [], []
    for number in range(1, length + 1):
        ports = [("p1", "n1", "eth0", PeerKind.NODE)] if number == 1 else []
        ports += [("p2", "n2", "eth0", PeerKind.NODE)] if number == length else []
        ports += [("p8", f"sw{number - 1}", "p9", PeerKind.SWITCH)] if number > 1 else []
        ports += [("p9", f"sw{number + 1}", "p8", PeerKind.SWITCH)] if number < length else []
        switches.append(switch(f"sw{number}", ports))
        if number > 1:
            near, far = (f"sw{number - 1}", "p9"), (f"sw{number}", "p8")
            links.append(PlanLink(a=near, b=far, mtu=1500, b_mtu=1500, up=True))
    hosts = (node(1), node(2, switch=f"sw{length}"))
    return replace(base, switches=tuple(switches), links=tuple(links), hosts=hosts)


def test_long_path_is_abbreviated():
    records = [mode(f"sw{n}", snooping=False) for n in range(1, 41)]
    found = explained(chain(40), records, at_s=30.0, fate=came)
    assert len(found.hops) == 2 + 40 + 41
    text = lines(found)
    assert len(text) == 7
    assert text[4] == "  ...   38 more switches"


def test_dropping_hop_is_never_omitted():
    records = [mode(f"sw{n}", snooping=n == 20) for n in range(1, 41)]
    text = lines(explained(chain(40), records, at_s=30.0))
    assert len(text) <= 12
    assert any(line.startswith("  STOP  sw20:p9") for line in text)
    assert "  ...   37 more switches" in text


def test_mismatch_between_trace_and_delivery_is_reported():
    assert hop_lines(explained(SPEED_ONE, [mode(), member("p2")]))[-1] == (
        "The cause is unknown: according to the run's records, every hop forwards the datagram. "
        "The datagram was last seen when n1 sent it."
    )
    assert hop_lines(explained(SPEED_ONE, NO_QUERIER, fate=came))[-1] == (
        "The datagram was delivered, but the run's records do not show how it passed sw1:p2."
    )


def test_random_loss_has_a_marker():
    hops = (
        Hop(kind=HopKind.SENDER, device="n1", passes=True, why="sends it"),
        Hop(
            kind=HopKind.CABLE, device="n1", port="eth0", passes=None, why="the link n1 - sw1:p1 is impaired"
        ),
        Hop(kind=HopKind.RECEIVER, device="n2", passes=True, why="is listening"),
    )
    found = Explanation(
        stream="ring",
        group="10.77.0.2",
        sender="n1",
        receiver="n2",
        at_s=1.0,
        hops=hops,
        delivered=False,
        summary="This datagram was probably lost there.",
    )
    assert hop_lines(found)[1].startswith("LOSS  link  the link n1 - sw1:p1")
    assert len(hop_lines(found)) == 3


def test_explanation_can_be_pickled_and_converted_to_data():
    found = explained(SPEED_ONE, NO_QUERIER)
    assert pickle.loads(pickle.dumps(found)) == found
    data = explanation_data(found)
    assert (data["sender"], data["receiver"], data["at_s"], data["delivered"]) == ("n1", "n2", 300.0, False)
    stop = data["hops"][2]
    assert (stop["kind"], stop["device"], stop["port"], stop["passes"]) == ("switch", "sw1", "p2", False)
    assert stop["rule"] == "profile rfc"
    assert len(stop["because"]) == 3
    assert data["lines"] == list(lines(found))
