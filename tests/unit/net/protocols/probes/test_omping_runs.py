"""omping between nodes, in virtual time: what is said, accounted and sent, in the forms of the original."""

from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.omping_config import OmpingConfig, OmpingRole, Peer, TransportMethod
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    Endpoint,
    JoinRequest,
    OutputLine,
    PeerStatistics,
    ProbeExited,
    RequestSent,
    SocketSpec,
    Transmit,
)
from _mcast.net.wire import omping as wire
from tests.unit.net.protocols.probes.omping_bench import Network, Node, mesh

GROUP = IPv4Address("232.43.211.234")
PASSING = """\
10.77.0.2 : waiting for response msg
10.77.0.3 : waiting for response msg
10.77.0.2 : joined (S,G) = (*, 232.43.211.234), pinging
10.77.0.3 : joined (S,G) = (*, 232.43.211.234), pinging
10.77.0.2 :   unicast, seq=1, size=69 bytes, dist=0, time=2.000ms
10.77.0.2 : multicast, seq=1, size=69 bytes, dist=0, time=2.000ms
10.77.0.3 :   unicast, seq=1, size=69 bytes, dist=0, time=2.000ms
10.77.0.3 : multicast, seq=1, size=69 bytes, dist=0, time=2.000ms
10.77.0.2 :   unicast, seq=2, size=69 bytes, dist=0, time=2.000ms
10.77.0.2 : multicast, seq=2, size=69 bytes, dist=0, time=2.000ms
10.77.0.3 :   unicast, seq=2, size=69 bytes, dist=0, time=2.000ms
10.77.0.3 : multicast, seq=2, size=69 bytes, dist=0, time=2.000ms
10.77.0.2 : given amount of query messages was sent
10.77.0.3 : given amount of query messages was sent

10.77.0.2 :   unicast, xmt/rcv/%loss = 2/2/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000
10.77.0.2 : multicast, xmt/rcv/%loss = 2/2/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000
10.77.0.3 :   unicast, xmt/rcv/%loss = 2/2/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000
10.77.0.3 : multicast, xmt/rcv/%loss = 2/2/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000"""


def _to_group(sender, receiver, to, payload, at_s):
    del sender, receiver, payload, at_s
    return to.address.is_multicast


def _ran(nodes, until_s, **how):
    network = Network(nodes, **how)
    network.start()
    network.run(until_s)
    return network


def _last(node, count):
    return node.lines[-count:]


# --- output -----------------------------------------------------------------------------------------------


def test_successful_run_output_matches_original_omping():
    nodes = mesh(3, count=2)
    _ran(nodes, 30)
    assert "\n".join(nodes[0].lines) == PASSING
    assert [node.status for node in nodes] == [0, 0, 0]


def test_quiet_hides_answers_and_double_quiet_prints_only_summary():
    lines = PASSING.split("\n")
    for quiet, said in ((1, [line for line in lines if "seq=" not in line]), (2, lines[-5:])):
        nodes = mesh(3, count=2, quiet=quiet)
        _ran(nodes, 30)
        assert nodes[0].lines == said
        assert len(nodes[0].of(AnswerReceived)) == 8


def test_averages_are_printed_after_round_trip_times():
    nodes = mesh(2, count=3, averages=True)
    _ran(nodes, 30, lose=lambda s, r, to, p, at_s: to.address.is_multicast and 0.5 < at_s < 1.5)
    answers = [line for line in nodes[0].lines if "seq=" in line]
    assert answers[1] == (
        "10.77.0.2 : multicast, seq=1, size=69 bytes, dist=0, time=2.000ms (2.000 avg, 0% loss)"
    )
    assert answers[-1] == (
        "10.77.0.2 : multicast, seq=3, size=69 bytes, dist=0, time=2.000ms (2.000 avg, 33% loss)"
    )


def test_blocked_multicast_shows_total_loss():
    nodes = mesh(2, count=4, quiet=2)
    _ran(nodes, 30, lose=_to_group)
    assert nodes[0].lines == [
        "",
        "10.77.0.2 :   unicast, xmt/rcv/%loss = 4/4/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000",
        "10.77.0.2 : multicast, xmt/rcv/%loss = 4/0/100%, min/avg/max/std-dev = 0.000/0.000/0.000/0.000",
    ]
    assert nodes[0].status == 0


