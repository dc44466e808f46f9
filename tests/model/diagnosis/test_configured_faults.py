"""``mcast diagnose`` finds and fixes the faults that configuration files imply, without a symptom."""

import shutil
from pathlib import Path

import pytest

from _mcast.errors import ExitCode
from _mcast_site.case.presentation.content import ReproductionStatus
from multicast_harness import diagnose_case, rehearse, write_fix

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[3] / "support/layouts"
INTERFACES = "etc/network/interfaces"


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def edit(pattern: str, old: str, new: str) -> None:
    paths = list(Path("old").glob(pattern))
    assert paths
    for path in paths:
        assert old in path.read_text()
        path.write_text(path.read_text().replace(old, new))


def jumbo_frames(hosts: str, ports: list[str]) -> None:
    shutil.copytree(LAYOUTS / "rhel-juniper", "old")
    edit(f"{hosts}/etc/NetworkManager/*/bond0.nmconnection", "[bond]", "[ethernet]\nmtu=9000\n\n[bond]")
    with Path("old/ex1.conf").open("a") as file:
        file.writelines(f"set interfaces {port} mtu 9216\n" for port in ports)


@pytest.mark.parametrize(
    ("layout", "file", "right", "wrong", "cause"),
    [
        ("lacp-mikrotik", f"pve2/{INTERFACES}", "10.44.10.12/", "10.44.1.12/", "address-missing"),
        ("lacp-mikrotik", f"pve3/{INTERFACES}", "vmbr0.10", "vmbr0.100", "vlan-mismatch"),
        ("lacp-mikrotik", f"pve2/{INTERFACES}", "802.3ad", "balance-rr", "lag-mode-mismatch"),
        ("ovs-procurve", f"pve1/{INTERFACES}", "tag=50", "tag=500", "vlan-mismatch"),
        ("netplan-aruba", "db3/etc/netplan/00-installer-config.yaml", "13/24", "13/30", "address-missing"),
    ],
)
def test_fix_restores_the_file_of_the_odd_node(
    layout: str, file: str, right: str, wrong: str, cause: str
) -> None:
    shutil.copytree(LAYOUTS / layout, "old")
    edit(file, right, wrong)
    case = diagnose_case(["old"])
    assert [(found.key, found.certainty) for found in case.report.causes] == [(cause, "possible")]
    assert case.report.reproduction.status is ReproductionStatus.NOT_ATTEMPTED
    assert not case.report.fix.is_verified
    (patch,) = case.change.edits
    assert patch.file == f"old/{file}"
    for hunk in patch.hunks:
        assert hunk.added == tuple(line.replace(wrong, right) for line in hunk.removed)


def test_trunk_is_fixed_although_host_names_come_from_folders() -> None:
    shutil.copytree(LAYOUTS / "lacp-mikrotik", "old", ignore=shutil.ignore_patterns("hostname"))
    edit("crs.rsc", ",bond-pve3 vlan-ids=10\n", " vlan-ids=10\n")
    case = diagnose_case(["old"])
    assert [edit.device for edit in case.change.edits] == ["crs"]
    written = write_fix(case.change, "new")
    assert rehearse(written.old, written.new, lab=False).as_data()["runbook"]["is_safe"]


def test_small_switch_mtu_is_fixed_although_the_model_forms_a_membership() -> None:
    jumbo_frames("db?", ["ae1"])
    case = diagnose_case(["old"])
    assert [cause.key for cause in case.report.causes] == ["mtu-mismatch"]
    assert case.change.switch_commands("ex1").commands == ("set interfaces ae2 mtu 9216",)


def test_logged_mtu_fault_gets_the_change_that_restores_the_need() -> None:
    jumbo_frames("db?", ["ae1"])
    Path("old/corosync.log").write_text(
        "Mar  2 10:00:00 db1 corosync[900]:   [KNET  ] pmtud: possible MTU misconfiguration detected. kernel "
        "is reporting MTU: 9000 bytes for host 2 link 0 but the other node is not acknowledging packets of "
        "this size.\n"
    )
    case = diagnose_case(["old"])
    assert not case.report.fix.is_verified
    assert case.change.switch_commands("ex1").commands == ("set interfaces ae2 mtu 9216",)


def test_neither_of_two_nodes_is_blamed_if_both_corrections_work() -> None:
    jumbo_frames("db1", ["ae1", "ae2"])
    assert diagnose_case(["old"]).change is None


def test_harmless_difference_is_not_a_cause() -> None:
    shutil.copytree(LAYOUTS / "netplan-aruba", "old")
    edit("db3/etc/netplan/*.yaml", "13/24", "13/25")
    assert not diagnose_case(["old"]).report.causes


def test_missing_ring_interface_is_reported_and_replaces_no_other_address() -> None:
    shutil.copytree(LAYOUTS / "two-links-catalyst", "old")
    edit(f"pve2/{INTERFACES}", "eno3 inet static\n\taddress 10.51.50.12/24", "eno3 inet manual")
    case = diagnose_case(["old"], within_s=2)
    assert case.exit_code is not ExitCode.PASSED
    (patch,) = case.change.edits
    assert [hunk.removed for hunk in patch.hunks] == [("iface eno3 inet manual",)]
    texts = [case.report.reproduction.predicted]
    texts += (evidence.text for cause in case.report.causes for evidence in cause.supports)
    assert any("10.51.50.12" in text for text in texts)


def test_files_are_not_blamed_if_the_input_shows_the_running_state() -> None:
    shutil.copytree(LAYOUTS / "lacp-mikrotik", "old")
    edit(f"pve2/{INTERFACES}", "10.44.10.12/", "10.44.1.12/")
    Path("old/corosync.log").write_text("Mar  2 10:00:00 pve1 corosync[900]:   [QUORUM] Members[3]: 1 2 3\n")
    assert not diagnose_case(["old"]).report.causes


def test_flush_at_the_start_of_an_nft_script_is_recognised() -> None:
    Path("nftables.conf").write_text("flush ruleset\n\ntable inet filter {\n\tchain input {\n\t}\n}\n")
    assumptions = diagnose_case(["nftables.conf"]).report.assumptions
    assert not [entry for entry in assumptions if entry.line == 1]
