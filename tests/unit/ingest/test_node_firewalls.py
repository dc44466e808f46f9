"""The complete firewall of a node results from the files and listings of all its tools."""

from ipaddress import ip_address, ip_interface

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.config.linux_commands import check_command
from _mcast.net.protocols.firewall.packet import ICMP, TCP, UDP, ConntrackState, Direction, Packet
from _mcast.scenario.sections.firewall import Firewall
from _mcast_site.emit.hosts import _of_firewall
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.node_firewalls.compiler import compile_node_firewall
from _mcast_site.ingest.node_firewalls.firewall import removal_commands
from _mcast_site.ingest.node_firewalls.selection import SiteFirewalls
from tests.unit.ingest.cluster_files import CLUSTER

PROFILE = "[connection]\nid=eno1\ntype=ethernet\n{}[ipv4]\nmethod=manual\naddress1=10.1.0.1/24\n"
PROFILE_PATH = "n1/etc/NetworkManager/system-connections/eno1.nmconnection"
ENABLED = "[OPTIONS]\nenable: 1\n"
FIREWALLD = "n1/etc/firewalld"
PUBLIC = f"{FIREWALLD}/zones/public.xml"
NFT = "table inet own {\n chain in {\n  type filter hook input priority 0;\n  tcp dport 22 drop\n }\n}\n"
LISTING = (
    "*filter\n:INPUT ACCEPT [0:0]\n:PVEFW-INPUT - [0:0]\n-A INPUT -p tcp --dport 81 -j DROP\n"
    "-A INPUT -j PVEFW-INPUT\n-A PVEFW-INPUT -p tcp --dport 22 -j DROP\nCOMMIT\n"
)


@pytest.fixture
def load(tmp_path_factory):
    def run(files):
        root = tmp_path_factory.mktemp("site")
        for name, text in ({"corosync.conf": CLUSTER, PROFILE_PATH: PROFILE.format("")} | files).items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text, encoding="utf-8")
        return load_site([root])

    return run


def firewall_of(site, **options):
    found = SiteFirewalls(site, ["n1", "n2"], **options)
    firewall = compile_node_firewall(
        found.shared,
        found.of("n1"),
        node="n1",
        host=site.hosts[0].device,
        cluster=site.cluster,
        management=ip_interface("10.1.0.1/24"),
    )
    for command in firewall.commands:
        check_command(command)
    return firewall


def decide(firewall, port, protocol=TCP, source="10.1.0.2", to="10.1.0.1", interface="eno1", **fields):
    packet = Packet(
        protocol=protocol,
        source=ip_address(source),
        destination=ip_address(to),
        source_port=40000,
        destination_port=port,
        interface=interface,
        **fields,
    )
    return firewall.decide(Direction.IN, packet)


@pytest.mark.parametrize(
    ("text", "packet", "passes"),
    [
        ("", {"port": 22}, True),
        ("", {"port": 22, "source": "10.2.0.2"}, False),
        ("[ALIASES]\nlocal_network 10.2.0.0/24\n", {"port": 22}, False),
        ("[IPSET management]\n10.9.0.0/24\n", {"port": 8006, "source": "10.9.0.9"}, True),
        ("[IPSET management]\n!10.1.0.2\n", {"port": 22}, False),
        ("[IPSET management]\n[RULES]\nIN ACCEPT -source +management -p tcp -dport 81\n", {"port": 81}, True),
        ("", {"port": 5405, "protocol": UDP}, True),
        ("", {"port": 5405, "protocol": UDP, "source": "10.2.0.2"}, False),
        ("", {"port": 5406, "protocol": UDP, "source": "10.2.0.2", "to": "10.2.0.1"}, False),
        ("[RULES]\nIN DROP\n", {"port": 5406, "protocol": UDP, "state": ConntrackState.ESTABLISHED}, True),
        ("", {"port": 6789}, False),
        ("", {"port": 6789, "interface": "lo"}, True),
        ("[RULES]\nIN Ceph(ACCEPT)\n", {"port": 6789}, True),
        ("[RULES]\nIN Ceph(ACCEPT) -i eno2\n", {"port": 6789}, False),
        ("[RULES]\nIN Ceph(ACCEPT) -i eno2\n", {"port": 6789, "interface": ""}, None),
        ("[RULES]\nIN Ceph(ACCEPT) -source +sdn/a-all\n", {"port": 6789}, None),
    ],
)
def test_proxmox_firewall_has_the_default_rules_of_its_node(load, text, packet, passes):
    assert decide(firewall_of(load({"cluster.fw": ENABLED + text})), **packet).passes is passes


