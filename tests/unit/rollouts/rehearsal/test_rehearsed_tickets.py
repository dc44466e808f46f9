"""``mcast rehearse`` with a ticket of switch commands instead of NEW."""

import shutil
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import rehearse

pytestmark = pytest.mark.slow

EXAMPLE = Path(__file__).parents[4] / "examples/rollout"
ADDITION = """\
conf t
vlan 40
 name backup
int Gi1/0/1
 switchport trunk allowed vlan add 40
end
"""
REPLACEMENT = """\
conf t
vlan 40
int Gi1/0/1
 switchport trunk allowed vlan 40
 switchport trunk allowed vlan add 20
end
"""


@pytest.fixture(autouse=True)
def example(tmp_path, monkeypatch):
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def predict(ticket, **options):
    Path("elm.txt").write_text(ticket, encoding="utf-8")
    return rehearse("running", commands="elm.txt", lab=False, **options)


def test_harmless_ticket_is_one_safe_step_that_reaches_its_end_state():
    result = predict(ADDITION)

    (step,) = result.runbook.steps
    assert result.runbook.trial.is_safe
    assert 40 in step.result.slot.transition.after.switches["elm"].device.vlans
    assert [block.devices for block in step.commands] == [("elm",)]
    assert len(result.unapplied) == 1  # Only because no lab has run.


def test_harmful_intermediate_line_fails_although_the_end_state_is_sound():
    result = predict(REPLACEMENT)

    assert result.end_state.exit_code is not ExitCode.FAILED
    assert result.exit_code is ExitCode.FAILED
    assert result.runbook.steps[-1].text.endswith("elm.txt:4")
    assert result.runbook.steps[-1].result.fenced == ("hv1",)
    assert result.safe_runbook is result.procedure is not None


@pytest.mark.parametrize(
    ("steps", "is_safe"),
    [(["apply elm"], False), (["stop corosync on hv1", "apply elm", "start corosync on hv1"], True)],
)
def test_lines_of_a_ticket_are_rehearsed_within_the_given_steps(steps, is_safe):
    result = predict(REPLACEMENT, step=steps)

    assert result.runbook.trial.is_safe is is_safe


def test_line_that_cannot_be_applied_is_reported_with_its_location():
    result = predict(ADDITION.replace("end\n", "default interface range everything\nend\n"))

    assert ("elm.txt", 6) in [(item.file, item.line) for item in result.unapplied]


def test_ticket_may_be_given_instead_of_new_but_not_beside_it():
    Path("elm.txt").write_text(REPLACEMENT, encoding="utf-8")

    assert execute(["rehearse", "--no-lab", "running", "elm.txt"]) == ExitCode.FAILED
    assert (
        execute(["rehearse", "--no-lab", "running", "planned", "--commands", "elm.txt"]) == ExitCode.BAD_INPUT
    )


@pytest.mark.parametrize(
    "banner", ["banner motd ^C\nAuthorised access only\n^C\n", "banner login #\n! No entry\n#\n"]
)
def test_banner_of_the_running_configuration_is_left_alone(banner):
    running = Path("running/elm.cfg")
    running.write_text(
        running.read_text(encoding="utf-8").replace("end\n", f"{banner}end\n"), encoding="utf-8"
    )

    (step,) = predict(ADDITION).runbook.steps

    assert [block.kind for block in (*step.commands, step.undo[0])] == ["switch", "switch"]
