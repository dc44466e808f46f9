"""No command replaces one of its inputs, and a failed write leaves the previous output in place."""

from __future__ import annotations

import resource
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.errors import ExitCode, HostError
from _mcast.output import check_output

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
}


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
def test_earlier_output_is_replaced_regardless_of_name(project, mcast, suffix):
    assert mcast(*COMMANDS[suffix], "output").code is ExitCode.PASSED
    with Path("output").open("ab") as file:
        file.write(b"earlier output")
    assert mcast(*COMMANDS[suffix], "output").code is ExitCode.PASSED
    assert not Path("output").read_bytes().endswith(b"earlier output")


@pytest.mark.slow
@pytest.mark.parametrize("suffix", [".svg", ".pyz", ".html"])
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
