"""The commands that repair a running host become patches of the files that it loads at boot."""

from pathlib import Path

import pytest

from _mcast.secrets import redact_file
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.configs.linux.firewalld_files import ConfigFile, find_syntax_error
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, HostCommands, ManualEdit, SiteChange, SiteEdit
from _mcast_site.model.patches import apply_hunks, find_hunks, format_patch, parse_patch

INTERFACES = """auto eno1
iface eno1 inet manual

auto bond0
iface bond0 inet manual
\tbond-slaves eno1
\tbond-mode 1

auto vmbr0
iface vmbr0 inet manual
\tbridge-ports bond0
\tbridge-vlan-aware yes
\tbridge-vids 11

auto vmbr0.11
iface vmbr0.11 inet static
\taddress 10.0.0.22
\tnetmask 255.255.255.252
"""
NETPLAN = """network:
  version: 2
  ethernets:
    eno1: {}
  vlans:
    cluster:
      id: 11
      link: eno1
      addresses: [10.0.0.22/24]
"""
KEYFILE = """[connection]
id=br0
type=bridge
interface-name=br0

[ipv4]
address1=10.0.0.22/24
method=manual
"""
IFCFG = "DEVICE=em1\nONBOOT=yes\nBOOTPROTO=none\nIPADDR=10.0.0.22\nPREFIX=24\n"
NETWORKD = "[Match]\nName=eno1\n\n[Network]\nAddress=10.0.0.22/24\n"
IPTABLES = (
    "*filter\n:INPUT DROP [0:0]\n:OUTPUT DROP [0:0]\n:FORWARD DROP [0:0]\n-A INPUT -p udp -j DROP\nCOMMIT\n"
)
NFT = "table inet filter {\n\tchain input {\n\t\ttype filter hook input priority 0; policy drop;\n\t}\n}\n"
ZONE = '<zone>\n  <interface name="eno1"/>\n</zone>\n'
COROSYNC = """totem {
  version: 2
  config_version: 4
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.0.0.12
  }
}
"""
FILES = {
    "ifupdown": ("network/interfaces", INTERFACES),
    "netplan": ("netplan/50.yaml", NETPLAN),
    "keyfile": ("NetworkManager/system-connections/br0.nmconnection", KEYFILE),
    "ifcfg": ("sysconfig/network-scripts/ifcfg-em1", IFCFG),
    "networkd": ("systemd/network/10-eno1.network", NETWORKD),
    "iptables": ("iptables/rules.v4", IPTABLES),
    "nft": ("nftables.conf", NFT),
    "firewalld": ("firewalld/zones/public.xml", ZONE),
    "proxmox": ("pve/firewall/cluster.fw", "[OPTIONS]\nenable: 1\n"),
    "corosync": ("corosync/corosync.conf", COROSYNC),
}
ROUTE = "ip route add 10.1.0.0/24 via 10.0.0.21"


def applied(folder: Path, kind: str, edit: SiteEdit) -> SiteChange:
    for name, text in (("hosts", "10.0.0.12 n1\n"), FILES[kind]):
        path = folder / "n1/etc" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return apply_change(SiteChange(edits=(edit,)), load_site([folder]))


def changed_lines(change: SiteChange) -> list[str]:
    assert change.obstacles == ()
    lines = []
    for edit in change.edits:
        if isinstance(edit, FilePatch):
            diff = format_patch("", edit.hunks).splitlines()[2:]
            lines += [line[0] + line[1:].strip() for line in diff if line[0] != "@" and line[1:].strip()]
    return lines


