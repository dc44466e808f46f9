"""Scenarios and change checks from collected archives, reports and folders."""

import json

import pytest
import yaml

from _mcast.errors import ExitCode
from _mcast_site.api.importing import imported_text
from _mcast_site.cli.configs.fix_inputs import _is_scenario
from _mcast_site.diagnosis.topics.hosts.host_state import HostFacts
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.configs.linux.running_state import Listings, build_device
from _mcast_site.ingest.outputs.read import read
from multicast_harness import check_change, import_configurations, predict
from tests.unit.ingest.bundles.bundle_samples import (
    COROSYNC,
    INTERFACES,
    IPTABLES,
    SWITCH,
    collected,
    link,
    tar,
    write,
)

TRUNKS = SWITCH.replace("switchport access vlan 40", "switchport mode trunk")
UCI = "config device\n\toption name 'br-lan'\n\toption type 'bridge'\n"
FORWARD = "*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\nCOMMIT\n"
STACK = [
    link("tap100i0", kind="tun", master="vmbr0"),
    link("eno1", master="bond0"),
    link("eno2", master="bond0"),
    link("bond0", kind="bond", data={"mode": "active-backup", "miimon": 100}, master="vmbr0"),
    link("vmbr0", kind="bridge", data={"vlan_filtering": 1, "mcast_snooping": 1, "mcast_query_intvl": 12499}),
    link("vmbr0.40", "10.0.0.1", kind="vlan", data={"protocol": "802.1Q", "id": 40}, link="vmbr0"),
]
STACK_TEXT = """\
2: tap100i0: <MULTICAST,UP> mtu 1500 master vmbr0 state UNKNOWN
    tun type tap pi off
3: eno1: <MULTICAST,UP> mtu 1500 master bond0 state UP
    bond_slave state ACTIVE mii_status UP
4: eno2: <MULTICAST,UP> mtu 1500 master bond0 state UP
5: bond0: <MULTICAST,UP> mtu 1500 master vmbr0 state UP
    bond mode active-backup active_slave eno1 miimon 100 updelay 0
    bridge_slave state forwarding priority 32 mcast_router 1 mcast_flood on
6: vmbr0: <MULTICAST,UP> mtu 1500 state UP
    bridge stp_state 0 vlan_filtering 1 mcast_snooping 1 mcast_query_interval 12500
7: vmbr0.40@vmbr0: <MULTICAST,UP> mtu 1500 state UP
    vlan protocol 802.1Q id 40 <REORDER_HDR>
    inet 10.0.0.1/24 scope global vmbr0.40
"""
VLANS_TEXT = """\
port              vlan-id
bond0             1 PVID Egress Untagged
                    state forwarding mcast_router 1
                  39
                  40
vmbr0             1 PVID Egress Untagged
                  40
"""


def vlans(*tagged):
    native = {"vlan": 1, "flags": ["PVID", "Egress Untagged"]}
    rows = {"bond0": [native, *({"vlan": vlan} for vlan in tagged)], "vmbr0": [native, {"vlan": 40}]}
    return json.dumps([{"ifname": name, "vlans": entries} for name, entries in rows.items()])


@pytest.fixture
def imported(tmp_path):
    """Return a function that imports a site in which n1 has the given interfaces and files."""

    def run(links=None, files=None, *, switch=SWITCH, cluster=COROSYNC):
        shared = {"files/etc/corosync/corosync.conf": cluster}
        archives = {
            "n1.tgz": collected("n1", links, shared | (files or {})),
            "n2.tgz": collected("n2", None, shared),
        }
        write(tmp_path / "site", {"sw1.cfg": switch} | archives)
        text = imported_text(("site",))
        scenario = yaml.safe_load(text.replace(" on: ", " at: ").replace("{on: ", "{at: "))
        found = [entry["reason"] for entry in scenario["assumptions"] if "fencing" not in entry["reason"]]
        return scenario["network"] | {"text": text, "assumptions": found}

    return run


def test_the_running_state_takes_precedence_over_the_files(imported):
    site = imported(files={"files/etc/network/interfaces": INTERFACES})
    assert site["nodes"]["n1"] == {"at": "sw1:GigabitEthernet1/0/1", "address": "10.0.0.1"}
    assert "n1.tgz: the running state is used instead of /etc/network/interfaces" in site["text"]
    assert not site["assumptions"]


def transcribe(*listings):
    state = HostFacts("n1", [fact for text in listings for fact in read(text).facts])
    return [line.text for line in build_device("n1", Listings(state=state))[1].lines]


def test_json_and_text_listings_give_the_same_transcript():
    from_json = transcribe(json.dumps(STACK), vlans(39, 40))
    assert from_json == transcribe(STACK_TEXT, VLANS_TEXT)
    assert "bridge vlan add dev bond0 vid 39-40" in from_json
    assert not any("tap100i0" in line for line in from_json)


