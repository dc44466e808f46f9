"""Every command that prints a result also prints its assumptions."""

import json
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from _mcast.errors import ExitCode

FILE = "acl.scenario.yaml"
SCENARIO = """\
scenario: Three nodes behind an access list
source: a test
speed: 100
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {ring: {group: 239.192.0.1, rate: 1/s}}
expect: [{deliver: ring, until: 300s, result: all}]
variants:
  broken: {}
  healthy: {network: {switches: {sw1: {querier: on}}}}
  flooding: {network: {switches: {sw1: {snooping: off}}}}
"""
ACL = {
    "kind": "not-modelled",
    "file": "zebra/core.cfg",
    "line": 41,
    "text": "ip access-group <ZEBRA> in",
    "reason": "access lists of zebra are not modelled",
}
LINE = "zebra/core.cfg:41: ip access-group <ZEBRA> in: access lists of zebra are not modelled"
HEALTHY, BROKEN = f"{FILE}::healthy", f"{FILE}::broken"


def write(*assumptions):
    Path(FILE).write_text(f"{SCENARIO}assumptions: {json.dumps(assumptions)}\n", encoding="utf-8")


@pytest.fixture(autouse=True)
def _scenario(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    write(ACL)


COMMANDS = [("predict",), ("run", "--backend", "model"), ("fix", "--no-lab")]


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: command[0])
def test_a_pass_keeps_its_exit_code_unless_strict(mcast, command):
    lenient, strict = mcast(*command, HEALTHY, "--all"), mcast(*command, HEALTHY, "--strict")
    assert (lenient.code, strict.code) == (ExitCode.PASSED, ExitCode.UNVERIFIED)
    assert LINE in lenient.out
    assert LINE in strict.out
    data = json.loads(mcast(*command, HEALTHY, "--json").out)
    assert (data["assumptions"], data["unverified"]) == ([ACL], True)
    write()
    clean = mcast(*command, HEALTHY, "--strict")
    assert clean.code is ExitCode.PASSED
    assert "assumption" not in clean.out


def test_strict_mode_prints_unverified_and_a_strict_replay(mcast):
    lines = mcast("predict", HEALTHY, "--strict").out.splitlines()
    assert "  UNVERIFIED  " in lines[0]
    assert lines[-1].endswith("--strict")


def test_a_failure_outranks_an_unverified_result(mcast):
    result = mcast("predict", FILE, "--strict")
    assert result.code is ExitCode.FAILED
    assert result.out.count(LINE) == 2
    assert "2 unverified, 1 failed" in result.err


def test_passes_neither_list_nor_count_their_assumptions(mcast):
    out = mcast("predict", HEALTHY, f"{FILE}::flooding").out
    assert LINE not in out
    assert "assumption" not in out


def test_quiet_mode_lists_assumptions_on_stderr_only_on_request(mcast):
    silent, listed = mcast("predict", HEALTHY, "-q"), mcast("predict", HEALTHY, "-q", "--all")
    assert silent.out == silent.err == listed.out == ""
    assert LINE in listed.err


@pytest.mark.parametrize(
    "command",
    [
        ("predict", BROKEN),
        ("check", FILE),
        ("fix", "--no-lab", BROKEN),
        ("what-if", BROKEN, "--vary", "seed=1,2"),
    ],
    ids=lambda command: command[0],
)
def test_a_long_list_is_summarised_unless_all_are_requested(mcast, command):
    write(*(ACL | {"line": number, "reason": f"reason {number}"} for number in range(1, 21)))
    summary = mcast(*command).out
    assert summary.count("core.cfg") == 6
    assert "and 14 more" in summary
    assert mcast(*command, "--all-assumptions").out.count("core.cfg") == 20


def test_a_stored_run_keeps_its_assumptions_after_the_file_is_gone(mcast):
    mcast("predict", HEALTHY, "--folder", "runs")
    Path(FILE).unlink()
    (folder,) = (path for path in Path("runs").iterdir() if path.is_dir())
    assert LINE in mcast("judge", str(folder), "--all").out


def test_fix_lists_assumptions_directly_below_conclusion(mcast):
    result = mcast("fix", "--no-lab", BROKEN)
    assert "found a fix" in result.out.splitlines()[0]
    assert result.out.splitlines()[2].strip() == LINE
    data = json.loads(mcast("fix", "--no-lab", BROKEN, "--json").out)
    assert (data["status"], data["assumptions"], data["lab"]) == ("fix-found", [ACL], None)
    assert data["fixes"][0][0]["changes"] == {"network.switches.sw1.querier": "on"}


def test_what_if_marks_the_affected_rows_also_from_the_cache(mcast):
    write()
    vary = ("--vary", "switches.sw1.profile=class-c,juniper-ex")
    for _ in range(2):
        rows = mcast("what-if", BROKEN, *vary).out.splitlines()[3:5]
        assert [row.endswith("*") for row in rows] == [False, True]
    data = json.loads(mcast("what-if", BROKEN, *vary, "--format", "json").out)
    files = [{item["file"] for item in row["assumptions"]} for row in data["variants"][0]["rows"]]
    assert files == [set(), {"profiles/juniper-ex.yaml"}]
    assert "juniper-ex is assumed to" in mcast("what-if", BROKEN, *vary, "--format", "csv").err


@pytest.mark.parametrize("selection", [(BROKEN,), (BROKEN, HEALTHY), (FILE,)], ids=["run", "pair", "grid"])
def test_html_reports_escape_and_mask_assumptions(mcast, selection):
    mcast("run", *selection, "--backend", "model", "--folder", "runs", "--html", "run.html")
    assert "ip access-group &lt;ZEBRA&gt; in" in Path("run.html").read_text(encoding="utf-8")
    mcast("report", "runs", "--mask", "-o", "masked.html")
    masked = Path("masked.html").read_text(encoding="utf-8")
    assert "a setting is not modelled" in masked
    assert "zebra" not in masked.lower()


def test_the_customer_report_names_files_without_their_folders(mcast):
    mcast("predict", BROKEN, "--folder", "runs")
    mcast("report", "runs", "--for", "customer", "-o", "page.html")
    page = Path("page.html").read_text(encoding="utf-8")
    assert ACL["reason"] in page
    assert "(core.cfg:41)" in page
    mcast("report", "runs", "--for", "customer", "--mask", "-o", "page.html")
    masked = Path("page.html").read_text(encoding="utf-8")
    assert "a setting is not modelled" in masked
    assert "zebra" not in masked.lower()


@pytest.mark.parametrize(("options", "failures"), [((), "0"), (("--strict",), "1")])
def test_junit_file_reports_assumptions(mcast, options, failures):
    mcast("run", HEALTHY, "--backend", "model", "--junit", "report.xml", *options)
    root = ET.parse("report.xml").getroot()
    assert [item.get("value") for item in root.iter("property") if item.get("name") == "assumption"] == [LINE]
    assert root[0].get("failures") == failures


def test_junit_file_does_not_replace_the_scenario(mcast):
    before = Path(FILE).read_bytes()
    assert mcast("run", HEALTHY, "--backend", "model", "--junit", FILE).code is not ExitCode.PASSED
    assert Path(FILE).read_bytes() == before
