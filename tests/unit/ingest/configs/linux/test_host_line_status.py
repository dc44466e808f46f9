"""Every line of a host or cluster file gets an explicit status, and no harmful line counts as harmless."""

from pathlib import Path

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.read import read

GOLDEN = sorted((Path(__file__).parents[4] / "golden" / "configurations").glob("linux-*/in.cfg"))
TEMPLATES = {
    "ifupdown": "auto vmbr0\niface vmbr0 inet static\n address 10.44.0.11/24\n bridge-ports eno1\n {}\n",
    "netplan": "network:\n  ethernets:\n    eno1:\n      addresses: [10.44.0.11/24]\n      {}\n",
    "networkd": "[Match]\nName=eno1\n[Network]\nAddress=10.44.0.11/24\n{}\n",
    "keyfile": "[connection]\ntype=ethernet\ninterface-name=eno1\n[ipv4]\naddress1=10.44.0.11/24\n{}\n",
    "nmcli": "connection.id: eno1\nconnection.type: 802-3-ethernet\nipv4.addresses: 10.44.0.11/24\n{}\n",
    "ifcfg": "DEVICE=eno1\nONBOOT=yes\nIPADDR=10.44.0.11\nPREFIX=24\n{}\n",
    "ovs": "Bridge br0\n  Port eno1\n    Interface eno1\n      {}\n",
    "corosync": "totem {{\n  cluster_name: c\n  {}\n}}\n",
    "cman": '<cluster name="c">\n{}\n</cluster>\n',
}


def parse(kind, setting):
    """Return the line coverage of a template with one added setting, and the last line of that setting."""
    coverage = read(TEMPLATES[kind].format(setting), "file").coverage
    last = setting.splitlines()[-1].strip()
    return coverage, [line for line in coverage.lines if line.text.strip() == last][-1]


