"""The files that a version takes from OLD, and the facts that all versions of a site share."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ArgumentError
from _mcast_site.changes.needs.flows import parse_named_flow
from _mcast_site.changes.needs.service_files import CEPH_CONF, KEEPALIVED_CONF, owners_of, read_service_files
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.site_options import SiteOptions
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.site_parts import (
    FOURTH_NODE,
    NO_NODE_FILES,
    NO_SWITCH,
    archive,
    ceph_conf,
    cluster_conf,
    keepalived_conf,
    proxmox_rules,
    resolve_states,
    vrrp_instance,
    without_second_card,
)
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    NODES,
    WITHOUT_N3,
    combined,
    firewall,
    remove,
)

ONLY_COROSYNC = combined(NO_SWITCH, NO_NODE_FILES)
ONLY_N1 = combined(NO_SWITCH, remove("n[23]"))
CMAN = cluster_conf()
SUSE = write("n1/etc/os-release", 'NAME="SLES"\nID="sles"\nID_LIKE="suse"\n')
WITHOUT_PCS = archive("n1", absent=["pcs status"])


@pytest.mark.parametrize(
    ("edits", "fencing", "policy", "has_pcs", "ignored"),
    [
        row("a guess does not confirm pcs", [], None, "pacemaker", False, set()),
        row("the user confirms Pacemaker", [], "pacemaker", "pacemaker", True, set()),
        row("SBD implies Pacemaker", [], "sbd", "sbd", True, set()),
        row("SUSE uses crm instead of pcs", [SUSE], "sbd", "sbd", False, set()),
        row("no fencing", [], "none", "", False, set()),
        row("cman has no pcsd", [CMAN], None, "", False, {"api"}),
        row("the archives lack pcs", [WITHOUT_PCS], None, "pacemaker", False, {"api"}),
        row("Proxmox VE needs its API without pcs", [WITHOUT_PCS], "proxmox", "proxmox", False, set()),
    ],
)
def test_software_of_the_cluster(cached_cluster, edits, fencing, policy, has_pcs, ignored):
    setting = cached_cluster.state(ONLY_N1, *edits, fencing=fencing).setting
    assert (setting.policy, setting.has_pcs, setting.ignored) == (policy, has_pcs, ignored)


@pytest.mark.parametrize(("fencing", "is_listed"), [row("a guess", None, True), row("stated", "sbd", False)])
def test_only_a_guessed_fencing_policy_is_an_assumption(cached_cluster, fencing, is_listed):
    assumptions = cached_cluster.versions([ONLY_COROSYNC], fencing=fencing).assumptions
    assert (AssumptionCode.FENCING_POLICY in {assumption.code for assumption in assumptions}) is is_listed


NO_HA_GUESTS = archive("n1", {"ha-manager status": "quorum OK\n"})


@pytest.mark.parametrize(
    ("fencing", "idle"),
    [row("Proxmox VE", "proxmox", set(NODES)), row("Pacemaker has other watchdogs", "pacemaker", set())],
)
def test_ha_status_applies_only_to_proxmox(cached_cluster, fencing, idle):
    assert cached_cluster.state(ONLY_N1, NO_HA_GUESTS, fencing=fencing).idle_nodes == idle


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        row("the options of OLD are the default", {}, ("sbd", ["tcp:10.0.10.0/24:80"], {"ssh"})),
        row(
            "the arguments replace them",
            {"fencing": "pacemaker", "flows": [parse_named_flow("udp:10.0.10.0/24:53")], "ignored": ["api"]},
            ("pacemaker", ["udp:10.0.10.0/24:53"], {"api"}),
        ),
    ],
)
def test_site_options(cached_cluster, arguments, expected):
    options = SiteOptions(fencing="sbd", flows=("tcp:10.0.10.0/24:80",), ignore_needs=("ssh",))
    site = replace(cached_cluster.site([ONLY_COROSYNC]), options=options)
    setting = resolve_versions([site, site], **arguments).states[0].setting
    assert (setting.policy, [flow.text for flow in setting.flows], setting.ignored) == expected


def test_senders_of_flows_get_the_names_of_their_nodes(cached_cluster):
    texts = ["tcp:10.0.10.0/24:80", "tcp:10.0.10.0/24:81,from=N1,from=n3.example.org"]
    state = cached_cluster.state(ONLY_COROSYNC, flows=[parse_named_flow(text) for text in texts])
    assert [flow.senders for flow in state.setting.flows] == [(), ("n1", "n3")]


def test_sender_of_a_flow_must_be_a_node(cached_cluster):
    with pytest.raises(ArgumentError, match="n9"):
        cached_cluster.state(ONLY_COROSYNC, flows=[parse_named_flow("tcp:10.0.10.0/24:80,from=n9")])


def test_setting_lists_the_nodes_of_all_versions(cached_cluster):
    old, _ = resolve_states(cached_cluster, [NO_SWITCH], [NO_SWITCH, WITHOUT_N3, FOURTH_NODE])
    assert old.setting.nodes == ("n1", "n2", "n3", "n4")
    assert old.setting.temporary_nodes == {"n3", "n4"}


RULES = combined(firewall("n3", input="tcp dport 1 drop"), proxmox_rules("IN DROP -p tcp -dport 1"))
OTHER_RULES = combined(firewall("n3", input="tcp dport 2 drop"), proxmox_rules("IN DROP -p tcp -dport 2"))


def test_new_loses_the_firewalls_that_it_omits_but_an_amendment_keeps_them(cached_cluster):
    old, new, omitting, replacing = resolve_states(
        cached_cluster, [NO_SWITCH, RULES], [NO_SWITCH], [ONLY_COROSYNC], [NO_SWITCH, OTHER_RULES]
    )
    assert (new.firewalls["n3"], new.shared_firewall) == (None, None)
    assert (omitting.firewalls["n3"], omitting.shared_firewall) == (old.firewalls["n3"], old.shared_firewall)
    assert replacing.firewalls["n3"] not in (None, old.firewalls["n3"])
    assert replacing.shared_firewall not in (None, old.shared_firewall)


def zone(text: str):
    return combined(
        write("n3/etc/firewalld/firewalld.conf", "DefaultZone=public\n"),
        write("n3/etc/firewalld/zones/public.xml", text),
    )


SSH_ZONE = zone('<zone><service name="ssh"/></zone>\n')


@pytest.mark.parametrize(
    ("text", "keeps_rules"),
    [row("a valid zone", "<zone></zone>\n", False), row("a malformed zone", "<zone><service\n", True)],
)
def test_host_keeps_its_rules_if_a_file_of_firewalld_is_malformed(cached_cluster, text, keeps_rules):
    old, new = resolve_states(cached_cluster, [NO_SWITCH, SSH_ZONE], [NO_SWITCH, zone(text)])
    assert (new.firewalls["n3"] == old.firewalls["n3"]) is keeps_rules


LISTING = "*filter\n:INPUT ACCEPT [0:0]\n:PVEFW-INPUT - [0:0]\n-A INPUT -j PVEFW-INPUT\nCOMMIT\n"


def collected_rule(rule: str):
    cluster_file = write("n1/etc/pve/firewall/cluster.fw", f"[OPTIONS]\nenable: 1\n[RULES]\n{rule}\n")
    return [ONLY_N1, cluster_file, archive("n1", {"iptables-save -c": LISTING})]


COLLECTED, EDITED = collected_rule("IN ACCEPT -p tcp -dport 22"), collected_rule("IN DROP -p tcp -dport 22")


@pytest.mark.parametrize(
    ("versions", "uses_listing"),
    [
        row("no file is edited", [COLLECTED, COLLECTED], True),
        row("NEW edits cluster.fw", [COLLECTED, EDITED], False),
        row("only a later version edits it", [COLLECTED, COLLECTED, EDITED], False),
    ],
)
def test_edited_firewall_file_counts_instead_of_the_collected_rules(cached_cluster, versions, uses_listing):
    files = resolve_states(cached_cluster, *versions)[-1].firewalls["n1"]
    assert (files is not None and files.replaces_shared) is uses_listing


def test_new_loses_a_switch_that_it_omits_but_an_amendment_keeps_it(cached_cluster):
    states = resolve_states(cached_cluster, [N3_ON_SECOND_SWITCH], [], [ONLY_COROSYNC])
    assert [sorted(state.switches) for state in states] == [["sw", "sw2"], ["sw"], ["sw", "sw2"]]


def test_switch_declares_the_vlans_of_all_versions(cached_cluster):
    old, _ = cached_cluster.versions([NO_NODE_FILES], [append("sw.cfg", "vlan 40\n")]).states
    assert old.switches["sw"].declared == {10, 20, 30, 40}


def host_name(file: str, name: str):
    return sub(file, "^hostname .*", f"hostname {name}")


@pytest.mark.parametrize(
    ("edits", "files"),
    [
        row("a new host name in the same file", [host_name("sw2.cfg", "b")], {"sw": "sw", "sw2": "sw2"}),
        row(
            "a known host name in the file of a removed switch",
            [host_name("sw2.cfg", "sw"), NO_SWITCH],
            {"sw": "sw2"},
        ),
        row(
            "a new switch in the file of a switch that remains",
            [lambda files: files.write("moved.cfg", files.read("sw2.cfg")), host_name("sw2.cfg", "b")],
            {"sw": "sw", "sw2": "moved", "b": "sw2"},
        ),
    ],
)
def test_renamed_switch_is_recognised_by_its_file(cached_cluster, edits, files):
    _, new = cached_cluster.versions([N3_ON_SECOND_SWITCH], edits).states
    assert new.switches.keys() == files.keys()
    for name, file in files.items():
        assert new.switches[name].configuration.coverage.source.endswith(f"/{file}.cfg")


SERVICES = combined(ceph_conf("public_network = 10.0.10.0/24"), keepalived_conf(vrrp_instance()))
MOVED_SERVICES = combined(
    ceph_conf("public_network = 10.0.20.0/24"), keepalived_conf(vrrp_instance("10.0.20.200"))
)


@pytest.mark.parametrize(
    ("new", "network", "address"),
    [
        row("NEW omits the files", [], "10.0.10.0/24", "10.0.20.100"),
        row("NEW replaces them", [MOVED_SERVICES], "10.0.20.0/24", "10.0.20.200"),
    ],
)
def test_missing_service_is_taken_from_old(cached_cluster, new, network, address):
    _, state = resolve_states(cached_cluster, [NO_SWITCH, SERVICES], [NO_SWITCH, *new])
    assert [str(subnet) for subnet in state.ceph.public_networks] == [network]
    assert [shared.address for shared in state.shared_addresses] == [address]
    assert network in state.service_files["", CEPH_CONF].text
    assert address in state.service_files["n2", KEEPALIVED_CONF].text


def test_virtual_address_is_listed_once_per_transport(cached_cluster):
    unicast = vrrp_instance(interface="eno1", settings="unicast_peer {\n10.0.10.11\n}")
    edits = keepalived_conf(vrrp_instance()), keepalived_conf(unicast, ["n3"])
    found = cached_cluster.state(NO_SWITCH, *edits).shared_addresses
    assert [(shared.is_unicast, dict(shared.interfaces)) for shared in found] == [
        (False, {"n1": "eno2", "n2": "eno2"}),
        (True, {"n3": "eno1"}),
    ]


UNOWNED = write("keepalived.conf", vrrp_instance())


def test_keepalived_file_without_an_owner_applies_to_all_nodes(cached_cluster):
    (shared,) = cached_cluster.state(ONLY_COROSYNC, UNOWNED).shared_addresses
    assert dict(shared.interfaces) == dict.fromkeys(NODES, "eno2")


SESSION = f"root@n1:~# cat /etc/keepalived/keepalived.conf\n{vrrp_instance()}"


@pytest.mark.parametrize(
    ("edit", "owners"),
    [
        row("no owner", UNOWNED, NODES),
        row("the folders of two nodes", keepalived_conf(vrrp_instance()), ["n1", "n2"]),
        row("a node's full name", keepalived_conf(vrrp_instance(), ["n1.example.org"]), ["n1"]),
        row("a host outside the cluster", keepalived_conf(vrrp_instance(), ["proxy"]), ["proxy"]),
        row("a pasted session is not a file", write("session.txt", SESSION), []),
    ],
)
def test_owners_of_a_keepalived_file(cached_cluster, edit, owners):
    site = cached_cluster.site([ONLY_COROSYNC, edit])
    assert site.virtual_addresses
    assert list(read_service_files(site, NODES)) == [(owner, KEEPALIVED_CONF) for owner in owners]


def test_owner_gets_the_name_of_its_node():
    assert owners_of("N1.example.org", NODES) == ["n1"]


def test_settings_of_a_service_file_omit_comments_and_spacing(cached_cluster):
    edit = ceph_conf("# the front end", "", "  ; unused", "\tpublic_network  =  10.0.10.0/24 ")
    file = read_service_files(cached_cluster.site([ONLY_COROSYNC, edit]), NODES)["", CEPH_CONF]
    assert file.settings == ("[global]", "public_network = 10.0.10.0/24")


CEPH = ceph_conf("public_network = 10.0.10.0/24", "cluster_network = 10.0.20.0/24")
N2_LEAVES = without_second_card("n2")
SECOND_SUBNETS = ceph_conf(
    "public_network = 10.0.1.0/24, 10.0.20.0/24", "cluster_network = 10.0.0.0/24, 10.0.10.0/24"
)


@pytest.mark.parametrize(
    ("old", "new", "public", "private"),
    [
        row("a node is never in the cluster network", [CEPH, N2_LEAVES], [CEPH, N2_LEAVES], "123", "13"),
        row("a node leaves that network", [CEPH], [CEPH, N2_LEAVES], "123", "123"),
        row("a node joins it, and NEW omits ceph.conf", [CEPH, N2_LEAVES], [], "123", "123"),
        row(
            "only NEW has Ceph, in one of several subnets",
            [N2_LEAVES],
            [SECOND_SUBNETS, N2_LEAVES],
            "13",
            "123",
        ),
        row(
            "a new node needs the public network",
            [CEPH],
            [ceph_conf("public_network = 10.0.20.0/24"), FOURTH_NODE],
            "1234",
            "123",
        ),
    ],
)
def test_nodes_in_the_networks_of_ceph(cached_cluster, old, new, public, private):
    state, _ = resolve_states(cached_cluster, [NO_SWITCH, *old], [NO_SWITCH, *new])
    assert state.setting.ceph_nodes == {
        "public": {f"n{number}" for number in public},
        "cluster": {f"n{number}" for number in private},
    }


@pytest.mark.parametrize(
    ("edit", "file"),
    [
        row("an unresolved monitor", ceph_conf("mon_host = unknown-host"), "ceph.conf"),
        row("the firewall of an unknown node", proxmox_rules("IN DROP", node="n9"), "host.fw"),
    ],
)
def test_unusable_service_file_of_new_is_an_assumption(cached_cluster, edit, file):
    assumptions = cached_cluster.versions([ONLY_COROSYNC], [edit]).assumptions
    assert any(assumption.file.endswith(file) for assumption in assumptions)


def test_guesses_about_the_site_cite_the_cluster_file(cached_cluster):
    after_the_hosts = combined(
        lambda files: files.write("n1/etc/pve/corosync.conf", files.read("corosync.conf")),
        remove("corosync.conf"),
    )
    assumptions = cached_cluster.versions([ONLY_N1, after_the_hosts]).assumptions
    assert {assumption.file.rpartition("/")[2] for assumption in assumptions} == {"corosync.conf"}
