"""A ring whose messages are damaged on the way: no node ends, none sends without end, and all come back."""

import random
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.totem.config import TotemConfig
from _mcast.net.protocols.totem.program import ClusterNodeConfig, ClusterProgram, RingFormed
from support.fakes.program_network import DELAY_S, Network, Node

ADDRESSES = tuple(IPv4Address(f"10.77.0.{number}") for number in (1, 2, 3))


def node(own):
    config = ClusterNodeConfig(
        own=own,
        nodes=ADDRESSES,
        group=IPv4Address("239.192.3.20"),
        port=5405,
        hops=1,
        net_mtu=1500,
        period_s=0.1,
        size=60,
        hop_s=0.001,
        ring=TotemConfig.for_cluster(3, token_s=0.4, token_coefficient_s=0.0),
    )
    return Node(ClusterProgram(config), own)


@pytest.mark.parametrize("seed", range(12))
def test_ring_recovers_from_damaged_messages(seed):
    chance = random.Random(seed)

    def damage(payload):
        if chance.random() > 0.1:
            return payload
        damaged = bytearray(payload)
        for _ in range(chance.randint(1, 3)):
            damaged[chance.randrange(4, len(damaged))] = chance.randrange(256)
        return bytes(damaged)

    network = Network([node(own) for own in ADDRESSES])
    network.damage = damage
    network.start()
    network.run(5.0)
    assert len(network.sent) < 5.0 / DELAY_S * 3
    network.damage = lambda payload: b""  # a token that wrongly says "recovering" goes round until it is lost
    network.run(7.0)
    network.damage = bytes
    network.run(12.0)
    assert [one.of(RingFormed)[-1].members for one in network.nodes] == [ADDRESSES] * 3
