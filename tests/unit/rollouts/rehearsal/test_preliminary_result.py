"""The prediction of ``mcast rehearse`` comes first, and remains if the lab gives no result."""

import json
import shutil
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.engine.runner import backends
from _mcast.errors import ArgumentError, ExitCode, HostError, LabError
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.replica.scenario_runs import ScenarioRuns
from _mcast_site.rollouts.procedures.ordering import candidates
from _mcast_site.rollouts.rehearsal import given_steps, rehearser, workflow
from multicast_harness import diagnose_case, rehearse, write_fix

EXAMPLES = Path(__file__).parents[4] / "examples"
COMMAND = ["rehearse", "running", "--step", "restart hv1", "--json"]


@pytest.fixture(autouse=True)
def example(tmp_path, monkeypatch, empty_kernel_wheel):
    shutil.copytree(EXAMPLES / "rollout", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(ChangeCheck, "networks", ())


def end_labs_with(monkeypatch, error):
    def submit(*_):
        raise error

    monkeypatch.setattr(workflow, "choose_backend", lambda: backends.NETNS)
    monkeypatch.setattr(ScenarioRuns, "submit", submit)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("error", "exit_code"),
    [
        (KeyboardInterrupt(), ExitCode.INTERRUPTED),
        (LabError("the lab crashed"), LabError.exit_code),
        (HostError("no bonds", "use --backend virtual"), ExitCode.UNVERIFIED),
    ],
)
def test_prediction_remains_if_the_lab_gives_no_result(error, exit_code, monkeypatch, capsys):
    end_labs_with(monkeypatch, error)

    assert execute(COMMAND) is exit_code

    out, err = capsys.readouterr()
    result = json.loads(out)
    assert (result["status"], result["runbook"]["is_rehearsed"]) == ("unverified", False)
    assert "PRELIMINARY" in err
    assert "PASSED" not in out + err
    assert "--backend" not in out + err
    assert err.count("mcast kernel build") == 1


def test_host_without_corosync_gets_the_prediction(monkeypatch, capsys):
    monkeypatch.setattr(workflow, "has_corosync", lambda: False)

    assert execute(COMMAND) is ExitCode.HOST_CANNOT

    out, err = capsys.readouterr()
    assert json.loads(out)["status"] == "unverified"
    assert "apt-get install corosync" in err


@pytest.mark.slow
def test_lab_stage_repeats_no_search_and_no_prediction(monkeypatch):
    def forbid_repetition(predicted):
        assert predicted.exit_code is ExitCode.FAILED
        monkeypatch.delattr(rehearser, "predict")
        monkeypatch.delattr(candidates, "OrderSearch")

    end_labs_with(monkeypatch, HostError("no bonds", "load the module"))

    result = rehearse("running", "planned", on_preliminary=forbid_repetition)

    assert not hasattr(rehearser, "predict")
    assert result.procedure is not None
    assert "prediction" in result.verdict


def test_oversized_file_of_steps_is_not_opened(monkeypatch):
    Path("steps.txt").write_bytes(b"#" * (given_steps.MAX_FILE_BYTES + 1))
    monkeypatch.delattr(given_steps, "open_inputs")

    with pytest.raises(ArgumentError, match="too large"):
        rehearse("running", steps="steps.txt", lab=False)


@pytest.mark.parametrize(("match", "is_relevant"), [("-p udp", True), ("-p tcp --dport 80", False)])
def test_rule_with_a_payload_pattern_is_left_out_and_reported(match, is_relevant):
    rule = f'-A INPUT {match} -m string --string "hunter2" --algo bm -j DROP'
    Path("running/hv1/iptables-save.txt").write_text(f"*filter\n:INPUT ACCEPT [0:0]\n{rule}\nCOMMIT\n")

    result = rehearse("running", step=["wait 1s"], lab=False)

    assert "hunter2" not in result.scenario_text() + json.dumps(result.as_data())
    assert "-m string" not in result.scenario_text().partition("linux_states:")[2]
    assert any(entry.file.endswith("iptables-save.txt") and entry.line == 3 for entry in result.assumptions)
    assert any(item.line == 3 for item in result.unapplied) is is_relevant


@pytest.mark.slow
def test_evidence_of_a_written_fix_is_listed_once():
    site = shutil.copytree(EXAMPLES / "querier", Path("querier"))
    write_fix(diagnose_case([site / "old", site / "omping.txt"], lab=False).change, "fixed")

    result = rehearse("fixed/mcast-fix.json", "fixed", lab=False)

    (entry,) = (entry for entry in result.assumptions if entry.file.endswith("omping.txt"))
    assert "mcast diagnose" not in entry.reason
