"""Everything that the collector can collect has a parser, or a stated reason why it has none."""

import json
import shlex
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from _mcast_site.collect import state
from _mcast_site.collect.archive import Collection, write_archive
from _mcast_site.collect.commands import LISTINGS, REPLICA_LISTINGS
from _mcast_site.collect.firewall import collect_firewall
from _mcast_site.collect.items import Item
from _mcast_site.collect.kernel_state import collect_kernel_state
from _mcast_site.collect.logs import LogLimits, _ends_of_boots, collect_logs
from _mcast_site.facts.gaps import GapKind
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.outputs.base.commands import normalise_command
from _mcast_site.ingest.outputs.read import read
from _mcast_site.replica.kernel_state.hosts import Snapshots
from _mcast_site.replica.kernel_state.listings import Recording
from tests.recordings import extract
from tests.unit.collect.fake_node import make_node

NOW = datetime(2026, 12, 30, 13, tzinfo=UTC)
IPTABLES = "*filter\n:INPUT ACCEPT [0:0]\nCOMMIT\n"
EBTABLES = "*filter\n:INPUT ACCEPT\n"
OUTPUTS = {
    "state/boot-scripts.txt": "/etc/rc.local 0: route\n",
    "commands/ethtool-eno2.txt": "Settings for eno2:\n\tSpeed: 1000Mb/s\n\tLink detected: yes\n",
    "commands/ethtool-statistics-eno2.txt": "NIC statistics:\n     rx_packets: 9\n     rx_crc_errors: 0\n",
    "commands/ethtool-driver-eno2.txt": "driver: igb\nversion: 6.1.0\nbus-info: 0000:05:00.0\n",
    "commands/ip-mroute.txt": "(10.10.10.2,239.1.1.1)  Iif: eno2  Oifs: eno3  State: resolved\n",
    "commands/ip6-mroute.txt": "(fd00::2,ff05::1)  Iif: eno2  Oifs: eno3  State: resolved\n",
    "commands/iptables-save.txt": IPTABLES,
    "commands/ip6tables-save.txt": IPTABLES,
    "commands/ebtables-save.txt": EBTABLES,
    "commands/iptables-legacy-save.txt": IPTABLES,
    "commands/ip6tables-legacy-save.txt": IPTABLES,
    "commands/ebtables-legacy-save.txt": EBTABLES,
    "commands/nft-ruleset.txt": "table inet filter {\n}\n",
    "commands/ipset-save.txt": "create peers hash:ip family inet\nadd peers 10.10.10.2\n",
    "commands/firewalld.txt": "public (active)\n  target: default\n  interfaces: eno2\n  services: ssh\n",
    "commands/ufw.txt": "Status: active\nDefault: deny (incoming), allow (outgoing), disabled (routed)\n",
    "commands/pveversion.txt": "pve-manager/8.4.1/2a5fa54a8503f96d (running kernel: 6.8.12-9-pve)\n",
    "commands/pcs-status.txt": (
        "Cluster name: lab\nCluster Summary:\n  * Stack: corosync\n  * 2 nodes configured\n\n"
        "Node List:\n  * Online: [ pve1 pve2 ]\n"
    ),
    "commands/corosync-qdevice-tool.txt": (
        "Qdevice-net information\n----------------------\nQNetd host:\t\tq:5403\nState:\t\t\tConnected\n"
    ),
    "commands/getent-hosts.txt": "10.10.10.1      pve1\n",
    "commands/lldp.txt": (
        f"{'-' * 79}\nLLDP neighbors:\n{'-' * 79}\n"
        "Interface:    eno2, via: LLDP, RID: 1, Time: 0 day, 00:01:00\n"
        "  Chassis:\n    SysName:      sw1\n  Port:\n    PortID:       ifname Gi1/0/1\n"
    ),
    "commands/ovs-vsctl.txt": "Bridge vmbr0\n    Port eno2\n        Interface eno2\n",
    "commands/ovs-bond.txt": "---- bond0 ----\nbond_mode: active-backup\nmember eno2: enabled\n",
    "commands/chrony.txt": "Reference ID    : C0A80001 (192.168.0.1)\nLeap status     : Normal\n",
    "state/tc-qdisc.txt": "qdisc htb 1: dev eno2 root\nqdisc clsact ffff: dev eno2 parent ffff:fff1\n",
    **{f"state/tc-{name}-eno2.txt": "" for name in ("class", "filter", "filter-ingress", "filter-egress")},
}
"""The outputs that the recording lacks."""
NETWORKD = "[Match]\nName=eno2\n[Network]\nAddress=10.10.10.1/24\n"
IFCFG = "DEVICE=eno2\nIPADDR=10.10.10.1\nPREFIX=24\n"
KEEPALIVED = "vrrp_instance a {\n  interface eno2\n  virtual_router_id 5\n}\n"
FILES = {
    "/etc/sysctl.conf": "net.ipv4.ip_forward = 1\n",
    "/etc/sysctl.d/*.conf": "net.ipv4.conf.all.rp_filter = 2\n",
    "/etc/netplan/*.yaml": "network:\n  version: 2\n  ethernets:\n    eno2:\n      mtu: 1500\n",
    "/etc/systemd/network/*.network": NETWORKD,
    "/etc/systemd/network/*.netdev": "[NetDev]\nName=br0\nKind=bridge\n",
    "/etc/systemd/network/*.link": "[Match]\nOriginalName=eno2\n[Link]\nMTUBytes=1500\n",
    "/etc/systemd/network/*.d/*.conf": NETWORKD,
    "/etc/NetworkManager/system-connections/*": "[connection]\nid=eno2\ntype=ethernet\ninterface-name=eno2\n",
    "/etc/sysconfig/network-scripts/ifcfg-*": IFCFG,
    "/etc/sysconfig/network/ifcfg-*": "STARTMODE=auto\nIPADDR=10.10.10.1/24\n",
    "/etc/pve/firewall/cluster.fw": "[OPTIONS]\nenable: 0\n",
    "/etc/pve/local/host.fw": "[OPTIONS]\nenable: 0\n",
    "/etc/network/interfaces.d/*": "auto eno3\niface eno3 inet manual\n",
    "/etc/keepalived/keepalived.conf": KEEPALIVED,
    "/etc/keepalived/conf.d/*.conf": KEEPALIVED,
    "/etc/ceph/ceph.conf": "[global]\npublic_network = 10.10.10.0/24\n",
    **dict.fromkeys(("/etc/iptables/rules.v4", "/etc/iptables/rules.v6"), IPTABLES),
    **dict.fromkeys(("/etc/sysconfig/iptables", "/etc/sysconfig/ip6tables"), IPTABLES),
    **dict.fromkeys(("/etc/ufw/before.rules", "/etc/ufw/before6.rules"), IPTABLES),
    "/etc/nftables/*.nft": "table inet filter {\n}\n",
    "/etc/nftables.d/*.nft": "table inet filter {\n}\n",
    "/etc/nftables.d/*.conf": "table inet filter {\n}\n",
    "/etc/sysconfig/nftables.conf": "table inet filter {\n}\n",
    "/etc/firewalld/firewalld.conf": "DefaultZone=public\n",
    "/etc/firewalld/zones/*.xml": "<zone/>\n",
    "/etc/firewalld/services/*.xml": "<service/>\n",
    "/etc/firewalld/ipsets/*.xml": '<ipset type="hash:ip"/>\n',
    "/etc/firewalld/policies/*.xml": "<policy/>\n",
    "/etc/firewalld/direct.xml": "<direct/>\n",
    "/proc/net/mcfilter": "Idx Device MCA SRC INC EXC\n",
    "/proc/net/mcfilter6": "Idx Device Multicast Address Source Address INC EXC\n",
    "/proc/net/vlan/config": "VLAN Dev name | VLAN ID\neno2.20 | 20 | eno2\n",
    "/proc/net/bonding/*": (
        "Ethernet Channel Bonding Driver: v6.1.0\n\nBonding Mode: fault-tolerance (active-backup)\n"
        "MII Status: up\n\nSlave Interface: eno2\nMII Status: up\n"
    ),
    "/proc/pressure/*": "some avg10=0.00 avg60=0.00 avg300=0.00 total=0\n",
}
"""The files that the recording lacks."""
BOOT_ID = "bd49d779330b4b7884d725e97e904211"
BOOT_LISTS = {
    "table": "IDX BOOT ID{0:26}FIRST ENTRY{0:17}LAST ENTRY\n -1 {1} {2} {3}\n  0 {1} {3} {3}\n",
    "em dash": "-1 {1} {2}\u2014{3}\n 0 {1} {3}\u2014{3}\n",
    "hyphen": "-1 {1} {2}-{3}\n 0 {1} {3}-{3}\n",
}


