"""The packets with which a connection is traced, and the sizes that its path must carry."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.net.protocols.firewall.packet import UDP, VRRP, ConntrackState
from _mcast_site.changes.needs.delivery import CLIENT_PORT, Connection, Health
from _mcast_site.changes.needs.packet_sizes import MtuLimit, size_outcome
from _mcast_site.changes.needs.packets import (
    denies_addresses,
    denies_packet,
    describe_packet,
    first_packet,
    reply_to,
)
from _mcast_site.model.devices import AclEntry
from support.tables import row

HEALTHY, DEGRADED, UNKNOWN, BROKEN = Health
CLIENT, SERVER, GROUP = ip_address("10.0.0.1"), ip_address("10.0.0.2"), ip_address("224.0.0.18")
SSH = Connection(sender="n1", receiver="n2", destination=SERVER, port=22)
REQUEST = first_packet(SSH, CLIENT)
ADVERTISEMENT = first_packet(replace(SSH, protocol=VRRP, group=GROUP), CLIENT)
IPV6_REQUEST = first_packet(replace(SSH, destination=ip_address("fd00::2")), ip_address("fd00::1"))


def test_reply_exchanges_the_addresses_and_the_ports():
    reply = reply_to(REQUEST)
    assert (REQUEST.source, REQUEST.source_port) == (reply.destination, reply.destination_port)
    assert (reply.source, reply.source_port) == (SERVER, 22)
    assert (reply.destination, reply.destination_port) == (CLIENT, CLIENT_PORT)
    assert (REQUEST.tracked_state, reply.tracked_state) == (ConntrackState.NEW, ConntrackState.ESTABLISHED)


def test_vrrp_advertisement_has_no_ports_and_the_highest_ttl():
    """RFC 5798, 5.1.1."""
    packet = first_packet(replace(SSH, protocol=VRRP, group=GROUP), CLIENT)
    assert (packet.destination, packet.hops) == (GROUP, 255)
    assert (packet.source_port, packet.destination_port) == (None, None)


@pytest.mark.parametrize(
    ("packet", "text"),
    [
        row("a request", REQUEST, "TCP port 22"),
        row("a later packet", replace(REQUEST, state=ConntrackState.ESTABLISHED), "TCP port 22"),
        row("a reply", reply_to(REQUEST), "replies from TCP port 22"),
        row("a fixed source port", replace(REQUEST, protocol=UDP, source_port=21), "UDP port 22"),
        row("no ports", ADVERTISEMENT, "IP protocol 112"),
    ],
)
def test_packet_is_described_by_its_service(packet, text):
    assert describe_packet(packet) == text


@pytest.mark.parametrize(
    ("match", "packet", "denies_one", "denies_all"),
    [
        row("everything", {}, REQUEST, True, True),
        row("an IPv4 list ignores IPv6", {}, IPV6_REQUEST, False, False),
        row("the source", {"source": "10.0.0.1/32"}, REQUEST, True, True),
        row("the destination", {"destination": "10.0.0.2/32"}, REQUEST, True, True),
        row("the opposite direction", {"source": "10.0.0.2/32"}, REQUEST, False, False),
        row("the service", {"protocol": "tcp", "destination_ports": "22"}, REQUEST, True, False),
        row("another protocol", {"protocol": "udp", "destination_ports": "22"}, REQUEST, False, False),
        row("the replies", {"protocol": "tcp", "source_ports": "22"}, reply_to(REQUEST), True, False),
        row("a protocol without ports", {"protocol": "112"}, ADVERTISEMENT, True, False),
    ],
)
def test_access_list_denies_one_packet_or_all_between_its_addresses(match, packet, denies_one, denies_all):
    entries = AclEntry(action="deny", **match), AclEntry(action="permit")
    assert denies_packet(entries, packet) is denies_one
    assert denies_addresses(entries, packet) is denies_all


def known(mtu: int, place: str) -> MtuLimit:
    return MtuLimit(mtu, place)


def hidden(mtu: int, place: str) -> MtuLimit:
    return MtuLimit(mtu, place, is_hidden=True)


def stand_in(host: str) -> MtuLimit:
    return MtuLimit(1500, f"eth0 of {host}", stand_in=host)


SENDER, RECEIVER = known(9000, "eno1 of n1"), known(9000, "eno1 of n2")
JUMBO, EQUAL = replace(SSH, size=9000), replace(SSH, needs_equal_mtus=True)


@pytest.mark.parametrize(
    ("connection", "limits", "health", "mtu", "cause"),
    [
        row(
            "the narrowest port",
            SSH,
            [SENDER, known(1500, "p1"), known(4000, "p2"), RECEIVER],
            BROKEN,
            1500,
            "p1 has",
        ),
        row(
            "of equal ports, the last",
            SSH,
            [SENDER, known(1500, "p1"), known(1500, "p2"), RECEIVER],
            BROKEN,
            1500,
            "p2 has",
        ),
        row(
            "one of two hidden MTUs may be too small",
            SSH,
            [SENDER, hidden(1500, "p1"), hidden(9000, "p2"), RECEIVER],
            UNKNOWN,
            9000,
            "the MTU of p1",
        ),
        row(
            "a stand-in cannot adapt packets of a fixed size",
            replace(SSH, size=1500, may_fragment=False),
            [stand_in("n1"), known(1400, "eno1 of n2")],
            BROKEN,
            1400,
            "eno1 of n2 has",
        ),
        row(
            "the receiver is a stand-in",
            EQUAL,
            [SENDER, stand_in("n2")],
            UNKNOWN,
            1500,
            "MTU of n2, whose peer eno1 of n1 has 9000",
        ),
        row(
            "the sender is a stand-in",
            EQUAL,
            [stand_in("n1"), known(1400, "eno1 of n2")],
            UNKNOWN,
            1400,
            "MTU of n1, whose peer eno1 of n2 has 1400",
        ),
    ],
)
def test_fault_names_the_place_that_limits_the_size(connection, limits, health, mtu, cause):
    outcome = size_outcome(connection, limits)
    assert (outcome.health, outcome.mtu) == (health, mtu)
    assert cause in outcome.reason


def test_default_mtu_of_a_stand_in_is_not_stated_as_a_fact():
    outcome = size_outcome(replace(JUMBO, may_fragment=False), [stand_in("n1"), stand_in("n2")])
    assert outcome.health is UNKNOWN
    assert "1500" not in outcome.reason
