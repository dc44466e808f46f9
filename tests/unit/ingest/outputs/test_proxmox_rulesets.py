"""The constructs that pve-firewall and proxmox-firewall generate are evaluated."""

from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.firewall.outcomes import outcome
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.firewall.pasted import nft_tables
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.host_filters import HostFilter
from _mcast_site.ingest.outputs.read import read

DATAGRAM = Packet(
    protocol=17,
    source=IPv4Address("10.0.0.2"),
    destination=IPv4Address("10.0.0.1"),
    source_port=5405,
    destination_port=5405,
    interface="vmbr0",
)


def table(rule, elements="", name="inet host"):
    listed = f"\t\telements = {{ {elements} }}\n" if elements else ""
    return (
        f"table {name} {{\n\tmap ports {{\n\t\ttype ifname : verdict\n{listed}\t}}\n\n"
        "\tchain closed {\n\t\tdrop\n\t}\n\n"
        f"\tchain first {{\n\t\ttype filter hook input priority filter - 1; policy accept;\n"
        f"\t\t{rule}\n\t}}\n}}\n"
    )


@pytest.mark.parametrize(
    ("rule", "elements", "passes"),
    [
        ("iifname vmap @ports", "", True),
        ("iifname vmap @ports", '"vnet1" : jump closed', True),
        ("iifname vmap @ports", '"vnet1" : accept,\n\t\t\t     "vmbr0" : goto closed', False),
        ("iifname vmap @ports", '"vmbr0" counter packets 1 bytes 9 : drop', False),
        ("iifname vmap @ports", '"vmbr0" timeout 1h : drop', False),
        ("meta sdifname vmap @ports", '"vmbr0" : drop', None),
        ("ct state established | new drop", "", False),
        ('ct helper "ftp" drop', "", True),
    ],
)
def test_verdict_maps_and_conntrack_matches_decide_the_outcome(rule, elements, passes):
    assert outcome(Ruleset(nft_tables(table(rule, elements))), DATAGRAM).passes is passes


@pytest.mark.parametrize(("port", "is_reported"), [("tap100i0", False), ("eno1", True)])
def test_bridge_rules_are_reported_unless_only_guests_reach_them(port, is_reported):
    guests = table("iifname vmap @ports", f'"{port}" : goto closed', "bridge proxmox-firewall-guests")
    parsed = read(table("iifname vmap @ports") + guests)
    assert not parsed.unknown
    assert any(gap.kind is GapKind.IF_MATCHED for gap in parsed.gaps) is is_reported


def test_a_padded_rule_with_counters_is_cited_by_its_line():
    parsed = read("*filter\n:INPUT  ACCEPT [0:0] \n[9:900] -A     INPUT -p igmp -j DROP\nCOMMIT\n")
    assert not parsed.unknown
    assert {fact.at.line for fact in parsed.facts if isinstance(fact, HostFilter)} == {3}
