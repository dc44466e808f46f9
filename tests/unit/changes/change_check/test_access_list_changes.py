"""``check-change`` compares access lists by the packets that they permit."""

import random
from ipaddress import IPv4Address
from itertools import product

import pytest

from _mcast.net.protocols.firewall import packet_sets
from _mcast.net.protocols.firewall.conditions import Field
from _mcast_site.model.access_lists import deciding_entries, denies, newly_denied
from _mcast_site.model.devices import AclEntry

SWITCH = """\
version 15.2
hostname rack
vlan 10
interface GigabitEthernet1/0/1
 description web
 switchport access vlan 10
interface Vlan10
 ip address 10.0.10.1 255.255.255.0
 ip access-group USERS in
ip access-list extended USERS
"""
SSH = "permit tcp any host 10.0.20.5 eq 22"
DNS = "permit udp any 10.0.20.0 0.0.0.255 eq 53"
TELNET = "deny tcp any any eq 23"
ANY = "permit ip any any"


def configuration(*entries):
    return SWITCH + "".join(f" {entry}\n" for entry in entries)


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        ((SSH, DNS), ("permit tcp any 10.0.20.0 0.0.0.255", DNS), "passed"),
        ((SSH, TELNET, DNS), (TELNET, DNS, SSH), "passed"),
        ((SSH, DNS), (SSH, DNS, "deny ip any any"), "passed"),
        ((SSH, ANY), (ANY,), "passed"),
        ((SSH, ANY), (SSH, TELNET, ANY), "unverified"),
        ((SSH, DNS), (DNS,), "failed"),
        ((SSH, DNS), ("deny ip any 10.0.20.0 0.0.0.255", SSH, DNS), "failed"),
        ((ANY,), (TELNET,), "failed"),
    ],
    ids=[
        "widened",
        "reordered",
        "explicit deny",
        "redundant permit",
        "new deny",
        "withdrawn permit",
        "shadowed permit",
        "no permit",
    ],
)
def test_verdict_depends_on_the_permitted_packets(check_switches, old, new, status):
    assert check_switches(configuration(*old), configuration(*new)).status == status


def test_withdrawn_permit_names_a_packet_and_its_line(check_switches):
    old, new = configuration(SSH, DNS), configuration(SSH.replace("20.5", "20.6"), DNS)
    [loss] = check_switches(old, new).losses
    assert loss.reason.endswith("no longer permits tcp to 10.0.20.5 port 22 (implicit deny)")
    assert [culprit.text for culprit in loss.responsible] == [SSH]
    assert check_switches(old, new, accept_loss=["rack:Vlan10"]).status == "passed"


def test_lists_that_are_too_complex_to_compare_are_unverified(check_switches, monkeypatch):
    monkeypatch.setattr(packet_sets, "_MAX_STEPS", 1)
    assert check_switches(configuration(SSH, DNS), configuration(DNS, SSH)).status == "unverified"


def random_entry(rng):
    protocol = rng.choice(["", "tcp", "udp"])
    prefixes = ["", "10.0.0.0/30", "10.0.0.2/31", "10.0.0.3/32"]
    return AclEntry(
        action=rng.choice(["permit", "deny"]),
        protocol=protocol,
        source=rng.choice(prefixes),
        destination=rng.choice(prefixes),
        destination_ports=rng.choice(["", "2", "1-2", "2-3"]) if protocol else "",
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(30))
@pytest.mark.sweep(10)
def test_comparison_agrees_with_testing_every_packet(seed):
    rng = random.Random(seed)
    old = [random_entry(rng) for _ in range(5)]
    new = rng.sample([*old, random_entry(rng), random_entry(rng)], 5)
    found = list(newly_denied(old, new))
    addresses = [int(IPv4Address(f"10.0.0.{last}")) for last in range(1, 5)]
    fields = (Field.PROTOCOL, Field.SOURCE, Field.DESTINATION, Field.DESTINATION_PORT)
    pairs = set()
    for values in product((1, 6, 17), addresses, addresses, range(1, 5)):
        packet = {field: (value, value) for field, value in zip(fields, values, strict=True)}
        if denies(new, packet) and not denies(old, packet):
            pairs.add((*deciding_entries(old, packet), *deciding_entries(new, packet)))
    assert {(denied.permit, denied.deny) for denied in found} == pairs
    for denied in found:
        assert denies(new, denied.packets)
        assert not denies(old, denied.packets, is_certain=False)