def test_late_multicast_also_shows_loss_since_first_answer():
    nodes = mesh(2, count=8)
    _ran(nodes, 30, lose=lambda s, r, to, p, at_s: to.address.is_multicast and at_s < 3.5)
    assert nodes[0].lines[-1] == (
        "10.77.0.2 : multicast, xmt/rcv/%loss = 8/4/50% (seq>=5 0%), "
        "min/avg/max/std-dev = 2.000/2.000/2.000/0.000"
    )
    assert nodes[0].figures()["10.77.0.2", AnswerCast.MULTICAST].first == 5


def test_duplicates_are_counted_separately():
    nodes = mesh(2, count=4)
    _ran(nodes, 30, copies=lambda s, r, to, p, at_s: 2 if to.address.is_multicast and at_s < 0.5 else 1)
    assert "10.77.0.2 : multicast, seq=1 (dup), size=69 bytes, dist=0, time=2.000ms" in nodes[0].lines
    assert "multicast, xmt/rcv/%loss = 4/4+1/0%, " in nodes[0].lines[-1]
    figures = nodes[0].figures()["10.77.0.2", AnswerCast.MULTICAST]
    assert (figures.received, figures.duplicates, figures.loss) == (4, 1, 0.0)
    assert [answer.sequence for answer in nodes[0].of(AnswerReceived) if answer.duplicate] == [1]


def test_duplicates_count_as_answers_if_detection_is_off():
    nodes = mesh(2, count=4, finds_duplicates=False)
    _ran(nodes, 30, copies=lambda s, r, to, p, at_s: 2 if to.address.is_multicast else 1)
    assert "multicast, xmt/rcv/%loss = 4/8/0%, " in nodes[0].lines[-1]


def test_an_absent_peer_never_answers_and_the_run_does_not_end():
    nodes = mesh(3, count=2)
    network = Network(nodes)
    network.start(*nodes[:2])
    network.run(30)
    assert nodes[0].status is None
    assert nodes[0].lines.count("10.77.0.3 : waiting for response msg") == 30
    network.do(nodes[0], nodes[0].omping.interrupt(network.now))
    assert _last(nodes[0], 1) == ["10.77.0.3 : response message never received"]
    assert nodes[0].figures()["10.77.0.3", AnswerCast.UNICAST] == PeerStatistics(
        peer=IPv4Address("10.77.0.3"), cast=AnswerCast.UNICAST, sent=0, received=0
    )


def test_names_are_padded_to_longest_name():
    own = IPv4Address("10.77.0.1")
    peers = (
        Peer(name="a", address=IPv4Address("10.77.0.2")),
        Peer(name="node-03", address=IPv4Address("10.77.0.3")),
    )
    node = Node(OmpingConfig(local=own, peers=peers))
    Network([node]).start()
    assert node.lines == ["a       : waiting for response msg", "node-03 : waiting for response msg"]


def test_distance_is_derived_from_remaining_ttl():
    nodes = mesh(2, count=1)
    _ran(nodes, 1, hops_lost=3)
    assert {answer.distance for answer in nodes[0].of(AnswerReceived)} == {3}


def test_report_prints_summary_and_continues():
    nodes = mesh(2, quiet=2)
    network = _ran(nodes, 2.5)
    said = nodes[0].omping.report(network.now)
    assert [effect.text for effect in said] == [
        "",
        "10.77.0.2 :   unicast, xmt/rcv/%loss = 3/3/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000",
        "10.77.0.2 : multicast, xmt/rcv/%loss = 3/3/0%, min/avg/max/std-dev = 2.000/2.000/2.000/0.000",
        "",
    ]
    network.run(4.5)
    assert nodes[0].status is None
    assert len(nodes[0].of(RequestSent)) == 5


# --- modes and roles --------------------------------------------------------------------------------------


def test_ssm_mode_joins_each_source_separately():
    nodes = mesh(3, count=2, mode=TransportMethod.SSM)
    _ran(nodes, 30)
    assert nodes[0].of(JoinRequest) == [
        JoinRequest(group=GROUP, source=IPv4Address("10.77.0.2")),
        JoinRequest(group=GROUP, source=IPv4Address("10.77.0.3")),
    ]
    assert "10.77.0.2 : joined (S,G) = (10.77.0.2, 232.43.211.234), pinging" in nodes[0].lines
    assert nodes[0].figures()["10.77.0.3", AnswerCast.MULTICAST].received == 2


