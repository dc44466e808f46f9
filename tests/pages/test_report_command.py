"""``mcast report``: which page folders make, where it goes, and what it never replaces or gives away."""

import re
import shutil
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.analysis.observations.record import read
from _mcast.engine.runner import plan_file
from _mcast.errors import ExitCode

SCENARIO = """scenario: Berlin's cluster <b>falls</b> apart
source: a test
duration: 300s
network:
  subnet: 172.23.5.0/24
  switches:
    kreuzberg: {profile: juniper-ex}
  nodes:
    pankow: {count: 3, on: kreuzberg}
traffic:
  heartbeat: {group: 239.192.99.7, rate: 1/s}
variants:
  delivered:
    role: fault
    expect:
      - {stops: heartbeat, between: [255s, 275s], why: "Herr <i>Schulze</i> said so"}
  mended:
    role: fix
    network: {switches: {kreuzberg: {querier: on}}}
    expect:
      - {deliver: heartbeat, result: all}
  disappointed:
    expect:
      - {deliver: heartbeat, result: all}
"""


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folders of three runs of one scenario, by the model."""
    folder = tmp_path_factory.mktemp("made")
    file = folder / "moabit.scenario.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    assert cli.execute(["predict", "-q", "--folder", str(folder / "runs"), str(file)]) is ExitCode.FAILED
    return folder / "runs"


@pytest.fixture
def runs(made: Path, tmp_path: Path) -> Path:
    """A copy, to be written into."""
    return shutil.copytree(made, tmp_path / "runs")


def report(*arguments: object) -> ExitCode:
    return cli.execute(["report", *map(str, arguments)])


def run_of(runs: Path, variant: str) -> Path:
    return runs / f"moabit-{variant}-model-1"


def test_single_run_report_is_written_to_run_folder(runs, capsys):
    run = run_of(runs, "delivered")
    assert report(run) is ExitCode.PASSED
    page = (run / "report.html").read_text(encoding="utf-8")
    assert capsys.readouterr().out.strip().endswith("report.html")
    assert "Berlin&#39;s cluster &lt;b&gt;falls&lt;/b&gt; apart" in page
    assert "<b>falls" not in page


def test_fault_and_fix_are_shown_side_by_side(runs, tmp_path):
    file = tmp_path / "both.html"
    assert report(run_of(runs, "mended"), run_of(runs, "delivered"), "-o", file) is ExitCode.PASSED
    page = file.read_text(encoding="utf-8")
    assert 'class="results"' not in page
    assert "stopped receiving stream &#34;heartbeat&#34;" in page
    assert "received every datagram" in page


def test_broken_folders_are_named_and_the_others_shown(runs, capsys):
    (run_of(runs, "mended") / "plan.json").write_text("{", encoding="utf-8")
    (run_of(runs, "delivered") / "run.jsonl").unlink()
    shutil.copytree(run_of(runs, "disappointed"), runs / "again")
    assert report(runs) is ExitCode.PASSED
    page = (runs / "report.html").read_text(encoding="utf-8")
    assert page.count("moabit::disappointed") == 2
    told = capsys.readouterr().err
    assert "mended-model-1/plan.json" in told
    assert "run.jsonl is missing" in told


def test_a_run_that_was_killed_has_no_verdict(runs):
    records = run_of(runs, "mended") / "run.jsonl"
    text = records.read_bytes()
    records.write_bytes(text[: len(text) // 2])
    assert report(runs) is ExitCode.PASSED
    page = (runs / "report.html").read_text(encoding="utf-8")
    assert '<span class="status interrupted">interrupted</span>' in page
    assert "the run was killed" in page


def test_only_existing_reports_are_overwritten(runs, tmp_path, capsys):
    own, notes = tmp_path / "own.html", tmp_path / "notes.html"
    notes.write_text("<html>my notes</html>", encoding="utf-8")
    assert report(runs, "-o", notes) is ExitCode.BAD_INPUT
    assert "is not a report written by mcast" in capsys.readouterr().err
    assert notes.read_text(encoding="utf-8") == "<html>my notes</html>"
    assert report(runs, "-o", own) is ExitCode.PASSED
    assert report(runs, "-o", own) is ExitCode.PASSED


def test_folder_without_runs_is_rejected(tmp_path, capsys):
    assert report(tmp_path) is ExitCode.BAD_INPUT
    assert "no run folders were found in" in capsys.readouterr().err


@pytest.mark.parametrize(
    "variants", [["delivered"], ["delivered", "mended"], ["delivered", "mended", "disappointed"]]
)
def test_a_masked_report_contains_no_names(runs, tmp_path, variants):
    file = tmp_path / "masked.html"
    folders = [run_of(runs, variant) for variant in variants]
    assert report(*folders, "--mask", "-o", file) is ExitCode.PASSED
    check_masked(file.read_text(encoding="utf-8"), folders[0])


def test_customer_report_includes_configuration_commands(runs, tmp_path):
    file = tmp_path / "customer.html"
    assert report(run_of(runs, "delivered"), "--for", "customer", "-o", file) is ExitCode.PASSED
    page = file.read_text(encoding="utf-8")
    assert "set protocols igmp interface vlan.UNIT" in page
    assert "Impact until the fix is in place" in page
    assert "mcast run" not in page
    assert str(runs) not in page


def test_customer_report_can_be_masked(runs, tmp_path):
    file = tmp_path / "customer.html"
    folder = run_of(runs, "delivered")
    assert report(folder, "--for", "customer", "--mask", "-o", file) is ExitCode.PASSED
    check_masked(file.read_text(encoding="utf-8"), folder)


def test_customer_report_requires_a_single_fault(runs, tmp_path, capsys):
    assert report(runs, "--for", "customer", "-o", tmp_path / "customer.html") is ExitCode.BAD_INPUT
    assert "cannot create a customer report from these 3 runs" in capsys.readouterr().err


def check_masked(page: str, run: Path) -> None:
    """Search the page for every name and address of the plan and of the records, and for what was written."""
    plan = plan_file.load(run / "plan.json")
    names = {"berlin", "schulze", "moabit", "kreuzberg", "pankow", "heartbeat", "delivered", "mended"}
    names |= {host.name for host in plan.hosts}
    macs = {host.mac for host in plan.hosts} | {switch.mac for switch in plan.switches}
    addresses = {str(host.address) for host in plan.hosts} | {str(stream.group) for stream in plan.streams}
    addresses |= {str(switch.address) for switch in plan.switches}
    sources = {record.source for record in read(run) if getattr(record, "source", "")} - {"0.0.0.0"}
    for name in names | macs | addresses | sources:
        assert not re.search(rf"(?<![\w.]){re.escape(name)}(?![\w.])", page, re.IGNORECASE), name
