"""Everything between a node's address and the wire either reaches the draft or is reported."""

from dataclasses import fields, replace
from pathlib import Path

import pytest

from _mcast.scenario.cluster_config.read import read as read_cluster
from _mcast_site.ingest.configs.linux import bridge_settings, ovs_settings
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.draft.hosts.assumptions import host_assumptions
from _mcast_site.ingest.draft.hosts.uplinks import uplink
from _mcast_site.ingest.draft.model import DraftNode
from _mcast_site.ingest.draft.mtus import with_mtus
from _mcast_site.ingest.draft.network import draft
from _mcast_site.model.devices import Bridge, Port, RoutedInterface, Tunnel, VlanInterface
from tests.unit.ingest.draft.conftest import CLUSTER

SWITCH = """\
hostname core
vlan 44
interface GigabitEthernet1/0/1
 description n1
 switchport mode trunk
"""
BOND = "iface bond0 inet manual\n bond-slaves eno1 eno2\n bond-miimon 100\n bond-mode 802.3ad\n"
PLAIN = f"{BOND}auto vmbr0\niface vmbr0 inet static\n address 10.44.0.11/24\n bridge-ports bond0.44\n"
BACKUP = PLAIN.replace("802.3ad", "active-backup")
QUERIER = f"{PLAIN} bridge-mcquerier 1\n"
ON_TOP = "auto vmbr0.44\niface vmbr0.44 inet static\n address 10.44.0.11/24\n"
UNAWARE = f"{BOND}{ON_TOP}iface vmbr0 inet manual\n bridge-ports bond0\n"
AWARE = f"{UNAWARE} bridge-vlan-aware yes\n bridge-vids 2-4094\n"
FLOODING = f"{AWARE} bridge-mcsnoop 0\n"
CARD = "auto eno1\niface eno1 inet static\n address 10.44.0.11/24\n"
NAMED = "auto ring\niface ring inet static\n address 10.44.0.11/24\n vlan-id 44\n vlan-raw-device eno1\n"
TUNNEL = "auto vx\niface vx inet static\n address 10.44.0.11/24\n vxlan-id 7\n"
OVS = (
    "auto ring\niface ring inet static\n address 10.44.0.11/24\n ovs_type OVSIntPort\n ovs_bridge vmbr0\n"
    " ovs_options tag=44\nauto vmbr0\niface vmbr0 inet manual\n ovs_type OVSBridge\n ovs_ports eno1 ring\n"
    " ovs_extra set bridge vmbr0 mcast_snooping_enable=true\n"
)
KEYFILE = (
    "[connection]\ntype=ethernet\ninterface-name=eno1\nmaster=br0\nslave-type=bridge\n"
    "[connection]\ntype=bridge\ninterface-name=br0\n[ipv4]\nmethod=manual\naddress1=10.44.0.11/24\n"
    "[bridge]\nstp=false\nmulticast-snooping=false\n"
)
NETPLAN = """\
network:
  version: 2
  renderer: networkd
  ethernets:
    eno1: {match: {macaddress: "02:00:00:00:00:01"}, set-name: eno1}
    eno2: {}
  bonds:
    bond0:
      interfaces: [eno1, eno2]
      parameters: {mode: 802.3ad, mii-monitor-interval: 100}
      addresses: [10.44.0.11/24]
      nameservers: {addresses: [192.0.2.53]}
      routes: [{to: default, via: 10.44.0.1}]
"""
IFCFG = (
    "TYPE=Ethernet\nPROXY_METHOD=none\nBOOTPROTO=none\nDEFROUTE=yes\nIPV6INIT=yes\nNAME=eno1\nDEVICE=eno1\n"
    "UUID=8e362f4a-d3a3-4147-b31e-4519954b55ef\nONBOOT=yes\nIPADDR=10.44.0.11\nPREFIX=24\nGATEWAY=10.44.0.1\n"
)
NETWORKD = "[Match]\nName=eno1\n[Network]\nAddress=10.44.0.11/24\nGateway=10.44.0.1\nDNS=192.0.2.53\n"
OTHER = "auto vmbr1\niface vmbr1 inet manual\n bridge-ports eno7\n"


def parse(text):
    return read(text, "n1.interfaces", network_tool="ifupdown2")


def assumptions_of(host):
    way = uplink([host], "n1", "10.44.0.11", "10.44.0.0/24")
    node = DraftNode(name="n1", on="core", vlan=44, tagged=way.vlan is not None, address="10.44.0.11")
    (node,) = with_mtus([node], {"n1": way}, {"n1": ()}, {})
    return list(host_assumptions(node, way, 44, subnet="10.44.0.0/24"))