def test_broadcast_mode_joins_no_group_and_is_labelled_broadcast():
    nodes = mesh(2, count=2, mode=TransportMethod.IPBC, group=IPv4Address("10.77.0.255"))
    _ran(nodes, 30)
    assert nodes[0].of(JoinRequest) == []
    assert nodes[0].wanted.broadcast
    assert nodes[0].wanted.group == IPv4Address("10.77.0.255")
    assert "10.77.0.2 : joined (S,G) = (*, 10.77.0.255), pinging" in nodes[0].lines
    assert _last(nodes[0], 1)[0].startswith("10.77.0.2 : broadcast, xmt/rcv/%loss = 2/2/0%, ")


def test_client_sends_and_receives_multicast_on_ephemeral_port():
    server, client = mesh(2, count=3)
    client = Node(
        OmpingConfig(local=client.config.local, peers=client.config.peers, role=OmpingRole.CLIENT, count=3)
    )
    assert (client.wanted.port, client.wanted.group_port) == (0, None)
    network = _ran([server, client], 10)
    assert client.figures()["10.77.0.1", AnswerCast.MULTICAST].received == 3
    assert client.status == 0
    assert server.lines[-1] == "10.77.0.2 : waiting for response msg"
    to_group = {effect.to.port for _, node, effect in network.sent if effect.to.address == GROUP}
    assert to_group == {client.port}


def test_remote_versions_are_requested_and_printed():
    server, asker = mesh(2)
    asker = Node(OmpingConfig(local=asker.config.local, peers=asker.config.peers, role=OmpingRole.VERSIONS))
    assert asker.wanted.group is None
    _ran([server, asker], 1.5)
    assert asker.lines == [
        "10.77.0.1 : waiting for response msg",
        "10.77.0.1 : remote version received",
        "",
        "10.77.0.1 : omping 0.0.5",
    ]


def test_missing_version_response_is_reported():
    asker = mesh(2, role=OmpingRole.VERSIONS)[0]
    network = _ran([asker], 0.5)
    network.do(asker, asker.omping.interrupt(network.now))
    assert _last(asker, 3) == ["", "10.77.0.2 : response message not received", ""]


def test_self_test_receives_own_answers():
    own = IPv4Address("10.77.0.1")
    node = Node(OmpingConfig(local=own, peers=(Peer(name="me", address=own),), count=3))
    assert node.wanted.loop
    _ran([node], 30)
    assert node.figures()["10.77.0.1", AnswerCast.MULTICAST].received == 3
    assert node.of(ProbeExited) == [ProbeExited(status=0)]


def test_run_succeeds_over_ipv6():
    nodes = mesh(3, network="fd00::", count=2)
    _ran(nodes, 30)
    assert "fd00::2 : joined (S,G) = (*, ff3e::4321:1234), pinging" in nodes[0].lines
    assert "fd00::2 : multicast, seq=1, size=81 bytes, dist=0, time=2.000ms" in nodes[0].lines
    assert nodes[0].figures()["fd00::3", AnswerCast.MULTICAST].received == 2
    assert nodes[0].wanted.group == IPv6Address("ff3e::4321:1234")


def test_socket_spec_follows_configuration():
    node = mesh(2, port=5000, hops=10, buffer=4096, pid=0x01020304)[0]
    assert node.wanted == SocketSpec(
        version=4,
        local=IPv4Address("10.77.0.1"),
        port=5000,
        group=GROUP,
        group_port=5000,
        hops=10,
        group_beginning=b"A\0\0\0\1\2\0\1\0\x18" + b"\4\3\2\1" + IPv4Address("10.77.0.1").packed,
        buffer=4096,
    )


# --- the course of things ---------------------------------------------------------------------------------


def test_inits_are_over_one_second_apart_and_queries_follow_period():
    early, late = mesh(2, count=4)
    network = Network([early, late])
    network.start(early)
    network.at(2.5, lambda: network.start(late))
    network.run(3.0)
    inits = [at_s for at_s, node, effect in network.sent if node is early and effect.payload[0:1] == b"I"]
    assert inits == pytest.approx([0.0, 1.001, 2.002])
    network.run(20)
    asked = [at_s for at_s, node, effect in network.sent if node is early and effect.payload[0:1] == b"Q"]
    assert asked == pytest.approx([3.005, 4.0, 5.0, 6.0])


