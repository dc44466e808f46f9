"""The evaluation of access lists for sets of packets."""

from ipaddress import IPv4Address, IPv4Network
from itertools import product
from random import Random

import pytest

from _mcast.net.protocols.firewall.conditions import Field
from _mcast_site.model.access_lists import deciding_entries, denied_groups, denies
from _mcast_site.model.devices import AclEntry

UDP = {Field.PROTOCOL: (17, 17), Field.DESTINATION_PORT: (1024, 65535)}
PERMIT = AclEntry(action="permit")


def deny(**fields):
    return AclEntry(action="deny", **fields)


@pytest.mark.parametrize(
    ("entries", "groups"),
    [
        ([PERMIT], ()),
        ([], ("224.0.0.0/4",)),
        ([deny(protocol="tcp"), deny(protocol="udp", destination_ports="123"), PERMIT], ()),
        ([deny(protocol="udp", destination_ports="1024-65535"), PERMIT], ("224.0.0.0/4",)),
        ([deny(source="10.0.0.0/8"), PERMIT], ()),
        ([deny(destination="239.0.0.0/9"), deny(destination="239.128.0.0/9"), PERMIT], ("239.0.0.0/8",)),
        ([AclEntry(action="permit", source="10.0.0.1/32", destination="224.0.0.0/5")], ("232.0.0.0/5",)),
        ([deny(destination="192.0.0.0/2"), PERMIT], ("224.0.0.0/4",)),
    ],
)
def test_group_is_denied_only_if_every_packet_to_it_is_denied(entries, groups):
    assert denied_groups(entries, UDP) == groups


def first_action(entries, source, port):
    """Evaluate a list for one UDP packet without using the product's conditions."""
    for entry in entries:
        low, _, high = (entry.destination_ports or "0-65535").partition("-")
        has_source = IPv4Address(source) in IPv4Network(entry.source or "0.0.0.0/0")
        if entry.protocol != "tcp" and has_source and int(low) <= port <= int(high or low):
            return entry.action
    return "deny"


@pytest.mark.slow
def test_results_for_a_set_agree_with_the_results_for_its_packets():
    rng, first = Random(0), int(IPv4Address("10.0.0.0"))
    packets = {**UDP, Field.SOURCE: (first, first + 3), Field.DESTINATION_PORT: (5404, 5406)}
    seen = set()
    for _ in range(300):
        entries = [
            AclEntry(
                action=rng.choice(["permit", "deny"]),
                protocol=rng.choice(["udp", "udp", "17", "tcp"]),
                source=rng.choice(["", "10.0.0.0/8", "10.0.0.2/31", "10.0.1.0/24"]),
                destination_ports=rng.choice(["", "5405", "5404-5412", "1-5403"]),
            )
            for _ in range(3)
        ]
        actions = set()
        for source, port in product(range(first, first + 4), range(5404, 5407)):
            action = first_action(entries, source, port)
            packet = {**UDP, Field.SOURCE: (source, source), Field.DESTINATION_PORT: (port, port)}
            assert [entry.action for entry in deciding_entries(entries, packet)] == [action]
            actions.add(action)
        result = denies(entries, packets), denies(entries, packets, is_certain=False)
        assert not result[0] or actions == {"deny"}
        assert result[1] or actions == {"permit"}
        seen.add(result)
    assert seen == {(True, True), (False, True), (False, False)}
