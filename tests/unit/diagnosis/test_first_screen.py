"""The commands of a diagnosed fix, and the advice for input that shows no cluster."""

import re
import shutil

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.reporting.text.colour import Painter
from _mcast_site.case.presentation.text import case_lines
from multicast_harness import diagnose_case
from tests.recordings import extract

FIRST_SCREEN = 25
INTERFACES = "auto eth0\niface eth0 inet static\n address 10.0.0.1/24\n"


def outline(case):
    """Return the devices, the kind and the text of each line in the outline of the fix."""
    lines = []
    for action in case.as_data()["fix"]["outline"]:
        lines += [(action["devices"], line["kind"], line["text"]) for line in action["lines"]]
    return lines


def first_screen(case):
    return "\n".join(list(case_lines(case.report, Painter(on=False), wants_all=False))[:FIRST_SCREEN])


@pytest.mark.slow
def test_fix_on_a_node_without_quorum_stops_the_firewall_before_it_edits_the_shared_folder(tmp_path):
    case = diagnose_case([extract("proxmox", tmp_path, "host-fw-catch-all")], lab=False, within_s=600)

    actions = [(devices, text) for devices, kind, text in outline(case) if kind in {"run", "edit"}]
    assert actions[:2] == [(["pve2"], "pve-firewall stop"), (["pve2"], "/etc/pve/local/host.fw")]
    assert actions[-1] == (["pve2"], "pve-firewall start")
    assert "pvesh" not in first_screen(case)
    assert not any("pvesh" in line for step in case.report.fix.steps for line in step.commands)
    changed = [text for _, kind, text in outline(case) if kind == "change"]
    assert changed
    assert all(text in first_screen(case) for text in changed)
    # The outline makes no backup, so its undo must not restore one.
    (undo,) = case.report.fix.undo
    assert [line.text for line in undo.lines if line.kind == "change"] == [f"-{text[1:]}" for text in changed]
    assert [line.text for line in undo.lines if line.kind in {"run", "edit"}] == [text for _, text in actions]


def test_switch_commands_are_on_the_first_screen_and_saving_comes_last():
    case = diagnose_case(["examples/support-case"], lab=False, within_s=600)

    (step,) = case.report.fix.steps
    assert (step.device, step.persist) == ("sw2", ("write memory",))
    assert step.undo
    assert all(line in first_screen(case) for line in step.commands)
    assert outline(case)[-1] == (["sw2"], "persist", "write memory")


def test_tentative_commit_is_followed_by_its_confirmation(tmp_path):
    site = shutil.copytree("support/layouts/pve5-multicast", tmp_path / "site")
    switch = site / "ex2200.conf"
    switch.write_text(re.sub(r"(?m)^set protocols igmp .*\n", "", switch.read_text()))

    lines = [(kind, text) for _, kind, text in outline(diagnose_case([site], lab=False, within_s=600))]

    assert any(kind == "run" and text.startswith("commit confirmed") for kind, text in lines)
    assert any(kind == "persist" and text.startswith("commit") for kind, text in lines)
    kinds = [kind for kind, _ in lines]
    wait_s = int(lines[kinds.index("check") - 1][1].removesuffix(" s"))
    minutes = int(re.search(r"commit confirmed (\d+)", str(lines))[1])
    assert 260 < wait_s < 60 * minutes - 135  # The checks follow the membership timeout, and await a query.


@pytest.mark.parametrize(("name", "text"), [("hosts", "10.0.0.1 web1\n"), ("interfaces", INTERFACES)])
def test_input_without_a_cluster_is_unverified_and_gets_no_advice_about_corosync(tmp_path, name, text):
    (tmp_path / name).write_text("127.0.0.1 localhost\n" + text if name == "hosts" else text)

    case = diagnose_case([tmp_path], lab=False)

    assert case.exit_code is ExitCode.UNVERIFIED
    assert case.report.distinguish.command == "mcast collect"
    assert "corosync" not in first_screen(case)


def test_read_does_not_call_input_without_anything_to_check_fault_free(tmp_path, capsys):
    (tmp_path / "hosts").write_text("127.0.0.1 localhost\n10.0.0.1 web1\n")

    assert execute(["read", str(tmp_path / "hosts"), "--json"]) is ExitCode.UNVERIFIED

    assert '"verdict": "inconclusive' in capsys.readouterr().out
