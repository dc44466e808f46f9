"""``mcast calibrate``, with a simulated calibration in place of the interfaces."""

import json
import math
from functools import cache
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.cli.setup import calibrate as command
from _mcast.errors import ExitCode
from _mcast.scenario import profiles
from _mcast.testing.calibration.procedure import Procedure
from support.fakes.emulated_bench import Conditions, EmulatedSwitch, calibrate

ARGUMENTS = ["calibrate", "test1", "test2", "test3", "--model", "EX 4200", "--firmware", "15.10"]


@cache
def _procedure(interrupt_s: float) -> Procedure:
    return calibrate(EmulatedSwitch(profiles.load("juniper-ex")), Conditions(interrupt_s=interrupt_s))


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)

    def execute(*options: str, interrupt_s: float = math.inf) -> ExitCode:
        exit_code = ExitCode.PASSED if interrupt_s == math.inf else ExitCode.INTERRUPTED
        monkeypatch.setattr(command, "_calibrate", lambda *_, **__: (_procedure(interrupt_s), exit_code))
        return cli.execute([*ARGUMENTS, *options])

    return execute


@pytest.mark.slow
def test_report_lists_the_differences_from_the_base(run, capsys: pytest.CaptureFixture[str]):
    assert run("--base", "netgear-smart") == ExitCode.PASSED
    differences = capsys.readouterr().out.split("differences from netgear-smart:\n")[1].split("\n\n")[0]
    assert differences.split()[:5] == ["unregistered", "router-ports", "instead", "of", "flood"]
    assert len(differences.splitlines()) == 1
    origin = profiles.read_profile(Path("ex-4200.profile.yaml")).source_of("unregistered")
    assert origin.source.endswith("on the model EX 4200 with firmware 15.10")


@pytest.mark.slow
def test_interrupted_run_keeps_the_values_so_far(run, capsys: pytest.CaptureFixture[str]):
    assert run("--json", interrupt_s=450) == ExitCode.INTERRUPTED
    result = json.loads(capsys.readouterr().out)
    assert (result["complete"], result["settings"]["membership_interval"]["value"]) == (False, 260)
    profile = profiles.read_profile(Path(result["profile"]))
    assert profile.source_of("unregistered").measured
    assert "router_port_interval" in profile.doubts()


def test_lost_value_is_listed_and_makes_the_result_unverified(run, monkeypatch, capsys):
    monkeypatch.setattr(_procedure(math.inf).observations, "membership", [])
    assert run("--json") == ExitCode.UNVERIFIED
    settings = json.loads(capsys.readouterr().out)["settings"]
    assert [name for name, found in settings.items() if found["lost"]] == ["membership_interval"]


def test_run_without_results_writes_no_file(run, tmp_path: Path):
    assert run(interrupt_s=5) == ExitCode.INTERRUPTED
    assert list(tmp_path.iterdir()) == []


def test_existing_profile_is_replaced_only_on_request(run):
    path = Path("ex-4200.profile.yaml")
    path.write_text("earlier")
    assert (run(), path.read_text()) == (ExitCode.BAD_INPUT, "earlier")
    assert run("--overwrite") == ExitCode.PASSED
    assert profiles.read_profile(path).name == "ex-4200"


def test_second_calibration_builds_on_the_first(run):
    assert run("--base", "juniper-ex") == ExitCode.PASSED
    Path("later").mkdir()
    run("--base", "ex-4200.profile.yaml", "-o", "later/sw1.profile.yaml", interrupt_s=450)
    profile = profiles.read_profile(Path("later/sw1.profile.yaml"))
    assert profile.platform == "juniper-ex"
    assert profile.source_of("router_port_interval").measured


@pytest.mark.parametrize(
    "options",
    [
        ("test4", "test5"),
        ("-o", "a.yaml"),
        ("--model", " "),
        ("--max-timer", "1s"),
        ("--switch-mac", "02:00"),
        ("--subnet", "10.0.0.0/30"),
    ],
)
def test_invalid_options_are_rejected(run, options: tuple[str, ...]):
    assert run(*options) == ExitCode.BAD_INPUT