def rich(body, attributes=""):
    return f'<rule family="ipv4" {attributes}>{body}</rule>'


SSH, PEER = '<service name="ssh"/>', '<source address="10.1.0.2"/>'


@pytest.mark.parametrize(
    ("body", "packet", "passes"),
    [
        ('<service name="high-availability"/>', {"port": 5406, "protocol": UDP}, True),
        (SSH, {"port": 5405, "protocol": UDP}, False),
        (SSH, {"port": 5405, "protocol": UDP, "state": ConntrackState.ESTABLISHED}, True),
        ('<service name="unheard-of"/>', {"port": 22}, None),
        (f"{SSH}<novelty/>", {"port": 22}, None),
        ('<port port="20-23" protocol="tcp"/>', {"port": 22}, True),
        ('<source-port port="40000" protocol="tcp"/>', {"port": 22}, True),
        ('<protocol value="vrrp"/>', {"port": None, "protocol": 112}, True),
        ("", {"port": None, "protocol": ICMP, "message_type": 8}, True),
        ('<icmp-block name="echo-request"/>', {"port": None, "protocol": ICMP, "message_type": 8}, False),
        (SSH + rich(f"{PEER}<reject/>"), {"port": 22}, False),
        (SSH + rich(f"{PEER}<reject/>", 'priority="1"'), {"port": 22}, True),
        (rich(f"{PEER}<drop/>") + rich(f"{SSH}<accept/>", 'priority="-1"'), {"port": 22}, True),
        (rich(f'<source address="10.1.0.2" invert="True"/>{SSH}<accept/>'), {"port": 22}, False),
        (rich(f'{SSH}<log prefix="x"/>'), {"port": 22}, False),
        (f'{SSH}<forward-port port="22" protocol="tcp" to-port="23"/>', {"port": 22}, None),
    ],
)
def test_firewalld_zone_is_evaluated(load, body, packet, passes):
    assert decide(firewall_of(load({PUBLIC: f"<zone>{body}</zone>"})), **packet).passes is passes


@pytest.mark.parametrize(
    ("files", "passes"),
    [
        ({f"{FIREWALLD}/firewalld.conf": "DefaultZone=trusted\n"}, True),
        ({f"{FIREWALLD}/firewalld.conf": "DefaultZone=missing\n"}, None),
        ({PROFILE_PATH: PROFILE.format("zone=trusted\n")}, True),
        ({f"{FIREWALLD}/zones/a.xml": '<zone target="ACCEPT"><interface name="eno1"/></zone>'}, True),
        ({f"{FIREWALLD}/zones/a.xml": '<zone target="ACCEPT"><interface name="eno2"/></zone>'}, False),
        ({f"{FIREWALLD}/zones/a.xml": f'<zone target="ACCEPT">{PEER}</zone>'}, True),
        ({f"{FIREWALLD}/services/ssh.xml": '<service><port port="81" protocol="tcp"/></service>'}, True),
        ({f"{FIREWALLD}/direct.xml": "<direct><rule/></direct>"}, None),
        ({PUBLIC: '<!DOCTYPE zone [<!ENTITY a "ACCEPT">]><zone target="&a;"/>'}, None),
    ],
)
def test_firewalld_selects_the_zone_and_the_service(load, files, passes):
    site = load({PUBLIC: f"<zone>{SSH}</zone>"} | files)
    assert decide(firewall_of(site), 81).passes is passes
    assert AssumptionCode.FILE_NOT_READ not in {assumption.code for assumption in site.assumptions}


def test_every_tool_must_accept_a_packet_and_the_decision_names_the_rule(load):
    firewall = firewall_of(load({"cluster.fw": ENABLED, "n1/etc/nftables.conf": NFT}))
    decisions = [decide(firewall, port) for port in (22, 81, 8006)]
    assert [(found.passes, found.file.rpartition("/")[2], found.line) for found in decisions] == [
        (False, "nftables.conf", 4),
        (False, "cluster.fw", 2),
        (True, "", 0),
    ]


def test_included_rules_make_every_decision_unknown(load):
    firewall = firewall_of(load({"n1/etc/nftables.conf": f'{NFT}include "/etc/more.nft"\n'}))
    assert decide(firewall, 81).passes is None


