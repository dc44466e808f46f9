"""A known limit withholds the pass of a rehearsal only where it can reverse it, and names a next step."""

import shutil
import tarfile
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.replica.plans import plan_of
from _mcast_site.rollouts.rehearsal.known_limits import load_assumptions
from multicast_harness import check_change, rehearse

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[4] / "support/layouts"
NARROW = "     10 permit ip 10.45.0.0 0.0.255.255 0.0.0.0 255.255.255.255\n"
WIDE = "     20 permit ip 10.0.0.0 0.255.255.255 0.0.0.0 255.255.255.255\n"
OTHER = "     30 permit ip 192.168.0.0 0.0.255.255 0.0.0.0 255.255.255.255\n"


def copy_layout(name, folder, *edits):
    shutil.copytree(LAYOUTS / name, folder)
    for pattern, old, new in edits:
        files = list(folder.glob(pattern))
        assert files, pattern
        for file in files:
            assert old in file.read_text()
            file.write_text(file.read_text().replace(old, new))
    return folder


def with_access_list(folder, entries):
    definition = f'ip access-list extended "NODES"\n{entries}   exit\n'
    return copy_layout(
        "ovs-procurve",
        folder,
        ("rack1.*", "interface 1\n", f"{definition}interface 1\n"),
        ("rack1.*", "vlan 1\n", 'interface Trk1\n   ip access-group "NODES" in\n   exit\nvlan 1\n'),
    )


def codes(result):
    return {doubt.code for doubt in result.open_doubts if doubt.code}


def accepted_values(result):
    return [value for step in result.next_steps for value in step.accept]


@pytest.mark.parametrize(
    ("entries", "is_doubted"), [(WIDE, True), (NARROW + WIDE, False), (NARROW + WIDE + OTHER, False)]
)
def test_manual_edit_of_an_access_list_is_doubted_if_it_also_removes_a_permit(tmp_path, entries, is_doubted):
    old, new = with_access_list(tmp_path / "old", NARROW), with_access_list(tmp_path / "new", entries)

    result = rehearse(old, new, step=["apply rack1"], lab=False)

    assert result.status == "unverified"
    assert codes(result) == ({AssumptionCode.MANUAL_COMMANDS} if is_doubted else set())


