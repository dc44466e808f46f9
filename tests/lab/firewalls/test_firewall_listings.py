"""Every listing format of a ruleset gives the kernel's verdict, in the diagnosis and in the importer."""

import shutil
import subprocess
from dataclasses import replace
from ipaddress import ip_address, ip_interface

import pytest

from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.net.protocols.firewall.host import HostFirewall
from _mcast.net.protocols.firewall.outcomes import Extent
from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast.plan.settings.firewall import read_rules
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.firewall.flows import DEFAULT_FLOWS
from _mcast_site.diagnosis.topics.firewall.host_firewall import host_firewalls
from _mcast_site.facts.host_filters import Filtered
from _mcast_site.facts.snooping import Family
from _mcast_site.ingest.draft.firewall.node_rules import firewall_assumptions, with_firewalls
from _mcast_site.ingest.draft.model import DraftNode
from _mcast_site.ingest.draft.outputs import outputs
from _mcast_site.ingest.outputs.base.text import numbered_lines
from _mcast_site.ingest.outputs.read import read
from tests.lab.firewall_stage import OWN, firewall_stage

pytestmark = [
    pytest.mark.lab,
    pytest.mark.xdist_group("firewall listings"),
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("iptables", "nft"))), reason="needs iptables and nftables installed"
    ),
]
TABLES = ("raw", "mangle", "filter")
FORMATS = {
    "save": ["iptables-save -c"],
    "save of both versions": ["iptables-save; ip6tables-save"],
    "-S": [f"iptables -t {table} -S" for table in TABLES] + ["ip6tables -S"],
    "-S in a loop": [f"for table in {' '.join(TABLES)}; do iptables -t $table -S; done"],
    "-nvL": [f"iptables -t {table} -nvL" for table in TABLES] + ["ip6tables -nvL"],
    "nft": ["nft list ruleset"],
    "-S and nft": ["iptables -S", "nft list ruleset"],
}
DEFAULTS = DEFAULT_FLOWS[Family.IGMP]
INCOMING = replace(DEFAULTS[Filtered.MULTICAST], source="10.0.0.1", destination="239.192.0.1")
FLOWS = [
    replace(flow, interface="eth0", size=88)
    for flow in (
        replace(DEFAULTS[Filtered.IGMP], source="10.0.0.1"),
        replace(DEFAULTS[Filtered.REPORTS], source="10.0.0.2"),
        INCOMING,
        replace(INCOMING, destination="10.0.0.2", destination_port=5406),
        replace(INCOMING, is_outgoing=True, source="10.0.0.2"),
    )
]


@pytest.fixture(scope="module")
def stage():
    with firewall_stage() as made:
        yield made


def run(stage, command):
    with inside(stage._fabric.host_fd(OWN)):
        return subprocess.run(
            ["sh", "-ec", command], check=True, capture_output=True, text=True, timeout=30
        ).stdout


def packet_of(flow):
    return Direction.OUT if flow.is_outgoing else Direction.IN, Packet(
        protocol=2 if flow.protocol == "igmp" else 17,
        source=ip_address(flow.source),
        destination=ip_address(flow.destination),
        source_port=flow.source_port,
        destination_port=flow.destination_port,
        message_type=flow.message_type,
        size=flow.size,
    )


def kernel_verdicts(stage):
    return [stage.passed(direction, [packet])[0] for direction, packet in map(packet_of, FLOWS)]


def diagnosed_verdicts(text):
    parsed = read(text)
    assert parsed.unknown == ()
    drops = map(host_firewalls(FactIndex(parsed.facts))[OWN].drop, FLOWS)
    return [True if drop is None else False if drop.extent is Extent.ALL else None for drop in drops]


def imported_verdicts(text):
    """Return the verdicts of the imported scenario, and the assumptions of the import."""
    given = (
        [DraftNode(name=OWN, on="sw1", address="10.0.0.2")],
        outputs(numbered_lines(text), "paste").evidence.rules,
    )
    (node,), _ = with_firewalls(*given, {OWN: "eth0"})
    commands = [command for tool, rules in node.firewall.items() for command in read_rules(tool, rules)]
    firewall = HostFirewall.of(commands, [ip_interface("10.0.0.2/24")])
    verdicts = [firewall is None or firewall.evaluate(*packet_of(flow)).passes for flow in FLOWS]
    return verdicts, list(firewall_assumptions(*given, {OWN: "eth0"}, bridged=()))


def transcript(stage, commands):
    return "".join(f"root@{OWN}:~# {command}\n{run(stage, command)}" for command in commands)


@pytest.mark.parametrize(
    "rules",
    [
        "iptables -P INPUT DROP; iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -p udp -j ACCEPT",
        "iptables -t raw -A PREROUTING -p igmp -j DROP; iptables -t mangle -A POSTROUTING -p udp -j DROP",
        "ip6tables -P INPUT DROP; iptables -A OUTPUT -o eth0 -p igmp -j DROP",
        """iptables -N peers
        iptables -A peers -s 10.0.0.0/30 -p udp -m multiport ! --dports 53,5406 -j RETURN
        iptables -A peers -p esp -j ACCEPT
        iptables -A peers -j REJECT
        iptables -A INPUT -i eth+ -g peers""",
        "iptables -A INPUT ! -i eth1 -d 224.0.0.0/4 -m comment --comment 'not for fe80:: {' -j DROP",
    ],
    ids=["policy", "raw and mangle", "IPv6 rules", "user chain", "negation and comment"],
)
def test_all_listing_formats_give_the_verdicts_of_the_kernel(stage, rules):
    check_formats(stage, rules, FORMATS)


def test_numeric_nft_listing_gives_the_verdicts_of_the_kernel(stage):
    rules = """nft '
    add table inet t
    add chain inet t c { type filter hook input priority 0; }
    add rule inet t c meta nfproto ipv4 meta pkttype multicast ct state new udp dport 5405 drop
    add rule inet t c meta protocol ip fib daddr type local drop'"""
    check_formats(stage, rules, {"names": ["nft list ruleset"], "numbers": ["nft -n list ruleset"]})


def check_formats(stage, rules, formats):
    stage.set_rules(())
    run(stage, rules)
    expected = kernel_verdicts(stage)
    assert set(expected) == {True, False}
    for name, commands in formats.items():
        text = transcript(stage, commands)
        assert diagnosed_verdicts(text) == expected, name
        assert imported_verdicts(text) == (expected, []), name
