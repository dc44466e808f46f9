"""The packets of the needs that only the old firewall of a host drops."""

import pytest

from _mcast.net.protocols.firewall.packet import IGMP, TCP, UDP
from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.hooks.firewalls import HookedFirewall, loaded_rules, opened_packets
from _mcast_site.changes.needs.versions import resolve_versions
from support.sites.editing import write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import WITHOUT_SWITCH, archive
from tests.unit.changes.needs.three_nodes import SECOND_LINK, firewall, interfaces, remove, transport

PROTOCOLS = {IGMP: "igmp", TCP: "tcp", UDP: "udp"}


def describe(flow) -> str:
    """Return a line such as "in eno1 udp 10.0.10.11 > 10.0.10.13"."""
    packet = flow.packet
    direction = "bridged" if flow.is_bridged else flow.direction.name.lower()
    protocol = PROTOCOLS[packet.protocol]
    return f"{direction} {packet.interface} {protocol} {packet.source} > {packet.destination}"


def opened(cluster, old, new, host: str = "n3") -> set[str]:
    """Describe the opened packets. NEW is ``new``, and does not inherit the edits of OLD."""
    sites = [cluster.site([WITHOUT_SWITCH, *edits]) for edits in (old, new)]
    return set(map(describe, opened_packets(*resolve_versions(sites).states, host, traced_routes)))


DROPS_UDP = firewall("n3", input="meta l4proto udp drop")
DROPS_N1 = firewall("n3", input="ip saddr 10.0.10.11 meta l4proto udp drop")
MAY_DROP_N1 = firewall("n3", input="ip saddr 10.0.10.11 meta l4proto udp meta cpu 1 drop")
DROPS_OUTGOING = firewall("n3", output="ip daddr 10.0.10.11 meta l4proto udp drop")
SET_RULE = "-A INPUT -m set --match-set banned src -j DROP"
DROPS_SET = archive(
    "n3",
    {
        "iptables-save -c": f"*filter\n:INPUT ACCEPT [0:0]\n{SET_RULE}\nCOMMIT\n",
        "ipset save": "create banned hash:ip family inet\nadd banned 10.0.10.11\n",
    },
)
FROM_N1, FROM_N2 = (f"in eno1 udp 10.0.10.1{number} > 10.0.10.13" for number in (1, 2))


@pytest.mark.parametrize(
    ("old", "new", "packets"),
    [
        row("the host had no firewall", [], [DROPS_N1], set()),
        row("the firewall is unchanged", [DROPS_N1], [DROPS_N1], set()),
        row("the firewall is removed", [DROPS_UDP], [], {FROM_N1, FROM_N2}),
        row("one peer remains blocked", [DROPS_UDP], [DROPS_N1], {FROM_N2}),
        row("an IP set contains that peer", [DROPS_UDP], [DROPS_SET], {FROM_N2}),
        row("one peer may remain blocked", [DROPS_UDP], [MAY_DROP_N1], {FROM_N2}),
        row("the old rule may have matched", [MAY_DROP_N1], [], {FROM_N1}),
        row("the change only closes the firewall", [DROPS_N1], [DROPS_UDP], set()),
        row("outgoing packets", [DROPS_OUTGOING], [], {"out eno1 udp 10.0.10.13 > 10.0.10.11"}),
    ],
)
def test_packet_is_opened_if_only_the_new_firewall_certainly_passes_it(cached_cluster, old, new, packets):
    assert opened(cached_cluster, old, new) == packets


def test_packet_has_the_interface_of_its_own_host(cached_cluster):
    renamed = write(interfaces("n1"), "auto eth0\niface eth0 inet static\n address 10.0.10.11/24\n")
    assert opened(cached_cluster, [renamed, DROPS_N1], [renamed]) == {FROM_N1}


def test_opened_packet_has_the_title_of_its_need_and_the_addresses_of_its_host(cached_cluster):
    old, new = cached_cluster.versions(
        [SECOND_LINK, firewall("n3", input='iifname "eno2" meta l4proto udp drop')],
        [remove("n3/etc/nftables.conf")],
    ).states
    titles = {need.name: need.title for need, _, _ in traced_routes(new)}
    packets = opened_packets(old, new, "n3", traced_routes)
    assert set(packets.values()) == {titles["link1"]}
    assert {tuple(map(str, flow.own)) for flow in packets} == {("10.0.10.13/24", "10.0.20.13/24")}


