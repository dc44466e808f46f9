"""The cards and ports that the needs' traffic crosses in a way that the running site has not tested."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.firewall.packet import UDP, VRRP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import Need
from _mcast_site.changes.needs.crossings import ProvenPaths, TrafficAspect, traced_routes
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.ingest.site_network.wiring import Cable, Card
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.switch_fabrics import FIRST_CARD, MLAG_PAIR, SECOND_CARD, TRUNK, with_cables
from tests.unit.changes.needs.three_nodes import add_to_port, bond, interfaces, lag, set_port, tagged

SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
DATAGRAM = replace(SSH, protocol=UDP)
MULTICAST = replace(DATAGRAM, group=IPv4Address("239.1.1.1"))
ADVERTISEMENT = replace(SSH, protocol=VRRP, port=0, group=IPv4Address("224.0.0.18"))
FROM_N2 = replace(SSH, sender="n2")
BACKUP, PRIMARY = bond("active-backup"), bond("active-backup", "bond-primary eno1")


def crossings(before, old, after, new):
    """Return the new crossings if the only need has the connections ``old`` before, and ``new`` after."""

    def trace(state):
        connections = new if state is after else old
        need = Need(name="service", title="the service")
        for connection in connections:
            for route in Assessment(state).routes(connection):
                yield need, connection, route

    return ProvenPaths(before, trace).new_crossings(after)


def names(aspects) -> str:
    return " ".join(sorted(aspects))


def at_card(found, card=FIRST_CARD) -> str:
    return names({aspect for each in found.cards if each.hop.card == card for aspect in each.aspects})


def at_port(found, card=FIRST_CARD) -> str:
    return names({aspect for each in found.ports if card in each.hop.port.cards for aspect in each.aspects})


def test_routes_cover_both_directions_of_all_needs_that_are_not_ignored(cached_cluster):
    routes = list(traced_routes(cached_cluster.state(ignored=["link0"])))
    assert {need.name for need, _, _ in routes} == {"ssh", "api"}
    assert len(routes) == 2 * 6 * 2  # needs, ordered pairs of nodes, directions


@pytest.mark.parametrize(
    ("old", "new", "aspects"),
    [
        row("the same connection", [SSH], SSH, ""),
        row("another port number", [SSH], replace(SSH, port=23), "protocol"),
        row("another protocol", [SSH], DATAGRAM, "protocol"),
        row("another peer", [SSH], FROM_N2, "address"),
        row("another source of multicast", [MULTICAST], replace(MULTICAST, sender="n2"), "address"),
        row("a multicast group", [DATAGRAM], MULTICAST, "address group"),
        row("a link-local group is flooded", [SSH], ADVERTISEMENT, "address protocol"),
        row("larger packets", [replace(SSH, size=1000)], SSH, "size"),
        row("any connection has proven the size", [SSH, replace(SSH, size=1000)], SSH, ""),
    ],
)
def test_aspects_in_which_a_connection_is_new(cached_cluster, old, new, aspects):
    state = cached_cluster.state()
    found = crossings(state, old, replace(state), [new])
    assert (at_card(found), at_port(found)) == (aspects, aspects)


def test_new_tag_is_a_new_vlan_only_to_the_card(cached_cluster):
    before, after = cached_cluster.versions([], [tagged(10), set_port(13, *TRUNK)]).states
    found = crossings(before, [SSH], after, [SSH])
    assert (at_card(found), at_port(found)) == ("sender vlan", "sender")
    assert {each.hop.port.title for each in found.ports} == {"GigabitEthernet1/0/13 on sw"}


def test_port_is_new_although_its_switch_knows_the_traffic(cached_cluster):
    state = cached_cluster.state()
    moved = with_cables(
        state, {FIRST_CARD: state.cables[Card("n2", "eno1")], Card("n2", "eno1"): state.cables[FIRST_CARD]}
    )
    found = crossings(state, [SSH], moved, [SSH])
    assert found.cards == []
    assert all(TrafficAspect.PORT in each.aspects for each in found.ports)
    assert [each.switch_aspects for each in found.ports] == [frozenset(), frozenset()]


def test_new_service_is_new_to_the_whole_switch(cached_cluster):
    state = cached_cluster.state()
    found = crossings(state, [SSH], replace(state), [replace(SSH, port=23)])
    assert {names(each.switch_aspects) for each in found.ports} == {"protocol"}


def test_unknown_ports_are_different_places(cached_cluster):
    unknown = dict.fromkeys((Card("n1", "eno1"), Card("n2", "eno1"), FIRST_CARD), Cable(switch="sw", vlan=10))
    state = with_cables(cached_cluster.state(), unknown)
    found = crossings(state, [SSH], replace(state), [FROM_N2])
    assert "port" in at_port(found, Card("n2", "eno1"))
    assert at_port(found) == "address"


def test_each_member_of_a_lag_is_a_place(cached_cluster):
    edits = [bond("802.3ad"), lag("active")]
    whole = cached_cluster.state(*edits)
    half = cached_cluster.state(*edits, add_to_port(23, "shutdown"))
    assert "port" in at_port(crossings(half, [SSH], whole, [SSH]))
    assert crossings(whole, [SSH], half, [SSH]) == ([], [])


@pytest.mark.parametrize(
    ("edit", "new", "aspects"),
    [
        row("it stays a standby", PRIMARY, [], ""),
        row(
            "it takes over", PRIMARY, [add_to_port(13, "shutdown")], "address port protocol sender size vlan"
        ),
        row(
            "either member may have been active",
            BACKUP,
            [add_to_port(13, "shutdown")],
            "address port protocol sender size vlan",
        ),
    ],
)
def test_standby_member_is_untested(cached_cluster, edit, new, aspects):
    before, after = cached_cluster.versions([edit], new).states
    found = crossings(before, [SSH], after, [SSH])
    assert (at_card(found, SECOND_CARD), at_port(found, SECOND_CARD)) == (aspects, aspects)


def test_crossing_collects_the_packets_of_all_connections(cached_cluster):
    state = cached_cluster.state()
    found = crossings(state, [SSH], replace(state), [replace(SSH, port=80), replace(SSH, port=443)])
    (card,) = (each for each in found.cards if each.hop.card == FIRST_CARD)
    arriving, leaving = (each for each in found.ports if FIRST_CARD in each.hop.port.cards)
    assert len(card.packets) == 4
    assert [packet.destination_port for packet in arriving.packets] == [80, 443]
    assert [packet.source_port for packet in leaving.packets] == [80, 443]


def test_both_peers_of_an_mlag_have_carried_its_vlan(cached_cluster):
    def trace(state):
        for route in Assessment(state).routes(SSH):
            yield Need(name="ssh", title="SSH"), SSH, route

    proven = ProvenPaths(cached_cluster.state(MLAG_PAIR), trace)
    assert [proven.has_carried(name, 10) for name in ("tor-a", "tor-b", "core")] == [True, True, False]
    assert not proven.has_carried("tor-a", 20)


def test_renamed_card_keeps_the_paths_that_it_has_tested(cached_cluster):
    before, after = cached_cluster.versions([], [sub(interfaces("n3"), "eno1", "enp1s0")]).states
    assert "port" in at_card(crossings(before, [SSH], after, [SSH]), Card("n3", "enp1s0"))

    # The node has booted with the new name, so its old files leave the card down.
    renamed = replace(before.hosts["n3"], card_names={"eno1": "enp1s0"}, down=frozenset({"eno1"}))
    assert crossings(before.with_host(renamed), [SSH], after, [SSH]).cards == []


def test_description_states_the_most_fundamental_difference(cached_cluster):
    state = cached_cluster.state(PRIMARY)
    found = crossings(state, [DATAGRAM], replace(state), [MULTICAST])
    descriptions = [each.describe() for each in (*found.cards, *found.ports)]
    assert "the service crosses eno1 of n3 with a new multicast group" in descriptions
    assert "the service may cross GigabitEthernet1/0/23 on sw with a new multicast group" in descriptions
