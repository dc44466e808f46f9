"""A guess that can reverse the verdict of an imported scenario makes that verdict unverified."""

import json
import shutil

import pytest

from _mcast.errors import ExitCode
from support import REPOSITORY
from support.properties.answers import mcast
from support.sites.editing import Files, replace_descriptions
from support.sites.layouts import LAYOUTS

pytestmark = pytest.mark.slow


def copy_layout(tmp_path, name):
    return Files(shutil.copytree(LAYOUTS / name, tmp_path / "site"))


def import_site(site):
    """Import a site, and return the folder with its scenario."""
    assert mcast("import", site.folder, "-o", site.folder.parent / "a.scenario.yaml").exit_code == 0
    return Files(site.folder.parent)


def predict(files):
    output = mcast("predict", files.folder / "a.scenario.yaml", "--json", "--alternatives=0")
    return output.exit_code, json.loads(output.text)


def test_loss_through_an_unknown_switch_is_unverified_until_the_guess_is_confirmed(tmp_path):
    site = copy_layout(tmp_path, "pve3-cman")
    site.remove("ex2200.conf")
    files = import_site(site)

    exit_code, report = predict(files)
    assert (exit_code, report["status"], report["unverified"]) == (ExitCode.UNVERIFIED, "failed", True)

    files.substitute("a.scenario.yaml", r"\Z", "accept: [{code: predicted-failure, why: Reviewed.}]\n")
    assert predict(files)[0] == ExitCode.UNVERIFIED

    files.substitute("a.scenario.yaml", "code: predicted-failure", "code: generic-switch")
    assert predict(files)[0] == ExitCode.FAILED


def test_loss_with_another_cause_fails_despite_an_unknown_switch(tmp_path):
    site = copy_layout(tmp_path, "pve3-cman")
    site.remove("ex2200.conf")
    site.write("pve3/etc/iptables/rules.v4", "*filter\n:INPUT ACCEPT\n-A INPUT -p udp -j DROP\nCOMMIT\n")

    assert predict(import_site(site))[0] == ExitCode.FAILED


def test_pass_with_guessed_ports_is_unverified_unless_an_earlier_release_imported_it(tmp_path):
    site = copy_layout(tmp_path, "lacp-mikrotik")
    replace_descriptions(site.folder / "crs.rsc")
    files = import_site(site)
    assert predict(files)[0] == ExitCode.UNVERIFIED

    files.substitute("a.scenario.yaml", ", withholds: pass", "")
    assert predict(files)[0] == ExitCode.PASSED


def test_node_without_its_ring_address_does_not_pass(tmp_path):
    site = copy_layout(tmp_path, "mesh-broadcast")
    site.substitute("pve3/etc/network/interfaces", r"192\.168\.44\.13/", "192.168.44.113/")

    assert predict(import_site(site))[0] == ExitCode.UNVERIFIED


def test_node_without_files_joins_the_native_vlan_of_its_peer(tmp_path):
    site = copy_layout(tmp_path, "qdevice-netgear")
    site.remove("pve1")

    assert predict(import_site(site))[0] == ExitCode.PASSED


@pytest.mark.parametrize(
    ("removed", "exit_code"), [("", ExitCode.PASSED), (",bond-pve1", ExitCode.UNVERIFIED)]
)
def test_site_with_too_few_suitable_ports_is_not_called_healthy(tmp_path, removed, exit_code):
    site = copy_layout(tmp_path, "lacp-mikrotik")
    replace_descriptions(site.folder / "crs.rsc")
    site.substitute("crs.rsc", f"{removed}(?=.*vlan-ids=10$)", "")
    new = Files(shutil.copytree(site.folder, tmp_path / "new"))
    new.substitute("corosync.conf", "config_version: 3", "config_version: 4\n  token: 4000")

    output = mcast("check-change", site.folder, new.folder, "--require-healthy", "--no-lab", "--jobs=1")

    assert output.exit_code == exit_code


