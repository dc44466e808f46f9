"""A command replaces only its own unedited output, and a failed command leaves no earlier report."""

import json
import re
import resource
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from _mcast.cli.scenarios import run
from _mcast.errors import ExitCode, HostError
from _mcast.output import (
    MARKDOWN,
    FolderFile,
    OverwriteError,
    check_output,
    check_output_folder,
    write_output,
    write_output_folder,
)
from multicast_harness import scenario_from_data

SCENARIO = """\
# <svg <testsuite <meta name="generator" content="multicast-harness">
scenario: Two nodes
source: a test
duration: 3s
topology: net.topology.yaml
traffic:
  ring: {group: 239.192.0.1, rate: 1/s}
expect:
  - {deliver: ring, result: all}
"""
TOPOLOGY = """\
topology: One switch
network:
  switches:
    sw1: {profile: linux-bridge}
  nodes:
    n: {count: 2, on: sw1}
"""
RUN = "runs/one-base-model-1"
COMMANDS = {
    ".svg": ("draw", "one.scenario.yaml", "--format", "svg", "-o"),
    ".dot": ("draw", RUN, "--format", "dot", "-o"),
    ".drawio": ("draw", "net.topology.yaml", "--format", "drawio", "-o"),
    ".pyz": ("tools",),
    ".html": ("report", "runs", "-o"),
    ".htm": ("run", "one.scenario.yaml", "--backend", "model", "--folder", "others", "--html"),
    ".xml": ("run", "one.scenario.yaml", "--backend", "model", "--folder", "others", "--junit"),
}
QUERIER = Path(__file__).parents[3] / "examples/querier"
RUN_MODEL = ("run", "one.scenario.yaml", "--backend", "model")
REPORTS = {"--html": Path("report.html"), "--junit": Path("report.xml")}
REPORT_OPTIONS = ("--html", "report.html", "--junit=report.xml")


