"""Two kronosnet transports on an ideal network, with the timers of a three-node cluster."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.knet.config import KnetConfig, LinkConfig, LinkPolicy, ping_timers
from _mcast.net.protocols.knet.events import LinkChanged, MtuChanged
from _mcast.net.protocols.knet.transport import KnetTransport
from _mcast.net.protocols.probes.program import Endpoint, IncomingDatagram, Transmit
from _mcast.net.wire.knet import Crypto

AES = Crypto.named("aes256", "sha256")


def link(number, **changed):
    addresses = tuple(IPv4Address(f"10.77.{number}.{node}") for node in (1, 2))
    interval_s, timeout_s = ping_timers(3.65, 2)
    config = LinkConfig(
        number=number,
        addresses=addresses,
        port=5405 + number,
        interface_mtu=1500,
        ping_interval_s=interval_s,
        ping_timeout_s=timeout_s,
    )
    return replace(config, **changed)


class Pair:
    """Nodes 1 and 2. ``limits`` holds the largest IP packet that each link number delivers."""

    def __init__(self, *links, other=None, **settings):
        self.links = links or (link(0),)
        config = KnetConfig(own=1, nodes=self.links[0].addresses, links=self.links, **settings)
        self.nodes = [KnetTransport(config), KnetTransport(replace(config, own=2, **other or {}))]
        self.limits, self.events, self.sent, self.received, self.now = {}, [], [], [], 0.0
        for node in self.nodes:
            node.start(0.0, [])

    def carry(self, index, effects):
        for effect in effects:
            if not isinstance(effect, Transmit):
                self.events += [(round(self.now, 1), effect)] if index == 0 else []
                continue
            config, size = self.links[effect.socket], len(effect.payload) + 28
            self.sent += [(config.number, size)] if index == 0 else []
            if size <= self.limits.get(config.number, 65535):
                sender = Endpoint(address=config.addresses[index], port=config.port)
                datagram = IncomingDatagram(
                    payload=bytes(bytearray(effect.payload)), sender=sender, by_group=False
                )
                replies = []
                message = self.nodes[1 - index].receive(datagram, self.now, replies)
                self.received += [] if message is None else [message]
                self.carry(1 - index, replies)

    def run(self, until_s):
        while (due := min((node.due_s, index) for index, node in enumerate(self.nodes)))[0] <= until_s:
            self.now, effects = due[0], []
            self.nodes[due[1]].tick(self.now, effects)
            self.carry(due[1], effects)
        self.now = until_s
        return self

    def send(self, message):
        """Send a message from node 1, and return the link number and size of each packet."""
        self.sent, effects = [], []
        self.nodes[0].send_to_all(message, effects)
        self.carry(0, effects)
        return self.sent

    def changes(self):
        return [(at_s, event.up) for at_s, event in self.events if isinstance(event, LinkChanged)]

    def sizes(self):
        return [(at_s, event.size) for at_s, event in self.events if isinstance(event, MtuChanged)]


def test_ping_timers_follow_the_token_timeout():
    assert ping_timers(3.65, 2) == (0.912, 1.825)


@pytest.mark.parametrize(("pong_count", "up_s"), [(1, 1.2), (2, 2.2), (5, 5.2)])
def test_a_link_comes_up_one_pong_after_the_pong_count(pong_count, up_s):
    assert Pair(link(0, pong_count=pong_count)).run(10).changes() == [(up_s, True)]


def test_nothing_is_sent_to_an_unreachable_peer():
    assert Pair().run(2).send(b"early") == []


def test_one_lost_ping_takes_a_link_down_for_two_seconds():
    pair = Pair().run(20)
    pair.limits[0] = 0
    pair.run(20.5).limits.clear()
    assert pair.run(30).changes()[1:] == [(21.2, False), (23.2, True)]


def test_the_backoff_extends_the_timeout_after_the_start():
    pair = Pair().run(2.5)
    pair.limits[0] = 0
    assert pair.run(30).changes()[1:] == [(7.8, False)]


def test_a_stall_of_the_driver_takes_no_link_down():
    pair = Pair().run(20)
    pair.now, effects = 60.0, []
    pair.nodes[0].tick(pair.now, effects)
    pair.carry(0, effects)
    assert pair.changes() == [(2.2, True)]


@pytest.mark.parametrize(
    ("policy", "priority", "used"),
    [
        (LinkPolicy.PASSIVE, 1, [0, 0]),
        (LinkPolicy.PASSIVE, 2, [1, 1]),
        (LinkPolicy.ACTIVE, 2, [0, 1, 0, 1]),
        (LinkPolicy.ROUND_ROBIN, 2, [0, 1]),
    ],
)
def test_the_policy_selects_the_links_and_each_message_arrives_once(policy, priority, used):
    pair = Pair(link(0), link(1, priority=priority), policy=policy).run(5)
    assert [number for message in (b"a", b"b") for number, _ in pair.send(message)] == used
    assert pair.received == [b"a", b"b"]


def test_traffic_moves_to_the_last_of_eight_links_and_returns():
    pair = Pair(*map(link, range(8))).run(15)
    pair.limits = dict.fromkeys(range(7), 0)
    assert pair.run(18).send(b"a")[0][0] == 7
    pair.limits.clear()
    assert pair.run(22).send(b"b")[0][0] == 0


@pytest.mark.parametrize(("crypto", "sizes"), [(Crypto(), [1488, 1488, 1150]), (AES, [1500, 1500, 1308])])
def test_large_messages_are_fragmented_and_reassembled(crypto, sizes):
    pair, message = Pair(crypto=crypto).run(5), bytes(range(250)) * 16
    assert [size for _, size in pair.send(message)] == sizes
    assert pair.received == [message]


def test_different_crypto_settings_keep_the_link_down():
    assert Pair(crypto=AES, other={"crypto": Crypto.named("aes128", "sha256")}).run(30).changes() == []


def test_without_encryption_a_new_black_hole_is_found_in_the_next_round():
    pair = Pair().run(20)
    pair.limits[0] = 1200
    (_, before), (at_s, after) = pair.run(60).sizes()
    assert (before, after) == (1446, 1146)
    assert 32 < at_s < 50
    assert pair.changes() == [(2.2, True)]


def test_with_encryption_a_black_hole_on_an_unused_link_keeps_packets_small():
    pair = Pair(link(0), link(1), crypto=AES)
    pair.limits[1] = 1200
    assert pair.run(460).sizes() == []
    assert max(size for _, size in pair.send(bytes(4000))) < 576


def test_a_fixed_mtu_needs_no_probes():
    pair = Pair(fixed_mtu=1200).run(40)
    assert pair.sizes() == [(2.2, 1146)]
    assert {size for _, size in pair.sent} == {54}