def test_exiting_node_sends_stop_messages_for_three_periods():
    short, long = mesh(2)
    short = Node(OmpingConfig(local=short.config.local, peers=short.config.peers, timeout_s=2.5))
    network = _ran([short, long], 5.4)
    assert [
        type(effect) for effect in short.effects if isinstance(effect, (PeerStatistics, ProbeExited))
    ] == [PeerStatistics] * 2
    assert "10.77.0.1 : server told us to stop" in long.lines
    figures = short.figures()["10.77.0.2", AnswerCast.UNICAST]
    assert (figures.sent, figures.received) == (3, 3)
    network.run(5.6)
    assert short.of(ProbeExited) == [ProbeExited(status=0)]
    assert long.of(ProbeExited) == [], "it has its own three seconds"
    network.run(9)
    assert long.of(ProbeExited) == [ProbeExited(status=0)]
    figures = long.figures()["10.77.0.1", AnswerCast.UNICAST]
    assert (figures.sent, figures.received) == (3, 3), "the query that was turned away is not lost"


def test_first_interrupt_prints_summary_and_second_exits():
    nodes = mesh(2)
    network = _ran(nodes, 1.5)
    network.do(nodes[0], nodes[0].omping.interrupt(network.now))
    assert len(nodes[0].of(PeerStatistics)) == 2
    assert nodes[0].status is None
    network.do(nodes[0], nodes[0].omping.interrupt(network.now))
    assert nodes[0].status == 0
    assert list(nodes[0].omping.interrupt(network.now)) == []
    assert nodes[0].omping.next_deadline() is None


@pytest.mark.parametrize(
    ("settings", "wait_s"),
    [
        ({}, 3.0),
        ({"period_s": 0.001}, 1.0),
        ({"wait_s": 0.0}, 0.0),
        ({"wait_s": 7.5}, 7.5),
        ({"role": OmpingRole.CLIENT}, 0.0),
    ],
)
def test_final_wait_depends_on_settings(settings, wait_s):
    node = mesh(2, **settings)[0]
    network = _ran([node], 0.5)
    network.do(node, node.omping.interrupt(network.now))
    deadline = node.omping.next_deadline()
    assert deadline == (0.5 + wait_s if wait_s else None)
    assert node.status == (None if wait_s else 0)


def test_restarted_peer_is_queried_again():
    first, second = mesh(2)
    network = _ran([first, second], 2.5)
    again = Node(second.config, seed=8)
    network.nodes[1] = again
    network.start(again)
    network.run(9.5)
    assert first.lines.count("10.77.0.2 : joined (S,G) = (*, 232.43.211.234), pinging") == 2
    assert first.lines.count("10.77.0.2 : waiting for response msg") == 2
    answers = [answer for answer in first.of(AnswerReceived) if answer.cast is AnswerCast.MULTICAST]
    assert max(answer.sequence for answer in answers) >= 9


def test_reordered_answers_are_not_counted_as_lost():
    """A first answer that comes second is received, and no loss is left before it."""
    nodes = mesh(2, count=3)
    network = Network(nodes)
    held = []

    def lose(sender, receiver, to, payload, at_s):
        if to.address.is_multicast and receiver is nodes[0] and at_s < 0.5:
            held.append(payload)
            return True
        return False

    network.lose = lose
    network.start()
    network.run(1.5)
    sender = nodes[1]
    network.lose = lambda *_: False
    network.do(sender, [Transmit(payload=held[0], to=Endpoint(address=GROUP, port=4321))])
    network.run(30)
    figures = nodes[0].figures()["10.77.0.2", AnswerCast.MULTICAST]
    assert (figures.sent, figures.received, figures.duplicates, figures.first) == (3, 3, 0, 2)
    assert "3/3/0% (seq>=2 0%)" in nodes[0].lines[-1]


def test_zero_period_sends_next_query_after_each_answer():
    nodes = mesh(2, period_s=0.0, count=200)
    network = _ran(nodes, 0.2)
    asked = [at_s for at_s, node, effect in network.sent if node is nodes[0] and effect.payload[0:1] == b"Q"]
    assert len(asked) > 80
    network.run(30)
    assert nodes[0].status == 0
    assert nodes[0].figures()["10.77.0.2", AnswerCast.UNICAST].sent == 200