@pytest.mark.parametrize(
    ("port", "exit_code"), [("1/0/12", ExitCode.UNVERIFIED), ("1/0/44", ExitCode.PASSED)]
)
def test_ignored_access_list_withholds_the_pass_only_on_a_port_in_use(tmp_path, port, exit_code):
    site = Files(shutil.copytree(REPOSITORY / "examples/support-case", tmp_path / "site"))
    site.substitute("sw2.cfg", " ip access-group EDGE-IN in\n", "")
    site.substitute("sw2.cfg", f"(interface GigabitEthernet{port}\n)", r"\1 ip access-group EDGE-IN in\n")
    site.substitute("sw2.cfg", " 10 deny udp", " 5 permit tcp any any established\n 10 deny udp")

    assert predict(import_site(site))[0] == exit_code


@pytest.mark.parametrize(
    ("last_entry", "exit_code"), [("", ExitCode.UNVERIFIED), (" seq 20 permit ip any any\n", ExitCode.FAILED)]
)
def test_access_list_with_an_unknown_final_action_withholds_the_pass(tmp_path, last_entry, exit_code):
    switch = "! Version 10.5.2.0\nhostname sw1\ninterface vlan533\n no shutdown\n"
    switch += f"ip access-list EDGE\n seq 10 deny udp any any range 5410 5422\n{last_entry}"
    for number in (1, 2, 3):
        switch += f"interface ethernet1/1/{number}\n description ha-db{number} eno1\n no shutdown\n"
        switch += " switchport access vlan 533\n ip access-group EDGE in\n"
    site = Files(tmp_path / "site")
    site.write("sw1.cfg", switch)
    shutil.copy(REPOSITORY / "examples/support-case/corosync.conf", site.folder)

    assert predict(import_site(site))[0] == exit_code


@pytest.mark.parametrize(
    ("port", "setting", "exit_code"),
    [
        ("1/0/12", "unicast level 0.00", ExitCode.UNVERIFIED),
        ("1/0/12", "broadcast level pps 0 0", ExitCode.UNVERIFIED),
        ("1/0/12", "unicast level 0.50", ExitCode.PASSED),
        ("1/0/12", "broadcast level 10.00 0.00", ExitCode.PASSED),
        ("1/0/44", "unicast level 0.00", ExitCode.PASSED),
    ],
)
def test_storm_control_withholds_the_pass_only_with_level_zero_on_a_port_in_use(
    tmp_path, port, setting, exit_code
):
    site = Files(shutil.copytree(REPOSITORY / "examples/support-case", tmp_path / "site"))
    site.substitute("sw2.cfg", " ip access-group EDGE-IN in\n", "")
    site.substitute("sw2.cfg", f"(interface GigabitEthernet{port}\n)", rf"\1 storm-control {setting}\n")

    assert predict(import_site(site))[0] == exit_code


@pytest.mark.parametrize(
    ("address", "setting", "exit_code"),
    [
        ("fd00::", "link_mode: passive", ExitCode.PASSED),
        ("fd00::", "link_mode: active", ExitCode.PASSED),
        ("fd00::", "link_mode: rr", ExitCode.UNVERIFIED),
        ("fd00::", "interface {\nlinknumber: 1\nknet_link_priority: 5\n}", ExitCode.UNVERIFIED),
        ("ring-", "interface {\nlinknumber: 1\nknet_link_priority: 5\n}", ExitCode.UNVERIFIED),
    ],
)
def test_omitted_link_is_listed_and_withholds_the_pass_if_corosync_depends_on_it(
    tmp_path, address, setting, exit_code
):
    site = Files(shutil.copytree(REPOSITORY / "examples/support-case", tmp_path / "site"))
    site.substitute("sw2.cfg", " ip access-group EDGE-IN in\n", "")
    site.substitute("corosync.conf", r"ring0_addr: .*\.(\d+)$", rf"\g<0>\nring1_addr: {address}\1")
    site.substitute("corosync.conf", "ip_version: ipv4", setting)
    files = import_site(site)

    assert "code: cluster-setting" in files.read("a.scenario.yaml")
    assert predict(files)[0] == exit_code