@pytest.mark.parametrize("tagged", [(40,), (41,)])
def test_a_vlan_aware_bridge_on_a_bond_is_transcribed(imported, tagged):
    site = imported(STACK, {"commands/bridge-vlan.json": vlans(*tagged)}, switch=TRUNKS)
    bridge = site["switches"]["n1-vmbr0"]
    assert bridge["bond"]["mode"] == "active-backup"
    assert str(bridge["ports"]["bond0"]["vlans"]) == f"1,{tagged[0]}"
    assert site["nodes"]["n1"]["vlan"] == 40
    assert not any("not modelled" in reason for reason in site["assumptions"])


def test_the_files_are_used_if_the_running_state_is_incomplete(imported):
    files = {"files/etc/network/interfaces": "source /etc/network/interfaces.d/*\n"}
    site = imported(STACK, files | {"files/etc/network/interfaces.d/eth0": INTERFACES})
    assert site["nodes"]["n1"]["mtu"] == 1400
    (reason,) = (found for found in site["assumptions"] if "MTU" not in found)
    assert reason.endswith(
        "instead of the running state, because it does not show the VLANs of the bridge ports"
    )


@pytest.mark.parametrize(
    "interface",
    [
        link("eth0", "10.0.0.1", flags=["MULTICAST"]),
        link("eth0", "10.0.0.1", flags=["UP", "NO-CARRIER"]),
        link("eth0"),
    ],
)
def test_a_node_without_a_working_address_is_disconnected(imported, interface):
    assert imported([interface])["nodes"]["n1"]["port"] == "down"


@pytest.mark.parametrize(
    ("files", "reason"),
    [
        ({"commands/ip-route.json": "[]"}, "the route to this subnet is missing"),
        (
            {"commands/ip-route.json": '[{"type": "blackhole", "dst": "10.0.0.2"}]'},
            "can divert cluster traffic",
        ),
        (
            {"commands/ip-route.json": '[{"type": "multicast", "dst": "224.0.0.0/4", "dev": "eth1"}]'},
            "can divert cluster traffic",
        ),
        ({"commands/ip-route.json": "10.0.0.0/24 dev eth0\nblackhole 10.x.x.2\n"}, "this listing is damaged"),
        ({"commands/ip-address.json": '[{"ifname": '}, "this listing is damaged"),
        ({"commands/sysctl.txt": "net.ipv4.igmp_max_memberships = 0\n"}, "every join fails"),
        (
            {"files/etc/corosync/corosync.conf": COROSYNC.replace("test", "x")},
            "differs in totem.cluster_name",
        ),
        (
            {"files/etc/corosync/corosync.conf": COROSYNC.replace("0.0.2", "0.0.9")},
            "differs in the node list",
        ),
        ({"files/etc/corosync/corosync.conf": COROSYNC[:-3]}, "this file is invalid"),
        (
            {"files/etc/pve/corosync.conf": COROSYNC.replace("test", "x")},
            "differs from /etc/corosync/corosync.conf",
        ),
    ],
)
def test_state_that_is_not_simulated_is_an_assumption(imported, files, reason):
    assert any(reason in found for found in imported(files=files)["assumptions"])


def test_unequal_mtus_in_a_knet_cluster_are_an_assumption(imported):
    (reason,) = imported([link("eth0", "10.0.0.1", mtu=9000)])["assumptions"]
    assert "range from 1500 to 9000" in reason


def test_kernel_settings_are_imported(imported):
    settings = "net.ipv4.conf.eth0.force_igmp_version = 2\nnet.ipv4.conf.all.rp_filter = 1\n"
    node = imported(files={"commands/sysctl.txt": settings})["nodes"]["n1"]
    assert (node["igmp_version"], node.get("rp_filter")) == (2, None)


def test_rules_that_iptables_and_nft_both_list_count_once(imported):
    chain = "chain INPUT {\ntype filter hook input priority filter; policy accept;\nudp dport 5405 drop\n}"
    files = {
        "commands/iptables-save.txt": IPTABLES,
        "commands/nft-ruleset.txt": f"table ip filter {{\n{chain}\n}}\n",
    }
    assert list(imported(files=files)["nodes"]["n1"]["firewall"]) == ["iptables"]


@pytest.mark.parametrize("targets", [("DROP", "ACCEPT"), ("ACCEPT", "DROP"), ("DROP", "DROP")])
def test_both_iptables_back_ends_filter(imported, targets):
    names = ("commands/iptables-save.txt", "commands/iptables-legacy-save.txt")
    site = imported(
        files={name: IPTABLES.replace("DROP", to) for name, to in zip(names, targets, strict=True)}
    )
    assert "-j DROP" in site["nodes"]["n1"]["firewall"]["iptables"]
    assert len(site["assumptions"]) == targets.count("DROP") - 1