def test_loaded_rules_contain_the_tables_of_all_tools(cached_cluster):
    rule = "-A INPUT -s 10.0.10.12 -p udp -j DROP"
    iptables = write("n3/etc/iptables/rules.v4", f"*filter\n:INPUT ACCEPT [0:0]\n{rule}\nCOMMIT\n")
    sites = [cached_cluster.site([WITHOUT_SWITCH, *edits]) for edits in ([DROPS_N1, iptables], [])]
    old, new = resolve_versions(sites).states
    flows = opened_packets(old, new, "n3", traced_routes)
    before, after = (HookedFirewall(loaded_rules(state.firewall("n3"))) for state in (old, new))
    results = {describe(flow): (before.passes(flow), after.passes(flow)) for flow in flows}
    assert results == {FROM_N1: (False, True), FROM_N2: (False, True)}


DROPS_IGMP = firewall("n3", input="ip protocol igmp drop")
IPV6_ADDRESS = write(
    interfaces("n3"),
    "auto eno2\niface eno2 inet static\n address 10.0.20.13/24\n"
    "auto eno1\niface eno1 inet static\n address 10.0.10.13/24\n"
    "iface eno1 inet6 static\n address 2001:db8::13/64\n",
)
MULTICAST = transport("udp")


def test_unicast_ring_needs_no_membership_messages(cached_cluster):
    assert opened(cached_cluster, [DROPS_IGMP], []) == set()


def test_multicast_ring_needs_the_queries_and_reports_on_its_interface(cached_cluster):
    rule = "meta l4proto { igmp, ipv6-icmp } drop"
    both = [MULTICAST, IPV6_ADDRESS]
    packets = opened(cached_cluster, [*both, firewall("n3", input=rule, output=rule)], both)
    assert {packet.partition(" >")[0] for packet in packets} == {
        "in eno1 igmp 0.0.0.0",
        "in eno1 igmp 10.0.10.11",
        "in eno1 igmp 10.0.10.12",
        "in eno1 igmp 10.0.10.13",
        "out eno1 igmp 10.0.10.13",
    }


def bridge(name: str, ports: str, address: str = "") -> str:
    method = f"static\n address {address}" if address else "manual"
    return f"auto {name}\niface {name} inet {method}\n bridge-ports {ports}\n"


def drops_forwarded(host: str, sender: str = "10.0.10.11"):
    return firewall(host, forward=f"ip saddr {sender} ip daddr 10.0.10.12 meta l4proto udp drop")


ONE_UPLINK = write(interfaces("n3"), bridge("vmbr0", "eno1", "10.0.10.13/24"))
TWO_UPLINKS = write(
    interfaces("n3"), bridge("vmbr0", "eno3", "10.0.30.13/24") + bridge("vmbr1", "eno1 eno2", "10.0.10.13/24")
)
HYPERVISOR = write(interfaces("hv"), bridge("br0", "eno1", "10.0.10.50/24") + bridge("br1", "eno2"))
N3_FORWARDS, HV_FORWARDS = drops_forwarded("n3"), drops_forwarded("hv")
N1_TO_N2 = "udp 10.0.10.11 > 10.0.10.12"


@pytest.mark.parametrize(
    ("host", "network", "old", "new", "bridges"),
    [
        row("a node with one uplink forwards nothing", "n3", [ONE_UPLINK], [N3_FORWARDS], [], []),
        row("a bridge joins two uplinks", "n3", [TWO_UPLINKS], [N3_FORWARDS], [], ["vmbr0", "vmbr1"]),
        row("a hypervisor may use any bridge", "hv", [HYPERVISOR], [HV_FORWARDS], [], ["br0", "br1"]),
        row(
            "the hypervisor still drops the packet",
            "hv",
            [HYPERVISOR],
            [HV_FORWARDS],
            [drops_forwarded("hv", "10.0.10.0/24")],
            [],
        ),
    ],
)
def test_host_may_bridge_the_packets_of_other_nodes(cached_cluster, host, network, old, new, bridges):
    packets = opened(cached_cluster, [*network, *old], [*network, *new], host)
    assert packets == {f"bridged {name} {N1_TO_N2}" for name in bridges}
