"""A repair may remove the wrong setting without ``--accept-loss``, but it may remove nothing else."""

import shutil
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change

LAYOUTS = Path(__file__).parents[4] / "support" / "layouts"
PVE2 = "pve2/etc/network/interfaces"
ADDRESS = "address 10.51.10.12/24\n"
PORT = " description pve2 eno1\n"
NATIVE = ("cat1.cfg", PORT, PORT + " switchport trunk native vlan 10\n")
BRIDGE = "iface vmbr0 inet manual\n"

pytestmark = pytest.mark.slow


@pytest.fixture
def check(tmp_path, monkeypatch):
    """Check a change between two copies of a layout. Each edit is a file, a text and its replacement."""
    monkeypatch.setattr(ChangeCheck, "networks", ())

    def run(old=(), new=(), layout="two-links-catalyst"):
        for name, edits in (("old", old), ("new", new)):
            shutil.copytree(LAYOUTS / layout, tmp_path / name)
            for file, text, replacement in edits:
                path = tmp_path / name / file
                assert text in path.read_text()
                path.write_text(path.read_text().replace(text, replacement))
        return check_change(tmp_path / "old", tmp_path / "new")

    return run


def lost(report):
    return {loss.selector for loss in report.result.losses}


@pytest.mark.parametrize(
    "fault",
    [
        pytest.param((PVE2, ADDRESS, "address 10.51.10.112/24\n"), id="address"),
        pytest.param((PVE2, "10.51.50.12/", "10.51.55.12/"), id="subnet"),
        pytest.param(NATIVE, id="native VLAN"),
    ],
)
def test_removal_of_the_setting_that_broke_a_need_passes(check, fault):
    assert check(old=[fault]).exit_code is ExitCode.PASSED


def test_removal_of_a_further_address_during_a_repair_is_a_loss(check):
    addresses = "address 10.51.10.112/24\n\taddress 10.51.10.50/24\n"
    assert lost(check(old=[(PVE2, ADDRESS, addresses)])) == {"pve2:vmbr0.10"}


def test_removal_of_an_address_that_broke_no_need_is_a_loss(check):
    assert lost(check(old=[(PVE2, ADDRESS, ADDRESS + "\taddress 10.51.10.50/24\n")])) == {"pve2:vmbr0.10"}


def test_replacement_of_an_address_with_neighbours_in_another_subnet_is_a_loss(check):
    line = "address 10.51.50.11/24\n"
    neighbour = ("pve1/etc/network/interfaces", line, line + "\taddress 10.51.55.11/24\n")
    report = check(old=[neighbour, (PVE2, "10.51.50.12/", "10.51.55.12/")], new=[neighbour])
    assert lost(report) == {"pve2:eno3"}


def test_removal_of_a_native_vlan_that_another_address_uses_is_a_loss(check):
    untagged = (PVE2, BRIDGE, "iface vmbr0 inet static\n\taddress 10.99.0.12/24\n")
    assert lost(check(old=[NATIVE, untagged], new=[untagged])) == {"cat1:GigabitEthernet1/0/2"}


def test_removal_of_a_guest_vlan_during_a_repair_is_a_loss(check):
    allowed = PORT + " switchport trunk allowed vlan 10"
    report = check(old=[NATIVE], new=[("cat1.cfg", f"{allowed},100\n", f"{allowed}\n")])
    assert any(100 in loss.vlans for loss in report.result.losses)


@pytest.mark.parametrize(("protocol", "is_assumed"), [("tcp", True), ("udp", False)])
def test_closed_kronosnet_port_is_healthy_with_an_assumption(check, protocol, is_assumed):
    ports = f'<port port="2224" protocol="tcp"/><port port="5404-5412" protocol="{protocol}"/>'
    zones = sorted((LAYOUTS / "rhel-juniper").glob("*/etc/firewalld/zones/*.xml"))
    files = [zone.relative_to(LAYOUTS / "rhel-juniper") for zone in zones]
    edits = [(file, '<service name="high-availability"/>', ports) for file in files]
    result = check(new=edits, layout="rhel-juniper").result
    assert result.needs.are_met
    assert (AssumptionCode.CONNECTION_TRACKING in {entry.code for entry in result.assumptions}) == is_assumed
