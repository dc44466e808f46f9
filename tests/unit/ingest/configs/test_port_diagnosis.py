"""``mcast diagnose`` names port-level faults and those of VLAN-aware bridges from configurations alone."""

import json

import pytest

from _mcast_site.diagnosis.diagnose import diagnose, verdict
from _mcast_site.diagnosis.formatting import fact_data
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.ingest.configs.read import read as read_configuration
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.outputs.read import read

SWITCH = """version 15.2
hostname {name}
vtp mode transparent
ip igmp snooping querier
vlan 10
vlan 44
interface Port-channel1
 description to {peer}
 switchport mode trunk
interface GigabitEthernet1/0/24
 channel-group 1 mode active
interface GigabitEthernet1/0/1
 description {name}-node eth0
 switchport access vlan 44
interface GigabitEthernet1/0/2
 description {name}-spare2
 switchport access vlan 10
"""
COROSYNC = """totem {{
  version: 2
  transport: {transport}
  interface {{
    mcastaddr: 239.192.4.4
  }}
}}
nodelist {{
  node {{
    name: east-node
    nodeid: 1
    ring0_addr: 10.44.0.1
  }}
  node {{
    name: west-node
    nodeid: 2
    ring0_addr: 10.44.0.2
  }}
}}
"""
NODE, LAG = "interface GigabitEthernet1/0/1\n ", "interface Port-channel1\n "
ACL = f"{NODE}ip access-group 100 in\naccess-list 100 {{}}\naccess-list 100 permit ip any any"
PROFILE = f"{NODE}ip igmp filter 1\nip igmp profile 1\n range {{}}"


def examine(**texts):
    readings = [read(text, name) for name, text in texts.items()]
    facts = [fact for reading in readings for fact in reading.facts]
    gaps = [gap for reading in readings for gap in reading.gaps]
    causes = diagnose(facts)
    faults = [cause for cause in causes if cause.kind.fault]
    return faults, review(facts, causes, gaps).unexplained, verdict(facts, causes, gaps=gaps)


def site(change, transport="udp", east=""):
    return {
        "east": SWITCH.format(name="east", peer="west").replace("to west", "to west Po1") + east,
        "west": SWITCH.format(name="west", peer="east") + change,
        "corosync": COROSYNC.format(transport=transport),
    }


@pytest.mark.parametrize(
    ("change", "cause", "line"),
    [
        (f"{NODE}shutdown", "port-disabled", "shutdown"),
        (f"{NODE}no switchport", "port-disabled", "no switchport"),
        (f"{LAG}shutdown", "port-disabled", "shutdown"),
        ("monitor session 1 destination interface Gi1/0/1", "port-disabled", "monitor session"),
        ("vlan 44\n state suspend", "vlan-inactive", "state suspend"),
        ("no vlan 44", "vlan-inactive", "switchport access vlan 44"),
        (f"{LAG}switchport trunk native vlan 44", "native-vlan-mismatch", "native vlan 44"),
        (f"{LAG}switchport trunk allowed vlan 10", "trunk-lacks-vlan", "allowed vlan 10"),
        ("interface GigabitEthernet1/0/24\n channel-group 1 mode on", "lag-mode-mismatch", "mode on"),
        (ACL.format("deny igmp any any"), "port-filters-igmp", "ip access-group"),
        (PROFILE.format("239.192.0.0 239.192.9.9"), "port-filters-igmp", "ip igmp filter"),
        (ACL.format("deny udp any host 239.192.4.4"), "port-filters-multicast", "ip access-group"),
        (f"{NODE}storm-control multicast level 0", "port-filters-multicast", "storm-control"),
    ],
)
def test_a_port_level_fault_is_named_with_its_line(change, cause, line):
    texts = site(change)
    (found,), unexplained, sentence = examine(**texts)
    cited = [texts[fact.at.source].splitlines()[fact.at.line - 1] for fact in found.supports[0].facts]
    assert (found.key, unexplained, sentence.startswith("probable cause")) == (cause, (), True)
    assert any(line in text for text in cited)
    assert json.dumps([fact_data(fact) for fact in found.supports[0].facts])


@pytest.mark.parametrize(
    "change",
    [
        "",
        "vlan 10\n name other",
        f"{LAG}switchport trunk native vlan 10",
        "interface GigabitEthernet1/0/24\n channel-group 1 mode passive",
        ACL.format("deny tcp any any eq 23"),
        ACL.format("deny udp any any eq bootps"),
    ],
)
def test_a_harmless_setting_is_no_fault(change):
    faults, unexplained, _ = examine(**site(change))
    assert (faults, unexplained) == ([], ())