@pytest.mark.parametrize(
    ("kind", "commands", "expected"),
    [
        (
            "ifupdown",
            "ip address add 10.0.0.12/24 dev vmbr0.11",
            "-address 10.0.0.22|-netmask 255.255.255.252|+address 10.0.0.12|+netmask 255.255.255.0",
        ),
        (
            "ifupdown",
            "ip link set dev vmbr0.11 type vlan id 10",
            "-auto vmbr0.11|-iface vmbr0.11 inet static|+auto vmbr0.10|+iface vmbr0.10 inet static",
        ),
        (
            "ifupdown",
            "ip link add link bond0 name bond0.20 type vlan id 20;ip address add 10.2.0.12/24 dev bond0.20",
            "+auto bond0.20|+iface bond0.20 inet static|+address 10.2.0.12/24",
        ),
        ("ifupdown", "ip link set dev bond0 type bond mode 802.3ad", "-bond-mode 1|+bond-mode 802.3ad"),
        ("ifupdown", "ip link set dev bond0 mtu 9000;ip link set dev vmbr0 mtu 9000", "+mtu 9000|+mtu 9000"),
        ("ifupdown", "bridge vlan add dev bond0 vid 10", "-bridge-vids 11|+bridge-vids 11 10"),
        ("ifupdown", ROUTE, "+post-up ip route replace 10.1.0.0/24 via 10.0.0.21"),
        (
            "ifupdown",
            "ip link set dev vmbr0 type bridge mcast_snooping 0",
            "+post-up echo 0 > /sys/class/net/$IFACE/bridge/multicast_snooping",
        ),
        ("netplan", "ip link set dev cluster type vlan id 10", "-id: 11|+id: 10"),
        ("netplan", "ip link set dev eno1 mtu 9000", "-eno1: {}|+eno1:|+mtu: 9000"),
        ("netplan", ROUTE, "+routes:|+- to: 10.1.0.0/24|+via: 10.0.0.21"),
        ("keyfile", ROUTE, "+route1=10.1.0.0/24,10.0.0.21"),
        ("keyfile", "ip link set dev br0 type bridge mcast_querier 1", "+[bridge]|+multicast-querier=true"),
        ("ifcfg", "ip route add default via 10.0.0.1 dev em1", "+GATEWAY=10.0.0.1"),
        ("networkd", "ip link set dev eno1 mtu 9000", "+[Link]|+MTUBytes=9000"),
        ("iptables", "iptables -I INPUT -p igmp -j ACCEPT", "+-A INPUT -p igmp -j ACCEPT"),
        ("nft", "nft insert rule inet filter input udp dport 5405 accept", "+udp dport 5405 accept"),
        ("firewalld", "firewall-cmd --add-port=5405/udp", '+<port port="5405" protocol="udp"/>'),
        (
            "firewalld",
            "firewall-cmd --add-rich-rule='rule priority=-1 protocol value=igmp accept'",
            '+<rule priority="-1"><protocol value="igmp"/><accept/></rule>',
        ),
        (
            "firewalld",
            "firewall-cmd --zone=trusted --change-interface=eno1",
            (
                '-<interface name="eno1"/>|+<?xml version="1.0" encoding="utf-8"?>|+<zone target="ACCEPT">'
                '|+<interface name="eno1"/>|+</zone>'
            ),
        ),
        (
            "proxmox",
            "pvesh create /nodes/n1/firewall/rules --type in --action ACCEPT --proto udp --dport 5405",
            "+[RULES]|+IN ACCEPT -p udp -dport 5405",
        ),
    ],
)
def test_host_commands_become_minimal_patches(
    tmp_path: Path, kind: str, commands: str, expected: str
) -> None:
    change = applied(tmp_path, kind, HostCommands(device="n1", commands=tuple(commands.split(";"))))
    assert changed_lines(change) == expected.split("|")


def test_rule_for_an_empty_chain_follows_all_declarations(tmp_path: Path) -> None:
    change = applied(
        tmp_path, "iptables", HostCommands(device="n1", commands=("iptables -I OUTPUT -j ACCEPT",))
    )
    assert apply_hunks(IPTABLES, change.edits[-1].hunks).splitlines()[4] == "-A OUTPUT -j ACCEPT"


def test_cluster_setting_raises_the_config_version(tmp_path: Path) -> None:
    edit = ManualEdit(device="the cluster", text="netmtu", excerpt=("totem {", "  netmtu: 1400", "}"))
    lines = changed_lines(applied(tmp_path, "corosync", edit))
    assert lines == ["+netmtu: 1400", "-config_version: 4", "+config_version: 5"]


@pytest.mark.parametrize(
    ("kind", "command"),
    [
        ("ifupdown", "tc qdisc del dev eno1 root"),
        ("ifupdown", "ip link set dev eno1 mtu 1500"),
        ("ifupdown", "ip route del 10.9.0.0/24 via 10.0.0.21"),
        ("ifupdown", "iptables -I INPUT -p igmp -j ACCEPT"),
        ("iptables", "iptables -I PVEFW-HOST-IN -j ACCEPT"),
        ("ifcfg", ROUTE),
    ],
)
def test_change_without_a_file_setting_cannot_be_written(tmp_path: Path, kind: str, command: str) -> None:
    change = applied(tmp_path, kind, HostCommands(device="n1", commands=(command,)))
    assert change.obstacles
    assert not any(isinstance(edit, FilePatch) for edit in change.edits)


@pytest.mark.parametrize("new", ["", "a\nb\nc\n", "x\na\nc\ny\n", "a\n-b\n+c\n@@\n", "b\n"])
def test_patch_survives_formatting(new: str) -> None:
    old = "a\nb\nc\n"
    assert apply_hunks(old, parse_patch(format_patch("f", find_hunks(old, new)))) == new


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("/etc/nftables.conf", '#!/usr/sbin/nft -f\n#hunter2\nlog prefix "hunter2" accept #hunter2\n'),
        ("/etc/iptables/rules.v4", '# hunter2\n-A INPUT -m comment --comment "hunter2" -j ACCEPT\n'),
        (
            "/etc/firewalld/zones/a.xml",
            "<zone><!-- a\nhunter2 -->\n<description>hunter2</description></zone>",
        ),
        ("/etc/firewalld/zones/a.xml", '<rule><log prefix="hunter2"/><accept/></rule>'),
    ],
)
def test_collected_firewall_files_keep_their_lines_but_no_free_text(path: str, text: str) -> None:
    redacted = redact_file(path, text)
    assert "hunter2" not in redacted
    # The steps of a runbook recognise the lines that differ from the node's file by this marker.
    for before, after in zip(text.split("\n"), redacted.split("\n"), strict=True):
        assert before == after or "<hidden>" in after
    if path.endswith(".xml"):
        assert find_syntax_error(ConfigFile("zones/a.xml", path, redacted)) is None
    assert redacted.lower().count("accept") == text.lower().count("accept")
