"""The harness as its users have it: installed, far from a checkout, beside others' packages and projects."""

import json
import re
import sys
from pathlib import Path

import pytest

from _mcast.engine.netns import NetnsBackend
from _mcast.errors import ExitCode, HostError
from multicast_harness.shipped import PACKAGES, PRIVATE_PACKAGES
from support.processes.transcripts import follow, save_files
from tests.installed.conftest import ROOT, Installed

pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("one environment with the wheel")]

SHIPPED = "scenarios/querier-missing/short-test-passes.scenario.yaml"
TEST = "from harness.tool import helper\n\n\ndef test_helper():\n    assert helper() == 'theirs'\n"
LIST_REWRITTEN_MODULES = """\
import pathlib, sys

def pytest_sessionfinish():
    names = [name for name, module in sys.modules.items() if "@pytest_ar" in getattr(module, "__dict__", ())]
    pathlib.Path("rewritten").write_text(" ".join(names))
"""


def write(folder: Path, files: dict[str, str]) -> None:
    """Write texts into files by their paths."""
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


@pytest.fixture
def first_scenario(tmp_path: Path) -> str:
    """The README's first scenario, in a file."""
    save_files("README.md", tmp_path)
    return "mine.scenario.yaml"


@pytest.mark.parametrize("package", ["support", "tests", "benchmarks"])
def test_development_package_is_not_installed(installed: Installed, package: str) -> None:
    ran = installed("python", "-c", f"import {package}")
    assert f"No module named '{package}'" in ran.stderr


def test_start_of_python_imports_no_package_of_the_harness(installed: Installed, environment: Path) -> None:
    ran = installed("python", "-X", "importtime", "-c", "pass")
    assert "| site" in ran.stderr
    assert not any(package in ran.stderr for package in PACKAGES)
    assert list(environment.glob("lib/*/site-packages/*.pth")) == []


def test_pytest_rewrites_only_the_public_package(
    installed: Installed, first_scenario: str, tmp_path: Path
) -> None:
    write(tmp_path, {"conftest.py": LIST_REWRITTEN_MODULES})
    ran = installed("pytest", "--harness-backend", "model", first_scenario)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    rewritten = set((tmp_path / "rewritten").read_text(encoding="utf-8").split())
    assert "conftest" in rewritten
    assert [name for name in rewritten if name.startswith(PRIVATE_PACKAGES)] == []