@pytest.fixture
def project(tmp_path, monkeypatch, mcast):
    monkeypatch.chdir(tmp_path)
    Path("one.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    Path("other.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    Path("net.topology.yaml").write_text(TOPOLOGY, encoding="utf-8")
    done = mcast("run", "one.scenario.yaml", "--backend", "model", "--folder", "runs")
    assert done.code is ExitCode.PASSED, done
    return tmp_path


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.slow
@pytest.mark.parametrize("suffix", COMMANDS)
def test_inputs_are_not_replaced_under_any_name(project, mcast, suffix):
    inputs = ["one.scenario.yaml", "other.scenario.yaml", "net.topology.yaml"]
    inputs += [f"{RUN}/{name}" for name in ("plan.json", "run.jsonl", "scenario-as-run.yaml")]
    for number, name in enumerate(inputs):
        symbolic, hard = Path(f"symbolic{number}{suffix}"), Path(f"hard{number}{suffix}")
        symbolic.symlink_to(name)
        before = contents(project)
        for output in (name, f"runs/../{name}", str(project / name), str(symbolic)):
            assert mcast(*COMMANDS[suffix], output).code is ExitCode.BAD_INPUT
        hard.hardlink_to(name)
        assert "choose another name" in mcast(*COMMANDS[suffix], str(hard)).err
        assert contents(project) == {**before, project / hard: before[project / name]}


@pytest.mark.parametrize("suffix", [".dot", ".html"])
def test_an_empty_log_of_the_run_is_an_input_too(project, mcast, suffix):
    log = Path(RUN, "lab.log")
    log.write_bytes(b"")
    assert "is an input of this command" in mcast(*COMMANDS[suffix], str(log)).err
    assert log.read_bytes() == b""


@pytest.mark.parametrize("suffix", COMMANDS)
def test_earlier_output_is_replaced_until_it_is_edited(project, mcast, suffix):
    output = Path("output")
    assert mcast(*COMMANDS[suffix], "output").code is ExitCode.PASSED
    assert mcast(*COMMANDS[suffix], "output").code is ExitCode.PASSED
    edited = output.read_bytes() + b"a note\n"
    output.write_bytes(edited)
    done = mcast(*COMMANDS[suffix], "output")
    assert done.code is ExitCode.BAD_INPUT
    assert "remove the file" in done.err
    assert output.read_bytes() == edited


@pytest.mark.parametrize("suffix", [".dot", ".drawio", ".xml"])
def test_output_is_replaced_after_a_conversion_to_crlf(project, mcast, suffix):
    output = Path("output")
    mcast(*COMMANDS[suffix], "output")
    output.write_bytes(output.read_bytes().replace(b"\n", b"\r\n"))
    assert mcast(*COMMANDS[suffix], "output").code is ExitCode.PASSED
    assert b"\r" not in output.read_bytes()


def test_output_folder_is_replaced_after_a_conversion_of_line_endings(tmp_path):
    files = {"unix": FolderFile("a\nb\n"), "dos": FolderFile("a\r\nb\r\n")}
    write_output_folder(tmp_path / "fix", files, option="--write-fix")
    for ending in (b"\r\n", b"\n"):
        for file in (tmp_path / "fix").iterdir():
            file.write_bytes(re.sub(rb"\r?\n", ending, file.read_bytes()))
        check_output_folder(tmp_path / "fix", option="--write-fix")
    (tmp_path / "fix/unix").write_bytes(b"a\nc\n")
    with pytest.raises(OverwriteError):
        check_output_folder(tmp_path / "fix", option="--write-fix")


@pytest.mark.parametrize(
    ("suffix", "code"),
    [(".html", ExitCode.PASSED), (".xml", ExitCode.PASSED), (".drawio", ExitCode.BAD_INPUT)],
)
def test_only_reports_are_replaced_without_a_checksum(project, mcast, suffix, code):
    output = Path(f"output{suffix}")
    mcast(*COMMANDS[suffix], str(output))
    output.write_bytes(re.sub(rb"<!-- mcast-checksum.*\n", b"", output.read_bytes()))
    assert mcast(*COMMANDS[suffix], str(output)).code is code


def test_markdown_without_a_checksum_is_kept_if_it_is_a_runbook(tmp_path):
    file = tmp_path / "report.md"
    file.write_bytes(b"<!-- mcast check-change -->\n")
    check_output(file, MARKDOWN)
    file.write_bytes(b"<!-- mcast rehearse -->\n")
    with pytest.raises(OverwriteError):
        check_output(file, MARKDOWN)


@pytest.mark.parametrize("suffix", [".svg", ".drawio", ".xml"])
def test_xml_with_a_checksum_is_well_formed(project, mcast, suffix):
    mcast(*COMMANDS[suffix], "output")
    assert len(ET.parse("output").getroot())


def test_json_of_an_import_stays_valid_and_replaces_no_other_json(project, mcast):
    command = ("import", "--json", str(QUERIER / "old"))
    for _ in range(2):
        assert mcast(*command, "-o", "site.json").code is ExitCode.PASSED
    devices = json.loads(Path("site.json").read_bytes())
    del devices[0]["checksum"]
    assert devices == json.loads(mcast(*command).out)
    Path("site.json").write_bytes(b'[{"platform": "mine"}]')
    assert mcast(*command, "-o", "site.json").code is ExitCode.BAD_INPUT


def test_scenario_from_data_replaces_only_its_unedited_file(project):
    data = {"duration": "3s", "topology": "net.topology.yaml"}
    for seed in (1, 2):
        scenario_from_data(data | {"seed": seed}, path="built.scenario.yaml")
    with pytest.raises(OverwriteError):
        scenario_from_data(data, path="one.scenario.yaml")
    assert Path("one.scenario.yaml").read_text(encoding="utf-8") == SCENARIO


@pytest.mark.parametrize(
    "command",
    [
        ("run", "missing.scenario.yaml"),
        ("run", "net.topology.yaml"),
        (*RUN_MODEL, "--seed", "many"),
        (*RUN_MODEL, "--unknown"),
        ("check-change", "missing", "too"),
        ("rehearse", "missing"),
    ],
)
def test_failed_command_removes_the_earlier_reports(project, mcast, command):
    mcast(*RUN_MODEL, *REPORT_OPTIONS)
    assert all(map(Path.exists, REPORTS.values()))
    assert mcast(*command, *REPORT_OPTIONS).code is ExitCode.BAD_INPUT
    assert not any(map(Path.exists, REPORTS.values()))


@pytest.mark.parametrize(
    "command",
    [
        ("diagnose", "missing", "--html"),
        ("audit", "missing", "--html"),
        ("report", "missing", "-o"),
        ("report", "merge", "missing", "-o"),
    ],
)
def test_failed_command_removes_the_earlier_page(project, mcast, command):
    assert mcast("report", "runs", "-o", "page.html").code is ExitCode.PASSED
    assert mcast(*command, "page.html").code is ExitCode.BAD_INPUT
    assert not Path("page.html").exists()


def test_failed_command_removes_the_earlier_markdown_report(project, mcast):
    write_output(Path("change.md"), "<!-- mcast check-change -->\npassed\n", MARKDOWN)
    assert mcast("check-change", "missing", "too", "--markdown", "change.md").code is ExitCode.BAD_INPUT
    assert not Path("change.md").exists()


def test_failed_report_command_removes_its_default_page(project, mcast):
    assert mcast("report", "runs").code is ExitCode.PASSED
    Path(RUN).rename("elsewhere")
    assert mcast("report", "runs").code is ExitCode.BAD_INPUT
    assert not Path("runs/report.html").exists()


def test_earlier_reports_are_empty_while_the_command_runs(project, mcast, monkeypatch):
    def interrupt(*_):
        seen.extend(file.read_bytes() for file in REPORTS.values())
        raise KeyboardInterrupt

    seen = []
    mcast(*RUN_MODEL, *REPORT_OPTIONS)
    monkeypatch.setattr(run, "variants", interrupt)
    assert mcast(*RUN_MODEL, *REPORT_OPTIONS).code is ExitCode.INTERRUPTED
    assert seen == [b"", b""]
    assert not any(map(Path.exists, REPORTS.values()))


@pytest.mark.parametrize(
    "command",
    [
        (*RUN_MODEL, *REPORT_OPTIONS, "--help"),
        ("run", "./report.html", "--html", "report.html"),
        ("run", "missing.scenario.yaml", "--html", "one.scenario.yaml", "--junit", "report.html"),
    ],
)
def test_help_inputs_and_other_files_are_never_removed(project, mcast, command):
    mcast(*RUN_MODEL, *REPORT_OPTIONS)
    before = contents(project)
    mcast(*command)
    assert contents(project) == before


def test_new_report_keeps_the_permissions_of_the_earlier_report(project, mcast):
    mcast(*RUN_MODEL, *REPORT_OPTIONS)
    REPORTS["--html"].chmod(0o600)
    assert mcast(*RUN_MODEL, *REPORT_OPTIONS).code is ExitCode.PASSED
    assert REPORTS["--html"].stat().st_mode & 0o777 == 0o600


@pytest.mark.slow
@pytest.mark.parametrize("suffix", [".svg", ".pyz"])
def test_a_failed_write_keeps_the_earlier_output(project, mcast, suffix):
    arguments = (*COMMANDS[suffix], f"output{suffix}")
    assert mcast(*arguments).code is ExitCode.PASSED
    before = contents(project)
    done = subprocess.run(
        [sys.executable, "-B", "-m", "multicast_harness", *arguments],
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100)),
        capture_output=True,
        text=True,
        check=False,
    )
    assert f"output{suffix} cannot be written: File too large; fix: free some disk space" in done.stderr
    assert "--folder" not in done.stderr
    assert done.returncode in {ExitCode.BAD_INPUT, ExitCode.HOST_CANNOT}
    assert contents(project) == before


def test_a_named_input_is_protected_without_a_kind(tmp_path):
    source, link = tmp_path / "sw1.cfg", tmp_path / "link"
    source.write_text("hostname sw1\n", encoding="utf-8")
    link.hardlink_to(source)
    with pytest.raises(HostError, match=r"input of this command \(.*sw1.cfg\).*another name with -o"):
        check_output(link, inputs=[tmp_path / "missing", source], option="-o")
