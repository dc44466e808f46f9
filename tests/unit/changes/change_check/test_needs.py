"""``check-change`` evaluates the needs of a cluster before and after a change."""

from pathlib import Path

import pytest

from _mcast.errors import ArgumentError, ExitCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import check_change
from support.changes.procedures.development import PROCEDURES
from support.changes.procedures.model import Procedure, Version
from support.sites.editing import sub

BY_NAME = {procedure.name: procedure for procedure in PROCEDURES}
PVE1 = "pve1/etc/network/interfaces"
WRONG_ADDRESS = sub(PVE1, r"10\.50\.0\.11", "10.50.0.111")
LINK0_BROKEN = {"link0": "broken", "subnet:10.50.0.0/24": "broken"}
COMMENT = sub(PVE1, "#Ceph", "#Storage")


@pytest.fixture(autouse=True)
def without_simulation(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def check(*edits, site="pve", preparation=(), **options):
    version = Version(edits=edits)
    procedure = Procedure(
        name="", source="", site=site, mistake="", correct=version, mistaken=version, preparation=preparation
    )
    return check_change(*procedure.write(version, Path()), **options)


def faults(report):
    needs = report.as_data()["needs"]
    return {need["name"]: need["after"] for need in needs if need["after"] not in {"healthy", None}}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "broken"),
    [
        ("add-redundant-link", {"link2"}),
        ("enable-firewall", {"ceph-monitors", "ceph-public"}),
        ("add-node", {"link1", "subnet:172.21.0.0/24"}),
        ("add-quorum-device", {"qdevice"}),
        ("move-heartbeat-vlan", {"link1", "subnet:172.21.0.0/24"}),
    ],
)
def test_mistake_breaks_a_need_that_the_correct_version_keeps(tmp_path, monkeypatch, name, broken):
    procedure = BY_NAME[name]
    reports = []
    for kind in ("correct", "mistaken"):
        (tmp_path / kind).mkdir()
        monkeypatch.chdir(tmp_path / kind)
        reports.append(check(*getattr(procedure, kind).edits, site=procedure.site))
    correct, mistaken = reports

    assert faults(correct) == {}
    assert correct.exit_code is not ExitCode.FAILED
    assert faults(mistaken) == dict.fromkeys(broken, "broken")
    assert mistaken.exit_code is ExitCode.FAILED


@pytest.mark.slow
def test_node_without_any_link_is_reported_as_fenced():
    report = check(WRONG_ADDRESS, sub(PVE1, r"vmbr0\.10", "vmbr0.100"), accept_degraded=True)

    assert report.exit_code is ExitCode.FAILED
    assert report.as_data()["fenced"] == ["pve1"]


@pytest.mark.slow
@pytest.mark.parametrize(("accepted", "exit_code"), [(False, ExitCode.FAILED), (True, ExitCode.PASSED)])
def test_lost_redundancy_can_be_accepted(accepted, exit_code):
    report = check(
        sub("tor-a.cfg", "^  description pve1 eno1 corosync$", r"\g<0>\n  shutdown"), accept_degraded=accepted
    )

    assert faults(report) == LINK0_BROKEN
    assert report.exit_code is exit_code


@pytest.mark.slow
@pytest.mark.parametrize(("required", "exit_code"), [(False, ExitCode.PASSED), (True, ExitCode.FAILED)])
def test_remaining_fault_fails_only_if_health_is_required(required, exit_code):
    report = check(COMMENT, preparation=[WRONG_ADDRESS], require_healthy=required)

    assert faults(report) == {"link0": "broken"}
    assert report.exit_code is exit_code


@pytest.mark.slow
def test_link_without_jumbo_frames_keeps_quorum_if_another_link_limits_the_packet_size():
    report = check(*BY_NAME["jumbo-frames"].mistaken.edits)

    assert faults(report) == LINK0_BROKEN


@pytest.mark.slow
def test_address_of_a_switch_is_a_duplicate():
    report = check(sub("tor-a.cfg", r"10\.10\.0\.2/", "10.10.0.12/"))

    assert faults(report) == dict.fromkeys(("link1", "ssh", "api", "subnet:10.10.0.0/24"), "broken")


@pytest.mark.slow
def test_named_flow_is_a_need():
    flow = "tcp:10.60.0.0/24:7789"
    report = check(*BY_NAME["enable-firewall"].correct.edits, flows=[flow])

    assert faults(report) == {flow: "broken"}
    assert report.exit_code is ExitCode.FAILED


@pytest.mark.parametrize(
    "flow", ["tcp:10.60.0.5", "icmp:10.60.0.5:1", "tcp:10.60.0.5:70000", "tcp:10.60.0.5:80,from=pve9"]
)
def test_invalid_flow_is_rejected(flow):
    with pytest.raises(ArgumentError):
        check(COMMENT, flows=[flow])
