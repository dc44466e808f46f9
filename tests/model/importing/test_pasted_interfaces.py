"""The importer uses pasted listings of a node's interfaces, or reports why it cannot."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.ingest.load import load_site
from multicast_harness import diagnose_case, import_configurations, predict
from support.sites.pasted_sessions import KNET_CONF, interfaces, write
from tests.model.importing.interface_listings import NO_CARRIER, PROMPT, SITE, UP, link, tagged


def fails(folder):
    outcome = predict(import_configurations(folder, vlan=20)).outcome
    assert outcome.error is None
    return any(verdict.status.value == "failed" for verdict in outcome.verdicts)


@pytest.mark.parametrize(("vlan", "flags"), [(20, UP), (30, UP), (20, NO_CARRIER)])
def test_pasted_listing_decides_the_verdict(tmp_path, vlan, flags):
    folder = write(tmp_path, SITE | {"paste.txt": PROMPT + tagged(vlan, flags)})
    assert fails(folder) is ((vlan, flags) != (20, UP))


@pytest.mark.parametrize(
    "files",
    [
        {"paste.txt": PROMPT + tagged(20)},
        {"paste.txt": tagged(20)},
        {"n2.txt": tagged(20)},
        {"paste.txt": "admin@alias:~$ ip a\n" + tagged(20)},
        {"corosync.conf": KNET_CONF + PROMPT + tagged(20)},
    ],
    ids=["prompt", "address", "misleading file name", "other host name", "after a configuration"],
)
def test_listing_is_assigned_to_its_node(tmp_path, files):
    site = load_site([write(tmp_path, SITE | files)])
    assert [host.device.host for host in site.hosts] == ["n1"]
    assert not site.assumptions


@pytest.mark.parametrize("pvid", [20, 30])
def test_bridge_vlans_in_a_second_file_are_assigned_by_the_file_name(tmp_path, pvid):
    bridge = link("eno1", master="vmbr0", details="bridge_slave state forwarding")
    bridge += link("vmbr0", "10.0.0.1", details="bridge vlan_filtering 1 mcast_snooping 0")
    vlans = f"port    vlan-id\neno1    20\n        30\nvmbr0   {pvid} PVID Egress Untagged\n"
    folder = write(tmp_path, SITE | {"paste.txt": bridge, "n1-vlans.txt": vlans})
    assert fails(folder) is (pvid != 20)


def test_bridge_without_details_is_used_with_an_assumption(tmp_path):
    listing = link("eno1", master="vmbr0") + link("vmbr0") + link("vmbr0.20@vmbr0", "10.0.0.1")
    folder = write(tmp_path, SITE | {"n1.txt": listing})
    site = load_site([folder])
    assert len(site.hosts) == 1
    assert [entry.code for entry in site.assumptions] == [AssumptionCode.FILE_NOT_READ]
    assert not fails(folder)


@pytest.mark.parametrize(
    "listing",
    [
        link("eno2", "10.9.0.1"),
        link("eno1"),
        link("vmbr0", "10.0.0.1"),
        link("bond0.20@bond0", "10.0.0.1"),
        link("eno1", flags=f"SLAVE,{UP}", master="bond0") + link("bond0", "10.0.0.1", f"MASTER,{UP}"),
        link("eno1", master="team0") + link("eno2", master="team0") + link("team0", "10.0.0.1"),
        link("eno1", master="ovs-system") + link("ovs-system") + link("vlan20", "10.0.0.1"),
        tagged(20) + PROMPT + tagged(20, NO_CARRIER),
    ],
    ids=["other card", "no address", "no ports", "no parent", "no bond mode", "team", "ovs", "two times"],
)
def test_incomplete_listing_is_an_assumption(tmp_path, listing):
    site = load_site([write(tmp_path, SITE | {"paste.txt": PROMPT + listing})])
    assert not site.hosts
    assert [entry.code for entry in site.assumptions] == [AssumptionCode.HOST_SETTING]


def test_listing_of_an_unknown_host_is_an_assumption_of_the_scenario(tmp_path):
    folder = write(tmp_path, SITE | {"paste.txt": link("eth0", "192.0.2.1")})
    assumptions = predict(import_configurations(folder)).outcome.assumptions
    assert AssumptionCode.HOST_UNMATCHED in {entry.code for entry in assumptions}


@pytest.mark.parametrize(("flags", "faults"), [(UP, []), (NO_CARRIER, [AssumptionCode.NODE_FAULT])])
def test_listing_does_not_replace_a_configuration_file(tmp_path, flags, faults):
    files = {"n1.interfaces": interfaces(1), "a-paste.txt": PROMPT + tagged(20, flags)}
    site = load_site([write(tmp_path, SITE | files)])
    assert [list(host.device.bridges) for host in site.hosts] == [["vmbr0"]]
    assert [entry.code for entry in site.assumptions] == [*faults, AssumptionCode.HOST_SETTING]


def test_import_does_not_report_a_used_listing_as_ignored(tmp_path, capsys):
    assert execute(["import", write(tmp_path, SITE | {"paste.txt": tagged(20)})]) is ExitCode.PASSED
    assert "paste.txt" not in capsys.readouterr().err


def test_check_change_simulates_a_changed_listing(tmp_path):
    old, new = (write(tmp_path / str(vlan), SITE | {"n1.txt": tagged(vlan)}) for vlan in (20, 30))
    assert execute(["check-change", old, old]) is ExitCode.PASSED
    assert execute(["check-change", old, new]) is ExitCode.FAILED


@pytest.mark.slow
def test_fix_enables_a_shut_port_whose_node_has_no_carrier(tmp_path, capsys):
    shut = SITE["sw1.cfg"].replace("description n1\n", "description n1\n shutdown\n")
    folder = write(tmp_path, SITE | {"sw1.cfg": shut, "n1.txt": tagged(20, NO_CARRIER)})
    execute(["fix", "--no-lab", folder])
    assert "no shutdown" in capsys.readouterr().out
    assert diagnose_case(folder).report.causes[0].key == "port-disabled"