@pytest.mark.parametrize(
    ("prefer_files", "expected"), [(False, [False, False, True]), (True, [True, False, False])]
)
def test_listing_supersedes_the_files_of_its_tool(load, prefer_files, expected):
    site = load({"cluster.fw": ENABLED + "[RULES]\nIN ACCEPT -p tcp -dport 81\n", "n1.iptables": LISTING})
    firewall = firewall_of(site, prefer_files=prefer_files)
    assert [decide(firewall, port).passes for port in (22, 81, 82)] == expected


def test_files_are_equal_by_content_and_unassigned_input_is_reported(load):
    files = {"n1.nft": NFT, "n2.nft": NFT, "other.nft": NFT, "n2/etc/ufw/user.rules": "x"}
    found = SiteFirewalls(load(files), ["n1", "n2", "n3"])
    assert len({found.of("n1"), found.of("n2")}) == 1
    assert (found.of("n1").tool, found.of("n3"), found.shared) == ("nft", None, None)
    assert {entry.file.rpartition("/")[2] for entry in found.unassigned} == {"other.nft", "ufw"}


def test_removal_deletes_only_the_tables_that_the_new_firewall_lacks(load):
    both = firewall_of(load({"cluster.fw": ENABLED, "n1.nft": NFT}))
    proxmox = firewall_of(load({"cluster.fw": ENABLED}))
    empty = firewall_of(load({"cluster.fw": "[OPTIONS]\nenable: 0\n"}))
    assert not empty.commands
    assert not removal_commands(proxmox, both)
    assert [command.argv[0] for command in removal_commands(both, proxmox)] == ["nft"]
    assert len(removal_commands(both, empty)) == len(both.commands) == 3


def test_fix_for_imported_firewalld_files_uses_firewall_cmd(load):
    (rules,) = load({PUBLIC: "<zone/>"}).evidence.rules
    old = ["\n".join(rules.lines)]
    new = [*old, "-I INPUT -p udp --dport 5405 -j ACCEPT"]
    (step,) = _of_firewall(*(Firewall.model_validate({"iptables": texts}) for texts in (old, new)))
    assert step.lines[0].startswith("firewall-cmd ")
    assert "port=5405 protocol=udp" in step.lines[0]


@pytest.mark.parametrize(
    ("text", "direction", "protocol", "port", "passes_with_nftables"),
    [
        ("policy_out: DROP", Direction.OUT, UDP, 5405, False),
        ("policy_out: DROP", Direction.OUT, TCP, 22, False),
        ("[RULES]\nIN DROP", Direction.IN, UDP, 5412, True),
        ("[RULES]\nIN DROP", Direction.IN, TCP, 22, True),
        ("[RULES]\nIN ACCEPT", Direction.IN, TCP, 445, False),
        ("[IPSET blacklist]\n10.1.0.2", Direction.IN, UDP, 5405, True),
        ("", Direction.IN, TCP, 60000, False),
    ],
)
def test_default_rules_of_the_two_proxmox_firewalls_differ(
    load, text, direction, protocol, port, passes_with_nftables
):
    own, peer = ip_address("10.1.0.1"), ip_address("10.1.0.2")
    source, destination = (own, peer) if direction is Direction.OUT else (peer, own)
    packet = Packet(
        protocol=protocol,
        source=source,
        destination=destination,
        source_port=40000,
        destination_port=port,
        interface="eno1",
    )
    for option, passes in ((1, passes_with_nftables), (0, not passes_with_nftables)):
        site = load({"cluster.fw": f"{ENABLED}{text}\n", "n1/host.fw": f"[OPTIONS]\nnftables: {option}\n"})
        assert firewall_of(site).decide(direction, packet).passes is passes


@pytest.mark.parametrize(("ports", "passes"), [(["bond0"], False), (["bond0", "eno3"], None), ([], True)])
def test_bridge_table_drops_only_packets_that_must_use_a_matching_port(load, ports, passes):
    rules = NFT.replace("inet", "bridge").replace("tcp", 'iifname "bond0" tcp')
    firewall = firewall_of(load({"n1/etc/nftables.conf": rules}))
    source, destination = ip_address("10.1.0.2"), ip_address("10.1.0.1")
    packet = Packet(
        protocol=TCP, source=source, destination=destination, destination_port=22, interface="br0"
    )
    assert firewall.decide(Direction.IN, packet, ports).passes is passes