def test_scenario_runs_without_the_site_tools(
    installed: Installed, first_scenario: str, tmp_path: Path
) -> None:
    write(tmp_path, {"no_site_tools.py": "import sys\nsys.modules['_mcast_site'] = None\n"})
    ran = installed(
        "python", "-m", "pytest", "-p", "no_site_tools", "--harness-backend=model", first_scenario
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "2 passed" in ran.stdout


@pytest.mark.parametrize(
    ("options", "exit_code", "text"),
    [
        (["--help"], 0, "--harness-backend"),
        (["--markers"], 0, "mcast_lab"),
        (["--fixtures"], 0, "mcast_lab"),
        ([], 4, "make test"),
    ],
)
def test_pytest_in_a_clone_works_without_the_dev_extra(
    installed: Installed, tmp_path: Path, options: list[str], exit_code: int, text: str
) -> None:
    for name in ("pyproject.toml", "support", "tests"):
        (tmp_path / name).symlink_to(ROOT / name)
    ran = installed("pytest", *options)
    assert ran.returncode == exit_code, ran.stdout + ran.stderr
    assert text in ran.stdout + ran.stderr


def test_html_report_works_without_a_checkout(installed: Installed, tmp_path: Path) -> None:
    save_files("docs/guides/reports.md", tmp_path)
    ran = installed("mcast", "run", "--backend", "model", "--html", "report.html", "lost.scenario.yaml")
    assert ran.returncode == ExitCode.FAILED, ran.stderr
    assert "First unexpected result" in (tmp_path / "report.html").read_text(encoding="utf-8")


@pytest.mark.lab
def test_first_readme_scenario_passes_under_pytest(installed: Installed, first_scenario: str) -> None:
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    ran = installed("pytest", "--harness-require", first_scenario)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "2 passed" in ran.stdout


def test_readme_commands_without_a_lab_print_their_transcripts(
    environment: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "executable", str(environment / "bin" / "python"))  # selects mcast and pytest
    monkeypatch.delenv("PYTHONPATH", raising=False)
    assert follow("README.md", tmp_path, with_labs=False) == [0, 1, 0, 1, 0]


def test_readme_fault_is_diagnosed_from_the_bundled_example(installed: Installed, tmp_path: Path) -> None:
    inputs = ("examples/querier/old", "examples/querier/omping.txt")
    ran = installed("mcast", "diagnose", *inputs, "--no-lab", "--write-fix", "fixed", "--json")
    assert ran.returncode == ExitCode.FAILED, ran.stderr
    assert json.loads(ran.stdout)["causes"][0]["certainty"] == "probable"
    assert (tmp_path / "fixed" / "mcast-fix.json").is_file()


def test_pytest_runs_scenarios(installed: Installed, first_scenario: str) -> None:
    ran = installed("pytest", "--harness-backend", "model", first_scenario, "-k", "querier-on")
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "1 passed, 1 deselected" in ran.stdout


def test_example_of_a_guide_is_copied_with_its_executable(installed: Installed, tmp_path: Path) -> None:
    copied = installed("mcast", "examples", "--copy", "examples/python-cluster")
    assert copied.returncode == 0, copied.stderr
    assert (tmp_path / "python-cluster/cluster").stat().st_mode & 0o100
    assert installed("pytest", "python-cluster", "--collect-only").returncode == 0


def test_copied_example_passes_under_pytest(installed: Installed, tmp_path: Path) -> None:
    assert "switch-restarts" in installed("mcast", "examples", "restart").stdout
    copied = installed("mcast", "examples", "--copy", "switch-restarts")
    assert copied.returncode == 0, copied.stderr
    assert (tmp_path / "switch-restarts/topologies/one-switch.topology.yaml").is_file()

    ran = installed("pytest", "switch-restarts", "--harness-backend", "model", "--harness-require")

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert re.search(r"= \d+ passed in ", ran.stdout)


def test_wheel_includes_scenarios_topologies_and_schema(
    installed: Installed, environment: Path, tmp_path: Path
) -> None:
    ran = installed("mcast", "predict", "--alternatives", "0", SHIPPED)
    assert ran.returncode == 0, ran.stderr
    place = re.search(
        rf"{SHIPPED} does not exist in the current folder; using the bundled copy: (.*)\n", ran.stderr
    )
    assert place is not None
    scenario = Path(place[1])
    assert scenario.is_relative_to(environment)

    line = scenario.read_text(encoding="utf-8").splitlines()[0]
    schema = (scenario.parent / line.partition("$schema=")[2]).resolve()
    assert installed("mcast", "schema").stdout == f"# yaml-language-server: $schema={schema}\n"
    assert schema.read_bytes() == (ROOT / "schema" / "scenario.schema.json").read_bytes()

    text = "scenario: A star\nsource: a test\ntopology: {use: star, nodes: 4, leaves: 2}\n"
    write(tmp_path, {"star.scenario.yaml": text})
    assert installed("mcast", "check", "star.scenario.yaml").returncode == 0


@pytest.mark.parametrize(
    ("place", "package", "settings", "command"),
    [
        ("tests/harness", True, "", ("pytest",)),
        ("harness", True, "", ("python", "-m", "pytest")),
        ("harness", False, "", ("python", "-m", "pytest")),
        ("harness", True, "pythonpath = .", ("pytest",)),
        ("harness", False, "pythonpath = .", ("pytest",)),
    ],
)
def test_plugin_does_not_conflict_with_a_project_module_named_harness(
    installed: Installed, tmp_path: Path, place: str, package: bool, settings: str, command: tuple[str, ...]
) -> None:
    files = {
        f"{place}/tool.py": "def helper():\n    return 'theirs'\n",
        "tests/test_theirs.py": TEST,
        "tests/theirs.scenario.yaml": "name: log in\nsteps: [{click: button}]\n",
        "pytest.ini": f"[pytest]\naddopts = --strict-markers --strict-config\n{settings}\n",
    }
    if package:
        files[f"{place}/__init__.py"] = ""
    write(tmp_path, files)

    ran = installed(*command, "-W", "error")

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "1 passed" in ran.stdout


def test_wheel_includes_platform_command_templates(installed: Installed) -> None:
    printed = installed("mcast", "emit", "scenarios/two-switches/cisco-catalyst.scenario.yaml::one-querier")
    assert "ip igmp snooping vlan VLAN-ID querier" in printed.stdout, printed.stderr
