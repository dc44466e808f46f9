"""Totem nodes on a network that works, and on networks that do not.

How real corosync 3.1.7 fares under the same faults was measured; times are those of a cluster of three with
default settings (token 3.65 s, consensus 4.38 s).
"""

import random

import pytest

from _mcast.net.protocols.totem.config import TotemConfig
from _mcast.net.protocols.totem.effects import GatherReason, Reopen, RetransmitRequested
from _mcast.net.wire.totem import MergeDetect, Multicast, RingId
from tests.unit.net.protocols.totem.totem_ring import Cluster, everything


def mute(number):
    return lambda sender, receiver, to_all: not (to_all and sender == number)


def deaf(number):
    return lambda sender, receiver, to_all: not (to_all and receiver == number)


def no_multicast(sender, receiver, to_all):
    return not to_all


def formed(size=3, **settings):
    cluster = Cluster(size, **settings)
    cluster.start()
    cluster.run_until(5)
    assert set(cluster.members().values()) == {tuple(range(1, size + 1))}
    return cluster


def loaded(passes):
    """A ring of three in which everybody sends ten messages a second, from second 6 on a broken network."""
    cluster = formed()
    cluster.load(0.1, 30)
    cluster.run_until(6)
    cluster.passes = passes
    cluster.run_until(26)
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize("size", [1, 2, 3, 16, 40])
def test_connected_nodes_form_one_ring(size):
    formed(size)


@pytest.mark.slow
def test_all_nodes_deliver_all_messages_in_same_order():
    cluster = formed()
    cluster.load(0.05, 10)
    cluster.run_until(12)
    heard = cluster.delivered(1)
    assert len(heard) == 3 * 100
    assert heard == cluster.delivered(2) == cluster.delivered(3)


@pytest.mark.slow
def test_lost_messages_are_retransmitted():
    cluster = formed()
    chance = random.Random(3)
    cluster.passes = lambda sender, receiver, to_all: not to_all or chance.random() > 0.2
    cluster.load(0.05, 10)
    cluster.run_until(14)
    assert len(cluster.delivered(1)) == 3 * 100
    assert cluster.delivered(1) == cluster.delivered(2) == cluster.delivered(3)
    assert any(isinstance(one, RetransmitRequested) for _, one in cluster.said[2])
    assert len(cluster.rings(1)) == len([ring for ring in cluster.rings(1) if ring[0] < 5])


@pytest.mark.parametrize("passes", [mute(3), deaf(3), no_multicast])
def test_idle_ring_does_not_detect_multicast_loss(passes):
    cluster = formed()
    cluster.passes = passes
    cluster.run_until(65)
    assert set(cluster.members().values()) == {(1, 2, 3)}


@pytest.mark.slow
def test_node_that_cannot_send_multicast_is_excluded_from_ring():
    cluster = loaded(mute(3))
    assert cluster.members()[1] == cluster.members()[2] == (1, 2)
    assert cluster.rings(3)[-1][1].members == (3,)
    failed = [at_s for at_s, why in cluster.gathered(1) if why is GatherReason.FAILED_TO_RECEIVE]
    assert 8 < failed[0] < 12


@pytest.mark.slow
def test_node_that_cannot_receive_multicast_causes_repeated_ring_formation():
    cluster = loaded(deaf(3))
    assert cluster.rings(3)[-1][1].members == (3,)
    rings = [ring.members for at_s, ring in cluster.rings(1) if at_s > 6]
    assert len(rings) > 2
    assert set(rings) == {(1, 2)}


@pytest.mark.slow
def test_multicast_outage_isolates_every_node_until_it_ends():
    cluster = loaded(no_multicast)
    assert cluster.members() == {1: (1,), 2: (2,), 3: (3,)}
    assert any(isinstance(one, Reopen) for number in (1, 2, 3) for _, one in cluster.said[number])
    cluster.passes = everything
    cluster.run_until(32)
    assert set(cluster.members().values()) == {(1, 2, 3)}


def test_without_multicast_from_the_start_each_node_is_alone():
    cluster = Cluster(3)
    cluster.passes = no_multicast
    cluster.start(every_s=0.1)
    cluster.run_until(30)
    assert cluster.members() == {1: (1,), 2: (2,), 3: (3,)}


def test_new_node_disrupts_ring_on_receive_loss_but_not_on_send_loss():
    rings = {}
    for name, passes in (("mute", mute(5)), ("deaf", deaf(5))):
        cluster = Cluster(5)
        cluster.passes = passes
        cluster.start(1, 2, 3, 4)
        cluster.run_until(10)
        cluster.start(5)
        cluster.run_until(50)
        rings[name] = [ring.members for at_s, ring in cluster.rings(1) if at_s > 10]
    assert rings["mute"] == []
    assert rings["deaf"] == [(1, 2, 3, 4)] * 6


def test_graceful_leave_is_detected_immediately():
    cluster = formed()
    cluster.carry_out(3, cluster.nodes[3].leave(cluster.now))
    cluster.stop(3)
    cluster.run_until(5.5)
    assert cluster.members()[1] == cluster.members()[2] == (1, 2)


def test_node_crash_is_detected_after_token_and_consensus_timeouts():
    cluster = formed()
    cluster.stop(3)
    cluster.run_until(14)
    assert cluster.members()[1] == (1, 2)
    (_, previous), (at_s, ring) = cluster.rings(1)[-2:]
    assert (previous.members, ring.members) == ((1, 2, 3), (1, 2))
    assert 3.65 + 4.38 - 0.7 < at_s - 5 < 3.65 + 4.38 + 0.1


def test_no_message_of_the_old_ring_is_lost_when_a_new_one_forms():
    cluster = formed(2)
    cluster.load(0.02, 10, numbers=(1, 2))
    cluster.run_until(6)
    cluster.passes = deaf(2)
    cluster.run_until(6.05)
    cluster.passes = everything
    stranger = MergeDetect(sender=3, ring=RingId(3, 1))
    cluster.carry_out(1, cluster.nodes[1].receive(stranger, cluster.now))
    cluster.run_until(20)
    assert cluster.delivered(1) == cluster.delivered(2)
    assert len(cluster.delivered(1)) == 2 * 250


def test_messages_with_implausible_sequence_numbers_are_discarded():
    cluster = formed()
    node = cluster.nodes[2]
    for sequence in (1 << 20, 1 << 31, (1 << 32) - 1):
        message = Multicast(sender=1, ring=node.ring, sequence=sequence, data=b"x")
        assert node.receive(message, cluster.now) == []
    cluster.load(0.1, 7)
    cluster.run_until(8)
    assert cluster.delivered(2) == cluster.delivered(1)
    assert len(cluster.delivered(2)) == 3 * 20


def test_timers_scale_with_cluster_size_as_in_corosync():
    config = TotemConfig.for_cluster(3)
    assert config.token_s == pytest.approx(3.65)
    assert config.consensus_s == pytest.approx(4.38)
    assert config.retransmit_s == pytest.approx(0.869, abs=0.001)
    assert config.hold_s == pytest.approx(0.685, abs=0.001)
    assert TotemConfig.for_cluster(16).token_s == pytest.approx(12.1)