@pytest.mark.parametrize(
    "text",
    [
        AWARE,
        UNAWARE,
        f"{AWARE} bridge-mcquerier 1\n",
        FLOODING.replace("2-4094", "10 45"),
        PLAIN,
        BACKUP,
        QUERIER,
        FLOODING,
        CARD,
        NAMED,
        OVS,
        KEYFILE,
        NETPLAN,
        IFCFG,
        NETWORKD,
        f"{PLAIN} bridge-stp off\n bridge-fd 0\n gateway 10.44.0.1\n",
        f"{PLAIN} bridge-mcrouter 1\n bridge-hashmax 4096\n bridge-mcqi 60\n",
        f"{PLAIN}{OTHER} link-down yes\n bridge-mcrouter 2\n post-up tc qdisc add dev eno7 root netem\n",
        f"{CARD}iface vmbr9 inet manual\n bridge-ports none\n",
        f"{BOND}auto vmbr0\niface vmbr0\n bridge-ports bond0\n{ON_TOP.replace('vmbr0', 'bond0')}",
    ],
)
def test_healthy_host_yields_nothing(text):
    assert assumptions_of(parse(text)) == []


@pytest.mark.parametrize(
    ("text", "quoted", "words"),
    [
        (
            f"{PLAIN} bridge-vlan-aware yes\n bridge-pvid 7\n",
            "bridge-pvid 7",
            "does not pass untagged frames",
        ),
        (
            f"{OVS}iface eno1\n ovs_options trunks=10,45\n",
            "ovs_options trunks=10,45",
            "does not pass VLAN 44",
        ),
        (PLAIN.replace("auto vmbr0\n", ""), "iface vmbr0 inet static", "not started at boot"),
        (IFCFG.replace("ONBOOT=yes", "ONBOOT=no"), "ONBOOT=no", "not started at boot"),
        (
            KEYFILE.replace("=br0\n[ipv4]", "=br0\nautoconnect=false\n[ipv4]"),
            "autoconnect=false",
            "not started",
        ),
        (KEYFILE.replace("stp=false\n", ""), "interface-name=br0", "spanning tree"),
        (f"{NETPLAN}      activation-mode: manual\n", "activation-mode: manual", "leave the interface down"),
        (f"{NETWORKD}[Link]\nMulticast=no\n", "Multicast=no", "multicast is disabled on eno1"),
        (
            f"{NETWORKD}[Match]\nName=en*\n[Link]\nUnmanaged=yes\n",
            "Unmanaged=yes",
            "leave the interface down",
        ),
        (f"{PLAIN}{OTHER} post-up nft -f /etc/rules\n", "post-up nft -f /etc/rules", "firewall commands"),
        (
            f"{PLAIN}source /etc/network/interfaces.d/*\n",
            "source /etc/network/interfaces.d/*",
            "not part of the input",
        ),
        (PLAIN + OTHER.replace("eno7", "eno1"), "bridge-ports eno1", "eno1 is a port of vmbr1"),
        (PLAIN.replace("bond0.44", "none"), "bridge-ports none", "no known uplink"),
        (PLAIN.replace("0.11/24", "0.99/24"), "address 10.44.0.99/24", "lacks the node's address"),
        (PLAIN.replace("/24", "/30"), "address 10.44.0.11/30", "one subnet"),
        (PLAIN.replace("802.3ad", "broadcast"), "bond-mode broadcast", "modelled as active-backup"),
        (BACKUP.replace(" bond-miimon 100\n", ""), "iface bond0 inet manual", "may never fail over"),
        (f"{PLAIN}iface bond0.44\n mtu 1400\n", "mtu 1400", "bond0.44 has an MTU of 1400"),
    ],
)
def test_assumption_names_the_line_and_the_cause(text, quoted, words):
    found = [
        (item.file, item.line, item.text) for item in assumptions_of(parse(text)) if words in item.reason
    ]
    number = [line.strip() for line in text.splitlines()].index(quoted) + 1
    assert ("n1.interfaces", number, quoted) in found


@pytest.mark.parametrize("setting", ["wpa-psk hunter2hunter2", "post-up /opt/login hunter2"])
def test_quoted_lines_contain_no_secrets(setting):
    (found,) = assumptions_of(parse(f"{CARD} {setting}\n"))
    assert (found.line, "hunter2" in str(found)) == (4, False)