def test_each_next_step_for_manual_commands_removes_the_doubt(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    old, new = with_access_list(Path("old"), NARROW), with_access_list(Path("new"), WIDE)
    with_access_list(Path("both"), NARROW + WIDE)

    def doubted(*steps, accept=()):
        result = rehearse(old, new, step=steps, accept=accept, lab=False)
        assert result.status == "unverified"  # No option accepts the lack of a lab.
        return codes(result)

    assert doubted("apply rack1", accept=["rack1.cfg"]) == {AssumptionCode.MANUAL_COMMANDS}
    assert not doubted("apply rack1", accept=["manual-commands", "not-simulated"])
    assert not doubted("apply rack1 from both", "apply rack1")
    assert not doubted("stop corosync on pve1", "apply rack1", "start corosync on pve1")


@pytest.mark.parametrize("ports_are_untagged", [False, True])
def test_manual_addition_of_a_vlan_is_not_doubted(tmp_path, ports_are_untagged):
    edits = []
    if ports_are_untagged:
        edits = [
            ("rack1.*", "untagged 7-28,Trk1-Trk3", "untagged 7-28"),
            ("rack1.*", "tagged 24,Trk1-Trk3", "tagged 24"),
            ("rack1.*", "   tagged Trk1-Trk3", "   untagged Trk1-Trk3"),
            ("pve?/etc/network/interfaces", "ovs_options tag=50", ""),
        ]
    added = ("rack1.*", "vlan 50\n", "vlan 40\n   tagged 24,Trk1-Trk3\n   exit\nvlan 50\n")
    old = copy_layout("ovs-procurve", tmp_path / "old", *edits)
    new = copy_layout("ovs-procurve", tmp_path / "new", *edits, added)
    management = ["ssh", "api", "gateway:10.45.10.1", "subnet:10.45.10.0/24"]

    result = rehearse(old, new, step=["apply rack1"], ignore_needs=management, lab=False)

    assert (result.status, codes(result)) == ("unverified", set())


@pytest.mark.parametrize(
    ("old_port", "new_port", "is_doubted"), [("7", "1", False), ("1", "7", False), ("1", "2", True)]
)
def test_manual_shutdown_is_doubted_if_another_member_must_come_up_first(
    tmp_path, old_port, new_port, is_doubted
):
    def with_disabled(port, folder):
        return copy_layout(
            "ovs-procurve",
            folder,
            ("rack1.*", "vlan 1\n", f"interface {port}\n   disable\n   exit\nvlan 1\n"),
        )

    old, new = with_disabled(old_port, tmp_path / "old"), with_disabled(new_port, tmp_path / "new")

    result = rehearse(old, new, step=["apply rack1"], accept_degraded=True, accept_loss=["rack1:"], lab=False)

    assert result.status == "unverified"
    doubts = {AssumptionCode.MANUAL_COMMANDS, AssumptionCode.COROSYNC_VERSION}
    assert codes(result) == (doubts if is_doubted else set())


def bonded_site(folder, mode):
    """Connect the two switches of the bonds only through a third switch."""
    site = copy_layout(
        "netplan-aruba",
        folder,
        ("db?/etc/netplan/*", "active-backup", mode),
        ("cx1.cfg", "cx2 1/1/24", "core 1/1/1"),
        ("cx2.cfg", "cx1 1/1/24", "core 1/1/2"),
    )
    text = (site / "cx1.cfg").read_text().partition("interface 1/1/1\n")[0].replace("cx1", "core")
    for number in (1, 2):
        text += f"interface 1/1/{number}\n    no shutdown\n    description cx{number} 1/1/24\n"
        text += "    no routing\n    vlan trunk native 1\n    vlan trunk allowed all\n"
    (site / "core.cfg").write_text(text)
    return site


@pytest.mark.parametrize(
    ("mode", "step", "is_doubted"),
    [
        ("balance-alb", "restart core", True),
        ("balance-tlb", "restart core", True),
        ("active-backup", "restart core", False),
        ("balance-alb", "restart db3", False),
        ("balance-alb", "power off cx2", False),
    ],
)
def test_balancing_bond_is_doubted_only_if_a_step_separates_its_members(tmp_path, mode, step, is_doubted):
    result = rehearse(bonded_site(tmp_path / "site", mode), step=[step], accept_degraded=True, lab=False)

    assert result.status == "unverified"
    assert codes(result) == ({AssumptionCode.BOND_BALANCING} if is_doubted else set())


@pytest.mark.parametrize(("mode", "status"), [("balance-alb", "unverified"), ("active-backup", "passed")])
def test_accepted_loss_of_redundancy_does_not_cover_a_balancing_bond(tmp_path, mode, status):
    old, new = bonded_site(tmp_path / "old", mode), bonded_site(tmp_path / "new", mode)
    switch = new / "cx2.cfg"
    switch.write_text(switch.read_text().replace("allowed all", "allowed 1"))
    options = {"accept_degraded": True, "accept_loss": ["vlan:10"], "accept": ["cx2.cfg"], "lab": False}

    assert check_change(old, new, **options).status == status


@pytest.mark.parametrize(("at_s", "delay_s", "is_doubted"), [(30, 0.05, False), (30, 2, True), (0, 2, False)])
def test_noticeable_delay_during_the_steps_is_an_assumption(at_s, delay_s, is_doubted):
    result = rehearse(LAYOUTS / "homelab-single-nic", step=["restart corosync on pve1"], lab=False)
    late = HostDisturbance(at_s=at_s, what="late", late_s=delay_s)
    plan = plan_of(result.runbook.trial.scenario.sections)
    history = SimpleNamespace(plan=plan, impaired_until=lambda _: [late])

    loaded = replace(result, unapplied=(), assumptions=tuple(load_assumptions(history, first_step_s=24)))

    assert codes(loaded) == ({AssumptionCode.HOST_LOAD} if is_doubted else set())


def test_prediction_names_the_lab_as_its_only_next_step():
    result = rehearse(LAYOUTS / "homelab-single-nic", step=["restart corosync on pve1"], lab=False)

    (step,) = result.as_data()["next_steps"]
    assert "--no-lab" in step["remedy"]
    assert step["accept"] == []
    assert any(step["remedy"] in line for line in result.lines())


@pytest.mark.parametrize(
    "finding", [Unverified(file="", reason="a"), Unverified(file="b", line=2, reason="c")]
)
def test_finding_of_a_rehearsal_is_accepted_with_its_suggested_value(finding):
    def result(accept):
        site = LAYOUTS / "homelab-single-nic"
        predicted = rehearse(site, step=["restart corosync on pve1"], accept=accept, lab=False)
        return replace(predicted, unapplied=(finding,))

    doubted = result([])

    assert doubted.status == "unverified"
    assert result(accepted_values(doubted)).status == "passed"


def test_suggested_values_accept_changes_inside_archives(tmp_path):
    unknown = ("rack1.*", "interface 1\n", "interface 1\n   frobnicate all\n   frobnicate none\n")
    archives = []
    for name, edits in (("old", ()), ("new", (unknown,))):
        archives.append(tmp_path / f"{name}.tar")
        with tarfile.open(archives[-1], "w") as archive:
            archive.add(copy_layout("ovs-procurve", tmp_path / name, *edits), "site")
    report = check_change(*archives, lab=False)
    assert report.status == "unverified"

    accepted = check_change(*archives, accept=accepted_values(report), lab=False)

    assert (accepted.status, accepted.unmatched) == ("passed", ())