@pytest.mark.slow
@pytest.mark.parametrize(("number", "spread_s"), [(17, 0.0), (18, 0.5), (24, 0.5)])
def test_queries_to_many_peers_are_spread_over_half_a_period(number, spread_s):
    nodes = mesh(number, quiet=2)
    network = _ran(nodes, 2.9)
    asked = [
        at_s
        for at_s, node, effect in network.sent
        if node is nodes[0] and effect.payload[0:1] == b"Q" and at_s > 1.9
    ]
    assert len(asked) == number - 1
    assert min(asked) == pytest.approx(2.0)
    assert max(asked) == pytest.approx(2.0 + spread_s * (number - 2) / (number - 1))


def test_catch_up_after_long_stall_is_limited():
    node, peer = mesh(2, period_s=0.01)
    network = _ran([node, peer], 0.1)
    before = len(node.of(RequestSent))
    network.now = 1.105
    for _ in range(10):
        network.do(node, node.omping.tick(network.now))
    assert len(node.of(RequestSent)) == before + 4


def test_queries_missed_in_short_stall_are_sent_late():
    node, peer = mesh(2, period_s=0.01)
    network = _ran([node, peer], 0.1)
    before = len(node.of(RequestSent))
    network.now = 0.125
    for _ in range(10):
        network.do(node, node.omping.tick(network.now))
    assert len(node.of(RequestSent)) == before + 2


def test_queries_above_rate_limit_are_not_answered():
    slow, quick = mesh(2)
    quick = Node(OmpingConfig(local=quick.config.local, peers=quick.config.peers, period_s=0.1, count=50))
    _ran([slow, quick], 20)
    figures = quick.figures()["10.77.0.1", AnswerCast.UNICAST]
    assert figures.sent == 50
    assert 8 <= figures.received <= 12, "five seconds' worth, and a burst of five"


def test_zero_rate_limit_answers_all_queries():
    slow, quick = mesh(2, rate_s=0.0)
    quick = Node(OmpingConfig(local=quick.config.local, peers=quick.config.peers, period_s=0.1, count=50))
    _ran([slow, quick], 20)
    assert quick.figures()["10.77.0.1", AnswerCast.UNICAST].received == 50


def test_socket_error_is_reported_once_and_is_not_fatal():
    node = mesh(2)[0]
    Network([node]).start()
    said = [effect for _ in range(3) for effect in node.omping.refused(113, 0.5)]
    assert said == [OutputLine(text="omping: Send message error: No route to host", error=True)]
    assert "firewall" in next(iter(node.omping.refused(1, 0.5))).text
    assert node.status is None


# --- determinism and cheap looks --------------------------------------------------------------------------


def test_same_seed_gives_same_bytes():
    def sent(seed):
        nodes = [Node(node.config, seed) for node in mesh(3, count=3)]
        return [(at_s, effect) for at_s, _, effect in _ran(nodes, 30).sent]

    assert sent(1) == sent(1)
    assert sent(1) != sent(2)


def test_own_answers_are_identified_by_prefix():
    nodes = mesh(3, count=2)
    network = _ran(nodes, 30)
    answers = [effect.payload for _, _, effect in network.sent if effect.to.address == GROUP]
    assert len(answers) == 12
    for node in nodes:
        mine = [data for data in answers if data.startswith(node.omping.sockets.group_beginning)]
        assert len(mine) == 4
        assert {wire.read_answer(data).client_id[4:8] for data in mine} == {node.config.local.packed}


def test_client_id_starts_with_pid():
    first, second = (mesh(2, pid=pid)[0] for pid in (1, 0x0A0B0C0D))
    network = _ran([first], 0.5)
    answer = wire.answer(
        wire.query(wire.parse(network.sent[0][2].payload).client_id, 1, 0, GROUP, b"s" * 16), 64
    )
    assert answer.startswith(first.omping.sockets.group_beginning)
    assert not answer.startswith(second.omping.sockets.group_beginning)


@pytest.mark.parametrize("delay_s", [1.9995, 2.5, 30.0])
def test_a_scheduling_delay_before_the_last_query_causes_no_loss(delay_s):
    nodes = mesh(2, count=4)
    network = _ran(nodes, 2.5)
    network.now = 2.0 + delay_s
    network.run(60)
    for node in nodes:
        assert [(figures.sent, figures.received) for figures in node.figures().values()] == [(4, 4)] * 2
