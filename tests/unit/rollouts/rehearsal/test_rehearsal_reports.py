"""The CI reports, the strict mode and the output folder of ``mcast rehearse``."""

import shutil
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.output import JUNIT, MARKDOWN, OverwriteError, write_output
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.cli.configs.change_formats import format_rehearsal_junit
from _mcast_site.rollouts.rehearsal import workflow
from multicast_harness import rehearse, shipped

SAFE = ["rehearse", "running", "--step", "restart hv1"]
UNSAFE = ["rehearse", "running", "--step", "restart elm", "--step", "stop corosync on hv1 hv2"]
REPORTS = ["--junit", "report.xml", "--markdown", "report.md"]


@pytest.fixture(autouse=True)
def example(tmp_path, monkeypatch, empty_kernel_wheel):
    shutil.copytree(shipped.folder("examples") / "rollout", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(ChangeCheck, "networks", ())


def outcomes(junit):
    """Return the outcome of each test case by its name."""
    found = {}
    for case in ET.fromstring(junit).iter("testcase"):
        tags = {child.tag for child in case} & {"failure", "error", "skipped"}
        found[case.get("name")] = tags.pop() if tags else "passed"
    return found


def as_if_rehearsed(**options):
    """Return the prediction of a safe step, without the finding that no lab has run."""
    return replace(rehearse("running", step=["restart hv1"], lab=False, **options), unapplied=())


@pytest.mark.parametrize(
    ("arguments", "exit_code", "status"),
    [
        ([*SAFE, "--no-lab"], ExitCode.UNVERIFIED, "unverified"),
        ([*UNSAFE, "--no-lab"], ExitCode.FAILED, "failed"),
        (SAFE, ExitCode.HOST_CANNOT, "unverified"),
    ],
)
def test_result_that_is_not_a_pass_replaces_passing_reports(arguments, exit_code, status, monkeypatch):
    monkeypatch.setattr(workflow, "has_corosync", lambda: False)
    write_output(Path("report.xml"), '<testsuites name="mcast"><testcase name="result"/></testsuites>', JUNIT)
    write_output(Path("report.md"), "<!-- mcast rehearse -->\n### Rollout rehearsal: passed\n", MARKDOWN)

    assert execute([*arguments, *REPORTS]) is exit_code

    cases = outcomes(Path("report.xml").read_text())
    assert cases["result"] == "failure"
    assert "passed" not in cases.values()
    markdown = Path("report.md").read_text()
    assert markdown.splitlines()[1].endswith(status)
    assert "passed" not in markdown.partition("<details>")[0].lower()


def test_strict_pass_requires_that_every_assumption_is_accepted():
    normal, strict = as_if_rehearsed(), as_if_rehearsed(strict=True)
    codes = [assumption.code.value for assumption in strict.assumptions]

    assert set(outcomes(format_rehearsal_junit(normal)).values()) == {"passed"}
    assert strict.exit_code is ExitCode.UNVERIFIED
    assert set(strict.open_doubts) == set(strict.assumptions)
    assert outcomes(format_rehearsal_junit(strict))["result"] == "failure"
    assert as_if_rehearsed(strict=True, accept=codes).exit_code is ExitCode.PASSED


def test_two_reports_cannot_share_a_file():
    assert execute([*SAFE, "--no-lab", "--junit", "report", "--markdown", "report"]) is ExitCode.BAD_INPUT


def test_folder_of_steps_inside_an_input_is_rejected():
    assert execute([*SAFE, "--no-lab", "--write-steps", "running/steps"]) is ExitCode.BAD_INPUT
    with pytest.raises(OverwriteError):
        as_if_rehearsed().write_steps("running/steps")
    assert not Path("running/steps").exists()


def test_unsafe_result_warns_of_an_earlier_runbook(capsys):
    unsafe = [*UNSAFE, "--no-lab", "--quiet", "--write-steps", "steps"]
    execute(unsafe)
    assert "earlier" not in capsys.readouterr().err

    execute([*SAFE, "--no-lab", "--write-steps", "steps"])
    capsys.readouterr()

    assert execute(unsafe) is ExitCode.FAILED
    assert "earlier runbook" in capsys.readouterr().err