@pytest.mark.parametrize(
    "change",
    [
        (
            f"{NODE}shutdown\ninterface GigabitEthernet1/0/3\n description west-node eth1\n"
            f" switchport access vlan 44"
        ),
        f"{NODE}storm-control multicast level pps 50",
        f"{NODE}switchport protected",
        f"{NODE}switchport access vlan 10\ninterface Vlan44\n ip address 10.44.0.9 255.255.255.0",
        ACL.format("deny udp host 10.44.0.200 any"),
        PROFILE.format("239.1.1.1"),
    ],
)
def test_a_restriction_that_is_not_proven_harmful_remains_unexplained(change):
    faults, unexplained, _ = examine(**site(change))
    assert (faults, len(unexplained)) == ([], 1)


@pytest.mark.parametrize("entry", ["deny udp host 10.44.0.2 any", "deny ip any 10.44.0.0 0.0.0.255"])
def test_an_access_list_is_evaluated_for_the_addresses_of_the_nodes(entry):
    faults, _, _ = examine(**site(ACL.format(entry)))
    assert (faults[0].key, faults[0].sites[0].host) == ("port-filters-cluster", "west-node")


def test_two_protected_nodes_are_isolated():
    second = "interface Gi1/0/2\n description east-node\n switchport access vlan 44\n switchport protected"
    texts = site(f"{NODE}switchport protected\n{second}", east=f"{NODE}description printer")
    assert [cause.key for cause in examine(**texts)[0]] == ["ports-isolated"]


def test_a_unicast_cluster_needs_no_querier_but_needs_its_ports():
    texts = {name: text.replace("ip igmp snooping querier\n", "") for name, text in site("", "knet").items()}
    texts["corosync"] = texts["corosync"].replace("mcastaddr: 239.192.4.4", "linknumber: 0")
    assert examine(**texts) == ([], (), "no fault found; this cluster does not need multicast")
    texts["west"] += f"{NODE}shutdown"
    assert [cause.key for cause in examine(**texts)[0]] == ["port-disabled"]


HOST = """auto br0
iface br0 inet manual
    bridge-ports {port}
    {options}
auto {interface}
iface {interface} inet static
    address 10.44.0.1/24
"""
AWARE = "bridge-vlan-aware yes\n    bridge-vids 2-4094\n    "
OWN = "post-up echo 1 > /sys/class/net/br0/bridge/multicast_querier"


@pytest.mark.parametrize(
    ("queriers", "options", "cause"),
    [
        ((), AWARE, None),
        ((10, 44), AWARE, None),
        ((10,), AWARE, "bridge-shares-querier"),
        ((10,), "", "bridge-shares-querier"),
        ((10,), AWARE.replace("2-4094", "44"), None),
        ((10,), f"{AWARE}bridge-mcsnoop 0", None),
        ((10,), f"{AWARE}post-up ip link set br0 type bridge mcast_vlan_snooping 1", None),
        ((), AWARE + OWN, "bridge-querier-untagged"),
        ((), OWN, "bridge-querier-untagged"),
        ((44,), AWARE + OWN, None),
    ],
)
def test_shared_bridge_querier_state_is_diagnosed(queriers, options, cause):
    switch = "hostname sw\nvlan 10\nvlan 44\ninterface GigabitEthernet1/0/1\n switchport mode trunk\n"
    switch += "".join(f"ip igmp snooping vlan {vlan} querier\n" for vlan in queriers)
    host = HOST.format(port="eth0", options=options, interface="br0.44")
    faults, _, _ = examine(sw=switch, host=host, corosync=COROSYNC.format(transport="udp"))
    assert [found.key for found in faults if found.key.startswith("bridge-")] == ([cause] if cause else [])
    assert not cause or faults[0].key == cause


@pytest.mark.parametrize(
    ("text", "platform"),
    [
        (
            "ip igmp snooping enable\ninterface Vlan 7\n ip address 10.0.7.2/24\n ip igmp snooping querier",
            "dell-os9",
        ),
        ("interface Vlan 7\n ip igmp snooping querier\n ip address 10.0.7.2/24", "dell-os9"),
        (
            "interface Vlan 7\n ip address 10.0.7.2 255.255.255.0\nip igmp snooping vlan 7 querier",
            "cisco-ios",
        ),
    ],
)
def test_excerpt_platform_is_detected_from_its_commands(text, platform):
    device = read_configuration(text).device
    assert (device.platform, device.querier.vlans[7].state.is_on) == (platform, True)


@pytest.mark.parametrize(
    "text",
    [
        "set protocols igmp-snooping vlan heartbeat immediate-leave",
        "protocols {\n igmp-snooping {\n  vlan heartbeat {\n   immediate-leave;\n  }\n }\n}",
        "igmp-snooping {\n vlan heartbeat;\n}",
    ],
)
def test_a_junos_excerpt_that_only_names_its_vlan_is_a_configuration(tmp_path, text):
    path = tmp_path / "core.conf"
    path.write_text(text, encoding="utf-8")
    found = load_site([path])
    assert [configuration.platform.names_vlans for configuration in found.devices] == [True]