def answer_everything(requests):
    """Answer like the agent of a node on which every command succeeds."""
    replies = []
    for request in requests:
        line = shlex.join(request.get("arguments", ()))
        text = "[]" if " -j " in line else OUTPUTS["state/tc-qdisc.txt"] if line == "tc qdisc show" else "x"
        replies.append({"status": "ok", "text": text, "files": {}, "omitted": 0})
    return replies


@pytest.fixture(scope="module")
def commands():
    """The items of all commands that run on a node with every supported program."""
    tools = ("iptables", "ip6tables", "ebtables")
    listed = ("ip_tables_names", "ip6_tables_names", "ip_mr_vif", "ip6_mr_vif")
    node = make_node(
        modules="nf_tables nft_compat ip_set xfrm_user ebtable_filter",
        programs={f"{tool}-{variant}-save": "" for tool in tools for variant in ("nft", "legacy")},
        files={
            "/etc/corosync/corosync.conf": "ring0_addr: pve1\nmodel: net\n",
            "/etc/ufw/ufw.conf": "ENABLED=yes\n",
            **{f"/proc/net/{name}": "filter\n" for name in listed},
        },
        daemons=frozenset({"corosync", "firewalld", "lldpd", "ovs-vswitchd", "chronyd"}),
        adapters=("eno2",),
        interfaces=("eno2",),
        has_persistent_journal=True,
    )
    node = replace(node, description=node.description | {"time_zone": "UTC", "kernel": "6.1.0"})
    ask = answer_everything
    items = [
        *state.collect_identity(ask, node, host="pve1", is_remote=False),
        *state.collect_files(ask),
        *state.collect_network(ask, node),
        *collect_kernel_state(ask, node),
        *collect_firewall(ask, node),
        *state.collect_cluster(ask, node),
        *collect_logs(ask, node, LogLimits(period_s=86400, max_bytes=1000)),
    ]
    assert {item.status for item in items} == {"ok"}
    return [item for item in items if not item.path.startswith("logs/")]


