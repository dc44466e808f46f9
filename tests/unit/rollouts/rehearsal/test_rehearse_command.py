"""``mcast rehearse --no-lab``. tests/lab/rehearsals/test_rehearsals.py runs the replica."""

import json
import shutil
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import load, rehearse

EXAMPLE = Path(__file__).parents[4] / "examples/rollout"


@pytest.fixture(autouse=True)
def example(tmp_path, monkeypatch):
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(ChangeCheck, "networks", ())


def test_runbook_names_the_harmful_step_and_offers_a_procedure(capsys):
    files = ["--html", "runbook.html", "--scenario", "rollout.scenario.yaml"]

    assert execute(["rehearse", "running", "planned", "--no-lab", "--json", *files]) == ExitCode.FAILED

    result = json.loads(capsys.readouterr().out)
    step = result["runbook"]["steps"][result["runbook"]["harmful_step"] - 1]
    assert (step["step"], step["fenced"]) == ("apply elm for hv1", ["hv1"])
    assert (result["procedure"]["is_safe"], result["procedure"]["is_rehearsed"]) == (True, False)
    assert "apply elm for hv3" in Path("runbook.html").read_text(encoding="utf-8")
    assert load(Path("rollout.scenario.yaml")).variants


def test_prediction_never_passes():
    result = rehearse("running", step=["restart hv1"], lab=False)

    assert result.as_data()["runbook"]["is_safe"]
    assert result.exit_code is ExitCode.UNVERIFIED


def test_steps_file_may_have_a_byte_order_mark_and_windows_line_ends():
    Path("steps.txt").write_bytes("\ufeff# firmware\r\n1. restart elm\r\n".encode())

    result = rehearse("running", steps="steps.txt", lab=False)

    assert result.exit_code is ExitCode.FAILED
    assert result.as_data()["runbook"]["harmful_step"] == 1


@pytest.mark.parametrize(
    "arguments",
    [
        ["running"],
        ["running", "--step", "restart elk"],
        ["running", "--step", "apply elm from missing"],
        ["running", "planned", "--scenario", "rollout.yaml"],
    ],
)
def test_invalid_arguments_are_bad_input(arguments):
    assert execute(["rehearse", "--no-lab", *arguments]) == ExitCode.BAD_INPUT


def test_commands_hide_secrets():
    with Path("planned/oak.cfg").open("r+", encoding="utf-8") as file:
        text = file.read().replace("end\n", "interface Vlan10\n standby 1 authentication text hunter2\nend\n")
        file.seek(0)
        file.write(text)

    result = rehearse("running", "planned", step=["apply oak"], lab=False)

    assert result.as_data()["runbook"]["steps"][0]["commands"]
    assert "hunter2" not in json.dumps(result.as_data()) + result.scenario_text()


def test_restart_of_a_host_that_may_be_a_hypervisor_is_not_rehearsed():
    interfaces = Path("running/kvm1/etc/network/interfaces")
    interfaces.parent.mkdir(parents=True)
    interfaces.write_text("auto eno1\niface eno1 inet static\n address 192.0.2.50/24\n", encoding="utf-8")

    result = rehearse("running", step=["restart kvm1"], lab=False)

    assert str(interfaces) in [item.file for item in result.unapplied]


def test_steps_file_in_the_new_folder_is_not_a_change():
    shutil.copytree("running", "same")
    Path("same/steps.txt").write_text("restart corosync on hv1\n", encoding="utf-8")

    result = rehearse("running", "same", steps="same/steps.txt", lab=False)

    assert [item.file for item in result.unapplied] == [""]