@pytest.mark.parametrize(
    ("kind", "setting"),
    [
        ("ifupdown", "post-up ebtables -A INPUT -d 01:00:5e:00:00:00/ff:ff:ff:00:00:00 -j DROP"),
        ("ifupdown", "post-up iptables -A INPUT -p udp -j DROP"),
        ("ifupdown", "pre-up iptables-restore < /etc/rules"),
        ("ifupdown", "post-up tc qdisc add dev eno1 root netem loss 100%"),
        ("ifupdown", "post-up sysctl -w net.ipv4.conf.all.arp_ignore=8"),
        ("ifupdown", "post-up /usr/local/bin/tune"),
        ("ifupdown", "post-up ip link set eno1 down"),
        ("ifupdown", "post-up ip link set eno1 mtu 1500 down"),
        ("ifupdown", "post-up ip link set eno1 nomaster"),
        ("ifupdown", "post-up ip addr flush dev vmbr0"),
        ("ifupdown", "post-up ip route add blackhole 10.44.0.12"),
        ("ifupdown", "post-up ip route add 10.44.0.12/32 via 192.0.2.1"),
        ("ifupdown", "post-up route add -net 224.0.0.0 netmask 240.0.0.0 dev eno2"),
        ("ifupdown", "post-up bridge link set dev eno1 fastleave on isolated on"),
        ("ifupdown", "post-up bridge vlan del vid 44 dev eno1"),
        ("ifupdown", "post-up bridge vlan add vid 44 dev eno1 untagged"),
        ("ifupdown", "post-up brctl delif vmbr0 eno1"),
        ("ifupdown", "post-up ethtool -K eno1 rx-vlan-filter on"),
        ("ifupdown", "post-up echo 1 > /sys/class/net/eno1/brport/isolated"),
        ("ifupdown", "post-up false && echo 1 > /sys/class/net/vmbr0/bridge/multicast_querier"),
        ("ifupdown", "post-up echo `reboot`"),
        ("ifupdown", "post-up ovs-vsctl del-port vmbr0 eno1"),
        ("ifupdown", "post-up ovs-vsctl set port eno1 tag=44 protected=true"),
        ("ifupdown", "link-down yes"),
        ("ifupdown", "bridge-vlan-protocol 802.1ad"),
        ("ifupdown", "bridge-broadcast-flood off"),
        ("ifupdown", "bridge-allow-untagged no"),
        ("ifupdown", "bond-use-carrier 0"),
        ("ifupdown", "bond-arp-ip-target gateway"),
        ("ifupdown", "ovs_options tag=44 protected=true"),
        ("ifupdown", "ovs_type OVSPatchPort"),
        ("ifupdown", "an-option-of-the-future 1"),
        ("ifupdown", "iface eno3 inet manual\n address 10.45.0.1/24"),
        ("ifupdown", "iface eno3 inet ppp"),
        ("ifupdown", "\nroot@n1:~# iptables -P INPUT DROP"),
        ("ifupdown", "\nroot@n1:~# cat /etc/sysctl.conf\nnet.ipv4.conf.all.arp_ignore = 8"),
        ("netplan", "activation-mode: off"),
        ("netplan", "routes:\n        - via: 192.0.2.1\n          to: 224.0.0.0/4"),
        ("netplan", "routing-policy:\n        - from: 10.44.0.11"),
        ("netplan", "auth: {key-management: 802.1x}"),
        ("networkd", "[Link]\nActivationPolicy=down"),
        ("networkd", "[Link]\nUnmanaged=yes"),
        ("networkd", "[Bridge]\nIsolated=yes"),
        ("networkd", "[NetworkEmulator]\nLossRate=100%"),
        ("networkd", "[BridgeVLAN]\nEgressUntagged=44"),
        ("networkd", "[Route]\nDestination=10.44.0.0/25"),
        ("networkd", "Address="),
        ("keyfile", "method=disabled"),
        ("keyfile", "route1=239.0.0.0/8,192.0.2.1"),
        ("keyfile", "[tc]\nqdisc.root=netem"),
        ("keyfile", "[bridge-port]\nvlans=44 untagged"),
        ("nmcli", "connection.zone: drop"),
        ("nmcli", "bond.options: use_carrier=0,mode=active-backup"),
        ("nmcli", "GENERAL.STATE: 20 (unavailable)"),
        ("ifcfg", "ZONE=drop"),
        ("ifcfg", 'BONDING_OPTS="mode=1 use_carrier=0"'),
        ("ifcfg", "MTU=1500; ip link set eno1 down"),
        ("ifcfg", "DNS1=$(reboot)"),
        ("ifcfg", ". /etc/other"),
        ("ovs", 'error: "could not open network device eno1"'),
        ("ovs", "type: patch"),
        ("corosync", "knet_compression_model: zlib"),
        ("corosync", "version: 3"),
        ("cman", '<cman cluster_id="7"/>'),
        ("cman", '<quorumd votes="2"/>'),
    ],
)
def test_harmful_line_is_not_understood_and_has_a_reason(kind, setting):
    coverage, line = parse(kind, setting)
    assert [(fate, bool(note)) for other, fate, note in coverage if other is line] == [
        (LineStatus.NOT_UNDERSTOOD, True)
    ]