@pytest.fixture(scope="module")
def site(commands, tmp_path_factory):
    """An archive with a sample of every command and file. A new item fails here until it has a sample."""
    folder = tmp_path_factory.mktemp("archive")
    recorded = extract("proxmox", folder, "healthy-after-reboots/pve1")
    items = []
    for item in commands:
        text = OUTPUTS[item.path] if item.path in OUTPUTS else (recorded / item.path).read_text()
        items.append(replace(item, text=text))
    for pattern in state._FILES:
        path = pattern.replace("*.d/", "a.network.d/").replace("*", "eno2")
        text = FILES.get(pattern) or (recorded / f"files{path}").read_text()
        items.append(Item(path=f"files{path}", file=path, status="ok", text=text))
    return load_site([write_archive(Collection(host="pve1", time=NOW, items=tuple(items)), folder)])


def test_the_table_lists_exactly_the_collected_commands(commands):
    listings = {name.format("eno2") for name in LISTINGS}
    assert {item.path.partition("/")[2] for item in commands} == {*listings, "boot-scripts.txt"}


def test_every_collected_item_is_parsed_or_listed_as_not_checked(site):
    unread = []
    for member in site.inputs.members:
        output = site.parser.output(member)
        rejected = [gap.at.line for gap in output.gaps if gap.kind is GapKind.NOT_UNDERSTOOD]
        if rejected or not (output.sections or output.gaps or site.parse(member).configurations):
            unread.append((member.item, rejected))
    assert unread == []
    assert not site.inputs.unread
    assert all(member.path for member in site.inputs.unparsed)


def test_a_replica_reads_every_listing_of_the_kernel_state(site, monkeypatch):
    found, find = set(), Recording.find

    def record(recording, pattern):
        members = find(recording, pattern)
        found.update(member.item for member in members)
        return members

    monkeypatch.setattr(Recording, "find", record)
    Snapshots(site.inputs)
    assert found >= {f"state/{name.format('eno2')}" for name in REPLICA_LISTINGS}


@pytest.mark.parametrize("name", sorted(LISTINGS.keys() - REPLICA_LISTINGS.keys()))
def test_a_file_name_selects_the_same_command_as_the_manifest(name):
    line = LISTINGS[name].command_line(*["eno2"] * ("{}" in name))
    assert normalise_command(f"commands/{name.format('eno2')}") == normalise_command(line)


@pytest.mark.parametrize(
    "command", ["journalctl --list-boots", LISTINGS["boots.txt"].line, "commands/boots.txt"]
)
@pytest.mark.parametrize("layout", BOOT_LISTS)
def test_the_boot_lists_of_all_systemd_releases_are_read(layout, command):
    text = BOOT_LISTS[layout].format(
        "", BOOT_ID, "Wed 2026-12-30 12:09:31 UTC", "Wed 2026-12-30 12:17:33 UTC"
    )
    output = read(text, command=command)
    assert not output.unknown
    assert {gap.kind for gap in output.gaps} == {GapKind.NOT_CHECKED}
    assert [time.strftime("%H:%M:%S") for time in _ends_of_boots(text, NOW)] == ["12:17:33"]


def test_a_failed_command_with_ignored_output_is_not_a_gap(tmp_path):
    manifest = extract("proxmox", tmp_path, "healthy-after-reboots/pve1") / "manifest.json"
    data = json.loads(manifest.read_text())
    for item in data["items"]:
        if item["path"] in {"commands/boots.txt", "commands/ip-rule.json"}:
            item.update(status="failed", error="timeout")
    manifest.write_text(json.dumps(data))
    assert [gap.command for gap in load_site([manifest.parent]).inputs.unread] == ["ip -j rule show"]