def test_unknown_pasted_text_is_reported_once_without_quoting_it():
    (found,) = assumptions_of(parse(f"{CARD}root@n1:~# cat /etc/motd\nfirst\n\nsecond\n"))
    assert (found.line, found.text) == (5, "")


# --- every parsed value is consumed or reported -------------------------------------------------------------

SET_BRIDGE = " post-up ip link set vmbr0 type bridge mcast_"
SET_PORT = " post-up bridge link set dev bond0.44 "
ADDED = [
    *(
        (QUERIER, f"{SET_BRIDGE}{name} 300")
        for name in bridge_settings._BRIDGE
        if name.endswith(("val", "count"))
    ),
    *((QUERIER, f"{SET_BRIDGE}{setting}") for setting in ("snooping 0", "querier 0", "query_use_ifaddr 1")),
    *((PLAIN, f"{SET_BRIDGE}{setting}") for setting in ("vlan_snooping 1", "router 2", "igmp_version 3")),
    *((PLAIN, f"{SET_BRIDGE}{setting}") for setting in ("hash_max 16", "querier_interval 300")),
    *((PLAIN, f"{SET_PORT}{setting}") for setting in ("mcast_router 2", "fastleave on", "mcast_flood off")),
    *((PLAIN, f"{SET_PORT}{setting}") for setting in ("mcast_to_unicast on", "mcast_max_groups 1")),
    *((PLAIN, f" {setting}") for setting in ("bridge-stp on", "vrf red", "mtu 9000", "bridge-ports eno9")),
    (PLAIN, " bridge-vlan-aware yes\n bridge-pvid 7"),
    (PLAIN, " post-up bridge mdb add dev vmbr0 port bond0.44 grp 239.1.1.1 permanent"),
    (PLAIN, " post-up bridge vlan global set dev vmbr0 vid 44 mcast_querier 1"),
    *(
        (base, f" post-up ip link set {name} {setting}")
        for base, name in ((PLAIN, "vmbr0"), (PLAIN, "bond0"), (PLAIN, "eno1"), (CARD, "eno1"))
        for setting in ("multicast off", "allmulticast on", "mtu 1400")
    ),
    (CARD, " vrf red"),
    *((PLAIN, f"iface bond0\n bond-{setting}") for setting in ("lacp-rate 1", "min-links 2", "miimon 500")),
    *((PLAIN, f"iface bond0\n bond-{setting}") for setting in ("xmit-hash-policy 1", "xmit-hash-policy 5")),
    *((BACKUP, f"iface bond0\n bond-{setting}") for setting in ("primary eno2", "num-grat-arp 0", "mode 2")),
    (BACKUP, "iface bond0\n bond-slaves eno3"),
    *((FLOODING, f"iface bond0\n bridge-{setting}") for setting in ("access 44", "pvid 44", "vids 10")),
    *((TUNNEL, f" vxlan-{name} 192.0.2.1") for name in ("local-tunnelip", "remoteip")),
    *((TUNNEL, f" vxlan-{setting}") for setting in ("id 8", "mcastgrp 239.1.1.1", "physdev eno1")),
    *((OVS, f" ovs_extra set bridge vmbr0 other_config:{name}=20") for name in ovs_settings._OTHER),
    *((OVS, f" ovs_extra set port eno1 other_config:{name}=true") for name in ovs_settings._PORT_OTHER),
    (OVS, f" ovs_extra set bridge vmbr0 other_config:{ovs_settings._NO_FLOOD}=true"),
    (OVS, " ovs_extra set bridge vmbr0 fail_mode=secure"),
    (OVS, " ovs_extra set port eno1 tag=44 vlan_mode=native-untagged"),
    (KEYFILE, "vlan-filtering=true\nvlan-default-pvid=0"),
    (KEYFILE, "vlan-filtering=true\nvlans=7 pvid untagged"),
]
EDITS = [
    *((base, f"{base}{added}\n") for base, added in ADDED),
    *((base, base.replace("/24", "/25")) for base in (PLAIN, CARD)),
    *(
        (base, base.replace("auto ", "#auto "))
        for base in (
            PLAIN,
            CARD,
            BOND.replace("iface", "auto bond0\niface").replace("manual", "static\n address 10.44.0.11/24"),
        )
    ),
    *(
        (base, base + "auto eno9\niface eno9\n address 192.0.2.1/24\n address 10.44.0.99/24\n")
        for base in (CARD,)
    ),
    (PLAIN, PLAIN + OTHER.replace("manual", "static\n address 192.0.2.1/24\n address 10.44.0.99/24")),
    (PLAIN, PLAIN.replace("bond0.44", "regex bond.*")),
    (PLAIN, PLAIN.replace("eno1 eno2", "regex eno.*")),
    (PLAIN, f"{PLAIN} ovs_type OVSBridge\n"),
    (FLOODING, FLOODING.replace("2-4094", "10")),
    (NAMED, NAMED.replace("vlan-id 44", "vlan-id 45")),
    (NAMED, NAMED.replace("eno1", "eno1.7")),
]
NO_EFFECT = {
    *((kind.__name__, "name") for kind in (Bridge, Port, RoutedInterface, Tunnel, VlanInterface)),
    ("Port", "description"),
    ("RoutedInterface", "description"),
    ("Bridge", "mld_version"),
}
"""Labels, and an IPv6 setting: drafts are IPv4 networks."""


