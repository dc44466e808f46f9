"""The verdict on a host change depends on the host's network tool."""

from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from multicast_harness import check_change
from tests.model.audit.catalyst_site import COROSYNC, FAST, NODE, PORT

pytestmark = pytest.mark.slow
NUMBERS = (1, 2, 3)
SWITCH = "version 16.12\nhostname oak\nsystem mtu 9000\nvlan 44\n"
BRIDGE = "auto br0\niface br0 inet static\n address ADDRESS\n bridge-ports eno1\n"
PROXMOX = BRIDGE.replace("br0", "vmbr0")
BOND = "auto bond0\niface bond0\n address ADDRESS\n bond-slaves eno1\n bond-mode 1\n bond-miimon 100\n"
NETPLAN = "network:\n  renderer: NetworkManager\n  ethernets:\n    eno1:\n      dhcp4: false\n"
ADDRESSES = "      addresses: [ADDRESS]\n"


@pytest.fixture(autouse=True)
def _in_a_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_sites(old, new):
    for side, text in (("old", old), ("new", new)):
        files = {"corosync.conf": COROSYNC.format("".join(map(NODE.format, NUMBERS)))}
        files["oak.cfg"] = SWITCH + "".join(PORT.format(number, "eno1", FAST) for number in NUMBERS)
        path = "netplan/01.yaml" if text.startswith("network:") else "network/interfaces"
        for number in NUMBERS:
            files[f"n{number}/etc/{path}"] = text.replace("ADDRESS", f"10.44.0.{number}/24")
        for name, content in files.items():
            Path(side, name).parent.mkdir(parents=True, exist_ok=True)
            Path(side, name).write_text(content, encoding="utf-8")


def test_bridge_mtu_is_unverified_until_the_tool_is_named():
    write_sites(BRIDGE, BRIDGE + " mtu 9000\n")
    report = check_change("old", "new")
    assert report.status == "unverified"
    assert {item.code for item in report.unverified} == {AssumptionCode.NETWORK_TOOL}
    assert execute(["check-change", "old", "new", "--network-tool", "ifupdown"]) == 0
    assert check_change("old", "new", network_tool="ifupdown2").status == "failed"


def test_switch_change_is_unverified_if_the_tools_disagree_about_an_unchanged_host():
    write_sites(BRIDGE + " mtu 9000\n", BRIDGE + " mtu 9000\n")
    switch = Path("new/oak.cfg")
    switch.write_text(switch.read_text().replace("9000", "9100"))
    assert check_change("old", "new").status == "unverified"
    assert check_change("old", "new", network_tool="ifupdown").status == "passed"


@pytest.mark.parametrize(
    ("old", "new", "code"),
    [
        (BOND, BOND + " bond-resend-igmp 5\n", AssumptionCode.HOST_SETTING),
        (PROXMOX, PROXMOX + "iface eno1 inet manual\n mtu 9000\n", AssumptionCode.HOST_MTU),
        (BRIDGE, BRIDGE + " bridge-vlan-aware yes\n bridge-vids 2-4094\n", AssumptionCode.NETWORK_TOOL),
    ],
    ids=["ignored option", "bridge without an MTU", "first option of ifupdown2"],
)
def test_line_that_may_have_no_effect_is_a_doubt_that_no_lab_resolves(old, new, code):
    write_sites(old, new)
    assert {(item.code, item.needs_input) for item in check_change("old", "new").unverified} == {(code, True)}


def test_tool_of_proxmox_is_listed_as_an_assumption_and_does_not_withhold_the_pass():
    write_sites(PROXMOX, PROXMOX + " bridge-mcsnoop no\n")
    report = check_change("old", "new")
    assert report.status == "passed"
    assert AssumptionCode.USUAL_TOOL in {entry.code for entry in report.result.assumptions}


def test_option_of_another_mode_passes():
    write_sites(BOND, BOND + " bond-min-links 2\n")
    assert check_change("old", "new").status == "passed"


def test_new_netplan_bridge_is_unverified_with_networkmanager():
    write_sites(NETPLAN + ADDRESSES, NETPLAN + "  bridges:\n    br0:\n      interfaces: [eno1]\n" + ADDRESSES)
    assert check_change("old", "new").status == "unverified"
