"""A pass must not depend on a reload, a guessed tool or an advised option that hides the loss of a need."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.plan.build import build_all
from _mcast.verdict import Claim, Context, can_hide_failure
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change
from tests.model.audit.catalyst_site import NODE

pytestmark = pytest.mark.slow
COROSYNC = "totem {{\nversion: 2\ncluster_name: a\ntransport: {}\n}}\nnodelist {{\n{}}}\n"
QUORUM = "quorum {\nprovider: corosync_votequorum\n}\n"
SWITCH = (
    "version 16.12\nhostname oak\nvlan 44\nvlan 45\ninterface Vlan44\n ip address 10.44.0.254 255.255.255.0\n"
)
QUERIER = "ip igmp snooping querier\n"
PORT = (
    "interface GigabitEthernet1/0/{0}{1}\n description n{0} eno{1}\n switchport mode access\n"
    " switchport access vlan 44\n spanning-tree portfast\n"
)
INTERFACES, NETPLAN, IFCFG = "network/interfaces", "netplan/01.yaml", "sysconfig/network-scripts/ifcfg-"
BOND = (
    "auto bond0\niface bond0 inet static\n address ADDRESS/24\n gateway 10.44.0.254\n"
    " bond-slaves eno1 eno2\n bond-mode 1\n bond-miimon 100\n"
)
NETPLAN_BOND = (
    "network:\n  ethernets:\n    eno1: {}\n    eno2: {}\n"
    "  bonds:\n    bond0:\n      interfaces: [eno1, eno2]\n"
    "      addresses: [ADDRESS/24]\n      parameters:\n        mii-monitor-interval: 100\n        mode: "
)
BRIDGE = "auto vmbr0\niface vmbr0 inet static\n address ADDRESS/24\n bridge-ports eno1\n"


@pytest.fixture(autouse=True)
def without_simulation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def site(side, host_files, *, transport="knet", switch="", ports=(PORT, PORT)):
    """Write three nodes and their switch. ``ports`` holds the templates for the first and second card."""
    numbers = (1, 2, 3)
    files = {"corosync.conf": COROSYNC.format(transport, "".join(map(NODE.format, numbers))) + QUORUM}
    files["oak.cfg"] = SWITCH + switch
    for number in numbers:
        files["oak.cfg"] += "".join(port.format(number, card) for card, port in enumerate(ports, 1))
        for path, text in host_files.items():
            files[f"n{number}/etc/{path}"] = text.replace("ADDRESS", f"10.44.0.{number}")
    for name, content in files.items():
        Path(side, name).parent.mkdir(parents=True, exist_ok=True)
        Path(side, name).write_text(content, encoding="utf-8")
    return side


def withholding_codes(report):
    assumptions = report.result.assumptions
    return {entry.code for entry in assumptions if can_hide_failure(entry, Context(Claim.CHANGE))}


def test_small_mtu_on_a_standby_member_limits_the_path_to_the_gateway():
    jumbo = PORT + " mtu 9000\n"
    host = {INTERFACES: BOND + " mtu 9000\n"}

    report = check_change(site("old", host, ports=(jumbo, jumbo)), site("new", host, ports=(jumbo, PORT)))

    assert AssumptionCode.GATEWAY_MTU in withholding_codes(report)


@pytest.mark.parametrize(
    ("old_line", "new_line", "is_kept"),
    [(" mtu 1400\n", "", True), (" mtu 1400\n", " mtu 1500\n", False), (" bond-primary eno1\n", "", False)],
    ids=["removed MTU", "explicit MTU", "harmless option"],
)
def test_reload_may_keep_the_value_of_a_removed_line(old_line, new_line, is_kept):
    report = check_change(
        site("old", {INTERFACES: BOND + old_line}), site("new", {INTERFACES: BOND + new_line})
    )

    assert (AssumptionCode.KEPT_SETTING in withholding_codes(report)) is is_kept
    assert report.status == ("unverified" if is_kept else "passed")


def test_ifupdown2_resets_a_removed_mtu():
    old, new = site("old", {INTERFACES: BOND + " mtu 1400\n"}), site("new", {INTERFACES: BOND})

    assert check_change(old, new, network_tool="ifupdown2").status == "passed"


def test_networkd_may_keep_the_mode_of_a_bond_whose_ports_become_a_lag():
    member = PORT + " channel-group {0} mode active\n"
    lag = "interface Port-channel{}\n switchport mode access\n switchport access vlan 44\n"
    old = site("old", {NETPLAN: NETPLAN_BOND + "active-backup\n"})
    lags = "".join(map(lag.format, (1, 2, 3)))
    new = site("new", {NETPLAN: NETPLAN_BOND + "802.3ad\n"}, switch=lags, ports=(member, member))

    assert AssumptionCode.KEPT_SETTING in withholding_codes(check_change(old, new))


@pytest.mark.parametrize(
    "switch", ["", "ip igmp snooping vlan 44 mrouter interface Gi1/0/11\n"], ids=["flooding", "router port"]
)
def test_guessed_tool_withholds_the_pass_if_a_need_depends_on_it(switch):
    options = {"transport": "udp", "ports": (PORT,)}
    querier = BRIDGE + " bridge-mcquerier 1\n bridge-mcqifaddr 1\n"
    old = site("old", {INTERFACES: querier}, switch=switch + QUERIER, **options)
    new = site("new", {INTERFACES: querier}, switch=switch, **options)
    assert AssumptionCode.USUAL_TOOL in withholding_codes(check_change(old, new))
    assert not withholding_codes(check_change(old, new, network_tool="ifupdown2"))


@pytest.mark.parametrize(("transport", "is_decisive"), [("udp", True), ("udpu", False)])
def test_querier_in_an_ifcfg_file_may_be_ignored_beside_corosync_2(transport, is_decisive):
    bridge = "DEVICE=br0\nTYPE=Bridge\nONBOOT=yes\nIPADDR=ADDRESS\nPREFIX=24\n"
    port = {f"{IFCFG}eno1": "DEVICE=eno1\nONBOOT=yes\nBRIDGE=br0\n"}
    for side, line in (("old", ""), ("new", 'BRIDGING_OPTS="multicast_querier=1"\n')):
        host = {f"{IFCFG}br0": bridge + line, **port}
        site(side, host, transport=f"{transport}\nrrp_mode: none", switch=QUERIER, ports=(PORT,))

    assert (AssumptionCode.UNCOMPARED_TOOL in withholding_codes(check_change("old", "new"))) is is_decisive


def test_removal_of_the_last_querier_is_not_advised_for_acceptance():
    host, options = {INTERFACES: BRIDGE}, {"transport": "udp", "ports": (PORT,)}
    old, new = site("old", host, switch=QUERIER, **options), site("new", host, **options)

    advised = [value for step in check_change(old, new).next_steps for value in step.accept]
    report = check_change(old, new, accept=advised)

    assert report.status == "unverified"
    assert [bool(step.remedy) for step in report.next_steps] == [True]
    assert check_change(old, new, accept=[*advised, "profile-value"]).status == "passed"


@pytest.mark.parametrize(
    ("standby", "is_advised"),
    [(PORT + " shutdown\n", True), (PORT.replace("44", "45"), False)],
    ids=["down", "VLAN"],
)
def test_loss_of_redundancy_is_advised_for_acceptance_only_if_a_link_is_disabled(standby, is_advised):
    host = {INTERFACES: BOND}

    report = check_change(site("old", host), site("new", host, ports=(PORT, standby)))

    assert report.status == "failed"
    assert ("--accept-degraded" in report.verdict) is is_advised


@pytest.mark.parametrize("uses_multicast", [False, True])
def test_audit_of_a_multicast_cluster_depends_on_the_tool_that_applies_a_querier(uses_multicast):
    host = {INTERFACES: BRIDGE + " bridge-mcquerier 1\n"}
    folder = site("site", host, transport="udp", ports=(PORT,))
    assert execute(["import", folder, "-o", "site.scenario.yaml"]) == 0
    plan, *_ = build_all(Path("site.scenario.yaml"))
    guesses = [entry for entry in plan.assumptions if entry.code is AssumptionCode.USUAL_TOOL]

    context = Context(Claim.AUDIT, uses_multicast=uses_multicast)
    assert {can_hide_failure(entry, context) for entry in guesses} == {uses_multicast}


def test_port_that_a_node_has_left_may_return_to_its_defaults():
    host = {INTERFACES: BRIDGE}
    moved = "interface GigabitEthernet1/0/{0}{1}\n" + PORT.replace("1/0/", "2/0/")

    assert (
        check_change(site("old", host, ports=(PORT,)), site("new", host, ports=(moved,))).status == "passed"
    )