@pytest.mark.parametrize("enabled", [0, 1])
def test_the_sysctl_decides_whether_bridged_traffic_is_filtered(imported, enabled):
    links = [
        link("own", "10.0.0.1", kind="veth", link="peer"),
        link("peer", kind="veth", link="own", master="br0"),
        link("eth0", master="br0"),
        link("br0", kind="bridge", data={"mcast_snooping": 0}),
    ]
    sysctl = f"net.bridge.bridge-nf-call-iptables = {enabled}\n"
    site = imported(links, {"commands/iptables-save.txt": FORWARD, "commands/sysctl.txt": sysctl})
    assert site["nodes"]["n1"]["at"] == "n1-br0:peer"
    assert ("forward_firewall" in site["switches"]["n1-br0"]) == bool(enabled)
    assert not site["assumptions"]


def test_rules_for_the_interface_of_a_second_link_are_renamed(imported):
    cluster = COROSYNC
    for number in (1, 2):
        cluster = cluster.replace(f"10.0.0.{number}\n", f"10.0.0.{number}\n    ring1_addr: 10.0.1.{number}\n")
    links = [link("eno1", "10.0.0.1"), link("eth0", "10.0.1.1")]
    rules = IPTABLES.replace("-p udp", "-i eth0 -p udp")
    files = {"commands/iptables-save.txt": rules, "commands/sysctl.txt": "net.ipv4.conf.all.rp_filter = 1\n"}
    site = imported(links, files, cluster=cluster)
    assert "-A INPUT -i link1 " in site["nodes"]["n1"]["firewall"]["iptables"]
    assert site["nodes"]["n1"]["rp_filter"] == 1


@pytest.mark.parametrize(
    ("cluster", "name"),
    [
        (COROSYNC.replace("    name: n1\n", ""), "n1"),
        (COROSYNC.replace("name: n1", "name: alias"), "alias"),
        (COROSYNC.replace("10.0.0.1", "n1-ring0"), "n1"),
    ],
    ids=["no name", "other name", "name as address"],
)
def test_a_host_is_matched_with_its_node(imported, cluster, name):
    files = {"commands/iptables-save.txt": IPTABLES, "files/etc/hosts": "10.0.0.1 n1-ring0\n"}
    node = imported(files=files, cluster=cluster)["nodes"][name]
    assert (node["address"], list(node["firewall"])) == ("10.0.0.1", ["iptables"])


def test_the_firewall_in_a_sosreport_breaks_the_cluster(tmp_path):
    chain = "chain in { # handle 1\ntype filter hook input priority 0; policy accept;\n"
    rule = "ip saddr 10.0.0.2 reject with icmp port-unreachable # handle 2\n"
    table = f"table inet f {{ # handle 3\n{chain}{rule}}}\n}}\n"
    files = {
        "etc/corosync/corosync.conf": COROSYNC,
        "sos_commands/firewall_tables/nft_-a_list_ruleset": table,
    }
    write(tmp_path, {"sw1.cfg": SWITCH, "sosreport-n1-2026-03-02-abcdefg.tar.xz": tar(files, "xz")})
    outcome = predict(import_configurations([tmp_path])).outcome
    assert outcome.error is None
    assert outcome.verdicts[0].status.name == "FAILED"
    assert any("n1 was taken from the name of the report" in found.reason for found in outcome.assumptions)


def test_unusable_files_in_a_folder_are_assumptions(tmp_path):
    files = {"sw1.cfg": SWITCH, "sw1.cfg.bak": SWITCH, "copy/sw1": SWITCH, "notes": "Hello\n", "ap": UCI}
    write(tmp_path / "site", files)
    text = imported_text(("site",))
    for reason in (
        "like a document or an old copy",
        "the same host name",
        "not in a recognised",
        "OpenWrt (UCI)",
    ):
        assert reason in text
    assert not _is_scenario("site")


def test_openwrt_configuration_is_named_as_unsupported(tmp_path):
    write(tmp_path, {"network": UCI})
    with pytest.raises(InputFileError, match=r"OpenWrt \(UCI\) configuration is not supported"):
        import_configurations(["network"])
    assert any("OpenWrt" in gap.reason for gap in read(UCI, "network").gaps)


@pytest.mark.parametrize(
    ("files", "exit_code"),
    [
        ({"logs/corosync.log": "later\n"}, ExitCode.PASSED),
        ({"commands/iptables-save.txt": IPTABLES}, ExitCode.FAILED),
        ({"files/etc/network/interfaces": INTERFACES.replace("eth0", "eth0.41")}, ExitCode.FAILED),
        ({"files/etc/corosync/corosync.conf": COROSYNC.replace("test", "other")}, ExitCode.UNVERIFIED),
    ],
    ids=["logs", "firewall", "files", "one cluster file"],
)
def test_check_change_matches_archives_by_host(tmp_path, files, exit_code):
    for side, changed in (("old", {}), ("new", files)):
        own = collected("n1", files={"files/etc/network/interfaces": INTERFACES} | changed)
        write(
            tmp_path,
            {f"{side}.tgz": tar({"sw1.cfg": SWITCH, f"n1-{side}.tgz": own, "n2.tgz": collected("n2")})},
        )
    assert check_change("old.tgz", "new.tgz").exit_code is exit_code
