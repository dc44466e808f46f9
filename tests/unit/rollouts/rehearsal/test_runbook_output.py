"""The text of a runbook, and the folder of its steps."""

import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode, HostError
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.rollouts.procedures.instructions import steps
from _mcast_site.rollouts.procedures.instructions.model import Instructions
from _mcast_site.rollouts.procedures.instructions.shell import MISSING_FUNCTIONS
from _mcast_site.rollouts.rehearsal import runbook
from _mcast_site.rollouts.rehearsal.page import RunbookTimeline, format_page
from _mcast_site.rollouts.rehearsal.runbook_text import COMMANDS_NOT_RUN, PastedLine
from multicast_harness import HarnessError, rehearse

pytestmark = pytest.mark.slow

EXAMPLE = Path(__file__).parents[4] / "examples/rollout"


@pytest.fixture(scope="module")
def offered():
    """A rollout whose best order is not safe, with a safe procedure."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ChangeCheck, "networks", ())
        return rehearse(EXAMPLE / "running", EXAMPLE / "planned", lab=False)


@pytest.fixture
def example(tmp_path, monkeypatch):
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def test_report_opens_with_the_verdict_and_lists_the_steps_before_any_command(offered):
    lines = list(offered.lines(show_all=True))

    assert lines[0] == lines[-1] == offered.verdict
    first_command = lines.index(COMMANDS_NOT_RUN)
    for step in offered.procedure.steps:
        assert f"  {step.number}. {step.title}" in lines[:first_command]


@pytest.mark.parametrize(("is_saved", "limit"), [(False, 60), (True, 30)])
def test_short_report_has_the_steps_the_harm_and_the_doubts_but_no_command(offered, is_saved, limit):
    lines = list(offered.short_lines(is_saved=is_saved))
    text = "\n".join(lines)

    assert len(lines) <= limit
    assert all(step.title in text for step in offered.procedure.steps)
    assert text.count(offered.runbook.steps[-1].result.harm) == 1
    assert offered.open_doubts[0].reason in text
    assert not any(isinstance(line, PastedLine) for line in lines)


def test_titles_name_the_change_and_json_keeps_the_step_syntax(offered):
    titles = {step["step"]: step["title"] for step in offered.as_data()["procedure"]["steps"]}

    assert {"30", "20", "GigabitEthernet1/0/1"} <= set(titles["apply elm for hv1"].split())
    assert "eno2.30" in titles["apply hv1 network"]
    assert len(set(titles.values())) == len(titles)


def test_text_and_page_have_the_shell_functions_before_the_steps(offered):
    for output in ("\n".join(offered.lines(show_all=True)), format_page(offered)):
        assert output.index("await() {") < output.index(MISSING_FUNCTIONS)


def state_at(bands, position):
    """Return the state of the last band that is painted at a position."""
    return [band.state for band in bands if band.x <= position < band.x + band.width][-1]


def test_chart_shows_a_predicted_fencing_only_for_its_node_and_step(offered):
    timeline = RunbookTimeline(offered.runbook)
    (_, safe), (_, unsafe) = timeline.columns

    assert {state_at(bands, safe.x) for bands in timeline.lanes.values()} == {"healthy"}
    states = [state_at(timeline.lanes[title], unsafe.x + 1) for title in ("hv1", "hv2", "hv3", "quorum")]
    assert states == ["fenced", "healthy", "healthy", "broken"]


def test_chart_shows_a_repaired_need_as_broken_until_the_nodes_have_quorum(offered):
    start, repair = offered.procedure.trial.results[:2]
    broken = {name: replace(need, health=Health.BROKEN) for name, need in start.needs.items()}
    middle_s = (repair.slot.at_s + repair.slot.end_s) / 2
    repair = replace(
        repair, inquorate={node: [(repair.slot.at_s, middle_s)] for node in ("hv1", "hv2", "hv3")}
    )
    trial = replace(offered.procedure.trial, results=(replace(start, needs=broken), repair))

    lanes = RunbookTimeline(runbook.Runbook.of("Repair", trial, {}, is_end_state_sound=True)).lanes

    for title in ("hv1", start.needs[QUORUM].title, start.needs["link0"].title):
        assert state_at(lanes[title], 250) in {"broken", "inquorate"}
        assert state_at(lanes[title], 750) == "healthy"


def test_text_and_page_state_that_the_commands_were_not_run(offered):
    assert COMMANDS_NOT_RUN in offered.lines()
    assert format_page(offered).count(COMMANDS_NOT_RUN) == 1


def test_only_the_safe_procedure_has_commands(offered):
    data = offered.as_data()

    for step in data["runbook"]["steps"]:
        assert (step["commands"], step["checks"], step["undo"]) == ([], [], [])
    for step in data["procedure"]["steps"]:
        assert bool(step["commands"] and step["checks"] and step["undo"]) is not step["is_final_restart"]
    assert (bool(data["runbook"]["save"]), bool(data["procedure"]["save"])) == (False, True)


def test_commands_are_neither_wrapped_nor_indented_on_a_narrow_terminal(offered):
    text = "\n".join(offered.lines(show_all=True, width=30))

    preamble = offered.procedure.preamble
    assert text.count("\n".join(("", *preamble.lines, ""))) == 1
    for step in offered.procedure.steps:
        for block in (*step.commands, *step.instructions.checks, *step.undo):
            assert "\n".join(("", *preamble.shorten(block), "")) in text


def test_text_and_page_define_each_function_once(offered):
    for output in ("\n".join(offered.lines(show_all=True)), format_page(offered)):
        assert output.count("guard_file() {") == output.count("await() {") == 1
        assert output.count("sha256sum") == 1


def test_json_and_scripts_need_no_preamble(offered, tmp_path):
    offered.write_steps(tmp_path / "steps")
    scripts = [script.read_text() for script in (tmp_path / "steps").rglob("*.sh")]
    for step in offered.as_data()["procedure"]["steps"]:
        for block in (*step["commands"], *step["check_commands"], *step["undo"]):
            assert "body" not in block
            scripts.append("\n".join(block["lines"]))

    assert not any(MISSING_FUNCTIONS in script for script in scripts)
    for function in offered.procedure.preamble.functions:
        name = function.source.partition("(")[0]
        callers = [script for script in scripts if f"\n{name} " in script or f"# {name}" in script]
        assert callers
        assert all(script.count(function.source) == 1 for script in callers)


def test_folder_has_valid_scripts_and_the_files_of_each_step(offered, tmp_path):
    offered.write_steps(tmp_path / "steps")

    folders = sorted(path for path in (tmp_path / "steps").iterdir() if path.name[0].isdecimal())
    assert len(folders) == len(offered.procedure.steps)
    for folder, step in zip(folders, offered.procedure.steps, strict=True):
        assert len(list((folder / "apply").iterdir())) == sum(len(block.devices) for block in step.commands)
    for script in (tmp_path / "steps").rglob("*.sh"):
        subprocess.run(["bash", "-n", script], check=True)
    (installed,) = (tmp_path / "steps").glob("*/files/hv1/etc/network/interfaces")
    assert installed.read_bytes() == (EXAMPLE / "planned/hv1/etc/network/interfaces").read_bytes()


def test_faulty_end_state_has_no_commands_and_no_folder(example):
    shutil.copytree("running", "faulty")
    shutil.copy("planned/elm.cfg", "faulty/elm.cfg")

    result = rehearse("running", "faulty", lab=False)

    assert result.safe_runbook is None
    assert "configure terminal" not in "\n".join(result.lines(show_all=True)) + format_page(result)
    with pytest.raises(HarnessError):
        result.write_steps("steps")
    assert not Path("steps").exists()


def test_rehearsed_way_back_has_commands_in_the_folder(example):
    arguments = ["running", "--step", "stop corosync on hv1", "--step", "start corosync on hv1"]

    code = execute(["rehearse", *arguments, "--no-lab", "--rollback", "--write-steps", "steps"])

    assert code == ExitCode.UNVERIFIED
    assert list(Path("steps").glob("1-*/rollback/1-start-corosync-on-hv1/apply/1-hv1.sh"))


def test_runbook_is_printed_if_its_file_cannot_be_written(example, monkeypatch, capsys):
    def fail(*_arguments, **_options):
        raise HostError("the disk is full", "free some space")

    monkeypatch.setattr("_mcast_site.cli.configs.change_options.write_output", fail)
    execute(["rehearse", "running", "--step", "restart corosync on hv1", "--no-lab", "--html", "r.html"])

    assert "systemctl restart corosync" in capsys.readouterr().out


def test_title_does_not_quote_a_secret_of_a_host(example):
    shutil.copytree("running", "new")
    with Path("new/hv1/etc/network/interfaces").open("a") as file:
        file.write("    post-up ipmitool -U admin -P hunter2 lan print\n")

    (step,) = rehearse("running", "new", step=["apply hv1 network"], lab=False).runbook.steps

    assert step.title != step.text
    assert "hunter2" not in step.title


def test_folder_of_the_input_is_rejected_before_the_rehearsal(example):
    assert execute(["rehearse", "running", "planned", "--write-steps", "planned"]) == ExitCode.BAD_INPUT


def test_change_that_no_command_performs_is_not_rehearsed(example, monkeypatch):
    complete = rehearse("running", step=["restart corosync on hv1"], lab=False)
    monkeypatch.setattr(runbook, "step_instructions", lambda *_: Instructions(obstacles=("no command",)))

    incomplete = rehearse("running", step=["restart corosync on hv1"], lab=False)

    assert len(incomplete.unapplied) == len(complete.unapplied) + 1


def test_page_lists_no_function_definition_as_a_plain_command(offered, monkeypatch):
    def without_outline(blocks):
        return as_pasted([replace(block, outline=None) for block in blocks])

    assert "<li>Run <code>ifreload -a" in format_page(offered)
    as_pasted = steps._as_pasted
    monkeypatch.setattr(steps, "_as_pasted", without_outline)
    page = format_page(rehearse(EXAMPLE / "running", EXAMPLE / "planned", lab=False))
    assert not [line for line in page.splitlines() if "<li>Run" in line and "() {" in line]
