"""The evidence and the conditions under which the network is taken to drop only multicast."""

import pytest

from _mcast_site.changes.needs import lost_multicast
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery
from _mcast_site.model.changes import FaultConditions, UnknownNetwork
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import evidence, neighbour
from tests.unit.changes.needs.multicast_sites import UDP, with_setting

TO_UDPU = sub("corosync.conf", "transport: udp", "transport: udpu")
PAIR = ("n1", "n3")
LOST_PROBE = {"probes": {("n1", "n2"): True, PAIR: False}, "unicast_probes": frozenset({PAIR})}
RESOLVED = [neighbour(number, "REACHABLE") for number in (1, 2, 3)]


@pytest.mark.parametrize(
    ("edits", "found", "is_lost"),
    [
        row("the second probe loses multicast", [], evidence(**LOST_PROBE), True),
        row("a unicast cluster does not need it", [TO_UDPU], evidence(**LOST_PROBE), False),
        row(
            "another test receives unicast",
            [],
            evidence(**LOST_PROBE, directions={(0, *PAIR): Delivery.ALL}),
            True,
        ),
        row("only the first node is alone", [], evidence("1 23", RESOLVED), False),
    ],
)
def test_evidence_shows_a_loss(cached_cluster, monkeypatch, edits, found, is_lost):
    monkeypatch.setattr(lost_multicast, "read_evidence", lambda _: found)
    state, site = cached_cluster.state(UDP, *edits), cached_cluster.site([UDP, *edits])
    assert lost_multicast.shows_lost_multicast(state, site) is is_lost


def test_udpu_may_not_help_a_ring_that_keeps_missing_messages(cached_cluster, monkeypatch):
    found = evidence("123", is_stalled=True, loses_multicast=True)
    monkeypatch.setattr(lost_multicast, "read_evidence", lambda _: found)
    old, new = cached_cluster.versions([UDP], [TO_UDPU]).states
    assert not lost_multicast.avoids_reported_loss(old, new, cached_cluster.site([UDP]))


@pytest.mark.parametrize(
    ("network", "is_lost"), [(UnknownNetwork.DROPS, True), (UnknownNetwork.FORWARDS, False)]
)
def test_assumed_loss_applies_to_all_states(cached_cluster, network, is_lost):
    state = cached_cluster.state(UDP)
    state = with_setting(state, simulates_snooping=False, conditions=FaultConditions(network=network))
    states = lost_multicast.with_lost_multicast([state, state], cached_cluster.site([UDP]))
    assert [each.setting.drops_multicast for each in states] == [is_lost, is_lost]