def values(host):
    """Return every field and setting that the parsers set, by class, key and interface."""
    device, found = host.device, {}
    tables = (device.bridges, device.ports, device.lags, device.routed, device.vlan_ifs, device.tunnels)
    for item in (item for table in tables for item in table.values()):
        blank = type(item)(name="")
        own = {field.name: getattr(item, field.name) for field in fields(item)}
        own = {key: value for key, value in own.items() if value != getattr(blank, key)}
        options = own.pop("port_options", {})
        own |= own.pop("settings", {})
        own |= {f"port {key}": value for settings in options.values() for key, value in settings.items()}
        found |= {(type(item).__name__, key, item.name): value for key, value in own.items()}
    return found


def outcome(text):
    """Return the drafted network, and the assumptions without their line numbers."""
    host = parse(text)
    drafted = draft([read(SWITCH, "core.cfg"), host], read_cluster(CLUSTER, Path("corosync.conf")), vlan=44)
    reported = {replace(item, line=0) for item in assumptions_of(host)}
    return drafted.switches, drafted.nodes, drafted.links, reported


@pytest.mark.slow
@pytest.mark.parametrize(("before", "after"), EDITS, ids=range(len(EDITS)))
def test_changing_a_value_changes_the_draft_or_its_assumptions(before, after):
    assert outcome(before) != outcome(after)


def test_the_edits_change_every_value_that_a_parser_sets():
    changed = set()
    for before, after in EDITS:
        old, new = values(parse(before)), values(parse(after))
        changed |= {key[:2] for key in old.keys() | new.keys() if old.get(key) != new.get(key)}
    golden = (Path(__file__).parents[3] / "golden" / "configurations").glob("linux-*/in.cfg")
    parsed = {key[:2] for path in golden for key in values(read(path.read_text(encoding="utf-8")))}
    parsed |= {("Bridge", key) for key, _ in bridge_settings._BRIDGE.values()}
    parsed |= {("Bridge", f"port {key}") for key, _ in bridge_settings._PORT.values()}
    assert parsed - changed - NO_EFFECT == set()


def on_path(device):
    return [
        device.bridges["vmbr0"],
        device.lags["bond0"],
        device.routed["vmbr0.44"],
        device.vlan_ifs["vmbr0.44"],
    ]


@pytest.mark.parametrize("index", range(3))
def test_unknown_settings_are_reported(index):
    host = parse(FLOODING)
    on_path(host.device)[index].settings["future_key"] = 1
    assert ["future_key" in item.reason for item in assumptions_of(host)] == [True]


def test_unknown_port_options_are_reported():
    host = parse(FLOODING)
    host.device.bridges["vmbr0"].port_options["bond0"] = {"future_key": 1}
    assert ["future_key" in item.reason for item in assumptions_of(host)] == [True]


@pytest.mark.parametrize("index", range(4))
def test_fields_that_no_host_parser_sets_yet_are_reported(index):
    covered = {key[:2] for edit in EDITS for text in edit for key in values(parse(text))} | NO_EFFECT
    kind = type(on_path(parse(FLOODING).device)[index])
    unset = {field.name for field in fields(kind) if (kind.__name__, field.name) not in covered}
    for name in unset - {"settings", "port_options"}:
        host = parse(FLOODING)
        setattr(on_path(host.device)[index], name, 7)
        assert [name in item.reason for item in assumptions_of(host)] == [True], name
    assert assumptions_of(parse(FLOODING)) == []