@pytest.mark.parametrize(
    ("kind", "setting", "impact"),
    [
        ("ifupdown", "dns-nameservers 192.0.2.53", Impact.NONE),
        ("ifupdown", "alias the cluster bridge", Impact.NONE),
        ("ifupdown", "# bridge-mcsnoop 0", Impact.NONE),
        ("ifupdown", "post-up ethtool -K eno1 tso off gso off", Impact.NONE),
        ("ifupdown", "post-up sleep 2; logger up", Impact.NONE),
        ("ifupdown", "bond-use-carrier 1", Impact.NONE),
        ("ifupdown", "gateway 10.44.0.1", Impact.ROUTING),
        ("ifupdown", "post-up ip route add 10.0.0.0/8 via 10.44.0.1", Impact.ROUTING),
        ("ifupdown", "bridge-fd 0", Impact.ON_CHANGE),
        ("ifupdown", "hwaddress ether 02:00:00:00:00:01", Impact.ON_CHANGE),
        ("netplan", "nameservers:\n        addresses:\n          - 192.0.2.53", Impact.NONE),
        ("netplan", "routes:\n        - to: default\n          via: 10.44.0.1", Impact.ROUTING),
        ("netplan", "match:\n        macaddress: 02:00:00:00:00:01", Impact.ON_CHANGE),
        ("networkd", "NTP=192.0.2.123", Impact.NONE),
        ("networkd", "Description=cluster", Impact.NONE),
        ("networkd", "Gateway=10.44.0.1", Impact.ROUTING),
        ("keyfile", "dns=192.0.2.53;", Impact.NONE),
        ("nmcli", "connection.uuid: 8e362f4a-d3a3-4147-b31e-4519954b55ef", Impact.NONE),
        ("nmcli", "connection.zone: --", Impact.NONE),
        ("ifcfg", "DNS1=192.0.2.53", Impact.NONE),
        ("ifcfg", "HWADDR=02:00:00:00:00:01", Impact.ON_CHANGE),
        ("ovs", "type: system", Impact.NONE),
        ("corosync", "config_version: 7", Impact.NONE),
        ("corosync", "secauth: on", Impact.ON_CHANGE),
        ("cman", '<quorumd><heuristic program="ping -c1 192.0.2.1"/></quorumd>', Impact.ON_CHANGE),
        (
            "cman",
            '<fencedevices>\n<fencedevice name="apc"\n  ipaddr="192.0.2.9"/></fencedevices>',
            Impact.NONE,
        ),
    ],
)
def test_harmless_line_has_no_influence(kind, setting, impact):
    coverage, line = parse(kind, setting)
    assert (coverage.fate(line), coverage.impact(line)) == (LineStatus.WITHOUT_INFLUENCE, impact)
    assert coverage.counts()[LineStatus.NOT_UNDERSTOOD] == 0


@pytest.mark.parametrize("path", GOLDEN, ids=lambda path: path.parent.name)
def test_every_line_is_decided_explicitly(path):
    coverage = read(path.read_text(encoding="utf-8")).coverage
    assert [line.text for line, _, _ in coverage if not coverage.is_decided(line)] == []


@pytest.mark.parametrize(
    ("setting", "subjects"),
    [
        ("link-down yes", ("vmbr0",)),
        ("post-up tc qdisc add dev eno7 root netem loss 1%", ("eno7",)),
        ("post-up ip link set eno7 down", ("eno7",)),
        ("post-up ip link set eno7 down; nft -f /etc/rules", ()),
        ("bridge-ports regex eno.*", ()),
    ],
)
def test_subjects_are_the_interfaces_that_a_line_can_affect(setting, subjects):
    coverage, line = parse("ifupdown", setting)
    assert coverage.subjects(line) == subjects


@pytest.mark.parametrize(
    ("start", "is_started"),
    [
        ("auto vmbr0.44", True),
        ("auto lo vmbr0.44", True),
        ("auto vmbr0", False),
        ("allow-hotplug vmbr0.44", False),
    ],
)
def test_auto_starts_an_interface_and_those_below_it(start, is_started):
    text = f"{start}\niface vmbr0.44 inet static\n address 10.44.0.11/24\niface vmbr0\n bridge-ports eno1\n"
    device = read(text).device
    assert ("autostart" not in device.routed["vmbr0.44"].settings) is is_started
    assert ("autostart" not in device.bridges["vmbr0"].settings) is (is_started or start == "auto vmbr0")


def test_netmask_may_precede_the_address_and_follow_a_tab():
    text = "auto eno1\niface eno1 inet static\n\tnetmask\t255.255.255.0\n\taddress\t10.44.0.11\n"
    assert device_data(read(text).device)["routed"] == [{"if": "eno1", "address": "10.44.0.11/24"}]
