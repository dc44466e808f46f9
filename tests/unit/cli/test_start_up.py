"""Commands import only the modules that they need, which keeps their start-up fast."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.cli import _COMMANDS

ROOT = Path(__file__).parents[3]
PARTS = {
    "case",
    "rollouts",
    "replica",
    "changes.change_check",
    "changes.needs",
    "changes.tickets",
    "search",
    "search.faults",
    "model",
    "emit",
    "health",
    "ingest",
    "probes",
    "diagnosis",
    "collect",
    "facts",
    "testing.calibration",
}
"""The packages that a scenario does not need."""
READING = {"model", "case", "health", "ingest", "diagnosis", "collect", "facts"}
COMMAND_PARTS = {
    "collect listen omping ssmping asmping ssmpingd mcfirst tools": {
        "collect",
        "model",
        "probes",
        "diagnosis",
        "facts",
    },
    "import read": READING,
    "diagnose": {*READING, "search", "emit"},
    "audit emit": {"search", "emit", "model"},
    "fix": {"search", "emit", "model", "changes.change_check"},
    "search": {"search", "search.faults"},
    "check-change rehearse": {"model"},
    "calibrate": {"testing.calibration"},
}
"""The parts that commands import before they read their input. The other commands import none."""
OTHER_COMMANDS = " ".join(sorted(set(_COMMANDS) - set(" ".join(COMMAND_PARTS).split())))

SCENARIO = """\
scenario: Two nodes on a switch that floods
source: a test
duration: 10s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, result: all}]
"""

FOR_LABS = ("pyroute2", "_mcast.engine.netns.lab")
FOR_FAILURES = ("difflib", "_mcast.analysis.explanation.trace")
FOR_FEW = (
    "networkx",
    "_mcast.scenario.cluster_config",
    "_mcast.analysis.comparison.model",
    "_mcast.plan.workloads.tool_kinds",
    "_mcast.net.protocols.firewall.rules",
    "_mcast.net.protocols.probes.program",
    "_mcast.engine.model.udp",
    "_mcast.engine.runner.session",
)
FOR_OTHER_COMMANDS = (
    "pytest",
    "_mcast_site",
)


def imported(*arguments: str, exit_code: int = 0) -> set[str]:
    """What one call of ``mcast`` has imported when it has answered."""
    code = (
        "import sys; from _mcast.cli import execute; "
        "code = execute(sys.argv[1:]); print(*sys.modules, file=sys.stderr); sys.exit(code)"
    )
    ran = subprocess.run(
        [sys.executable, "-c", code, *arguments], capture_output=True, text=True, check=False, timeout=60
    )
    assert ran.returncode == exit_code, ran.stderr
    return set(ran.stderr.splitlines()[-1].split())


@pytest.mark.slow
def test_prediction_imports_only_required_modules(tmp_path: Path) -> None:
    file = tmp_path / "small.scenario.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    there = imported("predict", str(file))
    assert "_mcast.engine.model.simulation" in there
    assert not there & {*FOR_LABS, *FOR_FAILURES, *FOR_FEW, *FOR_OTHER_COMMANDS}


@pytest.mark.parametrize("asked", ["--help", "--version"])
def test_help_needs_neither_yaml_nor_pydantic(asked: str) -> None:
    assert not imported(asked) & {"pydantic", "yaml", "_mcast.scenario"}


def test_completion_of_a_command_name_imports_no_command() -> None:
    code = (
        "import atexit, sys; from _mcast.cli import main; "
        "atexit.register(lambda: print(*sys.modules)); main()"
    )
    request = {"_MCAST_COMPLETE": "bash_complete", "COMP_WORDS": "mcast ch", "COMP_CWORD": "1"}

    output = subprocess.check_output([sys.executable, "-c", code], env=os.environ | request, timeout=60)

    *completions, modules = output.decode().splitlines()
    assert completions == ["plain,check", "plain,check-change"]
    assert not {"pydantic", "yaml"} & set(modules.split())


@pytest.mark.slow
def test_prediction_with_alternatives_imports_no_cluster_code_or_other_part() -> None:
    modules = imported(
        "predict", "--no-cache", str(ROOT / "scenarios/querier-missing/juniper-ex.scenario.yaml")
    )

    assert "_mcast.analysis.explanation.trace" in modules
    assert not modules & {"_mcast.config.cluster", "_mcast.net.wire.totem", "_mcast_site"}
    assert parts_of(modules) == set()
    assert "platformdirs" not in modules


@pytest.mark.slow
def test_diagnosis_with_fix_and_page_imports_only_what_its_input_needs(tmp_path: Path) -> None:
    case = ROOT / "examples/querier"
    outputs = ("--write-fix", str(tmp_path / "fixed"), "--html", str(tmp_path / "case.html"))

    modules = imported(
        "diagnose", str(case / "old"), str(case / "omping.txt"), "--within", "600", *outputs, exit_code=1
    )

    assert {"_mcast_site.emit.differences.junos", "_mcast.reporting.diagram.rows"} <= modules
    unneeded = ("emit.differences.cisco", "changes.change_check.gate", "replica.kernel_state")
    assert not modules & {*FOR_LABS, *(f"_mcast_site.{name}" for name in unneeded)}


def parts_of(modules: set[str]) -> set[str]:
    """Return the parts other than the simulator that contain any of the modules."""
    return {part for part in PARTS if {f"_mcast.{part}", f"_mcast_site.{part}"} & modules}


@pytest.mark.parametrize(
    ("commands", "allowed"),
    [*COMMAND_PARTS.items(), pytest.param(OTHER_COMMANDS, set(), id="all other commands")],
)
@pytest.mark.slow
def test_loading_a_command_imports_only_its_parts(commands: str, allowed: set[str]) -> None:
    code = (
        "import sys; from _mcast.cli import cli\n"
        "for name in sys.argv[1:]: assert cli.get_command(None, name)\n"
        "print(*sys.modules)"
    )
    output = subprocess.check_output([sys.executable, "-c", code, *commands.split()], text=True, timeout=60)

    assert parts_of(set(output.split())) <= allowed <= PARTS
