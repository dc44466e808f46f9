"""The probe tools as one file: what is in it runs with the standard library alone."""

import shutil
import subprocess
import sys
import zipfile

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast_site.probes.__main__ import TOOLS

pytestmark = pytest.mark.xdist_group("one file with the tools")
NODE_PYTHON = shutil.which("python3.11", path="/usr/bin") or sys.executable
"""The oldest Python that the file supports, if the host has it."""
UNUSED_ON_NODES = ("__main__.py", "scripts/shell_syntax.py", "scripts/file_commands.py")
"""Entry points, and the shell parser, which needs tree-sitter and which no tool imports."""


def run(file, *arguments, folder):
    """Without site-packages, without this folder, without the environment's paths."""
    command = [NODE_PYTHON, "-I", "-S", str(file), *arguments]
    return subprocess.run(command, capture_output=True, text=True, cwd=folder, timeout=60, check=False)


@pytest.fixture(scope="module")
def file(tmp_path_factory):
    path = tmp_path_factory.mktemp("tools") / "mcast-tools.pyz"
    assert execute(["tools", str(path)]) is ExitCode.PASSED
    return path


@pytest.mark.slow
@pytest.mark.parametrize("tool", sorted(TOOLS))
def test_every_tool_prints_help_with_only_standard_library(file, tool, tmp_path):
    ended = run(file, tool, "--help", folder=tmp_path)
    assert (ended.returncode, ended.stderr) == (0, "")
    assert tool in ended.stdout


@pytest.mark.slow
def test_every_module_can_be_imported_by_the_python_of_a_node(file, tmp_path):
    with zipfile.ZipFile(file) as archive:
        paths = [name for name in archive.namelist() if not name.endswith(UNUSED_ON_NODES)]
    modules = [path.removesuffix(".py").removesuffix("/__init__").replace("/", ".") for path in paths]
    script = f"import sys; sys.path.insert(0, {str(file)!r}); import {', '.join(modules)}"
    ended = run("-c", script, folder=tmp_path)
    assert (ended.returncode, ended.stderr) == (0, "")


def test_older_python_gets_version_error(file, tmp_path):
    older = (
        "import runpy, sys; sys.version_info = (3, 9, 2); runpy.run_path(sys.argv[1], run_name='__main__')"
    )
    ended = subprocess.run(
        [sys.executable, "-c", older, str(file)], capture_output=True, text=True, check=False
    )
    assert ended.returncode == ExitCode.HOST_CANNOT
    assert "needs Python 3.11 or newer" in ended.stderr


def test_missing_tool_name_lists_available_tools(file, tmp_path):
    ended = run(file, folder=tmp_path)
    assert ended.returncode == 1
    assert all(tool in ended.stderr for tool in TOOLS)


def test_the_same_version_writes_the_same_bytes(file, tmp_path):
    again = tmp_path / "again.pyz"
    assert execute(["tools", str(again)]) is ExitCode.PASSED
    assert again.read_bytes() == file.read_bytes()


def test_missing_output_folder_leaves_no_files(tmp_path, capsys):
    missing = tmp_path / "missing" / "tools.pyz"
    assert execute(["tools", str(missing)]) is ExitCode.HOST_CANNOT
    assert "cannot be written" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())
