"""The table of effects distinguishes the harmless statements of a feature from its harmful statements."""

import pytest

from _mcast_site.ingest.configs.base.classify import is_negated, rule_for
from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.configs.base.line_rules import Effect

STATEMENTS = {
    Effect.NONE: (
        "interface Vxlan1 > description leaf1",
        "vrf context management > ip route 0.0.0.0/0 192.0.2.1",
        "bsd-username admin secret x",
        "support-assist > enable all",
        "ftp-server enable",
        "management ssh > shutdown",
        "/lcd > enabled=no > enabled=no",
    ),
    Effect.TUNES: (
        "interface Ethernet1 > link debounce time 100",
        "/interface bonding > name=b > up-delay=200ms",
        "interface Ethernet1 > ptp announce interval 0",
        "interface Vlan10 > hsrp 1 > priority 110",
        "monitor session 1 > source interface Ethernet1/9 both",
        "router bgp 65001 > neighbor SPINES bfd",
        "spanning-tree vlan 10 priority 4096",
        "/interface wifi > name=wifi1 > channel.frequency=5180",
        "/ip dhcp-server lease > server=lan > address=192.0.2.7",
        "/tool netwatch > host=192.0.2.1 > host=192.0.2.1",
    ),
    Effect.ENABLES: (
        "udld enable",
        "interface Vlan10 > hsrp 1 > ip 192.0.2.1",
        "ip virtual-router mac-address 00:1c:73:00:00:99",
        "router bgp 65001 > vlan 10 > redistribute learned",
    ),
    Effect.SERVES: ("vrf context red > ip route 0.0.0.0/0 192.0.2.1", "/ip firewall nat > x > chain=srcnat"),
    Effect.ROUTES: (
        "router bgp 65001 > vrf red > neighbor 192.0.2.1 update-source lo0",
        "key chain k > key 1",
    ),
    Effect.RESTRICTS: (
        "interface nve1 > member vni 10010 > shutdown",
        "interface Ethernet1 > tx-queue 3 > shape rate 1 percent",
        "monitor session 1 > destination interface Ethernet1/9",
        "router bgp 65001 > neighbor 192.0.2.1 shutdown",
        "/ip settings > ip-forward=no > ip-forward=no",
    ),
    Effect.LIMITS: ("interface Gi1/0/1 > ipv6 snooping", "line vty 0 4 > ip dhcp snooping"),
    Effect.INTERRUPTS: (
        "interface Ethernet1 > link debounce time 5000",
        "interfaces ge-0/0/1 hold-time up 60000",
        "mlag configuration > reload-delay mlag 300",
        "ip vrf management > interface management",
        "udld port aggressive",
        "/interface bonding > name=b > up-delay=30s",
        "router bgp 65001 > vrf red > neighbor 192.0.2.1 password 7 x",
        "interface defaults > ethernet > shutdown",
        "interface Gi1/0/1 > spanning-tree portfast network",
        "mac security > profile p > key 01 7 x",
        "mlag configuration > peer-link Port-Channel9",
        "scheduler job name nightly",
        "switchport default mode routed",
        "system default switchport shutdown",
        "/interface wifi > name=wifi1 > configuration.ssid=office",
        "/tool netwatch > host=192.0.2.1 > down-script=failover",
    ),
}
"""Statements by effect. Each statement follows the lines that open its blocks."""


@pytest.mark.parametrize("effect", STATEMENTS, ids=lambda effect: effect.name)
def test_statements_have_the_expected_effect(effect):
    for statement in STATEMENTS[effect]:
        *context, text = statement.split(" > ")
        assert rule_for(Clause(tuple(context), text)).effect is effect, statement


@pytest.mark.parametrize(("value", "expected"), [("yes", True), ("no", False)])
def test_properties_of_a_disabled_routeros_item_are_negated(value, expected):
    assert is_negated(Clause(("/ip dhcp-server", f"numbers=0 disabled={value}"), "numbers=0")) is expected
